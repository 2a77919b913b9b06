-- The venue as its invoices name it. Each version is stored once, under a key that its documents share.
local crypto = require "usher.crypto"
local parties = require "parties"
local time = require "usher.time"
local wording = require "wording"
local words = require "words"

local M = {}

---@class InvoiceSeller: InvoiceParty
---@field zone string
---@field iban? string
---@field exemption? string
---@field texts? table<string, string> The wording of the documents that share this copy.

---@param tx Tx
---@return InvoiceSeller?
function M.get(tx) return tx:get "seller" end

---@param tx Tx
---@return InvoiceSeller
function M.need(tx)
    if not M.get(tx) then
        deny { code = "CONFLICT", message = "the invoices have no seller yet", hint = "run set-seller" }
    end
    return tx:get "seller"
end

local function transfer_iban(tx) return (tx:bank_account() or {}).iban end

--- Returns the bank account that new invoices name.
---@param tx Tx
---@return string?
function M.iban(tx) return tx.plugin.settings.iban or transfer_iban(tx) end

local function sells_on_account(tx)
    return tx:records "account":find({}, { limit = 1 })[1] or tx:records "debt":find({}, { limit = 1 })[1]
end

--- Returns today's seller, and the key of a copy that never changes.
---@param tx Tx
---@param language string That of the document.
---@param buyer? InvoiceParty
---@return InvoiceSeller seller, string key
function M.freeze(tx, language, buyer)
    local seller = M.need(tx)
    seller.texts = wording.of(language, { seller, buyer })
    seller.iban = M.iban(tx)
    seller.exemption = seller.exemption or tx.plugin.settings.exemption
    local key = "seller/" .. crypto.hex(crypto.sha256(json.encode(seller)):sub(1, 8))
    if not tx:get(key) then tx:set(key, seller) end
    return seller, key
end

---@param tx Tx
function M.check(tx)
    local seller = M.get(tx)
    if not seller then
        return "warn", "sales get no invoices", "enter the seller under Invoices on the staff page, or run set-seller"
    end
    local own, other = tx.plugin.settings.iban, transfer_iban(tx)
    if not (own or other) and sells_on_account(tx) then
        return "warn", "invoices on account name no bank account",
            "enter the IBAN under Plugins on the staff page, or run `plugin set invoices iban=IBAN`"
    end
    if own and other and own:upper():gsub(" ", "") ~= other:upper():gsub(" ", "") then
        return "warn", "invoices name another bank account than the plugin transfer",
            "unless you have two accounts, correct the setting iban of one of the plugins"
    end
    return "ok", "invoices are issued by " .. seller.name
end

local function set(tx, req)
    local seller = parties.read(req) --[[@as InvoiceSeller]]
    if not seller.tax_number then deny { code = "BADARG", message = "the seller needs a tax number" } end
    local zone = req.zone or (M.get(tx) or {}).zone or time.venue_zone()
    for _, event in ipairs(zone and {} or tx:events_by_start { backwards = true, limit = 50 }) do
        zone = zone or event.time_zone
    end
    if not (zone and pcall(time.date, tx.now, zone)) then
        deny { code = "BADARG", message = "the invoices need a time zone",
            hint = "give one as in --zone Europe/Berlin" }
    end
    seller.zone, seller.exemption = zone, parties.text(req, "exemption")
    tx:set("seller", seller)
    return { message = words.saved }
end

M.commands = {
    parties.command({ name = "set-seller", access = "operator", staff_role = "manager", run = set,
        summary = "Set the seller of future invoices",
        options = { { "zone", "string", means = "zone",
            help = "the dates' time zone; by default as before, or the venue's" },
            { "exemption", "string", means = "text", help = "the legal reason why some lines have no tax" } } }, true),
}

return M
