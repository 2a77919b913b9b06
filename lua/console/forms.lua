--- The declaration of a subcommand or a word of the console (docs/internals/command-lines.md). syntax.lua parses by it,
--- and help/usage.lua derives the help and Tab from it.
local formats = require "console.output.formats"
local request_words = require "base.request_words"

local M = {}

---@class FormArgument A positional argument or an option, written as in `command{}`.
---@field [1] string The name. An option with one letter has one dash.
--- "bool", "string", "file" (a path on this machine), "int", "number" (an integer in any notation of Lua), "money" (in
--- minor units), or choices.
---@field [2] string|string[]
---@field help? string A phrase in Markdown. Without it, the argument is accepted but shown nowhere.
---@field meta? string What stands for the value in the usage.
---@field optional? boolean For a positional argument.
---@field required? boolean For an option.
---@field many? boolean It may repeat. Such an option's value is a list.
---@field default? any For an option.
---@field min? integer The least number, or the least length of a text.
---@field max? integer
---@field expects? string What an error says that the value must be.
---@field key? string The field that gets an option's value. The default is its name, with "_" for "-".
---@field for_client? boolean The flag is left out of `o.sent`, unless it has a value.

---@class Form The declaration of something that a user can type.
---@field name? string
---@field summary string
---@field description? string In Markdown, with links from docs/reference/.
---@field since? string
---@field example? string
---@field args? FormArgument[]
---@field options? FormArgument[]
---@field client? string The names of the client's options that it takes in the shell. The default is all.
---@field has_lax_flags? boolean It was released with flags that accept `=VALUE`, which only the cluster reads.
---@field passes_on? boolean After the first argument, unknown options are further arguments.
---@field options_before? integer With `passes_on`: so are its own options, once there are this many arguments.
---@field keeps_dashes? boolean With `passes_on`: so is `--`.

--- The options that the shell's `usher` takes out of every command line.
---@type FormArgument[]
M.CLIENT = {
    { "at", "string", meta = "ADDR", help = "the nodes to connect to, separated by commas. Defaults to `$USHER_ADDR`, "
        .. "then to the nodes of the profile. Use `rediss://HOST:PORT` for TLS" },
    { "config", "string", key = "profile", meta = "PROFILE", help = "the profile to use. Defaults to `default`" },
    { "file", "file", help = "the configuration file. Defaults to `./config.lua`, then `/etc/usher/config.lua`, then "
        .. "three nodes on localhost" },
    { "user", "string", meta = "NAME", help = "log in. The password comes from `$USHER_PASSWORD`, from the file "
        .. "`$USHER_PASSWORD_FILE`, or from a prompt" },
    { "ca", "file", key = "authority", meta = "FILE", help = "the certificate authority to trust for TLS" },
    { "w", "string", key = "format", meta = "FORMAT", help = "the output format: " .. formats.IN_WORDS },
}

--- Returns declared arguments in the form that `commands` lists. An option is also under its `flag`, such as "--at".
---@param specs? FormArgument[]
---@param are_options? boolean
---@return table
function M.arguments(specs, are_options)
    local list = {}
    for i, spec in ipairs(specs or {}) do
        local name, choices = spec[1], type(spec[2]) == "table" and spec[2] or nil
        local dashes = #name == 1 and "-" or "--"
        local flag = are_options and dashes .. name or nil
        list[i] = setmetatable({ name = name, type = choices and "one_of" or spec[2], choices = choices, flag = flag,
            key = spec.key or name:gsub("-", "_"), required = spec.required or not (flag or spec.optional) },
            { __index = spec })
        if flag then list[flag] = list[i] end
    end
    return list
end

M.CLIENT_OPTIONS = M.arguments(M.CLIENT, true)

--- Returns the client's options that a form takes in the shell.
---@param form Form
---@return table
function M.client_options(form)
    if not form.client then return M.CLIENT_OPTIONS end
    local specs = {}
    for _, spec in ipairs(M.CLIENT) do
        specs[#specs + 1] = form.client:find("%f[%l]" .. spec[1] .. "%f[%L]") and spec
    end
    return M.arguments(specs, true)
end

--- Matches words to a form's arguments, and validates nothing. The second result has the form's options.
---@param form Form
---@param words string[] Without the form's name.
---@param client? table The client's options, if the words may have those.
---@return MatchedLine, table
function M.match(form, words, client)
    local options = M.arguments(form.options, true)
    return request_words.match(words, 1, M.arguments(form.args), function(name, line, word)
        if client and client[name] then return client[name] end
        if #line.given >= (form.options_before or math.huge) then return nil end
        if options[name] or form.passes_on and line.given[1] then return options[name] end
        local takes_any_text = line.next and line.next.many and line.next.type == "string"
        return (word:find "^%-%-%S+$" or word:find "^%-%a[%w-]*$" and not takes_any_text) and request_words.FLAG
    end), options
end

return M
