--- The laws of a disaster (docs/internals/testing.md#generated-disasters). Each function returns what breaks its law,
--- or nil.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local M = {}

--- Returns a description of each order and invoice, by its ID or number.
---@param must fun(...): table Runs a command.
---@return table<string, string>
function M.state(must)
    local state = {}
    for _, order in ipairs(must("orders", "--limit", "1000", "--linearizable")) do
        state[order.order] = order.status ~= "held" and ("%s, paid %s"):format(order.status, order.paid) or nil
    end
    for _, invoice in ipairs(must "list-invoices") do state[invoice.number] = "for " .. invoice.order end
    return state
end

--- Rebuilds the venue on a spare machine, from nothing but the store and the recovery key.
---@return table<string, string>? state, string? why
function M.rebuild(v)
    return cluster.set_up(function()
        local spare = cluster.new { n = 1, start = false, profile = ("trial = true, master_key = %q"):format(
            v.master_key) }
        local status, _, err = process.run({ cluster.usher, "restore", "--yes", "--offsite", v.store.url, "--file",
            spare.config }, { env = stores.ENV, seconds = 120 })
        local state
        if status == 0 then
            spare:start(1)
            spare:ready(120)
            state = M.state(function(...) return spare:must(1, ...) end)
            spare:kill(1)
        end
        spare:close()
        return state, "a rebuild fails: " .. err
    end)
end

--- Law 11. `kept` has the orders and invoices that could be restored before the operator acted.
function M.nothing_lost(kept, rebuilt)
    for order, where in pairs(kept) do
        if not rebuilt[order] then return ("law 11: %s was %s, but a rebuild lacks it"):format(order, where) end
    end
end

--- Law 11 for staff, whose page does not find the invoices as `list-invoices` does.
function M.invoices_shown(v, state)
    local page = json.encode(v:must "invoices")
    for number in pairs(state) do
        if number:find "^INV" and not page:find(number, 1, true) then
            return ("law 11: the page Invoices has lost %s"):format(number)
        end
    end
end

--- Law 12.
function M.same_state(state, rebuilt)
    for _, keys in ipairs { state, rebuilt } do
        for key in pairs(keys) do
            if state[key] ~= rebuilt[key] then
                return ("law 12: %s is %s in the cluster, but %s in a rebuild"):format(key, state[key], rebuilt[key])
            end
        end
    end
end

local function is_named(texts, name)
    for text in pairs(texts) do
        if text:find(name, 1, true) then return true end
    end
end

--- Law 13. `rows` is what `doctor` says now, and `told` has the texts of all its rows so far.
function M.buyers_served(v, state, rows, told)
    local has_row, holders = false, {}
    for _, row in ipairs(rows) do has_row = has_row or row.check == "payments" end
    for _, payment in ipairs(v:provider("get", "payments")) do
        local sale = payment.status == "paid" and v.sales[payment.id]
        local is_valid = sale and (state[sale.order] or ""):find "^booked" ~= nil
        if sale and is_valid == (payment.refunds[1] ~= nil) and not has_row then
            return ("law 13: payment %s for order %s has %s, and `doctor` has no row"):format(payment.id, sale.order,
                is_valid and "both a valid ticket and a refund" or "neither a valid ticket nor a refund")
        end
        if is_valid and holders[sale.seat] then
            return ("law 13: seat %s is in the orders %s and %s"):format(sale.seat, holders[sale.seat], sale.order)
        end
        if is_valid then holders[sale.seat] = sale.order end
    end
    for number, orders in pairs(v.invoices) do
        if next(orders, (next(orders))) and not is_named(told, number) then
            return ("law 13: the invoice number %s was used twice, and `doctor` has never said so"):format(number)
        end
    end
end

--- Law 16. `state` is that of the live cluster, which has never lost data unless `was_harmed`.
function M.copy_is_harmless(v, copy, state, was_harmed)
    for _, payment in ipairs(v:provider("get", "payments")) do
        local sale = v.sales[payment.id]
        if sale and payment.refunds[1] and (state[sale.order] or ""):find "^booked" then
            return ("law 16: the live order %s was refunded while a copy ran"):format(sale.order)
        end
    end
    if v.fakes[1]:output():find("copy@venue", 1, true) then return "law 16: the copy has sent a mail" end
    local own = copy.way ~= "cloned" and copy:must "status".cluster or not was_harmed and "/aside/put-back"
    if own and v.store:objects():find(own, 1, true) then return "law 16: the copy has written to the store" end
    if v:must "status".copy or v:must("event", "1", "--linearizable").status ~= "open" then
        return "law 16: the live cluster has stopped selling"
    end
    for i = 1, was_harmed and 0 or v.n do
        if v.c.nodes[i].process:output():find "sales are closed" then return "law 16: the live cluster has closed" end
    end
end

--- Law 16, after `promote` has run on a copy.
function M.promotion_keeps_sales(copy, kept)
    if copy:must "status".copy then return nil end
    local state = copy:state()
    for order, where in pairs(kept) do
        if not state[order] then return ("law 16: %s was %s, but the promoted copy lacks it"):format(order, where) end
    end
end

--- Law 19. The copy may start again only if data was destroyed.
function M.changes_arrive(v, was_harmed)
    local problem = v.witness:problem(function(...) return v:must(...) end)
    if v.witness.copy.resets > 0 and not was_harmed then problem = "the feed was reset, although nothing was lost" end
    return problem and "law 19: " .. problem
end

--- Law 20, while a cluster knows that it is behind. `before` is a result of `outside_effects`.
function M.behind_is_harmless(v, before)
    local now = v:outside_effects()
    return now ~= before and ("law 20: a cluster that is behind has gone from %s to %s"):format(before, now) or nil
end

--- Law 20, for a sale of a cluster that has had the time to read the store.
---@param sale DisasterSale
---@param stored DisasterSale[] Those since the image.
function M.seat_is_new(sale, stored)
    for _, other in ipairs(stored) do
        if other.seat == sale.seat then
            return ("law 20: seat %s of order %s, which the store has, was sold again"):format(sale.seat, other.order)
        end
    end
end

--- Law 20, once no advice is left. `events` were added on a cluster that had been put back.
---@param events string[]
function M.nothing_lost_silently(v, state, kept, events, told)
    for order, where in pairs(kept) do
        if not (state[order] or is_named(told, order)) then
            return ("law 20: %s was %s, but is neither present nor listed"):format(order, where)
        end
    end
    for _, event in ipairs(events) do
        if not (v.c:json(v:ready_node() or 1, "event", event) or is_named(told, event)) then
            return ("law 20: the event %s is neither present nor listed"):format(event)
        end
    end
end

return M
