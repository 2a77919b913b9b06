---@type table<string, StoredData>
return {
    origin = { prefix = "\1policy-origin/", personal = false, restore = "restored", retire = "stays" },
}
