--- Proposes the new seats of a date. It reads no state, so that `tx:compute` can run it on a worker thread.
local crypto = require "usher.crypto"
local old_seats = require "features.tickets.old_seats"
local seating = require "features.halls.seating"

local M = {}

local INSTRUCTIONS_PER_SEAT = 2000

local function plan_of(tx, encoded)
    local _, plan = tx:chart_encode({ encoded = crypto.base64(encoded) } --[[@as any]], true)
    ---@cast plan -nil
    for _, row in ipairs(plan.rows) do tx:allow(#row.seats * INSTRUCTIONS_PER_SEAT) end
    return plan
end

--- Returns the parties of the orders, those of the blocked seats, and the labels of all blocked seats.
local function parties_of(rows, occupants, options)
    local orders, blocks, blocked, by_key, position = {}, {}, json.list(), {}, 1
    for r, row in ipairs(rows) do
        local previous
        for i, seat in ipairs(row.seats) do
            local kind, text
            kind, text, position = string.unpack("<c1s2", occupants, position)
            if kind == "b" then blocked[#blocked + 1] = seat.label end
            local order = kind == "o" and text
            local key = order or kind == "b" and text ~= options.reason_to_stay and r .. " " .. text
            if key and not options.settled[seat.label] then
                local party, list = by_key[key] or { order = order }, order and orders or blocks
                if not party[1] then by_key[key], list[#list + 1] = party, party end
                party[#party + 1] = { label = seat.label, category = seat.category or "default",
                    accessible = seat.accessible or false, depth = (r - 0.5) / #rows, side = (i - 0.5) / #row.seats,
                    follows = previous == key }
            end
            previous = not seat.aisle_after and key
        end
    end
    return orders, blocks, blocked
end

--- Returns the `numbers` of `tx:event_reseat`. `new` has the new seats by the old labels.
local function numbers_of(from, to, new)
    local positions, count, packed = {}, 0, {}
    for _, row in ipairs(to.rows) do
        for _, seat in ipairs(row.seats) do
            count = count + 1
            positions[seat.label] = count
        end
    end
    for _, row in ipairs(from.rows) do
        for _, seat in ipairs(row.seats) do
            packed[#packed + 1] = string.pack("<I4", new[seat.label] and positions[new[seat.label].label] or 0)
        end
    end
    return table.concat(packed)
end

---@param tx Tx
---@param from string The old chart, from `tx:chart_encoded`.
---@param to string The new chart.
---@param occupants string From `tx:occupants`.
---@param options_json string `chart`, `unusable` and `settled` of `propose` in change.lua, and the
--- `reason_to_stay` of the blocked seats that stay in their hall.
---@return string summary As JSON: `response`, with the fields of a HallChange that concern seats, except for `orders`;
--- `places`, the new label of each blocked seat; the labels of all `blocked` seats; and the `areas` of the new chart.
---@return string orders As JSON, those of the HallChange.
---@return string numbers For `tx:event_reseat`.
---@return string old_seats For `keep_packed`.
function M.compute(tx, from, to, occupants, options_json)
    local old_plan, plan, places = plan_of(tx, from), plan_of(tx, to), {}
    local options = json.decode(options_json) --[[@as table]]
    local orders, blocks, blocked = parties_of(old_plan.rows, occupants, options)
    local results, new = seating.seats(plan, options.unusable, orders, blocks)
    local response, rows = { unplaced = 0, unblocked = json.list() }, json.list()
    for i, result in ipairs(results) do
        rows[i] = { id = orders[i].order, from = json.list(result.from), to = json.list(result.to),
            unplaced = json.list(result.unplaced), split = result.split, other_category = result.other_category }
        response.unplaced = response.unplaced + #result.unplaced
    end
    for _, party in ipairs(blocks) do
        for _, old in ipairs(party) do
            places[old.label] = new[old.label] and new[old.label].label
            if not new[old.label] then table.insert(response.unblocked, old.label) end
        end
    end
    response.proposal = crypto.hex(crypto.sha256(json.encode { options.chart, rows }):sub(1, 8))
    return json.encode { response = response, places = places, blocked = blocked, areas = plan.areas },
        json.encode(rows), numbers_of(old_plan, plan, new), old_seats.pack(rows)
end

return M
