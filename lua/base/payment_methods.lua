--- The payment methods that Usher treats specially, and their properties. Any other name, such as "cash" or that of a
--- payment plugin, is an ordinary method. Every program knows all of them, because a ledger can have any of them.
--- The build also turns this table into C (src/base/payment_methods.h).
local M = {}

---@class PaymentMethod
---@field moves_money boolean Whether the venue gets money from a payment, and loses money with a refund.
---@field is_counted? boolean A till or a payment provider must account for the money.
---@field refunds_at_once? boolean Usher has nothing to pay back, so it records a refund as made, and not as owed.
--- The payment is the venue's gift. It stays with the tickets that it was given for, and the buyer gets nothing back.
---@field is_complimentary? boolean
--- The payment spends a balance that Usher keeps, and a refund goes back there. Its reference has a part of the
--- balance's code. It cannot buy another balance.
---@field is_prepaid? boolean
---@field is_external? boolean Another system takes the payment and makes its refunds. Usher only assumes them.

---@type PaymentMethod
M.ORDINARY = { moves_money = true, is_counted = true }

---@type table<string, PaymentMethod>
M.SPECIAL = {
    comp = { moves_money = false, refunds_at_once = true, is_complimentary = true },
    elsewhere = { moves_money = true, refunds_at_once = true, is_external = true },
    ["gift-card"] = { moves_money = false, is_prepaid = true },
    imported = { moves_money = true },
}

---@param name? string The name is case-sensitive. A ledger entry for a sale has none.
---@return PaymentMethod
function M.of(name) return M.SPECIAL[name] or M.ORDINARY end

return M
