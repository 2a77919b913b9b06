-- Generates the reference of the policy API from the annotations in lua/usher, lua/engine and lua/features.
local annotations = require "lib.annotations"
local markdown = require "lib.markdown"
local plugin_methods = require "features.plugins.methods"

local M = { page = "docs/reference/lua-api.md" }

local INTRODUCTION = [[
This page lists everything that a policy and its tests can use, and [Policy basics](policy-basics.md) has the part that
most policies need. [Write a policy](../program/write-policy.md) is the guide, and `lua/policy/` contains complete
examples. Scripts have a different API, which is described in the [script API](script-api.md).

- Times are integers in milliseconds since 1970. Durations are integers in milliseconds, unless a description says
  otherwise. Amounts of money are integers in the currency's minor unit, such as cents.
- A *place* is a numbered seat or one person's standing place in an area. A *party* is all the places of one order.
- Objects such as events, seats and orders are read-only, and are valid only during the call that received them.
  Compare them with `==`. Reading an unknown field raises an error.
- A policy can also use the [libraries](libraries.md) for amounts, cryptography, URLs, CSV, HTML and QR codes.]]

local RULES_INTRODUCTION = [[
The module `usher.rules` provides ready-made rules. Each function validates its parameters when the policy is loaded.

```lua
local rules = require "usher.rules"
return policy {
    rules = { rules.max_per_customer(6), rules.no_orphans { aisles = true } },
    price = rules.price_zones { stalls = 6500, circle = 4500 },
}
```

Every rule except `overbook` accepts `exempt`, a list of roles that the rule does not apply to, and
[`observe = true`](../program/change-policy.md#observe-a-rule).

A time in a rule's parameters has one of these forms:

- Text such as `"2026-05-01 10:00"`. It is in UTC unless it ends with an offset or a zone name.
- Milliseconds since 1970.
- A signed duration such as `"-48h"`, which is relative to the event's attribute `start`. Days (`"-30d"`) are calendar
  days in the event's time zone.

The built-in rules are checked when an order is created or moves to other seats. The rules about the composition of a
party (`party`, `adjacent`, `accessible` and `whole_tables`) are also checked when a hold is confirmed, using the roles
of the user who confirms it.

No rule rejects a release. A hold that was partly released or split is checked when it is confirmed. A cancellation is
checked only by a rule with [`on = "always"`](../program/write-policy.md#make-a-rule-hold-always). The rules that accept
`on` list it among their parameters.]]

local TESTS_INTRODUCTION = [[
The module `usher.test` runs policies, plugins and node scripts in the real engine without a cluster. Run a folder's
tests with `usher policy test DIR` or `usher plugin test DIR`.

```lua
local test = require "usher.test"
local house = test.house { rows = { "A stalls: ....|......" } }
house:grants "hold 1 ann A1 A2"
house:refuses("book 1 bob A2", { code = "TAKEN" })
```]]

local RULE_FILES = { "limits", "hoarding", "neighbours", "places", "window", "prices", "fee_schedule" }
local MODULES = { { "scores", "Seat rankings" }, { "time", "Dates and time zones" },
    { "queue", "On-sale queue" }, { "codes", "Codes" }, { "price_lists", "Price lists" },
    { "tickets", "Used tickets" } }

-- The classes of each section, in the order of the page. Every class in OBJECT_FILES must be listed.
local OBJECT_FILES = { "lua/engine/asks.lua", "lua/engine/policy.lua", "lua/base/dates.lua",
    "lua/engine/questions.lua", "lua/shop/features/shop/requests.lua", "lua/features/plugins/settings.lua",
    "lua/shop/features/shop/seat_maps.lua", "lua/shop/features/plugin_pages/page.lua",
    "lua/shop/features/plugin_pages/pickers.lua",
    table.unpack(annotations.POLICY_TYPES) }
local OBJECT_SECTIONS = {
    { "Definitions", "PolicySpec RuleSpec Rule Denial Hooks OrderHook Charge CommandSpec WrapperFunction WrapperSpec "
        .. "WrapperDeclaration ArgumentSpec Settings Json "
        .. "WaitingRoomSpec" },
    { "Plugins", "PluginSpec PluginNeeds PluginSetting PluginPage PluginShopPage Notice RecordKind "
        .. "RecordRetirement RecordSet KeyedJob "
        .. "RecordSearch PluginGrants PluginTicketType KeepOptions Purchase PurchaseStatus PurchasedLine "
        .. "ImportedSale ImportedTicket PluginCounter PluginGood CounterLine CounterCommand "
        .. "PluginMigration ViewSpec ViewBlock Picker PluginMetric "
        .. "InvoiceQuery PayableInvoice DiscountQuery PlannedChange" },
    { "Questions and guests", "Question GuestDeclaration GuestBounds GuestForm GuestSeatMap Label" },
    { "Requests", "Ask Request User" },
    { "Transactions", "Tx OrderFilter NewOrder HoldOptions BookOptions MoveOptions ConfirmOptions "
        .. "CancelOptions RefundOptions JobOptions BestOptions BestFailure JudgeOptions NearOptions StartFilter" },
    { "Events and seats", "Event Counts Section Row Seat Area" },
    { "Orders", "Order Place Ticket OrderLine Contact Refund LedgerEntry" },
    { "Bills", "BillLine BillTax NewLine PricedTicket ReturnAsk ReturnedPlace FeeAmounts ReturnQuote Terms "
        .. "TermsCharge TicketTerms OrderItem NewItem ItemSelection" },
    { "Other types", "SeatLike Score Date" },
}

local INTERNAL = require("base.annotations").INTERNAL

--- Adds the functions and classes of a module. `names` maps a function's name in the source to its published name,
--- or to nil if it is not published.
local function add_items(page, items, names)
    page:define(items)
    for _, item in ipairs(items) do
        local name = item.kind == "class" and item.name or item.kind == "function" and names(item.name)
        if name and not INTERNAL[name] then page:item(item, name) end
    end
end

local function module_names(prefix)
    return function(name) return name:find "^M%." and prefix .. name:sub(2) end
end

--- Adds the table of the `tx` methods that plugins have, must declare or lack.
local function add_plugin_methods(page, tx_methods)
    local always, declared, lacking = {}, {}, {}
    for _, method in ipairs(tx_methods) do
        local name = method.name:match ":(.*)"
        local implied = plugin_methods.implied[name]
        local list = (plugin_methods.granted[name] or plugin_methods.own[name]) and always
            or (plugin_methods.declared[name] or implied) and declared or lacking
        list[#list + 1] = ("`%s`%s"):format(name, implied and (" (list `%s`)"):format(implied) or "")
    end
    for _, list in ipairs { always, declared, lacking } do table.sort(list) end
    page:heading(3, "The tx of a plugin")
    page:add(markdown.table({ "A plugin", "Methods of `tx`" }, { { "Always has", table.concat(always, ", ") },
        { "Must list in `needs.tx`", table.concat(declared, ", ") }, { "Lacks", table.concat(lacking, ", ") } }))
end

local function add_objects(page)
    local classes, methods, globals = {}, {}, {}
    for _, path in ipairs(OBJECT_FILES) do
        local items = annotations.read(path)
        page:define(items)
        for _, item in ipairs(items) do
            local class = item.name:match "^(%u%a+):"
            local published = not INTERNAL[item.name]
            if published and (item.kind == "class" or item.kind == "alias") then
                classes[item.name] = item
            elseif published and class then
                methods[class] = methods[class] or {}
                table.insert(methods[class], item)
            elseif published and item.kind == "function" and not item.name:find "%." then
                globals[#globals + 1] = item
            end
        end
    end
    page:heading(2, "Global functions")
    for _, item in ipairs(globals) do page:item(item) end
    for _, section in ipairs(OBJECT_SECTIONS) do
        page:heading(2, section[1])
        for name in section[2]:gmatch "%S+" do
            page:item(assert(classes[name], name))
            classes[name] = nil
            for _, method in ipairs(methods[name] or {}) do
                page:item(method, (method.name:gsub("^%u", string.lower)), 4)
            end
        end
        if section[1] == "Plugins" then add_plugin_methods(page, methods.Tx) end
    end
    if next(classes) then error(("add the class %s to OBJECT_SECTIONS"):format(next(classes)), 0) end
end

local function add_tests(page)
    page:heading(2, "Testing")
    page:add(TESTS_INTRODUCTION)
    add_items(page, annotations.read "lua/usher/house/house.lua", function(name)
        return name == "M.new" and "test.house" or name:find "^House:" and "h" .. name:sub(2)
    end)
    for _, file in ipairs { "command_lines", "expectations", "inspection", "plugins", "jobs", "scripts",
        "client_scripts" } do
        add_items(page, annotations.read("lua/usher/house/" .. file .. ".lua"), function(name)
            return name:find "^House:" and "h" .. name:sub(2)
        end)
    end
    add_items(page, annotations.read "lua/usher/test/property.lua", function(name)
        return name == "M.run" and "test.property"
    end)
    add_items(page, annotations.read "lua/usher/house/explorer.lua", function(name)
        return name == "M.assert_clean" and "test.explore"
    end)
    add_items(page, annotations.read "lua/usher/house/season.lua", function(name)
        return name == "M.assert_clean" and "test.season"
    end)
end

function M.text()
    local page = annotations.page()
    page:heading(1, "Lua API")
    page:add(INTRODUCTION)
    page:define((annotations.read "lua/shop/usher/codes.lua"))
    page:define(annotations.read "lua/node/scripts/plugin_types.lua", "script-api.md")
    add_objects(page)
    page:heading(2, "Built-in rules")
    page:add(RULES_INTRODUCTION)
    for _, file in ipairs(RULE_FILES) do
        add_items(page, annotations.read("lua/usher/rules/" .. file .. ".lua"), module_names "rules")
    end
    for _, module in ipairs(MODULES) do
        local items, header = annotations.read(package.searchpath("usher." .. module[1], package.path))
        page:heading(2, module[2])
        page:add(annotations.text(header, "usher." .. module[1]))
        add_items(page, items, module_names(module[1]))
    end
    add_tests(page)
    return markdown.page("the annotations in lua/usher and lua/engine", page.blocks)
end

return M
