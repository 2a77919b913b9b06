-- Specs: plugins codes
install [[return plugin { name = "giver", needs = { tx = { "set_code" } }, commands = { command {
    name = "give-code", summary = "Give a code",
    run = function(tx) tx:set_code("GIVEN", { kind = "voucher", amount = 500 }) return {} end } } }]]
run "give-code"
check("hold $event ann A1 --code GIVEN", { price = 2000 })
run "plugin disable giver"
