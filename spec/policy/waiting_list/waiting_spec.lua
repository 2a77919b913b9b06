-- Labels: slow whole
-- Tests the waiting list: which customer gets a freed seat, for how long, and in which order.
local test = require "usher.test"
local shared = require "spec.policy.waiting_list.waiting_setup"

local house, waiting, order_of, ms = shared.house, shared.waiting, shared.order_of, shared.ms
local deadline = shared.deadline

describe("house:pass", function()
    it("reports a failing expire hook, which no response would show", function()
        local h = test.house { rows = { "A: ..." },
            policy = "return policy { hooks = { expire = function(tx, o)\n tx:set('n', tx:get('n') + 1) end } }" }
        h:grants "hold 1 ann A1"
        local ok, why = pcall(h.pass, h, "11m")
        assert.is_false(ok)
        assert.matches("the hook `expire`: policy.lua:2: attempt to perform arithmetic", tostring(why))
        assert.equal("expired", h:orders({ customer = "ann" })[1].status)
    end)
end)

describe("a waiting list", function()
    it("offers a freed seat as a hold to the first party that fits", function()
        local h = house()
        h:grants("wait 1 ann 2", { place = 1 })
        h:grants("wait 1 bob 1", { place = 2 })
        h:grants("wait 1 cid 1", { place = 3 })
        h:grants "cancel-seat 1 A2"
        assert.equal("ann2 cid1", waiting(h))
        local order = order_of(h, "bob")
        assert.equal("held", order.status)
        assert.equal("A2", order.seats[1].seat)
        assert.equal(h.now + 10 * 60 * 1000, order.expires_at)
        h:grants "cancel-seat 1 A3" -- One seat is enough for cid but not for ann.
        assert.equal("ann2", waiting(h))
    end)

    it("caps the offer at hold_max, and explain reports that duration", function()
        local h = house { rows = { "A: ." }, policy = "return policy { hold_max = '20m', wait_ttl = '1h' }" }
        local order = h:grants "wait 1 ann 1"
        assert.equal(h.now + 20 * 60 * 1000, order.expires_at)
        assert.equal(20 * 60 * 1000, h:grants("explain " .. order.order).current_rules[1].wait_ttl_ms)
    end)

    it("serves the next customer when an offer expires", function()
        local h = house()
        h:grants "wait 1 ann 1"
        h:grants "wait 1 bob 1"
        h:grants "cancel-seat 1 A1"
        h:pass "10m"
        assert.equal("expired", order_of(h, "ann").status)
        assert.equal("held", order_of(h, "bob").status)
        h:pass "10m"
        assert.equal("free", h:status "A1")
        assert.equal("", waiting(h))
    end)

    it("is served after a release, a move and the opening of an event", function()
        local h = house { events = { "1", "2" }, rows = { "A: xx" } }
        h:grants "wait 1 ann 1"
        h:grants "cancel-seat 1 A1"
        h:grants "wait 1 bob 1"
        h:grants("release " .. order_of(h, "ann").order)
        assert.equal("held", order_of(h, "bob").status)
        h:grants "wait 1 cid 1"
        h:grants "cancel-seat 2 A1"
        h:grants("move " .. order_of(h, "bob").order .. " 1:A1 2:A1")
        assert.equal("held", order_of(h, "cid").status)
        h:grants "wait 1 dan 1"
        h:grants "close-event 1"
        h:grants "cancel-seat 1 A2"
        assert.equal("dan1", waiting(h))
        h:grants "open-event 1"
        assert.equal("", waiting(h))
    end)

    it("serves a new customer immediately if the party fits", function()
        local h = house { rows = { "A: ..x" } }
        h:grants("wait 1 ann 2", { status = "held", seats = "A1 A2" })
        h:grants("wait 1 bob 1", { place = 1 })
    end)

    it("respects categories and rules, and keeps rejected customers on the list", function()
        local h = house { rows = { "A gold: xx", "B blue: xx" }, policy = [[
            local rules = require "usher.rules"
            return policy { name = "w", rules = { rules.max_per_customer(1) } }]] }
        h:grants "wait 1 taken 1"
        h:grants "wait 1 ann 1 --category gold"
        h:grants "wait 1 bob 1"
        h:grants "cancel-seat 1 B1"
        assert.equal("taken1 ann1", waiting(h))
        h:grants "cancel-seat 1 A1"
        assert.equal("taken1", waiting(h))
    end)

    it("remembers the codes that were given with wait", function()
        local h = house { policy = [[
            local rules = require "usher.rules"
            return policy { name = "w", rules = { rules.channels { { keys = { "K" }, seats = { "A1..A4" } } } } }]] }
        h:grants "wait 1 ann 1"
        h:grants "wait 1 bob 1 --code K"
        h:grants "cancel-seat 1 A1"
        assert.equal("ann1", waiting(h))
    end)

    it("does not apply the joining user's roles to waiting customers", function()
        local h = house { rows = { "A: ....." }, policy = [[
            local rules = require "usher.rules"
            return policy { name = "w", rules = { rules.max_per_customer(2, { exempt = { "box-office" } }) } }]] }
        h:grants("wait 1 bob 5", { place = 1 })
        h:grants("wait 1 zoe 1", { status = "held", user = { roles = { "box-office" } } })
        assert.equal("bob5", waiting(h))
        -- The role does not apply to the joining customer either, because offers are made without a user.
        h:grants("wait 1 eve 3", { place = 2, user = { roles = { "box-office" } } })
    end)

    it("runs the rules on wait when a customer joins", function()
        local h = house { policy = [[return policy { name = "w", rules = { rule { name = "members",
            on = { "wait" }, exempt = { "box-office" },
            check = function(tx, ask)
                assert(ask.verb == "wait" and ask.command == "wait" and ask.event.id == "1")
                assert(#ask.seats == 0 and #ask.all == 0 and #ask.gains == 0 and ask.order == nil)
                assert(ask.waiting == tx.now and ask.user.access == "client")
                if ask.codes.MEMBER and ask.size < 3 then return true end
                return nil, { message = ("no line for %d of %s"):format(ask.size, ask.customer), hint = "--code" }
            end } } }]] }
        h:refuses("wait 1 ann 2", { rule = "members", message = "no line for 2 of ann", hint = "--code" })
        h:refuses("wait 1 ann 3 --code MEMBER", { rule = "members", message = "no line for 3" })
        h:refuses("wait 1 ann 2", { rule = "members", user = { roles = { "box-office" } } })
        h:grants("wait 1 ann 2 --code MEMBER", { place = 1 })
        h:grants("wait 1 ann 2", { place = 1, already = true }) -- An existing entry is not evaluated again.
        h:grants "cancel-seat 1 A1"
        h:grants "cancel-seat 1 A2" -- A rule on wait does not apply to the offer.
        assert.equal("held", order_of(h, "ann").status)
    end)

    it("reports each rule's result in a dry run", function()
        local h = house { policy = [[local function say(name, granted)
                return rule { name = name, on = { "wait" }, check = function() return granted, "no" end }
            end
            return policy { rules = { say("first", true), say("second", false), function() return true end } }]] }
        local said = {}
        for i, one in ipairs(h:says "wait 1 ann 1") do said[i] = one.rule .. (one.ok and " ok" or " no") end
        assert.same({ "first ok", "second no" }, said)
    end)

    it("evaluates offers with client access, regardless of who freed the seat", function()
        local h = house { policy = [[return policy { name = "w", rules = { function(_, ask)
            if ask.customer == "ann" or ask.user.access ~= "client" then return true end
            return nil, "not by a " .. ask.user.access
        end } }]] }
        h:grants("wait 1 bob 1", { place = 1 })
        h:grants "cancel-seat 1 A1"
        assert.equal("bob1", waiting(h))
        h:grants("wait 1 ann 1", { status = "held" })
    end)

    it("returns the pending offer for a repeated wait, until it is confirmed or expires", function()
        local h = house { rows = { "A: xxx." } }
        local own = h:grants "hold 1 ann A4" -- This is an ordinary hold, not an offer.
        h:grants("wait 1 ann 1", { place = 1 })
        h:grants "cancel-seat 1 A1"
        local offer = h:grants("wait 1 ann 1", { already = true, status = "held", seats = "A1" })
        assert.not_equal(own.order, offer.order)
        assert.same({}, h:run "waits 1")
        h:grants("confirm " .. offer.order)
        h:grants("wait 1 ann 1", { place = 1 })
        h:grants "cancel-seat 1 A2"
        h:pass "10m"
        assert.equal("expired", h:run("orders --customer ann --status expired")[1].status)
        h:grants("wait 1 ann 1", { status = "held" })
    end)

    it("returns the remaining seats of a partly released offer", function()
        local h = house { rows = { "A: xx" } }
        h:grants("wait 1 ann 2", { place = 1 })
        h:grants "cancel-seat 1 A1"
        h:grants "cancel-seat 1 A2"
        h:grants("release " .. order_of(h, "ann").order .. " A1")
        h:grants("wait 1 ann 2", { already = true, status = "held", seats = "A2" })
    end)

    it("discards an invalid round cursor", function()
        local h = house()
        h:grants "set wait::1 false"
        h:pass "1m"
        assert.same({}, h:run "keys wait:")
    end)

    local function wait_of(customer) return { customer = customer, count = 1, at = 0 } end

    it("finds a customer in a long list without scanning it", function()
        local h = house { policy = [[
            local waiting = require "features.waiting_list.queue"
            local function given(tx, req, run)
                local before = tx:used()
                local out = run(tx, req.event)
                return { used = tx:used() - before, out = out }
            end
            local function made(name, run)
                return command { name = name, kind = "transaction", group = "orders", args = { { "event", "event" } },
                    run = function(tx, req) return given(tx, req, run) end }
            end
            return policy { name = "w", commands = {
                made("fill", function(tx, event)
                    local from = tx:get "filled" or 0
                    tx:set("filled", from + 1000)
                    for i = from + 1, from + 1000 do waiting.join(tx, event, "c" .. i, 1) end
                end),
                made("last", function(tx, event) return waiting.find(tx, event, "c20000").customer end),
                made("none", function(tx, event) return waiting.find(tx, event, "nobody") == nil end) } }]] }
        for _ = 1, 20 do h:grants "fill 1" end
        local last = h:grants("last 1", { out = "c20000" })
        assert.truthy(last.used <= 2, last.used)
        local none = h:grants("none 1", { out = true })
        assert.truthy(none.used <= 2, none.used)
        h:grants("wait 1 c20000 1", { already = true, place = 20000 })
        h:grants("wait 1 new 1", { place = 20001 })
        h:grants("wait 1 c1001 1", { already = true, place = 1001 })
        h:grants("wait 1 c1000 1", { already = true, place = 1000 })
    end)

    it("finds entries that an older version added, before or between ours", function()
        local h = house { kv = { wait = 2, ["wait:1:000000000000"] = wait_of "old",
            ["wait:1:000000000001"] = wait_of "older" } }
        h:grants("wait 1 old 1", { already = true, place = 1 })
        h:grants("wait 1 new 1", { place = 3 })
        h:grants("wait 1 older 1", { already = true, place = 2 })
        h:grants [[set wait:1:000000000003 '{"customer":"meanwhile","count":1,"at":0}']]
        h:grants "set wait 4"
        h:grants("wait 1 meanwhile 1", { already = true, place = 4 })
        h:grants("wait 1 newest 1", { place = 5 })
        for i, who in ipairs { "old", "older", "new", "meanwhile", "newest" } do
            h:grants(("wait 1 %s 1"):format(who), { already = true, place = 1 })
            h:grants((i % 2 == 0 and "unwait 1 " or "forget ") .. who)
            h:refuses("unwait 1 " .. who, { code = "NOTFOUND" })
        end
        assert.same({}, h:run "keys wait:")
        assert.same({}, h:run "keys waitc:")
    end)

    it("ignores the stale index key of an entry that an older version removed", function()
        local h = house()
        h:grants "wait 1 ann 1"
        h:grants "set wait:1:000000000000"
        h:refuses("unwait 1 ann", { code = "NOTFOUND" })
        h:grants("wait 1 ann 1", { place = 1 })
        h:grants "unwait 1 ann"
        h:grants "wait 1 bob 1"
        h:grants "set wait:1:000000000002"
        h:grants "forget bob"
        assert.same({}, h:run "keys waitc:")
    end)

    it("removes an index key when its entry is served or the event is removed", function()
        local h = house()
        h:grants "wait 1 ann 1"
        h:grants "wait 1 bob 1"
        assert.equal(2, #h:run "keys waitc:")
        h:grants "cancel-seat 1 A1"
        assert.equal("held", order_of(h, "ann").status)
        assert.equal(1, #h:run "keys waitc:")
        h:grants "remove-event 1 --cancel-orders"
        assert.same({}, h:run "keys waitc:")
    end)

    it("allows one entry per customer, which unwait, forget and remove-event delete", function()
        local h = house()
        h:grants "wait 1 ann 1"
        h:grants("wait 1 ann 1", { already = true, place = 1 })
        h:refuses("wait 1 ann 2", { code = "CONFLICT", hint = "unwait 1 ann" })
        h:refuses("wait 1 bob 0", { code = "BADARG" })
        h:refuses("wait 1 bob 99", { code = "BADARG", message = "has only" }) -- This party could never fit.
        h:refuses("wait 1 bob 1 --category none", { code = "NOTFOUND" })
        h:grants "unwait 1 ann"
        h:refuses("unwait 1 ann", { code = "NOTFOUND" })
        h:grants "wait 1 bob 1"
        h:grants "wait 1 cid 1"
        h:grants "forget bob"
        assert.equal("cid1", waiting(h))
        h:grants "remove-event 1 --cancel-orders"
        assert.same({}, h:run "keys wait:")
    end)

    it("serves a larger party that fits where a smaller one would leave a single seat", function()
        local h = house { rows = { "A: ..." }, policy = "return policy { name = 'w', best = { orphans = false } }" }
        h:play "o = book 1 zoe A1 A2 A3"
        h:grants "wait 1 ann 2"
        h:grants "wait 1 bob 3"
        h:grants "cancel $o"
        assert.equal("ann2", waiting(h))
        assert.equal(3, #order_of(h, "bob").seats)
    end)

    it("skips seats that have no price", function()
        local h = house { rows = { "B foyer: ....", "A stalls: ...." }, policy = [[
            return policy { name = "w", price = require("usher.rules").price_zones { stalls = 100 } }]] }
        local order = h:grants("wait 1 ann 2", { status = "held" })
        assert.equal("A1", order.seats[1].seat)
    end)

    it("offers areas of the requested category", function()
        local h = house { rows = { "A: x" }, areas = { { name = "FLOOR", category = "standing", capacity = 2 } } }
        h:grants "book 1 zoe FLOOR*2"
        h:grants "wait 1 ann 2 --category standing"
        h:grants "cancel $zoe"
        assert.equal(2, order_of(h, "ann").seats[1].count)
    end)

    it("offers an area if no category is given, or if the rules reject numbered seats", function()
        local h = house { rows = {}, policy = "lua/policy/festival/policy.lua", areas = {
            { name = "CAMP", category = "camp", capacity = 10 },
            { name = "FIELD", category = "field", capacity = 40 } } }
        -- Camping needs a field ticket, so the offer is for the next area.
        local order = h:grants("wait 1 eve 2", { status = "held" })
        assert.equal("FIELD", order.seats[1].seat)
        local plane = house { rows = { "2 economy: xx|.." }, policy = [[
            local rules = require "usher.rules"
            return policy { name = "w", rules = { rules.overbook { ECONOMY = 110 }, rule { name = "check-in-only",
                on = { "take" }, seat = function() return false end, message = "at check-in" } } }]],
            areas = { { name = "ECONOMY", category = "economy", capacity = 10 } } }
        plane:grants("wait 1 ann 1 --category economy", { status = "held", seats = "ECONOMY" })
        plane:grants("best 1 bob 1 --category economy", { seats = "ECONOMY" })
        plane:grants "book 1 cid ECONOMY*9"
        plane:grants("wait 1 dan 1", { place = 1 }) -- 11 places are sold, which is the rule's limit.
        plane:grants "cancel $bob"
        assert.equal("held", order_of(plane, "dan").status)
        plane:grants("wait 1 eve 1", { place = 1 })
    end)

    it("prefers numbered seats, and offers an area when there is none", function()
        local h = house { rows = { "A: .x" }, areas = { { name = "FLOOR", capacity = 2 } } }
        h:grants("wait 1 ann 1", { seats = "A1" })
        h:grants("wait 1 bob 2", { seats = "FLOOR" })
        h:grants("wait 1 cid 1", { place = 1 })
        h:grants "cancel-seat 1 A2"
        assert.equal("A2", order_of(h, "cid").seats[1].seat)
    end)

    local NO_ORPHANS = [[return policy { name = "w", rules = { require("usher.rules").no_orphans() } }]]

    it("retries an earlier customer after serving a later one", function()
        local h = house { rows = { "A: ...." }, policy = NO_ORPHANS }
        h:play "o = book 1 zoe A1..A4"
        h:grants "wait 1 ann 3" -- This would leave a single seat, until bob takes it.
        h:grants "wait 1 bob 1"
        h:grants "cancel $o"
        assert.equal("A1", order_of(h, "bob").seats[1].seat)
        assert.equal(3, #order_of(h, "ann").seats)
        assert.same({}, h:run "keys wait:1")
        assert.same({}, h:run "keys wait::")
    end)

    it("keeps retrying, over several transactions, while each offer enables another", function()
        local h = house { rows = { "A: ........" }, policy = [[
            -- Customer "n<k>" is allowed once k seats are taken. Customers "r..." are always rejected.
            return policy { name = "w", rules = { function(_, ask)
                local after = ask.customer:match "^n(%d)"
                if ask.customer:sub(1, 1) == "r" then return nil, "never" end
                return not after or 8 - ask.event.counts.free >= tonumber(after) or nil, { message = "later" }
            end } }]] }
        h:play "o = book 1 zoe A1..A8"
        for _, who in ipairs { "n3", "n2", "n1" } do h:grants("wait 1 " .. who .. " 1") end
        for i = 1, 250 do h:grants(("wait 1 r%d 1"):format(i)) end
        h:grants "wait 1 bob 1"
        h:grants "cancel $o"
        for _ = 1, 4 do h:pass "1s" end
        for _, who in ipairs { "bob", "n1", "n2", "n3" } do
            assert.equal("held", (order_of(h, who) or {}).status, who)
        end
        assert.equal(250, #h:run "waits 1")
        assert.same({}, h:run "keys wait::")
    end)

    it("does not fail the command that freed a seat if a rule raises an error", function()
        local h = house { policy = [[return policy { name = "w", rules = { rule { name = "bad",
            check = function(_, ask) if ask.customer == "ann" then error("broken") end return true end } } }]] }
        h:grants "wait 1 ann 1"
        h:grants "cancel-seat 1 A1"
        assert.equal("free", h:status "A1")
        assert.equal("ann1", waiting(h))
    end)

    -- Returns a sold-out fixture with `n` waiting customers, for whom the rule runs the code in `refuses`.
    local function refused_line(n, refuses, options)
        local h = house { rows = { "A: xxxx" }, events = options and options.events, policy = ([[
            return policy { name = "w", rules = { rule { name = "no", check = function(_, ask)
                if ask.customer:sub(1, 1) ~= "r" then return true end
                %s
            end } } }]]):format(refuses) }
        for i = 1, n do h:grants(("wait 1 r%d 1"):format(i)) end
        return h
    end

    it("reaches every customer, however many earlier ones are rejected", function()
        local h = refused_line(450, "return nil, 'no'")
        h:grants("wait 1 zoe 1", { place = 451 })
        h:grants "cancel-seat 1 A1"
        assert.equal("free", h:status "A1") -- Only the first 200 have been tried so far.
        assert.equal(0, h:pass "1s") -- Serving the list does not count as an expiry.
        assert.equal("A1", order_of(h, "zoe").seats[1].seat)
        assert.same({}, h:run "keys wait::") -- The round has finished.
    end)

    it("resumes at the cursor when another seat becomes free", function()
        local h = refused_line(250, "return nil, 'no'")
        h:grants "wait 1 yan 1"
        h:grants "wait 1 zoe 1"
        h:grants "cancel-seat 1 A1"
        h:grants "cancel-seat 1 A2"
        assert.equal("held", order_of(h, "yan").status)
        assert.equal("held", order_of(h, "zoe").status)
        h:grants "cancel-seat 1 A3"
        h:pass "1s" -- The round continues to the end and then wraps around.
        assert.equal("free", h:status "A3")
        assert.equal(250, #h:run "waits 1")
        assert.same({}, h:run "keys wait::")
    end)

    it("is not tried when somebody joins who cannot be served", function()
        local h = test.house { rows = { "A: .." }, policy = [[local asked = {}
            return policy { rules = { rule { name = "none", on = { "take" }, check = function(_, ask)
                asked[ask.customer] = true
                return false
            end } }, commands = { command { name = "asked", run = function()
                local names = asked
                asked = {}
                return { names = names }
            end } } }]] }
        for i = 1, 5 do h:grants(("wait 1 c%d 1"):format(i), { place = i }) end
        h:grants "asked"
        h:grants("wait 1 new 1", { place = 6 })
        assert.same({ new = true }, h:grants "asked".names)
    end)

    it("is listed in pages of 1,000", function()
        local h = refused_line(1000, "return nil, 'no'")
        assert.equal(1000, #h:run "waits 1")
        h:grants("wait 1 yan 1", { place = 1001 })
        h:grants("wait 1 zoe 1", { place = 1002 })
        local list = h:run "waits 1"
        assert.same({ more = true, next = "waits 1 --after 1000" }, list[1001])
        local rest = h:run(list[1001].next)
        assert.equal(2, #rest)
        assert.same({ "yan", 1001 }, { rest[1].customer, rest[1].place })
        assert.equal(0, #h:run "waits 1 --after 1002")
        assert.equal(0, #h:run "waits 1 --after 9999")
        h:refuses("waits 1 --after -1", { code = "BADARG" })
    end)

    it("ends a round when its event is closed or removed", function()
        local h = refused_line(250, "return nil, 'no'", { events = { "1", "2" } })
        h:grants "cancel-seat 1 A1"
        assert.equal(1, #h:run "keys wait::")
        h:grants "close-event 1"
        h:pass "1s"
        assert.same({}, h:run "keys wait::")
        h:grants "open-event 1"
        assert.equal(1, #h:run "keys wait::")
        h:grants "remove-event 1 --cancel-orders"
        assert.same({}, h:run "keys wait:")
    end)

    it("keeps its offers and resumes later when slow rules use up the budget", function()
        local h = refused_line(0, "for _ = 1, 1000000 do end return nil, 'no'")
        h:grants "wait 1 ann 1"
        for i = 1, 20 do h:grants(("wait 1 r%d 1"):format(i)) end
        h:grants "wait 1 zoe 1"
        h:grants "cancel-seat 1 A1"
        assert.equal("held", order_of(h, "ann").status)
        h:grants "cancel-seat 1 A2"
        h:grants("wait 1 bob 1", { place = 22 })
        h:pass "1s"
        assert.equal("held", order_of(h, "zoe").status)
    end)

    it("skips an entry for which a rule loops forever or fails", function()
        for _, rule in ipairs { "while true do end", "error 'broken'" } do
            local h = refused_line(1, rule)
            h:grants "wait 1 zoe 1"
            h:grants "cancel-seat 1 A1"
            h:pass "1s"
            assert.equal("held", order_of(h, "zoe").status)
            h:grants "cancel-seat 1 A2"
            h:grants "wait 1 yan 1"
            h:pass "1s"
            assert.equal("held", order_of(h, "yan").status)
            assert.equal("r11", waiting(h))
        end
    end)

    it("never serves a customer while an earlier one would fit", function()
        local line, store -- The list before the last step.
        local function passed(h)
            local before, now, waits = store == h.store and line or {}, h:run "waits 1", {}
            line, store = now, h.store
            for _, wait in ipairs(now) do waits[wait.customer] = true end
            for i, served in ipairs(before) do
                for k = 1, waits[served.customer] and 0 or i - 1 do
                    if waits[before[k].customer] and before[k].count <= served.count then
                        return before[k].customer .. " was before " .. served.customer
                    end
                end
            end
        end
        test.property {
            policy = "return policy { name = 'w', wait_ttl = '5m' }", rows = { "A: ......", "B: ...." },
            steps = 4000, party = 4,
            actions = { function(_, random)
                return ("wait 1 w%d %d"):format(random:int(1, 30), random:int(1, 4))
            end },
            holds = function(h)
                local who = passed(h)
                if who then return false, who end
                -- No remaining party may fit: the list must have been served as far as possible.
                for _, wait in ipairs((h:run "waits 1")) do
                    local ok = h:raw({ "best", "1", "probe", tostring(wait.count), "--dry-run" })
                    if ok then return false, wait.customer .. " waits although there is room" end
                end
            end,
        }
    end)
end)

describe("the time of an offer", function()
    it("is a tenth of the time until the event, from 15 minutes to a day", function()
        assert.equal(ms "05-02 12:00", deadline("05-01 12:00", "07-01 20:00"))
        assert.equal(ms "05-01 17:00", deadline("05-01 12:00", "05-03 14:00"))
        assert.equal(ms "05-01 19:15", deadline("05-01 19:00", "05-01 20:00"))
        assert.equal(ms "05-01 20:45", deadline("05-01 20:30", "05-01 20:00"))
    end)

    it("lasts until the morning instead of ending at night, if the event leaves time for that", function()
        assert.equal(ms "05-02 10:00", deadline("05-01 21:00", "05-02 20:00"))
        assert.equal(ms "05-02 10:00", deadline("05-02 03:00", "05-02 20:00"))
        assert.equal(ms "03-29 10:00", deadline("03-27 23:30", "07-01 20:00")) -- The clocks change in that night.
        assert.equal(ms "05-02 09:00", deadline("05-01 23:00", "05-02 11:00"))
        assert.equal(ms "05-01 22:15", deadline("05-01 22:00", "05-01 23:00"))
    end)

    it("is short if the seats are free at once, so that `wait` is no way to a long hold", function()
        local h = test.house { rows = { "A: ." }, events = { ["1"] = { attributes = { start = "2026-07-01 20:00" } } } }
        h:grants("wait 1 ann 1", { expires_at = h.now + 15 * 60000 })
    end)
end)

describe("a waiting list entry", function()
    it("is reported to plugins when its customer leaves", function()
        local h = house()
        h:install [[return plugin { name = "p",
            hooks = { unwait = function(tx, event, customer) tx:set(customer, event.id) end } }]]
        h:play "wait 1 ann 1\nunwait 1 ann"
        assert.equal("1", h:plugin_data("p", "ann"))
    end)

    it("is rejected if its codes or ticket types are large", function()
        local h = house { rows = { "A: x" }, areas = { FLOOR = 1000 } }
        h:grants "book 1 cy FLOOR*1000"
        local many = { "wait", "1", "ann", "1" }
        for i = 1, 200 do table.move({ "--code", ("x"):rep(30) .. i }, 1, 2, #many + 1, many) end
        for _, line in ipairs { many, "wait 1 ann 1 --code " .. ("x"):rep(5000), "wait 1 ann 0 1=" .. ("x"):rep(5000),
            "wait 1 ann 0 1000=concession" } do
            h:refuses(line, { code = "TOOBIG" })
        end
        assert.equal("", waiting(h))
        h:grants("wait 1 ann 10 90=child --code " .. ("x"):rep(1000), { place = 1 })
    end)
end)

describe("a ticket type that no offer could have", function()
    local REFUSAL = { code = "BADARG", reason = "unknown_ticket_type" }

    for title, policy in pairs { types = 'types = { "child" }, price = function() return 100 end',
        price_zones = 'price = require("usher.rules").price_zones { default = { 100, child = 50 } }' } do
        it("is rejected if the policy's " .. title .. " lack it", function()
            local h = house { policy = ("return policy { %s }"):format(policy) }
            h:refuses("wait 1 bob 1 1=chlid", REFUSAL)
            assert.equal(1, h:grants "wait 1 bob 1 1=child".place)
        end)
    end
end)

describe("a customer whom the rules pass over", function()
    it("learns why, but only while there are free seats", function()
        local h = house { rows = { "A: x" }, policy = [[return policy { rules = { rule { name = "members-only",
            check = function(_, ask) return ask.customer ~= "fay" end } } }]] }
        assert.is_nil(h:grants "wait 1 fay 1".passed_over)
        h:grants { "cancel", h:orders({})[1].order }
        assert.matches("members%-only", h:grants "waits 1 --customer fay"[1].passed_over)
        assert.matches("members%-only", h:grants "wait 1 fay 1".passed_over)
    end)
end)
