-- Specs: console scripts
check("complete 'close-ev'", { items = { { text = "close-event" } } })
