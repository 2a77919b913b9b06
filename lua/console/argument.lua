--- Reads a word of a command, which may name a file.
local declared = require "base.console_declarations"
local native = require "console.native"

---@param command string The command's name.
---@param word string
---@return string
return function(command, word)
    local form = declared.command((command:lower():gsub("^usher:", ""))).files
    local bytes = native.read_argument(word, form ~= nil)
    local is_archive = bytes:find "^PK\3\4"
    if not form or not is_archive and utf8.len(bytes) then return bytes end
    if form == "bytes" or is_archive then return "data:;base64," .. require("base.codecs").crypto.base64(bytes) end
    local code_pages = require "base.tables.code_pages"
    return (assert(code_pages.decode(bytes, code_pages.guess(bytes)[1].name)))
end
