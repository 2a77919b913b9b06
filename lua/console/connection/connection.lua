--- Runs commands, console lines and scripts on any node of a cluster. docs/reference/resp.md describes the protocol.
---
--- Invariants:
---   1 A request is resent with the ID of its first attempt, so a command takes effect at most once. A resent line or
---     streamed command is also marked, so that the node rejects what could run twice: Lua code and node commands.
---   2 Lost connections, UNKNOWN, NOTREADY and BUSY are retried until the timeout, and NOQUORUM for QUORUM_MS.
---   3 `stream` does not retry a node command after an error response. `call` cannot recognize node commands.
---   4 UNREACHABLE means that nothing was sent. If a command may have run, the error is UNKNOWN.
local Link = require "console.connection.link"
local native = require "console.native"
local program = require "console.program"

local M = { RETRY_MS = 50 }

local TIMEOUT_MS = 30000
local QUORUM_MS = 3000 -- A normal election finishes within this time.
local REPORT_RETRY_MS = 1000 -- Earlier retries are not reported, so that a normal election stays unnoticed.
local SILENCE_MS = 10000 -- This is longer than an election, and than any response takes while there is a leader.
local RESUME_INTERVAL_MS = 5000 -- A live command, such as `watch`, gets a "resume" frame this often.
local DISCONNECTED = -1

local LOST = { IO = true, UNREACHABLE = true }
local TEMPORARY = { UNKNOWN = true, NOTREADY = true, BUSY = true }
-- These errors reveal nothing about an earlier attempt, because the request was not evaluated.
local INCONCLUSIVE = { IO = true, UNREACHABLE = true, NOQUORUM = true, NOTREADY = true, BUSY = true }

---@class ScriptFile
---@field name string
---@field text string
---@field args string[]
---@field named? table<string, true> The arguments as the user typed them, which it may open as files.
---@field modules? string A bundle.
---@field dry_run? boolean
---@field line? RunCommandLine

--- A connection to a cluster, which a `<close>` variable can hold. Responses are JSON.
---@class Connection: NodeLink
---@field timeout_ms integer
---@field profile? string The one that the user has named.
---@field before_sending? fun(is_resent?: boolean) Called with the session open. If it raises a Problem, the line or
--- script is not sent.
---@field aftermath? function Only a ScratchLink has it.
---@field verbs? table Only a ScratchLink has them.
local Connection = setmetatable({ __close = Link.close }, { __index = Link })
Connection.__index = Connection

--- One request with all of its attempts.
---@class ClientRequest
---@field hooks ConnectionHooks
---@field started_ms number
---@field may_have_run? boolean
---@field is_node_command? boolean Whether it runs on one node, and handles its own timeouts.
---@field resume? string The words, one per line, with which a live command continues on another node.
---@field reported? string The last reason for a retry that the user saw.

---@return ClientRequest
local function new_request(hooks) return { hooks = hooks, started_ms = native.now_ms() } end

local function age_ms(request) return native.now_ms() - request.started_ms end

local function is_interrupted(request)
    return (request.hooks.on_waiting or request.hooks.close_on_interrupt) and native.was_interrupted()
end

local function is_temporary(request, code)
    return TEMPORARY[code] or code == "NOQUORUM" and age_ms(request) < QUORUM_MS
end

local function has_time(connection, request) return age_ms(request) + M.RETRY_MS < connection.timeout_ms end

local function as_unknown(problem, hint)
    return { code = "UNKNOWN", message = "the outcome of the request is unknown: " .. problem.message,
        hint = hint or "check whether it took effect before you run it again" }
end

-- ---- Frames ----------------------------------------------------------------------------------

--- An error in the hook is only printed, because the remaining frames must still be read.
local function emit(request, kind, text, columns)
    if not request.hooks.on_frame then return end
    local ok, problem = pcall(request.hooks.on_frame, kind, text or "", columns or "")
    if not ok then program.report(problem) end
end

local function take_frame(request, wait, frame)
    if frame[1] == "resume" then
        request.resume, request.is_node_command = frame[2] ~= "" and frame[2] or nil, true
        wait.silence_ms = 3 * RESUME_INTERVAL_MS
        return
    end
    if frame[1] == "node" then
        request.is_node_command = true
        if wait.silence_ms == SILENCE_MS then wait.silence_ms = nil end -- It may be silent for any length of time.
    end
    emit(request, frame[1], frame[2], frame[3])
end

--- Sends a command once, passes its frames to the hooks, and returns its response.
local function stream_once(connection, request, words)
    local wait = { hooks = request.hooks, silence_ms = SILENCE_MS }
    connection:send(words)
    while true do
        local reply = connection:expect_reply(wait, "IO")
        if reply.error then error(native.parse_error(reply.error)) end
        if not reply[1] then return reply.text or "" end
        take_frame(request, wait, reply)
    end
end

--- Sends a line or a script once, passes its frames to the hooks, and returns its status and its error.
local function run_once(connection, request, words)
    local wait = { hooks = request.hooks }
    connection:send(words)
    while true do
        wait.deadline_ms = request.hooks.deadline_ms
        if wait.deadline_ms and native.now_ms() > wait.deadline_ms then connection:fail "the time is up" end
        local reply = connection:expect_reply(wait, "IO")
        if reply.error then return program.FAILED, native.parse_error(reply.error) end
        if reply[1] == "done" then
            local problem = (reply[3] or "") ~= "" and native.parse_error(reply[3]) or nil
            if problem then problem.traceback = reply[4] end
            return program.integer(reply[2]) or program.FAILED, problem
        end
        if reply[2] then take_frame(request, wait, reply) end
    end
end

-- ---- Live commands ---------------------------------------------------------------------------

local function switch_node(connection, request, problem)
    connection:close()
    connection:next_address()
    emit(request, "progress", ("%s; trying %s"):format(problem.message, connection:address()))
end

--- Tells whether a live command has failed because its node is stopping or unreachable.
local function has_lost_node(connection, request, problem)
    if not problem or not request.resume or is_interrupted(request) then return false end
    if problem.code ~= "UNKNOWN" or not connection.socket then
        return problem.code == "NOTREADY" or LOST[problem.code]
    end
    -- A stopping node and `kill` both end a statement with UNKNOWN, but only the former closes the connection.
    return not program.try(connection.ask, connection, "PING")
end

--- Continues a live command on the next node that responds, and again after each failure.
local function resume(connection, request, problem)
    request.started_ms = native.now_ms()
    while not is_interrupted(request) and age_ms(request) < connection.timeout_ms do
        switch_node(connection, request, problem)
        native.sleep_ms(M.RETRY_MS)
        local words, tried_ms = { "USHER.CALL" }, native.now_ms()
        for word in request.resume:gmatch "([^\n]*)\n?" do words[#words + 1] = word end
        local json
        json, problem = program.try(stream_once, connection, request, words)
        if json then return json end
        if not LOST[problem.code] and not is_temporary(request, problem.code) then break end
        -- The timeout starts again if the stream worked for a while.
        if native.now_ms() - tried_ms > RESUME_INTERVAL_MS then request.started_ms = native.now_ms() end
    end
    error(problem)
end

-- ---- Commands --------------------------------------------------------------------------------

--- Returns the words with a request ID, and that option as text. A new one follows the name, ahead of any `--`.
local function with_request_id(words)
    local at = program.has_option(words, "--request")
    if words[at] == "--request" then return words, table.concat(words, " ", at, math.min(at + 1, #words)) end
    if at then return words, words[at] end
    local id = native.random_id()
    return program.join({ words[1], "--request", id }, program.from(words, 2)), "--request " .. id
end

local function report_waiting(request, problem)
    if age_ms(request) < REPORT_RETRY_MS or request.reported == problem.message then return end
    request.reported = problem.message
    local hint = (problem.hint or "") ~= "" and "; " .. problem.hint or ""
    emit(request, "progress", "still retrying: " .. problem.message .. hint)
end

--- Calls `attempt` until it returns a response, or until its error is final.
local function run_command(connection, given, hooks, attempt)
    local request, words, id_option = new_request(hooks), with_request_id(given)
    while true do
        local json, problem = program.try(attempt, connection, request, words)
        if json then return json end
        if has_lost_node(connection, request, problem) then return resume(connection, request, problem) end
        local code = problem.code
        request.may_have_run = request.may_have_run or code == "IO" or code == "UNKNOWN"
        local may_retry = LOST[code] or not request.is_node_command and is_temporary(request, code)
        if not may_retry or is_interrupted(request) or not has_time(connection, request) then
            if not request.may_have_run or not INCONCLUSIVE[code] or request.resume then error(problem) end
            error(as_unknown(problem,
                not request.is_node_command and ("retry with %s, which applies it at most once"):format(id_option)))
        end
        if LOST[code] then connection:next_address() else report_waiting(request, problem) end
        native.sleep_ms(M.RETRY_MS)
    end
end

local function attempt_call(connection, request, words)
    local socket = connection:connect()
    local reply, why = socket:call(words, math.max(math.floor(connection.timeout_ms - age_ms(request)), 1))
    if not reply then
        connection:close()
        return program.fail("IO", ("%s: %s"):format(connection:address(), why))
    end
    if reply.error then error(native.parse_error(reply.error)) end
    return reply.text or program.fail("INTERNAL", connection:address() .. " sent a response that is not a string")
end

local function attempt_stream(connection, request, words)
    connection:poll()
    local verb = request.may_have_run and "USHER.AGAIN" or "USHER.CALL"
    return stream_once(connection, request, program.join({ verb }, words))
end

--- Runs a command, and returns its response.
---@param words string[]
---@return string
function Connection:call(words) return run_command(self, words, {}, attempt_call) end

--- Like `call`, and passes the output that precedes the response to the hooks. A live command survives its node.
---@param words string[]
---@param hooks ConnectionHooks
---@return string
function Connection:stream(words, hooks) return run_command(self, words, hooks, attempt_stream) end

--- Opens a second connection to the same node, as the same user.
---@return Connection
function Connection:another()
    return M.open { addresses = { self:address() }, user = self.login.user, password = self.login.password }
end

--- Saves a verified backup as a new file, and returns the node's description of it.
---@param file string
---@param option? "--stale"|"--temporary"
---@return string
function Connection:backup(file, option) return require "console.machine.backup_copy"(self, file, option) end

-- ---- Lines and scripts -----------------------------------------------------------------------

local function run_line(connection, line, hooks)
    local request, words = new_request(hooks), { "USHER.LINE", line, native.random_id() }
    while true do
        local has_session, problem = program.try(connection.open_session, connection)
        local status
        if has_session and connection.before_sending then connection.before_sending(request.may_have_run) end
        if has_session then status, problem = program.try(run_once, connection, request, words) end
        if status ~= program.DONE and has_lost_node(connection, request, problem) then
            request.hooks = { on_frame = hooks.on_frame, close_on_interrupt = true }
            emit(request, "value", resume(connection, request, problem))
            return program.DONE
        elseif status then
            local is_unknown = request.may_have_run and problem and INCONCLUSIVE[problem.code]
            return status, is_unknown and as_unknown(problem) or problem
        end
        -- Retries serve only to get the result of a line that may have run.
        if not LOST[problem.code] or is_interrupted(request) or not (has_session or request.may_have_run) then
            error(problem)
        end
        request.may_have_run, words[4] = true, "again"
        if has_session then switch_node(connection, request, problem) end
        if not has_time(connection, request) then error(as_unknown(problem)) end
        native.sleep_ms(M.RETRY_MS)
    end
end

local function run_script(connection, script, hooks)
    local verb = { "USHER.SCRIPT", script.dry_run and "dry-run" or "live", script.modules or "" }
    connection:open_session()
    if connection.before_sending then connection.before_sending() end
    return run_once(connection, new_request(hooks), program.join(verb, { script.name, script.text }, script.args))
end

--- Runs a console line. Instead of raising an error, it returns the node's status, or -1 if none arrives.
---@param line string
---@param hooks ConnectionHooks
---@return integer, Problem?
function Connection:run_line(line, hooks)
    local status, problem = program.try(run_line, self, line, hooks)
    return status or DISCONNECTED, problem
end

--- Like `run_line`, for a script. It is never resent.
---@param script ScriptFile
---@param hooks ConnectionHooks
---@return integer, Problem?
function Connection:run_script(script, hooks)
    local status, problem = program.try(run_script, self, script, hooks)
    return status or DISCONNECTED, problem
end

--- Connects to the first node that can be reached.
---@param to table With the fields `addresses`, `user`, `password` and `profile` of an Invocation.
---@param timeout_ms? integer The time for one command with its retries.
---@return Connection
function M.open(to, timeout_ms)
    local connection = setmetatable({ addresses = program.join(to.addresses), at = 1, session_count = 0,
        stale_streams = 0, login = { user = to.user, password = to.password }, timeout_ms = timeout_ms or TIMEOUT_MS,
        profile = to.profile }, Connection)
    connection:connect()
    return connection
end

return M
