--- Works out a field from further columns and numbers, as a person has chosen: `columns["price:minus"] = "Donation"`,
--- or `set["ends:years"] = "2"`.
local calendar = require "base.calendar"
local fields_of = require "base.tables.fields"
local layouts = require "base.tables.layout"
local quote = require("base.cells.report").quote
local record = require "base.tables.record"
local reject = require("base.errors").reject
local trim = require("base.tables.grid").trim

local M = {}

local PLACES_MIN, DIGITS_MAX, UNITS_MAX, YEAR_MAX = 2, 15, 1e17, 9999

--- The operations for each type, in the order in which they apply.
local ARITHMETIC = { "instead", "plus", "minus", "times" }
local OPERATIONS = { money = ARITHMETIC, count = ARITHMETIC, percent = ARITHMETIC, choice = {},
    date = { "instead", "years", "months", "days" } }

---@class TableCalculation
---@field name string As in `price:minus`.
---@field field table
---@field operation string
---@field number? string The operand of all rows.
---@field column? TableColumn The column with each row's operand.
---@field cells table<table, string> Those operands by row.

--- The number `units / 10^places`.
---@alias TableDecimal { units: integer, places: integer, suffix: string }

--- Returns the names of the operations that a field allows.
---@param field table
---@return string[]
function M.operations(field)
    local names = field.column == false and {} or OPERATIONS[field.type] or { "instead" }
    return table.move(names, 1, #names, 1, {})
end

local function integer(value) return math.tointeger(tonumber(value)) --[[@as integer]] end

local function power(places) return integer(10 ^ places) end

---@return TableDecimal?
local function decimal_of(value)
    local sign, whole, fraction, suffix = tostring(value):match "^(%-?)(%d+)%.?(%d*)(.*)$"
    if not whole or #whole + #fraction > DIGITS_MAX or suffix:find "^[^ %%]" then return nil end
    return { units = integer(sign .. whole .. fraction), places = #fraction, suffix = suffix }
end

--- An amount such as 1.200 is still as it was written, unless a person has chosen the decimal mark.
local function amount_of(value, how)
    return (how.is_decimal_chosen or not value:find "^%-?[1-9]%d?%d?%.%d%d%d%f[%D]") and decimal_of(value) or nil
end

---@return TableDecimal?
local function operand_of(step, text, how)
    if step.column and step.field.type == "money" and step.operation ~= "times" then
        return amount_of(fields_of.read(step.field, text, how) or "", how)
    end
    local number = decimal_of((text:gsub(",", "."):gsub("^%+", "")))
    if not number or number.suffix ~= "" then return nil end
    return (step.field.type ~= "date" or not text:find "[.,]%d*[1-9]") and number or nil
end

--- Returns a number's units with other places, rounded half away from zero. Returns nil if they are too many.
local function units_at(number, places)
    if math.abs(places - number.places) > DIGITS_MAX then return nil end
    if places >= number.places then
        local factor = power(places - number.places)
        return math.abs(number.units * 1.0 * factor) < UNITS_MAX and number.units * factor or nil
    end
    local divisor = power(number.places - places)
    return (math.abs(number.units) + divisor // 2) // divisor * (number.units < 0 and -1 or 1)
end

---@return TableDecimal?
local function combined(a, operation, b)
    if operation == "times" then
        return math.abs(a.units * 1.0 * b.units) < UNITS_MAX
            and { units = a.units * b.units, places = a.places + b.places, suffix = a.suffix } or nil
    end
    local places = math.max(a.places, b.places)
    local x, y = units_at(a, places), units_at(b, places)
    if not (x and y) or a.suffix ~= "" and b.suffix ~= "" and a.suffix ~= b.suffix then return nil end
    return { units = operation == "plus" and x + y or x - y, places = places,
        suffix = a.suffix ~= "" and a.suffix or b.suffix }
end

--- A product is rounded to cents, or to the places of the amount if it has more.
local function changed_number(step, value, operand, how)
    local own = step.field.type == "money" and amount_of(value, how) or step.field.type ~= "money" and decimal_of(value)
    local result = own and combined(own, step.operation, operand)
    if not (own and result) then return nil end
    if step.field.type == "count" then
        local count = units_at(result, 0)
        return count and count >= 0 and count * power(result.places) == result.units and count or nil
    end
    local places = step.operation ~= "times" and result.places or how.is_cents and 0 or math.max(own.places, PLACES_MIN)
    local units = units_at(result, places)
    if not units then return nil end
    local digits = tostring(math.abs(units))
    digits = ("0"):rep(places + 1 - #digits) .. digits
    return (units < 0 and "-" or "") .. digits:sub(1, #digits - places)
        .. (places > 0 and "." .. digits:sub(-places) or "") .. result.suffix
end

--- A day that the new month lacks becomes its last one.
local function later_date(step, value, operand)
    local count = units_at(operand, 0)
    if not count or math.abs(count) > YEAR_MAX * 366 or not value:find "^%d%d%d%d%-%d%d%-%d%d" then return nil end
    local year, month, day = integer(value:sub(1, 4)), integer(value:sub(6, 7)), integer(value:sub(9, 10))
    if step.operation == "days" then
        year, month, day = calendar.date(calendar.days(year, month, day) + count)
    else
        local months = year * 12 + month - 1 + count * (step.operation == "years" and 12 or 1)
        year, month = months // 12, months % 12 + 1
        day = math.min(day, calendar.month_days(year, month))
    end
    return year > 0 and year <= YEAR_MAX and ("%04d-%02d-%02d%s"):format(year, month, day, value:sub(11)) or nil
end

--- Rejects the name of a choice, such as `price:minus`, unless its field allows the operation.
---@param field table
---@param operation string
---@param is_number boolean Whether the operand is a number instead of a column.
function M.check(field, operation, is_number)
    local names = {}
    for _, one in ipairs(M.operations(field)) do
        if not (is_number and one == "instead") then
            if one == operation then return end
            names[#names + 1] = field.name .. ":" .. one
        end
    end
    reject("BADARG", ("there is no calculation %s with a %s"):format(quote(field.name .. ":" .. operation),
        is_number and "number" or "column"), names[1] and "use one of " .. table.concat(names, ", "))
end

local function add_steps(reading, layout, field, operation, choices)
    local name = field.name .. ":" .. operation
    local given, number = (choices.columns or {})[name], (choices.set or {})[name]
    local function add(step)
        step.name, step.field, step.operation, step.cells = name, field, operation, {}
        field.is_calculated, layout.calculations[#layout.calculations + 1] = true, step
        return step
    end
    for _, word in ipairs(type(given) == "table" and given or { given ~= "" and given or nil }) do
        local column = layouts.column(layout, word)
        if column then
            column.calculation, column.is_ignored = add { column = column }.name, not column.field or nil
        else
            record.ask(reading, { about = "calculation", field = field.name, cell = word,
                message = ("there is no column %s for `%s`"):format(quote(word), name),
                hint = ("use --column %s=COLUMN, or --column %s= for none"):format(name, name) })
        end
    end
    if number and not operand_of(add { number = number }, number, {}) then
        reject("BADARG", ("%s: %s is not a %s"):format(name, quote(number),
            field.type == "date" and "whole number" or "number such as 1.19"))
    end
end

--- Sets and returns `layout.calculations`, once the fields have their columns. An operand may have a field too.
---@param reading table
---@param layout TableLayout
---@param fields table
---@param choices TableChoices
---@return TableCalculation[]
function M.plan(reading, layout, fields, choices)
    local steps = {}
    layout.calculations = steps
    for _, field in ipairs(fields) do
        for _, operation in ipairs(M.operations(field)) do add_steps(reading, layout, field, operation, choices) end
        local has_value = field.columns[1] or (choices.set or {})[field.name]
            or ((choices.columns or {})[field.name .. ":instead"] or "") ~= ""
        if field.is_calculated and not (has_value or field.is_asked) then
            field.is_asked = true
            record.ask(reading, { about = "column", field = field.name,
                message = ("no column has the field `%s`, which a calculation changes"):format(field.name),
                hint = ("use --column %s=COLUMN"):format(field.name) })
        end
    end
    return steps
end

--- Notes the operands of a row. A cell that replaces another is then converted in its place.
---@param steps TableCalculation[]
---@param row table
---@param cells string[]
function M.collect(steps, row, cells)
    for _, step in ipairs(steps) do
        local cell = step.column and trim(cells[step.column.number])
        if cell and not fields_of.is_empty({}, cell) then
            step.cells[row] = cell
            if step.operation == "instead" then row[step.field.name] = cell end
        end
    end
end

--- What else the row says about the same thing is out of date. A day alone keeps the time of day.
local function drop_replaced(row, field, fields)
    local is_whole = field.type ~= "date" or (row[field.name] or ""):find("[1-9]", 11)
    for _, name in ipairs(is_whole and field.parts or {}) do row[name] = nil end
    for _, other in ipairs(fields) do
        for _, name in ipairs(other.yields or {}) do
            if name == field.name then row[other.name] = nil end
        end
    end
end

local function calculate(reading, step, row, how)
    local field, text = step.field, step.number or step.cells[row]
    local value, operand = row[field.name], text and operand_of(step, text, how)
    local is_sum = step.operation == "plus" or step.operation == "minus"
    if not text and (step.operation ~= "times" or not value) then return end
    if not value and not (is_sum and step.column and operand and operand.units ~= 0) then return end
    local change = field.type == "date" and later_date or changed_number
    local result = value and operand and change(step, value, operand, how)
    if result then
        row[field.name] = result
    else
        record.note_problem(reading, row.line, "calculation",
            { value = quote(tostring(value or "")), operand = quote(text or "") }, field)
    end
end

--- Changes the converted rows.
---@param reading table
---@param steps TableCalculation[]
---@param rows table[]
---@param fields table
---@param how table How the file writes amounts.
function M.apply(reading, steps, rows, fields, how)
    for _, step in ipairs(steps) do
        for _, row in ipairs(rows) do
            if step.operation == "instead" then
                if step.cells[row] then drop_replaced(row, step.field, fields) end
            elseif (row.status or "valid") == "valid" then
                calculate(reading, step, row, how)
            end
        end
    end
end

return M
