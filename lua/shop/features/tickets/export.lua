--- Gets the details of tickets (features/tickets/details.lua) from a backup. They are computed by the code that a node
--- uses, in a policy that exists only for the export.
local details = require "features.tickets.details"
local json = require("base.host").json

local POLICY = [[
local details = require "features.tickets.details"
local function reader(name, kind, run)
    return command { name = name, summary = name, read = "local", args = { { kind, kind } }, run = run }
end
return policy { commands = {
    reader("has-details", "event", function(tx, req)
        for _, detail in ipairs(details.ALL) do
            if detail.is_used_at(tx, req.event) then return { is_used = true } end
        end
        return { is_used = false }
    end),
    reader("details", "order", function(tx, req)
        local tickets = json.list()
        for position = 1, #req.order.tickets do tickets[position] = { position = position } end
        return { tickets = details.add(tx, req.order, tickets) }
    end),
} }]]

---@param backup LoadedBackup
---@return DetailReader
local function reader(backup)
    local is_used, order, tickets, values, none = {}, nil, {}, {}, {}
    backup:load_policy(POLICY)
    return {
        add_event = function(id)
            is_used[id] = json.decode(backup:read { "has-details", id }).is_used or nil
            return is_used[id]
        end,
        of = function(id, event, position)
            if not (id and is_used[event]) then return table.unpack(none, 1, #details.ALL) end
            if id ~= order then order, tickets = id, json.decode(backup:read { "details", id }).tickets end
            for i, detail in ipairs(details.ALL) do values[i] = (tickets[position] or {})[detail.name] end
            return table.unpack(values, 1, #details.ALL)
        end,
    }
end

---@type ExportFeature
return { ticket_columns = details.columns(), ticket_reader = reader }
