--- The response types for plugins.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX = declare.INDEX

section "Plugins"

local NAME = { "name", "string", "The plugin's name." }
local VERSION = { "version", "string", "The version that the plugin gives itself." }
local SUMMARY = { "summary", "string", "What the plugin does. It may be empty." }
local ENABLED = { "enabled", "boolean", "Whether the plugin runs." }
local REVISION = { "revision", "integer", "The revision's number. Each installation of new files gets the next one." }
local AUTHOR = { "author", "string", "Who installed the revision. It may be empty." }
local TIME = { "time", "time", "When it was installed." }
local SHA256 = { "sha256", "string", "The hash of its files." }
local ORIGIN = { "origin?", "string", "The archive or Git URL that the files are from." }
local COMMIT = { "commit?", "string", "Their commit, if they are from Git." }

object("PluginGrant", "One kind of thing that a plugin may do, for programs that word it themselves.", {
    { "kind", "string", "The kind, such as `replace`, `payment` or `read`. Later versions may add kinds." },
    { "names", "string[]", "The commands, routes, secrets or other parts that it concerns, if any." },
})

object("PluginChange", "The result of checking, installing or changing a plugin.", {
    { "name?", "string", "The plugin's name. A repeated installation omits it if its files were replaced since." },
    { "version?", "string", "The version that the plugin gives itself." },
    { "revision?", "integer", "The active revision." },
    { "enabled?", "boolean", "Whether the plugin runs." },
    { "sha256?", "string", "The hash of its files." },
    ORIGIN, COMMIT,
    { "changes?", "string[]", "How an upgrade changes the files, such as `added words.lua`." },
    { "before?", "integer", "The revision that was active before, or 0 if the plugin was not installed." },
    { "permissions?", "string[]", "Everything that the plugin asks for, in words." },
    { "grants?", "PluginGrant[]", "The same as data, in the same order." },
    { "adds?", "string[]", "The permissions that the previous revision did not have." },
    { "warnings?", "string[]", "Likely mistakes, such as shared names, or data that a rollback has left." },
    { "already?", "boolean", "True if nothing had to change." },
    { "migration?", "PluginMigrationPreview", "In the dry run of an installation: what it would do to the data." },
    { "restores?", "boolean", "True if a rollback undoes a migration." },
    { "removed?", "boolean", "True if the plugin was removed." },
    { "purged?", "integer", "The number of keys that `--purge` deleted." },
    { "data_left?", "boolean", "Whether the removed plugin still has data." },
    INDEX,
})

object("PluginListEntry", "An installed plugin.", {
    NAME, VERSION, SUMMARY, ENABLED, REVISION, AUTHOR, TIME, SHA256, ORIGIN, COMMIT,
    { "is_due?", "boolean", "In `outdated-plugins`: the cluster still tries to update it by itself." },
})

object("PluginSettingField", "A plugin's setting, with the details for editing it in a form.", {
    { "name", "string", "The setting's name." },
    { "type", "string", "`string`, `int`, `money`, `number`, `bool`, `duration`, `url`, `json` or `choice`." },
    { "required", "boolean", "Whether an operator must give it a value." },
    { "help?", "string", "What it means." },
    { "choices?", "string[]", "The allowed values of a `choice`." },
    { "min?", "number", "The smallest value." },
    { "max?", "number", "The largest value." },
    { "default?", "any", "The value that applies if none is set.", is_stored = true },
    { "value?", "any", "The value that was set.", is_stored = true },
})

object("PluginRevision", "A stored revision of a plugin.", {
    REVISION, VERSION, AUTHOR, TIME, SHA256, ORIGIN, COMMIT,
    { "active", "boolean", "Whether this is the active revision." },
})

object("PluginDetails", "An installed plugin with its permissions, settings and revisions.", {
    NAME, VERSION, SUMMARY, ENABLED, REVISION, AUTHOR, TIME, SHA256, ORIGIN, COMMIT,
    { "permissions", "string[]", "Everything that the plugin asks for, in words." },
    { "grants", "PluginGrant[]", "The same as data, in the same order." },
    { "settings", "PluginSettingField[]", "Its settings, sorted by name." },
    { "secrets", "string[]", "The names of the secrets that it needs from each node's profile." },
    { "jobs", "string[]", "The names of its jobs." },
    { "revisions", "PluginRevision[]", "The stored revisions, newest first." },
    { "depends", "string[]", "The plugins that it needs." },
    { "data_version", "integer", "The version that all of its data has reached." },
    { "migrating", "boolean", "Whether its data is still being migrated or indexed." },
    { "undo_until?", "time", "Until when a rollback can undo its last migration." },
    { "data_bytes", "integer", "How much of its quota its own keys and values use." },
    { "quota_bytes", "integer", "That quota, which `plugin set --quota` changes." },
    { "files", "string[]", "The paths of its files." },
    { "bundle?", "string", "With `--bundle`, its files in the format in which they are stored, as base64." },
    { "text?", "string", "The text of the file that `--only` names." },
    INDEX,
    { "records?", "string[]", "The kinds of its records." },
})

require "features.plugins.data_types"
require "features.plugins.view_types"
