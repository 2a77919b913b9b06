-- Tests in process what an erasure by address finds. spec/functional/erasures/erasure tests the nodes' files.
local test = require "usher.test"
local json = require "cjson"

local ANN, ANN_HASH = "ann@example.org", nil
local GUEST = "guest-" .. ("a1"):rep(16)

local POLICY = [[
return policy { commands = {
    command { name = "put", args = { { "key", "string" }, { "value", "json" } },
        run = function(tx, req) return tx:set((req.key:gsub("^!", "\1")), json.decode(req.value)) or {} end },
    command { name = "peek", args = { { "key", "string" } },
        run = function(tx, req) return { value = tx:get((req.key:gsub("^!", "\1"))) } end },
    command { name = "field", args = { { "order", "order" }, { "name", "string" }, { "value", "json" } },
        run = function(tx, req)
            if req.value ~= "{}" then tx:set_order_field(req.order, req.name, json.decode(req.value)) end
            return { value = tx:order_field(req.order, req.name) }
        end },
    command { name = "sweep", run = function(tx) return require("features.privacy.retention").tick(tx,
        86400000) or {} end },
    command { name = "hash", args = { { "text", "string" } },
        run = function(_, req) return { hash = require("features.erasures.erasures").hash(req.text) } end },
} }]]

describe("an erasure by address", function()
    local house
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........", "B: " .. ("."):rep(500) } }
        ANN_HASH = house:grants("hash " .. ANN).hash
    end)
    after_each(function() assert(house.store:check()) end)

    local function step(list, options) return assert(house:run({ "erase-step", json.encode(list) }, options)) end
    local function erase() return step { { kind = "email", hash = ANN_HASH } } end
    local function put(key, value) assert(house:run { "put", key, json.encode(value) }) end
    local function peek(key) return assert(house:run { "peek", key }).value end
    local function book(customer, seat, metadata)
        return assert(house:run { "book", "1", customer, seat, "--metadata", json.encode(metadata) }).order
    end
    local function order(id) return assert(house:run { "order", id }) end
    local function is_erased(id)
        return order(id).customer:find "^forgotten%-" and type(order(id).metadata) ~= "table"
    end

    it("finds all of the person's customer IDs, with their ended orders and waiting-list entries", function()
        local ids = { book("ann", "A1", { email = "Ann@Example.org" }), book("ann", "A2", { name = "Ann" }),
            book(ANN, "A3", { name = "Ann" }), book("shop-7", "A4", { buyer = { mail = ANN } }) }
        local others = { book("joann", "A5", { email = "jo" .. ANN }), book("uk", "A6", { email = ANN .. ".uk" }) }
        assert(house:run { "cancel", ids[4] })
        house:grants "wait 1 ann 505 --name Ann"
        local result = erase()
        assert.same({ 4, 1 }, { result.orders, result.waiting })
        for _, id in ipairs(ids) do assert.truthy(is_erased(id), id) end
        for _, id in ipairs(others) do assert.falsy(is_erased(id), id) end
        assert.same({}, house:grants "waits 1")
        assert.equal(0, erase().orders)
    end)

    it("spares the other people in a shared customer ID and in a friend's order", function()
        local anns, bobs = book("agency", "A1", { email = ANN }), book("agency", "A2", { email = "bob@example.org" })
        local friends = book("cy", "A3", { email = "cy@example.org", note = "sits with <" .. ANN .. ">." })
        erase()
        assert.truthy(is_erased(anns))
        assert.same({ "agency", "bob@example.org" }, { order(bobs).customer, order(bobs).metadata.email })
        assert.same({ email = "cy@example.org", note = "sits with <[erased]>." }, order(friends).metadata)
    end)

    it("does not read all orders of a large agency", function()
        local work, costs = require("usher.house.core").work, {}
        for i = 1, 500 do
            book("agency", "B" .. i, { email = i .. "@example.org" })
            if i == 100 or i == 500 then
                local id = book("agency", "A" .. i // 100, { email = ANN })
                local before = work()
                house:grants { "erase-step", json.encode { { kind = "email", hash = ANN_HASH } }, "--order", id }
                costs[i] = work() - before
                assert.truthy(is_erased(id))
            end
        end
        assert.is_true(costs[500] < 2 * costs[100])
        assert.equal(500, #house:grants "orders --customer agency --limit 1000")
    end)

    it("finds the address in every personal field of a friend's order", function()
        local answers = '{"with":"ADDRESS"}'
        for i, case in ipairs { { "contact", '{"name":"Cy, with ADDRESS"}' }, { "answers", answers },
            { "ticket_data", "[" .. answers .. "]" }, { "ticket_answers", "[" .. answers .. "]" },
            { "cancelled_tickets", '[{"event":"2","serial":1,"tickets":{"ticket_answers":[' .. answers .. "]}}]" } } do
            local id = book("cy", "A" .. i, { email = "cy@example.org" })
            assert(house:run { "field", id, case[1], (case[2]:gsub("ADDRESS", ANN)) })
            erase()
            assert.same(json.decode((case[2]:gsub("ADDRESS", "[erased]"))),
                assert(house:run { "field", id, case[1], "{}" }).value)
        end
    end)

    it("spares the people in a shared customer ID who gave only a name or a phone number", function()
        local anns = { book("desk", "A1", { name = "Ann", email = ANN }), book("desk", "A2", { email = ANN }),
            book("phone", "A3", { phone = "555 01", email = ANN }),
            book("own", "A4", { name = "Ann", phone = "555 01", email = ANN }),
            book("own", "A5", { name = "ANN", phone = "55-501" }) }
        local others = { book("desk", "A6", { name = "Bob" }), book("phone", "A7", { phone = "555 02" }) }
        erase()
        for _, id in ipairs(others) do assert.falsy(is_erased(id), id) end
        for _, id in ipairs(anns) do assert.truthy(is_erased(id), id) end
    end)

    it("removes the person's part of the stored data", function()
        book("bob", "A1", { name = "Bob" })
        house:grants(("wait 1 %s 508"):format(GUEST))
        put("!plugin-data/mail/wait/" .. GUEST .. "/1", { email = ANN })
        put("!plugin-data/ballot/entry 1 " .. ANN, { won = true })
        put("newsletter", { { name = "Ann", email = ANN }, { name = "Bob", email = "bob@example.org" } })
        assert.equal(3, erase().values)
        assert.is_nil(peek("!plugin-data/mail/wait/" .. GUEST .. "/1") or peek("!plugin-data/ballot/entry 1 " .. ANN))
        assert.same({ { name = "Bob", email = "bob@example.org" } }, peek "newsletter")
        assert.same({}, house:grants "waits 1")
    end)

    it("deletes the person's jobs, and keeps a job that has the address only in its error", function()
        for _, data in ipairs { { to = ANN, name = "Ann" }, { to = { ANN, "bob@example.org" } } } do
            assert(house:run { "enqueue", "mail", json.encode(data) })
        end
        local refund = house:grants("enqueue refund").id
        assert(house:run { "finish-jobs", json.encode { { queue = "policy/refund", id = refund, attempt = 1,
            last = true, error = ANN .. " has no account" } } })
        assert.equal(3, erase().jobs)
        local waiting = house:grants "jobs list --state waiting"
        assert.equal(1, #waiting)
        assert.same({ to = { "bob@example.org" } }, house:grants("jobs show " .. waiting[1].id).data)
        local job = house:grants("jobs show " .. refund)
        assert.same({ "dead", "[erased] has no account" }, { job.state, job.error })
    end)

    it("continues over several transactions", function()
        for i = 1, 500 do book("c" .. i, "B" .. i, { email = ANN, note = ("x@example.org "):rep(20) }) end
        for i = 1, 3000 do put("k" .. i, { to = ANN }) end
        local list, steps, orders, values, after = json.encode { { kind = "email", hash = ANN_HASH } }, 0, 0, 0, nil
        repeat
            local result = assert(house:run { "erase-step", list, after and "--after=" .. after })
            steps, orders, values, after = steps + 1, orders + result.orders, values + result.values, result.after
        until not after
        assert.same({ 500, 3000, true }, { orders, values, steps > 1 })
    end)

    it("continues in its last phase instead of starting again", function()
        book("ann", "A1", { email = ANN })
        local list = json.encode { { kind = "email", hash = ANN_HASH } }
        assert.equal(0, assert(house:run { "erase-step", list, "--after=6:" }).orders)
    end)

    it("follows `forget CUSTOMER`, also if it takes many steps", function()
        book("ann", "A1", { email = ANN })
        house:grants { "put", "a", json.encode { to = ANN } }
        house:grants "forget ann"
        assert.is_nil(peek "a")
        for i = 1, 500 do book("c" .. i, "B" .. i, { email = ("c%d@example.org"):format(i) }) end
        house:grants { "put", "b", json.encode { to = "c1@example.org" } }
        house:grants "forget c1"
        house:advance "1m"
        assert.is_nil(peek "b")
    end)

    it("spares a giver and an agency's clients when another customer is forgotten", function()
        house:grants { "give", book("ann", "A1", { email = ANN }), "bob" }
        book("agency", "A2", { email = ANN })
        book("agency", "A3", { email = "cy@example.org" })
        house:grants { "put", "a", json.encode { to = ANN } }
        house:play "forget bob\nforget agency"
        assert.same({ to = ANN }, peek "a")
    end)

    it("is followed by a purge within a day", function()
        book("ann", "A1", { name = "Ann" })
        house:grants "forget ann"
        house:advance "1h"
        assert.is_nil(peek "!purge")
        house:advance "12h"
        local index = assert(peek "!purge")
        house:advance "2d"
        assert.equal(index, peek "!purge")
    end)

    it("also follows the retention period, and then keeps a customer ID that is no address", function()
        local ids = { book("ann", "A1", { name = "Ann" }), book(ANN, "A2", { name = "Ann" }) }
        assert(house:run { "add-event", "gone", "A 1-4" })
        ids[3] = assert(house:run { "book", "gone", "cy", "A1", "--metadata", '{"name":"Cy"}' }).order
        house:grants "remove-event gone --cancel-orders"
        house:grants "wait 1 bob 508 --name Bob"
        assert(house:run { "set-event", "1", "--attributes", '{"start":"2026-01-03T20:00:00Z"}' })
        house:advance "3d"
        house:grants "sweep"
        assert.same({ "Ann", false }, { order(ids[1]).metadata.name, type(order(ids[3]).metadata) == "table" })
        house:advance "2d"
        house:grants "sweep"
        assert.same({ "ann", false }, { order(ids[1]).customer, type(order(ids[1]).metadata) == "table" })
        assert.truthy(is_erased(ids[2]))
        assert.same({}, house:grants "waits 1")
        assert.truthy(peek "!purge-due")
    end)

    it("lets only an admin apply earlier erasures, and rejects malformed ones", function()
        local manager = { user = { name = "mia", access = "operator" } }
        step({ { kind = "email", hash = ANN_HASH } }, manager)
        local _, rejection = house:run({ "erase-step", json.encode { { kind = "key", hash = ANN_HASH } } }, manager)
        assert.equal("NOPERM", rejection.code)
        house:refuses('erase-step [{"kind":"email","hash":"ann"}]', { code = "BADARG" })
    end)
end)
