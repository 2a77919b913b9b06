--- The commands for what is sold without a seat: set-item, remove-item, items, sell-items, add-items, cancel-items and
--- gift-cards.
local catalogue = require "features.items.catalogue"
local counter = require "engine.counter"
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"
local sold_items = require "features.items.sold_items"
local staff = require "features.access.staff"

local LIST_MAX = 200

local function set_item(tx, req)
    catalogue.set(tx, req.id, req.definition)
    return catalogue.describe(tx, req.id)
end

local function remove_item(tx, req)
    catalogue.remove(tx, req.id)
    return { item = req.id, removed = true }
end

local function list_items(tx, req)
    if req.id then return json.list { catalogue.need(tx, req.id) } end
    local ids, list = catalogue.ids(tx, req.after, LIST_MAX + 1), {}
    for i = 1, math.min(#ids, LIST_MAX) do list[i] = catalogue.describe(tx, ids[i]) end
    return helpers.list(list, #ids > LIST_MAX, #ids > LIST_MAX and "items --after " .. ids[LIST_MAX])
end

--- The order is first held, so that the booking hooks see the contact details.
local function sell_items(tx, req)
    if (req.method and 1 or 0) + (req.unpaid and 1 or 0) + (req.hold and 1 or 0) ~= 1
        or req.reference and not req.method then
        deny { code = "BADARG", message = "a sale needs one of --method, --unpaid and --hold",
            hint = "add --method cash or card; only that can have a --reference" }
    end
    local contact = counter.contact_of(req)
    local order = tx:hold { customer = req.customer, items = catalogue.quote(tx, req.items) }
    if contact then tx:set_contact(order, contact) end
    if not req.hold then
        tx:confirm(order, { method = req.method, reference = req.reference, unpaid = req.unpaid or nil })
    end
    counter.check_total(req, order)
    return order
end

--- Calls `change`, and records the payment or refund that it causes if the request has --method.
local function change_and_settle(tx, req, change)
    local order = req.order
    helpers.need_live(order)
    if req.reference and not req.method then deny { code = "BADARG", message = "--reference needs --method" } end
    if req.method and order.status == "held" then
        deny { code = "BADARG", message = "payment details belong to a booking, not to a hold" }
    end
    local before = { balance = order.balance, refund_owed = order.refund_owed }
    change(order)
    if req.method then counter.settle_difference(tx, order, before, req) end
    return order
end

local function add_items(tx, req)
    return change_and_settle(tx, req, function(order)
        for _, item in ipairs(catalogue.quote(tx, req.items)) do tx:add_item(order, item) end
    end)
end

local function cancel_items(tx, req)
    return change_and_settle(tx, req, function(order)
        local remove = order.status == "held" and tx.release or tx.cancel
        remove(tx, order, nil, { items = catalogue.parse(req.items) })
    end)
end

local function gift_cards(tx, req)
    local cards = sold_items.cards(tx, req.order, req.own or not staff.has_role(tx.user, "cashier"))
    for _, card in ipairs(req.qr and cards or {}) do card.qr = require("usher.qr").svg(card.code) end
    return cards
end

local ID = { "id", "string", means = "item", meta = "ITEM", help = "the item's ID, which you choose" }
local ORDER = { "order", "order", help = "the order's ID" }
local ITEMS = { "items", "string", means = "item_choice", many = true, meta = "ITEM",
    help = "the items, such as programme, programme*2, or donation=500 with an amount in minor units" }
local METHOD = { "method", "string", means = "method", help = "how the customer has paid, such as cash or card" }
local REFERENCE = { "reference", "string", means = "reference", help = "a receipt number" }
local SALE_ERRORS = {
    BADARG = "An item, its amount, a contact detail or the payment details are invalid.",
    NOTFOUND = "The order, an item or its event does not exist.",
    TAKEN = "Too few of an item are left.",
    DENIED = "An item's event is closed, or a hook rejects the request.",
    TOOBIG = "The order would have more than 50 lines of items, or more than 100 gift cards.",
    CONFLICT = "A currency or a price differs, or the order has ended or is being paid.",
}

return {
    command {
        name = "set-item", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "StoredItem",
        summary = "Create or change an item, such as a programme, a donation or a gift card",
        example = [[set-item programme '{"name":"Programme","price":400,"currency":"EUR","stock":500}']],
        description = [[Stores something that is sold without a seat. The definition has `name`, `currency`, and either
            `price` or, if the buyer chooses the amount, `minimum`. It may have `taxes`, `stock`, `event`, `refundable`
            and `gift_card`. If the item exists, its definition is replaced. Orders keep the terms on which they got
            the item, and still count toward its stock.]],
        args = { ID, { "definition", "json", means = "item_definition",
            help = "the item as a JSON object, with amounts in minor units" } },
        errors = {
            BADARG = "The ID or a field is invalid. The error's `field` names it.",
            NOTFOUND = "The event does not exist.",
            CONFLICT = "More than the stock is held or sold, or no event accepts gift cards.",
        },
        run = set_item,
        again = function(tx, req) return catalogue.need(tx, req.id) end,
    },
    command {
        name = "remove-item", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "RemovedItem",
        summary = "Stop selling an item",
        example = "remove-item programme",
        description = [[Deletes an item's definition. Orders keep the item. If you create it again, they count toward
            its stock.]],
        args = { ID },
        errors = { NOTFOUND = "The item does not exist." },
        run = remove_item,
        again = function(_, req) return { item = req.id, removed = true } end,
    },
    command {
        name = "items", group = "orders", kind = "transaction", access = "client", read = "local",
        since = "0.4.0", response = "(Item|More)[]",
        summary = "List the items and how many of each are left",
        example = "items",
        description = "Lists the items that `set-item` has stored, sorted by ID.",
        args = { { "id", "string", selects = true, means = "item", meta = "ITEM", optional = true,
            help = "only this item" } },
        options = { { "after", "string", means = "cursor", meta = "ITEM",
            help = "continue the list after this item" } },
        errors = { NOTFOUND = "The item does not exist." },
        run = list_items,
    },
    command {
        name = "sell-items", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.4.0", response = "Order",
        summary = "Sell items without a seat",
        example = "sell-items ann programme*2 --method cash",
        description = [[Creates an order that has only items, and records its payment. The policy's hooks see a hold
            and a confirmation. Its rules do not run, because they are about seats.]],
        args = { { "customer", "customer", help = "the customer's ID, which you choose" }, ITEMS },
        options = {
            METHOD, REFERENCE,
            { "unpaid", "bool", help = "leave the balance open" },
            { "hold", "bool", help = "only hold the items, for example during an online payment" },
            { "price", "money", help = "the quoted total; fails if the order costs another amount" },
            { "name", "string", personal = true, means = "name", help = "the customer's name" },
            { "email", "string", personal = true, means = "email", help = "the customer's email address" },
            { "phone", "string", personal = true, means = "phone", help = "the customer's phone number" },
            { "language", "string", means = "language", meta = "TAG",
                help = "the language of mails to the customer, such as de" },
            { "code", "string", secret = true, means = "code", many = true, help = "a gift card that pays" },
            helpers.AS_QUOTED,
        },
        errors = SALE_ERRORS,
        run = sell_items,
    },
    command {
        name = "add-items", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.4.0", response = "Order",
        summary = "Add items to an order",
        example = "add-items 7H2K programme",
        description = [[Adds items to a held or booked order at today's prices. The order's fees, discounts and taxes
            do not apply to them. For a booking, `--method` records their payment.]],
        args = { ORDER, ITEMS },
        options = { METHOD, REFERENCE, helpers.OVERRIDE, helpers.AS_QUOTED },
        errors = SALE_ERRORS,
        run = overrides.wrap(add_items),
    },
    command {
        name = "cancel-items", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.4.0", response = "Order",
        summary = "Take items off an order",
        example = "cancel-items 7H2K programme",
        description = [[Removes items from a held or booked order, returns them to their stock, and records the refund.
            Without a count, all of an item are removed. An amount selects those that were sold for it. A gift card
            becomes void, and what it has paid is not refunded. An order that has nothing left ends.]],
        args = { ORDER, ITEMS },
        options = { { "method", "string", means = "method",
            help = "how you have paid the refund, such as cash" }, REFERENCE,
            helpers.OVERRIDE, helpers.AS_QUOTED },
        errors = {
            BADARG = "An item or the payment details are invalid.",
            NOTFOUND = "The order does not exist, or has too few of an item.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order has ended or is being paid.",
        },
        run = overrides.wrap(cancel_items),
    },
    command {
        name = "gift-cards", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.4.0", response = "SoldGiftCard[]",
        summary = "Show the codes of the gift cards that an order has bought",
        example = "gift-cards 7H2K",
        description = [[Lists the gift cards that were issued when the order was paid. No other response about the
            order, and no webhook, has their codes. After the order is given to another customer, only staff and
            operators see the cards that it had until then, and cancelled cards that a refund has filled again.]],
        args = { ORDER },
        options = { { "own", "bool", help = "list only the cards that the order's holder can see" },
            { "qr", "bool", help = "add each card's QR code" } },
        guest = { args = { "order" }, order = "order" },
        errors = { NOTFOUND = "The order does not exist." },
        run = gift_cards,
    },
}
