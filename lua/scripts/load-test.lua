--- Runs a simple load test on an event, one request at a time:
---     usher run lua/scripts/load-test.lua EVENT [BOOKINGS] [PARTY]
--- It books the best seats for parties of PARTY (default 2) until it has made BOOKINGS (default 200) bookings or the
--- event is full. It then cancels them all and reports the speed. For a heavier load, use `usher bench`.
require("usher.script").repeatable()
local event, bookings, party = arg[1], math.tointeger(arg[2] or 200), math.tointeger(arg[3] or 2)
if not event or not bookings or not party then
    print("usage: usher run load-test.lua EVENT [BOOKINGS] [PARTY]")
    exit(2)
end
local found, message, code, hint = usher.event { event }
if not found then return nil, message, code, hint end

local orders, times, ended_by = {}, {}, nil
local begun = now()
for i = 1, bookings do
    local before = now()
    local order, why, refusal = usher.best { event, "load-test-" .. i, party, book = true }
    -- The first write waits for the answer to the preview, so it is not timed.
    if i == 1 then begun = now() else times[i - 1] = now() - before end
    if not order then
        ended_by = refusal .. " " .. why
        break
    end
    orders[i] = order.id
end
local ms = math.max(1, now() - begun)

local left = 0
for _, order in ipairs(orders) do
    if not usher.cancel { order } then left = left + 1 end
end

table.sort(times)
--- Returns the p-th percentile of the measured times, or 0 if there are none.
local function percentile(p) return times[math.max(1, math.ceil(#times * p / 100))] or 0 end
show { bookings = #orders, seats = #orders * party, per_second = #times * 1000 // ms,
    p50_ms = percentile(50), p99_ms = percentile(99), most_ms = percentile(100), ended_by = ended_by }
if left > 0 then
    print(("%d orders could not be cancelled: see `orders --event %s`"):format(left, event))
    exit(1)
end
