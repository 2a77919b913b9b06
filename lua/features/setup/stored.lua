---@type table<string, StoredData>
return {
    resealed = { key = "\1resealed", personal = false, restore = "restored", retire = "stays" },
}
