--- Tells whether a request is declared to change nothing.
local declared_reads = require "base.declared_reads"

---@param host table
---@param definition table
---@param words string[]
---@return boolean
return function(host, definition, words)
    if definition.read or definition.read_only then return true end
    local is_dry_run = declared_reads.has_flag(definition, words, "--dry-run")
    if definition.kind ~= "node" and is_dry_run then return true end
    if not (is_dry_run or declared_reads.is_read(definition, words)) then return false end
    return json.encode(host.define("usher:" .. definition.name) or false) == json.encode(definition) -- Not a user's.
end
