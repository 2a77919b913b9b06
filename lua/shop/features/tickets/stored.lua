---@type table<string, StoredData>
return {
    door = { prefix = "\1door:", personal = false, restore = "restored", retire = "stays",
        expires = "30 days after its event" },
    door_end = { prefix = "\1door-end:", personal = false, restore = "restored", retire = "stays",
        expires = "at its time" },
    new_day = { prefix = "\1new-day:", personal = false, restore = "restored", retire = "stays",
        expires = "when its check-ins are undone" },
    old_code = { prefix = "\1old-code:", personal = false, restore = "always", retire = "own" },
    old_form = { prefix = "\1old-form:", personal = false, restore = "always", retire = "own" },
    old_seats = { prefix = "\1old-seats:", personal = false, restore = "order", retire = "order", order = "^(%w+)$",
        swept = true, expires = "with its order" },
    old_seats_batch = { prefix = "\1old-seats-batch:", personal = false, restore = "restored", retire = "stays",
        expires = "before the buyers are told of the new hall" },
    old_ticket = { prefix = "\1old-ticket:", personal = false, restore = "always", retire = "own" },
    reentry = { key = "\1reentry", personal = false, restore = "restored", retire = "stays" },
}
