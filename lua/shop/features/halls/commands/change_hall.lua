--- The command `change-hall`, which moves a date with all of its orders to another chart.
local audit = require "features.access.audit"
local broken_seats = require "features.box_office.broken_seats"
local change = require "features.halls.change"
local halls = require "features.halls.halls"
local notices = require "features.halls.notices"
local old_seats = require "features.tickets.old_seats"
local overlaps = require "features.halls.overlaps"
local productions = require "features.productions.productions"
local wrappers = require "engine.wrappers"

local function check_event(tx, event, chart)
    local problem = event.chart == chart and "already has this chart"
        or event.attributes.cancelled == true and "is cancelled" or productions.is_over(event, tx.now) and "is over"
    if problem then deny { code = "CONFLICT", message = ("event '%s' %s"):format(event.id, problem) } end
end

local function change_hall(tx, req)
    local event, production = req.event, productions.of_event(tx, req.event)
    local old_chart, chart = event.chart, halls.need_chart(tx, req.hall, production and production.chart)
    check_event(tx, event, chart)
    if production and production.status ~= "draft" then halls.need_prices(tx, production, chart) end
    local broken = broken_seats.of_chart(tx, chart, production)
    local move = change.prepare(tx, event, chart, broken)
    local response = move.response
    if req.proposal and req.proposal ~= response.proposal then
        deny { code = "CONFLICT", reason = "proposal_outdated", message = "the orders have changed since the proposal",
            hint = "get a new one with --dry-run" }
    elseif response.unplaced > 0 and not tx.dry_run then
        deny { code = "CONFLICT",
            message = ("the new hall has no place for %d of the tickets"):format(response.unplaced),
            hint = "--dry-run lists them; move or cancel their orders first" }
    elseif response.unplaced == 0 then
        change.apply(tx, event, chart, move.places, broken, move)
        halls.follow(tx, event)
        notices.begin(tx, event)
        old_seats.keep_packed(tx, event, move.old_seats)
        audit.record(tx, "date", "changed", event.id, { chart = { from = old_chart, to = chart } })
        response.changed = true
    end
    response.overlaps = response.changed and overlaps.rows(tx, { event }) or json.list()
    response.orders = tx:raw(move.orders)
    return wrappers.decoded_if_wrapped(response)
end

return command {
    name = "change-hall", group = "events", kind = "transaction", access = "operator", staff_role = "manager",
    since = "0.6.0", response = "HallChange",
    summary = "Move a date to another hall, with new seats for its orders",
    example = "change-hall 1 studio",
    description = [[Gives every held and booked ticket a place in the new hall, or changes nothing. Parties stay
        together and in their category as far as there is room, and wheelchair users get wheelchair spaces. Ticket codes
        and prices stay, and the mail plugin tells the buyers. `--dry-run` shows the proposal, also if incomplete.]],
    args = {
        { "event", "event", help = "the event's ID" },
        { "hall", "string", means = "hall", meta = "HALL|CHART", help = "the hall's name, or a chart's ID" },
    },
    options = {
        { "proposal", "string", means = "token", help = "the `proposal` of a dry run; fail if the seats would differ" },
    },
    errors = {
        NOTFOUND = "The event or the hall does not exist.",
        CONFLICT = "The hall lacks places or prices, the proposal is outdated, or the event is cancelled or over.",
    },
    run = change_hall,
    again = function(tx, req)
        return { event = req.event.id, chart = req.event.chart, hall = halls.name(tx, req.event.chart), changed = true,
            unplaced = 0, orders = json.list(), areas = json.list(), unblocked = json.list(),
            overlaps = overlaps.rows(tx, { req.event }) }
    end,
}
