-- A `membership` is stored under the ID of the order that has bought it. It belongs to that order's customer, and to
-- the account with the order's address. A person's memberships run one after the other.
local addresses = require "usher.email"
local letters = require "letters"
local time = require "usher.time"

local M = {}

--- Returns the discount, and the period in milliseconds. A manager's values take precedence over the settings. With a
--- `zone`, a period is the calendar year in that time zone.
---@param tx Tx
---@return { percent: integer, period: integer, zone?: string }
function M.terms(tx)
    local settings = tx.plugin.settings
    return { percent = tx:get "percent" or settings.percent, period = tx:get "period" or settings.period,
        zone = tx:get "zone" }
end

--- Returns when a membership ends that follows one that ends at `after`. A year ends in its last millisecond.
local function end_after(membership, after)
    local zone = membership.zone
    if not zone then return math.max(after, membership.bought_at) + membership.count * membership.period end
    local year = time.date(math.max(after + 1, membership.bought_at), zone).year
    return time.ms({ year = year + membership.count, month = 1, day = 1 }, zone) - 1
end

--- Returns when a person's memberships end, and the last of them.
---@param store Tx|PluginContext
---@param person { customer?: string, email?: string }
---@return integer ends_at It is 0 if there are none.
---@return table? last
function M.end_of(store, person)
    local all, seen, ends_at = {}, {}, 0
    for _, field in ipairs { "customer", "email" } do
        for _, one in ipairs(person[field] and store:records "membership":find { [field] = person[field] } or {}) do
            all[#all + 1], seen[one.id] = not seen[one.id] and one or nil, true
        end
    end
    table.sort(all, function(a, b) return a.bought_at < b.bought_at or a.bought_at == b.bought_at and a.id < b.id end)
    for _, one in ipairs(all) do ends_at = end_after(one, ends_at) end
    return ends_at, all[#all]
end

--- Returns when the customer's membership ends, or nil if the customer is not a member now.
---@param tx Tx
---@param customer string
---@return integer|nil
function M.member_until(tx, customer)
    local ends_at = M.end_of(tx, tx:records "account":get(customer) or { customer = customer })
    return ends_at > tx.now and ends_at or nil
end

--- Returns how many memberships a held or booked order has.
---@param tx Tx
---@param order Order
---@return integer
function M.count_in(tx, order)
    local count = 0
    for _, item in ipairs((order.status == "held" or order.status == "booked") and order.items or {}) do
        if item.item == tx.plugin.settings.item then count = count + item.count end
    end
    return count
end

local function schedule_reminder(tx, person)
    local ends_at, last = M.end_of(tx, person)
    if not (last and last.email and ends_at > tx.now) then return end
    local before = math.min(tx.plugin.settings.remind_before, (ends_at - last.bought_at) // 2)
    tx:enqueue("remind", { order = last.id, ends_at = ends_at },
        { at = math.max(tx.now, ends_at - before), key = last.id .. "/" .. ends_at })
end

--- A hook that makes the stored membership agree with its order. A membership begins when the order is paid.
---@param tx Tx
---@param order Order|nil
function M.follow(tx, order)
    if not order then return end
    local stored = tx:records "membership"
    local old, count = stored:get(order.id), order.status == "booked" and M.count_in(tx, order) or 0
    if old and order.balance > 0 then count = math.min(count, old.count) end
    if old and old.count == count and old.customer == order.customer then return end
    if not old and (count == 0 or order.balance > 0) then return end
    local person = tx:records "account":get(order.customer) or order.contact or {}
    local terms = old or M.terms(tx)
    local new = count > 0 and { order = order.id, customer = order.customer, count = count,
        email = person.email and addresses.normal(person.email), language = person.language,
        bought_at = old and old.bought_at or tx.now, period = terms.period, zone = terms.zone }
    if new then stored:put(order.id, new) else stored:delete(order.id) end
    schedule_reminder(tx, new or old)
end

--- Asks a member to renew, unless the membership has been renewed or cancelled since the job was added.
---@param ctx PluginContext
---@param job RunningJob
function M.remind(ctx, job)
    local membership = ctx:records "membership":get(job.data.order)
    if not (membership and membership.email) or M.end_of(ctx, membership) ~= job.data.ends_at then return end
    local date = time.date(job.data.ends_at, membership.zone)
    return letters.send(ctx, job, "reminder", membership,
        { date = ("%d-%02d-%02d"):format(date.year, date.month, date.day) })
end

return M
