--- Lets plugins grant a later payment and read the venue's bank account, and keeps their records of a hold that may
--- still be paid.
local function bank_account()
    local transfer = require("features.plugins.tx").active.transfer
    local settings = transfer and transfer.record.settings or {}
    if type(settings.iban) ~= "string" then return nil end
    return { holder = settings.holder, iban = settings.iban, bic = settings.bic }
end

---@param caller MethodCaller
local function methods_of(caller)
    local tx = caller.tx
    local function may_pay_later(_, order)
        order = type(order) == "userdata" and tx:order(order.id) or error("tx:may_pay_later expects an order", 2)
        return require("engine.plugin_grants").first("pay_later", tx, order) and true or false
    end
    return { may_pay_later = may_pay_later, bank_account = bank_account }
end

local function reject_unpaid_guest(tx, order)
    if order.balance <= 0 or not tx.user.guest then return end
    if require("engine.plugin_grants").first("pay_later", tx, order) then return end
    require("engine.policy").deny { code = "DENIED", rule = "online_payment",
        message = "these tickets must be paid online, which is not possible at the moment" }
end

--- An enabled provider rejects unpaid bookings itself. Disabling the last one must not allow them.
local function replace_disabled(disabled, add_hook)
    if next(require("engine.active_plugins").providers) then return end
    for _, entry in pairs(disabled) do
        if require "features.online_payments.requires_payment"(entry.record) then
            return add_hook("booked", reject_unpaid_guest)
        end
    end
end

---@type PluginExtension
return {
    replace_disabled = replace_disabled,
    methods = methods_of,
    grants = { pay_later = function(f) return f end },
    can_be_booked = function(tx, order)
        return require("features.online_payments.attempts").list(tx, { order = order.id })[1] ~= nil
    end,
}
