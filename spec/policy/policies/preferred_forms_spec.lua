-- Tests that verbs, orders, type names and errors are alike wherever Lua runs (docs/program/lua.md).
local test = require "usher.test"
local json = test.json

local FLAT = "price = function() return 3000 end, "

local function new_house(policy)
    return test.house { policy = ("return policy { %s }"):format(FLAT .. (policy or "")),
        rows = { "A: ......" }, areas = { FLOOR = 10 }, events = { ["1"] = { currency = "EUR" } } }
end

local function go(body) return ('commands = { command { name = "go", run = function(tx) %s end } }'):format(body) end

local function plugin(body) return ('return plugin { name = "p", %s }'):format(body) end

local function has(text, part) assert.matches(part, text, 1, true) end

local function failure(house, line) return assert(select(2, house:run(line))).message end

local ANN = 'customer = "ann", event = tx:event "1"'

describe("the methods that are named after commands", function()
    it("hold, book, move, release and cancel, and run the hooks", function()
        local house = new_house([[hooks = { reseat = function(tx) tx:set("moved", true) end }, ]] .. go(([[
            local hold, short = tx:hold { %s, seats = { "A1", "A2" } }, tx:hold { %s, seats = "A3", ttl = "90s" }
            local booking = tx:book { %s, seats = { "A4", "A5" }, method = "cash" }
            local out = { ttl = hold.expires_at - tx.now, short = short.expires_at - tx.now, paid = booking.paid }
            out.left, out.released = #tx:release(hold, { "A1" }).seats, tx:release(short).status
            out.label, out.moved = tx:move(hold, { "A6" }).seats[1].label, tx:get "moved"
            out.kept = tx:cancel(booking, { "A4" }, { keep = 500 }).paid
            out.cancelled = tx:cancel(booking).status
            return out]]):format(ANN, ANN, ANN)))
        house:grants("go", { ttl = 600000, short = 90000, paid = 6000, left = 1, released = "released", label = "A6",
            moved = true, kept = 3500, cancelled = "cancelled" })
    end)

    for call, message in pairs {
        ['tx:hold { %s, seats = "A1", ttl = 900 }'] = "policy.lua:1: tx:hold: ttl needs a unit",
        ['tx:hold { %s, seats = "A1", hold = "1m" }'] = "tx:hold: unknown field 'hold'",
        ['tx:book { %s, seats = "A1", hold = true }'] = "tx:book: unknown field 'hold'",
        ['tx:book { %s, seats = "A1", ttl = "1m" }'] = "tx:book: unknown field 'ttl'",
        ['tx:cancel(tx:book { %s, seats = "A1" }, nil, { kep = 1 })'] = "tx:cancel: unknown field 'kep'",
        ['tx:move(tx:book { %s, seats = "A1" }, { "A2" }, { rule = 1 })'] = "tx:move: unknown field 'rule'",
    } do
        it("report " .. message, function() has(failure(new_house(go(call:format(ANN))), "go"), message) end)
    end

    it("do not release a booking", function()
        new_house(go(('tx:release(tx:book { %s, seats = "A1" })'):format(ANN))):refuses("go", { code = "CONFLICT" })
    end)

    it("need a plugin's permission, each by its own name", function()
        local house, body = new_house(), go(('return tx:cancel(tx:hold { %s, seats = "A1" })'):format(ANN))
        house:install(plugin('needs = { tx = { "hold" } }, ' .. body))
        has(failure(house, "go"), "tx:cancel is not permitted")
        house:install(plugin('needs = { tx = { "hold", "cancel" } }, ' .. body))
        house:grants("go", { status = "cancelled" })
    end)
end)

describe("an order", function()
    --- Returns what `read`, the source of a function of an order, gives in a hook and in a job of one plugin.
    local function in_hook_and_job(read)
        local house = new_house()
        house:install(([[local read = %s
            local function try(order) return select(2, pcall(read, order)) end
            return plugin { name = "p", needs = { commands = { "order", "orders" } },
                hooks = { booked = function(tx, order) tx:set("hook", try(order)); tx:enqueue("j", order.id) end },
                jobs = { j = function(ctx, job)
                    ctx:set("job", try(usher.order { job.data }))
                    for order in usher.each "orders" do ctx:set("list", try(order)) end
                end } }]]):format(read))
        local order = house:grants "book 1 ann A1=child FLOOR*2"
        assert.is_nil(house:run_jobs()[1].error)
        assert.same(house:plugin_data("p", "job"), house:plugin_data("p", "list"))
        return house:plugin_data("p", "hook"), house:plugin_data("p", "job"), order
    end

    it("has the same fields in a hook and in a job", function()
        local hook, job, order = in_hook_and_job([[function(order)
            local out = {}
            for name in ("id order customer status expires_at booked_at price paid balance refund_owed currency " ..
                "contact answers ticket_answers"):gmatch "%S+" do out[name] = order[name] end
            for i, place in ipairs(order.seats) do
                out["place" .. i] = { place.label, place.count, place.area ~= nil, place.type }
            end
            out.lists = { #order.items, #order.refunds, #order.lines }
            return out
        end]])
        assert.same(hook, job)
        assert.same({ order.id, order.id, { "FLOOR", 2, true } }, { job.id, job.order, job.place2 })
    end)

    it("has no unknown fields in a plugin", function()
        local hook, job = in_hook_and_job("function(order) return { order.name } end")
        has(hook, "p/plugin.lua:1: order has no field 'name'")
        has(job, "p/plugin.lua:1: order has no field 'name'")
        has(select(2, in_hook_and_job("function(order) return #order.tickets end")), "use the command `tickets`")
    end)

    it("has no unknown fields in a policy", function()
        local hooks = "hooks = { booked = function(tx, order) tx:set('label', order.label) end }"
        has(failure(new_house(hooks), "book 1 ann A1"), "policy.lua:1: order has no field 'label'")
    end)

    it("is encoded without the added names", function()
        local order = new_house():grants "book 1 ann A1"
        assert.same({ order.order, "A1" }, { order.id, order.seats[1].label })
        assert.is_nil(json.decode(json.encode(order)).id)
    end)
end)

describe("an error in Usher's own Lua code", function()
    local MISUSE = '\nlocal text = require("usher.html").template(nil)\nreturn text'

    it("names the author's line in a command, a hook and a rule", function()
        for line, policy in pairs { go = go(MISUSE),
            ["book 1 ann A1"] = ("hooks = { take = function() %s end }"):format(MISUSE),
            ["hold 1 ann A1"] = ("rules = { function() %s end }"):format(MISUSE),
        } do
            assert.matches("policy%.lua:2: ", failure(new_house(policy), line))
        end
    end)

    it("names the author's line in a plugin's command and job", function()
        local house = new_house()
        house:install(plugin(go '\ntx:set("key", print)'))
        has(failure(house, "go"), "p/plugin.lua:2: ")
        house:install(plugin(go 'tx:enqueue "j"' .. ', jobs = { j = function(ctx)\nctx:set("key", print)\nend }'))
        house:run "go"
        assert.matches("^p/plugin%.lua:2: .* %(in features/plugins/node/host%.lua:%d+%)$", house:run_jobs()[1].error)
    end)

    it("names the author's line for a bad argument of a method that runs hooks", function()
        has(failure(new_house("hooks = { take = function() end }, " .. go "\ntx:book()"), "go"), "policy.lua:2: ")
    end)
end)
