--- Moves a waiting room forward: makes the draw, calls visitors, and ends unclaimed turns and passes.
---
--- Waiting visitors write nothing. The leader calls a range of positions, a *wave*, by raising `room.called`. A visitor
--- whose position has been called sends a request to claim the turn, and gets a pass, which permits buying for a
--- limited time. Calling therefore costs the same for any number of visitors.
local data = require "engine.room.data"

local M = {}

local SECOND_MS, MINUTE_MS = 1000, 60000
local BURST_MS = 10000 -- After an idle period, up to this many milliseconds' worth of visitors may be called at once.
-- The limit on simultaneous buyers falls as places are sold, but never below this number. Otherwise a few absent
-- visitors would stall the sale of the last seats.
local BUYERS_MIN = 10
local BOOST_MAX = 1024 -- The largest factor by which adjust_boost raises the limit on simultaneous buyers.
local MARK_MS, MARKS = 20000, 6 -- The queue's speed is measured from 6 samples, taken 20 seconds apart.
local KEEP_MS = 7 * 86400000 -- A room is deleted this long after its event's start or its last use, whichever is later.
-- The maximum number of expired passes, and the most expired ranges of called positions, that one step processes.
local EXPIRED_MAX = 500

--- Returns the numbers of free and of held places, including those of standing areas.
---@param event Event
---@return integer free
---@return integer held
function M.stock(event)
    local counts = event.counts
    local free, held = counts.free, counts.held
    for _, area in ipairs(event:areas()) do free, held = free + math.max(area.free, 0), held + area.held end
    return free, held
end

--- Returns whether every visitor of a room has a position.
---@param room Room
---@return boolean
function M.is_drawn(room) return room.draw ~= nil and not room.fixed_index end

--- Returns the public description of a draw among the visitors who have joined so far: their number, their groups and
--- the hash of their list. The seed is added later, when it is revealed.
---@param list RoomList
---@return Draw
function M.draw_of(list)
    local groups = json.list {}
    for group, size in pairs(list.sizes) do groups[#groups + 1] = { group = group, size = size } end
    table.sort(groups, function(a, b) return a.group < b.group end)
    return { size = list.joined, groups = groups, list = list.head }
end

--- Reveals the seed of a draw whose list was fixed in an earlier log entry. Only the leader's scheduled work calls
--- this. If a command could reveal the seed, a script's dry run could move the opening, read the seed, and leave no
--- trace.
local function reveal(tx, id, room)
    if not (room.fixed_index and tx.index > room.fixed_index) then return end
    room.draw.seed, room.fixed_index = data.seed(tx, id, room.serial), nil
end

--- Returns the key prefix of a room's waves. A wave is a range of queue positions that were called together.
local function wave_prefix(event, room) return data.prefix(event.id, room, "w") end

--- Returns the key of the wave whose last position is `position`. These keys sort by position.
local function wave_key(event, room, position) return ("%s%010d"):format(wave_prefix(event, room), position) end

--- Skips the called visitors who have not claimed their turn in time. Returns the next deadline for claiming a turn, or
--- nil if there is none.
local function end_waves(tx, event, room)
    for _ = 1, EXPIRED_MAX do
        local key = tx:key_at(wave_prefix(event, room), 1)
        local wave = key and tx:get(key)
        if not wave or wave.ends > tx.now then return wave and wave.ends end
        room.skipped, room.pending = wave.last, room.pending - wave.pending
        tx:set(key, nil)
    end
    return tx.now
end

--- Stops counting the buyers whose passes have expired. Returns when the next pass expires, or nil.
local function end_passes(tx, event, room)
    local prefix = data.prefix(event.id, room, "p") -- The keys of passes, which sort by expiry time.
    for _ = 1, EXPIRED_MAX do
        local key = tx:key_at(prefix, 1)
        local ends = key and math.tointeger(key:match("^%d+", #prefix + 1))
        if not ends or ends > tx.now then return ends end
        room.active = room.active - 1
        data.end_pass(tx, key --[[@as string]])
    end
    return tx.now
end

--- The number of unsold places limits the number of simultaneous buyers. This function adjusts a factor on that limit.
--- The factor doubles if the limit was reached but few places were taken, and halves otherwise. Without the factor,
--- visitors who have left, or who do not want the last seats, would block the sale of those seats for days.
local function adjust_boost(tx, room, settings, free)
    local last = room.boost
    if last and tx.now < last.at + settings.claim then return end
    local factor = last and last.factor or 1
    if last then
        local is_stalled = last.was_limit and free > last.free * 0.9
        factor = is_stalled and math.min(factor * 2, BOOST_MAX) or math.max(factor // 2, 1)
    end
    room.boost = { at = tx.now, free = free, factor = factor }
end

--- Returns how many more visitors may be called, given the limit on active buyers and the number of unsold places.
---
--- While all remaining places are held, hardly anyone is called, because some places will return within minutes. Once
--- the event is sold out, visitors are called again. They can then join the waiting list in order, and the queue
--- empties, so that it does not block the sale of seats that are returned later.
local function vacancies(tx, event, room, settings)
    local inside = room.active + room.pending
    local most = room.active_max or settings.active or math.maxinteger
    local free, held = M.stock(event)
    if free + held == 0 then return most - inside end
    local buyers = math.max(free > 0 and math.ceil((free + held) / settings.party) or 0, BUYERS_MIN)
    local function allowed() return buyers * (free > 0 and room.boost and room.boost.factor or 1) end
    if free > 0 and allowed() <= inside and room.boost then room.boost.was_limit = true end
    adjust_boost(tx, room, settings, free)
    return math.min(most, allowed()) - inside
end

--- Calls waiting visitors to their turn. Their number is limited by the rate per minute, the maximum number of active
--- buyers and the number of unsold places.
local function call(tx, event, room, settings, waiting)
    local rate = room.rate or settings.rate
    local paced = math.max(room.paced, tx.now - math.max(BURST_MS, math.ceil(MINUTE_MS / rate)))
    local count = math.min(waiting, (tx.now - paced) * rate // MINUTE_MS, vacancies(tx, event, room, settings))
    if count <= 0 then return end
    room.paced = paced + math.ceil(count * MINUTE_MS / rate)
    room.called, room.pending = room.called + count, room.pending + count
    tx:set(wave_key(event, room, room.called), { last = room.called, pending = count, ends = tx.now + settings.claim })
end

--- Records a sample of the time and the last called position, from which M.per_minute computes the queue's speed. If
--- `moving` is false, it discards all samples.
local function mark(tx, room, moving)
    local marks = moving and (room.marks or {}) or nil
    if marks and (not marks[1] or tx.now - marks[#marks][1] >= MARK_MS) then
        marks[#marks + 1] = { tx.now, room.called }
        if #marks > MARKS then table.remove(marks, 1) end
    end
    room.marks = marks
end

--- Returns how many positions were called per minute recently, or nil if the measurement began less than MARK_MS ago or
--- is not running.
---@param tx Tx
---@param room Room
---@return integer|nil
function M.per_minute(tx, room)
    local first = room.marks and room.marks[1]
    if not first or tx.now - first[1] < MARK_MS then return nil end
    return math.ceil((room.called - first[2]) * MINUTE_MS / (tx.now - first[1]))
end

--- Returns when a waiting room may be deleted. The room of an event without a start time never becomes due for
--- deletion.
local function kept_until(tx, event, room, list)
    return math.max(event.starts_at or tx.now, list.joined_at or 0, room.paced) + KEEP_MS
end

--- Advances a waiting room and saves it: fixes the list for the draw at the opening, ends expired turns and passes, and
--- calls further visitors.
---@param tx Tx
---@param event Event
---@param room Room
---@param settings RoomSettings
---@param opens integer
function M.advance(tx, event, room, settings, opens)
    local list = data.list(tx, event.id, room)
    if not room.draw and tx.now >= opens then
        room.draw, room.fixed_index = M.draw_of(list), list.joined > 0 and tx.index or nil -- An empty draw has no seed.
    end
    -- Before the opening, check every minute, because a new start time or a new policy can move the opening.
    if not room.draw then return data.save(tx, event.id, room, math.min(opens, tx.now + MINUTE_MS)) end
    if room.fixed_index then return data.save(tx, event.id, room, tx.now) end
    local due = math.min(end_waves(tx, event, room) or math.maxinteger, end_passes(tx, event, room) or math.maxinteger,
        math.max(kept_until(tx, event, room, list), tx.now + MINUTE_MS))
    local is_calling = not room.paused and event.status == "open"
    if is_calling then call(tx, event, room, settings, list.joined - room.called) end
    local has_queue = list.joined > room.called
    mark(tx, room, is_calling and has_queue)
    if has_queue and not room.paused then due = math.min(due, tx.now + (is_calling and 1 or 10) * SECOND_MS) end
    if room.pending > 0 then due = math.min(due, tx.now + settings.claim) end
    data.save(tx, event.id, room, due)
end

--- Gives a pass to a visitor whose position has been called and not skipped.
---@param tx Tx
---@param visit Visit
---@param position integer
function M.claim(tx, visit, position)
    local event, room, visitor = visit.event, visit.room, visit.visitor --[[@as Visitor]]
    -- Find the wave (the range of positions called together) that contains `position`. Waves are keyed by their last
    -- position, so it is the first one after the key for `position - 1`.
    local key = tx:keys(wave_prefix(event, room), wave_key(event, room, position - 1), 1)[1]
    local wave = tx:get(key)
    -- The visitor stops being pending (called, but without a pass) and becomes an active buyer.
    wave.pending, room.pending, room.active = wave.pending - 1, room.pending - 1, room.active + 1
    visitor.position, visitor.until_ms = position, tx.now + visit.settings.window
    tx:set(key, wave)
    data.save_visitor(tx, visit.key, visitor)
    data.begin_pass(tx, data.pass_key(event.id, room, visitor), visit.customer, visitor.until_ms)
    data.save(tx, event.id, room, math.min(room.due or math.maxinteger, visitor.until_ms))
end

--- Removes a customer from the count of active buyers after a booking. The customer's pass stays valid until it
--- expires.
---@param tx Tx
---@param event Event
---@param customer string
function M.finish(tx, event, customer)
    local room = data.find(tx, event.id)
    local visitor = room and data.visitor(tx, data.visitor_key(event.id, room, customer))
    if not (room and visitor and visitor.until_ms) then return end
    if not data.end_pass(tx, data.pass_key(event.id, room, visitor)) then return end
    room.active = room.active - 1
    data.save(tx, event.id, room, room.due)
end

--- Advances one waiting room as part of the leader's scheduled work. If the policy no longer gives the event a waiting
--- room, the visitors' positions are kept.
local function tick_room(tx, id, room)
    local event = tx:event(id)
    if not event then return data.remove(tx, id) end
    if tx.now >= kept_until(tx, event, room, data.list(tx, id, room)) then return data.remove(tx, id) end
    local settings = tx:settings(event).waiting_room
    local opens = settings and settings.opens(event)
    if not opens then
        local has_queue = data.list(tx, id, room).joined > room.called
        return data.save(tx, id, room, tx.now + (has_queue and 10 * SECOND_MS or 10 * MINUTE_MS))
    end
    reveal(tx, id, room)
    M.advance(tx, event, room, settings, opens)
end

--- Advances the rooms that are due. The leader calls this. A room that fails, for example because its event has lost
--- its start time, is tried again later, and `waiting-room` shows the error.
---@param tx Tx
function M.tick(tx)
    data.each_due(tx, function(id, room)
        if tx:attempt(tick_room, tx, id, room) then return end
        local stored = data.load(tx, id)
        stored.due = nil
        data.save(tx, id, stored, tx.now + 10 * SECOND_MS)
    end)
end

return M
