--- The quoting of CSV cells (RFC 4180), which all readers and writers of CSV share.
local M = {}

--- Reads the quoted CSV cell whose opening quote is at position `at`. Returns its contents and the position after it.
---@param text string
---@param at integer
---@return string? contents The text without its quotes, or nil if the quote is not closed.
---@return integer after The position after the closing quote.
function M.read_quoted(text, at)
    local parts = {}
    repeat
        local quote = text:find('"', at + 1, true)
        if not quote then return nil, #text + 1 end
        parts[#parts + 1] = text:sub(at + 1, quote - 1)
        at = quote + 1
    until text:sub(at, at) ~= '"' -- A doubled quote stands for one quote character and does not end the text.
    return table.concat(parts, '"'), at
end

--- Puts text in quotes, and doubles the quotes inside it.
---@param text string
---@return string
function M.quote(text) return '"' .. text:gsub('"', '""') .. '"' end

--- Removes the leading apostrophe that prevents a spreadsheet from evaluating a cell as a formula.
---@param cell string
---@return string
function M.unprotect(cell) return cell:match "^'(['%s]*[=+@-].*)" or cell end

return M
