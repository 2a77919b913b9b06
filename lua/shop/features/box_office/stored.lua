---@type table<string, StoredData>
return {
    broken_seats = { prefix = "\1broken-seats:", personal = false, restore = "restored", retire = "stays",
        expires = "with its production" },
    listed_guest = { prefix = "\1listed-guest:", personal = { "mark" }, erase = "never", restore = "order",
        order = "\1(%w+)$", retire = "event", aside = "%s\1" },
    till = { prefix = "\1till/", personal = { "user" }, erase = "never", restore = "always", retire = "stays" },
}
