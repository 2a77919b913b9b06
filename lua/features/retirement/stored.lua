---@type table<string, StoredData>
return {
    retirement = { prefix = "\1retirement:", personal = false, restore = "restored", retire = "stays", export = "own" },
    -- It encrypts the off-site copies. It is in every backup, so they outlast a change of the recovery key.
    copy_key = { key = "\1retirement-key", personal = false, restore = "restored", retire = "stays" },
    state = { key = "\1retired", personal = false, restore = "restored", retire = "stays" },
    month = { prefix = "\1retired-month:", personal = false, restore = "restored", retire = "stays" },
    sums = { prefix = "\1retired-sums:", personal = false, restore = "restored", retire = "stays" },
    event = { prefix = "\1retired-event:", personal = false, restore = "restored", retire = "stays" },
}
