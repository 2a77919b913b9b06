--- The response types for the keys that plugins store.
local declare = require "node.api.declare"

declare.section "Data of plugins"

declare.object("PluginValue", "A key in a plugin's private key-value data. `plugin-get` also returns its value.", {
    { "key", "string", "The key." },
    { "value?", "any", "The value that `plugin-get` found. It is absent if the key has none." },
    declare.INDEX,
})

declare.object("PluginKeys", "One page of the keys in a plugin's key-value data.", {
    { "keys", "string[]", "The keys in order. If there are 1,000, more may follow." },
    declare.INDEX,
})

declare.object("PluginRecords", "One page of a plugin's records.", {
    { "records", "table<string, any>[]", "The records, each with its `id`." },
    { "after?", "string", "Present if more records may follow. Pass it as `--after`." },
    declare.INDEX,
})

declare.object("PluginMigrationStep", "The result of one step of a plugin's migration.", {
    { "done", "boolean", "Whether the migration has ended." },
    declare.INDEX,
})

declare.object("PluginHookRetry", "The result of repeating a plugin's failed hooks.", {
    { "retried", "boolean", "It is false if the job no longer exists." },
    declare.INDEX,
})
