--- The paragraphs and attachments with which other plugins answer `mail.tickets` or `mail.ended`. The mail goes out
--- without a part that fails. The key incomplete/ORDER then says why, until a mail for that order has had all parts.
local crypto = require "usher.crypto"
local pdf = require "usher.pdf"

local M = {}

local PREFIX, KEEP_MS, PROBLEM_BYTES_MAX = "incomplete/", 7 * 86400000, 250

local function is_text(value) return type(value) == "string" and utf8.len(value) end

local function is_valid(part)
    if type(part) ~= "table" or not is_text(part.text or "") or type(part.attachments or {}) ~= "table" then
        return false
    end
    for _, file in ipairs(part.attachments or {}) do
        if type(file) ~= "table" or not (is_text(file.name) and is_text(file.type or ""))
            or type(file.body) ~= "string" and type(file.pdf) ~= "table" then
            return false
        end
    end
    for _, row in ipairs(type(part.price_as) == "table" and part.price_as or { part.price_as }) do
        if type(row) ~= "table" or not (is_text(row.text) and is_text(row.type or "") and is_text(row.type_name or ""))
            or math.type(row.count) ~= "integer" or math.type(row.price) ~= "integer" then
            return false
        end
    end
    return true
end

--- Returns a bill with `rows` instead of its tickets, fees and discounts, if that leaves the total as it is.
---@param lines MailLine[]
---@param rows { text: string, count: integer, price: integer, type?: string, type_name?: string }[]
---@return MailLine[]
local function priced_as(lines, rows)
    local out, difference = json.list {}, 0
    for i, row in ipairs(rows) do
        out[i] = { text = row.text, item = row.text, type = row.type, type_name = row.type_name, count = row.count,
            total = row.count * row.price }
        difference = difference + out[i].total
    end
    for _, line in ipairs(lines) do
        if line.item or line.included then out[#out + 1] = line else difference = difference - line.total end
    end
    return difference == 0 and out or lines
end

--- Returns the beginning of an error as one line, without addresses, which `forget` would not find here.
---@param problem string
---@return string
function M.line_of(problem)
    local line = problem:match "^%C*":gsub("%S+@%S+", "[address]"):sub(1, PROBLEM_BYTES_MAX)
    return line:sub(1, (select(2, utf8.len(line)) or 0) - 1)
end

--- Adds the parts of the plugins that are not in `without`. It stops at a listener that fails, and sets
--- `facts.failure`, because that listener may have used up the budget of the others.
---@param tx Tx
---@param facts MailFacts
---@param order Order
---@param without table<string, string>
function M.add(tx, facts, order, without)
    facts.paragraphs, facts.files = json.list {}, json.list {}
    local function add(plugin, try)
        if without[plugin] or facts.failure then return end
        local done, part = try()
        if done and part == nil then return end
        if not (done and is_valid(part)) then
            facts.failure = { plugin = plugin, problem = M.line_of(not done and part
                or "a listener of mail.tickets must return nothing, or { text =, attachments = }") }
            return
        end
        facts.paragraphs[#facts.paragraphs + 1] = part.text
        if part.price_as and facts.lines then facts.lines = priced_as(facts.lines, part.price_as) end
        for _, file in ipairs(part.attachments or {}) do
            table.insert(facts.files, { name = file.name, type = file.type, plugin = plugin,
                base64 = file.body and crypto.base64(file.body), pdf = not file.body and json.encode(file.pdf) or nil })
        end
    end
    local about = { order = order, kind = facts.job.kind, draws_pdf = true,
        language = facts.contact.language or tx.plugin.settings.language }
    local event = order.status == "booked" and "tickets" or "ended"
    tx:publish(event, about, add)
    facts.was_incomplete = tx:get(PREFIX .. order.id) ~= nil or nil
end

--- Returns what another plugin calls the whole order, such as the name of a series, unless the mail is about one date.
---@param tx Tx
---@param facts MailFacts
---@param order Order
---@return string?
function M.title(tx, facts, order)
    local gone = facts.job.gone or {}
    if facts.job.kind == "called_off" or #(gone[1] and gone or facts.about or facts.events) < 2 then return nil end
    local title
    tx:publish("naming", { order = order }, function(_, try)
        local done, name = try()
        title = title or done and is_text(name) and name:gsub("%c+", " ") or nil
    end)
    return title
end

--- Gives each attachment its `body`. If it raises an error, the last of `facts.files` is the one that has failed.
---@param ctx PluginContext
---@param facts MailFacts
function M.draw(ctx, facts)
    local files = facts.files or {}
    facts.files = {}
    for i, file in ipairs(files) do
        facts.files[i], file.type = file, file.pdf and "application/pdf" or file.type
        file.body = file.pdf and pdf.render(ctx, json.decode(file.pdf)) or crypto.from_base64(file.base64)
    end
end

--- Adds the plugin of the last attachment to `without`, if the mail may have been refused for an attachment.
---@param facts MailFacts
---@param without table<string, string>
---@param problem string
---@param code? string
---@return boolean added
function M.leave_out_attachment(facts, without, problem, code)
    local file = (code == "BADARG" or code == "TOOBIG") and facts.files and facts.files[#facts.files]
    if not file or without[file.plugin] then return false end
    without[file.plugin] = M.line_of("the mail was refused with its attachments: " .. problem)
    return true
end

--- Records which parts a mail that was sent has lacked.
---@param ctx PluginContext
---@param facts MailFacts
---@param without table<string, string> The problem of each plugin.
function M.record(ctx, facts, without)
    local order, missing = facts.job.order, {}
    for plugin, problem in pairs(without) do
        missing[#missing + 1] = { plugin = plugin, problem = problem, expires_at = now() + KEEP_MS }
        ctx.log.warn(("the mail for order %s lacks the part of the plugin %s: %s"):format(order, plugin, problem))
    end
    -- An error must not fail the job, which would send the mail again.
    if missing[1] or facts.was_incomplete then pcall(ctx.set, ctx, PREFIX .. order, missing[#missing]) end
end

--- The check `parts`.
---@param tx Tx
function M.check(tx)
    local keys = tx:keys(PREFIX, nil, 100)
    if not keys[1] then return "ok", "no mail has lacked the part of another plugin" end
    local first, order = tx:get(keys[1]), keys[1]:sub(#PREFIX + 1)
    return "warn", ("%s%d orders got their tickets without the part of a plugin; for %s, %s failed: %s")
        :format(#keys == 100 and "at least " or "", #keys, order, first.plugin, first.problem),
        ("correct the plugin %s, then run `mail-tickets %s`; the warning ends after 7 days"):format(first.plugin, order)
end

return M
