---@type table<string, StoredData>
return {
    audit_count = { key = "\1audit", personal = false, restore = "restored", retire = "stays" },
    audit = { prefix = "\1audit:", personal = { "user" }, erase = "never", restore = "restored", retire = "stays",
        expires = "after 50,000 newer entries of its kind" },
    api_key = { prefix = "\1key:", personal = { "name", "created_by" }, erase = "own", restore = "restored",
        retire = "stays" },
    person = { prefix = "\1person:", personal = { "name", "email", "created_by" }, erase = "own",
        restore = "restored", retire = "stays", sealed = "own" },
    login = { prefix = "\1login:", personal = { "name" }, erase = "never", restore = "restored", retire = "stays",
        expires = "when the login ends" },
    logins_of = { prefix = "\1logins:", personal = { "key" }, erase = "never", restore = "restored", retire = "stays",
        expires = "with its login" },
}
