--- Formats a logged request as a command line.

--- Truncates a long argument to 80 bytes without splitting a UTF-8 character.
local function shorten(word)
    if #word <= 80 then return word end
    local to = 80 - #"..."
    -- Step back while the next byte is a UTF-8 continuation byte (10xxxxxx).
    while to > 0 and word:byte(to + 1) & 0xC0 == 0x80 do to = to - 1 end
    return word:sub(1, to) .. "..."
end

--- Formats an argument for display: in quotes if it is empty or has spaces, and otherwise shortened.
local function quoted(word)
    if word:find("%s") or word == "" then return "'" .. word .. "'" end
    return shorten(word)
end

---@param command string
---@param arguments string[] They must be masked already.
---@return string
return function(command, arguments)
    local words = { command }
    for _, word in ipairs(arguments) do words[#words + 1] = quoted(word) end
    return table.concat(words, " ")
end
