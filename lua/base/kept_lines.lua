--- Continues the output file of a resumed run. The script starts at its first line, so it writes a heading or the lines
--- of replayed work again. Those are left out, as often as the file has them.
local M = {}

---@class KeptLines
---@field counts table<string, integer> How often the file has each line that has not come again.
---@field parts string[] The beginning of the next line.
---@field gap string What must come before the first new line.
local Kept = {}
Kept.__index = Kept

local function end_line(kept, is_new)
    local line, gap = table.concat(kept.parts), kept.gap
    local count = not is_new and kept.counts[line] or 0
    kept.parts = {}
    if count > 0 then kept.counts[line] = count - 1 end
    if count > 0 or line == "" then return "" end
    kept.gap = ""
    return gap .. line
end

--- Takes what the script writes, and returns what to append to the file.
---@param text string
---@param is_new? boolean Whether it is about work that no earlier attempt has done.
---@return string
function Kept:add(text, is_new)
    local lines = {}
    for part in text:gmatch "[^\n]*\n?" do
        self.parts[#self.parts + 1] = part
        if part:sub(-1) == "\n" then lines[#lines + 1] = end_line(self, is_new) end
    end
    return table.concat(lines)
end

--- Returns what to append before the file is closed.
---@return string
function Kept:rest() return end_line(self) end

---@param text string What the file has.
---@return KeptLines
function M.new(text)
    local counts = {}
    for line in text:gmatch "[^\n]*\n?" do counts[line] = (counts[line] or 0) + 1 end
    local is_cut = text ~= "" and text:sub(-1) ~= "\n"
    return setmetatable({ counts = counts, parts = {}, gap = is_cut and "\n" or "" }, Kept)
end

return M
