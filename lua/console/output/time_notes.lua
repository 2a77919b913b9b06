--- Prints the node's notes on the times in a command, such as the time zone in which it has read them.
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"

-- The errors that a misread time can cause.
local TIME_MATTERS = { BADARG = true, DENIED = true, CONFLICT = true }

local function names_day(line)
    for word in line:gmatch "%l+" do
        if require("base.days").is_day(word) then return true end
    end
    return false
end

---@param printer Printer
---@param connection Connection
---@param words string[] The command and its arguments.
---@param problem? Problem The command's error.
return function(printer, connection, words, problem)
    local has_reader = printer.format == "table" or native.is_terminal(io.stderr)
    if not has_reader or problem and not TIME_MATTERS[problem.code] then return end
    local line = table.concat(words, " ")
    local has_time = line:find "%d%d%d%d%-%d%d%-%d%d" or problem and names_day(line)
    if not has_time or not utf8.len(line) then return end
    local notes = program.try(connection.stream, connection, { "usher:explain-times", host.json.encode(words) }, {})
    for _, note in ipairs(notes and host.json.decode(notes) or {}) do program.note("note: " .. note) end
end
