local test = require "usher.test"

local EVENTS = { ["1"] = { attributes = { start = "2026-05-01 20:00" } } }

local function house(rows)
    return test.house { policy = "policy.lua", rows = rows or { "A stalls: ....|......", "B circle: .........." },
        events = EVENTS, now = "2026-04-01" }
end

describe("the theatre policy", function()
    it("rejects leaving a single free seat between parties", function()
        local h = house()
        h:grants "hold 1 ann A5 A6"
        h:refuses("book 1 bob A8", { rule = "no_orphans", seat = "A7", alternative = { "A9" } })
        h:grants "book 1 bob A7"
        h:grants "book 1 cid A2" -- A1 may stay free, because it is at the end of the row.
    end)

    it("allows a single free seat if there is no alternative", function()
        local h = house { "A stalls: x..x" }
        h:grants "book 1 ann A2"
    end)

    it("offers a student discount in the circle and rejects other ticket types", function()
        local h = house()
        h:grants("book 1 ann B5=student B6", { price = 6500 })
        h:refuses("book 1 bob B1=child", { code = "BADARG", rule = "price_zones" })
    end)

    it("exempts the box office from the per-customer limit", function()
        local h = house()
        h:refuses("book 1 club B1..B8", { rule = "max_per_customer" })
        h:grants("book 1 club B1..B8", { user = { roles = { "box-office" } } })
    end)

    it("confirms an expired hold only while its seats are free", function()
        local h = house()
        h:play "o = hold 1 ann A5 A6\np = hold 1 bob B1 B2"
        h:pass "16m"
        h:grants("confirm $o", { status = "booked" })
        h:grants "book 1 cid B1 B2"
        h:refuses("confirm $p", { code = "TAKEN" })
    end)

    it("stops selling when the play starts", function()
        local h = house()
        h:at "2026-05-01 20:00"
        h:refuses("book 1 ann A5", { rule = "window", message = "ended" })
    end)

    -- Returns a map from each seat's label to whether it is free.
    local function look(h)
        local free = {}
        for _, seat in ipairs(h:seats()) do free[seat.label] = seat.status == "free" end
        return free
    end

    -- Returns whether a free seat is between two occupied seats. Aisles and row ends do not count as occupied.
    local function alone(seat, free)
        local left, right = seat:next(-1), seat:next(1)
        return free[seat.label] and left and right and not free[left.label] and not free[right.label]
    end

    -- Returns whether any block of `n` free seats in the category could be taken without isolating a seat.
    local function avoidable(h, free, n, category)
        for _, first in ipairs(h:seats()) do
            local block, seat = {}, first
            while seat and free[seat.label] and seat.category == category and #block < n do
                block[#block + 1], seat = seat, seat:next(1)
            end
            if #block == n then
                for _, one in ipairs(block) do free[one.label] = false end
                local before, after = first:next(-1), block[n]:next(1)
                local single = before and alone(before, free) or after and alone(after, free)
                for _, one in ipairs(block) do free[one.label] = true end
                if not single then return true end
            end
        end
        return false
    end

    it("never isolates a seat when the party could have avoided it", function()
        local was, store
        local GIVES_BACK = { release = true, cancel = true, ["cancel-seat"] = true, pass = true }
        test.property {
            policy = "policy.lua", rows = { "A stalls: ....|......", "B circle: .........." },
            events = EVENTS, now = "2026-03-01", types = { "student" }, party = 4, customers = 300,
            holds = function(h, step)
                local before, free = store == h.store and was or {}, look(h)
                was, store = free, h.store
                local taken = {}
                for _, seat in ipairs(h:seats()) do
                    if before[seat.label] ~= false and not free[seat.label] then taken[#taken + 1] = seat end
                end
                -- Releases are not evaluated, even if the waiting list then takes some of the seats.
                if #taken == 0 or GIVES_BACK[step.line[1]] then return true end
                local met = {} -- The seats that the party could choose from, including those that it vacated.
                for label, now in pairs(free) do met[label] = now or before[label] ~= false end
                for _, seat in ipairs(h:seats()) do
                    if alone(seat, free) and not (before[seat.label] ~= nil and alone(seat, before))
                        and avoidable(h, met, #taken, taken[1].category) then
                        return false, seat.label .. " was left alone"
                    end
                end
            end,
        }
    end)
end)
