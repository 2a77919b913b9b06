-- Labels: slow
--- `plugin rehearse` replays requests with a plugin and migrates a copy of its data.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local MEMBERS = 3000
local SECONDS = 300 -- A rehearsal runs at a low priority, so it takes long on a busy machine.
local PLUGIN = [[
return plugin { name = "club", records = { member = { indexes = { "number" } } }, %s
    hooks = { booked = function(tx, order)
        local member = tx:records "member":find { number = tonumber(order.customer) }[1]
        member.FIELD = member.FIELD + 1
        tx:records "member":put(member.id, member)
    end },
    commands = { command { name = "fill", args = { { "first", "int" } }, run = function(tx, req)
        for i = req.first, req.first + 249 do
            tx:records "member":put("m" .. i, { number = i, FIELD = i ~= 2777 and 1 or nil })
        end
        tx:set("note", "old")
        return {}
    end } },
}]]

local function migration(body)
    return ("data_version = 2, migrations = { [2] = { records = { member = function(m) %s end } } },"):format(body)
end

local CORRECT = migration "m.cents, m.euros = (m.euros or 0) * 100, nil return m"

describe("plugin rehearse", function()
    local c

    local function bundle(sections, field)
        return json.encode { ["plugin.lua"] = PLUGIN:format(sections):gsub("FIELD", field) }
    end

    local function rehearse(...)
        local client = assert(c:connect(1, SECONDS))
        local report = assert(client:call("plugin", "rehearse", ...))
        client:close()
        return json.decode(report)
    end

    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        c:must(1, "install-plugin", bundle("", "euros"), "--yes")
        process.wait_for("its command is known", 30, function() return c:call(1, "fill", 1) end)
        for first = 251, MEMBERS, 250 do c:must(1, "fill", first) end
        for i = 1, 4 do
            c:must(1, "deploy-policy", ("return policy { price = function() return %d end }"):format(i))
            c:must(1, "confirm", c:must(1, "hold", "1", i, "A" .. i).order)
        end
    end)
    teardown(function() c:close() end)

    it("passes a correct migration, under the policy of each request, and changes nothing", function()
        local before = c:must(1, "status").digest
        local report = rehearse(bundle(CORRECT, "cents"), "--last", "8")
        assert.same({ "club", 8, 8 }, { report.plugin, report.requests, report.same, report.migration.error })
        assert.is_true(report.migration.steps > 1)
        assert.equal(before, c:must(1, "status").digest)
    end)

    it("finds a migration that fails for one record, which no request has used", function()
        os.execute("mkdir " .. c.dir .. "/club")
        cluster.write(c.dir .. "/club/plugin.lua",
            json.decode(bundle(migration "m.cents, m.euros = m.euros * 100, nil return m", "cents"))["plugin.lua"])
        local status, out, err = process.run({ cluster.usher, "--at", c:addresses(), "plugin", "rehearse",
            c.dir .. "/club", "-w", "json" }, { seconds = SECONDS })
        assert.equal(1, status, err)
        assert.matches("the migration fails: .*the record 'm2777' of the kind member: .*plugin.lua:1:.*'euros'", err)
        local report = json.decode(out)
        -- The first request has found nothing to migrate, so its records are compared.
        assert.same({ report.requests - 1, "fill 1" }, { report.same, report.examples[1].command })
        assert.equal(1, c:must(1, "plugins", "club").revision)
    end)

    it("finds a migration whose result the new code cannot use", function()
        local report = rehearse(bundle(migration "m.cent = m.euros return m", "cents"), "--last", "8")
        assert.same({ 4, 4 }, { report.same, report.policy_failed, report.migration.error })
        assert.matches("'cents'", report.examples[1].message)
    end)

    it("runs a migration of keys", function()
        local keys = "data_version = 2, migrations = { [2] = { keys = function(tx, key, value) %s end } },"
        assert.equal(8, rehearse(bundle(keys:format "tx:set(key, value:upper())", "euros"), "--last", "8").same)
        assert.matches("attempt to", rehearse(bundle(keys:format "tx:set(key, value * 2)", "euros")).migration.error)
    end)

    it("tries a new plugin with its settings, and reports what prevents its installation", function()
        local limit = json.encode { ["plugin.lua"] = [[return plugin { name = "limit", settings = { who = "string" },
            hooks = { take = function(tx, order)
                if order.customer == tx.plugin.settings.who then deny { code = "DENIED", message = "no" } end
            end } }]] }
        assert.matches("^BADARG .*%-%-set who", select(2, c:call(1, "plugin", "rehearse", limit)))
        local report = rehearse(limit, "--set", "who=3")
        assert.same({ count = 1, seats = 1, money = 3 }, report.refused_now)
        assert.same({ steps = 0 }, report.migration)
    end)

    it("runs a disabled plugin", function()
        c:must(1, "plugin", "disable", "club")
        assert.matches("'m1'", rehearse(bundle(migration "error 'no'", "cents"), "--last", "1").migration.error)
    end)
end)
