--- Generates the LuaCATS annotations for `usher.COMMAND` from the definitions of the commands and their responses. The
--- names of the generated types start with `usher.`, so that they do not clash with the policy API's types of the same
--- name, such as `Order`.
local schema = require "node.api.schema"
local types = require "node.api.types"

local M = {}

local RESPONSE_WORDS = { time = "integer", money = "integer", null = "nil", ErrorCode = "string" }

--- The Lua type that each type of command argument accepts. Argument types that are not listed accept a string or an
--- integer.
local ARGUMENT_TYPES = { bool = "boolean", json = "any", int = "integer", money = "integer", seat = "string|table",
    duration = "string|number", string = "string|number" }

local HEADER = [[
---@meta

--- The built-in commands. `usher "0.9"` names the oldest version that may run a script.
---@class usher.Functions
---@overload fun(version: string)
usher = {}
]]

-- The fields that node/scripts/order_fields.lua adds to responses.
local ORDER_ID = { "id", "string", "The order's ID." }
local ADDED_FIELDS = { OrderSummary = { ORDER_ID }, Order = { ORDER_ID }, FoundOrder = { ORDER_ID },
    Seat = { { "label", "string", "The seat's label or the area's name." },
        { "area?", "string", "The area's name, for standing places." } } }

local COMMON_OPTIONS = [[
--- The options that all commands accept. Elements without a name are positional arguments.
---@class usher.Arguments: Closed
---@field [integer] any
---@field request? string An ID that makes it safe to repeat a write.
---@field dry_run? boolean Evaluate the request without changing anything.
---@field min_index? integer Wait until the node has applied this log index.
---@field local? boolean Read the node's data without waiting, even if it is stale.
---@field linearizable? boolean Check with the leader that the data is current.
]]

--- Converts a type expression (see schema.lua) to LuaCATS. A word that is listed in RESPONSE_WORDS is replaced, such as
--- "money" by "integer". A capitalized name gets a prefix, so "Order" becomes "usher.Order".
local function lua_type(expression)
    -- The pattern matches an optional opening quote and a word. The word includes any leading spaces.
    return (expression:gsub("('?)([%w_ .-]+)", function(quote, word)
        if quote ~= "" then return nil end -- A quoted literal stays unchanged.
        local space, name = word:match "^( *)(.*)$"
        if RESPONSE_WORDS[name] then return space .. RESPONSE_WORDS[name] end
        local is_declared_type = name:find "^%u"
        return space .. (is_declared_type and "usher." .. name or name)
    end))
end

local function one_line(text) return ((text or ""):gsub("%s+", " ")) end

--- Returns a LuaCATS `@field` line. The line always includes the keyword `public`. Otherwise a field name such as
--- `private` would be read as a keyword.
local function field(name, kind, description)
    local plain, optional = name:match "^(.-)(%??)$" -- `optional` is the "?" at the end of the name, or "".
    -- LuaCATS needs the form ["name"] for a name that is not a Lua identifier. The special name "[string]" stays
    -- unchanged, because it is the LuaCATS notation for any string key.
    if not plain:find "^[%a_][%w_]*$" and plain ~= "[string]" then name = ("[%q]%s"):format(plain, optional) end
    return ("---@field public %s %s # %s"):format(name, kind, one_line(description))
end

--- Appends the LuaCATS declaration of a response type to `lines`. The declaration is an alias if `declaration.is` holds
--- a type expression, and otherwise a class.
---@param lines string[]
---@param declaration ApiType
local function add_response(lines, declaration)
    lines[#lines + 1] = "--- " .. one_line(declaration.description)
    if declaration.is then
        lines[#lines + 1] = ("---@alias usher.%s %s\n"):format(declaration.name, lua_type(declaration.is))
        return
    end
    lines[#lines + 1] = "---@class usher." .. declaration.name
    for _, one in ipairs(schema.fields(declaration)) do
        local name, expression, description = one[1], one[2], one[3]
        if name:find "%*$" then -- LuaCATS cannot match field names by prefix ("PREFIX*"), so allow any key.
            lines[#lines + 1] = field("[string]", "any", description)
        else
            lines[#lines + 1] = field(name, lua_type(expression), description)
        end
    end
    for _, one in ipairs(ADDED_FIELDS[declaration.name] or {}) do lines[#lines + 1] = field(table.unpack(one)) end
    lines[#lines + 1] = ""
end

--- Returns the LuaCATS type of a command's argument. If the argument can take several values, the type allows either
--- one value or a list of values.
local function argument_type(argument)
    local kind = ARGUMENT_TYPES[argument.type] or "string|integer"
    if argument.choices then kind = '"' .. table.concat(argument.choices, '"|"') .. '"' end
    -- `argument.value` is the argument's usage text. For a comma-separated list, it has the form "NAME[,NAME...]".
    local is_list = argument.many or argument.value:find("[,", 1, true)
    return is_list and kind ~= "any" and ("%s|(%s)[]"):format(kind, kind) or kind
end

--- Appends to `lines` the annotations for a command: a class for its arguments, and a function for its name and for
--- each alias.
local function add_command(lines, command)
    local class = "usher.arguments." .. command.name:gsub("-", "_")
    local response = command.response and lua_type(command.response) or "any"
    lines[#lines + 1] = ("---@class %s: usher.Arguments"):format(class)
    for _, argument in ipairs(command.args) do
        lines[#lines + 1] = field(argument.name:gsub("-", "_") .. "?", argument_type(argument), argument.help)
    end
    for _, name in ipairs { command.name, table.unpack(command.aliases or {}) } do
        -- Declare a function only if the name is a Lua identifier once its hyphens are replaced by underscores.
        if name:find "^%a[%w_-]*$" then
            lines[#lines + 1] = ([[

--- %s
---
--- `%s`
---@param arguments? %s
---@return %s|nil response
---@return string? message
---@return string? code
---@return string? hint
---@overload fun(first: string|number, ...: any): (%s|nil), string?, string?, string?
usher[%q] = function(arguments) end
]]):format(one_line(command.description or command.summary), command.usage, class, response, response,
                (name:gsub("-", "_")))
        end
    end
end

--- Returns the text of a LuaCATS file that declares all response types, and a function `usher.NAME` for each command.
---@param commands table[] The definitions, as the command `commands` lists them.
---@return string
function M.text(commands)
    local lines = { HEADER, COMMON_OPTIONS }
    for _, declaration in ipairs(types) do add_response(lines, declaration) end
    for _, command in ipairs(commands) do add_command(lines, command) end
    return table.concat(lines, "\n")
end

return M
