--- Where the cursor can go in a text. A position is the number of bytes before the cursor, and never splits a character
--- or separates it from its combining marks.
local codecs = require "base.codecs"
local indentation = require "console.editor.indentation"
local text_width = require "console.output.text_width"

---@type table<string, fun(text: string, at: integer): integer>
local M = {}

local function is_mark(text, at)
    return text:find("^[\128-\255]", at + 1) and codecs.columns(utf8.codepoint(text, at + 1)) == 0
end

local function back_over(text, at, class)
    while at > 0 and text:find(class, at) do at = at - 1 end
    return at
end

function M.left(text, at)
    while at > 0 do
        at = utf8.offset(text, 0, at) - 1
        if not is_mark(text, at) then break end
    end
    return at
end

function M.right(text, at)
    while at < #text do
        at = utf8.offset(text, 2, at + 1) - 1
        if not is_mark(text, at) then break end
    end
    return at
end

function M.word_left(text, at) return back_over(text, back_over(text, at, "^[^%w_\128-\255]"), "^[%w_\128-\255]") end
function M.word_right(text, at) return text:match("^[^%w_\128-\255]*[%w_\128-\255]*()", at + 1) - 1 end
function M.argument_left(text, at) return back_over(text, back_over(text, at, "^%s"), "^%S") end
function M.line_start(text, at) return back_over(text, at, "^[^\n]") end
function M.line_end(text, at) return text:match("^[^\n]*()", at + 1) - 1 end

local function column_of(text, at)
    return text_width.of((text:sub(M.line_start(text, at) + 1, at):gsub("\t", indentation.STEP)))
end

local function in_column(text, at, column)
    local last = M.line_end(text, at)
    while at < last do
        local following = M.right(text, at)
        column = column - text_width.of((text:sub(at + 1, following):gsub("\t", indentation.STEP)))
        if column < 0 then break end
        at = following
    end
    return at
end

function M.up(text, at)
    local start = M.line_start(text, at)
    return start == 0 and at or in_column(text, M.line_start(text, start - 1), column_of(text, at))
end

function M.down(text, at)
    local last = M.line_end(text, at)
    return last == #text and at or in_column(text, last + 1, column_of(text, at))
end

return M
