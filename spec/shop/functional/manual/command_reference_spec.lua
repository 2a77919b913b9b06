-- Labels: slow first
--- Runs every example in docs/reference/commands.md, and checks that the generated pages agree with the binary.
local cluster = require "spec.support.cluster"
local members = require "spec.support.members"
local openapi = require "spec.shop.support.openapi"
local process = require "spec.support.process"
local shop = require "spec.support.shop"
local read = require("spec.support.files").read
local json = require "cjson"
local uv = require "luv"

package.path = ".ci/docs/?.lua;" .. package.path
local GENERATOR = dofile ".ci/docs/commands.lua"
local PAGE = read "docs/reference/commands.md"
local BINARY_FOLDER = uv.fs_realpath(cluster.usher):match "^(.*)/"
local FINNISH = [[msgid "" msgstr "Language: fi\nPlural-Forms: nplurals=2; plural=n != 1;"
msgctxt "alarms:since" msgid "Since" msgstr "Alkaen"]]

local function example_lines(heading)
    local _, stop = assert(PAGE:find("\n### " .. heading .. "\n", 1, true))
    local lines = {}
    for line in ((PAGE .. "\n#"):match("^(.-)\n#", stop):match "```sh\n(.-)```" or ""):gmatch "[^\n]+" do
        lines[#lines + 1] = line
    end
    return lines
end

--- Returns the examples of a command. The page leaves out Usher's own steps, but theirs must work too.
local function examples_of(definition)
    if definition.audience ~= "usher" then return example_lines(definition.name) end
    return { GENERATOR.examples_of(definition):match "\n([^\n]+)\n([^\n]+)\n" }
end

local function shell(line, dir, addresses)
    line = line:gsub("usher ([%w-]+) ?(%l*)%f[%s\0]", function(name, verb)
        return "usher " .. table.concat(cluster.agreed { name, verb }, " ")
    end)
    return { "/bin/bash", "-o", "pipefail", "-c", line },
        { cwd = dir, env = { PATH = BINARY_FOLDER .. ":" .. os.getenv "PATH", USHER_ADDR = addresses }, seconds = 90 }
end

local function must_run(line, dir, addresses)
    local status, out, err = process.run(shell(line, dir, addresses))
    assert.equal(0, status, line .. "\n" .. out .. err)
    return out
end

-- Starts a command that runs until it is stopped. The caller stops it.
local function start(line, dir, addresses)
    local argv, options = shell("exec " .. line, dir, addresses)
    options.out = dir .. "/running.log"
    os.remove(options.out)
    return process.start(argv, options)
end

describe("the examples of commands", function()
    local c, web_port, receiver, spare
    local definitions = dofile(".ci/docs/lib/definitions.lua").all()
    local recorder = openapi.recorder()

    setup(function()
        web_port, receiver = cluster.free_port(4), shop.start()
        local script = cluster.directory() .. "/timer.lua"
        cluster.write(script, 'every("1h", function() end)')
        local profile = ('web = { listen = "localhost:%d" }, scripts = { %q }, %s'):format(web_port, script,
            shop.profile(receiver.port))
        c = cluster.new { profile = profile }
        c.extra = profile
        spare = members.another(c)
        c:start(spare)
        c:must(1, "add-chart", "hall",
            '[{"row":"A","seats":10,"category":"stalls"},{"row":"B","seats":10,"category":"stalls"}]')
    end)
    teardown(function()
        c:close()
        receiver.close()
    end)

    local function must(...) return members.must(c, 1, ...) end

    local function set_member(i, wanted)
        local is_member = false
        for _, node in ipairs(must "nodes") do is_member = is_member or node.address == c.nodes[i].address end
        if is_member ~= wanted then must(wanted and "add-node" or "remove-node", c.nodes[i].address) end
    end

    local function deploy(name) must("deploy-policy", ("return policy { name = %q }"):format(name)) end

    -- What an example needs in addition to the chart, the event and its orders. A function may add replacements.
    local PREPARE = {
        admit = function(words) must("confirm", words["7H2K"]) end,
        swap = function(words) must("confirm", words["7H2K"], words["9X3M"]) end,
        pay = function(words)
            words["7H2K"] = must("book", "1", "ann", "B9", "--set-price", "2500", "--unpaid").order
        end,
        refund = function(words)
            words["7H2K"] = must("book", "1", "ann", "B9", "--set-price", "2500", "--method", "card").order
            must("cancel", words["7H2K"])
        end,
        admissions = function() must("admit", must("book", "1", "ann", "A1").order) end,
        ["cancel-seat"] = function() must("book", "1", "ann", "A1") end,
        forget = function() must("book", "1", "ann", "A1") end,
        ["my-orders"] = function() must("book", "1", "ann", "A1") end,
        orders = function() must("book", "1", "ann", "A1") end,
        unblock = function() must("block", "1", "A1", "A2") end,
        unwait = function()
            must("block", "1", "A1..A10", "B1..B10")
            must("wait", "1", "ann", "2")
        end,
        ["remove-language"] = function() must("add-language", FINNISH) end,
        ["remove-chart"] = function() must("add-chart", "studio", "A 1-4") end,
        ["change-hall"] = function() must("add-chart", "studio", "A 1-20") end,
        ["earlier-state"] = function(words) words["([ :])5%f[%D]"] = ("%%1%d"):format(must("status").applied) end,
        get = function() must("set", "presale", "1") end,
        key = function() c:call(1, "key", "revoke", "shop") end,
        backup = function() os.execute(("rm -f %s/monday.usher %s/*/*/backups/*"):format(c.dir, c.dir)) end,
        ["deploy-policy"] = function(words)
            words["expect 0"] = ("expect %d"):format((must("policies")[1] or { version = 0 }).version)
            words['"expect":0'] = words["expect 0"]:gsub("expect ", '"expect":')
        end,
        ["rollback-policy"] = function(words) -- Only the latest versions are kept.
            deploy "older"
            words["([ :])1%f[%D]"] = ("%%1%d"):format(must("policies")[1].version)
            deploy "newer"
        end,
        kill = function(words)
            local task = start("usher console -c 'sleep(60)'", c.dir, c.nodes[1].address)
            finally(function() task:wait(20) end)
            local id = process.wait_for("the statement runs", 60, function()
                for _, row in ipairs(must "ps") do
                    if row.name == "console" and row.state == "sleeping" then return row end
                end
            end).id
            words["kill 7"], words['"id":7'] = ("kill %d"):format(id), ('"id":%d'):format(id)
        end,
        ["add-node"] = function() set_member(spare, false) end,
        ["remove-node"] = function() set_member(spare, true) end,
        ["replace-node"] = function()
            set_member(3, true)
            set_member(spare, false)
        end,
    }
    function PREPARE.scan(words)
        words["HF9F9%-ZR5BX%-Z3PSX%-4VPZA"] = must("tickets", must("book", "1", "ann", "A1").order).tickets[1].code
    end
    PREPARE["set-code"] = function() must("deploy-policy", "return policy { codes = {} }") end
    PREPARE["price-list"] = function() must("set-price-list", "evening", '{"currency":"EUR","prices":{"a":"1"}}') end
    PREPARE["remove-price-list"] = PREPARE["price-list"]
    PREPARE["add-production"] = function() c:call(1, "remove-production", "hamlet") end
    function PREPARE.production()
        PREPARE["add-production"]()
        must("add-production", "hamlet", "--title", "Hamlet", "--chart", "hall", "--currency", "GBP", "--zone", "UTC")
    end
    for _, name in ipairs { "set-production", "remove-production", "cancel-production", "add-dates" } do
        PREPARE[name] = PREPARE.production
    end
    for _, name in ipairs { "date-prices", "set-date-prices", "add-waiting-room", "remove-waiting-room" } do
        PREPARE[name] = function()
            must("set-price-list", "hamlet", '{"currency":"GBP","prices":{"default":"25"}}')
            PREPARE.production()
            must("add-dates", "hamlet", "2099-03-05 19:30")
        end
    end
    PREPARE["add-codes"] = PREPARE["set-code"]
    PREPARE["exchange-gift-card"] = function(words)
        PREPARE["set-code"]()
        words.G1001 = "G" .. uv.hrtime()
        must("import-step", "gift-cards", json.encode { items = { { key = words.G1001, digest = "1",
            value = { code = words.G1001, amount = 500, counter_only = true } } } })
    end
    PREPARE["remove-code"] = function()
        PREPARE["set-code"]()
        must("set-code", "SPRING", "access")
    end
    PREPARE.collect, PREPARE.goodwill, PREPARE["waive-refund"] = PREPARE.pay, PREPARE.pay, PREPARE.refund
    PREPARE.uncancel = function(words)
        PREPARE.pay(words)
        must("cancel", words["7H2K"])
    end
    PREPARE["correct-method"] = function(words)
        PREPARE.pay(words)
        must("pay", words["7H2K"], "--method", "cash")
    end
    PREPARE["waive-fee"] = function(words)
        must("deploy-policy", 'return policy { charges = { { text = "Fee", price = 100 } } }')
        words["7H2K"] = must("book", "1", "ann", "B9").order
        deploy "plain"
    end
    PREPARE["correct-tax"] = function(words)
        must("deploy-policy", 'return policy { charges = { { text = "VAT", percent = 31, included = true } } }')
        words["7H2K"] = must("book", "1", "ann", "B10").order
        deploy "plain"
    end
    PREPARE["set-package"] = function() must("add-event", "2", "hall") end
    function PREPARE.packages()
        PREPARE["set-package"]()
        must("set-package", "spring", '{"name":"Spring","dates":["1","2"],"price":9000}')
    end
    PREPARE["remove-package"], PREPARE["sell-package"] = PREPARE.packages, PREPARE.packages
    for _, name in ipairs { "remove-item", "items", "sell-items", "add-items", "cancel-items" } do
        PREPARE[name] = function(words)
            must("set-item", "programme", '{"name":"Programme","price":400,"currency":"EUR"}')
            if words["7H2K"] then must("add-items", words["7H2K"], "programme") end
        end
    end
    PREPARE["keep-house-seats"] = function() must("set-event", "1", "--merge", '{"start":"2099-01-01T19:00Z"}') end
    PREPARE.ticket, PREPARE.reissue = PREPARE.scan, PREPARE.admit
    PREPARE["change-plugin"] = function()
        must("install-plugin", [[{"plugin.lua":"return plugin{name='hello'}"}]], "--yes")
    end
    PREPARE["plugin-records"] = function()
        must("install-plugin", [[{"plugin.lua":"return plugin{name='club',usher='0.4',records={member={}}}"}]], "--yes")
    end
    PREPARE["plugin-changes"] = function()
        PREPARE["plugin-records"]()
        must("plugin-set", "club", "cursor", "1")
        must("install-plugin", [[{"plugin.lua":"return plugin{name='club',usher='0.4',records={member={}},]]
            .. [[data_version=2,migrations={[2]={}}}"}]], "--yes")
        must("change-plugin", "club", "rollback", "--yes")
    end
    PREPARE["reset-observed"] = function()
        must("deploy-policy", [[return policy { rules = { rule { name = "with-adult", observe = true,
            check = function() return true end } } }]])
    end
    PREPARE["set-policy-settings"] = function()
        must("deploy-policy", 'require("usher.settings").declare { limit = { "int", default = 6 } } return policy {}')
    end
    PREPARE["rehearse-policy-settings"] = PREPARE["set-policy-settings"]
    PREPARE["observed-samples"] = PREPARE["reset-observed"]
    PREPARE["plugin-migrate"] = PREPARE["plugin-records"]
    PREPARE["plugin-retry-hook"] = PREPARE["plugin-records"]
    PREPARE["start-payment"] = function(words)
        must("add-event", "priced", "hall", "--currency", "EUR")
        words["7H2K"] = must("book", "priced", "ann", "B9", "--set-price", "3500", "--unpaid").order
    end
    function PREPARE.settle(words)
        PREPARE["start-payment"](words)
        words.P3F9, words.cs_123 = must("start-payment", words["7H2K"], "--provider", "stripe").payment, words["7H2K"]
    end
    PREPARE["transfer-received"] = function(words)
        PREPARE["start-payment"](words)
        words.RF18X7 = "RF18" .. words["7H2K"]
        must("set-payment", must("start-payment", words["7H2K"], "--provider", "transfer").payment,
            "--reference", words.RF18X7)
    end
    for _, name in ipairs { "set-payment", "expire-payment", "payment", "payments" } do
        PREPARE[name] = PREPARE.settle
    end
    function PREPARE.reserve(words) words["YYYY%-MM%-DD"] = os.date("%Y-%m-%d", os.time() + 30 * 86400) end
    PREPARE["release-door"] = function() must("sync-door", "1", "north", "6f1c0b7e52a94d38", "join") end
    PREPARE["set-gates"] = function() must("sync-door", "1", "north", "6f1c0b7e52a94d38", "leave") end
    PREPARE["fetch-profile"] = function() must("offer-profile", "5f0c9a", "{}") end
    PREPARE.waits = PREPARE.unwait
    for _, name in ipairs { "join", "place", "waiting-room", "set-waiting-room", "draw", "verify-draw" } do
        PREPARE[name] = function()
            must("deploy-policy", [[return policy {
                rulesets = { sale = { waiting_room = { opens = "2025-01-01", rate = 60 } } } }]])
            must("set-event", "1", "--rules", "sale")
        end
    end
    PREPARE["uncancel-event"] = function() must("cancel-event", "1") end
    PREPARE["uncancel-production"] = function()
        PREPARE.production()
        must("add-dates", "hamlet", "2099-03-01 19:30")
        must("cancel-production", "hamlet")
    end
    PREPARE["restore-event"] = function()
        must("book", "1", "ann", "A1")
        must("remove-event", "1", "--cancel-orders")
    end

    -- Creates the state that an example assumes, and returns the example with real IDs and ports.
    local function prepare(name, line)
        for _, event in ipairs(must("events", "--linearizable")) do
            must("cancel-event", event.event, "--now")
            must("remove-event", event.event)
        end
        c:call(1, "remove-chart", "studio")
        must("add-event", "1", "hall")
        local words = { ["localhost:8000"] = "localhost:" .. web_port }
        for i, node in ipairs(c.nodes) do words["localhost:600" .. i - 1] = node.address end
        if line:find "7H2K" then words["7H2K"] = must("hold", "1", "ann", "A1", "A2").order end
        if line:find "9X3M" then words["9X3M"] = must("hold", "1", "bob", "B1").order end
        if PREPARE[name] then PREPARE[name](words) end
        for placeholder, word in pairs(words) do line = line:gsub(placeholder, word) end
        return line
    end

    local function run_example(name, line)
        local out = must_run(prepare(name, line) .. (line:find "^curl" and " -sS --fail-with-body" or ""), c.dir,
            c.nodes[1].address)
        if line:find "^curl" then recorder:add(name, 200, out) end
        if name == "drain" then must("drain", "off") end
    end

    it("come from the definitions that a node has", function()
        local actual = must "commands"
        for i, definition in ipairs(definitions) do
            actual[i].guest = nil -- The manual describes the shop's routes elsewhere.
            actual[i].audience = definition.audience -- `commands` omits it; see command_audience_spec.lua.
            assert.same(actual[i], json.decode(json.encode(definition)))
        end
        assert.equal(#actual, #definitions)
    end)

    it("have words as placeholders, except N for a number", function()
        for _, definition in ipairs(definitions) do
            assert.is_nil(definition.usage:match "%-%-[%l-]+ [A-MO-Z]%]", definition.usage)
        end
    end)

    it("have a shortened usage line in an error if the whole line does not fit", function()
        for _, name in ipairs { "set-code", "add-production" } do
            local _, why = c:call(1, name)
            assert.matches("; usage: " .. name .. " ", why, 1, true)
            assert.matches("%]%.* %.%.%. %(see `help [%l-]+`%)$", why)
        end
    end)

    for _, definition in ipairs(definitions) do
        local name, lines = definition.name, examples_of(definition)
        it("work for " .. name, function()
            if name == "login-step" or name == "login-change" then -- Only a node runs them; see logins_spec.lua.
                for _, line in ipairs(lines) do
                    local _, out, err = process.run(shell(prepare(name, line), c.dir, c.nodes[1].address))
                    assert.matches("only the node itself", out .. err)
                end
            elseif name == "retire-step" then -- Only `usher retire` has its argument; see retire_spec.lua.
                local _, out, err = process.run(shell(prepare(name, lines[1]), c.dir, c.nodes[1].address))
                assert.matches("usher retire", out .. err)
            elseif name == "settings-test-mail" or name == "backup-offsite" or name == "certificate-renew"
                or name == "encrypt-again" or name == "backup-verify" or name == "alarms-test"
                or name == "drop-contacts-step" then
                -- This cluster has no relay, store, authority or master key. Their own specs run them with one.
                local _, out, err = process.run(shell(prepare(name, lines[1]), c.dir, c.nodes[1].address))
                assert.matches("CONFLICT", out .. err)
            elseif not definition.console_only then
                assert.equal(2, #lines)
                for _, line in ipairs(lines) do run_example(name, line) end
            elseif #lines == 0 then -- It only works in a terminal, which terminal_spec.lua covers.
                assert.matches("^BADARG", select(2, c:call(1, name)))
            else
                local follower = start(prepare(name, lines[1]), c.dir, c.nodes[1].address)
                finally(function() follower:kill() end)
                process.wait_for("it prints a seat", 20, function()
                    must("block", "1", "B7")
                    must("unblock", "1", "B7")
                    return follower:output():find "B7"
                end)
            end
        end)
    end

    it("have responses that match the OpenAPI document", function()
        recorder:validate(("http://localhost:%d/openapi.json"):format(web_port), c.dir)
    end)

    it("leave only metrics that docs/reference/metrics.md lists, with their labels", function()
        must("add-event", "metrics", "hall")
        local page, count = read "docs/reference/metrics.md", 0
        local text = must_run(("curl -fsS localhost:%d/metrics"):format(web_port + c:leader() - 1), c.dir)
        for name, kind in text:gmatch "# TYPE (%S+) (%S+)" do
            local labels = page:match(("\n| `%s` | %s | ([^|]*) |"):format(name, kind))
            assert.truthy(labels, name)
            for label in (text:match("\n" .. name .. "{(.-)}") or ""):gmatch "([%w_]+)=" do
                assert.matches(label, labels)
            end
            count = count + 1
        end
        assert.truthy(count > 25, count)
    end)
end)

describe("the examples of subcommands", function()
    local subcommands = require("lib.definitions").require("console.subcommands").forms()

    it("cover every subcommand and option of usher --help", function()
        local _, usage = process.run { cluster.usher, "--help" }
        usage = usage .. select(2, process.run { cluster.usher, "bench", "--help" })
            .. select(2, process.run { cluster.usher, "policy", "--help" })
        for word in ("\n" .. usage):gmatch "\nusher (%l+)" do assert.truthy(PAGE:find("\n### usher " .. word), word) end
        for option in usage:gmatch "%-%-%l[%l%-]+" do
            assert.truthy(option == "--help" or PAGE:find("`" .. option, 1, true), option)
        end
    end)

    it("work", function()
        local dir, address, ran = cluster.directory(), "localhost:" .. cluster.free_port(), {}
        cluster.write(dir .. "/config.lua", ([[return { default = { nodes = { %q } },
            secure = { nodes = { %q }, tls = "auto", secret = %q } }]]):format(address, address, ("0123abcd"):rep(8)))
        cluster.write(dir .. "/studio.txt", "A 1-10\nB 1-12\n")
        must_run("mkdir mine", dir)
        cluster.write(dir .. "/mine/policy.lua", "return policy {}")
        cluster.write(dir .. "/mine/mine_spec.lua",
            'it("books", function() require("usher.test").house { rows = { "A: .." } }:grants "book 1 ann A1" end)')
        local hash = ("0"):rep(64)
        cluster.write(dir .. "/draw-final.json",
            ('{"commitment":"%s","list":"%s","size":0,"groups":[],"entries":[]}'):format(hash, hash))
        cluster.write(dir .. "/fi.po", FINNISH)
        local function line_of(name)
            ran[name] = true
            return (example_lines("usher " .. name)[1]:gsub("localhost:6000", address))
        end
        local function run(...)
            for _, name in ipairs { ... } do must_run(line_of(name), dir, address) end
        end

        run("version", "config check", "config show", "config password", "tls ca", "plan check", "policy check",
            "policy test", "plugin new", "plugin test", "plugin check", "policy new", "policy types", "script new",
            "script test", "plugin pack", "verify-draw", "demo", "config recovery-key", "policy explore",
            "plugin types", "script types", "script check", "language template", "language check")
        local node = start(line_of "node", dir, address)
        finally(function() node:kill() end)
        process.wait_for("the node serves", 30, function()
            return process.run(shell("usher event 1 --linearizable", dir, address)) == 0
        end)
        run("console", "run", "plan import", "policy requests", "policy debug", "bench", "export", "sql")
        run("language add", "apply pull", "apply new", "apply", "upgrade check")
        must_run([[usher add-event old 'A 1-4' --attributes '{"start":"2020-06-01T19:00:00Z"}']], dir, address)
        run("retire", "retired")
        must_run("usher plugin install thanks --yes", dir, address)
        run "plugin diff"
        must_run("usher backup monday.usher", dir, address)
        node:terminate()
        assert.equal(0, node:wait(20))
        run("check", "restore")

        local lost = cluster.new()
        for i = 1, 3 do lost:kill(i) end
        must_run(line_of("recover"):gsub("data/default/%S+", "*/" .. lost.nodes[1].address), lost.dir,
            lost.nodes[1].address)
        lost:close()
        ran.init, ran["join-token"] = true, true -- They would install a service. init_spec.lua runs them.
        ran["change-addresses"] = true -- It needs a stopped cluster. new_addresses_spec.lua runs it.
        ran.promote = true -- It needs a copy. copies_spec.lua runs it.
        ran["replace-recovery-key"] = true -- It needs a master key. recovery_key_spec.lua runs it.
        for _, form in ipairs(subcommands) do assert.truthy(ran[form.name] or not form.example, form.name) end
        os.execute(("rm -rf '%s'"):format(dir))
    end)
end)
