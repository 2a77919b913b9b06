--- The part of `usher.script` that the scheduled jobs of node scripts and plugins have. Client scripts get
--- node/scripts/tools.lua instead, and node/scripts/script_types.lua documents both.
local M = {}

local function journal(name)
    return require("node.scripts.runs.calls").journal()
        or error(("script.%s works only in a client script, and in a scheduled job"):format(name), 3)
end

function M.units(name, items, key) return require "node.scripts.runs.units"(journal "units", name, items, key) end

function M.limit(limits) return journal("limit").run:limit(limits) end

-- All jobs of a VM share this module, but each has its own start.
setmetatable(M, { __index = function(_, name) return name == "started_at" and journal(name).run.started_at or nil end })

return M --[[@as ScriptModule]]
