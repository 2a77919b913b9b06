-- A pretend payment provider for demos and trials. It gives tickets away, so it works only on nodes whose profile has
--   plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }
local crypto = require "usher.crypto"
local html = require "usher.html"
local money = require "usher.money"

local CHECKOUT_PAGE = html.template [[<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark"><title>Test payment</title>
<style>
  body { font: 1.1rem/1.5 system-ui, sans-serif; max-width: 26rem; margin: 3rem auto; padding: 0 1rem }
  .notice { padding: .75rem 1rem; border-radius: .5rem; background: #ffe08a; color: #3d2e00 }
  button { display: block; width: 100%; margin: .75rem 0; padding: .75rem; font: inherit }
</style>
<main><h1>Test payment</h1>
<p class="notice">This is a test. No money is charged.</p>
<form method="post">
  <button name="outcome" value="paid">Pay {{amount}}</button>
  <button name="outcome" value="failed">Pretend that the card was declined</button>
  <button name="outcome" value="open">Go back without paying</button>
</form></main></html>]]

local function is_allowed(ctx) return crypto.equal(ctx.secrets.allow, "free tickets") end

--- Starts a pretend payment, and returns the URL of this plugin's own checkout page.
local function start(ctx, attempt, checkout)
    if not is_allowed(ctx) then return nil, "test payments are not allowed here" end
    return { reference = attempt.payment, url = (checkout.return_url:gsub("/return/(%w+)$", "/checkout/%1")) }
end

--- Returns the status of a pretend payment: the outcome that the buyer chose, or else open or expired.
local function fetch(ctx, attempt)
    local outcome = is_allowed(ctx) and attempt.data.outcome or attempt.expires_at <= now() and "expired" or "open"
    return { status = outcome, amount = attempt.amount, currency = attempt.currency }
end

--- Shows the checkout page, or stores the outcome that the buyer chose on it.
local function checkout_page(ctx, req)
    local attempt = is_allowed(ctx) and usher.payment { req.params.payment, provider = ctx.name }
    if not attempt then return { status = 404, body = "There is no such payment." } end
    if attempt.status == "open" and req.method ~= "POST" then
        return { html = CHECKOUT_PAGE { amount = money.format(attempt.amount, attempt.currency) } }
    end
    if attempt.status == "open" and (req.form.outcome == "paid" or req.form.outcome == "failed") then
        assert(usher.set_payment { attempt.payment, data = { outcome = req.form.outcome } })
    end
    return { redirect = ("%s/x/%s/return/%s"):format(req.site, ctx.name, attempt.payment) }
end

return plugin(require("usher.payments").definition {
    name = "test-pay", version = "1.0", summary = "Pretends to take payments, for demos",
    label = "Test payment (no money)",
    secrets = { "allow" },
    start = start, fetch = fetch,
    refund = function(_, wanted) return { reference = wanted.key, amount = wanted.amount, status = "made" } end,
    refunds = function() return {} end,
    routes = {
        { "GET", "/checkout/:payment", access = "public", run = checkout_page },
        { "POST", "/checkout/:payment", access = "public", run = checkout_page },
    },
})
