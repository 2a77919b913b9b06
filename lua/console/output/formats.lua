--- The output formats that `-w` and `set output` select. render.lua writes responses in them, and live_output.lua
--- streams.
local M = { NAMES = { "table", "json", "lua", "csv" } }

--- The names, for a sentence.
M.IN_WORDS = table.concat(M.NAMES, ", ", 1, #M.NAMES - 1) .. " or " .. M.NAMES[#M.NAMES]

return M
