--- Implements `usher promote`. Its work is in features/setup/promotion.lua.
local program = require "console.program"

local function run(o)
    program.parse_options(o, o.args, { ["--force"] = "force?" })
    if o.args[1] then program.usage_error(o, "promote does not accept the argument " .. o.args[1]) end
    require "features.setup.promotion"(o)
end

---@type Program
return {
    position = 58,
    usage = "usher promote [--force]   make a copy the live cluster\n",
    takes = function() return true end,
    run = function(o) return require("console.command").unless_defined(o, run, true) end,
}
