-- Specs: online_payments
local process = require "spec.support.process"

run "plugin install test-pay --yes"
local order = guest_hold()
local attempt = check_post("/x/test-pay/pay", { orders = { order }, amount = 2500 }, { status = "open" })
c.web:get(1, "/x/test-pay/checkout/" .. attempt.payment, "-d", "outcome=paid")
c.web:get(1, "/x/test-pay/return/" .. attempt.payment)
process.wait_for("the order is paid", 30, function() return run("order " .. order).paid == 2500 end)
