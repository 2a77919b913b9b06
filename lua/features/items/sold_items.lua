--- Keeps what follows from the items of orders, whichever command, policy or plugin has sold them: the gift cards that
--- they have issued, and an index of the orders that have items for an event. The keys are:
---   \1sold-cards:ORDER          the order's SoldCards
---   \1item-event:EVENT\1ORDER   exists if the order has items for the event, and may remain after it has lost them
local code_data = require "features.codes.code_data"
local deny = require("engine.policy").deny
local free_cards = require "features.items.free_cards"
local stored = require "features.items.stored"

local M = {}

local CARDS, AT_EVENT = stored.sold_cards.prefix, stored.at_event.prefix
local CARDS_MAX, PAGE = 100, 200

---@class SoldCards
---@field issued integer How many cards the order has ever issued.
---@field cards { code: string, item: string, amount: integer, buyer: string }[] Those that have not been voided.
---@field covered? integer What free_cards.lua keeps.

local function is_live(order) return order.status == "held" or order.status == "booked" end

-- ---- Gift cards ----

--- Identifies the order's customer without storing personal data.
local function buyer_of(tx, order)
    return code_data.derived(tx, ("card buyer %s %s"):format(order.id, order.customer), 12)
end

local function kind_of(item, amount) return ("%s=%d"):format(item, amount) end

---@return SoldCards
local function cards_of(tx, order) return tx:get(CARDS .. order.id) or { issued = 0, cards = {} } end

--- Returns, for each kind of gift card, how many more the order has as items than it has issued.
local function missing_cards(items, cards)
    local missing = {}
    for _, item in ipairs(items) do
        local kind = kind_of(item.item, item.price)
        if item.gift_card then missing[kind] = (missing[kind] or 0) + item.count end
    end
    for _, card in ipairs(cards) do
        local kind = kind_of(card.item, card.amount)
        missing[kind] = (missing[kind] or 0) - 1
    end
    return missing
end

--- Takes a sold card's amount off its code, and returns false if too much of it has been spent. Money that `set-code`
--- has added stays on the card.
local function void(tx, card)
    local key = code_data.PREFIX .. card.code
    local code, used = tx:get(key), code_data.used(tx, card.code)
    local rest = math.max((code and code.kind == "gift-card" and code.amount or 0) - card.amount, 0)
    if used > rest then return false end
    if code and code.kind == "gift-card" then
        code.amount = rest
        tx:set(key, rest > 0 and code or nil)
        if rest == 0 then code_data.set_currency(tx, card.code, nil) end
    end
    return true
end

--- Voids the cards that the order no longer has as items, newest first, and returns whether there were any.
local function void_surplus(tx, cards, missing)
    local count = #cards
    for i = count, 1, -1 do
        local kind = kind_of(cards[i].item, cards[i].amount)
        if missing[kind] < 0 and void(tx, cards[i]) then
            missing[kind] = missing[kind] + 1
            table.remove(cards, i)
        end
    end
    for _, card in ipairs(cards) do
        if missing[kind_of(card.item, card.amount)] < 0 then
            deny { code = "CONFLICT",
                message = ("the gift card that ends in %s has been used, so it cannot be cancelled")
                    :format(code_data.last_characters(card.code)),
                hint = "cancel only the order's other items and seats, by naming them" }
        end
    end
    return #cards < count
end

local function issue(tx, order, record, item)
    record.issued = record.issued + 1
    local code = code_data.generate(tx, ("gift card %s %d"):format(order.id, record.issued))
    tx:set(code_data.PREFIX .. code, { kind = "gift-card", amount = item.price, currency = order.currency })
    table.insert(record.cards, { code = code, item = item.item, amount = item.price, buyer = buyer_of(tx, order) })
end

local function waiting_value(items, cards)
    local amount = 0
    for _, item in ipairs(items) do amount = amount + (item.gift_card and item.total or 0) end
    for _, card in ipairs(amount > 0 and cards or {}) do amount = amount - card.amount end
    return amount
end

local function follow_cards(tx, order, items)
    local record, count = cards_of(tx, order), 0
    for _, item in ipairs(items) do count = count + (item.gift_card and item.count or 0) end
    if count > CARDS_MAX then
        deny { code = "TOOBIG", message = ("an order can have at most %d gift cards"):format(CARDS_MAX) }
    end
    local missing = missing_cards(items, record.cards)
    local has_changed = void_surplus(tx, record.cards, missing)
    local covered = free_cards.follow(tx, order, waiting_value(items, record.cards), record.covered)
    for _, item in ipairs(count > 0 and order.status == "booked" and order.balance <= 0 and items or {}) do
        local kind = kind_of(item.item, item.price)
        while item.gift_card and missing[kind] > 0 do
            issue(tx, order, record, item)
            missing[kind], has_changed, covered = missing[kind] - 1, true, nil
        end
    end
    has_changed, record.covered = has_changed or covered ~= record.covered, covered
    if has_changed then tx:set(CARDS .. order.id, record) end
end

--- Returns the value of the order's gift cards that wait for their payment.
---@param tx Tx
---@param order Order
---@return integer
function M.unissued(tx, order) return waiting_value(order.items, cards_of(tx, order).cards) end

--- Returns the gift cards that the order has issued.
---@param tx Tx
---@param order Order
---@param only_own boolean Omits those that were bought before the order was given to its current customer.
---@return { code: string, item: string, amount: integer, left: integer, currency?: string }[]
function M.cards(tx, order, only_own)
    local list = json.list {}
    for _, card in ipairs(cards_of(tx, order).cards) do
        if not only_own or card.buyer == buyer_of(tx, order) then
            list[#list + 1] = { code = card.code, item = card.item, amount = card.amount, currency = order.currency,
                left = (code_data.describe(tx, card.code) or {}).left or 0 }
        end
    end
    return list
end

-- ---- Items for an event ----

local function event_prefix(id) return AT_EVENT .. id .. "\1" end

--- Returns the order's items for `event`.
---@param order Order
---@param event Event
---@return OrderItem[]
function M.at(order, event)
    local items = {}
    for _, item in ipairs(order.items) do
        if item.event == event.id then items[#items + 1] = item end
    end
    return items
end

local function has_ticket(order, event)
    for _, place in ipairs(order.seats) do
        if place.event == event then return true end
    end
    return false
end

--- Returns a page of the live orders that have items but no ticket for `event`, which tx:orders does not list.
---@param tx Tx
---@param event Event
---@param after? string
---@return Order[] orders It can be empty although more pages follow.
---@return string? next The value of `after` for the next page.
function M.orders_at(tx, event, after)
    local prefix, orders = event_prefix(event.id), {}
    local keys = tx:keys(prefix, after and prefix .. after, PAGE)
    for _, key in ipairs(keys) do
        local order = tx:order(key:sub(#prefix + 1))
        if order and is_live(order) and not has_ticket(order, event) and M.at(order, event)[1] then
            orders[#orders + 1] = order
        end
    end
    return orders, keys[PAGE] and keys[PAGE]:sub(#prefix + 1)
end

--- Returns all pages of `orders_at`.
---@param tx Tx
---@param event Event
---@return Order[]
function M.all_orders_at(tx, event)
    local all, after = {}, nil
    repeat
        local orders
        orders, after = M.orders_at(tx, event, after)
        table.move(orders, 1, #orders, #all + 1, all)
    until not after
    return all
end

--- Deletes the index of an event that is about to be removed, as far as the transaction's budget allows.
---@param tx Tx
---@param event Event
function M.drop_index(tx, event) require("engine.order_helpers").drop_keys(tx, event_prefix(event.id)) end

--- Updates the index, issues the gift cards of a booking that has been paid, and voids those that were cancelled.
--- Rejects the request if such a card has been spent. src/policy/tx/orders/item_changes.c calls this function.
---@param tx Tx
---@param order Order
function M.follow(tx, order)
    local items, is_indexed = order.items, is_live(order) or nil
    for _, item in ipairs(items) do
        local key = item.event and event_prefix(item.event) .. order.id
        if key and tx:get(key) ~= is_indexed then tx:set(key, is_indexed) end
    end
    follow_cards(tx, order, is_indexed and items or {})
end

return M
