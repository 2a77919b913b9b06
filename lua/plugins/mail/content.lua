--- Collects the data that a mail shows. The data is read in a single transaction, just before the mail is sent.
local crypto = require "usher.crypto"
local email = require "usher.email"
local tickets = require "usher.tickets"

local M = {}

-- The job that sends a cancellation mail stores the cancelled seats in its data, which has a maximum size. These
-- constants therefore limit the number of listed seats, the number of their events, and the length of event attributes.
local GONE_SEATS_MAX, GONE_EVENTS_MAX, TEXT_CHARACTERS_MAX = 40, 10, 150

--- A seat as a mail shows it. A numbered seat is a table with its section, row and number. A standing area or an
--- unknown seat is a string.
---@alias MailSeat string|{ section?: string, row: string, number: string, table?: string }

---@class MailEvent
---@field id string
---@field title? string
---@field place? string The event's location.
---@field starts_at? integer
---@field utc_offset_ms? integer
---@field zone? string
---@field minutes? integer The event's length.
---@field seats? MailSeat[] The cancelled or offered seats.
---@field tickets? { code: string, seat: MailSeat, type?: string }[]

---@class MailFacts
---@field later_ms? integer The mail is not due yet.
---@field contact? Contact Absent if no mail should be sent.
---@field job MailJob
---@field events MailEvent[] The events for which the order has seats.
---@field key? string The guest key for the link to the order.
---@field price integer
---@field balance integer
---@field currency? string
---@field expires_at? integer
---@field revision integer Grows with each change to the order or to the start of one of its events.

--- Returns the order's e-mail address, or nil.
---@param order Order
---@return string?
function M.address(order)
    local contact = order.contact
    return contact and contact.email ~= "" and contact.email or nil
end

--- Returns a hash of the order's ID and customer. A mail job stores the hash, to detect later that the order was
--- transferred or its customer was erased.
---@param order Order
---@return string
function M.owner(order) return crypto.hex(crypto.sha256(order.id .. " " .. order.customer):sub(1, 10)) end

--- Returns the key under which the StartChange of an event is stored.
---@param event_id string
---@return string
function M.start_change_key(event_id) return "start/" .. event_id end

--- Returns the log index at which an event's start was last changed, or 0 if it has not been changed.
---@param tx Tx
---@param event_id string
---@return integer
function M.start_index(tx, event_id) return (tx:get(M.start_change_key(event_id)) or {}).index or 0 end

--- Returns an event attribute as text of at most TEXT_CHARACTERS_MAX characters, or nil if it is not a string or
--- number.
local function attribute_text(value)
    if type(value) ~= "string" and type(value) ~= "number" then return nil end
    value = tostring(value)
    -- `cut` is the byte position after the last allowed character, or nil if the text ends before that character.
    local cut = utf8.offset(value, TEXT_CHARACTERS_MAX + 1)
    return cut and value:sub(1, cut - 1) or value
end

--- Returns the details of an event that a mail shows: its title, location, start time, time zone and duration.
---@param event Event
---@return MailEvent
local function describe_event(event)
    local attributes = event.attributes
    -- The attribute `duration` is in minutes. It is ignored unless it is a positive whole number.
    local minutes = math.tointeger(tonumber(attributes.duration) or 0)
    return { id = event.id, title = attribute_text(attributes.title), place = attribute_text(attributes.place),
        starts_at = event.starts_at, utc_offset_ms = event.utc_offset_ms, zone = event.time_zone,
        minutes = minutes and minutes > 0 and minutes or nil }
end

--- Returns a table with a seat's section, row and number, or a text such as "2 × FLOOR" for standing tickets.
---@param place Place
local function describe_place(place)
    if place.seat then return tickets.describe(place.seat) end
    if place.area then return ("%d × %s"):format(place.count, place.label) end
    return place.label -- The seat no longer exists, so only its label is known.
end

--- Groups seats and standing areas by event, and lists their names for each event. Only the first GONE_EVENTS_MAX
--- events and GONE_SEATS_MAX names are listed. An event's list ends in "…" if some of its names are left out.
---@param places Place[]
---@return MailEvent[]
function M.describe_places(places)
    local events, by_id = json.list {}, {}
    for i, place in ipairs(places) do
        local id = place.event and place.event.id
        if id and not by_id[id] and #events < GONE_EVENTS_MAX then
            by_id[id] = describe_event(place.event)
            by_id[id].seats = {}
            events[#events + 1] = by_id[id]
        end
        local seats = by_id[id] and by_id[id].seats
        if seats and seats[#seats] ~= "…" then
            seats[#seats + 1] = i > GONE_SEATS_MAX and "…" or describe_place(place)
        end
    end
    return events
end

--- Returns a list of the order's events, each with its `tickets`. Events that have been removed are left out. If
--- `only_event_id` is given, all other events are left out too.
local function describe_tickets(tx, order, only_event_id)
    local events, by_id = json.list {}, {}
    for _, ticket in ipairs(order.tickets) do
        local id = ticket.event
        local is_wanted = not only_event_id or id == only_event_id
        if is_wanted and not by_id[id] and tx:event(id) then
            by_id[id] = describe_event(tx:event(id))
            by_id[id].tickets = {}
            events[#events + 1] = by_id[id]
        end
        if by_id[id] then
            local seat = not ticket.standing and tx:event(id):seat(ticket.seat)
            table.insert(by_id[id].tickets, { code = ticket.code, type = ticket.type,
                seat = seat and tickets.describe(seat) or ticket.seat })
        end
    end
    return events
end

--- Returns the secret key for a mail's link to the order, or nil if the customer is not a shop visitor (a guest). The
--- key gives access to all of that guest's orders. The result is therefore also nil if one of the guest's orders has a
--- different e-mail address.
local function link_key(tx, order)
    local address = M.address(order)
    local key = tx:guest_key(order.customer)
    local guest_orders = key and tx:orders { customer = order.customer } or {}
    for _, other in ipairs(guest_orders) do
        local other_address = M.address(other)
        if other_address and not email.same(other_address, address) then return nil end
    end
    return key
end

--- Returns whether the job's mail should be sent now, given the order's current state. If the mail is a reminder that
--- is not due yet, it returns two values: false, and the milliseconds to wait.
local function applies(tx, job, order)
    if not order or M.owner(order) ~= job.owner or not M.address(order) then return false end
    if job.kind == "refund" or job.gone then return true end -- `job.gone` is set for a mail about a cancellation.
    if job.kind == "offer" then return order.status == "held" and order.expires_at > tx.now end
    if order.status ~= "booked" then return false end
    if job.kind ~= "reminder" then return true end
    -- Drop the reminder if the event's start time has changed since the reminder was queued.
    if job.start_index ~= M.start_index(tx, job.event) then return false end
    local event, settings = tx:event(job.event), tx.plugin.settings
    if not (settings.remind and event and event.starts_at and event.starts_at > tx.now) then return false end
    local wait_ms = event.starts_at - settings.remind_before - tx.now
    return wait_ms <= 0, wait_ms > 0 and wait_ms or nil
end

--- Implements the command `mail-content`, which returns the data for one mail. If the mail should not be sent now, the
--- response is just { job, later_ms }. `later_ms` is set only if the mail is due later. Only the plugin itself may call
--- the command, because the full response has ticket codes and a secret key for accessing the order.
---@param tx Tx
---@return MailFacts
function M.read(tx, req)
    if tx.user.name ~= "plugin:" .. tx.plugin.name then
        deny { code = "NOPERM", message = "only the mail plugin can run this command" }
    end
    local job = json.decode(req.job)
    local order = tx:order(job.order)
    local is_due, later_ms = applies(tx, job, order)
    if not (is_due and order) then return { job = job, later_ms = later_ms } end
    local events
    if job.kind == "offer" then
        events = M.describe_places(order.seats)
    elseif job.kind == "refund" then
        events = json.list {}
    else
        events = describe_tickets(tx, order, job.event)
    end
    -- Send no mail about a particular event if the order no longer has tickets for that event.
    if job.event and #events == 0 then return { job = job } end
    -- `revision` is the version number of the mail's calendar entries. It increases when the order changes or an event
    -- is rescheduled.
    local revision = order.index
    for _, event in ipairs(events) do revision = math.max(revision, M.start_index(tx, event.id)) end
    return { job = job, contact = order.contact, events = events, key = link_key(tx, order), price = order.price,
        balance = order.balance, currency = order.currency, expires_at = order.expires_at, revision = revision }
end

return M
