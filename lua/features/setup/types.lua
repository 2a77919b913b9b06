--- The response types for replacing the master key, and for promoting a copy.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object

section "The master key"

object("EncryptedAgain", "The result of `encrypt-again`.", {
    { "key", "string", "Identifies this node's master key, without revealing it." },
    { "other_keys", "string[]", "The nodes that have another master key." },
    { "secrets", "integer", "How many secrets were encrypted again." },
    { "unreadable", "string[]", "The secrets that no key opens." },
    { "needs_backup_key", "boolean", "Whether `backup_key` encrypts the backups, and does not list the master key." },
    { "backup?", "string", "The path of the full backup on the node." },
    { "offsite?", "string", "The store that has a copy of it." },
})

object("SealedSecret", "A stored secret in encrypted form.", {
    { "key", "string", "Where it is stored." },
    { "purpose", "string", "What it was encrypted for." },
    { "name", "string", "What it is." },
    { "text", "string", "The encrypted secret." },
})

object("SealedSecrets", "The result of `sealed-secrets`.", {
    { "secrets", "SealedSecret[]", "The secrets of this page." },
    { "after?", "string", "Selects the next page." },
    { "index?", "integer", "The log index of the state that was read." },
})

object("ResealStep", "The result of `reseal-step`.", {
    { "resealed_at?", "integer", "The log index of the newest step with `--last`." },
    { "index?", "integer", "The log index of the change." },
})

section "Copies"

object("PromotionStep", "The result of `promote-step`.", {
    { "changed", "boolean", "Whether the step has changed anything." },
    { "copy?", "true", "For `await`: the node is a copy. After a promotion: it was one." },
    { "no_store?", "true", "For `await`: the node has no off-site store in which to look for its original." },
})
