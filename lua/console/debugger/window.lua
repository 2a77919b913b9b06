--- Downloads a node's replay window, which is the recent history that the debugger can replay. The download contains
--- a snapshot, the log entries after the snapshot, and the rejected requests. The code that runs on the node is in
--- lua/features/policies/node/replay_download.lua.
local access_keys = require "features.access.stored"
local cluster = require "console.connection.cluster"
local core = require "usher.house"
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local text = require "console.debugger.text"

local M = {}

--- The command line, which names the cluster and the output format.
---@type Invocation
M.invocation = nil

local RETRIES = 5

local connection

--- Downloads arrive in "bytes" frames, or as base64 in "data" frames. A "node" frame means that the command has started
--- again.
local function download(words)
    connection = connection or cluster.connect(M.invocation)
    local parts, is_base64 = {}, false
    local response = connection:stream(words, { on_frame = function(kind, data)
        if kind == "node" then parts = {} end
        if kind == "data" or kind == "bytes" then parts[#parts + 1], is_base64 = data, kind == "data" end
    end })
    for i, part in ipairs(is_base64 and parts or {}) do
        parts[i] = core.codecs.crypto.unbase64(part) or text.fail("INTERNAL", "the download is damaged")
    end
    return response, table.concat(parts)
end

--- Runs a command on the cluster, and returns its decoded response and any downloaded bytes. It raises an error if the
--- command fails.
---@return table, string
function M.call(...)
    local words = { ... }
    for i, word in ipairs(words) do words[i] = tostring(word) end
    local response, bytes = program.amending(function(problem) problem.code = native.public_code(problem) end,
        download, words)
    return core.json.decode(response), bytes
end

--- A request that precedes an erasure. The node has masked its words.
---@class MaskedRequest: RecordedRequest
---@field has_hidden_words boolean

local function download_masked(after, last)
    local _, lines = M.call("policy", "download", "requests", after, last)
    local requests, positions = {}, {}
    for line in lines:gmatch "[^\n]+" do
        requests[#requests + 1] = core.json.decode(line)
        positions[requests[#requests]] = #requests
    end
    table.sort(requests, function(a, b)
        return a.index < b.index or a.index == b.index and positions[a] < positions[b]
    end)
    return requests
end

--- A range of recent log entries and rejected requests that was downloaded from a node for replaying.
---@class ReplayWindow
---@field start integer The download contains the log entries after this index.
---@field commit integer The index of the node's last entry.
---@field now integer The node's time in milliseconds since 1970.
---@field zone? string
---@field version string The node's version of Usher.
---@field log string
---@field rejections string
---@field nodes_missing integer The number of nodes whose rejections are missing.
---@field masked_after? integer If `start` is an erasure, the node still has the requests after this index.
---@field masked MaskedRequest[] Those of them that were asked for.
local Window = {}
Window.__index = Window

--- Downloads the requests from log entry `first` up to `last`, and any earlier ones back to the preceding snapshot. By
--- default, it downloads the whole replay window.
---@param first? integer
---@param last? integer
---@return ReplayWindow
function M.download(first, last)
    -- Download the rejected requests first and the log second, so that the log is at least as recent as the rejections.
    local response, rejections = M.call("policy", "download", "rejections")
    local window = M.call("policy", "download", "window", (first or 1) - 1)
    last = math.min(last or window.commit, window.commit)
    local _, log_bytes = M.call("policy", "download", "log", window.start, last)
    window.log, window.masked = log_bytes, {}
    if window.masked_after and (first or 1) <= window.start then
        window.masked = download_masked(math.max(window.masked_after, (first or 1) - 1), math.min(last, window.start))
    end
    window.rejections, window.nodes_missing = rejections, response.nodes_missing
    return setmetatable(window, Window)
end

--- Takes a snapshot in pieces. It is for a `<close>` variable.
---@class SnapshotLoader
---@field feed fun(self: SnapshotLoader, bytes: string)
---@field reset fun(self: SnapshotLoader)

--- Returns the state after the snapshot at `index` and the log, as `native.state` does. The snapshot is loaded as it
--- arrives, because it is half as large as the state.
---@param index integer
---@param log string
---@param bytes_max? integer A larger snapshot raises a Problem.
---@return any store
---@return integer time_ms
function M.state_from(index, log, bytes_max)
    local loader <close>, bytes = native.snapshot_loader(), 0
    local progress <close> = progress_line.start "copying the state (MB)"
    local function fits() return bytes <= (bytes_max or math.huge) end
    local function on_frame(kind, data)
        if kind == "node" then loader:reset() end
        if kind ~= "bytes" then return end
        bytes = bytes + #data
        if fits() then loader:feed(data) end -- A frame handler cannot end the stream.
        progress:update(bytes // 1000000)
    end
    connection = connection or cluster.connect(M.invocation)
    program.amending(function(problem)
        connection:close() -- The rest of the snapshot may be unread.
        problem.code = native.public_code(problem)
    end, connection.stream, connection, { "usher:policy", "download", "snapshot", tostring(index), "raw" },
        { on_frame = on_frame })
    if not fits() then program.fail("LIMIT", "the state is too large to copy") end
    progress:stage "checking the copy"
    return native.state(log, loader)
end

local function download_current(bytes_max)
    local window = M.call("usher:policy", "download", "window", math.maxinteger)
    local _, log = M.call("usher:policy", "download", "log", window.start, window.commit, "raw")
    local store, time_ms = M.state_from(window.start, log, bytes_max)
    return store, math.max(window.now, time_ms), window.zone
end

--- Downloads the node's current state, as a store of `usher.house`.
---@param bytes_max? integer As for `state_from`.
---@return any store
---@return integer now_ms The node's time, which is never before the state's.
---@return string? zone
function M.current_state(bytes_max)
    for _ = 1, RETRIES do -- An erasure or a new snapshot can come between the parts.
        local store, time_or_problem, zone = program.try(download_current, bytes_max)
        if store then return store, time_or_problem, zone end
        if time_or_problem.code ~= "NOTFOUND" then error(time_or_problem, 0) end
    end
    return download_current(bytes_max)
end

--- Iterates over the downloaded requests. The requests are not run, so no snapshot is needed.
---@return fun(): RecordedRequest?
function Window:requests()
    local list, count = native.replay(self.log, self.rejections), 0
    return function()
        count = count + 1
        if self.masked[count] then return self.masked[count] end
        local request = list:next()
        -- Skip rejected requests that are older than the downloaded log entries.
        while request and request.index <= self.start do request = list:next() end
        return request
    end
end

--- Downloads the newest snapshot whose log index is less than `index`, and returns a replay that starts from it.
---@param index integer
---@return Replay
function Window:replay_from(index)
    local start = M.call("policy", "download", "window", index - 1).start
    if start >= index then text.fail("NOTFOUND", "the request has just left the replay window") end
    local _, snapshot = M.call("policy", "download", "snapshot", start)
    return native.replay(self.log, self.rejections, snapshot, self.zone)
end

--- Returns a replay without requests, in the state before the entry `index` with the later erasures repeated.
---@param index integer
---@return Replay
function Window:erased_state(index)
    local _, snapshot = M.call("usher:earlier-state", "index", index - 1)
    return native.replay("", "", snapshot, self.zone)
end

--- Returns a warning if some nodes did not send their records of rejected requests, and otherwise nil.
---@return string?
function Window:warning()
    if self.nodes_missing == 0 then return nil end
    return ("%d of the nodes did not send the requests that they had rejected"):format(self.nodes_missing)
end

--- Returns the cluster's commands by name, each as a table that `native.masks` accepts.
local function download_definitions()
    local by_name = {}
    for _, command in ipairs((M.call "commands")) do
        local definition = { name = command.name, args = {}, options = {} }
        for _, one in ipairs(command.args) do
            table.insert(one.option and definition.options or definition.args,
                { one.name, one.type == "bool" and "bool" or "string", many = one.many, secret = one.secret })
        end
        by_name[command.name] = definition
    end
    return by_name
end

local definitions

--- Formats a recorded request as a command line in which secret arguments are masked.
---@param request RecordedRequest
---@return string
function M.masked_command(request)
    definitions = definitions or download_definitions()
    local words, shown = request.words, {}
    local masks = native.masks(words, definitions[(words[1]:lower():gsub("^usher:", ""))])
    for i, word in ipairs(words) do
        shown[i] = masks[i] and word:sub(1, masks[i]) .. "***" or word
    end
    return text.command(shown)
end

local INTERNAL_USERS = { jobs = true, script = true, webhooks = true, ["usher:logins"] = true }

--- Returns the record of the user "key:NAME" or "person:NAME", or nil. See lua/features/access.
local function find_stored_user(replay, user_name)
    local kind, name = user_name:match "^(%l+):(.*)"
    local data = kind == "key" and access_keys.api_key or kind == "person" and access_keys.person
    for _, value in ipairs(data and replay:values(data.prefix) or {}) do
        local record = core.json.decode(value)
        if record.name == name then return { access = record.access, staff_role = record.staff_role } end
    end
end

--- Returns a function that finds the user record for a name, because the log stores only user names. A user from the
--- cluster's configuration gets its current rights. An API key is read from the replayed state. Guests, plugins,
--- anonymous clients and internal users get fixed records. For an unknown name, the function returns a user with
--- `client` access, and its second result is false.
---@param replay Replay
---@return fun(name: string): table, boolean
function M.users(replay)
    local users = M.call("usher:config").users or {}
    local has_users = next(users) ~= nil
    return function(name)
        local user = users[name] or find_stored_user(replay, name)
        if user then
            user.name = name
            return user, true
        elseif name == "guest" then
            return { name = name, access = "client", guest = "" }, true
        elseif name:find "^plugin:" then
            return { name = name, access = "operator", roles = { "plugin" } }, true
        elseif name == "" or name == "default" then -- An anonymous client is an admin if no users are configured.
            return { name = name, access = has_users and "public" or "admin" }, true
        end
        -- An internal user is an admin. Any other name is unknown.
        return { name = name, access = INTERNAL_USERS[name] and "admin" or "client" }, INTERNAL_USERS[name] == true
    end
end

return M
