--- The commands that describe the session: its user, the node's profile and the available commands.
local node = ...
local feature_files = node.require "base.feature_files"

return {
    command {
        name = "whoami", kind = "node", group = "session", access = "public",
        since = "0.1.0", response = "User", in_dry_run = "run",
        summary = "Show the current user",
        example = "whoami",
        description = [[Returns the name, access level, staff role and roles of the user who sends the command.]],
        run = function(ctx) return ctx.user end,
    },
    command {
        name = "permissions", kind = "node", group = "session", access = "public",
        since = "0.3.0", response = "string[]", audience = "pages",
        summary = "List the commands that the current user may run",
        example = "permissions",
        description = [[Returns the names of the commands that the user's access level or staff role permits. Some
            options of these commands may still need more rights.]],
        options = { { "plugin", "string", means = "plugin", meta = "NAME",
            help = "list only the commands of this plugin" } },
        run = function(_, req)
            local names = json.list {}
            for _, definition in ipairs(node.commands()) do
                local is_wanted = not req.plugin or definition.plugin == req.plugin
                if is_wanted and node.may(definition.name) then names[#names + 1] = definition.name end
            end
            return names
        end,
    },
    command {
        name = "config", kind = "node", group = "session", access = "operator",
        since = "0.1.0", about_node = "reports", response = "Profile", in_dry_run = "run",
        summary = "Show the profile that this node runs with",
        example = "config",
        description = [[Returns the node's configuration, including default values. Passwords and secrets are left
            out.]],
        run = function() return node.config() end,
    },
    command {
        name = "commands", kind = "node", group = "session", access = "public",
        since = "0.1.0", response = "Command[]", in_dry_run = "run",
        summary = "List the definitions of all commands",
        example = "commands",
        description = [[Returns every command with its arguments, including the commands of the policy and of node
            scripts. This command is meant for programs; people can use `help`.]],
        args = { { "name", "string", selects = true, means = "command", optional = true,
            help = "list only this command, if it exists" } },
        run = function(_, req)
            local definitions = req.name and json.list { node.command(req.name) } or node.commands()
            for _, definition in ipairs(definitions) do
                definition.audience = nil
                definition.part = feature_files.part_of_command(definition)
            end
            return definitions
        end,
    },
}
