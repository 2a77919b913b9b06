--- The types of what Usher gives a script: globals, libraries, the payloads of hooks, and responses. They come from the
--- annotations and declarations from which the reference is generated. Each file is read when it is first needed.
local codecs = require "base.codecs"
local host = require "base.host"
local notation = require "checker.scripts.notation"

local always = notation.always

local M = {}

---@type ValueType, ValueType
M.CODE, M.MESSAGE = { kind = "string", choices = {} }, { kind = "string" }
for _, code in ipairs(codecs.error_codes()) do M.CODE.choices[code] = true end

-- ---- Annotations ----

local classes = {}
--- Scripts share a few classes with policies.
local unread = { "usher/types/definitions", "base/dates" }
local read_file

---@param name string
---@return ValueType?
function M.class(name)
    while not classes[name] and name:find "^%u" and unread[1] do read_file(table.remove(unread)) end
    local class = classes[name]
    local parent = class and class.parent and M.class(class.parent)
    if parent then
        for key, field in pairs(parent.fields) do class.fields[key] = class.fields[key] or field end
        class.parent, class.is_closed, class.is_open = nil, parent.is_closed, class.is_open or parent.is_open
    end
    return class
end

local function add_class(text)
    local name, parent = text:gsub("^%b() ", ""):match "^([%w_.]+):? *([%w_.]*)"
    classes[name] = classes[name] or { kind = "object", name = name, fields = {}, required = {},
        is_closed = parent == "Closed", parent = parent ~= "Closed" and parent ~= "" and parent or nil }
    return classes[name]
end

--- Adds a line such as `---@param ...` to what a comment says about the code below it.
local function add_tag(comment, tag, text)
    local name, mark, rest = text:match "^([%w_.]+)(%??) (.*)"
    if tag == "class" then
        comment.class = add_class(text)
    elseif tag == "field" and comment.class then
        if name then comment.class.fields[name] = notation.later(rest, M.class) else comment.class.is_open = true end
        if mark == "" then table.insert(comment.class.required, name) end
    elseif tag == "param" and name then
        table.insert(comment.parameters, { name = name, type = notation.later(rest, M.class),
            is_optional = mark == "?" or name == "..." or rest:find "^%S*|nil" ~= nil })
    elseif tag == "return" then
        table.insert(comment.results, text:find "^string%? code " and always(M.CODE)
            or text:find "^string%? message " and always(M.MESSAGE) or notation.later(text, M.class))
    elseif tag == "type" then
        comment.type = notation.later(text, M.class)
    elseif tag == "overload" then
        comment.is_overloaded = true
    end
end

--- Returns the globals that a built-in file defines, and its tables by the names of their variables.
function read_file(file)
    local globals, tables, comment = {}, {}, nil
    local function define(line)
        local variable = line:match "^local ([%w_]+) = {"
        if variable then tables[variable] = comment and comment.class or { kind = "object", fields = {} } end
        local path = line:match "^function ([%w_.:]+)" or line:match "^([%w_.]+) = "
        if not path then return end
        local owner, separator, name = path:match "^(.-)([.:]?)([%w_]+)$"
        if owner ~= "" and not tables[owner] then
            tables[owner] = { kind = "object", name = owner, fields = {} }
            globals[owner] = always(tables[owner])
        end
        local fields, about = owner == "" and globals or tables[owner].fields, comment or {}
        fields[name] = about.type or always(line:find "^function" and { kind = "function", name = path,
            is_method = separator == ":", parameters = not about.is_overloaded and about.parameters or nil,
            results = about.results })
    end
    for line in host.source(file):gmatch "\n([^\n ][^\n]*)" do
        local tag, text = line:match "^%-%-%-@(%a+) (.*)"
        if tag then
            comment = comment or { parameters = {}, results = {} }
            add_tag(comment, tag, text)
        elseif not line:find "^%-%-" then
            define(line)
            comment = nil
        end
    end
    return globals, tables
end

local SCRIPT_TYPES = "node/scripts/script_types"

--- The globals of every script.
---@type table<string, fun(): ValueType?>
M.globals = read_file(SCRIPT_TYPES)
M.globals.usher = always { kind = "commands" }

local STANDARD_RESULTS = { tostring = "string", tonumber = "number", ["string.format"] = "string",
    ["string.lower"] = "string", ["string.upper"] = "string", ["string.sub"] = "string", ["table.concat"] = "string",
    ["math.floor"] = "number", ["math.ceil"] = "number", ["math.tointeger"] = "number",
    type = "'nil'|'boolean'|'number'|'string'|'table'|'function'|'userdata'|'thread'" }

local sandbox = require "node.scripts.globals"

local function standard(name, value)
    if type(value) ~= "table" then
        return always { kind = type(value) --[[@as "function"|"number"|"string"]], name = name,
            results = { STANDARD_RESULTS[name] and notation.later(STANDARD_RESULTS[name], M.class) } }
    end
    local fields = {}
    for key, member in pairs(value) do
        if not sandbox.OMITTED[name .. "." .. key] then fields[key] = standard(name .. "." .. key, member) end
    end
    return always { kind = "object", name = name, fields = fields }
end
for name in sandbox.STANDARD:gmatch "%S+" do M.globals[name] = standard(name, _G[name]) end

local modules = { ["usher.script"] = classes.ScriptModule }

--- Returns the type of a built-in module `usher.NAME`, or nil if there is none.
---@param name string
---@return ValueType?
function M.module(name)
    local file = name:gsub("%.", "/")
    if not modules[name] and name:find "^usher%." and host.source(file) then
        modules[name] = select(2, read_file(file)).M or { kind = "mixed", fields = {}, is_open = true }
    end
    return modules[name]
end

local hooks

--- Returns the payload of each hook, from the table in the description of `on`.
---@return table<string, ValueType>
function M.hooks()
    if hooks then return hooks end
    hooks = {}
    local rows = host.source(SCRIPT_TYPES):match "| Hook |(.-)\nfunction on%("
    for name, payload in rows:gmatch "\n%-%-%- | `([%w_-]+)` |[^|]*|([^\n]*)" do
        local fields = { missed = always(notation.NUMBER) }
        for field in payload:gmatch "`([%w_]+)`" do fields[field] = always() end
        hooks[name] = classes[payload:match "%[(%w+)%]"] or { kind = "object", fields = fields }
    end
    return hooks
end

-- ---- Responses ----

local declared
-- Scripts seldom see the marker at the end of a page, so it does not count as an alternative.
local responses = { ErrorCode = M.CODE, More = notation.NIL } ---@type table<string, ValueType|false>
local response_named

local function response_object(declaration)
    local object = { kind = "object", name = declaration.name, fields = {}, is_response = true,
        rows = declaration.paging and declaration.paging.rows }
    for _, field in ipairs(require("node.api.schema").fields(declaration)) do
        object.fields[field[1]:match "^[^?*]*"] = function() return M.response(field[2]) end
        object.is_open = object.is_open or field[1]:find "%*$" ~= nil
    end
    for _, name in ipairs(require("node.scripts.order_fields").added_to(object.fields)) do
        object.fields[name] = object.fields[name] or always(notation.STRING)
    end
    object.is_open = object.is_open or not next(object.fields)
    return object
end

function response_named(name)
    if not declared then
        declared = {}
        for _, declaration in ipairs(require "node.api.types") do declared[declaration.name] = declaration end
    end
    local declaration = declared[name]
    if declaration and responses[name] == nil then
        responses[name] = false -- An alias may refer to itself.
        responses[name] = declaration.fields and response_object(declaration) or M.response(declaration.is) or false
    end
    return responses[name] or nil
end

---@param text string A type as commands declare it, such as "Seat[]".
---@return ValueType?
function M.response(text)
    local plain = notation.read(text, response_named)
    if plain or text:find "[(<]" or not text:find "|" then return plain end
    local by_kind = {}
    for alternative in text:gmatch "[^|]+" do
        local one = notation.read(alternative, response_named)
        if not one or one.kind == "map" or one.kind == "mixed" then return nil end
        by_kind[one.kind] = notation.union(by_kind[one.kind] or one, one)
    end
    local object = by_kind.object or { fields = {} }
    return { kind = "mixed", name = object.name, fields = object.fields, is_open = object.is_open, is_response = true,
        element = (by_kind.list or {}).element }
end

--- Returns whether any response may have a field, because of a dry run or the end of a page.
---@param name string
---@return boolean
function M.is_common_field(name)
    return name == "more" or name == "next" or name == "warnings" or M.response "DryRun".fields[name] ~= nil
end

return M
