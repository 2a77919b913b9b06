-- Labels: slow
-- Tests the waiting room: the order of visitors, when they are called, and what their passes allow.
local test = require "usher.test"
local random = require "usher.house.random"

local BEFORE, OPENS = "2027-03-01 09:00", "2027-03-01 10:00"

local function policy(settings, more)
    return ("return policy { waiting_room = { opens = %q, %s }, %s }"):format(OPENS, settings, more or "")
end

local function house(settings, options)
    options = options or {}
    return test.house { policy = policy(settings, options.policy), now = options.now or OPENS,
        charts = { house = ('[{"row":"A","seats":%d}]'):format(options.seats or 400) },
        events = { ["1"] = { attributes = { start = "2027-05-01 20:00" } } } }
end

local function join(h, count, from)
    for i = from or 1, count do h:grants(("join 1 c%d"):format(i)) end
end

local function room(h) return h:grants "waiting-room 1" end

local function pass_seconds(h, seconds)
    for _ = 1, seconds do h:pass "1s" end
end

describe("a plugin's own `join`", function()
    it("runs instead of the built-in command", function()
        local h = house "rate = 6"
        h:install { ["plugin.lua"] = [[return plugin { name = "club", version = "1.0.0", commands = {
            command { name = "join", args = { { "name", "string" } }, run = function() return { own = true } end },
        } }]] }
        h:grants("join ann", { own = true })
    end)
end)

describe("the programme", function()
    it("says when a waiting room opens, until it has", function()
        local h = house("rate = 6", { now = BEFORE })
        local sale = h:grants "programme".dates[1].sale
        assert.same({ state = "on_sale", queue_opens_at = 1803895200000 }, sale)
        h:at(OPENS)
        assert.same({ state = "on_sale" }, h:grants "programme".dates[1].sale)
    end)
end)

describe("the waiting room's order", function()
    it("gives everyone a different position, by group, with late visitors behind the draw", function()
        local h = house('rate = 6, group = function(_, _, customer) return customer:find "0$" and 1 or 3 end',
            { now = BEFORE })
        join(h, 50)
        assert.same({ "before", 50 }, { room(h).status, room(h).joined })
        h:at(OPENS)
        h:grants("join 1 c60", { position = 51, status = "waiting" })
        local taken = {}
        for i = 1, 50 do
            local position = h:grants(("place 1 c%d"):format(i)).position
            assert.equal(i % 10 == 0, position <= 5)
            taken[position] = true
        end
        assert.equal(50, #taken)
    end)

    it("returns the same entry to a visitor who joins twice", function()
        local h = house("rate = 60", { now = BEFORE })
        local first = h:grants "join 1 ann"
        h:grants("join 1 ann", { token = first.token, status = "joined" })
        assert.equal(1, room(h).joined)
    end)

    it("lets rules decide who may join", function()
        local h = house("rate = 60", { policy = [[rules = { rule { name = "invited", on = { "join" },
            check = function(_, ask) if ask.codes.FAN then return true end return nil, "fans only" end } }]] })
        h:refuses("join 1 ann", { rule = "invited" })
        h:grants("join 1 ann --code FAN", { status = "admitted" })
    end)

    it("keeps the draw when the opening is moved afterwards", function()
        local h = test.house { policy = 'return policy { waiting_room = { opens = "-1d", rate = 6 } }', now = BEFORE,
            rows = { "A: ..." }, events = { ["1"] = { attributes = { start = "2027-03-02 10:00" } } } }
        join(h, 9)
        h:at(OPENS)
        local before = room(h).draw
        h:grants [[set-event 1 --merge {"start":"2027-06-02 10:00"}]]
        h:grants("join 1 late", { position = 10 })
        assert.same(before, room(h).draw)
    end)
end)

describe("the waiting room's admission", function()
    it("follows the rate, and measures it", function()
        local h = house('rate = 120, claim = "1h"', { now = BEFORE, seats = 900 })
        join(h, 300)
        h:at(OPENS)
        assert.equal(20, room(h).called) -- Ten seconds of the rate are called at once.
        pass_seconds(h, 60)
        assert.same({ 140, 120 }, { room(h).called, room(h).per_minute })
    end)

    it("works with less than one visitor in ten seconds", function()
        local h = house "rate = 1"
        join(h, 3)
        pass_seconds(h, 59)
        assert.equal(1, room(h).called)
        h:pass "1s"
        assert.equal(2, room(h).called)
    end)

    it("calls the next visitor when an active buyer books or runs out of time", function()
        local h = house 'rate = 600, active = 2, window = "5m", claim = "1h"'
        join(h, 5)
        assert.same({ 2, 2 }, { room(h).called, room(h).active })
        h:grants "book 1 c1 A1"
        h:grants "book 1 c1 A2" -- The pass stays valid, and is not counted twice.
        pass_seconds(h, 2)
        assert.same({ 3, 1 }, { room(h).called, room(h).active })
        h:pass "5m"
        assert.same({ 4, 0 }, { room(h).called, room(h).active })
    end)

    it("calls no more visitors than the stock can serve, and reports when it runs out", function()
        local h = house("rate = 6000, party = 4", { seats = 60 })
        join(h, 40)
        assert.equal(15, room(h).called)
        local order = h:grants "hold 1 c1 A1..A60".order
        pass_seconds(h, 2)
        assert.same({ "all_held", 15, 0, 60 }, { room(h).status, room(h).called, room(h).left, room(h).held })
        h:grants("confirm " .. order)
        assert.equal("sold_out", room(h).status)
        h:pass "1s"
        h:grants("place 1 c40", { status = "admitted" })
        h:grants("wait 1 c40 2", { place = 1 })
    end)

    for name, claims in pairs { ["have left"] = false, ["do not want them"] = true } do
        it("speeds up if the last seats stay unsold because the visitors " .. name, function()
            local h = house('rate = 600, claim = "10s", window = "1h"', { seats = 2 })
            join(h, 150)
            local claimed = 10
            for _ = 1, 30 do
                h:pass "2s"
                for i = claimed + 1, claims and room(h).called or 0 do claimed = h:grants("place 1 c" .. i).position end
            end
            assert.equal(150, room(h).called)
        end)
    end

    it("continues soon after a deployment has removed the room by mistake", function()
        local h = house 'rate = 6, claim = "1h"'
        join(h, 9)
        h:deploy "return policy {}"
        h:pass "2s"
        h:deploy(policy 'rate = 6, claim = "1h"')
        h:pass "10s"
        assert.equal(2, room(h).called)
    end)

    it("skips a visitor who does not claim the turn, and lets them join again at the back", function()
        local h = house 'rate = 600, active = 1, claim = "30s"'
        join(h, 4)
        h:grants "book 1 c1 A1"
        pass_seconds(h, 30)
        assert.same({ 2, 0 }, { room(h).called, room(h).skipped > 1 and 1 or 0 })
        h:pass "1s"
        h:grants("place 1 c2", { status = "over", missed = true })
        h:refuses("hold 1 c2 A2", { rule = "queue" })
        h:grants("join 1 c2", { status = "waiting", position = 5, ahead = 1 })
        h:grants("place 1 c3", { status = "admitted" })
    end)

    it("can be paused and resumed, and takes new limits", function()
        local h = house "rate = 6"
        h:grants("set-waiting-room 1 --pause", { status = "paused" })
        join(h, 30)
        h:pass "1m"
        h:grants("set-waiting-room 1 --rate 60", { status = "paused", called = 0, rate = 60 })
        h:grants("set-waiting-room 1 --resume --active 4", { status = "open", called = 4 })
        h:grants("set-waiting-room 1 --rate 0", { rate = 6, active_max = 4 })
        assert.same({ room_rate = 6, room_active = 4, room_paused = false }, h:grants "audit"[1].details)
        h:refuses("set-waiting-room 1 --rate -1", { code = "BADARG" })
        h:refuses("set-waiting-room 1", { code = "BADARG" })
    end)

    it("keeps its counts right and its limit under random visits", function()
        for seed = 1, 3 do
            local h, dice = house 'rate = 60, active = 5, claim = "20s", window = "40s"', random.new(seed)
            local passes, seat = {}, 0
            for _ = 1, 300 do
                local who, action = "c" .. dice:int(1, 25), dice:int(1, 10)
                if action <= 7 then
                    local place = h:grants((action <= 3 and "join 1 " or "place 1 ") .. who)
                    if place.status == "admitted" and not passes[place.number] then
                        assert.is_true(place.position <= room(h).called)
                        passes[place.number] = { who = who, until_ms = place.until_ms }
                    end
                elseif action == 8 and h:run(("book 1 %s A%d"):format(who, seat + 1)) then
                    seat = seat + 1
                    for _, pass in pairs(passes) do pass.booked = pass.booked or pass.who == who end
                else
                    h:pass(dice:int(1, 9) .. "s")
                end
                local now, active = room(h), 0
                for _, pass in pairs(passes) do
                    if not pass.booked and pass.until_ms > now.now then active = active + 1 end
                end
                assert.equal(active, now.active)
                assert.is_true(active <= 5)
            end
            assert.is_true(seat > 0)
        end
    end)
end)

describe("a pass of the waiting room", function()
    it("is valid for one customer and one event until it expires", function()
        local h = house 'rate = 60, window = "5m"'
        h:grants "add-event 2 house"
        h:grants "join 1 ann"
        h:refuses("hold 1 bob A1", { rule = "queue", hint = "join 1 bob" })
        h:refuses("hold 2 ann A1", { rule = "queue", hint = "join 2 ann" })
        local order = h:grants "hold 1 ann A1 A2".order
        h:pass "5m"
        h:refuses("hold 1 ann A3", { rule = "queue", hint = "join again" })
        h:refuses(("set-seats %s A1 A3"):format(order), { rule = "queue" })
        h:grants(("set-seats %s A1"):format(order))
        h:grants("confirm " .. order)
    end)

    it("is not needed for an offer of the waiting list, even if the customer has joined the room again", function()
        local h = house('rate = 60, window = "1m"', { seats = 1 })
        join(h, 2)
        local order = h:grants "book 1 c1 A1".order
        h:grants "wait 1 c2 1"
        h:grants "set-waiting-room 1 --pause"
        h:pass "2m"
        h:grants("join 1 c2", { status = "waiting" })
        h:grants("cancel " .. order)
        assert.equal(1, #h:orders { customer = "c2" })
    end)

    it("is not needed by cashiers and managers, or by an exempt role", function()
        local h = house 'rate = 60, exempt = { "agency" }'
        h:as { staff_role = "cashier" }:grants "hold 1 ann A1"
        h:as { roles = { "agency" } }:grants "hold 1 bob A2"
        h:as { access = "admin" }:refuses("hold 1 eve A3", { rule = "queue" })
    end)

    it("is not needed where the policy has no waiting room", function()
        local h = test.house { now = OPENS, rows = { "A: ..." }, policy = [[return policy {
            waiting_room = { rate = 60, opens = function(event) return event.attributes.queue end },
            rulesets = { quiet = { waiting_room = false } } }]] }
        h:grants "hold 1 ann A1"
        h:refuses("join 1 ann", { code = "NOTFOUND" })
        assert.is_nil(h:grants "event 1".waiting_room)
        h:grants [[set-event 1 --merge {"queue":"soon"}]]
        h:refuses("hold 1 ann A2", { code = "CONFLICT", message = "which is not a time" })
        h:grants [[set-event 1 --merge {"queue":"2027-01-01"}]]
        h:grants("event 1", { waiting_room = true })
        h:refuses("hold 1 ann A2", { rule = "queue" })
        h:grants "set-event 1 --rules quiet"
        h:grants "hold 1 ann A2"
    end)
end)

describe("the waiting room's data", function()
    local DUMP = [[commands = { command { name = "dump", run = function(tx)
        local out = json.list {}
        for _, key in ipairs(tx:keys "\1room") do out[#out + 1] = key .. json.encode(tx:get(key)) end
        return out
    end } }]]

    it("no longer names a customer after forget", function()
        local h = house("rate = 60", { policy = DUMP })
        h:grants("join 1 annabel", { status = "admitted" })
        assert.matches("annabel", table.concat(h:grants "dump"))
        h:grants "forget annabel"
        assert.not_matches("annabel", table.concat(h:grants "dump"))
        h:pass "16m"
        assert.equal(0, room(h).active)
    end)

    for name, remove in pairs { ["with its event"] = function(h) h:grants "remove-event 1" end,
        ["a week after the event"] = function(h) h:at "2027-05-09" end } do
        it("is deleted " .. name, function()
            local h = house("rate = 60", { policy = DUMP })
            join(h, 30)
            remove(h)
            pass_seconds(h, 3)
            assert.same({ "\1room-serial:11" }, h:grants "dump")
        end)
    end

    it("does not reuse a revealed seed for a new event with the same ID", function()
        local h = house("rate = 60", { now = BEFORE })
        join(h, 2)
        local commitment = room(h).commitment
        h:grants "remove-event 1"
        h:grants "add-event 1 house"
        assert.not_equal(commitment, room(h).commitment)
        h:grants("place 1 c1", { status = "absent" })
    end)
end)

describe("the key waiting_room", function()
    for settings, message in pairs { ["rate = 0"] = "rate must be a whole number", [""] = "opens and rate are required",
        ["rate = 1, claims = 2"] = "unknown parameter 'claims'" } do
        it("is rejected with its line if " .. message, function()
            local ok, why = pcall(house, settings)
            assert.is_false(ok)
            assert.matches("policy.lua:1: policy: waiting_room: " .. message, why, 1, true)
        end)
    end
end)
