--- A hall is a name that a chart carries, and several charts may be layouts of one hall. While the venue has more than
--- one hall, each date that is not over has the name as its attribute `hall`, which is what pages and mails show.
---
---   \1hall:CHART    { name, index }: the hall, and the log index at which the chart got it
---   \1hall-renaming:TIME CHART    { chart, is_for_all, after }: the dates after this one may still show an old name
local budget = require "engine.budget"
local deny = require("engine.policy").deny
local fold = require("base.codecs").fold
local notices = require "features.halls.notices"
local price_lists = require "features.price_data.price_lists"
local shared_values = require "engine.shared_values"
local stored = require "features.halls.stored"

local M = {}

local PREFIX, RENAMING = stored.hall.prefix, stored.renaming.prefix
local PAGE = 200

--- The most charts that can have a hall.
M.CHARTS_MAX = 1000

--- Returns the name of a chart's hall, or nil.
---@param tx Tx
---@param chart string
---@return string?
function M.name(tx, chart) return (shared_values.get(tx, PREFIX .. chart) or {}).name end

--- Returns the charts that have a hall, by the hall's name, and then the newest first.
---@param tx Tx
---@return { chart: string, name: string, index: integer }[]
function M.all(tx)
    local all = {}
    for i, key in ipairs(tx:keys(PREFIX)) do
        all[i] = tx:get(key)
        all[i].chart = key:sub(#PREFIX + 1)
    end
    table.sort(all, function(a, b)
        if a.name ~= b.name then return a.name < b.name end
        return a.index > b.index or a.index == b.index and a.chart < b.chart
    end)
    return all
end

local function has_several(tx)
    local first
    for _, key in ipairs(tx:keys(PREFIX)) do
        local name = shared_values.get(tx, key).name
        if first and name ~= first then return true end
        first = name
    end
    return false
end

--- Returns the attribute `hall` of a date with this chart.
---@param tx Tx
---@param chart string
---@return string?
function M.shown_name(tx, chart)
    local name = M.name(tx, chart)
    return name and has_several(tx) and name or nil
end

--- Returns the chart that a user means by a hall's name or a chart's ID. Of a hall's charts, that is `usual` or else
--- the newest. Rejects the request if there is none.
---@param tx Tx
---@param text string
---@param usual? string
---@return string chart
function M.need_chart(tx, text, usual)
    if text ~= "" and tx:chart(text) then return text end
    local found, names = nil, {}
    for _, one in ipairs(M.all(tx)) do
        if fold(one.name) == fold(text) and (not found or one.chart == usual) then found = one.chart end
        if names[#names] ~= one.name then names[#names + 1] = one.name end
    end
    return found or deny { code = "NOTFOUND", message = ("there is no hall or chart '%s'"):format(text:sub(1, 128)),
        hint = names[1] and "the halls are: " .. table.concat(names, ", ", 1, math.min(#names, 20))
            or "name the hall of a chart with set-hall" }
end

--- Rejects the request unless a production's price list can be used with a chart.
---@param tx Tx
---@param production Production
---@param chart string
function M.need_prices(tx, production, chart)
    local problem, cause = price_lists.problem(tx, production.price_list, chart, production.currency)
    if problem then
        deny { code = "CONFLICT", message = problem, reason = cause.reason, values = cause.values,
            hint = "set the prices with set-price-list" }
    end
end

local function set_attribute(tx, event, name)
    local attributes = event.attributes
    attributes.hall = name
    tx:event_set(event, { attributes = json.encode(attributes) })
end

--- An event's own attribute `hall` is left alone, unless it is the name of a hall.
local function is_hall(tx, name)
    for _, one in ipairs(M.all(tx)) do
        if one.name == name then return true end
    end
    return false
end

--- Gives an event the hall of its chart. If it has shown another hall, its buyers are told.
---@param tx Tx
---@param event Event
function M.follow(tx, event)
    local old = M.follow_quietly(tx, event)
    if old then notices.begin(tx, event, old) end
end

--- Only gives an event the hall of its chart. Returns the hall that this has replaced.
---@param tx Tx
---@param event Event
---@return string?
function M.follow_quietly(tx, event)
    local old, new = shared_values.attributes(event).hall, M.shown_name(tx, event.chart)
    if old == new then return nil end
    local was_hall = old ~= nil and is_hall(tx, old)
    if new or was_hall then set_attribute(tx, event, new) end
    return new and was_hall and old or nil
end

--- Updates the next page of the dates that a chart's new hall concerns. Returns whether that was the last.
local function rename_page(tx, renaming)
    local is_shown = has_several(tx)
    local page = tx:events_by_start { ends_after = tx.now, limit = PAGE,
        after = renaming.after and tx:event(renaming.after), chart = not renaming.is_for_all and renaming.chart or nil }
    for _, event in ipairs(page) do
        local own = M.name(tx, event.chart)
        local shown = is_shown and own or nil
        if (own or event.chart == renaming.chart) and shared_values.attributes(event).hall ~= shown then
            set_attribute(tx, event, shown)
        end
        renaming.after = event.id
    end
    return #page < PAGE
end

--- Does one step of the oldest renaming that was too large for its request.
---@param tx Tx
function M.continue(tx)
    local key = assert(tx:key_at(RENAMING, 1))
    local renaming = tx:get(key)
    repeat
        if rename_page(tx, renaming) then return tx:set(key, nil) end
    until budget.is_spent(tx, "background")
    tx:set(key, renaming)
end

--- Gives a chart its hall, or none, and updates the dates that are not over. If they are too many, the leader does so.
---@param tx Tx
---@param chart string
---@param name? string
function M.set(tx, chart, name)
    local old = M.name(tx, chart)
    if old == name then return end
    local had_several = has_several(tx)
    tx:set(PREFIX .. chart, name and { name = name, index = tx.index })
    local renaming = { chart = chart, is_for_all = has_several(tx) ~= had_several }
    if not (renaming.is_for_all or had_several) then return end
    if tx:is_too_large() then
        local key = ("%s%015d %s"):format(RENAMING, tx.now, chart)
        renaming.is_for_all = renaming.is_for_all or tx:get(key) ~= nil
        return tx:set(key, renaming)
    end
    repeat until rename_page(tx, renaming)
end

return M
