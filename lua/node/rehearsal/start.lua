--- Starts the rehearsal of a policy or a plugin (src/script/library/node_rehearse.c).
-- luacheck: read globals date json now time usher
local diff = require "base.diff"
local hide_erased = require "node.rehearsal.hide_erased"
local trial_sale = require "node.rehearsal.trial_sale"
local verdict = require "node.rehearsal.verdict"

local M = {}

--- Returns the permissions of each user in this node's configuration. They are needed to replay recorded requests,
--- because the log stores only the name of each request's user.
local function users(node)
    local out = {}
    for name, user in pairs(node.config().users or {}) do
        out[#out + 1] = { name, user.access or "client", user.staff_role or "", table.unpack(user.roles or {}) }
    end
    return out
end

local UNITS = { s = 1000, m = 60000, h = 3600000, d = 86400000 }

-- Converts the value of --since to milliseconds since 1970. It is an age such as "5m", a number of milliseconds since
-- 1970, or a date that time() accepts. Returns nil for any other text.
local function parse_since(text)
    local count, unit = text:match("^(%d%d?%d?%d?%d?%d?)([smhd])$")
    if count then return math.max(0, now() - math.tointeger(count) * UNITS[unit]) end
    if text:find("^%d+$") then return math.tointeger(text) end
    local valid, ms = pcall(time, text)
    return valid and ms >= 0 and ms or nil
end

--- The number of requests to replay if neither --last nor --since is given. The commands share it equally.
local LAST_DEFAULT = 1000

local KNOWN_MAX, OLDEST_ORDERS = 8, 3

--- Returns customers with a past: those of the plugin's first record of each kind, and the first buyers.
---@param plugin? string
---@return string[]
local function known_customers(plugin)
    local customers, seen = {}, {}
    local function add(customer)
        if type(customer) ~= "string" or customer == "" or seen[customer] or #customers == KNOWN_MAX then return end
        seen[customer], customers[#customers + 1] = true, customer
    end
    for _, kind in ipairs((plugin and usher["usher:plugins"] { plugin } or {}).records or {}) do
        local record = (usher["usher:plugin-records"] { plugin, kind, limit = 1 } or { records = {} }).records[1]
        add(record and (record.customer or record.id))
    end
    for _, order in ipairs(usher["usher:orders"] { status = "booked", limit = OLDEST_ORDERS } or {}) do
        add(order.customer)
    end
    return customers
end

local NEXT_EVENTS = 5000 -- The samples choose among this many.
local KINDS_MAX = 8 -- All samples together may have 256 words.

--- Returns a booking for each way that a sale can take through the code: for each ruleset, a seat and a standing ticket
--- at its next event that has one.
---@param events table[] Those that are open.
---@return string[][]
local function bookings_of_each_kind(events)
    local commands, seen = {}, {}
    local function is_new(event, kind, counts)
        local key = kind .. (type(event.ruleset) == "string" and event.ruleset or "")
        if seen[key] or not counts or counts.free < 1 or #commands == KINDS_MAX then return false end
        seen[key] = true
        return true
    end
    table.sort(events, function(a, b)
        if a.starts_at == b.starts_at then return a.event < b.event end
        return (a.starts_at or math.huge) < (b.starts_at or math.huge)
    end)
    for _, event in ipairs(events) do
        if is_new(event, "seat ", event.counts) then
            commands[#commands + 1] = { "client", "best", "--book", "--", event.event, "sample-seated", "1" }
        end
        local areas = is_new(event, "area ", event.area_counts) and (usher["usher:event"] { event.event } or {}).areas
        for _, area in ipairs(areas or {}) do
            if area.free > 0 then
                commands[#commands + 1] = { "operator", "usher:book", "--", event.event, "sample-standing", area.area }
                break
            end
        end
    end
    return commands
end

local MADE_UP = " (no open event has enough seats, so this was a made-up one, whose seats have the category default)"

--- Returns the words of the sample purchases. Most are for the open event that has the most free places. If none has
--- enough, they start with a command that adds one.
local function sample_purchases(plugin)
    local id, most, open = nil, trial_sale.SEATS - 1, {}
    for event in usher.each("usher:events", { upcoming = true, status = "open", limit = NEXT_EVENTS }) do
        local is_over = event.starts_at and event.starts_at < now()
        if not is_over then
            open[#open + 1] = event
            local free = event.counts.free + (event.area_counts and event.area_counts.free or 0)
            if free > most then id, most = event.event, free end
        end
    end
    local words = {}
    if not id then
        local day = date(now() + 7 * UNITS.d)
        id = "usher-sample"
        words = { "admin", "add-event", id, '[{"row":"A","seats":10}]', "--currency=EUR", "--attributes",
            ('{"title":"Sample","start":"%d-%02d-%02dT19:00:00Z"}'):format(day.year, day.month, day.day), "" }
    end
    for _, commands in ipairs { trial_sale.commands(id, known_customers(plugin)), bookings_of_each_kind(open) } do
        for _, command in ipairs(commands) do
            table.move(command, 1, #command, #words + 1, words)
            words[#words + 1] = ""
        end
    end
    return words
end

--- Returns a list of the name and the text of each file, as `M.run` takes a policy.
---@param files table<string, string>
---@return string[]
function M.flattened(files)
    local list = {}
    for i, name in ipairs(diff.names(files, {})) do list[2 * i - 1], list[2 * i] = name, files[name] end
    return list
end

--- The fields of a report that a table shows.
M.COLUMNS = { "requests", "same", "refused_now", "granted_now", "other_seats", "other_price", "other_hold",
    "other_ledger", "other_data", "other_jobs", "other_messages", "other_refusal", "policy_failed", "not_rebuilt",
    "nodes_missing" }

--- Replays the requests that `req` selects, and returns the report, or nil, message, code and hint.
---@param node table
---@param ctx table
---@param req { last?: integer, since?: string, quick?: boolean, limit_ms?: integer, needs_no_lines?: boolean }
---@param candidate { bundle?: string[], active?: string[], plugin?: string[], is_active?: boolean, profile?: integer,
--- mistakes?: string[] }
--- `bundle` has the name and the text of each file of a policy, and `active` has those of the active policy. `plugin`
--- has the plugins' names, and then the words that install them, as src/policy/trial/rehearse.h describes.
--- `mistakes` has the `errors` of the policy's dry run.
---@return table? report
---@return any ...
function M.run(node, ctx, req, candidate)
    if req.last and req.last < 1 then return nil, "--last must be at least 1", "BADARG" end
    local since = req.since and parse_since(req.since)
    if req.since and not since then
        return nil, ("--since: '%s' is neither a time such as 2026-05-01T10:00 nor a duration such as 15m")
            :format(req.since), "BADARG"
    end
    local first_plugin = candidate.plugin and candidate.plugin[1]:match "[^! ]+"
    local lists_lines = req.quick and candidate.active and not req.needs_no_lines
    ctx:progress("replaying recorded requests against the candidate; the node keeps serving")
    local sample = req.quick and sample_purchases(first_plugin) or {}
    local options = { bundle = candidate.bundle or {}, plugin = candidate.plugin or {}, users = users(node),
        active = candidate.active or {}, is_active = candidate.is_active and 1 or nil,
        quick = req.quick and 1 or nil, sample = sample,
        limit_ms = req.limit_ms, lists_lines = lists_lines and 1 or nil,
        profile = candidate.profile, since = since, last = req.last }
    if not (req.last or since) then
        options.last, options.shares_last = LAST_DEFAULT, not candidate.profile and 1 or nil
    end
    local report, message, code, hint = node.rehearse(options)
    if code == "NOTFOUND" then -- A new snapshot has replaced the chosen one.
        report, message, code, hint = node.rehearse(options)
    end
    if not report then return nil, message, code, hint end
    hide_erased(node, report)
    if sample[2] == "add-event" and report.sample and report.sample.code then
        report.sample.made_up, report.sample.message = true, report.sample.message .. MADE_UP
    end
    report.mistakes = candidate.mistakes
    report.refusal = verdict.failure(report)
    return report
end

--- The time for a rehearsal that must not hold up a repair. Its caller may have a timeout of its own.
local REPAIR_MS = 10000

--- Tries the sample purchases with other settings of a plugin. Returns the message and the hint if they fail.
---@param node table
---@param ctx table
---@param words string[] The `plugin` of a candidate.
---@return string? message
---@return string? hint
function M.refusal_of_change(node, ctx, words)
    local report = M.run(node, ctx, { quick = true, last = 1, limit_ms = REPAIR_MS }, { plugin = words })
    return verdict.refusal(report or {}, "change")
end

--- Calls `deploy`, unless a rehearsal finds an error, or breaks. Returns the response with the rehearsal's warnings, or
--- nil, message, code and hint.
---@param kind "policy"|"plugin"
---@param rehearse fun(options: { quick: boolean, needs_no_lines: boolean }): table?, ...
---@param deploy fun(): table?, ...
---@return table? response
---@return any ...
function M.guarding(kind, rehearse, deploy)
    local report, why, why_code, why_hint = rehearse { quick = true, needs_no_lines = true }
    if not report then
        why, why_hint = verdict.without_report({ message = why, code = why_code, hint = why_hint }, kind)
        return nil, why, why_code, why_hint
    end
    local refusal, advice = verdict.refusal(report, kind)
    if refusal then return nil, refusal, "DENIED", advice end
    local response, message, code, hint = deploy()
    if not response then return nil, message, code, hint end
    for _, warning in ipairs(verdict.warnings(report, kind)) do
        response.warnings = response.warnings or json.list()
        table.insert(response.warnings, warning)
    end
    return response
end

--- Calls `roll_back`, and adds to its response what a rehearsal has against it. Nothing prevents a rollback.
---@param kind "policy"|"plugin"
---@param req { check?: boolean, force?: boolean, no_test?: boolean }
---@param rehearse fun(options: { quick: boolean, limit_ms: integer }, planned: table): table?
---@param roll_back fun(is_dry_run?: boolean): table?, ...
---@return table? response
---@return any ...
function M.warning(kind, req, rehearse, roll_back)
    local planned = not (req.force or req.no_test) and roll_back(true)
    local report = planned and not planned.already
        and rehearse({ quick = true, limit_ms = REPAIR_MS }, planned) or {}
    local response, message, code, hint = roll_back(req.check or nil)
    if not response then return nil, message, code, hint end
    local warnings = json.list(not req.check and response.warnings or {})
    warnings[#warnings + 1] = verdict.failure(report)
    for _, warning in ipairs(verdict.warnings(report, kind)) do warnings[#warnings + 1] = warning end
    response.warnings = warnings[1] and warnings
    return response
end

return M
