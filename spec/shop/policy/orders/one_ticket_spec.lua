--- A ticket's code names exactly that ticket, also in a standing area.
local priced = require "spec.shop.support.priced_house"
local Random = require "usher.house.random"

local WHY = " --reason asked"
local h, codes

local function read_codes(order)
    local list = {}
    for i, ticket in ipairs(h:grants("tickets " .. order).tickets) do list[i] = ticket.code end
    return list
end

local function sell(seats)
    h:play(("o = sell show-1 ann %s --method cash"):format(seats))
    codes = read_codes "$o"
end

--- Replaces #N by the code of the Nth ticket that was sold.
local function line(text) return (text:gsub("#(%d)", function(n) return codes[tonumber(n)] end)) end

--- Describes what each of the sold tickets is in the order now.
local function state()
    local by_code, words = {}, {}
    for _, one in ipairs(h:grants "tickets $o".tickets) do
        by_code[one.code] = one.seat .. (one.type and "=" .. one.type or "") .. (one.admitted and "!" or "")
    end
    for i, code in ipairs(codes) do words[i] = by_code[code] or "-" end
    return table.concat(words, " ")
end

before_each(function() h = priced.new() end)

describe("a ticket's code", function()
    for request, expected in pairs {
        ["cancel $o #2"] = "FLOOR - FLOOR FLOOR=child A1",
        ["cancel $o FLOOR*1 #1 #4 #5"] = "- - FLOOR - -",
        ["cancel-seat show-1 #3"] = "FLOOR FLOOR - FLOOR=child A1",
        ["split $o #3 #2"] = "FLOOR - - FLOOR=child A1",
        ["move $o #2 B1 A1 B2 #1 B3"] = "B3 B1 FLOOR FLOOR=child B2",
        ["move-free $o #1 B1" .. WHY] = "B1 FLOOR FLOOR FLOOR=child A1",
        ["change-type $o #1=student #2=child" .. WHY] = "FLOOR=student FLOOR=child FLOOR FLOOR=child A1",
        ["change-type $o #4" .. WHY] = "FLOOR FLOOR FLOOR FLOOR A1",
        ["admit $o #3"] = "FLOOR FLOOR FLOOR! FLOOR=child A1",
        ["swap $o #2 $other B5"] = "FLOOR B5 FLOOR FLOOR=child A1",
    } do
        it("selects its ticket in " .. request, function()
            sell "FLOOR*3 FLOOR*1=child A1"
            h:play "other = book show-1 bob B5"
            h:grants(line(request))
            assert.equal(expected, state())
        end)
    end

    it("is accepted as a person types it, also for a ticket that was scanned", function()
        sell "FLOOR*3"
        h:grants(line "scan --event=show-1 #3")
        h:grants("cancel $o " .. codes[3]:lower():gsub("-", ""))
        assert.equal("FLOOR FLOOR -", state())
    end)

    it("lets a buyer cancel exactly that ticket, unless it was used", function()
        h:install("usher:self-service", { cancel = true })
        sell "FLOOR*3"
        h:play(line "scan --event=show-1 #1\ncancel-tickets $o #3")
        h:refuses(line "cancel-tickets $o #1", { code = "DENIED" })
        assert.equal("FLOOR! FLOOR -", state())
    end)

    it("is refused if it is void, of another order, given twice or no source", function()
        sell "FLOOR*3 FLOOR*1=child"
        h:play(line "other = book show-1 bob FLOOR*2\ncancel $o #1")
        for _, request in ipairs { "cancel $o #1", "cancel $other #2", "cancel-seat show-2 #2", "add-seats $o #2",
            "book show-1 cy #2", "move $o #4 #2" } do
            h:refuses(line(request), { code = "NOTFOUND" })
        end
        h:refuses(line "cancel $o #2 " .. codes[2]:lower(), { code = "BADARG" })
        h:refuses(line "change-type $o #2=child #4=student" .. WHY, { code = "CONFLICT" })
        h:as({ access = "client" }):refuses(line "cancel-seat show-1 #2 --customer bob", { code = "NOPERM" })
    end)

    it("keeps its own price and answers, whichever tickets leave first", function()
        h:deploy [[return policy { questions = { { "who", "string", per = "ticket", label = "Name" } } }]]
        for seed = 1, 8 do
            sell [[FLOOR*4 --answers '{"tickets":[{"who":"1"},{"who":"2"},{"who":"3"},{"who":"4"}]}']]
            local random, left, total = Random.new(seed), { 1, 2, 3, 4 }, 10000
            for i, code in ipairs(codes) do h:grants(("set-price $o %d %s%s"):format(i * 1000, code, WHY)) end
            h:grants("scan --event=show-1 " .. random:pick(codes))
            h:grants(("move-free $o %s show-2:FLOOR%s"):format(random:pick(codes), WHY))
            while left[2] do
                local n = table.remove(left, random:int(1, #left))
                total = total - n * 1000
                h:grants(("%s $o %s"):format(random:pick { "cancel", "split" }, codes[n]))
                local answers = h:grants("order $o", { price = total }).ticket_answers
                for i, code in ipairs(read_codes "$o") do assert.equal(codes[tonumber(answers[i].who)], code) end
            end
        end
    end)
end)

describe("the origins of tx:move", function()
    for _, origins in ipairs { "{}", "{ 1, 1 }", "{ 0, 1 }", "{ 1, 3 }", "{ 1, 2, 3 }", "{ 1, true }" } do
        it("cannot be " .. origins, function()
            h:deploy(([[return policy { wrappers = { move = function(tx, req)
                return tx:move(req.order, req.seats, { origins = %s })
            end } }]]):format(origins))
            sell "A1 A2"
            h:refuses("move $o A3 A4", { code = "BADARG" })
        end)
    end
end)

describe("a count of standing tickets", function()
    it("takes the first unused one, refunds that one's price, and says which it was", function()
        sell "FLOOR*3"
        h:play(line "scan --event=show-1 #1\nset-price $o 1000 #2" .. WHY)
        assert.same({ { event = "show-1", seat = "FLOOR", position = 2, code = codes[2] } },
            h:grants("cancel $o FLOOR*1", { price = 9240 }).taken)
        assert.equal("FLOOR! - FLOOR", state())
    end)

    it("shows a client no code that still admits, also through a wrapper", function()
        h:deploy "return policy { wrappers = { split = function(_, req, go) return go(req) end } }"
        sell "FLOOR*3"
        assert.same({ { event = "show-1", seat = "FLOOR", position = 1 } },
            h:as({ access = "client" }):grants "split $o FLOOR*1".taken)
        assert.equal(codes[3], h:grants("change-type $o FLOOR=child" .. WHY).taken[1].code)
    end)

    it("takes a day ticket before one of a package", function()
        h:grants { "set-package", "all", '{"name":"All","production":"show","price":9000}' }
        h:play "o = sell-package all ann FLOOR*1 --method cash\nadd-seats $o show-1:FLOOR*1 --method cash"
        h:grants("cancel $o show-1:FLOOR*1", { price = 9000 })
    end)
end)
