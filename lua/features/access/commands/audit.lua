--- The command `audit`, which reads the audit trail.
local audit = require "features.access.audit"
local days = require "base.days"
local event_features = require "engine.event_features"
local helpers = require "engine.order_helpers"

local LIMIT_MAX = 200

--- Returns the command that lists the entries after `cursor`.
local function next_command(req, cursor)
    local words = { "audit" }
    for _, name in ipairs { "kind", "from", "to", "limit" } do
        if req[name] then words[#words + 1] = ("--%s %s"):format(name, req[name]) end
    end
    return table.concat(words, " ") .. " --after " .. cursor
end

--- If an audit entry is about a production or an event, returns a copy of the entry with the current title of that
--- production or event. For an event, the start time is added too. Other entries are returned unchanged.
local function with_title(tx, entry)
    if entry.kind ~= "production" and entry.kind ~= "date" then return entry end -- "date" means an event.
    local copy, details = {}, entry.details or {}
    for name, value in pairs(entry) do copy[name] = value end
    local title
    -- Check whether the entry's subject is a production. That includes the entry that the command `add-dates` writes,
    -- which is recognized by its field `details.count`.
    if entry.kind == "production" or details.count then
        -- If the production has been removed, use any title that the entry itself recorded.
        title = (event_features.first("production", tx, entry.subject) or details).title
    else
        local event = tx:event(entry.subject)
        if event then title, copy.starts_at = event.attributes.title, event.starts_at end
    end
    copy.title = type(title) == "string" and title or nil
    return copy
end

--- Implements `audit`, which returns one page of the audit trail.
local function list(tx, req)
    if req.limit < 1 or req.limit > LIMIT_MAX then
        deny { code = "BADARG", message = ("--limit must be between 1 and %d"):format(LIMIT_MAX) }
    elseif req.after and not audit.is_cursor(req.after) then
        deny { code = "BADARG", message = "--after must be the cursor from the previous page" }
    end
    days.resolve(tx, req)
    local entries, cursor = audit.page(tx, req)
    for i, entry in ipairs(entries) do entries[i] = with_title(tx, entry) end
    return helpers.list(entries, cursor ~= nil, cursor and next_command(req, cursor))
end

return {
    command {
        name = "audit", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.3.0", response = "(AuditEntry|More)[]",
        summary = "List who changed what, and when",
        example = "audit --kind key",
        description = [[Lists changes to productions, dates, prices, codes, API keys, policies and plugins, newest
            first. The list also shows when staff overrode a rule or changed a bill. This audit trail keeps
            the latest 50,000 entries of each kind.]],
        options = {
            { "kind", "one_of", selects = true, choices = audit.KINDS, help = "only this kind of change" },
            days.OPTION,
            { "from", "time", selects = true, help = "only changes at or after this time" },
            { "to", "time", selects = true, help = "only changes before this time" },
            { "limit", "int", default = "50", help = "the number of entries in a page, at most 200" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "continue the list after this cursor" },
        },
        errors = { BADARG = "`--day`, `--limit` or `--after` is invalid." },
        run = list,
    },
}
