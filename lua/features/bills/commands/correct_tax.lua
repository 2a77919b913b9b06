--- The command `correct-tax`, which puts right the taxes of a booking.
local changes = require "features.bills.staff_changes"
local plugins = require "engine.active_plugins"
local purchases = require "features.purchases.purchases"
local tax_rates = require "features.bills.tax_rates"

local function read_rate(text)
    local whole, decimals = text:match "^(%d%d?%d?)%.?(%d?%d?%d?)%%?$"
    if not whole or #decimals > 0 and not text:find(".", 1, true) then
        deny { code = "BADARG", message = "a tax rate is a percentage with at most three decimals, such as 7.5" }
    end
    return tax_rates.of_percent(tonumber(whole .. "." .. decimals))
end

--- Returns by how much a bill's lines after the first `count` change its net amounts, tax bases and taxes. Lines that
--- only record renamed seats change nothing.
local function change_in(lines, count)
    local sums, change = {}, 0
    local function add(key, amount) sums[key] = (sums[key] or 0) + amount end
    for i = count + 1, #lines do
        local key = ("%s\1%s\1%s\1%s"):format(lines[i].event, lines[i].type, lines[i].kind, lines[i].text)
        add(key, lines[i].net)
        for _, tax in ipairs(lines[i].taxes) do
            add(("%s\1%s\1%s\1base"):format(key, tax.name, tax.percent), tax.base)
            add(("%s\1%s\1%s"):format(key, tax.name, tax.percent), tax.amount)
        end
    end
    for _, sum in pairs(sums) do change = change + math.abs(sum) end
    return change
end

--- Rounding can move one minor unit of each ticket's net amount, tax base and tax.
local function rounding_of(order) return 3 * purchases.count_in(order) end

--- Returns the item to correct, or nil for the tickets and their fees, and whether those lines have any tax.
local function find_lines(tx, order, req)
    local is_taxed, items, events = {}, {}, nil ---@type table<string, boolean>, string[], table<string, boolean>?
    for _, event in ipairs(req.event or {}) do
        events = events or {}
        events[event.id] = true
    end
    local has_amount = {} -- A line of 0 shows no tax, even if it was sold with one.
    for _, line in ipairs((tx:bill(order, { summed = true }))) do
        local is_own = line.item or line.seat or line.kept
        if is_own and not line.liability and (not events or events[line.event or ""]) then
            items[#items + 1] = is_taxed[line.item or ""] == nil and line.item or nil
            is_taxed[line.item or ""] = is_taxed[line.item or ""] or line.taxes[1] ~= nil
            has_amount[line.item or ""] = has_amount[line.item or ""] or line.gross ~= 0
        end
    end
    local has_only_items = not req.item and is_taxed[""] == nil
    if has_only_items and items[2] then
        deny { code = "BADARG", message = "the order has several items",
            hint = "name one with --item: " .. table.concat(items, ", ") }
    end
    local item = has_only_items and items[1] or req.item
    return item, is_taxed[item or ""] or not has_amount[item or ""]
end

local function set_rate(tx, order, req, rate)
    local item, is_taxed = find_lines(tx, order, req)
    local from, events = req.from and read_rate(req.from) or not is_taxed and 0 or nil, {}
    for i, event in ipairs(req.event or {}) do events[i] = event.id end
    tx:correct_tax(order, req.tax, rate, from, events[1] and events or nil, item)
    if rate > 0 then tx:set(tax_rates.key(req.tax, rate), true) end
end

local function correct_tax(tx, order, req)
    if (req.tax == nil) ~= (req.percent == nil) or (req.from or req.item or (req.event or {})[1]) and not req.tax then
        deny { code = "BADARG", message = "give both the tax's name and its right rate, or neither" }
    end
    local rate, price, lines = req.percent and read_rate(req.percent), order.price, #tx:bill(order)
    if rate then set_rate(tx, order, req, rate) else tx:correct_tax(order) end
    if change_in(tx:bill(order), lines) > (rate and 0 or rounding_of(order)) then
        plugins.announce(tx, order, "tax_corrected")
    elseif not rate then
        deny { code = "CONFLICT", message = "each tax of the order's tickets is already its rate of its base",
            hint = ("to change a rate, name it: correct-tax %s VAT 19"):format(order.id) }
    end
    return { amount = order.price - price, tax = req.tax, percent = req.percent }
end

return {
    command {
        name = "correct-tax", group = "orders", kind = "transaction", access = "operator",
        since = "0.6.0", response = "Order",
        summary = "Correct the taxes of a booking",
        example = "correct-tax 7H2K VAT 19 --reason swap",
        description = [[Computes the taxes of a booking's tickets again, or gives one tax another rate. The rate applies
            to the tickets with their fees and discounts, and to fees that the venue has kept, also of a cancelled
            order. With `--item`, or if the order has nothing else, it applies to an item instead. The rate 0 removes
            the tax. Lines without any tax get it as a part of their price, and so do others with `--from 0`.

            The bill gets credits and new lines, and the plugin `invoices` issues a credit note and a new invoice. If
            the tax is added to the price, the net amounts stay and the total changes. Otherwise, and for kept fees,
            the total stays.]],
        args = {
            { "order", "order", help = "the order's ID" },
            { "tax", "string", selects = true, means = "tax", optional = true,
                help = "the name of the tax whose rate is wrong" },
            { "percent", "string", selects = true, means = "percent", optional = true,
                help = "its right rate, such as 19 or 7.5" },
        },
        options = {
            { "from", "string", means = "percent", meta = "PERCENT",
                help = "the wrong rate, if the order has the tax at several; 0 for the lines that lack it" },
            { "item", "string", means = "text", meta = "ITEM", help = "correct this item instead of the tickets" },
            { "event", "event", selects = true, many = true, empty_is_all = true,
                help = "only the lines of this event" },
            { "reason", "string", means = "text", help = "why the change is made, for the audit trail; required" },
            { "method", "string", means = "method",
                help = "how the difference was paid or refunded at the counter, such as cash" },
            { "reference", "string", means = "reference", help = "a receipt number" },
        },
        errors = {
            BADARG = "The reason is missing, a rate is invalid, or `--from` or `--item` is needed.",
            NOTFOUND = "The order does not exist, or those lines have no such tax.",
            CONFLICT = "The order is not booked, a payment is in progress, or nothing is wrong.",
        },
        run = changes.command("tax-corrected", correct_tax),
    },
}
