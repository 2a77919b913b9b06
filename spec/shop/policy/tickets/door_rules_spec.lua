-- Tests the rules on "scan" and "reenter", in a policy and in plugins.
local test = require "usher.test"

local GATES = [[rule { name = "gates", on = "scan", exempt = { "supervisor" }, hint = "send them to the other gate",
    check = function(_, ask)
        for _, place in ipairs(ask.seats) do
            if place.category ~= ask.door then return nil, { message = "SEAT has its own gate", seat = place.label } end
        end
        return true
    end }]]
local INTERVAL = [[rule { name = "interval", on = "reenter", check = function(tx, ask)
    if tx.now - ask.entered.at < 600000 then return nil, "came in just now at " .. tostring(ask.entered.door) end
    return true
end }]]

local function plugin(rules, name)
    return ('return plugin { name = %q, rules = { %s } }'):format(name or "door", rules)
end

describe("the door's rules", function()
    local house, order, codes
    local function open(rules)
        house = test.house { policy = ("return policy { rules = { %s } }"):format(rules or ""),
            rows = { "A stalls: ....", "B circle: ...." } }
        order, codes = house:grants("book 1 ann A1 B1").order, {}
        for i, ticket in ipairs(house:grants { "tickets", order }.tickets) do codes[i] = ticket.code end
    end
    local function scan(i, door) return { "scan", codes[i], "--door", door or "stalls" } end
    local function admitted() return house:grants { "admissions", "1", "--order", order }[1].admitted end

    it("send a ticket to its gate, also without a scan, and never stop an undo or a sale", function()
        open(GATES)
        house:refuses(scan(2), { code = "DENIED", rule = "gates", message = "B1 has its own gate" })
        house:refuses({ "admit", order, "--door", "stalls" }, { rule = "gates" })
        assert.equal(0, admitted())
        house:grants(scan(1), { admitted = 1 })
        house:grants { "scan", codes[1], "--undo" }
        house:grants({ "admit", order, "B1", "--door", "circle" }, { admitted = 1 })
        house:as { access = "operator", roles = { "supervisor" } }:grants(scan(1, "circle"), { admitted = 2 })
    end)

    it("let a used ticket in again, through its own gate, and count its holder once", function()
        open(GATES)
        house:install(plugin(INTERVAL))
        assert.is_nil(house:grants(scan(1)).reentry)
        house:refuses(scan(1), { code = "CONFLICT", reason = "already_admitted", hint = "came in just now at stalls" })
        house:advance "11m"
        house:refuses(scan(1, "circle"), { rule = "gates" })
        house:grants(scan(1), { reentry = true, admitted = 1 })
        house:refuses(scan(1), { code = "CONFLICT" })
        house:refuses({ "admit", order, "A1", "--door", "stalls" }, { code = "CONFLICT" })

        house:grants { "admit", order, "B1", "--door", "circle" }
        house:advance "11m"
        house:grants(scan(2, "circle"), { reentry = true, admitted = 2 })
    end)

    it("let guests without a code in again one by one, as if they had scanned it", function()
        open(GATES)
        house:install(plugin(INTERVAL))
        local back = { "admit", order, "--reenter", "--door", "stalls" }
        house:refuses(back, { code = "CONFLICT", message = "has been used" })
        house:grants { "admit", order, "A1", "--door", "stalls" }
        house:refuses(back, { reason = "already_admitted", hint = "came in just now at stalls" })
        house:advance "11m"
        house:refuses({ "admit", order, "--reenter", "--door", "circle" }, { rule = "gates" })
        house:refuses({ "admit", order, "--reenter", "--undo" }, { code = "BADARG" })
        house:grants(back, { reentry = true, admitted = 1 })
        house:refuses(back, { reason = "already_admitted" })
        house:refuses(scan(1), { reason = "already_admitted" })
    end)

    it("give each of a standing party a wait, and use up no code of those who are missing", function()
        open()
        house:grants { "add-event", "gig", '{"areas":[{"name":"FLOOR","capacity":9}]}' }
        local party = house:grants("book gig bob FLOOR*2").order
        local back = { "admit", party, "--reenter" }
        house:grants { "admit", party, "gig:FLOOR*1" }
        house:advance "10m"
        house:refuses(back, { reason = "already_admitted" })
        house:grants "set-reentry on --minutes 10"
        house:grants(back, { reentry = true, admitted = 1 })
        local code = house:grants { "tickets", party }.tickets[1].code
        assert.is_nil(house:grants({ "scan", code }, { admitted = 2 }).reentry)
        house:advance "10m"
        for _ = 1, 2 do house:grants(back, { reentry = true, admitted = 2 }) end
        house:refuses(back, { reason = "already_admitted" })
    end)

    it("admit no void or cancelled ticket", function()
        open 'rule { on = "reenter", check = function() return true end }'
        house:grants(scan(1))
        house:grants(scan(2))
        house:grants { "cancel", order, "B1" }
        house:refuses(scan(2), { code = "DENIED" })
        house:grants { "reissue", order }
        house:refuses(scan(1), { code = "DENIED" })
    end)

    it("see one standing ticket at a time, and can let in only those who have left", function()
        open()
        house:install [[return plugin { name = "exits",
            commands = { command { name = "leave-hall", args = { { "code", "string" } }, run = function(tx, req)
                local order, position = tx:ticket(req.code)
                tx:set(order.id .. position, tx.now)
            end } },
            rules = { rule { on = "reenter", check = function(tx, ask)
                assert(ask.size == 1 and ask.seats[1].count == 1 and ask.seats[1].label == "FLOOR")
                return (tx:get(ask.order.id .. ask.ticket) or 0) > ask.entered.at or nil
            end } } }]]
        house:grants { "add-event", "gig", '{"areas":[{"name":"FLOOR","capacity":9}]}' }
        local tickets = house:grants { "tickets", house:grants("book gig bob FLOOR*3").order }.tickets
        for i = 1, 2 do
            house:grants { "scan", tickets[i].code }
            house:advance "1m"
            house:refuses({ "scan", tickets[i].code }, { code = "CONFLICT" })
            house:grants { "leave-hall", tickets[i].code }
            house:grants({ "scan", tickets[i].code }, { reentry = true, admitted = i })
            house:refuses({ "scan", tickets[i].code }, { code = "CONFLICT" })
        end
    end)

    it("need a permission of their own to admit a used ticket", function()
        open()
        local granted = house:install(plugin [[rule { name = "all", on = "scan", check = function(_, ask)
            ask.entered, ask.verb = nil, "reenter"
            return true
        end }]]).grants
        assert.same({ kind = "scan", names = { "all" } }, granted[2])
        house:grants(scan(1))
        house:refuses(scan(1), { code = "CONFLICT" })
        assert.same({ "let tickets in again that were already used, with these rules: interval" },
            house:install(plugin(INTERVAL)).adds)
        for rule, message in pairs { ['on = { "scan", "reenter" }, check = print'] = "must be alone",
            ['on = "scan", seat = print'] = "only `check`" } do
            local bundle = require "cjson".encode { ["plugin.lua"] = plugin("rule {" .. rule .. "}") }
            house:refuses({ "install-plugin", bundle, "--yes" }, { code = "BADARG", message = message })
        end
    end)

    it("admit nobody if they fail", function()
        open()
        house:install(plugin 'rule { on = "scan", check = function(tx, ask) tx:reissue(ask.order) end }')
        house:refuses(scan(1), { code = "INTERNAL", message = "not permitted" })
        assert.equal(0, admitted())
    end)

    it("cannot change anything", function()
        for _, verb in ipairs { "scan", "reenter" } do
            open(('rule { on = %q, check = function(tx) tx:set("a", 1) return true end }'):format(verb))
            house:run(scan(1))
            house:refuses(scan(1), { code = "INTERNAL", message = "are read" })
        end
    end)
end)
