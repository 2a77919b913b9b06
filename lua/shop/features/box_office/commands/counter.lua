--- The commands of the box office's counter: counter-goods, sell, collect and set-contact.
local basket = require "features.box_office.basket"
local free_tickets = require "features.bills.free_tickets"
local goods = require "features.box_office.goods"
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"

local function counter() return require "engine.counter" end

--- Books the request's basket. Unless that has only seats, it is first held and then confirmed, so that the booking
--- hooks see the goods, the price and the email address. The mail plugin's hook needs them.
local function book(tx, req)
    if req.waive_price then return free_tickets.confirm(tx, basket.hold(tx, req)) end
    local payment = { method = req.method, reference = req.reference, unpaid = req.unpaid or nil }
    local options, contact = { customer = req.customer, seats = req.seats or {} }, counter().contact_of(req)
    if req.goods or not options.seats[1] or req.set_price or req.reason or contact and contact.email then
        return tx:confirm(basket.hold(tx, req), payment)
    end
    for name, value in pairs(payment) do options[name] = value end
    local order = tx:book(options)
    return contact and tx:set_contact(order, contact) or order
end

--- Implements `sell`, which books a basket and records the payment and the customer's details.
local function sell(tx, req)
    free_tickets.check_request(req)
    if req.hold and (req.method or req.unpaid or req.reference) then
        deny { code = "BADARG", message = "payment details belong to a booking, not to a hold" }
    elseif not (req.method or req.unpaid or req.hold or req.waive_price) then
        deny { code = "BADARG", message = "a sale needs a payment method",
            hint = "add --method cash or card, --unpaid or --waive-price" }
    end
    basket.prepare(tx, req)
    local order = req.hold and basket.hold(tx, req) or book(tx, req)
    counter().check_total(req, order)
    return order
end

--- Implements `collect`, which records the payment of a balance or a deposit, and books the order if it is a hold.
local function collect(tx, req)
    local order = req.order
    if not req.method then deny { code = "BADARG", message = "a payment needs --method" } end
    helpers.need_live(order)
    if order.status == "booked" and order.balance == 0 then
        deny { code = "CONFLICT", reason = "already_paid",
            message = "the order is already paid, so this payment was not recorded" }
    end
    local quoted = req.of or req.amount
    -- A hook can change what a hold costs when it is booked, so the amount is checked afterwards.
    if order.status == "held" and req.amount == quoted then
        local entries_before = #tx:ledger(order)
        tx:confirm(order, { method = req.method, reference = req.reference })
        local paid = require("features.online_payments.confirmation").paid_since(tx, order, entries_before, req.method)
        counter().check_quote(quoted, paid, order)
    else
        if order.status == "held" then tx:confirm(order, { unpaid = true }) end
        counter().check_quote(quoted, order.balance, order)
        if req.amount <= 0 or req.amount > order.balance then
            deny { code = "BADARG", message = "a deposit must be positive, and at most the balance" }
        end
        tx:pay(order, { amount = req.amount, method = req.method, reference = req.reference })
    end
    return require("features.online_payments.instalments").follow_payment(tx, order)
end

--- Returns the order's metadata as a table, or an empty one if it is not a JSON object.
local function metadata_of(order)
    local metadata = order.metadata and json.decode(order.metadata)
    return type(metadata) == "table" and metadata or {}
end

--- Implements `set-contact`, which corrects an order's contact details. The shop and many clients keep a copy of the
--- details in the order's metadata, so that copy is corrected too. Otherwise the old details would remain in responses
--- and searches.
local function set_contact(tx, req)
    local order = req.order
    if not (req.name or req.email or req.phone or req.language) then
        deny { code = "BADARG", message = "nothing to set", hint = "give --name, --email, --phone or --language" }
    end
    helpers.need_live(order)
    local metadata, old_contact, json_members = metadata_of(order), order.contact or {}, {}
    for _, name in ipairs { "name", "email", "phone", "language" } do
        if type(metadata[name]) == "string" then
            -- If a detail is stored only in the metadata, treat it as part of the existing contact details.
            old_contact[name] = old_contact[name] or metadata[name]
            -- Build a JSON patch for the metadata. An empty value becomes null, which deletes the field.
            if req[name] and req[name] ~= metadata[name] then
                local json_value = req[name] == "" and "null" or json.encode(req[name])
                json_members[#json_members + 1] = ('"%s":%s'):format(name, json_value)
            end
        end
    end
    local contact = counter().contact_of(req, old_contact)
    if #json_members > 0 then
        local patch = "{" .. table.concat(json_members, ",") .. "}"
        tx:amend(order, { metadata = helpers.merge_text(order.metadata, patch) })
    end
    return tx:set_contact(order, contact)
end

local ORDER = { "order", "order", help = "the order's ID" }
local METHOD = { "method", "string", means = "method", help = "how the customer has paid, such as cash or card" }
local REFERENCE = { "reference", "string", means = "reference", help = "a receipt number" }
local NAME = { "name", "string", personal = true, means = "name", help = "the customer's name" }
local EMAIL = { "email", "string", personal = true, means = "email", help = "the customer's email address" }
local PHONE = { "phone", "string", personal = true, means = "phone", help = "the customer's phone number" }
local LANGUAGE = { "language", "string", means = "language", meta = "TAG",
    help = "the language of mails to the customer, such as de" }

return {
    command {
        name = "counter-goods", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.6.0", response = "CounterGood[]",
        summary = "List what the counter sells besides tickets",
        example = "counter-goods 1",
        description = "Lists the goods that the enabled plugins offer for an event, for `sell --goods`.",
        args = { { "event", "event", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = function(tx, req) return goods.list(tx, req.event) end,
    },
    command {
        name = "sell", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "Order",
        summary = "Sell seats and goods at the counter",
        example = "sell 1 ann A1 A2 --method cash --name Ann",
        description = [[Books seats like `book`, and records the payment and the customer's contact details in the same
            transaction. If the plugin `mail` is installed, a customer with an email address gets the tickets by mail.
            With an email address or `--goods`, the command holds everything and then confirms the hold at once, so the
            policy's rules see a hold and a confirmation. Gift cards pay after the goods have been added.]],
        args = {
            { "event", "event", help = "the event's ID" },
            { "customer", "customer", help = "the customer's ID, which you choose" },
            { "seats", "seat", selects = true, many = true, optional = true,
                help = "the seats, such as A1, A1..A8, FLOOR*3 or A1=child" },
        },
        options = {
            METHOD, REFERENCE,
            { "unpaid", "bool", help = "leave the balance open, for example until the customer arrives" },
            { "price", "money", help = "the quoted total; fails if the order costs another amount" },
            NAME, EMAIL, PHONE, LANGUAGE,
            { "code", "string", secret = true, means = "code", many = true,
                help = "a discount or other code that the policy checks" },
            { "answers", "json", personal = true, means = "answers",
                help = "the answers to the event's `questions`, as for `set-answers`" },
            { "unblock", "bool", help = "also sell blocked seats, such as house seats" },
            { "set-price", "money", meta = "PRICE", help = "for a manager: the total, instead of the usual one" },
            { "reason", "string", means = "text", help = "why `--set-price` is given, for the audit trail" },
            helpers.OVERRIDE, helpers.AS_QUOTED, basket.GOODS,
            { "hold", "bool", help = "only hold the basket until `collect`; runs your own `hold` for the seats" },
            free_tickets.OPTION,
        },
        errors = {
            BADARG = "The basket is empty, it has no way to pay, or a contact detail, an answer or a good is invalid.",
            NOTFOUND = "The event, a seat or a good does not exist.",
            TAKEN = "A seat is not free, an area is full, or a good is sold out.",
            LIMIT = "The request exceeds a limit of the policy.",
            DENIED = "A rule rejects the request, or the event is closed.",
            CONFLICT = "The price differs from `--price`.",
        },
        run = overrides.wrap(sell),
    },
    command {
        name = "collect", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "Order",
        summary = "Record that a customer has paid what is due",
        example = "collect 7H2K 2500 --method cash",
        description = [[Records the payment of an order's whole balance. If the order is still held, it is booked in the
            same transaction. The amount must equal the balance that is still due, which prevents two clerks from
            recording the same payment twice.]],
        args = { ORDER, { "amount", "money", help = "the amount that was received, in minor units" } },
        options = { METHOD, REFERENCE,
            { "of", "money", meta = "BALANCE", help = "for a deposit: the balance, of which the rest stays due" } },
        errors = {
            BADARG = "The method is missing or invalid, or a deposit is out of range.",
            NOTFOUND = "The order does not exist.",
            DENIED = "A rule or the policy's `pay` hook rejects the request.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The amount is not the balance, or the order is paid or has ended.",
        },
        run = collect,
    },
    command {
        name = "set-contact", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "Order",
        summary = "Correct the name, email address or phone number of an order",
        example = "set-contact 7H2K --name Anne",
        description = [[Changes the given contact details of a held or booked order, and keeps the others. An empty
            value removes a detail. If the order's metadata has a copy of a changed detail, such as a field `email`,
            that copy is updated too. The tickets stay valid.]],
        args = { ORDER },
        options = { NAME, EMAIL, PHONE, LANGUAGE, helpers.OVERRIDE },
        errors = {
            BADARG = "No detail is given, or one is invalid.",
            NOTFOUND = "The order does not exist.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order was released or cancelled.",
        },
        run = overrides.wrap(set_contact),
    },
}
