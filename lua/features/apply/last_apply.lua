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

local function refuse(o, message, hint)
    if o.replace or o.dry_run then return program.note(message) end
    program.fail("CONFLICT", "nothing was applied: " .. message, hint)
end

--- Returns why Git cannot tell whether a folder has the commit that was applied last, or nil.
local function obstacle(checkout, commit, relation)
    if commit then return relation == "unknown" and "this is a shallow clone" or nil end
    local refusal = git.refusal(checkout)
    return refusal and "Git cannot read the checkout: " .. refusal or "the files are not in a checkout of Git"
end

--- Says whose work the changes replace. Raises a Problem unless a folder is known to have the commit that was applied
--- last. Whoever names a revision means to go there.
---@param o Invocation
---@param source Source
---@param commit? string The source's commit.
---@param applied table The response of `applied`.
---@param is_own boolean Whether the same user has applied that from the same folder.
function M.check(o, source, commit, applied, is_own)
    if applied.changed_since then program.note("warning: " .. later_change(applied)) end
    local checkout = source.checkout or not source.origin and source.path
    local relation = checkout and commit and applied.commit and git.relation(checkout, commit, applied.commit)
    local is_behind = relation == "precedes" or relation == "lacks"
    if applied.time and not is_own and not is_behind then program.note("before this, " .. describe(applied)) end
    if is_behind then
        local message = describe(applied) .. (", and this %s lacks that commit"):format(source.origin and "revision"
            or "checkout") .. (relation == "precedes" and ", so it goes back" or "")
        if source.origin then return program.note(message) end
        return refuse(o, message,
            "pull or merge it; add --replace if it was amended, rebased or squashed, or to undo it")
    end
    local why = applied.commit and not source.origin and obstacle(checkout, commit, relation)
    if not why then return end
    refuse(o, "`apply` cannot tell whether this undoes a colleague's work, because " .. why,
        "use a checkout with its whole history that Git can read, or add --replace")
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
