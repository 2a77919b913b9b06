--- The checks of `doctor` that compare the members' profiles and secrets.
local row = require("base.health").row

---@type table<string, HealthCheck>
local M = {}

local NAMES_MAX = 8 -- How many differing settings a row names.
local GRACE_MINUTES = 120 -- Profiles differ while they are changed one node at a time.
local ADVICE = "copy the same files and variables to each node, and run `reload` on it; restart it if a variable has "
    .. "changed, or if `reload` lists a key in `need_restart`"

--- The hashes that are compared if the fingerprints of two members cannot be. The first difference is reported, so the
--- hashes of single settings come before the general `profile_hash`.
local PARTS = {
    { key = "users_hash", what = "users or passwords" },
    { key = "limits_hash", what = "limits for guests" },
    { key = "profile_hash" },
}

local function is_set(hash) return hash:find "[^0]" ~= nil end

--- Returns two cluster members that report different values for `key`, or nothing if all agree. Members that report no
--- value are ignored.
local function differing(members, key)
    local first
    for _, member in ipairs(members) do
        if is_set(member.vitals[key]) then
            first = first or member
            if member.vitals[key] ~= first.vitals[key] then return first, member end
        end
    end
end

--- Returns whether two lists of secrets at `path` have a secret in common, as they do at each step of a rotation.
local function share_a_secret(path, ours, theirs)
    local seen, i = {}, 1
    while ours[path .. ".#" .. i] do
        seen[ours[path .. ".#" .. i]], i = true, i + 1
    end
    for k = 1, i - 1 do
        local fingerprint = theirs[path .. ".#" .. k]
        if fingerprint > 0 and seen[fingerprint] then return true end
    end
    return false
end

--- Compares two members' fingerprints (src/script/fingerprints.h). Returns the sorted paths of the settings that
--- differ, and of those that are being rotated. A setting is not named if one of its parts is.
---@param ours table<string, integer>
---@param theirs table<string, integer>
---@return string[] different
---@return string[] rotating
local function compare_settings(ours, theirs)
    local paths, has_named_part, different, rotating = {}, {}, {}, {}
    for path, fingerprint in pairs(ours) do
        if fingerprint ~= theirs[path] and math.min(fingerprint, theirs[path]) >= 0 and not path:find "%.#%d+$" then
            paths[#paths + 1] = path
            for dot in path:gmatch "()%." do has_named_part[path:sub(1, dot - 1)] = true end
        end
    end
    table.sort(paths)
    for _, path in ipairs(paths) do
        if not has_named_part[path] then
            table.insert(share_a_secret(path, ours, theirs) and rotating or different, path)
        end
    end
    return different, rotating
end

local function names_of(paths)
    local more = #paths > NAMES_MAX and (" and %d more"):format(#paths - NAMES_MAX) or ""
    return table.concat(paths, ", ", 1, math.min(#paths, NAMES_MAX)) .. more
end

--- Compares the profiles of two members. Returns the end of a sentence about the difference, or nil if there is none,
--- and the names of the secrets whose rotation has reached only one of them, or nil.
local function compare_profiles(a, b)
    if a.vitals.settings and b.vitals.settings and a.vitals.secret_id == b.vitals.secret_id then
        local different, rotating = compare_settings(a.vitals.settings, b.vitals.settings)
        return different[1] and ": they differ in " .. names_of(different), rotating[1] and names_of(rotating)
    end
    for _, part in ipairs(PARTS) do
        if differing({ a, b }, part.key) then return part.what and ": their " .. part.what .. " differ" or "" end
    end
end

--- Compares each member's profile with this node's, and returns the rows `profile` and `rotation`.
function M.profiles(view)
    local members = view.fresh
    local own, rows, rotations, in_full = members[1], {}, {}, 0
    for _, member in ipairs(members) do
        if member.self then own = member end
    end
    for _, member in ipairs(members) do
        local difference, rotating = compare_profiles(own, member)
        local pair = ("%s and %s"):format(own.address, member.address)
        rows[#rows + 1] = difference and row("profile", "warn", pair .. " run different profiles" .. difference, ADVICE,
            GRACE_MINUTES)
        rotations[#rotations + 1] = rotating and row("rotation", "warn",
            ("%s are at different steps of rotating %s"):format(pair, rotating), "finish this step on every node",
            GRACE_MINUTES)
        if member.vitals.settings and member.vitals.secret_id == own.vitals.secret_id then in_full = in_full + 1 end
    end
    if #rows == 0 then
        rows[#rows + 1] = row("profile", "ok", "the same profiles everywhere" .. (in_full == #members and ""
            or "; some keys are not compared during a rotation of the secret"))
    end
    return table.move(rotations, 1, #rotations, #rows + 1, rows)
end

--- Returns the `doctor` row about the progress of replacing the cluster secret. During a replacement, each node has
--- both the old and the new secret.
function M.secrets(view)
    if not view.node.config().secret then return nil end
    local members, total, reporting, with_two = view.fresh, #view.members, 0, {}
    for _, member in ipairs(members) do
        if is_set(member.vitals.secret_id) then reporting = reporting + 1 end
        if is_set(member.vitals.second_secret_id) then with_two[#with_two + 1] = member.address end
    end
    if #with_two == 0 then
        return row("secret", "ok", ("%d of %d nodes report one secret"):format(reporting, total))
    end
    -- Look for two members, `first` and `other`, whose secrets differ.
    local first, other = differing(members, "secret_id")
    if not first then first, other = differing(members, "second_secret_id") end
    local text
    if first then
        text = ("%s and %s have different lists of secrets"):format(first.address, other.address)
    elseif #with_two < total then
        text = ("only %d of %d nodes report two secrets: %s"):format(#with_two, total, table.concat(with_two, ", "))
    else
        return row("secret", "warn", ("all %d nodes have the same two secrets"):format(total),
            "continue with the next step of the rotation (docs/operate/configure.md)", GRACE_MINUTES)
    end
    return row("secret", "warn", text, "finish this step of the rotation on every node (docs/operate/configure.md)",
        GRACE_MINUTES)
end

return M
