--- What the client knows about these commands (base/console_declarations.lua).

--- Asks before `set-code` replaces a gift card that has a balance.
---@param talk Talk
---@param line MatchedLine
local function ask_about_card(_, talk, line, definition)
    if not line.given[1] or line.options["--dry-run"] == "" then return {} end
    local found = require("console.program").try(talk.call, { "usher:codes", "--", line.given[1] })
    local card = found and found[1]
    if not (card and card.kind == "gift-card" and not card.declared and card.left > 0) then return {} end
    talk.show(found)
    talk.confirm "This will replace a gift card that has a balance. Continue?"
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
            dialogue = ask_about_card,
            csv = "code kind declared used left amount percent per uses unlimited per_customer per_event events"
                .. " from to currency text price_list index list",
        },
    },
    is_code = function(copy, text) return copy:read("codes", "--", text) ~= nil end,
    set_up_spec = function(house, invented) require "console.scratch.spec_codes"(house, invented) end,
}
