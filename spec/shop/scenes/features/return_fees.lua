-- Specs: prices
run "set-event $event --rules saver"
check("cancel " .. book(), { refund_owed = 3800, settlement = { fees = { { amount = 1200 } } } })
