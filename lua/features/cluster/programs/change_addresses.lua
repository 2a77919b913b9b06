--- Implements `usher change-addresses`. Its work is in features/cluster/address_change.lua.
local program = require "console.program"

---@type Program
return {
    position = 145, since = "0.7.0", summary = "Give a stopped cluster's nodes new addresses",
    description = "Gives the members of a stopped cluster [new addresses](../operate/cluster.md#change-addresses) in "
        .. "this machine's data. Run it with the same pairs on every machine. Nothing is lost.",
    example = "usher change-addresses 10.0.0.1:6000=10.1.0.1:6000 10.0.0.2:6000=10.1.0.2:6000",
    args = { { "pair", "string", many = true, meta = "OLD=NEW",
        help = "the old and the new address of a node that has moved" } },
    options = {
        { "data", "file", meta = "DIR", help = "the node's data directory. Defaults to `data/PROFILE/ADDRESS`" },
        { "moved", "bool", help = "declare that this cluster replaces the one at the old addresses" },
        { "copied", "bool", help = "make it a [copy](../operate/copies.md). Without either option, a terminal asks" },
    },
    yields = require("console.command").is_users,
    run = function(o) program.amending(program.as_failure, require "features.cluster.address_change", o) end,
}
