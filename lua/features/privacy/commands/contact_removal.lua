--- The command `drop-contacts-step`, with which `usher init --copy --no-contacts` empties a staging copy of its
--- customers' details.
local DAY_MS = 86400000

local function step(tx, req)
    local restored_at = tx:get(require("features.plugins.stored").restored_at.key)
    if not restored_at or tx.now - restored_at > DAY_MS then
        deny { code = "CONFLICT", message = "only a copy that has just been made can drop all contact details",
            hint = "use `usher init --copy URL --no-contacts`" }
    end
    return { after = require("features.privacy.contact_scan").step(tx, req.after) }
end

return command {
    name = "drop-contacts-step", group = "orders", kind = "transaction", access = "admin",
    since = "0.7.0", response = "ContactsStep", audience = "usher",
    summary = "Run one step of removing all contact details from a copy",
    example = "drop-contacts-step begin",
    description = [[`usher init --copy --no-contacts` uses this command internally.]],
    args = { { "after", "string", means = "cursor", help = "`begin`, or the `after` of the last step" } },
    errors = { BADARG = "The position is malformed.", CONFLICT = "The cluster was not restored in the last day." },
    run = step,
    again = function(_, req) return { after = req.after, already = true } end,
}
