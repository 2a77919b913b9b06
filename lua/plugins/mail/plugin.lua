-- Mails buyers their tickets, and tells them about offers, changes and refunds. See docs/sell/mail.md.
local changes = require "changes"
local compose = require "compose"
local content = require "content"
local delete_outdated = require "outdated"
local imported = require "imported"
local languages = require "languages"
local letters = require "letters"
local mailbox = require "mailbox"
local parts = require "parts"
local requests = require "requests"
local reschedule = require "reschedule"
local time_back = require "time_back"
local triggers = require "triggers"

local ORDER_ID_BYTES_MAX = 13

---@class (partial) usher.Functions
---@field mail_audience function
---@field mail_content function
---@field mail_imported_step function
---@field mail_letter function
---@field mail_rescheduled function
---@field mail_tickets function

--- Submits a mail, and returns true. After a failure, it returns nil, a message and an error code.
---@param facts MailFacts
---@param ctx PluginContext
---@param job RunningJob
local function deliver(facts, ctx, job)
    local is_drawn, drawing_problem = pcall(parts.draw, ctx, facts)
    if not is_drawn then return nil, tostring(drawing_problem), "BADARG" end
    local message = compose.message(facts, ctx)
    message.id = job.id
    if not (facts.files or {})[1] then return mailbox.deliver(ctx, message) end
    local is_valid, sent, problem, code = pcall(mailbox.deliver, ctx, message) -- It raises for a malformed attachment.
    if is_valid then return sent, problem, code end
    return nil, tostring(sent), "BADARG"
end

--- Reads a job's mail. It adds the plugins whose parts fail to `without`, and leaves those parts out.
---@return MailFacts
local function read_facts(job, without)
    while true do
        local facts = assert(usher.mail_content { json.encode(job.data),
            without = next(without) and json.encode(without) })
        local failure = facts.failure
        if not failure or without[failure.plugin] then
            if facts.has_cards then facts.cards = assert(usher.gift_cards { job.data.order, own = true }) end
            return facts
        end
        without[failure.plugin] = failure.problem
    end
end

--- Sends the mail that a job describes, unless the order has changed and the mail no longer applies.
---@param ctx PluginContext
---@param job RunningJob
local function send(ctx, job)
    local without = {}
    local facts = read_facts(job, without)
    if facts.later_ms then return job:repeat_after(facts.later_ms .. "ms") end -- The mail is not due yet.
    local is_ending = facts.contact and facts.job.ended and job.data.change
    if is_ending then -- From here on, an undo tells the buyer. An earlier one shows in the facts.
        changes.mark_leaving(ctx, job.data.change, true)
        facts = read_facts(job, without)
    end
    while facts.contact do
        local sent, problem, code = deliver(facts, ctx, job)
        if sent then
            parts.record(ctx, facts, without)
            break
        elseif not parts.leave_out_attachment(facts, without, problem --[[@as string]], code) then
            if is_ending then changes.mark_leaving(ctx, job.data.change, false) end
            return job:mail_failed(("order %s: %s"):format(job.data.order, problem), code)
        end
        facts = read_facts(job, without)
    end
    if job.data.change and facts.job.kind then ctx:records "change":delete(job.data.change) end
    if is_ending then changes.mark_leaving(ctx, job.data.change, false) end
end

--- Serves GET /calendar: the calendar file of a booking's mail, for its buyer.
---@param ctx PluginContext
---@param req RouteRequest
local function download_calendar(ctx, req)
    local order = (req.query.order or ""):match "^%w+$"
    local facts = order and #order <= ORDER_ID_BYTES_MAX
        and assert(usher.mail_content { json.encode { order = order, calendar = true } })
    local file = facts and (req.guests or {})[facts.customer] and compose.calendar(facts, ctx, req.query.language)
    if not file then return { status = 404, body = "There is no such booking with a date." } end
    return { body = file.body, headers = { ["Content-Type"] = file.type,
        ["Content-Disposition"] = ('attachment; filename="%s"'):format(file.name) } }
end

return plugin {
    name = "mail", version = "1.5", summary = "Sends tickets and notices to buyers by e-mail",
    settings = {
        venue = { "string", optional = true, help = "the venue's name, which signs each mail" },
        reply_to = { "string", optional = true, help = "the address for replies" },
        language = { require("usher.words").languages(), default = "en",
            help = "the language if Usher lacks the buyer's" },
        remind = { "bool", default = true, help = "whether to send reminders" },
        remind_before = { "duration", default = "24h", help = "how long before the start the reminder is sent" },
        resend_every = { "duration", default = "6h", help = "how often visitors can have an order's tickets resent" },
        texts = { "json", optional = true, help = 'your own texts, as {"en":{"booked_subject":"..."}}' },
        layout = { "string", optional = true, help = "an HTML template that surrounds {{content}}" },
    },
    secrets = { "mailbox?" },
    -- `lookup-orders` is needed because the command `search` calls it.
    needs = { mail = true, tx = { "guest_key", "set_contact" },
        commands = { "usher:search", "usher:lookup-orders", "usher:waits", "usher:programme", "usher:gift-cards" } },
    records = {
        change = { indexes = { "topic" }, expires = true }, search = { personal = true, expires = true },
        giver = { personal = true, expires = true }, waiter = { personal = true, expires = true },
        imported = { retire = { order = "id" } },
    },
    data_version = 2, migrations = { [2] = { keys = requests.migrate_key } },
    publishes = { "tickets", "ended", "naming" },
    checks = { parts = parts.check, settings = compose.check },
    shop = { sends_mail = true, resend_route = "/resend", waiting_route = "/wait", calendar_route = "/calendar" },
    hooks = {
        take = requests.mail_offer, unwait = requests.unwait,
        tick = function(tx)
            time_back.watch(tx)
            delete_outdated(tx)
        end,
        booked = triggers.booked, reseat = triggers.reseat, give = triggers.give, split = triggers.split,
        cancel = triggers.cancel, release = triggers.cancel, expire = triggers.expire, refund = triggers.refund,
        notice = triggers.notice, pay = triggers.pay, reschedule = reschedule.record,
    },
    jobs = {
        send = { run = send, where = "any" }, remind = { run = send, where = "any" },
        find = requests.find_orders, rescheduled = reschedule.run_job,
        letter = letters.run_job, keep = mailbox.keep_text, reminders = time_back.run_job, imported = imported.run_job,
        -- This job is only a timer. While it is queued for an order, visitors cannot have that order's tickets resent.
        cooldown = function() end,
    },
    routes = {
        { "POST", "/resend", access = "guest", rate = 5, max_body = 1024, run = requests.resend_route },
        { "POST", "/wait", access = "guest", rate = 20, max_body = 1024, run = requests.wait_route },
        { "GET", "/calendar", access = "guest", rate = 60, run = download_calendar },
        { "GET", "/box", run = mailbox.route },
    },
    commands = {
        command {
            name = "mail-tickets", group = "orders", access = "operator", summary = "Mail an order's tickets again",
            staff_role = "cashier",
            args = { { "order", "order", help = "the order's ID" } },
            options = { { "for-visitor", "bool", help = "skip past events, and obey the setting resend_every" } },
            run = triggers.resend,
        },
        command {
            name = "mail-buyers", kind = "node", group = "orders", access = "operator", staff_role = "manager",
            summary = "Preview, test or send a mail to the buyers of a date or a production",
            args = { { "subject", "string", means = "text", help = "the subject" },
                { "text", "string", means = "text", help = "the plain text that follows the greeting" } },
            options = {
                { "event", "string", means = "event", help = "write to the buyers of this event" },
                { "production", "string", means = "production",
                    help = "write to the buyers of this production's upcoming dates" },
                { "test", "string", means = "email", meta = "ADDRESS", help = "send the mail only to this address" },
                { "send", "bool", help = "send the mail instead of showing it" },
            },
            run = letters.command,
        },
        command {
            name = "mail-imported", kind = "node", group = "orders", access = "operator", staff_role = "manager",
            summary = "Mail new tickets to the buyers of an event's imported orders, once each",
            args = { { "event", "string", means = "event", help = "the event's ID" } },
            options = { { "send", "bool", help = "send the mails instead of counting them" } },
            run = imported.command,
        },
        command {
            name = "mail-imported-step", group = "orders", access = "operator", audience = "usher",
            summary = "Count or mail a page of imported orders; only the plugin itself can run this",
            args = { { "event", "event", help = "the event's ID" } },
            options = { { "after", "string", means = "cursor", help = "continue after this order" },
                { "send", "bool", help = "queue the mails" } },
            run = imported.step,
        },
        command {
            name = "mail-waiters", group = "orders", access = "operator", staff_role = "cashier", read = "local",
            audience = "pages", summary = "List the addresses that guests on a waiting list have left",
            args = { { "event", "event", help = "the event's ID" },
                { "customers", "customer", many = true, help = "the guests' IDs" } },
            run = requests.waiters,
        },
        command {
            name = "mail-texts", group = "orders", access = "operator", read = "local", audience = "pages",
            summary = "List the built-in texts of the mails, by language and key",
            run = function() return languages end,
        },
        command {
            name = "mail-audience", group = "orders", access = "operator", read = "linearizable", audience = "usher",
            summary = "Read a page of an event's buyers; only the plugin itself can run this",
            args = { { "event", "event", help = "the event's ID" } },
            options = { { "after", "string", means = "cursor", help = "continue after this order" } },
            run = letters.audience_page,
        },
        command {
            name = "mail-letter", group = "orders", access = "operator", audience = "usher",
            summary = "Queue a mail to buyers; only the plugin itself can run this",
            args = { { "letter", "string", means = "internal", help = "the mail's key" },
                { "step", "json", means = "internal", help = "its text or orders" } },
            run = letters.step,
        },
        command {
            name = "mail-rescheduled", group = "orders", access = "operator", audience = "usher",
            summary = "Queue the next mails about an event's new start; the plugin's job runs this",
            args = { { "event", "string", means = "event", help = "the event's ID" } },
            run = reschedule.step,
        },
        command {
            name = "mail-reminders", group = "orders", access = "operator", audience = "usher",
            summary = "Schedule reminders again after the time was set back; only the plugin itself can run this",
            args = { { "work", "json", means = "internal", help = "the job's data" } },
            run = time_back.step,
        },
        command {
            name = "mail-content", group = "orders", access = "operator", read = "linearizable", audience = "usher",
            summary = "Read the contents of a mail; only the plugin itself can run this",
            args = { { "job", "json", means = "internal", help = "the job's data" } },
            options = { { "without", "json", means = "internal",
                help = "an object whose keys are the plugins whose parts to leave out" } },
            run = content.read,
        },
    },
}
