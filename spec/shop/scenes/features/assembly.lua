-- Specs: policies
-- It gives every policy the rule and the charge for codes.
run "set-code ASSEMBLY voucher --amount 1000"
check("hold $event ann A1 --code ASSEMBLY", { price = 1500 })
