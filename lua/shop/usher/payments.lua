--- The module `usher.payments` turns a description of a payment provider into a plugin. The module implements the
--- shop's routes, the webhook, polling, refunds and reconciliation, so your code only has to call the provider's API.
--- [Add a payment provider](../sell/plugins.md#add-a-payment-provider) is the guide.
---
---     return plugin(require("usher.payments").definition {
---         name = "acme", label = "Card", start = function(ctx, attempt, checkout) ... end, fetch = ...
---     })
local account = require "features.online_payments.provider.account"
local budget = require "features.online_payments.provider.budget"
local checkout = require "features.online_payments.provider.checkout"
local deny = require("engine.policy").deny
local mode = require "features.online_payments.provider.mode"
local pacing = require "features.online_payments.provider.pacing"
local parse_duration = require("engine.policy").duration
local reconcile = require "features.online_payments.provider.reconcile"
local refunds = require "features.online_payments.provider.refunds"
local returns = require "features.online_payments.provider.returns"
local sync = require "features.online_payments.provider.sync"

local M = {}

--- A payment provider. Its functions run in the plugin's script VM, and receive the plugin's `ctx`. A function that
--- cannot reach the provider must raise an error. Usher then retries, and never assumes an outcome.
---@class PaymentProvider: Closed
---@field name string The plugin's name, which is also the payment method in the ledger.
---@field label string The default name of the payment method in the shop.
---@field version? string The plugin's version.
---@field usher? string The oldest version of Usher that may run the provider, such as `"0.9"`.
---@field summary? string The plugin's summary.
---@field settings? table Further settings of the plugin.
---@field secrets? string[] The plugin's secrets. If the first is a test key according to
--- `crypto.is_test_key`, the provider is in test mode.
---@field test? boolean Whether the provider is always in test mode.
---@field http? boolean Whether the plugin sends requests.
---@field checkouts_per_second? integer The provider's [rate limit](../sell/payments.md#rate-limits), as the default of
--- the setting with this name.
---@field routes? Route[] Further routes.
---@field commands? table[] Further commands.
---@field ttl? fun(ctx: PluginContext): string Returns how long the buyer has to pay. The default is `"30m"`.
---@field slow? boolean Whether every payment may take the whole `ttl`, which must then depend only on `ctx.settings`.
--- Buyers can choose the provider only if that time ends before the event starts.
---@field slow_for? string How long the provider's slow methods may take, if it has both kinds. The plugin gets the
--- setting `slow_methods`, and `start` must obey `allow_slow`.
---@field start fun(ctx: PluginContext, attempt: ProviderAttempt, checkout: CheckoutDetails): StartedCheckout Creates
--- the checkout.
---@field fetch fun(ctx: PluginContext, attempt: ProviderAttempt): ProviderStatus Returns the current state of an
--- attempt.
---@field ping? fun(ctx: PluginContext) Sends any harmless request. After an outage begins, `doctor` warns until this
--- succeeds.
---@field cancel? fun(ctx: PluginContext, attempt: ProviderAttempt) Closes the checkout, if the provider allows that,
--- and releases an authorization.
---@field capture? fun(ctx: PluginContext, attempt: ProviderAttempt): ProviderStatus? Collects an `authorized` payment.
--- Usher calls it only if the buyer has not cancelled and the tickets can be booked. It may be called more than once.
---@field webhook? fun(ctx: PluginContext, req: RouteRequest): string|false|nil Returns the reference of the checkout or
--- payment that a webhook is about. It returns false if the request is not authentic, and nil if the notification can
--- be ignored.
---@field refund? fun(ctx: PluginContext, refund: RefundRequest): ProviderReturn?, string? Starts a refund, or returns
--- nil and the reason if it can never be made. It returns `{ status = "pending" }` if the provider accepts the refund
--- only later. Without this function, staff must pay each refund themselves and record it.
---@field refunds? fun(ctx: PluginContext, reference: string): ProviderReturn[] Lists a payment's refunds. `refund`
--- requires it.
---@field chargebacks? fun(ctx: PluginContext, reference: string): ProviderReturn[] Lists a payment's chargebacks.
---@field each_payment? fun(ctx: PluginContext, from: integer, visit: fun(payment: ProviderPayment)) Calls `visit` for
--- each successful payment of this venue that was created at or after the time `from`. Without this function, the
--- `reconcile` command cannot check this provider, and only webhooks tell Usher of chargebacks.

--- A [payment attempt](responses.md#paymentattempt), as a provider's functions receive it.
---@alias ProviderAttempt usher.PaymentAttempt

--- What a provider needs to create a checkout.
---@class CheckoutDetails
---@field description string The text for the buyer's statement.
---@field email string The buyer's e-mail address.
---@field language? string The buyer's language, such as `de`.
---@field return_url string Where the provider sends the buyer afterward, whatever the outcome.
---@field webhook_url string Where the provider reports changes.
---@field starts_at? integer When the earliest event of the orders starts.
---@field allow_slow boolean Whether the venue allows slow methods, and `slow_for` is left until `starts_at`.

--- The checkout that a payment provider's `start` function returns. To reject the payment, `start` returns nil, a
--- message for the buyer, and optionally the provider's reason for `doctor`.
---@class StartedCheckout
---@field reference string The provider's ID of the checkout.
---@field url? string The page on which the buyer pays.
---@field instructions? table What the shop shows if there is no such page, such as a bank account.
---@field expires_at? integer When the checkout ends, if the provider decides that.
---@field test? boolean Whether the checkout is in test mode, if the provider says so.

--- The state of a payment attempt at the provider.
---@class ProviderStatus
---@field status "open"|"authorized"|"paid"|"failed"|"expired"|"missing" It must stay `open` as long as the money can
--- still arrive. `authorized` needs `capture`. `missing` means that the provider does not know the checkout.
---@field amount? integer For `paid`, the amount received, in the minor units of ISO 4217.
---@field currency? string For `paid`, the currency received.
---@field reference? string For `paid`, the provider's ID of the payment, if it differs from that of the checkout.
---@field has_returns? boolean For `paid`, whether the payment already has refunds or chargebacks.
---@field has_chargebacks? boolean For `paid`, whether it has chargebacks. If not, `chargebacks` may fail.
---@field expires_at? integer For `open`, when the checkout ends.
---@field processing? boolean For `open`, whether the buyer has paid and the money is on its way. The seats stay held.

--- A refund that Usher asks the payment provider to make.
---@class RefundRequest
---@field reference string The provider's ID of the payment.
---@field amount integer The amount in minor units.
---@field currency string The ISO 4217 code.
---@field key string Store this with the refund, and return it from `refunds`. It prevents a second refund.
---@field idempotency_key string The value for the provider's idempotency header.

--- A refund or a chargeback at the provider.
---@class ProviderReturn
---@field reference string The provider's ID of it.
---@field amount integer The amount in minor units.
---@field status "pending"|"made"|"failed" `failed` also means that a refund bounced or a chargeback was reversed.
---@field key? string The `key` of the request, if Usher started this refund.
---@field disputed? boolean Whether a refund has failed because the buyer disputes the payment.
---@field cancelled? boolean Whether a refund has failed because staff have cancelled it. Later refunds are then still
--- sent.
---@field waits_for? string What the venue must provide before a pending refund is made. `doctor` reports it.

--- A successful payment at the provider.
---@class ProviderPayment
---@field reference string The provider's ID of the payment.
---@field attempt string The ID of the payment attempt, which `start` stored with the payment.
---@field amount integer The amount in minor units.
---@field currency string The ISO 4217 code.
---@field has_returns boolean Whether it has refunds or chargebacks.
---@field description? string Its text. `reconcile` shows it if the order is lost.
---@field email? string The buyer's e-mail address, to which `reconcile --refund` then writes.

local COMMANDS = { "confirm", "event", "expire-payment", "ledger", "order", "payment", "payments", "set-payment",
    "settle", "start-payment" }

--- Concatenates its arguments into one new list. Each argument is a list, or false for an empty list.
local function concatenated(...)
    local all = {}
    for _, list in ipairs { ... } do table.move(list or {}, 1, #(list or {}), #all + 1, all) end
    return all
end

--- Makes `priority` default to true for each route. An overloaded node serves priority routes to everyone, but other
--- routes only to staff and to buyers with a known cookie. The payment provider's webhook requests have no such cookie.
--- Neither does a buyer who returns from the checkout in another browser.
local function with_priority(routes)
    for _, route in ipairs(routes) do
        if type(route) == "table" and route.priority == nil then route.priority = true end
    end
    return routes
end

--- Rejects a guest's booking that has not been paid, unless the venue or a plugin allows paying later.
local function reject_unpaid_guest(tx, order)
    if order.balance > 0 and tx.user.guest and not tx.plugin.settings.pay_at_door and not tx:may_pay_later(order) then
        deny { code = "DENIED", message = "these tickets must be paid online", reason = "amount_changed",
            values = { due = order.balance, given = 0 } }
    end
end

--- Returns the payment method as the shop offers it.
local function describe_method(provider, tx)
    local settings = tx.plugin.settings
    return { label = settings.label, at_door = settings.pay_at_door, test = mode.is_published_test(provider, tx) or nil,
        lead_ms = provider.slow and provider.ttl { settings = settings } or nil }
end

--- Sends a request like `assert(http(request))`, but waits for some seconds while the node has too many open requests
--- or the status is 429. In `start`, it returns that status at once, and the buyer gets a new turn.
---@param ctx PluginContext The plugin's `ctx`.
---@param http function The plugin's `http`.
---@param request table The request.
---@return table response The last response.
function M.send(ctx, http, request) return pacing.send(ctx, http, request) end

-- An installed plugin fails to load if it differs from its stored manifest. So a provider may get a further need, hook,
-- route, timer or command only if it asks for that with a new field.

local function milliseconds(what, duration)
    if duration == nil then return nil end
    return type(duration) == "string" and parse_duration(duration)
        or error(('%s must be a duration such as "30m", not "%s"'):format(what, duration))
end

--- Returns a view of a provider with its durations in milliseconds, as the other modules read them.
local function in_milliseconds(provider)
    local ttl = provider.ttl
    return setmetatable({ slow_for_ms = milliseconds("slow_for", provider.slow_for),
        ttl = ttl and function(ctx) return milliseconds("the result of ttl", ttl(ctx)) end }, { __index = provider })
end

--- Builds the definition of a plugin for a payment provider. Pass the result to `plugin()`.
---@param provider PaymentProvider The provider.
---@return table definition The plugin's definition.
function M.definition(provider)
    -- `start` and `fetch` are always required. A provider that can start refunds must also be able to list them.
    local required = concatenated({ "start", "fetch", provider.refund and "refunds" }, provider.slow and { "ttl" })
    for _, name in ipairs(required) do
        if type(provider[name]) ~= "function" then error(("the provider needs a function `%s`"):format(name), 2) end
    end
    provider = in_milliseconds(provider)
    local settings = {
        label = { "string", default = provider.label, help = "the name of this payment method in the shop" },
        pay_at_door = { "bool", default = false, help = "whether guests may also book without paying" },
        poll = { "duration", default = "1m", help = "how often to ask the provider about an open payment or refund" },
        checkouts_per_second = provider.http and { "int", default = provider.checkouts_per_second or 0,
            help = "the most checkouts a second; 0 for as many as the provider allows" } or nil,
        slow_methods = provider.slow_for_ms and { "bool", default = false,
            help = "whether buyers may use methods that take days, if the event is far enough away" },
    }
    for name, setting in pairs(provider.settings or {}) do settings[name] = setting end
    local poll = reconcile.with_watch(provider, sync.job(provider))
    local needed_commands = {} -- The built-in commands that the plugin calls.
    for i, name in ipairs(COMMANDS) do needed_commands[i] = "usher:" .. name end
    return {
        name = provider.name, version = provider.version, usher = provider.usher, summary = provider.summary,
        settings = settings, secrets = provider.secrets,
        needs = { commands = needed_commands, tx = { "pay", "refund" }, http = provider.http },
        shop = { payment = function(tx) return describe_method(provider, tx) end },
        hooks = { booked = reject_unpaid_guest, refund = provider.refund and refunds.hook(provider) },
        jobs = { poll = budget.patient(poll), ["usher.check-secrets"] = provider.secrets and account.check(provider),
            refund = provider.refund and budget.patient(refunds.job(provider)),
            outage = provider.ping and function(ctx) provider.ping(ctx) end },
        timers = { poll = sync.timer(provider) },
        -- `concatenated` stops at the first nil argument, so a missing list is passed as false.
        routes = with_priority(concatenated(checkout.routes(provider), provider.routes or false)),
        commands = concatenated({ returns.command(provider), provider.each_payment and reconcile.command(provider) },
            provider.commands or false),
    }
end

return M
