--- Remembers the seats that `withdraw-seat` has taken out of a production, for the dates that are added later.
local budget = require "engine.budget"
local stored = require "features.box_office.stored"

local M = {}

M.REASON = "out of order"

local function key_of(production_id) return stored.broken_seats.prefix .. production_id end

---@param production Production
---@param seat Seat
---@param is_broken boolean
function M.set(tx, production, seat, is_broken)
    if seat.event.chart ~= production.chart then return end
    local labels = tx:get(key_of(production.id)) or {}
    labels[seat.label] = is_broken or nil
    tx:set(key_of(production.id), next(labels) and labels)
end

---@param production_id string
function M.clear(tx, production_id) tx:set(key_of(production_id), nil) end

--- Returns the labels of a chart's broken seats, as a set: those of `production`, and those of the next dates there.
---@param chart string
---@param production? Production
---@return table<string, true>
function M.of_chart(tx, chart, production)
    local labels = production and production.chart == chart and tx:get(key_of(production.id)) or {}
    for _, event in ipairs(tx:events_by_start { ends_after = tx.now, chart = chart }) do
        if budget.is_spent(tx, "step") then break end
        for _, row in ipairs(event.counts.blocked > 0 and event:rows() or {}) do
            for i = 1, #row do
                if row[i].reason == M.REASON then labels[row[i].label] = true end
            end
        end
    end
    return labels
end

---@param production_id string
---@param events Event[]
function M.block_at_new_dates(tx, production_id, events)
    local labels = tx:get(key_of(production_id))
    for _, event in ipairs(labels and events or {}) do
        local seats = {}
        for label in pairs(labels) do seats[#seats + 1] = event:seat(label) end
        if seats[1] then tx:block(seats, M.REASON) end
    end
end

return M
