--- Parses the options of `run`, and passes them to the script's node.
local behaviours = require "base.behaviours"
local crypto = require("base.codecs").crypto
local json = require("base.host").json
local program = require "console.program"
local version = require "node.scripts.version"

local M = {}

---@class RunCommandLine
---@field typed? string[] What follows `run`.
---@field words string[] The script's path and arguments.
---@field literal_from? integer The position of the first of those that follows `--`.
---@field late? string An option of `run` that follows the script's name.
---@field misplaced? string The same, if the script must therefore not write.
---@field passed? string[] The names of the options between the script's name and `--`.
---@field must_declare? string[] The same, for a script that declares version 0.8 or later.
---@field unknown? string The first of those that the script does not seem to have.
---@field element? "old"|"new"
---@field dry_run? boolean
---@field review? boolean
---@field yes? boolean
---@field again? boolean
---@field resume? integer
---@field max_writes? integer
---@field max_money? integer

--- The value that each option takes, or "".
local OPTIONS = { ["--dry-run"] = "", ["--review"] = "", ["--yes"] = "", ["--again"] = "",
    ["--resume"] = "the ID of a run, which `usher runs` lists", ["--max-writes"] = "a whole number",
    ["--max-money"] = "an amount in minor units, such as 5000 for 50.00", ["--element"] = "`old` or `new`" }

local function contradiction(line)
    if line.resume and line.again then return "give either --resume or --again" end
    if line.element and not line.resume then return "--element needs --resume" end
    if line.review and line.dry_run then return "--review includes a dry run, so leave out --dry-run" end
    if line.yes and not (line.review or line.must_declare) then return "--yes answers only the question of --review" end
    return nil
end

local function value_of(name, text)
    if name == "--element" then return (text == "old" or text == "new") and text end
    local number = program.integer(text)
    return number and number >= 0 and number
end

--- The first `--` only keeps `usher` from parsing what follows as options, so the script does not get it.
---@param words string[] What follows `run`.
---@param owns_late? boolean Whether the options of `run` also count after the script's name, as from version 0.8 on.
---@return RunCommandLine line
---@return string? mistake
function M.parse(words, owns_late)
    local line = { typed = words, words = {}, passed = {} } ---@type table<string, any>
    local at = 1
    while words[at] do
        local word = words[at]
        local name, text = program.split_option(word)
        local takes = OPTIONS[name]
        if line.literal_from then
            table.insert(line.words, word)
        elseif word == "--" then
            line.literal_from = #line.words + 1
        elseif not line.words[1] and word:find "^%-." or owns_late and takes then
            if not takes or takes == "" and text then return line, "run has no option " .. word end
            if takes ~= "" and not text then at, text = at + 1, words[at + 1] end
            local value = takes == "" or value_of(name, text)
            if not value then return line, ("%s needs %s"):format(name, takes) end
            line[name:sub(3):gsub("-", "_")] = value
        else
            table.insert(line.words, word)
            if name:find "^%-%-?%a[%w_-]*$" and name ~= "--yes" then table.insert(line.passed, name) end
            if takes and name ~= "--yes" and name ~= "--element" then line.late = line.late or name end
        end
        at = at + 1
    end
    return line, not line.words[1] and "run needs a script" or nil
end

--- Returns the command line as it counts for a script with this text, or raises a Problem.
---@param line RunCommandLine
---@param source string
---@return RunCommandLine
function M.for_script(line, source)
    local declared, mistake = version.declared_in(source), nil
    if behaviours.has(declared, "late_run_options") then
        line, mistake = M.parse(line.typed or line.words, true)
        line.must_declare = line.passed
    end
    mistake = mistake or contradiction(line)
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

local function with_length(text)
    local length, varint = #text, ""
    while length >= 0x80 do length, varint = length >> 7, varint .. string.char(length & 0x7f | 0x80) end
    return varint .. string.char(length) .. text
end

--- Returns a copy of the script with its RunOptions among the modules, where an older node ignores them.
---@param line RunCommandLine
---@param script ScriptFile
---@param agreed? table<string, integer>
---@return ScriptFile
function M.attach(line, script, agreed)
    local limits, copy = { writes = line.max_writes, money = line.max_money }, require("base.collections").copy(script)
    local options = { work = work_of(line, script), resume = line.resume, again = line.again, review = line.review,
        can_ask = program.can_ask(io.stderr), limits = next(limits) and limits, agreed = agreed,
        misplaced = line.misplaced, unknown = line.unknown, element = line.element,
        must_declare = (line.must_declare or {})[1] and line.must_declare }
    copy.modules = (script.modules or "") .. with_length "run.json" .. with_length(json.encode(options))
    return copy
end

--- Fails if the command line has an option that a node of this cluster might ignore.
---@param line RunCommandLine
---@param connection Connection
function M.check_cluster(line, connection)
    if not (line.resume or line.review or line.max_writes or line.max_money) then return end
    program.amending(function(problem)
        if problem.code ~= "NOTFOUND" and problem.code ~= "CONFLICT" then return end
        problem.code, problem.hint = "CONFLICT", require("engine.capabilities").HINT
        problem.message = "resuming, reviewing or limiting a run needs version 0.7.0 on every node"
    end, connection.call, connection, { "usher:record-run", "mark", "--dry-run" })
end

return M
