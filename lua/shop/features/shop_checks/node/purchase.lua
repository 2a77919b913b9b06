--- Takes a made-up buyer through a whole purchase with the real policy and plugins, and undoes it (node.trial).
-- luacheck: read globals json now
local trial_payment = require "features.shop_checks.node.trial_payment"
local trial_sale = require "node.rehearsal.trial_sale"

local choose, try = trial_sale.choose, trial_sale.try

local M = {}

M.GUEST = "guest-" .. ("0"):rep(32)

local GUEST = { name = "guest", access = "client", guest = M.GUEST }
local CLIENT = trial_sale.CLIENT
local CASHIER = { name = trial_sale.CUSTOMER, access = "operator" }

local function answer_to(question)
    if question.type == "choice" then return question.choices[1].value end
    if question.type == "text" then return trial_sale.NAME:sub(1, question.max) end
    return question.type == "checkbox" or question.min or question.max or "2000-01-01"
end

--- Returns answers to the required questions as JSON, or nil if there are none.
local function answers_to(questions, order)
    local answers, ticket = {}, {}
    for _, question in ipairs(questions) do
        local holder = question.per == "ticket" and ticket or answers
        if question.required then holder[question.name] = answer_to(question) end
    end
    for _, seat in ipairs(next(ticket) and order.seats or {}) do
        answers.tickets = answers.tickets or json.list()
        for _ = 1, seat.count or 1 do table.insert(answers.tickets, ticket) end
    end
    return next(answers) and json.encode(answers)
end

--- Returns the order as it is before the payment.
local function fill_in(must, user, event, seats)
    local order = must(user, "hold", "--", event, user.guest or user.name, table.unpack(seats))
    local answers = answers_to(must(user, "usher:questions", event), order)
    if answers then must(user, "usher:set-answers", order.order, answers) end
    must(user, "set-order", order.order, "--metadata", trial_sale.CONTACT)
    return must(user, "usher:order", order.order)
end

---@param shop TrialShop
---@return boolean? is_sold
---@return TrialFailure?
local function buy(node, shop, user, event, seats, offer)
    local is_paying = false
    local is_sold, failure = try(node, function(must, run)
        local order = fill_in(must, user, event, seats)
        if user.guest and order.status == "held" then shop.hold_ms[event] = order.expires_at - now() end
        local due = order.balance or order.price
        is_paying = offer and due > 0
        if is_paying then
            if not user.guest then -- Only a guest's metadata becomes the contact.
                must(CASHIER, "usher:set-contact", order.order, "--name", trial_sale.NAME, "--email", trial_sale.EMAIL)
            end
            local attempt, refusal = trial_payment.pay(node, run, offer, order, due)
            if not attempt then return nil, { text = "the payment: " .. tostring(refusal) } end
            if attempt.status ~= "paid" then
                return nil, { fault = "payment", text = ("the payment: it is %s, and buys no tickets: %s"):format(
                    attempt.status, attempt.reason or "it was not settled") }
            end
        else
            shop.lacks_method[event] = due > 0 and not shop.offers[1] and shop.is_open and not shop.has_own_checkout
            must(shop.has_own_checkout and CLIENT or user, "confirm", order.order, "--metadata", trial_sale.CONTACT)
        end
        if user.guest then return must(user, "usher:tickets", order.order) end
        return must(user, "usher:tickets", order.order, "--customer", user.name)
    end)
    -- Only a rule or a hook has a reason to reject the payment of a fresh hold.
    if failure and is_paying and failure.code == "CONFLICT" and not failure.rule then failure.fault = "payment" end
    return is_sold and true, failure
end

local function sell_at_counter(node, event, seats)
    return try(node, function(must)
        return must(CASHIER, "usher:sell", "--method", "card", "--name", trial_sale.NAME, "--email", trial_sale.EMAIL,
            "--", event, trial_sale.CUSTOMER, table.unpack(seats))
    end)
end

---@class TrialShop: TrialMarket
---@field is_open boolean Whether guests can buy.
---@field has_own_checkout boolean Whether the venue's own server confirms their holds.
---@field offers { plugin: string, payment: table }[] The payment methods.
---@field has_prices table<string, boolean> By event, whether any seat has a price.
---@field lacks_method table<string, boolean> By event, whether a trial had no way to pay for priced tickets online.
---@field hold_ms table<string, integer> By event, how long a guest's hold has lasted in a trial.

--- Returns what the shop offers, as a guest would read it.
---@param node table
---@return TrialShop?
---@return TrialFailure?
function M.shop(node)
    local profile = node.config()
    local web = profile.web or {}
    local shop = { events = {}, offers = {}, has_prices = {}, lacks_method = {}, hold_ms = {}, is_nearly_full = {},
        has_own_checkout = web.checkout ~= nil,
        is_open = web.shop and true or profile.web ~= nil and web.shop == nil and not next(profile.users or {}) }
    return try(node, function(must)
        for _, date in ipairs(must(GUEST, "usher:programme").dates) do
            if date.sale.state == "on_sale" then table.insert(shop.events, date.event) end
            shop.has_prices[date.event] = date.price_from ~= nil
            shop.is_nearly_full[date.event] = date.free * 10 < date.capacity
        end
        for _, offer in ipairs(must(GUEST, "usher:shop-features")) do
            if offer.payment then table.insert(shop.offers, offer) end
        end
        return shop
    end)
end

--- Buys tickets for an event. If the policy turns the guest away, as a waiting room does, a program tries in the
--- guest's place. Returns nil once a purchase has succeeded.
---@param node table
---@param shop TrialShop
---@param event string
---@param offer? { plugin: string, payment: table } The payment method.
---@return TrialFailure?
function M.try(node, shop, event, offer)
    if offer and not trial_payment.is_possible(node, offer.plugin) then offer = nil end
    local rejection
    for _, user in ipairs(shop.is_open and { GUEST, CLIENT } or { CLIENT }) do
        for _, size in ipairs { "2", "1" } do
            local seats, failure = try(node, function(must) return choose(must, user, event, size) end)
            if seats then failure = select(2, buy(node, shop, user, event, seats, offer)) end
            if not failure then
                failure = select(2, sell_at_counter(node, event, seats))
                if not (failure and failure.fault) then return nil end
            end
            if failure.fault == "no_price" then
                failure.hint = "correct the categories in the prices: run `set-price-list`, or deploy the policy"
                if shop.has_prices[event] then failure.fault = "prices" end
            elseif failure.fault == "payment" then
                failure.cause = "payment"
                failure.hint = "correct the event or the policy, then try a payment in the shop"
            end
            if failure.fault then return failure end
            rejection = rejection or failure
        end
    end
    return rejection
end

return M
