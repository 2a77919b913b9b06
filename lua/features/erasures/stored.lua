---@type table<string, StoredData>
return {
    erased = { prefix = "\1erased/", personal = false, restore = "own", retire = "stays" },
    purge = { key = "\1purge", personal = false, restore = "restored", retire = "stays" },
    purge_time = { key = "\1purge-time", personal = false, restore = "restored", retire = "stays" },
    purge_due = { key = "\1purge-due", personal = false, restore = "restored", retire = "stays" },
}
