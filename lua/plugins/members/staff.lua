-- The view "Members" of the staff page: the price, a sale at the counter, and the list of memberships.
local addresses = require "usher.email"
local memberships = require "memberships"
local money = require "usher.money"
local time = require "usher.time"
local words = require "words"
local fill = require("usher.words").fill

local M = {}

local PAGE = 50
local HOUR_MS, DAY_MS, DAYS_MAX = 3600000, 86400000, 36500

local function row(tx, membership)
    local is_valid = memberships.purchase(tx, membership).status == "active"
    return { membership.email or membership.customer,
        membership.ends_at and words.imported or { "time", at = membership.bought_at },
        is_valid and { "time", at = (memberships.end_of(tx, membership)) } or words.not_paid,
        membership.order and { "link", text = membership.order, order = membership.order } or false,
        membership.name or false }
end

--- The form needs a currency to read the price, so a new membership gets that of the latest event that has one.
local function price_form(tx, item)
    local currency, terms = item.currency, memberships.terms(tx)
    for _, event in ipairs(currency and {} or tx:events_by_start { backwards = true, limit = PAGE }) do
        currency = currency or event.currency ~= "" and event.currency or nil
    end
    if not currency then return { "note", text = words.no_currency } end
    local tax = (item.taxes or {})[1]
    return { "form", title = words.price_title, command = "set-membership", button = words.save, currency = currency,
        values = { currency = currency }, fields = {
            { "name", "string", label = words.name, required = true, max = 60, default = item.name },
            { "price", "money", label = words.price, required = true, min = 0, default = item.price },
            { "tax", "string", label = words.tax, default = tax and ("%g"):format(tax.percent) },
            { "percent", "int", label = words.percent, min = 0, max = 100, default = terms.percent },
            { "days", "int", label = words.days, min = 1, max = DAYS_MAX,
                default = terms.period % DAY_MS == 0 and terms.period // DAY_MS or nil },
            { "calendar_year", "bool", label = words.calendar_year, default = terms.zone ~= nil } } }
end

--- Returns the time zone in which a calendar year ends, or rejects the request.
local function zone_of(tx, req)
    local zone = req.zone or memberships.terms(tx).zone
    for _, event in ipairs(zone and {} or tx:events_by_start { backwards = true, limit = PAGE }) do
        zone = zone or event.time_zone
    end
    if not (zone and pcall(time.date, tx.now, zone)) then
        deny { code = "BADARG", message = "a calendar year needs a time zone",
            hint = "add a date first, or give one as in --zone Europe/Berlin" }
    end
    return zone
end

local SALE_FORM = { "form", title = words.sell_title, command = "sell-membership", button = words.sell,
    fields = { { "email", "string", label = words.email, required = true },
        { "method", { { "cash", label = words.cash }, { "card", label = words.card },
            { "no-charge", label = words.comp } }, label = words.method, required = true } } }

local function view(tx, req)
    local item, rows, hours = tx:item(tx.plugin.settings.item), {}, tx.plugin.settings.early // HOUR_MS
    local page, after = tx:records "membership":find(req.email and { email = addresses.normal(req.email) },
        { after = req.after, limit = PAGE })
    for i, membership in ipairs(page) do rows[i] = row(tx, membership) end
    local typed = req.email and #req.email <= 200 and req.email:match "^[^%c%s]+$" or nil -- What a field can show.
    return {
        { "form", button = words.search, fields = { { "email", "string", label = words.email, default = typed } } },
        { "table", columns = { words.email, words.bought, words.ends, words.order, words.member_name }, rows = rows,
            empty = words.none },
        after and { "link", text = words.more, view = "memberships",
            values = { after = after, email = req.email } } or false,
        item and SALE_FORM or false, price_form(tx, item or {}),
        hours > 0 and { "note", text = fill(words.early_note, { hours = hours }) } or false,
    }
end

--- Returns an item's taxes with `rate` as the percentage of the first. A new tax is included in the price.
---@param item table
---@param rate? string
---@return table[]?
local function taxes_with(item, rate)
    local first, taxes = (item.taxes or {})[1], { table.unpack(item.taxes or {}, rate and 2 or 1) }
    local percent, message, code = money.parse_rate(rate or "0")
    if not percent then deny { code = code, message = assert(message) } end
    if percent ~= 0 then
        table.insert(taxes, 1,
            { name = first and first.name or "VAT", percent = percent, included = not first or first.included })
    end
    return taxes[1] and taxes
end

local function set_price(tx, req)
    if req.percent and (req.percent < 0 or req.percent > 100) or req.days and (req.days < 1 or req.days > DAYS_MAX) then
        deny { code = "BADARG", message = ("--percent must be 0 to 100, and --days 1 to %d"):format(DAYS_MAX) }
    end
    if req.percent then tx:set("percent", req.percent) end
    if req.days then tx:set("period", req.days * DAY_MS) end
    if req.calendar_year or req.days then tx:set("zone", req.calendar_year and zone_of(tx, req) or nil) end
    local old = tx:item(tx.plugin.settings.item) or {}
    tx:set_item(tx.plugin.settings.item, { name = req.name, price = req.price, currency = req.currency:upper(),
        taxes = taxes_with(old, req.tax), stock = old.stock, refundable = old.refundable })
    return { message = words.saved }
end

local function sell(tx, req)
    if not addresses.is_valid(req.email) then
        deny { code = "BADARG", message = "email must be an address such as ann@example.org" }
    end
    local items = tx:quote_items { tx.plugin.settings.item }
    if req.method == "no-charge" then items[1].price = 0 end
    local order = tx:hold_items { customer = tx:new_customer(), items = items }
    return tx:confirm_sale(tx:set_contact(order, { email = req.email }), req.method)
end

M.commands = {
    command {
        name = "memberships", group = "orders", summary = "Show the memberships", staff_role = "cashier",
        options = { { "email", "string", means = "email", help = "only those of this address" },
            { "after", "string", means = "cursor", help = "continue the list after this position" } },
        view = { place = "menu", group = "programme", title = words.members }, run = view,
    },
    command {
        name = "membership-end", group = "orders", access = "operator", read = "linearizable", audience = "usher",
        summary = "Show when the memberships of an order's buyer end; the plugin's job runs this",
        args = { { "order", "string", means = "order", help = "the order's ID" } },
        run = function(tx, req)
            local item = tx:item(tx.plugin.settings.item) or {}
            return { ends_at = (memberships.end_of(tx, tx:records "membership":get(req.order) or {})),
                price = item.price, currency = item.currency }
        end,
    },
    command {
        name = "set-membership", group = "orders", access = "operator", staff_role = "manager",
        summary = "Set the name, price, tax, discount and period of a membership",
        args = { { "name", "string", means = "text" }, { "price", "money" },
            { "currency", "string", means = "currency" } }, run = set_price,
        options = { { "percent", "int", help = "the discount on tickets" },
            { "tax", "string", means = "percent", meta = "PERCENT", help = "the tax rate, or 0 for none" },
            { "days", "int", help = "how long the memberships last that are sold from now on" },
            { "calendar-year", "bool", help = "let them end on 31 December instead" },
            { "zone", "string", means = "zone",
                help = "the time zone of that day; the default is that of the latest event" } },
    },
    command {
        name = "sell-membership", group = "orders", access = "operator", staff_role = "cashier",
        summary = "Sell a membership to the owner of an address",
        args = { { "email", "string", means = "email", secret = true },
            { "method", "string", means = "method", help = "how the buyer has paid, or no-charge" } },
        run = sell,
    },
}

return M
