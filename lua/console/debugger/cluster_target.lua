--- Prepares a recorded request or a new command for debugging, on a copy of the cluster's state.
local contains = require("base.collections").contains
local native = require "console.native"
local session = require "console.debugger.session"
local text = require "console.debugger.text"
local window = require "console.debugger.window"

local M = {}

local LISTED_MAX = 10
local LIST_HINT = "`usher policy requests` lists the requests in the replay window"

--- Formats the IDs and command names of up to LISTED_MAX requests as one line.
---@param requests RecordedRequest[]
local function list_of(requests)
    local parts = {}
    for i = 1, math.min(#requests, LISTED_MAX) do
        parts[i] = ("%s (%s)"):format(requests[i].id, text.command { requests[i].words[1] })
    end
    return table.concat(parts, ", ") .. (#requests > LISTED_MAX and ", ..." or "")
end

--- Adds the source files and a description of the active policy and plugins to a debug target, and returns the target.
---@return DebugTarget
local function with_policy(target)
    -- `target.owner` is the object that replays recorded requests. `problem` is set if a newer policy failed to load.
    local version, bundle, plugins, problem = target.owner:policy()
    local names = {}
    for _, plugin in ipairs(plugins) do
        if plugin.enabled then names[#names + 1] = plugin.name end
    end
    table.insert(target.description, ("Policy: version %d%s"):format(version,
        names[1] and ", with the plugins " .. table.concat(names, ", ") or ""))
    if problem then table.insert(target.description, "A newer version does not load here: " .. problem) end
    target.sources, target.folder = session.sources(bundle, plugins), native.absolute_path "."
    return target
end

--- Returns the reasons why a replay might differ from a recorded request, the most specific first.
local function mismatch_reasons(request, is_known_user, node_version)
    local reasons = {}
    if not is_known_user then reasons[1] = "The user no longer exists, and is replayed with `client` access." end
    if request.user == "guest" then reasons[#reasons + 1] = "The customer ID of a guest is not recorded." end
    -- INTERNAL can mean that the original request exceeded its CPU time limit.
    if request.code == "INTERNAL" then reasons[#reasons + 1] = "A replay has no limit on CPU time." end
    reasons[#reasons + 1] = "The policy keeps data in Lua variables between requests, or the user's roles have changed."
    reasons[#reasons + 1] = ("The leader and this debugger use different built-in code: the profile sets `lua`, or "
        .. "the Usher versions differ (the node runs %s)."):format(node_version)
    return reasons
end

--- Returns a replay in the state that a recorded request saw, and a function that runs it there as `Replay.run` does.
local function exact_replay(downloaded, wanted)
    local replay = downloaded:replay_from(wanted.index)
    local request = replay:next()
    while request and request.id ~= wanted.id do request = replay:next() end
    if not (request and request.rebuilt) then
        text.fail("CONFLICT", ("request %s cannot be reproduced, because the state that it saw was never committed")
            :format(wanted.id), "the leader changed at that moment")
    end
    return replay, function(user) return replay:run(user) end
end

--- The same for a request that precedes an erasure, of whose decision only the error code is known.
local function erased_replay(downloaded, wanted)
    if wanted.has_hidden_words then
        text.fail("NOTFOUND", ("request %s (%s) precedes an erasure, so its hidden arguments cannot be replayed")
            :format(wanted.id, text.command(wanted.words)),
            ("`scratch --at %d` in the console opens the state before it, where you can debug the command with other "
                .. "arguments"):format(wanted.index - 1))
    end
    local replay = downloaded:erased_state(wanted.index)
    return replay, function(user)
        local results = { replay:run_new(wanted.words, user, wanted.time) }
        local code = not results[1] and results[2] or nil
        if code ~= wanted.code then return false, table.unpack(results) end
        return nil, table.unpack(results)
    end
end

--- Returns a debug target that replays a recorded request.
---@param downloaded ReplayWindow
---@param wanted RecordedRequest
---@return DebugTarget
local function recorded_target(downloaded, wanted)
    local precedes_erasure = wanted.index <= downloaded.start
    local replay, run = (precedes_erasure and erased_replay or exact_replay)(downloaded, wanted)
    local find_user = window.users(replay)
    local user, is_known_user = find_user(wanted.user)
    -- `doubts` lists the reasons why the replay might differ from the recorded decision.
    local target = { owner = replay, doubts = mismatch_reasons(wanted, is_known_user, downloaded.version) }
    target.description = {
        ("Request %s: %s"):format(wanted.id, window.masked_command(wanted)),
        ("Recorded: %s at %s%s"):format(wanted.code and "rejected with " .. wanted.code or "accepted",
            text.time(wanted.time), wanted.user ~= "" and ", sent by " .. wanted.user or ""),
    }
    if precedes_erasure then
        table.insert(target.description, ("It runs on the state before entry %d, without what was erased since.")
            :format(wanted.index))
        table.insert(target.doubts, 1, "The decision depended on erased data, or on another request of the same entry.")
    end
    function target.run()
        -- The first result is whether the decision equals the recorded one. The other results describe the decision.
        local results = table.pack(run(user))
        local outcome = session.outcome(table.unpack(results, 2, results.n))
        outcome.reproduced = results[1]
        return outcome
    end
    return with_policy(target)
end

--- Returns a debug target for the request to which a caller has given this ID, or nil.
---@param downloaded ReplayWindow
---@param id string
---@return DebugTarget?
local function by_request_id(downloaded, id)
    local found = {}
    for request in downloaded:requests() do found[#found + 1] = request.request_id == id and request or nil end
    if found[2] then
        text.fail("BADARG", ("several requests have the request ID %s"):format(text.command { id }),
            "choose " .. list_of(found))
    end
    return found[1] and recorded_target(downloaded, found[1])
end

--- Returns a debug target for a recorded request. `id` is "812.3" (a request in log entry 812), "812.r1" (a rejected
--- request, which is not in the log), or just "812" if that entry has only one request.
---@param id string
---@return DebugTarget
local function by_position(id)
    -- A malformed ID gets an index that no log entry has, and is reported below as not found.
    local index = math.tointeger(id:match "^%d+") or math.maxinteger
    local downloaded = window.download(math.max(index, 1), index)
    local start = downloaded.masked_after or downloaded.start
    if index <= start then
        text.fail("NOTFOUND", ("entry %d is older than this node's replay window, which starts at entry %d")
            :format(index, start + 1),
            ("with an archive, `scratch --at %d` in the console opens the state before it, where you can debug the "
                .. "command; or try another node with --at, or raise replay_window and replay_bytes")
                :format(math.max(index - 1, 1)))
    end
    -- Look for a request with exactly this ID. If `id` is a bare index such as "812", also fill two lists:
    -- - `candidates` gets all requests with that index.
    -- - `logged` gets the candidates that were not rejected. The ID of a rejected request contains "r".
    local candidates, logged = {}, {}
    for request in downloaded:requests() do
        if request.id == id then return recorded_target(downloaded, request) end
        if request.index == index and not id:find(".", 1, true) then
            candidates[#candidates + 1] = request
            if not request.id:find "r" then logged[#logged + 1] = request end
        end
    end
    -- Choose the only request in the log entry, or else the only rejected request.
    if #logged == 1 or #candidates == 1 then return recorded_target(downloaded, logged[1] or candidates[1]) end
    if candidates[1] then
        text.fail("BADARG", ("entry %d has several requests"):format(index), "choose " .. list_of(candidates))
    end
    return text.fail("NOTFOUND", ("there is no request %s"):format(id), downloaded:warning() or LIST_HINT)
end

--- Returns a debug target for a request as `policy requests` lists it, or else for the one with this request ID.
---@param id string
---@return DebugTarget
function M.request(id)
    local is_found, result = pcall(by_position, id)
    if is_found then return result end
    local problem = result --[[@as { code: string }|string]]
    if type(problem) ~= "table" or problem.code ~= "NOTFOUND" then error(problem, 0) end
    return by_request_id(window.download(), id) or error(problem, 0)
end

--- Returns a debug target for the recorded request that created an order, or else for the one with this request ID.
---@param order string
---@return DebugTarget
function M.order(order)
    local downloaded, creator, others = window.download(), nil, {}
    for request in downloaded:requests() do
        if not creator and contains(request.orders, order) then
            creator = request
        elseif contains(request.words, order) then
            others[#others + 1] = request
        end
    end
    if not creator then
        local named = by_request_id(downloaded, order)
        if named then return named end
        text.fail("NOTFOUND", ("no request in the replay window created the order %s, or has that request ID")
            :format(text.command { order }),
            others[1] and "these requests name it: " .. list_of(others)
                or LIST_HINT .. "; `timeline order` finds an older one, and `scratch --at` opens the state before it")
    end
    local target = recorded_target(downloaded, creator --[[@as RecordedRequest]])
    if others[1] then table.insert(target.description, "Other requests for this order: " .. list_of(others)) end
    return target
end

--- Returns a debug target that runs a new command on a copy of the current state, as the user `name`.
---@param words string[]
---@param name? string The user who sends it. The default is the user who is logged in.
---@return DebugTarget
function M.command(words, name)
    -- Download only the log entries after the newest snapshot. An index past the end of the log selects that snapshot.
    local downloaded = window.download(math.maxinteger)
    local replay = downloaded:replay_from(downloaded.start + 1)
    repeat until not replay:next() -- Apply all downloaded log entries, to reach the current state.
    local user, is_known = window.users(replay)(name or window.call("usher:whoami").name or "")
    if not is_known then text.fail("NOTFOUND", ("there is no user %s"):format(name)) end
    return with_policy {
        owner = replay,
        description = { "Command: " .. text.command(words), "It runs on a copy of the state, and changes nothing." },
        run = function() return session.outcome(replay:run_new(words, user, downloaded.now)) end,
    }
end

return M
