--- Stores the waiting rooms in the internal key-value data. docs/internals/storage-formats.md lists the keys.
--- The records that are written whenever a visitor joins are JSON arrays, which are shorter and faster to encode than
--- JSON objects.
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local draw = require "features.waiting_room.draw"
local helpers = require "engine.order_helpers"
local room_keys = require "features.waiting_room.stored"

local M = {}

local STATE, LIST = room_keys.room.prefix, room_keys.list.prefix
local SERIAL = room_keys.serial.prefix
-- The prefix of the keys that schedule room updates. Each key contains the time of the update, and the keys sort by
-- that time. src/policy/engine/tick.c reads the first key to find out when the next update is due.
local DATA, DUE = room_keys.data.prefix, room_keys.due.prefix
-- The key PASS .. customer holds the time until which the customer may buy. An overloaded node reads it to give buyers
-- priority over other visitors.
local PASS = room_keys.pass.prefix

--- The state of an event's waiting room.
---@class Room
---@field serial integer Distinguishes this room from those of earlier events with the same ID.
---@field commitment string The hash of the seed.
---@field draw? Draw Present once the list for the draw is fixed.
---@field fixed_index? integer The log index at which the list was fixed. Present until the seed is revealed.
---@field called integer Every position up to this one has been called.
---@field skipped integer No position up to this one can be claimed any more.
---@field pending integer The number of called visitors who can still claim their turn.
---@field active integer The number of visitors who have a pass and have not booked.
---@field paced integer The rate limit allows new calls only for the time that has passed since this moment.
---@field marks? integer[][] Recent pairs of a time and `called`, oldest first, for measuring the speed of the queue.
---@field boost? { factor: integer, at: integer, free: integer, was_limit?: boolean } The limit on simultaneous buyers
--- is computed from the unsold tickets and then multiplied by `factor`. `at` is when the factor was set, and `free` is
--- the number of available tickets at that time. `was_limit` is true if the limit has been reached since then.
---@field due? integer When the leader next updates the waiting room's queue.
---@field paused? boolean Whether staff have paused the room.
---@field rate? integer The rate that staff have set.
---@field active_max? integer The number of active buyers that staff have set.

--- A summary of the list of visitors who have joined a waiting room. The summary changes whenever a visitor joins, so
--- it is stored separately from the Room record.
---@class RoomList
---@field joined integer The number of entries.
---@field joined_at? integer When the last entry was added.
---@field head string The hash of the list up to its last entry.
---@field sizes table<integer, integer> The number of entries in each group that has any.

--- The record of a customer who has joined a waiting room. Joining again replaces it.
---@class Visitor: Receipt
---@field position? integer The position in the queue. It is set when the visitor gets a pass to buy tickets.
---@field until_ms? integer When the pass expires.

--- Returns the secret random seed for a waiting room's draw. The seed is derived from the cluster's secret key for
--- signing tickets. It is not stored before the draw, so it cannot be read early from the key-value data or the log.
---@param tx Tx
---@param id string The event's ID.
---@param serial integer
---@return string
function M.seed(tx, id, serial) return crypto.hex(tx:derive(("draw:%s:%d"):format(id, serial))) end

--- Returns the stored state of an event's waiting room, or nil.
---@param tx Tx
---@param id string
---@return Room|nil
function M.find(tx, id) return tx:get(STATE .. id) end

--- Returns the stored state of an event's waiting room. If there is none, returns an initial state without storing it.
--- `commitment` is the hash of the random seed that will decide the order of the queue.
---@param tx Tx
---@param id string
---@return Room
function M.load(tx, id)
    local room = M.find(tx, id)
    if room then return room end
    -- The serial number distinguishes this waiting room from the event's earlier, removed waiting rooms.
    local serial = (tx:get(SERIAL .. id) or 0) + 1
    return { serial = serial, commitment = draw.commitment(M.seed(tx, id, serial)), called = 0, skipped = 0,
        pending = 0, active = 0, paced = 0 }
end

local function due_key(time, id, serial) return ("%s%015d:%s:%d"):format(DUE, time, id, serial) end

--- Stores a waiting room. `due` is the time at which the leader must next update the waiting room.
---@param tx Tx
---@param id string
---@param room Room
---@param due? integer If nil, no update is scheduled.
function M.save(tx, id, room, due)
    if room.due and room.due ~= due then tx:set(due_key(room.due, id, room.serial), nil) end
    if due and room.due ~= due then tx:set(due_key(due, id, room.serial), true) end
    -- The serial number has its own key, which outlives the room. A later room with this ID gets the next number.
    if (tx:get(SERIAL .. id) or 0) < room.serial then tx:set(SERIAL .. id, room.serial) end
    room.due = due
    tx:set(STATE .. id, room)
end

--- Returns the summary (length, hash and group sizes) of the list of visitors who have joined a waiting room.
---@param tx Tx
---@param id string
---@param room Room
---@return RoomList
function M.list(tx, id, room)
    local stored = tx:get(LIST .. id)
    -- `head` is the list's running hash. For an empty list, it is the hash of the lottery's seed (`room.commitment`).
    if not stored then return { joined = 0, head = room.commitment, sizes = {} } end
    return { joined = stored[1], joined_at = stored[2], head = stored[3], sizes = stored[4] }
end

--- Stores the summary of a waiting room's visitor list: the number of visitors, the time when the last visitor joined,
--- the list's hash and the group sizes.
---@param tx Tx
---@param id string
---@param list RoomList
function M.save_list(tx, id, list) tx:set(LIST .. id, { list.joined, list.joined_at, list.head, list.sizes }) end

--- Returns the prefix of a room's records of one kind, or of all its records if `kind` is "".
---@param id string
---@param room { serial: integer }
---@param kind "w"|"p"|"" Waves of called positions, or passes.
---@return string
function M.prefix(id, room, kind) return DATA .. ("%s:%d:%s"):format(id, room.serial, kind) end

--- Returns the key of a customer's record in a waiting room.
---@param id string
---@param room { serial: integer }
---@param customer string
---@return string
function M.visitor_key(id, room, customer) return DATA .. ("%s:%d:v%s"):format(id, room.serial, customer) end

--- Returns the key of the entry with this number in a waiting room's list.
---@param id string
---@param room { serial: integer }
---@param number integer
---@return string
function M.entry_key(id, room, number) return DATA .. ("%s:%d:e%d"):format(id, room.serial, number) end

--- Returns the visitor's record that is stored under `key`, or nil.
---@param tx Tx
---@param key string The result of M.visitor_key.
---@return Visitor|nil
function M.visitor(tx, key)
    local stored = tx:get(key)
    -- The record is stored as a list. `slot` is the visitor's number within the priority group. `head` is the hash of
    -- the visitor list up to this visitor.
    return stored and { number = stored[1], group = stored[2], slot = stored[3], head = stored[4],
        position = stored[5], until_ms = stored[6] }
end

--- Stores a visitor's record.
---@param tx Tx
---@param key string The result of M.visitor_key.
---@param visitor Visitor
function M.save_visitor(tx, key, visitor)
    tx:set(key, { visitor.number, visitor.group, visitor.slot, visitor.head, visitor.position, visitor.until_ms })
end

--- Returns the key that records an admitted visitor's pass (permission to buy). These keys sort by expiry time.
---@param id string
---@param room { serial: integer }
---@param visitor Visitor
---@return string
function M.pass_key(id, room, visitor)
    return ("%s%015d:%d"):format(M.prefix(id, room, "p"), visitor.until_ms, visitor.number)
end

--- Records that a customer is an active buyer until `until_ms`.
---@param tx Tx
---@param key string The result of M.pass_key.
---@param customer string
---@param until_ms integer
function M.begin_pass(tx, key, customer, until_ms)
    tx:set(key, { customer = customer, until_ms = until_ms })
    -- Several waiting rooms can admit the same customer. Store the time at which the last of these admissions expires.
    tx:set(PASS .. customer, math.max(until_ms, tx:get(PASS .. customer) or 0))
end

--- Deletes the record of an active buyer, and returns whether there was one.
---@param tx Tx
---@param key string The result of M.pass_key.
---@return boolean
function M.end_pass(tx, key)
    local pass = tx:get(key)
    if not pass then return false end
    -- A customer can have several waiting room passes, which share one stored expiry time. Delete that time only if it
    -- belongs to this pass.
    if pass.customer and tx:get(PASS .. pass.customer) == pass.until_ms then tx:set(PASS .. pass.customer, nil) end
    tx:set(key, nil)
    return true
end

--- Removes an event's waiting room at once. The leader deletes the waiting room's records later, in the background.
---@param tx Tx
---@param id string
function M.remove(tx, id)
    local room = M.find(tx, id)
    if not room then return end
    -- Schedule a background update now. The update (M.each_due) deletes the records of a removed waiting room.
    M.save(tx, id, room, tx.now)
    tx:set(STATE .. id, nil)
    tx:set(LIST .. id, nil)
end

--- A waiting room that is out of use while its event can be restored. It identifies no visitor.
---@class SuspendedRoom
---@field room Room
---@field list? table The stored form of its RoomList.

--- Takes an event's waiting room out of use. Its visitors' records stay in place, where M.forget finds them, and are
--- deleted at `until_ms` unless M.resume has brought the room back.
---@param tx Tx
---@param id string
---@param until_ms integer
---@return SuspendedRoom|nil
function M.suspend(tx, id, until_ms)
    local room, list = M.find(tx, id), tx:get(LIST .. id)
    if not room then return nil end
    M.save(tx, id, room, until_ms)
    tx:set(STATE .. id, nil)
    tx:set(LIST .. id, nil)
    return { room = room, list = list }
end

--- Brings back a suspended waiting room, in place of any that the event has got since.
---@param tx Tx
---@param id string
---@param suspended SuspendedRoom
function M.resume(tx, id, suspended)
    M.remove(tx, id)
    tx:set(LIST .. id, suspended.list)
    M.save(tx, id, suspended.room, tx.now)
end

--- Deletes a customer from one waiting room, and returns whether the customer was there. An admitted customer may also
--- have a pass, which is the permission to buy. The customer's ID is removed from the pass. The pass itself is kept,
--- because the waiting room decrements its count of active buyers when the pass expires.
local function forget_in_room(tx, id, room, customer)
    local key = M.visitor_key(id, room, customer)
    local visitor = M.visitor(tx, key)
    if not visitor then return false end
    local pass = visitor.until_ms and M.pass_key(id, room, visitor)
    if pass and M.end_pass(tx, pass) then tx:set(pass, { until_ms = visitor.until_ms }) end
    tx:set(key, nil)
    return true
end

--- Deletes a customer's record in every waiting room, including rooms that are being deleted. The customer's entry in
--- each room's list of joined visitors stays, because such an entry does not identify anyone.
---@param tx Tx
---@param customer string
---@return boolean found
function M.forget(tx, customer)
    local found, keys = false, {}
    repeat
        -- Read the next page of keys. Each key is the prefix SERIAL followed by an event ID. Its value is the number of
        -- waiting rooms that have been created for that ID.
        keys = tx:keys(SERIAL, keys[#keys])
        for _, key in ipairs(keys) do
            for serial = 1, tx:get(key) do
                found = forget_in_room(tx, key:sub(#SERIAL + 1), { serial = serial }, customer) or found
            end
        end
    until #keys == 0
    return found
end

--- Deletes some of the stored keys of a removed waiting room. Returns true once all keys are deleted.
local function delete_records(tx, id, room)
    -- Delete the buyers' passes first, with M.end_pass, because each may have a second key outside the room's prefix.
    local passes = tx:keys(M.prefix(id, room, "p"))
    for _, key in ipairs(passes) do M.end_pass(tx, key) end
    -- Delete the other keys only in a call that finds no more passes.
    return #passes == 0 and helpers.drop_keys(tx, M.prefix(id, room, ""))
end

--- Returns the IDs of the events that have a waiting room.
---@param tx Tx
---@return string[]
function M.ids(tx)
    local ids, keys = {}, {}
    repeat
        keys = tx:keys(STATE, keys[#keys])
        for _, key in ipairs(keys) do ids[#ids + 1] = key:sub(#STATE + 1) end
    until #keys == 0
    return ids
end

local ROOMS_PER_TICK, DELETE_PAUSE_MS = 16, 20

--- Calls `visit` for up to ROOMS_PER_TICK waiting rooms whose scheduled update time has come. `visit` must save or
--- remove the waiting room. This function also deletes the leftover data of removed waiting rooms, in batches.
---@param tx Tx
---@param visit fun(id: string, room: Room)
function M.each_due(tx, visit)
    for _, key in ipairs(tx:keys(DUE, nil, ROOMS_PER_TICK)) do
        local time, id, serial = key:match("^(%d+):(.*):(%d+)$", #DUE + 1)
        if tonumber(time) > tx.now or budget.is_spent(tx, "page") then return end
        serial = math.tointeger(serial) --[[@as integer]]
        tx:set(key, nil)
        local room = M.find(tx, id)
        if room and room.serial == serial then -- A different serial number means a newer room with the same ID.
            room.due = nil
            visit(id, room)
        elseif not delete_records(tx, id, { serial = serial }) then
            -- The waiting room has been removed, and some of its data is still left. Schedule the next batch.
            tx:set(due_key(tx.now + DELETE_PAUSE_MS, id, serial), true)
        end
    end
end

return M
