--- Fetches the definition of one command. If the node does not answer in time, this program's own commands do.
local host = require "base.host"
local program = require "console.program"

---@param connection Connection
---@param name string As it was typed.
---@return table?
return function(connection, name)
    local reply = program.try(connection.ask, connection, { "usher:commands", name })
    if reply and reply.text then return host.json.decode(reply.text)[1] end
    for _, built_in in ipairs(require "console.command_definitions"()) do
        if built_in.name == name:lower():gsub("^usher:", "") then return built_in end
    end
end
