--- The command `reload`, which applies changes to the node's configuration file without a restart
--- (docs/operate/configure.md).
local node = ...
local begin_reload = node.require "node.begin_reload"

--- Writes the outcome of a reload to the node's log, because a reload that SIGHUP triggers has no client to respond to.
local function log_outcome(outcome)
    log.info(#outcome.reloaded == 0 and "nothing has changed"
        or ("applied %s, and closed %d connections"):format(table.concat(outcome.reloaded, ", "),
            outcome.closed))
    if #outcome.need_restart > 0 then
        log.warn("these keys need a restart: " .. table.concat(outcome.need_restart, ", "))
    end
end

return {
    command {
        name = "reload", kind = "node", group = "cluster", access = "admin", staff_role = "none",
        since = "0.3.0", response = "Reloaded",
        summary = "Apply changed users, secrets and limits on this node",
        example = "reload",
        description = [[Reads the node's configuration file again, and applies `users`, `secret`, `web.guests`,
            `web.guest_limits`, a replaced `master_key` and the limits for scripts. The response lists other changed
            keys, which need a restart.
            If the command fails, the node keeps its previous configuration. Run the command once for each node, and
            select the node with `--at`.

            The node closes a client's connection if the user or the password with which the client logged in was
            removed, or if that user's rights have changed. SIGHUP also runs this command.]],
        errors = {
            BADARG = "The file is invalid, or it adds or removes the key `secret` or `users`.",
            NOTFOUND = "The file cannot be read.",
            CONFLICT = "With the new secrets, this node and another member could not connect to each other.",
        },
        run = function()
            local outcome, message, code, hint = begin_reload(node, "settings")
            if not outcome then return nil, message .. "; nothing was reloaded", code, hint end
            log_outcome(outcome)
            return { node = node.status().address, reloaded = json.list(outcome.reloaded),
                need_restart = json.list(outcome.need_restart), closed = outcome.closed }
        end,
    },
}
