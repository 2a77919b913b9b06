--- Recognizes the console's lines that need this machine's files, such as `policy deploy PATH`.
local command_line = require "base.command_line"
local home_folder = require "console.prompt.home_folder"
local native = require "console.native"
local program = require "console.program"
local subcommands = require "console.subcommands"

local M = {}

--- Splits a line whose words may be paths. A path with spaces is in quotes, or has the backslashes that Tab inserts.
--- Other quotes and backslashes are ordinary characters, because SQL and file names have them.
---@param line string
---@return string[] words
---@return boolean closed False if the last word has an unclosed quote.
---@return string[] typed Each word with its quotes and backslashes.
function M.split(line)
    local words, closed, typed = {}, true, {}
    local at = line:find "%S"
    while at do
        local has_escape = line:find("^[^%s'\"]*\\[ '\"]", at)
        local word, after
        word, after, closed = command_line.word_at(line, at, not has_escape)
        if line:find("^[%[{]", at) and (not closed or line:find("^%S", after)) then -- A pattern, and not JSON.
            closed, word, after = true, line:match("^(%S+)()", at)
        end
        words[#words + 1] = home_folder.expand(word)
        typed[#words] = line:sub(at, after - 1)
        at = line:find("%S", after)
    end
    return words, closed, typed
end

--- Quotes may also enclose a source, as in `policy diff "return policy {}"`.
local function is_source(word)
    return not native.file_kind(word) and (word:find "[{\n]" or word:find "^%s*return%s" or load(word, "", "t"))
end

--- Returns the subcommand that runs a line, and the line's words. Returns nil if the line is for the node.
---@param line string
---@return Program?, string[]
function M.subcommand(line)
    local definition = subcommands.find(line:match "^%s*(%S*)")
    if not (definition and definition.in_console) then return nil, {} end
    local words, closed, typed = M.split(line)
    local args = program.from(typed, 2)
    local function is_local()
        local form, _, in_order = subcommands.form_of(definition, args)
        return closed and definition.in_console(in_order, form)
    end
    if is_local() then return definition, words end
    for i = 2, #words do
        if typed[i] ~= words[i] and not is_source(words[i]) then args[i - 1] = words[i] end
    end
    return is_local() and definition or nil, words
end

return M
