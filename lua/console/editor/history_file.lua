--- Stores the console's history. Statements are appended one at a time, so several consoles can share the file and a
--- killed console loses nothing. Errors are ignored, because the console works without a history.
---
--- Each line of the file is one statement, with newlines escaped as `\n` and backslashes as `\\`.
local native = require "console.native"
local program = require "console.program"

local M = { LINES = 2000 }

local OWNER_ONLY = tonumber("700", 8)

--- Returns the file's path, or nil if there is no place for it.
---@return string?
function M.find()
    local state, home = os.getenv "XDG_STATE_HOME" or "", os.getenv "HOME" or ""
    if not state:find "^/" then return home:find "^/" and home .. "/.usher_history" or nil end
    native.make_folder(state, OWNER_ONLY)
    native.make_folder(state .. "/usher", OWNER_ONLY)
    return state .. "/usher/history"
end

--- A single write keeps the lines of different consoles from interleaving.
local function append_lines(path, text)
    local file <close> = native.open_private(path)
    return file and file:setvbuf "no" and file:write(text .. "\n")
end

local function unescaped(character) return character == "n" and "\n" or character end

--- Returns the newest statements, oldest first. Once the file has twice as many, the others are deleted.
---@param path string
---@return string[]
function M.load(path)
    local file <close>, lines = io.open(path), {}
    for line in (file and file:read "a" or ""):gmatch "[^\n]+" do lines[#lines + 1] = line end
    local newest = program.from(lines, math.max(#lines - M.LINES, 0) + 1)
    if #lines >= 2 * M.LINES then
        local temporary = path .. "." .. native.random_id()
        if append_lines(temporary, table.concat(newest, "\n")) then os.rename(temporary, path) end
        os.remove(temporary)
    end
    for i, line in ipairs(newest) do newest[i] = line:gsub("\\(.)", unescaped) end
    return newest
end

---@param path string
---@param statement string
function M.append(path, statement)
    append_lines(path, (statement:gsub("[\n\\]", { ["\n"] = "\\n", ["\\"] = "\\\\" })))
end

return M
