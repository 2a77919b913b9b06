--- Deletes the keys that lead from a ticket's issuer to a retired order (src/policy/rules/ticket_changes.c).
local stored = require "features.purchases.stored"

---@type Retiring
return {
    prepare = function(tx) return tx:key_at(stored.ticket_holder.prefix, 1) end,
    keep = function(tx, one) one.tickets = one.order and tx:order_field(one.order, "tickets") end,
    drop = function(tx, one)
        for _, ticket in ipairs(one.tickets or {}) do
            local key = ticket and ticket.issuer and stored.ticket_holder.prefix .. ticket.issuer .. one.id
            if key and tx:get(key) then tx:set(key, nil) end
        end
    end,
}
