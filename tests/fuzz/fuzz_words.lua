-- Fuzzes the parsers of short texts that are written in Lua. The first byte selects the parser. Each returns a result
-- or rejects the text, and reads back what its counterpart writes.
local checks = ...
local terminal = {} -- The console's functions in C. The parsers only read keys through them.
require("base.host").provided["console/native"] = terminal

local amounts = require "base.cells.amounts"
local calendar = require "base.calendar"
local crypto = require "usher.crypto"
local csv = require "usher.csv"
local dates = require "base.cells.dates"
local email = require "usher.email"
local highlight = require "console.prompt.highlight"
local html = require "usher.html"
local keys = require "console.editor.keys"
local money = require "usher.money"
local s3 = require "base.s3"
local url = require "usher.url"

local function check_csv(text)
    csv.decode(text, { header = true })
    local rows = csv.decode(text)
    if not rows or not utf8.len(text) or text:find "\0" then return end -- Zero bytes suggest UTF-16.
    local again = assert(csv.decode(csv.encode(rows, { bom = true }), { separator = "," }))
    for i, row in ipairs(rows) do assert(table.concat(again[i], "\0") == table.concat(row, "\0"), "a cell changes") end
end

local function check_url(text)
    assert(url.decode(url.encode(text)) == text)
    local fields = url.parse_query(text)
    for name, value in pairs(url.parse_query(url.query(fields))) do assert(fields[name] == value) end
    local parts = url.parse(text)
    assert(not parts or not parts.host:find "[@/\\]" and parts.path:find "^/")
end

local function check_money(text)
    for _, currency in ipairs { "EUR", "JPY", "KWD" } do
        local amount = amounts.read(text, currency)
        assert(not amount or money.parse(money.decimal(amount, currency), currency) == amount)
    end
    amounts.plain(text, "comma", #text % 2 == 0)
end

local function check_date(text)
    calendar.parse(text)
    require("base.time_zone").parse(text)
    local clock, date = dates.clock(text), dates.read(text, ({ "dmy", "mdy", "ymd" })[#text % 4])
    assert(not clock or dates.clock(clock) == clock, "a time changes on its second reading")
    assert(not date or dates.read(date) == date, "a date changes on its second reading")
end

local function check_email(text)
    assert(not (email.for_relay(text) or ""):find "[\r\n\0]", "an address can add a header")
    assert(not email.is_valid(text) or email.same(text, email.normal(text)))
end

local function check_template(text)
    local ok, result = pcall(function() return html.template(text) { a = "<\0>", list = { { a = "<\0>" } } } end)
    assert(ok or result:find "html.template: line %d+: ", result)
    assert(not ok or text:find "\0" or not result:find "<\0", "a value is not escaped")
end

local function check_highlight(text)
    if text:find "\27" then return end
    assert(highlight.lua(text):gsub("\27%[[%d;]*m", "") == text, "colors change the code")
    assert(highlight.command(text):gsub("\27%[[%d;]*m", "") == text, "colors change the command")
end

local function check_keys(text)
    terminal.read_byte = text:gmatch "."
    for key in keys.read, keys.byte do
        assert(utf8.len(key))
        if key == keys.PASTE then assert(not (keys.read_paste(keys.byte) or ""):find "[\27\r]") end
    end
end

local function check_listing(text)
    local body
    local function respond()
        local response = { status = text:find "<Error" and 404 or 200, body = body or "" }
        body = nil -- A listing may ask for a next page.
        return response
    end
    local folder = s3.open({ url = "https://store.example/bucket/folder", region = "r", key_id = "k", secret = "s" },
        respond, function() return 0 end)
    for _, list in ipairs { folder.list, folder.versions } do
        body = text
        checks.may_reject(list, folder)
    end
end

local function check_code(text)
    require("console.scratch.definitions").parse(text)
    if load(text, "", "t") then require("console.scratch.policy_text").read(text) end
end

local PO_HEADER = 'msgid "" msgstr "Language: pl\\nPlural-Forms: nplurals=2; plural=n>1;"\n'
local PO_SOURCES = { { group = "g", key = "a", text = "{a}" }, { group = "g", key = "b", text = "b", plural = "{b}" } }

local function check_po(text)
    local po, translation = require "base.languages.po", require "base.languages.translation"
    local in_entry = 'msgctxt "g:a" msgid "{a}" msgstr "' .. text .. '"'
    for _, file in ipairs { text, PO_HEADER .. text, PO_HEADER .. in_entry } do
        local parsed, result = po.read(file), translation.read(file, PO_SOURCES)
        local again = parsed and assert(po.read(PO_HEADER .. po.write(parsed.entries)))
        for i, entry in ipairs(parsed and parsed.entries or {}) do
            assert(table.concat(entry.texts, "\0") == table.concat(again.entries[i].texts, "\0"), "a text changes")
        end
        local accepted = result and (result.groups.g or {}).a
        assert(not accepted or utf8.len(accepted) and accepted:find "{a}" and not accepted:find "%c")
    end
    local forms = require("base.languages.plural_forms").read("nplurals=3; plural=" .. text)
    assert(not forms or #forms.choices == 200 and not forms.choices:find "[^012]")
end

local PARSERS = {
    check_csv, check_url, check_money, check_date, check_email, check_template, check_highlight, check_keys,
    check_listing, check_code,
    require("base.command_line").split,
    require("base.recovery_key").master_key,
    require("console.help.text").wrapped,
    require("features.backups.offsite_files").parse,
    require("base.bank_codes").is_iban,
    require("base.bank_codes").references_in,
    require("features.price_lists.format").read,
    require("features.waiting_room.draw").read_token,
    function(text) return require("console.connection.address").split("--address", text) end,
    function(text) return require("features.items.catalogue").parse { text } end,
    function(text) return crypto.from_hex(text), crypto.from_base64url(text) end,
    check_po,
}

return function(data) checks.may_reject(PARSERS[(data:byte() or 0) % #PARSERS + 1], data:sub(2)) end
