--- Takes the client's options for the output out of a cluster's command. Its own option --columns stays.
local command_line = require "base.command_line"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

local SAMPLE_ROWS = "100"

local function names_of(item)
    local names = {}
    for name in item.text:gmatch "[^,%s]+" do names[#names + 1] = name end
    if not names[1] or item.text:find "^%-" then
        program.fail("BADARG", "--columns needs the names of columns", "write them as in event,title, or write all")
    end
    return names
end

--- Returns the parts that do not stand for the option, and the names that it has, if it is there.
local function without(definition, words, parts)
    local is_dropped, kept, names = {}, {}, nil
    for _, item in ipairs(request_words.read(definition, words).items) do
        if item.argument == request_words.COLUMNS then
            is_dropped[item.from], is_dropped[item.position] = true, true
            names = program.join(names or {}, names_of(item))
        end
    end
    for i, part in ipairs(parts) do kept[#kept + 1] = not is_dropped[i] and part or nil end
    return kept, names
end

---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return string[] words, string[]? names
function M.from_words(definition, words) return without(definition, words, words) end

--- The other words stay as they were typed.
---@param definition table
---@param line string
---@return string line, string[]? names
function M.from_line(definition, line)
    local parts, words, _, starts = {}, command_line.split(line)
    for i, from in ipairs(starts) do parts[i] = line:sub(from, (starts[i + 1] or 0) - 1) end
    local kept, names = without(definition, words, parts)
    return names and table.concat(kept) or line, names
end

--- Takes `-w FORMAT` out of a console line, unless the command accepts these words as arguments.
---@param definition table
---@param line string
---@return string line, string? format
function M.format_of_line(definition, line)
    local words, _, starts = command_line.split(line)
    for _, item in ipairs(request_words.read(definition, words).items) do
        local at = item.position
        if not (item.argument or item.option) and words[at - 1] == "-w" then
            return line:sub(1, starts[at - 1] - 1) .. line:sub(starts[at + 1] or #line + 1), item.text
        end
    end
    return line
end

--- Returns the fields and attributes in a short page of a list, if the command can read one.
local function sampled_names(definition, connection)
    if not (definition.read and request_words.arguments_of(definition)["--limit"]) then return {} end
    local named_columns = require "console.output.named_columns"
    local json = program.try(connection.call, connection, { definition.name, "--limit", SAMPLE_ROWS, "--local" })
    local rows = json and named_columns.rows_of({ command = definition.name }, require("base.host").json.decode(json))
    return rows and named_columns.available(rows) or {}
end

--- Returns what Tab offers for the option or its value, or nil if the word is neither.
---@param definition table
---@param matched MatchedLine The words before it.
---@param word string
---@param connection Connection
---@return table[]?
function M.candidates(definition, matched, word, connection)
    local main = require("base.console_declarations").command(definition.name).columns
    if matched.open ~= request_words.COLUMNS then
        return main and word:find "^%-%-" and { { text = "--columns", help = request_words.COLUMNS.help } } or nil
    end
    local earlier, items = word:match "^.*," or "", { { text = "all" } }
    local names = main and main .. " " .. table.concat(sampled_names(definition, connection), " ") or ""
    for name in names:gmatch "%S+" do items[#items + 1] = { text = earlier .. name, open = true } end
    return items
end

return M
