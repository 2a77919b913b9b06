---@type table<string, StoredData>
return {
    levels = { prefix = "\1chart-levels:", personal = false, restore = "restored", retire = "stays" },
}
