--- A client that sells without a pause: `lua seller.lua PORT...`. It sends each request to the nodes in turn until one
--- acknowledges it. It prints "sold ORDER PRICE" for that, and "refused MESSAGE" for each failure.
local resp = require "spec.support.resp"
local socket = require "socket"

local PAUSE_SECONDS = 0.02

local function book(port, request)
    local client, why = resp.connect(tonumber(port), 5)
    if not client then return nil, why end
    local order
    order, why = client:json("book", "1", "ann", "FLOOR*2", "2:FLOOR*2", "--request", request)
    client:close()
    return order, why
end

io.stdout:setvbuf "line"
local sold = 0
for turn = 1, math.maxinteger do
    local order, why = book(arg[turn % #arg + 1], "sale-" .. sold)
    sold = sold + (order and 1 or 0)
    print(order and ("sold %s %d"):format(order.order, order.price) or "refused " .. tostring(why):gsub("\n", " "))
    socket.sleep(PAUSE_SECONDS)
end
