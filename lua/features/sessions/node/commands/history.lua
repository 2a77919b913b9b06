--- Commands that the console runs itself. They are defined here only so that help and completion know them.

--- Returns a command function that always fails, saying that the command only works in the console.
local function console_only_error(name, text)
    return function() return nil, ("`%s` only works in the console: %s"):format(name, text), "BADARG" end
end

return {
    command {
        name = "history", kind = "node", group = "session", access = "public",
        since = "0.1.0", console_only = true,
        summary = "Show the console's history",
        example = "history 20",
        description = [[Lists the lines that were typed in this and earlier console sessions. Press Ctrl-R to search
            them.]],
        args = { { "count", "int", selects = true, optional = true,
            help = "show only this many of the newest lines" } },
        errors = { BADARG = "The command was sent to a node instead of typed in a console." },
        run = console_only_error("history", "type it in `usher console`"),
    },
    command {
        name = "exit", aliases = { "quit" }, kind = "node", group = "session", access = "public",
        since = "0.1.0", console_only = true,
        summary = "Leave the console",
        example = "exit",
        description = [[Closes the console. The node keeps running.]],
        errors = { BADARG = "The command was sent to a node instead of typed in a console." },
        run = console_only_error("exit", "it leaves `usher console`"),
    },
}
