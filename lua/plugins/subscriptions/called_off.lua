-- Refunds a pass that has no date left because one was called off or removed. It waits until that is final, because
-- an undo could not bring the pass back. The key final/EVENT has that time, or UNDONE.
local budget = require "usher.budget"
local cards = require "cards"
local catalogue = require "series"

local M = {}

local STEP_RECORDS, LISTED_MAX = 100, 10
local UNDONE = 0

---@class (partial) usher.Functions
---@field refund_passes function

---@class PassRefunds The data of the job.
---@field series string
---@field event string
---@field since integer A date that starts from this time on is a chance to use the pass.
---@field after? string The cursor.

local function takes_place(event) return event ~= nil and event.attributes.cancelled ~= true end

--- The hook `call_off`.
---@param tx Tx
---@param event Event
---@param final_at integer
function M.hook(tx, event, final_at)
    for _, id in ipairs(tx:get("series/" .. event.id) or {}) do
        if catalogue.need(tx, id).tickets then
            tx:set("final/" .. event.id, final_at)
            local since = math.min(tx.now, event.starts_at or tx.now)
            tx:enqueue("called-off", { series = id, event = event.id, since = since }, { at = final_at })
        end
    end
end

--- The hook `restore_event`.
---@param tx Tx
---@param event Event
function M.undo(tx, event)
    if takes_place(event) and tx:get("final/" .. event.id) then tx:set("final/" .. event.id, UNDONE) end
end

--- Returns until when one of the dates can still be restored.
local function final_at(tx, dates)
    local latest = 0
    for _, id in ipairs(dates) do
        if not takes_place(tx:event(id)) then latest = math.max(latest, tx:get("final/" .. id) or 0) end
    end
    return latest
end

---@param work PassRefunds
local function has_lost_last_date(tx, pass, work)
    local is_affected = false
    for _, id in ipairs(pass.events) do
        local event = tx:event(id)
        if event and takes_place(event) and (event.starts_at or math.huge) >= work.since then return false end
        is_affected = is_affected or id == work.event
    end
    return is_affected
end

--- Returns how many tickets a pass has paid for, apart from those for dates that do not take place. A ticket that was
--- on resale when its date was removed stays counted until its offer ends.
---@param subscription Subscription
local function tickets_had(tx, subscription)
    local used = cards.used(tx, subscription)
    for _, id in ipairs(used > 0 and assert(subscription.pass).events or {}) do
        if not takes_place(tx:event(id)) then used = used - cards.used(tx, subscription, id) end
    end
    return used
end

--- Cancels a pass, and returns true if it did. The venue keeps the share of the tickets that it has paid for.
---@param subscription Subscription
local function refund(tx, order, subscription)
    local id, used = cards.item_id(subscription.series), tickets_had(tx, subscription)
    local uses = assert(subscription.pass).uses or 0
    -- A cancellation would also forgive what is still to be paid for the used tickets.
    if used >= uses or used > 0 and order.balance > 0 then return end
    for _, item in ipairs(order.items) do
        if item.item == id then
            if subscription.card then tx:revoke_code(subscription.card) end
            subscription.card = nil
            tx:records "subscription":put(subscription.id, subscription)
            tx:cancel(order, nil, { items = { { item = id } }, keep = item.total * used // uses, venue = true,
                owed = true, force = true })
            return true
        end
    end
end

--- A pass that fails here stays for the check of `doctor`.
local function step(tx, req)
    if tx.user.name ~= "plugin:" .. tx.plugin.name then
        deny { code = "NOPERM", message = "only the plugin's job can run this command" }
    end
    local work = json.decode(req.work) --[[@as PassRefunds]]
    if tx:get("final/" .. work.event) == UNDONE then return {} end
    local at = final_at(tx, (catalogue.get(tx, work.series) or { dates = {} }).dates)
    if at > tx.now then return { job = (tx:enqueue("called-off", work, { at = at })) } end
    -- The index of a series lacks the subscribers who were erased.
    local page, after = tx:records "subscription":find({}, { after = work.after, limit = STEP_RECORDS })
    for _, one in ipairs(page) do
        local order = one.series == work.series and tx:order(one.id)
        local is_due = order and (order.status == "booked" or order.status == "held")
            and has_lost_last_date(tx, one.pass, work)
        if is_due and select(2, tx:attempt(refund, tx, order, one)) == true and budget.is_spent(tx, "step") then
            return { job = (tx:enqueue("called-off", work)) }
        end
    end
    work.after = after
    if work.after then return { job = (tx:enqueue("called-off", work)) } end
    if (tx:get("final/" .. work.event) or 0) <= tx.now then tx:set("final/" .. work.event, nil) end
    return {}
end

---@param job RunningJob
function M.run_job(_, job) assert(usher.refund_passes { json.encode(job.data) }) end

M.commands = {
    command {
        name = "refund-passes", group = "orders", access = "operator", audience = "usher", run = step,
        summary = "Refund the next passes that have lost their dates; the plugin's job runs this",
        args = { { "work", "json", means = "internal", help = "the job's data" } },
    },
}

--- Returns whether a series has no date left because its last one was called off or all were removed.
local function is_called_off(tx, series)
    local last
    for _, id in ipairs(series.dates) do
        local event = tx:event(id)
        if event and (not last or (event.starts_at or 0) > (last.starts_at or 0)) then last = event end
    end
    return (not last or last.attributes.cancelled == true) and not catalogue.upcoming(tx, series)
end

--- The check `passes` of `doctor`, which finds the passes that are paid for and have lost their dates.
---@param tx Tx
function M.check(tx)
    local orders = {}
    for series in tx:records "series":each() do
        if series.tickets and is_called_off(tx, series) then
            for one in tx:records "subscription":each { series = series.id } do
                if #orders == LISTED_MAX then break end
                local is_valid = one.card and tickets_had(tx, one) < one.pass.uses
                    and tx:purchase(one.id, cards.item_id(series.id)).status == "active"
                if is_valid then table.insert(orders, one.id) end
            end
        end
    end
    if not orders[1] then return "ok", "no pass has lost its dates" end
    return "warn", "the remaining dates of the passes in these orders were called off: " .. table.concat(orders, ", "),
        "refund an unused pass with `cancel ORDER`; this warning ends with `remove-series`"
end

return M
