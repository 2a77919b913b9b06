--- Fetches the commands' definitions for work that must not end halfway. The link's own way gives up on a busy node
--- and in a failover.
local json = require("base.host").json
local program = require "console.program"

---@param connection Connection
---@return table[]
return function(connection)
    return json.decode(program.try(connection.definitions, connection) or connection:stream({ "commands" }, {}))
end
