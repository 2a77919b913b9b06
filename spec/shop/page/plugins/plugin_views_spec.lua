-- Labels: slow
--- Tests plugins' views, door rules and seat maps in a real browser, and their checks and metrics on a node.
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"

local CLUB = [[
local MARKUP = "<img src=x>"
local function subscribe(tx, req)
    local seats = {}
    for _, id in ipairs { "1", "2" } do
        for _, place in ipairs(req.seats) do seats[#seats + 1] = tx:event(id):seat(place.seat.label) end
    end
    local order = tx.user.guest and tx:hold { customer = req.customer, seats = seats, ttl = "5m" }
        or tx:book { customer = req.customer, seats = seats }
    tx:records "member":put(order.id, { name = req.name, since = tx.now })
    return { order = order.id, checkout = order.id }
end
return plugin { name = "club", needs = { tx = { "hold", "book", "add_line" } },
    records = { member = {} },
    rules = {
        rule { name = "gates", on = "scan", check = function(_, ask)
            return ask.door ~= "South" or nil, MARKUP .. " Use the north gate"
        end },
        rule { name = "interval", on = "reenter", check = function() return true end },
    },
    checks = { members = function(tx) return "warn", #tx:records "member":find {} .. " members", "find more" end },
    metrics = { members = { help = "Members.", run = function(tx) return #tx:records "member":find {} end } },
    commands = {
        command { name = "subscribe", run = subscribe,
            args = { { "event", "event" }, { "customer", "customer" }, { "name", "string" },
                { "seats", "seat", many = true } },
            guest = { args = { "event", "name", "seats" }, customer = "customer", reserves = true,
                form = { title = "Subscribe", button = "Subscribe",
                    details = function() return { maps = { seats = { events = { "1", "2" }, min = 2, max = 2 } } } end,
                } } },
        command { name = "donate", args = { { "order", "order" }, { "amount", "money" } },
            run = function(tx, req) return tx:add_line(req.order, { text = "Donation", amount = req.amount }) end },
        command { name = "close-club", access = "admin", run = function() return {} end },
        command { name = "hidden", run = function() return {} end },
        command { name = "members", view = { place = "menu", title = { en = "Members", de = "Mitglieder" } },
            options = { { "name", "string" } },
            run = function(tx, req)
                local rows = {}
                for member in tx:records "member":each {} do
                    local link = { "link", text = member.name, order = member.id }
                    rows[#rows + 1] = member.name:find(req.name or "", 1, true)
                        and { link, { "time", at = member.since }, { "money", amount = 1250, currency = "EUR" } }
                end
                return { { "note", text = MARKUP .. " Renewals start in May." },
                    { "form", button = "Search", fields = { { "name", "string", default = req.name } } },
                    { "table", columns = { "Name", "Since", "Fee" }, rows = rows, empty = "Nobody matches.",
                        footer = { "Total", false, { "money", amount = 1250 * #rows, currency = "EUR" } } },
                    { "heading", text = "Season" }, { "facts", rows = { { "Dates", 2 }, { MARKUP, MARKUP } } },
                    { "form", command = "close-club", button = "Close the club" },
                    { "form", command = "hidden", button = "Harmless" } }
            end },
        command { name = "club-order", kind = "node", view = { place = "order", title = "Donation" },
            args = { { "order", "order" } },
            run = function(_, req)
                return { { "form", command = "donate", values = { order = req.order }, button = "Add donation",
                    confirm = "Add it to the bill?",
                    fields = { { "amount", "money", label = "Donated amount", required = true } } } }
            end },
        command { name = "club-sale", view = { place = "sale", title = "Subscription" },
            args = { { "event", "event" }, { "customer", "customer" }, { "seats", "string", many = true } },
            run = function(_, req)
                return { { "form", command = "subscribe", button = "Reserve for the series",
                    values = { event = req.event.id, customer = req.customer, seats = req.seats },
                    fields = { { "name", "string", label = "Subscriber", required = true } } } }
            end },
        command { name = "club-counter", view = { place = "counter", title = "Club" },
            run = function()
                return { { "link", text = "Find Bea", view = "members", values = { name = "Bea" } } }
            end },
        command { name = "club-pick", view = { place = "menu", title = "Pick" },
            options = { { "shows", "string", many = true }, { "land", "string" } },
            run = function(_, req)
                return { req.land and table.concat(req.shows, "+") .. " in " .. req.land or false,
                    { "form", button = "Go", fields = { { "shows", "production", many = true, required = true },
                        { "land", "country" } } } }
            end },
        command { name = "club-broken", view = { place = "customer", title = "Broken" }, run = error },
        command { name = "club-empty", view = { place = "customer", title = "Empty" }, run = function() end },
    } }]]

local HIDING_POLICY = [[return policy { price = function() return 2000 end,
    commands = { command { name = "hidden", run = function() return {} end } } }]]

describe("what a plugin plugs in", function()
    local c
    setup(function()
        c = theatre.open { n = 1, policy = "return policy { price = function() return 2000 end }" }
        theatre.season(c)
        theatre.install(c, "blocklist")
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = CLUB }, "--yes")
        c:must(1, "deploy-policy", json.encode { ["policy.lua"] = HIDING_POLICY })
    end)
    teardown(function() c:close() end)

    it("has pickers for productions, countries and customers", function()
        c:must(1, "add-production", "lear", "--title", "<i>Lear", "--chart", "hall", "--currency", "EUR")
        c:must(1, "book", "4", "c-77", "A12", "--metadata", '{"name":"Mallory <b>"}')
        play(c, "staff/plugin_views", "pickers")
    end)

    it("works in the shop, the box office and at the door, and is monitored", function()
        play(c, "staff/plugin_views", "tour", { seconds = 300 })
        local rows = {}
        for _, row in ipairs(c:must(1, "doctor")) do rows[row.check] = row end
        assert.same({ check = "club/members", status = "warn", text = "2 members", advice = "find more" },
            rows["club/members"])
        process.wait_for("the plugin's metric", 30, function()
            local _, text = process.run { "curl", "-s", "--noproxy", "*", ("localhost:%d/metrics"):format(c.web) }
            return text:find('\nusher_x_club_members{plugin="club"} 2\n', 1, true), text
        end)
    end)
end)
