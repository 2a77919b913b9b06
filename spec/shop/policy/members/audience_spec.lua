-- Labels: slow
--- The plugins invoices, extras, members and subscriptions together, with resale, gifts, restored events and late
--- payments.
local test = require "usher.test"

local POLICY = [[return policy { codes = {}, late_confirm = true,
    price = function(tx) return tx:get "price" or 2000 end,
    charges = { { text = "VAT", percent = 7, included = true } } }]]
local ANN = "guest-" .. ("a"):rep(32)

local house, ann

before_each(function()
    local events = {}
    for i, title in ipairs { "Lear", "Tosca" } do
        events[tostring(i)] = { currency = "EUR", attributes = { title = title, start = "2026-03-0" .. i .. " 19:30" } }
    end
    house = test.house { policy = POLICY, rows = { "A: .." }, events = events,
        user = { name = "desk", access = "admin" } }
    for name in ("invoices extras members subscriptions"):gmatch "%S+" do house:install("usher:" .. name) end
    house:install("usher:self-service", { pass = true, resale_for = "1h" })
    house:grants "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
    house:grants "set-membership Friend 5000 EUR"
    house:grants "set-extra dated Parking 800 EUR --stock 1"
    house:grants "set-series winter Winter 30 1 2 --online"
    house:grants "set-series flex Flex 30 1 2 --uses 2 --tax 7 --online"
    ann = house:as { guest = ANN }
end)

after_each(function()
    local invoiced = {}
    for _, one in ipairs(house:grants "list-invoices") do
        invoiced[one.order] = (invoiced[one.order] or 0) + one.gross
    end
    for id, gross in pairs(invoiced) do house:grants("bill " .. id, { gross = gross }) end
end)

local function hold(line)
    local response = ann:grants((line:gsub("ME", ANN)))
    return response.order or response.checkout
end

local function pay(order) return house:grants("confirm " .. order .. " --method card").order end
local function buy(line) return pay(hold(line)) end
local function card_of(order) return (house:grants("subscription " .. order).card or {}).code end
local function member_until(customer) return house:grants("member-account " .. customer).member_until end

local function pay_late(order, meanwhile)
    local attempt = house:grants("start-payment --provider bank " .. order)
    house:advance "2d"
    meanwhile()
    house:grants(("settle %s %d EUR --reference r"):format(attempt.payment, attempt.amount), { status = "paid" })
end

--- Offers the ticket 1:A1 for resale, and returns the order in which it comes back.
local function fail_to_resell(order, meanwhile)
    if house:seat("A2", "1").status == "free" then house:grants "book 1 bob A2" end
    ann:grants("offer-tickets " .. order .. " 1:A1")
    if meanwhile then meanwhile() end
    house:advance "2h"
    return assert(house:seat("A1", "1").order)
end

local function remove_and_restore(meanwhile)
    house:grants "remove-event 1 --cancel-orders"
    house:pass "1d"
    if meanwhile then meanwhile() end
    assert.same({}, house:grants "restore-event 1".failed)
end

local function receipt(order)
    local rows = {}
    for i, row in ipairs(house:grants("bill " .. order .. " --receipt").receipt) do
        rows[i] = (row.text or row.kind) .. " " .. row.gross
    end
    return table.concat(rows, ", ")
end

local function change_terms()
    house:grants "set-membership Friend 5000 EUR --percent 50"
    house:grants "set price 2600"
end

describe("a member's discount", function()
    it("stays as it was sold", function()
        buy "hold-membership ME"
        local order, sold = hold "hold 1 ME A1", "ticket 2000, Member discount -200"
        pay_late(order, change_terms)
        assert.equal(sold, receipt(order))
        remove_and_restore()
        assert.equal(sold, receipt(order))
        assert.equal(sold, receipt(fail_to_resell(order)))
    end)

    it("is not added to an earlier sale", function()
        local order = buy "hold 1 ME A1"
        buy "hold-membership ME"
        remove_and_restore()
        assert.equal("ticket 2000", receipt(order))
        assert.equal("ticket 2000", receipt(fail_to_resell(order)))
    end)

    it("is part of an expired hold that is confirmed", function()
        buy "hold-membership ME"
        local order = hold "hold 1 ME A1"
        house:advance "1h"
        assert.equal("ticket 2000, Member discount -200", receipt(pay(order)))
    end)
end)

it("a membership stays with its buyer when the tickets of its order go", function()
    local order = hold "hold 1 ME A1 A2"
    ann:grants("add-membership " .. order)
    pay_late(order, change_terms)
    local ends_at = assert(member_until(ANN))
    remove_and_restore()
    fail_to_resell(order)
    ann:grants("pass-tickets " .. order .. " all Bob bob@example.org")
    assert.same({ ends_at, "Friend 5000" }, { member_until(ANN), receipt(order) })
    house:grants("give " .. order .. " cy")
    assert.same({ ends_at }, { member_until "cy", member_until(ANN) })
end)

describe("a subscription", function()
    it("admits a ticket that has come back from resale", function()
        local order = buy "hold-subscription winter ME 1 A1"
        assert.equal("ticket 2000, Winter -500", receipt(fail_to_resell(order, change_terms)))
        house:grants("scan " .. card_of(order) .. " --event 1")
        house:grants("give " .. order .. " cy")
        house:refuses("scan " .. card_of(order) .. " --event 1", { code = "NOTFOUND" })
    end)

    it("refunds the share of a resold date, and does not admit its buyer's ticket", function()
        local order = buy "hold-subscription winter ME 1 A1 A2"
        ann:grants("offer-tickets " .. order .. " 1:A1")
        house:grants "book 1 bob A1 --method card"
        house:grants("order " .. order, { refund_owed = 1500 })
        house:grants("scan " .. card_of(order) .. " --event 1")
        house:refuses("scan " .. card_of(order) .. " --event 1", {})
    end)

    it("keeps its price and card when all its dates are restored, and gets a new card when it is given", function()
        local order = hold "hold-subscription winter ME 1 A1"
        pay_late(order, change_terms)
        local card, sold = card_of(order), receipt(order)
        house:grants "remove-event 2 --cancel-orders"
        remove_and_restore()
        assert.same({}, house:grants "restore-event 2".failed)
        assert.same({ card, sold }, { card_of(order), receipt(order) })
        ann:grants("pass-tickets " .. order .. " all Bob bob@example.org")
        house:refuses("scan " .. card .. " --event 1", {})
        house:grants("scan " .. card_of(order) .. " --event 1")
    end)

    it("goes with its tickets when they are passed on without its extras", function()
        local order = hold "hold-subscription winter ME 1 A1"
        ann:grants("add-extra " .. order .. " parking --event 1")
        ann:grants("pass-tickets " .. pay(order) .. " all Bob bob@example.org")
        assert.is_nil(card_of(order))
        house:grants("scan " .. card_of(house:seat("A1", "1").order) .. " --event 1")
    end)
end)

it("a pass pays once for a ticket that is restored, or that comes back from resale", function()
    local pass = hold "hold-pass flex ME"
    pay_late(pass, change_terms)
    local card = card_of(pass)
    local function left() return house:grants("subscription " .. pass).card.text.en:match "%d+" end
    local order = buy("hold 1 ME A1 --code " .. card)
    remove_and_restore()
    assert.equal("1", left())
    fail_to_resell(order)
    assert.equal("1", left())
    house:grants("scan " .. card .. " --event 1")
end)

describe("an extra", function()
    it("keeps its stock through a restored event and a resale", function()
        local order = hold "hold 1 ME A1"
        ann:grants("add-extra " .. order .. " parking --event 1")
        pay_late(order, change_terms)
        remove_and_restore()
        fail_to_resell(order)
        assert.equal("Parking 800", receipt(order))
        house:refuses("hold-extra bob parking --event 1", { code = "TAKEN" })
    end)

    it("comes back with its event even if the stock was lowered", function()
        local order = buy "hold 1 ME A1"
        house:grants("add-extra " .. order .. " parking --event 1")
        remove_and_restore(function() house:grants "set-extra dated Parking 800 EUR --stock 0 --extra parking" end)
        assert.equal("ticket 2000, Parking 800", receipt(order))
    end)
end)

it("a ticket that comes back from resale is invoiced to the address of its first invoice", function()
    local order = hold "hold 1 ME A1"
    ann:grants("billing-address " .. order .. " School Lane 1010 Wien AT")
    fail_to_resell(pay(order))
    for _, one in ipairs(house:grants "list-invoices") do
        assert.equal(house:grants("order " .. one.order).customer == ANN and "School" or nil, one.buyer)
    end
end)
