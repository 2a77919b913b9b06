--- Tests house seats, which are blocked at every date of a production until shortly before its start.
local test = require "usher.test"

--- Returns a house with the dates hamlet-1 to hamlet-3, on 2 to 4 January at 19:00. It is 1 January.
local function house()
    local h = test.house { rows = { "A: ...." }, policy = "return policy {}" }
    h:grants { "set-price-list", "hamlet", '{"currency":"EUR","prices":{"default":"30"}}' }
    h:grants("add-production hamlet --title Hamlet --zone UTC --chart " .. h:grants("event 1").chart)
    h:grants "add-dates hamlet '2026-01-02 19:00' '2026-01-03 19:00' '2026-01-04 19:00'"
    h:grants "set-production hamlet --status published"
    return h
end

--- Returns a seat's status at each date.
local function statuses(h, label)
    local out = {}
    for i = 1, 3 do out[i] = h:grants("seats hamlet-" .. i).taken[label] or "free" end
    return table.concat(out, " ")
end

describe("house seats", function()
    it("are kept for the whole run, and go on sale before each date", function()
        local h = house()
        h:grants "book hamlet-3 ann A2"
        h:grants("keep-house-seats hamlet-2 A1 A2 --release 2h",
            { dates = 3, count = 5, skipped = { { event = "hamlet-3", seats = { "A2" } } } })
        h:at "2026-01-02 16:59"
        assert.equal("blocked blocked blocked", statuses(h, "A1"))
        h:at "2026-01-02 17:00"
        assert.equal("free blocked blocked", statuses(h, "A1"))
        h:grants("keep-house-seats hamlet-1 A1 --release 3h", { dates = 2 })
        h:at "2026-01-03 16:00"
        assert.same({ "free free blocked", "free blocked booked" }, { statuses(h, "A1"), statuses(h, "A2") })
    end)

    it("follow a date that is moved, and go to its waiting list", function()
        local h = house()
        h:grants "keep-house-seats hamlet-3 A1..A4 --release 1h --one-date"
        h:grants "wait hamlet-3 wendy 4"
        h:grants [[set-event hamlet-3 --merge '{"start":"2026-01-01T12:00Z"}']]
        h:at "2026-01-01 11:00"
        assert.equal("free free held", statuses(h, "A1"))
    end)

    it("never unblock a seat that was sold, or blocked for another reason", function()
        local h = house()
        h:play [[keep-house-seats hamlet-1 A1..A3 --release 2h
            sell hamlet-1 ann A1 --waive-price --unblock
            unblock hamlet-1 A2
            block hamlet-1 A2 --reason broken]]
        assert.equal(1, #h:grants "house-seats hamlet-1")
        h:grants("release-house-seats hamlet-1 A2", { dates = 2, count = 2 })
        h:at "2026-01-02 18:00"
        assert.same({ A1 = "booked", A2 = "blocked" }, h:grants("seats hamlet-1").taken)
    end)

    it("are kept at dates that are added later, until they are released for the whole run", function()
        local h = house()
        h:play [[keep-house-seats hamlet-1 A1..A3 --release 2h
            keep-house-seats hamlet-1 A2 --release 3d
            keep-house-seats hamlet-1 A4 --release 2h --one-date
            release-house-seats hamlet-1 A1 --one-date
            release-house-seats hamlet-1 A3
            add-dates hamlet '2026-01-03 14:00' '2026-01-09 19:00']]
        assert.same({ A1 = "blocked" }, h:grants("seats hamlet-4").taken)
        assert.same({ A1 = "blocked", A2 = "blocked" }, h:grants("seats hamlet-5").taken)
        h:at "2026-01-06 19:00"
        assert.same({ A1 = "blocked" }, h:grants("seats hamlet-5").taken)
        h:grants "release-house-seats hamlet-1"
        h:grants "add-dates hamlet '2026-01-20 19:00'"
        assert.same({}, h:grants("seats hamlet-6").taken)
    end)

    it("need a release time that is still ahead", function()
        local h = house()
        h:refuses("keep-house-seats hamlet-1 A1", { code = "BADARG" })
        h:refuses("keep-house-seats hamlet-1 A1 --release 30d", { code = "CONFLICT" })
        h:refuses("keep-house-seats 1 A1 --release 1h", { code = "CONFLICT" })
    end)
end)
