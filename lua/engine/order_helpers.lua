--- Helpers for the built-in transaction commands. They reject invalid requests, work with an order's seats and standing
--- tickets (its "places"), and paginate lists.
local budget = require "engine.budget"
local codecs = require "base.codecs"
local policy = require "engine.policy"
local deny = policy.deny

local M = {}

--- The maximum number of rows in a list response.
M.LIST_MAX = 1000

-- Calls `visit` for the event of each entry of `places`. An event may be visited more than once.
local function each_event_of(places, visit)
    local last
    for _, place in ipairs(places) do
        local event = place.event
        if event ~= last then visit(event) end
        last = event
    end
end

--- Returns the default duration of a hold of the tickets in `places`. It is the shortest `hold_ttl` of their events.
---@param places Place[]
---@return integer ms
function M.hold_ttl(tx, places)
    local least = places[1] and math.huge or tx:settings().hold_ttl
    each_event_of(places, function(event) least = math.min(least, tx:settings(event).hold_ttl) end)
    return least
end

--- Searches the order's events for one that has the setting `late_confirm` turned off. Returns the first such event, or
--- nil. The setting allows a hold to be confirmed after it has expired. Without tickets, the events of items count.
---@param order Order
---@return Event|nil
function M.never_late(tx, order)
    local first
    local function check(event)
        if event and not first and not tx:settings(event).late_confirm then first = event end
    end
    each_event_of(order.seats, check)
    for _, item in ipairs(not order.seats[1] and order.items or {}) do check(item.event and tx:event(item.event)) end
    return first
end

local ENDED = {
    released = "was released", cancelled = "was cancelled", expired = "has expired",
}

--- Rejects the request if the order has ended.
---@param order Order
function M.need_live(order)
    local ended = ENDED[order.status]
    if ended then
        deny { code = order.status == "expired" and "EXPIRED" or "CONFLICT",
            reason = "order_ended", values = { status = order.status },
            message = ("the order %s, so it no longer has any seats"):format(ended),
            hint = "take the seats again" }
    end
end

--- Rejects the deadline of a reservation unless it is in the next two years.
---@param until_ms integer
function M.check_deadline(tx, until_ms)
    if until_ms <= tx.now or until_ms > tx.now + 731 * 86400000 then
        deny { code = "BADARG", message = "--until must be in the future, and at most two years ahead" }
    end
end

--- The option `--override`. A command that lists this option must also pass its function to `wrap` in
--- features/access/overrides.lua, which implements the option.
M.OVERRIDE = { "override", "string", means = "text", meta = "REASON",
    help = "for a manager: skip the rules that reject the request, and record this reason" }

--- The option that engine/quotes.lua checks after the command has run.
M.AS_QUOTED = { "as-quoted", "json", means = "quote", meta = "JSON",
    help = "an object with the `settlement` of a dry run; fails with CONFLICT if the amounts would differ" }

--- Returns the standard response that describes an order, extended by the fields of `extra`.
---@param order Order
---@param extra table
---@return table
function M.with(tx, order, extra)
    local null = tx:raw("null")
    local out = {
        order = order.id, status = order.status, customer = order.customer,
        expires_at = order.expires_at or null, seats = json.list(order.seats),
        lines = json.list(order.lines), price = order.price, currency = order.currency or null,
        metadata = order.metadata and tx:raw(order.metadata) or null,
        paid = order.paid, balance = order.balance, refund_owed = order.refund_owed > 0 and order.refund_owed or nil,
        items = order.items[1] and order.items,
    }
    for key, value in pairs(extra) do out[key] = value end
    return out
end

--- Returns `text`, or JSON null if `text` is nil or empty.
---@param text string
function M.or_null(tx, text) return text ~= "" and text or tx:raw("null") end

local function reject_empty_merge()
    deny { code = "BADARG", message = "--merge is empty", hint = "name the members to change" }
end

--- Applies changes to the top-level members of an object, in place, and returns it. As in RFC 7396, null removes a
--- member.
---@param object table
---@param changes string The changes, as JSON text.
---@return table object
function M.merge(object, changes)
    local new_values = json.decode(changes)
    -- json.decode drops null members. cjson keeps them, and so has all of the keys.
    local with_nulls = not changes:find("null", 1, true) and new_values or require("base.cjson").decode(changes)
    if codecs.count(with_nulls) == 0 then reject_empty_merge() end
    for key in codecs.any_next, with_nulls do object[key] = new_values[key] end -- For a null member, this assigns nil.
    return object
end

--- Like M.merge, but takes and returns JSON text. Each value keeps its text.
---@param text string|nil The current object, as JSON text.
---@param changes string The changes, as JSON text.
---@return string
function M.merge_text(text, changes)
    if text and text:find "^%s*%[%s*[^%s%]]" then
        deny { code = "CONFLICT", message = "--merge cannot change a JSON list", hint = "replace the whole value" }
    end
    local json_members = require "engine.json_members"
    local members, new_values = json_members.split(text or "{}"), json_members.split(changes)
    if next(new_values) == nil then reject_empty_merge() end
    for name, value in pairs(new_values) do members[name] = value ~= "null" and value or nil end
    return json_members.join(members)
end

--- Returns the order's new metadata. The option `metadata` replaces all of it, and `merge` changes some members.
--- Returns nil if the request has neither option.
---@param order Order
---@param req { metadata?: string, merge?: string }
---@return string|nil
function M.metadata_of(order, req)
    if req.metadata and req.merge then
        deny { code = "BADARG", message = "--metadata and --merge cannot be used together" }
    end
    return req.merge and M.merge_text(order.metadata, M.object_text(req.merge, "merge")) or req.metadata
end

--- Returns a key that identifies a seat or standing area within an order. It consists of the event, the label and, for
--- an area, the ticket type.
local function key_of(place)
    return place.event.id .. ":" .. place.label .. (place.seat and "" or "=" .. (place.type or ""))
end

--- Copies one seat or standing area of an order into the table form that `tx` methods accept. `count` optionally
--- replaces its number of tickets.
local function spec_of(place, count)
    return { seat = place.seat, area = place.area, event = place.event, type = place.type,
        count = count or place.count, data = place.data }
end

--- Subtracts the tickets that `given` names from `left`, so that no count takes them. Returns them by their entries.
local function take_named(order, places, given, left)
    local named, positions, is_taken = {}, {}, {}
    for _, want in ipairs(given) do
        local position = want.ticket and require("engine.named_tickets").position(order, want, positions)
        if position then
            if is_taken[position] then deny { code = "BADARG", message = "a ticket is given twice" } end
            local i, rest = 1, position
            while rest > places[i].count do i, rest = i + 1, rest - places[i].count end
            named[want], left[i], is_taken[position] = spec_of(places[i], 1), left[i] - 1, true
            named[want].ticket = want.ticket
        end
    end
    return named
end

--- Returns the order's seats and standing tickets without those in `given`. It does not change the order. Rejects the
--- request if the order lacks any of `given`.
---@param order Order
---@param given Place[]
---@return table[] rest The remaining seats and standing tickets, in the form that tx:move accepts.
---@return table[] found The removed seats and standing tickets, with the ticket types that they have in the order.
function M.without(order, given)
    local places, found = order.seats, {}
    local left = {} -- left[i] is the number of tickets that remain of places[i].
    local indexes = {} -- The indexes into `places` for each seat and standing area.
    for i, place in ipairs(places) do
        local key = place.event.id .. ":" .. place.label
        left[i], indexes[key] = place.count, indexes[key] or {}
        table.insert(indexes[key], i)
    end
    local named = take_named(order, places, given, left)
    for _, want in ipairs(given) do
        local unmatched = named[want] and 0 or want.count
        found[#found + 1] = named[want]
        -- If `want` has no ticket type, it matches the standard tickets, and then those of any type.
        for pass = 1, want.type and 1 or 2 do
            for _, i in ipairs(indexes[want.event.id .. ":" .. want.label] or {}) do
                local place = places[i]
                if (pass == 2 or key_of(place) == key_of(want)) and unmatched > 0 and left[i] > 0 then
                    local n = math.min(unmatched, left[i])
                    left[i], unmatched = left[i] - n, unmatched - n
                    found[#found + 1] = spec_of(place, n)
                end
            end
        end
        if unmatched > 0 then
            deny { code = "NOTFOUND", message = "SEAT is not part of this order", seat = want.label,
                hint = "its seats are: " .. M.words(places) }
        end
    end
    local rest = {}
    for i, place in ipairs(places) do
        if left[i] > 0 then rest[#rest + 1] = spec_of(place, left[i]) end
    end
    return rest, found
end

--- Formats seats and standing areas as command arguments, such as "A1 A2 FLOOR*3". Only the first 12 are listed.
--- An entry that belongs to a different event than the first entry gets the prefix "EVENT:".
---@param places Place[]
---@return string
function M.words(places)
    local out, event = {}, places[1] and places[1].event
    for i, place in ipairs(places) do
        if i > 12 then
            out[i] = ("and %d more"):format(#places - 12)
            break
        end
        local word = place.area and ("%s*%d"):format(place.label, place.count) or place.label
        out[i] = place.event == event and word or place.event.id .. ":" .. word
    end
    return table.concat(out, " ")
end

--- Parses a party's size and ticket types. For example, a `count` of 2 and the `words` { "1=child" } mean three
--- tickets: two without a type and one child ticket.
---@param count integer The number of tickets without a ticket type.
---@param words string[]|nil The arguments of the form N=TYPE.
---@return integer count The total number of tickets.
---@return string[]|nil types The type of each ticket, with "" for none. Nil if no ticket has a type.
function M.party(count, words)
    if not words or #words == 0 then return count, nil end
    local types = {}
    for i = 1, math.min(count, M.LIST_MAX) do types[i] = "" end -- The cap keeps a huge count from filling memory.
    for _, word in ipairs(words) do
        local n, kind = word:match("^(%d+)=(.+)$")
        n = math.tointeger(tonumber(n))
        if not n or n < 1 or n > M.LIST_MAX then
            deny { code = "BADARG", message = ("'%s' is not of the form COUNT=TYPE"):format(word),
                hint = "for example, 1=child adds one child ticket" }
        end
        for _ = 1, n do types[#types + 1] = kind end
        count = count + n
    end
    return count, types
end

--- Pairs each seat with one of a party's ticket types, in the form that tx:book accepts. The type "" means no type.
--- If there are more seats than types, the types are used again from the start. A party that attends several events
--- thus gets the same types at each event, provided that `seats` is grouped by event.
---@param seats Seat[]
---@param types string[]|nil
---@return table[]
function M.with_types(seats, types)
    if not types then return seats end
    local out = {}
    for i, seat in ipairs(seats) do
        local kind = types[(i - 1) % #types + 1]
        out[i] = { seat = seat, type = kind ~= "" and kind or nil }
    end
    return out
end

-- Returns the `seats` argument of tx:book for `count` tickets in a standing area, with one entry per ticket type.
local function area_places(area, count, types)
    if not types then return { { area = area, count = count } } end
    local out, by_type = {}, {}
    for _, kind in ipairs(types) do
        if not by_type[kind] then
            by_type[kind] = { area = area, count = 0, type = kind ~= "" and kind or nil }
            out[#out + 1] = by_type[kind]
        end
        by_type[kind].count = by_type[kind].count + 1
    end
    return out
end

--- Finds the standing areas that could fit `count` people, and returns for each a list that can be passed to tx:book as
--- `seats`. This complements tx:best, which considers only numbered seats. Areas with enough free capacity come first,
--- followed by areas that may be overbooked.
---@param event Event
---@param category string|nil The category, or nil for any.
---@param count integer
---@param types? string[] The type of each ticket.
---@return table[][]
function M.areas_for(event, category, count, types)
    local choices, overbooked = {}, {}
    for _, area in ipairs(event:areas()) do
        if not category or area.category == category then
            if area.free >= count then
                choices[#choices + 1] = area_places(area, count, types)
            elseif area.overbook then
                overbooked[#overbooked + 1] = area_places(area, count, types)
            end
        end
    end
    for _, seats in ipairs(overbooked) do choices[#choices + 1] = seats end
    return choices
end

--- Returns the order's current seats and standing tickets, followed by the ones in the list `added`. Standing tickets
--- with the same area and ticket type are merged into one entry.
---@param order Order
---@param added table[]
---@return table[]
function M.with_added(order, added)
    local places, index_of = {}, {}
    for _, list in ipairs { order.seats, added } do
        for _, place in ipairs(list) do
            local key = ("%s:%s=%s"):format(place.event.id, (place.seat or place.area).label, place.type or "")
            local existing_index = place.area and index_of[key]
            if existing_index then
                places[existing_index] = { area = place.area, event = place.event, type = place.type,
                    count = places[existing_index].count + place.count }
            else
                places[#places + 1] = place
                index_of[key] = #places
            end
        end
    end
    return places
end

--- Tries to create an order with each list of seats in `choices`, and returns the first order that succeeds.
---@param choices table[][] The values to try as `seats`.
---@param ask table The other arguments of tx:book. With `ttl`, the order is a hold.
---@return Order|nil
---@return Denial|nil denial If all choices were rejected, the last rejection.
function M.take_first(tx, choices, ask)
    local ok, result -- The result is the order on success, and otherwise the error.
    for _, seats in ipairs(choices) do
        ask.seats = seats
        ok, result = pcall(ask.ttl and tx.hold or tx.book, tx, ask)
        if ok then return result end
        if type(result) ~= "table" then error(result, 0) end -- This is a bug in a rule, not a rejection.
    end
    return nil, result
end

local PAGE = 500

--- Deletes the keys that start with a prefix, and stops when half of the transaction's budget is used. Returns whether
--- all of them were deleted.
---@param prefix string
---@return boolean
function M.drop_keys(tx, prefix)
    local keys
    repeat
        if budget.is_spent(tx, "page") then return false end
        keys = tx:keys(prefix, nil, PAGE)
        for _, key in ipairs(keys) do tx:set(key, nil) end
    until #keys < PAGE
    return true
end

--- Marks `list` as a JSON list. If `more` is true, appends a row with the command that fetches the next page.
---@param list table At most LIST_MAX rows.
---@param more boolean
---@param command? string|false The command line for the next page.
---@return table
function M.list(list, more, command)
    json.list(list)
    if more then list[#list + 1] = { more = true, next = command } end
    return list
end

--- Returns the request's page size, and rejects one that is out of range.
---@return integer
function M.page_size(req)
    if req.limit and (req.limit < 1 or req.limit > M.LIST_MAX) then
        deny { code = "BADARG", message = ("--limit must be between 1 and %d"):format(M.LIST_MAX) }
    end
    return req.limit or M.LIST_MAX
end

--- Returns `text`, the value of the option called `name`. Rejects the request unless `text` is nil or starts like a
--- JSON object.
---@param text string|nil
---@param name string
---@return any text
function M.object_text(text, name)
    if text ~= nil and not text:find("^%s*{") then
        deny { code = "BADARG", message = ("--%s must be a JSON object, such as {\"a\":1}"):format(name) }
    end
    return text
end

return M
