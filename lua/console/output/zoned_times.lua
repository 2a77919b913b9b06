--- Shows the times of an object that declares a time zone in that zone, and not in the machine's. An event after
--- midnight then has the date by which `--day` selects it. In a list that a day has selected, other times are in the
--- zone of that day.
local declared_types = require "console.output.declared_types"
local time_zone = require "base.time_zone"

--- Copies only the tables that change.
local function with_zones(value, expression, day_zone)
    if type(value) ~= "table" or declared_types.is_stored(value) then return value end
    local fields, zone = declared_types.fields_of(expression), value[declared_types.zone_field(expression)] or day_zone
    local has_zone, changed = type(zone) == "string" and time_zone.check(zone), {}
    for key, member in pairs(value) do
        local inner, shown = fields[key], member
        if type(key) == "number" then inner = expression end
        if has_zone and inner == "time" and math.type(member) == "integer" then
            shown = time_zone.format(zone, member):gsub("%+00:00$", "Z")
        elseif inner then
            shown = with_zones(member, inner, day_zone)
        end
        if shown ~= member then changed[key] = shown end
    end
    if not next(changed) then return value end
    for key, member in pairs(value) do changed[key] = changed[key] or member end
    return changed
end

--- For a table at a terminal, returns the response with those times as text.
---@param context RenderContext
---@param value any
---@return any
return function(context, value)
    if context.piped or context.format ~= "table" or not context.response then return value end
    return with_zones(value, context.response, context.day_zone)
end
