--- The laws that hold for every request, whatever its feature. The others are in the features' `season.lua`.
local collections = require "base.collections"
local core = require "usher.house.core"

local json = core.json

local REMOVED = "NOTFOUND the event has been removed"

---@type table<string, SeasonLaw>
local M = {}

--- No request fails with INTERNAL, and no job, timer or route raises an error. Reading a place of an order that has
--- outlived its event raises NOTFOUND, which is an answer only to a request that names an order.
function M.errors(season, step)
    local has_tripped = step.text == REMOVED
    for _, word in ipairs(step.words) do has_tripped = has_tripped and not season.views[word:match "%w*$"] end
    if step.words[1] == "twin" then return (select(2, season.house.store:check())) end
    return step.failure or (step.code == "INTERNAL" or has_tripped) and step.text or nil
end

--- Returns one row for each payment method.
local function by_method(rows)
    local sums, merged = {}, {}
    for _, row in ipairs(rows) do sums[row.method] = (sums[row.method] or 0) + row.amount end
    for i, method in ipairs(collections.sorted_keys(sums)) do merged[i] = { method = method, amount = sums[method] } end
    return merged
end

--- Returns the amounts in the response to a request, as text.
---@param merge? fun(rows: table[]): table[] Is applied to each list of payments.
local function amounts_of(result, merge)
    local response = result.ok and result.text:find('"settlement"', 1, true) and json.decode(result.text)
    local settlement = type(response) == "table" and response.settlement or nil
    if not settlement then return "no amounts" end
    local amounts = { ("collect %d, hand back %d, elsewhere %d, sold %d, due %d"):format(settlement.collect,
        settlement.hand_back, settlement.elsewhere, settlement.sold, settlement.due) }
    for _, list in ipairs { "automatic", "covered" } do
        for _, row in ipairs(merge and merge(settlement[list]) or settlement[list]) do
            amounts[#amounts + 1] = ("%s %d by %s"):format(list, row.amount, row.method)
        end
    end
    return table.concat(amounts, ", ")
end

--- Returns where two responses have different numbers. Either may leave some out.
local function other_number(shown, real, path)
    if type(shown) == "number" and type(real) == "number" and shown ~= real then
        return ("%s\n%s\n%s"):format(path, shown, real)
    end
    if type(shown) ~= "table" or type(real) ~= "table" then return nil end
    for _, key in ipairs(collections.sorted_keys(shown)) do
        local found = key ~= "index" and other_number(shown[key], real[key], path .. "/" .. key)
        if found then return found end
    end
end

local function is_live(order) return order and (order.status == "held" or order.status == "booked") end

local function tickets_by_event(order)
    local counts = {}
    for _, seat in ipairs(is_live(order) and order.seats or {}) do
        counts[seat.event or ""] = (counts[seat.event or ""] or 0) + (seat.count or 1)
    end
    return counts
end

--- Returns whether a node command has changed an order's bill in several transactions. Its dry run tries each of them
--- alone (docs/reference/commands.md#cancel-production).
local function sells_in_steps(step)
    local has_sale = {}
    for _, entry in ipairs(step.command.kind == "node" and step.entries or {}) do
        if entry.kind == "sale" and has_sale[entry.order] then return true end
        has_sale[entry.order] = has_sale[entry.order] or entry.kind == "sale"
    end
    for _, change in ipairs(step.command.kind == "node" and step.changed or {}) do -- A hold has no sales.
        local before, left, lost = change.before.order or {}, tickets_by_event(change.now.order), 0
        for event in pairs(before.status == "held" and (before.paid or 0) > 0 and tickets_by_event(before) or {}) do
            lost = lost + (left[event] and 0 or 1)
        end
        if lost > 1 then return true end
    end
end

--- A rejected request changes nothing, nor does one that is repeated with its ID, and a dry run names the real amounts.
function M.requests(_, step)
    local dry_run, again = step.dry_run, step.again
    if step.command and not step.ok and (step.wrote or step.entries[1]) then
        return "the rejected request has changed something: " .. step.text
    end
    if not dry_run then return nil end
    if dry_run.wrote then return "the dry run has changed something" end
    local shown, real = amounts_of(dry_run), amounts_of(step)
    if shown ~= real and not sells_in_steps(step) then
        return ("the dry run had other amounts:\n%s\n%s"):format(shown, real)
    end
    local other = step.again and dry_run.ok and other_number(json.decode(dry_run.text), step.response, "")
    if other then return "the dry run had another number at " .. other end
    if again and again.wrote then return "the repeated request has changed something" end
    if again and not again.ok then return "the repeated request was rejected: " .. again.text end
    local repeated = again and amounts_of(again) or "no amounts"
    if repeated ~= real and repeated ~= "no amounts" and real ~= "no amounts" then
        return ("the repeated request had other amounts:\n%s\n%s"):format(repeated, real)
    end
end

local function summary_of(order)
    local state = is_live(order) and ("%s with %d seats for %d"):format(order.status, #order.seats, order.price)
        or "ended"
    order = order or {}
    return ("%s, paid %d, owed %d, due %d"):format(state, order.paid or 0, order.refund_owed or 0, order.balance or 0)
end

local NOTHING_MOVES = "^collect 0, hand back 0, elsewhere 0, sold 0, due %d+$"

--- Returns how a step has ended, and how it has just ended in the twin, if they differ.
---@param orders table<string, table|false> The season's orders after that step, by name.
local function difference(season, step, twin, orders)
    -- An undo records a refunded amount as a new payment, so the twin has the same money in fewer payments.
    -- Only the twin may still have to record renamed seats, and then has a settlement for a change that costs nothing.
    local function outcome_of(one)
        return one.ok and "accepted with " .. amounts_of(one, by_method):gsub(NOTHING_MOVES, "no amounts") or "rejected"
    end
    local own, other = outcome_of(step), outcome_of(twin.steps[#twin.steps])
    if own ~= other then return own, other end
    local names = {}
    for _, change in ipairs(step.changed) do names[#names + 1] = season:named(change.id) end
    for _, change in ipairs(twin.steps[#twin.steps].changed) do names[#names + 1] = twin:named(change.id) end
    for _, name in ipairs(names) do
        own = summary_of(orders[name])
        other = twin.ids[name] and summary_of((twin:read("usher:order", twin.ids[name])))
        if other and orders[name] ~= nil and own ~= other then return name .. " is " .. own, name .. " is " .. other end
    end
end

--- Returns whether a step was undone at once. A basket does not come back, so the undoing of a step that has ended one,
--- or its chance of a late payment, is not complete (docs/operate/recover.md#undo-a-removal).
local function is_undone(season, step, following)
    if not (following and step.ok and following.ok and season.undone_by[step.words[1]] == following.words[1]
        and step.words[2] == following.words[2]) then
        return false
    end
    local names_order = season.views[step.words[2]] ~= nil
    if names_order and step.changed[2] then return false end -- An undo of one order restores no other.
    if names_order and not step.changed[1] then return false end -- The undo concerns an earlier step.
    local held_again = {} -- The number of seats.
    for _, change in ipairs(following.changed) do
        held_again[change.id] = (change.now.order or {}).status == "held" and #change.now.order.seats
    end
    for _, change in ipairs(step.changed) do
        local status = (change.before.order or {}).status
        if status == "expired" or status == "held" and held_again[change.id] ~= #change.before.order.seats then
            return false
        end
    end
    return true
end

--- Returns whether an undo could undo an earlier cancellation, or the removal of an earlier event with that ID
--- (docs/operate/recover.md#undo-a-removal).
local function has_earlier_end(twin, id)
    for _, row in ipairs((twin:read "usher:removed-events")) do
        if row.event == id or row.cancelled and row.production == id then return true end
    end
end

--- Returns whether a step has failed to read the places of an order that had ended in the twin too. Only the orders
--- that a removal has cancelled come back (docs/operate/recover.md#undo-a-removal).
local function reads_ended_order(step, twin)
    local twins = twin.steps[#twin.steps]
    for _, word in ipairs(step.text == REMOVED and twins.words or {}) do
        local id = word:match "%w*$"
        local views = twin.views[id]
        for _, change in ipairs(twins.changed) do views = change.id == id and change.before or views end
        if views and not is_live(views.order) then return true end
    end
end

--- Returns whether a move has an ID that the twin need not know. It has other secrets, other numbers in its ledger,
--- and other codes for what is issued again (docs/operate/recover.md#undo-a-removal).
local function has_foreign_id(season, twin, move)
    local request = table.concat(move.words, " ")
    if request:find "%-%-payment=%d" then return true end
    for word in request:gmatch "%$?[%w_][%w_-]*" do
        if season.ids[word] and not twin.ids[word] or season.is_random(word) then return true end
    end
end

--- Whatever has happened since, tickets come back only to the customer who has lost them, or to their erased self.
---@param losers table<string, string> That customer, by order and event.
local function wrong_holder(season, step, losers)
    for _, change in ipairs(step.ok and step.changed or {}) do
        local before, now = tickets_by_event(change.before.order), tickets_by_event(change.now.order)
        for event, count in pairs(season.undone_by[step.words[1]] and before or {}) do
            if (now[event] or 0) < count then losers[change.id .. event] = change.before.order.customer end
        end
        for _, event in ipairs(season:is_undoing(step) and collections.sorted_keys(now) or {}) do
            local loser, holder = losers[change.id .. event], change.now.order.customer
            if now[event] > (before[event] or 0) and loser and holder ~= loser and not holder:find "^forgotten%-" then
                return ("%s has got tickets back that another customer had lost:\n%s\n%s")
                    :format(change.id, holder, loser)
            end
            if now[event] > (before[event] or 0) then losers[change.id .. event] = nil end
        end
    end
end

local function sees_undoing(season, step)
    local why = season.sees_undoing[step.words[1]]
    if type(why) == "function" then return why(season, step) end
    return why
end

--- An undo undoes: the season goes on as its twin, which has done neither. The move `twin` plays that.
function M.undoing(season, step, memory)
    if step.words[1] ~= "twin" then return wrong_holder(season, step, memory) end
    local steps, twin, at, undone, orders = season.steps, nil, 1, nil, {}
    local function note_orders(one)
        for id, order in pairs(one.orders_after) do orders[season:named(id)] = order end
    end
    for i, one in ipairs(steps) do
        twin = twin or is_undone(season, one, steps[i + 1]) and season.new { parts = season.parts, laws = {} }
    end
    if twin then twin.house.accepts_comps = season.house.accepts_comps end
    while twin and steps[at] do
        local own = steps[at]
        note_orders(own)
        twin.house.now, twin.reads = math.max(twin.house.now, own.at), {} -- A node command may have slept.
        if is_undone(season, own, steps[at + 1]) and not has_earlier_end(twin, own.words[2]) then
            at, undone = at + 1, own
            note_orders(steps[at])
        elseif undone or own.ok or not own.command then -- An action may fail after it has changed something.
            twin:play(own.move)
            local seen, expected = difference(season, own, twin, orders)
            if expected == "rejected" and not own.changed[1] then return nil end -- The twin has other secrets.
            if seen and has_foreign_id(season, twin, own.move) then return nil end
            local is_lost = seen and reads_ended_order(own, twin)
            if is_lost and twin.steps[#twin.steps].changed[1] then return nil end -- Only the twin has revived it.
            if undone and seen and not is_lost and not sees_undoing(season, own) then
                return ("after %s was undone, %s has another outcome than in the twin, at step %d:\n%s\n%s")
                    :format(undone.words[1], own.words[1], own.move.label, seen, expected)
            end
        end
        at = at + 1
    end
end

return M
