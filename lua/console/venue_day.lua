--- Asks the node about the venue's days, because only the node knows that zone and the cluster's time.
local json = require("base.host").json
local program = require "console.program"

local M = {}

local function day_of(connection, word)
    local live = connection.live or connection
    return json.decode(live:stream({ "usher:explain-times", "[]", "--day=" .. word }, {}))
end

---@param connection Connection|ScratchLink
---@param word string A date, `today`, `tomorrow` or `yesterday`. Anything else raises a Problem.
---@return integer from_ms
---@return integer to_ms It is not part of the day.
function M.period(connection, word)
    local day = day_of(connection, word)
    return day.from, day.to
end

--- Returns the time zone of the venue's days, or nil if the node does not tell.
---@param connection Connection|ScratchLink
---@return string?
function M.zone(connection)
    local day = program.try(day_of, connection, "today")
    return day and day.time_zone
end

return M
