--- Tells a built-in library in a script VM which options a command has. A policy may have replaced the command.
local M = {}

local host
local names_of = setmetatable({}, { __mode = "k" }) -- The set of the argument names of each definition.

--- Connects the module to the node. The script runtime calls this.
---@param functions { define: (fun(name: string): table?) }
function M.open(functions) host = functions end

--- Returns whether a command, as it is now defined, has an argument or an option.
---@param command string
---@param option string
---@return boolean
function M.has_option(command, option)
    local definition = host.define(command)
    if definition and not names_of[definition] then
        local names = {}
        for _, argument in ipairs(definition.args) do names[argument.name] = true end
        names_of[definition] = names
    end
    return definition ~= nil and names_of[definition][option] == true
end

return M
