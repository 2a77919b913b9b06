--- Implements `usher change-addresses`. Its work is in features/cluster/address_change.lua.
local program = require "console.program"

local function run(o)
    program.parse_options(o, o.args, { ["--data"] = "data" })
    program.amending(program.as_failure, require "features.cluster.address_change", o)
end

---@type Program
return {
    position = 145,
    usage = "usher change-addresses OLD=NEW... [--data DIR]   give the nodes of a stopped cluster new addresses\n",
    takes = function() return true end,
    run = function(o) return require("console.command").unless_defined(o, run, true) end,
}
