--- Reads a word of a command, which may name a file.
local native = require "console.native"

---@param command string The command's name.
---@param word string
---@return string
return function(command, word)
    if command:lower():gsub("^usher:", "") ~= "import-statement" then return native.read_argument(word) end
    return require "base.windows_1252"(native.read_argument(word, true))
end
