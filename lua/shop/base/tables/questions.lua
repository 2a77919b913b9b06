--- Asks a person what the reader cannot tell from a file.
local currencies = require "base.tables.currencies"
local doubts = require "base.tables.doubts"
local fields_of = require "base.tables.fields"
local headings = require "base.tables.headings"
local layouts = require "base.tables.layout"
local record = require "base.tables.record"
local report = require "base.cells.report"
local row_kinds = require "base.tables.row_kinds"
local texts = require "base.tables.texts"

local M = {}

local SPOKEN = { starts = "first day", ends = "last day" }
local quote = report.quote
local ask, meanings_of, shell_word = record.ask, record.meanings_of, record.shell_word
local shortened = record.shortened

--- Returns an unused column that has a field's heading, and what is wrong with its first cell that cannot be read.
local function unreadable_column(layout, field)
    for _, column in ipairs(layout.columns) do
        local is_named = not (column.field or column.is_ignored)
            and headings.match(column.heading, field) == headings.EXACT
        for _, cell in ipairs(is_named and column.cells or {}) do
            local value, problem = fields_of.read(field, cell, {})
            if value == nil and not fields_of.is_empty(field, cell) then
                return column, ("%s %s"):format(quote(cell), texts(problem --[[@as string]]).en)
            end
        end
    end
end

function M.ask_for_column(reading, layout, field, candidates, missing)
    local unreadable, problem = unreadable_column(layout, field)
    if unreadable and not (candidates[1] or missing or field.column == false) then
        return ask(reading, { about = "column", field = field.name, columns = { unreadable.number },
            message = ("the column %s may have the field `%s`, but %s")
                :format(layouts.name(unreadable), field.name, problem),
            hint = ("correct the file, or use --column %s=COLUMN"):format(field.name) })
    end
    local numbers, names, options = {}, {}, {}
    for i, column in ipairs(candidates) do
        numbers[i], names[i] = column.number, layouts.name(column)
        options[i] = ("--column %s=%s"):format(field.name, layouts.word(column))
    end
    if field.concept == "debit" and #candidates == 2 then
        return ask(reading, { about = "column", field = field.name, columns = numbers,
            message = ("the columns %s take turns, as debits and credits do"):format(table.concat(names, " and ")),
            hint = "say which is which with --column debit=COLUMN --column credit=COLUMN" })
    end
    local message = missing and ("there is no column %s for the field `%s`"):format(quote(missing), field.name)
        or names[1] and ("the field `%s` may be in the column %s"):format(field.name, table.concat(names, " or "))
        or (field.column == false and "`%s` needs a value" or "no column has the field `%s`"):format(field.name)
    if not layout.header and field.column ~= false then message = message .. ", and the file has no header row" end
    local lacks_rows = not layout.rows[1] and field.column ~= false
    if lacks_rows then message = "the file has no rows below its header" end
    if not layout.columns[1] then message = "the file is empty" end
    ask(reading, { about = field.column == false and "set" or "column", field = field.name, columns = numbers,
        message = message, hint = field.column == false and ("use --set %s=%s")
            :format(field.name, field.values and table.concat(meanings_of(field), "|") or "VALUE")
            or lacks_rows and "export the list again"
            or options[1] and "use " .. table.concat(options, ", or ")
            or ("use --column %s=COLUMN, or --set %s=VALUE for all rows"):format(field.name, field.name) })
end

--- A value that no row needs was meant for all rows, so it must not differ from their cells.
function M.ask_if_contradicted(reading, rows, field, value)
    local function plain(one) return field.type == "money" and one and tonumber(one:match "^%S+") or one end
    for _, row in ipairs(rows) do
        if row[field.name] ~= nil and plain(row[field.name]) ~= plain(value) then
            local column = field.columns[1]
            local word = layouts.word(column)
            return ask(reading, { about = "column", field = field.name, columns = { column.number },
                message = ("`%s` is set to %s, but line %d has %s in the column %s"):format(field.name,
                    quote(tostring(value)), row.line, quote(tostring(row[field.name])), layouts.name(column)),
                hint = ("use --column %s=%s if the file is right, or --ignore %s"):format(field.name, word, word) })
        end
    end
end

function M.ask_about_file(reading, layout, choices, kind, is_strict)
    local encodings = layout.part.encodings or is_strict and layout.part.possible_encodings
    local start = not choices.header and layouts.doubtful_start(layout)
    if encodings and not kind.raw then
        local readings = {}
        for i, one in ipairs(encodings) do readings[i] = ("%s in %s"):format(quote(one.example), one.name) end
        ask(reading, { about = "encoding", encodings = encodings, hint = "use --encoding NAME, or save it as UTF-8",
            message = "the file is not UTF-8, and may say " .. table.concat(readings, " or ") })
    end
    for _, column in ipairs(layout.columns) do
        if column.is_surplus and not (column.is_chosen or column.is_ignored) then
            ask(reading, { about = "surplus", columns = { column.number }, cell = shortened(column.cells[1]),
                message = ("the rows go on after the header's last column, with %s"):format(quote(column.cells[1])),
                hint = ("use --ignore %d if that is a column of its own, or else put text with a separator in quotes")
                    :format(column.number) })
        end
    end
    if start then
        ask(reading, { about = "header", line = start.number, cell = shortened(start[1]),
            message = ("line %d, %s, may be a heading or data"):format(start.number, quote(start[1])),
            hint = ("use --header %d if it is the heading, or --header 0 if there is none"):format(start.number) })
    end
end

function M.ask_about_unused(reading, layout, fields, set, kind)
    doubts.check(layout, fields, set, kind.lax, function(column, field, cell)
        local word = layouts.word(column)
        ask(reading, { about = "unused", field = field.name, columns = { column.number }, cell = shortened(cell),
            message = ("the column %s is not used, but says %s, which may be the %s")
                :format(layouts.name(column), quote(cell), SPOKEN[field.name] or field.name),
            hint = ("use --column %s=%s, or --ignore %s"):format(field.name, word, word) })
    end)
end

function M.ask_about_price(reading, layout, fields, rows)
    local total = doubts.repeated_total(layout, fields)
    local column = total or doubts.unclear_price(layout, fields, rows)
    if not column then return end
    local word = layouts.word(column)
    if total then
        return ask(reading, { about = "order_total", field = "price", columns = { column.number },
            message = ("the column %s may have an order's total instead of a row's price"):format(layouts.name(column)),
            hint = ("use --column order_total=%s if it does, or else --column price=%s"):format(word, word) })
    end
    ask(reading, { about = "price", field = "price", columns = { column.number },
        message = ("the column %s may have the price of one ticket or of the whole row"):format(layouts.name(column)),
        hint = ("use --column unit_price=%s, or --column price=%s"):format(word, word) })
end

--- Asks what the reading cannot tell from the headings. `rows` have their values.
function M.ask_about_contents(reading, layout, fields, rows, kind)
    local code = doubts.partial_codes(layout, fields)
    if code then
        ask(reading, { about = "partial", field = code.field.name, columns = { code.number },
            cell = shortened(code.cells[1]),
            message = ("the column %s may have only a part of each code, as in %s")
                :format(layouts.name(code), quote(code.cells[1])),
            hint = ("export the whole codes, or use --column %s=%s if these are whole")
                :format(code.field.name, layouts.word(code)) })
    end
    for _, field in ipairs(fields) do
        if field.is_asked then return end -- Its column is still among the unused ones.
    end
    local column, cell, oddity = row_kinds.find(layout, fields, rows, kind.gives_all)
    if not (column and cell) then return end
    for i = #reading.questions, 1, -1 do -- This question says more about the column.
        local other = reading.questions[i]
        if other.about == "unused" and other.columns[1] == column.number then table.remove(reading.questions, i) end
    end
    local word = layouts.word(column)
    ask(reading, { about = "kinds", field = "status", columns = { column.number }, cell = shortened(cell),
        message = ("the rows with %s in the column %s %s"):format(quote(cell), layouts.name(column), oddity),
        hint = ("use --column status=%s to leave them out, or --ignore %s to import them"):format(word, word) })
end

--- Returns the currency that a file states outside its amounts. If it states several, it asks.
function M.stated_currency(reading, layout, fields, set, kind)
    if (fields.currency or {}).type ~= "currency" or set.currency then return nil end
    local found = currencies.stated(layout, fields)
    if found[2] and (kind.raw or not kind.lax) then
        ask(reading, { about = "set", field = "currency", hint = "use --set currency=CODE",
            message = "the file names several currencies: " .. report.list(found) })
    end
    return not found[2] and found[1] or nil
end

local function ask_for_option(reading, field, label)
    ask(reading, { about = "set", field = field.name, message = label.en, label = label,
        hint = ("use --set %s=%s"):format(field.name, table.concat(meanings_of(field), "|")) })
end

---@return TableFindings
function M.findings_of(reading, fields)
    local is_asked = {}
    return {
        ask = function(option, key, values)
            if is_asked[option] then return end
            is_asked[option] = true
            ask_for_option(reading, fields[option], texts(key, values))
        end,
        problem = function(line, key, values) record.note_problem(reading, line, key, values) end,
        note = function(key, values, doubt)
            table.insert(reading.notes, { message = texts(key, values), doubt = doubt })
        end,
    }
end

--- Turns each note with a `doubt` into a question: whether a `column` has its field, what a `cell` of a `field` means,
--- the value of an `option`, or whether the field `loser` or the `winner` counts. A doubt that `is_advice` is no sign
--- that anything wrong would be written, so only a strict reading asks about it.
function M.review_doubts(reading, fields, set, is_strict)
    local notes = {}
    for _, note in ipairs(reading.notes) do
        local doubt, label = note.doubt or {}, note.message
        if doubt.is_advice and not is_strict then doubt = {} end
        if doubt.column then
            local name, word = doubt.column.field.name, layouts.word(doubt.column)
            ask(reading, { about = "column", field = name, columns = { doubt.column.number }, message = label.en,
                label = label,
                hint = ("use --column %s=%s if it has exactly that, or --ignore %s"):format(name, word, word) })
        elseif doubt.loser then
            local name, column = doubt.loser.name, doubt.loser.columns[1]
            ask(reading, { about = "overruled", field = name, columns = { column and column.number }, label = label,
                message = label.en:gsub("^%u", string.lower):gsub("%.$", ""),
                hint = ("use --column %s:instead=%s, or --column %s= or --column %s= to drop one")
                    :format(name, column and layouts.word(column) or "COLUMN", name, doubt.winner.name) })
        elseif doubt.cell then
            ask(reading, { about = "value", field = doubt.field, cell = doubt.cell, message = label.en, label = label,
                hint = "use --value " .. shell_word(("%s:%s=MEANING"):format(doubt.field, doubt.cell)) })
        elseif doubt.option and not set[doubt.option] then
            ask_for_option(reading, fields[doubt.option], note.line and texts("at_line", note) or label)
        else
            notes[#notes + 1], note.doubt = note, nil
        end
    end
    reading.notes = notes
end

return M
