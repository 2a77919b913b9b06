-- Specs: codes
run "set-code ONCE voucher --amount 1000 --uses 1"
check("book $event ann A1 --code ONCE", { price = 1500 })
refused("book $event bob A2 --code ONCE", "already been used")
