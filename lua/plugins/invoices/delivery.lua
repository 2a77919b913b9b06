-- Brings documents to their readers: with the tickets, in a mail of their own, and as downloads.
local documents = require "documents"
local letters = require "letters"
local pdf = require "usher.pdf"
local printable = require "printable"
local time = require "usher.time"
local words = require "words"
local xml = require "xml"

local M = {}

---@class (partial) usher.Functions
---@field invoice_letter function

local ATTACHED_MAX = 5
local SEND_MS = 5000 -- How long a mail gets to leave before the next one follows.
local NOON_TO_MIDNIGHT_MS = 12 * 3600000
local FULL_MAILS = { booked = true, again = true, readdressed = true }
local CHANGE_MAILS = { changed = true, cancelled = true, called_off = true, restored = true }

local function file_name(document, extension) return document.number:gsub("[^%w-]", "_") .. "." .. extension end

--- Appends a document's files to `files`. The PDF file is only described, until M.draw or the plugin `mail` draws it.
---@param document InvoiceDocument
---@param seller InvoiceSeller
---@param files table[]
---@return table[] files
function M.attach(document, seller, files)
    files[#files + 1] = { name = file_name(document, "pdf"), pdf = printable.pdf(document, seller) }
    if not xml.obstacle(document) then
        files[#files + 1] = { name = file_name(document, "xml"), type = "application/xml",
            body = xml.render(document, seller) }
    end
    return files
end

---@param ctx PluginContext
---@param files table[] From M.attach.
---@return MailAttachment[]
function M.draw(ctx, files)
    for i, file in ipairs(files) do
        if file.pdf then files[i] = { name = file.name, type = "application/pdf", body = pdf.render(ctx, file.pdf) } end
    end
    return files
end

--- Returns the sentence that says when a document is due, if it is the order's oldest unpaid invoice and not overdue.
local function due_sentence(tx, order, document, language)
    local debt = document.due_at and order.balance > 0 and tx:records "debt":get(order.id)
    if not debt or debt.document ~= document.id or debt.due_at + NOON_TO_MIDNIGHT_MS < tx.now then return nil end
    language = language and words.invoice[language] and language or document.language
    return words.say(language, "due_by", { title = documents.title(document, language),
        due = time.localized(debt.due_at, tx:get(document.seller).zone, language) })
end

--- The listener of `mail.tickets` and `mail.ended`. After a change, documents with an address have their own mails.
---@param tx Tx
---@param about { order: Order, kind: string, language: string }
function M.with_tickets(tx, about)
    local list, titles, files = documents.of_holder(tx, about.order), {}, {}
    if not (list[1] and (FULL_MAILS[about.kind] or CHANGE_MAILS[about.kind] and not list[#list].buyer)) then return end
    for i = math.max(1, #list - ATTACHED_MAX + 1), #list do
        titles[#titles + 1] = documents.title(list[i])
        M.attach(list[i], tx:get(list[i].seller), files)
    end
    local sentences = { (words.say(list[#list].language, "attached", { titles = table.concat(titles, ", ") })) }
    for _, document in ipairs(list) do sentences[#sentences + 1] = due_sentence(tx, about.order, document) end
    return { text = table.concat(sentences, " "), attachments = files }
end

local function contact_of(tx, document)
    for _, id in ipairs { document.order, document.origin } do
        local order = tx:order(id)
        if order and order.customer == document.customer then
            return documents.account_contact(tx, document, order.contact) or order.contact
        end
    end
end

--- Returns how long a document must wait for an earlier one of its order, or nil. The credit note of a cancellation is
--- held for a possible undo, and the invoice of that undo must not overtake it.
local function wait_for_earlier(tx, document)
    local due_at = tx.now
    for _, other in ipairs(documents.of_order(tx, document.order)) do
        local job = other.id < document.id and tx:jobs("send", other.id)[1]
        if job and job.state == "waiting" then due_at = math.max(due_at, job.due_at) end
    end
    return due_at > tx.now and due_at - tx.now + SEND_MS or nil
end

--- Returns a MailMessage, `{ later_ms }` if it must wait, or an empty table if the mail no longer applies.
local function letter(tx, req)
    local document = tx:records "document":get(documents.id(req.serial))
    local contact = document and contact_of(tx, document)
    if not (document and contact and contact.email) then return {} end
    local later_ms = wait_for_earlier(tx, document)
    if later_ms then return { later_ms = later_ms } end
    local seller = tx:get(document.seller)
    local subject, text = letters.announcement(document, seller, contact)
    if req.reminder then
        local debt, order = tx:records "debt":get(document.order), tx:order(document.order)
        if not (debt and debt.document == document.id and order and order.balance > 0) then return {} end
        subject, text = letters.reminder(document, seller, contact, order.balance, document.due_at or debt.due_at)
    end
    return { to = contact.email, subject = subject, text = text, language = document.language,
        attachments = M.attach(document, seller, {}) }
end

---@param ctx PluginContext
---@param job RunningJob
function M.send(ctx, job)
    local message = assert(usher.invoice_letter { tonumber(job.data.document), reminder = job.data.reminder })
    if message.later_ms then return job:repeat_after(message.later_ms .. "ms") end
    if not message.to then return end
    local sent, problem, code = mail { id = job.id, to = message.to, subject = message.subject, text = message.text,
        language = message.language, attachments = M.draw(ctx, message.attachments) }
    if not sent then job:mail_failed(("%s was not sent: %s"):format(message.subject, problem), code) end
end

local function download(ctx, req, may_see)
    local serial, extension = req.params.file:match "^(%d+)%.(%l+)$"
    local document = (extension == "html" or extension == "pdf" or extension == "xml") and #serial <= 13
        and ctx:records "document":get(documents.id(tonumber(serial, 10)))
    if not (document and may_see(document)) then return { status = 404, body = "There is no such invoice." } end
    local seller, obstacle = ctx:get(document.seller), xml.obstacle(document)
    if extension == "html" then return { html = printable.html(document, seller) } end
    if extension == "pdf" then return pdf.response(ctx, printable.pdf(document, seller), file_name(document, "pdf")) end
    if obstacle then return { status = 409, body = ("This invoice has no XML, because %s."):format(obstacle) } end
    return { body = xml.render(document, seller), headers = { ["Content-Type"] = "application/xml",
        ["Content-Disposition"] = ('attachment; filename="%s"'):format(file_name(document, "xml")) } }
end

---@param ctx PluginContext
---@param req RouteRequest
function M.to_staff(ctx, req) return download(ctx, req, function() return true end) end

---@param ctx PluginContext
---@param req RouteRequest
function M.to_guest(ctx, req)
    return download(ctx, req, function(document) return (req.guests or {})[document.customer] end)
end

local function links(tx, req)
    local list = json.list {}
    for i, document in ipairs(documents.of_holder(tx, req.order)) do
        list[i] = { id = document.id, title = documents.title(document, req.language),
            xml = not xml.obstacle(document), due_text = due_sentence(tx, req.order, document, req.language) }
    end
    return list
end

M.commands = {
    command { name = "my-invoices", group = "orders", read = "linearizable", run = links, audience = "pages",
        summary = "List the documents that an order's holder can download",
        args = { { "order", "order", help = "the order's ID" } },
        options = { { "language", "string", means = "language", help = "the language of the titles" } },
        guest = { args = { "order", "language" }, order = "order" } },
    command { name = "invoice-letter", group = "orders", access = "operator", staff_role = "none", audience = "usher",
        read = "linearizable", summary = "Compose the mail with a document; the plugin's job runs this", run = letter,
        args = { { "serial", "int", help = "the document's serial, as in list-invoices" } },
        options = { { "reminder", "bool", help = "ask for the balance" } } },
}

return M
