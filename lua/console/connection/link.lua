--- The link to whichever node of a cluster the client uses: its socket, its console session, and the order of replies.
---
--- Replies arrive in the order of the requests. Three kinds may be pending: a reply to USHER.PROMPT, late output of
--- requests that timed out, and the reply that the caller waits for, which is always the last.
---
--- A lost connection raises IO, and one that cannot be opened UNREACHABLE. Every wait ends at the third Ctrl-C.
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"

local SESSION_MS = 10000
local QUICK_MS = 1500 -- For requests that must not hold up the user, such as tab completion.
local POLL_MS = 100
local OUTSIDE_ROLES = { founding = true, quarantined = true, removed = true }

--- Ctrl-C affects a request only if it is caught, and `on_waiting` or `close_on_interrupt` is set.
---@class ConnectionHooks
---@field on_frame? fun(kind: string, text: string, columns: string)
---@field on_waiting? fun() Called at the second Ctrl-C. The first cancels the request, and the third disconnects.
---@field close_on_interrupt? boolean
---@field deadline_ms? number When to give up a line or a script, and close the socket. A hook may set it.
---@field activity? string What a terminal shows while the node is silent.

--- How long to wait for replies.
---@class ReplyWait
---@field hooks? ConnectionHooks
---@field deadline_ms? number
---@field silence_ms? integer The longest time without any bytes.
---@field presses? integer How many presses of Ctrl-C have been handled.

---@class NodeLink
---@field addresses string[]
---@field at integer The position of the current address.
---@field login { user?: string, password?: Password }
---@field socket? NodeSocket
---@field has_session? boolean
---@field session_count integer
---@field status? string The node's latest reply to USHER.PROMPT, as JSON.
---@field confirms? boolean Whether the hooks of its lines answer the frame `confirm`.
---@field status_asked_ms? number When the unanswered USHER.PROMPT was sent.
---@field stale_streams integer How many requests have timed out and may still send output.
local Link = {}

---@return string
function Link:address() return self.addresses[self.at] end

--- Returns how many console sessions it has opened. A session's variables end with its socket.
---@return integer
function Link:sessions() return self.session_count end

function Link:next_address() self.at = self.at % #self.addresses + 1 end

--- Closes the socket. A later request connects again.
function Link:close()
    if self.socket then self.socket:close() end
    self.socket, self.has_session, self.stale_streams = nil, false, 0
    self.status, self.status_asked_ms = nil, nil
end

--- Tells whether a node is silent, or says that it is outside the cluster. Only operators learn its role.
local function is_outside(socket)
    local reply = socket:call({ "USHER.PROMPT" }, SESSION_MS)
    return not reply or reply.text and OUTSIDE_ROLES[(host.json.decode(reply.text) or {}).role]
end

--- Returns the socket. If there is none, it tries each address once, but stops at an error such as a failed login.
--- A node outside the cluster is the last choice.
---@return NodeSocket
function Link:connect()
    if self.socket then return self.socket end
    local last_choice
    for _ = 1, #self.addresses do
        local socket, problem = program.try(native.dial, self:address(), self.login)
        if not socket then
            if problem.code ~= "UNREACHABLE" or #self.addresses == 1 then error(problem) end
        elseif #self.addresses > 1 and is_outside(socket) then
            socket:close()
            last_choice = last_choice or self.at
        else
            self.socket = socket
            return socket
        end
        self:next_address()
    end
    if last_choice then
        self.at, self.socket = last_choice, native.dial(self.addresses[last_choice], self.login)
        return self.socket
    end
    return program.fail("UNREACHABLE",
        ("none of the %d nodes can be reached (%s, ...)"):format(#self.addresses, self.addresses[1]),
        "is the cluster running? start a node with `usher node --id 0`")
end

--- Closes the socket and raises IO.
---@param why string
function Link:fail(why)
    self:close()
    program.fail("IO", ("the connection to %s was lost: %s"):format(self:address(), why))
end

---@return any
local function checked(link, result, why)
    if why then link:fail(why) end
    return result
end

---@param words string[]
function Link:send(words) checked(self, self:connect():send(words)) end

--- Answers the running script, from its `on_frame`. Waiting for the next frame reports a lost connection.
---@param json string
function Link:answer(json) self:connect():send { "USHER.ANSWER", json } end

--- Returns the next reply to the current request, if it has been received.
local function take_reply(link)
    while true do
        local reply = checked(link, link.socket:take_reply())
        if not reply then return nil end
        -- Only the reply to USHER.PROMPT is a string. Streamed output comes as arrays.
        if link.status_asked_ms and reply.text then
            link.status, link.status_asked_ms = reply.text, nil
        elseif link.stale_streams > 0 then
            if reply.error or reply[1] == "done" then link.stale_streams = link.stale_streams - 1 end
        elseif link.status_asked_ms then
            link.status_asked_ms = nil
        else
            return reply
        end
    end
end

local function handle_interrupts(link, wait)
    for press = (wait.presses or 0) + 1, native.interrupt_count() do
        wait.presses = press
        if wait.hooks.close_on_interrupt then
            link:close()
            program.fail("CANCELED", "interrupted")
        elseif press == 1 then
            link:send { "USHER.KILL" }
        elseif press == 2 then
            wait.hooks.on_waiting()
        else
            local address = link:address()
            link:close()
            link:next_address()
            program.fail("CANCELED", ("stopped waiting for %s; the request may still take effect"):format(address))
        end
    end
end

--- Waits for the next reply to the current request. After a timeout, it returns nil and the socket stays open.
---@param wait ReplyWait
---@return NodeReply?
function Link:next_reply(wait)
    local interruptible = wait.hooks and (wait.hooks.on_waiting or wait.hooks.close_on_interrupt)
    local reply, heard_ms = take_reply(self), native.now_ms()
    local activity = wait.hooks and wait.hooks.activity
    local progress <close> = activity and progress_line.start(activity .. " (seconds)") or nil
    while not reply do
        if progress and not native.was_interrupted() then progress:update((native.now_ms() - heard_ms) // 1000 | 0) end
        local has_bytes, why = self.socket:receive(POLL_MS, interruptible)
        if interruptible then handle_interrupts(self, wait) end
        if checked(self, has_bytes, why) then
            reply, heard_ms = take_reply(self), native.now_ms()
        elseif native.now_ms() > (wait.deadline_ms or heard_ms + (wait.silence_ms or math.huge)) then
            return nil
        end
    end
    return reply
end

--- Like `next_reply`, but a timeout raises `code`. It also closes the socket, so that a late reply cannot be mistaken
--- for that of the next request.
---@param wait ReplyWait
---@param code string
---@return NodeReply
function Link:expect_reply(wait, code)
    local reply = self:next_reply(wait)
    if reply then return reply end
    self:close()
    return program.fail(code, self:address() .. " is not responding")
end

--- Sends a request, and returns the reply. It is not retried.
---@param words string|string[]
---@param ms? integer
---@return NodeReply
function Link:ask(words, ms)
    self:send(type(words) == "table" and words or { words })
    return self:expect_reply({ deadline_ms = native.now_ms() + (ms or QUICK_MS) }, "UNKNOWN")
end

local function poll(link, wants_status, ms)
    while take_reply(link) or checked(link, link.socket:receive(ms)) do ms = 0 end
    if wants_status and not link.status_asked_ms and link.stale_streams == 0 then
        link:send { "USHER.PROMPT" }
        link.status_asked_ms = native.now_ms()
    end
end

--- Reads pending replies, and tells whether the socket is still open.
---@param wants_status? boolean Whether to ask for a new `status`.
---@param ms? integer How long to wait for the first bytes.
function Link:poll(wants_status, ms)
    if self.socket then program.try(poll, self, wants_status, ms or 0) end
    return self.socket ~= nil
end

--- Opens a console session, unless one is open. If the node does not respond, the next attempt uses another.
---@param is_quick? boolean
---@return true
function Link:open_session(is_quick)
    if self:poll() and self.has_session then return true end
    self:connect()
    local reply = program.amending(function() self:next_address() end,
        self.ask, self, { "USHER.SESSION", "extended", self.confirms and "confirms" or nil },
        is_quick and QUICK_MS or SESSION_MS)
    if reply.error then error(native.parse_error(reply.error)) end
    self.has_session, self.session_count = true, self.session_count + 1
    return true
end

--- Returns the response of `commands`, without retries.
---@param is_patient? boolean Whether the answer matters more than a quick prompt.
---@return string
function Link:definitions(is_patient)
    if not self:poll() then program.fail("IO", "not connected") end
    return self:ask("commands", is_patient and SESSION_MS or nil).text
        or program.fail("INTERNAL", "the node did not send its command definitions")
end

--- Returns the completions for the text up to the cursor as JSON, or nil unless the node sends them quickly.
---@param line string
---@return string?
function Link:complete(line)
    if not self:poll() or not self.has_session then return nil end
    self:send { "USHER.COMPLETE", line }
    local wait, json = { deadline_ms = native.now_ms() + QUICK_MS }, nil
    for reply in function() return self:next_reply(wait) end do
        if reply.error then return nil end
        if reply[1] == "done" then return json end
        if reply[1] == "value" then json = reply[2] end
    end
    self.stale_streams = self.stale_streams + 1
    self:send { "USHER.KILL" }
end

return Link
