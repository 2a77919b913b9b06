-- Labels: slow whole
-- Tests how plugins are installed and changed, and how their hooks, rules and commands run beside the policy.
local test = require "usher.test"
local json = require("usher.house.core").json

local function new_house(options)
    options = options or {}
    options.rows = { "A stalls: ........", "B stalls: ........" }
    return test.house(options)
end

local function source(name, body, before)
    return ("%s\nreturn plugin { name = %q, %s }"):format(before or "", name, body or "")
end

-- Runs a command that must be rejected with this code, and returns the rejection.
local function rejected(house, line, code, user)
    local response, rejection = house:run(line, { user = user })
    assert.is_nil(response)
    assert.equal(code, rejection.code, rejection.message)
    return rejection
end

local function install_line(text, ...) return { "install-plugin", json.encode { ["plugin.lua"] = text }, ... } end

local function has(text, part) assert.truthy(text:find(part, 1, true), ("%q is not in %q"):format(part, text)) end

local function emitted(house)
    local out = {}
    for i, one in ipairs(house:emitted()) do out[i] = one.name end
    return out
end

-- A plugin whose command `probe` runs `body`.
local function probe(house, body, extra)
    house:install(source("p", ([[%s commands = { command { name = "probe", access = "client", summary = "Probe",
        run = function(tx) %s end } }]]):format(extra or "", body)))
    return house:run "probe"
end

describe("installing a plugin", function()
    it("needs admin and --yes, and otherwise changes nothing", function()
        local house, text = new_house(), source("a", "needs = { http = true }")
        rejected(house, install_line(text, "--yes"), "NOPERM", { access = "operator" })
        has(rejected(house, install_line(text), "DENIED").message, "HTTP")
        assert.same({}, house:run "plugins")
    end)

    it("reports what an upgrade adds, and ignores the same files", function()
        local house = new_house()
        local first = house:install(source("a", "needs = { commands = { 'order' } }"))
        assert.same(first.permissions, first.adds)
        local second = source("a", "needs = { commands = { 'order' }, tx = { 'block' } }")
        local response = house:install(second)
        assert.same({ 2, 1, 2, { "withdraw seats from sale and put them back: tx:block" } },
            { response.revision, response.before, #response.permissions, response.adds })
        assert.is_true(house:install(second).already)
        rejected(house, install_line(source "a", "--yes", "--expect", "1"), "CONFLICT")
    end)

    for title, case in pairs {
        ["a syntax error"] = { "\nreturn plugin {", "plugin.lua:2" },
        ["no definition"] = { "local _ = plugin { name = 'a' }", "must return plugin{...}" },
        ["a misspelled section"] = { source("a", "hook = {}"), "did you mean 'hooks'" },
        ["a misspelled hook"] = { source("a", "hooks = { boked = next }"), "did you mean 'booked'" },
        ["a bad name"] = { source "A/b", "name must" },
        ["a reserved name"] = { source "policy", "name must" },
        ["a forbidden method"] = { source("a", "needs = { tx = { 'policy_put' } }"), "policy_put" },
        ["a bad default"] = { source("a", "settings = { n = { 'int', default = 'x' } }"), "settings.n" },
        ["a built-in command"] = { source("a", "commands = { { name = 'book', summary = 'x', run = next } }"), "book" },
        ["a command that manages plugins"] = {
            source("a", "commands = { { name = 'change-plugin', summary = 'x', run = next } }"), "change-plugin" },
        ["an endless loop"] = { source("a", "", "while true do end"), "budget" },
        ["too much data"] = { source("a", "hooks = { take = function() return big end }",
            "local big = {} for i = 1, 20 do big[i] = ('x'):rep(1 << 20) .. i end"), "limit is 16 MiB" },
    } do
        it("rejects " .. title, function()
            local house = new_house()
            has(rejected(house, install_line(case[1], "--yes"), "BADARG").message, case[2])
            assert.same({}, house:run "plugins")
        end)
    end

    it("rejects paths outside the bundle and oversized bundles", function()
        local house = new_house()
        local files = { ["plugin.lua"] = source "a", ["x/../y.lua"] = "" }
        rejected(house, { "install-plugin", json.encode(files) }, "BADARG")
        rejected(house, install_line(source("a", "", "--" .. ("x"):rep(1 << 20))), "TOOBIG")
    end)

    it("stores modules, binary page files and bundles of several parts", function()
        local house = new_house()
        house:install {
            ["plugin.lua"] = source("a", [[hooks = { take = function(tx) tx:set("n", #require "big") end }]]),
            ["big/init.lua"] = ("return %q"):format(("x"):rep(200000)), ["page/logo.png"] = "\137PNG\0\255" }
        house:run "hold 1 ann A1"
        assert.equal(200000, house:plugin_data("a", "n"))
        assert.same({ "big/init.lua", "page/logo.png", "plugin.lua" }, house:run("plugins a").files)
    end)
end)

describe("a plugin's settings", function()
    local text = source("a", [[settings = { url = { "url", help = "where to post" },
        tries = { "int", default = 3, min = 1 }, wait = { "duration", default = "2m" },
        mode = { { "test", "live" }, optional = true }, on = { "bool", default = true } },
        commands = { { name = "settings", summary = "Show", run = function(tx)
            local out = {}
            for key, value in pairs(tx.plugin.settings) do out[key] = value end
            return out
        end } }]])

    local function seen(house)
        local out = house:run "settings"
        out.index = nil
        return out
    end

    it("are validated, converted and changed together", function()
        local house = new_house()
        has(rejected(house, install_line(text, "--yes"), "BADARG").hint, "--set url=")
        house:install(text, { url = "https://a.example/x=1", on = false })
        assert.same({ url = "https://a.example/x=1", tries = 3, wait = 120000, on = false }, seen(house))
        for _, bad in ipairs { "tries=0", "tries=x", "mode=other", "wait=soon", "url=ftp://a", "trys=1", "tries" } do
            rejected(house, "change-plugin a set --set on=true --set " .. bad, "BADARG")
        end
        has(rejected(house, "change-plugin a set --set wait=14", "BADARG").message, "'wait' needs a unit")
        rejected(house, "change-plugin a set --unset url", "BADARG")
        assert.is_false(seen(house).on)
        house:run "change-plugin a set --set tries=5 --set mode=live --unset on"
        assert.same({ url = "https://a.example/x=1", tries = 5, wait = 120000, mode = "live", on = true }, seen(house))
        assert.same({ name = "tries", type = "int", default = 3, min = 1, required = false, value = 5 },
            house:run("plugins a").settings[3])
    end)

    it("survive an upgrade, and return with a rollback if the upgrade dropped them", function()
        local house = new_house()
        house:install(text, { url = "https://a.example", tries = 5 })
        house:install(source("a", "settings = { tries = 'int' }"))
        assert.equal(5, house:run("plugins a").settings[1].value)
        house:run "change-plugin a set --set tries=6"
        house:run "change-plugin a rollback"
        assert.same({ "https://a.example", 6 }, { seen(house).url, seen(house).tries })
    end)
end)

describe("changing a plugin", function()
    local function version(n)
        return source("a", ([[hooks = { take = function(tx) tx:set("by", %d) end }]]):format(n))
    end

    it("rolls back step by step, and keeps the last 8 revisions", function()
        local house = new_house()
        for n = 1, 10 do house:install(version(n)) end
        assert.equal(8, #house:run("plugins a").revisions)
        assert.equal(9, house:run("change-plugin a rollback").revision)
        assert.equal(8, house:run("change-plugin a rollback").revision)
        house:run "hold 1 ann A1"
        assert.equal(8, house:plugin_data("a", "by"))
        assert.equal(3, house:run("change-plugin a rollback 3").revision)
        rejected(house, "change-plugin a rollback", "NOTFOUND")
        house:install(version(11))
        assert.equal(3, house:run("change-plugin a rollback").revision)
    end)

    it("keeps its data after remove, unless it is purged", function()
        local house = new_house()
        house:install(version(1))
        house:run "hold 1 ann A1"
        assert.is_true(house:run("change-plugin a remove").data_left)
        assert.same({}, house:run "plugins")
        assert.equal(1, house:plugin_data("a", "by"))
        local response = house:run "change-plugin a remove --purge"
        assert.same({ 1, false }, { response.purged, response.data_left })
        rejected(house, "change-plugin a remove --purge", "NOTFOUND")
        assert.same({}, house:run "keys")
    end)
end)

describe("a plugin's hooks", function()
    local function emitting(name)
        return source(name, ([[needs = { tx = { "emit" } }, hooks = {
            take = function(tx) tx:emit("%s take") end,
            booked = function(tx) tx:emit("%s booked") end }]]):format(name, name))
    end

    it("run after the policy's, in the order of the plugins' names, also under a new policy", function()
        local house = new_house()
        house:install(emitting "b")
        house:install(emitting "a")
        house:deploy [[return policy { hooks = { take = function(tx) tx:emit "take" end,
            booked = function(tx) tx:emit "booked" end } }]]
        house:run "book 1 ann A1"
        assert.same({ "take", "a take", "b take", "booked", "a booked", "b booked" }, emitted(house))
    end)

    it("run `booked` once for book, best and confirm, and not for a hold or a dry run", function()
        local house = new_house()
        house:install(source("a", [[hooks = { booked = function(tx) tx:set("n", (tx:get "n" or 0) + 1) end }]]))
        for i, case in ipairs { { "book 1 ann A1", 1 }, { "book 1 bo A2..A3", 2 }, { "hold 1 cy A5", 2 },
            { "confirm $cy", 3 }, { "confirm $cy", 3 }, { "book 1 di A7 --dry-run", 3 },
            { "best 1 ed 2 --book", 4 } } do
            assert(house:run(case[1]))
            assert.equal(case[2], house:plugin_data("a", "n"), i)
        end
    end)

    it("enqueue jobs that belong to the plugin, while the policy's hook keeps its own", function()
        local house = new_house { policy = [[return policy { hooks = { take = function(tx) tx:enqueue "own" end } }]] }
        house:install(source("a", [[jobs = { notify = next },
            hooks = { booked = function(tx) tx:enqueue "notify" end }]]))
        house:run "book 1 ann A1"
        local queues = {}
        for _, job in ipairs(house:jobs()) do queues[job.name] = job.queue end
        assert.same({ notify = "a/notify", own = "policy/own" }, queues)
    end)

    for title, body in pairs {
        fails = "error 'broken'", loops = "while true do end", ["loops inside pcall"] =
            "while true do pcall(function() while true do end end) end",
        ["exhausts memory"] = "local t = {} for i = 1, 1000 do t[i] = big .. i end",
        ["keeps all memory"] = "for i = 1, 1000 do kept[#kept + 1] = big .. i end",
        ["recurses"] = "local function f() return 1 + f() end f()",
    } do
        it(("reject the booking and name the plugin if one %s, until it is disabled"):format(title), function()
            local house = new_house()
            house:install(source("faulty", ("hooks = { booked = function() %s end }"):format(body),
                "local kept, big = {}, ('x'):rep(1 << 20)"))
            local rejection = rejected(house, "book 1 ann A1", "INTERNAL")
            has(rejection.message, "plugin faulty")
            has(rejection.hint, "plugin disable faulty")
            assert.equal("free", house:status "A1")
            assert(house:run "change-plugin faulty disable")
            house:grants "book 1 ann A1"
        end)
    end

    it("name the plugin in a rejection", function()
        local house = new_house()
        house:install(source("a", "hooks = { take = function() deny 'no' end }"))
        house:refuses("hold 1 ann A1", { code = "DENIED", rule = "a/hook take", message = "no" })
    end)

    it("fail alone in `expire` and `tick`", function()
        local house = new_house()
        house:install(source("a", [[hooks = { expire = function(tx) tx:set("e", 1) error "x" end,
            tick = function(tx) tx:set("t", 1) error "x" end }]]))
        house:install(source("b", [[hooks = { expire = function(tx) tx:set("e", 1) end,
            tick = function(tx) tx:set("t", 1) end }]]))
        house:run "hold 1 ann A1"
        local ok, message = pcall(house.pass, house, "11m")
        assert.is_false(ok)
        has(tostring(message), "plugin a")
        assert.equal("free", house:status "A1")
        assert.same({ b = { 1, 1 }, a = {} }, { a = { house:plugin_data("a", "e"), house:plugin_data("a", "t") },
            b = { house:plugin_data("b", "e"), house:plugin_data("b", "t") } })
    end)

    it("block sales if the plugin no longer loads, until it is disabled", function()
        local house = new_house()
        -- Random numbers exist only inside a command, so this loads during its installation and never again.
        house:install(source("a", "hooks = { booked = function() end }", "math.random()"))
        has(rejected(house, "book 1 ann A1", "INTERNAL").message, "failed to load")
        house:grants "hold 1 ann A2"
        assert(house:run "change-plugin a disable")
        house:grants "book 1 ann A1"
    end)
end)

describe("a plugin's rules", function()
    local text = source("a", [[rules = { rules.max_per_customer(2),
        rule { name = "row", seat = function(_, _, seat) return seat.label:sub(1, 1) ~= "A" end } }]],
        'local rules = require "usher.rules"')

    it("apply to every ruleset, to `best`, and to the suggested alternatives", function()
        local house = new_house { events = { ["1"] = {}, ["2"] = { rules = "open" } },
            policy = "return policy { rulesets = { open = {} } }" }
        house:install(text)
        for _, event in ipairs { "1", "2" } do
            local rejection = rejected(house, ("book %s ann A1"):format(event), "DENIED")
            assert.same({ "a/row", "B" }, { rejection.rule, rejection.alternative[1]:sub(1, 1) })
        end
        house:grants "best 1 ann 2"
        assert.equal(2, house:count "held")
        assert.equal("free", house:status "A4")
        house:refuses("book 1 ann B8", "a/max_per_customer")
        house:run "change-plugin a disable"
        house:grants "book 1 ann A1"
    end)

    it("follow the policy's rules in a dry run", function()
        local house = new_house { policy = [[return policy {
            rules = { rule { name = "own", check = function() return true end } } }]] }
        house:install(text)
        local names = {}
        for i, one in ipairs(house:run("book 1 ann B1 --dry-run").rules) do names[i] = one.rule end
        assert.same({ "own", "a/max_per_customer", "a/row" }, names)
    end)

    it("name the plugin if they are faulty", function()
        local house = new_house()
        house:install(source("a", "rules = { function() end }"))
        local message = rejected(house, "book 1 ann A1", "INTERNAL").message
        has(message, "plugin a")
        has(message, "a/plugin.lua:2")
    end)
end)

describe("a plugin's commands", function()
    local function defining(name) return source(name, ([[commands = { command { name = "who", summary = "Who",
        run = function() return { by = %q } end } }]]):format(name)) end

    it("yield to the policy's, conflict with another plugin's, and go away with the plugin", function()
        local house = new_house()
        house:install(defining "a")
        rejected(house, install_line(defining "b", "--yes"), "CONFLICT")
        assert.equal("a", house:run("who").by)
        house:deploy [[return policy { commands = { command { name = "who", summary = "Who",
            run = function() return { by = "policy" } end } } }]]
        assert.equal("policy", house:run("who").by)
        house:deploy "return policy {}"
        assert.equal("a", house:run("who").by)
        house:run "change-plugin a disable"
        rejected(house, "who", "NOTFOUND")
    end)
end)

describe("a plugin's tx", function()
    it("has its own key space", function()
        local house = new_house { kv = { shared = 1 } }
        local response = probe(house, [[tx:set("k", 2) tx:set("\1key/x", 3)
            return { shared = tx:get "shared", record = tx:get "\1plugin/p",
                keys = tx:keys "", after = tx:keys("", "a") }]])
        assert.same({ nil, nil, { "\1key/x", "k" }, { "k" } },
            { response.shared, response.record, response.keys, response.after })
        assert.is_nil(house:get "k")
        assert.is_nil(house.store:value "\1key/x")
    end)

    it("has only the mutating methods that the plugin declares", function()
        local house, body = new_house(), [[tx:event_set("1", { open = false }) return {}]]
        has(select(2, probe(house, body)).message, 'needs = { tx = { "event_set" } }')
        assert(probe(house, body, "needs = { tx = { 'event_set' } },"))
        has(select(2, probe(house, "return tx:new_secret()")).message, 'needs = { tx = { "new_secret" } }')
        for _, method in ipairs { "policy_put", "plugin_changed", "completion", "job_change" } do
            has(select(2, probe(house, ("return tx:%s()"):format(method))).message, "not available to plugins")
        end
    end)

    it("is the only tx that a plugin's functions receive", function()
        local house = new_house()
        house:install(source("a", [[rules = { rule { check = limited, seat = limited } },
            hooks = { take = limited, forget = limited },
            commands = { { name = "c", summary = "C", run = function() return {} end, again = limited,
                args = { { "x", "string", complete = function(tx) return { tx.plugin.name } end } } } }]],
            "local function limited(tx) return assert(tx.plugin.name == 'a') end"))
        house:grants "best 1 ann 1"
        assert(house:run "forget ann")
        has(json.encode(assert(house:run { "complete-argument", "c", "x", "" })), '"a"')
    end)

    it("shares no table or module with the policy", function()
        local house = new_house { policy = [[return policy { rules = { require("usher.rules").max_per_customer(1) },
            price = function(tx, ask)
                return (ask.codes.FREE or tx.user.roles.vip or #ask.seats == 0) and 0 or 500
            end }]] }
        house:install(source("a", [[rules = { function(tx, ask)
            ask.codes.FREE, tx.user.roles.vip, ask.user.roles.vip, ask.seats[1] = true, true, true, nil
            local settings = tx:settings(ask.event)
            settings.judges.take, settings.price = {}, function() return 0 end
            require("engine.rule_runner").complete = error
            require("engine.order_helpers").list = error
            return getmetatable(ask) == false and getmetatable(tx) == false
        end }]]))
        assert.equal(500, house:run("book 1 ann A1").price)
        house:refuses("book 1 ann A2", "max_per_customer")
        assert(house:run "keys")
    end)

    it("explains that HTTP, commands and secrets belong in a job", function()
        for _, body in ipairs { "http { url = 'x' }", "usher.order { 'x' }", "return tx.plugin.secrets.token" } do
            local message = select(2, probe(new_house(), body)).message
            has(message, "use it in a job")
            has(message, "p/plugin.lua:3")
        end
    end)
end)
