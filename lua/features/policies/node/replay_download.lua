--- Implements `policy download`, which `usher policy debug` uses to copy a snapshot and the recent log entries from a
--- node. Bytes are sent as "data" frames in base64, or as "bytes" frames after the word `raw` (docs/reference/resp.md).
-- luacheck: read globals now sleep
local crypto = require "usher.crypto"
local erased_window = require "features.policies.node.erased_window"
local erasure_keys = require "features.erasures.stored"

local FRAME_BYTES, RAW_BYTES = 48 * 1024, 192 * 1024

--- Sends bytes to the client. It pauses after each frame, so that a download never delays other requests noticeably.
local function send_base64(ctx, bytes)
    for at = 1, #bytes, FRAME_BYTES do
        ctx:frame("data", crypto.base64(bytes:sub(at, at + FRAME_BYTES - 1)))
        sleep "1ms"
    end
end

--- Returns a function that sends bytes as they are. That is only a copy, so it pauses less often.
local function raw_sender(ctx)
    local unpaused = 0
    return function(bytes)
        for at = 1, #bytes, RAW_BYTES do
            ctx:frame("bytes", #bytes <= RAW_BYTES and bytes or bytes:sub(at, at + RAW_BYTES - 1))
        end
        unpaused = unpaused + #bytes
        if unpaused < RAW_BYTES then return end
        unpaused = 0
        sleep "1ms"
    end
end

--- The handlers of `policy download PART`, by part. Each receives the node library, a function that sends bytes, and
--- the log indices from the command line.
local parts = {}

--- Tells the client what to download in order to replay the log entries after `index`. In the result, `start` is the
--- index of the snapshot to start from, and `commit` is the index of the last entry that this node has applied.
function parts.window(node, _, index)
    -- Catch up with all acknowledged writes. If that fails for lack of a quorum, continue with this node's log.
    node.read()
    local window = erased_window.window(node, index)
    window.now, window.version = now(), node.status().version
    return window
end

--- Sends the log entries with the indices `after + 1` to `last`, inclusive.
function parts.log(node, send, after, last)
    if after < last then erased_window.check(node, after) end
    while after < last do
        local bytes, index_or_message, code, hint = node.replay.log(after, last)
        if not bytes then return nil, index_or_message, code, hint end
        local last_copied = index_or_message
        if last_copied == after then return nil, ("this node does not have entry %d yet"):format(last), "NOTFOUND" end
        send(bytes)
        after = last_copied
    end
    return {}
end

--- Sends the rejected requests that the nodes have recorded outside the log. In the result, `nodes_missing` is the
--- number of nodes that did not respond.
function parts.rejections(node, send)
    local bytes, count_or_message, code, hint = node.replay.rejections()
    if not bytes then return nil, count_or_message, code, hint end
    send(erased_window.later_rejections(node, bytes))
    return { nodes_missing = count_or_message }
end

function parts.requests(node, send, after, last)
    erased_window.send_requests(node, send, after, last)
    return {}
end

--- Sends a snapshot of the state at the log index `index`. Index 0 is the empty state, for which nothing is sent.
function parts.snapshot(node, send, index)
    if index <= 0 then return {} end
    erased_window.check(node, index)
    local window = node.replay.window(index)
    if window.start < index and index <= window.commit then
        erased_window.send_rebuilt(node, send, index)
        return {}
    end
    local read <close> = node.replay.snapshot(index)
    while true do
        local bytes, message, code = read()
        if not bytes then return nil, message, code, "a new snapshot may have replaced it; try again" end
        if bytes == "" then break end -- The end of the snapshot.
        send(bytes)
    end
    return {}
end

--- Tells a client that keeps a copy of the state when to discard it.
function parts.purge(node) return { purge = node.stored(erasure_keys.purge.key) or 0 } end

local NUMBERS = { window = 1, log = 2, requests = 2, rejections = 0, snapshot = 1, purge = 0 }

--- Runs `policy download PART [INDEX...]`. Returns the response, or nil, message, code and hint.
---@param node table
---@param ctx table
---@param words string[]
return function(node, ctx, words)
    local numbers, is_raw = {}, words[#words] == "raw"
    if is_raw then words[#words] = nil end
    for i = 2, #words do numbers[#numbers + 1] = words[i]:find "^%d+$" and math.tointeger(words[i]) or nil end
    if NUMBERS[words[1]] ~= #words - 1 or #numbers ~= #words - 1 then
        return nil, "policy download takes `window INDEX`, `log AFTER LAST`, `requests AFTER LAST`, "
            .. "`snapshot INDEX`, `rejections` or `purge`", "BADARG"
    end
    if words[1] ~= "window" and words[1] ~= "purge" and not ctx.streams then
        return nil, "policy download needs a streaming connection", "BADARG", "use `usher policy debug`"
    end
    local send = is_raw and raw_sender(ctx) or function(bytes) send_base64(ctx, bytes) end
    return parts[words[1]](node, send, table.unpack(numbers))
end
