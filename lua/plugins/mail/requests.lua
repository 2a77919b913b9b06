--- Handles the e-mail addresses that shop visitors enter. They are kept in records, and never in a job's data: a
--- `waiter` is notified when the waiting list offers seats, and a `search` gets its tickets again.
local addresses = require "usher.email"
local crypto = require "usher.crypto"
local outbox = require "outbox"

local M = {}

local DAY_MS = 24 * 3600 * 1000
local RESENT_ORDERS_MAX = 10 -- The maximum number of orders whose tickets are mailed again for one request to /resend.
local EVENT_ID_BYTES_MAX, LANGUAGE_TAG_BYTES_MAX = 200, 35
local WAIT_ADDRESS_KEEP_MS = 366 * DAY_MS -- How long to keep the email address of a customer on a waiting list.

local function bad_request(detail) return { status = 400, body = { code = "BADARG", detail = detail } } end

local ADDRESS_REQUIRED = "an email address such as ann@example.org is required"

local function body_of(req) return type(req.json) == "table" and req.json or {} end

-- ---- Sending tickets again ----

--- Serves POST /resend. A background job searches for the orders, so neither the response nor its timing reveals
--- whether the address has any orders.
---@param ctx PluginContext
---@param req RouteRequest
function M.resend_route(ctx, req)
    local email = body_of(req).email
    if not addresses.is_valid(email) then return bad_request(ADDRESS_REQUIRED) end
    local key = crypto.hex(crypto.random(12))
    ctx:records "search":put(key, { email = email, expires_at = now() + DAY_MS })
    ctx:enqueue("find", { key = key })
    return { status = 202, body = { accepted = true } }
end

--- The job `find`. It looks up the newest bookings with the e-mail address that a visitor entered, and mails their
--- tickets again.
---@param ctx PluginContext
---@param job RunningJob
function M.find_orders(ctx, job)
    local request = ctx:records "search":get(job.data.key)
    if not request then return end
    local rows, problem, code = usher.search { request.email, limit = 1000 }
    -- Return the error, so that the job is retried. The exception is BADARG, which means that the address is not a
    -- valid search text, so a retry would fail too.
    if not rows and code ~= "BADARG" then return nil, problem end
    local count = 0
    for _, row in ipairs(rows or {}) do
        if count < RESENT_ORDERS_MAX and row.status == "booked" and addresses.same(row.email, request.email) then
            local result, message, result_code = usher.mail_tickets { row.id, for_visitor = true }
            -- CONFLICT means that the order is no longer booked or has no address. Such an order is skipped.
            if not result and result_code ~= "CONFLICT" then return nil, message end
            -- An order whose events are all in the past gets no mail, so it does not count toward the limit.
            if result and not result.past then count = count + 1 end
        end
    end
    ctx:records "search":delete(request.id)
end

-- ---- The waiting list ----

local function waiter_id(customer, event_id)
    return crypto.hex(crypto.sha256(customer .. "/" .. event_id):sub(1, 16))
end

--- Serves POST /wait, which stores the e-mail address to notify when the guest is offered seats from an event's waiting
--- list.
---@param ctx PluginContext
---@param req RouteRequest
function M.wait_route(ctx, req)
    local body = body_of(req)
    if not addresses.is_valid(body.email) then return bad_request(ADDRESS_REQUIRED) end
    if type(body.event) ~= "string" or #body.event > EVENT_ID_BYTES_MAX or not body.event:find "^[^%s%c]+$" then
        return bad_request "the ID of an event is required"
    end
    local places, problem, code = usher.waits { body.event, customer = req.guest }
    if not places and code ~= "NOTFOUND" and code ~= "BADARG" then error(problem, 0) end
    -- This is no error, because some front ends send the address before they join the list, and must get to join.
    if not (places and places[1]) then return { body = { stored = false } } end
    -- Keep the language only if it looks like a tag such as "de" or "en-GB".
    local language = type(body.language) == "string" and #body.language <= LANGUAGE_TAG_BYTES_MAX
        and body.language:match "^%a%a[%w-]*$"
    ctx:records "waiter":put(waiter_id(req.guest, body.event), { customer = req.guest, event = body.event,
        email = body.email, language = language or nil, expires_at = now() + WAIT_ADDRESS_KEEP_MS })
end

--- Implements `mail-waiters`, which shows staff who is behind a guest's ID.
---@param tx Tx
---@param req table
---@return { customer: string, email: string }[]
function M.waiters(tx, req)
    local list = json.list {}
    for _, customer in ipairs(req.customers) do
        local waiter = tx:records "waiter":get(waiter_id(customer, req.event.id))
        list[#list + 1] = waiter and { customer = customer, email = waiter.email }
    end
    return list
end

--- The hook `take`, which runs for each new order. It acts only if the waiting list has created the order as a hold for
--- a guest. The hook moves the guest's stored e-mail address to the order, and queues a mail that offers the seats.
---@param tx Tx
---@param order Order
function M.mail_offer(tx, order)
    -- The waiting list marks its holds with the metadata field `waited_since`.
    if order.status ~= "held" or not (order.metadata or ""):find '^{"waited_since":' then return end
    local request = order.seats[1] and tx:records "waiter":get(waiter_id(order.customer, order.seats[1].event.id))
    if not request then return end
    tx:records "waiter":delete(request.id)
    outbox.enqueue(tx, tx:set_contact(order, { email = request.email, language = request.language }), "offer")
end

--- The hook `unwait`. It deletes the address of a customer who has left a waiting list.
---@param tx Tx
---@param event Event
---@param customer string
function M.unwait(tx, event, customer) tx:records "waiter":delete(waiter_id(customer, event.id)) end

--- Moves an address that version 1.0 has stored into a record.
---@param tx Tx
---@param key string
function M.migrate_key(tx, key, value)
    local customer = key:match "^wait/([^/]+)/"
    if customer then
        value.customer = customer
        tx:records "waiter":put(waiter_id(customer, value.event), value)
    elseif key:find "^find/" then
        tx:records "search":put(key, value)
    else
        return
    end
    tx:set(key, nil)
end

return M
