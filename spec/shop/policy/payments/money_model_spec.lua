-- Labels: slow
-- Long form: MONEY_SEEDS=60
--- Runs random sequences of all order commands against a model of the money, and checks after every step that the
--- ledger, the orders, the codes and the tickets agree with it. MONEY_SEEDS sets the number of runs per policy.
local test = require "usher.test"

local SEEDS, STEPS = tonumber(os.getenv "MONEY_SEEDS" or 6), 120
local COVERED = "confirm cancel split move swap give pay refund settle reissue remove-event restore-event"
local GIFT_CARD, PASS_TICKETS = 2500, 3
local CODES = ([[codes = { ONCE = { kind = "voucher", amount = 700 }, PASS = { kind = "pass", uses = %d },
    CARD = { kind = "gift-card", amount = %d } }]]):format(PASS_TICKETS, GIFT_CARD)

local POLICIES = {
    ["prices by party"] = [[late_confirm = true,
        price = function(_, ask, place)
            return (ask.size >= 3 and 700 or 1001) + (place.category == "gold" and 999 or 0)
        end]],
    ["adds fees and taxes"] = [[price = function(_, _, place) return place.type == "child" and 333 or 1250 end,
        charges = { { text = "Order fee", price = 199, per = "order" }, { text = "Tax", percent = 7.7 },
            { text = "Ticket fee", price = 55, per = "ticket", refundable = false } }]],
    ["gives discounts"] = [[late_confirm = true, price = function(tx) return 900 + tx.now // 600000 % 3 * 150 end,
        charges = function(_, ask)
            return { { text = "Group", price = ask.size >= 2 and -1100 or -1, per = "order" },
                { text = "Sale", percent = -15 } }
        end]],
}

local function pick(list) return list[math.random(math.max(#list, 1))] end
local function maybe(text) return math.random(3) == 1 and " " .. text or "" end

-- ---- Choosing commands ----

local function some_seat()
    local seat = math.random(5) == 1 and "FLOOR*" .. math.random(2) or pick { "A", "B" } .. math.random(12)
    return seat .. (math.random(4) == 1 and "=child" or "")
end

local function some_seats() return some_seat() .. maybe(some_seat()) .. maybe(some_seat()) end
local function some_code() return maybe("--code " .. pick { "once", "PASS", "CARD" }) end
local function some_payment() return pick { "", " --method cash", " --unpaid" } end

--- Returns the ID of a random order, usually a live one, and one of its seats.
local function some_order(model)
    local order = pick(math.random(5) > 1 and model.live or model.orders) or { order = "none", seats = {} }
    local place = pick(order.seats) or { seat = "A1" }
    return order.order, place.area and place.seat .. "*1" or place.seat
end

local function random_command(model)
    local removed = pick { "1", "2" }
    -- An event must not stay removed for long, because most commands fail without it.
    if model.removed[removed] and math.random(3) == 1 then return "restore-event " .. removed end
    local order, seat = some_order(model)
    local other, other_seat = some_order(model)
    local attempt = pick(model.attempts) or { payment = "none", amount = 1 }
    local buyer = pick { "1", "1", "2" } .. " " .. pick { "ann", "bob", "cy" }
    local commands = {
        "hold " .. buyer .. " " .. some_seats() .. some_code(),
        "best " .. buyer .. " " .. math.random(3) .. some_code(),
        "book " .. buyer .. " " .. some_seats() .. some_code() .. some_payment(),
        "book " .. buyer .. " " .. some_seats() .. some_code() .. some_payment(),
        "reserve " .. buyer .. " " .. some_seats() .. " --until " .. model.house.now + 7200000,
        "confirm " .. order .. maybe(other) .. some_code() .. some_payment(), "extend " .. order,
        "release " .. order .. maybe(seat), "cancel " .. order, "cancel " .. order .. " " .. seat,
        ("move %s %s %s:%s"):format(order, seat, pick { "1", "2" }, some_seat()),
        "split " .. order .. " " .. seat, "move " .. order .. " " .. seat .. " " .. some_seat() .. some_code(),
        "set-seats " .. order .. " " .. some_seats(), ("swap %s %s %s %s"):format(order, seat, other, other_seat),
        "give " .. order .. " " .. pick { "ann", "di" }, "reissue " .. order, "admit " .. order,
        "pay " .. order .. maybe(math.random(1500) .. maybe "--overpay") .. " --method cash",
        "refund " .. order .. maybe(math.random(1500) .. maybe "--owed")
            .. maybe("--method card --reference r" .. math.random(1000000)),
        "start-payment " .. order .. maybe(other) .. " --provider bank --ttl " .. pick { "2m", "20m" },
        ("settle %s %d EUR"):format(attempt.payment, attempt.amount + (math.random(6) == 1 and 1 or 0)),
        "expire-payment " .. attempt.payment, "wait " .. buyer .. " 2", "forget " .. pick { "di", "cy" },
        math.random(8) == 1 and "cancel-orders 2" or "open-event 2",
        math.random(2) == 1 and ("remove-event %d --cancel-orders"):format(math.random(2)) or "open-event 1",
    }
    return pick(commands)
end

-- ---- The model ----

--- Reads the new ledger entries, and adds them to the totals for each method and each payment.
local function read_ledger(model)
    for _, entry in ipairs(model.house:grants("ledger --limit 1000 --after " .. model.entries)) do
        local sign = ({ payment = 1, refund = -1 })[entry.kind] or 0
        model.entries, model.sold = entry.entry, model.sold + entry.sold
        model.held_by_venue = model.held_by_venue + sign * entry.amount
        local charges, by_event = entry.sold, model.charges[entry.order] or {}
        for _, line in ipairs(entry.lines or {}) do charges = charges - line.amount end
        assert(entry.event and entry.currency == "EUR", "an entry has no event or no currency")
        charges = charges + (by_event[entry.event] or 0)
        model.charges[entry.order], by_event[entry.event] = by_event, charges ~= 0 and charges or nil
        assert(not next(by_event, (next(by_event))), "an order has charges at two events")
        if entry.kind == "payment" then
            model.unrefunded[entry.entry] = entry.amount
            model.received[entry.method] = (model.received[entry.method] or 0) + entry.amount
        elseif entry.kind == "refund" then
            model.unrefunded[entry.payment] = model.unrefunded[entry.payment] - entry.amount
            assert(model.unrefunded[entry.payment] >= 0, "a payment was over-refunded")
        end
        if sign ~= 0 and entry.method:find "^gift" then model.card_spent = model.card_spent + sign * entry.amount end
    end
end

--- Updates what the model expects after a command has succeeded. `before` has the orders as they were, by ID.
local function expect(model, line, response, before)
    local name = line:match "%S+"
    if name == "start-payment" then table.insert(model.attempts, response) end
    if name == "settle" and not response.already then
        model.settled = model.settled + tonumber(line:match "(%d+) EUR")
        for _, part in ipairs(response.status == "paid" and response.parts or {}) do
            model.house:grants("order " .. part.order, { status = "booked", balance = 0 })
        end
    end
    local original = before[line:match "^%S+ (%S+)"]
    if name == "split" and original.status == "booked" then
        local first, second = table.unpack(response.orders)
        assert.same({ original.price, original.paid }, { first.price + second.price, first.paid + second.paid })
    end
    if (name == "give" or name == "reissue") and not response.already then
        for _, code in ipairs(model.codes_of[original.order] or {}) do model.void[code] = true end
    end
    -- Only the codes that were voided with an event may become valid again, unless their order has new ones.
    model.ended_event = (name == "remove-event" or name == "cancel-orders") and response.event
    if model.ended_event or name == "restore-event" then model.removed[response.event] = model.ended_event end
    for code, lost in pairs(model.lost) do
        local is_restored = name == "restore-event" and lost.event == response.event
        local is_replaced = (name == "give" or name == "reissue") and not response.already
            and lost.order == original.order
        if is_restored then model.void[code] = nil end
        if is_restored or is_replaced then model.lost[code] = nil end
    end
    model.succeeded[name] = true
end

local function check_money(model)
    local paid, owed, due = 0, 0, 0
    for _, order in ipairs(model.orders) do
        local lines = 0
        for _, line in ipairs(order.lines) do lines = lines + (line.included and 0 or line.total) end
        assert(order.paid >= 0 and order.balance >= 0 and order.price >= 0, "an order has a negative amount")
        if order.status == "held" or order.status == "booked" then assert.equal(order.price, lines) end
        paid, owed = paid + order.paid, owed + (order.refund_owed or 0)
        if order.status ~= "held" then due = due + order.paid + order.balance end
    end
    assert.equal(model.held_by_venue, paid + owed, "payments minus refunds differ from the orders")
    assert.equal(model.settled, model.received.bank or 0, "a settled payment is not in the ledger exactly once")
    assert.equal(model.sold, due, "the recorded sales differ from what the orders cost")
end

local function check_codes(model)
    local vouchers, free_tickets = 0, 0
    for _, order in ipairs(model.live) do
        local tickets = 0
        for _, place in ipairs(order.seats) do tickets = tickets + (place.count or 1) end
        for _, line in ipairs(order.lines) do
            if line.text == "Voucher ONCE" then vouchers = vouchers - line.total end
            if (line.text or ""):find "^Pass" then free_tickets = free_tickets + tickets end
        end
    end
    assert(vouchers <= 700 and free_tickets <= PASS_TICKETS, "a voucher or a pass is overused")
    assert(model.card_spent >= 0 and model.card_spent <= GIFT_CARD, "the gift card is overspent")
end

local function check_tickets(model)
    local valid, sold = {}, 0
    for _, order in ipairs(model.live) do
        local codes = {}
        local tickets = order.status == "booked" and model.house:grants("tickets " .. order.order).tickets or {}
        for i, ticket in ipairs(tickets) do
            assert(not valid[ticket.code] and not model.void[ticket.code], "a ticket code is shared or was revived")
            valid[ticket.code], codes[i], sold = order.order, ticket.code, sold + 1
        end
        for _, place in ipairs(order.status == "booked" and order.seats or {}) do sold = sold - (place.count or 1) end
        assert.equal(0, sold, "the number of tickets differs from the number of places")
        model.codes_of[order.order] = codes
    end
    for code, order in pairs(valid) do
        if model.valid[code] ~= order then model.house:grants("ticket " .. code, { order = order }) end
    end
    for code, order in pairs(model.valid) do
        if not valid[code] then
            model.lost[code] = model.ended_event and { event = model.ended_event, order = order } or nil
            local ticket = model.house:run("ticket " .. code)
            assert(not ticket or ticket.status ~= "booked", "an old ticket code is still valid")
            model.void[code] = true
        end
    end
    model.valid = valid
end

local function step(model, line)
    local before = {}
    for _, order in ipairs(model.orders) do before[order.order] = order end
    if line:find "^pass" then
        model.house:pass(line:match " (.*)")
    else
        local response, rejection = model.house:run(line)
        assert(response or rejection.code ~= "INTERNAL", rejection and rejection.message)
        if response then expect(model, line, response, before) end
    end
    model.orders, model.live = model.house:grants "orders", {}
    for _, order in ipairs(model.orders) do
        if order.status == "held" or order.status == "booked" then table.insert(model.live, order) end
    end
    read_ledger(model)
    check_money(model)
    check_codes(model)
    check_tickets(model)
    assert(model.house.store:check())
end

local function run(policy, seed, succeeded)
    math.randomseed(seed)
    local model = { orders = {}, live = {}, attempts = {}, entries = 0, sold = 0, held_by_venue = 0, settled = 0,
        card_spent = 0, received = {}, unrefunded = {}, valid = {}, void = {}, codes_of = {}, succeeded = succeeded,
        charges = {}, removed = {}, lost = {} }
    model.house = test.house { rows = { "A: ............", "B gold: ............" }, areas = { FLOOR = 12 },
        events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR" } }, seed = seed,
        user = { name = "desk", access = "admin" }, policy = ("return policy { %s, %s }"):format(policy, CODES) }
    local history = {}
    for i = 1, STEPS do
        history[i] = math.random(20) == 1 and "pass " .. pick { "3m", "25m" } or random_command(model)
        local holds, problem = pcall(step, model, history[i])
        if not holds then
            error(("seed %d, after:\n%s\n%s"):format(seed, table.concat(history, "\n", math.max(1, i - 8)), problem), 0)
        end
    end
end

describe("money, codes and tickets", function()
    for name, policy in pairs(POLICIES) do
        it("stay consistent through random commands with a policy that " .. name, function()
            local succeeded = {}
            for seed = 1, SEEDS do run(policy, seed, succeeded) end
            for command in COVERED:gmatch "%S+" do
                assert(succeeded[command], command .. " never succeeded, so the test does not cover it")
            end
        end)
    end
end)
