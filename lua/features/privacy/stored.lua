---@type table<string, StoredData>
return {
    steps = { key = "\1erase-steps", personal = false, restore = "restored", retire = "stays" },
    pending = { prefix = "\1erasing/", personal = false, restore = "always", retire = "stays" },
    retention = { key = "\1retention", personal = false, restore = "restored", retire = "stays" },
}
