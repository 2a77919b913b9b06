--- The `tx` methods that plugins may use. A method that is not listed here, such as a newly added one, is unavailable
--- to plugins.
local set_of = require("base.collections").set_of

local function kinds_of(groups)
    local out = {}
    for kind, names in pairs(groups) do
        for name in pairs(set_of(names)) do out[name] = kind end
    end
    return out
end

return {
    --- Every plugin has these methods, in a version that is made for it.
    ---@type table<string, true>
    own = set_of [[
        bank_account broken_rules call get is_suspended issue_paid_cards item item_orders items jobs keys
        may_pay_later publish purchase quota quote_items records restored_at set settings
    ]],
    --- Every plugin has these methods. Each either is read-only or changes only the plugin's own data.
    ---@type table<string, true>
    granted = set_of [[
        attempt best bill chart chart_plan charts code_applied codes count each_order enqueue event events
        events_by_start item_counts judge ledger near order order_field orders random raw return_fees rulesets
        seats_view single ticket tickets used within
    ]],
    --- A plugin has each of these methods if it lists the other one in `needs.tx`.
    ---@type table<string, string>
    implied = kinds_of { pay = "await_undo", waive = "deposit deposit_status end_deposit",
        import = "import_order", confirm = "confirm_sale", move = "correct_tickets" },
    --- The kinds of permission whose methods only a feature's plugin.lua implements.
    ---@type table<string, true>
    of_features = set_of "codes hold-items import issue-codes items",
    --- A plugin has these methods if it lists them in `needs.tx`. Each maps to the kind of permission under which
    --- features/plugins/permissions.lua shows it.
    ---@type table<string, string>
    declared = kinds_of {
        book = "book confirm extend hold",
        ["change-orders"] = "give move reissue set_answers set_contact split swap",
        amend = "amend terms",
        lines = "add_item add_line remove_item remove_line",
        cancel = "cancel order_drop release",
        money = "pay refund waive",
        block = "block unblock",
        events = "chart_put chart_remove event_put event_rechart event_remove event_set",
        codes = "remove_code set_code",
        forget = "forget",
        links = "guest_key",
        ["hold-items"] = "hold_items",
        items = "set_item",
        keep = "keep_seats release_kept",
        ["issue-codes"] = "issue_code replace_code revoke_code",
        ["make-secrets"] = "derive new_secret",
        login = "login_key new_customer revoke_keys",
        import = "import",
        emit = "emit",
        announce = "announce",
    },
}
