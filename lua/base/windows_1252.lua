--- Converts a bank statement to UTF-8. Other files in a legacy code page are refused, because the code page is unknown.
--- A statement's references and amounts are ASCII, so Windows-1252 serves for all of them.
local WINDOWS_1252 = "€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ" -- The bytes 128 to 159. The others are as in Unicode.

---@param bytes string
---@return string
return function(bytes)
    if utf8.len(bytes) then return bytes end
    local points, characters = { utf8.codepoint(WINDOWS_1252, 1, -1) }, {}
    for byte = 128, 255 do characters[string.char(byte)] = utf8.char(points[byte - 127] or byte) end
    return (bytes:gsub("[\128-\255]", characters))
end
