--- The `tx` methods that plugins may use. A method that is not listed here, such as a newly added one, is unavailable
--- to plugins. Plugins get separate versions of `get`, `set`, `keys` and `settings` from engine/plugin_runner.lua.

--- Returns the set of the words in `names`, which are separated by white space.
local function set_of(names)
    local out = {}
    for name in names:gmatch "%S+" do out[name] = true end
    return out
end

return {
    --- Every plugin has these methods. Each either is read-only or changes only the plugin's own data.
    ---@type table<string, true>
    granted = set_of [[
        attempt best chart chart_plan charts code_applied codes count each_order enqueue event events events_by_start
        judge ledger near order order_field orders random raw rulesets seats_view single ticket tickets used within
    ]],
    --- A plugin has these methods if it lists them in `needs.tx`.
    ---@type table<string, true>
    declared = set_of [[
        amend block chart_put chart_remove confirm emit event_put event_rechart event_remove event_set extend finish
        forget give guest_key order_drop pay refund reissue reseat set_answers set_contact split swap take unblock
        waive
    ]],
}
