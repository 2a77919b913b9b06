--- Tells the console's commands from Lua, without asking the node.
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local words = require "console.words"

---@param connection Connection
---@return CommandTest
return function(connection)
    return function(line)
        line = line_help.without_semicolon(line)
        if line_help.command_of(line) or line_help.as_help(line) or words.find(line, connection.verbs) then
            return true
        end
        if line:find "^%s*[%w_]+%s*[=({]" then return false end
        return local_lines.subcommand(line) ~= nil
    end
end
