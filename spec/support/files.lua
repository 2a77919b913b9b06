--- Reads and writes whole files.
local M = {}

---@return string
function M.read(path)
    local file = assert(io.open(path, "rb"))
    local text = file:read("a")
    file:close()
    return text
end

--- Writes a file. The specs' folders are relative to the source tree, but a profile's paths start at its own folder, so
--- a profile gets their full paths.
function M.write(path, text)
    if path:find "%.lua$" and text:find "%f[%w_]nodes = " then
        local root = require("luv").cwd()
        text = text:gsub("([\"'])(build/tmp/)", function(quote, folder) return quote .. root .. "/" .. folder end)
    end
    local file = assert(io.open(path, "wb"))
    file:write(text)
    file:close()
end

return M
