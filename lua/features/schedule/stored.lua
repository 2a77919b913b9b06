---@type table<string, StoredData>
return {
    removal_due = { prefix = "\1removal-due:", personal = false, restore = "restored", retire = "stays",
        expires = "when the event has been removed" },
}
