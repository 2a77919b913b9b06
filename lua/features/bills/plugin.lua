--- Gives plugins `tx:correct_tickets`.

local function correct(tx, order, req)
    local moves = require "features.bills.staff_moves"
    local change = moves.begin(order)
    for _, new in ipairs(req.tickets) do
        local target = new.seat or new.area
        if type(target) ~= "userdata" or not new.ticket then
            error("tx:correct_tickets: each entry needs `ticket`, and an object as its `seat` or `area`", 0)
        end
        moves.replace_named(change, new, function()
            return { seat = new.seat, area = new.area, event = target.event, label = target.label }, new.type
        end)
    end
    return moves.correct(tx, order, change)
end

---@param caller MethodCaller
local function methods_of(caller)
    local methods = {}

    function methods.correct_tickets(_, order, tickets, reason)
        if type(order) ~= "userdata" or type(tickets) ~= "table" or type(reason or "") ~= "string" then
            error("tx:correct_tickets expects an order, a list of tickets and a reason", 2)
        end
        local request = { order = order, tickets = {}, reason = reason } ---@type any
        for i, new in ipairs(tickets) do
            request.tickets[i] = { ticket = new.ticket, seat = new.seat, area = new.area, type = new.type }
        end
        return require("features.bills.staff_changes").command("retyped", correct)(caller.tx, request)
    end

    return methods
end

---@type PluginExtension
return { methods = methods_of }
