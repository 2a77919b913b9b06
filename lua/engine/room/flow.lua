--- Moves a waiting room forward: makes the draw, calls visitors, and ends unclaimed turns and passes.
---
--- The leader calls a range of queue positions, a *wave*, by increasing `room.called`. It changes no visitor's record,
--- so calling costs the same for any number of visitors. Waiting causes no writes either. A visitor whose position has
--- been called sends a request to claim the turn, and gets a pass, which permits buying for a limited time.
local data = require "engine.room.data"

local M = {}

local SECOND_MS, MINUTE_MS = 1000, 60000
-- While no visitors are called, the rate limit saves up its unused allowance for at most this long.
local BURST_MS = 10000
-- The limit on simultaneous buyers falls as places are sold, but never below this number. Otherwise a few absent
-- visitors would stall the sale of the last seats.
local BUYERS_MIN = 10
local BOOST_MAX = 1024 -- The largest factor by which adjust_boost raises the limit on simultaneous buyers.
local MARK_MS, MARKS = 20000, 6 -- The queue's speed is measured from 6 samples, taken 20 seconds apart.
local KEEP_MS = 7 * 86400000 -- A room is deleted this long after its event's start or its last use, whichever is later.
-- One call of end_passes or end_waves deletes at most this many expired records.
local EXPIRED_MAX = 500

--- Returns how many of an event's tickets are free and how many are held. Both counts include standing tickets.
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

--- Publishes the secret random seed of a waiting room's draw. Does nothing unless an earlier log entry has closed the
--- list of participants (`room.fixed_index` is that entry's index).
---
--- Only the leader's scheduled work may call this function. If commands could, a script could open the sale early in a
--- dry run and read the seed. The dry run would leave no trace.
local function reveal(tx, id, room)
    if not (room.fixed_index and tx.index > room.fixed_index) then return end
    room.draw.seed, room.fixed_index = data.seed(tx, id, room.serial), nil
end

--- Returns the key prefix of a room's waves. A wave is a range of queue positions that were called together.
local function wave_prefix(event, room) return data.prefix(event.id, room, "w") end

--- Returns the key of the wave whose last position is `position`. These keys sort by position.
local function wave_key(event, room, position) return ("%s%010d"):format(wave_prefix(event, room), position) end

--- Skips the called visitors who have not claimed their turn in time. Returns the next deadline for claiming a turn, or
--- nil if there is none. A wave is a range of queue positions that were called together and share a deadline.
local function end_waves(tx, event, room)
    for _ = 1, EXPIRED_MAX do
        local key = tx:key_at(wave_prefix(event, room), 1)
        local wave = key and tx:get(key)
        if not wave or wave.ends > tx.now then return wave and wave.ends end
        room.skipped, room.pending = wave.last, room.pending - wave.pending
        tx:set(key, nil)
    end
    return tx.now -- More waves may have expired, so ask to be called again at once.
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
    return tx.now -- More passes may have expired, so ask to be called again at once.
end

--- Updates `room.boost.factor`, at most once every `settings.claim` milliseconds. `free` is the number of free tickets.
---
--- The number of simultaneous buyers has a limit that depends on the unsold tickets, and the factor multiplies that
--- limit. The factor doubles if sales have stalled, and halves otherwise. Without it, visitors who have left, or who do
--- not want the last seats, would block the sale of those seats for days.
local function adjust_boost(tx, room, settings, free)
    local last = room.boost
    if last and tx.now < last.at + settings.claim then return end
    local factor = last and last.factor or 1
    if last then
        -- Sales have stalled if the limit was reached, but less than 10% of the free tickets were taken.
        local is_stalled = last.was_limit and free > last.free * 0.9
        factor = is_stalled and math.min(factor * 2, BOOST_MAX) or math.max(factor // 2, 1)
    end
    room.boost = { at = tx.now, free = free, factor = factor }
end

--- Returns how many more visitors may be called from the queue, and updates `room.boost`. The number of simultaneous
--- buyers never exceeds the configured maximum. A second limit depends on the unsold tickets:
---
--- - If some tickets are free, the limit is the number of parties that the unsold tickets can serve (at least
---   BUYERS_MIN), multiplied by `room.boost.factor`.
--- - If all unsold tickets are held, the limit is BUYERS_MIN. Most visitors stay in the queue, because some holds will
---   expire within minutes.
--- - If the event is sold out, there is no second limit. Visitors can then join the waiting list in order. This empties
---   the queue, which would otherwise block the sale of seats that are returned later.
local function vacancies(tx, event, room, settings)
    local buyers = room.active + room.pending -- Includes called visitors who have not claimed their turn yet.
    local configured_max = room.active_max or settings.active or math.maxinteger
    local free, held = M.stock(event)
    if free + held == 0 then return configured_max - buyers end
    local base_limit = math.max(free > 0 and math.ceil((free + held) / settings.party) or 0, BUYERS_MIN)
    local function boosted_limit() return base_limit * (free > 0 and room.boost and room.boost.factor or 1) end
    if free > 0 and boosted_limit() <= buyers and room.boost then room.boost.was_limit = true end
    adjust_boost(tx, room, settings, free)
    return math.min(configured_max, boosted_limit()) - buyers
end

--- Calls waiting visitors to their turn. Their number is limited by the rate per minute, the maximum number of active
--- buyers and the number of unsold tickets. `waiting` is the number of visitors who have not been called yet.
local function call(tx, event, room, settings, waiting)
    local rate = room.rate or settings.rate
    -- Each called visitor uses up 1/rate minutes, and `room.paced` is the moment up to which time has been used. Unused
    -- time is saved up for BURST_MS, or for as long as one visitor needs if that is longer.
    local unused_since = math.max(room.paced, tx.now - math.max(BURST_MS, math.ceil(MINUTE_MS / rate)))
    local allowed_by_rate = (tx.now - unused_since) * rate // MINUTE_MS
    local count = math.min(waiting, allowed_by_rate, vacancies(tx, event, room, settings))
    if count <= 0 then return end
    room.paced = unused_since + math.ceil(count * MINUTE_MS / rate)
    room.called, room.pending = room.called + count, room.pending + count
    tx:set(wave_key(event, room, room.called), { last = room.called, pending = count, ends = tx.now + settings.claim })
end

--- Appends the sample `{ current time, last called position }` to `room.marks`, at most once every MARK_MS.
--- M.per_minute computes the queue's speed from these samples. If `moving` is false, all samples are discarded instead.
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
    local first = room.marks and room.marks[1] -- The oldest sample, which is `{ time, last called position }`.
    if not first or tx.now - first[1] < MARK_MS then return nil end
    return math.ceil((room.called - first[2]) * MINUTE_MS / (tx.now - first[1]))
end

--- Returns when a waiting room may be deleted. That is KEEP_MS after the latest of the event's start, the last join and
--- the last call of visitors (`room.paced`). If the event has no start time, the result is always in the future.
local function kept_until(tx, event, room, list)
    return math.max(event.starts_at or tx.now, list.joined_at or 0, room.paced) + KEEP_MS
end

--- Advances a waiting room and saves it, together with the time of its next update. When the sale opens, this closes
--- the list of visitors who take part in the draw. After the draw, it ends expired turns and passes (permissions to
--- buy), and calls more visitors from the queue.
---@param tx Tx
---@param event Event
---@param room Room
---@param settings RoomSettings
---@param opens integer When the sale opens.
function M.advance(tx, event, room, settings, opens)
    local list = data.list(tx, event.id, room)
    if not room.draw and tx.now >= opens then
        -- Setting `fixed_index` makes the room wait for the draw's random seed. A draw without visitors needs no seed.
        room.draw, room.fixed_index = M.draw_of(list), list.joined > 0 and tx.index or nil
    end
    -- Before the opening, check every minute, because a new start time or a new policy can move the opening.
    if not room.draw then return data.save(tx, event.id, room, math.min(opens, tx.now + MINUTE_MS)) end
    if room.fixed_index then return data.save(tx, event.id, room, tx.now) end -- The next update reveals the seed.
    local next_claim_deadline = end_waves(tx, event, room) or math.maxinteger
    local next_pass_expiry = end_passes(tx, event, room) or math.maxinteger
    local deletion_time = math.max(kept_until(tx, event, room, list), tx.now + MINUTE_MS)
    local due = math.min(next_claim_deadline, next_pass_expiry, deletion_time) -- The time of the next update.
    local is_calling = not room.paused and event.status == "open"
    if is_calling then call(tx, event, room, settings, list.joined - room.called) end
    local has_queue = list.joined > room.called
    mark(tx, room, is_calling and has_queue)
    -- While visitors wait, update the room every second, or every 10 seconds if the event is not open.
    if has_queue and not room.paused then due = math.min(due, tx.now + (is_calling and 1 or 10) * SECOND_MS) end
    if room.pending > 0 then due = math.min(due, tx.now + settings.claim) end
    data.save(tx, event.id, room, due)
end

--- Gives a visitor a pass, which permits buying for a limited time. The visitor's queue position must have been called,
--- and the deadline for claiming the turn must not have been missed.
---@param tx Tx
---@param visit Visit
---@param position integer
function M.claim(tx, visit, position)
    local event, room, visitor = visit.event, visit.room, visit.visitor --[[@as Visitor]]
    -- Find the wave (the range of positions called together) that contains `position`. A wave's key is made from its
    -- last position, so the wanted key is the first that sorts after the key for `position - 1`.
    local key = tx:keys(wave_prefix(event, room), wave_key(event, room, position - 1), 1)[1]
    local wave = tx:get(key)
    -- The visitor stops being pending (called, but without a pass) and becomes an active buyer.
    wave.pending, room.pending, room.active = wave.pending - 1, room.pending - 1, room.active + 1
    visitor.position, visitor.until_ms = position, tx.now + visit.settings.window
    tx:set(key, wave)
    data.save_visitor(tx, visit.key, visitor)
    data.begin_pass(tx, data.pass_key(event.id, room, visitor), visit.customer, visitor.until_ms)
    -- The leader must update the room when the pass expires, if not earlier.
    data.save(tx, event.id, room, math.min(room.due or math.maxinteger, visitor.until_ms))
end

--- Removes a customer who has booked from the waiting room's count of active buyers. The customer may still buy more
--- until `visitor.until_ms`.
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
--- room or an opening time, the visitors' positions are kept and the room is checked again later. The room is removed
--- if its event no longer exists, or once the time that kept_until returns has come.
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
        stored.due = nil -- data.each_due has already deleted the room's entry in the schedule.
        data.save(tx, id, stored, tx.now + 10 * SECOND_MS)
    end)
end

return M
