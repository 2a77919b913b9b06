--- Collects the choices for reading a file from a saved source and from a command's options.
local options = require "base.tables.options"
local reject = require("base.errors").reject
local quote = require("base.cells.report").quote

local M = {}

-- Saved choices without it come from version 0.5.0. With those, a terminal asks nothing that it did not ask then.
local VERSION = 2

local function malformed() reject("BADARG", "the choices are malformed", "copy them from a response") end

local function table_at(value)
    if value ~= nil and type(value) ~= "table" then malformed() end
    return value or {}
end

local function text_at(value) return type(value) == "string" and value or malformed() end

local function texts_at(value)
    local texts = json.list {}
    for i, one in ipairs(table_at(value)) do texts[i] = text_at(one) end
    return texts
end

--- Copies `given`, which comes from outside, over `choices`.
local function merge(choices, given)
    given = table_at(given)
    for _, key in ipairs(options.TEXTS) do choices[key] = given[key] ~= nil and text_at(given[key]) or choices[key] end
    if given.header ~= nil then choices.header = math.tointeger(given.header) or malformed() end
    for field, column in pairs(table_at(given.columns)) do
        choices.columns[text_at(field)] = type(column) == "table" and texts_at(column) or text_at(column)
    end
    for field, text in pairs(table_at(given.set)) do choices.set[text_at(field)] = text_at(text) end
    for field, meanings in pairs(table_at(given.values)) do
        local own = choices.values[text_at(field)] or {}
        for cell, meaning in pairs(table_at(meanings)) do own[text_at(cell)] = text_at(meaning) end
        choices.values[field] = own
    end
    for column, hash in pairs(table_at(given.constant)) do
        choices.constant = choices.constant or {}
        choices.constant[text_at(column)] = text_at(hash)
    end
    for _, column in ipairs(texts_at(given.ignore)) do table.insert(choices.ignore, column) end
end

--- Returns the choices of `req.source`, overridden by `req.choices` and then by the other options.
---@param kind string
---@param req table
---@return TableChoices choices
---@return string? source The source that the entries belong to. A preview that saves nothing has it in `req.choices`.
function M.of(kind, req)
    local choices, saved = { columns = {}, set = {}, values = {}, ignore = json.list {} }, nil
    if req.source then
        local sources, message, code, hint = usher.call("usher:import-sources", { kind = kind })
        if not sources then reject(assert(code), assert(message), hint) end
        for _, one in ipairs(sources) do
            if one.source == req.source then saved = one.choices end
        end
        if not saved then
            reject("NOTFOUND", ("no choices for %s are saved as %s"):format(kind, quote(req.source)),
                "`import-sources` lists the saved ones")
        end
        merge(choices, saved)
    end
    choices.version = (not saved or saved.version) and VERSION or nil
    local given = table_at(req.choices and json.decode(req.choices))
    merge(choices, given)
    merge(choices, options.choices(req))
    return choices, req.save or given.source ~= nil and text_at(given.source) or req.source
end

return M
