--- Retries the hooks of plugins that have failed where they could not reject the change, as in `cancel-event` or when a
--- hold expires. A job PLUGIN/usher.hook has failed calls for one order, oldest first. It runs the command
--- `plugin-retry-hook`, which deletes the job in the transaction that repeats the calls, so each succeeds only once.
local plugin_tx = require "features.plugins.tx"

local M = {}

M.JOB = "usher.hook"

local ATTEMPTS, RETRIED_MAX = 1000000, 20000

--- For each hook, the names of the plugins that have it, in the order in which they run.
---@type table<string, string[]>
M.owners = {}

--- A call of a hook, without its `tx` and its order.
---@class FailedCall
---@field hook string
---@field at integer
---@field first? integer The first of the ledger entries that the call is about.
---@field last? integer
---@field held_until? integer For `bill`. The job of any other call is itself held.
---@field gone? any[][] The event, label, count, price and type of each place that a live order has lost.
---@field ended? boolean The order has lost all of its places.

local function queue_of(name) return name .. "/" .. M.JOB end

---@return FailedCall
local function describe(tx, hook, order, detail)
    local call = { hook = hook, at = tx.now }
    if hook == "bill" then
        call.first, call.last = detail[1].entry, detail[#detail].entry
    elseif hook == "refund" then
        call.first = detail.entry
    elseif order.status ~= "held" and order.status ~= "booked" then
        call.ended = true
    elseif detail then
        call.gone = json.list {}
        for i, place in ipairs(detail) do
            call.gone[i] = { place.event.id, place.label, place.count, place.price, place.type }
        end
    end
    return call
end

--- Returns a function that takes the arguments of a plugin's hook, and queues the call. src/policy/rules/order_hooks.c
--- calls it in place of a hook that has just failed.
---@param hook string
---@param turn integer The plugin's position among those that have the hook.
---@param held_until integer Until when the jobs of the failed call would have been held, or 0.
---@return function
function M.stand_in(hook, turn, held_until)
    local name = (M.owners[hook] or {})[turn]
    return function(tx, order, detail, billed_id)
        if not name then return end
        local queue, id = queue_of(name), hook == "bill" and billed_id or order.id
        local data = { order = id, calls = { describe(tx, hook, order, detail) } }
        local options = { key = id, attempts = ATTEMPTS }
        data.calls[1].held_until = hook == "bill" and held_until > 0 and held_until or nil
        local earlier, is_new = tx:job_add(queue, data, options)
        if is_new then return end
        local calls = tx:job(queue, earlier, true).data.calls
        calls[#calls + 1], data.calls = data.calls[1], calls
        tx:job_change(queue, "drop", earlier)
        tx:job_add(queue, data, options)
    end
end

local function lost(what) deny { code = "NOTFOUND", message = what .. " no longer exists" } end

local function bill_lines(tx, id, call)
    local lines = json.list {}
    for _, line in ipairs(tx:bill(id, { after = call.first - 1 })) do
        if line.entry and line.entry <= call.last and not line.opening then lines[#lines + 1] = line end
    end
    return lines[1] and lines or lost("the bill of order " .. id)
end

local function ledger_entry(tx, order, serial)
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.entry == serial then return entry end
    end
    lost("the refund of order " .. order.id)
end

---@return Place[]
local function places_of(tx, rows, native)
    local places = {}
    for i, row in ipairs(rows) do
        local event = (tx:event(row[1]) or lost("event " .. row[1])) --[[@as Event]]
        local where = event:seat(row[2]) or event:area(row[2]) or lost("the place " .. row[2])
        places[i] = native.place(where, row[3], row[4], row[5])
    end
    return places
end

--- Calls `hook` as `call` describes, but with the order as it is now.
local function repeat_call(tx, hook, id, call, native)
    local order = tx:order(id)
    if call.hook == "bill" then
        local lines = bill_lines(tx, id, call)
        native.set_billing(true)
        if (call.held_until or 0) > tx.now then return tx:hold_jobs(call.held_until, hook, tx, order, lines, id) end
        return hook(tx, order, lines, id)
    end
    if not order then -- Nothing is left to do about a hold that has been deleted.
        return call.hook == "expire" or call.hook == "release" or lost("order " .. id)
    end
    if call.hook == "refund" then return hook(tx, order, ledger_entry(tx, order, call.first)) end
    if call.hook == "booked" then return hook(tx, order) end
    local has_remained = not call.ended and (call.hook == "cancel" or call.hook == "release")
    local gone = call.ended and table.move(order.seats, 1, #order.seats, 1, {}) or places_of(tx, call.gone, native)
    return hook(tx, order, gone, has_remained and order or nil)
end

--- Repeats the calls of a job and deletes the job, or raises the error of a hook that fails again. A hook that answers
--- with `deny` has not failed, but has tried to reject a change that it cannot stop.
---@param tx Tx
---@param name string A running plugin.
---@param job_id string
---@param native table The C functions of features.plugins.runner.
---@return boolean found Whether the job still existed.
function M.retry(tx, name, job_id, native)
    local job = tx:job(queue_of(name), job_id, true)
    if not job then return false end
    tx:job_change(queue_of(name), "drop", job_id)
    for _, call in ipairs(job.data.calls) do
        local hook = plugin_tx.active[name].hooks[call.hook] -- A new revision may lack it.
        if hook then
            plugin_tx.past = { plugin = name, now = call.at }
            local done, problem = tx:attempt(repeat_call, tx, hook, job.data.order, call, native)
            plugin_tx.past = nil
            native.set_billing(false)
            local is_veto = type(problem) == "table" and (problem.code or "DENIED") == "DENIED"
            if not done and not is_veto then error(problem, 0) end
        end
    end
    return true
end

local function find_queue(tx, name)
    for _, queue in ipairs(tx:job_queues()) do
        if queue.queue == queue_of(name) then return queue end
    end
end

--- Ends the backoff of a plugin's failed calls, after a change that may let them succeed.
---@param tx Tx
---@param name string
function M.retry_soon(tx, name)
    local failing = (find_queue(tx, name) or {}).failing or 0
    if failing > 0 then tx:job_change(queue_of(name), "retry", "failing", math.min(failing, RETRIED_MAX)) end
end

--- Returns the row of `doctor` for a plugin that has failed calls, or nil.
---@param tx Tx
---@param name string
---@return table?
function M.check(tx, name)
    local queue = find_queue(tx, name)
    local count = queue and queue.waiting + queue.failing + queue.dead or 0
    return count > 0 and { status = "warn",
        text = ("the plugin's hooks have failed, and are retried until they succeed; jobs left: %d%s")
            :format(count, queue.error and "; last error: " .. queue.error or ""),
        advice = ("correct the plugin or raise its quota; `jobs drop %s` gives up"):format(queue.queue) } or nil
end

return M
