-- Lets buyers cancel tickets, change the date, pass tickets on and offer them for resale, on the venue's terms. Each
-- action is a form on the buyer's order page. See docs/sell/mail.md.
local change_fees = require "change_fees"
local dates = require "dates"
local email = require "usher.email"
local formats = require "formats"
local items = require "items"
local money = require "usher.money"
local resale = require "resale"
local terms = require "terms"
local words = require "words"

---@class (partial) usher.Functions
---@field check_offer function

local WITH_OTHERS = "with-others"

--- Cancels the tickets that the buyer selected, and returns the refund and the fees. The venue keeps the cancellation
--- fee and the tickets' fees for changing the date. The rest of the payment is recorded as a refund that is due.
local function cancel_in(tx, order, choice)
    local places, _, is_whole = terms.select(tx, order, "cancel", choice)
    local entries_before, kept_before = #tx:ledger(order), money.kept(order)
    local seats = not is_whole and places or nil
    tx:announce(order, "cancelling", { staying = terms.staying(order, places) })
    local fees = terms.own_fee(tx, order, "cancel", places) + change_fees.of(tx, order, seats)
    -- `tx:cancel` cancels the tickets in its second argument, or the whole order if that is nil.
    tx:cancel(order, terms.has_items(order) and places or seats, { keep = fees, owed = true, move_fees = true })
    local ledger = tx:ledger(order)
    return money.refunds(table.move(ledger, entries_before + 1, #ledger, 1, {})).total, money.kept(order) - kept_before
end

--- With the choice WITH_OTHERS, bookings that a rule ties to each other can be cancelled together.
local function cancel(tx, req)
    local order, refund, fees = req.order, 0, 0
    local changes
    local function add(one, choice)
        local items_before = items.list(one)
        local amount, kept = cancel_in(tx, one, choice)
        refund, fees, changes = refund + amount, fees + kept, items.compare(items_before, one, changes)
    end
    if req.tickets == WITH_OTHERS then
        local others, events = terms.other_bookings(tx, order)
        for _, other in ipairs(others) do add(other, events) end
    end
    add(order, req.tickets == WITH_OTHERS and "all" or req.tickets)
    return { refund = refund, message = words.label(refund > 0 and "cancel_refunded" or "cancel_done",
        { amount = formats.amount(refund, order.currency) }),
        preview = items.preview(tx, changes, { fees > 0 and "cancel_preview" or nil },
            { amount = formats.amount(fees, order.currency) }) }
end

local function cancel_choices(tx, order)
    local choices = terms.choices(tx, order, "cancel")
    if terms.other_bookings(tx, order)[1] then
        table.insert(choices, { value = WITH_OTHERS, label = words.label "with_others" })
    end
    return { tickets = choices }
end

--- Returns a random guest ID for the recipient of passed-on tickets. A browser becomes this guest by opening the link
--- in the recipient's mail.
local function new_guest(tx)
    local digits = {}
    for i = 1, 32 do digits[i] = ("%x"):format(tx:random(0, 15)) end
    return "guest-" .. table.concat(digits)
end

--- Gives the selected tickets to another person. The tickets get a new guest ID as their customer, and the recipient's
--- name and e-mail address as their contact details.
local function pass(tx, req)
    local order = req.order
    local places, _, is_whole = terms.select(tx, order, "pass", req.tickets)
    if not email.is_valid(req.email) or #req.name > 200 or req.name:find "%c" then
        words.reject(order, "BADARG", "bad_recipient")
    end
    is_whole = is_whole and not terms.has_items(order)
    -- The seller must keep an order that has open resale offers, because the money from a resale is refunded to it.
    if is_whole and resale.has_offers(tx, order) then words.reject(order, "CONFLICT", "offer_open") end
    local language = (order.contact or {}).language
    local part = is_whole and order or tx:split(order, places)
    tx:announce(part, "passing", { from = order.id })
    tx:set_contact(tx:give(part, new_guest(tx)), { name = req.name, email = req.email, language = language })
    return { message = words.label("pass_done", { email = req.email }) }
end

--- Defines a command that shop visitors (guests) can run on their own order through a form. `spec` has these fields:
---   name, summary, example, run   as in any command definition
---   action               such as "cancel": the setting that enables the command, and the prefix of its text keys
---   args                 the command's arguments after the first one, which is always the order
---   show(tx, order)      optional: a further condition for showing the form
---   choices(tx, order)   optional: the choices for each form field; the default offers the order's tickets
---   ended                optional: as in a form
---   moves_money          optional: whether the buyer sees the amounts before confirming
local function order_command(spec)
    local action, args = spec.action, { { "order", "order", help = "the order's ID" }, table.unpack(spec.args) }
    local names, labels = {}, {}
    for i, arg in ipairs(args) do
        local name = arg[1]
        names[i] = name
        if i > 1 then labels[name] = words.label(name) end -- The first argument is the order, which needs no label.
    end
    if spec.moves_money then names[#names + 1] = "dry-run" end
    local form = { title = words.label(action .. "_title"), button = words.label(action .. "_title"), labels = labels,
        ended = spec.ended }
    function form.show(tx, _, order)
        return #terms.choices(tx, order, action) > 0 and (not spec.show or spec.show(tx, order))
    end
    function form.details(tx, _, order)
        return { text = terms.describe(tx, order, action),
            choices = spec.choices and spec.choices(tx, order) or { tickets = terms.choices(tx, order, action) } }
    end
    return command { name = spec.name, group = "orders", access = "client", summary = spec.summary, args = args,
        example = spec.example, guest = { args = names, order = "order", form = form }, run = spec.run }
end

local TICKETS = { "tickets", "string", means = "seat",
    help = "`all`, one ticket such as 1:A1 or 1:FLOOR=child, or those at a table, such as 1:table=4" }
local FEE_HELP = "the fee per ticket, in minor units, unless the policy has a `return_fee`"

return plugin {
    name = "self-service", version = "1.5",
    summary = "Lets buyers cancel, exchange, pass on and resell tickets",
    settings = {
        deadline = { "duration", default = "24h", help = "how long before the start all of this ends" },
        cancel = { "bool", default = true, help = "whether buyers can cancel" },
        cancel_fee = { "int", default = 0, min = 0, max = 100000000, help = FEE_HELP },
        change = { "bool", default = true, help = "whether buyers can change to another date of the same title" },
        change_fee = { "int", default = 0, min = 0, max = 100000000, help = FEE_HELP },
        change_fee_text = { "string", default = "Change fee", help = "its name on the bill, of up to 60 bytes" },
        pass = { "bool", default = false, help = "whether buyers can pass tickets on; this needs the plugin mail" },
        resale = { "bool", default = true, help = "whether buyers can offer seats of a sold-out event" },
        resale_for = { "duration", default = "7d", help = "how long seats stay on offer; keep it below keep_ended" },
    },
    needs = { tx = { "add_line", "amend", "announce", "cancel", "confirm", "give", "hold", "move", "refund",
        "set_answers", "set_contact", "split", "terms", "waive" } },
    publishes = { "offering_date", "offering_return" },
    records = { offer = { indexes = { "order", { "event", "label" } } } },
    data_version = 2, migrations = { [2] = { keys = resale.migrate_key } },
    hooks = {
        booked = resale.booked, pay = resale.paid, reseat = resale.moved, split = change_fees.split,
        notice = resale.restored,
        cancel = function(tx, order, gone)
            change_fees.delete_if_cancelled(tx, order)
            resale.lost_seats(tx, order, gone)
        end,
    },
    jobs = {
        ["check-offer"] = function(_, job)
            local result = assert(usher.check_offer { job.data.offer })
            if result.wait_ms then job:repeat_after(result.wait_ms .. "ms") end
        end,
    },
    commands = {
        order_command { name = "cancel-tickets", action = "cancel", run = cancel, choices = cancel_choices,
            args = { { "tickets", "string", means = "seat",
                help = TICKETS.help .. "; `with-others` is all of the customer's tickets for the order's events" } },
            summary = "Cancel tickets on the terms for buyers",
            example = "cancel-tickets 7H2K all", moves_money = true },
        order_command { name = "change-date", action = "change", run = dates.change, moves_money = true,
            summary = "Move an order to another date on the terms for buyers", example = "change-date 7H2K 2",
            args = { { "date", "event", help = "the ID of the new event" } },
            show = function(tx, order) return #dates.choices(tx, order, 1) > 0 end,
            choices = function(tx, order) return { date = dates.choices(tx, order) } end },
        order_command { name = "pass-tickets", action = "pass", run = pass, summary = "Pass tickets on to someone else",
            example = "pass-tickets 7H2K all Bob bob@example.org",
            args = { TICKETS, { "name", "string", means = "name", help = "the recipient's name" },
                { "email", "string", means = "email", help = "the recipient's e-mail address" } } },
        order_command { name = "offer-tickets", action = "resale", run = resale.offer, args = { TICKETS },
            summary = "Offer tickets of a sold-out event to the waiting list", show = resale.is_sold_out,
            example = "offer-tickets 7H2K all", ended = resale.describe_offers, moves_money = true },
        command { name = "check-offer", group = "orders", access = "operator", run = resale.check, audience = "usher",
            summary = "End a resale offer if its time is up; the plugin's job runs this",
            args = { { "offer", "string", means = "internal", help = "the offer's ID" } } },
    },
}
