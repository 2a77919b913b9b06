-- Labels: slow
--- `usher plugin` shows a migration, and a rollback undoes it.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"

local ACCOUNTS = 3000
local SECONDS = 300 -- A rehearsal runs at a low priority, so it takes long on a busy machine.
local PLUGIN = [[
return plugin { name = "points", records = { account = { personal = { "name" } } }, %s
    commands = { command { name = "fill", args = { { "first", "int" } }, run = function(tx, req)
        for i = req.first, req.first + 249 do tx:records "account":put("m" .. i, { points = i, name = "Ann" }) end
        return {}
    end } },
}]]
local TYPO = [[data_version = 2, migrations = { [2] = { records = {
    account = function(a) return { earned = a.point or 0, name = a.name } end } } },]]

describe("a faulty migration", function()
    local c

    local function usher(status, ...)
        local got, out, err = process.run({ cluster.usher, "--at", c:addresses(), "plugin", ... },
            { seconds = SECONDS })
        assert.equal(status, got, err)
        return out .. err
    end

    local function await_version(version)
        process.wait_for("the data has version " .. version, SECONDS, function()
            local details = c:json(1, "plugins", "points") or {}
            return details.data_version == version and not details.migrating
        end)
    end

    local function start(nodes, accounts)
        c = cluster.new { n = nodes }
        for name, sections in pairs { one = "", two = TYPO } do
            os.execute(("mkdir %s/%s"):format(c.dir, name))
            cluster.write(("%s/%s/plugin.lua"):format(c.dir, name), PLUGIN:format(sections))
        end
        usher(0, "install", c.dir .. "/one", "--yes", "--no-test")
        process.wait_for("its command is known", 30, function() return c:call(1, "fill", 1) end)
        for first = 251, accounts, 250 do c:must(1, "fill", first) end
    end
    after_each(function() c:close() end)

    it("is shown before it runs, and its rollback lists what has changed and asks", function()
        start(1, 250)
        for _, text in ipairs { usher(0, "rehearse", c.dir .. "/two", "--last", "1"),
            usher(0, "install", c.dir .. "/two", "--yes", "--no-test") } do
            for _, part in ipairs { 'm1: {"name":"***","points":1} -> {"earned":0,"name":"***"}', "(250 records)",
                "'points' disappears", "'earned' becomes the same", "is kept until 2" } do
                assert.matches(part, text, 1, true)
            end
            assert.not_matches("Ann", text)
        end
        await_version(2)
        c:must(1, "plugin-set", "points", "m7", '{"earned":1}', "--kind", "account")
        assert.matches("account m7 %(changed%).*DENIED.*%-%-yes", usher(1, "rollback", "points"))
        local screen = terminal.start({ cluster.usher, "--at", c:addresses(), "plugin", "rollback", "points" },
            { dir = c.dir })
        finally(function() screen:close() end)
        screen:wait("[y/N]", 60)
        screen:line "y"
        screen:wait("[ended 0]", 60)
        assert.equal(8, c:must(1, "plugin-records", "points", "account", "--id=m8").records[1].points)
        for _, words in ipairs { { "plugin", "rollback", "points" }, { "change-plugin", "points", "rollback" } } do
            await_version(1)
            c:must(1, "plugin", "rollback", "points", "2")
            await_version(2)
            assert.equal(0, (c:run(words[1], words[2], words[3], "1", "--yes")))
        end
    end)

    it("is undone without a question if nothing has changed, even if the leader is killed meanwhile", function()
        start(3, ACCOUNTS)
        usher(0, "install", c.dir .. "/two", "--yes", "--no-test")
        await_version(2)
        local leader = c:leader()
        c:must(leader, "jobs", "pause", "points") -- The rollback must not end before it is checked.
        assert.is_true(c:must(leader, "plugin", "rollback", "points").restores)
        assert.is_true(c:must(leader, "plugins", "points").migrating)
        c:must(leader, "jobs", "resume", "points")
        c:kill(leader)
        c:start(leader)
        await_version(1)
        local seen, after = 0, nil
        repeat
            local page = c:must(1, "plugin-records", "points", "account", "--limit=500", after and "--after=" .. after
                or "--where={}")
            for _, account in ipairs(page.records) do assert.equal(account.id, ("m%d"):format(account.points)) end
            seen, after = seen + #page.records, page.after
        until not after
        assert.equal(ACCOUNTS, seen)
    end)
end)
