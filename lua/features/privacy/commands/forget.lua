--- The command `forget`, which anonymizes a customer.
local audit = require "features.access.audit"
local erasures = require "features.erasures.erasures"
local pending_erasures = require "features.privacy.pending_erasures"
local stored_data = require "engine.stored_data"

--- Implements `forget`, which replaces a customer's ID with a random one and removes the customer from waiting lists
--- and queues.
local function forget(tx, req)
    -- Reject --email here. A running node redirects `forget --email` to the command `forget-email` before this point.
    if not req.customer or req.email then
        deny { code = "BADARG", hint = "forget CUSTOMER, or forget --email ADDRESS",
            message = req.email and "--email needs a running node" or "forget needs customer or --email" }
    end
    local replacement = erasures.anonymous_id(tx)
    local addresses = pending_erasures.addresses_of(tx, req.customer)
    local was_waiting = stored_data.forget(tx, req.customer)
    -- Call the policy's hook `forget`, which anonymizes the customer in the policy's own data.
    local had_policy_data = tx:forget_kept(req.customer, replacement)
    if #tx:orders { customer = req.customer, limit = 1 } > 0 then
        tx:forget(req.customer, replacement)
    elseif was_waiting or had_policy_data or req.past then
        erasures.record_customer(tx, req.customer) -- Record the erasure. In the branch above, tx:forget does that.
    else
        local elsewhere = req.customer:find("@", 1, true) and "to search for an email address, use --email; "
            or tx:get(require("features.retirement.totals").STATE)
            and "for a retired season, use `usher retired FILE erase CUSTOMER`; " or ""
        deny { code = "NOTFOUND", message = "this customer has no orders and is not on any waiting list or queue",
            hint = elsewhere .. "to erase a former customer from the history, add --past" }
    end
    audit.record(tx, "customer", "forgotten", replacement)
    pending_erasures.start(tx, addresses)
    return { forgotten = true, customer = replacement }
end

return {
    command {
        name = "forget", group = "orders", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Forgotten|Erased",
        summary = "Anonymize a customer",
        example = "forget ann",
        description = [[Replaces the customer's ID with a random one in all orders, deletes the metadata of those
            orders, and removes the customer from all waiting lists and queues. The orders keep their seats. The
            policy's `forget` hook anonymizes the customer in the policy's own data. The command cannot be undone.

            It then erases the buyer's email address everywhere else, as `--email` does, which runs `forget-email`.
            With much data, the leader finishes that in the background. The erased data remains in the nodes' files
            until the next `purge`.]],
        args = { { "customer", "customer", selects = true, optional = true, help = "the customer's ID" } },
        options = { { "email", "string", secret = true, means = "email", meta = "ADDRESS", runs = "usher:forget-email",
                help = "erase the person who has this email address" },
            { "past", "bool", help = "also accept a former customer, whom only the history still names" } },
        errors = { BADARG = "Neither a customer nor `--email` is given, or both are.",
            NOTFOUND = "Nothing is stored about this customer now, and `--past` is not given." },
        run = forget,
    },
}
