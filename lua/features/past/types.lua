--- The response types about the past.
local declare = require "node.api.declare"
local object = declare.object

declare.section "The past"

object("TimelineRow", "One change in a timeline, or a note on what the timeline lacks.", {
    { "index", "integer", "The log entry. `scratch --at INDEX` opens the state after it." },
    { "time?", "time", "When it happened." },
    { "user?", "string", "Who sent the command. Absent for the leader's own work, and on a node without users." },
    { "command?", "string", "The command, masked as in `log`." },
    { "run?", "integer", "The run of the script that sent it." },
    { "policy?", "integer", "The version of the policy that was active, or 0 for the default." },
    { "change", "string", "What changed, in words." },
    { "debug?", "string", "The request for `usher policy debug`, while it is in the replay window, unless it "
        .. "concerns an erased person." },
    { "script?", "string", "The run's script, while `runs` lists it." },
    { "kind", "'order'|'seat'|'event'|'key'|'chart'|'policy'|'data'|'run'|'start'|'gap'|'state'",
        "What changed. `seat` is a block, and `data` is what Usher or a plugin stores. The first row is the `start`, "
        .. "and a `gap` stands for missing entries. After either, `state` rows show what was there already." },
    { "id?", "string", "The order, event, key or chart." },
    { "seat?", "string", "The blocked seat or area." },
    { "before?", "any", "The earlier state, if there was one. An order has `status`, `customer`, `seats`, `price`, "
        .. "`currency`, `paid`, `refunded`, `refund_owed`, `expires_at`, `metadata`, `contact` and its answers. A key "
        .. "has `value`, a seat `blocked` and `reason`, and an event `open`, `chart`, `ruleset` and `attributes`." },
    { "after?", "any", "The later state, if there is one." },
    { "from_beginning?", "boolean", "In the `start`: false if the subject may have earlier changes." },
})

object("EarlierState", "The moment of a downloaded state.", {
    { "entry", "integer", "Its last log entry." },
    { "time", "time", "Its time." },
    { "zone?", "string", "The venue's time zone." },
    { "horizon", "string", "How far back the node can see." },
})
