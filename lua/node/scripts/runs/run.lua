--- The run of a client script or a scheduled job, from its first write to its end (docs/internals/runs.md).
local advice = require "base.run_advice"
local changed_orders = require "node.scripts.runs.changed_orders"
local crypto = require("base.codecs").crypto
local sources = require "node.scripts.runs.sources"

local WORDS_MAX, WORD_BYTES_MAX = 12, 60
local NO_OPTIONS = {}

local stop_message ---@type fun(): string

--- What the client says about a run (console/scripts/options.lua).
---@class RunOptions
---@field work? string[] Hashes of the script and its arguments.
---@field resume? integer
---@field again? boolean
---@field review? boolean
---@field must_declare? string[] The options that the script gets, which `script.arguments` must declare.
---@field misplaced? string From a client of 0.9.0, which may send no `must_declare`: such an option that `run` has too.
---@field unknown? string Likewise: one that the script's text does not mention.
---@field literal_from? integer The position of the first argument that followed `--`.
---@field seed? string Decides the script's random numbers. Its preview gets the same.
---@field started_at? integer The `started_at` of the execution that has preceded this one.
---@field element? "old"|"new" Which element a half-done unit gets if the input was corrected.
---@field yes? boolean
---@field can_approve? boolean Whether a person answers the frames `approve` and `confirm`.
---@field preview? boolean Whether this dry run is the preview of a paused script.
---@field describes? boolean Whether the client of this dry run takes the frames `amounts` and `title`.
---@field wants_samples? boolean With `describes`: whether it takes a `sample` for each write, in place of a row.
---@field files? string[] For each argument, "" or the name of the file that it stands for.
---@field limits? RunLimits
---@field agreed? table<string, integer> The amounts of the dry run that the user has agreed to.

---@class ActiveRun
---@field context ClientScriptContext
---@field options RunOptions
---@field call function Runs a command without counting it as the script's.
---@field token integer The leader accepts a run's writes only with its newest token.
---@field started_at integer `script.started_at`.
---@field is_resumed? boolean
---@field id? integer It is set once the run has begun.
---@field tag_start? string
---@field start_index? integer The end of this node's log when the script started, if it may need an approval.
---@field changed_orders? string[] Those that have changed between then and the approval, until the leader has them.
---@field details table What `record-run` needs to begin or resume it.
---@field script_limits? RunLimits
---@field declared table<string, true> The options that the script has declared, with their dashes.
---@field files table<string, true> The paths that this attempt has opened to replace.
---@field opened table<string, true> All paths that it has opened.
---@field is_allowed? boolean Whether it has passed bounds.lua.
---@field is_repeatable? boolean
---@field has_drawn? boolean Whether this resumed attempt had drawn a random number when its unit began.
---@field has_kept_limit? boolean Whether an option of an earlier attempt limits it.
---@field has_drafts? boolean Whether the client holds back what it has written to files.
---@field reads integer How many pieces of input sources.lua has counted.
---@field input_digests table<integer, string> By the number of pieces.
---@field earlier_sources? RunSources Those that this resumed attempt is compared with.
---@field has_other_script? boolean
---@field arguments string[]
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
    if self.context.job then return self.context.host.log("info", text) end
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

local function record(run, change, details, ...)
    details.run, details.token, details.script_limits = run.id or run.options.resume, run.token, run.script_limits
    return run.call("usher:record-run", change, json.encode(details), ...)
end

--- Calls `record-run`, with any further words.
---@type fun(run: ActiveRun, change: string, details: table, ...: string): any, string?, string?, string?
Run.record = record

local function is_shown(word) return #word <= WORD_BYTES_MAX and utf8.len(word) and not word:find "@" end

--- Shows the arguments that are files by their names, so that a colleague can tell with which ones to resume.
local function name_files(run)
    local files, words = json.list(), run.details.words
    for i = 2, #words do
        local option, path = run.arguments[i - 1]:match "^(%-%-[%l-]+=)(.*)$"
        path = path or run.arguments[i - 1]
        local name = run.opened[path] and path:match "[^/]*$" or (run.options.files or NO_OPTIONS)[i - 1] or ""
        if name ~= "" and is_shown(name:match "^@?(.*)") then
            files[#files + 1], words[i] = name, (option or "") .. name
        end
    end
    run.details.files = files
end

local function description(run)
    local arg, options = run.context.globals.arg, run.options
    local words = { arg[0]:match "[^/]*/script%.lua$" or arg[0]:match "[^/]*$", table.unpack(arg) }
    run.file_name = words[1] ~= "stdin" and words[1] or nil
    local work = options.work or { Run.hash(table.concat(words, "\0")) }
    for i, word in ipairs(words) do
        words[i] = i <= WORDS_MAX and (is_shown(word) and word or "?") or nil
    end
    return { words = words, work = work, again = options.preview, limits = options.limits,
        agreed = options.agreed, reviewing = options.review and run.context.dry_run }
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

--- Returns whether the script has yet to pause before its first write.
---@return boolean
function Run:will_pause() return not self.is_allowed end

--- Records that the file now belongs to the run, as soon as that has begun, so that resuming keeps its lines.
---@param path string
function Run:note_file(path)
    if self.id and not self.files[path] and not self:will_pause() then record_file(self, path) end
    self.files[path] = true
end

--- Must be called before the script reads anything.
function Run:note_start()
    local host, options = self.context.host, self.options
    if not (options.can_approve or options.review) then return end
    host.emit("started", tostring(self.started_at))
    if not (host.spec or self.context.dry_run) then self.start_index = host.applied() end
end

local function enter(run, id)
    run.id, run.tag_start = id, ("%d +%d "):format(id, run.token)
    if not (run.context.dry_run or run.context.job) then run.context.host.enter_run(id, run.token) end
    if run.options.work and not run.context.dry_run then
        run.context.host.emit("run", json.encode { run = id, token = run.token })
    end
    changed_orders.record(run)
    for path in pairs(run.files) do record_file(run, path) end
end

--- Returns the hashes by which other runs of this script are found, whatever their arguments.
---@return string[]
function Run:names()
    local names = { self.file_name and Run.hash("name " .. self.file_name) }
    names[#names + 1] = Run.hash("text " .. self.context.source)
    return names
end

--- Returns whether the run has limits, which only a recorded run can keep.
---@return boolean
function Run:is_bounded()
    return (self.options.limits or self.options.agreed or next(self.script_limits or NO_OPTIONS)) ~= nil
end

local function check_declared(run)
    local options = run.options
    for _, option in ipairs(options.must_declare or { options.misplaced or options.unknown }) do
        if not run.declared[option:gsub("_", "-")] then
            run:stop(("the script does not declare the option %s; nothing was done"):format(option), "BADARG",
                "check its spelling, declare it with script.arguments, or put -- before it")
        end
    end
end

local function tell_drafts(run, state)
    local answer = run.has_drafts and run.context.ask_client("file", json.encode { drafts = state })
    if answer and answer.code then run:stop(answer.message, answer.code, answer.hint) end
end

--- An approval ends with its attempt. With --review, it also takes the place of the limits that the run has kept.
local function renew_bounds(run)
    local options = run.options
    local drops_limits = options.review and not options.yes or nil
    run:must(record(run, "limit", { reviewing = true, agreed = options.agreed, limits = options.limits,
        drops_limits = drops_limits }))
    changed_orders.record(run)
    for path in pairs(run.files) do record_file(run, path) end
end

--- Returns only if the script may change something, which may first need the user's approval.
function Run:check()
    if self.stopped then error(self.stopped, 0) end
    if not self:will_pause() then return sources.check(self) end
    tell_drafts(self, "waiting")
    check_declared(self)
    if not self.context.dry_run then require "node.scripts.runs.bounds"(self) end
    sources.check(self)
    tell_drafts(self, "allowed")
    if self.id then renew_bounds(self) end
    self.is_allowed = true
end

local function summary(other) return ("run %s, has made %s"):format(advice.named(other), advice.writes(other)) end

--- A dry run skips bounds.lua, so it only names the runs whose writes a real one might repeat.
---@param earlier? table One with the same arguments.
---@param related? table A failed one with other arguments.
local function warn_of_runs(run, earlier, related)
    local is_finished = earlier and earlier.outcome == "finished"
    if earlier and not run.options.again then
        run:note(("warning: %s with this script and these arguments, and %s; this run starts from the beginning")
            :format(summary(earlier), is_finished and "is already finished" or "has not finished"))
    elseif earlier and not is_finished then
        run:note(advice.repetition(earlier))
    end
    if not related then return end
    run:note(("warning: %s, and has not finished; this run may repeat its writes"):format(summary(related)))
end

--- Begins the run if it has not begun. Returns true, or fails like a command.
function Run:begin()
    self:check()
    if self.id then return true end
    local details = self.details
    name_files(self)
    details.names, details.guards_starts = self:names(), not self.is_repeatable or nil
    details.script_started_at, details.sources = self.started_at, sources.of(self)
    repeat
        local response, message, code, hint = record(self, "begin", details)
        if not response then return nil, message, code, hint end
        if response.run then
            enter(self, response.run.run)
        elseif response.earlier or response.related then
            warn_of_runs(self, response.earlier, response.related)
            details.again = true
        end
    until self.id
    return true
end

--- Takes over the run that the client has named, or that of the job. Returns false if that is finished.
---@return boolean
function Run:resume()
    local response = self:must(record(self, self.context.job and "attempt" or "resume", self.details))
    local run = response.run
    self.has_kept_limit, self.started_at = response.has_limit, response.script_started_at or run.started_at
    if run.outcome == "finished" then
        self:note(("run %d is already finished"):format(run.run))
        return false
    end
    self.is_resumed = true
    sources.expect(self, response.sources)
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

--- Implements `script.limit`, which must call it in a tail call.
---@param limits RunLimits
function Run:limit(limits)
    local shapes = require "base.shapes"
    local count = shapes.whole(0, math.maxinteger, "a whole number that is not negative")
    shapes.need(shapes.record { writes = count, money = count }, "script.limit", limits, 2)
    self.script_limits = limits
    if self.id then self:must(record(self, "limit", {})) end
end

function Run:finish()
    if self.stopped then error(self.stopped, 0) end
    sources.check(self, true)
    if not self.id or self.context.dry_run or self.context.job then return end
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
        corrected = 0, declared = {}, files = {}, opened = {},
        reads = 0, input_digests = {}, started_at = context.options.started_at or context.host.now() }, Run)
    if context.job then
        run.is_allowed = true
        run.details = { job = context.job, code = Run.hash(context.source) }
        return run
    end
    run.arguments = { table.unpack(context.globals.arg) }
    run.details = description(run) -- The script may change `arg`.
    return run
end

return Run
