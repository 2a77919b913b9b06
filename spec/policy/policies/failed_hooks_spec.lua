--- Tests that a plugin's hook is retried if it fails where it cannot reject the change.
local shared = require "spec.policy.policies.failed_hooks_setup"

local cancel_event, warning = shared.cancel_event, shared.warning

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
return plugin { name = "notes", settings = { fault = { "string", default = "none" } },
    needs = { tx = { "block" } },
    hooks = { cancel = note "cancel", refund = note "refund", bill = note "bill", expire = note "expire" } }]]

local house

before_each(function() house = shared.begin_case() end)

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
