--- Law 22 for days: every list that can be limited in time takes a day of the venue's zone.
local cluster = require "spec.support.cluster"
local kinds = require "base.argument_kinds"

local HOUR = 3600

local function day_argument(command)
    for _, argument in ipairs(command.args) do
        if argument.name == "day" then return argument end
    end
end

describe("a day", function()
    -- The venue's date differs from UTC's, and its midnight is at least an hour away.
    local is_late = os.date("!*t").hour >= 11
    local zone, offset = is_late and "Etc/GMT-14" or "Etc/GMT+12", is_late and 14 * HOUR or -12 * HOUR
    local function venue_date(days) return os.date("!%Y-%m-%d", os.time() + offset + days * 24 * HOUR) end

    local c, order
    setup(function()
        c = cluster.new { n = 1, profile = ('web = { listen = "127.0.0.1:%d", shop = { time_zone = "%s" } }')
            :format(cluster.free_port(), zone) }
        for name, start in pairs { eve = venue_date(-1) .. " 23:59", first = venue_date(0) .. " 00:00",
            last = venue_date(0) .. " 23:59", next = venue_date(1) .. " 00:00" } do
            c:must(1, "add-event", name, "A 1-4", "--currency", "EUR", "--attributes",
                ('{"start":"%s","zone":"%s"}'):format(start, zone))
        end
        c:must(1, "set-item", "book", '{"name":"Book","price":900,"currency":"EUR",'
            .. '"taxes":[{"name":"VAT","percent":7,"included":true}]}')
        order = c:must(1, "sell-items", "ann", "book", "--method", "cash").order
        c:must(1, "close-till", "today", "900", "EUR")
    end)
    teardown(function() c:close() end)

    local function events(...)
        local ids, response = {}, c:must(1, ...)
        for i, event in ipairs(response.events or response) do ids[i] = event.event end
        return table.concat(ids, " ")
    end

    it("can be named wherever a list has a period", function()
        local lacking = {}
        for _, command in ipairs(c:must(1, "commands")) do
            local bounds = 0
            for _, argument in ipairs(command.args) do
                local kind = kinds.of(argument)
                if argument.selects and not argument.many and (kind == "time" or kind == "day") then
                    bounds = bounds + 1
                end
            end
            lacking[#lacking + 1] = bounds >= 2 and not day_argument(command) and command.name or nil
        end
        assert.same({}, lacking)
    end)

    it("is the venue's in every list", function()
        local ARGUMENTS = { timeline = { "order", order }, programme = { "--past" } }
        -- `liabilities` has the state at the end of a day, and `reconcile` has no provider here.
        local NO_ROWS = { liabilities = true, reconcile = true }
        local count = 0
        for _, command in ipairs(c:must(1, "commands")) do
            local argument = day_argument(command)
            if argument and argument.selects then
                local function request(day)
                    local words = { command.name, table.unpack(ARGUMENTS[command.name] or {}) }
                    words[#words + 1] = argument.option and "--day=" .. day or day
                    return table.unpack(words)
                end
                local function list(day)
                    local response = c:must(1, request(day))
                    response.index, response.now = nil, nil
                    return response
                end
                assert.same(list(venue_date(0)), list "today", command.name)
                assert.same(list(venue_date(-1)), list "yesterday", command.name)
                if not NO_ROWS[command.name] then
                    assert.not_same(list "today", list "yesterday", command.name)
                    assert.not_same(list "today", list "tomorrow", command.name)
                end
                assert.matches("^BADARG", select(2, c:json(1, request "2026-02-30")))
                count = count + 1
            end
        end
        assert.is_true(count >= 14)
        assert.equal(2, #c:must(1, "ledger", "--day", "today"))
        assert.same({}, c:must(1, "ledger", "--day", os.date "!%Y-%m-%d"))
    end)

    it("reaches from midnight to midnight, also on later pages", function()
        assert.equal("first last", events("events", "--day", "today"))
        assert.equal("next", events("events", "--day", "tomorrow"))
        assert.equal("first last", events("agenda", "--day", "today"))
        assert.equal("last first", events("agenda", "--day", "today", "--backwards"))
        local more = c:must(1, "events", "--day", "today", "--limit", "1")[2].next
        assert.equal("last", events(table.unpack((require("base.command_line").split(more)))))
        assert.matches("cannot be combined", select(2, c:json(1, "events", "--day", "today", "--from", "2020-01-01")))
    end)

    it("has 23 or 25 hours when the clocks change, and may begin after midnight", function()
        local function hours(date, name)
            local from, to = require("base.days").period({ day = date }, name, 0)
            return (to - from) // 1000 // HOUR, os.date("!%H:%M", from // 1000)
        end
        assert.same({ 23, "23:00" }, { hours("2020-03-29", "Europe/Berlin") })
        assert.same({ 25, "22:00" }, { hours("2020-10-25", "Europe/Berlin") })
        assert.same({ 23, "04:00" }, { hours("2020-09-06", "America/Santiago") })
    end)

    it("leaves its option to a wrapper that has taken the name", function()
        c:must(1, "policy", "deploy", [[return policy { wrappers = { events = { options = { { "day", "int" } },
            run = function(_, req, proceed) return req.day and { proceed(req)[req.day] } or proceed(req) end } } }]])
        finally(function() c:must(1, "policy", "deploy", "return policy {}") end)
        assert.equal("first", events("events", "--from", "2020-01-01", "--day", "2"))
    end)

    it("is written out where only a time is accepted", function()
        local status, _, err = c:run("events", "--from", "tomorrow")
        assert.equal(2, status)
        assert.equal("next", events("events", "--from", err:match "start of tomorrow, write '(.-)'"))
    end)

    it("is suggested where a bare date is read as UTC", function()
        local _, _, err = c:run("events", "--from", "2020-01-05")
        assert.matches("2020-01-05 was read as UTC", err, 1, true)
        assert.matches("--day 2020-01-05", err, 1, true)
    end)
end)
