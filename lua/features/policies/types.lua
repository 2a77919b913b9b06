--- The response types of the commands that manage booking policies, or try a policy out before it is deployed.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX = declare.INDEX

section "Policies"

local VERSION = { "version", "integer", "The version number. 0 is the default policy." }
local AUTHOR = { "author", "string", "Who deployed the version. It may be empty." }
local POLICY_NAME = { "name?", "string", "The name that the policy gives itself." }
local RESTORED = { "restored?", "integer", "The version that a rollback restored." }
local ACTIVE = { "active", "boolean", "Whether this is the active version." }
local ORIGIN = { "origin?", "string", "The archive or Git URL that the files are from." }
local COMMIT = { "commit?", "string", "Their commit, if they are from Git." }

local WARNINGS = { "warnings?", "string[]",
    "Prices in `rules.price_zones` that match no category of the events, categories that have no price, and added "
    .. "percentages that are not marked as a tax or a fee." }

object("WrapperOption", "An option that a wrapper adds to a command.", {
    { "name", "string", "The option's name." },
    { "type", "string", "The type of its value." },
    { "choices?", "string[]", "The allowed values." },
    { "default?", "string", "The value if the option is omitted." },
    { "help?", "string", "What the option is for." },
})

object("CommandWrapper", "A wrapper of a command.", {
    { "command", "string", "The command that it wraps." },
    { "plugin?", "string", "The plugin that it belongs to. It is absent for the policy." },
    { "where", "string", "Its file and line." },
    { "options", "WrapperOption[]", "The options that it adds." },
})

object("PolicyVersion", "The result of a deployment or a rollback.", {
    { "version?", "integer", "The version that has these files. A repeated request omits it, with its hash, author "
        .. "and time, if that version is no longer stored." },
    { "sha256?", "string", "The hash of the bundle." },
    { "author?", "string", "Who deployed the version. It may be empty." },
    { "time?", "time", "When it was deployed." },
    { "before?", "integer", "The version that was active before." },
    RESTORED, ORIGIN, COMMIT,
    { "already?", "boolean", "True if these files were already active." },
    WARNINGS,
    INDEX,
    { "errors?", "string[]", "In a dry run, those of the warnings for which `policy deploy` needs `--force`." },
})

object("PolicyListEntry", "A stored policy version.", {
    VERSION, ACTIVE, POLICY_NAME, RESTORED, AUTHOR, ORIGIN, COMMIT,
    { "time", "time", "When it was deployed." },
    { "sha256", "string", "The hash of the bundle. `policy list` shortens it to 12 digits." },
    { "files", "string[]", "The names of its files." },
    { "bytes", "integer", "The total size of its files." },
})

object("PolicyFiles", "A policy version with its files.", {
    VERSION, ACTIVE, POLICY_NAME, RESTORED, AUTHOR, ORIGIN, COMMIT,
    { "time?", "time", "When it was deployed. Omitted for version 0." },
    { "sha256?", "string", "The hash of the bundle. Omitted for version 0." },
    { "files", "table<string, string>", "The text of each file, by name." },
    INDEX,
})

object("PolicyCheck", "The result of `policy check`.", {
    { "right", "true", "The policy loads." },
    { "already?", "boolean", "True if these files are already active." },
    WARNINGS,
})

object("ReplayDownload", "The result of `policy download`. If the part `window` was requested, the response has "
    .. "all fields except the last two.", {
    { "start?", "integer", "The index of the snapshot to replay from, or 0 for the empty state." },
    { "masked_after?", "integer", "Only if `start` is an erasure. The part `requests` has the requests between this "
        .. "index and `start`, masked." },
    { "commit?", "integer", "The index of the last entry that this node has applied." },
    { "zone?", "string", "The time zone of events that have none." },
    { "now?", "time", "The node's current time." },
    { "version?", "string", "The node's version of Usher." },
    { "nodes_missing?", "integer", "For `rejections`, the number of nodes that did not send theirs." },
    { "purge?", "integer", "For `purge`, the index of the entry that requested the latest purge, or 0." },
})

object("Rehearsal", "How a candidate policy would have decided recent requests.", {
    { "active", "integer", "The active policy version." },
    { "candidate?", "integer", "The candidate's version, if it is a stored one." },
    { "requests", "integer", "The number of replayed requests that ran the policy or a plugin." },
    { "same", "integer", "The number of those in which no difference was found." },
    { "refused_now", "Tally", "Requests that succeeded and would now be rejected." },
    { "granted_now", "Tally", "Requests that were rejected and would now succeed." },
    { "other_seats", "Tally", "Requests that would get different seats." },
    { "other_price", "Tally", "Requests that would get a different price." },
    { "other_hold", "Tally", "Holds that would last for a different time." },
    { "price_before", "money", "What the requests in `other_price` originally cost." },
    { "sales", "integer", "The number of purchases. A hold and its confirmation are one." },
    { "sales_refused", "integer", "The number of those whose hold or booking would now be rejected." },
    { "other_refusal", "integer", "The number of requests that would be rejected with a different code." },
    { "policy_failed", "integer", "The number of requests for which the candidate raised an error." },
    { "new_failures", "integer", "The number of those errors that do not occur without the candidate." },
    { "first_failure?", "RehearsalExample", "The first request with such an error." },
    { "stopped?", "boolean", "True if `--quick` left out the requests after the fifth such error." },
    { "sample?", "RehearsalSample", "With `--quick`: the result of the sample purchases." },
    { "not_rebuilt", "integer", "The number of requests that could not be replayed: their state could not be rebuilt, "
        .. "the candidate plugin could not have been installed in it, "
        .. "or their result differs without the candidate too." },
    { "nodes_missing", "integer", "The number of nodes that did not report the requests that they had rejected." },
    { "from_index", "integer", "The log index of the first request." },
    { "to_index", "integer", "The log index of the last request." },
    { "from_time", "time", "The time of the first request." },
    { "to_time", "time", "The time of the last request." },
    { "rules", "RuleTally[]", "The newly rejected requests by rule, most frequent first." },
    { "examples", "RehearsalExample[]", "About 20 requests with a different result, with one of each kind." },
    { "elapsed_ms", "integer", "How long the replay worked." },
    { "serving", "table<string, Latency>", "The node's response times `before` and `during` the rehearsal." },
    { "sample_sold?", "boolean", "With `--quick`: whether a guest or a client could buy a seat in the sample, "
        .. "and no client's confirmation was rejected." },
    { "unaffected", "integer", "The number of further requests that ran neither, and showed no difference." },
    { "other_ledger", "Tally", "Requests that would pay, refund or keep a different amount." },
    { "other_data", "Tally", "Requests that would leave different keys, records, metadata or blocked seats." },
    { "other_jobs", "Tally", "Requests that would enqueue different jobs." },
    { "other_messages", "Tally", "Requests that would emit different messages." },
    { "holds", "integer", "The number of requests that held seats." },
    { "holds_refused", "integer", "The number of those that would now be rejected." },
    { "warning?", "string", "A likely mistake that did not make a request fail." },
    { "lines_run?", "string[]", "With `--quick`: the lines of the policy and the plugins that ran, as `FILE:LINE`." },
    { "mistakes?", "string[]", "The `errors` of a dry run of the deployment." },
    { "refusal?", "string", "The error for which a deployment needs `--force`." },
})

object("RehearsalSample", "The first error in purchases of one seat with the candidate, or empty. A rejection counts "
    .. "only for an admin's booking, and only if no replayed request took seats.", {
    { "code?", "ErrorCode", "The error code." },
    { "message?", "string", "The error message." },
    { "failed?", "boolean", "True if the candidate raised an error or exceeded a limit, and false for a rejection." },
    { "guest?", "boolean", "True if the buyer was a guest of the shop." },
    { "made_up?", "boolean", "True if no open event had enough seats. A failure is then only advice." },
    { "command?", "string", "The command that failed." },
})

object("PluginRehearsal", "How recent requests would have been decided with a plugin, and how its data migrates.", {
    extends = "Rehearsal",
    { "plugin", "string", "The plugin's name." },
    { "migration", "PluginRehearsalMigration", "The result of its migration." },
})

object("PluginRehearsalMigration", "The migration of a copy of a plugin's current data.", {
    { "steps", "integer", "The number of transactions that succeeded. It is 0 if there is nothing to migrate." },
    { "error?", "string", "The error at which the migration stopped." },
    { "preview?", "PluginMigrationPreview", "Records before and after, and the fields that it loses." },
})

object("PolicyProfile", "The cost of each line of a policy, measured by replaying requests.", {
    { "requests", "integer", "The number of requests that were replayed." },
    { "policy_failed", "integer", "The number of those for which the policy raised an error." },
    { "instructions", "integer", "The number of Lua instructions that all requests used." },
    { "profile", "LineCost[]", "The 30 most expensive lines, in descending order." },
})

object("LineCost", "The cost of one line of a policy, a plugin or a built-in rule.", {
    { "line", "string", "The file and the line number, or `(engine)` for Usher's own work." },
    { "instructions", "integer", "The number of Lua instructions that the line used." },
    { "percent", "number", "Its share of all instructions." },
    { "source?", "string", "The line's text, if it is part of the policy." },
})

object("Tally", "The totals for the requests that had the same kind of outcome in a policy rehearsal.", {
    { "count", "integer", "The number of requests." },
    { "seats", "integer", "The number of seats in them." },
    { "money", "money", "Their value. For different seats or prices, it is the difference." },
})

object("RuleTally", "The requests that one rule would reject.", {
    extends = "Tally", { "rule", "string", "The rule's name, or the error code if no rule was involved." },
})

object("RehearsalExample", "A request that the candidate policy would decide differently.", {
    { "index", "integer", "The request's log index." },
    { "command", "string", "The request as a command line. Long ones are cut off." },
    { "was", "'granted'|ErrorCode", "The original result." },
    { "now", "'granted'|ErrorCode", "The result with the candidate." },
    { "rule?", "string", "The rule that would reject the request." },
    { "message?", "string", "The error message that the request would get." },
    { "seats", "integer", "The number of seats affected." },
    { "money", "money", "The change in revenue." },
    { "money_before", "money", "The request's original revenue." },
    { "kind?", "string", "The field of the report that counts it, such as `other_data`." },
    { "change?", "string", "The first difference in the ledger, the stored data, the jobs or the messages." },
})

object("Latency", "Response times that were measured with probe requests.", {
    { "probes", "integer", "The number of probes." },
    { "p50_us?", "integer", "The median, in microseconds." },
    { "p99_us?", "integer", "The 99th percentile, in microseconds." },
})

object("Value", "An entry of the policy's key-value store.", {
    { "key", "string", "The key." },
    { "value?", "any", "The value. Omitted if the key was deleted.", is_stored = true },
    INDEX,
})

object("PolicySetting", "A setting that the policy declares.", {
    { "name", "string", "Its name." },
    { "type", "string", "Its type, such as `int`, or `choice`." },
    { "label?", "Label", "Its name on the staff page." },
    { "help?", "string", "What it means." },
    { "required", "boolean", "Whether it has no default and needs a value." },
    { "choices?", "string[]", "The allowed values of a `choice`." },
    { "min?", "number", "The smallest value." },
    { "max?", "number", "The largest value." },
    { "default?", "any", "The value that applies unless one is set.", is_stored = true },
    { "value?", "any", "The value that was set.", is_stored = true },
})

object("PolicySettings", "The settings of the active policy.", {
    { "version", "integer", "The policy's version." },
    { "settings", "PolicySetting[]", "Its settings, by name." },
    declare.INDEX,
})

object("ExplorerFinding", "A sequence of requests that gets around a rule or a price, or that fails.", {
    { "kind", "'rule'|'price'|'error'|'property'", "What it shows." },
    { "name", "string", "Its name." },
    { "script", "string", "The requests, as lines for `house:play`." },
    { "text", "string", "What they achieve." },
    { "advice?", "string", "What to do about it." },
})

object("Exploration", "The result of a search for loopholes in a policy.", {
    { "findings", "ExplorerFinding[]", "What it found." },
    { "requests", "integer", "How many requests it tried." },
    { "report", "string", "The text that `usher policy explore` prints." },
    { "plugins_left_out?", "string", "Why the search with the cluster's plugins failed. It then ran without them." },
})
