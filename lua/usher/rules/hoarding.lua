--- The `rehold` rule, which stops a customer from keeping a seat indefinitely by holding it again and again.
local common = require "usher.rules.common"
local rule = require("engine.policy").rule

---@class (partial) Rules
local M = {}

local PAGE = 1000

-- Calls `visit` for each order that the customer has at the event, if the order has changed since the time `since`.
local function each_order(tx, ask, since, visit)
    local after
    repeat
        local page = tx:orders { customer = ask.customer, event = ask.event, since = since,
            after = after, limit = PAGE }
        for _, order in ipairs(page) do visit(order) end
        after = page[#page] and page[#page].id
    until #page < PAGE
end

-- Returns the places that the request `ask` would hold: the newly added ones (`ask.gains`) for a new hold, or all of
-- the order's places for an extension.
local function requested_places(ask) return ask.verb == "extend" and ask.seats or ask.gains end

--- Returns the customer's expired and released holds of the requested seats. The result maps each label to a list of
--- periods with `from` and `to` in milliseconds, with the most recently ended hold first.
local function ended_holds(tx, ask, since)
    local out = {}
    for _, place in ipairs(requested_places(ask)) do
        if place.seat then out[place.label] = {} end
    end
    if next(out) == nil then return out end
    each_order(tx, ask, since, function(order)
        if order.status ~= "expired" and order.status ~= "released" then return end
        for _, place in ipairs(order.seats) do
            local list = place.seat and place.event == ask.event and out[place.label]
            if list then list[#list + 1] = { from = order.first_held_at, to = order.changed_at } end
        end
    end)
    for _, list in pairs(out) do table.sort(list, function(a, b) return a.to > b.to end) end
    return out
end

--- Returns when the customer began an unbroken series of holds on a seat, or nil if their last hold ended at least
--- `cooldown` before `now`. `list` has the customer's ended holds of that seat, most recent first. A gap of at least
--- `cooldown` breaks a series.
local function series_start(list, now, cooldown)
    local first
    for _, hold in ipairs(list) do
        if (first or now) - hold.to >= cooldown then return first end
        first = math.min(first or hold.from, hold.from)
    end
    return first
end

--- Stops a customer from holding the same seat repeatedly. After a hold expires or is released, the customer must wait
--- for `cooldown` before holding that seat again. Booking the seat is always allowed.
---
--- The rule looks at holds that expired or were released, completely or in part. The rule does not notice seats that
--- were given up with `move` or `cancel`, so clients that may use those commands can evade it.
---@param spec { cooldown: integer|string, lifetime?: integer|string, exempt?: string[] } Both values are durations.
--- With `lifetime`, the customer may hold the seat again at once, but only until that long after the first hold began,
--- including extensions. After that, the cooldown applies.
---@return Rule rule A rule that rejects with `LIMIT`.
function M.rehold(spec)
    local given = common.read("rehold", spec, { cooldown = "duration", lifetime = "duration" })
    local cooldown, lifetime = given.cooldown, given.lifetime
    if not cooldown then common.misuse(2, "rehold: cooldown is required") end
    return rule {
        name = "rehold", code = "LIMIT", exempt = given.exempt, on = { "take", "extend" },
        check = function(tx, ask)
            if ask.after == "booked" then return true end
            -- For an extension, use the time when the hold began.
            local held_since = ask.order and ask.order.first_held_at or tx.now
            local ended = ended_holds(tx, ask, math.max(held_since - cooldown - (lifetime or 0), 0))
            for _, place in ipairs(requested_places(ask)) do
                -- If the customer held this seat within the cooldown, `since` is when the first of those holds began.
                local since = place.seat and series_start(ended[place.label], held_since, cooldown)
                if since and not lifetime then
                    return nil, { seat = place.seat, message = "you recently held SEAT and cannot hold it again yet",
                        hint = "book it now, choose another seat, or try again later" }
                elseif since and (ask.expires_at or tx.now) > since + lifetime then
                    return nil, { seat = place.seat, message = "SEAT cannot be held for that long",
                        hint = tx.now < since + lifetime
                            and ("it can be held for at most %d s more: use --ttl")
                                :format((since + lifetime - tx.now) // 1000)
                            or "book it now, choose another seat, or try again later" }
                end
            end
            return true
        end,
    }
end

return M
