--- Returns a word of a command line, in quotes if a shell would otherwise interpret it.
---@param word string
---@param is_for_console? boolean Quotes it only if it would not stay one word, so that `FLOOR*2` reads as it is typed.
---@return string
return function(word, is_for_console)
    local is_plain = word:find(is_for_console and "^[^%s'\"\\]+$" or "^[%w\128-\255_.,:/+-][%w\128-\255_.,:/+=@-]*$")
    return is_plain and word or "'" .. word:gsub("'", [['\'']]) .. "'"
end
