--- Records what the reader finds in a reading: questions, problems and the rows that it leaves out.
local grid = require "base.tables.grid"
local layouts = require "base.tables.layout"
local report = require "base.cells.report"
local shell_word = require "base.shell_word"
local texts = require "base.tables.texts"

local M = {}

local SHOWN_BYTES = 80
local trim = grid.trim
local quote = report.quote

M.LISTED_MAX, M.SHOWN_CELLS = 20, 3
M.DISTINCT_MAX = 100 -- A column with more values is not a status.

function M.shortened(text)
    return #text > SHOWN_BYTES and text:sub(1, SHOWN_BYTES):gsub("[\192-\255][\128-\191]*$", "") .. "..." or text
end

function M.shell_word(text)
    return shell_word(text) == text and text or shell_word(M.shortened(text))
end

function M.ask(reading, question)
    if #reading.questions < M.LISTED_MAX then table.insert(reading.questions, question) end
end

--- Describes a cell that cannot be read, or without `cell` a row or an empty cell. `key` is one of texts.lua.
function M.problem_text(key, field, cell, how)
    local column = field and (field.columns or {})[1]
    local values = { field = field and field.name, column = column and layouts.name(column) or "?" }
    if not cell then return texts(key, values) end
    values.cell, values.problem = quote(cell), texts(key, { order = how.date_order })
    return texts("cell", values)
end

function M.add_problem(reading, line, key, field, ...)
    reading.problem_count = reading.problem_count + 1
    if #reading.problems < M.LISTED_MAX then
        table.insert(reading.problems,
            { line = line, message = M.problem_text(key, field, ...), field = field and field.name })
    end
end

--- Adds a problem whose text in texts.lua has its own values.
function M.note_problem(reading, line, key, values, field)
    reading.problem_count = reading.problem_count + 1
    if #reading.problems < M.LISTED_MAX then
        table.insert(reading.problems, { line = line, message = texts(key, values), field = field and field.name })
    end
end

function M.leave_out(reading, reason, line, text)
    reading.left_out_count = reading.left_out_count + 1
    if #reading.left_out < M.LISTED_MAX then
        table.insert(reading.left_out, { reason = reason, line = line, text = M.shortened(trim(text)) })
    end
end

function M.meanings_of(field)
    local names = {}
    for i, value in ipairs(field.values or {}) do names[i] = value[1] end
    return names
end

return M
