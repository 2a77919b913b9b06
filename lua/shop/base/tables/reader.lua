--- Implements `read` of usher/tables.lua. It passes over the file once, and keeps only the cells that it uses.
---
--- Usher's own kinds may also have these members:
--- - `parse(parts, reading)` reads other formats than tables. It returns the rows, the format's name and the names of
---   the parts that it left out, or nothing.
--- - `finish(rows, layout, fields, reading)` changes the rows of a table before they are shown.
--- - `as_one_cell(line)` returns the value of a line that is one cell in spite of its separators.
--- - `raw` is for a list in which only figures matter. It gives each row its `cells`, marks one with surplus cells as
---   `is_shifted`, leaves out one without a digit, and takes any likely code page.
--- - `lax` asks only about unused columns that look like a field. It is for commands whose files must keep working.
--- - `gives_all(row)` returns whether a row gives tickets away, so that any sign of another meaning needs a question.
--- - `about_unused` is a note for the person who sets columns aside.
--- - `rows_max` limits the number of rows.
--- A field may have `unless`, the name of a field that replaces it, `any`, which takes the first of several columns,
--- `usual`, the meaning of a column's only value, `derived`, if only `finish` sets it, `scheduled`, for a date that
--- has no seconds, `partial`, if other columns beside its own may restrict a row, and `needs_whole`, a value that
--- must not be set for one of several lists in a file. A status may have `foreign`, the words with which a cell in any
--- column says that its row is not about tickets. An amount with `is_rate(row)` may be a percentage, such as "25%", and
--- that function tells whether the row makes it one. A derived field may have `sources`, the headings of the columns
--- that `finish` makes it from, which therefore count as used.
local calculations = require "base.tables.calculations"
local collection = require "base.tables.collection"
local conversion = require "base.tables.conversion"
local dates = require "base.cells.dates"
local fields_of = require "base.tables.fields"
local groups = require "base.tables.groups"
local headings = require "base.tables.headings"
local labels = require "base.labels"
local layouts = require "base.tables.layout"
local lists = require "base.tables.lists"
local overruled = require "base.tables.overruled"
local questions = require "base.tables.questions"
local record = require "base.tables.record"
local refusals = require "base.tables.refusals"
local reject = require("base.errors").reject
local report = require "base.cells.report"
local row_kinds = require "base.tables.row_kinds"
local sections = require "base.tables.sections"
local source = require "base.tables.source"
local structure = require "base.tables.structure"
local texts = require "base.tables.texts"

local M = {}

local SHOWN_ROWS = 5
local FEW_VALUES = 8
local quote = report.quote
local SHOWN_CELLS = record.SHOWN_CELLS
local ask, leave_out, meanings_of = record.ask, record.leave_out, record.meanings_of
local shortened = record.shortened

local function check_choices(fields, choices)
    dates.check_order(choices.date_order)
    if choices.decimal and choices.decimal ~= "point" and choices.decimal ~= "comma" then
        reject("BADARG", "the decimal mark must be point or comma")
    end
    local names = {}
    for i, field in ipairs(fields) do names[i] = field.name end
    for _, group in ipairs { "columns", "values", "set" } do
        for name in pairs(choices[group] or {}) do
            local own, operation = tostring(name):match "^([^:]*):(.*)$"
            local field = type(name) == "string" and fields[group ~= "values" and own or name]
            if not field then
                reject("BADARG", "there is no field " .. quote(tostring(name)),
                    "use one of " .. table.concat(names, ", "))
            elseif operation and not (group == "set" and groups.parse(field, operation)) then
                calculations.check(field, operation, group == "set")
            end
        end
    end
end

--- Returns the field of a column, or the derived field that it is a source of.
local function field_of(column, fields)
    if column.field or column.is_ignored then return column.field end
    for _, field in ipairs(fields) do
        if field.sources and headings.ranks[field.sources][column.heading.key] then return field end
    end
end

local function describe_columns(reading, layout, fields, rows)
    for i, column in ipairs(layout.columns) do
        local examples, samples, seen, field = {}, {}, {}, field_of(column, fields)
        local filled = not field and column.filled or nil
        -- Of an unused column with few values, a rare one may be what matters.
        local most = not column.field and #column.values <= FEW_VALUES and FEW_VALUES + 1 or SHOWN_CELLS
        for _, cells in ipairs { column.values, column.cells, { column.ended_cell } } do
            for _, cell in ipairs(cells) do
                if not seen[cell] and #examples < most then
                    seen[cell], examples[#examples + 1] = true, shortened(cell)
                    samples[#samples + 1] = filled and (column.origins[cell] or { cell = shortened(cell) })
                end
            end
        end
        if filled then table.move(column.blanks, 1, math.min(#column.blanks, #rows - filled), #samples + 1, samples) end
        if column.overruled then
            filled, samples = column.overruled.count, table.move(column.overruled, 1, #column.overruled, 1, {})
        end
        reading.columns[i] = { column = i, heading = shortened(column.text), field = field and field.name,
            examples = examples, ignored = not column.calculation and column.is_ignored or nil,
            guessed = column.is_guessed, calculation = column.calculation, overruled = column.overruled and true,
            word = layouts.lasting_word(column), filled = filled, blank = filled and #rows - filled,
            samples = filled and samples }
    end
end

local function read_table(reading, parts, fields, choices, kind, set, is_strict)
    local layout = lists.choose_part(reading, parts, fields, choices, kind)
    local part, translations = layout.part, {}
    reading.format, reading.sheet, reading.encoding = part.text and "CSV" or "workbook", part.name, part.encoding
    reading.separator, reading.header = part.text and layout.separator, layout.header and layout.header.number or 0
    if not kind.raw then layouts.widen(layout) end
    layouts.assign(layout, fields, choices, function(...) questions.ask_for_column(reading, layout, ...) end, kind.lax)
    local steps = calculations.plan(reading, layout, fields, choices)
    groups.assign(reading, layout, fields, choices)
    questions.ask_about_file(reading, layout, choices, kind, is_strict)
    for name, meanings in pairs(choices.values or {}) do
        translations[name] = {}
        for cell, text in pairs(meanings) do
            translations[name][fields_of.key(cell)] = fields[name].values and text ~= ""
                and conversion.chosen_value(fields[name], text, {}) or text
        end
    end
    -- For a program, a row that refers to another is an add-on. It may also replace that row, so a person decides.
    for _, column in ipairs(not is_strict and fields.status and fields.status.columns or {}) do
        if column.is_chosen then row_kinds.referring(layout, fields, { column }) end
    end
    local rows = collection.collect(reading, layout, kind, translations, fields)
    collection.drop_footer(reading, rows, layout, fields)
    conversion.apply_overrides(rows, fields, set)
    local how = conversion.conventions_of(rows, fields, choices)
    local needless = conversion.needless_values(rows, fields, set)
    local currency = questions.stated_currency(reading, layout, fields, set, kind)
    local defaults = setmetatable({ currency = currency }, { __index = set })
    how.is_lax, how.is_cents = kind.lax, set.amounts == "cents"
    for _, field in ipairs(fields) do conversion.convert(reading, rows, fields, field, how, defaults[field.name]) end
    reading.notes[#reading.notes + 1] = how.period and { message = texts("period", { cell = quote(how.period) }) }
    for _, field in ipairs(fields) do
        if (field.names or field.is_zone) and field.columns[1] then
            conversion.list_names(reading, rows, field, translations[field.name])
        end
    end
    groups.list(reading, layout, #rows)
    calculations.apply(reading, steps, rows, fields, how)
    overruled.check(reading, rows, fields)
    structure.settle(rows, fields, set, questions.findings_of(reading, fields))
    for _, field in ipairs(needless) do questions.ask_if_contradicted(reading, rows, field, set[field.name]) end
    if how.ambiguous then
        local field, cell = how.ambiguous.field, how.ambiguous.cell
        local message, hint = quote(cell) .. " can be read in several ways", "use --date-order dmy, mdy or ymd"
        if field.lenient then
            table.insert(reading.notes, { field = field.name, message = texts("as_written", { cell = quote(cell) }) })
        else
            ask(reading, { about = "date_order", field = field.name, cell = cell, message = message, hint = hint })
        end
    end
    reading.date_order, reading.decimal = how.date_order, how.decimal
    layout.is_signed = conversion.is_signed(rows, fields)
    if not is_strict then questions.ask_about_unused(reading, layout, fields, set, kind) end
    questions.ask_about_price(reading, layout, fields, rows)
    if not kind.lax then questions.ask_about_contents(reading, layout, fields, rows, kind) end
    describe_columns(reading, layout, fields, rows)
    if kind.finish then kind.finish(rows, layout, fields, reading) end
    return rows
end

--- Describes the fields of a kind, as the response of `import` has them.
---@param kind Importer|{ fields: TableField[] }
---@return table[]
function M.describe(kind)
    local described = {}
    for i, field in ipairs(fields_of.resolve(kind.fields)) do
        described[i] = { name = field.name, type = field.type, title = field.title, like = field.like,
            required = field.required, option = field.column == false or nil, derived = field.derived,
            meanings = field.values and meanings_of(field), rare = field.is_rare,
            operations = calculations.operations(field) }
    end
    return described
end

---@param file string
---@param kind table
---@param choices TableChoices
---@param options? table<string, ImportOption[]> What the function `options` of the kind has returned.
---@param is_strict? boolean Whether the caller asks about each unused column, so that Usher need not guess.
---@return table reading
---@return table[]? rows
---@return table set
function M.read(file, kind, choices, options, is_strict)
    local fields, set = fields_of.resolve(kind.fields), {}
    check_choices(fields, choices)
    for _, field in ipairs(fields) do
        for _, option in ipairs((options or {})[field.name] or {}) do
            field.known[option.value], field.known[option.title or option.value] = true, true
        end
    end
    for name, text in pairs(choices.set or {}) do
        set[name] = fields[name] and conversion.chosen_value(fields[name], text,
            { date_order = choices.date_order, decimal = choices.decimal })
        local needs_whole = fields[name] and set[name] == fields[name].needs_whole
        if needs_whole and (choices.sheet or choices.header)
            and lists.has_several_lists(file, fields, choices, kind) then
            refusals.raise("BADARG", "partial", { choice = name .. "=" .. text })
        end
    end
    local reading = { sheets = {}, columns = {}, values = {}, first_rows = {}, left_out = {}, left_out_count = 0,
        groups = {}, notes = {}, questions = {}, problems = {}, problem_count = 0 }
    local parts, others = source.open(file, { encoding = choices.encoding, sheet = sections.sheet_of(choices.sheet) })
    local rows, format, unread
    if kind.parse then rows, format, unread = kind.parse(parts, reading) end
    for _, list in ipairs { others, unread or {} } do
        for _, name in ipairs(list) do leave_out(reading, "sheet", nil, name) end
    end
    reading.format = format
    rows = rows or read_table(reading, parts, fields, choices, kind, set, is_strict)
    reading.rows = #rows
    for i = 1, math.min(#rows, SHOWN_ROWS) do
        reading.first_rows[i] = { line = rows[i].line }
        for _, field in ipairs(fields) do
            local value = rows[i][field.name]
            if value or field.type == "flag" then
                reading.first_rows[i][field.name] = type(value) == "string" and shortened(value) or value
            end
        end
    end
    questions.review_doubts(reading, fields, set, is_strict)
    table.sort(reading.problems, function(a, b) return a.line < b.line end)
    return reading, not reading.questions[1] and not reading.problems[1] and rows or nil, set
end

--- Raises BADARG with a reading's first question or problem.
---@param reading table
---@param advice? string Replaces the hint of a question, for a command that lacks the options.
function M.refuse(reading, advice)
    local question, problem = reading.questions[1], reading.problems[1]
    local more = not advice and #reading.questions + (reading.problem_count or 0) - 1 or 0
    local rest = more > 0 and ("the preview, without --write, lists %d more to settle"):format(more) or nil
    if question then reject("BADARG", question.message, advice or question.hint .. (rest and "; " .. rest or "")) end
    reject("BADARG", (problem.line and ("line %d: "):format(problem.line) or "") .. labels.english(problem.message),
        rest)
end

return M
