--- The response types for imports from another system.
local declare = require "node.api.declare"
local object = declare.object

declare.section "Imports"

object("ImportedBooking", "The outcome of `import-booking`.", {
    { "order?", "string", "The order's ID. It is missing if there is no such order, or no longer." },
    { "status?", "string", "The order's present status." },
    { "already", "boolean", "Whether the booking was imported before." },
    declare.INDEX,
})

object("ImportStep", "The result of one step of an import. A repeated request has no fields.", {
    { "results?", "table<string, any>[]", "The `code` and `message` of each entry that the step has tried to write." },
    { "records?", "table<string, any>[]", "A page of the entries that were imported before." },
    { "after?", "string", "The position of the next page." },
    declare.INDEX,
})

object("ImportedOrders", "The orders that have an old number.", {
    { "ids", "string[]", "Their IDs." },
    declare.INDEX,
})

object("UndoneImport", "The result of `undo-import`.", {
    { "removed", "integer", "How many entries were removed, or would be without `--write`." },
    { "kept", "integer", "How many stay, because they have been used or changed in Usher." },
    { "reasons", "string[]", "Why they stay, for the first 20 of them." },
    declare.MESSAGE,
})
