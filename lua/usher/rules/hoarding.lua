--- The `rehold` rule, which stops a customer from keeping a seat indefinitely by holding it again and again.
local common = require "usher.rules.common"
local given_up = require "features.orders.given_up"

---@class (partial) Rules
local M = {}

local PAGE = 1000

-- Calls `visit` for each order of the customer that has changed since the time `since`, and may have held one of
-- `seats`. A hold may have moved to another event.
local function each_order(tx, ask, since, seats, visit)
    local after
    repeat
        local page = tx:orders { customer = ask.customer, since = since, held_before = seats, after = after,
            limit = PAGE }
        for _, order in ipairs(page) do visit(order) end
        after = page[#page] and page[#page].id
    until #page < PAGE
end

-- Returns the seats and standing tickets that the request `ask` wants to hold. If the request extends a hold, these are
-- all of the order's tickets (`ask.seats`). Otherwise they are the tickets that the request adds (`ask.gains`).
local function requested_places(ask) return ask.verb == "extend" and ask.seats or ask.gains end

--- Returns the customer's earlier holds on the requested seats. A hold counts if it has ended or given up the seat
--- since the time `since`. The result maps each seat label to a list of { from, to } times in milliseconds, with the
--- most recently ended hold first. Standing tickets are ignored.
local function ended_holds(tx, ask, since)
    local out, seats = {}, {}
    for _, place in ipairs(requested_places(ask)) do
        if place.seat then out[place.label], seats[#seats + 1] = {}, place.seat end
    end
    if not seats[1] then return out end
    each_order(tx, ask, since, seats, function(order)
        -- A hold may take its own seat again, because that does not make it last longer.
        for _, seat in ipairs(order ~= ask.order and given_up.of(tx, order) or {}) do
            local holds = seat.event == ask.event.id and out[seat.label]
            if holds then holds[#holds + 1] = { from = order.first_held_at, to = seat.at } end
        end
        if order.status == "held" or order.status == "booked" or order.booked_at then return end
        for _, place in ipairs(order.seats) do
            -- `out` has a list only for the requested seats.
            local holds = place.seat and place.event == ask.event and out[place.label]
            if holds then holds[#holds + 1] = { from = order.first_held_at, to = order.changed_at } end
        end
    end)
    for _, list in pairs(out) do table.sort(list, function(a, b) return a.to > b.to end) end
    return out
end

--- Walks backward in time from `now` through `holds`, which are a customer's ended holds of one seat, most recent
--- first. Holds form a series as long as each gap between them is shorter than `cooldown`. Returns the time at which
--- the latest series began, or nil if no hold ended less than `cooldown` before `now`.
local function series_start(holds, now, cooldown)
    local earliest_start
    for _, hold in ipairs(holds) do
        local gap = (earliest_start or now) - hold.to
        if gap >= cooldown then return earliest_start end
        earliest_start = math.min(earliest_start or hold.from, hold.from)
    end
    return earliest_start
end

--- Stops a customer from holding the same seat repeatedly. After a hold expires or is released, the customer must wait
--- for `cooldown` before holding that seat again. Booking the seat is always allowed.
---
--- That also applies to a seat that a hold has given up with `set-seats`, `move` or `cancel`. In a plugin, the rule
--- notices those seats only if the whole hold was cancelled.
---
---     rules = { rules.rehold { cooldown = "10m", lifetime = "15m" } }
---@param spec { cooldown: integer|string, lifetime?: integer|string, exempt?: string[] } `cooldown` and `lifetime` are
--- durations. `lifetime` starts when a customer first holds a seat. During `lifetime`, the customer can hold that seat
--- again without waiting. A repeated hold, including its extensions, must end within `lifetime`. The customer must then
--- wait for `cooldown`. The rule does not limit the length of the first hold.
---@return Rule rule A rule that rejects with `LIMIT`.
function M.rehold(spec)
    local given = common.read("rehold", spec, { cooldown = "duration", lifetime = "duration" })
    local cooldown, lifetime = given.cooldown, given.lifetime
    if not cooldown then common.misuse(2, "rehold: cooldown is required") end
    return common.rule_of_moment(given, {
        name = "rehold", code = "LIMIT", on = { "take", "reseat", "extend" },
        check = function(tx, ask)
            if ask.after == "booked" then return true end
            -- `held_since` is when the requested hold begins. A hold that is being extended began in the past.
            local held_since = ask.order and ask.verb ~= "reseat" and ask.order.first_held_at or tx.now
            local ends_at = ask.expires_at or ask.verb == "reseat" and ask.order.expires_at or tx.now
            local oldest_relevant_time = math.max(held_since - cooldown - (lifetime or 0), 0)
            local ended = ended_holds(tx, ask, oldest_relevant_time)
            for _, place in ipairs(requested_places(ask)) do
                -- Holds of a seat form a series if the gaps between them are shorter than `cooldown`. `since` is the
                -- start of the current series, or nil if the customer has not held the seat recently.
                local since = place.seat and series_start(ended[place.label], held_since, cooldown)
                if since and not lifetime then
                    return nil, { seat = place.seat, message = "you recently held SEAT and cannot hold it again yet",
                        hint = "book it now, choose another seat, or try again later" }
                elseif since and ends_at > since + lifetime then
                    return nil, { seat = place.seat, message = "SEAT cannot be held for that long",
                        hint = tx.now < since + lifetime
                            and ("it can be held for at most %d s more: use --ttl")
                                :format((since + lifetime - tx.now) // 1000)
                            or "book it now, choose another seat, or try again later" }
                end
            end
            return true
        end,
    })
end

return M
