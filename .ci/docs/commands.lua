-- Generates the command reference from the declarations of the commands, the subcommands and the console's words.
local markdown = require "lib.markdown"
local definitions = require "lib.definitions"
local example = require "node.api.example"
local feature_files = require "base.feature_files"
local http = require "node.api.routes"
local outline = require "features.sessions.command_outline"

local subcommands, usage = definitions.require "console.subcommands", definitions.require "console.help.usage"
local required = markdown.required

local GROUPS = { "orders", "events", "policy", "values", "cluster", "scripts", "session" }
local TITLES = { orders = "Orders", events = "Events and charts", policy = "Policies", values = "Key-value store",
    cluster = "Cluster", scripts = "Scripts and webhooks", session = "Session" }

local INTRODUCTION = [[
# Commands

This page describes the built-in commands, without the steps that only Usher calls. A policy or a node script can add
more; `usher help all` lists the commands of a running node. You can send a command in any of these ways:

| Interface | Example |
|---|---|
| [Command line](../program/console.md) | `usher hold 1 ann A1` |
| [Console](../program/console.md) | `hold 1 ann A1` |
| [HTTP](../connect/http.md) | `POST /v1/hold` with `{"event":"1","customer":"ann","seats":["A1"]}` |
| [Redis client](resp.md) | `HOLD 1 ann A1` |
| [Lua script](../program/scripts.md) | `usher.hold { event = "1", customer = "ann", seats = { "A1" } }` |

Over HTTP and in Lua, arguments are given by name and options lose their leading dashes. An argument that accepts
several values is a list, and a flag is `true`.

The examples assume a cluster on localhost that has a chart `hall` and an event `1`. Replace `7H2K` and `9X3M` with the
IDs of your own orders.

The core's commands come first, and then those that `usher-core` lacks.]]

-- Markdown table rows cannot be wrapped.
-- luacheck: push no max line length
local CONVENTIONS = [[
## Argument types

| Type | Format |
|---|---|
| event, order, chart, customer | An ID of 1 to 128 bytes of printable UTF-8. It cannot contain spaces or any of `: * = / ,`, and cannot start with `-`. |
| seat | A label (`A1`), a range in physical order (`A1..A8`), a seat at another event (`2:A1`), or places in a general admission area (`FLOOR*3`). Append a ticket type as in `A1=child`. In JSON, `{"seat":"A1","event":"2","type":"child"}` also works. |
| category | The name of a price category in the event's chart. |
| duration | A number of seconds, or a number with a unit, such as `90s`, `15m` or `2h`. |
| time | `2026-05-01T10:00` in UTC or with an offset such as `+03:00`, milliseconds or seconds since 1970, or a duration such as `2h` for two hours ago. |
| money | An integer in the minor unit of the currency, such as cents. |
| json | JSON text. On the command line and in the console, `@FILE` reads it from a file. |
| node | A node's address, as `host:port`. |
| file | A path. On the command line and in the console, it is on your machine. |
| int, string | An integer, or any UTF-8 text. |
| flag | An option without a value. |

## Common options

| Option | Applies to | Meaning |
|---|---|---|
| `--request ID` | Writes | Makes retries safe. Requests with the same ID have one effect and the same response. Generate one ID for each customer action, and reuse it on retries. Results are remembered for 24 hours or 1,000,000 IDs. Over HTTP, use the `Idempotency-Key` header. |
| `--dry-run` | Writes and reads | Evaluates the request without changing anything. The response gains the fields of [DryRun](responses.md#dryrun). |
| `--linearizable` | Reads | Checks with the leader that the data is current. |
| `--columns NAME,...` | The shell and the console | [Chooses the columns](../program/command-line.md#choose-columns) of the output. `all` shows every field. |
| `--sort [-]COLUMN` | The shell and the console | [Sorts a list](../program/command-line.md#sort-and-filter). With `-`, the highest value comes first. |
| `--filter CONDITION` | The shell and the console | [Selects the rows](../program/command-line.md#sort-and-filter) of a list, as in `--filter 'balance>0'`. May be repeated. |
| `--day DAY` | The shell and the console | [Selects one day](../program/command-line.md#sort-and-filter) in a list whose command has no such option. |
| `--min-index N` | Reads | Waits until the node has applied this log index, for example the `index` of an earlier response. |
| `--local` | Reads | Uses the node's data without waiting, even if it is stale. |

Each command's section says whether it is a write, a read or a node command. A local read may lag a few milliseconds
behind writes that went through other nodes. A node command runs on the node that receives it.

The `usher` binary also accepts these options:

%s
| `--yes` | Skips the confirmation that dangerous commands ask for in a terminal. |

## Access levels

Each access level includes the permissions of the levels that are listed before it in this table.

| Level | Allows |
|---|---|
| `public` | Viewing events, seats and prices. |
| `client` | Taking seats, and changing orders by their ID. |
| `operator` | Managing events, listing all orders, and inspecting nodes and scripts. |
| `admin` | Changing the policy, the members and the API keys, and making backups. |

A user can have a [staff role](../sell/box-office.md#give-your-staff-logins-and-roles) instead of a level. If staff may
run a command, its entry on this page names the lowest staff role that is allowed to.

## Common errors

Each command's section lists the errors that are specific to it. Any command can also fail with `BADARG` if an argument
is malformed, with `NOAUTH` or `NOPERM` if the user lacks the access level, and with the temporary errors in the
[error reference](errors.md).]]
-- luacheck: pop

local function code_block(text) return "```sh\n" .. text .. "\n```" end

--- Returns the sentence that names the first version of a command, if that is 0.9.0 or later.
local function since(version)
    local major, minor = (version or "0.0"):match "^(%d+)%.(%d+)"
    return (tonumber(major) > 0 or tonumber(minor) >= 9) and (" Since %s."):format(version) or ""
end

local function kind_of(command)
    if command.kind == "node" then return "Node command" end
    return command.read and markdown.sentence(command.read):sub(1, -2) .. " read" or "Write"
end

local function http_forms(command)
    if command.console_only then return "No HTTP form" end
    local forms = { ("`POST /v1/%s`"):format(command.name) }
    for _, route in ipairs(http.routes) do
        if route.command == command.name and route.response and route[2]:find "^/v1/" then
            forms[#forms + 1] = ("`GET %s`"):format(route[2]:gsub("{(%w+)}", string.upper))
        end
    end
    for _, route in ipairs(http.routes_of(command)) do
        forms[#forms + 1] = route[2]:find "^/v1/" and ("`GET %s`"):format(route[2]) or nil
    end
    return "HTTP: " .. table.concat(forms, " or ")
end

local function argument_row(command, argument)
    local text = markdown.sentence(required(argument.help, ("the help of %s %s"):format(command.name, argument.name)))
    if argument.choices then text = ("%s One of `%s`."):format(text, table.concat(argument.choices, "`, `")) end
    if (argument.default or "") ~= "" then
        local unit = argument.type == "duration" and tonumber(argument.default) and "s" or ""
        text = ("%s Defaults to `%s%s`."):format(text, argument.default, unit)
    end
    local kind = ({ bool = "flag", one_of = "string" })[argument.type] or argument.type
    return { ("`%s%s`"):format(argument.option and "--" or "", argument.name),
        (argument.many and "list of " or "") .. kind, argument.required and "yes" or "no", text }
end

local function error_rows(command)
    local rows = {}
    for code, text in pairs(command.errors) do
        rows[#rows + 1] = { ("[`%s`](errors.md#%s)"):format(code, code:lower()), text }
    end
    table.sort(rows, function(a, b) return a[1] < b[1] end)
    return rows
end

local function examples_of(command)
    local line = required(command.example, "the example of " .. command.name)
    if command.console_only and command.group == "session" then return "In the console, type `" .. line .. "`." end
    if command.console_only then return code_block("usher " .. line) end
    local body = required(example.body(command), "a valid example of " .. command.name)
    return code_block(("usher %s\ncurl localhost:8000/v1/%s --json '%s'"):format(line, command.name, body))
end

--- Returns the sentence that names a command's response type. Alternatives are listed one by one.
local function response_text(expression)
    local forms = {}
    for form in expression:gsub("%b()", function(group) return (group:gsub("|", "\0")) end):gmatch "[^|]+" do
        forms[#forms + 1] = markdown.type((form:gsub("\0", "|")), "responses.md")
    end
    if #forms == 1 then return ("Response: %s."):format(forms[1]) end
    return "Depending on the request, the response is one of these:\n\n- " .. table.concat(forms, "\n- ")
end

local function add_command(out, command)
    local function add(block) out[#out + 1] = block end
    local function field(key) return required(command[key], ("the %s of %s"):format(key, command.name)) end
    add("### " .. command.name)
    field "summary" -- Only `help` shows it.
    add(("`%s`"):format(command.usage))
    local access = ("`%s`"):format(command.access)
    if field "staff_role" ~= "none" and command.access ~= "public" then
        access = ("%s (staff need the role `%s`)"):format(access, command.staff_role)
    end
    add(("%s. Required access level: %s. %s.%s%s"):format(kind_of(command), access, http_forms(command),
        since(field "since"),
        command.aliases[1] and (" Also called `%s`."):format(table.concat(command.aliases, "`, `")) or ""))
    add(field "description" .. (command.audience == "pages" and "\n\nThis command exists for Usher's own pages." or ""))
    if command.about_node then
        add(("It %s [one node](../program/command-line.md#commands-about-one-node)."):format(
            command.about_node == "reports" and "reports on" or "changes"))
    end
    local rows = {}
    for i, argument in ipairs(command.args) do rows[i] = argument_row(command, argument) end
    if #rows > 0 then add(markdown.table({ "Argument", "Type", "Required", "Meaning" }, rows)) end
    if not command.console_only then add(response_text(field "response")) end
    if next(command.errors) then add(markdown.table({ "Error", "Cause" }, error_rows(command))) end
    add(examples_of(command))
end

local function argument_table(arguments)
    local rows = {}
    for i, argument in ipairs(arguments) do
        local label = usage.label(argument):gsub("|", "` or `")
        rows[i] = { ("`%s`"):format(label), markdown.sentence(usage.meaning(argument)) }
    end
    return rows[1] and markdown.table({ "Argument", "Meaning" }, rows)
end

local function add_form(out, heading, line, form)
    local function add(block) out[#out + 1] = block end
    add("### " .. heading)
    add(("`%s`"):format(line))
    add(required(form.summary, "the summary of " .. heading) .. "." .. since(form.since))
    add(form.description)
    add(argument_table(usage.shown(form)))
    add(form.example and code_block(form.example) or nil)
end

local function text()
    require("lib.declarations").check()
    local commands, index, entries = {}, {}, {}
    for _, command in ipairs(definitions.all()) do
        assert(feature_files.part_of_command(command) == command.part,
            command.name .. " needs `since`, and its definition must start with its name (lua/base/source_tree.lua)")
        if command.audience ~= "usher" then table.insert(commands, command) end
    end
    local sections = outline(commands, GROUPS)
    for i, section in ipairs(sections) do
        local title = assert(TITLES[section.group], section.commands[1].name .. " is in an unknown group")
        if section.part ~= "core" then title = ("%s in the %s"):format(title, section.part) end
        local links = {}
        entries[#entries + 1] = "## " .. title
        for k, command in ipairs(section.commands) do
            links[k] = ("[%s](#%s)"):format(command.name, command.name)
            add_command(entries, command)
        end
        index[i] = { title, table.concat(links, ", ") }
    end
    local links = {}
    entries[#entries + 1] = "## Subcommands of the binary\n\nThe `usher` binary runs these subcommands itself, "
        .. "except for the verbs that it passes to [`policy`](#policy) and [`plugin`](#plugin). "
        .. "They exit with status 0 on success, 1 on failure, and 2 for invalid arguments."
    for i, form in ipairs(subcommands.forms()) do
        links[i] = ("[%s](#usher-%s)"):format(form.name, (form.name:gsub(" ", "-")))
        add_form(entries, "usher " .. form.name, "usher " .. usage.line(form), form)
    end
    index[#index + 1] = { "Subcommands of the binary", table.concat(links, ", ") }
    for _, place in ipairs { { "prompt", "console", "Words of the console" },
        { "scratch", "scratch", "Words of a scratch copy" } } do
        links, entries[#entries + 1] = {}, "## " .. place[3]
        for i, word in ipairs(definitions.require("console.words").of(place[1])) do
            links[i] = ("[%s](#%s-%s)"):format(word.name, place[2], (word.name:gsub(" ", "-")))
            add_form(entries, place[2] .. ": " .. word.name, usage.line(word), word)
        end
        index[#index + 1] = { place[3], table.concat(links, ", ") }
    end
    return markdown.page("the declarations in lua/",
        { INTRODUCTION, markdown.table({ "Group", "Commands" }, index),
            CONVENTIONS:format(argument_table(definitions.require("console.forms").CLIENT_OPTIONS)),
            table.unpack(entries) })
end

return { page = "docs/reference/commands.md", text = text, examples_of = examples_of }
