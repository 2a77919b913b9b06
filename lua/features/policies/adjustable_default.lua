--- The default policy with its numbers as settings. Without values it behaves like lua/policy/default, so it stands for
--- version 0 wherever that is shown, changed or copied.
local labels = require "base.labels"
local schemas = require "features.plugins.settings"

local M = {}

local LABELS = labels.declare("policies/default", {
    seats_per_customer = "Seats per customer online",
    time_to_pay = "Time to pay online",
    category_behind_code = "Category that needs a code online",
    category_code = "Code for that category",
    category_only = "That code buys no other category",
})

local SOURCE = [[
-- The default policy. Any customer may take any free seat, which costs nothing unless the event belongs to a
-- production. A hold can be extended to 30 minutes. A manager changes the settings under "Sales limits".
local rules = require "usher.rules"
local settings = require("usher.settings").declare {
    seats_per_customer = { "int", min = 1, optional = true, label = $seats_per_customer },
    time_to_pay = { "duration", default = "10m", label = $time_to_pay },
    category_behind_code = { "string", optional = true, label = $category_behind_code },
    category_code = { "string", optional = true, label = $category_code },
    category_only = { "bool", default = false, label = $category_only },
}

-- An order with the code or the category has no other category, at the events that have this one. The rule looks at
-- all its tickets, because the buyer may have chosen some before entering the code. Removing tickets is always allowed.
local function only_category(category, code)
    return rule { name = "only_category", check = function(_, ask)
        local applies = false
        for typed in pairs(ask.codes) do applies = applies or typed:upper() == code:upper() end
        for _, place in ipairs(ask.seats) do applies = applies or place.category == category end
        if not (applies and ask.gains[1]) then return true end
        for _, place in ipairs(ask.seats) do
            for _, offered in ipairs(place.event:categories()) do
                if offered == category and place.category ~= category then
                    return nil, { seat = place.seat or place.area, message = "your code is not valid for SEAT" }
                end
            end
        end
        return true
    end }
end

local optional = {}
if settings.seats_per_customer then
    table.insert(optional, rules.online(rules.max_per_customer(settings.seats_per_customer)))
end
if settings.category_behind_code then
    local code = settings.category_code or error("a category that needs a code also needs the code", 0)
    local channel = { categories = { settings.category_behind_code }, keys = { code } }
    table.insert(optional, rules.online(rules.channels { channel }))
    if settings.category_only then
        table.insert(optional, rules.online(only_category(settings.category_behind_code, code)))
    end
end

return policy {
    name = "default",
    hold_ttl = settings.time_to_pay,
    rules = {
        -- Keep this line last, because it has no rule while the settings have no values.
        table.unpack(optional),
    },
}
]]

--- Returns the policy's files.
---@return table<string, string>
function M.files()
    return { ["policy.lua"] = (SOURCE:gsub("%$([%l_]+)", function(name)
        local members = {}
        for i, language in ipairs(labels.languages()) do
            members[i] = ("%s%s = %q"):format(i % 2 == 1 and "\n        " or " ", language, LABELS[name][language])
        end
        return "{" .. table.concat(members, ",") .. " }"
    end)) }
end

--- Returns the schema of the settings that `files` declare.
---@return table[]
function M.schema()
    local schema = schemas.schema { seats_per_customer = { "int", min = 1, optional = true },
        time_to_pay = { "duration", default = "10m" }, category_behind_code = { "string", optional = true },
        category_code = { "string", optional = true }, category_only = { "bool", default = false } }
    for _, field in ipairs(schema) do field.label = labels.fill(LABELS[field.name]) end
    return schema
end

return M
