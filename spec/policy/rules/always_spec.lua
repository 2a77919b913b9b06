--- Rules with `on = "always"`, and rules that only observe.
local test = require "usher.test"
local shared = require "spec.policy.rules.always_setup"

local WITH_ADULT, ALWAYS, PARKING, ALONE = shared.WITH_ADULT, shared.ALWAYS, shared.PARKING, shared.ALONE
local policy, house_with, asking, counts = shared.policy, shared.house_with, shared.asking, shared.counts

describe("a rule about answers that holds always", function()
    local house
    before_each(function() house = test.house { rows = { "A: ...." }, policy = asking "always" } end)

    it("stops no erasure", function()
        house:grants { "book", "1", "bob", "A2", "--answers", '{"tickets":[{"friend":"eve@example.org"}]}',
            "--metadata", '{"email":"bob@example.org"}' }
        local crypto = require "usher.crypto"
        local erasure = { kind = "email", hash = crypto.hex(crypto.sha256("eve@example.org"):sub(1, 16)) }
        house:grants { "erase-step", test.json.encode { erasure } }
        local order = house:grants "order $bob"
        assert.same({ "bob", "[erased]" }, { order.customer, order.ticket_answers[1].friend })
    end)
end)

describe("a rule that holds always", function()
    for _, change in ipairs { "cancel $a A3", "cancel-seat 1 A3", "split $a A3", "split $a A4", "move $a A3 2:A3" } do
        it("stops " .. change, function()
            local house = house_with(ALWAYS):play "a = book 1 ann A3 A4=child"
            house:refuses(change, "with-adult")
            assert.is_nil((house:run(change)))
            assert.same({ "booked", "booked" }, { house:status "A3", house:status "A4" })
            assert(house.store:check())
            house:grants "cancel $a A4"
        end)
    end

    it("is opt-in", function()
        house_with(WITH_ADULT:format 'on = { "take" }'):play "a = book 1 ann A3 A4=child":grants "cancel $a A3"
    end)

    it("judges a new owner, even if the previous one broke the rule too", function()
        local house = house_with [[rule { name = "ban", on = "always",
            check = function(tx, ask) return not tx:get("ban/" .. ask.customer) end }]]
        house:play "a = book 1 ann A3\nset ban/ann true\nset ban/bob true":refuses("give $a bob", "ban")
        house:grants "give $a cid"
    end)

    it("stops a new command, and what a hook does", function()
        local house = house_with(ALWAYS):play "a = book 1 ann A3 A4=child"
        house:install [[return plugin { name = "trim", needs = { tx = { "cancel" } },
            commands = { command { name = "drop-first", args = { { "order", "order" } },
                run = function(tx, req) return tx:cancel(req.order, { req.order.seats[1] }) end } },
            hooks = { give = function(tx, order) tx:cancel(order, { order.seats[1] }) end } }]]
        house:refuses("drop-first $a", "with-adult")
        house:refuses("give $a bob", "with-adult")
    end)

    it("is a plugin's too", function()
        local house = house_with "":play "a = book 1 ann A3 A4=child"
        house:install(('return plugin { name = "family", rules = { %s } }'):format(ALWAYS))
        house:refuses("cancel $a A3", "family/with-adult")
    end)

    it("lets part of a hold go, but not its confirmation", function()
        local house = house_with(ALWAYS):play "a = hold 1 ann A3 A4=child"
        house:grants "release $a A3"
        house:refuses("confirm $a", "with-adult")
    end)

    it("rejects every change that it rejects by default, whether or not the booking keeps it", function()
        local ROWS = [[rule { name = "rows", %s check = function(tx, ask)
            for _, place in ipairs(ask.gains) do
                if place.label == "A8" or place.type == "free" or tx:get "closed" then return false end
            end
            return true
        end }]]
        local function rejected(on, setup)
            local house = house_with(ROWS:format(on)):play("a = book 1 ann A3 A4\nb = book 1 bob A5\n" .. setup)
            local client, by_line = house:as { access = "client" }, {}
            for _, line in ipairs { "move $a A3 A8", "move $a A3 A6", "move $a A3 2:A8", "move $a A3 A3=free",
                "set-seats $a A8", "set-seats $a A4 A8", "add-seats $a A8", "swap $a A3 $b A5" } do
                local _, rejection = client:run(line .. " --dry-run")
                by_line[line] = rejection and rejection.rule
            end
            return by_line
        end
        for _, setup in ipairs { "", "set closed true" } do
            local by_default, always = rejected("", setup), rejected('on = "always",', setup)
            assert.equal("rows", by_default["move $a A3 A8"])
            for line, name in pairs(by_default) do assert.equal(name, always[line], line) end
        end
    end)

    it("lets a booking that broke it before shrink, and lists those bookings", function()
        local house = house_with(ALWAYS, { orders = { "book 1 ann A3=child A4=child A5=child", "book 1 bob A6" } })
        local id = house:order "ann".id
        assert.same({ { order = id, event = "1", rule = "with-adult", message = "a child needs an adult" } },
            house:grants "broken-rules".bookings)
        house:grants "cancel $ann A3"
        house:grants "split $ann A4"
        house:refuses("give $ann cid", "with-adult")
        assert.equal(2, #house:grants "broken-rules --event 1".bookings)
        assert.equal(0, #house:grants "broken-rules --event 2".bookings)
    end)

    it("judges the earlier state at today's time", function()
        local house = house_with [[rule { name = "early", on = "always",
            check = function(tx) return tx.now < 1767229200000 end }]]:play "a = book 1 ann A3 A4\npass 2h"
        house:refuses("book 1 bob A5", "early")
        house:grants "cancel $a A3"
    end)

    it("protects the customer's other bookings, which can be cancelled together", function()
        local house = house_with(PARKING):play "a = book 1 ann A3\ncar = book 1 ann CAR\nb = book 2 ann A3"
        for _, change in ipairs { "cancel $a", "give $a bob", "move $a A3 2:A4", "give $car bob" } do
            house:refuses(change, "parking")
        end
        house:refuses("cancel $a A3 --with-others", { code = "BADARG" })
        house:grants "cancel $a --with-others"
        assert.same({ "cancelled", "booked" }, { house:order "car".status, house:order "b".status })
    end)

    for way, has_adult in pairs {
        ["tx:orders"] = [[for _, order in ipairs(tx:orders { customer = ask.customer, status = "live" }) do
            if order.seats[1].type ~= "child" then return true end end]],
        ["tx:count"] = [[local held, booked = tx:count(ask.event, ask.customer)
            if held + booked > (ask.order and 1 or 0) then return true end]],
        ["seat.order"] = 'if ask.event:seat "A3".order then return true end',
        ["seat.status"] = 'if ask.event:seat "A3".status ~= "free" then return true end',
    } do
        it("lets no booking depend on a hold, which may end, through " .. way, function()
            local house = house_with(([[rule { name = "adult", on = "always", check = function(tx, ask)
                if ask.seats[1].type ~= "child" then return true end %s return false end }]]):format(has_adult))
            house:play "a = hold 1 ann A3"
            assert.matches("confirm", house:refuses("book 1 ann A4=child", "adult").hint)
            house:play "child = hold 1 ann A4=child":refuses("confirm $child", "adult")
            house:play "confirm $a\nconfirm $child\nhold 1 ann A5":refuses("cancel $a", "adult")
        end)
    end

    it("lists a booking for which a rule fails, and marks the rules that observe", function()
        local house = house_with(WITH_ADULT:format 'on = "always", observe = true' .. [[, rule { name = "typo",
            on = "always", check = function(_, ask) return ask.customer ~= "bob" or ask.sizes end }]],
            { orders = { "book 1 bob A3", "book 1 ann A4=child" } })
        local typo, observer = table.unpack(house:grants "broken-rules".bookings)
        assert.same({ house:order "bob".id, "typo", true }, { typo.order, typo.rule, typo.failed, typo.observes })
        assert.matches("sizes", typo.message)
        assert.same({ "with-adult", true }, { observer.rule, observer.observes, observer.failed })
    end)

    describe("when a new booking would break another", function()
        it("rejects it", function()
            local house = house_with(ALONE):play "book 1 ann A3=solo\nb = hold 1 ann A4"
            house:refuses("book 1 ann A5", "alone")
            house:refuses("confirm $b", "alone")
        end)
    end)

    it("never stops the venue", function()
        local house = house_with(ALWAYS .. ", " .. PARKING)
        house:play "a = book 1 ann A3 A4=child\nbook 1 ann CAR\nb = book 2 bob A3 A4=child"
        house:install [[return plugin { name = "venue", needs = { tx = { "cancel", "split", "give" } },
            commands = { command { name = "force", args = { { "order", "order" } }, run = function(tx, req)
                return tx:cancel(req.order, { req.order.seats[1] }, { force = true })
            end }, command { name = "part", args = { { "order", "order" } }, run = function(tx, req)
                return tx:split(req.order, { req.order.seats[1] }, { rules = false })
            end }, command { name = "hand", args = { { "order", "order" } }, run = function(tx, req)
                return tx:give(req.order, "cid", { rules = false })
            end } } }]]
        for _, change in ipairs { "force $a", "part $a", "hand $a", "forget ann" } do
            house:grants(change .. " --dry-run")
        end
        house:grants "book 2 cid A5=child A6 1:A6"
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        assert.equal("booked", house:order "a".status)
    end)

    it("can be overridden by a manager, with a record", function()
        local house = house_with(ALWAYS):play "a = book 1 ann A3 A4=child"
        house:as { staff_role = "cashier" }:refuses("cancel $a A3 --override ill", { code = "NOPERM" })
        house:as { staff_role = "manager" }:grants "cancel $a A3 --override 'the father is ill'"
        local details = house:grants "audit --kind override"[1].details
        assert.same({ "the father is ill", "with-adult" }, { details.reason, details.rules })
    end)

    it("works for the built-in rules about what a customer keeps", function()
        house_with 'rules.accessible { on = "always" }':play "a = book 1 ann A1=wheelchair A2"
            :refuses("cancel $a A1", "accessible")
        house_with 'rules.party { min = 2, on = "always" }':play "a = book 1 ann A3 A4":refuses("cancel $a A3", "party")
        house_with 'rules.adjacent { on = "always" }':play "a = book 1 ann A3..A5":refuses("cancel $a A4", "adjacent")
        house_with 'rules.distance(2, { on = "always" })':play "a = book 1 ann A3 A4\nb = split $a A4"
            :refuses("give $b bob", "distance")
        house_with 'rules.max_per_customer(1, { on = "always" })':play "a = hold 1 ann A3\nbook 1 bob A4"
            :refuses("give $a bob", "max_per_customer")
        assert.error_matches(function() house_with 'rules.window { to = "-1h", on = "always" }' end,
            'policy.lua:1: window: on = "always" has no meaning')
    end)
end)

it("rules.rehold also stops a change of a hold's seats", function()
    local house = house_with 'rules.rehold { cooldown = "30m" }':play "a = hold 1 ann A3\nrelease $a\nb = hold 1 ann A8"
    house:refuses("set-seats $b A3", "rehold")
    house:refuses("move $b A8 A3", "rehold")
    house:grants "set-seats $b A7 A8"
end)

describe("a rule that observes", function()
    it("rejects nothing, and counts only real requests that succeed", function()
        local house = house_with [[rules.max_per_customer(1, { observe = true }), rules.party { max = 3 },
            rule { name = "no-A3", observe = true, seat = function(_, _, seat) return seat.label ~= "A3" end }]]
        assert.matches("at most 1", house:says "book 1 ann A4 A5"[2].observed)
        house:refuses("book 1 ann A4..A7", "party")
        assert.is_nil((house:run "book 1 ann A4..A7"))
        assert.same({ max_per_customer = 0, ["no-A3"] = 0 }, counts(house))
        house:play "book 1 ann A4 A5\nbook 1 ann A6 A7 A8"
        house:grants("best 1 bob 1 --book", { seats = "A3" })
        assert.same({ max_per_customer = 2, ["no-A3"] = 1 }, counts(house))
        assert.matches('usher_rule_observed_total{rule="no%-A3"} 1\n', house:grants "observed-metrics".text)
    end)

    it("keeps the last ten samples, also of the check at the end, until it is reset", function()
        local house = house_with(WITH_ADULT:format 'on = "always", observe = true')
        for _ = 1, 12 do house:play "a = book 1 ann A3 A4=child\ncancel $a A3\ncancel $a" end
        local samples = house:grants "observed-samples with-adult"
        assert.equal(10, #samples)
        assert.same({ at = house.now, command = "cancel", event = "1", order = house:order "a".id, code = "DENIED",
            message = "a child needs an adult" }, samples[1])
        assert.same({ ["with-adult"] = 12 }, counts(house))
        house:grants "reset-observed with-adult"
        assert.same({ { ["with-adult"] = 0 }, {} }, { counts(house), house:grants "observed-samples with-adult" })
    end)

    it("stops no sale with an error, in a plugin either", function()
        local house = house_with ""
        house:install [[return plugin { name = "new",
            rules = { rule { name = "typo", observe = true, check = function(_, ask) return ask.sizes > 1 end } } }]]
        house:grants "book 1 ann A3"
        local sample = house:grants "observed-samples new/typo"[1]
        assert.equal("INTERNAL", sample.code)
        assert.matches("sizes", sample.message)
        local total = house:grants "observed"[1]
        assert.same({ 0, 1 }, { total.count, total.errors })
        assert.matches('usher_rule_observed_errors_total{rule="new/typo"} 1\n', house:grants "observed-metrics".text)
    end)

    it("changes nothing by writing to its request", function()
        local house = test.house { rows = { "A: ...." }, policy = [[return policy {
            rules = { rule { name = "codes", check = function(_, ask) return not ask.codes.BANNED end },
                rule { name = "slip", observe = true, check = function(_, ask)
                    ask.codes.VIP, ask.customer = true, "vip"
                    return table.remove(ask.seats) and table.remove(ask.all, 1) or true
                end } },
            price = function(_, ask)
                return (ask.codes.VIP or ask.customer == "vip" or #ask.seats < 2) and 1 or 1000
            end }]] }
        assert.equal(2000, house:grants "book 1 ann A1 A2".price)
    end)

    it("changes nothing by writing to a ticket's answers that another rule has read", function()
        local house = test.house { rows = { "A: ...." }, policy = [[return policy {
            questions = { { "bicycle", "bool", label = "With a bicycle", per = "ticket", default = true } },
            rules = { rule { name = "reads", check = function(_, ask)
                    return ask:ticket_answers(ask.seats[1])[1].bicycle
                end },
                rule { name = "slip", observe = true, check = function(_, ask)
                    ask:ticket_answers(ask.seats[1])[1].bicycle = false
                    return true
                end } },
            price = function(_, ask, place) return ask:ticket_answers(place)[1].bicycle and 1900 or 1000 end }]] }
        assert.equal(1900, house:grants "book 1 ann A1".price)
    end)

    for _, user in ipairs { "ask.user", "tx.user" } do
        for _, first in ipairs { "true", "not ask.user.roles.banned" } do
            it(("changes nothing by writing to %s, after a rule that returns `%s`"):format(user, first), function()
                local house = test.house { rows = { "A: ...." }, policy = ([[return policy {
                    rules = { rule { name = "first", check = function(_, ask) return %s end },
                        rule { name = "slip", observe = true, check = function(tx, ask)
                            %s.roles.member = true
                            return true
                        end } },
                    price = function(tx, ask) return (ask.user.roles.member or tx.user.roles.member) and 1 or 1000 end
                }]]):format(first, user) }
                assert.equal(1000, house:grants "book 1 ann A1".price)
            end)
        end
    end

    it("stops no sale with an endless loop", function()
        local greedy = [[rule { name = "greedy", on = "always", observe = true,
            check = function() while true do pcall(error) end end }]]
        local house = house_with(greedy .. ", rules.party { min = 2, observe = true }")
        house:install(('return plugin { name = "new", rules = { %s } }'):format(greedy))
        house:grants "book 1 ann A3"
        house:grants "book 1 ann A4"
        assert.same({ greedy = 0, ["new/greedy"] = 0, party = 2 }, counts(house))
        assert.matches("budget", house:grants "observed-samples greedy"[1].message)
    end)

    it("is listed after its removal until it is reset, which needs a known name", function()
        local house = house_with "rules.party { min = 2, observe = true }":play "book 1 ann A3"
        assert.is_true(house:grants "observed"[1].active)
        house:deploy(policy "")
        assert.is_false(house:grants "observed"[1].active)
        house:refuses("reset-observed nosuch", { code = "NOTFOUND" })
        house:refuses("observed-samples nosuch", { code = "NOTFOUND" })
        house:grants "reset-observed party"
        assert.same({}, counts(house))
    end)
end)

describe("a new chart", function()
    it("is previewed with the seats in another category and the bookings that would break a rule", function()
        local house = test.house { rows = { "A: ..." }, policy = policy [[rule { name = "quiet", on = "always",
            message = "SEAT is quiet", seat = function(_, _, seat) return seat.category ~= "quiet" end }]] }
        house:grants { "add-chart", "new", '[{"row":"A","seats":[{"label":"A1","category":"quiet"},{"label":"N2"}]}]' }
        local order = house:grants "book 1 ann A1".order
        house:grants "book 1 bob A2"
        local preview = house:grants "set-event 1 --chart new --dry-run"
        assert.same({ seat = "A1", to = "A1", order = order, customer = "ann" }, preview.seats.recategorized[1])
        assert.same({ { order = order, event = "1", rule = "quiet", message = "A1 is quiet" } }, preview.broken)
        assert.matches("such as A2 (now N2)", table.concat(house:grants "set-event 1 --chart new".notes), 1, true)
    end)
end)
