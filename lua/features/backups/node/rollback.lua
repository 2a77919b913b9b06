--- Notices that the cluster was put back from an earlier copy, because a node's archive or the off-site store has
--- a client's change that the cluster lacks, or a cluster that has replaced it. It would sell those seats again, so it
--- closes its events, and node/mandate.lua stops it. From then on, it leaves the history in the store alone. After a
--- start, or a snapshot with memory, a leader's writes wait for that comparison.
---
--- A node that was put back alone gets those entries from the leader, so every comparison first lets it catch up.
-- luacheck: read globals json log now sleep usher
local branches = require "features.backups.node.branches"
local downloads = require "features.backups.node.downloads"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local restored = require "features.backups.restored"
local mandate = require "features.backups.node.mandate"
local successors = require "features.backups.node.successors"

local M = {}

local MESSAGE = "this cluster's data was put back from an image, and lacks later changes"
local IN_ARCHIVE = "--until end"
local END = -1 -- For node.try_restore().
local WAIT_MS, POLL_SECONDS = 5000, 0.02

---@class RollbackMark
---@field cluster string
---@field restore string Where the later changes were found: IN_ARCHIVE, or "--offsite URL". Up to version 0.8.0,
--- nodes advise these words as options of `usher restore`.
---@field since integer When a node noticed it.
---@field index? integer The end of that node's log at its start. Version 0.5.0 stores neither this nor what follows.
---@field last? integer The last of the later entries that is known.
---@field machine? string The node that takes the way back first, if there are several nodes.

local was_alone ---@type boolean? Whether the node had no other members when it started.
local has_started, is_holding, has_failed = false, false, false
local is_overruling = false -- A person has promoted the node, and the store may still have a rival's history.
local archive_search ---@type "running"|"done"|nil The search for a successor, which runs once.
local found ---@type RollbackMark? What this node has found.
local is_in_archive = false -- It has found that in its own archive, which it therefore no longer writes.

--- Returns what any node has found, once the events are closed.
---@param node table
---@return RollbackMark?
function M.mark(node)
    local mark = node.stored(restored.ROLLED_BACK)
    return mark and mark.cluster == node.status().cluster and mark or nil
end

--- Returns whether the events are closed, or are being closed.
---@param node table
---@return boolean
function M.is_closed(node) return not is_overruling and (M.mark(node) or found) ~= nil end

---@type LaterChanges
function M.later_changes(node) return M.is_closed(node), is_in_archive end

---@param cause Rival
local function running_rival(cause)
    local is_undeclared = cause.is_ahead and cause.theirs.declared <= cause.mine.declared
    local address = cause.sign.address
    if not is_undeclared then return ("the cluster that runs at %s has replaced this one"):format(address) end
    return ("this cluster lacks changes of the one that runs at %s, which is this server on another machine, or a "
        .. "clone of it"):format(address)
end

---@class RollbackProblem
---@field code string
---@field message string
---@field hint string
---@field advice string What to do. It is too long for an error's hint.
---@field uses_store boolean
---@field first? string The mark's `machine`.

--- Returns what is wrong, or nil. Only a person knows whether the changes in the store are sales or a clone's tests.
---@param node table
---@return RollbackProblem?
function M.problem(node)
    local mark = not (mandate.is_copy() or mandate.name() == "waiting") and (M.mark(node) or found) or nil
    if not mark then return nil end
    local cause, uses_store = mandate.judgement().cause, mark.restore:find "^%-%-offsite" ~= nil
    local way_back = "run `usher restore --put-back`"
        .. (mark.machine and (" on the machine of %s, and then on each other machine"):format(mark.machine) or "")
    local problem = { code = "CONFLICT", message = MESSAGE, hint = "`usher doctor` says what to do",
        advice = way_back .. "; if another machine has taken over, only stop this one", uses_store = uses_store,
        first = mark.machine }
    if cause and (cause.runs or cause.runs == nil and cause.theirs.has_moved) then
        problem.message = running_rival(cause)
        problem.advice = "decide which is the real one; if this one is, run `usher promote --force` here; "
            .. "if that one is, only stop this one"
        problem.hint = problem.advice
    elseif uses_store then
        problem.message = "this cluster lacks changes that the off-site store has: its data was put back from an "
            .. "image, or a clone or a successor has made them"
        problem.advice = problem.advice .. "; if those changes were only tests, run `usher promote --force` here"
        problem.hint = "see `usher doctor`; if those changes were only tests, run `usher promote --force` here"
    end
    return problem
end

local function call(name, ...)
    local response, message, code, hint = usher.call("usher:" .. name, { ... })
    return response or error({ code = code, message = message, hint = hint }, 0)
end

--- Takes a closure back.
---@param node table
---@param reopens boolean Whether to open the events too.
function M.withdraw(node, reopens)
    found, is_in_archive = nil, false
    if not M.mark(node) then return end
    call("carry-step", json.encode { action = "withdraw", items = { {} } })
    mandate.set_gate(node)
    repeat until not (reopens and call("reopen-sales").next)
    node.read()
end

--- Makes the next comparison set aside what only the store has, instead of closing the events.
---@param node table
function M.overrule(node) is_overruling = node.offsite() ~= nil end

--- Closes the events, unless the mark already leads to as much of the later history as this node has found.
local function close_sales(node)
    local mark = M.mark(node)
    if not found or mark and (mark.last or math.maxinteger) >= found.last or not M.problem(node) then return end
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
    local problem = M.problem(node)
    if problem then log.error(("%s; sales are closed; %s"):format(problem.message, problem.advice)) end
end

--- The node that has the later changes in its archive goes first. For the store, any node can, so the first stays.
local function report(node, last, source, machine)
    local status, _, at_start = node.status(), node.archive()
    local earlier = source ~= IN_ARCHIVE and (M.mark(node) or found) or {}
    machine = machine or earlier.machine or node.members()[2] and status.address
    if not found or last > found.last then
        found = { cluster = status.cluster, restore = source, last = last,
            since = now(), index = at_start.log_index, machine = machine }
    end
    mandate.set_gate(node)
    close_sales(node)
end

--- Returns whether the cluster is known to lack a committed entry.
local function lacks(node, index)
    local is_known, is_lacking = pcall(branches.lacks, node, index)
    return is_known and is_lacking
end

-- ---- The archive --------------------------------------------------------------------

--- Returns whether this node's archive has the later history, and not the copy's.
---@param node table
---@return boolean
function M.has_later_archive(node)
    local _, at_start = node.archive()
    -- A node that catches up also passes through the time when the cluster had one member.
    local is_alone = was_alone and #node.members() == 1 and node.status().role == "leader"
    return at_start.differs or is_alone and at_start.index > at_start.log_index
        or node.status().ready and lacks(node, at_start.index) or false
end

local function search_archive(node)
    local files = {}
    for name in (node.read_archive() or ""):gmatch "(%S+) %d+" do files[name] = offsite_files.new("", name) end
    local successor = successors.find(node, files, M.has_later_archive(node), function(cluster)
        return node.try_restore(node.archive().folder, END, nil, tonumber(cluster, 16))
    end)
    if successor then report(node, successor.last_index, IN_ARCHIVE) end
end

--- A member whose log cannot take the leader's entries never sees them differ from its archive, so the leader looks.
--- Only clients' changes that several voters have committed count, because an old image may have led alone.
local function compare_members(node)
    local status = node.status()
    for _, member in ipairs(status.role == "leader" and status.ready and node.members() or {}) do
        local vitals, address = member.vitals, member.address
        if vitals and (member.other_history or lacks(node, member.shared_commit)) then
            report(node, vitals.commit, IN_ARCHIVE, address)
        end
    end
end

--- Compares the log with the archive and the members, and closes the events once later changes have been found.
---@param node table
function M.tick(node)
    local archive, at_start = node.archive()
    if not archive then return end
    if mandate.is_copy() then return pcall(M.withdraw, node, true) end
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
    is_in_archive = true
    report(node, at_start.index, IN_ARCHIVE)
end

-- ---- The store ----------------------------------------------------------------------

local function report_store(node, s, last) report(node, last, "--offsite " .. s.account.url) end

--- Closes or opens the events as the signs of life demand.
---@param node table
---@param s OffsiteState
function M.follow_verdict(node, s)
    local judgement = mandate.judgement()
    if judgement.cause and (judgement.mandate == "behind" or judgement.mandate == "replaced") then
        is_overruling = false
        if not M.is_closed(node) then report_store(node, s, judgement.cause.sign.index) end
    elseif judgement.overrules and not M.has_later_archive(node) then
        M.withdraw(node, true)
    end
end

--- Returns whether a clone may still add to the store's history. The signs of life then decide, and not the files.
local function is_disputed()
    for _, rival in ipairs(mandate.judgement().rivals) do
        if rival.fork and (rival.runs or rival.runs == nil and not rival.is_past) then return true end
    end
    return mandate.name() == "contested"
end

--- Returns whether another member has written a branch although this node is alone. The node's data is then from
--- before its cluster grew, and its own files in the store would close that cluster's events.
---@param s OffsiteState
---@param branch Branch
local function shows_growth(node, s, branch)
    local status = node.status()
    for _, sign in pairs(#node.members() == 1 and s.sighting.signs or {}) do
        local is_other_member = sign.cluster == status.cluster and sign.node ~= status.id
        if is_other_member and offsite_files.folder_of(sign.address) == branch.folder then return true end
    end
    return false
end

--- Returns the store's branches, or closes the events if one has a client's change or further members.
---@param s OffsiteState
---@return Branch[]
local function check_branches(node, s, forks)
    local list, last = branches.find(node, s.store, forks), 0
    for _, branch in ipairs(list) do
        branch.has_changes = branch.has_changes or shows_growth(node, s, branch)
        if branch.has_changes then last = math.max(last, branch.last) end
    end
    if last == 0 or is_overruling or mandate.judgement().overrules then return list end
    report_store(node, s, last)
    return {}
end

--- Looks for later changes in a download of this cluster's files.
---@param node table
---@param s OffsiteState
---@param download Download
function M.compare_download(node, s, download)
    if is_disputed() or not branches.compare(node, download) then return end
    if check_branches(node, s, {})[1] then s.has_branch, s.is_compared = true, false end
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

--- Sets aside the files of a stopped clone to which `recover --address` has given a cluster ID of its own.
---@param s OffsiteState
---@param rival Rival
local function set_cluster_aside(s, rival)
    local files = offsite_reader.choose(s.remote, { cluster = rival.sign.cluster })
    local branch = { folder = "", files = files, foreign = {}, fork = rival.fork or 0, last = rival.sign.index }
    for _, file in ipairs(files) do branch.foreign[file] = true end
    if files[1] then branches.set_aside(s.store, branch, rival.is_ahead and not rival.is_disowned) end
    return files[1] ~= nil
end

--- Takes the histories of rivals that have lost out of the store's. Each member sees to its own folder.
---@param s OffsiteState
---@param rivals Rival[]
---@return boolean has_changed
local function clear_branches(node, s, rivals)
    local status, members, forks, is_test, has_changed = node.status(), {}, {}, {}, false
    for _, member in ipairs(node.members()) do members[offsite_files.folder_of(member.address)] = member end
    for _, rival in ipairs(rivals) do
        local sign, folder = rival.sign, offsite_files.folder_of(rival.sign.address)
        if rival.fork and sign.cluster == status.cluster then
            forks[folder] = not members[folder] and sign.index > rival.fork and rival.fork or forks[folder]
            is_test[folder] = is_test[folder] or rival.is_disowned
        elseif rival.fork and sign.index > status.applied then
            has_changed = set_cluster_aside(s, rival) or has_changed
        end
        if rival.is_disowned and sign.aside then s.store:remove_aside(sign.aside) end
    end
    for _, branch in ipairs((s.has_branch or next(forks)) and check_branches(node, s, forks) or {}) do
        local member = members[branch.folder]
        if member and member.self or not member and (forks[branch.folder] or status.role == "leader") then
            branches.set_aside(s.store, branch, branch.has_changes and not is_test[branch.folder])
            has_changed = true
        end
    end
    return has_changed
end

--- Looks for later changes in a new listing of the store, which precedes any upload.
---@param node table
---@param s OffsiteState
---@return boolean has_changed Whether the listing is outdated now.
function M.compare_store(node, s)
    M.tick(node)
    local status, new, compared, rivals = node.status(), {}, s.compared or {}, mandate.judgement().rivals
    local files = offsite_reader.choose(s.remote, { cluster = status.cluster })
    if M.problem(node) or is_disputed() then
        s.compared, s.has_branch = compared, true
        return false
    end
    for file in pairs(suspects_of(s, files, offsite_files.folder_of(status.address))) do
        if compared[offsite_files.key(file, 0)] ~= offsite_files.stored_bytes(file) then new[#new + 1] = file end
    end
    -- The names tell most, also of files with a key that the copy lacks.
    s.has_branch = s.has_branch or is_overruling or files[1] and branches.lacks(node, files[#files].index)
        or new[1] and downloads.with(node, s.store, new, function(download)
            return (branches.compare(node, download))
        end)
    if mandate.is_waiting() then -- The last start may still run, so its files stay.
        if s.has_branch then check_branches(node, s, {}) end
        return false
    end
    local has_changed = clear_branches(node, s, rivals)
    for _, file in ipairs(new) do compared[offsite_files.key(file, 0)] = offsite_files.stored_bytes(file) end
    s.compared, s.has_branch, is_overruling = compared, M.is_closed(node), false
    s.beaten = not M.is_closed(node) and rivals or nil
    return has_changed
end

-- ---- The start ----------------------------------------------------------------------

--- Lets the writes run that have waited since the start.
---@param node table
function M.release(node)
    if not is_holding then return end
    is_holding = false
    mandate.hold_writes(node, 0)
end

--- A clone whose original turns out to be gone was put back, and must not have sold meanwhile.
local function may_be_put_back()
    local cause = mandate.judgement().cause
    return mandate.is_waiting() and cause and cause.is_ahead
end

--- Returns whether the node has read its archive, and knows from its stored settings whether it has a store.
local function can_compare(node)
    if may_be_put_back() then return false end
    if mandate.name() == "waiting" then return true end -- Its archive may be paused.
    local status, archive, at_start = node.status(), node.archive()
    local is_read = (at_start.is_compared or at_start.index > status.applied)
        and (archive.index > 0 or not node.offsite())
    return status.ready and (is_read or archive.error) and not select(2, node.settings())
end

--- Calls `run_round`, which leads to `compare_store` if there is a store. Until the first call with a leader has done
--- that, other writes wait. They wait again while the signs suggest a put-back. The time without a leader does not
--- count toward their limit.
---@param node table
---@param run_round fun(node: table, is_urgent?: boolean)
function M.guard_round(node, run_round)
    if has_started and not may_be_put_back() or not node.archive() then return run_round(node) end
    local wait_ms, began_ms = mandate.wait_ms(node), node.status().uptime_ms
    local deadline = began_ms + wait_ms
    mandate.hold_writes(node, wait_ms)
    has_started = false
    if was_alone == nil then
        was_alone = #node.members() == 1 and select(2, node.archive()).log_index > 0
        downloads.clear(node)
    end
    while not can_compare(node) and node.status().uptime_ms < deadline do
        local status = node.status()
        if status.leader == "" or may_be_put_back() then
            deadline = status.uptime_ms + wait_ms
            mandate.hold_writes(node, wait_ms + WAIT_MS)
            if status.leader == "" and status.uptime_ms > began_ms + WAIT_MS then return run_round(node) end
        end
        sleep(POLL_SECONDS)
    end
    has_started, is_holding = true, true
    mandate.hold_writes(node, math.max(0, deadline - node.status().uptime_ms))
    M.tick(node)
    run_round(node, true)
    if is_holding and may_be_put_back() then -- The round was the first to read the signs.
        is_holding = false
        return M.guard_round(node, run_round)
    end
    M.release(node)
end

return M
