--- Fetches a CSV file in parts, so that neither its size nor the node's pauses depend on the period.
local cluster = require "console.connection.cluster"
local declared = require "base.console_declarations"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"

--- Returns the request for the parts, if the command has `--csv` and declares `csv_parts`.
local function request_for(connection, words)
    local name = declared.command((words[1]:lower():gsub("^usher:", ""))).csv_parts
    if not name or program.has_option(words, "--after") or cluster.defines(connection, words[1]) then return nil end
    local request = { "usher:" .. name }
    for i = 2, #words do request[#request + 1] = words[i] ~= "--csv" and words[i] or nil end
    return #request < #words and request or nil
end

--- Returns the file as a JSON string, or true once it has written the file to a pipe. Returns nil if the command itself
--- must be sent, which reports a mistake in its own words.
---@param printer Printer
---@param connection Connection
---@param words string[]
---@return string|true|nil
return function(printer, connection, words)
    local request = request_for(connection, words)
    local first = request and program.try(connection.call, connection, request)
    if not (request and first) then return nil end
    local part, texts, rows = json.decode(first), {}, -1 -- The headings do not count.
    local is_kept = printer.on_terminal or printer.format == "json" or printer.format == "lua"
    local progress <close> = progress_line.start("rows", part.total)
    while true do
        local text = table.concat(part.lines)
        rows = rows + #part.lines
        if is_kept then
            texts[#texts + 1] = text
        else
            printer.out:write((text:gsub("[^%C\r\n\t]", "?"))) -- As for a whole file, in render.lua.
            native.flush(printer.out)
        end
        if not part.after then return not is_kept or native.json_string(table.concat(texts)) end
        progress:update(rows)
        part = json.decode(connection:call(program.join(request, { "--after", part.after })))
    end
end
