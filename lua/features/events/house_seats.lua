--- House seats are blocked seats that go on sale automatically a set time before their event starts.
---
--- The internal key `house/EVENT` maps the label of each house seat to that lead time in milliseconds. The time is
--- relative, so the release moves if the event is rescheduled. A seat stops being a house seat when it is unblocked.
--- `house-run/PRODUCTION` has the same form, and holds the house seats for performances that are added to the
--- production later.
---
--- In place of a label, both keys can have one word such as "FLOOR*20" for each standing area. The store counts only
--- how many of an area's places are blocked, so `block` may have added others.
---
--- `house-due:TIME EVENT` tells the leader when to look at an event. An outdated one does no harm.
local budget = require "engine.budget"
local key_sweep = require "engine.key_sweep"
local stored = require "features.events.stored"

local M = {}

local PREFIX = stored.house.prefix
local RUN_PREFIX = stored.house_run.prefix
local DUE = stored.house_due.prefix
local REASON = "house seat"
-- One step releases the seats of at most this many events. The number is small, because each release
-- may cause further work: offering the seats to customers on the waiting list.
local EVENTS_PER_STEP = 16
local PLACES_MAX = 1000 -- The largest count that tx:block and tx:unblock take.

local function is_house_seat(seat) return seat ~= nil and seat.status == "blocked" and seat.reason == REASON end

local function word_of(label, count) return ("%s*%d"):format(label, count) end

--- Splits a word such as "FLOOR*20" into the area's name and the count. A seat's label has no count.
---@param word string
---@return string label, integer? count
function M.split(word)
    local label, count = word:match "^(.+)%*(%d+)$"
    return label or word, count and math.tointeger(tonumber(count))
end

--- Removes an area's word from `seats`, and returns its count and its lead time.
local function take_out(seats, area_label)
    for word, before_ms in pairs(seats) do
        local label, count = M.split(word)
        if count and label == area_label then
            seats[word] = nil
            return count, before_ms
        end
    end
    return 0
end

--- Blocks `count` more places of an area, or unblocks them if it is negative.
---@param tx Tx
---@param area Area
---@param count integer
function M.block_places(tx, area, count)
    for left = math.abs(count), 1, -PLACES_MAX do
        local places = { { area = area, count = math.min(left, PLACES_MAX) } }
        if count > 0 then tx:block(places) else tx:unblock(places) end
    end
end

--- Returns an event's house seats (blocked seats that go on sale shortly before the start). The result maps each label
--- to the number of milliseconds before the start at which the seat is released.
---@param tx Tx
---@param event Event
---@return table<string, integer>
function M.of(tx, event)
    local seats = {}
    for word, before_ms in pairs(tx:get(PREFIX .. event.id) or {}) do
        local label, count = M.split(word)
        local area = count and event:area(label)
        if count and area and area.blocked > 0 then
            seats[word_of(label, math.min(count, area.blocked))] = before_ms
        elseif is_house_seat(event:seat(label)) then
            seats[label] = before_ms
        end
    end
    return seats
end

--- Returns when the first of `seats` goes on sale, or nil if none ever does.
local function first_release(starts_at, seats)
    if not (starts_at and seats and next(seats)) then return nil end
    local longest = 0
    for _, before_ms in pairs(seats) do
        if before_ms > longest then longest = before_ms end
    end
    return math.max(starts_at - longest, 0)
end

local function due_key(event, at) return ("%s%015d %s"):format(DUE, at, event.id) end

local function schedule(tx, event, at, previous)
    if previous and previous ~= at then tx:set(due_key(event, previous), nil) end
    local key = at and due_key(event, at)
    if key and not tx:get(key) then tx:set(key, true) end
end

local function save(tx, event, seats)
    local key = PREFIX .. event.id
    schedule(tx, event, first_release(event.starts_at, seats), first_release(event.starts_at, tx:get(key)))
    tx:set(key, next(seats) and seats or nil)
end

--- Moves the release of an event's house seats with its start.
---@param tx Tx
---@param event Event
---@param previous_start? integer
function M.reschedule(tx, event, previous_start)
    local seats = tx:get(PREFIX .. event.id)
    schedule(tx, event, first_release(event.starts_at, seats), first_release(previous_start, seats))
end

--- Forgets the house seats that are no longer blocked. Call it before blocking places that must not count as such.
---@param tx Tx
---@param event Event
function M.prune(tx, event)
    if tx:get(PREFIX .. event.id) then save(tx, event, M.of(tx, event)) end
end

--- Adds up to `count` free places of an area to `seats`. Returns the word for those that it lacks, or nil.
local function keep_places(tx, event, seats, label, count, before_ms)
    local area = event:area(label)
    local added = area and math.max(math.min(count, area.free), 0) or 0
    local total = take_out(seats, label) + added
    if area then M.block_places(tx, area, added) end
    if total > 0 then seats[word_of(label, total)] = before_ms end
    return added < count and word_of(label, count - added) or nil
end

--- Turns seats into house seats. A house seat stays blocked until shortly before the event, and then goes on sale.
--- For an existing house seat, only the release time changes. A seat is skipped if it is taken, blocked for another
--- reason, or not in the event's chart. Returns the labels of the skipped seats. Standing places are added to those
--- that their area has, and all get the new release time.
---@param tx Tx
---@param event Event
---@param labels string[]
---@param before_ms integer How long before the start the seats are released.
---@return string[] skipped
function M.keep(tx, event, labels, before_ms)
    local seats, free, skipped = M.of(tx, event), {}, {}
    for _, word in ipairs(labels) do
        local label, count = M.split(word)
        local seat = event:seat(label)
        if seat and seat.status == "free" then free[#free + 1] = seat end
        if count then
            skipped[#skipped + 1] = keep_places(tx, event, seats, label, count, before_ms)
        elseif seat and (seat.status == "free" or is_house_seat(seat)) then
            seats[seat.label] = before_ms
        else
            skipped[#skipped + 1] = label
        end
    end
    if #free > 0 then tx:block(free, REASON) end
    save(tx, event, seats)
    return skipped
end

--- Returns whether seats can still be withheld from sale at an event as house seats. The event must not be cancelled,
--- and the release time, `before_ms` before its start, must be in the future.
---@param tx Tx
---@param event Event
---@param before_ms integer
---@return boolean
function M.can_keep(tx, event, before_ms)
    return event.starts_at ~= nil and event.starts_at - before_ms > tx.now and not event.attributes.cancelled
end

--- Sets a production's default house seats, which apply to each new performance. House seats are seats that the venue
--- withholds from sale until shortly before the performance starts.
---@param tx Tx
---@param production_id string
---@param labels string[] The seats to change. An empty list clears all of the production's house seats.
---@param before_ms? integer How long before the start the seats are released. If nil, they stop being house seats.
function M.set_for_production(tx, production_id, labels, before_ms)
    -- The stored table maps each seat label to its `before_ms`. If `labels` is empty, discard the stored table.
    local seats = labels[1] and tx:get(RUN_PREFIX .. production_id) or {}
    for _, word in ipairs(labels) do
        local label, count = M.split(word)
        if count then
            local kept, kept_ms = take_out(seats, label)
            local total = before_ms and kept + count or kept - count
            if total > 0 then seats[word_of(label, total)] = before_ms or kept_ms end
        else
            seats[label] = before_ms
        end
    end
    tx:set(RUN_PREFIX .. production_id, next(seats) and seats or nil)
end

--- Blocks the production's house seats at its newly added performances, `events`. House seats are withheld from sale
--- until shortly before the start. Seats whose release time has passed are skipped.
---@param tx Tx
---@param production_id string
---@param events Event[]
function M.keep_at_new_dates(tx, production_id, events)
    local labels_by_time = {}
    for label, before_ms in pairs(tx:get(RUN_PREFIX .. production_id) or {}) do
        labels_by_time[before_ms] = labels_by_time[before_ms] or {}
        table.insert(labels_by_time[before_ms], label)
    end
    for before_ms, labels in pairs(labels_by_time) do
        for _, event in ipairs(events) do
            if M.can_keep(tx, event, before_ms) then M.keep(tx, event, labels, before_ms) end
        end
    end
end

--- Puts some of an event's house seats on sale, and returns how many. House seats are seats that the venue has
--- withheld. The callback `is_chosen` selects the seats to put on sale. For an area, it may return how many places.
---@param tx Tx
---@param event Event
---@param is_chosen fun(label: string, before_ms: integer): boolean|integer|nil
---@return integer
function M.release(tx, event, is_chosen)
    local seats, chosen, places = {}, {}, 0
    for word, before_ms in pairs(M.of(tx, event)) do
        local label, count = M.split(word)
        local choice = is_chosen(label, before_ms)
        if not choice then
            seats[word] = before_ms
        elseif count then
            local freed = type(choice) == "number" and math.min(choice, count) or count
            M.block_places(tx, assert(event:area(label)), -freed)
            if freed < count then seats[word_of(label, count - freed)] = before_ms end
            places = places + freed
        else
            chosen[#chosen + 1] = event:seat(label)
        end
    end
    if #chosen > 0 then tx:unblock(chosen) end
    -- Save the remaining house seats. Skip the write if the event had no stored house seats.
    if tx:get(PREFIX .. event.id) then save(tx, event, seats) end
    return #chosen + places
end

--- Unblocks as many of the standing places in `places` as are blocked, so that they can be sold. House seats go first.
---@param tx Tx
---@param places Place[]
function M.unblock_places(tx, places)
    for _, place in ipairs(places) do
        local area = place.area
        if area and area.blocked > 0 then
            local count = math.min(place.count, area.blocked)
            local freed = M.release(tx, place.event, function(label) return label == area.label and count end)
            M.block_places(tx, area, freed - count)
        end
    end
end

--- Returns an event's blocked standing places, with an entry for an area's house seats and one for its others.
---@param tx Tx
---@param event Event
---@return { seat: string, count: integer, release_ms?: integer }[]
function M.blocked_places(tx, event)
    local list, seats = {}, M.of(tx, event)
    for _, area in ipairs(event:areas()) do
        local kept, before_ms = take_out(seats, area.label)
        list[#list + 1] = area.blocked > kept and { seat = area.label, count = area.blocked - kept } or nil
        list[#list + 1] = kept > 0 and { seat = area.label, count = kept, release_ms = before_ms } or nil
    end
    return list
end

--- Blocks an entry of `M.blocked_places` again, in the area `label`, as far as that has free places.
---@param tx Tx
---@param event Event
---@param label string
---@param entry { count: integer, release_ms?: integer }
function M.block_again(tx, event, label, entry)
    local area = event:area(label)
    if entry.release_ms then
        M.keep(tx, event, { word_of(label, entry.count) }, entry.release_ms)
    elseif area and area.free > 0 then
        M.prune(tx, event)
        M.block_places(tx, area, math.min(entry.count, area.free))
    end
end

--- Releases the house seats of the event `id` that are due, or else schedules that. Returns whether it has released.
local function release_or_schedule(tx, id, may_release)
    local event, seats = tx:event(id), tx:get(PREFIX .. id)
    if seats and not event then tx:set(PREFIX .. id, nil) end
    local at = event and first_release(event.starts_at, seats)
    if not (event and at) then return false end
    if at > tx.now or not may_release then
        schedule(tx, event, at)
        return false
    end
    local left_ms = event.starts_at - tx.now
    M.release(tx, event, function(_, before_ms) return before_ms >= left_ms end)
    return true
end

--- Does one step of the releases whose time has come. One that fails is left to `M.release_due`, which reports it.
---@param tx Tx
function M.release_scheduled(tx)
    for _, key in ipairs(tx:keys(DUE, nil, EVENTS_PER_STEP)) do
        local at, id = key:match("^(%d+) (.*)", #DUE + 1)
        if tonumber(at) > tx.now then return end
        tx:set(key, nil)
        tx:attempt(release_or_schedule, tx, id, true)
        if budget.is_spent(tx, "step") then return end
    end
end

--- Finds the releases that are not scheduled, because an older version kept the seats or `tx:event_set` moved the
--- start. The leader calls it once a minute.
---@param tx Tx
function M.release_due(tx)
    local released = 0
    key_sweep.continue(tx, PREFIX, stored.house_sweep.key, function(key)
        if release_or_schedule(tx, key:sub(#PREFIX + 1), released < EVENTS_PER_STEP) then released = released + 1 end
    end)
end

return M
