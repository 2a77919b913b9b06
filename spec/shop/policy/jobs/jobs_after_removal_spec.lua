-- Labels: slow
--- Tests that the jobs of the shipped plugins cope with an event, a series or an order that is gone by the time
--- they run.
local json = require("usher.house.core").json
local test = require "usher.test"

local ANN = "guest-" .. ("a"):rep(32)
local house

before_each(function()
    local function event(day)
        return { currency = "EUR", attributes = { title = "Lear", start = ("2026-%s 19:30"):format(day) } }
    end
    house = test.house { policy = "return policy { codes = {}, price = function() return 2000 end }",
        rows = { "A: .." }, events = { ["1"] = event "01-04", ["2"] = event "01-05", ["3"] = event "09-01",
            ["4"] = event "09-02" }, user = { name = "desk", access = "admin" } }
    house:install "usher:mail"
    house:fake_mail(function() return nil, "the relay is down", "NOTREADY" end)
end)

local function hold(seats)
    local order = house:grants(("hold 1 %s %s"):format(ANN, seats)).id
    house:grants(("set-contact %s --name Ann --email ann@example.org"):format(order))
    return order
end

local function book(seats) return house:grants(("confirm %s --method cash"):format(hold(seats))).id end

local function subscribe()
    house:install "usher:subscriptions"
    house:grants "set-series old Fridays default=80 1 2"
    return house:grants(("sell-subscription old A1 --customer %s --email ann@example.org"):format(ANN)).id
end

--- Lets the relay work again, and returns the mails once all jobs that are due have run without an error.
local function mails_after_jobs()
    house:fake_mail(function() return true end)
    house:pass "8d"
    for _, job in ipairs(house:advance "5m") do assert.is_nil(job.error, job.queue) end
    return house:sent_mail()
end

local function remove_events()
    for id = 1, 2 do house:grants(("remove-event %d --cancel-orders --now"):format(id)) end
end

local function retire()
    for _, order in ipairs(house:grants "orders --status booked") do
        if order.balance > 0 then house:grants(("pay %s --method cash"):format(order.id)) end
    end
    house:pass "200d"
    local day, groups, events, plan = os.date("!%Y-%m-%d", house.now // 1000), {}, {}, { after = "e" }
    while plan.after do
        plan = house:grants { "retire-plan", day, "--after", plan.after }
        for _, group in ipairs(plan.groups) do groups[#groups + 1] = { entry = group.entry, mark = group.mark } end
        table.move(plan.events, 1, #plan.events, #events + 1, events)
    end
    plan.file, plan.last_entry = "season.db", 1000
    for _, work in ipairs { groups, events } do
        for _, item in ipairs(work) do
            house:grants { "retire-step", json.encode(plan), "--work", json.encode { item } }
        end
    end
end

--- Each leaves jobs in their queues.
local SCENES = {
    ["tickets and their reminder"] = function() book "A1" end,
    ["a refund"] = function()
        local order = book "A1 A2"
        house:grants(("cancel %s A1"):format(order))
        house:grants(("refund %s --method cash"):format(order))
    end,
    ["a mail to buyers"] = function()
        book "A1"
        assert(house:node_command("mail-buyers", { event = "1", subject = "Cast", text = "Eve plays.", send = true }))
        house:run_jobs()
    end,
    ["a new start"] = function()
        book "A1"
        house:grants [[set-event 1 --merge '{"start":"2026-01-04 20:00"}']]
        house:advance "3m"
    end,
    ["an exchange"] = function() house:grants(("move %s A1 2:A1"):format(book "A1")) end,
    ["an invoice on account"] = function()
        house:install "usher:invoices"
        house:grants "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        house:grants(("invoice-to %s School 'Lane 2' 20095 Hamburg DE --on-account"):format(hold "A1"))
    end,
    ["a resale"] = function()
        house:install "usher:self-service"
        house:grants(("offer-tickets %s all"):format(book "A1 A2"))
    end,
    ["a gift card for somebody else"] = function()
        local order = hold "A1"
        house:install "usher:extras"
        house:grants "set-extra gift Card 1000 EUR"
        house:grants(("add-extra %s card --amount 1000 --recipient bob@example.org"):format(order))
        house:grants(("confirm %s --method cash"):format(order))
    end,
    ["a membership"] = function()
        house:install "usher:members"
        house:grants "set-membership Friend 900 EUR --days 30"
        house:grants "sell-membership ann@example.org cash"
    end,
    ["a pass"] = function()
        house:install "usher:subscriptions"
        house:grants "set-series pass Pass default=80 1 2 --uses 2 --tax 7"
        house:grants "sell-subscription pass --customer ann --email ann@example.org"
    end,
    ["a renewal"] = function()
        subscribe()
        house:grants "set-series new Autumn default=70 3 4"
        house:grants "open-renewal new old 2026-05-01"
        house:run_jobs()
    end,
}

for name, scene in pairs(SCENES) do
    it(("the jobs of %s succeed after the events were removed"):format(name), function()
        scene()
        remove_events()
        mails_after_jobs()
    end)
end

-- A retirement keeps the orders of the other scenes.
for _, name in ipairs { "tickets and their reminder", "a refund", "a mail to buyers", "a new start", "an exchange",
    "an invoice on account", "a membership" } do
    it(("the jobs of %s succeed after the season was retired"):format(name), function()
        SCENES[name]()
        retire()
        assert.same({}, house:grants "orders --status booked")
        mails_after_jobs()
    end)
end

it("the mail about a refund is sent after the event was removed", function()
    local order = book "A1"
    remove_events()
    local before = #mails_after_jobs()
    house:grants(("refund %s --method cash"):format(order))
    local mails = mails_after_jobs()
    assert.equal(before + 1, #mails)
    assert.matches("€20.00", mails[#mails].text, 1, true)
    assert.matches(order, mails[#mails].text, 1, true)
end)

it("the mail about a refund names the event that is left", function()
    local order = book "A1 2:A1"
    house:grants(("cancel %s"):format(order))
    house:grants "remove-event 1"
    house:grants(("refund %s --method cash"):format(order))
    local mails = mails_after_jobs()
    assert.matches("€40.00.*Lear.*5 January 2026", mails[#mails].text)
end)

it("a renewal's job succeeds after its series was removed", function()
    SCENES["a renewal"]()
    house:grants "end-renewal new"
    house:run_jobs()
    house:grants "enqueue subscriptions/renew '{\"series\":\"new\"}'" -- As if a new leader ran it again.
    house:grants "remove-series new"
    mails_after_jobs()
end)

it("the page of a cancelled subscription opens after its events were removed", function()
    local order = subscribe()
    house:grants("cancel " .. order)
    remove_events()
    assert.is_nil(house:as { guest = ANN }:grants("subscription " .. order).card)
end)
