--- Reads the options with which a command's user answers the questions about a table.
local quote = require("base.cells.report").quote
local reject = require("base.errors").reject

local M = {}

--- The choices that are one text each.
M.TEXTS = { "date_order", "decimal", "encoding", "sheet" }

local function split(option, text, pattern, form)
    local parts = { text:match(pattern) }
    if not parts[1] then reject("BADARG", ("--%s: write %s as %s"):format(option, quote(text), form)) end
    local field, rest = parts[1]:match "^([^:]*)(.*)$"
    return field:gsub("-", "_") .. rest, parts[2], parts[3]
end

--- Returns the choices in the options `column`, `ignore`, `set`, `value`, `header` and those of TEXTS. Raises BADARG.
---@param req table
---@return TableChoices
function M.choices(req)
    local given = { columns = {}, set = {}, values = {}, ignore = req.ignore, header = req.header }
    for _, key in ipairs(M.TEXTS) do given[key] = req[key] end
    for _, text in ipairs(req.column or {}) do
        local field, column = split("column", text, "^([^=]+)=(.*)$", "FIELD=COLUMN")
        local earlier = given.columns[field]
        given.columns[field] = earlier and { column, table.unpack(type(earlier) == "table" and earlier or { earlier }) }
            or column
    end
    for _, text in ipairs(req.set or {}) do
        local field, value = split("set", text, "^([^=]+)=(.+)$", "FIELD=VALUE")
        given.set[field] = value
    end
    for _, text in ipairs(req.value or {}) do
        local field, cell, meaning = split("value", text, "^([^:]+):(.+)=([^=]*)$", "FIELD:CELL=MEANING")
        given.values[field] = given.values[field] or {}
        given.values[field][cell] = meaning
    end
    return given
end

return M
