--- The fields of a kind of list, and the conversion of cells to their types. usher/tables.lua describes both.
local amounts = require "base.cells.amounts"
local dates = require "base.cells.dates"
local email = require "usher.email"
local headings = require "base.tables.headings"
local texts = require "base.tables.texts"
local vocabulary = require "base.tables.vocabulary"
local words = require "base.cells.words"

local M = {}

local WORD_BYTES_MAX = 60

--- What databases and people write for a cell without a value.
local NOTHING = words.set "NULL null \\N N/A n/a NA - -- – — None 0000-00-00"

--- What only a database writes for it. No name or mark is spelled like this.
M.IS_NULL = words.set "NULL null \\N"

--- Returns the form in which the cells of a choice are compared.
---@param cell string
---@return string
function M.key(cell)
    local key = #cell <= WORD_BYTES_MAX and words.key(cell) or ""
    return key ~= "" and key or cell
end

--- Returns true or false for a cell such as "yes" or "0.00", and nil for any other word.
---@param cell string
---@return boolean?
function M.truth(cell)
    local key = M.key(cell)
    if NOTHING[cell] or headings.ranks[vocabulary.NO][key] then return false end
    if headings.ranks[vocabulary.YES][key] then return true end
    if amounts.plain(cell) or cell:find "%d[./:-]%d" or cell:find "%d%d%d%d" then return cell:find "[1-9]" ~= nil end
end

--- Returns the meaning that a field's `values` give to a cell.
---@param field table
---@param cell string
---@return string?
function M.meaning(field, cell)
    local key = M.key(cell)
    for _, value in ipairs(field.values) do
        if key == M.key(value[1]) or headings.ranks[value[2] or ""][key] then return value[1] end
        if key == cell and (", " .. (value[2] or "") .. ","):find(", " .. cell .. ",", 1, true) then return value[1] end
    end
end

--- Returns the meaning of a status that names the field's `subject`, such as "Active member" or "No member".
---@param field table
---@param cell string
---@return string?
function M.meaning_with_subject(field, cell)
    local key = M.key(cell)
    for subject in (field.subject or ""):gmatch "[^,]+" do
        local first, last = key:find(words.key(subject), 1, true)
        local rest = first and key:sub(1, first - 1) .. key:sub(last + 1)
        local meaning = rest and (headings.ranks[vocabulary.NO][rest] and "ended" or M.meaning(field, rest))
        if meaning then return meaning end
    end
end

--- Completes a date such as 20270501, which only a heading tells from a number.
---@param cell string
---@return string
local function with_dashes(cell)
    return (cell:gsub("^([12][09]%d%d)([01]%d)([0-3]%d)$", "%1-%2-%3"))
end

--- Returns the first day of a year or a season such as 1998/99, if a field accepts those.
local function year_start(field, cell)
    local year = field.years and (cell:match "^([12][09]%d%d)$" or cell:match "^([12][09]%d%d)/%d%d%d?%d?$")
    return year and year .. "-01-01" or nil
end

--- Returns the digits of a whole number that a spreadsheet has formatted, as in "4001.00" or "4,100,001". People group
--- codes with plain spaces and points too, so a point counts only in a file with decimal commas.
local function digits_of(cell, decimal)
    cell = cell:match "^(.*%d)[.,]00?$" or cell
    if cell:find "^%d+$" then return cell end
    local head, rest = cell:match "^([1-9]%d?%d?)(%D.*)$"
    for _, mark in ipairs(head and { decimal == "comma" and "%." or ",", "\u{a0}", "\u{202f}", "'", "’" } or {}) do
        if rest:gsub(mark .. "%d%d%d", "") == "" then return head .. rest:gsub("%D", "") end
    end
end

--- Returns the start of a cell such as "19:30-22:00", if a field is the time of an event. If the end could be a UTC
--- offset, it sets `how.period`. The start is right then too, unless the offset is not that of the venue.
local function without_end(cell, field, how)
    if field.concept ~= "date" and field.type ~= "clock" or field.lenient or #cell > WORD_BYTES_MAX then return cell end
    local start, before, after, last = cell:gsub("–", "-"):match "^(.*[^ ])( ?)%-( ?)(%d%d?[:.h]%d%d[ .%a]*)$"
    local clock = start and (" " .. start):match " %d%d?[:.h]%d%d([ .%a]*)$"
    if not clock or before ~= after or not (dates.clock(last) or last == "24:00")
        or last:find "[apAP]%.?[mM]" and clock == "" then
        return cell
    end
    local may_be_offset = cell:find ":%d%d%-0%d:[03]0$" or cell:find ":%d%d%-1[012]:00$"
    if may_be_offset and how.is_lax and field.type == "date" then return cell end -- `add-dates` takes offsets.
    how.period = how.period or may_be_offset and cell or nil
    return start
end

--- Returns whether a code has placeholders for some of its characters.
local function is_masked(cell)
    return cell:find("***", 1, true) or cell:find("•", 1, true) or cell:find("…", 1, true) or cell:find "^[*.][*.]+%w+$"
        or cell:find "^[xX#][xX#][xX#][xX#][ -]?[xX#][xX#][xX#][xX#].*%d"
end

local function percent_of(cell)
    local number, sign = words.normalize(cell):gsub(",", "."):match "^(%-?%d*%.?%d+) *(%%?)$"
    return number and number:gsub("^(%-?)%.", "%10.") .. sign
end

--- For each type, a function that returns a cell's value, or nil and a key of texts.lua if the type's own will not
--- do. `how` has the file's `date_order` and `decimal`.
---@type table<string, fun(cell: string, field: table, how: table): any, string?>
local READERS = {
    text = function(cell) return cell end,
    code = function(cell, _, how)
        if cell:find "^%d[.,]%d+[eE]%+%d+$" or cell:find "^%dE%+%d+$" then return nil, "rounded" end
        if is_masked(cell) then return nil, "masked" end
        return cell:find "^%d+%D" and digits_of(cell, how.decimal) or cell
    end,
    email = function(cell) return email.is_valid(cell) and cell or nil end,
    count = function(cell, _, how)
        local digits = (how.decimal or not cell:find "^%d+,%d%d%d$") and digits_of(cell, how.decimal)
        return digits and #digits < 10 and math.tointeger(tonumber(digits)) or nil
    end,
    money = function(cell, field, how)
        if field.is_rate and cell:find "%%$" then return percent_of(cell) end
        return amounts.plain(cell, how.decimal, how.is_decimal_chosen)
    end,
    percent = percent_of,
    currency = function(cell) return amounts.currency(cell) or cell:find "^%a%a%a$" and cell:upper() or nil end,
    date = function(cell, field, how)
        how.days = how.days or words.memo(function(day) return dates.read(with_dashes(day), how.date_order) or "" end)
        local day, hour, rest = cell:match "^([%d./-]+) ([012]?%d)(:[0-5]%d)$" -- Many rows have the same day.
        if day and #how.days[day] == 10 and tonumber(hour) < 24 then
            return ("%s %02d%s"):format(how.days[day], hour, rest)
        end
        cell = without_end(cell, field, how)
        local date = dates.read(#cell == 8 and with_dashes(cell) or cell, how.date_order) or year_start(field, cell)
        if date then return date end
        return nil, cell:find "^[2-9]%d%d%d%d%f[.,\0]" and "day_number" or how.date_order and "date_order" or nil
    end,
    clock = function(cell, field, how) return (dates.clock(without_end(cell, field, how))) end,
    flag = M.truth,
    choice = function(cell, field) return M.meaning(field, cell) end,
}

--- Returns whether a cell has no value for a field.
---@param field table
---@param cell string
---@return boolean
function M.is_empty(field, cell)
    return cell == "" or NOTHING[cell] and field.type ~= "choice"
        and (field.type ~= "text" and field.type ~= "code" or M.IS_NULL[cell]) or false
end

--- Converts a cell that is not empty. Returns nil and a key of texts.lua if it cannot be read.
---@param field table
---@param cell string
---@param how table
---@return any value
---@return string? problem
function M.read(field, cell, how)
    if cell:byte() == 35 and words.is_error(cell) then return nil, "error" end -- 35 is "#".
    local value, problem = READERS[field.type](cell, field, how)
    return value, problem or field.type
end

--- Returns whether a cell of a field is a date in any order.
---@param field table
---@param cell string
---@return boolean
function M.is_date(field, cell) return dates.is_date(without_end(cell, field, {})) end

--- Returns whether a cell looks like a value of a field, in any order of dates. Without a heading that names the field,
--- the cell must be unmistakable.
---@param field table
---@param cell string
---@param is_named? boolean
---@return boolean
function M.fits(field, cell, is_named)
    -- Seconds show that a machine has recorded the time.
    if field.scheduled and (cell:match "%d%d?:%d%d:(%d%d)" or "00") ~= "00" then return false end
    if field.type == "date" then
        return M.is_date(field, with_dashes(cell)) or is_named == true and year_start(field, cell) ~= nil
    end
    if field.type == "clock" and not is_named and not cell:find "[:%a]" then return false end
    if field.type == "currency" and not is_named then return amounts.currency(cell) ~= nil end
    return M.read(field, cell, {}) ~= nil
end

--- Returns whether a cell looks like a code that a machine has made, and not like a word, an amount or a date.
---@param cell string
---@return boolean
function M.is_code(cell)
    if not cell:find "%d" or not cell:find "^#?%w[%w_-]+$" or #cell < (cell:find "%a" and 4 or 5) then return false end
    return not (cell:find "^%u%l%l+%u?%l*%d%a*$" or dates.is_date(cell))
end

--- Returns whether a cell has one or more labels of seats, such as "A4" or "C3;C4".
---@param cell string
---@return boolean
function M.is_seats(cell)
    local rest, count = cell:gsub("%f[%w]%u%u?[ -]?%d%d?%f[%W]", "")
    return count > 0 and not rest:find "[^%s,;/+]"
end

--- Returns whether a cell is a number, a date, a time or an address, which a heading is not.
---@param cell string
---@return boolean
function M.is_figure(cell)
    if not cell:find "[%d@]" then return false end
    return amounts.plain(cell) ~= nil or dates.is_date(cell) or dates.clock(cell) ~= nil or email.is_valid(cell)
end

--- The options that answer the questions of structure.lua. A kind gets each if it has a field of the type `serves`.
local OPTIONS = {
    { "amounts", serves = "money", values = { { "units" }, { "cents" } } },
    { "digits", serves = "code", values = { { "whole" } }, is_rare = true },
    { "conflicts", serves = "code", needs = "status", values = { { "ended" }, { "valid" } }, is_rare = true },
}

local function add_options(fields)
    local has_type = {}
    for _, field in ipairs(fields) do has_type[field.type] = true end
    for _, option in ipairs(OPTIONS) do
        local name = option[1]
        if has_type[option.serves] and not fields[name] and (not option.needs or fields[option.needs]) then
            fields[name] = { name = name, concept = name, type = "choice", headings = name, column = false,
                values = option.values, title = texts(name .. "_option"), is_rare = option.is_rare, is_shared = true,
                known = {} }
            fields[#fields + 1] = fields[name]
        end
    end
end

--- Completes the declarations with what the vocabulary knows. The result also has each field by its name.
---@param declared TableField[]
---@return table
function M.resolve(declared)
    local fields = {}
    for i, given in ipairs(declared) do
        local name = given[1]
        if type(name) ~= "string" or not name:find "^%l[%l%d_]*$" or fields[name] or name == "line" then
            error(("field %d needs a name of its own in lower case, other than `line`"):format(i), 0)
        end
        local field, concept = { known = {} }, given.like or name
        local known = vocabulary.FIELDS[concept] or {}
        if given[2] and given[2] ~= known[1] then known = {} end
        for _, source in ipairs { known, given } do
            for key, value in pairs(source) do field[key] = value end
        end
        field.name, field.concept, field.type = name, concept, given[2] or known[1] or "text"
        field.headings = table.concat({ name, given.headings or "", known.headings or "" }, ",")
        if field.watch == nil then field.watch = field.type == "date" end
        if not READERS[field.type] or field.type == "choice" and not field.values then
            error(("the field `%s` has an unknown type, or is a choice without values"):format(name), 0)
        end
        fields[i], fields[name] = field, field
    end
    add_options(fields)
    return fields
end

return M
