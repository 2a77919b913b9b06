--- A private copy of the cluster's state in this process. Its policy can be edited, and its steps can be undone.
--- It uses the store and the policy VM of specs (src/policy/trial/house.h), which do no I/O and have no master key.
local core = require "usher.house"
local host = require "base.host"
local native = require "console.native"
local policy_text = require "console.scratch.policy_text"
local program = require "console.program"
local window = require "console.debugger.window"

local json = core.json

local M = { ADMIN = { name = "scratch", access = "admin" } }

local EMPTY_POLICY = "return policy {\n}\n" -- It behaves like the default policy.
local STATEMENT_COMMAND = "scratch-statement"
local CHANGES_POLICY = { ["deploy-policy"] = true, ["rollback-policy"] = true, ["deploy-together"] = true }
local TRIED_MAX = 200

--- A statement that has changed the copy, with what is needed to undo it.
---@class ScratchStep
---@field text string
---@field mark integer
---@field now integer
---@field files table<string, string>
---@field folder? ScratchFolder
---@field tried integer
---@field keys table<string, true> The keys that it has written.
---@field has_changed? boolean

--- A command that was tried, time that has passed, or a statement that used `tx`.
---@class ScratchTrial
---@field words? string[]
---@field user? table
---@field orders? string[] The IDs of the first two orders in the response.
---@field pass? string

---@class ScratchCopy
---@field store any
---@field vm any
---@field zone? string
---@field start integer The copy's time when it was made.
---@field moment? string What the prompt says about a copy of the past.
---@field now integer
---@field user table The user who sends commands.
---@field version integer The version of the cluster's policy.
---@field deployed table<string, string> The files of that policy.
---@field files table<string, string> The files of the copy's policy. An edit replaces the table.
---@field folder? ScratchFolder
---@field steps ScratchStep[]
---@field step? ScratchStep The one that is running.
---@field tried ScratchTrial[]
---@field is_tried_full? boolean
---@field last? { words: string[], user: table, mark: integer, now: integer } The latest command.
---@field revision integer It changes whenever the commands may have changed.
---@field expired integer How many holds have expired.
---@field scripts? ScratchScripts
---@field node_commands table[] The definitions of those that run on the copy, in its script host.
---@field listed table
---@field listed_revision? integer
---@field is_built_in table<string, true> The commands of Usher and of the plugins.
local Copy = {}
Copy.__index = Copy

--- Raises the error for something that would reach beyond the copy.
---@param what string
---@return any nothing
function M.refuse(what)
    return program.fail("CONFLICT", what .. " is not available in a scratch copy", "`leave` returns to the cluster")
end

local function varint(number)
    return number < 128 and string.char(number) or string.char(number & 127 | 128) .. varint(number >> 7)
end

--- Packs the files of a policy as src/policy/engine/bundles/bundle_files.h describes.
---@param files table<string, string>
---@return string
function M.bundle(files)
    local parts = {}
    for name, text in pairs(files) do parts[#parts + 1] = varint(#name) .. name .. varint(#text) .. text end
    return table.concat(parts)
end

local function with_main(files, text)
    local changed = {}
    for name, old in pairs(files) do changed[name] = old end
    changed["policy.lua"] = text
    return changed
end

--- Returns the files with a new policy.lua, and with the modules that only its new text requires. Those come from the
--- folder of the applied policy or else the working directory, and from its libraries.
local function with_edit(copy, text)
    local files, main = copy.files, copy.folder and copy.folder.policy and copy.folder.policy .. "/console" or "console"
    local changed, calls = with_main(files, text), ""
    local pattern, is_old = require("base.shared_libraries").REQUIRE, {}
    for _, _, module in files["policy.lua"]:gmatch(pattern) do is_old[module] = true end
    for _, _, module in text:gmatch(pattern) do
        if not is_old[module] then calls = ("%s require %q"):format(calls, module) end
    end
    for name, source in pairs(calls ~= "" and native.files(native.read_script_modules(main, calls)) or {}) do
        changed[name] = changed[name] or source
    end
    return changed
end

local function load_files(copy, files)
    local is_deployed = files["policy.lua"] == copy.deployed["policy.lua"]
    local ok, message, hint = copy.vm:load(M.bundle(files), copy.version + (is_deployed and 0 or 1))
    if not ok then program.fail("BADARG", message, hint) end
end

--- Makes these files the copy's policy. If they do not load, it raises a Problem and nothing changes.
---@param files table<string, string>
function Copy:use(files)
    load_files(self, files)
    self.files, self.revision = files, self.revision + 1
end

function Copy:is_edited() return self.files["policy.lua"] ~= self.deployed["policy.lua"] end

--- Replaces the text of policy.lua.
---@param text string
function Copy:edit(text)
    if text == self.files["policy.lua"] then return end
    self:use(with_edit(self, text))
    self.step.has_changed = true
end

-- ---- Commands --------------------------------------------------------------------------------

--- Runs a command that only reads as an admin. Returns the response, or nil if the command is rejected.
---@param name string
---@param ... string
---@return any
function Copy:read(name, ...)
    local ok, text = self.store:run(self.vm, { "usher:" .. name, ... }, self.now, M.ADMIN)
    return ok and json.decode(text) or nil
end

--- Like `read`, for a list with all of its pages.
---@param name string
---@param ... string
---@return table[]
function Copy:list(name, ...)
    local rows, page = {}, self:read(name, ...) or {}
    while true do
        table.move(page, 1, #page, #rows + 1, rows)
        if not (page[1] and page[#page].more == true) then return rows end
        local words = require("base.command_line").split(table.remove(rows).next)
        page = self:read(name, "--after", words[#words], ...) or {}
    end
end

--- Returns the definitions of the copy's commands as `commands` lists them. The table also has them by name and alias.
---@return table
function Copy:commands()
    if self.listed_revision ~= self.revision then
        self.listed, self.listed_revision = {}, self.revision
        for i, text in ipairs(self.store:commands(self.vm)) do
            local definition = json.decode(text)
            self.listed[i], self.listed[definition.name] = definition, definition
            for _, alias in ipairs(definition.aliases) do self.listed[alias] = self.listed[alias] or definition end
        end
        for _, definition in ipairs(self.node_commands) do
            if not self.listed[definition.name] then
                self.listed[#self.listed + 1], self.listed[definition.name] = definition, definition
            end
        end
    end
    return self.listed
end

---@param definitions table[]
function Copy:add_node_commands(definitions)
    self.node_commands, self.listed_revision = definitions, nil
    for _, definition in ipairs(definitions) do
        if self:definition(definition.name) == definition then self.is_built_in[definition.name] = true end
    end
end

---@param name string
---@return table?
function Copy:definition(name) return self:commands()[name:lower():gsub("^usher:", "")] end

local function note_trial(copy, trial)
    copy.is_tried_full = #copy.tried == TRIED_MAX
    if not copy.is_tried_full then table.insert(copy.tried, trial) end
end

local function note_writes(copy)
    local keys, has_written = copy.store:written()
    for key in pairs(has_written and keys or {}) do copy.step.keys[key] = true end
    copy.step.has_changed = copy.step.has_changed or has_written
    return has_written
end

--- Returns the code, the message and the hint for a command that must not run in a copy.
---@param name string
---@return any, any, any
function Copy:refusal(name)
    local definition = self:definition(name)
    if not definition or not CHANGES_POLICY[definition.name] then return nil end
    return "CONFLICT", definition.name .. " does not run in a scratch copy",
        "type a definition to change the copy's policy, or `leave` to change the cluster's"
end

--- Like `run`, for a command of a script, which a saved spec does not repeat.
---@param words string[]
---@param user table
---@return boolean ok, string json_or_code, string message
function Copy:run_for_script(words, user)
    local ok, result, message = self.store:run(self.vm, words, self.now, user)
    if ok and note_writes(self) and words[1]:find "%-plugin$" then self.revision = self.revision + 1 end
    return ok, result, message
end

--- Runs a command as the current user, and returns the results of `store:run`. Call it during a step.
---@param words string[]
---@return boolean ok, string json_or_code, string message, string hint
function Copy:run(words)
    local definition, user = self:definition(words[1]), self.user
    if self:refusal(words[1]) then return false, self:refusal(words[1]) end
    if definition and definition.kind == "node" then
        local scripts = require("console.scratch.scripts").of(self)
        local text, problem = program.try(scripts.call, scripts, words)
        if text then return true, text, "", "" end
        return false, problem.code, problem.message, problem.hint or ""
    end
    -- The store checks only a guest's writes, because on a node the shop's routes decide what a guest can read.
    if definition and definition.read and user.guest and not definition.guest then
        return false, "NOPERM", ("`%s` is not available to guests"):format(definition.name),
            "only a command with the field `guest` has a route for guests"
    end
    self.last = { words = words, user = user, mark = self.store:mark(), now = self.now }
    local ok, result, order_or_message, order_or_hint = self.store:run(self.vm, words, self.now, user)
    if definition and not program.has_option(words, "--dry-run") then
        if ok and not definition.read then note_writes(self) end
        local is_typo = not ok and (result == "BADARG" or result == "NOTFOUND")
        if not is_typo and not definition.read or not self.is_built_in[definition.name] then
            note_trial(self, { words = words, user = user, orders = ok and { order_or_message, order_or_hint } or {} })
        end
        if ok and definition.name:find "%-plugin$" then self.revision = self.revision + 1 end
    end
    return ok, result, order_or_message, order_or_hint
end

--- Sets the clock, and does the leader's work that is due.
---@param ms integer
function Copy:move_clock(ms)
    self.now, self.step.has_changed = ms, true
    local ok, result = pcall(self.store.expire, self.store, self.vm, self.now)
    self.expired = self.expired + (ok and result or program.fail("INTERNAL", result))
end

--- Advances the clock, and returns how many holds have expired.
---@param duration string
---@param advance? fun() Moves the clock by that much in steps.
---@return integer
function Copy:pass(duration, advance)
    local ms = core.codecs.duration(duration)
        or program.fail("BADARG", ("`%s` is not a duration"):format(duration), "write one such as 15m, 2h or 3d")
    local before = self.expired
    note_trial(self, { pass = duration })
    if advance then advance() else self:move_clock(self.now + ms) end
    return self.expired - before
end

-- ---- Statements that use `tx` ----------------------------------------------------------------

--- Returns the policy's files with a command that runs `body`. The lines of policy.lua keep their numbers.
local function with_statement(files, text, body)
    local policy, locals = policy_text.read(text), {}
    for name in pairs(policy.locals) do locals[#locals + 1] = name .. " = " .. name end
    local call = ('require "scratch_statement"(policy, { %s }, require "prompt")'):format(table.concat(locals, ", "))
    local token = policy.tokens[policy.call]
    files = with_main(files, text:sub(1, token.from - 1) .. call .. text:sub(token.to + 1))
    files["scratch_statement.lua"] = host.source "console/scratch/statement_command"
    files["prompt.lua"] = "return function(_ENV) return function(tx, ...) " .. body .. "\nend end"
    return files
end

local function run_body(copy, text, body, variables, user)
    load_files(copy, with_statement(with_edit(copy, text), text, body))
    local ok, result, message, hint = copy.store:run(copy.vm, { STATEMENT_COMMAND, "--", variables }, copy.now, user)
    load_files(copy, copy.files)
    if ok then return json.decode(result) end
    if result ~= "INTERNAL" then program.fail(result, message, hint) end
    return program.fail("BADARG", (message:gsub("^command scratch%-statement: ", "")))
end

--- Runs Lua code in one transaction. Returns its `values`, each as `{ value = ... }`, and the `assigned` globals.
---@param body string
---@param variables string The globals that it can read, as JSON.
---@return { values: table[], assigned: table, printed: string[] }
function Copy:transact(body, variables)
    if self.user.guest then
        program.fail("NOPERM", "a guest can send only the commands for guests", "type `as admin` to use `tx`")
    end
    local response = run_body(self, self.files["policy.lua"], body, variables, self.user)
    if note_writes(self) then note_trial(self, {}) end
    return response
end

--- A PolicyProbe. It changes nothing.
---@param text string
---@param body string
function Copy:probe(text, body)
    local mark = self.store:mark()
    local first = run_body(self, text, body, "{}", M.ADMIN).values[1]
    self.store:undo(mark)
    return first and first.value
end

-- ---- Steps -----------------------------------------------------------------------------------

--- Starts a step. It ends when the result is closed, and is kept if it has changed something.
---@param text string
function Copy:begin(text)
    local step = { text = text, mark = self.store:mark(), now = self.now, files = self.files, tried = #self.tried,
        keys = {}, folder = self.folder }
    self.step = step
    return setmetatable({}, { __close = function()
        if step.has_changed then table.insert(self.steps, step) end
        self.step = nil
    end })
end

--- Undoes the latest step, and returns its text, or nil if there is none.
---@return string?
function Copy:undo()
    local step = table.remove(self.steps)
    if not step then return nil end
    if self.scripts then self.scripts:stop() end -- Their variables and timers belong to the undone state.
    self.store:undo(step.mark)
    self.now, self.last, self.is_tried_full = step.now, nil, nil
    self.tried = table.move(self.tried, 1, step.tried, 1, {})
    self.folder = step.folder
    self:use(step.files)
    return step.text
end

--- Calls `f` on the copy as it was at first, but with its present policy, and returns the result. That happens in a
--- child process, so the result must fit JSON, and `f` may change anything.
---@param f fun(): any
---@param mark? integer A later mark of the store to start from.
function Copy:at_start(f, mark)
    local text = native.in_child(function(send)
        self.store:undo(mark or 0)
        self.now = self.start
        send(json.encode { result = f() })
    end)
    return json.decode(text or program.fail("INTERNAL", "the process that reads the copy ended unexpectedly")).result
end

---@param user table
---@param store any
---@param now integer
---@param zone? string
---@return ScratchCopy
function M.new(user, store, now, zone)
    local copy = setmetatable({ store = store, vm = core.vm(zone), zone = zone, user = user,
        expired = 0, steps = {}, tried = {}, revision = 0, is_built_in = {}, node_commands = {} }, Copy)
    -- Every change in the copy is later than every change in the cluster.
    copy.start = now + 1
    copy.now = copy.start
    copy.vm:seed(math.random(0))
    for _, definition in ipairs(copy:commands()) do copy.is_built_in[definition.name] = true end
    copy.version = (copy:read "policies"[1] or { version = 0 }).version
    copy.deployed = copy.version > 0 and copy:read("policies", tostring(copy.version)).files
        or { ["policy.lua"] = EMPTY_POLICY }
    copy:use(copy.deployed)
    store:mark()
    return copy
end

--- Downloads the cluster's state. `window.invocation` must be set.
---@param user table
---@return ScratchCopy
function M.download(user) return M.new(user, window.current_state()) end

return M
