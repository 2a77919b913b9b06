--- The command `undo-import`.
local node = ...

local function undo(ctx, req)
    local link = node.require "features.imports.node.link"(ctx, req.kind)
    if not link.command[2] and not usher.call("usher:help", { link.command[1] }) then
        return nil, ("imports of the kind '%s' cannot be undone"):format(req.kind), "NOTFOUND",
            "the kinds are bookings, gift-cards, and those of plugins such as members and subscribers"
    end
    return node.require("features.imports.runs").undo(link, req.only, not req.write, req.language)
end

return {
    command {
        name = "undo-import", kind = "node", group = "orders", access = "operator", staff_role = "manager",
        since = "0.5.0", response = "UndoneImport",
        summary = "Take back the bookings, gift cards, members or subscribers that were imported",
        example = "undo-import bookings",
        description = [[Removes what `import` has added, without a refund, a mail or a trace in the reports. What has
            been scanned, spent or changed in Usher stays. Without `--write`, the command only counts.]],
        args = { { "kind", "string", means = "import_kind", help = "the kind of list, as for `import`" } },
        options = { { "only", "string", selects = true, means = "event", meta = "ID",
            help = "only the entries of this event or series" },
            { "write", "bool", help = "remove the entries" },
            { "language", "string", means = "language", meta = "CODE",
                help = "the language of the reasons, such as de" } },
        errors = { NOTFOUND = "There is no such kind." },
        run = undo,
    },
}
