---@type table<string, StoredData>
return {
    item = { prefix = "\1item:", personal = false, restore = "restored", retire = "stays" },
    package = { prefix = "\1package:", personal = false, restore = "restored", retire = "stays" },
    sold_cards = { prefix = "\1sold-cards:", personal = false, restore = "own", retire = "order", order = "^(%w+)$",
        swept = true, expires = "with its order", aliased_by = "codes" },
    at_event = { prefix = "\1item-event:", personal = false, restore = "order", retire = "event",
        order = "^[^\1]+\1(%w+)$" },
}
