--- Returns a word of a shell command, in quotes if the shell would otherwise interpret it.
---@param word string
---@return string
return function(word) return word:find "^[%w_.,:/-]+$" and word or "'" .. word:gsub("'", [['\'']]) .. "'" end
