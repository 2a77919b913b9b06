--- Takes the place of the console's connection while a scratch copy is open, so that every line goes to the copy. It
--- has the methods of a Connection that the console uses. Only `help`, `timeline` and `compare` ask the node.
local completions = require "console.scratch.completion"
local copies = require "console.scratch.copy"
local core = require "usher.house"
local declared = require "base.console_declarations"
local definitions = require "console.scratch.definitions"
local native = require "console.native"
local past = require "console.scratch.past"
local program = require "console.program"
local scripts = require "console.scratch.scripts"
local statements = require "console.scratch.statements"
local window = require "console.debugger.window"

local json = core.json

local M = {}

local ASK_MS, WATCH_MS, SILENT_MS = 500, 2000, 10000
local FOR_HELP = { ["usher:commands"] = true, ["usher:complete"] = true }

---@class ScratchLink
---@field o Invocation
---@field live Connection
---@field watcher? Connection It asks for purges, with a short timeout.
---@field verbs ConsoleWord[]
---@field copy? ScratchCopy
---@field why_none string Why there is no copy.
---@field files? table<string, string> The edited policy of a copy that has ended.
---@field version? integer The version that those files started from.
---@field folder? ScratchFolder The folder of a copy that has ended, until the next copy has applied it.
---@field saved? table<string, string> The policy's files when they were last saved.
---@field saves table<string, ScratchSave> By folder.
---@field explored? { files: table<string, string>, options: string[] } The last search that found nothing.
---@field purge integer The latest purge before the copy was made.
---@field node_commands table<string, boolean> Whether a command needs a node.
---@field watched_ms number
---@field silent_until_ms number
---@field role string What the prompt calls the user.
---@field status string As in NodeLink.
---@field script? ScratchStatements
---@field answered? string What the console has answered to the current frame of a script.
---@field editor? Editor
local Link = {}
Link.__index = Link

-- ---- The copy's life -------------------------------------------------------------------------

--- Frees the copy, and the variables that may hold its data. An edited policy is kept for the next copy.
---@param why string
function Link:discard(why)
    local copy = self.copy
    if copy and not self.folder then
        self.files = (copy.folder or copy:is_edited()) and copy.files or nil
        self.version, self.folder = copy.version, copy.folder
    end
    self.copy, self.script, self.why_none = nil, nil, why
    for _, save in pairs(self.saves) do save.spec = nil end
    collectgarbage()
    self:update_status()
end

local function latest_purge()
    return program.amending(function(problem)
        if problem.code == "NOPERM" or problem.code == "NOAUTH" then
            problem.message, problem.hint = "a scratch copy needs the access level admin", nil
        end
    end, window.call, "usher:policy", "download", "purge").purge
end

local function keep_definitions(link, copy)
    local _ <close> = copy:begin "the definitions of the earlier copy"
    copy:edit(link.files["policy.lua"])
    if copy.version ~= link.version then
        program.note(("version %d of the policy is %s than your definitions, which replace its policy.lua; "
            .. "`changes` compares them, and `undo` drops yours")
            :format(copy.version, copy.version > link.version and "newer" or "older"))
    end
end

--- Makes a new copy. If that fails there is none, and lines still do not reach the cluster.
---@param o Invocation The line `scratch`.
---@return string? about_moment
function Link:open(o)
    window.invocation = self.o
    local moment = past.moment(o)
    self:discard "it could not be made"
    self.purge = latest_purge()
    local borrowed = {}
    for _, definition in ipairs((window.call "usher:commands")) do
        local in_scratch = definition.kind == "node" and definition.since
            and declared.command(definition.name).in_scratch
        self.node_commands[definition.name] = definition.kind == "node" and not in_scratch
        if in_scratch then table.insert(borrowed, definition) end
    end
    local user = window.call "usher:whoami"
    local acting = { name = user.name, access = user.access, roles = user.roles }
    local copy, about_moment
    if moment then copy, about_moment = past.download(acting, moment) else copy = copies.download(acting) end
    copy:add_node_commands(borrowed)
    collectgarbage() -- Frees the download.
    self.copy, self.script, self.role = copy, statements.new(copy), "admin"
    self:update_status()
    if self.files and not self.folder then keep_definitions(self, copy) end
    return about_moment
end

--- Runs the Lua of the start-up files without output. A statement that cannot work in a copy is left out.
---@param helpers string[]
function Link:add_helpers(helpers)
    local _ <close> = self:need_copy():begin "the start-up files"
    local script = assert(self.script)
    for _, code in ipairs(helpers) do
        local _, problem = program.try(script.run, script, code, { on_frame = function() end }, {})
        if problem then program.note("warning: the copy lacks a start-up statement: " .. tostring(problem.message)) end
    end
end

local function ask_for_purge(link)
    link.watcher = link.watcher or native.connect(link.o, ASK_MS)
    return json.decode(link.watcher:call { "usher:policy", "download", "purge" }).purge
end

--- Ends the copy if the cluster has purged erased data since, or if the user is no longer an admin.
function Link:watch()
    if not self.copy or native.now_ms() < self.silent_until_ms then return end
    local purge, problem = program.try(ask_for_purge, self)
    self.watched_ms = native.now_ms()
    if purge then
        if purge > self.purge then self:discard "the cluster has purged erased data" end
    elseif problem.code == "NOPERM" or problem.code == "NOAUTH" then
        self:discard "you are no longer an admin"
    else
        self.silent_until_ms = native.now_ms() + SILENT_MS
        if self.watcher then self.watcher:next_address() end
    end
end

--- Returns the copy, or raises a Problem if there is none.
---@return ScratchCopy
function Link:need_copy()
    return self.copy or program.fail("CONFLICT", "there is no scratch copy, because " .. self.why_none,
        "`scratch` makes a new one, and `leave` returns to the cluster")
end

--- Returns the edited policy if it has not been saved, and otherwise nil.
---@return table<string, string>?
function Link:unsaved()
    local edited = self.copy and self.copy:is_edited() and self.copy.files or not self.copy and self.files
    return edited ~= self.saved and edited or nil
end

function Link:close()
    self:discard "it was closed"
    if self.watcher then self.watcher:close() end
end

-- ---- What the prompt needs -------------------------------------------------------------------

local function duration_text(ms)
    local text = ""
    for _, unit in ipairs { { "d", 86400000 }, { "h", 3600000 }, { "m", 60000 }, { "s", 1000 } } do
        if ms >= unit[2] then text, ms = text .. ms // unit[2] .. unit[1], ms % unit[2] end
    end
    return text ~= "" and " +" .. text or ""
end

function Link:update_status()
    local copy = self.copy
    local moment = copy and copy.moment and " " .. copy.moment or ""
    self.status = json.encode { node = "scratch", commands = copy and copy.revision,
        role = copy and self.role .. moment .. duration_text(copy.now - copy.start) or "no copy",
        profile = self.live.status and json.decode(self.live.status).profile }
end

function Link:address() return self.live:address() end
function Link:sessions() return self.live:sessions() end
function Link.open_session() return true end

function Link:poll(is_due)
    if is_due and native.now_ms() - self.watched_ms > WATCH_MS then self:watch() end
    self:update_status()
    return true
end

function Link:definitions()
    return json.encode(json.list { table.unpack(self.copy and self.copy:commands() or {}) })
end

local function names_of(link)
    local names = {}
    for _, verb in ipairs(link.verbs) do names[verb.name] = verb.summary end
    for _, definition in ipairs(link.copy and link.copy:commands() or {}) do
        if definition.audience ~= "usher" then names[definition.name] = definition.summary or "" end
    end
    return names
end

function Link:complete(line)
    if not self.script or line:find "^%s*help%s" then return self.live:complete(line) end
    local copy = self:need_copy()
    local last = copy.last -- The debugger replays the user's last request, not one of Tab's.
    local answer = program.try(completions, self.script, line)
    copy.last = last
    return answer
end

-- ---- Lines -----------------------------------------------------------------------------------

--- Prints the warnings of `policy check` about the lines that policy.lua did not have before.
local function warn_about_new_lines(files, old_text)
    local is_old, lines = {}, {}
    for line in old_text:gmatch "[^\n]+" do is_old[line] = true end
    for line in files["policy.lua"]:gmatch "([^\n]*)\n?" do lines[#lines + 1] = line end
    for _, warning in ipairs(require "checker.mistakes"("policy", files)) do
        local line = lines[tonumber(warning:match "^policy%.lua:(%d+): " or "0")]
        if line and not is_old[line] then program.note("warning: " .. warning) end
    end
end

local function define(link, typed, hooks)
    local copy = link:need_copy()
    local old_text, old_commands = copy.files["policy.lua"], copy:commands()
    local text, said = definitions.apply(old_text, typed, function(...) return copy:probe(...) end)
    copy:edit(text)
    for _, line in ipairs(said) do
        hooks.on_frame("out", line .. "\n", "")
        local command = line:match "^added the command (.+)"
        if old_commands[command] or link.node_commands[command] then
            program.note(("warning: there was already a command %s, which yours replaces; `undo` brings it back")
                :format(command))
        end
        local note = declared.first("note_on_change", copy, line)
        if note then program.note(note) end
    end
    warn_about_new_lines(copy.files, old_text)
end

local function run_line(link, text, hooks)
    local copy = link:need_copy()
    local _ <close> = copy:begin(text)
    local first = text:match "^%s*([%w_-]+)"
    local is_taken = first and (link.script and link.script.variables[first] ~= nil or copy:definition(first))
    local typed = not is_taken and definitions.parse(text)
    scripts.of(copy):with_hooks(function()
        if typed then define(link, typed, hooks) else assert(link.script):run(text, hooks, names_of(link)) end
    end)
    return program.DONE
end

---@param text string
---@param hooks ConnectionHooks
---@return integer, Problem?
function Link:run_line(text, hooks)
    if text:find "^%s*help%s+[%w_]" then return self.live:run_line(text, hooks) end
    local status, problem = program.try(run_line, self, text, hooks)
    if status or problem.status then return status or problem.status end
    return program.FAILED, problem
end

local function run_script(link, script, hooks)
    local copy = link:need_copy()
    local _ <close> = copy:begin("run " .. script.name)
    return scripts.of(copy):run_client(script, function(kind, text, columns)
        if kind == "sql" and not json.decode(text).from then -- The console would query the cluster.
            return json.encode { code = "CONFLICT", message = "script.sql can query only files in a scratch copy" }
        end
        link.answered = nil
        hooks.on_frame(kind, text, columns)
        return link.answered
    end)
end

---@param script ScriptFile
---@param hooks ConnectionHooks
---@return integer, Problem?
function Link:run_script(script, hooks)
    local status, problem = program.try(run_script, self, script, hooks)
    return status or program.FAILED, problem
end

--- The usual advice after a failed script is a line for the shell, which would run on the cluster.
---@param count WriteCount
---@param run? integer
---@return string
function Link.aftermath(_, count, _, run)
    if not run then return "`changes` shows what has changed in the copy" end
    return ("the copy has %s of run %d; type `undo`, or finish it here with `run --resume %d ...`")
        :format(program.counted(count.made, "write"), run, run)
end

function Link:answer(text) self.answered = text end

--- `help` reads the node's commands. `run` records its run in the copy.
function Link:call(words)
    if FOR_HELP[words[1]] then return self.live:call(words) end
    if words[1] ~= "usher:record-run" then copies.refuse(words[1]) end
    local copy = self:need_copy() -- Undoing the run's step also undoes this write, so it needs no step.
    local ok, result, message, hint = copy.store:run(copy.vm, words, copy.now, copy.user)
    return ok and result or program.fail(result, message, hint)
end

function Link.stream(_, words) return copies.refuse(words[1]) end
function Link.backup() return copies.refuse "backup" end

--- Returns a link that has no copy yet.
---@param o Invocation
---@param live Connection
---@return ScratchLink
function M.new(o, live)
    local verbs = require("console.words").all(true)
    return setmetatable({ o = o, live = live, verbs = verbs, node_commands = {}, watched_ms = native.now_ms(),
        silent_until_ms = 0, saves = {} }, Link)
end

return M
