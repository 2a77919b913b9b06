-- The check-ins of an event that moves to another day (features/tickets/new_day.lua).
local test = require "usher.test"

describe("a match that is abandoned", function()
    local house, code, party
    local function move(hours, ...)
        local start = os.date("!%Y-%m-%d %H:%M", house.now // 1000 + hours * 3600)
        house:grants { "set-event", "1", "--merge", ('{"start":"%s"}'):format(start), ... }
    end

    before_each(function()
        house = test.house { rows = { "A: ...." }, areas = { END = 900 }, events = { ["1"] = {}, ["2"] = {} } }
        house:advance(("%dms"):format(47 * 3600000 - house.now % 86400000)) -- It is 23:00.
        move(0)
        code = house:grants("tickets " .. house:grants "book 1 ann A1".id).tickets[1].code
        party = house:grants "book 1 bob END*2 2:A1".id
        house:grants { "scan", code, "--event=1" }
        for event = 1, 2 do house:grants { "admit", party, "--event=" .. event } end
    end)

    it("admits everyone once more on its new day, and leaves their other dates alone", function()
        move(16)
        house:grants("event-totals 1", { admitted = 0 })
        house:grants { "scan", code, "--event=1" }
        house:grants { "admit", party, "--event=1" }
        house:refuses({ "scan", code, "--event=1" }, { reason = "already_admitted" })
        house:refuses({ "admit", party, "--event=2" }, { reason = "already_admitted" })
    end)

    it("keeps the check-ins after a delay, a corrected date, or on request", function()
        move(2)
        move(-48)
        move(48, "--keep-check-ins")
        move(0)
        house:grants("event-totals 1", { admitted = 3 })
    end)

    it("undoes a crowd's check-ins in steps, and ignores a door's late upload", function()
        local function sync(...) return house:grants { "sync-door", "1", "north", ("s"):rep(16), ... } end
        sync "join"
        local scan = sync "list".orders[1].tickets[1].hash .. "@" .. house.now
        for _ = 1, 510 do house:grants { "admit", house:grants "book 1 cy END*1".id } end
        move(72)
        house:advance "1m"
        sync("upload", scan)
        house:grants("event-totals 1", { admitted = 0 })
    end)
end)
