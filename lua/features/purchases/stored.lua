---@type table<string, StoredData>
return {
    party = { prefix = "\1party:", personal = false, restore = "order", retire = "order", order = "^(%w+)$",
        swept = true, expires = "with its order" },
}
