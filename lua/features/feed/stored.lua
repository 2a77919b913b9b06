---@type table<string, StoredData>
return {
    removals = { prefix = "\1gone:", personal = false, restore = "restored", retire = "stays",
        expires = "after `keep_ended`" },
}
