--- Derives the facts for verdict.lua from a node's record and the others' signs of life, and stores the verdict in the
--- record. It does no I/O, and reads no clock.
local decide = require "features.backups.mandate.verdict"
local records = require "features.backups.mandate.record"

--- Two more states last until a fresh sign is renewed or expires. "unsure" holds the jobs, and "waiting" payments too.
---@alias Mandate Verdict|"unsure"|"waiting"

local WEIGHTS = { live = 0, unsure = 1, contested = 2, behind = 3, waiting = 4, replaced = 5, copy = 6 }

---@class JudgedNode
---@field cluster string
---@field node string
---@field address string
---@field index integer The last entry that it has applied.
---@field is_copy? boolean
---@field is_restored? boolean See MandateFacts.
---@field is_established? boolean Likewise.
---@field is_closed? boolean It has found changes in an archive or the store that it lacks.
---@field is_accepted? boolean A live member of its cluster is connected to it.

---@class SeenSign
---@field sign LifeSign
---@field runs? boolean Nil while the sign is fresh, but has not been renewed.
---@field is_missed? boolean Its writer has begun, and written it, while this node's own signs paused.

---@class Rival: SeenSign
---@field fork? integer The last entry that both have.
---@field is_past? boolean The sign is from an earlier start of this node's own data.
---@field is_ahead? boolean
---@field is_disowned? boolean It has acted as live beside this node, and is a copy now.
---@field mine MandateFacts
---@field theirs MandateFacts

---@class Judgement
---@field mandate Mandate
---@field cause? Rival
---@field rivals Rival[]
---@field overrules? boolean Changes that only the store has are those of a rival that has lost.

local function moved_after(starts, position)
    for i = position + 1, #starts do
        if starts[i].moved then return true end
    end
    return false
end

--- Returns the positions of the last common start. Complete lists without one have parted before they began.
local function last_common(ours, theirs)
    for i = #ours, 1, -1 do
        for j, start in ipairs(theirs) do
            if start.id == ours[i].id then return i, j end
        end
    end
    if #ours < records.STARTS_MAX and #theirs < records.STARTS_MAX then return 0, 0 end
end

--- Adds what the starts of two clones of one node tell.
---@param rival Rival
---@param record MandateRecord
---@param me JudgedNode
local function compare_starts(rival, record, me)
    local sign, ours = rival.sign, record.starts
    local i, j = last_common(ours, sign.starts)
    if i and ours[i + 1] then
        local theirs = sign.starts[j + 1]
        rival.fork, rival.is_past = math.min(ours[i + 1].index, theirs and theirs.index or math.maxinteger), not theirs
    elseif i and sign.starts[j + 1] then
        rival.fork = sign.starts[j + 1].index
    end
    rival.mine.has_moved, rival.theirs.has_moved = i and moved_after(ours, i), j and moved_after(sign.starts, j)
    rival.mine.is_ahead = record.changed > (rival.fork or sign.index)
    rival.is_ahead = sign.changed > (rival.fork or me.index)
end

--- `recover` keeps the node's ID, but only `recover --address` keeps its starts.
local function is_clone(sign, record, me)
    if sign.node ~= me.node then return false end
    return sign.cluster == me.cluster or (last_common(record.starts, sign.starts) or 0) > 0
        or not sign.starts[1] and record.is_new == true and not me.is_restored
end

--- Returns the last declaration of each cluster. A member that has joined since has none of its own.
local function declarations(record, me, seen)
    local declared = { [me.cluster] = record.declared }
    for _, other in ipairs(seen) do
        local sign = other.sign
        declared[sign.cluster] = math.max(declared[sign.cluster] or 0, sign.declared)
    end
    return declared
end

--- Returns nil for a sign that has no bearing.
---@param other SeenSign
---@return Rival?
local function rival_of(other, record, me, declared)
    local sign = other.sign
    ---@type Rival
    local rival = { sign = sign, runs = other.runs, is_missed = other.is_missed,
        mine = { declared = record.declared, is_copy = me.is_copy, is_new = record.is_new or me.is_restored,
            is_restored = me.is_restored },
        theirs = { declared = sign.declared, is_copy = sign.verdict == "copy",
            is_closed = sign.verdict == "behind" or sign.verdict == "replaced" } }
    if is_clone(sign, record, me) then
        if record.passed[sign.start] == sign.at and other.runs == false then return nil end
        compare_starts(rival, record, me)
        local is_own = rival.is_past and not other.runs and sign.start ~= record.rival
        rival.mine.is_contested = record.verdict == "contested" and not is_own
        rival.theirs.is_contested = sign.verdict == "contested" and not is_own
        rival.is_disowned = rival.theirs.is_copy and not is_own
            and (rival.theirs.has_moved or record.verdict == "contested" or sign.aside ~= nil)
        return rival
    end
    rival.mine.declared, rival.theirs.declared = declared[me.cluster], declared[sign.cluster]
    rival.theirs.has_moved = true
    if sign.cluster == me.cluster then return nil end
    return (me.is_restored or me.is_copy or rival.mine.declared ~= rival.theirs.declared) and rival or nil
end

---@param rival Rival
---@param me JudgedNode
local function verdict_if(rival, me, runs)
    -- A stopped node's log in this node's own folder tells more, because a member that was put back catches up.
    local is_left_to_log = me.is_accepted or rival.sign.address == me.address and rival.sign.cluster == me.cluster
    rival.theirs.runs, rival.theirs.is_ahead = runs, rival.is_ahead and (runs or not is_left_to_log)
    -- A snapshot with memory makes a running node as old as one that starts from an image.
    rival.mine.is_established = me.is_established and (runs or not rival.is_missed)
    return decide(rival.mine, rival.theirs)
end

---@param rival Rival
---@return Mandate
local function mandate_beside(rival, me)
    local is_vouched_for = me.is_accepted and not rival.is_missed -- All members may have gone back together.
    if rival.runs ~= nil or is_vouched_for then return verdict_if(rival, me, rival.runs) end
    local if_running, if_stopped = verdict_if(rival, me, true), verdict_if(rival, me, false)
    if if_running == if_stopped or if_stopped == "behind" and if_running == "replaced" then return if_stopped end
    return if_running == "contested" and "unsure" or "waiting"
end

--- Returns whether a rival has lost that is ahead or was the cause of the stored verdict, and no other is ahead.
---@param rivals Rival[]
local function overrules(rivals, record, is_closed)
    local has_loser = false
    for _, rival in ipairs(rivals) do
        local is_outranked = rival.mine.declared > rival.theirs.declared and not (record.is_new or is_closed)
        if rival.is_ahead and not (rival.is_disowned or is_outranked) then return false end
        if rival.is_ahead or rival.is_disowned and record.verdict == "contested" then has_loser = true end
    end
    return has_loser
end

---@param record MandateRecord
---@param me JudgedNode
---@param seen SeenSign[] The signs with this cluster's origin, apart from that of the node's present start.
---@return Judgement
return function(record, me, seen)
    local declared = declarations(record, me, seen)
    local rivals = {} ---@type Rival[]
    for _, other in ipairs(seen) do rivals[#rivals + 1] = rival_of(other, record, me, declared) end
    local is_closed = me.is_closed or record.verdict == "replaced"
    ---@type Judgement
    local result = { mandate = "live", rivals = rivals, overrules = overrules(rivals, record, is_closed) }
    if me.is_copy then
        result.mandate = "copy"
    elseif not result.overrules and (record.verdict == "replaced" or record.verdict == "contested") then
        result.mandate = record.verdict --[[@as Verdict]]
    end
    for _, rival in ipairs(rivals) do
        rival.mine.is_closed = is_closed and not result.overrules
        local mandate = mandate_beside(rival, me)
        local more = WEIGHTS[mandate] - WEIGHTS[result.mandate]
        if more > 0 or more == 0 and mandate ~= "live" and (not result.cause or rival.runs ~= false) then
            result.mandate, result.cause = mandate, rival
        end
    end
    if result.mandate ~= "waiting" and result.mandate ~= "unsure" and not me.is_copy then
        record.verdict = result.mandate --[[@as Verdict]]
        record.rival = result.cause and result.cause.sign.start
    end
    return result
end
