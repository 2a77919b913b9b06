--- Compares a description with a cluster, and collects what `usher apply` would show and do.
local archive = require "features.sharing.archive"
local collections = require "base.collections"
local host = require "base.host"
local parts = require "features.apply.installation_parts"
local program = require "console.program"

local M = {}

local VALUE_CHARACTERS_MAX = 100

--- What `apply` has set, and therefore takes back when the file no longer has it.
---@class ApplyManaged
---@field plugins string[]
---@field settings table<string, string[]> The names, by "policy" or "plugins.NAME".

---@class ApplyPlan
---@field was_managed ApplyManaged
---@field managed ApplyManaged The same after this plan.
---@field secrets table<string, string[]> The secrets that each plugin declares after this plan.
---@field file Description
---@field send fun(words: string[]): string Runs a command, and returns JSON or raises a Problem.
---@field is_forced? boolean
---@field is_copy? boolean Whether it is for a scratch copy.
---@field options string[] The options of `deploy-together` that tell who applies what.
---@field lines string[] The differences.
---@field unmentioned string[] What only the cluster has.
---@field drift string[] The differences that `apply` cannot remove.
---@field stays_different? boolean Whether one of those is certain.
---@field steps (fun(): table?)[] They make the changes, and may return a response with warnings.
---@field transactions string[] The argument of each `deploy-together`.
---@field state string The `state` that the first of them expects.
---@field migrations table[] The previews of the plugins' migrations.
---@field projects { kind: "policy"|"plugin", name: string, path: string, files: table }[] The folder's own code.
---@field changed_plugins table<string, CodeChange> By name.
---@field policy_files? table<string, string> The policy with the values of its settings.
local Plan = {}
Plan.__index = Plan

--- Runs a built-in command, and returns its decoded response.
---@param name string
---@param ... string
---@return any
function Plan:ask(name, ...) return host.json.decode(self.send { "usher:" .. name, ... }) end

--- Adds a line to the differences.
---@param format string
function Plan:show(format, ...) table.insert(self.lines, archive.printable(format:format(...))) end

local function shown(value)
    local text = value == nil and "default" or host.json.encode(value)
    local cut = utf8.offset(text, VALUE_CHARACTERS_MAX)
    return cut and cut < #text and text:sub(1, cut - 1) .. "..." or text
end

--- Adds the line for a changed setting.
---@param label string
---@param old any
---@param new any
---@param is_secret? boolean
function Plan:show_value(label, old, new, is_secret)
    if is_secret and new ~= nil then return self:show("%s: a new value, which is not shown", label) end
    self:show("%s: %s -> %s", label, is_secret and "a secret" or shown(old), shown(new))
end

--- Notes something that the cluster has and the file does not mention.
---@param format string
function Plan:leave(format, ...) table.insert(self.unmentioned, archive.printable(format:format(...))) end

--- The same for a setting.
---@param label string
---@param value any
---@param is_secret? boolean
function Plan:leave_value(label, value, is_secret)
    self:leave("the setting %s: %s", label, is_secret and "a secret" or shown(value))
end

--- Adds a command to the steps.
---@param ... string
function Plan:step(...)
    local words = { ... }
    table.insert(self.steps, function() return self:ask(table.unpack(words)) end)
end

--- Tells whether two values have the same contents.
---@param a any
---@param b any
---@return boolean
function Plan.same(a, b)
    if type(a) ~= "table" or type(b) ~= "table" then return a == b end
    for key, value in pairs(a) do
        if not Plan.same(value, b[key]) then return false end
    end
    for key in pairs(b) do
        if a[key] == nil then return false end
    end
    return true
end

--- Makes the changes. The policy and the plugins come last, because they may need the rest.
function Plan:apply()
    for _, step in ipairs(self.steps) do
        for _, warning in ipairs((step() or {}).warnings or {}) do
            program.note("warning: " .. archive.printable(warning))
        end
    end
    local state, transactions = self.state, self.transactions[1] and self.transactions or { "{}" }
    for i, changes in ipairs(transactions) do
        local options = program.join({ "--expect", state }, self.options,
            i == #transactions and { "--last", "--managed", host.json.encode(self.managed) } or {})
        state = self:ask("deploy-together", changes, table.unpack(options)).new_state
    end
end

---@param file Description
---@param send fun(words: string[]): string
---@param how { options: string[], is_forced?: boolean, is_copy?: boolean }
---@return ApplyPlan
function M.make(file, send, how)
    local plan = setmetatable({ file = file, send = send, options = how.options, is_forced = how.is_forced,
        is_copy = how.is_copy, lines = {}, unmentioned = {}, drift = {}, steps = {}, transactions = {}, migrations = {},
        projects = {}, secrets = {}, changed_plugins = {} }, Plan)
    local current = plan:ask("deploy-together", "{}", "--dry-run")
    plan.state, plan.was_managed = current.state, current.managed or { plugins = {}, settings = {} }
    plan.managed = { plugins = {}, settings = collections.copy(plan.was_managed.settings) }
    for _, part in ipairs(parts()) do
        if not (part.needs_node and how.is_copy) then part.plan(plan, file.wanted) end
    end
    return plan
end

return M
