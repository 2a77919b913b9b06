--- Notices that a provider does not know a checkout which it has created, usually because the key is now that of
--- another account. The buyer can still pay there, so the attempt gets a mark for `doctor`.
local mode = require "features.online_payments.provider.mode"

local M = {}

--- Marks an attempt, or removes its mark.
---@param attempt table A response of `payment`.
---@param is_missing boolean Whether the provider has just said that it does not know the checkout.
function M.mark(ctx, attempt, is_missing)
    if is_missing == ((attempt.data or {}).missing_at_provider == true) then return end
    assert(ctx.usher.set_payment { attempt.payment, data = { missing_at_provider = is_missing } })
    if not is_missing then return end
    ctx.log.warn(("the provider does not know payment %s; does the key belong to another account?")
        :format(attempt.payment))
end

--- Adds a job that asks again about each marked attempt, because the former key may be back.
function M.ask_again(ctx)
    for attempt in ctx.usher.each("payments", { missing = true }) do
        local id = attempt.payment
        if attempt.provider == ctx.name then
            ctx:enqueue("poll", { payment = id, notified = true }, { key = "missing " .. id })
        end
    end
end

--- Returns the handler that `settings-set` calls after a change of the plugin's secrets. It fails with a warning if the
--- key cannot see the checkouts that are in progress.
---@param provider PaymentProvider
---@return fun(ctx: PluginContext)
function M.check(provider)
    return function(ctx)
        local open = {}
        for attempt in ctx.usher.each("payments", { open = ctx.name }) do
            open[#open + 1] = attempt.reference and not mode.is_left_over(provider, ctx, attempt) and attempt or nil
        end
        -- The oldest and the newest may belong to different accounts.
        for _, attempt in ipairs { open[1], open[2] and open[#open] } do
            local has_responded, state = pcall(provider.fetch, ctx, attempt)
            local is_missing = has_responded and state and state.status == "missing"
            if is_missing then M.mark(ctx, attempt, true) end
            local cause = is_missing and "the key belongs to another account"
                or not has_responded and "the provider has not accepted the key: " .. tostring(state)
            if cause then
                error(("buyers who pay for the checkouts in progress (%d) get no tickets; enter the former key again, "
                    .. "and change it when `payments --open %s` is empty (%s)"):format(#open, ctx.name, cause), 0)
            end
        end
    end
end

return M
