---@type table<string, StoredData>
return {
    revision = { key = "\1settings", personal = false, restore = "restored", retire = "stays" },
    setting = { prefix = "\1setting:", personal = false, restore = "restored", retire = "stays", sealed = "own" },
}
