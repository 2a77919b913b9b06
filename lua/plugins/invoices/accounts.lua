-- An `account` is a school or a company that may buy in the shop with a secret code, and pay later.
local addresses = require "usher.email"
local billing = require "billing"
local crypto = require "usher.crypto"
local parties = require "parties"
local seller = require "seller"
local words = require "words"

local M = {}

local function hash_of(code) return crypto.hex(crypto.sha256((code:upper():gsub("[%s-]", "")))) end

local function add(tx, req)
    seller.need(tx)
    if not addresses.is_valid(req.email) then
        deny { code = "BADARG", message = "the email must be an address such as office@school.example" }
    end
    local code = select(2, tx:new_secret()):sub(1, 20):upper():gsub("....", "%0-", 4)
    local id = hash_of(code):sub(1, 8)
    tx:records "account":put(id, { buyer = parties.read(req), email = req.email, hash = hash_of(code) })
    return { account = id, code = code, message = words.label("account_added", { code = code }) }
end

local function remove(tx, req)
    local accounts = tx:records "account"
    if not (#req.account == 8 and accounts:get(req.account)) then
        deny { code = "NOTFOUND", message = "there is no account with this ID" }
    end
    accounts:delete(req.account)
    return { message = words.saved }
end

--- The invoice goes to the account's own address, so that its owner sees every use of the code.
local function buy(tx, req)
    local order, account = req.order, tx:records "account":find { hash = hash_of(req.code) }[1]
    local language = (order.contact or {}).language
    if order.status ~= "held" then deny { code = "CONFLICT", message = "the order is not a hold" } end
    if not account then return deny { code = "NOTFOUND", message = words.say(language, "bad_code") } end
    account.buyer.reference = req.reference or account.buyer.reference
    billing.prepare(tx, order,
        { customer = order.customer, buyer = parties.read(account.buyer, language), on_account = true,
            account = account.id })
    if not (order.contact or {}).email then
        tx:set_contact(order, { name = account.buyer.name, email = account.email, language = language })
    end
    return tx:confirm_sale(order)
end

---@param tx Tx
---@param order Order
---@return boolean?
function M.may_pay_later(tx, order) return billing.recipient(tx, order, {}).on_account end

local function is_offered(tx, _, order)
    return order.balance > 0 and tx:records "account":find({}, { limit = 1 })[1] ~= nil
end

local function offer_text(tx)
    return { text = words.label("account_offer", { days = tx.plugin.settings.due_days }), keeps_contact = true }
end

local function account_ids(tx)
    local ids = {}
    for account in tx:records "account":each() do ids[#ids + 1] = account.id end
    return ids
end

M.commands = {
    parties.command { name = "add-invoice-account", access = "operator", staff_role = "manager", run = add,
        summary = "Let a school or a company buy on account, and show its code once",
        args = { { "email", "string", means = "email", help = "where its invoices and reminders go" } } },
    command { name = "remove-invoice-account", group = "orders", access = "operator", staff_role = "manager",
        summary = "Void the code of an account", run = remove,
        args = { { "account", "string", means = "account", complete = account_ids, help = "the account's ID" } } },
    command { name = "buy-on-account", group = "orders", summary = "Book a hold with the code of an account", run = buy,
        args = { { "order", "order", help = "the hold's ID" },
            { "code", "string", means = "token", help = "the account's code" } },
        options = { { "reference", "string", means = "reference", secret = true,
            help = "the buyer's reference for the invoice" } },
        guest = { args = { "order", "code", "reference" }, order = "order", held = true, books = true,
            form = { title = words.on_account, button = words.account_button, step = "payment",
                labels = { code = words.code, reference = words.reference }, show = is_offered,
                details = offer_text } } },
}

return M
