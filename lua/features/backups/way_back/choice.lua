--- Finds the history that a put-back has cut off, among those of a gathered archive.
local ChangeList = require "features.backups.change_list"
local gate = require "console.gate"
local histories = require "features.backups.histories"
local history_choice = require "features.backups.history_choice"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local restored = require "features.backups.restored"

local M = {}

local NO_LIMIT = -1

---@class FoundHistory: History
---@field cluster string
---@field began_ms integer When its cluster was founded or restored.
---@field followed_ms integer When the newest later cluster was, or 0. That has dealt with all earlier changes.
---@field changed integer The last entry with a client's change, or 0.
---@field changed_ms integer
---@field state table The summary of its last state.
---@field damage? string Why that state is not the end of the history.
---@field mark? RollbackMark It continues data that was put back, and knows that.
---@field account? S3Account The store that its settings name.

---@class PutBackArchive
---@field profile Profile
---@field sources PutBackSources

---@param history FoundHistory
---@param index? integer
---@return RestorePoint
function M.point(history, index)
    return { index = index or NO_LIMIT, time_ms = NO_LIMIT, cluster = tonumber(history.cluster, 16) }
end

--- Returns a restorer that sees only one history of that history's cluster.
---@param archive PutBackArchive
---@param history FoundHistory
---@return Restorer
function M.open(archive, history)
    local restorer = native.restorer(archive.profile.handle)
    restorer:open_archive(archive.sources.path)
    restorer:keep_folders(tonumber(history.cluster, 16), history.folders)
    return restorer
end

local function each_change(archive, history, visit)
    local restorer <close> = M.open(archive, history)
    restorer:find(M.point(history), "", function(row)
        if row.is_from_client then visit(row) end
    end)
end

--- Loads the last state that is whole. A wrong key is never a reason to take an earlier one.
---@param history FoundHistory
local function load(archive, history)
    local restorer <close> = M.open(archive, history)
    local state, problem = program.try(restorer.load, restorer, M.point(history))
    if problem and archive.sources:fetch(function(file) return file.cluster == history.cluster end) then
        return load(archive, history)
    end
    local whole = problem and problem.code ~= "BADARG" and restorer:newest(tonumber(history.cluster, 16))
    if problem and not (whole and whole.is_loaded) then error(problem) end
    history.state = state or restorer:load(M.point(history, assert(whole).index))
    local account = host.json.decode(restorer:offsite())
    history.damage, history.account = problem and problem.message, account.url and account
    local mark = host.json.decode(restorer:stored(restored.ROLLED_BACK) or "{}")
    history.mark = mark.cluster == history.cluster and mark or nil
end

--- Returns the histories that no later cluster has continued, with those of the newest cluster first.
---@param archive PutBackArchive
---@return FoundHistory[]
function M.survey(archive)
    archive.sources:fetch_newest()
    if not archive.sources.files[1] then return {} end
    local restorer <close> = native.restorer(archive.profile.handle)
    local clusters, found, followed_ms = restorer:open_archive(archive.sources.path), {}, 0
    for _, entry in ipairs(clusters) do entry.began_ms = entry.restored_at > 0 and entry.restored_at or entry.time end
    table.sort(clusters, function(a, b) return a.began_ms > b.began_ms end)
    for _, entry in ipairs(clusters) do
        local point = { index = NO_LIMIT, time_ms = NO_LIMIT, cluster = entry.cluster }
        for _, history in ipairs(history_choice.list(restorer, point) --[[@as FoundHistory[] ]]) do
            history.cluster, history.began_ms = ("%016x"):format(entry.cluster), entry.began_ms
            history.followed_ms, history.changed, history.changed_ms = followed_ms, 0, 0
            each_change(archive, history, function(row) history.changed, history.changed_ms = row.index, row.time end)
            if history.changed_ms >= followed_ms then
                load(archive, history)
                found[#found + 1] = history
            end
        end
        followed_ms = math.max(followed_ms, entry.began_ms)
    end
    return found
end

--- Returns the clients' changes that `history` has and `other` lacks, and the last entry before them.
---@param archive PutBackArchive
---@param history FoundHistory
---@param other FoundHistory
---@return ChangeList changes, integer? index
function M.changes_beyond(archive, history, other)
    local is_sibling, changes, index = history.cluster == other.cluster, ChangeList.new(), nil
    local fork = is_sibling and histories.fork({ other, history }, 2) or 0
    each_change(archive, history, function(row)
        if row.index > fork and (is_sibling or row.time > history.followed_ms) then
            index = index or is_sibling and fork or row.index - 1
            changes:add(row)
        end
    end)
    return changes, index
end

--- Returns the histories that a put-back may have cut off. One whose clients' changes another has too is left out.
---@param found FoundHistory[]
---@return FoundHistory[]
function M.fitting(found)
    local candidates, fitting = {}, {}
    for _, history in ipairs(found) do candidates[#candidates + 1] = not history.mark and history or nil end
    table.sort(candidates, function(a, b)
        if a.changed ~= b.changed then return a.changed > b.changed end
        return a.name < b.name
    end)
    for _, history in ipairs(candidates) do
        local is_contained = false
        for _, other in ipairs(fitting) do
            local is_sibling = other.cluster == history.cluster
            if is_sibling and histories.fork({ other, history }, 2) >= history.changed then is_contained = true end
        end
        if not is_contained then fitting[#fitting + 1] = history end
    end
    return fitting
end

--- Returns what a person needs to recognize a history.
---@param history FoundHistory
---@return string
function M.describe(history)
    return ("%s as of %s (entry %d of cluster %s)"):format(program.counted(history.state.orders_live, "live order"),
        os.date("!%Y-%m-%dT%H:%M:%SZ", history.state.time // 1000), history.state.index, history.cluster)
end

local function options_of(history)
    return ("--cluster %s --history %s"):format(history.cluster, program.shell_word(history.name))
end

--- Returns the history that the options name, if they name any.
---@param o Invocation
---@param found FoundHistory[]
---@return FoundHistory?
function M.named(o, found)
    if not (o.cluster or o.history) then return nil end
    local named = {}
    for _, history in ipairs(found) do
        local has_folder = not o.history or histories.having({ history }, o.history)[1]
        if has_folder and (o.cluster or history.cluster) == history.cluster then named[#named + 1] = history end
    end
    return not named[2] and named[1] or program.fail("NOTFOUND", "the options do not name exactly one history",
        "leave out --cluster and --history; the command lists the histories if several fit")
end

--- Lists the clients' changes of several histories, and returns the one that a person chooses.
---@param archive PutBackArchive
---@param fitting FoundHistory[]
---@return FoundHistory
function M.ask(archive, fitting)
    for i, history in ipairs(fitting) do
        local changes = M.changes_beyond(archive, history, fitting[i == 1 and 2 or 1])
        gate.tell(("History %d (%s) has %s.\n  Its own changes: %s"):format(i, options_of(history), M.describe(history),
            changes.count > 0 and changes:text() or "none"))
    end
    local rule = "if a seat was sold in both, the buyer in the continued one keeps it"
    for i, history in ipairs(gate.has_person() and fitting or {}) do
        if gate.confirm(nil, ("Continue history %d, and carry over the rest (%s)?"):format(i, rule)) then
            return history
        end
    end
    return program.fail("CONFLICT", "several histories may be the one that was cut off; nothing was changed",
        "add the options of the one to continue; the others are carried over, and " .. rule)
end

return M
