--- Takes the client's options for the output out of a cluster's command. An option that the command has itself stays.
local command_line = require "base.command_line"
local list_query = require "console.lists.query"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

local NAMES = { "--columns", "--sort", "--filter", "--day" }
local SAMPLE_ROWS = "100"

local function names_of(item)
    local names = {}
    for name in item.text:gmatch "[^,%s]+" do names[#names + 1] = name end
    if not names[1] or item.text:find "^%-" then
        program.fail("BADARG", "--columns needs the names of columns", "write them as in event,title, or write all")
    end
    return names
end

---@class OutputOptions
---@field columns? string[]
---@field query? ListQuery

--- Returns the parts that do not stand for these options, and what the options say.
local function without(definition, words, parts)
    local kept, options, changed = {}, {}, {}
    local function drop(item) changed[item.from], changed[item.position] = "", "" end
    for _, item in ipairs(request_words.read(definition, words).items) do
        if item.argument == request_words.COLUMNS then
            drop(item)
            options.columns = program.join(options.columns or {}, names_of(item))
        elseif item.argument == request_words.DAY and list_query.takes_day(definition) then
            drop(item)
            changed[item.position] = parts[item.position]:gsub("^%-%-day=", "")
        end
    end
    local query, items = list_query.of(definition, words)
    for _, item in ipairs(items or {}) do drop(item) end
    for i, part in ipairs(parts) do
        if changed[i] ~= "" then table.insert(kept, changed[i] or part) end
    end
    options.query = query
    return kept, options
end

--- Tells whether a word may be one of these options. Only then are they worth a command's definition.
---@param words string[]
---@return boolean
function M.may_have(words)
    for _, name in ipairs(NAMES) do
        if program.has_option(words, name) then return true end
    end
    return false
end

---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return string[] words, OutputOptions options
function M.from_words(definition, words) return without(definition, words, words) end

--- The other words stay as they were typed.
---@param definition table
---@param line string
---@return string line, OutputOptions options
function M.from_line(definition, line)
    local parts, words, _, starts = {}, command_line.split(line)
    for i, from in ipairs(starts) do parts[i] = line:sub(from, (starts[i + 1] or 0) - 1) end
    local kept, options = without(definition, words, parts)
    return table.concat(kept), options
end

--- Takes `-w FORMAT` out of a console line. In a piped line, these words stay if the command can take them as
--- arguments, because released files may rely on that.
---@param definition table
---@param line string
---@param is_typed boolean
---@return string line, string? format
function M.format_of_line(definition, line, is_typed)
    local words, _, starts = command_line.split(line)
    local items = request_words.read(definition, words).items
    local function looks_like_option(item)
        return item and not (item.option or item.is_literal) and line:find("^%-w%s", starts[item.position])
    end
    for i, item in ipairs(items) do
        local at = item.position
        local is_format = not item.argument or is_typed and looks_like_option(items[i - 1])
        if is_format and not item.option and words[at - 1] == "-w" then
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

--- Returns the main columns of a list, its declared fields, and the attributes in a sample.
local function column_names(definition, connection)
    local declared_types = require "console.output.declared_types"
    local names, rows = {}, definition.response and declared_types.rows_of(definition.response)
    for name in (require("base.console_declarations").command(definition.name).columns or ""):gmatch "%S+" do
        table.insert(names, name)
    end
    local fields = rows and require("base.collections").sorted_keys(declared_types.fields_of(rows)) or {}
    return program.join(names, fields, definition.since and sampled_names(definition, connection) or {})
end

local function option_candidates(definition)
    local items, options = {}, request_words.arguments_of(definition)
    for _, name in ipairs(NAMES) do
        local is_ours = options[name] == request_words.arguments_of { args = {} }[name]
        if is_ours and (name ~= "--day" or list_query.day_column(definition)) then
            table.insert(items, { text = name, help = options[name].help })
        end
    end
    return items
end

--- Returns what Tab offers for these options or their values, or nil if the word is neither.
---@param definition table
---@param matched MatchedLine The words before it.
---@param word string
---@param connection Connection
---@return table[]?
function M.candidates(definition, matched, word, connection)
    local open, items, before = matched.open, {}, ""
    if not list_query.is_list(definition) then return nil end
    if open == request_words.COLUMNS then
        before, items[1] = word:match "^.*," or "", { text = "all" }
    elseif open == request_words.SORT then
        before = word:match "^%-?"
    elseif open == request_words.DAY then
        for i, day in ipairs(require("base.days").WORDS) do items[i] = { text = day } end
        return items
    elseif open ~= request_words.FILTER then
        return word:find "^%-%-" and option_candidates(definition) or nil
    end
    for _, name in ipairs(column_names(definition, connection)) do
        table.insert(items, { text = before .. name, open = open ~= request_words.SORT })
    end
    return items
end

return M
