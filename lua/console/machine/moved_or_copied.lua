--- Asks whether a data directory was moved or copied, where no off-site store can tell. It runs in the client, while
--- the node is stopped. features/backups/node/standing.lua reads and writes the same two files.
local native = require "console.native"
local program = require "console.program"

local M = {}

local QUESTION = [[
This data last ran on another machine, or in another folder.
  moved    The original is gone for good, and this node takes its place.
  copied   The original may run. This node sends no mail, payment or webhook until `usher promote`.]]

local function saved_number(directory, name)
    return program.integer((program.try(native.read_text, directory .. "/" .. name) or ""):match "^%d*")
end

local function save_number(directory, name, number)
    native.adopt_owner(directory)
    os.remove(directory .. "/" .. name)
    require("console.files").create(directory, name, ("%d\n"):format(number))
end

--- Makes the directory's node a copy until it is promoted.
---@param directory string
function M.mark_as_copy(directory)
    if not native.file_kind(directory .. "/identity") then
        program.fail("NOTFOUND", ("--copy needs a node's data, but %s has none"):format(directory))
    end
    save_number(directory, "copy", os.time() * 1000)
end

--- Asks at a terminal if the data last ran elsewhere, and records the answer. Without a terminal, it counts as moved.
---@param directory string
function M.ask(directory)
    local last, here = saved_number(directory, "machine"), native.machine_id(directory)
    local is_known = saved_number(directory, "copy") or saved_number(directory, "last-offsite")
    if not last or last == here or is_known or not program.can_ask(io.stdout) then return end
    program.say(QUESTION)
    local answer
    repeat
        io.stdout:write "Type moved or copied: "
        io.stdout:flush()
        answer = (io.stdin:read "l" or program.fail("CANCELED", "canceled; nothing was changed")):lower():match "%S+"
    until answer == "moved" or answer == "copied"
    if answer == "copied" then M.mark_as_copy(directory) end
    save_number(directory, "machine", here)
end

return M
