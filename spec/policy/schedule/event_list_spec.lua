-- Tests the filters of `events` and of tx:events_by_start.
local command_line = require "base.command_line"
local test = require "usher.test"

local POLICY = [[return policy { commands = { command { name = "find", args = { { "filter", "json" } },
    run = function(tx, req) return tx:events_by_start(json.decode(req.filter)) end } } }]]

describe("a list of events", function()
    local house
    --- Returns the IDs on all pages.
    local function ids(line)
        local found = {}
        for _, row in ipairs(house:grants((command_line.split(line)))) do
            found[#found + 1] = row.event or ids(row.next)
        end
        return table.concat(found, " ")
    end

    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: .." }, now = "2026-05-02T09:00:00Z" }
        for _, event in ipairs {
            { "late", [[{"start":"2026-05-03T00:00Z","route":"Bob's \"A\" line","deck":2}]] },
            { "noon", [[{"start":"2026-05-02 12:00","zone":"Europe/Berlin","route":"Bob's \"A\" line","wifi":true}]] },
            { "over", [[{"start":"2026-05-02T06:00Z","route":"r7","deck":2.0}]] },
            { "fair", [[{"start":"2026-01-01T00:00Z","duration":500000,"deck":"2","wifi":true}]] },
        } do
            house:grants { "add-event", event[1], "A 1-2", "--attributes", event[2] }
        end
    end)

    it("is in the order of creation without a filter", function()
        assert.equal("1 late noon over fair", ids "events --limit 2")
    end)

    it("has a period, without its end and without events that have no start", function()
        assert.equal("over noon", ids "events --from 2026-05-02 --to 2026-05-03 --limit 1")
        assert.equal("noon late", ids "events --from 2026-05-02T10:00Z --after fair")
        assert.equal("late noon", ids 'find {"backwards":true,"to":1777716000000}')
    end)

    it("has what has not ended, however long it lasts", function()
        assert.equal("fair noon late 1", ids "events --upcoming --limit 1")
        house:grants "close-event noon"
        assert.equal("fair late 1", ids "events --upcoming --status open")
        assert.equal("noon", ids "events --status closed")
    end)

    it("compares attributes as text, and follows their changes", function()
        assert.equal("noon late", ids [[events --where "route=Bob's \"A\" line" --limit 1]])
        assert.equal("fair over late", ids "events --where deck=2")
        assert.equal("fair", ids 'find {"where":{"deck":2.0,"wifi":true}}')
        assert.equal("fair over late", ids 'find {"where":{"deck":["9","2","2"]}}')
        assert.equal("", ids 'find {"where":{"deck":[]}}')
        house:grants { "set-event", "late", "--merge", '{"route":"r7"}' }
        house:grants { "set-event", "noon", "--merge", '{"route":"r7"}', "--dry-run" }
        house:grants "remove-event over"
        assert.equal("late", ids "events --where route=r7")
    end)

    it("rejects a filter that cannot be meant", function()
        for _, options in ipairs { "--where route", "--where a=1 --where a=2", "--limit 0",
            "--from 2026-05-02 --to 2026-05-02" } do
            house:refuses("events " .. options, { code = "BADARG" })
        end
    end)
end)
