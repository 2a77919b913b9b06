--- A profile's `lua` folder that was copied from a release keeps working.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

--- Starts a node with a folder of overrides, and removes both after the test.
local function node_with(finally, folder, profile)
    local c = cluster.new { n = 1, profile = ("lua = %q, %s"):format(folder, profile or "") }
    finally(function()
        c:close()
        os.execute("rm -r " .. folder)
    end)
    return c
end

local function replace(path, from, to)
    local text, count = files.read(path):gsub(from, to)
    assert.equal(1, count)
    files.write(path, text)
end

local function describe_folder(release)
    if not release.runs_source then return end
    for _, edited in ipairs { false, "commands/|^usher/rules/" } do
        it("sells seats, and lets a script keep a command name that a built-in took later"
            .. (edited and ", with all commands and rules edited" or ""), function()
            local folder, script = cluster.directory(), cluster.directory() .. "/own.lua"
            cluster.write(script, [[return command { name = "admit", summary = "Belongs to the venue",
                run = function() return { theirs = true } end }]])
            releases.copy_lua(release, folder, ".", edited)
            local c = node_with(finally, folder, ("scripts = { %q }"):format(script))
            c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--attributes", '{"start":"2087-05-01 20:00"}')
            assert.equal("booked", c:must(1, "book", "1", "ann", "A1").status)
            assert.is_true(c:must(1, "admit").theirs)
        end)
    end
    if release.feature_level < 4 then return end

    it("runs edited files, and sells a production to a guest with a voucher", function()
        local folder, port = cluster.directory(), cluster.free_port()
        releases.copy_lua(release, folder, ".", release.feature_level >= 5 and "^engine/policy.lua" or nil)
        replace(folder .. "/features/orders/commands/book.lua", "the count must be at least 1", "how many are you?")
        replace(folder .. "/usher/rules/limits.lua", 'name = "max_per_customer", code = "LIMIT"',
            'name = "max_per_customer", code = "DENIED"')
        local c = node_with(finally, folder, ('web = { listen = "localhost:%d" }'):format(port))
        recordings.wait_for_level(c, releases.current_level)
        c:must(1, "deploy-policy", 'return policy { rules = { require("usher.rules").max_per_customer(2) } }')
        c:must(1, "add-chart", "hall", "A 1-9")
        c:must(1, "set-price-list", "plain", '{"currency":"EUR","prices":{"default":"25"}}')
        c:must(1, "add-production", "play", "--title", "Hamlet", "--chart", "hall", "--price-list", "plain",
            "--zone", "UTC")
        c:must(1, "add-dates", "play", "2099-03-05 19:30")
        c:must(1, "set-production", "play", "--status", "published")
        c:must(1, "set-code", "TEN", "voucher", "--amount", "1000")
        assert.matches("^BADARG how many are you", select(2, c:call(1, "best", "play-1", "ann", "0")))
        assert.matches("^DENIED", select(2, c:call(1, "book", "play-1", "ann", "A1", "A2", "A3")))
        local _, held = curl.new(port):post(1, "/shop/hold", { event = "play-1", seats = { "A1" }, code = { "TEN" } })
        assert.same({ "held", 1500 }, { held.status, held.price }, json.encode(held))
    end)
end

for _, release in ipairs(releases.since(2)) do
    describe("a node with the lua folder of version " .. release.version, function() describe_folder(release) end)
end

local function describe_runner(release)
    if not release.runs_source then return end
    local PLUGIN = [[return plugin { name = "own", usher = "0.5", needs = { tx = { "announce" } },
        publishes = { "sold" },
        rules = { rule { name = "no-bob", check = function(_, ask) return ask.customer ~= "bob", "not bob" end },
            rule { name = "watch", observe = true, check = function() return false, "only counted" end } },
        hooks = {
            booked = function(tx, order)
                tx:set("heard", tx:publish("sold", {})[1])
                tx:announce(order, "sold")
            end,
            notice = function(tx, _, notice) tx:set("notice", notice.name) end },
        commands = { command { name = "seen", summary = "Show what has run",
            run = function(tx) return { heard = tx:get "heard", notice = tx:get "notice" } end } } }]]
    local RUNNER = "features/plugins/runner.lua"
    local LISTENER = [[return plugin { name = "ear", usher = "0.4",
        listens = { ["own.sold"] = function() return true end } }]]

    for _, copied in ipairs { RUNNER, "." } do
        it("runs the rules, hooks and listeners of plugins, with a copy of " .. copied, function()
            local folder = cluster.directory()
            releases.copy_lua(release, folder, copied, copied ~= "." and copied or nil)
            local c = node_with(finally, folder)
            recordings.wait_for_level(c, releases.current_level)
            local source = copied == "." and release.version == "0.4.0"
                and PLUGIN:gsub('"0.5"', '"0.4"'):gsub('rule { name = "watch".-end }', "")
            c:must(1, "install-plugin", json.encode { ["plugin.lua"] = source or PLUGIN }, "--yes")
            c:must(1, "install-plugin", json.encode { ["plugin.lua"] = LISTENER }, "--yes")
            c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
            assert.matches("^DENIED.*not bob", select(2, c:call(1, "book", "1", "bob", "A1")))
            c:must(1, "book", "1", "ann", "A1")
            local seen = c:must(1, "seen")
            assert.same({ true, "sold" }, { seen.heard, seen.notice })
            local wrapper = json.encode { ["plugin.lua"] = [[return plugin { name = "gate", usher = "0.5",
                wrappers = { cancel = function() return nil, "no refunds" end } }]] }
            local has_wrappers = release.feature_level >= 6
            if copied ~= "." and not has_wrappers then
                assert.matches("too old for wrappers", select(2, c:call(1, "install-plugin", wrapper, "--yes")))
                return
            end
            c:must(1, "install-plugin", wrapper, "--yes")
            local order = c:must(1, "book", "1", "ann", "A2").order
            assert.matches("no refunds", select(2, c:call(1, "cancel", order)))
            assert.equal(0, c:stop(1))
            releases.copy_lua(release, folder, RUNNER, RUNNER)
            c:start(1)
            c:ready()
            assert.matches(has_wrappers and "no refunds" or "too old for wrappers",
                select(2, c:call(1, "cancel", order)))
        end)
    end
end

for _, release in ipairs(releases.since(4)) do
    describe("a node with the plugin runner of version " .. release.version, function() describe_runner(release) end)
end
