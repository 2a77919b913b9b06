--- The response type of `feed`.
local declare = require "node.api.declare"

declare.section("Orders", 2)

declare.object("Feed", "One page of the changes since a cursor. An ID is in at most one of its lists.", {
    { "orders", "Order[]", "The orders that are new or have changed, as they are now, oldest first." },
    { "events", "Event[]", "The events that are new or have changed, as they are now. A change of `counts` is one." },
    { "removed", "FeedRemoval[]", "The orders and events that are gone. The copy may never have had some of them." },
    { "cursor", "string", "What to pass to the next call, at most 200 ASCII characters. Its form may change." },
    { "more", "boolean", "True if the next page is ready. If it is false, the copy equals the cluster." },
    { "reset", "boolean", "True if the cursor was not valid. Empty the copy, and then store this page." },
    declare.INDEX,
})

declare.object("FeedRemoval", "An order or an event that the cluster no longer has.", {
    { "order?", "string", "The ID of an order that was dropped, is older than `keep_ended`, or was retired." },
    { "event?", "string", "The ID of an event that was removed or retired." },
})
