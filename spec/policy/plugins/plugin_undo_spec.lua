-- Labels: slow whole
-- A plugin's migration can be seen before it runs, and undone afterwards.
local cjson = require "cjson"
local erasures = require "features.erasures.erasures"
local test = require "usher.test"

local SOURCE = [[
local verbs = {
    put = function(tx, id, record) tx:records "account":put(id, record) end,
    fill = function(tx, first, last)
        for i = first, last do tx:records "account":put("m" .. i, { points = i, number = i }) end
    end,
    get = function(tx, id) return tx:records "account":get(id) end,
    find = function(tx, where) return tx:records "account":find(where)[1] end,
    delete = function(tx, id) tx:records "account":delete(id) end,
    set = function(tx, key, value) tx:set(key, value) end,
    fill_keys = function(tx, first, last) for i = first, last do tx:set("k/" .. i, i) end end,
    key = function(tx, key) return tx:get(key) end,
}
return plugin { name = "club", %s,
    commands = { command { name = "lua", args = { { "call", "json" } }, run = function(tx, req)
        local call = json.decode(req.call)
        return { result = verbs[call[1] ](tx, table.unpack(call, 2)) }
    end } },
}]]
local V1 = 'records = { account = { indexes = { "number", "points" }, personal = { "name" } } }'
local V2 = [[records = { account = { indexes = { "number" }, personal = { "name" } } }, data_version = 2,
    migrations = { [2] = { records = { account = function(a) %s return a end } } }]]
local TYPO, CORRECT = V2:format "a.earned, a.points = a.point or 0, nil", V2:format "a.earned, a.points = a.points, nil"
local FROM_KEYS = V1 .. [[, data_version = 2, migrations = { [2] = { keys = function(tx, key, value)
    if key == "total" then return tx:set(key, 0) end
    tx:records "account":put(key:sub(3), { points = 0 })
    tx:set(key, nil)
end } }]]

describe("a migration", function()
    local house

    local function install(parts) return house:install(SOURCE:format(parts)) end
    local function line(...) return { "lua", cjson.encode { ... } } end
    local function run(...) return house:grants(line(...)).result end
    local function preview(parts)
        local bundle = cjson.encode { ["plugin.lua"] = SOURCE:format(parts) }
        return house:grants { "install-plugin", bundle, "--dry-run" }.migration
    end
    local function migrate(parts)
        install(parts)
        house:advance "1m"
        assert.same({}, house:jobs())
    end
    local function kept()
        local found = {}
        for _, key in ipairs(house:grants("kept").keys) do found[#found + 1] = key .. "=" .. house.store:value(key) end
        return table.concat(found, "\n")
    end

    before_each(function()
        house = test.house { rows = { "A: ...." }, policy = [[return policy { commands = { command { name = "kept",
            run = function(tx) return { keys = json.list(tx:keys "\1plugin-replaced/") } end } } }]] }
        install(V1)
    end)

    describe("of records", function()
        before_each(function()
            run("put", "a", { points = 50, number = 1, customer = "ann", name = "Ann Lee" })
            run("put", "b", { points = 70, number = 2, customer = "bob", name = "Bob", note = "to bob@example.org" })
        end)

        it("shows only flags and small numbers of a record that is personal as a whole", function()
            run("put", "a", { points = 50, number = 7, phone = 4930123456, paid = true, name = "Ann", kids = { 3 } })
            local parts = V2:format "a.points = a.points * 10":gsub('personal = { "name" }', "personal = true")
            local example = preview(parts).parts[1].examples[1]
            assert.same({ "***", 50 }, { example.id, example.before.points })
            assert.same({ points = 500, number = 7, phone = "***", paid = true, name = "***", kids = "***" },
                example.after)
        end)

        it("is shown by a dry run, without personal data", function()
            local shown = preview(V2:format 'a.earned, a.points, a.last = a.point or 0, nil, a.name:match "%a+$"')
            assert.same({ 1, 2, house.now + 7 * 86400000 }, { shown.from, shown.to, shown.kept_until })
            local part = shown.parts[1]
            assert.same({ "account", 2, true, { "points" }, { "earned" } },
                { part.kind, part.examined, part.complete, part.lost, part.uniform })
            assert.same({ id = "***", before = { points = 50, number = 1, customer = "***", name = "***" },
                after = { earned = 0, number = 1, customer = "***", name = "***", last = "***" } }, part.examples[1])
            assert.equal("***", part.examples[2].before.note)
            assert.same({}, preview(CORRECT).parts[1].uniform)
            assert.matches("no such luck", preview(V2:format 'error "no such luck"').error)
            assert.same({ 50, "" }, { run("get", "a").points, kept() })
        end)

        it("is undone by a rollback, with the indexes, and uses no quota", function()
            local bytes = house:grants("plugins club").data_bytes
            migrate(TYPO)
            assert.equal(0, run("get", "a").earned)
            assert.is_true(house:grants("plugins club").data_bytes < bytes)
            house:grants("change-plugin club rollback", { restores = true })
            house:advance "1m"
            assert.same({ id = "a", points = 50, number = 1, customer = "ann", name = "Ann Lee" },
                run("find", { points = 50 }))
            house:grants("plugins club", { data_version = 1, migrating = false })
            migrate(CORRECT)
            assert.equal(70, run("get", "b").earned)
        end)

        it("asks before it leaves what has changed, which a corrected migration then skips", function()
            run("put", "c", { points = 5 })
            run("put", "d", { points = 6 })
            install(TYPO)
            run("put", "a", { earned = 1 }) -- Before the job has reached it.
            house:advance "1m"
            run("put", "c", { earned = 2 })
            run("put", "new", { earned = 3 })
            run("delete", "d")
            house:refuses("change-plugin club rollback", { code = "DENIED" })
            local changes = house:grants("plugin-changes club").changes
            assert.same({ 4, 50 }, { #changes, changes[1].before.points })
            assert.same({ kind = "account", id = "c", before = { points = 5 }, now = { earned = 2 } }, changes[2])
            assert.same({ kind = "account", id = "d", before = { points = 6 } }, changes[3])
            assert.same({ kind = "account", id = "new", now = { earned = 3 } }, changes[4])
            assert.matches("may fail", house:grants "change-plugin club rollback --yes".warnings[1])
            house:advance "1m"
            assert.same({ 70, 2 }, { run("get", "b").points, run("get", "c").earned, run("get", "d") })
            assert.same(changes, house:grants("plugin-changes club").changes)
            house:grants [[plugin-set club a '{"points":51}' --kind account]]
            assert.is_true(house:grants("plugin-changes club").changes[1].repaired)
            migrate(CORRECT)
            assert.same({ 51, 70, 2 }, { run("get", "a").earned, run("get", "b").earned, run("get", "c").earned })
        end)

        it("keeps what a rollback has left for seven days, whatever is written or installed", function()
            local function earlier()
                local points = {}
                for _, change in ipairs(house:grants("plugin-changes club").changes) do
                    points[#points + 1] = ("%s %d"):format(change.id, (change.before or {}).points or -1)
                end
                table.sort(points)
                return points
            end
            migrate(TYPO)
            run("put", "a", { earned = 1 })
            run("put", "b", { earned = 2 })
            house:grants "change-plugin club rollback --yes"
            run("put", "b", { points = 3 }) -- The old code starts again from nothing.
            assert.same({ "a 50", "b 70" }, earlier())
            assert.matches("plugin%-changes club", install(CORRECT).warnings[1])
            house:advance "1m"
            assert.same({ "a 50", "b 70" }, earlier())
            house:grants [[plugin-set club a '{"earned":51}' --kind account]]
            house:grants "change-plugin club rollback --yes"
            house:pass "167h"
            assert.same({ "a 50", "b 70" }, earlier())
            house:grants [[plugin-set club b '{"points":73}' --kind account]]
            assert.is_nil(install(CORRECT).warnings)
        end)

        it("is undone at once if there are many, even before it has ended", function()
            for first = 1, 4000, 500 do run("fill", first, first + 499) end
            install(TYPO)
            repeat house:grants("plugin-migrate club", { done = false })
            until house:plugin_data("club", "\2r/account/m900").earned
            house:grants "change-plugin club rollback --yes"
            assert.equal(0, house:plugin_data("club", "\2r/account/m900").earned)
            assert.same({ 900, 999 }, { run("find", { number = 900 }).points, run("get", "m999").points })
            house:refuses("change-plugin club rollback 2", { code = "BUSY" })
            run("put", "m899", { points = -1 })
            house:advance "1m"
            assert.same({ "m900", -1 }, { run("find", { points = 900 }).id, run("get", "m899").points })
            assert.same({}, house:grants("plugin-changes club").changes)
        end)

        it("is undone one version at a time", function()
            migrate(CORRECT)
            migrate(V1 .. [[, data_version = 3, migrations = { [2] = {},
                [3] = { records = { account = function(a) a.earned = nil return a end } } }]])
            house:refuses("change-plugin club rollback 1", { code = "CONFLICT" })
            house:grants "change-plugin club rollback"
            assert.equal(50, run("get", "a").earned)
            house:grants "change-plugin club rollback"
            assert.equal(50, run("get", "a").points)
        end)

        it("is final after seven days", function()
            migrate(TYPO)
            house:pass "167h"
            assert.is_number(house:grants("plugins club").undo_until)
            house:pass "1h"
            house:refuses("change-plugin club rollback --yes", { code = "CONFLICT" })
            house:advance "2m"
            assert.equal("", kept())
        end)

        it("keeps nothing of an erased customer or address, even if only the old shape has them", function()
            migrate [[records = { account = {} }, data_version = 2,
                migrations = { [2] = { records = { account = function() return { earned = 0 } end } } }]]
            house:grants "change-plugin club remove"
            assert.matches("Ann Lee", kept())
            house:grants "forget ann"
            assert.not_matches("Ann Lee", kept())
            assert.matches("Bob", kept())
            house:grants { "erase-step", cjson.encode { { kind = "email", hash = erasures.hash "bob@example.org" } } }
            assert.not_matches("Bob", kept())
        end)

        it("keeps nothing of a customer who is erased before it has reached the record", function()
            install(TYPO)
            house:grants "forget ann"
            assert.not_matches("Ann Lee", kept())
        end)

        for title, personal in pairs { fields = '{ "phone" }', records = "true" } do
            it("leaves personal " .. title .. " of the new shape erasable after the rollback", function()
                migrate(CORRECT:gsub('{ "name" }', personal))
                run("put", "a", { customer = "ann", phone = "555" })
                house:grants "change-plugin club rollback --yes"
                house:advance "1m"
                house:grants "forget ann"
                house:grants "forget bob"
                assert.same({ 70 }, { run("get", "b").points, (run("get", "a") or {}).phone })
            end)
        end

        it("keeps nothing after a purge", function()
            migrate(TYPO)
            house:grants("change-plugin club remove --purge", { data_left = false })
            assert.equal("", kept())
        end)
    end)

    describe("of keys", function()
        it("is shown and undone, except for what has changed", function()
            run("set", "k/ann", { name = "Ann Lee", points = 50 })
            run("set", "k/bob", { name = "Bob", points = 70 })
            run("set", "total", 120)
            local part = preview(FROM_KEYS).parts[1]
            assert.same({ id = "k/***", before = { name = "***", points = 50 },
                after = { ["account/***"] = { points = 0 } } }, part.examples[1])
            assert.same({ "name" }, part.lost)
            migrate(FROM_KEYS)
            run("set", "total", 1)
            house:grants "forget bob"
            assert.same({ { id = "total", before = 120, now = 1 },
                { kind = "account", id = "bob", now = { points = 0 } } }, house:grants("plugin-changes club").changes)
            house:grants "change-plugin club rollback --yes"
            assert.same({ 50, 1 }, { run("key", "k/ann").points, run("key", "total"), run("key", "k/bob") })
            assert.is_nil(run("get", "ann"))
        end)

        it("makes the plugin wait while many are restored", function()
            for first = 1, 3000, 1000 do run("fill_keys", first, first + 999) end
            migrate(FROM_KEYS)
            house:grants "change-plugin club rollback --yes"
            house:refuses(line("key", "k/999"), { code = "BUSY" })
            house:advance "1m"
            assert.same({ 999, {} }, { run("key", "k/999"), house:records("club", "account") })
        end)
    end)
end)
