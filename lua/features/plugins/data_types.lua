--- The response types for the keys that plugins store.
local declare = require "node.api.declare"

declare.section "Data of plugins"

declare.object("PluginValue", "A key in a plugin's private key-value data. `plugin-get` also returns its value.", {
    { "key", "string", "The key." },
    { "value?", "any", "The value that `plugin-get` found. It is absent if the key has none.", is_stored = true },
    declare.INDEX,
})

declare.object("PluginKeys", "One page of the keys in a plugin's key-value data.", {
    paging = { rows = "keys" },
    { "keys", "string[]", "The keys in order." },
    declare.INDEX,
    { "after?", "string", "Present if more keys may follow. Pass it as `--after`." },
})

declare.object("PluginRecords", "One page of a plugin's records.", {
    paging = { rows = "records" },
    { "records", "table<string, any>[]", "The records, each with its `id`." },
    { "after?", "string", "Present if more records may follow. Pass it as `--after`." },
    declare.INDEX,
})

declare.object("PluginDataChanges", "One page of a plugin's data that has changed since its migration.", {
    paging = { rows = "changes" },
    { "changes", "PluginDataChange[]", "The records and keys. A page may be empty although more follow." },
    { "after?", "string", "Present if more may follow. Pass it as `--after`." },
    { "kept_until", "time", "When the first of the earlier values are deleted." },
    declare.INDEX,
})

declare.object("PluginDataChange", "A record or key that has changed since a migration.", {
    { "kind?", "string", "The kind of record. It is absent for a plain key." },
    { "id", "string", "The record's ID, or the key." },
    { "before?", "any", "Its value before the migration, unless it had none or that was erased." },
    { "now?", "any", "Its value now, unless it was deleted." },
    { "left?", "boolean", "True if it is listed only because an earlier rollback has left it." },
    { "repaired?", "boolean", "True if an admin has set it since a rollback has left it." },
})

declare.object("PluginMigrationPreview", "What a migration would do to a plugin's data.", {
    { "from", "integer", "The version that all of the data has reached." },
    { "to", "integer", "The new version." },
    { "kept_until?", "time", "Until when a rollback can restore the data." },
    { "parts", "PluginMigrationPart[]", "One for each kind of record that is migrated, and one for plain keys." },
    { "error?", "string", "An error that the migration has raised." },
})

declare.object("PluginMigrationPart", "What a migration would do to one kind of record, or to plain keys.", {
    { "kind?", "string", "The kind of record." },
    { "examined", "integer", "The number of records or keys that were tried." },
    { "total?", "integer", "The number of records of the kind." },
    { "complete", "boolean", "Whether all were tried." },
    { "examples", "table<string, any>[]", "Up to three, with `id`, `before` and `after`. Personal data is masked." },
    { "lost", "string[]", "The fields that none of them has afterwards." },
    { "uniform", "string[]", "The fields that get the same value in all of them." },
})

declare.object("PluginMigrationStep", "The result of one step of a plugin's migration.", {
    { "done", "boolean", "Whether the migration has ended." },
    declare.INDEX,
})

declare.object("PluginHookRetry", "The result of repeating a plugin's failed hooks.", {
    { "retried", "boolean", "It is false if the job no longer exists." },
    declare.INDEX,
})
