-- Labels: slow
--- Tests `carry-over`, which copies the changes after a restore point from the archive.
local process = require "spec.support.process"
local restored = require "spec.support.restored"
local json = require "cjson"

local HALL = '{"rows":[{"row":"A","seats":300},{"row":"B","seats":20}],"areas":[{"name":"floor","capacity":4}]}'
local POLICY = [[return policy { price = function() return 1000 end,
    charges = { { text = "Fee", price = 100, per = "order", refundable = false } } }]]

describe("carry-over", function()
    local c
    local function run(...) return c:must(1, ...) end
    local function book(event, customer, ...) return run("book", event, customer, ...).order end

    local function conflicts(result)
        local kinds = {}
        for _, row in ipairs(result.conflicts) do kinds[row.subject] = row.kind end
        return kinds
    end

    before_each(function()
        c = restored.start()
        run("deploy-policy", POLICY)
        run("add-event", "1", HALL, "--currency", "EUR")
        run("add-event", "2", HALL, "--currency", "EUR")
    end)
    after_each(function() c:close() end)

    it("carries the records of a plugin over with their indexes, in the version that is installed", function()
        local function install(more)
            run("install-plugin", json.encode { ["plugin.lua"] = [[return plugin { name = "club",
                records = { visit = { indexes = { "level" }, personal = true } }, hooks = {
                    booked = function(tx, order)
                        tx:records "visit":put("v" .. order.seats[1].label, { order = order.id, level = "gold",
                            customer = order.customer, points = 1 })
                    end,
                    cancel = function(tx, _, gone) tx:records "visit":delete("v" .. gone[1].label) end }, ]]
                .. more .. "}" }, "--yes")
        end
        local function found(level)
            local list = {}
            for i, record in ipairs(run("plugin-records", "club", "visit", "--where", json.encode { level = level })
                .records) do
                list[i] = ("%s=%d"):format(record.id, record.points)
            end
            return table.concat(list, " ")
        end
        local SECOND = [[data_version = 2, migrations = { [2] = { records = { visit = function(visit)
            visit.points = visit.points * 100 return visit end } } }]]
        install ""
        local cancelled = book("2", "a", "A1")
        local point = restored.last_index(c)
        book("2", "b", "A2")
        book("2", "erased", "A3")
        run("cancel", cancelled)
        run("plugin-set", "club", "own", '{"level":"silver","points":2}', "--kind", "visit")

        restored.restore(c, point)
        install(SECOND)
        assert.same({ ["plugin:club"] = "data" }, conflicts(run("carry-over", "--mistake", "none")))
        assert.equal("vA2=100 vA3=100", found "gold")
        assert.same({}, conflicts(run("carry-over", "--take", "plugin:club")))
        assert.equal("own=200", found "silver")
        run("forget", "erased")
        assert.equal("vA2=100", found "gold")
    end)

    it("leaves waiting lists as restored, and does not take them for the policy's data", function()
        run("add-event", "3", '[{"row":"A","seats":1}]', "--currency", "EUR")
        book("3", "a", "A1")
        run("wait", "3", "early", "1")
        local point, waits = restored.last_index(c), run("waits", "3")
        run("wait", "3", "late", "1")
        run("set", "wait:time", "7")
        restored.restore(c, point)
        assert.matches("^1 values", run("carry-over", "--mistake", "none").conflicts[1].text)
        run("carry-over", "--take", "policy")
        assert.same({ waits, { "wait:time" } }, { run("waits", "3"), run "keys" })
    end)

    it("brings the request IDs of the carried orders, also through a second restore", function()
        local function requests()
            return { run("best", "1", "a", "2", "--book", "--method", "card", "--request", "paid").order,
                run("best", "1", "b", "1", "--request", "held").order }
        end
        local point = restored.last_index(c)
        local orders, mistaken = requests(), book("2", "c", "A1", "--request", "taken")
        restored.restore(c, point)
        process.wait_for("feature level 9", 30, function() return run("status").feature_level >= 9 end)
        book("2", "d", "A1")
        process.wait_for("the archive", 30, function() return run("status").archive.index >= restored.last_index(c) end)
        point = restored.last_index(c)
        assert.same({ [mistaken] = "seat-taken" }, conflicts(run "carry-over"))
        assert.same({}, conflicts(run("carry-over", "--keep", mistaken)))
        assert.same(orders, requests())
        assert.matches("^TAKEN", select(2, c:call(1, "book", "2", "c", "A1", "--request", "taken")))
        assert.matches("^CONFLICT", select(2, c:call(1, "best", "1", "a", "3", "--book", "--request", "paid")))

        restored.restore(c, point)
        assert.same({}, conflicts(run("carry-over", "--mistake", "none")))
        assert.same(orders, requests())
        assert.equal(2, run("event", "1").counts.booked)
    end)

    it("reads an archive that has turned up after the restore of a backup file", function()
        local backup, found = c.dir .. "/night.usher", c.dir .. "/found"
        assert.equal(0, (c:run("backup", backup)))
        local later = book("2", "a", "A1")
        c:stop(1)
        assert(os.rename(c.archive, found))
        restored.restore(c, nil, backup)
        assert.is_nil(c:json(1, "carry-over", "--archive", c.dir .. "/none"))
        assert.same({}, restored.warnings(c))
        assert.equal(1, run("carry-over", "--archive", found, "--mistake", "none").carried)
        assert.equal("booked", run("order", later).status)
    end)

    it("says so if there is nothing to read", function()
        assert.is_nil(run("carry-over").archive_index)
        local point = restored.last_index(c)
        book("2", "a", "A1")
        restored.restore(c, point)
        assert.truthy(select(2, c:call(1, "carry-over", "--archive", c.dir .. "/none")):find "^NOTFOUND")
        assert.equal(1, #restored.warnings(c))
        run("carry-over", "--abandon")
        assert.same({}, restored.warnings(c))
    end)
end)
