-- The texts of the documents, mails and forms.
local words = require "usher.words"

---@type table<string, any>
local M = words.declare("plugins/invoices", {
    invoice = "Invoice",
    credit_note = "Credit note",
    seller = "Seller",
    buyer = "Buyer",
    name = "Company or person",
    street = "Street and number",
    postcode = "Postcode",
    city = "City",
    country_name = "Country",
    country = "Country code, such as GB",
    tax_number = "VAT ID or tax number",
    reference = "Buyer’s reference",
    date = "Date",
    order = "Order",
    refers_to = "Refers to invoice",
    due = "Due date",
    currency = "Currency",
    description = "Description",
    quantity = "Quantity",
    rate = "Tax rate",
    net = "Net",
    gross = "Gross",
    tax = "Tax",
    amount = "Amount",
    total = "Total",
    untaxed = "Without tax",
    supply = "Date of supply",
    unit = "Unit price, net",
    exempt = "Exempt from VAT",
    taxed_later = "Gift cards are taxed when they are redeemed",
    ticket = "Ticket",
    adjustment = "Price adjustment",
    retained = "Retained amount",
    booking_fee = "Booking fee",
    cancellation_fee = "Cancellation fee",
    change_fee = "Change fee",
    kept_difference = "Non-refundable difference",
    vat = "VAT",
    settled = "Nothing remains to be paid.",
    to_pay = "To be paid: {amount}.",
    transfer = "Please transfer {amount} to {iban}, with the reference {number}.",

    month = "Month",
    choose_month = "Choose this month",
    month_archive = "Download all documents of {month} (ZIP)",

    -- Mails
    attached = "Attached: {titles}.",
    greeting = "Hello {name},",
    greeting_plain = "Hello,",
    invoice_text = "Invoice {number} for {amount} is attached. It is for your order {order}.",
    credit_note_text = "Credit note {number} for {amount} is attached. It is for your order {order}.",
    corrects = "It corrects invoice {number}, because the order or its billing details have changed.",
    due_on = "It is due on {due}.",
    bank = "Please transfer this amount with the reference below.\n\nAccount holder: {holder}\nIBAN: {iban}\nAmount: "
        .. "{amount}\nReference: {number}",
    reminder = "Payment reminder: {number}",
    overdue = "Invoice {number} was due on {due}. If you have paid it since, ignore this mail.",

    -- The shop
    address_title = "Billing address",
    address_step = "Put an address on the invoice",
    address_text = "We keep invoices for as long as the law requires.",
    save = "Save",
    saved = "Saved.",
    reissued = "Your new invoice is ready.",
    missing = "{field}: fill this in.",
    bad_text = "{field}: enter one line of up to {max} bytes.",
    has_email = "{field}: leave out the email address.",
    bad_country = "{field}: no country has this code.",
    on_account = "Buy on account",
    code = "Account code",
    account_offer = "For schools and companies that have a code from us. You pay within {days} days. You get the "
        .. "tickets, and we send the invoice to the address of your account.",
    due_by = "{title} is due on {due}.",
    bad_code = "No account has this code.",
    account_button = "Order with obligation to pay",

    -- The staff page
    invoices = "Invoices",
    accounts = "On account",
    no_seller = "Sales get invoices once you have entered the seller.",
    no_iban = "Invoices do not say where to transfer the money. An administrator can enter the IBAN under Plugins.",
    zone = "Time zone, such as Europe/London",
    exemption = "Legal reason for sales without tax",
    number = "Number",
    search = "Search",
    more = "More",
    none = "None.",
    overdue_invoices = "Overdue invoices",
    unpaid = "Unpaid invoices",
    replace = "Credit the invoices of this order, and issue a new one?",
    email = "Email address",
    account_list = "Accounts",
    add_account = "Add an account",
    account_added = "Give this code to the buyer. It is shown only once: {code}",
    remove = "Remove",
    remove_account = "Remove this account? Its code stops working.",
})

---@param language? string
---@param key string
---@param values? table What replaces each `{name}`.
---@return string
function M.say(language, key, values) return words.say(M[key], language, values) end

--- Returns a text in all languages.
---@param key string
---@param values table
---@return table<string, string>
function M.label(key, values) return words.fill(M[key], values) end

return M
