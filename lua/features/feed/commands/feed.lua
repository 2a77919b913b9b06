--- The command `feed`. src/store/feed.h decides what a page has.
local helpers = require "engine.order_helpers"

return command {
    name = "feed", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
    since = "0.9.0", response = "Feed",
    summary = "List the orders and events that have changed since a cursor",
    example = "feed --limit 100",
    description = [[Lets a program keep an exact copy. The response has the current form of each order and event that
        has changed since the cursor, and the IDs of those that are gone. Without a cursor, it lists everything.

        Store the response's `cursor` together with the changes, and pass it to the next call. Call again at once while
        `more` is true. If `reset` is true, empty the copy before you store the response. That happens after a restore
        or anything else that has taken changes back, and to a cursor that is older than `keep_ended`.]],
    args = { { "cursor", "string", optional = true, means = "cursor", help = "the `cursor` of the last response" } },
    options = { { "limit", "int", help = "the maximum number of changes, from 1 to 1000" } },
    errors = { BADARG = "The cursor is not from this command, `--limit` is out of range, or a transaction is open.",
        NOTREADY = "With `--local`, the node has not reached the cursor yet." },
    run = function(tx, req)
        local cursor = req.cursor
        if cursor == "" then cursor = nil end
        return tx:feed(cursor, helpers.page_size(req))
    end,
}
