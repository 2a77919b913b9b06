--- The plugin `subscriptions` knows whose ticket is whose, or refuses.
local files = require "spec.support.files"
local priced = require "spec.shop.support.priced_house"

local h, order, sold

local function open(plugin)
    h = priced.new()
    h:install(plugin)
    h:grants "set-series s Season 'default=90; default/student=45' show-1 show-2 show-3"
end

local function tickets() return h:grants("tickets " .. order).tickets end

local function sell(places)
    order = h:grants(("sell-subscription s %s --method cash"):format(places)).id
    sold = tickets()
end

--- In a line, #N is the code of the Nth ticket that was sold. Of a pair, one person has the odd numbers.
local function expand(line)
    return (line:gsub("$o", order):gsub("#(%d)", function(n) return sold[tonumber(n)].code end))
end

local function run(lines)
    for line in lines:gmatch "[^;]+" do h:grants(expand(line)) end
end

local function left()
    local has, numbers = {}, ""
    for _, ticket in ipairs(tickets()) do has[ticket.code] = true end
    for n, ticket in ipairs(sold) do numbers = numbers .. (has[ticket.code] and n or "") end
    return numbers
end

describe("a subscriber's tickets", function()
    before_each(function() open "usher:subscriptions" end)

    for _, change in ipairs { "cancel $o #1", "split $o #1", "move $o #1 show-1:A9", "move $o #1 show-2:FLOOR",
        "change-type $o #1=student --reason x", "move $o #1 show-1:A9; move $o #1 show-1:FLOOR",
        "cancel $o #1; remove-event show-3 --cancel-orders; restore-event show-3",
        "cancel $o #1; add-seats $o show-1:A8" } do
        it("are told from the partner's after " .. change, function()
            for _, places in ipairs { "FLOOR*2", "A1 A2" } do
                sell(places)
                run(change .. "; cancel-subscriber $o #3")
                assert.equal("246", left())
                run "cancel-subscriber $o #4"
                assert.equal("", left())
                h:run("cancel " .. order)
            end
        end)
    end

    it("are all found by the usual seat", function()
        sell "A1"
        run "move $o show-1:A1 show-1:FLOOR; change-type $o show-2:A1=student --reason x; cancel-subscriber $o A1"
        h:grants("order " .. order, { status = "cancelled" })
    end)

    it("include a seat that was swapped with another order", function()
        sell "A1 A2"
        run(("swap $o show-1:A1 %s show-1:A7; cancel-subscriber $o A1"):format(h:grants "book show-1 cy A7".id))
        assert.same({ "246", 3 }, { left(), #tickets() })
    end)

    for _, renewal in ipairs { "reissue $o", "give $o bob" } do
        it("stay together after " .. renewal, function()
            sell "FLOOR*2"
            run("move $o #3 show-2:A9; cancel $o #1; split $o #6; " .. renewal .. "; cancel-subscriber $o A9")
            local rest = tickets()
            assert.same({ 2, "show-1", "show-2" }, { #rest, rest[1].event, rest[2].event })
        end)
    end

    it("stay together in another hall, also with new codes", function()
        sell "A1 A2"
        h:grants { "add-chart", "tent", '{"rows":[{"row":"K","seats":4}]}' }
        run "set-hall tent Tent; change-hall show-1 Tent"
        local partner = h:grants(expand "ticket #2").seat
        run "reissue $o; cancel-subscriber $o A1"
        local seats = {}
        for _, ticket in ipairs(tickets()) do seats[ticket.event .. ticket.seat] = true end
        assert.same({ ["show-1" .. partner] = true, ["show-2A2"] = true, ["show-3A2"] = true }, seats)
    end)

    it("need a code if a place fits persons with different dates", function()
        sell "FLOOR*2"
        run "cancel $o #1"
        h:refuses(expand "cancel-subscriber $o FLOOR", { code = "CONFLICT" })
        run "change-subscriber $o #4 --type student --reason x; cancel-subscriber $o FLOOR=student"
        assert.equal("35", left())
    end)
end)

describe("a subscription that was sold without a roster", function()
    before_each(function()
        local plugin, paths = {}, assert(io.popen "cd lua/plugins/subscriptions && ls *.lua page/*")
        for path in paths:lines() do
            plugin[path] = not path:find "_spec" and files.read("lua/plugins/subscriptions/" .. path) or nil
        end
        paths:close()
        plugin["roster.lua"] = plugin["roster.lua"]:gsub("return M\n$", "function M.create() end\n%0")
        open(plugin)
    end)

    it("loses a person whose tickets are beyond doubt", function()
        for _, case in ipairs { { "FLOOR*2", "move $o #1 show-1:A9; move $o #1 show-1:FLOOR" },
            { "A1 A2", "move $o #1 show-1:A9" }, { "A3 A4", "change-type $o #1=student --reason x" },
            { "A5 A6", "cancel $o #1" } } do
            sell(case[1])
            run(case[2] .. "; cancel-subscriber $o #3")
            assert.equal("246", left())
        end
    end)

    it("refuses to guess", function()
        for _, case in ipairs { { "FLOOR*2", "cancel $o #1" }, { "FLOOR*2", "cancel $o #1 #4 #5" },
            { "A1 A2", "move $o #1 show-1:A9; move $o #2 show-1:A8" } } do
            sell(case[1])
            run(case[2])
            h:refuses(expand "cancel-subscriber $o #3", { code = "CONFLICT", reason = "unknown_person" })
            run "cancel-subscriber $o *"
        end
    end)
end)
