--- Turns the seating plan of a request into a stored chart. Reading a stadium's plan takes seconds, so it is a
--- computation, during which the leader serves other requests.
local chart_keys = require "features.charts.stored"
local seating_plan = require "features.charts.seating_plan"

local M = {}

--- The computation. It returns the encoded chart, the JSON of the plan's `notes`, `readings` and `front`, and with
--- the option `full` the JSON of all seats.
---@param tx Tx
---@param text string
---@param options_json string
---@return string encoded
---@return string remarks
---@return string seats
function M.convert(tx, text, options_json)
    local options = json.decode(options_json) --[[@as table]]
    local plan = seating_plan.parse(text, options)
    local encoded, stored = tx:chart_encode(plan, options.full)
    if stored then stored.front = plan.front end
    return encoded, json.encode { notes = plan.notes, readings = plan.readings, front = plan.front },
        stored and json.encode(require("features.charts.plan.write").full(stored)) or ""
end

--- Returns what a chart's seats face, unless it is a stage. The seat map and `tx:best` read the same key in C.
---@param tx Tx
---@param id string
---@return "screen"?
function M.front(tx, id) return tx:get(chart_keys.front.prefix .. id) end

---@param tx Tx
---@param id string
---@param front? "screen"
function M.set_front(tx, id, front)
    if front ~= M.front(tx, id) then tx:set(chart_keys.front.prefix .. id, front) end
end

--- Stores the plan `text` as the chart `id`.
---@param tx Tx
---@param id string
---@param text string
---@param req { hall?: string, sheet?: string, columns?: string, full?: boolean }
---@return { notes: string[], readings?: integer[] } remarks as in a `Plan`
---@return string seats with `req.full`, the JSON that the command `chart` would return
function M.add(tx, id, text, req)
    local options = json.encode { hall = req.hall, sheet = req.sheet, columns = req.columns, full = req.full }
    local encoded, remarks, seats = tx:compute("features.charts.conversion", "convert", text, options)
    tx:chart_put(id, encoded --[[@as any]])
    local parsed = json.decode(remarks) --[[@as table]]
    M.set_front(tx, id, parsed.front)
    return parsed, seats
end

return M
