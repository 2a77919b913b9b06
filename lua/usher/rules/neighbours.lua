--- Rules about adjacent seats: seating a party together, avoiding single free seats, and keeping parties apart.
local common = require "usher.rules.common"

---@class (partial) Rules
local M = {}

--- Groups seats into blocks of adjacent seats. A block never crosses an aisle, and its seats are in physical order.
---@param seats Seat[]
---@return Seat[][]
local function adjacent_blocks(seats)
    local in_party, blocks = {}, {}
    for _, seat in ipairs(seats) do in_party[seat] = true end
    for _, seat in ipairs(seats) do
        local before = seat:next(-1)
        if not (before and in_party[before]) then -- This seat is the first of a block.
            local block = {}
            local member = seat ---@type Seat?
            while member and in_party[member] do
                block[#block + 1] = member
                member = member:next(1)
            end
            blocks[#blocks + 1] = block
        end
    end
    return blocks
end

--- Returns the blocks without those that share a table with an earlier one.
---@param blocks Seat[][]
---@return Seat[][]
local function separate_blocks(blocks)
    local separate, is_seen = {}, {}
    for _, block in ipairs(blocks) do
        local is_joined, tables = false, {}
        for _, seat in ipairs(block) do
            if seat.table then tables[seat.event.id .. " " .. seat.table] = true end
        end
        for name in pairs(tables) do
            is_joined = is_joined or is_seen[name]
            is_seen[name] = true
        end
        if not is_joined then separate[#separate + 1] = block end
    end
    return separate
end

--- Requires an order's numbered seats to be next to each other, with no aisle between them, or at one table. The rule
--- evaluates the whole order, and evaluates a hold again when it is confirmed.
---
---     rules = { rules.adjacent { split = 2 } }
---@param spec? { split?: integer, on?: "always", exempt?: string[] } `split` is the maximum number of blocks. The
--- default is 1.
---@return Rule rule A rule that rejects with `DENIED`.
function M.adjacent(spec)
    local given = common.read("adjacent", spec, { split = "count" })
    local split = given.split or 1
    return common.rule(given, {
        name = "adjacent", on = common.PARTY,
        check = function(_, ask)
            local blocks = adjacent_blocks(common.seats(ask.seats))
            if #blocks > split then blocks = separate_blocks(blocks) end
            if #blocks <= split then return true end
            -- The engine replaces the word SEAT in the message with the label of `seat`.
            return nil, {
                reason = "seats_apart",
                message = split == 1 and "the seats are not next to each other: SEAT is separate"
                    or ("the seats are in more than %d blocks: SEAT is separate"):format(split),
                seat = blocks[split + 1][1],
            }
        end,
    })
end

--- Returns true if the request `ask` is a move that frees this seat. `ask.leaves` lists the tickets that the order
--- gives up.
local function vacates(ask, seat)
    for _, place in ipairs(ask.leaves) do
        if place.seat == seat then return true end
    end
    return false
end

local FEASIBLE = { event = true, block = true }

--- Rejects a request that would leave a single free seat with no free neighbor. Aisles and row ends do not count as
--- neighbors. Wheelchair spaces, companion seats and seats that were already isolated are ignored. For a move, both the
--- new and the vacated seats are checked. The rule does not run when seats are released, so a customer can still hold
--- three seats and release the middle one.
---
---     rules = { rules.no_orphans { aisles = true } }
---@param spec? { aisles?: boolean, feasible?: "event"|"block", exempt?: string[] } `aisles = true` allows leaving an
--- isolated seat next to an aisle or at the end of a row. If `feasible` is set, the rule rejects a request only if
--- the buyer has an alternative: the same number of adjacent seats, in the same category, that would leave no isolated
--- seat. `feasible = "event"` looks for alternatives in the whole event, and `"block"` looks in the same section.
---@return Rule rule A rule that rejects with `DENIED`.
function M.no_orphans(spec)
    local given = common.read("no_orphans", spec, { aisles = "boolean", feasible = "text" })
    local aisles, feasible = given.aisles or false, given.feasible
    if feasible and not FEASIBLE[feasible] then
        common.misuse(2, 'no_orphans: feasible must be "event" or "block"')
    end
    -- The search option for alternative seats. "ends" allows an isolated seat beside an aisle or at the end of a row.
    local singles = aisles and "ends" or "never"

    -- Returns whether the buyer could choose other adjacent seats that leave no isolated seat. Always returns true if
    -- the rule's option `feasible` is not set.
    local function avoidable(tx, ask)
        if not feasible then return true end
        local seats = common.seats(ask.gains) -- The seats that the booking request `ask` adds to the order.
        if #seats == 0 then return true end
        -- Search for one alternative group of seats, at any distance. Seats that the order gives up count as free.
        local alternatives = tx:near(seats[1], #seats, { most = 1, singles = singles, far = true,
            section = feasible == "block", leaves = ask.leaves })
        return #alternatives > 0
    end

    return common.rule_of_moment(given, {
        name = "no_orphans",
        check = function(tx, ask)
            if ask.verb ~= "take" and ask.exchange then return true end -- A swap cannot isolate a free seat.
            local orphan = tx:single(ask, aisles) -- A free seat that the request would isolate, or nil.
            if not orphan or not avoidable(tx, ask) then return true end
            -- The buyer sees this advice only if the engine finds no other seats to suggest.
            local advice = vacates(ask, orphan) and "keep %s, or sit elsewhere" or "take %s too, or sit elsewhere"
            -- The engine replaces the word SEAT with the label of `seat`.
            return nil, { reason = "single_seat_left",
                message = "this would leave SEAT alone", seat = orphan, singles = singles,
                otherwise = advice:format(orphan.label) }
        end,
    })
end

--- Requires a minimum distance between the seats of different customers. The rule ignores blocked seats, and seats in
--- any of the same customer's orders.
---
---     rules = { rules.distance(2) }
---@param d number The minimum distance, in the units of the chart's coordinates. If the chart has no coordinates, one
--- seat or one row is one unit.
---@param spec? { same_row?: boolean, on?: "always", exempt?: string[] } With `same_row`, only seats in the same row
--- count, and the distance is measured in seats, even across aisles. A distance of 2 then leaves one free seat between
--- parties.
---@return Rule rule A rule that rejects with `DENIED`.
function M.distance(d, spec)
    d = common.need("distance", "the distance", "number", d)
    local given = common.read("distance", spec, { same_row = "boolean" })
    return common.rule(given, {
        name = "distance",
        reason = "too_close", message = "SEAT is too close to another party",
        seat = function(tx, ask, seat)
            for _, taken in ipairs(tx:within(seat, d, given.same_row)) do
                local order = taken.order
                if order and order.customer ~= ask.customer then return false end
            end
            return true
        end,
    })
end

return M
