--- Turns the rows of another system's export into gift cards.
local amounts = require "base.cells.amounts"
local consequences = require "features.imports.consequences"
local fold = require("base.codecs").fold
local sales = require "features.imports.sales"
local words = require "features.imports.words"

--- Returns the currency that all events have, if they have only one, and the time zone of the first.
local function venue_defaults(job)
    local currency, zone
    for _, event in ipairs(sales.events(job)) do
        if event.currency and currency ~= false then
            currency = (currency or event.currency) == event.currency and event.currency
        end
        zone = zone or event.time_zone
    end
    return currency or nil, zone
end

---@param job ImportJob
local function cards_of(rows, job)
    local entries, codes, has_balances, with_pin = {}, {}, false, 0
    local usual_currency, zone = venue_defaults(job)
    for _, row in ipairs(rows) do
        has_balances = has_balances or row.balance ~= nil
        usual_currency = usual_currency or amounts.currency((row.balance or row.amount or ""):match " (.*)" or "")
    end
    for i, row in ipairs(rows) do
        local currency, text = row.currency or usual_currency, row[has_balances and "balance" or "amount"]
        local entry, amount = { id = fold(row.code), line = row.line }, 0
        if not currency then return job.problem(row, words.text "no_currency") or {} end
        if (row.status or "valid") == "valid" then
            amount = text and sales.amount(job, row, text, currency) or 0
            if not text then job.problem(row, words.text "no_balance") end
        end
        local ends_at = amount > 0 and sales.time(job, row, row.ends, zone, true) or nil
        if amount > 0 and (ends_at or math.huge) > job.now then
            entry.amount, entry.currency, codes[#codes + 1] = amount, currency, entry.id
            entry.value = { code = row.code, amount = amount, currency = currency, to = ends_at,
                counter_only = row.pin and true }
            with_pin = with_pin + (row.pin and 1 or 0)
        end
        entries[i] = entry
    end
    local is_guessable, count = sales.guessable(codes)
    for _, entry in ipairs(entries) do
        if entry.value then entry.value.counter_only = entry.value.counter_only or is_guessable[entry.id] end
    end
    if with_pin > 0 then job.note(nil, words.text("pin_cards", { count = with_pin })) end
    if count > 0 then job.note(nil, words.text("guessable_cards", { count = count })) end
    return entries
end

---@type ImportKind
return {
    name = "gift-cards", title = words.text "gift_cards", unit = words.text "gift_cards", entries = cards_of,
    describe = function(entry, job) return consequences.card(entry, job.set.zone or select(2, venue_defaults(job))) end,
    fields = { { "code", required = true }, { "balance", watch = true }, { "amount", yields = { "balance" } },
        { "currency" }, { "ends" }, { "status", subject = require("base.tables.vocabulary").CODE_NOUNS },
        { "pin" }, { "time_zone" },
        { "zone", "text", column = false, title = words.text "zone" } },
}
