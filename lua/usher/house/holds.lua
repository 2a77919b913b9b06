--- Calls an author's property `holds`, for `test.property` and for the explorer.
local json = require("usher.house.core").json
local words = require "usher.house.words"

local M = {}

-- These commands change an order without making the rules check all of its seats again.
local UNJUDGED = { release = true, cancel = true, ["cancel-seat"] = true, split = true, extend = true }

--- Returns the IDs of the orders that the rules have just allowed in a successful command.
---@param command string
---@param response string As JSON.
---@param ... string The IDs that House:raw returns, each of which may be empty.
---@return string[]
function M.judged(command, response, ...)
    local result, ids = json.decode(response), {}
    if UNJUDGED[command] or type(result) == "table" and result.already == true then return ids end
    for _, id in ipairs { ... } do ids[#ids + 1] = id ~= "" and id or nil end
    return ids
end

--- Returns an error as text that starts with a file and line. Lua names none if a C function fails, such as `ipairs`.
local function located(problem)
    local text, level = tostring(problem), 2
    local info = not text:find "^[^\n]-:%d+: " and debug.getinfo(level, "Sl")
    while info and words.is_helper(info) do
        level = level + 1
        info = debug.getinfo(level, "Sl")
    end
    return info and ("%s:%d: %s"):format(info.short_src, info.currentline, text) or text
end

--- Takes the results of xpcall. Returning nothing counts as success, but returning nil or false does not.
local function violation_of(ok, ...)
    local first, why = ...
    if not ok then return first end
    if first or select("#", ...) == 0 then return nil end
    return why and tostring(why) or "holds() returned false"
end

--- Returns why the property is violated after a step, or nil.
---@param holds function
---@param house House
---@param step { line: string[], user: table, judged: string[] }
---@return string?
function M.violation(holds, house, step) return violation_of(xpcall(holds, located, house, step)) end

return M
