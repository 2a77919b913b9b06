--- Tests that timed work reaches every event, however many there are.
local test = require "usher.test"

local POLICY = [[return policy { commands = {
    command { name = "fill", args = { { "from", "int" }, { "start", "string" } }, run = function(tx, req)
        for i = req.from, req.from + 99 do
            local event = tx:event_put { id = "e" .. i, chart = tx:event("1").chart,
                attributes = json.encode { start = req.start } }
            require("features.events.house_seats").keep(tx, event, { "A1" }, 3600000)
        end
        return {}
    end },
    command { name = "shift", args = { { "event", "event" } }, run = function(tx, req)
        tx:event_set(req.event, { attributes = '{"start":"2026-01-02T12:00Z"}' })
        return {}
    end },
} }]]

local function house() return test.house { rows = { "A: .." }, policy = POLICY } end

local function blocked(h, from, to)
    local count = 0
    for i = from, to do count = count + h:grants("event e" .. i).counts.blocked end
    return count
end

describe("the house seats of many events", function()
    it("go on sale on time, behind thousands that are not due", function()
        local h = house()
        for from = 10000, 17900, 100 do h:grants(("fill %d 2026-06-01T12:00Z"):format(from)) end
        h:grants "fill 90000 2026-01-02T12:00Z"
        h:grants [[set-event e17000 --merge '{"start":"2026-01-02T12:00Z"}']]
        h:at "2026-01-02 10:59"
        assert.equal(100, blocked(h, 90000, 90099))
        h:at "2026-01-02 11:00"
        assert.same({ 0, 0 }, { blocked(h, 90000, 90099), blocked(h, 17000, 17000) })
        h:grants "shift e17999"
        for _ = 1, 10 do h:pass "1m" end
        assert.same({ 1, 0 }, { blocked(h, 17998, 17998), blocked(h, 17999, 17999) })
    end)
end)
