--- The doors of an event whose devices work offline. A door has at most one device. In strict mode, a manager has
--- named the doors, which are then called gates.
---
---   \1door:EVENT\1             the DoorPlan
---   \1door:EVENT\1KIND:NAME    the records of door_lists.lua and offline_scans.lua
---   \1door-end:TIME EVENT      when to see whether all of them can be deleted
local crypto = require "usher.crypto"
local deny = require("engine.policy").deny
local stored = require "features.tickets.stored"

local M = {}

local END = stored.door_end.prefix
local DOORS_MAX, NAME_BYTES_MAX, DELETIONS_MAX = 100, 64, 500
local KEEP_MS = 30 * 86400000

---@class OfflineDoor
---@field name string
---@field sections string[]
---@field device? string The hash of its device's secret.
---@field seen_at? integer

---@class DoorPlan
---@field event string
---@field doors OfflineDoor[]
---@field strict boolean
---@field overridden boolean
---@field round integer Counts the changes of the gates. A ticket's gate of an earlier round means nothing.
---@field conflicts integer
---@field scans_from? integer Earlier scans no longer count, because the event has moved to another day.
---@field saved_at? integer Nil if the event has never had a gate or a device.

--- Returns 80 bits of a text's hash. src/shop/page/staff/door/device.js computes the same for a ticket's code.
---@param text string
---@return string
function M.hash(text) return crypto.hex(crypto.sha256(text):sub(1, 10)) end

---@param event string
---@param name string
---@return string
function M.key(event, name) return stored.door.prefix .. event .. "\1" .. name end

--- A device that has missed the response to `admit` makes the same change offline, and uploads it. Returns whether this
--- is the way by which the change has arrived first, and so counts.
---@param event string
---@param device string The hash of its secret.
---@param time integer|string When the device has made the change, in ms.
---@param way "online"|"offline"
---@return boolean
function M.claim_tap(tx, event, device, time, way)
    local key = M.key(event, ("tap:%d:%s"):format(time, device))
    local first = tx:get(key)
    if not first then tx:set(key, way) end
    return (first or way) == way
end

---@param event string
---@return DoorPlan
function M.load(tx, event)
    return tx:get(M.key(event, ""))
        or { event = event, doors = json.list {}, strict = false, overridden = false, round = 0, conflicts = 0 }
end

local function schedule_end(tx, event, at) tx:set(("%s%015d %s"):format(END, at, event), event) end

---@param plan DoorPlan
function M.save(tx, plan)
    if not plan.saved_at then schedule_end(tx, plan.event, tx.now + KEEP_MS) end
    plan.saved_at = tx.now
    tx:set(M.key(plan.event, ""), plan)
end

--- Keeps a new event from inheriting the gates, devices and conflicts of a removed one with its ID. The removal itself
--- leaves them, because `restore-event` must keep the guarantee of strict mode.
---@param event string
function M.reset(tx, event)
    local plan = M.load(tx, event)
    if not plan.saved_at then return end
    plan.doors, plan.strict, plan.overridden, plan.conflicts = json.list {}, false, false, 0
    plan.round = plan.round + 1
    M.save(tx, plan)
    require("engine.order_helpers").drop_keys(tx, M.key(event, "conflict:"))
end

--- Deletes some records of the event that is due, unless it or its doors' last use is recent.
function M.delete_old(tx)
    local due = tx:keys(END, nil, 1)[1]
    local id = tx:get(due)
    local event, prefix = tx:event(id), M.key(id, "")
    local ends_at = math.max(M.load(tx, id).saved_at or 0, event and event.starts_at or 0) + KEEP_MS
    if ends_at > tx.now then
        tx:set(due, nil)
        return schedule_end(tx, id, ends_at)
    end
    local keys = tx:keys(prefix, prefix, DELETIONS_MAX)
    for _, key in ipairs(keys) do tx:set(key, nil) end
    if #keys == DELETIONS_MAX then return end
    tx:set(prefix, nil)
    tx:set(due, nil)
end

---@param plan DoorPlan
---@param name? string
---@return OfflineDoor? door
---@return integer? position
function M.find(plan, name)
    for i, door in ipairs(plan.doors) do
        if door.name == name then return door, i end
    end
end

---@param name string
function M.check_name(name)
    if name == "" or #name > NAME_BYTES_MAX or name:find "%c" then
        deny { code = "BADARG", message = ("a door's name must be one line of 1 to %d bytes"):format(NAME_BYTES_MAX) }
    end
end

---@return OfflineDoor
local function add(plan, name)
    M.check_name(name)
    if M.find(plan, name) then deny { code = "BADARG", message = ("the gate '%s' is given twice"):format(name) } end
    if #plan.doors == DOORS_MAX then
        deny { code = "BADARG", message = ("an event has at most %d doors that work offline"):format(DOORS_MAX) }
    end
    table.insert(plan.doors, { name = name, sections = json.list {} })
    return plan.doors[#plan.doors]
end

local function deny_in_use(door)
    deny { code = "CONFLICT", reason = "door_in_use", values = { door = door.name },
        message = ("the door '%s' has a device"):format(door.name),
        hint = "stop check-in on that device, or use release-door if it is lost" }
end

--- Gives a door to a device.
---@param plan DoorPlan
---@param name string
---@param device string
function M.join(plan, name, device)
    local door = M.find(plan, name)
    if not door and plan.strict then
        local names = {}
        for i, gate in ipairs(plan.doors) do names[i] = gate.name end
        local gates = table.concat(names, ", ")
        deny { code = "NOTFOUND", reason = "unknown_gate", values = { door = name, gates = gates },
            message = ("the event has no gate '%s'"):format(name), hint = "its gates are: " .. gates }
    end
    door = door or add(plan, name)
    if door.device and door.device ~= device then deny_in_use(door) end
    door.device = device
end

--- Takes a door from its device.
---@param plan DoorPlan
---@param door OfflineDoor
function M.vacate(plan, door)
    door.device, door.seen_at = nil, nil
    if not plan.strict then table.remove(plan.doors, (select(2, M.find(plan, door.name)))) end
end

local function trimmed(text) return text:match "^%s*(.*%S)" or "" end

--- Replaces the gates. No device may have a list, because it could be offline and never learn of the change.
---@param plan DoorPlan
---@param event Event
---@param gates string[] Each is NAME or NAME=SECTION,SECTION.
function M.set_gates(plan, event, gates)
    for _, door in ipairs(plan.doors) do
        if door.device then deny_in_use(door) end
    end
    local names, known = {}, {}
    for i, section in ipairs(event:sections()) do names[i] = section.name end
    for _, area in ipairs(event:areas()) do names[#names + 1] = area.name end
    for _, name in ipairs(names) do known[name] = true end
    plan.doors, plan.strict, plan.round = json.list {}, #gates > 0, plan.round + 1
    for _, text in ipairs(gates) do
        local name, list = text:match "^([^=]*)=?(.*)"
        local gate = add(plan, trimmed(name))
        for part in trimmed(list):gmatch "[^,]+" do
            local section = trimmed(part)
            if not known[section] then
                local sections = table.concat(names, ", ", 1, math.min(#names, 20))
                deny { code = "BADARG", reason = "unknown_gate_section", values = { name = section, known = sections },
                    message = ("the event has no section or standing area '%s'"):format(section),
                    hint = "it has: " .. sections }
            end
            table.insert(gate.sections, section)
        end
    end
end

--- Chooses an order's gate among those that serve its first ticket, or else those without sections, or else all.
---@param plan DoorPlan
---@param order Order
---@param place Place
---@return string
function M.choose_gate(plan, order, place)
    local wanted, serving, general = place.seat and place.seat.section or place.label, {}, {}
    for _, gate in ipairs(plan.doors) do
        if #gate.sections == 0 then general[#general + 1] = gate end
        for _, section in ipairs(gate.sections) do
            if section == wanted then serving[#serving + 1] = gate end
        end
    end
    local gates = serving[1] and serving or general[1] and general or plan.doors
    return gates[tonumber(M.hash(order.id):sub(1, 8), 16) % #gates + 1].name
end

return M
