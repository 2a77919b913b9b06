--- Reads a script and its arguments, for `usher run` and for the console's `run`.
local libraries = require "features.sharing.libraries"
local native = require "console.native"
local program = require "console.program"

local M = {}

local ENOENT = 2

local function read_source(path)
    local is_missing = select(3, native.file_kind(path)) == ENOENT
    return is_missing and native.read_built_in(path) or program.amending(function(problem)
        problem.message = "the script: " .. problem.message
    end, native.read_text, path, true)
end

--- A file in a legacy code page causes only a warning, because some scripts can handle such files.
local function read_argument(word)
    local text = native.read_argument(word, true)
    if not word:find "^@[^@]" then return text end
    text = text:gsub("\r\n", "\n")
    local _, problem = program.try(native.decode_text, text, word:sub(2))
    if problem then program.note(("warning: %s; %s"):format(problem.message, problem.hint)) end
    return text
end

--- Reads a script, with the modules that it requires from its own folder and its libraries.
---@param words string[] The script's path, or "-" for standard input, and its arguments.
---@param dry_run? boolean
---@return ScriptFile
function M.read(words, dry_run)
    local path = words[1]
    local script = { name = path == "-" and "stdin" or path, text = read_source(path), args = {},
        dry_run = dry_run, named = {} }
    for i = 2, #words do
        script.args[i - 1] = read_argument(words[i])
        if not words[i]:find "^@" then
            script.named[words[i]], script.named[words[i]:match "^%-%-[%w-]+=(.*)" or words[i]] = true, true
        end
    end
    if path ~= "-" then
        libraries.fetch(path)
        script.modules = program.amending(function(problem) problem.status = program.USAGE end,
            native.read_script_modules, path, script.text)
    end
    return script
end

--- Reads the script of a command line of `run`.
---@param line RunCommandLine
---@param check_live? fun() Is called before any question, unless the line asks for a dry run.
---@return ScriptFile
function M.of_line(line, check_live)
    if check_live and not line.dry_run then check_live() end
    local script = M.read(line.words, line.dry_run)
    script.line = line
    return script
end

return M
