--- The barcodes that another system has printed on imported tickets. A barcode stands for the code that its ticket got
--- in the import. So it follows the ticket through splits and moves, and whatever voids that code voids it too.
---
---   \1old-code:HASH\1EVENT      the barcode's tickets at the event, each as { hash, sealed }
---   \1old-ticket:EVENT\1TICKET  the barcode's HASH; TICKET is the hash of the ticket's own code
---   \1old-form:EVENT            what is printed around the event's barcodes (features/tickets/scan_forms.lua)
---
--- A barcode that was cancelled or has left its event has no tickets, and "void" and its HASH in place of TICKET.
local budget = require "engine.budget"
local deny = require("engine.policy").deny
local doors = require "features.tickets.doors"
local scan_forms = require "features.tickets.scan_forms"
local sealed_codes = require "features.tickets.sealed_codes"
local stored = require "features.tickets.stored"

local M = {}

local CODE, TICKET, PURPOSE = stored.old_code.prefix, stored.old_ticket.prefix, "usher:old-code:"
local FORM = stored.old_form.prefix
local PAGE = 200

--- Spreadsheets drop the zeros at the start of a number, and may group its digits with spaces.
--- src/shop/page/staff/door/device.js does the same as this function.
local function hash_of(barcode)
    local first = barcode:find "%S"
    local text = first and barcode:match("^.*%S", first):upper() or ""
    return doors.hash("old:" .. (text:find "[^%d ]" and text or text:gsub(" ", ""):gsub("^0+", "")))
end

local function code_key(hash, event) return CODE .. hash .. "\1" .. event end
local function ticket_key(event, ticket_hash) return TICKET .. event .. "\1" .. ticket_hash end

local function ticket_of(tx, one) return tx:ticket(sealed_codes.open(tx, PURPOSE .. one.hash, one.sealed)) end

--- An event that was removed leaves its barcodes behind, because it may be restored.
local function is_in_use(tx, key)
    for _, one in ipairs(tx:get(key) or {}) do
        if (ticket_of(tx, one) or {}).status == "booked" then return true end
    end
    return false
end

--- Gives the tickets of a new booking their barcodes. Tickets of one order may share a barcode.
---@param tx Tx
---@param order Order
---@param barcodes table<integer, string> By the ticket's position.
function M.add(tx, order, barcodes)
    local is_own = {}
    for position, ticket in ipairs(next(barcodes) and order.tickets or {}) do
        if barcodes[position] then
            local hash, code = hash_of(barcodes[position]), ticket.code:gsub("-", "")
            local key, ticket_hash = code_key(hash, ticket.event), doors.hash(code)
            local tickets = is_own[key] and tx:get(key) or {}
            if not is_own[key] and is_in_use(tx, key) then
                deny { code = "TAKEN", message = ("another ticket for event %s has this barcode"):format(ticket.event) }
            end
            if not is_own[key] and tx:get(key) then tx:set(ticket_key(ticket.event, "void" .. hash), nil) end
            is_own[key] = true
            table.insert(tickets, { hash = ticket_hash, sealed = sealed_codes.seal(tx, PURPOSE .. ticket_hash, code) })
            tx:set(key, tickets)
            tx:set(ticket_key(ticket.event, ticket_hash), hash)
        end
    end
end

--- Returns the hash of a ticket's barcode, or nil.
---@param tx Tx
---@param event string
---@param ticket_hash string
---@return string?
function M.of_ticket(tx, event, ticket_hash) return tx:get(ticket_key(event, ticket_hash)) end

local function admits(tx, event, hash)
    for _, one in ipairs(tx:get(code_key(hash, event)) or {}) do
        local order, position = ticket_of(tx, one)
        if order and order.status == "booked" and order.tickets[position].event == event then return true end
    end
    return false
end

--- Calls `visit` for up to `limit` of an event's barcodes, until it returns true.
---@param tx Tx
---@param event string
---@param after? string The cursor of the last barcode that was visited.
---@param limit integer
---@param visit fun(void_hash: string|false, cursor: string): boolean? Gets the hash of a barcode that admits nobody.
function M.each(tx, event, after, limit, visit)
    local prefix = ticket_key(event, "")
    for _, key in ipairs(tx:keys(prefix, prefix .. (after or ""), limit)) do
        local hash = tx:get(key)
        if visit(not admits(tx, event, hash) and hash, key:sub(#prefix + 1)) then return end
    end
end

local function forget(tx, event, key)
    local hash = tx:get(key)
    if not hash then return end
    tx:set(code_key(hash, event), nil)
    tx:set(key, nil)
end

local function void(tx, event, hash)
    tx:set(code_key(hash, event), {})
    tx:set(ticket_key(event, "void" .. hash), hash)
end

--- Lets the door refuse a barcode as void, unless the event already knows it.
---@param tx Tx
---@param event string
---@param barcode string
function M.add_void(tx, event, barcode)
    local hash = hash_of(barcode)
    if not tx:get(code_key(hash, event)) then void(tx, event, hash) end
end

--- Returns the form of an event's scans, or nil if they are the bare barcodes.
---@param tx Tx
---@param event string
---@return string?
function M.form(tx, event) return tx:get(FORM .. event) end

---@param tx Tx
---@param event string
---@param form string
function M.set_form(tx, event, form)
    if not scan_forms.is_valid(form) then deny { code = "BADARG", message = "this is not the form of a scan" } end
    tx:set(FORM .. event, form ~= "{barcode}" and form or nil)
end

--- Voids the barcodes of the tickets that have left their event, so that they stay void if a ticket returns.
---@param tx Tx
---@param order Order
---@param left Place[] What the order has given up.
function M.follow_move(tx, order, left)
    local seen = {}
    for _, place in ipairs(order.status == "booked" and left or {}) do
        local event = place.event.id
        for _, ticket in ipairs(not seen[event] and tx:key_at(ticket_key(event, ""), 1) and order.tickets or {}) do
            local ticket_hash = ticket.event ~= event and doors.hash((ticket.code:gsub("-", "")))
            local hash = ticket_hash and M.of_ticket(tx, event, ticket_hash)
            if hash then
                local others = {}
                for _, one in ipairs(tx:get(code_key(hash, event)) or {}) do
                    if one.hash ~= ticket_hash then others[#others + 1] = one end
                end
                tx:set(ticket_key(event, ticket_hash), nil)
                if others[1] then tx:set(code_key(hash, event), others) else void(tx, event, hash) end
            end
        end
        seen[event] = true
    end
end

--- Deletes the barcodes of an order whose tickets are as they were imported.
---@param tx Tx
---@param order Order
---@param voids? boolean Whether the door should still know them, and refuse them as void.
function M.remove(tx, order, voids)
    for _, ticket in ipairs(order.tickets) do
        local key = ticket_key(ticket.event, doors.hash((ticket.code:gsub("-", ""))))
        local hash = tx:get(key)
        forget(tx, ticket.event, key)
        if hash and voids then void(tx, ticket.event, hash) end
    end
end

--- Deletes an event's barcodes. Returns false if some remain for another transaction.
---@param tx Tx
---@param event Event
---@param only_void? boolean
---@return boolean
function M.clear(tx, event, only_void)
    repeat
        if budget.is_spent(tx, "page") then return false end
        local keys = tx:keys(ticket_key(event.id, only_void == true and "void" or ""), nil, PAGE)
        for _, key in ipairs(keys) do forget(tx, event.id, key) end
    until #keys < PAGE
    if only_void ~= true and M.form(tx, event.id) then tx:set(FORM .. event.id, nil) end
    return true
end

--- Returns the key of the first event at which a barcode has tickets, or else of one at which it is void.
local function any_key(tx, prefix)
    local keys = tx:keys(prefix, nil, PAGE)
    for _, key in ipairs(keys) do
        if tx:get(key)[1] then return key end
    end
    return keys[1]
end

--- Returns the key of a barcode at an event, or else at any other, and the prefix of all of its keys.
local function key_of(tx, barcode, event)
    local hash = hash_of(barcode)
    local prefix = code_key(hash, "")
    return event and tx:get(prefix .. event.id) and prefix .. event.id or any_key(tx, prefix), prefix
end

--- Like `key_of`, for a scan that has a barcode inside it. Only an event's own form applies at its door.
local function key_inside(tx, scan, event)
    local is_tried = {}
    for _, form_key in ipairs(event and { FORM .. event.id } or tx:keys(FORM, nil, PAGE)) do
        local form = tx:get(form_key)
        local barcode = form and not is_tried[form] and scan_forms.barcode(form, scan)
        if barcode then
            local key, prefix = key_of(tx, barcode, event)
            if key then return key, prefix end
        end
        is_tried[form or ""] = true
    end
end

--- Finds the tickets that a barcode still admits. The list is empty if the barcode is void, and nil if it is unknown.
--- If `event` does not have the barcode, the tickets are those of another event.
---@param tx Tx
---@param barcode string The barcode, or a scan that has it.
---@param event? Event
---@return { order: Order, position: integer, at: integer? }[]? tickets The caller may set `at`.
function M.find(tx, barcode, event)
    local key, prefix = key_of(tx, barcode, event)
    if not key then key, prefix = key_inside(tx, barcode, event) end
    if not key then return nil end
    local found = {}
    for _, one in ipairs(tx:get(key)) do
        local order, position = ticket_of(tx, one)
        local ticket = order and order.tickets[position]
        -- An order that has ended has no tickets, and the door reports its status.
        if order and (not ticket or ticket.event == key:sub(#prefix + 1)) then
            found[#found + 1] = { order = order, position = position }
        end
    end
    return found
end

return M
