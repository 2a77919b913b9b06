--- Implements `usher version`.
local native = require "console.native"
local program = require "console.program"

---@type Program
return {
    position = 170, client = "", only_first = true, since = "0.1.0", summary = "Print the version",
    description = "Prints the version, and the commit that the binary was built from.",
    example = "usher version",
    run = function(o)
        -- A build from a source archive has no commit.
        local commit = o.commit ~= "" and (" (commit %s)"):format(o.commit) or ""
        local part = native.is_core_alone and " (the core alone)" or ""
        program.say(("usher %s%s%s with %s"):format(native.version, part, commit, native.lua_release))
    end,
}
