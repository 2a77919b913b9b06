--- Asks the node when a day begins and ends at the venue, because only the node knows that zone and the cluster's time.
local json = require("base.host").json

---@param connection Connection|ScratchLink
---@param word string A date, `today`, `tomorrow` or `yesterday`. Anything else raises a Problem.
---@return integer from_ms
---@return integer to_ms It is not part of the day.
return function(connection, word)
    local live = connection --[[@as ScratchLink]].live or connection
    local period = json.decode(live:stream({ "usher:explain-times", "[]", "--day=" .. word }, {}))
    return period.from, period.to
end
