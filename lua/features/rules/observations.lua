--- Counts the requests that observing rules would have rejected or have failed on, and keeps the newest as samples.
local plugins = require "engine.active_plugins"
local stored = require "features.rules.stored"

local M = {}

local SAMPLES, RULES_MAX, NAME_BYTES_MAX, MESSAGE_BYTES_MAX = 10, 100, 200, 500

local function shortened(text, bytes)
    if #text > bytes then text = text:sub(1, bytes):gsub("[\xc0-\xff][\x80-\xbf]*$", "") end
    return utf8.len(text) and text or (text:gsub("[\x80-\xff]", "?"))
end

local function sample_key(rule, number) return ("%s%d:%s"):format(stored.sample.prefix, number % SAMPLES, rule) end

---@param tx Tx
---@param observed Observed[]
---@param command string
---@param order string The order in the request's response, or "".
function M.record(tx, observed, command, order)
    for _, one in ipairs(observed) do
        local rule = shortened(one.rule, NAME_BYTES_MAX)
        local total = tx:get(stored.observed.prefix .. rule) or { count = 0, errors = 0, since = tx.now }
        local field = one.code == "INTERNAL" and "errors" or "count"
        total[field] = total[field] + 1
        tx:set(stored.observed.prefix .. rule, total)
        tx:set(sample_key(rule, total.count + total.errors), { at = tx.now, command = command, event = one.event,
            code = one.code, order = one.order or order ~= "" and order or nil,
            message = shortened(one.message, MESSAGE_BYTES_MAX) })
    end
end

--- Returns the names of the observing rules of the policy and of the enabled plugins, as a set.
local function active_names(tx)
    local names, policy = {}, tx:settings()
    local function add(rules)
        for _, rule in ipairs(rules) do
            if rule.observe then names[shortened(rule.name, NAME_BYTES_MAX)] = true end
        end
    end
    add(policy.observers)
    for _, set in pairs(policy.rulesets) do add(set.observers) end
    for _, rules in pairs(plugins.rules or {}) do add(rules) end
    return names
end

--- Returns the stored counts of a rule, or rejects the request if the name is unknown.
local function total_of(tx, rule)
    local total = tx:get(stored.observed.prefix .. rule)
    if not total and not active_names(tx)[rule] then
        deny { code = "NOTFOUND", message = ("no rule named '%s' observes"):format(shortened(rule, NAME_BYTES_MAX)),
            hint = "`observed` lists the rules" }
    end
    return total
end

--- Returns the counts of each rule that observes or has observed, by name.
---@param tx Tx
---@return { rule: string, active: boolean, count: integer, errors: integer, since?: integer }[]
function M.totals(tx)
    local totals, active = json.list {}, active_names(tx)
    for i, key in ipairs(tx:keys(stored.observed.prefix, nil, RULES_MAX)) do
        local total, rule = tx:get(key), key:sub(#stored.observed.prefix + 1)
        total.rule, total.active = rule, active[rule] == true
        totals[i], active[rule] = total, nil
    end
    for rule in pairs(active) do
        local total = tx:get(stored.observed.prefix .. rule) or { count = 0, errors = 0 }
        total.rule, total.active = rule, true
        totals[#totals + 1] = total
    end
    table.sort(totals, function(a, b) return a.rule < b.rule end)
    return totals
end

--- Returns a rule's samples, newest first.
---@param tx Tx
---@param rule string
---@return table[]
function M.samples(tx, rule)
    local samples, total = json.list {}, total_of(tx, rule)
    local count = total and total.count + total.errors or 0
    for number = count, math.max(count - SAMPLES + 1, 1), -1 do
        samples[#samples + 1] = tx:get(sample_key(rule, number)) -- An erasure may have removed it.
    end
    return samples
end

--- Deletes a rule's count and samples.
---@param tx Tx
---@param rule string
function M.reset(tx, rule)
    if not total_of(tx, rule) then return end
    tx:set(stored.observed.prefix .. rule, nil)
    for number = 1, SAMPLES do tx:set(sample_key(rule, number), nil) end
end

return M
