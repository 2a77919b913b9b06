-- The two mails of a renewal: the `invitation` to send wishes, and the `offer` of the seats that are held.
local catalogue = require "series"
local money = require "usher.money"
local party = require "party"
local texts = require "phrases"
local tickets = require "usher.tickets"
local time = require "usher.time"
local wishes = require "wishes"

---@class (partial) usher.Functions
---@field renewal_letter function

local M = {}

--- Returns the names of the standing places and of some seats, such as "2 × Pit; Stalls, Row B, seat 6".
local function seat_names(event, claim, labels, language)
    local names = party.standing_names(claim)
    local function say(key, values) return texts.text(language, key, values) end
    for label in labels:gmatch "%S+" do
        local seat = event:seat(label)
        names[#names + 1] = seat and tickets.name(tickets.describe(seat), language, say) or label
    end
    return table.concat(names, "; ")
end

--- Returns nothing to send if the mail is out of date, or the address was erased.
local function compose(tx, req)
    if tx.user.name ~= "plugin:" .. tx.plugin.name then
        deny { code = "NOPERM", message = "only the plugin's job can run this command" }
    end
    local claim, is_offer = tx:records "claim":get(req.id), req.kind == "offer"
    local order = claim and tx:order(is_offer and claim.order or req.id)
    if not (order and order.contact) then return {} end
    local _, renewal = wishes.open_claim(tx, order)
    local deadline = is_offer and order.expires_at or renewal and renewal.wishes_until
    if not deadline then return {} end
    local series, language, key = catalogue.need(tx, claim.series), order.contact.language, tx:guest_key(order.customer)
    local events, seats, dates = catalogue.events(tx, series), is_offer and claim.granted or claim.seats, {}
    if not events[1] then return {} end
    local function text(name, values) return texts.text(language, name, values) end
    for i, event in ipairs(events) do dates[i] = texts.pick(texts.event(event), language) end
    local price = is_offer and order.price or wishes.price_of(series, events[1], claim, seats)
    local values = { name = series.name, seats = seat_names(events[1], claim, seats, language),
        date = time.localized(deadline, events[1].time_zone, language),
        price = price and money.localized(price, series.currency, language) }
    local paragraphs = { text(order.contact.name and "greeting" or "greeting_plain", order.contact),
        text(not is_offer and seats == "" and "invitation_standing" or req.kind, values), table.concat(dates, "\n") }
    paragraphs[#paragraphs + 1] = not is_offer and text(price and "own_price" or "own_not_offered", values) or nil
    local page = is_offer and "/orders/" or "/?page=subscriptions/renewal&order="
    return { to = order.contact.email, language = language, path = key and ("%s%s#%s"):format(page, order.id, key),
        subject = ("%s: %s"):format(series.name, text(is_offer and "renew_now" or "next_season")),
        text = table.concat(paragraphs, "\n\n"), button = text(is_offer and "renew_now" or "to_renewal") }
end

---@param ctx PluginContext
---@param job RunningJob
function M.send(ctx, job)
    local letter = assert(usher.renewal_letter { job.data.order, job.data.kind })
    if not letter.to then return end
    local ending = ctx.site and letter.path and ctx.site .. letter.path or texts.text(letter.language, "ask_us")
    local sent, problem, code = mail { to = letter.to, subject = letter.subject, button = letter.button,
        language = letter.language, text = table.concat({ letter.text, ending, ctx.venue }, "\n\n") }
    if not sent then job:mail_failed(("order %s: %s"):format(job.data.order, problem), code) end
end

M.commands = {
    command {
        name = "renewal-letter", group = "orders", access = "operator", read = "linearizable", run = compose,
        audience = "usher",
        summary = "Compose a mail about a renewal; the plugin's job runs this",
        args = { { "id", "string", means = "internal" }, { "kind", { "invitation", "offer" } } },
    },
}

return M
