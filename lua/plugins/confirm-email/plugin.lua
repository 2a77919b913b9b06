-- Lets guests reserve seats or join a queue only after they have entered a code that was mailed to them. The guide is
-- docs/sell/high-demand.md. A `code` is stored under its guest's customer ID. A `mailbox` says when its last code was
-- sent, and which guest has confirmed it.
local addresses = require "usher.email"
local crypto = require "usher.crypto"
local words = require "words"

local MINUTE_MS = 60000
local CODE_MS = 30 * MINUTE_MS -- How long a code is valid.
local RESEND_MS = 2 * MINUTE_MS -- The minimum time between two codes for the same mailbox.

---Addresses that differ only in case or a `+tag` share a mailbox.
---@param email string
---@return string
local function mailbox_id(email) return crypto.hex(crypto.sha256((addresses.normal(email):gsub("%+[^@]*", "", 1)))) end

local function confirmed_mailbox(tx, customer) return tx:records "mailbox":find { customer = customer }[1] end

---Rejects the request if another guest has recently confirmed the same email address. Without this check, one person
---could use a single address to get many guests confirmed, one after another. `mailbox` is the address's stored record.
local function check_owner(tx, mailbox, customer)
    if mailbox.customer and mailbox.customer ~= customer
        and tx.now < mailbox.confirmed_at + tx.plugin.settings.exclusive_for then
        deny "This address was recently confirmed in another browser. Please use that browser."
    end
end

local function applies_to(tx, event) return tx.plugin.settings.events == "all" or event.attributes.confirm_email end

local request_code = command {
    name = "request-email-code", group = "orders", summary = "Mail a confirmation code to a guest",
    args = { { "customer", "customer" }, { "email", "string", means = "email", help = "the address to confirm" } },
    guest = { args = { "email" }, customer = "customer",
        form = { title = words.request_title, text = words.request_text, labels = { email = words.email },
            button = words.request_button, show = applies_to } },
    run = function(tx, req)
        local email = req.email:match "^%s*(.-)%s*$"
        if not addresses.is_valid(email) then
            deny { code = "BADARG", message = "Please enter an address such as ann@example.org." }
        end
        local mailboxes, id = tx:records "mailbox", mailbox_id(email)
        local mailbox = mailboxes:get(id) or { expires_at = tx.now + CODE_MS }
        check_owner(tx, mailbox, req.customer)
        if tx.now < (mailbox.sent_at or 0) + RESEND_MS then deny "A code was just sent. Please wait two minutes." end
        mailbox.sent_at = tx.now
        mailboxes:put(id, mailbox)
        tx:records "code":put(req.customer, { customer = req.customer, email = email,
            code = tostring(tx:random(10000000, 99999999)), expires_at = tx.now + CODE_MS })
        tx:enqueue("send", { key = "code/" .. req.customer })
        return { message = words.request_done }
    end,
}

local confirm = command {
    name = "verify-email-code", group = "orders", summary = "Confirm a guest's address with the mailed code",
    -- The argument must be named `code`. For that name, the node limits the number of guesses from each IP address.
    args = { { "customer", "customer" }, { "code", "string", means = "token", help = "the code from the mail" } },
    guest = { args = { "code" }, customer = "customer",
        form = { title = words.confirm_title, labels = { code = words.code }, button = words.confirm_button,
            show = applies_to } },
    run = function(tx, req)
        local sent = tx:records "code":get(req.customer)
        if not sent or sent.code ~= req.code:gsub("%s", "") then deny "This code is wrong or has expired." end
        ---@cast sent table
        local mailboxes, id = tx:records "mailbox", mailbox_id(sent.email)
        local mailbox, earlier = mailboxes:get(id) or {}, confirmed_mailbox(tx, req.customer)
        check_owner(tx, mailbox, req.customer)
        if earlier then mailboxes:delete(earlier.id) end
        mailboxes:put(id, { email = sent.email, customer = req.customer, confirmed_at = tx.now,
            sent_at = mailbox.sent_at, expires_at = tx.now + tx.plugin.settings.valid_for })
        tx:records "code":delete(req.customer)
        return { message = words.confirm_done }
    end,
}

local confirmed = rule {
    name = "confirmed", on = { "take", "wait", "join" },
    check = function(tx, ask)
        -- `ask.user.guest` is never set for a request to join the waiting list, so check the customer ID instead.
        local is_guest = ask.user.guest or ask.verb == "wait" and ask.customer:find "^guest%-"
        if is_guest and applies_to(tx, ask.event) and not confirmed_mailbox(tx, ask.customer) then
            deny "Please confirm your email address first."
        end
        return true
    end,
}

---Emails a confirmation code to a guest, unless the code has been used or has expired.
---@param ctx PluginContext
---@param job RunningJob
local function send(ctx, job)
    local record = ctx:records "code":get(job.data.key:match "/(.*)")
    if not record then return end
    local text = ctx.settings.text
    -- A code on a line of its own is shown in a box.
    if not ("\n" .. text .. "\n"):find "\n{code}\n" then text = text .. "\n\n{code}" end
    local sent, problem, code = mail { to = record.email, id = job.id, subject = ctx.settings.subject,
        text = (text:gsub("{code}", record.code)) }
    if not sent then job:mail_failed(problem, code, { discard = true }) end
end

---Version 1 stored the same values under "code/CUSTOMER" and "mailbox/ADDRESS", and an index under "guest/CUSTOMER".
local function convert_key(tx, key, value)
    local kind, rest = key:match "^(%l+)/(.*)$"
    if kind == "code" then
        value.customer = rest
        tx:records "code":put(rest, value)
    elseif kind == "mailbox" then
        tx:records "mailbox":put(mailbox_id(value.email), value)
    end
    if kind or key == "after" then tx:set(key, nil) end
end

return plugin {
    name = "confirm-email", version = "2.1", summary = "Requires guests to confirm an e-mail address",
    settings = {
        events = { { "all", "marked" }, default = "all", help = "all events, or those with `confirm_email`" },
        valid_for = { "duration", default = "30d", help = "how long a guest stays confirmed" },
        exclusive_for = { "duration", default = "24h", help = "how long an address cannot change browsers" },
        subject = { "string", default = "Your confirmation code", help = "the subject of the mail" },
        text = { "string", default = "Your code is {code}. Enter it in the ticket shop within 30 minutes.",
            help = "the text of the mail, in which {code} is replaced" },
    },
    needs = { mail = true },
    commands = { request_code, confirm },
    rules = { confirmed },
    jobs = { send = send },
    records = { code = { personal = true, expires = true, export = {} },
        mailbox = { personal = true, expires = true,
            export = { "confirmed_at", contacts = { "customer", "email" } } } },
    data_version = 2, migrations = { [2] = { keys = convert_key } },
}
