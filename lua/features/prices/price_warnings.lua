--- Checks whether the prices that a policy sets with `rules.price_zones` match the seat categories of the existing
--- events, and whether its charges say which percentages are taxes.
local event_times = require "engine.event_times"
local policy = require "engine.policy"

local M = {}

--- Maps each price function that `rules.price_zones` has created to its price list.
---@type table<function, table>
M.zones = setmetatable({}, { __mode = "k" })

--- Maps the `check` of each `rules.quota` to its ticket types.
---@type table<function, string[]>
M.quotas = setmetatable({}, { __mode = "k" })

--- The maximum number of events to examine. The limit keeps a policy deployment within its Lua instruction budget.
local EVENTS_MAX = 20000
local NAMES_SHOWN = 8
local EVENTS_QUOTED_MAX = 20

--- Returns the first few keys of a set, in alphabetical order and separated by commas.
local function names_text(set)
    local names = {}
    for name in pairs(set) do names[#names + 1] = tostring(name) end
    table.sort(names)
    return table.concat(names, ", ", 1, math.min(#names, NAMES_SHOWN)) .. (#names > NAMES_SHOWN and ", ..." or "")
end

--- Groups the events by the `rules.price_zones` table that the policy `candidate` uses for them. In each group, `zones`
--- is that table and `categories` is the set of the events' seat categories. The second result is false if EVENTS_MAX
--- stopped the scan early.
local function group_events(tx, candidate)
    local groups, by_zones, count, page = {}, {}, 0, tx:events()
    while page[1] and count < EVENTS_MAX do
        for _, event in ipairs(page) do
            local ruleset = candidate.rulesets[event.ruleset] or candidate -- The policy itself is the default ruleset.
            -- M.zones maps each price function from rules.price_zones to its table. Otherwise `zones` is nil.
            local zones = M.zones[ruleset.price or false]
            local group = zones and by_zones[zones]
            if zones and not group then
                group = { zones = zones, categories = {}, charts = {} }
                groups[#groups + 1], by_zones[zones] = group, group
            end
            -- Events with the same seating chart have the same categories, so read each chart only once.
            if group and not group.charts[event.chart] then
                group.charts[event.chart] = true
                for _, category in ipairs(event:categories()) do group.categories[category] = true end
            end
        end
        count, page = count + #page, tx:events(page[#page]) -- Fetch the events after the last one of this page.
    end
    return groups, page[1] == nil
end

--- A ticket for which the active policy fails has no price.
local function has_priced_ticket(tx, event)
    local is_done, tickets = pcall(require("features.prices.event_prices").tickets, tx, event, true)
    for _, ticket in ipairs(is_done and tickets or {}) do
        if ticket.price > 0 then return true end
    end
    return false
end

--- Returns an error if `candidate` has no `price` for an event on sale whose tickets have a price now. It runs the
--- active policy's code, so a deployment that must always succeed cannot call it.
---@param tx Tx
---@param candidate table
---@return string?
function M.lost_price(tx, candidate)
    local count, quoted, page = 0, 0, tx:events()
    while page[1] and count < EVENTS_MAX do
        for _, event in ipairs(page) do
            if not (candidate.rulesets[event.ruleset] or candidate).price and event.status == "open"
                and tx:settings(event).price and (event_times.ends_at(event) or math.huge) > tx.now then
                if has_priced_ticket(tx, event) then
                    return ("the policy lacks `price`, so the tickets of event '%s' would cost nothing")
                        :format(event.id)
                end
                quoted = quoted + 1
                if quoted == EVENTS_QUOTED_MAX then return nil end
            end
        end
        count, page = count + #page, tx:events(page[#page])
    end
end

--- Returns a policy and its rulesets.
---@param candidate table
---@return table[]
function M.rulesets_of(candidate)
    local rulesets = { candidate }
    for _, set in pairs(candidate.rulesets) do rulesets[#rulesets + 1] = set end
    return rulesets
end

--- Returns each ticket type of a quota that no ruleset with that quota has a price for, with the types that have one.
--- Productions and other price functions do not say which types they have, and a type with a dot is a plugin's.
---@param candidate table
---@return table<string, table<string, true>>
function M.unpriced_quotas(candidate)
    local priced_with = {}
    for _, set in ipairs(M.rulesets_of(candidate)) do
        for _, one in ipairs(set.rules) do
            for _, kind in ipairs(M.quotas[one.check or false] or {}) do
                priced_with[kind] = priced_with[kind] or {}
                for _, name in ipairs(set.types or policy.ticket_types[set.price or false] or {}) do
                    priced_with[kind][name] = true
                end
            end
        end
    end
    for kind, priced in pairs(priced_with) do
        if priced[kind] or not next(priced) or kind:find(".", 1, true) then priced_with[kind] = nil end
    end
    return priced_with
end

--- Returns a warning for each added percentage that is marked neither as a tax nor as a fee, and for each discount
--- after an included tax, by its text. Charges that a function returns are not known yet.
---@param rulesets table[]
---@return table<string, string> warnings
---@return table<string, true> wrong_taxes Those of the warnings that mean a wrong tax.
function M.unmarked_charges(rulesets)
    local texts, wrong_taxes = {}, {}
    for _, set in ipairs(rulesets) do
        local included, tax -- The texts of earlier percentages that are included in the price.
        for _, charge in ipairs(type(set.declared_charges) == "table" and set.declared_charges or {}) do
            if included and (charge.price < 0 or charge.rate < 0) then
                texts[charge.text] = ("the discount '%s' does not lower '%s', which comes before it: list it first")
                    :format(charge.text, tax or included)
                wrong_taxes[texts[charge.text]] = tax and true
            end
            if charge.included and charge.rate > 0 then
                included, tax = charge.text, charge.tax ~= false and charge.text or tax
            end
            if charge.rate > 0 and not charge.included and charge.tax == nil then
                texts[charge.text] = ("the charge '%s' does not say whether it is a tax, so reports count it as a fee: "
                    .. "add tax = true or tax = false to it"):format(charge.text)
            end
        end
    end
    return texts, wrong_taxes
end

--- Returns warnings about prices that match no category, categories that have no price, and unmarked percentages.
---@param tx Tx
---@param candidate table The policy, as engine/policy.lua has normalized it.
---@return string[] warnings
---@return string[] errors Those of the warnings that mean a wrong price or tax.
function M.of_policy(tx, candidate)
    local warnings, errors = json.list {}, json.list {}
    local groups, complete = group_events(tx, candidate)
    for _, group in ipairs(groups) do
        local unknown, unpriced = {}, {} -- The prices without a category, and the categories without a price.
        -- `group.zones` is the price table, by category name. Its entry "default" covers all other categories.
        -- `complete` is true if all events were examined. Otherwise no price is reported, because a skipped event might
        -- use it.
        for name in pairs(group.zones) do
            unknown[name] = complete and name ~= "default" and not group.categories[name] or nil
        end
        for name in pairs(group.categories) do
            unpriced[name] = not group.zones[name] or nil
        end
        local is_misspelled = next(unknown) and next(unpriced) and group.zones.default
        if is_misspelled then
            errors[#errors + 1] = ("these prices match no category of the events that use them: %s, while these "
                .. "categories get the default price: %s"):format(names_text(unknown), names_text(unpriced))
            warnings[#warnings + 1] = errors[#errors]
        elseif next(unknown) then
            warnings[#warnings + 1] = ("these prices match no category of the events that use them: %s (they have %s)")
                :format(names_text(unknown), names_text(group.categories))
        end
        if next(unpriced) and not group.zones.default then
            warnings[#warnings + 1] = "these categories have no price and cannot be sold: " .. names_text(unpriced)
        end
    end
    local of_charges, texts, wrong_taxes = {}, M.unmarked_charges(M.rulesets_of(candidate))
    for _, text in pairs(texts) do
        of_charges[#of_charges + 1], errors[#errors + 1] = text, wrong_taxes[text] and text
    end
    warnings[#warnings + 1] = of_charges[1] and table.concat(of_charges, "; ")
    return warnings, errors
end

return M
