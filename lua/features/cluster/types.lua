--- The response types for the cluster and its members.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object
local MESSAGE = declare.MESSAGE
local VERSION = { "version", "integer", "The version number. 0 is the default policy." }

section "Cluster"

local ADDRESS = { "address", "string", "The node's host and port." }
local TERM = { "term", "integer", "The current Raft term." }
local IS_LEADER = { "leader", "boolean", "Whether the member is the leader." }
local REACHABLE = { "reachable", "boolean", "Whether this node can reach the member." }
local VOTERS = { "voters", "integer", "The number of voters." }
local QUORUM = { "quorum", "integer", "The number of voters that form a majority." }
local REACHABLE_VOTERS = { "reachable", "integer", "The number of reachable voters." }
local CLUSTER = { "cluster", "string", "The cluster's ID." }

alias("NodeRole", "'leader'|'follower'|'candidate'|'founding'|'quarantined'|'removed'|'unknown'",
    "A node's role. A founding node is not in a cluster yet. A quarantined node has stopped serving because its state "
    .. "differs from the majority's.")

object("Status", "The status of one node.", {
    { "id", "string", "The node's ID." },
    ADDRESS,
    CLUSTER,
    { "role", "NodeRole", "The node's role." },
    { "leader", "string", "The leader's address. It is empty if there is no leader." },
    { "ready", "boolean", "Whether the node can serve requests." },
    { "waiting?", "string", "What the node is waiting for before it can serve requests." },
    { "draining?", "boolean", "True if the node is drained." },
    { "copy?", "boolean", "True if the node is a [copy](../operate/copies.md)." },
    TERM,
    { "commit", "integer", "The index of the newest committed log entry." },
    { "applied", "integer", "The index of the newest entry that is applied to the state." },
    { "last", "integer", "The index of the newest entry in the log." },
    { "snapshot", "integer", "The index of the newest snapshot." },
    { "log_bytes", "integer", "The size of the log since that snapshot." },
    { "digest", "string", "A hash of the state. It is equal on nodes whose `last` and `applied` all match." },
    { "policy", "ActivePolicy", "The active policy." },
    { "version", "string", "The version of Usher." },
    { "feature_level", "integer", "The format level of the cluster's log entries." },
    { "orders_to_migrate?", "integer", "The number of orders that are still stored in the format of an older version. "
        .. "The leader converts them in the background." },
    { "uptime_ms", "integer", "The time since the node started." },
    { "archive?", "ArchiveStatus", "The node's log archive, if its profile has one." },
})

object("ArchiveStatus", "The state of a node's log archive.", {
    { "folder", "string", "The folder to which this node writes." },
    { "index", "integer", "The index of the newest log entry that is durable in the archive, or 0." },
    { "lag_ms", "integer", "How long the archive has lacked an entry that the node has applied, or 0." },
    { "error?", "string", "Why archiving fails." },
})

object("ActivePolicy", "The policy that a node uses.", {
    VERSION, { "hash", "string", "The SHA-256 of the bundle. It is empty for the default policy." },
})

object("MemberStatus", "The status that a member last reported. The optional fields are omitted until the "
    .. "member's first report arrives.", {
    ADDRESS,
    { "role", "NodeRole", "The member's role." },
    IS_LEADER,
    REACHABLE,
    { "term?", "integer", "The member's Raft term." },
    { "commit?", "integer", "The index of its newest committed log entry." },
    { "applied?", "integer", "The index of its newest applied log entry." },
    { "behind?", "integer", "The number of committed entries that it has not applied yet." },
    { "version?", "string", "Its version of Usher." },
    { "policy?", "integer", "Its active policy version." },
    { "write_ms?", "number", "How long a durable write to its disk has recently taken." },
    { "uptime_s?", "integer", "The time since it started." },
    { "age_ms?", "integer", "The age of this report." },
})

object("Node", "A member of the cluster.", {
    { "id", "string", "The node's ID." },
    ADDRESS,
    { "role", "'voter'|'learner'", "A learner receives the log but does not vote yet." },
    IS_LEADER,
    REACHABLE,
    { "match", "integer", "The index of the newest log entry that the member is known to have." },
    { "name?", "string", "With `--with-names`, its name in the prompt, such as `node0` for the node with `--id 0`." },
})

alias("Nodes", "Node[]", "The members of the cluster.")

object("Leader", "The current leader.", { { "leader", "string", "The leader's address." }, TERM })

object("Health", "The cluster's health, which `health` determines by committing an empty log entry.", {
    { "status", "'ok'|'degraded'", "Whether the cluster is fully healthy." },
    { "why?", "string", "Why the cluster is not fully healthy." },
    { "leader", "string", "The leader's address." },
    VOTERS, REACHABLE_VOTERS, QUORUM,
    { "failures_left", "integer", "How many more voters may fail before writes stop, whichever they are." },
    { "may_stop", "string[]", "The members of which you may stop one, because the others can write without it." },
    { "commit_ms", "number", "How long the test write took to commit." },
    { "latency_ms", "table<string, number>", "The round-trip time to each other member, by address." },
})

object("Check", "The result of one check of `doctor`.", {
    { "check", "string", "The check's name, such as `quorum`." },
    { "status", "'ok'|'warn'|'error'", "The severity." },
    { "text", "string", "What the check found." },
    { "advice", "string", "What to do about it. It may be empty." },
    { "grace_minutes?", "integer", "How long the finding may last before it is an alarm, if that is not the default." },
})

object("BugReport", "What a bug report needs. The parts are meant for people, and may change.", {
    { "version", "string", "The version of Usher." },
    { "lua", "string", "The version of Lua." },
    { "status", "any", "This node's status." },
    { "members", "any", "The members' status reports." },
    { "counts", "any", "The numbers of objects in the state." },
    { "findings", "any", "The status of each check of `doctor`, and the places in the code that it names." },
    { "profile", "any", "The profile, without its texts." },
    { "policy", "any", "The active policy's version and hash." },
    { "plugins", "any", "The installed plugins." },
    { "jobs", "any", "The job queues." },
    { "commands", "any", "The names and results of the last commands." },
})

object("MemberChange", "The result of adding, removing or replacing a member.", {
    { "change", "'added'|'removed'|'replaced'", "What happened." },
    { "address?", "string", "The node that was added or removed." },
    { "old?", "string", "The node that was replaced." },
    { "new?", "string", "Its replacement." },
    VOTERS, QUORUM, MESSAGE,
})

object("QuorumForecast", "A forecast of whether the cluster has enough voters to accept writes. A dry run of a "
    .. "membership change returns a forecast for each of three scenarios: before the change, after the change, and "
    .. "after the change if one more node fails.", {
    { "case", "'before'|'after'|'after, and one more failure'", "The scenario." },
    VOTERS, REACHABLE_VOTERS, QUORUM,
    { "may_fail", "integer", "How many more voters may fail before writes stop." },
    { "serves", "boolean", "Whether the cluster accepts writes." },
    { "why?", "string", "The node, disk or link that keeps it from doing so." },
})

object("LeaderTransfer", "The result of a leadership transfer.", {
    { "transferred", "boolean", "False if the node was already the leader, or has not stayed it." },
    { "from?", "string", "The previous leader's address." },
    { "leader", "string", "The current leader's address." },
    MESSAGE,
})

object("Drain", "The result of `drain`.", {
    { "draining", "boolean", "Whether the node is drained now." },
    { "leader?", "string", "The current leader's address." },
    MESSAGE, declare.NODE,
})

object("StateCounts", "The number of objects of each kind in the replicated state, and their memory use.", {
    { "charts", "integer", "The number of seating charts." },
    { "events", "integer", "The number of events." },
    { "seats", "integer", "The number of seats at all events." },
    { "orders_live", "integer", "The number of held and booked orders." },
    { "orders_ended", "integer", "The number of ended orders that are still stored." },
    { "kv", "integer", "The number of entries in the key-value store." },
    { "results", "integer", "The number of results that are remembered by request ID." },
    { "bytes", "integer", "The memory that the state uses." },
})

object("LogEntry", "A transaction in the replicated log, or an entry without transactions.", {
    { "index", "integer", "The entry's index. One entry can hold several transactions." },
    { "term", "integer", "The entry's Raft term." },
    { "kind", "'command'|'change'|'barrier'", "Transactions, a membership change, or a new leader's empty entry." },
    { "time?", "time", "When the leader created the entry." },
    { "user?", "string", "The user who sent the request." },
    { "what", "string", "The request as a command line, or a description of the entry." },
    { "request?", "string", "The request ID." },
    { "effects?", "string[]", "The changes that the transaction made to the state." },
    { "run?", "integer", "The run of the script that sent the request." },
})

object("Reloaded", "The result of `reload`.", {
    { "node", "string", "The address of the node that has reloaded its profile." },
    { "reloaded", "string[]", "The keys whose new values now apply." },
    { "need_restart", "string[]", "The keys that have changed in the file, but apply only after a restart." },
    { "closed", "integer", "The number of connections that were closed because their login is no longer valid." },
})

object("Readiness", "Whether a node should receive requests.", {
    { "ready", "boolean", "True if it should." },
    { "reasons", "string[]", "Why it should not. Empty if it is ready." },
})

object("FeatureLevel", "The data formats that the cluster uses.", {
    { "level", "integer", "The cluster's feature level." },
    { "supported", "integer", "The highest level that this node supports." },
    { "held", "boolean", "Whether the level waits for `feature-level raise`." },
})

object("ClusterTime", "The cluster's time and the machine's clock.", {
    { "time", "time", "The time by which holds expire and dates end." },
    { "clock", "time", "The clock of this node's machine." },
})

object("TimeChange", "The result of `set-cluster-time`.", {
    { "time", "time", "The time that was declared." },
    declare.INDEX,
})

object("ProfileOffer", "A profile that waits for joining machines.", {
    { "address", "string", "The node that has it." },
    { "members", "string[]", "The addresses of the cluster's members." },
    { "expires_at", "integer", "When the offer ends, in milliseconds since 1970." },
    { "profile?", "string", "What was offered. Only `fetch-profile` returns it." },
})
