-- The one code that a subscriber carries. The card of a pass is also the code that pays for its tickets, and a `use`
-- records each order that was booked with it, or into which a card's ticket was split or has come back from resale.
local codes = require "usher.codes"
local money = require "usher.money"
local price_lists = require "usher.price_lists"
local qr = require "usher.qr"
local texts = require "phrases"
local tickets = require "usher.tickets"
local words = require "words"

local M = {}

local function grouped(card) return (card:gsub(".....", "%0-", 3)) end

local function find(tx, code)
    local card = code:upper():gsub("[%s-]", "")
    return #card == 20 and tx:records "subscription":find { card = card }[1] or nil
end

--- Returns the ID of the item that stands for a pass on the bill.
---@param series_id string
---@return string
function M.item_id(series_id) return "pass-" .. series_id end

--- Returns the state of the purchase behind the card of the order `order`.
local function status_of(tx, order, subscription)
    return tx:purchase(order, subscription.pass and M.item_id(subscription.series)).status
end

--- Issues the card of a booking. A pass loses it when it is cancelled.
---@param tx Tx
---@param order Order
---@param subscription Subscription The caller stores it.
---@return boolean changed
function M.update(tx, order, subscription)
    local old = subscription.card
    if subscription.pass and status_of(tx, order, subscription) == "ended" then
        if order.paid > 0 and M.used(tx, subscription) > 0 then
            deny { code = "CONFLICT", message = "the pass has paid for tickets", hint = "cancel those first" }
        end
        if old then tx:revoke_code(old) end
        subscription.card = nil
    elseif not old and order.status == "booked" and subscription.pass then
        local line = { order = order, item = M.item_id(subscription.series) }
        subscription.card = tx:issue_code(subscription.pass, line).code:gsub("%-", "")
    elseif not old and order.status == "booked" then
        subscription.card = select(2, tx:new_secret()):sub(1, 20):upper()
    end
    return subscription.card ~= old
end

--- Makes a card invalid, and issues another.
---@param tx Tx
---@param order Order
---@param subscription Subscription The caller stores it.
function M.replace(tx, order, subscription)
    local old = subscription.card
    if not subscription.pass then
        subscription.card = nil
    elseif old and codes.get(tx, grouped(old)) then
        subscription.card = tx:replace_code(old).code:gsub("%-", "")
    end
    M.update(tx, order, subscription)
end

--- Takes the orders that a pass has paid for off its card.
---@param tx Tx
---@param subscription Subscription
function M.forget_uses(tx, subscription)
    for use in tx:records "use":each { pass = subscription.id } do tx:records "use":delete(use.id) end
end

--- Puts an order on the card of the pass that has paid for it. The record keeps its first customer when the order is
--- restored, because that tells whether it has been passed on.
---@param tx Tx
---@param order Order
function M.note_use(tx, order)
    if order.customer:find "^forgotten%-" then return end -- Erasing a customer takes their orders off the cards.
    local known = tx:records "use":get(order.id)
    for code in pairs(tx:codes(order)) do
        local subscription = find(tx, code)
        if subscription and subscription.pass then
            local customer = known and known.pass == subscription.id and known.customer or order.customer
            tx:records "use":put(order.id, { pass = subscription.id, customer = customer })
        end
    end
end

--- Puts an order on the card that its tickets had in the order `from`.
---@param tx Tx
---@param order Order
---@param from string
---@param is_split? boolean
function M.follow(tx, order, from, is_split)
    local use = tx:records "use":get(from)
    local source = tx:records "subscription":get(from)
    local id = use and use.customer == order.customer and use.pass ---@type string|false|nil
    if source and (source.card or not use) then id = from end
    if id then tx:records "use":put(order.id, { pass = id, customer = order.customer, split = is_split }) end
end

--- Keeps the orders on the card of a subscription that moves from the order `from` to the order `to`.
---@param tx Tx
---@param from string
---@param to string
function M.rename(tx, from, to)
    local uses = tx:records "use"
    uses:delete(to)
    for use in uses:each { pass = from } do
        use.pass = to
        uses:put(use.id, use)
    end
end

--- Returns whether an order's tickets can be given back without limit. A split must not lift a subscription's limit.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_returnable(tx, order)
    local use = tx:records "use":get(order.id)
    return use ~= nil and not use.split
end

local function is_on_card(order, use, subscription)
    return order.customer == (subscription.pass and use.customer or subscription.customer)
end

--- Returns the orders whose tickets a card admits. Tickets that were passed on have left the card.
local function orders_on(tx, subscription)
    local orders = { not subscription.pass and tx:order(subscription.id) or nil }
    for use in tx:records "use":each { pass = subscription.id } do
        local order = tx:order(use.id)
        orders[#orders + 1] = order and is_on_card(order, use, subscription) and order or nil
    end
    return orders
end

--- The tickets that a pass has paid for stay valid whatever becomes of the pass.
local function is_suspended(tx, subscription)
    return not subscription.pass and status_of(tx, subscription.id, subscription) == "suspended"
end

--- Returns the code of the card that admits an order's tickets.
---@param tx Tx
---@param order Order
---@return string|nil
function M.code_for(tx, order)
    local own = tx:records "subscription":get(order.id)
    if own and own.card and not own.pass then return not is_suspended(tx, own) and own.card or nil end
    local use = tx:records "use":get(order.id)
    local subscription = use and tx:records "subscription":get(use.pass)
    return subscription and is_on_card(order, use, subscription) and not is_suspended(tx, subscription)
        and subscription.card or nil
end

--- Returns the order that a card stands for: one with a ticket for the event, unused if possible. For an undo,
--- it is the last one with a used ticket.
---@param tx Tx
---@param code string
---@param event? Event
---@param wants_used? boolean
---@return Order|nil
function M.admit(tx, code, event, wants_used)
    local subscription = find(tx, code)
    if not subscription then return nil end
    if subscription.pass and not event then
        deny { code = "BADARG", message = "a pass is for several events", hint = "add --event" }
    end
    if not wants_used and is_suspended(tx, subscription) then
        deny { code = "DENIED", message = "the card is suspended, because its payment has been taken back",
            hint = ("collect the balance of order %s"):format(subscription.id) }
    end
    local found = not subscription.pass and tx:order(subscription.id) or nil
    if not event then return found end
    local first_unused, last_used
    for _, order in ipairs(orders_on(tx, subscription)) do
        local used = tickets.used(tx, order)
        for i, ticket in ipairs(order.tickets) do
            if ticket.event == event.id then
                first_unused, last_used = first_unused or not used[i] and order, used[i] and order or last_used
            end
        end
    end
    return wants_used and last_used or first_unused or last_used or found or deny { code = "NOTFOUND",
        reason = "pass_without_booking", message = "the pass has no ticket for this event", hint = "book one with it" }
end

--- Returns the code of an order's card as it is printed, with its name and what to do with it.
---@param tx Tx
---@param order Order
---@return { code: string, name: string, text: table<string, string> }|nil
function M.describe(tx, order)
    local subscription = order.status == "booked" and tx:records "subscription":get(order.id)
    if not (subscription and subscription.card) then return nil end
    if subscription.pass and status_of(tx, order, subscription) ~= "active" then return nil end
    local code = grouped(subscription.card)
    local left = subscription.pass and (codes.get(tx, code) or { left = 0 }).left
    return { code = code, name = subscription.name,
        text = texts.label(subscription.pass and "pass_card" or "card", { count = left }) }
end

--- Returns how many tickets a pass has paid for.
---@param tx Tx
---@param subscription Subscription
---@param event_id? string Count only the tickets for this event.
---@return integer
function M.used(tx, subscription, event_id)
    if not subscription.card then return 0 end
    if event_id then return codes.used_at(tx, grouped(subscription.card), event_id) end
    return (codes.get(tx, grouped(subscription.card)) or { used = 0 }).used
end

--- Returns a subscription's price as it was advertised, or nil if its tickets now cost something else.
---@param tx Tx
---@param order Order
---@return { text: string, count: integer, price: integer, type?: string, type_name?: string }[]|nil
function M.advertised(tx, order)
    local subscription, rows, total = tx:records "subscription":get(order.id) or {}, {}, 0
    for i, group in ipairs(order.seats[1] and subscription.advertised or {}) do
        rows[i] = { text = subscription.name, count = group.count, price = group.price, type = group.type,
            type_name = group.type and price_lists.type_name(tx, order.seats[1].event, group.type) }
        total = total + group.count * group.price
    end
    return rows[1] and total == tx:terms(order).total and rows or nil
end

--- Returns the sentence that a price includes `fees` which are not refunded, in all languages. Without fees, it is nil.
---@param fees integer
---@param currency string
---@return table<string, string>?
function M.fees_note(fees, currency)
    if fees <= 0 then return nil end
    local label = {}
    for language in pairs(words.fees_stay) do
        label[language] = texts.text(language, "fees_stay", { price = money.localized(fees, currency, language) })
    end
    return label
end

--- Returns that sentence for the fees that the advertised price hides, which a cancellation would keep.
---@param tx Tx
---@param order Order
---@return table<string, string>?
function M.hidden_fees_note(tx, order)
    local fees = 0
    for _, line in ipairs(M.advertised(tx, order) and order.lines or {}) do
        if line.refundable == false and not line.item then fees = fees + line.total end
    end
    return M.fees_note(fees, order.currency)
end

--- Adds the card to a mail with tickets.
---@param tx Tx
---@param mail { order: Order, language?: string }
function M.mail_part(tx, mail)
    local card = M.describe(tx, mail.order)
    if not card then return nil end
    local advice = card.text[(mail.language or ""):match "^%a*"] or card.text.en
    local text, fees = ("%s: %s. %s"):format(card.name, card.code, advice), M.hidden_fees_note(tx, mail.order)
    if fees then text = text .. " " .. texts.pick(fees, mail.language) end
    return { text = text, price_as = M.advertised(tx, mail.order),
        attachments = { { name = "card.png", type = "image/png", body = qr.png(card.code) } } }
end

return M
