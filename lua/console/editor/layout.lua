--- Breaks text into the rows that a terminal gives it, and finds the cursor.
local codecs = require "base.codecs"

local RESET = "\27[0m"

---@class ScreenRow
---@field text string It sets and resets its own colors, so that it can be drawn without the others.
---@field width integer
---@field wraps? boolean Whether its line continues in the next row.

---@class ScreenLayout
---@field rows ScreenRow[]
---@field row integer The cursor's row, from 1.
---@field column integer The number of columns before the cursor.

---@param text string Valid UTF-8, whose only control characters are newlines and color codes.
---@param cursor? integer The number of bytes before the cursor, without the color codes.
---@param columns integer
---@return ScreenLayout
return function(text, cursor, columns)
    local layout, parts, used, color = { rows = {}, row = 1, column = 0 }, {}, 0, ""
    local function end_row(wraps)
        parts[#parts + 1] = color ~= "" and RESET or nil
        table.insert(layout.rows, { text = table.concat(parts), width = used, wraps = wraps })
        parts, used = { color }, 0
    end
    local function put(character, has_cursor)
        local width = #character == 1 and 1 or codecs.columns(utf8.codepoint(character))
        if used + width > columns and (character ~= "\n" or has_cursor) then
            end_row(true)
            if character == "\n" then parts[2] = " " end -- A terminal wraps only when it gets a character.
        end
        if has_cursor then layout.row, layout.column = #layout.rows + 1, used end
        if character == "\n" then return end_row(false) end
        parts[#parts + 1], used = character, used + width
    end
    local bytes = 0
    for plain, code in (text .. "\n" .. RESET):gmatch "([^\27]*)(\27[^m]*m)" do
        for character in plain:gmatch(utf8.charpattern) do
            put(character, bytes == cursor)
            bytes = bytes + #character
        end
        parts[#parts + 1], color = code, code ~= RESET and code or ""
    end
    return layout
end
