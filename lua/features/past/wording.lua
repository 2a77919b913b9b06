--- Says in plain words how two states of an order, a key or another subject differ.
local diff = require "base.diff"
local money = require "usher.money"
local time = require "usher.time"
local time_zone = require "base.time_zone"

local M = {}

local VALUE_CHARACTERS_MAX, SEATS_MAX = 100, 20
local ANONYMOUS = "^forgotten%-"

--- The fields of orders that users know. The others change along with these, or with the seats or the price.
local FIELDS = { metadata = "metadata", contact = "contact", answers = "answers", ticket_answers = "ticket answers",
    ticket_data = "ticket data", check_ins = "check-ins", staff_notes = "notes", codes = "codes", items = "items",
    payment_lock = "open payments" }
local FIELD_NAMES = require("base.collections").sorted_keys(FIELDS)
--- These are shown in full, so equal values differ only in how their JSON is written.
local IS_JSON = { metadata = true, contact = true, answers = true, ticket_answers = true, ticket_data = true }
local MINOR_FIELDS = { { "tickets", "ticket codes or check-ins changed" }, { "charges", "charges changed" },
    { "removed_places", "its event was removed or restored" }, { "ledger", "its ledger has a new entry" } }

--- Formats a time so that options such as `--at` accept it.
---@param ms integer
---@param zone? string Without a known zone, the time is in UTC.
---@return string
function M.time(ms, zone)
    if type(zone) == "string" and time_zone.check(zone) then return time_zone.format(zone, ms) end
    local date = time.date(ms)
    return ("%sT%02d:%02d:%02dZ"):format(date.date, date.hour, date.minute, date.second)
end

local function shortened(text)
    local cut = utf8.len(text) and utf8.offset(text, VALUE_CHARACTERS_MAX)
    return cut and cut < #text and text:sub(1, cut - 1) .. "..." or text
end

local function is_object(value) return type(value) == "table" and type(next(value) or "") == "string" end

--- Collects the phrases about one change.
---@class Phrases
---@field encode fun(value: any): string
---@field zone? string
---@field [integer] string
local Phrases = {}
Phrases.__index = Phrases

function Phrases:add(text, ...) self[#self + 1] = text:format(...) end

--- Of two objects, it names only the members that differ.
function Phrases:compare(name, old, new)
    if is_object(old) and is_object(new) then
        for _, key in ipairs(diff.names(old, new)) do
            self:compare(name and name .. "." .. key or key, old[key], new[key])
        end
        return
    end
    local prefix = name and name .. " " or ""
    old, new = old ~= nil and self.encode(old), new ~= nil and self.encode(new)
    if old == new then return end
    if old and new then return self:add("%schanged from %s to %s", prefix, shortened(old), shortened(new)) end
    self:add(new and "%sset to %s" or "%sdeleted, was %s", prefix, shortened(new or old))
end

-- ---- Orders ----------------------------------------------------------------------------------

local function amount(order, minor) return order.currency and money.format(minor, order.currency) or tostring(minor) end

local function seat_text(seat, count)
    return ("%s:%s%s%s"):format(seat.event or "?", seat.seat or "?", count and "*" .. count or "",
        seat.type and "=" .. seat.type or "")
end

--- Adds the tickets to `counts` by their texts, or subtracts them. Returns those texts.
local function count_seats(counts, seats, sign)
    local names = {}
    for i, seat in ipairs(seats) do
        names[i] = seat_text(seat)
        counts[names[i]] = (counts[names[i]] or 0) + sign * (seat.count or 1)
    end
    return names
end

--- Lists the tickets of `order` that `other` lacks, or returns nil.
local function seats_text(order, other)
    local texts, surplus = {}, {}
    local names = count_seats(surplus, order.seats, 1)
    if other and other.seats then count_seats(surplus, other.seats, -1) end
    for i, name in ipairs(names) do
        local seat, count = order.seats[i], surplus[name]
        if count > 0 then texts[#texts + 1], surplus[name] = seat.count and seat_text(seat, count) or name, 0 end
    end
    local rest = #texts > SEATS_MAX and (" and %d more"):format(#texts - SEATS_MAX) or ""
    return texts[1] and table.concat(texts, " ", 1, math.min(#texts, SEATS_MAX)) .. rest
end

local function status_text(order, zone)
    return ("%s %s%s"):format(order.status, seats_text(order) or "without seats",
        order.expires_at and " until " .. M.time(order.expires_at, zone) or "")
end

--- Returns an order's status and seats.
---@type fun(order: table, zone?: string): string
M.status = status_text

local function add_seats(phrases, old, new)
    local lost, gained = seats_text(old, new), seats_text(new, old)
    if lost and gained and lost:gsub("=%S+", "") == gained:gsub("=%S+", "") then
        phrases:add("ticket type changed from %s to %s", lost, gained)
    elseif lost and gained then
        phrases:add("moved from %s to %s", lost, gained)
    elseif lost or gained then
        phrases:add(lost and "gave up %s" or "added %s", lost or gained)
    end
    if old.status ~= new.status then
        phrases:add("%s, was %s", status_text(new, phrases.zone), old.status)
    elseif old.expires_at ~= new.expires_at then
        phrases:add("held until %s instead of %s", M.time(new.expires_at, phrases.zone),
            M.time(old.expires_at, phrases.zone))
    end
end

--- Adds the phrases for money that is no ordinary payment or refund. Returns the amounts that they explain.
local function add_movements(phrases, old, new)
    local received, refunded = 0, 0
    for i = #new.movements - #old.movements, 1, -1 do
        local one, following = new.movements[i], new.movements[i - 1] or {}
        local is_paid_again = one.kind == "refund" and following.kind == "payment" and following.amount == one.amount
        if one.kind == "chargeback" then
            phrases:add("the bank charged back %s", amount(new, one.amount))
            refunded = refunded + one.amount
        elseif is_paid_again and following.method ~= one.method then
            phrases:add("payment of %s changed from %s to %s", amount(new, one.amount), one.method, following.method)
            received, refunded = received + one.amount, refunded + one.amount
        end
    end
    return received, refunded
end

local function add_money(phrases, old, new)
    local refunded, owed = new.refunded - old.refunded, new.refund_owed - old.refund_owed
    local received = new.paid - old.paid + refunded + owed
    if old.price ~= new.price then
        phrases:add("price changed from %s to %s", amount(old, old.price), amount(new, new.price))
    end
    local other_received, other_refunded = add_movements(phrases, old, new)
    received = received - other_received
    if received ~= 0 then
        phrases:add(received > 0 and "paid %s" or "passed %s to another order", amount(new, math.abs(received)))
    end
    if refunded ~= other_refunded then phrases:add("refunded %s", amount(new, refunded - other_refunded)) end
    if owed > 0 then phrases:add("is owed a refund of %s", amount(new, owed)) end
    if owed + refunded < 0 then phrases:add("is no longer owed %s", amount(new, -owed - refunded)) end
end

local function add_fields(phrases, old, new)
    for _, name in ipairs(FIELD_NAMES) do
        if old.hashes[name] ~= new.hashes[name] then
            local count = #phrases
            phrases:compare(FIELDS[name], old[name], new[name])
            local is_shown = IS_JSON[name] and old[name] ~= nil
            if #phrases == count and not is_shown then phrases:add("%s changed", FIELDS[name]) end
        end
    end
    for _, field in ipairs(MINOR_FIELDS) do
        if not phrases[1] and old.hashes[field[1]] ~= new.hashes[field[1]] then phrases:add(field[2]) end
    end
end

--- Each function adds the phrases for a kind of subject. Either state may be nil.
local KINDS = {}

function KINDS.order(phrases, old, new)
    if not new then return phrases:add("deleted or retired, was %s", status_text(old, phrases.zone)) end
    if not old then
        phrases:add("%s for %s", status_text(new, phrases.zone), amount(new, new.price))
        return add_money(phrases, { price = new.price, paid = 0, refunded = 0, refund_owed = 0, movements = {} }, new)
    end
    local is_erasure = new.customer:find(ANONYMOUS) and not old.customer:find(ANONYMOUS)
    if is_erasure then return phrases:add "its personal data was erased" end
    if old.customer ~= new.customer and not new.customer:find(ANONYMOUS) then
        phrases:add("given to %s", new.customer)
    end
    add_seats(phrases, old, new)
    add_money(phrases, old, new)
    add_fields(phrases, old, new)
end

-- ---- Other subjects --------------------------------------------------------------------------

function KINDS.key(phrases, old, new) phrases:compare(nil, old and old.value, new and new.value) end

function KINDS.policy(phrases, old, new) phrases:add("version %d replaced version %d", new.version, old.version) end

function KINDS.chart(phrases, old, new)
    if not new then return phrases:add "removed" end
    phrases:add("%s, with %d seats", old and "replaced" or "added", new.seats)
end

function KINDS.seat(phrases, old, new)
    local block = new or old
    phrases:add("%s%s%s", new and "blocked" or "unblocked", block.blocked > 1 and (" %d places"):format(block.blocked)
        or "", block.reason and (" (%s)"):format(block.reason) or "")
end

function KINDS.event(phrases, old, new)
    if not new then return phrases:add "removed" end
    if not old then
        phrases:add("%s, with %d seats", new.open and "open" or "closed", new.seats)
    else
        if old.open ~= new.open then phrases:add(new.open and "opened" or "closed") end
        for _, name in ipairs { "chart", "seats", "ruleset", "currency" } do
            phrases:compare(name, old[name], new[name])
        end
    end
    phrases:compare(nil, old and old.attributes or {}, new.attributes or {})
end

--- Returns what a change is about, such as "order 7H2K of ann".
---@param change PastChange
---@return string
function M.subject(change)
    if change.kind == "policy" then return "the policy" end
    local customer = (change.before or change.after or {}).customer
    return ("%s %s%s"):format(change.kind, change.id,
        change.seat and ":" .. change.seat or customer and " of " .. customer or "")
end

--- Returns what has changed, or nil if users would see no difference.
---@param change PastChange
---@param encode fun(value: any): string Writes JSON with sorted keys.
---@param zone? string The time zone of deadlines.
---@return string?
function M.change(change, encode, zone)
    local phrases = setmetatable({ encode = encode, zone = zone }, Phrases)
    KINDS[change.kind](phrases, change.before, change.after)
    return phrases[1] and table.concat(phrases, "; ")
end

return M
