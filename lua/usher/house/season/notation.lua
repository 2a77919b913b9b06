--- Writes and reads the moves of a season. A line has a label, a sender and a request: `17 cashier cancel $order12`.
local command_line = require "base.command_line"

local M = {}

--- A request, with names in place of the random IDs. `$order12` is the order that the move with the label 12 has made.
---@class SeasonMove
---@field label integer It also seeds the move's IDs, so that they do not depend on earlier moves.
---@field who string `admin`, `manager`, `cashier`, `door`, `client`, or a guest's ID.
---@field words string[]

local function quoted(word)
    if word:find "^[%w$:=*.,@_/?&+-]+$" then return word end
    local is_json = word:find "^[%[{]" and not word:find "\n" and command_line.word_at(word .. " ", 1) == word
    return is_json and word or '"' .. word:gsub('[\\"]', "\\%0"):gsub("\n", "\\\n") .. '"'
end

---@param moves SeasonMove[]
---@return string
function M.write(moves)
    local lines = {}
    for i, move in ipairs(moves) do
        local words = { move.label, move.who }
        for _, word in ipairs(move.words) do words[#words + 1] = quoted(word) end
        lines[i] = table.concat(words, " ")
    end
    return table.concat(lines, "\n")
end

--- A backslash at the end of a line continues a quoted word. A line that starts with `--` is a comment.
---@param text string
---@return SeasonMove[]
function M.read(text)
    local moves = {}
    for line in text:gsub("\\\n", "\\\0"):gmatch "[^\n]+" do
        local words, is_closed = command_line.split((line:gsub("%z", "\n")))
        if words[1] and not words[1]:find "^%-%-" then
            local label = is_closed and words[3] and math.tointeger(tonumber(words[1]))
            if not label then error("a step needs a number, a sender and a request: " .. line, 0) end
            moves[#moves + 1] = { label = label, who = words[2], words = { table.unpack(words, 3) } }
        end
    end
    return moves
end

--- Splits a request that a part has given as a line. A list of words stays as it is.
---@param request string|string[]
---@return string[]
function M.words(request)
    if type(request) == "table" then return request end
    return (command_line.split(request, true))
end

return M
