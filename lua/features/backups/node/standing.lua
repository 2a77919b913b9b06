--- Decides whether this node is live or a copy, sets the gate (src/script/gate.h) accordingly, and writes a live node's
--- signs of life. docs/internals/cluster.md#copies has the rules. Two of them protect the live cluster:
---
--- - A node that has written a sign never becomes a copy while it runs.
--- - The decision is in a file and not in the log, so a cloned member cannot pass it on to the real members.
-- luacheck: read globals json log now sleep
local signs = require "features.backups.node.signs"

local M = {}

local WAIT_MS, LASTS_MS, SIGNS_PER_LIFE = 5000, 40000, 4
local SOON_MS, SELDOM_MS, POLL_SECONDS = 1000, 300000, 0.02
local CLOCK_ERROR_MS = 5000
local PROMOTE = "if the original is gone for good, run `usher promote`"

---@class Sighting What the node has seen in one store.
---@field signs? table<string, LifeSign>
---@field looked_ms? integer The node's uptime at the last attempt to read them.
---@field read_ms integer Likewise for the last success.
---@field signed_ms? integer Likewise for writing its own.
---@field is_busy? boolean
---@field original? LifeSign The fresh sign of a cluster or node of which this one may be a copy.
---@field successor? LifeSign The last sign of a cluster that has replaced this one.
---@field rival? LifeSign The fresh sign of another live cluster.
---@field is_cleared? boolean The node has once found no original.
---@field has_stopped? boolean The last sign has been dealt with.

local machine, boot, saved_machine = 0, 0, nil
local lasts_ms = LASTS_MS
local copy_since ---@type integer? What the file `copy` says.
local promoted_at ---@type integer?
local is_starting, is_stopping, has_signed = false, false, false
local ready_ms ---@type integer? The uptime at which the starting node was first ready.
local seen = { read_ms = 0 } ---@type Sighting That of the present store.

--- Returns how long a start and a stop wait for the store.
---@param node table The functions that C provides to built-in commands.
---@return integer ms
function M.wait_ms(node) return node.config().archive.offsite_wait_ms or WAIT_MS end

--- The data directory may not exist yet when `load` runs.
local function locate(node)
    if machine == 0 then machine, boot = node.machine() end
end

---@return SignWriter
local function writer_of(status)
    return { cluster = status.cluster, node = status.id, address = status.address, machine = machine, boot = boot }
end

--- Returns whether the node waits to learn if its original still runs.
---@return boolean
function M.is_waiting() return not copy_since and seen.original ~= nil end

---@return boolean
function M.is_copy() return copy_since ~= nil end

---@return Sighting
function M.sighting() return seen end

--- Returns why this node must not act for the cluster, and what to do, or nil.
---@param node table
---@return { code: string, message: string, hint: string }?
function M.problem(node)
    local original = seen.original
    if copy_since or node.config().trial then
        return { code = "CONFLICT", hint = PROMOTE, message = ("this node is a copy%s, so it reaches no mail relay, "
            .. "payment provider, webhook or off-site backup"):format(
            original and " of the cluster that runs at " .. original.address or "") }
    end
    return original and { code = "CONFLICT", hint = "wait until that is known, which takes under a minute",
        message = ("this node acts as a copy, because its original at %s may still run"):format(original.address) }
end

-- ---- The gate -----------------------------------------------------------------------

--- Until the node has a leader, it may not know its stored settings, and so whether it has a store.
local function gate_of_start(node)
    local status = node.status()
    if not status.ready then return status.uptime_ms < WAIT_MS and "waiting" or "no jobs" end
    ready_ms = ready_ms or status.uptime_ms
    local may_have_store = node.offsite() or select(2, node.settings())
    is_starting = may_have_store and status.uptime_ms < ready_ms + M.wait_ms(node)
    return is_starting and "waiting" or "open"
end

--- Sets the gate. It has a timer of its own, because a store may hang.
---@param node table
function M.set_gate(node)
    locate(node)
    -- A store that hangs must not make the node wait for longer than the sign lasts.
    if seen.original and node.status().uptime_ms > seen.read_ms + seen.original.lasts_ms then seen.original = nil end
    local is_trial = select(2, node.gate()) and node.config().trial
    local gate = (copy_since or seen.successor and seen.rival) and "shut" or seen.original and "waiting"
        or is_starting and gate_of_start(node) or "open"
    node.gate(gate, copy_since or is_trial)
    if saved_machine ~= machine and node.status().ready then
        if saved_machine and not copy_since then
            log.warn "the data comes from another machine or folder; if the original still runs, restart with --copy"
        end
        saved_machine = machine
        node.replace_file("machine", ("%d\n"):format(machine))
    end
end

--- Reads the node's files. Call it while the node starts, because it blocks.
---@param node table
function M.load(node)
    local profile = node.config()
    copy_since, saved_machine = node.saved_number "copy", node.saved_number "machine"
    lasts_ms = (profile.archive or {}).alive_for_ms or LASTS_MS
    is_starting = profile.archive ~= nil and profile.master_key ~= nil and not profile.trial
    node.gate(copy_since and "shut" or is_starting and "waiting" or "open", copy_since or profile.trial)
end

--- Makes the node a copy until it is promoted, or ends that.
---@param node table
---@param is_copy boolean
function M.set_copy(node, is_copy)
    copy_since = is_copy and now() or nil
    node.replace_file("copy", is_copy and ("%d\n"):format(copy_since) or "")
    M.set_gate(node)
end

-- ---- Reading the signs --------------------------------------------------------------

--- Version 0.6.0 leaves files, but no sign.
---@param s OffsiteState
local function has_been_live(s, found, cluster)
    for _, sign in pairs(found) do
        if sign.cluster == cluster then return true end
    end
    for _, file in pairs(s.remote or require("features.backups.offsite_files").list(s.store)) do
        if file.cluster == cluster and next(file.parts) then return true end
    end
    return false
end

--- Returns a sign that keeps this node from being live, and whether its writer has certainly outlived the copying.
---@param s OffsiteState
---@param found table<string, LifeSign>
---@param is_new boolean Whether the cluster was restored, and has never been live.
---@return LifeSign?, boolean?
local function find_original(node, s, found, is_new)
    local me, at_ms, original = writer_of(node.status()), s.store:time(), nil
    local restored_at = is_new and node.stored(require("features.plugins.stored").restored_at.key)
    local is_restore = is_new and select(3, node.jobs())
    for key, sign in pairs(found) do
        if is_new or key == signs.key(me) then
            local before, is_fresh = seen.signs and (seen.signs[key] or {}), signs.is_fresh(sign, me, at_ms)
            local is_later = before and before.at ~= sign.at
                or restored_at and at_ms - sign.at < now() - restored_at - CLOCK_ERROR_MS
            if is_fresh and is_later then return sign, true end
            -- A machine that was stopped in order to be cloned starts again together with its clone.
            local may_return = not (is_restore or copy_since) and sign.machine ~= machine
                and signs.is_recent(sign, at_ms)
            if (is_fresh or may_return) and (copy_since or not seen.is_cleared) then original = sign end
        end
    end
    return original, false
end

--- Returns when the cluster wrote its first sign, and when one of its nodes was last promoted.
local function history_of(cluster)
    local since, promoted = math.maxinteger, 0
    for _, sign in pairs(seen.signs or {}) do
        if sign.cluster == cluster then
            since, promoted = math.min(since, sign.since), math.max(promoted, sign.promoted_at or 0)
        end
    end
    return since, promoted
end

local function find_rival(me, at_ms, is_restored)
    local since = history_of(me.cluster)
    for key, sign in pairs(seen.signs or {}) do
        local is_other = sign.cluster ~= me.cluster or has_signed and key == signs.key(me)
        if is_other and signs.is_fresh(sign, me, at_ms) and (sign.at > since or not is_restored) then return sign end
    end
end

---@param s OffsiteState
local function judge(node, s)
    local found, status = signs.read(s.store), node.status()
    local me, at_ms, was_live = writer_of(status), s.store:time(), has_been_live(s, found, status.cluster)
    if s.sighting ~= seen or not (was_live or status.ready) then return end
    local is_restored, is_certain = signs.is_restored(status.applied), false ---@type boolean, boolean?
    if not (has_signed or promoted_at) then
        seen.original, is_certain = find_original(node, s, found, is_restored and not was_live)
        seen.successor = signs.successor(found, me, at_ms)
    end
    seen.signs, seen.is_cleared, is_starting = found, seen.is_cleared or not seen.original, false
    local rival = not (seen.original or copy_since) and find_rival(me, at_ms, is_restored) or nil
    if rival and not seen.rival then
        log.warn(("another cluster, %s, writes to the off-site store, %s; run `doctor`"):format(rival.cluster,
            (is_restored or signs.is_restored(rival.index) or rival.cluster == me.cluster)
                and "and may sell the same seats" or "because two venues name the same off-site address"))
    end
    seen.rival, seen.read_ms = rival, status.uptime_ms
    if is_certain and not copy_since then
        M.set_copy(node, true)
        log.warn(assert(M.problem(node)).message)
    elseif copy_since and not seen.original and at_ms - select(2, history_of(me.cluster)) < now() - copy_since then
        M.set_copy(node, false) -- Another member was promoted.
    end
end

--- Calls `action` once no other task reads or writes signs.
local function alone(action, ...)
    local sighting = seen
    while sighting.is_busy do sleep(POLL_SECONDS) end
    sighting.is_busy = true
    local _ <close> = setmetatable({}, { __close = function() sighting.is_busy = false end })
    return pcall(action, ...)
end

--- Begins anew for another store, or for none.
---@return Sighting
function M.new_sighting()
    seen = { read_ms = 0 }
    return seen
end

--- Reads the signs, and decides. It raises the store's error, after which a node that is no known copy is live.
---@param node table
---@param s OffsiteState
function M.look(node, s)
    locate(node)
    local ok, failure = alone(judge, node, s)
    seen.looked_ms = node.status().uptime_ms
    is_starting = is_starting and ok
    M.set_gate(node)
    if not ok then error(failure, 0) end
end

--- Waits until the node knows whether it is a copy, and then returns `problem`.
---@param node table
---@return { code: string, message: string, hint: string }?
function M.await(node)
    require("node.gate").objection(node)
    return M.problem(node)
end

-- ---- Writing the sign ---------------------------------------------------------------

---@param s OffsiteState
local function write_sign(node, s)
    local status, at_ms = node.status(), s.store:time()
    local sign = writer_of(status) --[[@as LifeSign]]
    sign.index, sign.at, sign.lasts_ms = status.applied, at_ms, lasts_ms
    sign.since, sign.stopped = math.min(at_ms, (history_of(status.cluster))), is_stopping or nil
    sign.promoted_at, seen.signed_ms = promoted_at and promoted_at + at_ms - now(), status.uptime_ms
    s.store:sign(signs.key(sign), json.encode(sign))
    assert(s.sighting.signs)[signs.key(sign)], has_signed = sign, true
end

--- Writes the node's sign if it is live and the sign is due. A failure is left to the uploads to report.
---@param node table
---@param s OffsiteState
function M.sign(node, s)
    local status, is_last = node.status(), is_stopping
    local is_due = not seen.signed_ms or status.uptime_ms >= seen.signed_ms + lasts_ms // SIGNS_PER_LIFE
    local is_live = seen.signs and not (copy_since or seen.original or seen.successor or seen.has_stopped)
    if is_live and (is_last and has_signed or is_due and status.ready) then alone(write_sign, node, s) end
    seen.has_stopped = is_last
end

--- Reads the signs if that is due. A live node does so seldom, because stores charge for requests.
---@param node table
---@param s OffsiteState
function M.watch(node, s)
    local pause_ms = M.is_waiting() and SOON_MS or has_signed and not seen.rival and SELDOM_MS
        or lasts_ms // SIGNS_PER_LIFE
    local is_due = seen.looked_ms and node.status().uptime_ms >= seen.looked_ms + pause_ms
    if is_due and not is_stopping then pcall(M.look, node, s) end
end

--- Makes the next sign the last. Returns whether there will be one.
---@return boolean
function M.stop()
    is_stopping = true
    return has_signed
end

--- Makes the node live, whatever the signs say.
---@param node table
function M.promote(node)
    promoted_at, seen.original, seen.signed_ms = now(), nil, nil
    M.set_copy(node, false)
end

return M
