--- Measures text in terminal columns. Most characters are one column wide, East Asian characters and emoji two, and
--- combining marks zero.
local codecs = require "base.codecs"

local M = {}

--- Returns the width of text that has no control characters. If it is not valid UTF-8, each byte counts as one column.
---@param text string
---@return integer
function M.of(text)
    local characters = utf8.len(text)
    if not characters or characters == #text then return #text end
    local n = 0
    for _, code in utf8.codes(text) do n = n + codecs.columns(code) end
    return n
end

--- Pads the text with spaces to `width` columns.
function M.pad(text, width) return text .. (" "):rep(width - M.of(text)) end

--- Returns the longest prefix of the text that fits in `width` columns.
function M.cut(text, width)
    if M.of(text) <= width then return text end
    if not utf8.len(text) then return text:sub(1, width) end
    local n = 0
    for at, code in utf8.codes(text) do
        n = n + codecs.columns(code)
        if n > width then return text:sub(1, at - 1) end
    end
    return text
end

--- Shortens the text to `width` columns, and puts an ellipsis in place of the removed part. If `tail` is given, that
--- many final characters stay after the ellipsis.
---@param tail? integer useful for similar names, which often differ only at the end
function M.short(text, width, tail)
    if M.of(text) <= width then return text end
    local tail_start = tail and tail > 0 and utf8.len(text) and utf8.offset(text, -tail)
    -- Keep the last `tail` characters only if `tail` is less than half of `width`.
    local kept_tail = tail_start and width > 2 * tail and text:sub(tail_start) or ""
    return M.cut(text, math.max(0, width - 1 - M.of(kept_tail))) .. "\u{2026}" .. kept_tail
end

--- An amount and its currency, such as "12.00 EUR", count as one word if they fit in `width` columns.
local function words_of(text, width)
    local words = {}
    for word in text:gmatch "%S+" do
        local joined = word:find "^%u%u%u%p*$" and (words[#words] or ""):find "%d$" and words[#words] .. " " .. word
        if joined and M.of(joined) <= width then words[#words] = joined else words[#words + 1] = word end
    end
    return words
end

--- Wraps text at spaces into lines of at most `width` columns. A longer word is split.
---@return string[] lines
function M.wrap(text, width)
    local lines, line = {}, ""
    for _, word in ipairs(words_of(text, width)) do
        if line ~= "" and M.of(line) + 1 + M.of(word) > width then
            lines[#lines + 1] = line
            line = ""
        end
        while M.of(word) > width do
            local part = M.cut(word, width)
            if part == "" then break end -- not even one character fits
            lines[#lines + 1] = part
            word = word:sub(#part + 1)
        end
        line = line ~= "" and line .. " " .. word or word
    end
    lines[#lines + 1] = line
    return lines
end

--- Returns the start of a line up to its last column that begins within `limit`, or else its indentation. Columns are
--- separated by two or more spaces.
local function before_last_column(line, limit)
    local left = line:match "^%s*"
    for after in line:gmatch "%f[%s]%s%s+()" do
        if M.of(line:sub(1, after - 1)) > limit then break end
        left = line:sub(1, after - 1)
    end
    return left
end

--- Wraps plain text. In a list with columns, such as `help`, a long line continues under its last column. Other lines
--- continue with a small indent.
---@param text string
---@param columns integer
---@return string
function M.wrap_lines(text, columns)
    if M.of(text) <= columns then return text end
    local lines = {}
    for line in (text .. "\n"):gmatch("(.-)\n") do
        if M.of(line) <= columns then
            lines[#lines + 1] = line
        else
            local left = before_last_column(line, columns // 2)
            -- Without a first column, indent the continuation lines by 4 more spaces. However large the indent is,
            -- leave at least 8 columns for the text.
            local indent = left:find("%S") and M.of(left) or #left + 4
            local rest = line:sub(#left + 1)
            for i, part in ipairs(M.wrap(rest, math.max(8, columns - indent))) do
                lines[#lines + 1] = (i == 1 and left or (" "):rep(indent)) .. part
            end
        end
    end
    return table.concat(lines, "\n")
end

--- Joins `parts` into lines of at most `width` columns, with the string `gap` between the parts of a line. The optional
--- list `widths` gives the width of each part. Without it, the parts are measured.
---@param parts string[] may contain colour codes if `widths` gives the width of each part
function M.flow(parts, gap, width, widths)
    local lines, line, used = {}, "", 0
    for i, part in ipairs(parts) do
        local part_width = widths and widths[i] or M.of(part)
        if used > 0 and used + #gap + part_width > width then
            lines[#lines + 1] = line
            line, used = part, part_width
        else
            line = used > 0 and line .. gap .. part or part
            used = used + (used > 0 and #gap or 0) + part_width
        end
    end
    lines[#lines + 1] = line
    return lines
end

return M
