-- Labels: slow
--- Breaks a venue on one node, and tests what its admin is told. Each check stands for a minute.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local watched = require "spec.shop.support.watched"

describe("a watched venue", function()
    local venue, c, monitor

    local function sales_row()
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == "sales" then return row.status .. " " .. row.text end
        end
    end

    local function only(mails)
        assert.equal(1, #mails, table.concat(mails, "\n----\n"))
        return mails[1]
    end

    --- Checks in another process, because the monitor responds only while the spec waits.
    local function beats()
        local before = #monitor.requests
        assert.equal(0, (c:run "alarms-check"))
        return #monitor.requests - before
    end

    setup(function()
        monitor = receiver.start(function(request) return request.path == "/moved" and 301 or 200 end)
        venue = watched.start(1)
        c = venue.c
    end)
    teardown(function()
        monitor:close()
        venue:close()
    end)

    it("proves sales by a paid purchase, which leaves no trace", function()
        venue:deploy [[questions = { { "meal", { "fish", "meat" }, required = true, per = "ticket" } }]]
        venue:install("count", [[local seen = 0
            return plugin { name = "count", jobs = { note = function() end },
                hooks = { booked = function(tx, order)
                    seen = seen + 1
                    tx:set("last", order.id)
                    tx:enqueue "note"
                end },
                commands = { command { name = "seen", read = "local",
                    run = function() return { seen = seen } end } } }]])
        finally(function() c:must(1, "plugin", "disable", "count") end)
        local function state()
            local metrics = select(2, venue.web:get(1, "/metrics"))
            return { c:must(1, "status").digest, c:must(1, "status").last, c:must(1, "seen").seen,
                metrics:match 'command="hold"', metrics:match 'command="settle"', metrics:match 'command="payments"' }
        end
        local before = state()
        assert.same({}, venue:pass(2))
        assert.same(before, state())
        assert.matches("^ok .*a trial purchase for event 1 has just succeeded", sales_row())
    end)

    it("sends one mail with the cause and the command, reminders, and one mail at the end", function()
        venue:deploy [[hooks = { booked = function(_, order) assert(order.paid == 0, "the till is on fire") end }]]
        assert.same({}, venue:pass(1))
        local mail = only(venue:pass(1))
        assert.matches("^%[Playhouse%] Problem: nothing can be sold", mail)
        assert.matches("`settle`.*the till is on fire.*policy rollback", mail)
        assert.matches("the till is on fire", venue:banner())
        assert.same({}, venue:pass(1, 50))
        c:stop(1)
        c:start(1)
        c:ready()
        assert.same({}, venue:pass(2))
        assert.matches("^%[Playhouse%] Still a problem", only(venue:pass(1, 60)))
        venue:deploy()
        mail = only(venue:pass(3))
        assert.matches("^%[Playhouse%] Resolved: nothing can be sold", mail)
        assert.no.matches("policy rollback", mail)
        assert.equal("", venue:banner())
    end)

    it("raises an alarm with the first check of a drill", function()
        venue:deploy [[hooks = { booked = function() error "the till is on fire" end }]]
        assert.matches("Problem: nothing can be sold", only(venue:pass(1, 5)))
        venue:deploy()
        assert.matches("Resolved", only(venue:pass(3)))
    end)

    it("checks by itself every minute, and finds a key that the provider rejects", function()
        c:must(1, "plugin", "set", "acme", "key=revoked")
        for minute = 1, 2 do
            local last = c:must(1, "alarms").checked_at
            c:faults(1, ("clock %d wall"):format(61 * minute))
            process.wait_for("a check", 30, function() return c:must(1, "alarms").checked_at ~= last end)
        end
        assert.matches("buyers cannot pay: acme.*invalid API key", only(venue:pass(1)))
        c:must(1, "plugin", "set", "acme", "key=good")
        assert.matches("Resolved", only(venue:pass(3)))
    end)

    it("takes a plugin's quota for a fault, and a rule's limit for none", function()
        venue:deploy [[rules = { rule { name = "none", code = "LIMIT", check = function() return false end } }]]
        assert.matches("^ok .*rejected at `best`", sales_row())
        venue:deploy [[rules = { function() deny { code = "LIMIT", message = "no" } end }]]
        assert.matches("^ok .*rejected at `best`", sales_row())
        venue:deploy()
        venue:install("hoard", [[return plugin { name = "hoard", hooks = { booked = function(tx)
            for i = 1, 40 do tx:set("k" .. i, ("x"):rep(30000)) end
        end } }]])
        finally(function()
            c:must(1, "plugin", "disable", "hoard")
            venue:deploy()
        end)
        c:must(1, "plugin", "set", "hoard", "--quota", "1")
        assert.matches("^error .*the plugin hoard may store at most 1 MiB", sales_row())
        venue:deploy 'rules = { rule { name = "fine", on = { "confirm" }, check = function() return true end } }'
        local advice = c:must(1, "doctor", "--sales")[3].advice
        assert.matches("%-%-quota", advice)
        assert.no.matches("dry run", advice)
    end)

    it("finds a fault that only guests meet, an endless loop, and one event of many", function()
        venue:deploy 'rules = { function(tx) return not tx.user.guest or tx.a.b end }'
        c:must(1, "book", "1", "counter", "A90")
        assert.matches("^error ", sales_row())
        venue:deploy 'rules = { function() while true do end end }'
        assert.matches("^error .*budget", sales_row())
        venue:deploy()
        c:must(1, "add-event", "no-currency", "A 1-9")
        finally(function() c:must(1, "remove-event", "no-currency") end)
        assert.matches("^warn some tickets cannot be sold.*no%-currency.*currency", sales_row())
    end)

    it("tells of any finding of doctor, such as a plugin's own", function()
        venue:install("crm", [[return plugin { name = "crm",
            checks = { link = function() return "warn", "the CRM is silent", "call its vendor" end } }]])
        assert.same({}, venue:pass(1))
        assert.matches("the CRM is silent.*call its vendor", only(venue:pass(1, 4)))
        c:must(1, "plugin", "disable", "crm")
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("tells that guests cannot buy while the only provider is disabled", function()
        c:must(1, "plugin", "disable", "acme")
        finally(function()
            c:must(1, "plugin", "enable", "acme")
            venue:deploy()
        end)
        venue:deploy "rules = { function(tx) return not tx.user.guest end }" -- As a waiting room does.
        assert.matches("Problem: guests cannot buy priced tickets.*acme.*plugin enable acme", only(venue:pass(2)))
        venue:deploy "price = function() return 0 end"
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("lets a program pay in place of a guest whom a rule turns away", function()
        venue:deploy "rules = { function(tx) return not tx.user.guest end }" -- As a waiting room does.
        finally(function() venue:deploy() end)
        assert.matches("has just succeeded", sales_row())
    end)

    it("tells that a rule rejects the trial and five buyers in a row, but not of a date for members", function()
        local function reject(event, ...)
            for _, name in ipairs { ... } do
                assert.matches("members only", select(2, c:call(1, "hold", event, name, "A1")))
            end
        end
        local function deploy(exception)
            venue:deploy(([[rules = { rule { name = "club", message = "members only",
                check = function(_, ask) return ask.customer == "member" or %s end } }]]):format(exception))
        end
        c:must(1, "add-event", "gala", "A 1-20", "--currency", "EUR")
        finally(function()
            c:must(1, "close-event", "gala")
            c:must(1, "open-event", "1")
            venue:deploy()
        end)
        deploy 'ask.event.id ~= "gala"'
        reject("gala", "a", "b", "c", "d", "e")
        assert.same({}, venue:pass(3))
        deploy "false"
        reject("gala", "a", "b", "c", "d", "d", "a")
        assert.same({}, venue:pass(3))
        reject("gala", "e")
        assert.matches("Problem: a rule rejects every buyer.*members only.*club.*policy rollback", only(venue:pass(3)))
        local seats = {}
        for i = 2, 20 do seats[#seats + 1] = "A" .. i end
        c:must(1, "hold", "gala", "member", table.unpack(seats))
        assert.matches("Resolved", only(venue:pass(2)))
        c:must(1, "close-event", "1")
        reject("gala", "a", "b", "c", "d", "e") -- The last seat is kept back.
        assert.same({}, venue:pass(3))
    end)

    it("tells that the guests' limit allows no purchase", function()
        local profile = files.read(c.config)
        local function reload(text)
            files.write(c.config, text)
            c:must(1, "reload")
        end
        finally(function() reload(profile) end)
        reload((profile:gsub("web = {", "%0 guest_limits = { changes = 1 },")))
        assert.matches("Problem: guests cannot finish a purchase.*guest_limits.changes.*reload", only(venue:pass(2)))
        reload(profile)
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("tries each of 30 dates within three checks", function()
        for i = 1, 29 do c:must(1, "add-event", "date-" .. i, "A 1-4", "--currency", "EUR") end
        finally(function()
            for i = 1, 29 do c:must(1, "remove-event", "date-" .. i) end
            venue:deploy()
        end)
        for _, event in ipairs { "date-5", "date-4", "date-3" } do -- Each is tried just before the previous one.
            venue:deploy(("rules = { function(tx, ask) return ask.event.id ~= %q or tx.a.b end }"):format(event))
            local rows = sales_row() .. sales_row() .. sales_row()
            assert.matches("some tickets cannot be sold: a trial sale for event " .. event, rows, 1, true)
        end
    end)

    it("measures the disk again before it tells that an idle node's writes are slow", function()
        local function is_slow()
            for _, row in ipairs(c:must(1, "doctor", "--no-ping")) do
                if row.check == "fsync" then return tonumber(row.text:match "([%d.]+) ms" or "0") > 20 end
            end
        end
        local ignored = watched.IGNORED
        finally(function() c:must(1, "settings-set", "alarms.ignore=" .. ignored) end)
        c:must(1, "settings-set", "alarms.ignore=" .. ignored:gsub("fsync,", ""))
        venue:pass(1)
        c:faults(1, "clock 122 wall\ndelay 1000 log-")
        c:must(1, "set", "marker", "slow")
        c:faults(1, "clock 122 wall")
        process.wait_for("the average is slow", 30, is_slow)
        local last = c:must(1, "status").last
        venue:pass(1)
        assert.is_true(c:must(1, "status").last > last + 1)
        process.wait_for("the average is renewed", 30, function() -- The machine's disk may really be slow.
            venue:pass(1)
            return not is_slow() or c:must(1, "status").last > last + 64
        end)
        c:must(1, "settings-set", "alarms.ignore=" .. ignored)
        venue:pass(2)
    end)

    it("asks before it removes the last payment provider", function()
        venue:install("second", 'return plugin { name = "second", shop = { payment = function() end } }')
        assert.equal(0, (c:run("plugin", "remove", "second")))
        for _, line in ipairs { { "plugin", "remove", "acme" }, { "change-plugin", "acme", "remove" } } do
            local status, _, err = process.run { cluster.usher, "--at", c:addresses(), table.unpack(line) }
            assert.equal(1, status)
            assert.matches("last payment provider.*pay at the door.*%-%-yes", err)
        end
        assert.is_true(c:must(1, "plugins", "acme").enabled)
    end)

    it("warns of a mail layout that cannot be rendered, and tells before a buyer misses a mail", function()
        c:must(1, "plugin", "install", "mail", "--yes", "--force")
        finally(function() c:must(1, "plugin", "remove", "mail") end)
        local function warning(setting) return (c:must(1, "plugin", "set", "mail", setting).warnings or {})[1] end
        assert.matches("layout.*lacks {{content}}", warning "layout=<html></html>")
        assert.matches("layout.*{{titel}} has no value", warning "layout={{titel}}{{content}}")
        assert.matches("layout.*is not closed", warning "layout=<html>{{#oops}}{{content}</html>")
        assert.matches("Problem: no mail can be written.*plugin set mail", only(venue:pass(3)))
        assert.is_nil(warning 'layout=<html lang="{{language}}">{{subject}}{{venue}}{{link}}{{content}}</html>')
        assert.matches("Resolved", only(venue:pass(2)))
        assert.matches("en.booked_subjet", warning 'texts={"en":{"booked_subjet":"x"}}')
    end)

    it("tells that a hold ends before a person can pay", function()
        venue:deploy 'hold_ttl = "10s"'
        finally(function() venue:deploy() end)
        assert.matches("Problem: a guest's hold for event 1 ends after %d+ seconds.*hold_ttl", only(venue:pass(3)))
        venue:deploy 'hold_ttl = "2m"'
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("tells that buyers get no tickets while the plugin that mails them is disabled", function()
        venue:install("post", 'return plugin { name = "post", shop = { sends_mail = true } }')
        venue:install("also", [[return plugin { name = "also",
            checks = { less = function() return "warn", "this is less urgent", "wait" end } }]])
        c:must(1, "plugin", "disable", "post")
        finally(function() c:must(1, "plugin", "enable", "post") end)
        assert.matches("^%[Playhouse%] Problem: buyers get no ticket mails.*plugin enable post.*mail%-tickets",
            only(venue:pass(2)))
        c:must(1, "plugin", "enable", "post")
        c:must(1, "plugin", "disable", "also")
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("tells after a minute that a payment cannot be followed, or that a buyer's mail fails", function()
        venue:install("deaf", [[return plugin { name = "deaf",
            shop = { payment = function() end, sends_mail = true },
            jobs = { poll = function() error(("status 500 "):rep(20), 0) end, post = function() error "no layout" end },
            commands = { command { name = "deaf", args = { { "job", "string" } },
                run = function(tx, req) tx:enqueue(req.job) return { job = req.job } end } } }]])
        finally(function() c:must(1, "plugin", "disable", "deaf") end)
        for job, expected in pairs { poll = "buyers who have paid may get no tickets[^\n]* status %d* ?%.%.%.\n",
            post = "some buyers get no mail.*no layout" } do
            c:must(1, "deaf", job)
            process.wait_for("the job fails", 30, function()
                return c:must(1, "jobs", "list", "deaf/" .. job, "--state", "failing")[1]
            end)
            assert.matches("Problem: " .. expected, only(venue:pass(2)))
            c:must(1, "jobs", "drop", "deaf/" .. job)
            assert.matches("Resolved", only(venue:pass(2)))
        end
    end)

    it("tells of a full disk, although it cannot store that", function()
        c:faults(1, "clock 122 wall\nspace 1000 /")
        process.wait_for("the disk is full", 30, function() return sales_row():find "^error" end)
        assert.matches("disk is full", only(venue:pass(3)))
        c:faults(1, "clock 122 wall")
        process.wait_for("the disk has room", 30, function() return sales_row():find "^ok" end)
        assert.matches("Resolved", only(venue:pass(2)))
    end)

    it("completes the checklist's step with a test message", function()
        local function is_done()
            for _, row in ipairs(c:must(1, "checklist")) do
                if row.step == "alarms" then return row.done end
            end
        end
        assert.is_false(is_done())
        assert.same({ "ann@venue.example" }, c:must(1, "alarms-test").recipients)
        assert.matches("Test alarm", only(venue:mails()))
        assert.is_true(is_done())
    end)

    it("does not take a redirect for a delivered heartbeat", function()
        c:must(1, "settings-set", "alarms.heartbeat=" .. monitor.url .. "/moved")
        local _, out, err = c:run "alarms-test"
        assert.matches("status 301", out .. err)
        c:must(1, "settings-set", "alarms.heartbeat=" .. monitor.url .. "/ping/token")
        assert.equal(0, (c:run "alarms-test"))
        venue:mails()
    end)

    it("stops its heartbeat while the relay is down, and shows that", function()
        c:must(1, "settings-set", "alarms.heartbeat=" .. monitor.url .. "/ping/token")
        assert.equal(1, beats())
        assert.equal("/ping/token", monitor.requests[#monitor.requests].path)
        venue.relay:kill()
        for _ = 1, 3 do beats() end
        assert.equal(0, beats())
        assert.matches("no mail can be sent", venue:banner())
        venue:start_relay()
        beats()
        assert.equal(1, beats())
        for _ = 1, 2 do beats() end
        assert.matches("^%[Playhouse%] Resolved: no mail can be sent", only(venue:mails()))
    end)

    it("stops its heartbeat without a relay, if admins or buyers should get mail", function()
        local function drill()
            assert.equal(0, (c:run("alarms-check", "--minutes", "10")))
            return beats()
        end
        c:must(1, "settings-set", "alarms.heartbeat=" .. monitor.url .. "/ping/token")
        c:stop(1)
        files.write(c.config, (files.read(c.config):gsub("mail = %b{},", "")))
        c:start(1)
        c:ready()
        assert.equal(0, drill())
        assert.matches("nobody gets the alarms, because there is no mail relay", venue:banner())
        c:must(1, "people", "remove", "ann")
        assert.equal(1, drill())
        c:must(1, "plugin", "install", "mail", "--yes", "--force")
        assert.equal(0, drill())
        assert.matches("buyers get no mail, because there is no mail relay", venue:banner())
    end)
end)

it("doctor warns if the profile no longer opens a shop that has settings and events", function()
    local c = plugin_cluster.new { n = 1, profile = "--USERS\n" }
    finally(function() c:close() end)
    process.wait_for("feature level 5", 30, function() return c:must(1, "status").feature_level >= 5 end)
    c:must(1, "add-event", "1", "A 1-9")
    c:must(1, "settings-set", "web.shop.name=Playhouse")
    local profile = files.read(c.config):gsub("%-%-USERS", 'users = { ann = { password = "pw", access = "admin" } },')
    local function doctor_with(shop)
        c:stop(1)
        files.write(c.config, (profile:gsub("web = {", "%0 " .. shop)))
        c:start(1)
        return json.encode(plugin_cluster.log_in(c, "ann", "pw")("doctor"))
    end
    assert.matches("guests cannot buy, because the profile does not open the shop", doctor_with "")
    assert.not_matches("guests cannot buy", doctor_with "shop = false,")
end)
