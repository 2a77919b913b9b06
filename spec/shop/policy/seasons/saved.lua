--- The seasons that once broke a law. Each is a file in the folder `saved`, named after its law and its last steps.
local files = require "spec.support.files"
local lfs = require "lfs"
local notation = require "usher.house.season.notation"

local M = { FOLDER = "spec/shop/policy/seasons/saved" }

local CLOSING_MOVES = { twin = true, ["wind-up"] = true }
local UNDOES = { ["uncancel-event"] = "cancel-event", ["uncancel-production"] = "cancel-production",
    ["restore-event"] = "remove-event", uncancel = "cancel" }

--- Returns the commands of the moves, without repetitions in a row. An undo stands for what it undoes too.
local function commands_of(moves)
    local commands = {}
    for _, move in ipairs(moves) do
        local command = move.words[1]:lower():gsub("%W", "-")
        if UNDOES[command] == commands[#commands] then table.remove(commands) end
        if not CLOSING_MOVES[command] and command ~= commands[#commands] then commands[#commands + 1] = command end
    end
    return commands
end

--- Returns an unused path such as `FOLDER/comps-move-after-add-seats-and-pay.txt`.
---@param folder string
---@param law string
---@param moves SeasonMove[]
---@return string
function M.new_path(folder, law, moves)
    local commands = commands_of(moves)
    local stem = ("%s/%s-%s"):format(folder, law, table.remove(commands) or "start")
    if commands[1] then stem = stem .. "-after-" .. table.concat(commands, "-and-", math.max(1, #commands - 1)) end
    local path, number = stem .. ".txt", 1
    while lfs.attributes(path) do
        number = number + 1
        path = ("%s-%d.txt"):format(stem, number)
    end
    return path
end

---@param name string The name of a file in the folder.
---@return SeasonMove[]
function M.read(name) return notation.read(files.read(M.FOLDER .. "/" .. name)) end

return M
