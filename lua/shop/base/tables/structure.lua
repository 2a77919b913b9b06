--- Checks the structure of a table, which needs no vocabulary: the cells of a row, the rows of a key, the unit of
--- amounts, and the digits of codes. A check that asks does so through one of the OPTIONS of fields.lua.
local headings = require "base.tables.headings"
local layouts = require "base.tables.layout"
local quote = require("base.cells.report").quote
local trim = require("base.tables.grid").trim
local vocabulary = require "base.tables.vocabulary"

local M = {}

local SPREADSHEET_DIGITS = 15
local ZEROS_MIN = 3 -- Random codes end in so many zeros in one of 1,000 lists.
local RANDOM_DIGITS_MIN = 10 -- Shorter numbers may count up, and so differ in length.

--- How a check reports. `key` is one of texts.lua.
---@class TableFindings
---@field ask fun(option: string, key: string, values: table) Asks for the value of an option.
---@field problem fun(line: integer, key: string, values: table)
---@field note fun(key: string, values: table, doubt?: table) See `review_doubts` in reader.lua.

-- ---- The cells of a row ----

local function shape_of(cell)
    if cell:find "^%d+[./-]%d+[./-]%d" then return "date" end
    return cell:find "%d" and not cell:gsub("%u%u%u$", ""):find "%a" and "number" or "text"
end

local SHAPES = { money = "number", count = "number", date = "date" }

--- Returns the shapes that each column has in the complete rows, and whether the file writes empty cells at the end.
local function shapes_of(layout)
    local shapes, width, is_padded = {}, #layout.columns, false
    for i = 1, width do shapes[i] = {} end
    for _, row in ipairs(layout.rows) do
        is_padded = is_padded or row[width] == ""
        for i = 1, row[width] and width or 0 do
            if row[i] ~= "" then shapes[i][shape_of(row[i])] = true end
        end
    end
    for i, column in ipairs(layout.columns) do
        local usual = not next(shapes[i]) and column.field and SHAPES[column.field.type]
        if usual then shapes[i][usual] = true end
    end
    return shapes, is_padded
end

--- Returns a function that tells whether a row with too few cells lacks some in its middle. Many programs leave out
--- the empty cells at the end, so the later cells must fit the last columns better than their own. In a file that
--- writes those cells, it is enough that they fit as well. A gap matters only up to the last column that is used.
---@param layout TableLayout
---@return fun(cells: string[]): boolean
function M.gap_test(layout)
    local last_used, shapes, is_padded = 0, shapes_of(layout)
    for i, column in ipairs(layout.columns) do last_used = column.field and i or last_used end
    local function is_odd(shape, column) return shape and next(shapes[column]) and not shapes[column][shape] end
    return function(cells)
        local is_better, missing = false, #layout.columns - #cells
        for i = #cells, 2, -1 do
            local cell = trim(cells[i])
            local shape = cell ~= "" and shape_of(cell)
            if is_odd(shape, i + missing) then return false end
            is_better = is_better or is_odd(shape, i)
            if i <= last_used and (is_better or is_padded and shape == "number") then return true end
        end
        return false
    end
end

-- ---- The rows of a key ----

local IS_PLACE = { seats = true, section = true, row = true, seat = true }
local IS_NOT_OWN = { order = true, code = true } -- An order has several things, and no list may repeat a `code`.

local function is_key(field)
    return field.type == "code" or field.type == "clock" or IS_PLACE[field.concept] or field.names
        or field.type == "date" and field.concept ~= "booked_at"
end

--- Returns the names of the fields by which a row that is not valid refers to another, if they identify one thing. A
--- negative amount marks a refund, which may have an order number of its own.
local function key_names(row, fields)
    local names, has_code, has_seat, is_refund = {}, false, false, false
    for _, field in ipairs(fields) do
        local value = row[field.name]
        has_code = has_code or value and field.type == "code" and not IS_NOT_OWN[field.concept]
        has_seat = has_seat or value and (field.concept == "seat" or field.concept == "seats") and value:find "%d"
        is_refund = is_refund or value and field.type == "money" and value:find "^%-.*[1-9]"
    end
    for _, field in ipairs(fields) do
        local is_own = field.concept == "order" and is_refund and has_code
        names[#names + 1] = row[field.name] and is_key(field) and not is_own and field.name or nil
    end
    return (has_code or row.order and (has_seat or is_refund)) and names or nil
end

local function key_of(row, names)
    local values = {}
    for i, name in ipairs(names) do values[i] = tostring(row[name]):upper() end
    return table.concat(values, "\1")
end

--- Returns the first valid row of each key. The first of several is itself a key, with the value true.
local function valid_rows_by(names, rows)
    local index = {}
    for _, row in ipairs(rows) do
        if (row.status or "valid") == "valid" then
            local key = key_of(row, names)
            if index[key] then index[index[key]] = true else index[key] = row end
        end
    end
    return index
end

--- Finds a row that ends what another row has as valid. The option `conflicts` says which of them counts.
local function settle_conflicts(rows, fields, choice, findings)
    local indexes, overruled = {}, {}
    for _, row in ipairs(choice ~= "valid" and rows or {}) do
        local names = row.status and row.status ~= "valid" and key_names(row, fields)
        local form = names and table.concat(names, " ")
        if form then indexes[form] = indexes[form] or valid_rows_by(names, rows) end
        local valid = form and indexes[form][key_of(row, names)]
        if valid then
            local lines = { line = row.line, other = valid.line }
            if not choice then return findings.ask("conflicts", "conflict", lines) end
            if indexes[form][valid] or row.quantity and row.quantity ~= (valid.quantity or 1) then
                findings.problem(row.line, "partial_conflict", lines)
            end
            overruled[valid] = row.status
        end
    end
    for row, status in pairs(overruled) do row.status = status end
end

-- ---- Amounts ----

--- Returns whether a column's heading has words that Usher does not understand, and its amounts look like cents.
local function may_be_cents(column, field, rows)
    if headings.mentions(column.heading, vocabulary.CENTS) then return true end
    if column.is_chosen or field.lenient or headings.match(column.heading, field) ~= headings.PARTIAL then
        return false
    end
    local balance = 0
    for _, row in ipairs(rows) do
        local digits = row[field.name] and row[field.name]:match "^%-?(%d+)$"
        if row[field.name] and not digits then return false end
        balance = balance + (not digits and 0 or #digits > 2 and 1 or digits ~= "0" and -1 or 0)
    end
    return balance > 0
end

local function divide_cents(rows, field, findings)
    for _, row in ipairs(rows) do
        local value = not (field.is_rate and field.is_rate(row)) and row[field.name] or ""
        local sign, digits, rest = value:gsub("%.0+%f[%D]", ""):match "^(%-?)(%d+)(.*)$"
        if digits and rest:find "^%." then
            findings.problem(row.line, "not_cents", { cell = quote(value) })
        elseif digits and rest ~= "%" then
            digits = ("0"):rep(3 - #digits) .. digits
            row[field.name] = ("%s%s.%s%s"):format(sign, digits:sub(1, -3), digits:sub(-2), rest)
        end
    end
end

local function settle_amounts(rows, field, unit, findings)
    local column = field.columns[1]
    if unit == "cents" then return divide_cents(rows, field, findings) end
    if not unit and column and column.cells[1] and may_be_cents(column, field, rows) then
        findings.ask("amounts", "cents", { column = layouts.name(column), cell = quote(column.cells[1]) })
    end
end

-- ---- Codes ----

--- A spreadsheet takes a code of digits for a number. It drops the zeros at its start, and keeps 15 digits.
local function check_digits(rows, field, findings)
    local zeros, example, is_whole, longest, lengths, is_padded, seen = 0, nil, false, 0, {}, false, {}
    for _, row in ipairs(rows) do
        local code = row[field.name]
        if code and not seen[code] and code:find "^%d+$" then
            local rest = code:gsub("^0+", ""):sub(SPREADSHEET_DIGITS + 1)
            seen[code], zeros, example = true, zeros + #rest, example or rest ~= "" and code or nil
            is_whole, is_padded = is_whole or rest:find "[1-9]", is_padded or code:find "^0"
            longest, lengths[#code] = math.max(longest, #code), true
        end
    end
    local values = { column = layouts.name(field.columns[1]), cell = example and quote(example) }
    if example and not is_whole and zeros >= ZEROS_MIN then return findings.ask("digits", "zeroed", values) end
    if example and not is_whole then findings.note("zeroed", values, { option = "digits" }) end
    if field.concept == "code" and not is_padded and longest >= RANDOM_DIGITS_MIN and lengths[longest - 1] then
        findings.note("unpadded", values)
    end
end

-- ---- Time zones ----

--- Returns a zone as it follows a time. An abbreviation will not do, because "EST" is written in summer too.
local function zone_suffix(zone)
    local offset = zone:gsub("^UTC ?", ""):gsub("^GMT ?", "")
    if offset == "" or offset == "Z" then return "Z" end
    local sign, hours, minutes = offset:match "^([+-])(%d%d?):?(%d?%d?)$"
    if sign then return ("%s%02d:%02d"):format(sign, tonumber(hours), tonumber(minutes) or 0) end
    return zone:find "^%a+/[%w/_+-]+$" and " " .. zone or nil
end

--- Adds the field `time_zone` to each time of its row that has no zone or offset of its own.
local function apply_zones(rows, fields, findings)
    local unknown
    for _, row in ipairs(rows) do
        local suffix = row.time_zone and zone_suffix(row.time_zone)
        unknown = unknown or not suffix and row.time_zone
        if suffix and row.time and row.date and not row.date:find("[1-9]", 11) then
            row.date, row.time = row.date:sub(1, 10) .. " " .. row.time, nil
        end
        for _, field in ipairs(suffix and fields or {}) do
            local value = field.type == "date" and row[field.name]
            if value and value:find "^[%d-]+[ T]%d+:[%d:.]+$" then row[field.name] = value .. suffix end
        end
    end
    if unknown then findings.note("zone", { cell = quote(unknown) }, { field = "time_zone", cell = unknown }) end
end

--- Checks the converted rows, and applies the options that answer its questions.
---@param rows table[]
---@param fields table
---@param set table<string, any>
---@param findings TableFindings
function M.settle(rows, fields, set, findings)
    for _, field in ipairs(fields) do
        local column = field.columns[1]
        if (column or field.is_calculated) and field.type == "money" and (fields.amounts or {}).is_shared then
            settle_amounts(rows, field, set.amounts, findings)
        elseif column and field.type == "code" and (fields.digits or {}).is_shared and not set.digits then
            check_digits(rows, field, findings)
        end
        if column and SHAPES[field.type] and not (column.is_chosen or field.lenient)
            and headings.match(column.heading, field) == headings.PARTIAL then
            findings.note("partly", { column = layouts.name(column) }, { column = column, is_advice = true })
        end
    end
    if (fields.time_zone or {}).is_zone then apply_zones(rows, fields, findings) end
    if (fields.conflicts or {}).is_shared then settle_conflicts(rows, fields, set.conflicts, findings) end
end

return M
