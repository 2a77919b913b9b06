-- Specs: erasures
local order = run "sell $event yan A1 --method cash --name Yan --email yan@example.org".order
check("forget-email --email yan@example.org", { orders = 1 })
assert.is_nil(run("order " .. order).contact)
