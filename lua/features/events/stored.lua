---@type table<string, StoredData>
return {
    house = { prefix = "\1house/", personal = false, restore = "restored", retire = "stays",
        expires = "when its seats are released" },
    house_due = { prefix = "\1house-due:", personal = false, restore = "restored", retire = "stays",
        expires = "at its time" },
    house_sweep = { key = "\1house-sweep", personal = false, restore = "restored", retire = "stays",
        expires = "at the end of a round" },
    house_run = { prefix = "\1house-run/", personal = false, restore = "restored", retire = "stays" },
}
