--- The command `reload-step`, through which the nodes take part in `scripts reload --cluster` and `scripts clear`.
local stored = require "features.sessions.stored"

local RESULTS_MAX, TEXT_BYTES_MAX = 64, 512

---@class ReloadRound
---@field round integer
---@field time integer When it began.
---@field results { node: string, error?: string }[] The nodes that have tried to reload.
---@field cleared? integer The log index up to which a person has cleared the lost commits.

local function run(tx, req)
    local current = tx:get(stored.reload.key) or { round = 0 }
    if req.cleared then
        current.cleared = req.cleared
        tx:set(stored.reload.key, current)
        return { round = current.round }
    end
    if not req.round then
        current = { round = current.round + 1, time = tx.now, results = json.list {}, cleared = current.cleared }
    end
    if #req.node > TEXT_BYTES_MAX or #(req.error or "") > TEXT_BYTES_MAX then
        deny { code = "TOOBIG", message = ("an address or an error has at most %d bytes"):format(TEXT_BYTES_MAX) }
    end
    local is_current = current.results and (req.round or current.round) == current.round
    if is_current and #current.results < RESULTS_MAX then
        table.insert(current.results, { node = req.node, error = req.error })
        tx:set(stored.reload.key, current)
    end
    return { round = current.round }
end

return command {
    name = "reload-step", group = "scripts", kind = "transaction", access = "operator", staff_role = "none",
    since = "0.7.0", response = "ReloadStep", audience = "usher",
    summary = "Ask the nodes to reload their scripts, or report a node's result",
    example = "reload-step localhost:6000",
    description = [[`scripts reload --cluster` uses this command internally. Without `--round`, it begins a round, in
        which each other node reloads its scripts and reports the result.]],
    args = { { "node", "string", means = "internal", help = "the address of the node that has tried to reload" } },
    options = {
        { "round", "int", help = "the round to which the result belongs" },
        { "error", "string", means = "internal", help = "why the reload has failed" },
        { "cleared", "int", meta = "INDEX", help = "instead, let all nodes forget the commits lost up to this index" },
    },
    errors = { CONFLICT = "A node still runs a version without this command." },
    run = run,
    again = function(tx) return { round = (tx:get(stored.reload.key) or { round = 0 }).round } end,
}
