-- Specs: price_lists
run [[set-price-list kept {"currency":"EUR","prices":{"default":"12.50"}}]]
check("price-list kept", { price_list = "kept" })
