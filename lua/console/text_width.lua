--- Measures text in terminal columns. Most characters are one column wide, East Asian characters and emoji two, and
--- combining marks zero.
local M = {}

-- The Unicode ranges whose characters are not one terminal column wide, in ascending order. Each entry is { first code
-- point, last code point, width }.
local RANGES = {
    { 0x300, 0x36F, 0 }, { 0x483, 0x489, 0 }, { 0x591, 0x5BD, 0 }, { 0x610, 0x61A, 0 }, { 0x64B, 0x65F, 0 },
    { 0x900, 0x902, 0 }, { 0x1100, 0x115F, 2 }, { 0x1AB0, 0x1AFF, 0 }, { 0x1DC0, 0x1DFF, 0 },
    { 0x200B, 0x200F, 0 }, { 0x20D0, 0x20FF, 0 }, { 0x231A, 0x231B, 2 }, { 0x23E9, 0x23EC, 2 },
    { 0x2E80, 0x303E, 2 }, { 0x3041, 0x33FF, 2 }, { 0x3400, 0x4DBF, 2 }, { 0x4E00, 0x9FFF, 2 },
    { 0xA000, 0xA4CF, 2 }, { 0xAC00, 0xD7A3, 2 }, { 0xF900, 0xFAFF, 2 }, { 0xFE00, 0xFE0F, 0 },
    { 0xFE20, 0xFE2F, 0 }, { 0xFE30, 0xFE6F, 2 }, { 0xFF00, 0xFF60, 2 }, { 0xFFE0, 0xFFE6, 2 },
    { 0x1F300, 0x1F64F, 2 }, { 0x1F680, 0x1F6FF, 2 }, { 0x1F900, 0x1F9FF, 2 }, { 0x20000, 0x3FFFD, 2 },
}

--- Returns the width of a Unicode code point in terminal columns.
local function columns(code)
    if code < 0x300 then return 1 end -- RANGES has no code point below 0x300.
    local low, high = 1, #RANGES
    while low <= high do
        local mid = (low + high) // 2
        local range = RANGES[mid]
        local first, last, width = range[1], range[2], range[3]
        if code < first then
            high = mid - 1
        elseif code > last then
            low = mid + 1
        else
            return width
        end
    end
    return 1
end

--- Returns the width of text that has no control characters. If it is not valid UTF-8, each byte counts as one column.
---@param text string
---@return integer
function M.of(text)
    if not text:find("[\128-\255]") then return #text end
    if not utf8.len(text) then return #text end
    local n = 0
    for _, code in utf8.codes(text) do n = n + columns(code) end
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
        n = n + columns(code)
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

--- Wraps text at spaces into lines of at most `width` columns. A longer word is split.
---@return string[] lines
function M.wrap(text, width)
    local lines, line = {}, ""
    for word in text:gmatch("%S+") do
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
