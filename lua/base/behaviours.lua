--- What changes for code that declares a version of Usher, as in `usher "0.8"`. Only this module compares declared
--- versions. `./dev docs` writes the table to docs/reference/versions.md, so its links start from there.
local M = {}

--- Each row has a name, the first version with the behaviour, the code that it concerns, and its description.
---@type [string, string, string, string][]
M.ALL = {
    -- src/policy implements the first two for any declared version.
    { "strict_order_fields", "0.4", "All", "Reading a field that an order lacks is an error. Outside a transaction, an "
        .. "order has its lists and `refund_owed`, and a place has `count` and `area`, even where the response omits "
        .. "them." },
    { "replaces_for_all", "0.4", "Policies",
        "A command [replaces a built-in one](../program/commands.md#replace-a-built-in-command) for every caller." },
    { "ask_per_event", "0.4", "Policies, plugins", "In a price function, `ask.event`, `ask.seats` and `ask.size` refer "
        .. "to the ticket's event, even if the order has several. So do they in a `charges` function, if the order's "
        .. "events have different rulesets." },
    { "strict_plugins", "0.4", "Plugins",
        "[Mistakes](../program/plugins.md#mistakes-that-the-installation-reports) are errors." },
    { "views", "0.4", "Plugins", "A command can have a `view`." },

    { "only_declared_types", "0.5", "Policies", "A policy that has `types` rejects other ticket types." },
    { "charges_per_event", "0.5", "Policies",
        'Charges can have `per = "event"`, and a `charges` function also sees each event of an order alone.' },
    { "bounded_numbers", "0.5", "Policies, plugins",
        "A guest can pass a negative number only if the command's `guest.bounds` allow it." },
    { "more_views", "0.5", "Plugins",
        "A view can have a `group`, the place `tasks` or `search`, a picker and the block `day`." },

    { "unplaced_views", "0.6", "Plugins", "A view can have the place `none`." },
    { "goods", "0.6", "Plugins", "A plugin can have the section `counter`." },

    { "check_refuses", "0.7", "Scripts",
        "A script does not run if its [check](../program/lua.md#check-a-script) finds a mistake." },
    { "strict_globals", "0.7", "Scripts, console", "Reading a global that has never been assigned is an error." },
    { "nil_filters", "0.7", "Scripts, console",
        "A filter that is nil is an error, unless you [omit it on purpose](../program/lua.md#omit-an-argument)." },
    { "arguments_raise", "0.7", "Scripts, console",
        "An argument that cannot be passed to a command raises an error, instead of returning `BADARG`." },
    { "typed_values", "0.7", "Scripts, console",
        '`usher.set` stores a value with its type, so the string `"4711"` stays a string.' },
    { "unfinished_run_refuses", "0.7", "Scripts",
        "`usher run` refuses to start a script again whose earlier run is unfinished." },
    { "unknown_option_refuses", "0.7", "Scripts",
        "A script does not write if it gets an [option that it does not have](older-forms.md#scripts-before-08)." },
    { "hooks_in_specs", "0.7", "Scripts", "In a spec, the fixture's changes fire a node script's hooks." },
    { "strict_pipes", "0.7", "Console",
        "Piped lines stop at the first error, and a `$` value that only a terminal would evaluate is an error." },

    { "limited_stalls", "0.8", "Scripts",
        "Work that cannot pause, such as one pattern match, has a [time limit](runs.md#time-and-memory)." },
    { "late_run_options", "0.8", "Scripts",
        "The options of `run` also count after the script's name, and a script declares its own." },
    { "bounded_runs", "0.8", "Scripts", "A client script writes only within "
        .. "[bounds](../program/scripts.md#when-run-asks), and its interrupted runs count whatever their arguments." },
    { "jobs_are_runs", "0.8", "Scripts, plugins",
        "The next attempt of a [scheduled job](../program/node-scripts.md#schedule-nightly-work) resumes the last." },
    { "unique_unit_keys", "0.8", "Scripts", "A key that occurs twice in `script.units` fails the run." },
    { "all_nil_filters", "0.8", "Scripts",
        'The check of nil filters sees all of the script\'s modules, and keys such as `["event"]`.' },
    { "optional_filters", "0.8", "Scripts", "A filter may be an option of `script.arguments` that was not given." },
    { "whole_lists", "0.8", "Scripts, console", "An argument that is a list cannot also have named keys." },
    { "pipes_refuse_questions", "0.8", "Console", "A piped line that would ask at a terminal is refused." },

    { "inherited_charges_once", "0.9", "Policies", "Rulesets that inherit the policy's `charges` have them "
        .. "[together](prices.md#charges-for-several-events), so a fee per order is charged once." },
    { "twin_run_refuses", "0.9", "Scripts", "Without a terminal, a client script does not start writing while a run "
        .. "with the same arguments [is still going](runs.md#when-a-script-may-write)." },
    { "other_sources_refuse", "0.9", "Scripts", "Without a terminal, a client script is resumed with "
        .. "[another text or other input](runs.md#corrections) only after `--yes`." },
}

local is_known = {}
for _, row in ipairs(M.ALL) do is_known[row[1]] = true end

--- All code has every behaviour.
---@param name string
---@return boolean
function M.has(_, name) return is_known[name] or error("there is no behaviour " .. name, 2) end

M.problem = require("base.release").problem

return M
