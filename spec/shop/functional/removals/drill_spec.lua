-- Labels: slow
--- The drill for a wrong cancellation, with guests buying at a fake provider and a real mail relay.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local payments = require "spec.shop.support.payments"
local process = require "spec.support.process"
local restored = require "spec.support.restored"
local json = require "cjson"

local PRICE = 2500
local REFUNDED, SPARED, UNTOUCHED = "1", "2", "3"

local function json_lines(program)
    local list = {}
    for line in program:output():gmatch "({[^\n]+)\n" do list[#list + 1] = json.decode(line) end
    return list
end

describe("after the wrong dates are cancelled", function()
    local c, control, buyers, relay
    local programs = {}

    local function run(...) return c:must(1, ...) end
    local function fake(...) return select(2, control:post(1, "/", { ... })).result end

    local function start(name, argv)
        programs[#programs + 1] = process.start(argv, { out = ("%s/%s.out"):format(c.dir, name) })
        return programs[#programs]
    end

    local function wait_for_sales(count)
        local wanted = #json_lines(buyers) + count
        process.wait_for("more sales", 120, function()
            assert(not buyers:ended(), buyers:output():sub(-1000))
            return #json_lines(buyers) >= wanted
        end)
    end

    --- Waits for the next buyer at the date that is never cancelled.
    local function later_buyer()
        wait_for_sales(3) -- These purchases may have begun earlier.
        while true do
            local known = #json_lines(buyers)
            wait_for_sales(1)
            for number, buyer in ipairs(json_lines(buyers)) do
                if number > known and buyer.event == UNTOUCHED then return buyer end
            end
        end
    end

    --- Returns the subjects of the mails so far, by recipient.
    local function subjects()
        local all = {}
        for _, mail in ipairs(json_lines(relay)) do
            local to = mail.to[1][2]
            all[to] = all[to] or {}
            table.insert(all[to], (assert(mail.headers.subject)))
        end
        return all
    end

    local function wait_until_idle(...)
        for _, queue in ipairs { ... } do
            process.wait_for(queue .. " is empty", 120, function()
                local jobs = run("jobs", "list", queue)[1]
                return not jobs or jobs.waiting + jobs.failing == 0, json.encode(jobs) .. c:logs()
            end)
        end
    end

    setup(function()
        local api_port, control_port, relay_port = cluster.free_port(), cluster.free_port(), cluster.free_port()
        c = restored.start { web = 'url = "https://tickets.example", proxies = { "127.0.0.1" }',
            profile = ('mail = { from = "t@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }, %s')
                :format(relay_port, payments.profile(api_port)) }
        control = curl.new(control_port)
        relay = start("relay", { "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) })
        local provider = start("provider", { "node", "spec/shop/support/payments/serve.mjs", "stripe",
            tostring(api_port),
            tostring(control_port), payments.KEY })
        run("deploy-policy", ("return policy { price = function() return %d end }"):format(PRICE))
        for _, event in ipairs { REFUNDED, SPARED, UNTOUCHED } do
            run("add-event", event, '[{"row":"A","seats":9000}]', "--currency", "EUR", "--attributes",
                '{"title":"Hamlet","start":"2099-07-01T20:00Z"}')
        end
        payments.install(c, "stripe", api_port, "1s")
        assert.equal(0, (c:run("plugin", "install", "usher:mail", "--yes")))
        provider:await_ready()
        relay:await_ready()
        buyers = start("buyers", { "node", "spec/shop/support/steady_buyers.mjs",
            tostring(c.port), tostring(control_port),
            c.dir .. "/stop", REFUNDED, SPARED, UNTOUCHED })
        wait_for_sales(18)
    end)

    teardown(function()
        for _, program in ipairs(programs) do program:kill() end
        c:close()
    end)

    it("an undo within the waiting time lets no refund or mail leave", function()
        local before = json_lines(buyers)
        process.wait_for("the tickets have been sent", 60, function() -- A cancelled order gets no tickets.
            local sent = subjects()
            for _, buyer in ipairs(before) do
                if not sent[buyer.email] then return nil, buyer.email end
            end
            return true
        end)
        assert.is_true(run("cancel-event", REFUNDED).cancelled > 0)
        wait_for_sales(6)
        run("uncancel-event", REFUNDED)
        wait_for_sales(6)
        local mails = subjects()
        for _, buyer in ipairs(before) do
            local order = run("order", buyer.order)
            assert.same({ "booked", PRICE, 1 }, { order.status, order.paid, #mails[buyer.email] })
            assert.same({}, fake("find", buyer.checkout).refunds)
        end
    end)

    it("a restore and `carry-over` leave every buyer with tickets or with their money", function()
        -- With --now, the waiting time is over at once. The first date's refunds are made. The operator stops those of
        -- the second, but one of them reaches the provider without being recorded.
        local early, codes = json_lines(buyers), {}
        run("cancel-event", REFUNDED, "--now")
        wait_until_idle "stripe/refund"
        -- Two later buyers cancel. One's refund is still pending at the provider, and the other's has not started.
        local pending, unstarted = later_buyer(), later_buyer()
        fake("configure", { refundMs = -1 })
        run("cancel", pending.order)
        process.wait_for("the refund starts", 60, function() return fake("find", pending.checkout).refunds[1] end)
        fake("configure", {})
        run("jobs", "pause", "stripe/refund")
        run("cancel-event", SPARED, "--now")
        local unrecorded
        for _, job in ipairs(run("jobs", "list", "stripe/refund", "--state", "waiting")) do
            local data = run("jobs", "show", job.id).data
            if not unrecorded and run("order", data.order).seats[1].event == SPARED then unrecorded = data end
        end
        fake("refund", unrecorded.reference, PRICE, { usher_refund = unrecorded.key })
        wait_for_sales(4)
        run("jobs", "pause", "mail") -- Some buyers have not got their tickets when the cluster stops.
        run("cancel", unstarted.order)
        wait_for_sales(4)
        cluster.write(c.dir .. "/stop", "")
        assert.equal(0, buyers:wait(60), buyers:output())
        for _, buyer in ipairs(json_lines(buyers)) do
            codes[buyer.order] = (run("tickets", buyer.order).tickets[1] or {}).code
        end
        c:stop(1)

        local status, out, err = c:run("restore", "--file", c.config, "-w", "json", "--find", "cancel --now")
        assert.equal(0, status, err)
        restored.restore(c, math.tointeger(json.decode(out)[1].index) - 1, "--closed")
        assert.equal(2, #restored.warnings(c))
        fake("configure", { down = true })
        assert.equal("refund-unknown", run("carry-over").conflicts[1].kind)
        fake("configure", {})
        local result = run "carry-over"
        assert.same({}, result.conflicts)
        assert.is_true(#result.left_out > 0)
        run("jobs", "resume")
        fake("finishRefunds", pending.checkout, "made")
        run "reopen-sales"
        wait_until_idle("stripe/refund", "mail/send")

        local mails, with_tickets = subjects(), { 0, 0, 0 }
        for number, buyer in ipairs(json_lines(buyers)) do
            local order, refunds = run("order", buyer.order), fake("find", buyer.checkout).refunds
            local details = json.encode { buyer, order, refunds, mails[buyer.email] or false }
            if order.status == "booked" then
                local code = codes[buyer.order] or run("tickets", buyer.order).tickets[1].code
                assert.same({ 0, 0 }, { #refunds, order.balance }, details)
                assert.equal(1, run("scan", code, "--event", buyer.event).admitted, details)
                assert.truthy(mails[buyer.email], details)
                with_tickets[tonumber(buyer.event)] = with_tickets[tonumber(buyer.event)] + 1
            else
                assert.same({ 1, PRICE }, { #refunds, (refunds[1] or {}).amount }, details)
                assert.is_true(buyer.event ~= UNTOUCHED or order.order == pending.order
                    or order.order == unstarted.order, details)
            end
            local seen = {}
            for _, subject in ipairs(mails[buyer.email] or {}) do
                assert.is_nil(seen[subject], details)
                seen[subject] = true
            end
            if number > #early and order.status == "booked" then
                local _, own = c.web:get(1, "/shop/orders", "-H", "Cookie: " .. buyer.cookie)
                assert.truthy(json.encode(own):find(buyer.order), details)
            end
        end
        assert.is_true(with_tickets[1] == 0 and with_tickets[2] > 0 and with_tickets[3] > 0, json.encode(with_tickets))
        assert.matches("[Cc]ancel", table.concat(mails[unstarted.email], "\n"))
        assert.equal("cancelled", run("order", unrecorded.order).status)
        local function read_only(line) return table.concat({ c:run("console", "--read-only", "-c", line) }, " ") end
        assert.matches("^0 ", read_only "reconcile stripe")
        assert.matches("NOPERM", read_only "reconcile --record")
        assert.matches("^BADARG", select(2, c:call(1, "reconcile", "--dry-run", "--refund")))
        assert.matches("has not been compared with stripe", (c:call(1, "doctor", "--no-ping")))
        assert.same({ {}, {}, {} }, { run "reconcile", run("ledger", "--owed"), restored.warnings(c) })
        assert.not_matches("has not been compared", (c:call(1, "doctor", "--no-ping")))
    end)
end)
