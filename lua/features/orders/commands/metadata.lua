--- The command `set-order`, which changes an existing order's metadata. It is needed because a shop often learns
--- details such as the buyer's name only after the seats are held.
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"

return {
    command {
        name = "set-order", group = "orders", kind = "transaction", access = "client",
        since = "0.2.0", response = "Order",
        summary = "Change the metadata of an order",
        example = [[set-order 7H2K --metadata '{"name":"Ann"}']],
        description = [[Replaces or updates the JSON object that is stored with a held or booked order. A client can use
            this command to add the customer's name after the seats are held.]],
        args = { { "order", "order", help = "the order's ID" } },
        options = {
            { "metadata", "json", personal = true, means = "object",
                help = "a JSON object that replaces the metadata" },
            { "merge", "json", personal = true, means = "object",
                help = "change only these fields of the metadata; null removes a field" },
            helpers.OVERRIDE,
        },
        guest = { route = "contact", args = { "order" }, order = "order", held = true, contact = "metadata" },
        errors = {
            BADARG = "Neither or both of `--metadata` and `--merge` are given, or the value is not an object.",
            NOTFOUND = "The order does not exist.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order was released or cancelled.",
        },
        run = overrides.wrap(function(tx, req)
            local metadata = helpers.metadata_of(req.order, req)
            if not metadata then
                deny { code = "BADARG", message = "nothing to set", hint = "give --metadata or --merge" }
            end
            helpers.need_live(req.order)
            return tx:amend(req.order, { metadata = helpers.object_text(metadata, "metadata") })
        end),
    },
}
