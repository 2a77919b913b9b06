--- Notices that the cluster was put back from an earlier copy, because a node's archive or the off-site store has
--- entries that the cluster lacks, or a cluster that has replaced it. It would sell their seats again, so it closes its
--- events. From then on, it leaves the history in the store alone. After a start, a leader's writes wait for that
--- comparison.
---
--- A node that was put back alone gets those entries from the leader, so every comparison first lets it catch up.
-- luacheck: read globals json log now sleep usher
local downloads = require "features.backups.node.downloads"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local restored = require "features.backups.restored"
local shell_word = require "base.shell_word"
local standing = require "features.backups.node.standing"
local successors = require "features.backups.node.successors"

local M = {}

local MESSAGE = "this cluster's data was put back from a copy, and lacks later changes"
local END = -1 -- For node.try_restore().
local WAIT_MS, ARCHIVE_MS, POLL_SECONDS = 5000, 60000, 0.02

---@class RollbackMark
---@field cluster string
---@field restore string The options with which `usher restore` gets the later changes.
---@field since integer When the node that noticed it had started.
---@field index? integer The end of that node's log at the time. Version 0.5.0 stores neither this nor what follows.
---@field last? integer The last of the later entries that is known.
---@field machine? string The address of the node whose archive has them, if there are several nodes.

local was_alone ---@type boolean? Whether the node had no other members when it started.
local has_started, is_holding, has_failed = false, false, false
local is_undecided = false -- Writes wait until the node knows whether it is a copy or was put back.
local archive_search ---@type "running"|"done"|nil The search for a successor, which runs once.
local found ---@type RollbackMark? What this node has found.

--- Returns what any node has found, once the events are closed.
---@param node table
---@return RollbackMark?
function M.mark(node)
    local mark = node.stored(restored.ROLLED_BACK)
    return mark and mark.cluster == node.status().cluster and mark or nil
end

--- Returns what is wrong and what to do, or nil.
---@param node table
---@return { code: string, message: string, hint: string, uses_store: boolean }?
function M.problem(node)
    local mark = not (standing.is_copy() or standing.is_waiting()) and (M.mark(node) or found) or nil
    return mark and { code = "CONFLICT", message = MESSAGE, uses_store = mark.restore:find "^%-%-offsite" ~= nil,
        hint = ("stop every node, move its data directory away, and run `usher restore %s --closed`%s%s")
            :format(mark.restore, mark.machine and " on the machine of " .. mark.machine or "",
                mark.restore:find(mark.cluster, 1, true) and ""
                    or "; if a cluster that was restored since still runs, only stop this one") }
end

--- Closes the events, unless the mark already leads to as much of the later history as this node has found.
local function close_sales(node)
    local mark = M.mark(node)
    if not found or mark and (mark.last or math.maxinteger) >= found.last then return end
    if is_undecided or standing.is_waiting() then node.hold_writes(WAIT_MS) end
    local was_undecided = is_undecided
    is_undecided = standing.is_waiting()
    if is_undecided then return end
    local _ <close> = was_undecided and setmetatable({}, { __close = function() node.hold_writes(0) end }) or nil
    if standing.is_copy() then return end
    local item = json.decode(json.encode(found))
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

local function report(node, last, options, machine)
    local status, _, at_start = node.status(), node.archive()
    if not found or last > found.last then
        found = { cluster = status.cluster, restore = options, last = last,
            since = now() - status.uptime_ms, index = at_start.log_index, machine = machine }
    end
    close_sales(node)
end

--- Returns whether the cluster lacks a committed entry. The second result says why that is unknown.
local function lacks(node, index)
    if index <= node.status().applied then return false end
    local is_current, message = node.read()
    return is_current and index > node.status().applied, message
end

-- ---- The archive --------------------------------------------------------------------

--- Returns whether this node's archive has the later history, and not the copy's.
---@param node table
---@return boolean
function M.has_later_archive(node)
    local _, at_start = node.archive()
    return at_start.differs or was_alone and at_start.index > at_start.log_index
        or node.status().ready and lacks(node, at_start.index) or false
end

local function id_option(node, address)
    for i, listed in ipairs(node.config().nodes) do
        if listed == address and i > 1 then return (" --id %d"):format(i - 1) end
    end
    return ""
end

local function report_archive(node, last, options, cluster)
    local address = node.status().address
    report(node, last, ("%s%s --cluster %s"):format(options, id_option(node, address), cluster),
        not was_alone and address or nil)
end

local function search_archive(node)
    local files = {}
    for name in (node.read_archive() or ""):gmatch "(%S+) %d+" do files[name] = offsite_files.new("", name) end
    local successor = successors.find(node, files, M.has_later_archive(node), function(cluster)
        return node.try_restore(node.archive().folder, END, nil, tonumber(cluster, 16))
    end)
    if successor then report_archive(node, successor.last_index, "--until end", successor.cluster) end
end

--- A member whose log cannot take the leader's entries never sees them differ from its archive, so the leader looks.
local function compare_members(node)
    local status = node.status()
    for _, member in ipairs(status.role == "leader" and status.ready and node.members() or {}) do
        local vitals, address = member.vitals, member.address
        if vitals and (member.other_history or lacks(node, vitals.commit)) then
            report(node, vitals.commit, ("--until end --history %s%s --cluster %s")
                :format(shell_word(address), id_option(node, address), status.cluster), address)
        end
    end
end

--- Compares the log with the archive and the members, and closes the events once later changes have been found.
---@param node table
function M.tick(node)
    local archive, at_start = node.archive()
    if not archive then return end
    if not archive_search and node.status().ready and (at_start.is_compared or M.has_later_archive(node)) then
        archive_search = "running"
        local _ <close> = setmetatable({}, { __close = function() archive_search = "done" end })
        search_archive(node)
    end
    while archive_search == "running" do sleep(POLL_SECONDS) end
    if not M.has_later_archive(node) then
        if not (found or M.mark(node)) then compare_members(node) end
        return close_sales(node)
    end
    -- Other nodes' folders in the same directory may have the copy's entries under the same indices.
    local history = was_alone and "" or " --history " .. shell_word(node.status().address)
    report_archive(node, at_start.index, ("--until %d%s"):format(at_start.index, history), node.status().cluster)
    if M.problem(node) then -- This node no longer archives, so the advised restore could lose whatever it accepts.
        node.close_ledger(MESSAGE, "follow the advice of `doctor` before any money moves")
    end
end

-- ---- The store ----------------------------------------------------------------------

local function fail(reason)
    error({ message = "cannot compare the store with this cluster yet: " .. reason, hint = "see `doctor`" }, 0)
end

--- If there are later clusters, `restore` chooses the newest, or asks if one of them may be a trial.
local function report_store(node, s, last)
    local has_later = successors.later_clusters(node, s.remote or offsite_files.list(s.store))[1]
    report(node, last, "--offsite " .. s.account.url .. (has_later and "" or " --cluster " .. node.status().cluster))
end

local function check_end(node, s, last)
    local is_lacking, reason = lacks(node, last)
    if reason then fail(reason) end
    if is_lacking then report_store(node, s, last) end
    return is_lacking
end

local function await_archive(node, index)
    local deadline = node.status().uptime_ms + ARCHIVE_MS
    while node.archive().index < index do
        local reason = node.archive().error or node.status().uptime_ms > deadline and "the archive is behind"
        if reason then fail(reason) end
        sleep(POLL_SECONDS)
    end
end

--- Looks for later changes in a download of this cluster's files.
---@param node table
---@param s OffsiteState
---@param download Download
function M.compare_download(node, s, download)
    local cluster, archived = node.status().cluster, node.archive().index
    local result = downloads.compare(node, cluster, download)
    if result.differing == 0 and check_end(node, s, result.last) then return end
    if result.differing == 0 and result.last > archived then
        await_archive(node, result.last)
        result = downloads.compare(node, cluster, download)
    end
    if result.differing > 0 then report_store(node, s, result.last) end
end

--- Looks for later changes in some of the store's files.
---@param node table
---@param s OffsiteState
---@param files OffsiteFile[]
function M.compare_files(node, s, files)
    if not files[1] or M.problem(node) then return end
    downloads.with(node, s.store, files, function(download) M.compare_download(node, s, download) end)
end

--- Returns the log files that would show another history: the first and the last of which this node's folder in the
--- store has more than its archive, and the first time also the newest of each other folder.
---@param s OffsiteState
---@param files OffsiteFile[]
---@return table<OffsiteFile, true>
local function suspects_of(s, files, own_folder)
    local suspects, newest, first = {}, {}, nil
    for _, file in ipairs(files) do
        local bytes, is_own = offsite_files.stored_bytes(file), file.folder == own_folder
        if not file.is_base and (is_own and bytes > (file.bytes or 0) or not is_own and not s.compared) then
            newest[file.folder], first = file, first or is_own and file or nil
        end
    end
    if first then suspects[first] = true end
    for _, file in pairs(newest) do suspects[file] = true end
    return suspects
end

--- Looks for later changes in a new listing of the store, which precedes any upload.
---@param node table
---@param s OffsiteState
function M.compare_store(node, s)
    local status, new = node.status(), {}
    local files = offsite_reader.choose(s.remote, { cluster = status.cluster })
    local compared = s.compared or {}
    for file in pairs(suspects_of(s, files, offsite_files.folder_of(status.address))) do
        if compared[offsite_files.key(file, 0)] ~= offsite_files.stored_bytes(file) then new[#new + 1] = file end
    end
    M.tick(node)
    -- The names tell most, also of files with a key that the copy lacks.
    if files[1] and not (found and found.last >= files[#files].index) then check_end(node, s, files[#files].index) end
    M.compare_files(node, s, new)
    local successor = s.sighting.successor
    if successor then report_store(node, s, successor.index) end
    for _, file in ipairs(new) do compared[offsite_files.key(file, 0)] = offsite_files.stored_bytes(file) end
    s.compared = compared
end

-- ---- The start ----------------------------------------------------------------------

--- Lets the writes run that have waited since the start.
---@param node table
function M.release(node)
    if is_holding and not is_undecided then node.hold_writes(0) end
    is_holding = false
end

--- Returns whether the node has read its archive, and knows from its stored settings whether it has a store.
local function can_compare(node)
    local status, archive, at_start = node.status(), node.archive()
    local is_read = (at_start.is_compared or at_start.index > status.applied)
        and (archive.index > 0 or not node.offsite())
    return status.ready and (is_read or archive.error) and not select(2, node.settings())
end

--- Calls `run_round`, which leads to `compare_store` if there is a store. Until the first call with a leader has done
--- that, other writes wait. The time without a leader does not count toward their limit.
---@param node table
---@param run_round fun(node: table, is_urgent?: boolean)
function M.guard_round(node, run_round)
    if has_started or not node.archive() then return run_round(node) end
    local wait_ms, began_ms = standing.wait_ms(node), node.status().uptime_ms
    local deadline = began_ms + wait_ms
    node.hold_writes(wait_ms)
    if was_alone == nil then was_alone = #node.members() == 1 and select(2, node.archive()).log_index > 0 end
    downloads.clear(node)
    while not can_compare(node) and node.status().uptime_ms < deadline do
        local status = node.status()
        if status.leader == "" then
            deadline = status.uptime_ms + wait_ms
            node.hold_writes(wait_ms + WAIT_MS)
            if status.uptime_ms > began_ms + WAIT_MS then return run_round(node) end
        end
        sleep(POLL_SECONDS)
    end
    has_started, is_holding = true, true
    node.hold_writes(math.max(0, deadline - node.status().uptime_ms))
    M.tick(node)
    run_round(node, true)
    M.release(node)
end

return M
