--- Describes the writes of a dry run, for its list or as the preview that console/scripts/preview.lua shows.
local Choice = require "node.scripts.sample_choice"
local is_internal_key = require "features.policies.is_internal_key"
local money = require "usher.money"
local past_lines = require "features.past.lines"
local sample_details = require "node.scripts.sample_details"
local wording = require "features.past.wording"

local M = {}

local SUBJECTS_MAX = 40 -- Of one write.
local DESCRIBED_MAX = 2000 -- The writes of one command. Describing more would slow a large preview down.

--- The frame `sample`.
---@class PreviewSample
---@field name string The command.
---@field command string With its arguments.
---@field changes { subject?: string, state?: string, text: string }[]
---@field money integer The largest of its amounts of money.
---@field is_repeat? boolean Whether a write that has no sample was for the same order.
---@field follows_gap? boolean Whether the write before it has no sample.

--- A refund or a higher price can leave a debt, which the words of the change do not show.
local function new_debt(old, new)
    local debt = new.price - new.paid
    if new.status ~= "booked" or debt <= math.max(0, old.price - old.paid) then return "" end
    return "; now has to pay " .. (new.currency and money.format(debt, new.currency) or debt)
end

local function zone_of(event) return event.time_zone or (event.attributes or {}).zone end

local function start_of(event)
    local start = event.starts_at or (event.attributes or {}).starts_at
    return math.type(start) == "integer" and wording.time(start, zone_of(event)) or nil
end

local function venue_zone(host)
    local profile = host.call "usher:config" or {}
    return ((profile.web or {}).shop or {}).time_zone
end

--- Iterates over the lines that are not empty. A pattern would take as long as decoding them.
local function each_line(text)
    local from = 1
    return function()
        while from <= #text do
            local start, stop = from, text:find("\n", from, true) or #text + 1
            from = stop + 1
            if stop > start then return text:sub(start, stop - 1) end
        end
    end
end

local function changes_in(lines, zone)
    local changes = json.list()
    for _, change in ipairs(lines and past_lines.read(each_line(lines), json.decode)[1].changes or {}) do
        local function value() return (change.after or change.before).value end
        local is_hidden = change.kind == "key" and is_internal_key(change.id, { get = value })
        local text = not is_hidden and wording.change(change, json.encode, zone)
        local keeps_status = change.kind == "order" and (change.before or {}).status == (change.after or {}).status
        if text and keeps_status then text = text .. new_debt(change.before, change.after) end
        changes[#changes + 1] = text and { subject = wording.subject(change), text = text,
            state = keeps_status and wording.status(change.before or {}, zone) or nil } or nil
    end
    return changes
end

--- Sends the title and the start of each event in `amounts` that is not in `named`, which keeps their time zones.
--- Returns the first of their zones.
local function name_events(context, copy, amounts, named)
    local zone
    for name in pairs(amounts or {}) do
        local id = not named[name] and name:match "^event (.*)"
        local outcome = id and context.copy_call(copy, "usher:event", "--", id)
        if outcome then
            local attributes, parts = outcome.response.attributes or {}, {}
            parts[1] = type(attributes.title) == "string" and attributes.title or nil
            parts[#parts + 1] = start_of(outcome.response)
            context.host.emit("title", json.encode { name, table.concat(parts, ", ") }, "")
        end
        named[name] = named[name] or { zone = outcome and zone_of(outcome.response) }
        zone = zone or named[name].zone
    end
    return zone
end

local function count_jobs(host, text)
    local jobs = {}
    for count, queue in text:gmatch "(%d+) ([^,]+)" do jobs["job " .. queue] = tonumber(count) end
    host.emit("amounts", json.encode(jobs), "")
end

--- Stands for an HTTP response. The preview makes no request, so whatever follows from a response is a guess.
---@param host table
---@param url string
---@return table
function M.response_of(host, url)
    return setmetatable({}, { __index = function(_, field)
        host.emit("doubt", "the script uses the response of " .. url:match "^[^?]*", "")
        if field ~= "status" then host.exit(1) end
        return 200
    end })
end

--- Silences the host and skips its pauses.
---@param host table
function M.silence(host)
    local now, sleep, skipped_ms = host.now, host.sleep, 0
    function host.log() end
    function host.now() return now() + skipped_ms end
    function host.sleep(ms)
        skipped_ms = skipped_ms + ms
        return sleep(0)
    end
end

--- Returns a function that describes a write, and first sends the titles of its events.
local function describer(context, copy, command_line)
    local default_zone, named = venue_zone(context.host), {}
    return function(row, words, outcome)
        local name, amounts = words[1], outcome and outcome.amounts
        local zone = name_events(context, copy, amounts, named) or default_zone
        local changes = changes_in(outcome and outcome.lines, zone)
        if row.action == "reject" then changes[1] = { text = "rejected: " .. row.changes } end
        local sample = { name = name, command = row.command or command_line(words), changes = changes,
            money = Choice.money_of(amounts) }
        local definition = context.host.define(name)
        if definition then sample_details.add(sample, definition, words, outcome, zone) end
        return sample
    end
end

--- Returns a function that makes the copy report the changes of the next commands, if one of them is to be described.
local function preparer(context, copy, is_described)
    return function(commands)
        for _, words in ipairs(commands) do
            if is_described(words[1]) then return context.copy_describe(copy, SUBJECTS_MAX) end
        end
        context.copy_describe(copy, 0)
    end
end

--- Adds to the changes what only the row says.
local function add_row(changes, row)
    local function add(text) changes[#changes + 1] = text and { text = text } end
    if row.action == "skip" then add "not tried in a dry run" end
    if row.action == "reject" then add("rejected: " .. row.changes) end
    if not changes[1] and row.changes ~= "" then add(row.changes) end
    add(row.money)
    add(row.jobs and "jobs: " .. row.jobs)
end

--- Like `sampler`, for the list of a dry run. The second function completes the row of a write that changes no seats,
--- or returns the sample that the client wants in its place.
---@param context ClientScriptContext
---@param copy userdata
---@param command_line fun(words: string[]): string
---@return fun(commands: string[][]) prepare
---@return fun(row: table, words: string[], outcome?: CopyOutcome): PreviewSample? complete
function M.lister(context, copy, command_line)
    local describe, counts = describer(context, copy, command_line), {}
    local function is_described(name) return (counts[name] or 0) < DESCRIBED_MAX end
    local function complete(row, words, outcome)
        local name, texts = words[1], {}
        local sample = { name = name, command = row.command, changes = json.list(), money = 0 }
        if row.jobs then count_jobs(context.host, row.jobs) end
        if row.action == "write" and is_described(name) then
            counts[name], sample = (counts[name] or 0) + 1, describe(row, words, outcome)
        end
        if context.options.wants_samples then
            add_row(sample.changes, row)
            return sample
        end
        for i, change in ipairs(sample.changes) do
            texts[i] = change.subject and change.subject .. ": " .. change.text or change.text
        end
        if row.changes == "" then row.changes = table.concat(texts, "; ") end
    end
    return preparer(context, copy, is_described), complete
end

--- Returns a function to call with the next commands, and one that takes each one's row, words and outcome.
---@param context ClientScriptContext
---@param copy userdata
---@param command_line fun(words: string[]): string
---@return fun(commands: string[][]) prepare
---@return fun(row: table, words: string[], outcome?: CopyOutcome, is_last?: boolean) report
function M.sampler(context, copy, command_line)
    context.host.emit("copied", "", "")
    local describe, choices, has_gap = describer(context, copy, command_line), {}, false
    local function is_described(name) return not choices[name] or choices[name].count < DESCRIBED_MAX end
    local function report(row, words, outcome, is_last)
        local name = words[1]
        if row.jobs then count_jobs(context.host, row.jobs) end
        if not is_described(name) then return end
        local choice = choices[name] or Choice.new()
        choices[name] = choice
        local is_chosen, is_repeat = choice:take(outcome or {}, is_last or choice.count + 1 == DESCRIBED_MAX)
        if is_chosen then
            local sample = describe(row, words, outcome)
            sample.is_repeat, sample.follows_gap = is_repeat, has_gap
            context.host.emit("sample", json.encode(sample), "")
        end
        has_gap = not is_chosen
    end
    return preparer(context, copy, is_described), report
end

return M
