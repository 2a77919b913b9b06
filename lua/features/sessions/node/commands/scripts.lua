--- The commands that manage this node's scripts and running tasks.
local node = ...
local begin_reload = node.require "node.config.begin_reload"
local cluster_reload = node.require "features.sessions.node.cluster_reload"

--- Loads all node scripts again and then activates them together. If any of them fails, none is replaced. There are
--- three phases: "read" reads the files, "step" is repeated until all scripts are loaded, and "swap" activates them.
--- Returns true, or nil, a message and an error code.
local function reload(ctx)
    local done, message, code = begin_reload(node, "read")
    if not done then return nil, message .. "; the scripts keep running unchanged", code end
    if message then -- The call succeeded, so its message is a warning and not an error.
        message = "the list of scripts is unchanged, because the profile cannot be read: " .. message
        log.warn(message)
        ctx:progress(message)
    end
    while true do
        done, message, code = node.reload("step")
        if done then break end
        -- Here a message means that a script failed to load. Without a message, more steps are needed.
        if message then return nil, message .. "; the scripts keep running unchanged", code end
        sleep(0) -- Let other requests run between the steps.
    end
    done, message, code = node.require "features.sessions.node.script_check"(node, ctx)
    if done then done, message, code = node.reload("swap") end
    if not done then return nil, message .. "; the scripts keep running unchanged", code end
    ctx:progress("all scripts were reloaded on " .. node.status().address)
    return true
end

--- Returns the handlers that this node's scripts have registered, as one list.
local function hooks()
    local list = json.list()
    for _, script in ipairs(node.scripts()) do
        for _, handler in ipairs(script.handlers or {}) do list[#list + 1] = handler end
    end
    return list
end

if node.every then node.every(cluster_reload.TICK_MS, function() cluster_reload.tick(node) end) end

return {
    command {
        name = "scripts", kind = "node", group = "scripts", access = "operator",
        since = "0.1.0", about_node = "changes", response = "Script[]|Hook[]|NodeReloaded[]",
        summary = "List or reload the scripts of this node",
        example = "scripts reload",
        description = [[`list` shows the node scripts with their state and errors. `hooks` shows their hooks and timers.
            `reload` reads the profile's list of scripts and the scripts themselves again, and then lists them. If any
            script fails to load, or its check finds an error, the previous versions of all scripts keep running.
            `clear` ends the warnings of `doctor` about commits that scripts have lost so far, on all nodes.]],
        args = {
            { "action", "one_of", choices = { "list", "hooks", "reload", "clear" }, default = "list",
                help = "what to do" },
        },
        options = { { "cluster", "bool", help = "with `reload`, make every node reload its own files" } },
        errors = {
            BADARG = "A script fails to load, or its check finds an error.",
            CONFLICT = "`--cluster` is given, and a node still runs a version without it.",
            NOTREADY = "`--cluster` is given, and a node does not respond.",
        },
        run = function(ctx, req)
            if req.cluster then
                if req.action ~= "reload" then return nil, "--cluster applies only to `scripts reload`", "BADARG" end
                return cluster_reload.run(node, function() return reload(ctx) end)
            end
            if req.action == "hooks" then
                return hooks(), { columns = { "hook", "where", "at", "calls", "errors", "missed", "queued",
                    "skipped", "behind" } }
            end
            if req.action == "reload" then
                local done, message, code = reload(ctx)
                if not done then return nil, message, code end
                if node.members()[2] then ctx:progress "to reload the other nodes too, add --cluster\n" end
            elseif req.action == "clear" then
                local done, message, code = cluster_reload.clear(node)
                if not done then return nil, message, code end
            end
            local list = json.list()
            for i, script in ipairs(node.scripts()) do
                script.hooks = #(script.handlers or {})
                script.handlers, script.tasks = nil, nil
                list[i] = script
            end
            return list, { columns = { "script", "state", "memory", "hooks", "checks", "commands", "errors",
                "last_error" } }
        end,
    },
    command {
        name = "ps", kind = "node", group = "scripts", access = "operator",
        since = "0.1.0", about_node = "reports", response = "Task[]", in_dry_run = "run",
        summary = "List the scripts and statements running on this node",
        example = "ps",
        description = [[Lists the running tasks: scripts, console statements, node commands and hooks that are currently
            busy.]],
        run = function()
            return node.tasks(), { columns = { "id", "name", "user", "state", "age_ms", "instructions", "memory" } }
        end,
    },
    command {
        name = "kill", kind = "node", group = "scripts", access = "operator",
        since = "0.1.0", about_node = "changes", response = "Killed",
        summary = "Stop a running script or statement",
        example = "kill 7",
        description = [[Stops a task on this node. Commands that the task has already completed are not undone.]],
        args = { { "id", "int", means = "task", help = "the task's ID, as listed by `ps`" } },
        errors = { NOTFOUND = "No task with this ID is running on this node." },
        run = function(_, req)
            local address = node.status().address
            if node.kill(req.id) then return { node = address, killed = req.id } end
            return nil, ("no task with ID %d is running on %s; see `ps`"):format(req.id, address), "NOTFOUND"
        end,
    },
}
