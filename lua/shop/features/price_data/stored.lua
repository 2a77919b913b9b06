---@type table<string, StoredData>
return {
    price_list = { prefix = "\1price-list:", personal = false, restore = "restored", retire = "stays" },
    date_prices = { prefix = "\1date-prices:", personal = false, restore = "restored", retire = "own",
        expires = "with its production" },
    former_prices = { prefix = "\1former-prices:", personal = false, restore = "restored", retire = "own",
        expires = "after 50 further changes" },
}
