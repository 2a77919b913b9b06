-- Labels: slow tools
--- Tests the alerting rules in contrib/prometheus, and the metrics and the key that they rely on.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local read = require("spec.support.files").read
local shim = require "spec.support.shim"
local shop = require "spec.support.shop"

local PROMTOOL, RULES = "build/promtool/usr/bin/promtool", "contrib/prometheus/usher.rules.yml"
local TESTS = "contrib/prometheus/usher.rules.test.yml"

local function promtool(arguments, input)
    assert(require("luv").fs_access(PROMTOOL, "x"), PROMTOOL .. " is missing: run `./dev deps proof`")
    local status, out, err = process.run({ PROMTOOL, table.unpack(arguments) }, { input = input, seconds = 300 })
    assert.equal(0, status, out .. err)
end

--- Returns each rule's `name`, `expr`, `severity` and `anchor`.
local function rules()
    local list = {}
    for name, body in (read(RULES) .. "\n"):gmatch "%- alert: (%w+)(.-\n)\n" do
        list[#list + 1] = { name = name, expr = body:match "expr: ([^\n]+)", severity = body:match "severity: (%l+)",
            anchor = body:match "runbook_url: file:///usr/share/doc/usher/troubleshooting%.md#(%S+)" }
    end
    assert.equal(select(2, read(RULES):gsub("alert:", "")), #list)
    return list
end

describe("the alerting rules", function()
    it("pass their tests, in which each one fires", function()
        promtool { "check", "rules", RULES }
        promtool { "test", "rules", TESTS }
        for _, rule in ipairs(rules()) do assert.matches("%- alertname: " .. rule.name .. "\n", read(TESTS)) end
    end)

    it("link to headings of the troubleshooting page, and are listed in the guide", function()
        local anchors, guide = {}, read "docs/operate/monitor.md"
        for heading in read("docs/troubleshooting.md"):gmatch "\n### ([^\n]+)" do
            anchors[heading:lower():gsub("[^%w -]", ""):gsub(" ", "-")] = true
        end
        for _, rule in ipairs(rules()) do
            assert.truthy(anchors[rule.anchor], rule.name)
            local row = ("[`%s`](../troubleshooting.md#%s) | %s |"):format(rule.name, rule.anchor, rule.severity)
            assert.truthy(guide:find(row, 1, true), row)
        end
    end)
end)

describe("the metrics for alerts", function()
    local c, dir, web, receiver, key

    local function scrape(i) return select(2, web:get(i, "/metrics", "-H", "Authorization: Bearer " .. key)) end

    --- Waits until node i, or the leader, exports a sample of `series` that `check` accepts. Returns its value.
    local function await(i, series, check)
        return process.wait_for(series, 40, function()
            local ok, text = pcall(scrape, i or c:leader())
            local _, last = (ok and type(text) == "string" and text or ""):find("\n" .. series .. " ", 1, true)
            local value = last and tonumber(text:match("%S+", last))
            return value and check(value) and value, value
        end)
    end
    local function is(wanted) return function(value) return value == wanted end end
    local function positive(value) return value > 0 end

    local function write(id, ...)
        local words = { ... }
        table.move({ "--request", id }, 1, 2, #words + 1, words)
        return process.wait_for(id, 30, function() return c:json(1, table.unpack(words)) end)
    end

    setup(function()
        local port = cluster.free_port(2)
        dir = cluster.directory()
        cluster.write(dir .. "/policy.lua", [[return policy { name = "alerts", commands = {
            command { name = "enqueue", run = function(tx) tx:enqueue("nobody", {}) return {} end } } }]])
        web, receiver = curl.new(port), shop.start()
        local profile = 'secret = %q, tls = "auto", web = { listen = "localhost:%d" }, policy = %q, %s'
        c = shim.new { n = 2,
            profile = profile:format(("5e"):rep(16), port, dir .. "/policy.lua", shop.profile(receiver.port)) }
        local attempt = 0
        key = process.wait_for("the cluster has a key for metrics", 30, function()
            attempt = attempt + 1
            return c:json(1, "key", "create", "prometheus" .. attempt, "--access", "metrics")
        end).key
    end)
    teardown(function()
        shim.close(c)
        receiver.close()
        os.execute(("rm -r '%s'"):format(dir))
    end)

    it("can be read with a key that allows nothing else", function()
        await(2, "usher_has_leader", is(1))
        local bearer = "Authorization: Bearer " .. key
        for _, path in ipairs { "/v1/whoami", "/v1/events", "/v1/events/1/stream", "/v1/doctor" } do
            assert.equal(403, (web:get(2, path, "-H", bearer)), path)
        end
        assert.equal(403, (web:post(2, "/v1/book", { event = "1", customer = "ann", seats = { "A1" } }, "-H", bearer)))
        assert.equal(200, (web:get(2, "/v1/events"))) -- The restriction ends with the request.
    end)

    it("show a stuck webhook, a late job, an owed refund and the certificate's expiry", function()
        await(nil, 'usher_webhook_stuck{webhook="shop"}', is(0))
        await(1, "usher_refunds_owed_age_seconds", is(0))
        receiver.status = 410
        write("event", "add-event", "1", '[{"row":"A","seats":9}]', "--attributes", '{"currency":"EUR"}')
        local order = write("book", "book", "1", "ann", "A1").order
        write("pay", "pay", order, "500", "--method", "cash", "--overpay") -- The excess is owed to the customer.
        write("job", "enqueue")
        await(nil, 'usher_webhook_stuck{webhook="shop"}', is(1))
        await(2, 'usher_jobs_late_seconds{queue="policy/nobody"}', positive)
        c:faults(2, "clock 10 timers") -- The refunds' metrics are renewed this often.
        await(2, "usher_refunds_owed", is(1))
        await(2, "usher_refunds_owed_age_seconds", positive)
        await(2, "usher_certificate_expiry_timestamp_seconds", function(at) return at - os.time() > 80 * 86400 end)
        write("refund", "refund", order, "500")
        c:catch_up()
        c:faults(2, "clock 20 timers")
        await(2, "usher_refunds_owed", is(0))
    end)

    it("include every metric and label that a rule uses", function()
        local text = process.wait_for("the leader's metrics", 30, function()
            local body = tostring(scrape(c:leader()))
            return body:find "\nusher_webhook_stuck" and body:find "\nusher_member_lag"
                and body:find "\nusher_sales_blocked" and body
        end)
        promtool({ "check", "metrics" }, text)
        -- An archive makes backups, so it needs a cluster of its own.
        local port = cluster.free_port()
        local archiving = cluster.new { n = 1,
            profile = ([[web = { listen = "localhost:%d" }, archive = { dir = %q }, master_key = %q,
                offsite = { url = "http://127.0.0.1:%d/down", key_id = "id", secret = "secret" }]])
                :format(port, dir .. "/archive", ("0123abcd"):rep(8), cluster.free_port()) }
        finally(function() archiving:close() end)
        text = text .. process.wait_for("the store's metric", 30, function()
            local _, body = curl.new(port):get(1, "/metrics")
            return body:find "\nusher_offsite_lag_seconds" and body
        end)
        for _, rule in ipairs(rules()) do
            for name in rule.expr:gmatch "usher_[%w_]+" do
                local sample = assert(text:match("\n(" .. name .. "[ {][^\n]*)"), name)
                for label in (rule.expr:match "by %(job, (%l+)%)" or ""):gmatch "%l+" do
                    assert.matches(label .. '="', sample)
                end
                for label, values in (rule.expr:match(name .. "{(.-)}") or ""):gmatch '(%l+)=~?"(.-)"' do
                    for value in values:gmatch "[^|]+" do
                        assert.matches(("%s{[^}]*%s=%q"):format(name, label, value), text)
                    end
                end
            end
        end
    end)

    it("have the time of the last backup on every node, also after all of them have restarted", function()
        local series, began = "usher_last_backup_timestamp_seconds", os.time()
        await(1, series, is(0))
        assert(os.execute(("mkdir -p '%s/default/%s/backups/taken'"):format(c.dir, c.nodes[2].address)))
        assert.is_nil(c:call(2, "backup", "taken"))
        await(2, series, is(0))
        process.wait_for("a backup", 30, function() return c:call(2, "backup", "monday") end)
        local time = await(1, series, positive)
        process.assert_since(began, time)
        c:stop(2)
        await(1, ('usher_member_up{member="%s"}'):format(c.nodes[2].address), is(0))
        await(1, "usher_has_leader", is(0))
        c:stop(1)
        c:start(1)
        process.wait_for("the node alone knows the time", 30, function()
            local ok, _, text = pcall(web.get, web, 1, "/metrics")
            return ok and tonumber(text:match("\n" .. series .. " (%S+)")) == time
        end)
    end)
end)
