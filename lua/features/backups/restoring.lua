--- Searches the log archive, and creates a data directory from it or from a backup. It runs in the client.
local codecs = require "base.codecs"
local data_directory = require "console.machine.data_directory"
local gate = require "console.gate"
local histories = require "features.backups.histories"
local history_choice = require "features.backups.history_choice"
local native = require "console.native"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local ordered = require "console.output.ordered_json"
local program = require "console.program"

local M = {}

local ROWS_MAX = 200
local NO_LIMIT = -1
local NEW_KEYS = "data address #cluster #node first_index jobs_paused events_closed "
local STATE_KEYS = "#from_cluster from_node index time #digest charts events seats orders_live orders_ended kv results"

--- Parses --until and --cluster. A time needs its offset, because a guess would silently restore the wrong moment.
---@param o Invocation
---@return RestorePoint
function M.point(o)
    local point, index = { index = NO_LIMIT, time_ms = NO_LIMIT }, program.integer(o["until"])
    local seconds, has_offset, fraction_ms = codecs.date(o["until"])
    if index and index > 0 then
        point.index = index
    elseif seconds and has_offset and seconds >= 0 then
        point.time_ms = seconds * 1000 + fraction_ms
    elseif o["until"] ~= "end" then
        program.usage_error(o, "--until takes a log index, `end`, or a time with an offset such as "
            .. "2026-05-04T14:30+02:00, not " .. o["until"])
    end
    point.cluster = o.cluster and (#o.cluster == 16 and o.cluster:find "^%x+$" and tonumber(o.cluster, 16) or 0)
    if point.cluster == 0 then
        program.usage_error(o, "--cluster takes an ID of 16 hexadecimal digits, not " .. o.cluster)
    end
    return point
end

--- Searches each history of `point.cluster`, and what they share only once.
local function find_in_cluster(restorer, o, point, on_row)
    local list = history_choice.list(restorer, point)
    for i, history in ipairs(list) do
        local shared = histories.fork(list, i)
        restorer:open_archive(o.archive)
        restorer:keep_folders(point.cluster, history.folders)
        local unreadable = restorer:find(point, o.find, function(row)
            row.history = list[2] and history.name
            if row.index > shared then on_row(row) end
        end)
        if unreadable then program.note("Some entries were not searched: " .. unreadable) end
    end
end

--- Returns the newest archived commands that match --find, as JSON.
---@param o Invocation
---@param profile Profile
---@param point RestorePoint
---@return string json, string[] columns
function M.find(o, profile, point)
    local restorer <close> = native.restorer(profile.handle)
    local clusters, rows, found = restorer:open_archive(o.archive), {}, 0
    local columns = { "index", "time", "user", "command", "changed", "cluster" }
    table.sort(clusters, function(a, b)
        return a.time < b.time or a.time == b.time and math.ult(a.cluster, b.cluster)
    end)
    for _, entry in ipairs(clusters) do
        local own = { index = point.index, time_ms = point.time_ms, cluster = entry.cluster }
        if (point.cluster or own.cluster) == own.cluster then
            find_in_cluster(restorer, o, own, function(row)
                found, row.cluster, columns[7] = found + 1, own.cluster, row.history and "history" or columns[7]
                rows[found], rows[found - ROWS_MAX] = row, nil
            end)
        end
    end
    if found > ROWS_MAX then
        program.note(("These are the newest %d of %d. Add more words, or --until."):format(ROWS_MAX, found))
    end
    local newest = table.move(rows, math.max(found - ROWS_MAX, 0) + 1, found, 1, {})
    return ordered.list(newest, "index time user command changed #cluster history").json, columns
end

local function has_cluster(clusters, id)
    for _, entry in ipairs(clusters) do
        if entry.cluster == id then return true end
    end
    return false
end

local function time_text(ms) return os.date("!%Y-%m-%dT%H:%M:%SZ", ms // 1000) end

--- Lists the archive's clusters, each of which is loaded to count its events and orders, and raises the error.
local function ask_for_cluster(restorer, clusters, code, message)
    program.note(("%-16s  %-20s  %-20s  events  orders"):format("cluster", "from", "to"))
    for _, entry in ipairs(clusters) do
        local newest = restorer:newest(entry.cluster)
        local rest = ("%s  %6d  %6d")
            :format(time_text(math.max(newest.time, entry.time)), newest.events, newest.orders_live)
        if not newest.is_loaded then
            local _, needs_key = restorer:first_base { index = NO_LIMIT, time_ms = NO_LIMIT, cluster = entry.cluster }
            rest = needs_key and "(encrypted with another key)" or "(unreadable; choose it to see why)"
        end
        program.note(("%016x  %s  %s"):format(entry.cluster, time_text(entry.time), rest))
    end
    program.fail(code, message, "choose one of those above with --cluster ID")
end

--- Returns whether another cluster was still running after the one with the ID `chosen` had been restored. One of them
--- is then probably a trial, and only the operator knows which.
local function has_rival(restorer, clusters, chosen, point)
    local began_ms
    for _, entry in ipairs(clusters) do
        if entry.cluster == chosen then began_ms = entry.restored_at end
    end
    for _, entry in ipairs(clusters) do
        local has_point = entry.cluster ~= chosen and (point.time_ms == NO_LIMIT or entry.time <= point.time_ms)
        if has_point and math.max(entry.time, restorer:newest(entry.cluster).time) > began_ms then return true end
    end
    return false
end

--- Sets `point.cluster` if the archive has several, and the point does not tell them apart.
local function choose_cluster(restorer, clusters, point)
    if restorer:is_ambiguous(point) then
        ask_for_cluster(restorer, clusters, "CONFLICT", "the archive holds unrelated clusters")
    end
    point.cluster = point.index == NO_LIMIT and restorer:first_base(point) or nil
    if not point.cluster then return end
    if has_rival(restorer, clusters, point.cluster, point) then
        ask_for_cluster(restorer, clusters, "CONFLICT", "the archive holds clusters that ran at the same time")
    end
    program.note(("The archive holds %d clusters. This continues %016x, the newest at that point; --cluster ID chooses "
        .. "another."):format(#clusters, point.cluster))
end

--- Names the clusters that were restored after the one whose state has been loaded.
local function note_later_clusters(restorer, clusters, summary)
    for _, entry in ipairs(clusters) do
        if entry.cluster ~= summary.from_cluster and entry.restored_at > 0 and entry.first_index > summary.index then
            local newest = restorer:newest(entry.cluster)
            local contents = not newest.is_loaded and "cannot be read" or ("has %s as of %s, while this state has %d")
                :format(program.counted(newest.orders_live, "live order"), time_text(newest.time), summary.orders_live)
            program.note(("Left out: all that cluster %016x has sold. It was restored later, and %s. `carry-over` does "
                .. "not add its sales, so their seats would be on sale again. Unless it was a trial, restore with "
                .. "--cluster %016x instead."):format(entry.cluster, contents, entry.cluster))
        end
    end
end

--- Loads the state at `point`. An operator who has only a recovery key is told about that, and not about the profile.
local function load(restorer, o, point)
    return program.amending(function(problem)
        if o.has_only_recovery_key and not o.backup and select(2, restorer:first_base(point)) then
            problem.code, problem.message = "BADARG", "the backup is encrypted with another recovery key"
            problem.hint = o.key_hint or "use the key that was in force when it was written (docs/operate/backup.md)"
        end
    end, restorer.load, restorer, point, o.backup)
end

--- Like `load`, but falls back on the store's older backups. With `o.accepts_loss`, it loads the newest state that is
--- whole if no copy has some of the entries. A wrong key is never a reason for either.
local function load_whole(restorer, o, point, cluster, folders)
    local summary, problem = program.try(load, restorer, o, point)
    if problem and select(2, restorer:first_base(point)) then error(problem) end
    if problem and o.download and o.download.add_older() then
        restorer:open_archive(o.archive)
        if folders then restorer:keep_folders(cluster, folders) end
        summary, problem = program.try(load, restorer, o, point)
    end
    if not problem then return summary end
    local whole = o.accepts_loss and problem.code ~= "BADARG" and restorer:newest(cluster)
    if not (whole and whole.is_loaded) then error(problem) end
    return load(restorer, o, { index = whole.index, time_ms = NO_LIMIT, cluster = cluster })
end

local function cluster_of_backup(profile, file)
    local restorer <close> = native.restorer(profile.handle)
    return restorer:load(nil, file).from_cluster
end

--- Returns the summary, whether the archive may have later changes, the JSON members that describe those, and the
--- folders that were read. The restore continues even if the later part of the archive is unreadable.
local function load_point(restorer, o, point, profile)
    local clusters = restorer:open_archive(o.archive)
    if point.cluster and not has_cluster(clusters, point.cluster) then
        ask_for_cluster(restorer, clusters, "NOTFOUND", "the archive has no cluster " .. o.cluster)
    elseif not o.backup and not point.cluster and clusters[2] then
        choose_cluster(restorer, clusters, point)
    end
    local cluster = point.cluster or clusters[2] and o.backup and cluster_of_backup(profile, o.backup)
        or restorer:first_base(point) or clusters[1].cluster
    local history, has_others = history_choice.choose(restorer, o, profile,
        { index = point.index, time_ms = point.time_ms, cluster = cluster })
    local folders = history and history.folders
    if folders then restorer:keep_folders(cluster, folders) end
    local summary = load_whole(restorer, o, point, cluster, has_others and folders)
    local newest = restorer:newest(summary.from_cluster, o.backup)
    local lost = o.download and o.download.lost or {}
    if lost[1] and newest.incomplete and o["until"] == "end" and not o.accepts_loss then
        program.fail("CONFLICT", ("%s, and no copy has the entries after %d"):format(lost[1], summary.index),
            ("use --until %d"):format(summary.index))
    end
    for _, text in ipairs(offsite_reader.passed_over(lost, summary.passed_over)) do
        program.note("Passed over: " .. text)
    end
    note_later_clusters(restorer, clusters, summary)
    newest.clusters = ordered.list(clusters, "#cluster first_index time")
    newest.archive_index = newest.later and newest.index
    return summary, has_others or newest.incomplete or newest.index > summary.index,
        { ordered.members(newest, "clusters incomplete archive_index"), newest.later }, folders
end

--- Like `load_point`. A backup can be restored even if some or all of the archive is unreadable.
local function load_backup(restorer, o)
    local clusters = o.archive and restorer:open_archive(o.archive, true)
    local summary = restorer:load(nil, o.backup)
    note_later_clusters(restorer, clusters or {}, summary)
    return summary, has_cluster(clusters or {}, summary.from_cluster), {}
end

--- Returns where `carry-over` finds later changes, or nil. The node has another working directory, and cannot carry
--- anything over from a temporary archive.
local function later_source(o, summary, has_later)
    if has_later and not o.is_temporary then return native.absolute_path(o.archive) end
    local cluster = ("%016x"):format(summary.from_cluster)
    local was_put_back = o.download and o["until"] == "end"
        and offsite_files.put_back_copies(o.download.stored, cluster)[1] ~= nil
    return was_put_back and o.download.url or nil
end

--- Closes the events, unless a person or the options decide otherwise.
---@param o Invocation
function M.offer_closed(o)
    if o.closed or o.copy or o.dry_run or o.yes then return end
    local question = "The backup may lack the last sales, whose seats would be on sale again. "
        .. "Start with sales closed until `usher reopen-sales`?"
    o.closed = not gate.has_person() or gate.confirm(nil, question)
end

--- Returns the result of a restore as JSON.
---@param summary table
---@param is_dry_run? boolean
---@param members? string[] Further JSON members.
---@return string
function M.report(summary, is_dry_run, members)
    local own = ordered.members(summary, is_dry_run and STATE_KEYS or NEW_KEYS .. STATE_KEYS)
    return "{" .. table.concat(program.join(members or {}, { own }), ",") .. "}"
end

--- Creates the data directory of a new cluster's first node, or only loads the state for --dry-run. After an error,
--- nothing has changed.
---@param o Invocation
---@param profile Profile
---@param point? RestorePoint
---@param address string
---@param directory string
---@return string json, table summary
function M.restore(o, profile, point, address, directory)
    if not o.dry_run then native.adopt_owner(directory) end
    local restorer <close> = native.restorer(profile.handle)
    if not o.dry_run then restorer:check_directory(data_directory.new_path(directory)) end
    local summary, has_later, members, folders = (point and load_point or load_backup)(restorer, o, point, profile)
    local was_put_back = history_choice.note_put_back(restorer, summary.from_cluster)
    if not o.dry_run then
        local expected = o.history and not o.download and table.concat(profile.nodes, "/") or nil
        local archive = later_source(o, summary, has_later or expected or was_put_back and o.archive)
        local options = { closed = o.closed, archive = archive, is_chosen = point ~= nil and o["until"] ~= "end",
            no_contacts = o.no_contacts, file = o.backup and native.absolute_path(o.backup),
            members = ordered.members({ folders = folders, expected = expected }, "folders expected") }
        summary = data_directory.fill(directory, function(path)
            return restorer:write_directory(path, address, options)
        end)
        summary.data, summary.address = directory, address
        if o.download and not o.copy then require("console.machine.moved_or_copied").note_store(directory) end
        if o.download and archive == o.download.url then
            program.note("The store has files that were set aside. Run `usher carry-over` to add any sales in them.")
        end
    end
    return M.report(summary, o.dry_run, members), summary
end

return M
