--- Reads the options with which the client sorts and filters a list, and refuses them where they could mislead.
local declared = require "base.console_declarations"
local declared_reads = require "base.declared_reads"
local declared_types = require "console.output.declared_types"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

---@class ListFilter
---@field column string
---@field comparison "="|"!="|"<"|"<="|">"|">="|"~"
---@field value string

---@class ListQuery
---@field definition table The command, as `commands` lists it.
---@field filters ListFilter[]
---@field sort? string A column.
---@field is_descending? boolean
---@field limit? integer
---@field columns string[] Those that the sort and the filters name.

local COLUMN = "[^%s=!<>~,]+"
local COMPARISONS = { ["="] = true, ["!="] = true, ["<"] = true, ["<="] = true, [">"] = true, [">="] = true,
    ["~"] = true }

local function filter_of(text)
    local column, comparison, value = text:match("^%s*(" .. COLUMN .. ")%s*([=!<>~]+)%s*(.-)%s*$")
    if not column then
        program.fail("BADARG", "--filter needs a column, a comparison and a value",
            "write it like --filter 'balance>0', with the quotes, because a shell takes > for a redirection")
    elseif not COMPARISONS[comparison] then
        program.fail("BADARG", ("--filter: `%s` is not a comparison"):format(comparison),
            "use =, !=, <, <=, >, >=, or ~ for a part of a text")
    elseif value == "" and comparison ~= "=" and comparison ~= "!=" then
        program.fail("BADARG", ("--filter: `%s%s` lacks its value"):format(column, comparison))
    end
    return { column = column, comparison = comparison, value = value }
end

local function day_filter(definition, word)
    local column = M.day_column(definition)
    if not column then program.fail("BADARG", ("the rows of `%s` have no time for --day"):format(definition.name)) end
    if not require("base.days").is_day(word) then
        program.fail("BADARG", "--day: this is not a day", "write 2026-05-01, today, tomorrow or yesterday")
    end
    return { column = column, comparison = "=", value = word }
end

local function set_sort(query, text)
    if query.sort then program.fail("BADARG", "--sort is given twice", "sort by one column") end
    local sign, column = text:match("^(%-?)(" .. COLUMN .. ")$")
    if not column or column:find "^%-" then
        program.fail("BADARG", "--sort needs one column",
            "write it like --sort price, or --sort -price for the highest first")
    end
    query.sort, query.is_descending = column, sign == "-"
end

local function only_reads(definition, words)
    if definition.read or definition.read_only then return true end
    return definition.since ~= nil and declared_reads.is_report(definition, words)
end

--- With a write, a filter would seem to narrow what is changed.
local function check_command(definition, words, option)
    if not only_reads(definition, words) then
        local advice = '; a list of your own must be a transaction command with `read = "local"`'
        program.fail("BADARG", ("%s is for lists, and this `%s` may change something"):format(option, definition.name),
            "nothing was run" .. (definition.since and "" or advice))
    elseif not M.is_list(definition) then
        program.fail("BADARG", ("%s is for lists, and `%s` does not show one"):format(option, definition.name))
    elseif definition.since and program.has_option(words, "--follow") then
        program.fail("BADARG", ("%s needs the whole list, which never ends with --follow"):format(option))
    elseif definition.since and program.has_option(words, "--csv") then
        program.fail("BADARG", ("%s cannot change the file of --csv"):format(option), "use -w csv instead")
    end
end

--- Tells whether a command may respond with rows. A user's command declares no type, so its response decides.
---@param definition table
---@return boolean
function M.is_list(definition)
    if definition.response then return declared_types.rows_of(definition.response) ~= nil end
    return not definition.since and not request_words.may_write(definition, {})
end

--- Tells whether a command takes its day as a positional argument, which --day then stands for.
---@param definition table
---@return boolean
function M.takes_day(definition)
    local _, positionals = request_words.arguments_of(definition)
    return definition.since ~= nil and #positionals == 1 and positionals[1].name == "day"
end

--- Returns the column by which the client's --day selects.
---@param definition table
---@return string?
function M.day_column(definition)
    local rows = definition.response and declared_types.rows_of(definition.response)
    return rows and (declared.command(definition.name).day or declared_types.first_time(rows))
end

--- A command that has --limit but no --after keeps it. For `log`, it says which entries the list has.
local function limit_of(definition, words)
    local options = request_words.arguments_of(definition)
    if options["--limit"] and not options["--after"] then return nil end
    local found
    for _, item in ipairs(request_words.read(definition, words, request_words.WITH_VALUE).items) do
        if item.option == "--limit" then
            if found then program.fail("BADARG", "--limit is given twice") end
            found = item
        end
    end
    return found
end

--- Returns the query of a command, and the parts of the line that are meant for the client. Returns nil without one.
---@param definition table
---@param words string[]
---@return ListQuery?, RequestValue[]?
function M.of(definition, words)
    local query, items = { definition = definition, filters = {}, columns = {} }, {}
    for _, item in ipairs(request_words.read(definition, words).items) do
        local option = item.argument
        if option == request_words.DAY and M.takes_day(definition) then option = nil end
        if option == request_words.SORT or option == request_words.FILTER or option == request_words.DAY then
            if not items[1] then check_command(definition, words, item.option) end
            table.insert(items, item)
        end
        if option == request_words.SORT then set_sort(query, item.text) end
        if option == request_words.FILTER then table.insert(query.filters, filter_of(item.text)) end
        if option == request_words.DAY then table.insert(query.filters, day_filter(definition, item.text)) end
    end
    if not items[1] then return nil end
    local limit = limit_of(definition, words)
    if limit then
        query.limit = program.integer(limit.text)
        if (query.limit or 0) < 1 then program.fail("BADARG", "--limit needs a whole number from 1") end
        table.insert(items, limit)
    end
    query.columns[1] = query.sort
    for _, filter in ipairs(query.filters) do table.insert(query.columns, filter.column) end
    return query, items
end

return M
