--- Chooses which of an archive's histories `usher restore` continues. It runs in the client.
local histories = require "features.backups.histories"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local restored = require "features.backups.restored"

local M = {}

--- Returns the histories of a cluster in the archive that `restorer` has open.
---@param restorer Restorer
---@param point RestorePoint It has `cluster`.
---@return History[]
function M.list(restorer, point) return histories.of((host.json.decode(restorer:compare_folders(point)))) end

--- Returns the summary of a history's state at the point, or nil and the problem.
local function try_load(o, profile, point, history)
    local restorer <close> = native.restorer(profile.handle)
    restorer:open_archive(o.archive)
    restorer:keep_folders(point.cluster, history.folders)
    return program.try(restorer.load, restorer, point, o.backup)
end

--- Returns the first history if all have the same state at the point. Otherwise it lists them, and raises the error.
local function any_if_equal(o, profile, point, list)
    local lines, digest, is_equal = {}, nil, true
    for i, history in ipairs(list) do
        local state, problem = try_load(o, profile, point, history)
        digest = digest or state and state.digest
        is_equal = is_equal and state ~= nil and state.digest == digest
        lines[i] = ("--history %s  %s (folders: %s)"):format(program.shell_word(history.name), not state
            and problem.message or ("%s at entry %d, of %s"):format(program.counted(state.orders_live, "live order"),
                state.index, os.date("!%Y-%m-%dT%H:%M:%SZ", state.time // 1000)), (history.folders:gsub("/", ", ")))
    end
    if is_equal then return list[1] end
    program.note(table.concat(lines, "\n"))
    program.fail("CONFLICT", ("the archive's folders have different histories after entry %d, because nodes were put "
        .. "back from an image"):format((histories.fork(list, 2))),
        "add one of the options above; if a seat was sold in both histories, the buyer in the chosen one keeps it")
end

--- Returns the history to restore, and whether there are others.
---@param restorer Restorer It has the archive open.
---@param o Invocation
---@param profile Profile
---@param point RestorePoint It has `cluster`.
---@return History? history Nil if the archive lacks the cluster.
---@return boolean has_others
function M.choose(restorer, o, profile, point)
    local list = M.list(restorer, point)
    local fitting = o.history and histories.having(list, o.history:match "([^/]*)/*$") or list
    if list[1] and not fitting[1] then
        program.fail("NOTFOUND", ("the archive has no folder %s with files of cluster %016x"):format(o.history,
            point.cluster), "leave out --history; the command lists the histories if there are several")
    end
    local chosen = fitting[2] and any_if_equal(o, profile, point, fitting) or fitting[1]
    for _, other in ipairs(list) do
        if other ~= chosen then
            program.note(("Left out: the other history that %s has after entry %d. %s"):format(other.name,
                histories.fork({ chosen, other }, 2), o.is_temporary
                    and "`carry-over` can add its sales only after `usher restore --offsite URL --archive DIR`."
                    or "`carry-over` adds its sales."))
        end
    end
    return chosen, list[2] ~= nil
end

--- Returns whether the loaded state is that of a cluster that knew that it was put back, and says so.
---@param restorer Restorer
---@param cluster integer
---@return boolean
function M.note_put_back(restorer, cluster)
    local mark = host.json.decode(restorer:stored(restored.ROLLED_BACK) or "{}")
    if mark.cluster ~= ("%016x"):format(cluster) then return false end
    program.note("This state is from a cluster that was put back from an image, and lacks later sales. "
        .. "`usher restore --put-back` looks for them.")
    return true
end

return M
