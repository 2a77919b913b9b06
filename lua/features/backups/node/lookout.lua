--- Reads the signs of life in the off-site store for node/mandate.lua, and writes this node's own.
-- luacheck: read globals json log now sleep
local offsite_files = require "features.backups.offsite_files"
local records = require "features.backups.mandate.record"
local signs = require "features.backups.node.signs"
local mandate = require "features.backups.node.mandate"

local M = {}

local LASTS_MS, SIGNS_PER_LIFE = 40000, 4
local SOON_MS, ALERT_MS, POLL_SECONDS = 1000, 3600000, 0.02
local CLOCK_ERROR_MS = 5000
local LATE_MS = 2000 -- A sign that is overdue by more than this shows a pause.

---@class Sighting What the node has seen in one store.
---@field signs? table<string, LifeSign>
---@field times table<string, integer> The time of each writer's sign at the first reading.
---@field looked_ms? integer The node's uptime at the last attempt to read them.
---@field signed_ms? integer Likewise for writing its own.
---@field signed_at? integer The store's time in its last sign, until the next one is overdue.
---@field renews_ms? integer How long after that time the next one is due.
---@field paused_at? integer That time, from then until the node has read the signs again.
---@field pauses integer How often a sign has been overdue.
---@field missed table<string, integer> The time of the sign of each writer that has begun during such a pause.
---@field signed? Verdict What its own says.
---@field was_idle? boolean It has no client's change since the start.
---@field serial integer See signs.key.
---@field writes integer How often it has written that key.
---@field failure? { message: string } Why the last attempt has failed.
---@field is_blind? boolean The last attempt to read them has failed.
---@field back_ms? integer The uptime at which it could read them again.
---@field is_busy? boolean
---@field is_restored? boolean The cluster was restored, and has nothing in the store.
---@field neighbor? LifeSign The fresh sign of another cluster that acts as live.
---@field is_neighbor_related? boolean
---@field has_stopped? boolean The last sign has been dealt with.

local is_stopping = false

---@return Sighting
function M.new_sighting() return { times = {}, missed = {}, pauses = 0, serial = 0, writes = 0 } end

local function lasts_ms(node) return node.config().archive.alive_for_ms or LASTS_MS end

---@param s OffsiteState
---@return LifeSign
local function own_sign(node, s)
    local status, at_ms, record, machine, boot = node.status(), s.store:time(), mandate.record(node)
    local since = at_ms
    for _, sign in pairs(s.sighting.signs or {}) do
        if sign.cluster == status.cluster then since = math.min(since, sign.since) end
    end
    return { cluster = status.cluster, node = status.id, address = status.address, machine = machine, boot = boot,
        index = status.applied, at = at_ms, lasts_ms = lasts_ms(node), since = since, origin = node.origin(),
        start = record.starts[#record.starts].id, starts = record.starts, changed = record.changed,
        declared = record.declared, aside = record.aside }
end

--- Returns a time for a declaration, which follows all those in the store.
---@param s? OffsiteState
---@return integer ms
function M.next_declaration(s)
    local at_ms = s and s.store:time() or now()
    for _, sign in pairs(s and s.sighting.signs or {}) do at_ms = math.max(at_ms, sign.declared + 1) end
    return at_ms
end

--- Returns how often the node's signs have paused. The machine may then have gone back to a snapshot with memory, which
--- only the store's clock shows, so all that the node knows of the store may be outdated.
---@param s OffsiteState
---@return integer
function M.pauses(s)
    local seen = s.sighting
    if seen.signed_at and s.store:time() > seen.signed_at + seen.renews_ms + LATE_MS then
        seen.paused_at, seen.signed_at, seen.pauses = seen.paused_at or seen.signed_at, nil, seen.pauses + 1
    end
    return seen.pauses
end

-- ---- Reading ------------------------------------------------------------------------

--- Version 0.6.0 leaves files, but no sign.
---@param s OffsiteState
local function has_been_live(s, found, cluster)
    for _, sign in pairs(found) do
        if sign.cluster == cluster then return true end
    end
    for _, file in pairs(s.remote or offsite_files.list(s.store)) do
        if file.cluster == cluster and next(file.parts) then return true end
    end
    return false
end

--- Returns whether a sign's writer runs, or nil if only its next sign can show that.
---@param seen Sighting
local function runs(node, seen, sign, me)
    -- Its writer is a clone that runs, or this machine before it went back.
    if seen.missed[signs.writer(sign)] == sign.at and signs.is_fresh(sign, nil, me.at) then return nil end
    -- Containers may also share their host name, so a renewal counts even if it seems to come from this system.
    local is_renewed = seen.times[signs.writer(sign)] ~= sign.at
    if is_renewed and signs.is_fresh(sign, nil, me.at) then return true end
    if not signs.is_fresh(sign, me, me.at) then
        -- Nobody could write during an outage of the store, so whoever is back first must not win.
        local may_renew = seen.back_ms and node.status().uptime_ms < seen.back_ms + sign.lasts_ms // 2
        if may_renew and not seen.signed and signs.is_fresh(sign, me, sign.at) then return nil end
        return false
    end
    local restored_at = seen.is_restored and node.stored(require("features.plugins.stored").restored_at.key)
    return restored_at and me.at - sign.at < now() - restored_at - CLOCK_ERROR_MS or nil
end

---@param seen Sighting
local function note_neighbor(seen, me)
    local neighbor
    for _, sign in pairs(mandate.name() == "live" and seen.signs or {}) do
        local is_live = (sign.verdict or "live") == "live" and signs.is_fresh(sign, me, me.at)
        if is_live and sign.cluster ~= me.cluster and (sign.at > me.since or not signs.is_restored(me.index)) then
            neighbor = sign
        end
    end
    seen.is_neighbor_related = neighbor and signs.is_related(neighbor, me)
    if neighbor and not seen.neighbor then
        log.warn(("another cluster, %s, writes to the off-site store, %s; run `doctor`"):format(neighbor.cluster,
            seen.is_neighbor_related and "and may sell the same seats"
                or "because two venues name the same off-site address"))
    end
    seen.neighbor = neighbor
end

---@param seen Sighting
---@param found table<string, LifeSign>
local function note_missed(seen, found)
    local is_known = {}
    for _, sign in pairs(seen.signs) do is_known[signs.writer(sign)] = true end
    for _, sign in pairs(found) do
        local writer = signs.writer(sign)
        if not is_known[writer] and sign.at > seen.paused_at then seen.missed[writer] = sign.at end
    end
end

---@param s OffsiteState
local function read(node, s)
    local pauses = M.pauses(s)
    local seen, found, record = s.sighting, signs.read(s.store), mandate.record(node)
    local status = node.status()
    local was_live = record.was_live or has_been_live(s, found, status.cluster)
    if s.is_dropped or not (was_live or status.ready) then return end
    for _, sign in pairs(not seen.signs and found or {}) do seen.times[signs.writer(sign)] = sign.at end
    local may_be_outdated = M.pauses(s) > pauses -- The listing may be from before the pause.
    if seen.paused_at then note_missed(seen, found) end
    if not may_be_outdated then seen.paused_at = nil end
    if seen.is_blind then seen.back_ms, s.due_ms = status.uptime_ms, 0 end
    seen.signs, seen.is_restored = found, not was_live and signs.is_restored(status.applied)
    local me, others = own_sign(node, s), {}
    for _, sign in pairs(found) do -- After `recover --address`, the node continues the cluster of its earlier starts.
        if record.is_new and sign.node == me.node then seen.is_restored = false end
    end
    local successor = not seen.signed and signs.successor(found, me, me.at)
    if successor and successor.declared == 0 and successor.node ~= me.node then successor.declared = successor.since end
    for _, sign in pairs(found) do
        if sign.start ~= me.start and signs.is_related(sign, me) then
            others[#others + 1] = { sign = sign, runs = runs(node, seen, sign, me),
                is_missed = seen.missed[signs.writer(sign)] == sign.at }
        end
    end
    mandate.judge(node, { cluster = me.cluster, node = me.node, address = me.address, index = me.index,
        is_copy = mandate.is_copy(), is_restored = seen.is_restored, is_closed = s.is_closed(),
        is_accepted = mandate.is_accepted(node), is_established = seen.signed == "live" }, others)
    note_neighbor(seen, me)
end

--- Calls `action` once no other task reads or writes signs.
---@param s OffsiteState
local function alone(action, node, s, ...)
    while s.sighting.is_busy do sleep(POLL_SECONDS) end
    s.sighting.is_busy = true
    local _ <close> = setmetatable({}, { __close = function() s.sighting.is_busy = false end })
    return pcall(action, node, s, ...)
end

--- Reads the signs, and has the mandate decided. It raises the store's error, after which the stored verdict stands.
---@param node table The functions that C provides to built-in commands.
---@param s OffsiteState
function M.look(node, s)
    local ok, failure = alone(read, node, s)
    s.sighting.looked_ms, s.sighting.is_blind = node.status().uptime_ms, not ok
    if ok then return end
    mandate.end_start(node)
    error(failure, 0)
end

--- Reads the signs if that is due. A node that has long been live does so less often, because stores charge for it.
---@param node table
---@param s OffsiteState
function M.watch(node, s)
    local seen, uptime_ms, pause_ms = s.sighting, node.status().uptime_ms, lasts_ms(node)
    M.pauses(s)
    if seen.paused_at and not seen.is_blind then
        pause_ms = 0
    elseif mandate.is_waiting() or not (seen.signs or seen.is_blind) then
        pause_ms = mandate.is_accepted(node) and not seen.is_blind and 0 or SOON_MS
    elseif uptime_ms < ALERT_MS or mandate.name() ~= "live" then
        pause_ms = pause_ms // SIGNS_PER_LIFE
    end
    local is_due = not seen.looked_ms or uptime_ms >= seen.looked_ms + pause_ms
    if is_due and not is_stopping then pcall(M.look, node, s) end
end

-- ---- Writing ------------------------------------------------------------------------

--- A store that has never let the key be replaced would get an object for each sign, so that stays a failure.
---@param s OffsiteState
---@param sign LifeSign
local function put(s, sign)
    local seen, body = s.sighting, json.encode(sign)
    local key = signs.key(sign, seen.serial)
    if seen.writes < offsite_files.REWRITES_MAX then
        local ok, failure = pcall(s.store.sign, s.store, key, body)
        if ok then
            seen.writes = seen.writes + 1
            return
        end
        if seen.writes < 2 or not offsite_files.is_refusal(failure) then error(failure, 0) end
    end
    s.store:sign(signs.key(sign, seen.serial + 1), body)
    seen.serial, seen.writes = seen.serial + 1, 1
    pcall(s.store.drop_sign, s.store, key)
end

--- The first client's change after a start can turn a verdict, so it is told at once.
---@param facts MandateRecord|LifeSign
local function is_idle(facts) return facts.changed <= facts.starts[#facts.starts].index end

---@param s OffsiteState
---@param verdict Verdict
local function write(node, s, verdict)
    local seen, record = s.sighting, mandate.record(node)
    if verdict == "live" and seen.is_restored then records.declare(record, M.next_declaration(s)) end
    if verdict == "live" or verdict == "contested" then records.go_live(record) end
    local sign = own_sign(node, s)
    sign.verdict, sign.stopped = verdict, is_stopping or verdict ~= "live" and verdict ~= "contested" or nil
    seen.is_restored, record.signed = false, verdict ~= "copy" and sign.start or nil
    mandate.save(node)
    M.pauses(s)
    put(s, sign)
    seen.signed_at, seen.renews_ms = not sign.stopped and sign.at or nil, sign.lasts_ms // SIGNS_PER_LIFE
    seen.was_idle = is_idle(sign)
    seen.signed, seen.signs[signs.key(sign, seen.serial)] = verdict, sign
end

--- A clone that has acted as live tells its original that a person has since declared it a copy.
---@param s OffsiteState
local function disown(node, s)
    local record, me = mandate.record(node), own_sign(node, s)
    for key, sign in pairs(s.sighting.signs or {}) do
        if sign.start == record.signed and (record.is_presumed or sign.verdict == "contested") then
            if signs.is_fresh(sign, me, me.at) then return end -- This may be a clone of the one that wrote it.
            sign.verdict, sign.at, sign.stopped = "copy", me.at, true
            s.store:sign(key, json.encode(sign))
        end
    end
    record.signed = nil
end

--- Writes the node's sign if it is due. A node that has lost writes one last sign, if it has written any.
---@param node table
---@param s OffsiteState
---@param may_begin boolean Whether the node has compared the store with its own history, and found nothing missing.
function M.sign(node, s, may_begin)
    local seen, status, is_last, verdict = s.sighting, node.status(), is_stopping, mandate.name()
    if verdict == "live" and s.is_closed() then verdict = "behind" end
    local is_due = not seen.signed_ms or status.uptime_ms >= seen.signed_ms + lasts_ms(node) // SIGNS_PER_LIFE
    local action
    if verdict == "live" or verdict == "contested" then
        local is_news = seen.signed and not seen.failure
            and (seen.signed ~= verdict or seen.was_idle and not is_idle((mandate.record(node))))
        local may_sign = status.ready and (may_begin or seen.signed)
        action = (is_last and seen.signed or (is_due or is_news) and may_sign) and write
    elseif seen.signed then
        action = seen.signed ~= verdict and not mandate.is_waiting() and (is_due or not seen.failure) and write
    elseif verdict == "copy" then
        action = is_due and mandate.record(node).signed and disown
    end
    if action and seen.signs and not seen.has_stopped then
        seen.signed_ms = status.uptime_ms
        local ok, failure = alone(action, node, s, verdict)
        if not ok and type(failure) ~= "table" then failure = { message = tostring(failure) } end
        if not (ok or seen.failure) then log.warn("cannot write the sign of life: " .. failure.message) end
        seen.failure = not ok and failure or nil
    end
    seen.has_stopped = is_last
end

--- Deletes the signs of stopped clones and earlier starts, once the store has no history of theirs any more.
---@param node table
---@param s OffsiteState
---@param rivals Rival[] Those that were known at that comparison.
function M.pass(node, s, rivals)
    local record, status, passed, stopped = mandate.record(node), node.status(), {}, {}
    for _, rival in ipairs(rivals) do
        if rival.runs == false and rival.sign.node == status.id then stopped[signs.writer(rival.sign)] = rival end
    end
    local signs_now = {} -- Another task may add this node's sign meanwhile.
    for key, sign in pairs(s.sighting.signs or {}) do signs_now[key] = sign end
    for key, sign in pairs(signs_now) do
        local rival = stopped[signs.writer(sign)]
        passed[sign.start] = record.passed[sign.start]
        if rival and rival.sign.at == sign.at then
            if rival.is_ahead or not rival.is_past then passed[sign.start] = sign.at end
            if sign.cluster == status.cluster then pcall(s.store.drop_sign, s.store, key) end
        end
    end
    record.passed = passed
end

--- Makes the next sign the last.
function M.stop() is_stopping = true end

return M
