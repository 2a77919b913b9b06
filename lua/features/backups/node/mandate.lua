--- Keeps this node's mandate (docs/internals/cluster.md#copies), and sets the gate (src/script/gate.h) accordingly.
--- mandate/judge.lua decides it, from the signs of life that node/lookout.lua reads.
-- luacheck: read globals json log now
local crypto = require "usher.crypto"
local judge = require "features.backups.mandate.judge"
local records = require "features.backups.mandate.record"

local M = {}

local WAIT_MS, SAVE_MS = 5000, 1000
local GATES = { live = "open", unsure = "no jobs", contested = "no jobs", waiting = "waiting", behind = "stopped",
    replaced = "stopped", copy = "shut" }

--- Returns whether the cluster has found changes that it lacks, and whether this node's archive has them.
---@alias LaterChanges fun(node: table): boolean, boolean

local record, saved_text, saved_ms = records.from(nil), "", 0
local judgement = { mandate = "live", rivals = {} } ---@type Judgement
local machine, boot, saved_machine = 0, 0, nil
local copy_since ---@type integer? What the file `copy` says.
local is_provisional = false -- That file only keeps a trial a copy while `promote` checks on the original.
local is_starting, has_begun, held_until_ms, scanned, gate_text = false, false, 0, 0, ""
local ready_ms ---@type integer? The uptime at which the starting node was first ready.
local doubt_ends_ms = 0 -- The uptime at which the sign expires because of which the node waits.
local later_changes ---@type LaterChanges

--- Returns how long a start and a stop wait for the store.
---@param node table The functions that C provides to built-in commands.
---@return integer ms
function M.wait_ms(node) return node.config().archive.offsite_wait_ms or WAIT_MS end

---@return Mandate
function M.name() return judgement.mandate end

---@return Judgement
function M.judgement() return judgement end

--- Returns whether the node waits to learn if another with its data still runs.
---@return boolean
function M.is_waiting() return judgement.mandate == "waiting" or judgement.mandate == "unsure" end

---@return boolean
function M.is_copy() return copy_since ~= nil end

local profile_text, profile_is_trial

--- A timer asks this, so the profile is decoded only when it has changed.
local function is_trial(node)
    local text = node.config_text()
    if text ~= profile_text then profile_text, profile_is_trial = text, node.config().trial end
    return profile_is_trial
end

--- Returns why this node must not act for the cluster, and what to do, or nil.
---@param node table
---@return { code: string, message: string, hint: string }?
function M.problem(node)
    local cause = judgement.cause
    local running = cause and cause.runs ~= false and cause.sign.address
    if copy_since or is_trial(node) then
        return { code = "CONFLICT", hint = "if the original is gone for good, run `usher promote`",
            message = ("this node is a copy%s, so it reaches no mail relay, payment provider, webhook or off-site "
                .. "backup"):format(running and " of the cluster that runs at " .. running or "") }
    end
    if not M.is_waiting() then return nil end
    return { code = "CONFLICT", hint = "wait until that is known, which takes under a minute",
        message = ("%s wait, because another node with this data may still run at %s"):format(
            judgement.mandate == "waiting" and "payments, mails and refunds" or "mails and refunds", running) }
end

--- Returns what a contested node says, or nil.
---@return { code: string, message: string, hint: string }?
function M.contest()
    if judgement.mandate ~= "contested" then return nil end
    return { code = "CONFLICT", hint = "if this is the real one, run `usher promote` here; otherwise run it there",
        message = ("this cluster and a clone of it%s may sell the same seats, so both hold their mails and refunds")
            :format(judgement.cause and " at " .. judgement.cause.sign.address or "") }
end

--- Waits until the node knows what it is. Returns why it must move no money, or nil.
---@param node table
---@return { code: string, message: string, hint: string }?
function M.await(node)
    require("node.gate").objection(node)
    return M.problem(node) or M.contest()
end

-- ---- The record ---------------------------------------------------------------------

--- Writes the record if it has changed.
---@param node table
function M.save(node)
    local text = json.encode(record)
    if text ~= saved_text then node.replace_file(records.FILE, text) end
    saved_text, saved_ms = text, node.status().uptime_ms
end

--- The data directory and the log are not open yet when `load` runs.
local function begin(node)
    has_begun, machine, boot = true, node.machine()
    local _, at_start = node.archive()
    local is_other_machine = saved_machine ~= nil and saved_machine ~= machine
    if is_other_machine and not (copy_since or record.is_declared) then
        log.warn "the data comes from another machine or folder; if the original still runs, restart with --copy"
    end
    records.begin(record, crypto.hex(crypto.random(8)), at_start and at_start.log_index or node.status().last,
        is_other_machine)
end

--- Returns the record, with the newest change.
---@param node table
---@param status? table The node's status, if the caller has just read it.
---@return MandateRecord record, integer machine, integer boot
function M.record(node, status)
    if not has_begun then begin(node) end
    local applied = (status or node.status()).applied
    record.changed = math.max(record.changed, node.last_change(math.max(scanned, record.changed)))
    scanned = applied
    return record, machine, boot
end

-- ---- The gate -----------------------------------------------------------------------

--- Returns whether a live member is connected. It would not be if this node were a clone.
---@param node table
---@return boolean
function M.is_accepted(node)
    for _, member in ipairs(node.status().ready and node.members() or {}) do
        local v = not member.self and member.reachable and member.vitals
        if v and not (v.waits or v.is_unsure or v.is_contested or v.is_replaced) then return true end
    end
    return false
end

--- Until the node has a leader, it may not know its stored settings, and so whether it has a store.
local function gate_of_start(node)
    local status = node.status()
    if not status.ready then return status.uptime_ms < WAIT_MS and "waiting" or "no jobs" end
    ready_ms = ready_ms or status.uptime_ms
    local may_have_store = node.offsite() or select(2, node.settings())
    is_starting = may_have_store and status.uptime_ms < ready_ms + M.wait_ms(node) and not M.is_accepted(node)
    return is_starting and "waiting" or "open"
end

local function pass_on(node, gate, waits_for_writes, has_no_archive)
    local name = judgement.mandate
    local is_undecided = is_starting and name == "live"
    local flags = { is_copy = copy_since ~= nil or is_trial(node),
        copy_since = not is_provisional and copy_since or nil,
        pauses_archive = (is_undecided or name == "waiting") and not (has_begun and record.was_live),
        waits = is_undecided or name == "waiting" or waits_for_writes, is_unsure = name == "unsure",
        is_contested = name == "contested", is_replaced = name == "replaced", has_no_archive = has_no_archive }
    local text = gate .. json.encode(flags)
    if text ~= gate_text then node.gate(gate, flags) end
    gate_text = text
end

--- Sets the gate.
---@param node table
---@param status? table The node's status, if the caller has just read it.
function M.set_gate(node, status)
    local gate = is_starting and judgement.mandate == "live" and gate_of_start(node) or GATES[judgement.mandate]
    status = status or node.status()
    local is_comparing = status.uptime_ms < held_until_ms
    local is_behind, is_in_archive = later_changes(node)
    if is_behind and not copy_since then
        gate = "stopped"
    elseif is_comparing and gate == "open" then
        gate = "no jobs"
    end
    pass_on(node, gate, is_comparing and status.role == "leader", gate == "stopped" and is_in_archive)
end

--- Makes jobs, and the writes of other tasks and of clients, wait. A leader is not ready meanwhile.
---@param node table
---@param ms integer 0 ends the wait.
function M.hold_writes(node, ms)
    node.hold_writes(ms)
    held_until_ms = node.status().uptime_ms + ms
    M.set_gate(node)
end

---@return Mandate
local function stored_mandate()
    if copy_since then return "copy" end
    return (record.verdict == "contested" or record.verdict == "replaced") and record.verdict or "live"
end

--- Forgets what the signs have shown, but not the stored verdict.
function M.forget_signs() judgement = { mandate = stored_mandate(), rivals = {} } end

--- Keeps the gate and the files up to date. It has a timer of its own, because a store may hang.
---@param node table
function M.tick(node)
    local status = node.status()
    M.record(node, status)
    if M.is_waiting() and status.uptime_ms > doubt_ends_ms then M.forget_signs() end
    M.set_gate(node, status)
    if not status.ready then return end
    local needs_no_verdict = not (record.was_live or node.offsite() or select(2, node.gate())
        or select(2, node.settings()) or select(3, node.jobs())) -- A restored node may yet get its store.
    if needs_no_verdict then records.go_live(record) end
    if saved_machine ~= machine or node.offsite() and status.uptime_ms >= saved_ms + SAVE_MS or saved_text == "" then
        M.save(node)
    end
    if saved_machine ~= machine then node.replace_file("machine", ("%d\n"):format(machine)) end
    saved_machine = machine
end

--- Reads the node's files. Call it while the node starts, because it blocks.
---@param node table
---@param find_later_changes LaterChanges
function M.load(node, find_later_changes)
    local profile = node.config()
    later_changes = find_later_changes
    copy_since, saved_machine = node.saved_number "copy", node.saved_number "machine"
    record = records.from(select(2, pcall(json.decode, node.saved_text(records.FILE))))
    is_starting = profile.archive ~= nil and profile.master_key ~= nil and not profile.trial
    M.forget_signs()
    pass_on(node, is_starting and M.name() == "live" and "waiting" or GATES[M.name()], false, false)
end

--- Ends the wait of a start, because the store has responded or failed.
---@param node table
function M.end_start(node)
    is_starting = false
    M.set_gate(node)
end

-- ---- Verdicts and declarations ------------------------------------------------------

local function mark_copy(node, is_copy)
    copy_since = is_copy and (copy_since or now()) or nil
    node.replace_file("copy", is_copy and ("%d\n"):format(copy_since) or "")
end

local function set_copy(node, is_copy)
    is_provisional = is_copy
    mark_copy(node, is_copy)
    M.forget_signs()
    M.set_gate(node)
end

--- Keeps a trial a copy without `trial` in its profile, until it is promoted. It keeps its folder in the archive.
---@param node table
function M.begin_promotion(node)
    if not copy_since then set_copy(node, true) end
end

--- Reverses `begin_promotion`.
---@param node table
function M.undo_promotion(node)
    if is_provisional then set_copy(node, false) end
end

--- Decides anew, and stores the verdict.
---@param node table
---@param me JudgedNode
---@param seen SeenSign[]
function M.judge(node, me, seen)
    local before = judgement.mandate
    judgement = judge(M.record(node), me, seen)
    local cause = judgement.cause
    doubt_ends_ms = node.status().uptime_ms + (cause and cause.sign.lasts_ms or 0)
    if judgement.mandate == "copy" and not copy_since then
        record.copied = cause and cause.fork or record.starts[1].index
        mark_copy(node, true)
    end
    M.save(node)
    M.end_start(node)
    local problem = judgement.mandate ~= before and (M.problem(node) or M.contest())
    if problem then log.warn(("%s; %s"):format(problem.message, problem.hint)) end
end

--- Makes the node live, whatever the signs say.
---@param node table
---@param at_ms integer It follows every declaration that the node knows of.
function M.promote(node, at_ms)
    records.declare(M.record(node), at_ms)
    records.go_live(record)
    M.save(node)
    set_copy(node, false)
end

return M
