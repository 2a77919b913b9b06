--- The checks of `doctor` for migrations, backups, purges and the archive.
-- luacheck: read globals now
local row = require("base.health").row
local stored = require "features.erasures.stored"

---@type table<string, HealthCheck>
local M = {}

local HOUR_MS, DAY_MS, DAY_MINUTES = 3600000, 86400000, 24 * 60
-- The same limit as in the alert UsherBackupOld (contrib/prometheus). It allows for one backup a day.
local BACKUP_AGE_MAX_MS = 26 * HOUR_MS

--- Returns a row with the number of orders that are still stored in an older version's format, if there are any.
function M.migration(view)
    local left = view.status.orders_to_migrate
    return left > 0 and row("migration", "ok", ("%d orders are left to migrate"):format(left))
end

--- Checks the age of the last backup that any member has made.
function M.backup(view)
    if view.is_copy then return nil end
    local status = view.status
    local advice = "run `backup FILE`, and schedule it (docs/operate/backup.md)"
    if status.backup_ms == 0 then
        return row("backup", "warn", "this cluster has never been backed up", advice, DAY_MINUTES)
    end
    if status.backup_ms - now() > BACKUP_AGE_MAX_MS then
        return row("backup", "warn", "the time of the last backup is later than this node's clock",
            "check `date`; if it is right, " .. advice)
    end
    local age = math.max(0, now() - status.backup_ms)
    if age <= BACKUP_AGE_MAX_MS then return row("backup", "ok", ("%.1f days ago"):format(age / DAY_MS)) end
    return row("backup", "warn", age < 2 * DAY_MS and ("none for %d hours"):format(age // HOUR_MS)
        or ("none for %d days"):format(age // DAY_MS), advice)
end

--- Returns a warning if a purge is more than an hour late, and otherwise nil. A purge removes erased personal data from
--- the nodes' files. It can be late in two ways: the leader has not requested an automatic purge that is due, or a
--- member has not reported that it has completed the last requested purge.
function M.purge(view)
    local node, late = view.node, {}
    local purges = { index = node.stored(stored.purge.key), requested_ms = node.stored(stored.purge_time.key),
        due_ms = node.stored(stored.purge_due.key) }
    if purges.due_ms and now() - purges.due_ms > HOUR_MS then
        return row("purge", "warn", ("the automatic purge is %d hours late"):format((now() - purges.due_ms) // HOUR_MS),
            "run `purge`; the automatic one needs a leader whose policy loads")
    end
    if not purges.requested_ms or now() - purges.requested_ms <= HOUR_MS then return nil end
    for _, member in ipairs(view.members) do
        if not member.vitals or member.vitals.purged < purges.index then late[#late + 1] = member.address end
    end
    if #late == 0 then return nil end
    return row("purge", "warn", ("%s may still have erased data, %d hours after the last purge began"):format(
        table.concat(late, ", "), (now() - purges.requested_ms) // HOUR_MS),
        "start the node if it is down; otherwise check its log and its free disk space")
end

--- Checks that this node's log archive is not falling behind the log. Returns nil if no archive is configured.
function M.archive(view)
    local archive, at_start = view.node.archive()
    if not archive then return nil end
    local warn_lag_ms <const> = 60000
    if not archive.error and archive.lag_ms < warn_lag_ms then
        return row("archive", "ok", ("up to entry %d in %s"):format(archive.index, archive.folder))
    end
    return row("archive", "warn", archive.error or ("%d seconds behind"):format(archive.lag_ms // 1000),
        at_start.differs and "leave that folder as it is, and see the check `restore`"
            or ("check the disk of %s and its permissions; the node keeps trying"):format(archive.folder))
end

return M
