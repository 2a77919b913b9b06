-- Labels: slow
--- Shows that each law of a generated season can fail, and that a finding is shrunk into a spec.
local test = require "usher.test"
local Draw = require "usher.house.season.draw"
local notation = require "usher.house.season.notation"
local Random = require "usher.house.random"
local requests = require "usher.house.season.requests"
local Seasons = require "usher.house.season.seasons"

local SALE = [[
1 admin add-event 1 house --currency EUR --rules taxed --attributes {"price":2500,"start":"2027-02-01T19:30Z"}
2 admin set-code CARD gift-card --amount 6000 --currency EUR
3 cashier sell 1 $ann A1 A2 --method=cash --email=ann@example.org
]]
local CARD = [[
4 admin set-item card {"name":"Gift card","price":5000,"currency":"EUR","gift_card":true}
5 cashier sell-items $bob card --method=cash
]]

describe("a planted bug", function()
    local command, seasons = requests.command, Seasons.new {}
    seasons.accepts_comps = true
    after_each(function() requests.command = command end)

    --- From the step with the label `from` on, `bug` answers the command `name`. `run` sends that or other words.
    local function breaks(law, steps, from, name, bug)
        local moves = notation.read(SALE .. steps)
        assert.is_nil((seasons:replay(moves)))
        function requests.command(season, words, user)
            local function run(other) return command(season, other or words, other and requests.ADMIN or user) end
            if season.move.label < from or words[1]:gsub("^usher:", "") ~= name then return run() end
            return bug(run, words, season)
        end
        local finding = seasons:replay(moves) or { text = "no law is broken" }
        assert.equal(law, finding.law, finding.text)
        requests.command = command
    end

    local function replacing(pattern, replacement)
        return function(run)
            local ok, text, code = run()
            return ok, (text:gsub(pattern, replacement)), code
        end
    end

    local function doing_instead(...)
        local words = { ... }
        return function(run) return run(words) end
    end

    it("breaks the law of taxes", function()
        breaks("taxes", "", 3, "bill", replacing('"percent":7', '"percent":7.01'))
        breaks("taxes", "", 3, "bill", replacing('"amount":(%d+)', '"amount":1%1'))
    end)

    it("breaks the law of sources", function()
        breaks("sources", CARD, 5, "order",
            replacing('"paid":5000,"balance":0', '"paid":0,"refund_owed":5000,"balance":5000'))
    end)

    it("breaks the law of restored codes", function()
        breaks("restored_codes", CARD .. "6 cashier cancel $order5\n7 cashier uncancel $order5", 7, "codes",
            replacing('"amount":5000', '"amount":4000'))
    end)

    it("breaks the law of card money", function()
        breaks("card_money", "4 cashier sell 1 $bob A3 --code=CARD --method=cash\n5 cashier cancel $order4", 5, "codes",
            replacing('"used":%d+', '"used":2650'))
    end)

    it("breaks the law of vouchers", function()
        breaks("vouchers", "4 admin set-code TEN voucher --percent 10\n5 cashier hold 1 $bob A3 --code=TEN", 5, "codes",
            replacing('"used":1', '"used":0'))
    end)

    it("breaks the law of collecting", function()
        breaks("collecting", "4 cashier hold 1 $bob A3\n5 cashier confirm $order4 --method=cash", 5, "confirm",
            function(run, words) return run { "confirm", "--code=CARD", table.unpack(words, 2) } end)
    end)

    it("breaks the laws of the ledger", function()
        breaks("settlement", "", 3, "sell", replacing('"collect":5150', '"collect":5000'))
        breaks("books", "", 3, "order", replacing('"paid":5150', '"paid":5151'))
    end)

    it("breaks the law of revenue", function()
        breaks("revenue", "4 cashier sell 1 $bob A3 --waive-price", 4, "sell", function(run, words)
            for i, word in ipairs(words) do words[i] = word == "--waive-price" and "--method=comp" or word end
            return run()
        end)
    end)

    it("breaks the law of comps", function()
        local steps = "4 admin add-seats $order3 A3\n5 admin pay $order3 --method=comp\n6 admin cancel $order3 "
        breaks("comps", steps .. "A1", 6, "bill", replacing('"seat":"A1"', '"seat":"A3"'))
        breaks("comps", steps .. "A3", 6, "bill", replacing('"seat":"A3"', '"seat":"A1"'))
    end)

    it("breaks the law of winding up", function()
        for _, name in ipairs { "cancel", "refund" } do
            breaks("winding_up", "4 admin wind-up", 4, name, function(run, words)
                run { "usher:events" }
                return false, "CONFLICT no " .. words[1], "CONFLICT"
            end)
        end
    end)

    it("breaks the laws of what is left after winding up", function()
        breaks("winding_up", "4 admin wind-up", 4, "bill", replacing('"kept":true', '"kept":false'))
        breaks("stock", CARD .. "6 admin wind-up", 6, "items", replacing('"sold":0', '"sold":1'))
        breaks("code_uses", "4 admin set-code TEN voucher --percent 10\n5 admin wind-up", 5, "codes",
            replacing('"used":0', '"used":1'))
    end)

    it("breaks the laws of the export and the liabilities", function()
        breaks("export", "4 admin pass 2h", 4, "tax", replacing('"base":', '"base":1'))
        breaks("export", "4 admin pass 2h", 4, "sales", replacing('"tickets":2', '"tickets":3'))
        breaks("liabilities", "4 admin pass 2h", 4, "liabilities", replacing('"gift_cards":6000', '"gift_cards":1'))
    end)

    it("breaks the law of invoices", function()
        local steps = "4 admin install invoices\n\z
            5 admin set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone=UTC\n\z
            6 cashier sell 1 $bob A3 A4 --method=cash\n7 cashier cancel $order6 A3"
        breaks("invoices", steps, 7, "list-invoices", replacing('"gross":%-', '"gross":-1'))
    end)

    it("breaks the law of offers", function()
        local steps = '4 admin install subscriptions\n\z
            5 admin add-event 2 house --currency EUR --attributes {"price":2500,"start":"2027-02-02T19:30Z"}\n\z
            6 admin set-series both Both 40 1 2 --online\n'
        for _, stop in ipairs { "cancel-event 2", "close-event 2 --online" } do
            breaks("offers", steps .. "7 manager " .. stop, 7, "subscriptions", replacing('Not on sale[^"]*', "Yes"))
        end
    end)

    it("breaks the law of past reports", function()
        breaks("past_reports", "4 admin pass 2d\n5 admin pass 1441m", 5, "tax", replacing('"tax":', '"tax":1'))
        breaks("past_reports", "4 admin pass 1441m", 4, "takings", replacing('"net":', '"net":1'))
    end)

    it("breaks the law of undoing", function()
        local steps = "4 manager cancel-event 1\n5 manager uncancel-event 1\n6 cashier hold 1 $bob A3\n7 admin twin"
        breaks("undoing", steps, 5, "uncancel-event", function(run)
            run()
            return run { "close-event", "1" }
        end)
    end)

    it("breaks the laws of what is void and erased", function()
        breaks("void_codes", "4 cashier cancel $order3 A1\n5 cashier add-note $order3 Late", 5, "ticket",
            function() return true, '{"status":"booked"}' end)
        breaks("erasure", "4 manager forget-email --email=ann@example.org", 4, "forget-email",
            doing_instead("usher:event", "1"))
        breaks("erasure", "4 manager forget-email --email=ann@example.org", 4, "forget-email", function(run)
            local ok, text = run()
            run { "set", "note", '"ann@example.org"' }
            return ok, text
        end)
        breaks("ended_codes", "4 admin remove-code CARD\n5 cashier add-note $order3 Late", 5, "codes",
            function() return true, '[{"code":"CARD","kind":"access","used":0}]' end)
    end)

    it("breaks the law of requests", function()
        local function on(option, bug)
            return function(run, words, season)
                if words[2]:find(option) then return bug(run, words, season) end
                return run()
            end
        end
        breaks("requests", "", 3, "sell", on("^%-%-dry", replacing('"collect":5150', '"collect":1')))
        breaks("requests", "", 3, "sell", on("^%-%-dry", replacing('"price":5150', '"price":1')))
        breaks("requests", "4 manager cancel-event 1", 4, "cancel-event", on("^%-%-dry", function(run)
            return run { "cancel-event", "1" }
        end))
        breaks("requests", "4 cashier add-note $order3 Late", 4, "add-note", on("^%-%-request", function(run, words)
            return run { words[1], table.unpack(words, 3) }
        end))
        breaks("requests", "4 cashier hold 1 $bob A1", 4, "hold", on("^1$", function(run)
            run { "block", "1", "A8" }
            return false, "CONFLICT taken", "CONFLICT"
        end))
    end)
end)

describe("a guest's request in a season", function()
    it("has only contact details that the server would pass on", function()
        local _, season = Seasons.new {}:replay(notation.read(SALE .. "4 admin install ballot"))
        local random, guests = Random.new(1), 0
        for _ = 1, 200 do
            local words, who = Draw.new(season, random, {}):command(season.commands["enter-ballot"])
            if words and who and who:find "^[$g]" then
                assert.matches('^{"name":"[^"]+","email":"[^"]+@[^"]+","consent":true}$', words[4])
                guests = guests + 1
            end
        end
        assert(guests > 0)
    end)
end)

describe("a plugin in generated seasons", function()
    local function report_of(source, setup)
        local path = os.tmpname()
        local _ <close> = setmetatable({}, { __close = function() os.remove(path) end })
        assert(io.open(path, "w")):write(setup or "return {}"):close()
        return require("usher.house.season").run { plugin = source, setup_file = path, seasons = 1, turns = 30,
            shipped = {} }
    end

    local TIPS = [[return plugin { name = "tips", commands = { command { name = "tip", access = "client",
        args = { { "order", "order" } }, run = function(tx, req) %s return { order = req.order.id } end } } }]]

    it("has its error shrunk into steps that fail again", function()
        local source = TIPS:format 'if req.order.status == "booked" then error "no jar" end'
        local report, has_failed = report_of(source)
        assert.is_true(has_failed)
        local steps = assert(report:match "The law `errors` is broken.-no jar.-%[=%[\n(.-)%]=%]", report)
        local seasons = Seasons.new { plugin = source, shipped = {} }
        for i = 1, #notation.read(steps) do
            local fewer = notation.read(steps)
            table.remove(fewer, i)
            assert(not seasons:replay(fewer, "errors"), ("step %d is not needed in\n%s"):format(i, steps))
        end
        assert.error_matches(function() test.season { plugin = source, steps = steps } end, "no jar")
        test.season { plugin = TIPS:format "", steps = steps }
    end)

    it("has its own law checked", function()
        local report = report_of(TIPS:format 'tx:set("tipped", true)', [[return { season = { laws = {
            no_tips = function(_, step) return step.ok and step.words[1] == "tip" and "a tip was taken" or nil end,
        } } }]])
        assert.matches("The law `no_tips` is broken in season %d+: a tip was taken", report)
    end)

    it("is told of a mistake that would disable its law", function()
        for setup, message in pairs {
            ["{ laws = {} }"] = "unknown option 'laws'; put it into `season`",
            ["{ seasn = {} }"] = "unknown option 'seasn'.*season",
            ["{ season = { laws = { print } } }"] = "`laws` must have functions by name",
            ["{ season = { laws = { x = function() return true end } } }"] = "the law `x` returned a boolean",
            ["{ season = { laws = { x = function(s) s:read 'tipp' end } } }"] = "unknown command 'tipp'.*'tip'",
        } do
            assert.error_matches(function() report_of(TIPS:format "", "return " .. setup) end, message)
        end
    end)

    it("may have a law read its command before it is installed, and gets a line for each season", function()
        local lines, seasons = {}, Seasons.new { turns = 5, shipped = {}, plugin = [[return plugin { name = "jar",
            commands = { command { name = "jar", access = "client", read = "local",
                run = function() return {} end } } }]] }
        seasons.laws.reads = function(season) season:read "jar" end
        function seasons.note(line) lines[#lines + 1] = line end
        assert.is_nil(seasons:play(1))
        assert.same({ "Season 1: the laws hold" }, lines)
    end)

    it("fails if its command never succeeds, unless it gives a reason", function()
        -- With an argument, the last rejection could be that of a typing mistake.
        local source = TIPS:format 'deny "not today"':gsub('args = %b{},', "")
        local report, has_failed = report_of(source)
        assert.matches("Never succeeded: tip: DENIED not today", report)
        assert.is_true(has_failed)
        assert.is_false((select(2, report_of(source, 'return { season = { left_out = { tip = "it is closed" } } }'))))
    end)
end)
