--- The command `complete-argument`, which runs the tab completion function of a policy's command. It is needed because
--- such a function can run only in the policy VM.
local helpers = require "engine.order_helpers"

--- Calls the completion function of a command's argument, and returns the suggested values that start with req.prefix.
local function complete(tx, req)
    local words, suggest = json.list {}, tx:completion(req.name, req.argument)
    for _, word in ipairs(suggest and suggest(tx, req.prefix) or {}) do
        word = tostring(word)
        if word:sub(1, #req.prefix) == req.prefix and #words < helpers.LIST_MAX then words[#words + 1] = word end
    end
    return words
end

return command {
    name = "complete-argument", group = "session", kind = "transaction", access = "public", read = "local",
    since = "0.1.0", secret = true, response = "string[]", audience = "usher",
    summary = "List the completions for an argument of a policy's command",
    example = "complete-argument hold event 1",
    description = [[Calls the `complete` function of an argument and returns the candidates that start with the prefix.
        The console uses this command for Tab completion, and you can use it to debug a `complete` function. The list is
        empty if the argument has no `complete` function.]],
    args = {
        { "name", "string", means = "command", meta = "COMMAND", help = "the command's name" },
        { "argument", "string", means = "text", help = "the name of one of its arguments or options" },
        { "prefix", "string", selects = true, means = "text", default = "", help = "the text typed so far" },
    },
    errors = { NOTFOUND = "The policy has no such command.", NOPERM = "The user may not run that command." },
    run = complete,
}
