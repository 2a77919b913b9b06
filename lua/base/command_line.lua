--- Splits command lines into words as a shell would. A JSON list or object is one word, even if it contains spaces.
local M = {}

--- Returns the last position of the JSON value that starts at `at`, or nil if it is not closed.
local function json_end(line, at)
    local depth, quoted, i = 0, false, at
    while i <= #line do
        local c = line:sub(i, i)
        if quoted and c == "\\" then
            i = i + 1
        elseif c == '"' then
            quoted = not quoted
        elseif not quoted and (c == "{" or c == "[") then
            depth = depth + 1
        elseif not quoted and (c == "}" or c == "]") then
            depth = depth - 1
            if depth == 0 then return i end
        end
        i = line:find('[%[%]{}"\\]', i + 1) or #line + 1
    end
end

--- Reads the word that starts at `at`. A backslash escapes the next character, except in single quotes.
---@param line string
---@param at integer
---@param literal? boolean Treats backslashes, and quotes inside a word, as ordinary characters.
---@return string word Without its quotes and escapes.
---@return integer after The position after the word.
---@return boolean closed Whether its quotes and brackets are closed.
function M.word_at(line, at, literal)
    if line:find("^[%[{]", at) then
        local stop = json_end(line, at)
        return line:sub(at, stop), (stop or #line) + 1, stop ~= nil
    end
    local parts, quote, start = {}, nil, at
    while at <= #line do
        local c = line:sub(at, at)
        if c == "\\" and not literal and quote ~= "'" and at < #line then
            at = at + 1
            parts[#parts + 1] = line:sub(at, at)
        elseif c == quote then
            if literal then return table.concat(parts), at + 1, true end
            quote = nil
        elseif not quote and (c == "'" or c == '"') and (at == start or not literal) then
            quote = c
        elseif not quote and c:find "%s" then
            break
        else -- Take all ordinary characters at once, because a word may have megabytes.
            local stop = (line:find(quote and "[\\" .. quote .. "]" or "[\\'\"%s]", at + 1) or #line + 1) - 1
            parts[#parts + 1], at = line:sub(at, stop), stop
        end
        at = at + 1
    end
    return table.concat(parts), at, quote == nil
end

--- Splits a line into words.
---@param line string
---@param literal? boolean As for `word_at`.
---@return string[] words
---@return boolean closed False if the last word has an unclosed quote or bracket.
---@return integer[] starts The position at which each word starts.
function M.split(line, literal)
    local words, closed, starts = {}, true, {}
    local at = line:find "%S"
    while at do
        starts[#starts + 1] = at
        words[#words + 1], at, closed = M.word_at(line, at, literal)
        at = line:find("%S", at)
    end
    return words, closed, starts
end

--- Splits a line that is being typed. The last word is the one at the cursor, and may be empty.
---@param line string
---@return string[] words
---@return integer offset The number of bytes before the last word.
function M.up_to_cursor(line)
    local words, closed, starts = M.split(line)
    local is_in_word = words[1] and (not closed or select(2, M.word_at(line, starts[#words])) > #line)
    if is_in_word then return words, starts[#words] - 1 end
    words[#words + 1] = ""
    return words, #line
end

return M
