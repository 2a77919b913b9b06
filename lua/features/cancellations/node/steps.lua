--- Cancels events by repeating `cancel-orders` until it has processed all held and booked orders, and undoes that by
--- repeating `restore-event`. It only sends transaction commands, so a script's dry run can use it too.
local append = require("base.collections").append
local money_summary = require "features.payments.money_summary"
local stepping = require "node.api.stepping"

local M = {}

local FAILURES_SHOWN = 20
M.RUN_AGAIN = "run the command again to continue"

--- Sends a step. Once the work has begun, it waits for a new leader.
local function send(has_begun, ...)
    if has_begun then return stepping.despite_failover(sleep, usher.call, ...) end
    return usher.call(...)
end

--- Returns a function that adds the settlement of a step to that of `total`. What an order owes counts once, however
--- many steps change it. The steps of a dry run all start from the same balance, so their differences are added up.
---@return fun(step: table)
function M.settling(total)
    local due_of = {}
    return function(step)
        if not step.settlement then return end
        local settlement = money_summary.add(total.settlement, step.settlement)
        for _, balance in ipairs(step.balances or {}) do
            local counted = due_of[balance.order]
            local due = math.max((counted or balance.before) + balance.after - balance.before, 0)
            settlement.due, due_of[balance.order] = settlement.due - (counted or 0) - balance.after + due, due
        end
        total.settlement = settlement
    end
end

--- Returns the empty totals of an event's cancellation, and a function that runs the next step and adds to them. That
--- function returns whether the step was the last, or nil and the error.
---@param on_step? fun(step: table) Receives the response of each step.
function M.cancellation(event, req, on_step)
    local total, after = { event = event, cancelled = 0, failed = json.list(), failed_count = 0 }, nil
    local settle = M.settling(total)
    return total, function()
        local step, message, code, hint = send(after, "usher:cancel-orders",
            { event, after = after, now = req.now or nil, dry_run = req.dry_run or nil })
        if not step then
            return nil, message, code, total.cancelled > 0 and not req.dry_run and M.RUN_AGAIN or hint
        end
        for _, failure in ipairs(step.failed) do
            if #total.failed < FAILURES_SHOWN then table.insert(total.failed, failure) end
        end
        total.cancelled, total.failed_count = total.cancelled + step.cancelled, total.failed_count + #step.failed
        if step.preview and total.preview then step.preview.refund = step.preview.refund + total.preview.refund end
        settle(step)
        if on_step then on_step(step) end
        total.preview, total.restorable_until, after = step.preview, step.restorable_until, step.after
        return step.done
    end
end

--- Calls `step` until it is done, reporting progress, and returns `total`.
function M.finish(ctx, req, total, step)
    while true do
        local done, message, code, hint = step()
        if done == nil then return nil, message, code, hint end
        if done then return total end
        if not req.dry_run then ctx:progress(("cancelled %d orders"):format(total.cancelled)) end
    end
end

--- Undoes the cancellation of the events that `removed-events` lists with `value` in the field `field`.
function M.uncancel(ctx, field, value)
    local total = { events = json.list(), orders = 0, failed = json.list(), unpaid = json.list() }
    for row in usher.each "usher:removed-events" do
        if row.cancelled and row[field] == value then table.insert(total.events, row.event) end
    end
    if #total.events == 0 then
        return nil, ("%s '%s' has no cancellation that can still be undone"):format(field, value), "NOTFOUND",
            "that is possible for 10 minutes; open-event puts a date on sale again, without its orders"
    end
    local is_unpaid, orders_of, money_of, balances = {}, {}, {}, {}
    -- The events take turns, because the leader can only finish those that have begun.
    local turns = table.move(total.events, 1, #total.events, 1, {})
    for turn, event in ipairs(turns) do
        local step, message, code, hint = send(turn > 1, "usher:restore-event", { event })
        -- The last step's response was lost, or the leader has taken over.
        if code == "NOTFOUND" and turn > #total.events then step = { restored = true } end
        if not step then return nil, message, code, total.orders > 0 and M.RUN_AGAIN or hint end
        local before = orders_of[event] or 0
        orders_of[event] = step.total or before + (step.orders or 0)
        total.orders = total.orders + orders_of[event] - before
        total.incomplete = total.incomplete or step.restored and not step.orders or nil
        money_of[event] = step.total_settlement
            or step.settlement and money_summary.add(money_of[event], step.settlement) or money_of[event]
        append(balances, step.balances or {})
        append(total.failed, step.failed or {})
        for _, id in ipairs(step.unpaid or {}) do
            total.unpaid[#total.unpaid + 1], is_unpaid[id] = not is_unpaid[id] and id or nil, true
        end
        if not step.restored then
            turns[#turns + 1] = event
            ctx:progress(("restored %d orders"):format(total.orders))
        end
    end
    local all = { balances = balances }
    for _, event in ipairs(total.events) do
        if money_of[event] then all.settlement = money_summary.add(all.settlement, money_of[event]) end
    end
    if not total.incomplete then M.settling(total)(all) end
    return total
end

--- The function `run` of each command, by name.
---@alias CancellationRuns table<string, fun(ctx: table, req: Request): table?, string?, string?, string?>

---@type CancellationRuns
M.runs = {
    ["cancel-event"] = function(ctx, req) return M.finish(ctx, req, M.cancellation(req.event, req)) end,
    ["uncancel-event"] = function(ctx, req) return M.uncancel(ctx, "event", req.event) end,
}

M.OPTIONS = {
    { "now", "bool", help = "refund and mail at once, which cannot be undone; it also ends a wait that has begun" },
    { "dry-run", "bool", help = "only count the orders and add up their refunds" },
}

--- Returns what runs one of these commands in a script's dry run, so that its steps reach the copy of the state.
---@param runs CancellationRuns
---@param key string The name of the commands' argument.
---@return fun(name: string, ...: string): table?, string?, string?, string?
function M.in_dry_run(runs, key)
    return function(name, ...)
        local req = {}
        for _, item in ipairs(require("base.request_words").read({ args = {} }, { name, ... }).items) do
            local option = item.option
            if (option == "--now" or option == "--dry-run") and item.is_bare and name:find "^cancel" then
                req[option:sub(3):gsub("-", "_")] = true
            elseif option or req[key] then
                return nil, ("a dry run of %s does not take `%s`"):format(name, option or item.text), "BADARG"
            else
                req[key] = item.text
            end
        end
        if not req[key] then return nil, ("%s needs the %s"):format(name, key), "BADARG" end
        return runs[name]({ progress = function() end }, req)
    end
end

return M
