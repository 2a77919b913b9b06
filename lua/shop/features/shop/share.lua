--- Enforces the setting `web.guests`, which limits how many unpaid seats the guests at one IP address may have at an
--- event (docs/sell/high-demand.md).
---
--- The check compares the guest's orders before and after the command. It therefore works for every command, no matter
--- how the command chooses seats. If the limit is exceeded, the request is rejected and its changes are undone.
local clocks = require "features.guests.clocks"
local code_data = require "features.codes.code_data"
local code_uses = require "features.code_uses.code_uses"
local item_share = require "features.guests.item_share"
local records = require "features.guests.records"
local waiting_list = require "features.waiting_list.queue"

local M = {}

-- A guest's request also deletes outdated records of seat usage if its log index is a multiple of SWEEP_EVERY. The
-- regular cleanup runs only once a minute, which is not enough under heavy load.
local SWEEP_EVERY = 8
-- If the guests at one IP address have more than MANY_CLAIMS orders and waiting list entries, their total number of
-- seats is cached. This saves reading all those orders on every request. The cache is not updated when staff, or guests
-- at another address, add seats to the orders. It therefore expires after TOTAL_MS.
local MANY_CLAIMS, TOTAL_MS, PAGE = 16, 60000, 200

--- The values of the setting `web.guests`, and the guest's orders as they were before the command.
---@class GuestRequest
---@field network string
---@field millionths integer The value of `share`.
---@field seats integer The value of `seats`.
---@field customer string
---@field orders table<string, { expires_at?: integer, places: table<Event, integer>, items: OrderItem[] }> The live
--- orders, by ID.

--- Counts an order's seats and standing tickets per event. Returns a map from event to count, and a list of the events.
local function places_by_event(order)
    local counts, events, places = {}, {}, order.seats
    for i = 1, #places do
        local event = places[i].event
        if not counts[event] then events[#events + 1] = event end
        counts[event] = (counts[event] or 0) + places[i].count
    end
    return counts, events
end

--- Returns a table with the request's IP network, the event, and the network's `limit` of unpaid seats at that event.
--- The limit is the event's capacity times `request.millionths` / 1000000, but at least `request.seats` and
--- `group_size`.
---@return GuestScope
local function scope_of(request, event, group_size)
    local capacity = event.seats_total
    for _, area in ipairs(event:areas()) do capacity = capacity + area.capacity end
    return { network = request.network, event = event,
        limit = math.max(request.seats, group_size or 0, capacity * request.millionths // 1000000) }
end

--- Returns the number of unpaid seats and standing tickets that guests from one IP network have at an event. `added` is
--- the number in the claim `added_key`. A result above the limit is exact. A result within the limit can be an
--- overestimate, because it can come from a cached total.
local function count_places(tx, scope, added, added_key)
    local total_key = records.key(scope.network, scope.event, "total")
    local total = tx:get(total_key)
    if total and total.expires_at > tx.now and total.places + added <= scope.limit then
        total.places = total.places + added
        tx:set(total_key, total)
        return total.places
    end
    -- Count exactly, by reading the network's claims in batches. A claim is a record that points to an order or a
    -- waiting list entry. The claim for this request is already stored.
    local prefix, count, claims, keys = records.key(scope.network, scope.event, "claim", ""), 0, 0, {}
    repeat
        keys = tx:keys(prefix, keys[#keys], PAGE) -- Continue after the last key of the previous batch.
        for _, key in ipairs(keys) do
            local places = key == added_key and added or records.places_of(tx, tx:get(key))
            if places == 0 then tx:set(key, nil) end -- Delete the record if it has no seats left to count.
            count, claims = count + places, claims + 1
        end
    until #keys < PAGE
    -- Refresh the cached total if there is one. Create one only if there are many claims to count.
    if total or claims > MANY_CLAIMS then tx:set(total_key, { places = count, expires_at = tx.now + TOTAL_MS }) end
    return count
end

--- Rejects the request if the guests from one IP network have more unpaid seats at the event than `scope.limit`.
--- `added` is the number of seats that this request contributes.
local function check_share(tx, scope, added, added_key)
    local count = count_places(tx, scope, added, added_key)
    if count <= scope.limit then return end
    deny { code = "LIMIT", rule = "guest_share",
        message = ("buyers on one network can have at most %d unpaid seats at this event"):format(scope.limit),
        hint = "choose fewer seats, pay for the others first, or ask the box office for a group's code" }
end

--- Returns the largest group that one of the order's codes admits, or 0.
local function group_size_of(tx, order)
    local size = 0
    for _, use in ipairs(code_uses.of(tx, order)) do
        size = math.max(size, (code_data.find(tx, use.code) or {}).group_size or 0)
    end
    return size
end

--- Counts a guest's new or changed order toward the seat limit of the guest's IP network, at each of the order's
--- events. Rejects the request if a limit is exceeded. `declaration` is the `guest` field of the command's definition.
--- Returns roughly how many key-value records are used to track the order.
local function claim_order(tx, request, declaration, order)
    local id, record_count = order.id, 0
    local old_order = request.orders[id] -- The order as it was before the command, or nil if it is new.
    local counts, events = places_by_event(order)
    for _, event in ipairs(events) do
        local scope = scope_of(request, event, group_size_of(tx, order))
        -- A claim is the stored record that links the order to the network.
        local key = records.key(request.network, event, "claim", id)
        local stored_claim = tx:get(key)
        local claim = stored_claim or { event = event.id, order = id }
        local has_grown = counts[event] > (old_order and old_order.places[event] or 0)
        local is_free = order.status == "booked" and order.price == 0
        local was_held = old_order and old_order.expires_at ~= nil -- Only a hold has an expiry time.
        -- Record that this command booked seats at no charge. Such seats count toward the limit on unpaid seats.
        if is_free and (has_grown or was_held) then claim.free = true end
        if records.is_counted(tx, claim, order, event) then
            if not stored_claim or claim.free then tx:set(key, claim) end
            -- Check the IP network's seat limit if seats were added, or if a free booking is new to this network. The
            -- second case occurs when a guest creates a hold from one IP address and confirms it from another. A free
            -- booking is never paid, so its seats keep counting toward the limit until the event ends.
            if has_grown or (claim.free and not stored_claim) then check_share(tx, scope, counts[event], key) end
            if order.status == "held" then
                -- Update the seats' timers. They limit how long guests from one IP network can hold a seat.
                local running = claim.clocks or {}
                claim.clocks = clocks.update(tx, scope, order, running, declaration.reserves or false,
                    old_order and old_order.expires_at)
                if table.concat(running, "\n") ~= table.concat(claim.clocks, "\n") then tx:set(key, claim) end
            end
            if not stored_claim or declaration.reserves or has_grown then
                record_count = record_count + #(claim.clocks or {}) + 1
            end
        end
    end
    item_share.claim(tx, request, order)
    return record_count
end

--- Counts the guest's new waiting list entry toward the seat limit of the guest's IP network, and rejects the request
--- if the limit is exceeded. Stores the network in the entry. If the entry later becomes a hold, that hold counts
--- toward the same limit.
local function claim_waiting_list_entry(tx, request, event)
    local entry = waiting_list.find(tx, event, request.customer)
    -- If `entry.network` is set, this waiting list entry already counts toward an IP network's seat limit.
    if not entry or entry.network then return end
    waiting_list.set_network(tx, entry, request.network)
    tx:set(records.key(request.network, event, "claim", entry.key), { event = event.id, entry = entry.key })
    check_share(tx, scope_of(request, event), entry.count)
end

--- Checks the seats that the `best` command has chosen for a guest. Returns nil if the guest may hold them all.
--- Otherwise returns a list of seats for `best` to avoid. A seat must be avoided ("is used up") if guests from the same
--- IP network have already held it for the maximum time.
local function seats_to_avoid(tx, request, chosen)
    local avoided, events_done = {}, {}
    for _, seat in ipairs(chosen) do
        local scope = not events_done[seat.event] and scope_of(request, seat.event)
        if scope and clocks.is_seat_used_up(tx, scope, seat.label) then
            events_done[seat.event] = true
            clocks.add_used_up_seats(tx, scope, avoided) -- Adds all such seats of the event, not just the chosen ones.
        end
    end
    return avoided[1] and avoided or nil
end

--- Returns a snapshot of a guest's orders before a command runs. M.enforce uses the snapshot to see what changed.
--- For the `best` command, this function also sets the callback `req.seats_to_avoid`. `best` calls that callback to
--- find out which seats the guest is not allowed to hold.
---@param tx Tx
---@param req table
---@param command table The command's definition.
---@param customer string
---@param share string Three space-separated values: a hash of the guest's IP address, the setting `web.guests.share` in
--- millionths, and the setting `web.guests.seats`. This is the user's `guest_share` (src/command/request.h).
---@return GuestRequest
function M.before(tx, req, command, customer, share)
    local network, millionths, seats = share:match "^(%S+) (%d+) (%d+)$"
    local request = { network = network, millionths = tonumber(millionths), seats = tonumber(seats),
        customer = customer, orders = {} }
    for order in tx:each_order { customer = customer, status = "live" } do
        if order.status == "booked" or records.is_held(tx, order) then
            request.orders[order.id] = { expires_at = order.expires_at, places = (places_by_event(order)),
                items = order.items }
        end
    end
    if command.name == "best" then
        req.seats_to_avoid = function(chosen) return seats_to_avoid(tx, request, chosen) end
    end
    return request
end

--- Runs after a guest's command. Counts the seats that the command reserved toward the limits of the guest's IP
--- network, and rejects the request if a limit is exceeded.
---@param tx Tx
---@param req table
---@param command table The command's definition.
---@param request GuestRequest
---@param response any The command's response. If it is an order, it counts even if it has another customer.
function M.enforce(tx, req, command, request, response)
    local declaration, changed = command.guest, {}
    local record_count = 0 -- Estimates how many records this request stores.
    for order in tx:each_order { customer = request.customer, status = "live" } do
        if order.index == tx.index then changed[#changed + 1] = order end -- The current log entry changed the order.
    end
    -- If the response is an order, get its customer. The response can be any value, so reading it may raise an error.
    if response ~= changed[1] then
        local ok, customer = pcall(function() return tx:order(response.id) == response and response.customer end)
        if ok and customer and customer ~= request.customer then changed[#changed + 1] = response end
    end
    -- claim_order() counts an order's seats toward the limits, and returns the number of records that track them.
    for _, order in ipairs(changed) do record_count = record_count + claim_order(tx, request, declaration, order) end
    if declaration.waiting_list and req.event then claim_waiting_list_entry(tx, request, req.event) end
    -- Occasionally delete outdated records. On average, two records are examined for each record that is added.
    if tx.index % SWEEP_EVERY == 0 then records.sweep(tx, 2 * SWEEP_EVERY * math.max(record_count, 1)) end
end

return M
