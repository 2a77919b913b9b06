--- A debugging session for one request, which both the terminal and the debug adapter use.
---
--- The request runs once, to record the lines that it executes. Stepping in either direction only moves through that
--- trace. To show variables, the request runs again up to the current step. Every run is in a forked process, so it
--- starts from exactly the same state, and an expression cannot change what later steps see.
local core = require "usher.house"
local native = require "console.native"
local text = require "console.debugger.text"

local json = core.json

local M = {}

--- A debug target describes the request to debug. It has a function that runs the request, and the source files.
---@class DebugTarget
---@field description string[] Lines that introduce the request.
---@field owner? any The replay or the VM in which the request runs.
---@field subject? "script"|"test" If set, the steps are those of scripts instead of a request's.
---@field run fun(): DebugOutcome Evaluates the request.
---@field sources table<string, string> The files of the policy and the plugins, by their names in the trace.
---@field folder? string An absolute path where local copies of those files may be.
---@field doubts? string[] Reasons why a replay might differ from the recorded decision.

---@class DebugOutcome
---@field response? string The JSON response of an accepted request.
---@field failure? string The error of a script or a test. Otherwise `response` says how it has ended.
---@field code? string
---@field message? string
---@field hint? string
---@field rule? string
---@field reproduced? boolean For a recorded request, whether the decision is the recorded one.

--- The lines that a request executed. Each step is a list of six values: the index of its file in `files`, its line
--- number, the stack depth, whether it is a function's first step, the number of bytes printed before it, and the index
--- of the running rule in `rules`.
---@class Trace
---@field steps [integer, integer, integer, boolean, integer, integer][]
---@field files string[]
---@field rules string[] Their names, cut to 63 bytes. Outside rules, the name is "".
---@field raised integer The last step before an error that was raised while a traced function ran, or 0.
---@field raised_depth integer The stack depth of that function.
---@field is_own_command? boolean Whether the policy or a plugin defines the command.
---@field executed integer The number of steps, including those that were not recorded.
---@field decided integer The last step before the engine searched for alternative seats, or else the final step.
---@field printed string
---@field used_random? boolean
---@field answer? table The answer to a `DebugQuery`.

---@class Breakpoint
---@field id integer
---@field file string
---@field line integer
---@field condition? string
---@field searched integer Up to this step, the condition is false except at the steps in `found`.
---@field found table<integer, true>

--- Converts the results of running a command (`store:run`) to a table. On failure, `fields` is a JSON fragment with
--- further details of the error, such as `"rule":"no_orphans"`.
---@return DebugOutcome
function M.outcome(ok, response_or_code, message, hint, fields)
    if ok then return { response = response_or_code } end
    return { code = response_or_code, message = message, hint = hint, rule = json.decode("{" .. fields .. "}").rule }
end

--- Returns a map from file name to source text, for a policy bundle and the enabled plugins. A plugin's file has the
--- name PLUGIN/FILE.
---@param bundle? string
---@param plugins table[]
---@return table<string, string>
function M.sources(bundle, plugins)
    local sources = native.files(bundle)
    for _, plugin in ipairs(plugins) do
        for name, source in pairs(plugin.files or {}) do
            if name:find "%.lua$" then sources[plugin.name .. "/" .. name] = source end
        end
    end
    return sources
end

---@class DebugSession
---@field target DebugTarget
---@field subject string What messages call the target.
---@field builtins? boolean
---@field trace Trace
---@field outcome DebugOutcome
---@field position integer The step that runs next. After the last step, the request has ended.
---@field breakpoints Breakpoint[]
---@field last_id integer
local Session = {}
Session.__index = Session

--- Runs the debugged request in a child process. Returns the trace of executed lines, and the request's outcome. If the
--- step number `stop` is given, `query` is evaluated at that step. The query's result is in `trace.answer`.
--- The third result has the scripts' files. src/policy/engine/line_trace.h describes `until_true`.
local function run_traced(session, stop, query, until_true)
    local reply = native.in_child(function(send)
        local target, sources, query_text = session.target, {}, query and json.encode(query)
        local trace = target.subject and core.trace_scripts(session.builtins, stop, query_text, until_true)
            or native.trace(target.owner, session.builtins, stop, query_text)
        local function report(outcome)
            for name, source in pairs(sources) do sources[name] = core.codecs.crypto.base64(source) end
            if not utf8.len(outcome.failure or "") then outcome.failure = outcome.failure:gsub("[\128-\255]", "?") end
            send(("[%s,%s,%s]"):format(trace:finish(), json.encode(outcome), json.encode(sources)))
        end
        if target.subject then
            local script_side = require "usher.house.script_side"
            script_side.sources, script_side.on_traced = not stop and sources or nil, function() report {} end
        end
        report(target.run())
    end)
    if not reply then text.fail("INTERNAL", "the process that replays the request ended unexpectedly") end
    return table.unpack(json.decode(reply))
end

--- Runs the request that `target` describes, and records each step. Returns a debugging session that is positioned at
--- the first step. If `builtins` is true, the steps include Usher's own Lua code.
---@param target DebugTarget
---@param builtins? boolean Also step through the engine and the built-in commands.
---@return DebugSession
function M.new(target, builtins)
    local session = setmetatable({ target = target, builtins = builtins, position = 1, breakpoints = {}, last_id = 0,
        subject = target.subject or "request" }, Session)
    local sources
    session.trace, session.outcome, sources = run_traced(session)
    for name, source in pairs(sources) do target.sources[name] = core.codecs.crypto.unbase64(source) end
    if target.subject and session.trace.executed > #session.trace.steps then
        session.outcome = { response = ("was stopped at the limit of %d steps"):format(#session.trace.steps) }
    end
    return session
end

-- ---- Describing the request ----

--- Returns the outcome of the debugged request as text: "accepted: ..." or "rejected: ...".
function Session:result()
    local outcome = self.outcome
    if self.target.subject then return outcome.failure and "failed: " .. outcome.failure or outcome.response end
    if not outcome.code then return "accepted: " .. outcome.response end
    return ("rejected%s: %s"):format(outcome.rule and " by the rule " .. outcome.rule or "", text.error(outcome))
end

--- Returns the outcome as a sentence.
function Session:ending() return ("The %s %s"):format(self.target.subject or "request was", self:result()) end

--- Returns the last step at the last of the traced lines that a script's error names, or else the final step.
local function failed_step(session)
    local steps, found = session.trace.steps, nil
    for name, digits in session.outcome.failure:gmatch "([^%s/:'\"]+):(%d+):" do
        for position = #steps, 1, -1 do
            local file, line = session:location(position)
            if line == tonumber(digits) and file:sub(-#name) == name then
                found = position
                break
            end
        end
    end
    return found or steps[1] and #steps
end

local RULE_BYTES_KEPT = 60 -- The trace cuts a name at a character, within 63 bytes.

--- Returns the number of the trace step at which the policy rejected the request, or nil if no policy line did. The
--- last step is often unrelated: a rule that passed, or a price, before Usher's own code rejected the request.
---@return integer?
function Session:decision()
    local outcome, trace = self.outcome, self.trace
    if outcome.failure then return failed_step(self) end
    if not outcome.code or not trace.steps[trace.decided] then return nil end
    local function last_step(matches)
        for position = trace.decided, 1, -1 do
            if matches(trace.steps[position]) then return position end
        end
    end
    local rule = outcome.rule and outcome.rule:sub(1, RULE_BYTES_KEPT)
    local in_rule = rule and last_step(function(step) return trace.rules[step[6]]:sub(1, RULE_BYTES_KEPT) == rule end)
    if in_rule then return in_rule end
    -- A bug, such as an invalid result or an endless loop, is noticed right after the line that has it.
    if outcome.code == "INTERNAL" or self.builtins then return trace.decided end
    local depth = trace.raised == trace.decided and trace.raised_depth or trace.is_own_command and 1
    return depth and last_step(function(step) return step[3] <= depth end) or nil
end

--- Returns the lines that introduce the session, including whether the request was reproduced.
---@return string[]
function Session:introduction()
    local lines, trace = { table.unpack(self.target.description) }, self.trace
    local function add(format, ...) lines[#lines + 1] = format:format(...) end
    add("Result: %s", self:result())
    if self.target.subject then
        if self:decision() then add("The last line before the failure is %s:%d.", self:location(self:decision())) end
        if #trace.steps == 0 then add "No line of a script has run." end
        return lines
    elseif self.outcome.reproduced then
        add "The replay reproduces the recorded decision."
    elseif self.outcome.reproduced == false then
        add "NOT REPRODUCED: the replay differs from the recorded decision. Possible reasons:"
        if trace.used_random then add "  - The policy uses random numbers, which are not recorded." end
        for _, reason in ipairs(self.target.doubts) do add("  - %s", reason) end
    end
    if self:decision() then
        add("The last line before the rejection is %s:%d.", self:location(self:decision()))
    elseif self.outcome.code and trace.steps[trace.decided] then
        add "No line of a policy or a plugin rejected the request. Use --builtins to step through Usher's own Lua code."
    end
    if #trace.steps == 0 then
        add "The request ran no line of a policy or a plugin. Use --builtins to step through Usher's own Lua code."
    elseif trace.executed > #trace.steps then
        add("Only the first %d of %d steps can be debugged.", #trace.steps, trace.executed)
    end
    return lines
end

--- Returns the file and line of a step, by default the current one. Returns nothing after the last step.
---@param position? integer
---@return string?, integer?
function Session:location(position)
    local step = self.trace.steps[position or self.position]
    -- A step starts with its file's index and its line number.
    if step then return self.trace.files[step[1]], step[2] end
end

--- Returns the text of a file of the policy, a plugin or Usher itself, or nil.
---@param file string
---@return string?
function Session:source(file) return self.target.sources[file] or core.source((file:gsub("%.lua$", ""))) end

--- Returns the sorted names of the policy's and the plugins' files, and of the other files that the request ran.
---@return string[]
function Session:files()
    local names = {}
    for name in pairs(self.target.sources) do names[#names + 1] = name end
    for _, name in ipairs(self.trace.files) do
        if not self.target.sources[name] then names[#names + 1] = name end
    end
    table.sort(names)
    return names
end

--- Returns the text that the request prints between two steps.
function Session:printed(from, to)
    local steps, printed = self.trace.steps, self.trace.printed
    -- Element 5 of a step is the number of bytes that were printed before it.
    local function bytes_before(position) return steps[position] and steps[position][5] or #printed end
    return printed:sub(bytes_before(from) + 1, bytes_before(to))
end

--- Evaluates a debugger query (the stack, variables or an expression) at a step, by default the current step. Raises an
--- error if the query's expression fails.
---@param query DebugQuery
---@param position? integer
---@return table
function Session:query(query, position)
    position = position or self.position
    if not self:location(position) then
        text.fail("CONFLICT", ("the %s has ended"):format(self.subject), "step back first")
    end
    -- The trace has no variables, so run the request again up to this step.
    local answer = run_traced(self, position, query).answer or { error = "the request did not reach this step again" }
    if answer.error then text.fail("BADARG", answer.error) end
    return answer
end

-- ---- Breakpoints ----

--- Returns the number of times that the request executes a line.
function Session:count_hits(file, line)
    local hits = 0
    for _, step in ipairs(self.trace.steps) do
        local step_file, step_line = step[1], step[2]
        if step_line == line and self.trace.files[step_file] == file then hits = hits + 1 end
    end
    return hits
end

--- Adds a breakpoint. It raises an error if the condition is not a Lua expression.
---@param file string
---@param line integer
---@param condition? string
---@return Breakpoint
function Session:add_breakpoint(file, line, condition)
    local compiled, why = load("return " .. (condition or "true"), "=condition", "t")
    if not compiled then text.fail("BADARG", why --[[@as string]]) end
    self.last_id = self.last_id + 1
    local breakpoint = { id = self.last_id, file = file, line = line, condition = condition, searched = 0, found = {} }
    table.insert(self.breakpoints, breakpoint)
    return breakpoint
end

--- Removes the breakpoints for which `matches` returns true, and returns how many were removed.
---@param matches fun(breakpoint: Breakpoint): boolean
function Session:remove_breakpoints(matches)
    local before = #self.breakpoints
    for i = before, 1, -1 do
        if matches(self.breakpoints[i]) then table.remove(self.breakpoints, i) end
    end
    return before - #self.breakpoints
end

--- Tells whether a script's breakpoint surely has a false condition at a step. A script may run a line thousands of
--- times, so one run finds the next step at which it is not.
local function is_known_false(session, breakpoint, position)
    if not session.target.subject or not breakpoint.condition then return false end
    if position > breakpoint.searched then
        local from = breakpoint.searched
        repeat
            from = from + 1
            local file, line = session:location(from)
        until file == breakpoint.file and line == breakpoint.line
        local trace = run_traced(session, from, { frame = 1, expression = breakpoint.condition }, true)
        breakpoint.searched = trace.answer and trace.executed or math.maxinteger
        breakpoint.found[breakpoint.searched] = true
        if breakpoint.searched < position then return false end -- Asking at this step is faster than catching up.
    end
    return not breakpoint.found[position]
end

--- Returns the breakpoint that is hit at a step, or nil. A breakpoint whose condition raises an error is also hit, and
--- the error message is the second result.
local function breakpoint_at(session, position)
    local file, line = session:location(position)
    for _, breakpoint in ipairs(session.breakpoints) do
        local is_here = breakpoint.line == line and breakpoint.file == file
        if is_here and not is_known_false(session, breakpoint, position) then
            if not breakpoint.condition then return breakpoint end
            local ok, value = pcall(session.query, session, { frame = 1, expression = breakpoint.condition }, position)
            if not ok then return breakpoint, "The breakpoint's condition failed: " .. text.error(value) end
            if value.truthy then return breakpoint end
        end
    end
end

-- ---- Moving ----

local function always() return true end
local function never() return false end
local function is_not_deeper(step, from) return step[3] <= from[3] end -- Element 3 of a step is its stack depth.

--- Returns whether a function has returned between two steps of the trace. The function was running at the earlier
--- step, `from`. Each step is a list that begins with: file, line, stack depth, whether a function starts.
local function has_returned(step, from)
    local depth, from_depth, starts_function = step[3], from[3], step[4]
    -- The function has returned if the stack is now shallower, or if another function starts at the same depth.
    return depth < from_depth or depth == from_depth and starts_function
end

--- For each stepping command, its direction through the trace and a function that tests whether to stop at a step.
local MOTIONS = {
    step = { 1, always }, next = { 1, is_not_deeper }, finish = { 1, has_returned }, continue = { 1, never },
    back = { -1, is_not_deeper }, reverse = { -1, never },
}

--- Performs the debugger command `motion`, and returns the reason for stopping:
--- - "step": The command finished normally.
--- - "breakpoint": A breakpoint was hit. The breakpoint and any error from its condition are returned too.
--- - "decision": The debugger reached `rejection_step`.
--- - "entry" or "end": The debugger reached the start or the end of the trace.
---@param motion "step"|"next"|"finish"|"continue"|"back"|"reverse"
---@param rejection_step? integer The step at which the policy rejected the request.
---@return "step"|"breakpoint"|"decision"|"entry"|"end", Breakpoint?, string?
function Session:move(motion, rejection_step)
    local steps = self.trace.steps
    local direction, is_target = table.unpack(MOTIONS[motion])
    -- Past the end of the trace there is no current step. Use one with no file, no line and an infinite stack depth.
    local from = steps[self.position] or { 0, 0, math.huge }
    local last = direction > 0 and #steps or 1
    for position = self.position + direction, last, direction do
        self.position = position
        local breakpoint, problem = breakpoint_at(self, position)
        if breakpoint then return "breakpoint", breakpoint, problem end
        if position == rejection_step then return "decision" end
        if is_target(steps[position], from) then return "step" end
    end
    self.position = direction > 0 and #steps + 1 or 1
    return direction > 0 and "end" or "entry"
end

return M
