--- Runs `backup FILE` in the client, so that the file is written on this machine instead of on the node.
local host = require "base.host"
local program = require "console.program"

local M = {}

---@type Form
M.FORM = { name = "backup", summary = "Download a backup; see `help backup`",
    args = { { "file", "file", min = 1, help = "a new file" } },
    options = { { "stale", "bool", help = "do not ask the leader" }, { "keep", "string" } } }

--- Tells whether the client runs this command itself. With --request, the node saves FILE on its own disk.
---@param words string[]
function M.is_local(words) return words[1] == "backup" and #words > 1 and not program.has_option(words, "--request") end

--- Downloads the backup. Ctrl-C must be caught.
---@param connection Connection
---@param words string[]
---@param o Invocation
---@return string json The response.
---@return string note A sentence for the operator.
function M.run(connection, words, o)
    local line = require("console.syntax").parse(M.FORM, program.from(words, 2))
    local file, is_stale = line.args[1], line.stale
    if line.keep then program.usage_error(line, "--keep is only for backups on the node's disk, as from a script") end
    if file == "-" then program.usage_error(line, "backup cannot write to standard output") end
    local members = connection:backup(file, is_stale and "--stale" or nil):match "^{(.+)}$"
    local name = utf8.len(file) and file or file:gsub("[\128-\255]", "\u{FFFD}")
    local json = ('{"file":%s%s}'):format(host.json.encode(name), members and "," .. members or "")
    if is_stale then
        return json, ("%s is complete: it contains what %s had committed, which may be out of date")
            :format(file, connection:address())
    end
    local restore = program.join({ "usher", "restore", file, "--id", "0" }, o.file and { "--file", o.file } or {},
        o.profile and { "--config", o.profile } or {})
    for i, word in ipairs(restore) do restore[i] = program.shell_word(word) end
    return json, ("%s is complete: it contains everything that was acknowledged before the backup began. To create a "
        .. "new cluster from it, run: %s"):format(file, table.concat(restore, " "))
end

return M
