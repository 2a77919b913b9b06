-- The work of a renewal, in short transactions. Its record has the position, so the next leader simply continues.
--
--   opening -> WISHES -> closing -> solving -> recording -> PREVIEW -> checking -> seating -> releasing -> DONE
--
-- The stages in capitals wait for the manager, and so does STUCK, which follows `seating` if a party has failed.
-- Every seat that the plan may use is blocked until it goes to its party. A ring of any length thus needs no common
-- transaction, and no other sale can come in between.
local budget = require "usher.budget"
local catalogue = require "series"
local party = require "party"
local prices = require "prices"
local subscriptions = require "subscriptions"
local texts = require "phrases"

local M = {}

local DATES_PER_PAGE = 100 -- The budget is checked after as many parties as have this many dates together.

--- It is stored under the ID of the new series.
---@class Renewal
---@field id string
---@field from string The ID of the old series.
---@field stage string
---@field plan integer Counts the plans, so that only the one that the manager has seen is applied.
---@field after? string The cursor of the stage.
---@field visited integer How many parties or rows the stage has visited.
---@field wishes_until integer
---@field pay_until? integer
---@field counts? table<string, integer> How many parties have each outcome.
---@field undecided? integer As seating.lua returns it.
---@field failed? integer
---@field blocked? table<string, table<string, integer>> How many standing places it has blocked, by event and area.
---@field round? integer How often it has unblocked all of them.

--- A subscriber's part in a renewal, stored under the ID of the old order.
---@class RenewalClaim
---@field id string
---@field series string
---@field since integer
---@field seats string
---@field types? string[] The ticket type of each seat.
---@field standing? StandingPlaces
---@field secured_in? integer The renewal's `round` in which they were blocked.
---@field wishes string[]
---@field declined? boolean
---@field input? SeatingParty The seats and wishes that were available for the plan. Nil if the party does not renew.
---@field granted? string
---@field outcome? "moves"|"stays"|"leaves"|"unseated"|"failed"
---@field problem? string
---@field order? string The ID of the new order.

--- Blocks seats on all dates. Returns false, and blocks none, if one is missing, has no price or is someone else's.
local function secure(tx, work, seats)
    local free = {}
    for label in seats:gmatch "%S+" do
        for _, event in ipairs(work.events) do
            local seat = event:seat(label)
            if not (seat and prices.get(work.series.prices, seat.category)) then return false end
            if seat.reason ~= work.reason then
                if seat.status ~= "free" then return false end
                free[#free + 1] = seat
            end
        end
    end
    if free[1] then tx:block(free, work.reason) end
    return true
end

--- Returns the order and the record of a subscription that has the right to renew.
local function entitled(tx, id)
    local order = tx:order(id)
    local subscription = order and order.status == "booked" and subscriptions.of(tx, order)
    if not subscription then return nil end
    if subscription.since and not subscription.status and assert(order).seats[1] then return order, subscription end
end

local function write_to(tx, order, kind)
    if order.contact and order.contact.email then tx:enqueue("letter", { order = order.id, kind = kind }) end
end

local function invite(tx, work, subscription)
    local order, claim = entitled(tx, subscription.id), tx:records "claim":get(subscription.id)
    if not order or claim and claim.order then return end
    if not claim or claim.series ~= work.series.id then
        claim = { series = work.series.id, wishes = {} }
        write_to(tx, order, "invitation")
    end
    local seats = subscriptions.usual_seats(order, subscription, work.old)
    if seats ~= claim.seats then claim.wishes = {} end
    claim.since, claim.seats = subscription.since, seats
    party.release(tx, work, claim)
    claim.types, claim.standing = party.of(order, subscription)
    secure(tx, work, claim.seats)
    party.secure(tx, work, claim)
    tx:records "claim":put(order.id, claim)
end

local function fix_input(tx, work, claim)
    claim.input = nil
    if not (claim.declined or claim.order) and entitled(tx, claim.id) then
        -- A party whose standing places are gone still has the right to its seats.
        if not party.secure(tx, work, claim) and claim.seats ~= "" then claim.standing = nil end
        local has_own = secure(tx, work, claim.seats) and party.secure(tx, work, claim)
        claim.input = { wishes = {}, own = has_own and claim.seats or nil }
        for _, wish in ipairs(claim.wishes) do
            if secure(tx, work, wish) then table.insert(claim.input.wishes, wish) end
        end
    end
    tx:records "claim":put(claim.id, claim)
end

--- The key choices/SERIES has one character for each claim: the number of its wish, "=" for its own seats, or "-".
local function record_choice(tx, work, claim)
    local renewal, input = work.renewal, claim.input
    work.choices = work.choices or tx:get("choices/" .. renewal.id)
    local choice = work.choices:sub(renewal.visited, renewal.visited)
    if not claim.order then
        claim.granted, claim.problem = input and (choice == "=" and input.own or input.wishes[tonumber(choice)]), nil
        claim.outcome = M.outcome(claim)
        tx:records "claim":put(claim.id, claim)
    end
    renewal.counts[claim.outcome] = (renewal.counts[claim.outcome] or 0) + 1
end

--- Staff may have unblocked and sold a seat since the preview.
local function check(tx, work, claim)
    if claim.granted and not claim.order and not secure(tx, work, claim.granted) then
        work.renewal.failed = (work.renewal.failed or 0) + 1
    end
end

local function keep(tx, work, claim, old, since, has_types)
    local seats, blocked = subscriptions.seats(work.events, texts.split(claim.granted)), {}
    for _, seat in ipairs(seats) do blocked[#blocked + 1] = seat.reason == work.reason and seat or nil end
    if blocked[1] then tx:unblock(blocked) end
    local places = {}
    for _, event in ipairs(work.events) do
        for _, place in ipairs(party.places(work.series, event, claim, claim.granted) or deny "a place has no price") do
            places[#places + 1], place.type = place, has_types and place.type or nil
        end
    end
    local order = tx:keep_seats { customer = old.customer, seats = places, expires_at = work.renewal.pay_until }
    if old.contact then tx:set_contact(order, old.contact) end
    subscriptions.begin(tx, order, work.series, since)
    write_to(tx, old, "offer")
    return order.id
end

local function seat_party(tx, work, claim)
    local old, subscription = entitled(tx, claim.id)
    if claim.order or not (claim.granted and subscription) then return end
    local done, result = false, "a date of the series was called off"
    if #work.events == #work.series.dates then
        party.release(tx, work, claim)
        done, result = tx:attempt(keep, tx, work, claim, old, subscription.since, true)
        -- A type such as an early bird may have ended.
        if not done then done, result = tx:attempt(keep, tx, work, claim, old, subscription.since, false) end
        if not done then party.secure(tx, work, claim) end
    end
    if done then
        claim.order, claim.outcome, claim.problem = result, M.outcome(claim), nil
    else
        claim.outcome, claim.problem = "failed", tostring(type(result) == "table" and result.message or result)
        work.renewal.failed = (work.renewal.failed or 0) + 1
    end
    tx:records "claim":put(claim.id, claim)
end

--- Returns a stage that visits the claims, or the old subscriptions, by seniority. It returns true at the end.
local function each(kind, visit)
    return function(tx, work)
        local renewal = work.renewal
        local where = { series = kind == "claim" and renewal.id or renewal.from }
        local limit = DATES_PER_PAGE // #work.series.dates
        repeat
            local page, after = tx:records(kind):find(where, { by = "since", after = renewal.after, limit = limit })
            for _, record in ipairs(page) do
                renewal.visited = renewal.visited + 1
                visit(tx, work, record)
            end
            renewal.after = after
        until not after or budget.is_spent(tx, "background")
        return not renewal.after
    end
end

--- Unblocks what is left, one row of one date at a time. A date that was called off may be restored, so it counts.
local function release(tx, work)
    local renewal, dates = work.renewal, work.series.dates
    for date = tonumber(renewal.after or 1), #dates do
        local event = tx:event(dates[date])
        local rows = event and event.counts.blocked > 0 and event:rows() or {}
        for i = renewal.visited + 1, #rows do
            local row, seats = rows[i], {}
            for j = 1, #row do seats[#seats + 1] = row[j].reason == work.reason and row[j] or nil end
            if seats[1] then tx:unblock(seats) end
            renewal.after, renewal.visited = tostring(date), i
            if budget.is_spent(tx, "background") then return false end
        end
        renewal.visited = 0
    end
    party.release_all(tx, renewal)
    return true
end

local STAGES = {
    opening = { run = each("subscription", invite), next = "wishes" },
    closing = { run = each("claim", fix_input), next = "solving" },
    recording = { run = each("claim", record_choice), next = "preview" },
    checking = { run = each("claim", check), next = "seating", if_failed = "closing" },
    seating = { run = each("claim", seat_party), next = "releasing", if_failed = "stuck" },
    releasing = { run = release, next = "done" },
}

---@param claim RenewalClaim
---@return string
function M.outcome(claim)
    if not claim.granted then return claim.input and "unseated" or "leaves" end
    return claim.granted == claim.seats and "stays" or "moves"
end

---@param renewal Renewal
---@return boolean
function M.is_working(renewal) return STAGES[renewal.stage] ~= nil or renewal.stage == "solving" end

--- Begins a stage. The caller stores the renewal.
---@param renewal Renewal
---@param stage string
function M.enter(renewal, stage)
    renewal.stage, renewal.after, renewal.visited = stage, nil, 0
    if stage ~= "stuck" then renewal.failed = nil end
    if stage == "opening" or stage == "closing" then renewal.counts, renewal.undecided = nil, nil end
    if stage == "closing" then renewal.plan = renewal.plan + 1 end
end

--- Does the next part of the work, if there is any. The caller stores the renewal.
---@param tx Tx
---@param renewal Renewal
function M.step(tx, renewal)
    local stage, series = STAGES[renewal.stage], catalogue.need(tx, renewal.id)
    local work = { renewal = renewal, series = series, old = catalogue.need(tx, renewal.from),
        events = catalogue.events(tx, series), reason = "Renewal " .. renewal.id }
    if stage and stage.run(tx, work) then M.enter(renewal, renewal.failed and stage.if_failed or stage.next) end
end

return M
