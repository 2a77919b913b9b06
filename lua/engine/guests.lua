--- Runs commands for guests of the shop, as the `guest` declarations of the commands specify (docs/guides/guests.md).
local M = {}

-- Returns the value of the argument `name` in a request, or nil. `name` may be nil.
local function argument(req, name) return name and req[name:gsub("%-", "_")] end

-- Rejects the request unless the guest owns the order and it has the status that the command needs.
local function check_order(declaration, order, customer)
    if customer ~= "" and order.customer ~= customer then
        deny { code = "NOPERM", message = "this order belongs to another guest",
            hint = "open the buyer's own link, which ends with # and a key" }
    end
    if declaration.held and order.status ~= "held" then
        deny { code = "CONFLICT", message = "this is possible only while the order is held" }
    end
end

--- Runs a command for a guest and returns its results. The engine calls this instead of the command's `run`.
---@param tx Tx
---@param req table
---@param command table The command's definition, which has `guest`.
---@param customer string The guest's customer ID, or "" if it is unknown.
function M.run(tx, req, command, customer)
    local declaration = command.guest
    local order = argument(req, declaration.order)
    if order then check_order(declaration, order, customer) end
    return command.run(tx, req)
end

return M
