--- What a ticket says besides its code, event, seat and type. Each detail that is declared here is a field of the
--- commands `tickets` and `ticket`, a part of the ticket's line in the mail, and a column of the export.
---
--- The types and the export load this file outside the policy VM, so only its functions require other modules.
local M = {}

---@class TicketDetail
---@field name string The name of the field, of the column, and of the text in the words of the plugin `mail`.
---@field description string
---@field of fun(tx: Tx, order: Order): table<integer, string> Returns the values by position in `order.tickets`.
--- Returns false if no ticket of the event has this detail, which spares an export the event's orders.
---@field is_used_at fun(tx: Tx, event: Event): boolean

--- Exports and CSV files have the columns in this order, so add new details at the end.
---@type TicketDetail[]
M.ALL = {
    { name = "gate", description = "The gate that admits the ticket, if the event has gates.",
        of = function(tx, order) return require("features.tickets.door_lists").gates(tx, order) end,
        is_used_at = function(tx, event) return require("features.tickets.doors").load(tx, event.id).strict end },
}

--- Adds the details to an order's tickets, and returns `tickets`.
---@param tx Tx
---@param order Order
---@param tickets table<integer, table> Some or all of the tickets, by position.
---@return table<integer, table>
function M.add(tx, order, tickets)
    for _, detail in ipairs(M.ALL) do
        local values = detail.of(tx, order)
        for position, ticket in pairs(tickets) do ticket[detail.name] = values[position] end
    end
    return tickets
end

--- Returns the names of the details, each after a space.
---@return string
function M.columns()
    local text = ""
    for _, detail in ipairs(M.ALL) do text = text .. " " .. detail.name end
    return text
end

--- Returns the fields of a response type: `fields`, the details, and the further arguments.
---@param fields string[][]
---@param ... string[]
---@return string[][]
function M.with_fields(fields, ...)
    for _, detail in ipairs(M.ALL) do fields[#fields + 1] = { detail.name .. "?", "string", detail.description } end
    return table.move({ ... }, 1, select("#", ...), #fields + 1, fields)
end

return M
