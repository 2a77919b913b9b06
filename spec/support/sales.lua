--- Sends a steady load of bookings and refunds to a cluster, and checks later that every acknowledged one has survived.
--- Booking N is for the customer cN and the seat AN of event 1, and its payment has the reference rN.
local process = require "spec.support.process"
local json = require "cjson"
local uv = require "luv"

local M = { SEATS = 20000 }

---@class Sales
---@field cluster table
---@field count integer The number of bookings that have been sent.
---@field orders table<integer, string> The order ID of each acknowledged booking.
---@field refunded table<integer, true> The bookings for which a refund has been acknowledged.
---@field open table<table, true> The requests that have not been acknowledged.
---@field clients table[] The connections of the last load.
local Sales = {}
Sales.__index = Sales

---@return Sales
function M.new(cluster)
    return setmetatable({ cluster = cluster, count = 0, orders = {}, refunded = {}, open = {}, clients = {} }, Sales)
end

--- Returns the next request. It refunds a part of the booking that `previous` made, for every third booking.
function Sales:next_request(previous, customer)
    local n = previous and previous.booking
    local request
    if not customer and self.orders[n] and n % 3 == 0 then
        request = { refund = n, "refund", self.orders[n], 100, "--method", "card", "--reference", "back" .. n,
            "--request", "back" .. n }
    else
        n = self.count + 1
        assert(n <= M.SEATS, "the event is sold out")
        self.count = n
        request = { booking = n, "book", "1", (customer or "c") .. n, "A" .. n, "--method", "cash",
            "--reference", "r" .. n, "--request", "r" .. n }
    end
    self.open[request] = true
    return request
end

function Sales:acknowledge(request, response)
    self.open[request] = nil
    if request.booking then self.orders[request.booking] = response.order end
    if request.refund then self.refunded[request.refund] = true end
end

--- Keeps `window` requests in flight on every node, until `done(acknowledged)` returns true directly after a response.
--- The remaining requests stay in flight. With `customer`, it sends only bookings, with that prefix instead of "c".
---@param options { window: integer, customer: string? }
---@param done fun(acknowledged: integer): any
function Sales:run(options, done)
    local c, sent, acknowledged, deadline = self.cluster, {}, 0, process.now() + 300
    local function send(i, previous)
        local request = self:next_request(previous, options.customer)
        table.insert(sent[i], request)
        assert(self.clients[i]:send(table.unpack(request)))
    end
    for i = 1, c.n do
        if self.clients[i] then self.clients[i]:close() end
        self.clients[i], sent[i] = assert(c:connect(i, 60)), {}
        for _ = 1, options.window do send(i) end
    end
    while process.now() < deadline do
        for i, client in ipairs(self.clients) do
            local request = table.remove(sent[i], 1)
            local response, why, rejected = client:receive()
            if not response and not rejected then error(why .. "\n" .. c:logs()) end
            if response then
                self:acknowledge(request, json.decode(response))
                acknowledged = acknowledged + 1
                if done(acknowledged) then return end
            else
                c:ready() -- Do not use up the seats during an election.
            end
            send(i, request)
        end
        uv.run "nowait"
    end
    error("the load did not reach its goal\n" .. c:logs())
end

--- Returns the decoded response to a command, which is repeated if an election makes it fail.
function Sales:call(i, ...)
    local words = { ... }
    return process.wait_for(words[1] .. " succeeds", 60, function()
        local client, why = self.cluster:connect(i, 60)
        if not client then return nil, why end
        local response, problem = client:json(table.unpack(words))
        client:close()
        return response, problem
    end)
end

--- Returns all pages of a list.
function Sales:list(command)
    local all, page = {}, self:call(1, command, "--limit", 1000, "--linearizable")
    while page[1] and page[#page].more do
        local after = table.remove(page).next:match "%-%-after (%S+)"
        table.move(page, 1, #page, #all + 1, all)
        page = self:call(1, command, "--limit", 1000, "--linearizable", "--after", after)
    end
    return table.move(page, 1, #page, #all + 1, all)
end

--- Checks that the cluster has every acknowledged booking and refund, and that its orders and its ledger agree.
function Sales:verify()
    local entries = {}
    for i, entry in ipairs(self:list "ledger") do
        assert(entry.entry == i, "the ledger has a gap")
        if entry.reference then
            assert(not entries[entry.reference], "the ledger has two entries for " .. entry.reference)
            entries[entry.reference] = entry
        end
    end
    local orders = {}
    for _, order in ipairs(self:list "orders") do orders[order.order] = order end
    for n, id in pairs(self.orders) do
        local order, payment = orders[id], entries["r" .. n]
        assert(order, ("the acknowledged booking %d is lost"):format(n))
        assert(order.status == "booked" and order.seats[1].seat == "A" .. n, json.encode(order))
        assert(payment and payment.order == id and payment.amount == order.price, "a payment is lost")
    end
    for n in pairs(self.refunded) do assert(entries["back" .. n], "an acknowledged refund is lost") end
    for _, entry in pairs(entries) do assert(orders[entry.order], "a ledger entry has no order") end
end

--- Repeats the requests that were not acknowledged, with their original request IDs.
function Sales:retry()
    for request in pairs(self.open) do self:acknowledge(request, self:call(1, table.unpack(request))) end
end

function Sales:close()
    for _, client in ipairs(self.clients) do client:close() end
end

return M
