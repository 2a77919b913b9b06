--- Runs client scripts and node scripts on a scratch copy, in the script host of specs. As in a dry run, `http`, `mail`
--- and `append` are only listed, and report success.
local core = require "usher.house"
local job_methods = require "usher.house.jobs"
local native = require "console.native"
local program = require "console.program"
local script_methods = require "usher.house.scripts"
local script_side = require "usher.house.script_side"

local json = core.json

local M = {}

--- It also has the members of a test fixture that a ScriptSide, its timers and its jobs need.
---@class ScratchScripts
---@field copy ScratchCopy
---@field loaded ScriptFile[] The node scripts.
---@field commands table<string, true> The names of their commands.
---@field script_side? ScriptSide
---@field note fun(text: string) Shows what a script logs, and what is skipped.
---@field failure? string The first error of a handler during the current line.
---@field seed integer
local Scripts = { jobs = job_methods.jobs, finish_job = job_methods.finish_job, run_jobs = job_methods.run_jobs,
    run_timers = script_methods.run_timers }
local FROM_COPY = { store = true, vm = true, now = true }

local function member(self, key) return FROM_COPY[key] and self.copy[key] or Scripts[key] end

function Scripts:at(ms)
    self.copy:move_clock(ms)
    script_side.run_hooks(self --[[@as House]])
end

function Scripts:run(words, options)
    local ok, result, message = self.copy:run_for_script(words, options.user)
    if ok then return (json.decode(result)) end
    return nil, { code = result, message = message }
end

-- ---- The host's messages ----

local handlers = {}

function handlers.run(side, id, words, user)
    local copy = side.house.copy
    local code, message = copy:refusal(words[1])
    if code then return side.host:reply(id, code, message) end
    user.remembers_requests = true
    copy:run_for_script(words, user)
    side.host:ran(id)
end

function handlers.http(side, id, method, url, body)
    side.house.note(("skipped: http %s %s %s"):format(method, url, body))
    side.host:reply(id, nil, "", 200)
end

function handlers.mail(side, id, _, _, ...)
    side.house.note(("skipped: mail to %s: %s"):format(table.concat({ ... }, ", "), side.mail_fields.subject))
    side.host:reply(id, nil, "")
end

function handlers.append(side, path, text)
    side.house.note(("skipped: append %s %s"):format(path:match "[^/]*$", text))
end

function handlers.log(side, _, text) side.house.note(text) end
function handlers.failed(side, _, problem) side.house.failure = side.house.failure or problem end

-- ---- The host ----

--- Ends all scripts. The node scripts load again before the next line, without their variables.
function Scripts:stop()
    if self.script_side then self.script_side:current():follow_commits(false) end
    self.script_side, self.seed = nil, self.seed + (1 << 32) -- The copy remembers the request IDs of the old seed.
end

local function command_names(side)
    local names = {}
    for _, definition in ipairs(side:current():commands()) do names[json.decode(definition).name] = true end
    return names
end

--- Returns the script side, with the node scripts running.
---@return ScriptSide
function Scripts:side()
    if self.script_side then return self.script_side end
    local side = script_side.of(self --[[@as House]], self.seed)
    side.handlers, side.ready = handlers, side.current -- Plugins do not start, because a copy lacks their secrets.
    function side.on_message()
        if not native.was_interrupted() then return end
        self:stop()
        program.fail("CANCELED", "interrupted")
    end
    side:current():add_built_in()
    if not self.loaded[1] then return side end
    local others = command_names(side)
    for _, script in ipairs(self.loaded) do
        local problem = side:load(script)
        if problem then
            self:stop()
            program.fail("BADARG", problem)
        end
    end
    side:follow_commits()
    self.commands = command_names(side)
    for name in pairs(others) do self.commands[name] = nil end
    return side
end

--- Calls `f`, and then runs the hooks for what it has changed. Raises a Problem if a handler fails.
---@param f fun()
function Scripts:with_hooks(f)
    if not self.loaded[1] then return f() end
    self:side()
    self.failure = nil
    local _, problem = program.try(function() f() end)
    if self.script_side then self.script_side:settle() end
    if problem then error(problem) end
    if self.failure then program.fail("BADARG", "a handler failed: " .. self.failure) end
end

--- Loads a node script in place of an earlier one with its name, and fires its hook `start`.
---@param script ScriptFile
function Scripts:load(script)
    local before = self.loaded
    self.loaded = {}
    for _, other in ipairs(before) do
        if other.name ~= script.name then table.insert(self.loaded, other) end
    end
    table.insert(self.loaded, script)
    self:stop()
    local side = program.amending(function() self.loaded = before end, self.side, self)
    self:with_hooks(function() side.host:start_newest() end)
end

--- Runs a node command as the copy's user, and returns its response as JSON.
---@param words string[]
---@return string
function Scripts:call(words)
    local side, outcome = self:side(), {}
    self:with_hooks(function() outcome = side:finish(side:current():call(words, self.copy.user)).outcome end)
    return outcome.code and program.fail(outcome.code, outcome.message, outcome.hint) or outcome.json
end

---@param hook string
---@param payload? string JSON
function Scripts:fire(hook, payload)
    if payload and not (payload:find "^%s*{" and json.decode(payload)) then
        program.fail("BADARG", "the payload must be a JSON object", 'for example: fire leader {"self":true}')
    end
    if not self:side():current():fire(hook, payload or "{}") then
        program.fail("NOTFOUND", ("no script handles the hook '%s'"):format(hook), "`load FILE` loads a node script")
    end
    self:with_hooks(function() end)
end

--- Advances the clock with the timers and jobs of the node scripts, and returns how many holds have expired.
---@param duration string
---@return integer
function Scripts:pass(duration)
    local function advance()
        local ok, result = pcall(script_methods.advance, self --[[@as House]], duration)
        if not ok and type(result) == "table" then error(result) end
        if not ok then program.fail("LIMIT", "the timers and jobs run too often", "let less time pass") end
        for _, job in ipairs(result) do self.failure = self.failure or job.error end
    end
    local expired
    self:with_hooks(function() expired = self.copy:pass(duration, self.loaded[1] and advance) end)
    return expired
end

--- A dry run writes to the copy, unseen by the hooks, and is undone when the result is closed.
local function begin_dry_run(self)
    self:side():current():follow_commits(false)
    local mark = self.copy.store:mark()
    return setmetatable({}, { __close = function()
        self:stop()
        self.copy.store:undo(mark)
    end })
end

--- Runs a client script as the copy's user, and returns its status and its error.
---@param script ScriptFile
---@param on_frame fun(kind: string, text: string, columns: string): string? As for `ScriptSide:run_client`.
---@return integer, Problem?
function Scripts:run_client(script, on_frame)
    local user, outcome = self.copy.user, {}
    if user.access ~= "operator" and user.access ~= "admin" then
        program.fail("NOPERM", "a script needs the access level operator", "type `as operator` or `as admin`")
    end
    local _ <close> = script.dry_run and begin_dry_run(self) or nil
    self:with_hooks(function() outcome = self:side():run_client(script, user, on_frame) end)
    return outcome.status, outcome.code
        and { code = outcome.code, message = outcome.message, hint = outcome.hint, traceback = outcome.traceback }
end

local function note(text) program.note((require("console.debugger.text").printable(text):gsub("%s+$", ""))) end

--- Returns the scripts of a copy.
---@param copy ScratchCopy
---@return ScratchScripts
function M.of(copy)
    copy.scripts = copy.scripts
        or setmetatable({ copy = copy, loaded = {}, commands = {}, note = note, seed = math.random(0) },
            { __index = member })
    return copy.scripts
end

return M
