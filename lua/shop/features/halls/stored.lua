---@type table<string, StoredData>
return {
    hall = { prefix = "\1hall:", personal = false, restore = "restored", retire = "stays", expires = "with its chart" },
    change = { prefix = "\1hall-change:", personal = false, restore = "restored", retire = "stays",
        expires = "when its orders have been told" },
    renaming = { prefix = "\1hall-renaming:", personal = false, restore = "restored", retire = "stays",
        expires = "when all dates show the name" },
}
