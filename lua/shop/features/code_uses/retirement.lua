--- A retired order's uses of codes stay counted, and only its own records go (code_uses.lua and gift_cards.lua).
local code_data = require "features.codes.code_data"
local code_uses = require "features.code_uses.code_uses"
local stored = require "features.code_uses.stored"

local USES, PAYMENT = stored.uses.prefix, stored.payment.prefix

---@type Retiring
return {
    prepare = function(tx) return tx:key_at(USES, 1) or tx:key_at(PAYMENT, 1) or tx:key_at(stored.givers.prefix, 1) end,
    -- A limit per customer is counted from the customer's orders.
    keep = function(tx, one)
        for _, use in ipairs(tx:get(USES .. one.id) or {}) do
            local code = code_data.describe(tx, use.code)
            if code and code.per_customer and code.left ~= 0 and (code.to or math.huge) > tx.now then
                return "a valid code has a limit per customer"
            end
        end
    end,
    drop = function(tx, one)
        code_uses.retire(tx, one.id)
        for _, entry in ipairs(one.entries) do
            if tx:get(PAYMENT .. entry.entry) then tx:set(PAYMENT .. entry.entry, nil) end
        end
    end,
}
