--- Notices that a single node's data directory was put back from an earlier copy, because its archive or its off-site
--- store has entries that its log lacked at the start. The node would sell their seats again, so it closes its events.
--- It also uploads nothing, which keeps the true history in the store. After a start, writes wait for that comparison.
-- luacheck: read globals json log now sleep usher
local restored = require "features.backups.restored"

local M = {}

local MESSAGE = "this node's data was put back from a copy, and lacks later changes"
local HOLD_MS = 5000 -- A store that is down must not stop sales, so writes wait no longer than this.
local POLL_SECONDS = 0.01

local was_alone ---@type boolean? Whether the node had no other members when it started.
local has_started, has_compared_store, has_failed = false, false, false
local restore_options ---@type string? How to restore the later changes, if there are any.

local function is_alone(node)
    if was_alone == nil then was_alone = #node.members() == 1 end
    return was_alone
end

--- Returns what was found, as it is stored once the events are closed, or nil.
---@return { cluster: string, restore: string, since: integer }?
local function finding(node)
    local mark = node.stored(restored.ROLLED_BACK)
    if not (mark or restore_options) then return nil end
    local status = node.status()
    return mark and mark.cluster == status.cluster and mark or restore_options
        and { cluster = status.cluster, restore = restore_options, since = now() - status.uptime_ms - 1000 } or nil
end

--- Returns what is wrong and what to do, or nil.
---@param node table The functions that C provides to built-in commands.
---@return { message: string, hint: string }?
function M.problem(node)
    local found = finding(node)
    if not found then return nil end
    -- The restored node would upload the copy's archive, and the store would then have two histories.
    local folders = found.restore:find "^%-%-offsite" and "data directory and its archive" or "data directory"
    return { message = MESSAGE, hint = ("save `ledger --from %d`, and `order` for each of its orders, which only this "
        .. "copy has; then stop the node, move its %s away, run `usher restore %s`, and enter those sales again")
        :format(found.since, folders, found.restore) }
end

local function stored_bytes(file)
    local bytes = 0
    for _, size in pairs(file.parts) do bytes = bytes + size end
    return bytes
end

--- Looks for later changes in the first listing of the store, which precedes any upload.
---@param node table
---@param url string
---@param files table<string, OffsiteFile> Those that the archive has too have `bytes`.
function M.compare_store(node, url, files)
    if has_compared_store or not is_alone(node) then return end
    has_compared_store = true
    local status, _, log_at_start, archive_at_start = node.status(), node.archive()
    for _, file in pairs(files) do
        local is_later = not file.bytes and file.index > log_at_start and file.time < now() - status.uptime_ms
        -- If the log was ahead of the archive, only the archive may have lost the rest of the file.
        local is_longer = file.bytes and stored_bytes(file) > file.bytes and archive_at_start >= log_at_start
        if file.cluster == status.cluster and (is_later or is_longer) then
            restore_options = ("--offsite %s --cluster %s"):format(url, status.cluster)
        end
    end
    M.tick(node)
    node.hold_writes(0)
end

--- Returns whether the node has read its archive, and knows from its stored settings whether it has a store.
local function can_compare(node)
    local archive = node.archive()
    return node.status().ready and (archive.index > 0 or archive.error) and not select(2, node.settings())
end

--- Calls `run_round`, which leads to `compare_store` if there is a store. The first time, other writes wait for that.
---@param node table
---@param run_round fun(node: table)
function M.guard_round(node, run_round)
    local must_compare = not has_started and node.archive() and is_alone(node)
    has_started = true
    if not must_compare then return run_round(node) end
    node.hold_writes(HOLD_MS)
    while not can_compare(node) and node.status().uptime_ms < HOLD_MS do sleep(POLL_SECONDS) end
    M.tick(node)
    run_round(node)
    node.hold_writes(0)
end

--- Compares the log with the archive, and closes the events once later changes have been found.
---@param node table
function M.tick(node)
    local archive, log_at_start, archive_at_start = node.archive()
    if not (archive and is_alone(node)) then return end
    if not restore_options and archive_at_start <= log_at_start then return end
    local cluster = node.status().cluster
    restore_options = restore_options or ("--until %d --cluster %s"):format(archive_at_start, cluster)
    if (node.stored(restored.ROLLED_BACK) or {}).cluster == cluster then return end
    local item = assert(finding(node)) --[[@as table]]
    repeat
        local step, message = usher.call("usher:carry-step", { json.encode { action = "close", items = { item } } })
        if not step then
            if not has_failed then log.error(("%s; cannot close sales yet: %s"):format(MESSAGE, message)) end
            has_failed = true
            return
        end
        item.after = step.results[1] or nil
    until not item.after
    log.error(("%s; sales are closed; %s"):format(MESSAGE, assert(M.problem(node)).hint))
end

return M
