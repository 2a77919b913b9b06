--- Moves all seats of an order to other seats at the same event:
---     usher run lua/scripts/move-party.lua ORDER ROW       to adjacent seats near the middle of a row
---     usher run lua/scripts/move-party.lua ORDER SEAT...   to the given seats, in this order
--- The move is atomic, and the policy's rules evaluate the new seats.
require("usher.script").repeatable()
local id = arg[1]
if not id or #arg < 2 then
    print("usage: usher run move-party.lua ORDER ROW | SEAT...")
    exit(2)
end

local order, message, code, hint = usher.order { id }
if not order then return nil, message, code, hint end

local party, event = {}, order.seats[1] and order.seats[1].event
for i, place in ipairs(order.seats) do
    if place.event ~= event then
        return nil, "the order is for several events", "BADARG", "move its seats with `move`"
    elseif place.area then
        return nil, "the order has standing places", "BADARG", "move them with `move`"
    end
    party[i] = place.label
end

--- Returns every block of adjacent free seats in the row `name` that has as many seats as the order, closest to the
--- middle first. The order's own seats count as free. Returns nil if there is no such row.
local function blocks_in(name)
    local in_order, row = {}, nil
    for _, seat in ipairs(party) do in_order[seat] = true end
    for _, one in ipairs(assert(usher.seats { event, full = true, linearizable = true }).rows) do
        if one.row == name then row = one.seats end
    end
    if not row then return nil end
    local blocks, free = {}, {} -- `free` is the run of free seats that ends at the current seat.
    for i, seat in ipairs(row) do
        if seat.status == "free" or in_order[seat.seat] then free[#free + 1] = seat.seat else free = {} end
        if #free >= #party then
            local block = table.move(free, #free - #party + 1, #free, 1, {})
            block.off, block.last = math.abs(2 * i - #party - #row), i -- `off` is twice the distance from the middle.
            blocks[#blocks + 1] = block
        end
        if seat.aisle_after then free = {} end
    end
    table.sort(blocks, function(a, b) return a.off < b.off or a.off == b.off and a.last < b.last end)
    return blocks
end

--- Moves the order to `seats`, by calling `move` with a FROM TO pair for each seat that changes.
local function move_to(seats)
    local words = { id }
    for i, from in ipairs(party) do
        if from ~= seats[i] then
            words[#words + 1] = from
            words[#words + 1] = seats[i]
        end
    end
    if #words == 1 then return order end
    return usher.move(words)
end

local blocks = #arg == 2 and blocks_in(arg[2])
if not blocks then
    if #arg - 1 ~= #party then
        return nil, ("the order has %d seats, but %d were given"):format(#party, #arg - 1), "BADARG"
    end
    blocks = { table.move(arg, 2, #arg, 1, {}) }
elseif #blocks == 0 then
    return nil, ("row %s has no %d free seats side by side"):format(arg[2], #party), "TAKEN"
end

local TRY_NEXT_BLOCK = { TAKEN = true, DENIED = true, LIMIT = true }
for _, seats in ipairs(blocks) do
    local moved
    moved, message, code, hint = move_to(seats)
    if moved then
        print(("order %s now has %s"):format(id, table.concat(seats, " ")))
        return
    end
    if not TRY_NEXT_BLOCK[code] then break end
end
return nil, message, code, hint
