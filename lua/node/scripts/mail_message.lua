--- Formats an e-mail message (RFC 5322 and MIME). Names, subjects and file names are encoded, so that no text from a
--- user can add a header or a recipient.
local codecs = require "base.codecs"
local crypto = require "usher.crypto"
local email = require "usher.email"
local safe_text = require "base.safe_text"
local url = require "usher.url"

local M = {}

-- ---- Headers ----

-- The longest header text that is sent unencoded. Longer text is MIME-encoded, which also splits it into short lines.
local PLAIN_TEXT_BYTES_MAX = 68
-- The number of text bytes that are encoded on one header line. The line then fits RFC 2047's limit of 76 characters.
local ENCODED_WORD_BYTES = 39

--- Returns text as one line of valid UTF-8. If the text is invalid UTF-8, each of its non-ASCII bytes becomes "?".
local function single_line(text)
    text = text:gsub("%c+", " ")
    return utf8.len(text) and safe_text.line(text, " ") or (text:gsub("[\128-\255]", "?"))
end

--- Encodes text for a mail header, as pieces of the form "=?UTF-8?B?BASE64?=". RFC 2047 calls them encoded words. Each
--- piece is on its own line, and contains only whole UTF-8 characters.
local function encoded_words(text)
    local words, start = {}, 1
    while start <= #text do
        local next_start = math.min(start + ENCODED_WORD_BYTES, #text + 1)
        -- If `next_start` is in the middle of a UTF-8 character, move it back to the character's first byte.
        if next_start <= #text then next_start = utf8.offset(text, 0, next_start) end
        words[#words + 1] = "=?UTF-8?B?" .. crypto.base64(text:sub(start, next_start - 1)) .. "?="
        start = next_start
    end
    return table.concat(words, "\r\n ")
end

--- Returns whether a mail header can contain the text without encoding. The text must be short and consist of printable
--- ASCII characters. It must not contain "=?", which marks the start of MIME-encoded text.
local function is_plain(text)
    return #text <= PLAIN_TEXT_BYTES_MAX and not text:find "[^ -~]" and not text:find("=?", 1, true)
end

--- Returns text as a safe header value. The value is on one line, and is MIME-encoded unless it is short, printable
--- ASCII.
local function header_text(text)
    text = single_line(text)
    return is_plain(text) and text or encoded_words(text)
end

--- Converts an address to the form { name =, address = }. The input may be "a@b", "Name <a@b>" or a table in that form.
--- The result has an ASCII domain. It is nil if the address is invalid, or if the string is longer than 1,000 bytes.
---@param value string|MailAddress
---@return MailAddress?
function M.mailbox(value)
    if type(value) == "string" and #value <= 1000 then
        -- Match `Name <a@b>` or `"Name" <a@b>`. Any other string is treated as a bare address.
        local name, address = value:match '^"?([^<>@%c]-)"? ?<([^<>]*)>$'
        value = { name = name, address = address or value }
    end
    local address = type(value) == "table" and email.for_relay(value.address)
    return address and { name = value.name, address = address } or nil
end

--- Formats a list of mailboxes for a From, To, Cc or Reply-To header.
local function format_mailboxes(mailboxes)
    local parts = {}
    for i, mailbox in ipairs(mailboxes) do
        local name = single_line(mailbox.name or "")
        if is_plain(name) then
            name = '"' .. name:gsub('["\\]', "\\%0") .. '"' -- Escape " and \, and put the name in quotes.
        else
            name = encoded_words(name) .. "\r\n" -- The address follows on a new line.
        end
        -- An empty name has become a pair of quotes. In that case, write only the address.
        parts[i] = name == '""' and mailbox.address or ("%s <%s>"):format(name, mailbox.address)
    end
    return table.concat(parts, ",\r\n ")
end

local WEEKDAYS, MONTHS = "MonTueWedThuFriSatSun", "JanFebMarAprMayJunJulAugSepOctNovDec"

--- Formats a date in UTC for the Date header.
local function format_date(date)
    -- WEEKDAYS and MONTHS are strings of three-letter names.
    local weekday = WEEKDAYS:sub(date.weekday * 3 - 2, date.weekday * 3)
    local month = MONTHS:sub(date.month * 3 - 2, date.month * 3)
    return ("%s, %02d %s %d %02d:%02d:%02d +0000"):format(weekday, date.day, month, date.year, date.hour, date.minute,
        date.second)
end

-- ---- Parts of the body. Each is a list of strings, so that nesting it does not copy its content. ----

--- Returns a MIME part with the given headers. The content is base64-encoded, so that it cannot contain a MIME boundary
--- or an overlong line.
local function single_part(headers, content, is_text)
    return { headers .. "\r\nContent-Transfer-Encoding: base64\r\n\r\n", codecs.crypto.mime_base64(content, is_text) }
end

--- Returns a UTF-8 MIME part of type text/SUBTYPE, with CR LF line endings.
local function text_part(subtype, text)
    return single_part("Content-Type: text/" .. subtype .. "; charset=UTF-8", text, true)
end

--- Returns the MIME part of an attachment. A file name with unusual characters is encoded as in RFC 2231. Some versions
--- of Outlook cannot read that, so the type repeats the name as encoded words.
local function attachment_part(file, content_id)
    local name, media_type = file.name, file.type or "application/octet-stream"
    local parameter = 'filename="' .. name .. '"'
    if not name:find "^[%w ._-]+$" then
        name = single_line(name)
        parameter = "filename*=UTF-8''" .. url.encode(name)
        media_type = ('%s;\r\n name="%s"'):format(media_type, encoded_words(name))
    end
    -- A file with an ID is displayed inside the mail, whose HTML refers to the file as "cid:ID".
    local disposition = file.id and "inline" or "attachment"
    local headers = ("Content-Type: %s\r\nContent-Disposition: %s;\r\n %s"):format(media_type, disposition, parameter)
    if file.id then headers = ("%s\r\nContent-ID: <%s>"):format(headers, content_id) end
    return single_part(headers, file.body)
end

--- Combines MIME parts into a multipart of the given subtype. If there is only one part, it returns that part
--- unchanged. If there are none, it returns nil.
local function multipart(subtype, parts)
    if #parts <= 1 then return parts[1] end
    -- A fixed boundary is safe, because the parts' contents are base64-encoded, and base64 has no "_".
    local boundary = "=_" .. subtype
    local root_type = subtype == "related" and '; type="text/html"' or ""
    local out = { 'Content-Type: multipart/' .. subtype .. '; boundary="' .. boundary .. '"' .. root_type .. "\r\n" }
    local delimiter = "\r\n--" .. boundary .. "\r\n"
    for _, part in ipairs(parts) do
        out[#out + 1] = delimiter
        table.move(part, 1, #part, #out + 1, out)
    end
    out[#out + 1] = "\r\n--" .. boundary .. "--\r\n"
    return out
end

--- Returns the Content-ID of each attachment by its `id`. A Content-ID must be unique in the world (RFC 2045, section
--- 7), because mail programs cache images by it. An `id` with a domain counts as one.
local function content_ids(attachments, unique, domain)
    local ids = {}
    for _, file in ipairs(attachments) do
        local id = file.id and tostring(file.id)
        if id then
            local digest = crypto.sha256(unique .. id .. " " .. file.body):sub(1, 16)
            ids[id] = id:find("@", 1, true) and id or crypto.hex(digest) .. "@" .. domain
        end
    end
    return ids
end

--- A "cid:" URL (RFC 2392) is the value of an attribute, or the argument of url() in a style.
local function with_content_ids(html, ids)
    local lower, pieces, from = html:lower(), {}, 1
    local at = lower:find("cid:", 1, true)
    while at do
        local id = html:sub(math.max(1, at - 2), at - 1):find "[=(\"';]%s?$" and html:match("^[%w@._-]+", at + 4)
        if ids[id] then pieces[#pieces + 1], from = html:sub(from, at + 3) .. ids[id], at + 4 + #id end
        at = lower:find("cid:", at + 4, true)
    end
    pieces[#pieces + 1] = html:sub(from)
    return table.concat(pieces)
end

--- Returns the body with its MIME headers: the text, the HTML with its images, and the other attachments.
local function format_body(message, unique, domain)
    local ids = content_ids(message.attachments or {}, unique, domain)
    local html = message.html and with_content_ids(message.html, ids)
    -- The parts are nested as mixed(alternative(text, related(HTML, images)), attachments).
    local related, alternatives, mixed = { html and text_part("html", html) }, {}, {}
    for _, file in ipairs(message.attachments or {}) do
        local is_image_in_html = file.id and html
        table.insert(is_image_in_html and related or mixed, attachment_part(file, file.id and ids[tostring(file.id)]))
    end
    -- The message can lack the text or the HTML. multipart() returns nil for an empty list, and nil adds no part.
    alternatives[1] = message.text and text_part("plain", message.text)
    alternatives[#alternatives + 1] = multipart("related", related)
    table.insert(mixed, 1, multipart("alternative", alternatives))
    return multipart("mixed", mixed)
end

local ADDRESS_HEADERS = { { "From", "from" }, { "To", "to" }, { "Cc", "cc" }, { "Reply-To", "reply_to" } }

--- Formats a validated message. Its `from`, `to`, `cc` and `reply_to` are lists of mailboxes.
---@param message table
---@param date Date The current time in UTC.
---@return string text The message with CRLF line endings.
function M.format(message, date)
    -- Messages with the same `id` get the same Message-ID, so that a receiver can recognize a repeated one.
    local unique = message.id and crypto.sha256(message.id):sub(1, 16) or crypto.random(16)
    local domain = message.from[1].address:match "@(.*)"
    local lines = { "Date: " .. format_date(date), "Subject: " .. header_text(message.subject), "MIME-Version: 1.0",
        ("Message-ID: <%s@%s>"):format(crypto.hex(unique), domain),
        "Auto-Submitted: auto-generated" } -- This header prevents out-of-office replies (RFC 3834).
    for _, names in ipairs(ADDRESS_HEADERS) do
        local header, mailboxes = names[1], message[names[2]]
        if #mailboxes > 0 then lines[#lines + 1] = header .. ": " .. format_mailboxes(mailboxes) end
    end
    local pieces = format_body(message, unique, domain)
    pieces[1] = table.concat(lines, "\r\n") .. "\r\n" .. pieces[1]
    return table.concat(pieces)
end

return M
