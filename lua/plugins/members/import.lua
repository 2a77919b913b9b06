-- The kind `members` of the command `import`. An imported membership has no order, and ends at its own `ends_at`.
local addresses = require "usher.email"
local fill = require("usher.words").fill
local imports = require "usher.imports"
local memberships = require "memberships"
local time = require "usher.time"

local DAY_MS = 86400000
-- The old system has reminded those whose turn comes sooner, and a rehearsal must write to nobody.
local QUIET_MS = 14 * DAY_MS

local words = require("usher.words").declare("plugins/members/import", {
    members = "Members",
    no_id = "A member needs a valid email address or a number.",
    no_end = "The membership has no last day. Choose its column, or for life members set ends=2099-12-31.",
    backwards = "The membership ends before it begins.",
    alike = "Usher cannot tell this number from {other}. Write both with the letters A to Z and the digits 0 to 9.",
    zone = "Time zone",
    member = "{name} is a member, with the discount, until {day}. {login}",
    login = "The address for the login is {email}.",
    no_login = "Without an email address, there is no login.",
})

local function member_of(job, row, zone)
    local member = { email = row.email and addresses.normal(row.email) or nil, zone = job.set.zone or zone,
        name = row.name or row.first_name and row.last_name and row.first_name .. " " .. row.last_name or row.last_name
            or row.first_name,
        customer = row.number and memberships.numbered(row.number),
        starts_at = imports.time(job, row, row.starts, zone), ends_at = imports.time(job, row, row.ends, zone, true) }
    member.name = member.name and member.name:gsub("%c+", " ")
    if not row.ends then job.problem(row, words.no_end) end
    if not member.ends_at then return nil end
    member.ends_at = member.ends_at - 1
    member.starts_at = member.starts_at and member.starts_at - (row.starts:find ":" and 0 or DAY_MS // 2)
    if (member.starts_at or 0) > member.ends_at then return job.problem(row, words.backwards) end
    return member
end

--- A member who has renewed may have a row for each period.
---@param job ImportJob
local function entries_of(rows, job)
    local entries, by_id, by_customer = {}, {}, {}
    local zone = (assert(job.call("usher:events"))[1] or {}).time_zone
    for _, row in ipairs(rows) do
        local id = row.number or row.email and addresses.normal(row.email)
        if id then imports.identify(job, row, id) else job.problem(row, words.no_id) end
        if id and not by_id[id] then
            by_id[id] = { id = id, line = row.line }
            entries[#entries + 1] = by_id[id]
        end
        local member = id and (row.status or "valid") == "valid" and member_of(job, row, zone)
        if member and member.ends_at > job.now then
            local other = by_customer[member.customer or id] or id -- A customer ID lacks some characters of a number.
            if other ~= id then job.problem(row, fill(words.alike, { other = other })) end
            by_customer[member.customer or id] = other
            local earlier = by_id[id].value or member
            local last = earlier.ends_at > member.ends_at and earlier or member
            last.starts_at = earlier.starts_at and member.starts_at and math.min(earlier.starts_at, member.starts_at)
            by_id[id].value = last
        end
    end
    return entries
end

local function describe(entry)
    local member, days = entry.value, {}
    local name = member.name and ("%s (%s)"):format(member.name, entry.id) or entry.id
    for language in pairs(words.member) do days[language] = time.localized(member.ends_at, member.zone, language) end
    return fill(words.member,
        { name = name, day = days, login = member.email and fill(words.login, member) or words.no_login })
end

local function add(tx, member)
    local number = (tx:get "imported" or 0) + 1
    local id, starts_at = "imported-" .. number, member.starts_at or tx.now
    tx:set("imported", number)
    tx:records "membership":put(id, { id = id, customer = member.customer or id, email = member.email,
        name = member.name, count = 1, bought_at = starts_at, ends_at = member.ends_at, zone = member.zone })
    if member.ends_at - tx.plugin.settings.remind_before >= tx.now + QUIET_MS then
        memberships.schedule_reminder(tx, member)
    end
    return id
end

--- A renewal in Usher builds on the imported period, and a discount on the membership.
local function state(tx, id)
    local membership, bought = tx:records "membership":get(id), 0
    if not membership then return nil end
    for _, one in ipairs(memberships.of(tx, membership)) do bought = bought + (one.order and 1 or 0) end
    return { bought, #tx:records "use":find({ membership = id }, { limit = 1 }) }
end

local function label(tx, id)
    local membership = tx:records "membership":get(id) or {}
    return (membership.customer or ""):match "^member%-(.+)" or membership.email
end

return imports.commands {
    name = "members", title = words.members, unit = words.members, entries = entries_of, describe = describe,
    fields = { { "number" }, { "email", lenient = true }, { "name" },
        { "first_name", yields = { "name" } }, { "last_name", yields = { "name" } }, { "starts" }, { "ends" },
        { "status", flags = "archived, suspended",
            subject = "membership, member, mitglied, membre, socio, card, subscription" },
        { "zone", "text", column = false, title = words.zone } },
    add = add, state = state, label = label, remove = function(tx, id) tx:records "membership":delete(id) end,
}
