-- Labels: first
--- A cluster keeps the copies of the shipped plugins that it has installed, so a release's plugins must keep working.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local uv = require "luv"

local SELLING = { "test-pay", "mail", "self-service", "sales-report", "blocklist" }
local PROFILE = [[web = { listen = "localhost:%d", url = "http://localhost" },
    plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } },
    mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]]

local function plugins_with_specs(release)
    local names = {}
    for _, name in ipairs(releases.names_in(release, "lua/plugins")) do
        if table.concat(releases.names_in(release, "lua/plugins/" .. name), " "):find "_spec%.lua" then
            names[#names + 1] = name
        end
    end
    assert(#names >= 6)
    return names
end

--- Edits of the released specs of `mail` that expect a result which has been corrected.
local MAIL_CORRECTIONS = {
    -- A waiting list offer lasted 15 minutes at night, nine days before the event.
    ["0.3.0"] = "s/return policy { price/return policy { wait_ttl = '15m', price/",
    -- A guest list was revenue, paid with `comp`. That plugin now shows the bill with its discount.
    ["0.6.0"] = '/This order is free of charge/{N;s/.*/assert_has(text, "Free ticket: -€50.00") '
        .. 'assert.is_nil(text:find "Total")/}',
}

--- Returns a folder with a released plugin and its specs.
local function folder_of(release, name)
    local folder = release.tree .. "/lua/plugins/" .. name
    local correction = name == "mail" and MAIL_CORRECTIONS[release.version]
    if not correction then return folder end
    local copy = assert(uv.fs_mkdtemp(uv.os_tmpdir() .. "/usher-mail-XXXXXX"))
    finally(function() process.run { "rm", "-r", copy } end)
    assert.equal(0, (process.run { "cp", "-r", folder .. "/.", copy }))
    assert.equal(0, (process.run { "sed", "-i", correction, copy .. "/mail_spec.lua" }))
    return copy
end

local function describe_source(release)
    for _, name in ipairs(plugins_with_specs(release)) do
        if releases.has_changed(release, "lua/plugins/" .. name) then
            it("pass the released specs of " .. name, function()
                local status, out, err = process.run({ cluster.usher, "plugin", "test", folder_of(release, name) },
                    { seconds = 300 })
                assert.equal(0, status, out .. err)
                assert.matches("[1-9]%d* successes / 0 failures / 0 errors", out)
            end)
        end
    end

    it("keep what their `transfer-received` does with a repeat", function()
        local c = plugin_cluster.new { n = 1 }
        finally(function() c:close() end)
        process.wait_for("feature level 4", 30, function() return c:must(1, "status").feature_level >= 4 end)
        local status, out, err = c:run("plugin", "install", release.tree .. "/lua/plugins/transfer", "--yes",
            "--set", "holder=Hall", "--set", "iban=DE02120300000000202051")
        assert.equal(0, status, out .. err)
        process.wait_for("the plugin runs", 20, function()
            return select(2, c.web:get(1, "/x/transfer/return/none")) == "There is no such payment.", c:logs()
        end)
        c:must(1, "deploy-policy", "return policy { price = function() return 2500 end }")
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--currency", "EUR")
        local attempt = c:must(1, "start-payment", c:must(1, "hold", "1", "ann", "A1").order, "--provider", "transfer")
        c:must(1, "set-payment", attempt.payment, "--reference", "RF1")
        assert.equal("paid", c:must(1, "transfer-received", "RF1", "25.00").status)
        if release.feature_level == 3 then
            assert.is_true(c:must(1, "transfer-received", "RF1", "25.00").already)
        else
            assert.matches("^CONFLICT ", select(2, c:call(1, "transfer-received", "RF1", "25.00")))
        end
    end)

    it("hand their resale offers and waiting addresses over to this version's plugins", function()
        local folder = assert(uv.fs_mkdtemp(uv.os_tmpdir() .. "/usher-updated-XXXXXX"))
        finally(function() process.run { "rm", "-r", folder } end)
        assert(uv.fs_copyfile("spec/data/plugins/updated.lua", folder .. "/updated_spec.lua"))
        local variable = "RELEASED_PLUGINS=" .. uv.fs_realpath(release.tree .. "/lua/plugins")
        local status, out, err = process.run({ "env", variable, cluster.usher, "policy", "test", folder },
            { seconds = 300 })
        assert.equal(0, status, out .. err)
    end)
end

local function describe_installed(release)
    it("keep selling, mailing and refunding after the upgrade, and after their own update", function()
        local relay_port, web_port, folder, c = cluster.free_port(), cluster.free_port(), cluster.directory(), nil
        local web = curl.new(web_port)
        local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = folder .. "/relay.out" })
        finally(function()
            relay:kill()
            process.run { "rm", "-r", folder }
            if c then c:close() end
        end)
        relay:await_ready()

        local function install(program)
            for _, name in ipairs(SELLING) do
                process.wait_for(name .. " is installed", 60, function()
                    local status, out, err = process.run { program, "--at", c:addresses(), "plugin", "install",
                        "usher:" .. name, "--yes", "--no-test" }
                    return status == 0, out .. err
                end)
            end
        end

        local function post(buyer, path, body)
            return process.wait_for("POST " .. path, 30, function()
                local jar = folder .. "/" .. buyer
                local status, response = web:post(1, path, body, "-b", jar, "-c", jar)
                return status == 200 and response, json.encode(response)
            end)
        end

        --- Returns the buyer's order and the page of the payment provider.
        local function check_out(buyer, seat)
            local order = post(buyer, "/shop/hold", { event = "1", seats = { seat } }).order
            post(buyer, "/shop/contact",
                { order = order, contact = { name = buyer, email = buyer .. "@example.org", consent = true } })
            return order, post(buyer, "/x/test-pay/pay", { orders = { order }, amount = 2500 }).url
        end

        local function wait_for_mail(buyer, subject)
            process.wait_for(("the mail '%s' to %s"):format(subject, buyer), 60, function()
                for line in relay:output():gmatch "({[^\n]+)\n" do
                    local mail = json.decode(line)
                    if mail.recipients[1] == buyer .. "@example.org" and mail.headers.subject:find(subject) then
                        return true
                    end
                end
                return nil, relay:output() .. c:logs()
            end)
        end

        local function pay(buyer, order, page)
            process.wait_for("the order is paid", 60, function()
                process.run { "curl", "-sL", "-d", "outcome=paid", web:address(1, page:match "/x/.*"),
                    "--connect-to", ("localhost:80:localhost:%d"):format(web_port) }
                return c:must(1, "order", order).paid == 2500, c:logs()
            end)
            wait_for_mail(buyer, "tickets")
        end

        local function cancel(order)
            c:must(1, "cancel", order)
            process.wait_for("the refund is made", 60, function()
                return c:must(1, "ledger", "--owed")[1] == nil and c:must(1, "order", order).paid == 0, c:logs()
            end)
        end

        local seen
        c, seen = recordings.upgraded(release, "payments", { profile = PROFILE:format(web_port, relay_port) },
            function(old)
                c = old
                c:must(1, "deploy-policy", "return policy { price = function() return 2500 end }")
                c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--currency", "EUR")
                install(release.program)
                local ann, ann_page = check_out("ann", "A1")
                pay("ann", ann, ann_page)
                return { ann, check_out("bob", "A2") }
            end)
        local ann, bob, bob_page = table.unpack(seen)
        pay("bob", bob, bob_page)
        pay("cid", check_out("cid", "A3"))
        cancel(ann)

        local dan, dan_page = check_out("dan", "A4")
        install(cluster.usher)
        pay("dan", dan, dan_page)
        cancel(bob)
    end)
end

for _, release in ipairs(releases.since(3)) do
    describe("the plugins of version " .. release.version, function()
        if release.runs_source then describe_source(release) end
        describe_installed(release)
    end)
end
