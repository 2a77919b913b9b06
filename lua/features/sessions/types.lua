--- The response types for scripts, sessions and batches.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object

section "Scripts and sessions"

alias("AccessLevel", "'public'|'client'|'operator'|'admin'",
    "An access level. Each level includes the permissions of the lower levels.")
alias("StaffRole", "'door'|'cashier'|'manager'", "A staff role. Higher roles include the lower ones.")

object("DayPeriod", "A day in the venue's time zone.", {
    { "from", "time", "When it begins." },
    { "to", "time", "When the next day begins." },
    { "time_zone", "string", "The venue's time zone, or `UTC` if it has none." },
})

object("User", "The user of a connection.", {
    { "name", "string", "The user's name. It is empty without authentication." },
    { "access", "AccessLevel", "The user's access level. For a staff role, it is the nearest level." },
    { "staff_role?", "StaffRole", "The user's staff role, which decides what the user may run." },
    { "roles?", "string[]", "The user's roles, which rules can exempt." },
})

object("TimeShare", "A part of a node's time in Lua.", {
    { "name", "string", "The work, such as `hook booked`, a function's file and first line, or a stack of those." },
    { "us", "integer", "Its time in microseconds." },
    { "percent", "number", "Its share of all the sampled time." },
})

alias("Profile", "table<string, any>", "A profile of config.lua. The configuration reference describes its keys.")

object("Script", "A node script. Only `script`, `state`, `hooks` and `last_error` are set if it failed to load.", {
    { "script", "string", "The script's path." },
    { "state", "'running'|'failed'", "Whether it loaded." },
    { "hooks", "integer", "The number of its hooks and timers." },
    { "checks?", "integer", "The number of checks that it adds to `doctor`." },
    { "commands?", "string[]", "The commands that it defines." },
    { "hash?", "string", "Identifies its text and its modules." },
    { "memory?", "integer", "The memory that it uses, in bytes." },
    { "loaded?", "time", "When it was loaded." },
    { "errors?", "integer", "The number of errors since then." },
    { "gap?", "CommitGap", "The entries that its `commit` handlers could not get since the last reload." },
    { "last_error?", "string", "The most recent error." },
})

object("CommitGap", "Log entries that a node no longer had when a script came to them.", {
    { "first", "integer", "The index of the first one." },
    { "last", "integer", "The index of the last one." },
})

object("NodeReloaded", "A node that has reloaded its scripts.", {
    { "node", "string", "The node's address." },
    { "reloaded", "true", "The command fails unless every node has reloaded." },
})

object("ReloadStep", "The result of `reload-step`.", {
    { "round", "integer", "The number of the current round." },
    { "index?", "integer", "The log index of the state that the response shows." },
})

object("Hook", "A hook or timer of a node script.", {
    { "hook", "string", "The name of the hook, or the timer." },
    { "job?", "string", "If `hook` is `job` or `schedule`, the name of the job." },
    { "at", "string", "The file and line that registered it." },
    { "where", "'leader'|'each'", "Whether it runs only on the leader or on each node." },
    { "calls", "integer", "The number of calls." },
    { "errors", "integer", "The number of calls that failed." },
    { "queued", "integer", "The number of events that are waiting for it in memory." },
    { "behind?", "integer", "For `commit`, how many log entries this node has applied beyond those it has finished." },
    { "late?", "boolean", "For `commit`, whether it is 1,000 entries or a minute behind." },
    { "missed", "integer", "The number of events that it did not receive." },
    { "skipped", "integer", "The number of timer runs that were skipped because the previous run had not finished." },
    { "last_error?", "string", "The most recent error." },
})

object("Task", "A running script, statement, node command or hook.", {
    { "id", "integer", "The task's ID, for `kill`." },
    { "name", "string", "What the task runs." },
    { "user", "string", "The user who started it." },
    { "state", "'ready'|'running'|'calling'|'sleeping'|'blocked'|'done'", "What it is doing." },
    { "age_ms", "integer", "The time since it started." },
    { "instructions", "integer", "The number of Lua instructions that it has executed." },
    { "memory", "integer", "The memory that its Lua state uses, in bytes." },
})

object("Killed", "The result of `kill`.", {
    { "killed", "integer", "The ID of the task that was stopped." }, declare.NODE,
})

object("Command", "The definition of a command.", {
    { "name", "string", "The command's name." },
    { "aliases", "string[]", "Its other names." },
    { "kind", "'transaction'|'node'", "Whether it uses the replicated state or runs on the node that receives it." },
    { "group", "string", "The group under which `help` lists it." },
    { "access", "AccessLevel", "The access level that it needs." },
    { "staff_role", "StaffRole|'none'", "The lowest staff role that may run it." },
    { "read?", "'local'|'linearizable'", "The default consistency, if the command only reads." },
    { "summary", "string", "A description in one line." },
    { "description?", "string", "The full description." },
    { "usage", "string", "Its syntax on the command line." },
    { "example", "string", "An example command line." },
    { "args", "Argument[]", "Its positional arguments, followed by its options." },
    { "response?", "string", "The type of its response, such as `Order`." },
    { "errors", "table<string, string>", "For each error code, when the command returns it." },
    { "since?", "string", "The version of Usher that introduced it." },
    { "plugin?", "string", "The plugin that defines it." },
    { "guest?", "GuestRoute", "Present if guests of the shop may call it." },
    { "about_node?", "'reports'|'changes'", "Present if it is about the node that receives it." },
    { "console_only?", "boolean", "True if it needs a terminal." },
    { "part?", "string", "The part of Usher that has it built in, such as `core`." },
    { "read_only?", "boolean", "True for a built-in node command that changes nothing." },
})

object("GuestRoute", "How guests of the shop call a command.", {
    { "route", "string", "The path after `/shop/`." },
    { "args", "string[]", "The arguments that guests may pass." },
    { "contact", "boolean", "Whether guests must also send `contact`." },
    { "bounds?", "table<string, NumberRange>", "The numbers that guests may pass, by the name of the argument." },
})

object("NumberRange", "The range of an argument.", {
    { "min", "integer", "The lowest value." },
    { "max?", "integer", "The highest value, if there is one." },
})

object("Argument", "An argument or option of a command.", {
    { "name", "string", "The argument's name." },
    { "type", "string", "Its type, such as `event`, `seat` or `duration`." },
    { "option", "boolean", "True if it is written as `--name`." },
    { "required", "boolean", "Whether it must be given." },
    { "many", "boolean", "Whether it accepts several values." },
    { "value", "string", "Its placeholder in the usage." },
    { "choices?", "string[]", "The allowed values." },
    { "default?", "string", "The default value." },
    { "secret?", "boolean", "True if `log`, `monitor` and the console's history mask its value." },
    { "complete?", "boolean", "True if it has its own completion function." },
    { "help?", "string", "What it means." },
    { "means?", "string", "Its kind of value, such as `order` or `currency`, if the type does not say that." },
    { "personal?", "boolean", "True if it is declared as personal data." },
    { "selects?", "boolean", "Whether omitting it widens what the command lists or changes, if that is declared." },
    { "empty_is_all?", "boolean", "True if omitting the list means all, so that an empty one is an error." },
})

object("Completions", "The Tab completions for a partly typed console line.", {
    { "from", "integer", "The byte offset of the word that is being completed." },
    { "items", "Completion[]", "The candidates." },
    { "hint?", "string", "A description of the argument that is expected." },
})

object("Completion", "One candidate for Tab completion.", {
    { "text", "string", "The whole word." },
    { "help?", "string", "A short description." },
    { "open?", "boolean", "True if more must be typed, as after `FLOOR*`." },
})

section "Batches"

object("BatchRequest", "One request in the body of `POST /v1/batch`.", {
    { "command", "string", "The command's name." },
    { "arguments?", "table<string, any>", "Its arguments, by name." },
    { "key?", "string", "An idempotency key for this request." },
})

object("BatchAnswer", "The result of one request of a batch.", {
    { "status", "integer", "The HTTP status that the request would have had alone." },
    { "answer?", "any", "The command's response, if it succeeded." },
    { "problem?", "Problem", "The error, if it failed." },
})
