---@type table<string, StoredData>
return {
    retention = { key = "\1retention", personal = false, restore = "restored", retire = "stays" },
}
