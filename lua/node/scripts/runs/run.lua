--- The run of a client script, from its first write to its end (docs/internals/runs.md).
local cluster_support = require "node.scripts.cluster_support"
local crypto = require("base.codecs").crypto
local input = require "node.scripts.runs.input"
local version = require "node.scripts.version"

local WORDS_MAX, WORD_BYTES_MAX = 12, 60
local NO_OPTIONS = {}
local REPEATABLE = "if starting again never does harm, call script.repeatable() in the script"

local stop_message ---@type fun(): string

--- What the client says about a run (console/scripts/options.lua).
---@class RunOptions
---@field work? string[] Hashes of the script and its arguments.
---@field resume? integer
---@field again? boolean
---@field review? boolean
---@field misplaced? string An option of `run` that the user has put after the script's name.
---@field unknown? string An option after the script's name that the script does not seem to have.
---@field must_declare? string[] The options that the script gets, which `script.arguments` must declare.
---@field element? "old"|"new" Which element a half-done unit gets if the input was corrected.
---@field can_ask? boolean
---@field limits? RunLimits
---@field agreed? table<string, integer> The amounts of the dry run that the user has agreed to.

---@class ActiveRun
---@field context ClientScriptContext
---@field options RunOptions
---@field call function Runs a command without counting it as the script's.
---@field token integer The leader accepts a run's writes only with its newest token.
---@field id? integer It is set once the run has begun.
---@field tag_start? string
---@field details table What `record-run` needs to begin or resume it.
---@field is_recorded boolean False if the cluster cannot record the run.
---@field script_limits? RunLimits
---@field declared table<string, true> The options that the script has declared, with their dashes.
---@field files table<string, true> The paths that this attempt has opened to replace.
---@field file_name? string
---@field corrected integer The number of units that had written before their elements were corrected.
---@field stopped? table The error that every further write raises.
local Run = {}
Run.__index = Run

Run.OPTION = "--usher-run"

---@param text string
---@return string
function Run.hash(text) return crypto.hex(crypto.hash("sha256", text):sub(1, 12)) end

--- Makes an error message fit for JSON. It may quote a binary argument.
---@param text? string
---@return string?
function Run.as_utf8(text) return text and (utf8.len(text) and text or (text:gsub("[\128-\255]", "?"))) end

--- Prints a line on the client's standard error.
---@param text string
function Run:note(text)
    local emit = self.context.host.emit
    if self.context.is_extended then emit("write", "2 " .. text .. "\n") else emit("progress", text .. "\n") end
end

--- Ends the script with an error. Catching it does not let the script write again.
---@param message string
---@param code string
---@param hint? string
function Run:stop(message, code, hint)
    self.stopped = self.stopped or { code = code, message = message, hint = hint }
    error(self.stopped, 0)
end

--- Returns whether a command has failed because the leader has stopped the run.
---@param message? string
---@return boolean
function Run.is_stop(message) return message ~= "" and message == stop_message() end

--- Returns a command's response, or stops the run.
function Run:must(response, ...)
    if response == nil then self:stop(...) end
    return response
end

local function record(run, change, details)
    details.run, details.token, details.script_limits = run.id or run.options.resume, run.token, run.script_limits
    return run.call("usher:record-run", change, json.encode(details))
end

local function description(run)
    local arg, options = run.context.globals.arg, run.options
    local words = { arg[0]:match "[^/]*/script%.lua$" or arg[0]:match "[^/]*$", table.unpack(arg) }
    run.file_name = words[1] ~= "stdin" and words[1] or nil
    local work = options.work or { Run.hash(table.concat(words, "\0")) }
    for i, word in ipairs(words) do
        local is_shown = #word <= WORD_BYTES_MAX and utf8.len(word) and not word:find "@"
        words[i] = i <= WORDS_MAX and (is_shown and word or "?") or nil
    end
    return { words = words, work = work, again = options.again, limits = options.limits, agreed = options.agreed,
        reviewing = options.review and run.context.dry_run }
end

--- Returns the ID under which a file is recorded like a half-done unit. A run can be resumed in another folder.
---@param path string
---@return string
function Run.file_id(path) return "o" .. Run.hash(path:match "[^/]*$") end

local function record_file(run, path)
    if run.context.dry_run then return end
    run:must(run.call("usher:record-run", Run.OPTION, ("%smark  %s open "):format(run.tag_start, Run.file_id(path)),
        "mark"))
end

--- Records that the file now belongs to the run, as soon as that has begun, so that resuming keeps its lines.
---@param path string
function Run:note_file(path)
    if self.id and not self.files[path] then record_file(self, path) end
    self.files[path] = true
end

local function enter(run, id)
    run.id, run.tag_start = id, ("%d %d "):format(id, run.token)
    if run.options.work and not run.context.dry_run then
        run.context.host.emit("run", json.encode { run = id, token = run.token })
    end
    for path in pairs(run.files) do record_file(run, path) end
end

--- Returns the hashes by which other runs of this script are found, whatever their arguments.
local function names_of(run)
    local names = { run.file_name and Run.hash("name " .. run.file_name) }
    if version.has "runs_by_script" then names[#names + 1] = Run.hash("text " .. run.context.source) end
    return names[1] and cluster_support.has "runs_by_script" and names or nil
end

local function is_confirmed(run, question)
    local answer = run.options.can_ask and run.context.ask_client("confirm", json.encode { text = question })
    return answer and answer.yes
end

local function summary(earlier)
    return ("run %d%s has made %d write%s"):format(earlier.run, earlier.user ~= "" and " by " .. earlier.user or "",
        earlier.writes, earlier.writes == 1 and "" or "s")
end

--- Returns only if the script is to start although its run `related`, with other arguments, has not finished. A run
--- that has not failed may still be going, so it stops nothing.
local function allow_other_work(run, related)
    local has_failed, is_strict = related.outcome == "failed", version.has "runs_by_script"
    local message = ("%s as `%s`, and %s"):format(summary(related), related.script,
        has_failed and "has not finished" or "is still going or was interrupted")
    if run.context.dry_run or not (has_failed and is_strict) then
        return (has_failed or is_strict) and run:note(("warning: %s; this run may repeat its writes"):format(message))
    end
    if is_confirmed(run, message .. ".\nStart this run, which may repeat its writes?") then return end
    run:stop(message, "CONFLICT", ("finish it with `usher run --resume %d ...` and its own arguments, or start this "
        .. "one with `usher run --again ...`; %s"):format(related.run, REPEATABLE))
end

--- Returns only if the work of the run `earlier` is to start from the beginning.
local function allow_repetition(run, earlier)
    local is_finished = earlier.outcome == "finished"
    local message = ("%s with this script and these arguments, and %s"):format(summary(earlier),
        is_finished and "is already finished" or "has not finished")
    local hint = is_finished and "nothing was done"
        or ("finish it with `usher run --resume %d ...`, or repeat all of it with `usher run --again ...`; %s")
            :format(earlier.run, REPEATABLE)
    if run.context.dry_run or not (run.options.can_ask or version.has "unfinished_run_refuses" and not is_finished) then
        return run:note(("warning: %s; this run starts from the beginning"):format(message))
    end
    if is_confirmed(run, message .. ".\nStart from the beginning, and repeat its writes?") then return end
    run:stop(message, "CONFLICT", hint)
end

--- Returns whether the run has limits, which only a recorded run can keep.
---@return boolean
function Run:is_bounded() return (self.options.limits or self.options.agreed or self.script_limits) ~= nil end

local function need_record(run)
    if run.is_recorded then return end
    run:stop("resuming or limiting a run needs version 0.7.0 on every node", "CONFLICT",
        require("engine.capabilities").HINT)
end

--- A script for an earlier version keeps its arguments, unless the user stops it.
local function allow_unknown_option(run)
    local message = "the script does not seem to have the option " .. run.options.unknown
    local hint = "options of `run`, such as --dry-run, come before the script's name; "
        .. "to pass this one to the script, put -- before it"
    run.options.unknown = nil
    if not version.has "unknown_option_refuses" then
        run:note(("warning: %s; %s"):format(message, hint))
        if run.context.dry_run or not run.options.can_ask then return end
        if is_confirmed(run, "Run the script, with real writes?") then return end
    end
    run:stop(message .. "; nothing was done", "BADARG", hint)
end

--- Raises an error if the script must change nothing more.
function Run:check()
    if self.stopped then error(self.stopped, 0) end
    if self.options.misplaced then
        self:stop(self.options.misplaced .. " must come before the script's name; nothing was done", "BADARG",
            "to pass it to the script, put -- before it")
    end
    for _, option in ipairs(self.options.must_declare or NO_OPTIONS) do
        if not self.declared[option] then
            self:stop(("the script does not declare the option %s; nothing was done"):format(option), "BADARG",
                "check its spelling, declare it with script.arguments, or put -- before it")
        end
    end
    if self.options.unknown then allow_unknown_option(self) end
end

--- Begins the run if it has not begun. Returns true, or fails like a command.
function Run:begin()
    self:check()
    if self.id or not self.is_recorded then return true end
    local details = self.details
    details.names = names_of(self)
    repeat
        local response, message, code, hint = record(self, "begin", details)
        if not response then return nil, message, code, hint end
        if response.run then
            enter(self, response.run.run)
        elseif response.earlier or response.related then
            if response.earlier then allow_repetition(self, response.earlier) end
            if response.related then allow_other_work(self, response.related) end
            details.again = true
        end
    until self.id
    return true
end

--- Takes over the run that the client has named. Returns false if that is finished.
---@return boolean
function Run:resume()
    local run = self:must(record(self, "resume", self.details)).run
    if run.outcome == "finished" then
        self:note(("run %d is already finished"):format(run.run))
        return false
    end
    enter(self, run.run)
    return true
end

--- Returns what the run has stored, by key.
---@param kind "unit"|"note"
---@return table<string, any>
function Run:progress(kind)
    local values, after = {}, nil
    repeat
        local page = self:must(self.call("usher:run-progress", tostring(self.id), kind, table.unpack { after }))
        for key, value in pairs(page.values) do values[key] = value end
        after = page.after
    until not after
    return values
end

---@param limits RunLimits
function Run:limit(limits)
    need_record(self)
    self.script_limits = limits
    if self.id then self:must(record(self, "limit", {})) end
end

function Run:finish()
    if self.stopped then error(self.stopped, 0) end
    if not self.id or self.context.dry_run then return end
    local response, message, code, hint = record(self, "finish", {})
    if code == "CONFLICT" then self:stop(message, code, hint) end
    if not response then
        self:note(("warning: the script has ended, but run %d may stay unfinished: %s"):format(self.id, message))
    elseif self.options.resume and response.run then
        local writes = response.run.writes
        self:note(("run %d is finished, with %d write%s in all"):format(self.id, writes, writes == 1 and "" or "s"))
    end
    if self.corrected == 0 then return end
    self:stop(("%d of its units had written before the input was corrected"):format(self.corrected), "CONFLICT",
        "check those that are named above, and correct them by hand")
end

---@param context ClientScriptContext
---@param call function
---@return ActiveRun
function Run.new(context, call)
    stop_message = context.host.run_stop
    local run = setmetatable({ context = context, options = context.options, call = call, token = context.host.token(),
        is_recorded = cluster_support.has "runs", corrected = 0, declared = {}, files = {} }, Run)
    input.add_arguments(context)
    run.details = description(run) -- The script may change `arg`.
    if run:is_bounded() or run.options.resume then need_record(run) end
    return run
end

return Run
