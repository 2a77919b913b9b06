--- Cancels events by repeating `cancel-orders` until it has processed all held and booked orders, and undoes that by
--- repeating `restore-event`. It only sends transaction commands, so a script's dry run can use it too.
local money_summary = require "features.payments.money_summary"

local FAILURES_SHOWN = 20
local RUN_AGAIN = "run the command again to continue"

--- Adds the settlement of a response, if it has one, to that of `total`.
local function add_settlement(total, response)
    if response.settlement then
        total.settlement = money_summary.add(total.settlement, response.settlement)
    end
end

--- Returns the empty totals of an event's cancellation, and a function that runs the next step and adds to them. That
--- function returns whether the step was the last, or nil and the error.
local function cancellation(event, req)
    local total, after = { event = event, cancelled = 0, failed = json.list(), failed_count = 0 }, nil
    return total, function()
        local step, message, code, hint = usher.call("usher:cancel-orders",
            { event, after = after, now = req.now or nil, dry_run = req.dry_run or nil })
        if not step then return nil, message, code, total.cancelled > 0 and not req.dry_run and RUN_AGAIN or hint end
        for _, failure in ipairs(step.failed) do
            if #total.failed < FAILURES_SHOWN then table.insert(total.failed, failure) end
        end
        total.cancelled, total.failed_count = total.cancelled + step.cancelled, total.failed_count + #step.failed
        if step.preview and total.preview then step.preview.refund = step.preview.refund + total.preview.refund end
        add_settlement(total, step)
        -- An older leader would repeat a dry run forever if it cannot delete the waiting list in one step.
        local done = step.done or req.dry_run == true and step.after == after
        total.preview, total.restorable_until, after = step.preview, step.restorable_until, step.after
        return done
    end
end

--- Calls `step` until it is done, reporting progress, and returns `total`.
local function finish(ctx, req, total, step)
    while true do
        local done, message, code, hint = step()
        if done == nil then return nil, message, code, hint end
        if done then return total end
        if not req.dry_run then ctx:progress(("cancelled %d orders"):format(total.cancelled)) end
    end
end

--- Cancels those performances of a production that have not started yet. It runs the first step for all of them before
--- the rest, so that nothing more is sold.
local function cancel_production(ctx, req)
    local production, message, code = usher.call("usher:production", { req.id })
    if not production then return nil, message, code end
    local total, unfinished = { production = req.id, events = json.list(), cancelled = 0, failed_count = 0 }, {}
    for i, event in ipairs(production.upcoming) do
        local result, step = cancellation(event, req)
        local done, why, step_code, hint = step()
        if done == nil then return nil, why, step_code, i > 1 and RUN_AGAIN or hint end
        total.events[i], unfinished[i] = result, not done and step
    end
    for i, result in ipairs(total.events) do
        if unfinished[i] then
            local done, why, step_code = finish(ctx, req, result, unfinished[i])
            if not done then return nil, why, step_code, RUN_AGAIN end
        end
        total.cancelled = total.cancelled + result.cancelled
        total.failed_count = total.failed_count + result.failed_count
        total.refund = result.preview and (total.refund or 0) + result.preview.refund or total.refund
        add_settlement(total, result)
        total.restorable_until = total.restorable_until or result.restorable_until
    end
    return total
end

local function append(list, items) table.move(items, 1, #items, #list + 1, list) end

--- Undoes the cancellation of the events that `removed-events` lists with `value` in the field `field`.
local function uncancel(ctx, field, value)
    local total = { events = json.list(), orders = 0, failed = json.list(), unpaid = json.list() }
    for row in usher.each "usher:removed-events" do
        if row.cancelled and row[field] == value then table.insert(total.events, row.event) end
    end
    if #total.events == 0 then
        return nil, ("%s '%s' has no cancellation that can still be undone"):format(field, value), "NOTFOUND",
            "that is possible for 10 minutes; open-event puts a date on sale again, without its orders"
    end
    for _, event in ipairs(total.events) do
        repeat
            local step, message, code, hint = usher.call("usher:restore-event", { event })
            if not step then return nil, message, code, total.orders > 0 and RUN_AGAIN or hint end
            total.orders = total.orders + (step.orders or 0)
            add_settlement(total, step)
            append(total.failed, step.failed or {})
            append(total.unpaid, step.unpaid or {})
            if not step.restored then ctx:progress(("restored %d orders"):format(total.orders)) end
        until step.restored
    end
    return total
end

--- The function `run` of each command, by name.
---@type table<string, fun(ctx: table, req: Request): table?, string?, string?, string?>
return {
    ["cancel-event"] = function(ctx, req) return finish(ctx, req, cancellation(req.event, req)) end,
    ["cancel-production"] = cancel_production,
    ["uncancel-event"] = function(ctx, req) return uncancel(ctx, "event", req.event) end,
    ["uncancel-production"] = function(ctx, req) return uncancel(ctx, "production", req.id) end,
}
