local test = require "usher.test"

local ROWS = { "A: wccc....", "B: wc......", "C gallery: ........" }

local function house(now)
    return test.house { policy = "policy.lua", rows = ROWS, now = now or "2026-04-01",
        events = { ["1"] = { attributes = { start = "2026-05-01 20:00" } } } }
end

describe("the accessible policy", function()
    it("reserves accessible seats for wheelchair users and up to three companions each", function()
        local h = house()
        h:grants("book 1 ann A1=wheelchair A2 A3 A4", { price = 1500 + 3 * 3000 })
        h:refuses("book 1 bob B1", { rule = "accessible", hint = "B1=wheelchair" })
        h:refuses("book 1 bob B2", { rule = "accessible", message = "companions" })
        h:grants "book 1 bob B3 B4"
    end)

    it("sells wheelchair tickets only for accessible seats", function()
        local h = house()
        h:refuses("book 1 bob A5=wheelchair", { rule = "wheelchair-ticket", seat = "A5" })
        h:refuses("book 1 bob A1=wheelchair A2=wheelchair", { rule = "wheelchair-ticket", seat = "A2" })
        h:play "o = book 1 ann B3"
        h:refuses("move $o B3 B3=wheelchair", { rule = "wheelchair-ticket" })
        h:play "p = book 1 cid B1=wheelchair"
        h:refuses("move $p B1 A6", { rule = "wheelchair-ticket" }) -- A move keeps the ticket type.
    end)

    it("rejects moving the wheelchair user away from a companion seat", function()
        local h = house()
        h:play "o = book 1 ann A1=wheelchair A2"
        h:grants "move $o A2 A3"
        h:refuses("move $o A1 A5", { rule = "accessible" }) -- The order would have only a companion seat.
    end)

    it("opens companion seats and then accessible seats to everyone", function()
        local h = house()
        h:at "2026-04-29 20:00"
        h:grants "book 1 ann B2"
        h:refuses("book 1 bob B1", "accessible")
        h:at "2026-05-01 16:00"
        h:grants "book 1 bob B1"
    end)

    it("makes best prefer ordinary seats", function()
        local h = house "2026-05-01 17:00"
        h:grants("best 1 ann 4", { seats = "A5 A6 A7 A8" })
    end)

    it("reserves the gallery for the charity until a week before the event", function()
        local h = house()
        h:refuses("book 1 ann C1", { rule = "channels" })
        h:grants("book 1 ann C1 --code CHARITY", { price = 1000 })
        h:at "2026-04-24 20:00"
        h:grants "book 1 bob C2"
    end)

    it("never sells reserved seats to ineligible random customers", function()
        -- Returns the label of an accessible seat that lacks a wheelchair ticket. Otherwise returns nil and the order's
        -- numbers of companions and wheelchair users.
        local function look(h, id)
            local users, company = 0, 0
            for _, place in ipairs(h:order(id).seats) do
                local seat = h:seat(place.seat)
                if seat.accessible and place.type ~= "wheelchair" then return place.seat end
                if seat.accessible then users = users + 1 end
                if seat.companion then company = company + 1 end
            end
            return nil, company, users
        end
        test.property {
            policy = "policy.lua", rows = ROWS, now = "2026-04-01", types = { "wheelchair" }, party = 4,
            events = { ["1"] = { attributes = { start = "2027-05-01 20:00" } } }, codes = { "CHARITY" },
            customers = 300,
            holds = function(h, step)
                for _, party in ipairs(h:parties()) do
                    local seat = look(h, party.order)
                    if seat then return false, seat end
                end
                -- Check only orders that the rules evaluated. A booking may cancel just its wheelchair seat.
                for _, id in ipairs(step.judged) do
                    local _, company, users = look(h, id)
                    if company > 3 * users then return false, "too many companions" end
                end
            end,
        }
    end)
end)
