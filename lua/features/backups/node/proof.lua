--- Proves the off-site backup once a day. It restores this node's archive, and reads the store's copy of those files
--- back, which must be equal byte for byte. It then rebuilds the cluster from all folders of the store, as `usher
--- restore` does. Both results must have the cluster's digest.
-- luacheck: read globals log now sleep
local downloads = require "features.backups.node.downloads"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local rollback = require "features.backups.node.rollback"
local uploader = require "features.backups.node.uploader"

local M = {}

local MINUTE_MS, HOUR_MS, DAY_MS = 60000, 3600000, 86400000
local FIRST_MS, UPLOAD_MS, POLL_SECONDS = 3 * MINUTE_MS, 2 * MINUTE_MS, 0.05
local GRACE_MINUTES = 150 -- Allows for three attempts.

---@class BackupProof
---@field tried_at? integer
---@field proved_at? integer
---@field index? integer The log entry up to which the last success restored.
---@field bytes? integer How much it read from the store.
---@field passed_over? string[] The damage in other folders that it did without.
---@field failure? ProofFailure
---@field attempts integer
---@field is_running? boolean
---@field wanted? { repairs: boolean } An admin has asked for an attempt.

---@alias ProofFailure { message: string, hint?: string, is_damage?: boolean }

local proofs = setmetatable({}, { __mode = "k" }) ---@type table<OffsiteState, BackupProof>

--- Returns what is known about the store that `s` describes.
---@param s OffsiteState
---@return BackupProof
function M.of(s)
    proofs[s] = proofs[s] or { attempts = 0 }
    return proofs[s]
end

local function fail(message, hint, is_damage) error({ message = message, hint = hint, is_damage = is_damage }, 0) end

--- Returns a command for this node. Without --at, another node could run it, and find nothing wrong with its own files.
local function here(node, words) return ("`%s --at %s`"):format(words, node.status().address) end

--- Each node repairs only its own folder.
local function repair_hint(node)
    local commands = {}
    for i, member in ipairs(node.members()) do
        commands[i] = ("`backup-verify --repair --at %s`"):format(member.address)
    end
    return "run " .. table.concat(commands, " and ")
end

local function try_restore(node, ...)
    local restored, message, code = node.try_restore(...)
    if code == "LIMIT" then
        fail(message, "add memory, or run `usher init --restore URL --dry-run` on another machine")
    end
    return restored, message, code
end

--- Returns the newest full backup in the store and the local log files after it, as the store lists them now.
---@param s OffsiteState
local function newest_files(node, s)
    local folder, remote, files = offsite_files.folder_of(node.status().address), offsite_files.list(s.store), {}
    for name, bytes in assert(node.read_archive()):gmatch "(%S+) (%d+)" do
        local file = remote[folder .. "/" .. name] or assert(offsite_files.new(folder, name))
        file.bytes = tonumber(bytes)
        if file.is_base and (file.parts[0] or file.index == s.base_index) then files = {} end
        if not (file.is_base and files[1]) then files[#files + 1] = file end
    end
    return files
end

--- Returns the number of bytes that the store must have of each local file, once it has the entry `index`.
local function await_upload(node, s, index)
    local sizes, deadline = {}, now() + UPLOAD_MS
    while node.archive().index < index and now() < deadline do sleep(POLL_SECONDS) end
    for name, bytes in assert(node.read_archive()):gmatch "(%S+) (%d+)" do sizes[name] = tonumber(bytes) end
    local rounds = s.rounds + 2 -- The running round may have seen smaller files.
    while s.rounds < rounds or s.index < index do
        if s.failure and s.rounds >= rounds then fail(s.failure.message, s.failure.hint) end
        if now() > deadline then fail("the store lacks the newest entries", "see the check `offsite`") end
        s.due_ms = 0
        sleep(POLL_SECONDS)
    end
    return sizes
end

--- The file may have grown since it had `bytes`.
local function compare(node, s, file, bytes, repairs)
    for part = 0, (bytes - 1) // file.part_bytes do
        local key, offset = offsite_files.key(file, part), part * file.part_bytes
        local stored = file.parts[part] and s.store:find(key) or ""
        local own = assert(node.read_archive(file.name, offset, file.part_bytes))
        local shared = math.min(#stored, #own) -- The store has more if only this node's archive was put back.
        if #stored < math.min(file.part_bytes, bytes - offset) or stored:sub(1, shared) ~= own:sub(1, shared) then
            uploader.check_differing(node, s, file)
            if not repairs then
                fail(("the store's object %s is damaged or missing"):format(key),
                    ("run %s, and find out what has changed the object"):format(here(node, "backup-verify --repair")),
                    true)
            end
            s.store:replace(key, own)
            if (s.store:find(key) or ""):sub(1, #own) ~= own then
                fail(("the store does not keep what is written to %s"):format(key), "use another store", true)
            end
        end
    end
end

local function check_digest(restored, state)
    if restored.digest == state.digest then return end
    fail(("at entry %d it has the digest %s, but the cluster has %s"):format(state.index, restored.digest,
        state.digest), "run `backup FILE` now, and send the output of `bug-report`", true)
end

local function means_damage(code) return code ~= "NOMEM" and code ~= "INTERNAL" end

local function rebuild(node, s, state)
    local files = offsite_reader.choose(offsite_files.list(s.store),
        { cluster = node.status().cluster, only_newest = true })
    return downloads.with(node, s.store, files, function(download)
        rollback.compare_download(node, s, download)
        local problem = rollback.problem(node) or M.mixed_keys(node)
        if problem then error(problem, 0) end
        local restored, message, code = try_restore(node, download.folder, state.index)
        if not restored then
            fail("a rebuild would fail: " .. offsite_reader.passed_over({}, message)[1], repair_hint(node),
                means_damage(code) and code ~= "BADARG")
        end
        check_digest(restored, state)
        local bytes = 0
        for _, file in ipairs(files) do bytes = bytes + offsite_files.stored_bytes(file) end
        return { index = state.index, bytes = bytes,
            passed_over = offsite_reader.passed_over(download.lost, restored.passed_over) }
    end)
end

local function prove(node, s, repairs)
    local state = node.committed()
    local sizes, files = await_upload(node, s, state.index), newest_files(node, s)
    if not (files[1] and files[1].is_base) then
        fail("the store has no full backup", "run " .. here(node, "backup-offsite"), true)
    end
    if files[1].index > state.index then
        fail("a new full backup was written meanwhile", "run " .. here(node, "backup-verify"))
    end
    -- This comes first, so that a repair writes only files that are known to be good.
    local restored, message, code = try_restore(node, node.archive().folder, state.index, files[1].name)
    if not restored then
        fail("it cannot be restored with the recovery key, or `backup_key` if that is set: " .. message,
            "after a change of the key, run `encrypt-again`; otherwise check the archive's disk, delete the file, "
                .. "and restart the node", means_damage(code))
    end
    check_digest(restored, state)
    for _, file in ipairs(files) do compare(node, s, file, sizes[file.name] or 0, repairs) end
    return rebuild(node, s, state)
end

local function is_due(proof, s)
    if not s.copied_ms or s.failure or s.is_waiting then return false end
    if not proof.tried_at then return math.abs(now() - s.since_ms) >= FIRST_MS end
    return math.abs(now() - proof.tried_at) >= (proof.failure and HOUR_MS or DAY_MS)
end

--- Makes an attempt if one is due. Calls must not overlap.
---@param node table
function M.tick(node)
    local s = uploader.state(node)
    local proof = s and M.of(s)
    if not (s and proof and (proof.wanted or node.status().uptime_ms >= MINUTE_MS and is_due(proof, s))) then return end
    local repairs = proof.wanted and proof.wanted.repairs
    proof.is_running, proof.tried_at, proof.wanted = true, now(), nil
    local is_proved, result = pcall(prove, node, s, repairs)
    if is_proved then
        proof.proved_at, proof.index, proof.bytes, proof.failure = now(), result.index, result.bytes, nil
        proof.passed_over = result.passed_over
        for _, text in ipairs(result.passed_over) do log.warn("a rebuild would use another copy, because " .. text) end
    else
        local failure = type(result) == "table" and result or { message = tostring(result) }
        log.warn("the off-site backup was not proved: " .. failure.message)
        -- A store that is down does not make up for damage that was found earlier.
        if failure.is_damage or not (proof.failure or {}).is_damage then proof.failure = failure end
    end
    proof.attempts, proof.is_running = proof.attempts + 1, false
end

--- Returns a failure if the nodes encrypt their backups with different keys. Each node proves only its own files.
---@param node table
---@return ProofFailure?
function M.mixed_keys(node)
    local members, own, others = node.members(), nil, {}
    for _, member in ipairs(members) do
        if member.self then own = member.vitals end
    end
    for _, member in ipairs(members) do
        local vitals = member.vitals
        -- A fingerprint depends on the cluster's secret.
        local is_comparable = own and own.settings and vitals and vitals.settings and vitals.secret_id == own.secret_id
        if own and is_comparable and vitals.settings.master_key ~= own.settings.master_key then
            others[#others + 1] = member.address
        end
    end
    return others[1] and {
        message = ("the master key differs on %s, so no recovery key opens all backups"):format(
            table.concat(others, ", ")),
        hint = "finish `usher replace-recovery-key` on every machine, or give all nodes the same `master_key`" }
end

--- Returns the row `restorable` of `doctor`.
---@param node table
---@param s OffsiteState
---@return table
function M.check(node, s)
    local proof, mixed = M.of(s), M.mixed_keys(node)
    if mixed then return { check = "restorable", status = "warn", text = mixed.message, advice = mixed.hint } end
    local last = proof.proved_at and ("the off-site backup was last restored and matched the cluster %.1f hours ago")
        :format(math.max(0, now() - proof.proved_at) / HOUR_MS)
        or "this node has not restored the off-site backup since it started"
    local failure = proof.failure
    if not (failure or proof.proved_at) then
        local has_backup = s.copied_ms and not (s.failure or s.is_waiting)
        return { check = "restorable", status = "warn", grace_minutes = GRACE_MINUTES,
            text = last .. (has_backup and "; the first test follows within minutes" or ""),
            advice = has_backup and "wait, or run " .. here(node, "backup-verify") or "see the check `offsite`" }
    end
    if not failure then return { check = "restorable", status = "ok", text = last, advice = "" } end
    return { check = "restorable", status = failure.is_damage and "error" or "warn",
        text = ("the off-site backup failed its test: %s; %s"):format(failure.message, last),
        advice = failure.hint or ("run " .. here(node, "backup-verify")),
        grace_minutes = not failure.is_damage and GRACE_MINUTES or nil }
end

return M
