--- The response types for erasing personal data.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local ORDERS = { "orders", "integer", "The number of orders from which data was erased." }
local WAITING = { "waiting", "integer", "The number of customers who were removed from waiting lists or queues." }
local VALUES = { "values", "integer", "The number of the policy's and the plugins' values that had the address." }
local JOBS = { "jobs", "integer", "The number of jobs that were deleted or changed." }
local KEYS_HELP = "The number of API keys that were revoked."

section "Erasure"

object("Erased", "The result of `forget --email` or `apply-erasures`.", {
    ORDERS, WAITING, VALUES, JOBS,
    { "keys?", "integer", KEYS_HELP },
    { "message?", "string", "A note that the list has further pages." },
    { "dry_run?", "true", "Nothing was erased, because of `--dry-run`." },
})

object("Erasure", "An entry of the list of erasures.", {
    { "kind", "'customer'|'email'|'order'|'key'", "What was erased or revoked." },
    { "hash", "string", "The first 32 hexadecimal digits of its SHA-256 hash." },
    { "time", "time", "When it was last erased." },
})

object("ContactsStep", "The result of `drop-contacts-step`.", {
    { "after?", "string", "Where the next step continues." },
    { "already?", "true", "The request ID was used before." },
    { "index?", "integer", "The log index of the change." },
})

object("ErasureStep", "The result of `erase-step`.", {
    ORDERS, WAITING, VALUES, JOBS,
    { "keys", "integer", KEYS_HELP },
    { "after?", "string", "The cursor for the next step, unless this was the last one." },
    { "rest?", "table<string, any>[]", "With `--pace`, the work on customers' orders that further steps must finish." },
    { "found?", "string[]", "In a dry run, the name of a count and a hash for each thing that was counted." },
    { "is_erasing?", "true", "For an empty list: the leader is still searching for a `forget CUSTOMER`." },
    { "purge?", "integer", "The log index of the purge that this step has requested." },
    { "already?", "true", "The request ID was used before. Repeat the step with a new ID." },
    { "index?", "integer", "The log index of the step." },
})

object("Purged", "The result of `purge`.", {
    { "complete", "boolean", "Whether all nodes have purged their files." },
    { "nodes", "PurgedNode[]", "The progress of each member." },
    { "kept", "string[]", "Up to 1,000 backups, archive files and files of scripts on the node that ran the command." },
    { "message?", "string", "Which nodes have not finished." },
})

object("PurgedNode", "The progress of a purge on one node.", {
    { "node", "string", "The node's address." },
    { "status", "'purged'|'working'|'unreachable'", "Whether the node has finished." },
    { "kept_files?", "integer", "The number of backups, archive files and files of scripts that remain on it." },
})
