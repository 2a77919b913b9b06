--- What the client knows about these commands (base/console_declarations.lua).

--- The fields that limit a code, and the options that state them.
local LIMITS = { { "events", "--event" }, { "from", "--from" }, { "to", "--to" }, { "per_customer", "--per-customer" },
    { "per_event", "--per-event" } }

--- Returns the options for those limits of a code that a line does not state again.
---@param line MatchedLine
local function dropped_limits(code, line)
    local dropped = {}
    for _, limit in ipairs(LIMITS) do
        if code[limit[1]] and not line.options[limit[2]] then dropped[#dropped + 1] = limit[2] end
    end
    if (code.uses or 1) > 1 and not (line.options["--uses"] or line.options["--unlimited"]) then
        dropped[#dropped + 1] = "--uses"
    end
    return dropped
end

--- Asks before `set-code` replaces a gift card that has a balance, or drops a limit of a code.
---@param talk Talk
---@param line MatchedLine
local function ask_about_code(_, talk, line, definition)
    if not line.given[1] or line.options["--dry-run"] == "" then return {} end
    local found = require("console.program").try(talk.call, { "usher:codes", "--", line.given[1] })
    local code = found and found[1]
    if not code or code.declared then return {} end
    local losses, dropped = {}, dropped_limits(code, line)
    local is_card = code.kind == "gift-card" and code.left > 0
    losses[1] = is_card and "replace a gift card that has a balance" or nil
    losses[#losses + 1] = dropped[1] and "drop the code's " .. table.concat(dropped, ", ")
    if not losses[1] then return {} end
    talk.show(found)
    talk.confirm(("This will %s. Continue?"):format(table.concat(losses, ", and ")))
    local options = require("base.request_words").arguments_of(definition)
    return rawget(options, "--yes") and { "--yes" } or {} -- A node of 0.9.0 lacks the option.
end

---@type FeatureConsole
return {
    commands = {
        ["codes set-code"] = { times = "from to" },
        codes = {
            csv = "code kind declared used left amount percent per uses unlimited per_customer per_event events"
                .. " from to currency text price_list list",
        },
        ["remove-code"] = { confirm = { "delete this code, and any balance on it" } },
        ["set-code"] = {
            dialogue = ask_about_code,
            csv = "code kind declared used left amount percent per uses unlimited per_customer per_event events"
                .. " from to currency text price_list index list",
        },
    },
    is_code = function(copy, text) return copy:read("codes", "--", text) ~= nil end,
    set_up_spec = function(house, invented) require "console.scratch.spec_codes"(house, invented) end,
}
