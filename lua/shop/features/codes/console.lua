--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["codes set-code"] = { times = "from to" },
        codes = {
            csv = "code kind declared used left amount percent per uses unlimited per_customer per_event events"
                .. " from to currency text price_list list",
        },
        ["set-code"] = {
            csv = "code kind declared used left amount percent per uses unlimited per_customer per_event events"
                .. " from to currency text price_list index list",
        },
    },
    is_code = function(copy, text) return copy:read("codes", "--", text) ~= nil end,
    set_up_spec = function(house, invented) require "console.scratch.spec_codes"(house, invented) end,
}
