-- The views of the staff page: the series with their renewals, a sale at the counter, and a subscriber's order.
local cards = require "cards"
local catalogue = require "series"
local persons = require "persons"
local stages = require "stages"
local party = require "party"
local texts = require "phrases"
local wishes = require "wishes"
local words = require "words"

local M = {}

local PAGE = 50
local OUTCOMES = { "moves", "stays", "leaves", "unseated" }

local function link(text, values) return { "link", text = text, view = "subscriptions", values = values } end

local function order_link(tx, id)
    local order = tx:order(id)
    return { "link", text = order and order.contact and order.contact.name or id, order = id }
end

local function append(blocks, more) return table.move(more, 1, #more, #blocks + 1, blocks) end

local function series_form(tx, series, is_pass)
    local fields = {
        { "title", "string", label = words.name, required = true, max = 50, default = series.name },
        { "dates", "event", label = words.dates, required = true, many = true, default = series.dates,
            help = series.id and words.dates_help },
        { "prices", "prices", label = words.price, required = true, of = "dates", flat = is_pass,
            types = not is_pass, help = not is_pass and words.price_help or nil, default = series.prices },
    }
    if is_pass then
        append(fields, {
            { "uses", "int", label = words.pass_tickets, required = true, min = 1, max = 100,
                default = series.tickets },
            { "tax", "string", label = words.pass_tax, required = true, default = series.tax and tostring(series.tax) },
            { "categories", "categories", label = words.pass_categories, of = "dates", default = series.categories },
        })
    else
        -- The plugin's setting suits a season. In a short series, it would sell one date at the series' discount.
        fields[#fields + 1] = { "returns", "int", label = words.returns, help = words.returns_help, min = 0,
            required = true, default = series.id and catalogue.returns(tx, series.id) or 0 }
    end
    fields[#fields + 1] = { "online", "bool", label = words.online, default = series.online }
    return { "form", title = series.id and words.change_series or is_pass and words.new_pass or words.new_series,
        command = "save-series", button = words.save, fields = fields, values = { series = series.id } }
end

--- The order opens unpaid, so that the cashier sees its price before taking the money.
local function sale_form(series, seats)
    return { "form", title = catalogue.label(series), command = "sell-subscription", button = words.sell,
        values = { series = series.id, seats = seats },
        fields = { { "name", "string", label = words.subscriber, required = true },
            { "email", "string", label = words.email } } }
end

--- Returns the text that says why guests cannot buy a series that is meant for the shop, or nil.
local function why_unsold(tx, series)
    if not series.online then return nil end
    local obstacle, date = catalogue.obstacle(tx, series)
    if not obstacle then return nil end
    local label, names = {}, date and texts.event(date) or {}
    for language in pairs(words.date) do
        label[language] = texts.text(language, "unsold_" .. obstacle, { date = names[language] })
    end
    return label
end

local function overview(tx, req)
    local rows = {}
    for i, series in ipairs((tx:records "series":find({}, { limit = 1000 }))) do
        rows[i] = { link(catalogue.label(series), { series = series.id }),
            why_unsold(tx, series) or series.online and words.in_shop or false }
    end
    return { { "table", columns = { words.series, words.online }, rows = rows }, series_form(tx, {}, req.pass),
        link(req.pass and words.new_series or words.new_pass, { pass = not req.pass or nil }) }
end

local function open_form(tx, series, renewal)
    local fields, others = { { "deadline", "date", label = words.wishes_until, required = true } }, {}
    for other in tx:records "series":each {} do
        if other.id ~= series.id and not other.tickets then others[#others + 1] = { other.id, label = other.name } end
    end
    if not renewal then table.insert(fields, 1, { "from", others, label = words.old_series, required = true }) end
    return others[1] ~= nil and catalogue.upcoming(tx, series) ~= nil and { "form", command = "open-renewal",
        button = renewal and words.reopen or words.open, confirm = words.open_confirm, fields = fields,
        values = { series = series.id, from = renewal and renewal.from } }
end

local function renewal_blocks(tx, series, renewal)
    local stage, values, facts = renewal.stage, { series = series.id }, {}
    if stages.is_working(renewal) then
        return { { "note", text = words.working }, { "form", button = words.refresh } }
    end
    for i, outcome in ipairs(renewal.counts and OUTCOMES or {}) do
        facts[i] = { link(words[outcome], { series = series.id, outcome = outcome }), renewal.counts[outcome] or 0 }
    end
    facts[#facts + 1] = renewal.failed and { link(words.failed, { series = series.id, outcome = "failed" }),
        renewal.failed }
    facts[#facts + 1] = (renewal.undecided or 0) > 0 and { words.undecided, renewal.undecided } or nil
    facts[#facts + 1] = { words.wishes_until, { "time", at = renewal.wishes_until } }
    return {
        { "note", text = texts.label("stage_" .. stage, { plan = renewal.plan }),
            status = stage == "stuck" and "error" or nil },
        { "facts", rows = facts },
        stage == "wishes" and { "form", command = "plan-renewal", values = values, button = words.plan },
        (stage == "preview" or stage == "stuck") and { "form", command = "apply-renewal", button = words.apply,
            values = { series = series.id, plan = renewal.plan }, confirm = words.apply_confirm,
            fields = { { "deadline", "date", label = words.pay_until, required = true } } },
        stage ~= "stuck" and open_form(tx, series, renewal),
        stage ~= "done" and { "form", command = "end-renewal", values = values, button = words.give_up,
            confirm = words.give_up_confirm },
    }
end

local function claim_list(tx, req, renewal)
    local rows, page, after = {}, tx:records "claim":find({ series = req.series, outcome = req.outcome },
        { by = "since", after = req.after, limit = PAGE })
    for i, claim in ipairs(page) do
        local function with_standing(seats)
            local names = party.standing_names(claim)
            names[#names + 1] = seats and seats ~= "" and texts.places(seats) or nil
            return seats and table.concat(names, ", ")
        end
        local result = renewal.counts and (claim.problem or with_standing(claim.granted) or words[claim.outcome])
        rows[i] = { order_link(tx, claim.id), { "time", at = claim.since }, with_standing(claim.seats),
            claim.declined and words.leaves or claim.wishes[1] and table.concat(claim.wishes, " · ") or false,
            claim.order and { "link", text = with_standing(claim.granted), order = claim.order } or result or false }
    end
    return { { "table", columns = { words.subscriber, words.since, words.seats, words.wishes, words.result },
        rows = rows }, after and link(words.more, { series = req.series, outcome = req.outcome, after = after }) }
end

local function subscriber_list(tx, req)
    local rows, page, after = {}, tx:records "subscription":find({ series = req.series },
        { by = "since", after = req.from, limit = PAGE })
    for _, one in ipairs(page) do
        local order = tx:order(one.id)
        if order and order.status == "booked" then
            local places = one.standing
                and texts.label(one.seats == "" and "standing" or "seats_and_standing",
                    { count = one.standing, seats = texts.places(one.seats) })
            rows[#rows + 1] = { order_link(tx, one.id), { "time", at = one.since },
                places or one.seats and texts.places(one.seats) or false }
        end
    end
    return { { "heading", text = words.booked },
        { "table", columns = { words.subscriber, words.since, words.seats }, rows = rows, empty = words.none },
        after and link(words.more, { series = req.series, from = after }) }
end

local function menu_view(tx, req)
    local series = req.series and catalogue.get(tx, req.series)
    if not series then return overview(tx, req) end -- The page draws its view again after a removal.
    local blocks, renewal = { { "heading", text = catalogue.label(series) } }, tx:records "renewal":get(series.id)
    local left_out, unsold = catalogue.left_out(tx, series), why_unsold(tx, series)
    blocks[2] = left_out[1] ~= nil
        and { "note", text = texts.label("left_out", { categories = table.concat(left_out, ", ") }) }
    blocks[3] = unsold ~= nil and { "note", text = unsold, status = "warn" }
    if renewal then
        append(append(blocks, renewal_blocks(tx, series, renewal)), claim_list(tx, req, renewal))
    elseif not series.tickets then
        append(blocks, { open_form(tx, series) })
    end
    return append(append(blocks, subscriber_list(tx, req)), { series_form(tx, series, series.tickets ~= nil),
        { "form", command = "remove-series", values = { series = series.id }, button = words.remove,
            confirm = words.remove_confirm } })
end

--- Returns whether a change to a date has stopped the sale of a series that has other dates to come.
local function is_interrupted(tx, series)
    local obstacle = catalogue.obstacle(tx, series)
    local is_stopped = obstacle == "removed" or obstacle == "cancelled" or obstacle == "closed"
    return is_stopped and catalogue.events(tx, series)[1] ~= nil
end

--- Lists the series whose sale has stopped early, and the renewals that wait for the manager.
local function tasks_view(tx)
    local tasks = {}
    for series in tx:records "series":each { online = true } do
        if is_interrupted(tx, series) then
            tasks[#tasks + 1] = { "task", text = texts.label("sale_stopped", { name = series.name }),
                view = "subscriptions", values = { series = series.id } }
        end
    end
    for renewal in tx:records "renewal":each {} do
        local stage, series = renewal.stage, catalogue.get(tx, renewal.id)
        if series and (stage == "preview" or stage == "stuck" or stage == "wishes"
            and tx.now > renewal.wishes_until) then
            tasks[#tasks + 1] = { "task", text = texts.label("renewal_waits", { name = series.name }),
                view = "subscriptions", values = { series = series.id } }
        end
    end
    return tasks
end

--- The form makes its buyer a guest who can renew. Standing places are not renewed, so the basket sells those.
local function sale_view(tx, req)
    local forms = {}
    if table.concat(req.seats or {}):find "%*" then return forms end
    for i, series in ipairs(catalogue.offered(tx, req.event, req.seats == nil)) do
        forms[i] = sale_form(series, req.seats)
    end
    return forms
end

local function order_view(tx, req)
    local card, claim, fields = cards.describe(tx, req.order), wishes.open_claim(tx, req.order), {}
    local blocks = { card and { "facts", rows = { { card.name, card.code } } } or false, card and card.text or false }
    blocks[3], blocks[4] = persons.forms(tx, req.order, req.selected_tickets or {})
    if not claim then return blocks end
    local event = catalogue.events(tx, catalogue.need(tx, claim.series))[1]
    for i, rank in ipairs(claim.seats ~= "" and wishes.RANKS or {}) do
        fields[i] = { rank, "seats", label = words[rank], event = event.id, max = #texts.split(claim.seats),
            default = texts.split(claim.wishes[i]) }
    end
    fields[#fields + 1] = { "decline", "bool", label = words.leaves, default = claim.declined }
    return append(blocks, { { "form", title = words.next_season, command = "wish-seats", button = words.save,
        values = { order = req.order.id }, fields = fields } })
end

local EVENT = { "event", "event" }

M.commands = {
    command {
        name = "subscriptions", group = "orders", summary = "Show the series, their subscribers and renewals",
        options = { catalogue.ID, { "outcome", "string", means = "text", help = "only the parties with this outcome" },
            { "pass", "bool", help = "show the form for a new pass" },
            { "after", "string", means = "cursor", help = "continue the renewal's list" },
            { "from", "string", means = "cursor", help = "continue the list of subscribers" } },
        view = { place = "menu", group = "programme", title = words.subscriptions }, run = menu_view,
    },
    command {
        name = "renewal-tasks", group = "orders", summary = "List the series that wait for a manager",
        audience = "pages", view = { place = "tasks", title = words.subscriptions }, run = tasks_view,
    },
    command {
        name = "subscription-sale", group = "orders", staff_role = "cashier", run = sale_view, audience = "pages",
        summary = "Offer seats as a subscription", args = { EVENT, { "seats", "string", means = "seat", many = true } },
        view = { place = "sale", title = words.subscriptions },
    },
    command {
        name = "pass-sale", group = "orders", staff_role = "cashier", run = sale_view, audience = "pages",
        summary = "Offer the passes for an event", args = { EVENT },
        view = { place = "counter", title = words.subscriptions },
    },
    command {
        name = "subscription-panel", group = "orders", staff_role = "cashier", run = order_view, audience = "pages",
        summary = "Show a subscriber's card and wishes", args = { { "order", "order" } },
        options = { { "selected-tickets", "string", means = "seat", many = true, secret = true,
            help = "the tickets that staff have picked, as codes or seats" } },
        view = { place = "order", title = words.series },
    },
}

return M
