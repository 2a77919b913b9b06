--- The transactions with which `encrypt-again` reads and replaces the sealed secrets. The policy VM never has a key.
---
---   \1resealed   the log index at which `encrypt-again` last ended (src/cluster/recovery/archive_files.h)
local audit = require "features.access.audit"
local sealed = require "features.setup.sealed"
local stored = require "features.setup.stored"

local RESEALED = assert(stored.resealed.key)

local function reseal_step(tx, req)
    local changes = json.decode(req.changes)
    if type(changes) ~= "table" then deny { code = "BADARG", message = "the changes must be a JSON list" } end
    for _, change in ipairs(changes) do
        if not sealed.replace(tx, change) then
            deny { code = "BADARG", message = "a change is malformed", hint = "use encrypt-again" }
        end
    end
    if req.last then
        tx:set(RESEALED, tx.index)
        audit.record(tx, "setting", "changed", "master_key")
    end
    return { resealed_at = tx:get(RESEALED) }
end

return {
    command {
        name = "sealed-secrets", group = "cluster", kind = "transaction", access = "admin", read = "local",
        since = "0.5.0", response = "SealedSecrets", audience = "usher",
        summary = "List the stored secrets in encrypted form",
        example = "sealed-secrets",
        description = "`encrypt-again` and `doctor` use this command internally.",
        args = { { "after", "string", means = "cursor", optional = true, help = "the `after` of the previous page" } },
        run = function(tx, req) return sealed.page(tx, req.after) end,
    },
    command {
        name = "reseal-step", group = "cluster", kind = "transaction", access = "admin",
        since = "0.5.0", response = "ResealStep", audience = "usher",
        summary = "Store secrets that were encrypted again",
        example = "reseal-step []",
        description = "`encrypt-again` uses this command internally, so you will see it in the output of `log`.",
        args = { { "changes", "json", means = "internal", secret = true,
            help = "the old and the new form of each secret" } },
        options = { { "last", "bool", help = "make every node write a full backup to its archive" } },
        errors = { BADARG = "A change is malformed." },
        run = reseal_step,
        again = function(tx) return { resealed_at = tx:get(RESEALED) } end,
    },
}
