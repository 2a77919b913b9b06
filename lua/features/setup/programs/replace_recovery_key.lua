--- Implements `usher replace-recovery-key`. Its work is in features/setup/key_replacement.lua.
local program = require "console.program"

local function run(o)
    program.parse_options(o, o.args, { ["--recovery-key"] = "recovery_key" })
    if o.args[1] then program.usage_error(o, "replace-recovery-key does not accept the argument " .. o.args[1]) end
    require "features.setup.key_replacement"(o)
end

---@type Program
return {
    position = 57,
    usage = "usher replace-recovery-key [--recovery-key FILE]   encrypt secrets and backups with a new recovery key\n",
    takes = function() return true end,
    run = function(o) return require("console.command").unless_defined(o, run, true) end,
}
