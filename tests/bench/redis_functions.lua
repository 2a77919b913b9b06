#!lua name=seats
-- The functions with which Redis books seats in the benchmarks. Redis runs this file in its own Lua 5.1.
-- luacheck: std lua51, read globals redis cmsgpack

-- FCALL book 1 EVENT CUSTOMER SEAT only marks the seat as sold.
redis.register_function("book", function(keys, args)
    if redis.call("HSETNX", keys[1], args[2], args[1]) == 0 then return redis.error_reply("TAKEN") end
    return 1
end)

local LIMIT, PRICE, FEE = 6, 2500, 150
local ID_PATTERN = "^[%w_.@-]+$" -- Text that matches needs no escaping in JSON.

-- Converting numbers to text is slow in Lua, so the parts of the response that depend only on the number of seats are
-- prepared once.
local PARTS = {}
for count = 1, LIMIT do
    local total = count * (PRICE + FEE)
    PARTS[count] = {
        '","category":"default","count":' .. count .. ',"price":' .. PRICE .. ',"total":' .. count * PRICE .. "},",
        '","text":"Fee","count":' .. count .. ',"price":' .. FEE .. ',"total":' .. count * FEE .. '}],"price":' .. total
            .. ',"currency":null,"metadata":null,"paid":' .. total .. ',"balance":0,"settlement":{"sold":' .. total
            .. ',"due":0,"collect":0,"hand_back":0,"automatic":[],"covered":[],"elsewhere":' .. total .. "},",
    }
end

-- FCALL sell 1 EVENT CUSTOMER SEAT... does what Usher's `book` does under the policy in policies.lua. It stores
-- the owner of each seat, the customer's number of seats and orders, the order with its prices, and a ledger entry.
--
-- Calls from Lua into Redis cost the most, so everything about an event is in one hash, which is read once and written
-- once. Unlike Usher, the function does not check that the event and the seats exist.
redis.register_function("sell", function(keys, args)
    local event, customer, count = keys[1], args[1], #args - 1
    if count < 1 or not customer:find(ID_PATTERN) then return redis.error_reply("BADARG") end
    local customer_key = "customer:" .. customer
    local found = redis.call("HMGET", event, customer_key, unpack(args, 2))
    for i = 2, count + 1 do
        if found[i] then return redis.error_reply("TAKEN " .. args[i] .. " is booked") end
        if args[i]:find "^A%d" then return redis.error_reply("DENIED " .. args[i] .. " is reserved for members") end
    end
    local has, orders = 0, ""
    if found[1] then has, orders = cmsgpack.unpack(found[1]) end
    if has + count > LIMIT then return redis.error_reply("LIMIT at most " .. LIMIT .. " seats for each customer") end

    local total, time = count * (PRICE + FEE), redis.call("TIME")
    local now = time[1] * 1000 + math.floor(time[2] / 1000)
    local id = string.format("%x", math.random(0x40000000) * 0x400000 + math.random(0x3fffff))
    local owners, seats = {}, nil
    for i = 1, count do
        local seat = '{"event":"' .. event .. '","seat":"' .. args[i + 1] .. '"}'
        owners[2 * i - 1], owners[2 * i], seats = args[i + 1], id, seats and seats .. "," .. seat or seat
    end
    redis.call("HSET", event, customer_key, cmsgpack.pack(has + count, orders .. id), "order:" .. id,
        cmsgpack.pack("booked", now, total, PRICE, "Fee", FEE, unpack(args)), unpack(owners))
    local serial = redis.call("RPUSH", "ledger", cmsgpack.pack("payment", now, id, event, count, count * PRICE, total))
    return '{"order":"' .. id .. '","status":"booked","customer":"' .. customer .. '","expires_at":null,"seats":['
        .. seats .. '],"lines":[{"event":"' .. event .. PARTS[count][1] .. '{"event":"' .. event .. PARTS[count][2]
        .. string.format('"booked_at":%d,"index":%d}', now, serial)
end)
