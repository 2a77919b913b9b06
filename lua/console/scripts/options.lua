--- Parses the options of `run`, and passes them to the script's node.
local crypto = require("base.codecs").crypto
local json = require("base.host").json
local program = require "console.program"

local M = {}

---@class RunCommandLine
---@field words string[] The script's path and arguments.
---@field late? string An option of `run` that follows the script's name.
---@field misplaced? string The same, if the script must therefore not write.
---@field passed? string[] The names of the options between the script's name and `--`.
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
    if not line.words[1] then return "run needs a script" end
    if line.resume and line.again then return "give either --resume or --again" end
    if line.element and not line.resume then return "--element needs --resume" end
    if line.review and line.dry_run then return "--review includes a dry run, so leave out --dry-run" end
    return line.yes and not line.review and "--yes answers only the question of --review" or nil
end

local function value_of(name, text)
    if name == "--element" then return (text == "old" or text == "new") and text end
    local number = program.integer(text)
    return number and number >= 0 and number
end

--- The first `--` only keeps `usher` from parsing what follows as options, so the script does not get it.
---@param words string[] What follows `run`.
---@return RunCommandLine line
---@return string? mistake
function M.parse(words)
    local line = { words = {}, passed = {} } ---@type table<string, any>
    local at = 1
    while words[at] and words[at] ~= "--" and words[at]:find "^%-." do
        local name, text = program.split_option(words[at])
        local takes = OPTIONS[name]
        if not takes or takes == "" and text then return line, "run has no option " .. words[at] end
        if takes ~= "" and not text then at, text = at + 1, words[at + 1] end
        local value = takes == "" or value_of(name, text)
        if not value then return line, ("%s needs %s"):format(name, takes) end
        line[name:sub(3):gsub("-", "_")], at = value, at + 1
    end
    local is_literal = false
    for i = at, #words do
        local name = program.split_option(words[i])
        if words[i] == "--" and not is_literal then is_literal = true else table.insert(line.words, words[i]) end
        if name:find "^%-%-?%a[%w_-]*$" and name ~= "--yes" and not is_literal then
            table.insert(line.passed, name)
            if OPTIONS[name] and name ~= "--element" then line.late = line.late or name end
        end
    end
    return line, contradiction(line)
end

--- Returns whether the code spells out the option, or else has its name and a parser that removes the dashes.
local function has_option(code, option)
    code = code:gsub("%%%-", "-")
    if code:find("%f[%w_-]" .. option:gsub("%-", "%%-") .. "%f[^%w_-]") then return true end
    local has_parser = code:find("arguments", 1, true) or code:find "[\"']%^?%-%-[\"'(]"
    local name = option:match "^%-%-(.*)"
    return has_parser and name and code:find("[\"'.]" .. name:gsub("%-", "[_-]") .. "%f[^%w_-]")
end

--- Keeps a misplaced or misspelled option, such as --dry-run, from causing real writes. A script may have one of that
--- name itself.
---@param line RunCommandLine
---@param script ScriptFile
function M.check_late(line, script)
    local passed = line.passed or {}
    if not passed[1] or line.dry_run then return end
    local code = ("\n" .. script.text .. (script.modules or "")):gsub("\n%s*%-%-[^\n]*", ""):gsub("script%.dry_run", "")
    local is_forwarded = code:find "usher%.call%([^()]*unpack%(arg[,)]" -- The command rejects what it does not know.
    for _, option in ipairs(is_forwarded and {} or passed) do
        if not has_option(code, option) then line.unknown = line.unknown or option end
    end
    if not line.late then return end
    local is_own = code:find(line.late:match "%a+", 1, true) ~= nil
    line.misplaced = not is_own and line.late or nil
    if is_own and line.late ~= "--dry-run" then return end
    program.note(("warning: %s after the script's name is only passed to the script; you may mean `usher run %s ...`")
        :format(line.late, line.late))
    if not program.can_ask(io.stderr) then return end
    if not program.confirm(io.stderr, "Run the script, with real writes? [y/N] ") then
        error({ text = "nothing was changed\n", status = program.FAILED }, 0)
    end
    line.misplaced, line.unknown = nil, line.unknown ~= line.late and line.unknown or nil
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
        misplaced = line.misplaced, unknown = line.unknown, element = line.element }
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
