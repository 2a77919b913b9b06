--- The checks of `doctor` that compare the members' profiles and secrets.
local M = {}

--- The hashes that `doctor` compares to find cluster members with different profiles. The first difference is reported,
--- so the hashes of single settings come before the general `profile_hash`. Older versions of Usher report only
--- `profile_hash`.
local PARTS = {
    { key = "users_hash", what = "users or passwords", action = "run `reload` on it" },
    { key = "limits_hash", what = "limits for guests", action = "run `reload` on it" },
    { key = "profile_hash", action = "run `reload` on it; restart it if that lists a key in `need_restart`" },
}

--- Builds one row of the `doctor` report.
local function row(check, status, text, advice)
    return { check = check, status = status, text = text, advice = advice or "" }
end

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

--- Returns the row of the `doctor` report that says whether all members run the same configuration profile.
local function check_profiles(members)
    for _, part in ipairs(PARTS) do
        local first, other = differing(members, part.key)
        if first then
            return row("profile", "warn", ("%s and %s run different profiles%s"):format(first.address, other.address,
                part.what and ": their " .. part.what .. " differ" or ""),
                "copy the same files to each node, and " .. part.action)
        end
    end
    return row("profile", "ok", "the same profiles everywhere")
end

--- Returns the `doctor` row about the progress of replacing the cluster secret. `total` is the number of all members,
--- including those that have not reported their status. During a replacement, each node has both the old and the new
--- secret.
local function check_secrets(members, total)
    local reporting, with_two = 0, {}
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
            "continue with the next step of the rotation (docs/guides/rotate.md)")
    end
    return row("secret", "warn", text, "finish this step of the rotation on every node (docs/guides/rotate.md)")
end

--- Returns a true value if the "host:port" address can be reached only from this machine.
local function is_loopback(address)
    return address:find "^localhost:" or address:find "^127%." or address:find "^%[::1%]"
end

--- Returns the `doctor` row about `web.guests`, which limits the seats that one IP address can take without paying.
--- Returns nil if the shop is disabled. A missing limit is a warning only if the shop appears to be public: the profile
--- sets a URL, proxies or host names, or the HTTP listener is not on a loopback address.
local function check_guests(profile)
    local web = profile.web
    if not web or web.shop == false then return nil end
    -- If the profile defines users, the shop is disabled by default.
    if web.shop == nil and next(profile.users or {}) then return nil end
    if web.guests then
        return row("guests", "ok", ("one address can have %g%% of an event without paying, or %d seats if that is more")
            :format(web.guests.share * 100, web.guests.seats))
    end
    local is_public = web.url or next(web.proxies or {}) or next(web.names or {}) or not is_loopback(web.listen)
    return row("guests", is_public and "warn" or "ok", "one address can hold all seats of a small event",
        "before the shop is public, set web.guests = { share = 0.25 } (docs/guides/hoarding.md)")
end

--- Appends up to three rows to the `doctor` report. The row `profile` is always added. The row `secret` is added if the
--- profile has a cluster secret, and the row `guests` if the web shop is enabled.
---@param rows table[] The rows of `doctor`.
---@param view DoctorView
function M.add(rows, view)
    local node, members, total = view.node, view.fresh, #view.members
    rows[#rows + 1] = check_profiles(members)
    if node.config().secret then rows[#rows + 1] = check_secrets(members, total) end
    rows[#rows + 1] = check_guests(node.config()) -- The result is nil if the web shop is disabled.
end

return M
