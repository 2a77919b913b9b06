--- Reads the notation of types that annotations and declared responses share, such as `(Order|More)[]`.
local M = {}

--- What is known about a value if it is not nil. Where nothing is known, there is no ValueType.
---@class ValueType
---@field kind "string"|"number"|"boolean"|"object"|"list"|"map"|"function"|"table"|"commands"|"mixed"|"nil" A "table"
--- is one that the script builds, "commands" is the global `usher`, and a "mixed" response can be of several kinds.
---@field name? string What messages call it.
---@field choices? table<string, true> All values of a string.
---@field fields? table<string, fun(): ValueType?> Those of an object. They are read on demand, as types can be cyclic.
---@field is_open? boolean Whether an object may have other fields.
---@field is_closed? boolean Whether it is an error to pass other fields.
---@field is_response? boolean
---@field rows? string The field of a response that has the rows of a page.
---@field required? string[] The fields that are not optional.
---@field element? ValueType Of a list or a map.
---@field parameters? { name: string, is_optional: boolean, type: fun(): ValueType? }[]
---@field results? (fun(): ValueType?)[]
---@field is_method? boolean
---@field is_iterator? boolean
---@field source? Expression The constructor of a table.

---@type ValueType, ValueType, ValueType, ValueType
M.STRING, M.NUMBER, M.BOOLEAN, M.NIL = { kind = "string" }, { kind = "number" }, { kind = "boolean" }, { kind = "nil" }

local WORDS = { string = M.STRING, integer = M.NUMBER, number = M.NUMBER, time = M.NUMBER, money = M.NUMBER,
    boolean = M.BOOLEAN, ["true"] = M.BOOLEAN, ["false"] = M.BOOLEAN, null = M.NIL, ["nil"] = M.NIL,
    ["function"] = { kind = "function" } }

---@param value_type? ValueType
---@return fun(): ValueType?
function M.always(value_type) return function() return value_type end end

local function joined(a, b, of_both)
    local all = {}
    for key, value in pairs(a) do all[key] = value end
    for key, value in pairs(b) do all[key] = of_both and a[key] and of_both(a[key], value) or value end
    return all
end

--- Returns the type of a value that has one of two types.
---@param a? ValueType
---@param b? ValueType
---@return ValueType?
function M.union(a, b)
    if a == b or b == M.NIL then return a end
    if a == M.NIL then return b end
    if not a or not b or a.kind ~= b.kind or a.kind == "table" then return nil end
    return { kind = a.kind, name = a.kind == "object" and a.name or nil, is_open = a.is_open or b.is_open,
        is_response = a.is_response or b.is_response, element = M.union(a.element, b.element),
        choices = a.choices and b.choices and joined(a.choices, b.choices),
        fields = a.fields and joined(a.fields, b.fields, function(of_a, of_b)
            return function() return M.union(of_a(), of_b()) end
        end) }
end

--- Blanks out what is in brackets or quotes, and keeps all positions.
local function outline(text)
    for _, pair in ipairs { "%b()", "%b{}", "%b<>", '%b""', "%b''" } do
        text = text:gsub(pair, function(part) return ("_"):rep(#part) end)
    end
    return text
end

local function split(text, separator)
    local parts = {}
    for from, to in outline(text):gmatch("()[^" .. separator .. "]+()") do
        parts[#parts + 1] = text:sub(from, to - 1):match "^%s*(.-)%s*$"
    end
    return parts
end

--- Returns a function that reads the type with which `text` starts. A description may follow.
---@param text string
---@param named fun(name: string): ValueType?
---@return fun(): ValueType?
function M.later(text, named)
    local is_read, result
    return function()
        if not is_read then
            is_read, result = true, M.read(text:sub(1, outline(text):find "[^:,] " or #text), named)
        end
        return result
    end
end

--- Reads "a: string, b?: integer".
local function members(text, named)
    local list = {}
    for i, part in ipairs(split(text, ",")) do
        local name, mark, rest = part:match "^([^:?]*)(%??):? *(.*)"
        list[i] = { name = name, is_optional = mark == "?", type = M.later(rest, named) }
    end
    return list
end

--- Returns nil for `any`, and for a notation that it does not know.
---@param text string
---@param named fun(name: string): ValueType? Looks up a class or an alias.
---@return ValueType?
function M.read(text, named)
    text = text:gsub("%?$", "")
    if text:find "^%a[%w_.]*$" then return WORDS[text] or named(text) end
    local parameters, after = text:match "^fun(%b())(.*)"
    if parameters and (after == "" or after:find "^:") then
        local results = {}
        for i, part in ipairs(split(after:sub(2), ",")) do results[i] = M.later(part, named) end
        return { kind = "function", parameters = members(parameters:sub(2, -2), named), results = results }
    end
    local alternatives = split(text, "|")
    if alternatives[2] then
        local all = M.NIL ---@type ValueType?
        for _, part in ipairs(alternatives) do all = M.union(all, M.read(part, named)) end
        return all
    end
    if text:find "%[%]$" then return { kind = "list", element = M.read(text:sub(1, -3), named) } end
    if text:find "^%b()$" then return M.read(text:sub(2, -2), named) end
    if text:find "^['\"]." then return { kind = "string", choices = { [text:sub(2, -2)] = true } } end
    local element = text:match "^table<string, *(.*)>$"
    if element then return { kind = "map", element = M.read(element, named) } end
    if not text:find "^%b{}$" or text:find "%]:" then return nil end
    local fields = {}
    for _, member in ipairs(members(text:sub(2, -2), named)) do fields[member.name] = member.type end
    return { kind = "object", fields = fields, is_closed = true }
end

return M
