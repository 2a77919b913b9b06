---@type table<string, StoredData>
return {
    house = { prefix = "\1house/", personal = false, restore = "restored", retire = "stays",
        expires = "when its seats are released" },
    house_run = { prefix = "\1house-run/", personal = false, restore = "restored", retire = "stays" },
}
