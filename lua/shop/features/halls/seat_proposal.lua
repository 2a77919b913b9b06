--- Proposes the new seats of a date. It reads no state, so that `tx:compute` can run it on a worker thread.
local crypto = require "usher.crypto"
local seating = require "features.halls.seating"

local M = {}

local INSTRUCTIONS_PER_SEAT = 2000

local function plan_of(tx, encoded)
    local _, plan = tx:chart_encode({ encoded = crypto.base64(encoded) } --[[@as any]], true)
    ---@cast plan -nil
    for _, row in ipairs(plan.rows) do tx:allow(#row.seats * INSTRUCTIONS_PER_SEAT) end
    return plan
end

--- Returns the parties of the orders, and those of the blocked seats.
local function parties_of(rows, occupants, options)
    local orders, blocks, by_key, position = {}, {}, {}, 1
    for r, row in ipairs(rows) do
        local previous
        for i, seat in ipairs(row.seats) do
            local kind, text
            kind, text, position = string.unpack("<c1s2", occupants, position)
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
    return orders, blocks
end

---@param tx Tx
---@param from string The old chart, from `tx:chart_encoded`.
---@param to string The new chart.
---@param occupants string From `tx:occupants`.
---@param options_json string `chart`, `unusable` and `settled` of `propose` in change.lua, and the `reason_to_stay` of
--- the blocked seats that stay in their hall.
---@return string response As JSON, the fields of a HallChange that concern seats.
---@return string places As JSON, the new label of each blocked seat.
---@return string areas As JSON, those of the new chart.
function M.compute(tx, from, to, occupants, options_json)
    local plan, places = plan_of(tx, to), {}
    local options = json.decode(options_json) --[[@as table]]
    local orders, blocks = parties_of(plan_of(tx, from).rows, occupants, options)
    local results, new = seating.seats(plan, options.unusable, orders, blocks)
    local response = { unplaced = 0, orders = json.list(), unblocked = json.list() }
    for i, result in ipairs(results) do
        response.orders[i] = { id = orders[i].order, from = json.list(result.from), to = json.list(result.to),
            unplaced = json.list(result.unplaced), split = result.split, other_category = result.other_category }
        response.unplaced = response.unplaced + #result.unplaced
    end
    for _, party in ipairs(blocks) do
        for _, old in ipairs(party) do
            places[old.label] = new[old.label] and new[old.label].label
            if not new[old.label] then table.insert(response.unblocked, old.label) end
        end
    end
    response.proposal = crypto.hex(crypto.sha256(json.encode { options.chart, response.orders }):sub(1, 8))
    return json.encode(response), json.encode(places), json.encode(plan.areas)
end

return M
