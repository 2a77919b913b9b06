---@type table<string, StoredData>
return {
    generation = { key = "\1plugins", personal = false, restore = "restored", retire = "stays" },
    plugin = { prefix = "\1plugin/", personal = { "author" }, erase = "never", restore = "restored", retire = "stays" },
    revision = { prefix = "\1plugin-revision/", personal = { "author" }, erase = "never", restore = "restored",
        retire = "stays" },
    files = { prefix = "\1plugin-files/", personal = false, restore = "restored", retire = "stays" },
    data = { prefix = "\1plugin-data/", personal = { "any" }, erase = "search", restore = "own", retire = "own",
        export = "own", expires = "as the plugin declares" },
    replaced = { prefix = "\1plugin-replaced/", personal = { "any" }, erase = "search", restore = "restored",
        retire = "stays", expires = "7 days after the migration's installation" },
    usage = { prefix = "\1plugin-usage/", personal = false, restore = "restored", retire = "stays" },
    quota = { prefix = "\1plugin-quota/", personal = false, restore = "restored", retire = "stays" },
    kept = { prefix = "\1kept/", personal = false, restore = "order", retire = "stays", order = "^%d+ (%w+)$",
        expires = "with its hold" },
    purged_at = { prefix = "\1plugin-purged/", personal = false, restore = "restored", retire = "stays" },
    -- src/cluster/recovery/first_snapshot.c writes this key.
    restored_at = { key = "\1restored-at", personal = false, restore = "restored", retire = "stays" },
}
