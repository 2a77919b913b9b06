--- Validates what a plugin's view returns, and converts it to the form that src/shop/page/staff/plugins/blocks.js
--- draws.
local did_you_mean = require "base.did_you_mean"
local pickers = require "features.plugin_pages.pickers"
local questions = require "engine.questions"
local shapes = require "base.shapes"

local M = {}

local LIST_MAX = 1000

local fail, is_text = shapes.fail, shapes.utf8.accepts

---@return Shape
local function shape_of(check) return { name = "block", check = check } end

--- Returns the shape of a list. `false` is left out, unless the list has the cells of a row.
local function list_of(item, keeps_false)
    return shape_of(function(where, list, own)
        if type(list) ~= "table" then fail(where, "must be a list") end
        local fault = shapes.list_fault(list)
        if fault then error(where .. fault, 0) end
        if #list > LIST_MAX then fail(where, "has more than %d elements; add a link to the next page", LIST_MAX) end
        local out = json.list {}
        for i, element in ipairs(list) do
            if element or keeps_false then out[#out + 1] = item.check(("%s[%d]"):format(where, i), element, own) end
        end
        return out
    end)
end

local function is_scalar(value) return is_text(value) or math.type(value) == "integer" or type(value) == "boolean" end

local label, integer, boolean, currency = questions.LABEL, shapes.int, shapes.boolean, shapes.currency
local id, status = shapes.where("an ID", is_text), shapes.one_of("ok", "warn", "error")
local date = shapes.where('a date such as "2027-05-01"', function(value)
    return is_text(value) and not questions.expected({ type = "date" }, value)
end)
local command = shapes.where("one of the plugin's own commands", function(value, own) return own.commands[value] end)
local view = shapes.where("one of the plugin's views in the menu", function(value, own) return own.menu[value] end)
local route = shapes.where('the path of one of the plugin\'s routes, such as "/invoices/7"', function(value)
    return is_text(value) and value:find "^/[%w/._~%%?&=%-]*$" and not value:gsub("%%2[eE]", "."):find "%.%."
end)
local scalars = list_of(shapes.where("text, an integer or a boolean", is_scalar), true)

local values = shape_of(function(where, given)
    if type(given) ~= "table" then fail(where, "must be a table of arguments by name") end
    local out = {}
    for name, value in pairs(given) do
        if not is_text(name) then fail(where, "must be a table of arguments by name") end
        local member = where .. "." .. name
        out[name] = type(value) == "table" and scalars.check(member, value) or scalars.check(member, { value })[1]
    end
    return next(out) and out or nil
end)

local CONDITION = shapes.record { field = shapes.required(id), values = shapes.required(list_of(id)) }

--- A default is mostly stored or typed data. The form shows one that is beyond its field's limits, so that staff can
--- correct it.
local function is_data(field)
    if field[2] == "string" then return type(field.default) == "string" and utf8.len(field.default) ~= nil end
    return field[2] == "money" and math.type(field.default) == "integer"
end

--- A form's fields are questions and pickers. The type "int" exists only here, and has the keys of "money".
local fields = shape_of(function(where, list, own)
    local special, types, conditions, defaults = {}, {}, {}, {}
    for i, field in ipairs(type(list) == "table" and list or {}) do
        if type(field) == "table" and field.required_if then
            conditions[i], field.required_if = CONDITION.check(where .. ".required_if", field.required_if, own), nil
        end
        if pickers.is_picker(field) then
            local picker, problem = pickers.read(field, types)
            if not picker then fail(where, "[%d]: %s", i, problem) end
            special[i], types[field[1] or ""], list[i] = picker, field[2], { field[1], "string" }
        elseif type(field) == "table" and field[2] == "int" then
            special[i], field[2] = { type = "number" }, "money"
        elseif type(field) == "table" and field[2] == "choice" then -- The plugin `invoices` of version 0.9.0 has one.
            field[2], field.choices = field.choices, nil
        end
        if type(field) == "table" and is_data(field) then defaults[i], field.default = field.default, nil end
    end
    local read, problem = questions.read(list)
    if not read then fail(where, "%s", tostring(problem):gsub("^questions ?", "")) end
    ---@cast read -nil
    for i, field in pairs(special) do
        if field.name then read[i] = field else read[i].type = field.type end
    end
    for i, condition in pairs(conditions) do read[i].required_if = condition end
    for i, default in pairs(defaults) do read[i].default = default end
    return json.list(read)
end)

local cell ---@type fun(where: string, value: any, own: table): any
local row = list_of(shape_of(function(where, value, own) return value and cell(where, value, own) or "" end), true)

--- For each type of block, the shape of each key, and the keys that are required.
local TYPES = {
    heading = { keys = { text = label }, "text" },
    note = { keys = { text = label, status = status }, "text" },
    money = { keys = { amount = integer, currency = currency }, "amount", in_cell = true },
    time = { keys = { at = integer }, "at", in_cell = true },
    day = { keys = { date = date }, "date", in_cell = true },
    link = { keys = { text = label, view = view, values = values, order = id, event = id, route = route }, "text",
        in_cell = true },
    form = { keys = { title = label, command = command, values = values, fields = fields, button = label,
        confirm = label, quote = boolean, currency = currency }, "button", in_cell = true },
    task = { keys = { text = label, view = view, values = values, count = integer, more = boolean, amount = integer,
        currency = currency }, "text", "view" },
    facts = { keys = { rows = list_of(row) }, "rows" },
    table = { keys = { columns = list_of(label), rows = list_of(row), footer = row, empty = label }, "columns",
        "rows" },
}
for _, kind in pairs(TYPES) do
    kind.keys[1] = true
    kind.shape = shapes.record(kind.keys)
end

local function check_widths(where, rows, width)
    for i, cells in ipairs(rows) do
        if #cells ~= width then fail(("%s[%d]"):format(where, i), "has %d cells instead of %d", #cells, width) end
    end
end

--- The checks that concern several keys of a block.
local CHECKS = {}
function CHECKS.facts(where, block) check_widths(where .. ".rows", block.rows, 2) end
function CHECKS.table(where, block)
    check_widths(where .. ".rows", block.rows, #block.columns)
    check_widths(where .. ".footer", { block.footer }, #block.columns)
end
function CHECKS.link(where, block)
    local targets = 0
    for key in ("view order event route"):gmatch "%S+" do targets = targets + (block[key] and 1 or 0) end
    if targets ~= 1 then fail(where, "a link needs exactly one of view, order, event and route") end
    if block.values and not block.view then fail(where, "only a link to a view has values") end
end
function CHECKS.form(where, block)
    if block.quote and not (block.confirm and block.command) then fail(where, "quote needs confirm and command") end
    for _, field in ipairs(block.fields or {}) do
        local value = (block.values or {})[field.name]
        if value ~= nil and value ~= "" then fail(where, "'%s' is both a field and a value", field.name) end
    end
end

local function block(where, value, own)
    if type(value) == "number" and value > -math.huge and value < math.huge then return value end
    if type(value) ~= "table" or value[1] == nil then return label.check(where, value) end
    local kind = TYPES[value[1]]
    if not kind then fail(where, "unknown type '%s'%s", tostring(value[1]), did_you_mean.hint(value[1], TYPES)) end
    local out = kind.shape.check(where, value, own)
    out.type, out[1] = value[1], nil
    for _, key in ipairs(kind) do
        if out[key] == nil then fail(where, "a %s needs `%s`", out.type, key) end
    end
    if CHECKS[out.type] then CHECKS[out.type](where, out) end
    return out
end

function cell(where, value, own)
    local kind = type(value) == "table" and TYPES[value[1]]
    if kind and not kind.in_cell then fail(where, "a cell cannot contain a %s", value[1]) end
    return block(where, value, own)
end

--- Returns the blocks of a view as plain data, or raises an error that names the invalid one. `list` is modified.
---@param list any
---@param own { commands: table<string, true>, menu: table<string, true> } The plugin's commands and views by name.
---@param place string
---@return table[]
function M.read(list, own, place)
    local blocks = shapes.need(list_of(shape_of(block)), "blocks", list, nil, own)
    for _, one in ipairs(blocks) do
        if (type(one) == "table" and one.type == "task") ~= (place == "tasks") then
            error("blocks: a view for the place tasks has only blocks of the type task, and other views have none", 0)
        end
    end
    return blocks
end

return M
