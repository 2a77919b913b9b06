--- Parses the options of `run`, and passes them to the script's node.
local crypto = require("base.codecs").crypto
local json = require("base.host").json
local program = require "console.program"
local syntax = require "console.syntax"

local M = {}

---@class RunCommandLine
---@field word? string
---@field typed? string[] What follows `run`.
---@field words string[] The script's path and arguments.
---@field literal_from? integer The position of the first of those that follows `--`.
---@field passed string[] The names of the options that the script gets before `--`, and must declare.
---@field element? "old"|"new"
---@field dry_run? boolean
---@field review? boolean
---@field yes? boolean
---@field again? boolean
---@field resume? integer
---@field max_writes? integer
---@field max_money? integer
---@field recalled? RecalledRun It is set if the script and its arguments come from kept_runs.lua.
---@field may_write? fun(): boolean Tells whether the check has seen a command that writes.
---@field seed? string The seed of the script's random numbers. It is new for each start.
---@field needs_declaration? boolean Whether the node needs `usher "0.9"` in the script to keep these options.
---@field started_at? integer `script.started_at`, once an execution has reported it.

--- The declaration of `run`, in the shell and in the console.
---@type Form
M.FORM = {
    name = "run", passes_on = true, options_before = math.huge, since = "0.1.0", summary = "Run a script on a node",
    description = "Sends a Lua [script](../program/scripts.md) to a node and runs it there with your access level. The "
        .. 'scripts in `lua/scripts` are compiled in, so their paths work in any folder. A script without a limit '
        .. "shows a preview and asks before its first write.",
    example = "usher run lua/scripts/seat-map.lua 1",
    args = {
        { "script", "file", meta = "SCRIPT.lua", optional = true,
            help = "the script's path on your machine. `--resume` needs none on the machine that started the run" },
        { "arg", "string", optional = true, many = true, help = "an argument for the script. `@FILE` passes the file's "
            .. "text. Arguments after `--` are passed on even if they look like options" },
    },
    options = {
        { "dry-run", "bool", help = "run it on a copy of the state, and list what it would change" },
        { "review", "bool", help = "show a preview and ask, even with a limit. The run then does at most that" },
        { "yes", "bool", help = "let the script write without a [question](../program/scripts.md#when-run-asks)" },
        { "max-writes", "int", min = 0, help = "stop before the run makes more writes than this" },
        { "max-money", "money", min = 0, expects = "an amount in minor units, such as 5000 for 50.00", meta = "AMOUNT",
            help = "stop before the run moves more money than this, in minor units" },
        { "resume", "int", min = 0, expects = "the ID of a run, which `usher runs` lists", meta = "RUN",
            help = "finish an [interrupted run](../program/scripts.md#finish-an-interrupted-run)" },
        { "element", { "old", "new" },
            help = "with `--resume` and corrected input, give the interrupted unit its `old` or its `new` element" },
        { "again", "bool", help = "start from the beginning, in spite of an earlier run" },
    },
}

local function contradiction(line)
    if line.resume and line.again then return "give either --resume or --again" end
    if line.element and not line.resume then return "--element needs --resume" end
    if line.review and line.dry_run then return "--review includes a dry run, so leave out --dry-run" end
    return nil
end

--- Reads the line, or raises a Problem. It drops the first `--`.
---@param words string[] What follows `run`.
---@param word? string As in an Invocation.
---@return RunCommandLine
function M.parse(words, word)
    local line = syntax.parse(M.FORM, words, { word = word }) --[[@as table]]
    if not (line.args[1] or line.resume) then program.usage_error(line, "run needs SCRIPT.lua") end
    line.typed, line.words, line.passed = words, line.args, {}
    for i = 2, (line.literal_from or #line.words + 1) - 1 do
        local name = program.split_option(line.words[i])
        if name:find "^%-%-?%a[%w_-]*$" then table.insert(line.passed, name) end
    end
    local mistake = contradiction(line)
    if mistake then error({ code = "BADARG", message = mistake, status = program.USAGE }, 0) end
    return line
end

local function hash(words) return crypto.hex(crypto.hash("sha256", table.concat(words, "\0")):sub(1, 12)) end

--- Work is the same under another file name, and also after the script or its input file was corrected.
local function work_of(line, script)
    local names = { script.name:match "[^/.][^/]*/script%.lua$" or script.name:match "[^/]*$" }
    for i = 2, #line.words do names[i] = line.words[i]:gsub("^@.*/", "@"):gsub("^[./].*/", "") end
    local contents = program.join({ script.text, script.modules or "" }, script.args)
    return { hash(contents), line.words[1] ~= "-" and hash(names) or nil }
end

local function file_names(line)
    local names = {}
    for i = 2, #line.words do
        local word = line.words[i]
        names[i - 1] = word:find "^@[^@]" and utf8.len(word) and "@" .. word:sub(2):match "[^/]*$" or ""
    end
    return names
end

local function with_length(text)
    local length, varint = #text, ""
    while length >= 0x80 do length, varint = length >> 7, varint .. string.char(length & 0x7f | 0x80) end
    return varint .. string.char(length) .. text
end

--- The line numbers stay the same.
local function declared(text)
    local shebang, code = text:match "^(#[^\n]*\n?)(.*)$"
    return (shebang or "") .. 'usher "0.9"; ' .. (code or text)
end

--- Returns a copy of the script with its RunOptions among the modules.
---@param line RunCommandLine
---@param script ScriptFile
---@param more? RunOptions
---@return ScriptFile
function M.attach(line, script, more)
    local limits, copy = { writes = line.max_writes, money = line.max_money }, require("base.collections").copy(script)
    local options = { work = work_of(line, script), resume = line.resume, again = line.again, review = line.review,
        limits = next(limits) and limits, yes = line.yes, describes = line.dry_run,
        files = file_names(line), element = line.element,
        seed = line.seed, started_at = line.started_at, literal_from = line.literal_from and line.literal_from - 1,
        must_declare = line.passed[1] and line.passed }
    for name, value in pairs(more or {}) do options[name] = value end
    if line.needs_declaration then copy.text = declared(script.text) end
    copy.modules = (script.modules or "") .. with_length "run.json" .. with_length(json.encode(options))
    return copy
end

--- During an upgrade, the node may still have version 0.9.0. That lets a script without a declaration write at once,
--- even with --review.
---@param connection Connection
---@param script ScriptFile
---@return boolean
function M.needs_declaration(connection, script)
    if (connection --[[@as ScratchLink]]).copy or script.text:find "%f[^\n\0]usher[ (]*[\"']%d" then return false end
    local status = program.try(connection.call, connection, { "usher:status" })
    return status ~= nil and json.decode(status).version == "0.9.0"
end

return M
