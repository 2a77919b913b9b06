--- Lists what the tickets of an event cost, by asking its policy for the price of an order of one ticket.
local charges = require "engine.charges"
local grants = require "engine.plugin_grants"
local policy = require "engine.policy"

local M = {}

--- Returns whether a user may see and sell the ticket types that are for staff only.
---@param user User
---@return boolean
function M.is_staff(user) return not user.guest and user.access ~= "public" end

--- Computes the cost of buying one ticket. `place` is a seat or a standing area, and `kind` is the ticket type. Returns
--- the order's total, the ticket's price and the order's charges. Returns nothing if the policy does not sell that
--- ticket type.
local function quote(tx, place, kind)
    -- This reserves nothing. With `rules = false` and `price = true`, tx:judge skips the rules and computes the price.
    local granted, total, price, list = tx:judge { verb = "take", customer = "guest", price = true, rules = false,
        seats = { { [place.seat and "seat" or "area"] = place, type = kind } } }
    if granted then return total, price, list end
end

--- Like `quote`, but a fault in the policy's code names the ticket, which is in no request.
local function named_quote(tx, place, kind)
    local is_done, total, price, list = pcall(quote, tx, place, kind)
    if is_done then return total, price, list end
    error(type(total) ~= "string" and total or ("%s; the ticket has the category '%s' and %s")
        :format(total, place.category, kind and ("the type '%s'"):format(kind) or "no type"), 0)
end

--- Returns the ticket types of an event. Each is a table with `type`, and optionally `name` and `staff_only`. They come
--- from the first of these that exists: the policy's `types`, the event's price list, and the types that the policy's
--- price function supports.
local function types_of(tx, event, settings)
    local listed = not settings.types and settings.types_of and settings.types_of(tx, event)
    if listed then return listed end
    local out = {}
    for i, kind in ipairs(settings.types or policy.ticket_types[settings.price] or {}) do out[i] = { type = kind } end
    return out
end

--- Describes one ticket in the form of the response type TicketPrice. In the result, `all_in` is the price with all
--- charges, and `per_order` is the part of `all_in` that is paid only once per order.
---@param tx Tx
---@param category string
---@param kind { type?: string, name?: string, staff_only?: true, companion?: true, ends_at?: integer,
--- left?: integer, instead_of?: string, quota_of?: string } The standard ticket has no `type`.
---@param price integer The ticket's price without charges.
---@param list table[] The charges on an order of only this ticket, as charges.read returns them.
---@return table
function M.describe(tx, category, kind, price, list)
    local for_each_ticket = {} -- All charges except the fixed amounts per order.
    for _, one in ipairs(list) do
        if one.per_ticket or one.rate ~= 0 then for_each_ticket[#for_each_ticket + 1] = one end
    end
    local total = charges.total(list, { price })
    return { category = category, type = kind.type or tx:raw "null", type_name = kind.name,
        staff_only = kind.staff_only, companion = kind.companion, price = price, all_in = total, fees = total - price,
        per_order = total - charges.total(for_each_ticket, { price }),
        ends_at = kind.ends_at, left = kind.left, instead_of = kind.instead_of, quota_of = kind.quota_of }
end

--- Returns an event's ticket prices. Each seat category has a standard price (no ticket type) and a price for each
--- ticket type.
---@param tx Tx
---@param event Event
---@param for_staff? boolean Whether to include the types that only staff can sell.
---@return table[] prices A list of the response type TicketPrice.
function M.tickets(tx, event, for_staff)
    local out, settings = json.list {}, tx:settings(event)
    if not settings.price then return out end
    local types = types_of(tx, event, settings)
    local standard = { name = settings.standard_name_of and settings.standard_name_of(tx, event) }
    types = table.move(types, 1, #types, 2, { standard })
    table.move(grants.types, 1, #grants.types, #types + 1, types)
    for _, place in ipairs(event:samples()) do -- One sample ticket for each seat category.
        for _, kind in ipairs(types) do
            if for_staff or not kind.staff_only then
                local total, price, charge_list = named_quote(tx, place, kind.type) -- All nil if it is not for sale.
                if total then out[#out + 1] = M.describe(tx, place.category, kind, price, charge_list) end
            end
        end
    end
    return out
end

--- Returns an event's fees and taxes. If the policy computes them with a function, they are computed for one
--- sample ticket. That is a standard ticket in the first seat category that is for sale.
---@param tx Tx
---@param event Event
---@return Charge[]
function M.charges(tx, event)
    local out, list = json.list {}, tx:settings(event).charges -- The setting is a list, a function or nil.
    if type(list) == "function" then
        for _, place in ipairs(event:samples()) do
            -- The third result of `quote` is the list of charges, or nil if this category is not for sale.
            list = select(3, quote(tx, place))
            if list then break end
        end
    end
    for i, one in ipairs(type(list) == "table" and list or {}) do out[i] = charges.describe(one) end
    return out
end

--- Returns an event's lowest and highest ticket price, including all charges. Only the standard ticket is
--- considered, or the first type that is on sale instead of it. Returns nil if the event has no prices.
---@param tx Tx
---@param event Event
---@return integer|nil lowest
---@return integer|nil highest
function M.range(tx, event)
    local settings, lowest, highest = tx:settings(event), nil, nil
    local types = settings.price and types_of(tx, event, settings)
    for _, place in ipairs(types and event:samples() or {}) do
        local total
        for _, kind in ipairs(types or {}) do
            if not total and kind.instead_of == "" and not kind.staff_only then total = quote(tx, place, kind.type) end
        end
        total = total or quote(tx, place)
        if total then lowest, highest = math.min(lowest or total, total), math.max(highest or total, total) end
    end
    return lowest, highest
end

return M
