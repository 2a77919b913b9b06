---@type table<string, StoredData>
return {
    observed = { prefix = "\1observed:", personal = false, restore = "restored", retire = "stays" },
    sample = { prefix = "\1observed-sample:", personal = { "message" }, erase = "search", restore = "restored",
        retire = "stays", expires = "when ten newer ones of its rule exist" },
}
