--- Adds to a sample of a preview what the changes of orders, events and keys do not show.
local feature_files = require "base.feature_files"
local money = require "usher.money"
local request_words = require "base.request_words"
local wording = require "features.past.wording"

local M = {}

--- A feature's file `node/preview.lua` returns these by the names of its commands. `request` has the text of each
--- argument that was given. The results are what has changed, and how.
---@alias WriteDescriber fun(response: table, request: table<string, string>): string, string?

local function describer_of(definition)
    for _, declared in ipairs(feature_files.load "node/preview") do
        if declared[definition.name] then return declared[definition.name] end
    end
end

local function takes_time(definition)
    for i = 1, #definition.args do
        if definition.args[i].type == "time" then return true end
    end
    return false
end

--- Returns the text of each argument that was given, and shows the times in the sample's command as dates.
local function read_request(sample, definition, words, zone)
    local request, texts = {}, {}
    for i, word in ipairs(words) do texts[i] = tostring(word) end
    for _, value in ipairs(request_words.values(definition, texts)) do
        local argument = value.argument or {}
        local ms = argument.type == "time" and value.text:match "^%d%d%d%d%d%d%d%d%d%d%d%d?%d?%d?$"
        if ms then
            local time = wording.time(tonumber(ms) --[[@as integer]], zone)
            sample.command = sample.command:gsub("%f[%w]" .. ms .. "%f[%W]", time)
        end
        if argument.name then request[argument.name] = value.text end
    end
    return request
end

---@param sample PreviewSample
---@param definition table The command, as `host.define` returns it.
---@param words (string|number)[] A batch may have numbers.
---@param outcome? CopyOutcome Nil if the write was rejected.
---@param zone? string The time zone in which to show times.
function M.add(sample, definition, words, outcome, zone)
    local response, amounts = outcome and outcome.response, outcome and outcome.amounts or {}
    local describe = response and describer_of(definition)
    local request = (describe or takes_time(definition)) and read_request(sample, definition, words, zone)
    if describe then
        -- A policy may replace or wrap the command, and give it another response.
        local fits, subject, text = pcall(describe, response, request)
        if fits and text then table.insert(sample.changes, { subject = subject, text = text }) end
    end
    for name, amount in pairs(amounts) do
        local label, currency = name:match "^value (.*) (%S*)$"
        if label then
            table.insert(sample.changes, { text = label .. ": " .. money.format(amount, currency) })
        end
    end
end

return M
