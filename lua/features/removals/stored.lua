---@type table<string, StoredData>
return {
    removed = { prefix = "\1removed/", personal = false, restore = "restored", retire = "stays",
        expires = "when the event can no longer be restored" },
    sweep = { key = "\1removed-sweep", personal = false, restore = "restored", retire = "stays",
        expires = "at the end of a round" },
    calling_off = { prefix = "\1calling-off/", personal = false, restore = "restored", retire = "stays",
        expires = "with the last step of the cancellation or the undo" },
    call_off_due = { prefix = "\1call-off-due:", personal = false, restore = "restored", retire = "stays",
        expires = "with the last `calling_off`" },
    attributes = { prefix = "\1removed-attributes/", personal = false, restore = "restored", retire = "stays",
        expires = "with `removed`" },
    aside = { prefix = "\1removed-key/", personal = { "any" }, erase = "search", restore = "restored", retire = "stays",
        expires = "with `removed`" },
    part = { prefix = "\1removed-part/", personal = false, restore = "own", retire = "stays",
        expires = "with `removed`" },
}
