-- The two mails of a renewal: the `invitation` to send wishes, and the `offer` of the seats that are held.
local catalogue = require "series"
local money = require "usher.money"
local texts = require "texts"
local wishes = require "wishes"

---@class (partial) usher.Functions
---@field renewal_letter function

local M = {}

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
    return { to = order.contact.email, language = language, path = key and ("/orders/%s#%s"):format(order.id, key),
        subject = ("%s: %s"):format(series.name, texts.text(language, is_offer and "renew_now" or "next_season")),
        text = texts.text(language, req.kind, { name = series.name, seats = is_offer and claim.granted or claim.seats,
            date = texts.time(deadline, tx:event(series.dates[1])),
            price = money.localized(order.price, order.currency, language) }) }
end

---@param ctx PluginContext
---@param job RunningJob
function M.send(ctx, job)
    local letter = assert(usher.renewal_letter { job.data.order, job.data.kind })
    if not letter.to then return end
    local ending = ctx.site and letter.path and ctx.site .. letter.path or texts.text(letter.language, "ask_us")
    local sent, problem, code = mail { to = letter.to, subject = letter.subject,
        text = letter.text .. "\n\n" .. ending }
    if not sent then job:mail_failed(("order %s: %s"):format(job.data.order, problem), code) end
end

M.commands = {
    command {
        name = "renewal-letter", group = "orders", access = "operator", read = "linearizable", run = compose,
        audience = "usher",
        summary = "Compose a mail about a renewal; the plugin's job runs this",
        args = { { "id", "string" }, { "kind", { "invitation", "offer" } } },
    },
}

return M
