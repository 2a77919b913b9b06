---@type table<string, StoredData>
return {
    certificate = { key = "\1certificate", personal = false, restore = "restored", retire = "stays", sealed = "own" },
    plain_page = { prefix = "\1plain-page:", personal = false, restore = "restored", retire = "stays" },
}
