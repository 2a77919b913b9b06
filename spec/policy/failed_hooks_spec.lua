--- Tests that a plugin's hook is retried if it fails where it cannot reject the change.
local test = require "usher.test"

local QUOTA = 256 << 20
local POLICY = [[return policy { price = function() return 2000 end, commands = { command { name = "fill",
    args = { { "plugin", "string" }, { "bytes", "int" } },
    run = function(tx, req) tx:set("\1plugin-usage/" .. req.plugin, req.bytes) return {} end } } }]]
-- While the setting `fault` says so, each hook stores its note and then fails.
local NOTES = [[local function note(hook)
    return function(tx, order, detail, more)
        local words = { hook, order.status }
        for _, one in ipairs(detail or {}) do
            words[#words + 1] = one.label and one.label .. "=" .. one.price or one.gross
        end
        words[#words + 1] = hook == "refund" and detail.amount or hook == "cancel" and more and "rest" or nil
        local notes, fault = tx:get "notes" or {}, tx.plugin.settings.fault
        notes[#notes + 1] = table.concat(words, " ")
        tx:set("notes", notes)
        if fault == "error" then error "oops" elseif fault == "veto" then deny "never" end
        if fault == "write" and hook == "bill" then tx:block { tx:event "1":seat "A4" } end
        while fault == "loop" and hook ~= "cancel" and hook ~= "refund" do end
    end
end
return plugin { name = "notes", usher = "0.4", settings = { fault = { "string", default = "none" } },
    needs = { tx = { "block" } },
    hooks = { cancel = note "cancel", refund = note "refund", bill = note "bill", expire = note "expire" } }]]
local EVENT = { currency = "EUR", attributes = { start = "2099-03-01T19:30:00Z" } }

local house

before_each(function()
    house = test.house { policy = POLICY, rows = { "A: ...." }, events = { ["1"] = EVENT, ["2"] = EVENT },
        user = { name = "desk", access = "admin" } }
end)

local function cancel_event()
    house:grants("cancel-orders 1", { done = true, failed = {} })
    pcall(house.pass, house, "1ms") -- The fixture raises the error that a node logs.
end

local function warning(name)
    for _, row in ipairs(house:grants "plugin-checks") do
        if row.check == name .. "/usher.hook" then return row.text end
    end
end

describe("a hook that cannot stop a change", function()
    local function set_fault(fault) house:grants("change-plugin notes set --set fault=" .. fault) end

    local function notes() return house:grants "plugin-get notes notes".value or {} end

    local function book(seats)
        house:grants("book 1 ann " .. seats .. " --method card")
        house:grants "plugin-set notes notes"
    end

    before_each(function() house:install(NOTES) end)

    for _, seats in ipairs { "A1 A2", "A1 2:A2" } do
        it("gets its calls once and in order when it is corrected, for " .. seats, function()
            book(seats)
            set_fault "error"
            cancel_event()
            house:advance "1h"
            assert.same({}, notes())
            assert.matches("jobs left: 2; last error: order .*oops", warning "notes")
            set_fault "none"
            house:advance "1s"
            local calls = notes()
            local bill = table.remove(calls, calls[1]:find "^bill" and 1 or 3) -- It has a job of its own.
            assert.same(seats == "A1 A2"
                and { { "cancel cancelled A1=2000 A2=2000", "refund cancelled 4000" }, "bill cancelled -2000 -2000" }
                or { { "cancel booked A1=2000 rest", "refund booked 2000" }, "bill booked -2000" }, { calls, bill })
            assert.same({}, house:jobs())
            assert.is_nil(warning "notes")
        end)
    end

    it("is retried after it has looped in `bill`", function()
        book "A1"
        set_fault "loop"
        cancel_event()
        assert.matches("budget", house:run_jobs()[1].error)
        set_fault "none"
        house:advance "1s"
        assert.equal("bill cancelled -2000", notes()[3])
    end)

    for _, fault in ipairs { "error", "loop" } do
        it("is retried for an expired hold after the fault " .. fault, function()
            house:grants "hold 1 ann A1"
            set_fault(fault)
            pcall(house.pass, house, "1h")
            assert.truthy(warning "notes")
            set_fault "none"
            house:advance "1s"
            assert.same({ "expire expired A1=2000" }, notes())
        end)
    end

    it("is dropped with the cancellation if the event is restored, unless it is `bill`", function()
        book "A1"
        set_fault "error"
        cancel_event()
        house:grants "restore-event 1"
        pcall(house.pass, house, "1ms")
        set_fault "none"
        house:advance "1d"
        assert.same({ 2, {} }, { #notes(), house:jobs() })
        assert.matches("^bill booked", notes()[1])
        assert.matches("^bill booked", notes()[2])
    end)

    it("can do no more in the retry of `bill` than at first", function()
        book "A1"
        set_fault "write"
        cancel_event()
        assert.matches("can only store data", house:run_jobs()[1].error)
    end)

    it("is given up if it rejects the change on purpose", function()
        book "A1"
        set_fault "veto"
        cancel_event()
        house:advance "1h"
        assert.same({ {}, {} }, { notes(), house:jobs() })
    end)
end)

describe("a full quota", function()
    local ANN = "guest-" .. ("a"):rep(32)

    before_each(function()
        house:install "lua/plugins/invoices"
        house:install "lua/plugins/mail"
        house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone UTC"
    end)

    it("only delays the credit notes and mails of a cancelled event", function()
        for seat = 1, 3 do house:grants(("sell 1 c%d A%d --method card --email c@example.org"):format(seat, seat)) end
        house:advance "1s"
        for _, name in ipairs { "invoices", "mail" } do house:grants(("fill %s %d"):format(name, QUOTA)) end
        cancel_event()
        house:advance "1h"
        assert.same({ 3, 3 }, { #house:grants "list-invoices", #house:sent_mail() })
        assert.matches("jobs left: 3", warning "invoices")
        for _, name in ipairs { "invoices", "mail" } do house:grants("change-plugin " .. name .. " set --quota 512") end
        house:advance "1s"
        local sum = 0
        for _, document in ipairs(house:grants "list-invoices") do sum = sum + document.gross end
        assert.same({ 6, 0, 6 }, { #house:grants "list-invoices", sum, #house:sent_mail() })
        assert.is_nil(warning "invoices" or warning "mail")
    end)

    it("stops guests before staff, and gives only staff the advice for admins", function()
        local guest, hold = house:as { guest = ANN }, house:grants(("hold 1 %s A1"):format(ANN)).id
        house:grants("fill invoices " .. QUOTA // 100 * 95)
        local refusal = guest:refuses("confirm " .. hold, { code = "LIMIT", reason = "storage_full" })
        assert.is_nil((refusal.message .. refusal.hint):find "plugin")
        house:grants "sell 1 bob A2 --method cash"
        house:grants("fill invoices " .. QUOTA)
        assert.matches("--quota", house:refuses("sell 1 bob A3 --method cash", { code = "LIMIT" }).hint, 1, true)
    end)
end)

describe("a listener of mail.tickets that fails", function()
    local function listener(name, body)
        house:install(('return plugin { name = "%s", listens = { ["mail.tickets"] = function(tx) %s end },')
            :format(name, body) .. ' usher = "0.4" }')
    end

    local function parts_check()
        for _, row in ipairs(house:grants "plugin-checks") do
            if row.check == "mail/parts" then return row end
        end
    end

    for _, body in ipairs { 'error "oops"', 'deny "no"', "while true do end", "return 5", 'tx:set("a", 1)',
        'return { text = "\\255" }', 'return { attachments = { { name = "a.txt" } } }',
        'return { attachments = { { name = "a.txt", type = "no type", body = "" } } }' } do
        it("loses only its own part, and is reported: " .. body, function()
            house:install "lua/plugins/mail"
            listener("faulty", body)
            listener("sound", 'return { text = "Doors open at seven." }')
            local order = house:grants "sell 1 ann A1 --method cash --email ann@example.org".id
            house:advance "1s"
            assert.equal(1, #house:sent_mail())
            assert.matches("Doors open at seven", house:sent_mail()[1].text)
            assert.equal("warn", parts_check().status)
            assert.matches(order .. ", faulty failed", parts_check().text)
            listener("faulty", "")
            house:grants("mail-tickets " .. order)
            house:advance "1s"
            assert.equal("ok", parts_check().status)
        end)
    end
end)
