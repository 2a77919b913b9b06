--- Keeps `usher apply` from undoing a colleague's work unnoticed.
local archive = require "features.sharing.archive"
local git = require "features.sharing.git"
local program = require "console.program"

local M = {}

local function describe(applied)
    local what = not applied.commit and (applied.origin or "a folder")
        or (applied.modified and "uncommitted changes to commit " or "commit ") .. applied.commit:sub(1, 12)
    return archive.printable(("%s applied %s at %s"):format(applied.author ~= "" and applied.author or "someone", what,
        os.date("!%Y-%m-%dT%H:%M:%SZ", applied.time // 1000)))
end

local function later_change(applied)
    return archive.printable("changed after the last apply: " .. applied.changed_since)
end

--- Says whose work the changes replace. Raises a Problem if a checkout lacks the commit that came from another one.
--- Whoever names a revision, or checks out another one in the same folder, means to go there.
---@param o Invocation
---@param source Source
---@param applied table The response of `applied`.
---@param is_own boolean Whether the same user has applied that from the same folder.
function M.check(o, source, applied, is_own)
    if not applied.time then return end
    if applied.changed_since then program.note("warning: " .. later_change(applied)) end
    if is_own then return end
    if source.origin or not applied.commit or not git.lacks(source.path, applied.commit) then
        return program.note("before this, " .. describe(applied))
    end
    local message = describe(applied) .. ", and this checkout lacks that commit"
    if o.replace or o.dry_run then return program.note("warning: " .. message) end
    program.fail("CONFLICT", "nothing was applied: " .. message, "pull or merge it, or add --replace to undo it")
end

--- Returns the end of an error message that says what has happened between two responses of `applied`, or "".
---@param before table
---@param now table
---@return string
function M.news(before, now)
    if now.time and now.time ~= before.time then return (" (%s)"):format(describe(now)) end
    return now.changed_since and now.changed_since ~= before.changed_since and (" (%s)"):format(later_change(now)) or ""
end

return M
