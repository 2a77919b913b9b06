--- Converts a price list between its definition, which people write with ordinary amounts such as "12.50", and its
--- stored form, which has minor units (docs/sell/season.md).
local code_data = require "features.codes.code_data"
local money = require "usher.money"
local reject_field = require("base.errors").reject_field
local shapes = require "base.shapes"
local words = require "base.cells.words"

local M = {}

local CATEGORIES_MAX, TYPES_MAX, CODES_MAX = 64, 12, 50
local CHARGES_MAX = 6 -- An order can have eight charges, and two of them are reserved for discounts.
local NAME_BYTES_MAX, CATEGORY_BYTES_MAX, CODE_BYTES_MAX = 60, 128, 40
local AMOUNT_MAX = 10 ^ 12

---@class StoredTicketType
---@field type string
---@field name string
---@field staff_only? true
---@field companion? true Each such ticket needs a wheelchair space in its order.
---@field prices table<string, integer>
---@field except? string[]
---@field to? integer When its sale ends.
---@field quota? integer How many such tickets each date can have.
---@field quota_of? string The type whose quota its tickets count toward.
---@field instead_of? string The type in whose place it is offered until then, or "" for the standard ticket.

---@class StoredFee
---@field text string
---@field amount? integer
---@field percent? number
---@field per? string
---@field refundable? false
---@field channel? "online"|"counter" Only sales in this channel pay it.

--- The stored form of a price list. All amounts are in minor units.
---@class StoredPriceList
---@field name? string
---@field currency string
---@field prices table<string, integer> The standard price of each category. `default` covers all others.
---@field full_price_name? string What the venue calls the standard ticket.
---@field types StoredTicketType[]
---@field fees StoredFee[]
---@field taxes { text: string, percent: number, included: boolean }[]
---@field codes string[] The promotion codes. Their terms are stored with all other codes (codes/code_data.lua).
---@field stack_codes? true Whether an order can use several of the codes.
---@field changed_at? integer When the list was last stored.

local function child_path(path, key) return path == "" and key or path .. "." .. key end

--- Rejects the request unless `value` is a JSON object whose keys are in the set `known`.
local function check_object(path, value, known)
    shapes.accept(shapes.record(known, { json = true }), path, value, "the price list")
end

--- Returns a list with the result of `read(path, element)` for each element of an optional JSON array.
local function read_list(path, list, count_max, read)
    if list ~= nil and not (type(list) == "table" and (json.is_list(list) or next(list) == nil)) then
        reject_field(path, "must be a list")
    end
    if list and #list > count_max then reject_field(path, "can have at most %d entries", count_max) end
    local out = json.list {}
    for i = 1, list and #list or 0 do out[i] = read(("%s[%d]"):format(path, i), list[i]) end
    return out
end

--- Validates a required single-line text field, and returns it without surrounding spaces.
local function read_text(path, value, bytes_max)
    local can_trim = type(value) == "string" and #value <= 2 * bytes_max -- Trimming a huge string would be slow.
    local text = can_trim and value:match "^%s*(.-)%s*$" or "" -- The empty string is rejected below.
    if text == "" or #text > bytes_max or text:find "%c" then
        reject_field(path, "must be a line of text with 1 to %d bytes", bytes_max)
    end
    return text
end

--- Returns an optional boolean field of a price list, and rejects a value of any other type.
local function read_flag(path, value)
    if value ~= nil and type(value) ~= "boolean" then reject_field(path, "must be true or false") end
    return value
end

--- Parses an amount that is given as a string such as "12.50", and returns it in minor units. JSON numbers are rejected
--- as ambiguous, because the rest of the API reads them as minor units.
local function read_amount(path, value, currency, least)
    if type(value) ~= "string" then
        reject_field(path, 'must be an amount in quotes, such as "%s"', money.decimal(1250, currency))
    end
    local amount, message = money.parse(value, currency)
    if not amount then reject_field(path, "%s", message) end
    if amount < least or amount > AMOUNT_MAX then
        reject_field(path, "must be between %s and %s",
            money.decimal(least, currency), money.decimal(AMOUNT_MAX, currency))
    end
    return amount
end

--- Validates a percentage and returns it as a number. `value` is a number, or text such as "7.5" or "7,5".
local function read_percent(path, value)
    local number = value
    if type(value) == "string" then
        local digits = #value <= 16 and words.normalize(value):match "^%s*(%d+[.,]?%d*)%s*%%?%s*$"
        number = digits and tonumber((digits:gsub(",", ".")))
    end
    if not code_data.PERCENT.accepts(number) then
        reject_field(path, "must be a percentage above 0 and up to 100, with at most three decimals")
    end
    return number
end

--- Returns a positive integer that is given as a number or as a string of digits. Returns nil for nil, and rejects any
--- other value.
local function read_count(path, value)
    if value == nil then return nil end
    local count = type(value) == "string" and tonumber(value:match "^%d+$" or "") or value
    count = type(count) == "number" and math.tointeger(count)
    if not count or count < 1 or count > AMOUNT_MAX then reject_field(path, "must be a whole number, 1 or more") end
    return count
end

--- Validates the `amount` or `percent` of a fee or a promotion code. Returns a table with that field and with `per`,
--- which is "ticket" or "order". If `entry` has no `per`, an amount gets `default_per` and a percentage gets none.
local function read_amount_or_percent(path, entry, currency, default_per)
    if (entry.amount == nil) == (entry.percent == nil) then
        reject_field(path, "needs either an amount or a percent")
    end
    if entry.per ~= nil and entry.per ~= "ticket" and entry.per ~= "order" then
        reject_field(path .. ".per", 'must be "ticket" or "order"')
    end
    if entry.percent ~= nil then
        return { percent = read_percent(path .. ".percent", entry.percent), per = entry.per }
    end
    return { amount = read_amount(path .. ".amount", entry.amount, currency, 1), per = entry.per or default_per }
end

--- Validates a price list's table of prices, and returns a map from categories to prices in minor units.
local function read_prices(path, prices, currency)
    if type(prices) ~= "table" or json.is_list(prices) then reject_field(path, "must be a JSON object") end
    local out, categories = {}, {}
    for category in pairs(prices) do categories[#categories + 1] = category end
    if #categories == 0 or #categories > CATEGORIES_MAX then
        reject_field(path, "must have a price for 1 to %d categories", CATEGORIES_MAX)
    end
    table.sort(categories)
    for _, category in ipairs(categories) do
        if category == "" or #category > CATEGORY_BYTES_MAX then
            reject_field(path, "a category's name must have 1 to %d bytes", CATEGORY_BYTES_MAX)
        end
        out[category] = read_amount(child_path(path, category), prices[category], currency, 0)
    end
    return out
end

--- Replaces each run of spaces and punctuation with one hyphen, and removes hyphens from both ends.
local function hyphenate(text)
    -- In UTF-8, these are the Latin-1 symbols, general punctuation, CJK punctuation and the byte order mark.
    for _, unicode_punctuation in ipairs { "\194[\128-\191]", "\226[\128\129].", "\227\128.", "\239\187\191" } do
        text = text:gsub(unicode_punctuation, " ")
    end
    return (text:gsub("[^%w_\128-\255]+", "-"):match "^%-*(.-)%-*$")
end

--- Validates the categories in which a ticket type's `default` price does not apply. Returns nil if there are none.
local function read_except(path, list, prices)
    local categories = read_list(path, list, CATEGORIES_MAX, function(element_path, category)
        if type(category) ~= "string" or category == "" or #category > CATEGORY_BYTES_MAX then
            reject_field(element_path, "a category's name must have 1 to %d bytes", CATEGORY_BYTES_MAX)
        end
        if prices[category] then reject_field(element_path, "the ticket type has a price for '%s'", category) end
        return category
    end)
    return categories[1] and categories
end

--- Returns an optional time in milliseconds.
local function read_time(path, value)
    if value == nil or math.type(value) == "integer" then return value end
    local is_time, ms = pcall(require("usher.time").ms, type(value) == "string" and value or "")
    return is_time and ms or reject_field(path, 'must be a time such as "2027-05-01 10:00 Europe/Berlin"')
end

local TYPE_FIELDS = { type = true, name = true, staff_only = true, companion = true, prices = true, except = true,
    to = true, quota = true, quota_of = true, instead_of = true }

--- Gives a new type another ID if a renamed type has kept the one that its name would give it.
local function avoid_kept_ids(types, entries)
    local name_of = {}
    for i, one in ipairs(types) do
        if entries[i].type then name_of[one.type] = one.name:lower() end
    end
    for i, one in ipairs(types) do
        local stem, number = one.type, 1
        while not entries[i].type and name_of[one.type] and name_of[one.type] ~= one.name:lower() do
            number = number + 1
            one.type = stem .. "-" .. number
        end
    end
end

--- Validates a price list's ticket type and returns its stored form. By default, its ID is derived from its name:
--- "Under 26" becomes "under-26".
local function read_type(path, entry, currency)
    check_object(path, entry, TYPE_FIELDS)
    local name = read_text(path .. ".name", entry.name or entry.type, NAME_BYTES_MAX)
    local id = entry.type ~= nil and read_text(path .. ".type", entry.type, NAME_BYTES_MAX)
        or hyphenate(name):lower()
    if id == "" or id ~= hyphenate(id) then
        reject_field(path .. (entry.type and ".type" or ".name"),
            "'%s' cannot be a ticket type; use letters, digits and hyphens", entry.type or name)
    end
    local prices = read_prices(path .. ".prices", entry.prices, currency)
    return { type = id, name = name, staff_only = read_flag(path .. ".staff_only", entry.staff_only) or nil,
        companion = read_flag(path .. ".companion", entry.companion) or nil,
        prices = prices, except = read_except(path .. ".except", entry.except, prices),
        to = read_time(path .. ".to", entry.to), quota = read_count(path .. ".quota", entry.quota),
        quota_of = entry.quota_of, instead_of = entry.instead_of }
end

--- Validates each `instead_of` and `quota_of`, and replaces a type's name in it with its ID.
local function link_stages(types)
    local ids, quota_ids = { [""] = "" }, {}
    for _, key in ipairs { "name", "type" } do
        for _, kind in ipairs(types) do
            if kind.instead_of == nil then ids[kind[key]] = kind.type end
            if kind.quota then quota_ids[kind[key]] = kind.type end
        end
    end
    for i, kind in ipairs(types) do
        if kind.quota_of ~= nil then
            kind.quota_of = not kind.quota and quota_ids[kind.quota_of] or reject_field(
                ("types[%d].quota_of"):format(i), "must be a ticket type with a `quota`, and this one must have none")
        end
        if kind.instead_of ~= nil then
            kind.instead_of = ids[kind.instead_of] or reject_field(("types[%d].instead_of"):format(i),
                'must be a ticket type that has no `instead_of`, or "" for the standard ticket')
            if not (kind.to or kind.quota or kind.quota_of) then
                reject_field(("types[%d].quota"):format(i), "a type with `instead_of` needs `to` or `quota`")
            end
        end
    end
end

local FEE_FIELDS = { text = true, amount = true, percent = true, per = true, refundable = true, channel = true }

--- Validates a price list's fee and returns its stored form. A fixed amount is charged per ticket by default.
local function read_fee(path, entry, currency)
    check_object(path, entry, FEE_FIELDS)
    local text = read_text(path .. ".text", entry.text, NAME_BYTES_MAX)
    local fee = read_amount_or_percent(path, entry, currency, "ticket")
    if fee.percent and fee.per then reject_field(path .. ".per", "applies only to an amount") end
    if entry.channel ~= nil and entry.channel ~= "online" and entry.channel ~= "counter" then
        reject_field(path .. ".channel", 'must be "online" or "counter"')
    end
    fee.text, fee.channel = text, entry.channel
    if read_flag(path .. ".refundable", entry.refundable) == false then fee.refundable = false end
    return fee
end

local TAX_FIELDS = { text = true, percent = true, included = true }

--- Validates a price list's tax and returns its stored form. The definition must say whether the prices include the
--- tax, because that differs between countries.
local function read_tax(path, entry)
    check_object(path, entry, TAX_FIELDS)
    if entry.included == nil then
        reject_field(path .. ".included", "must be true if the prices include the tax, and false if it is added")
    end
    return { text = read_text(path .. ".text", entry.text, NAME_BYTES_MAX),
        percent = read_percent(path .. ".percent", entry.percent),
        included = read_flag(path .. ".included", entry.included) }
end

local CODE_FIELDS = { code = true, amount = true, percent = true, per = true, uses = true, per_customer = true,
    from = true, to = true }

--- Validates a price list's promotion code. Returns a table with the normalized text (`code`) and the terms (`spec`).
--- The terms have the form that features/codes/code_data.lua uses for codes of the kind "voucher".
local function read_code(path, entry, currency)
    check_object(path, entry, CODE_FIELDS)
    local name = code_data.normalize(read_text(path .. ".code", entry.code, CODE_BYTES_MAX))
    local spec = read_amount_or_percent(path, entry, currency, "order")
    spec.kind, spec.from, spec.to = "voucher", entry.from, entry.to
    spec.uses = read_count(path .. ".uses", entry.uses)
    spec.unlimited = spec.uses == nil or nil -- Use nil instead of false, so that the field is left out.
    spec.per_customer = read_count(path .. ".per_customer", entry.per_customer)
    local validated_spec, problem = code_data.read(name, spec)
    if not validated_spec then
        ---@cast problem string
        local field = problem:match "^(%l+) must be a time" -- Find the field to blame: "from" or "to".
        -- If the error names no field and the voucher has both times, assume that `to` is too early.
        if not field and spec.from and spec.to then field = "to" end
        reject_field(field and child_path(path, field) or path, "%s", problem)
    end
    return { code = name, spec = validated_spec }
end

--- Rejects the request if two entries of `list` have the same value for `key`. `seen` is the set of values that are
--- already in use, and `field` names the field in the error.
local function check_unique(path, list, key, field, seen)
    for i, entry in ipairs(list) do
        if seen[entry[key]] then
            reject_field(("%s[%d].%s"):format(path, i, field), "'%s' is listed twice", entry[key])
        end
        seen[entry[key]] = true
    end
end

local LIST_FIELDS = { name = true, currency = true, prices = true, types = true, fees = true, taxes = true,
    codes = true, stack_codes = true, full_price_name = true }

--- Validates the definition of a price list. Rejects the request with BADARG if it is invalid.
---@param text string The definition as JSON.
---@return StoredPriceList list
---@return table<string, CodeSpec> codes The terms of each promotion code.
function M.read(text)
    local given = json.decode(text)
    check_object("", given, LIST_FIELDS)
    local currency = type(given.currency) == "string" and given.currency:upper():match "^%s*(%u%u%u)%s*$"
        or reject_field("currency", 'must be an ISO 4217 code such as "EUR"')
    -- Validates each element of the array given[field] with `read`, and returns the list of results.
    local function entries(field, count_max, read)
        return read_list(field, given[field], count_max, function(path, entry) return read(path, entry, currency) end)
    end
    local name = given.name ~= nil and read_text("name", given.name, 4 * NAME_BYTES_MAX) or nil
    local list = { name = name, currency = currency, prices = read_prices("prices", given.prices, currency),
        types = entries("types", TYPES_MAX, read_type), fees = entries("fees", CHARGES_MAX, read_fee),
        taxes = entries("taxes", CHARGES_MAX, read_tax), codes = json.list {},
        stack_codes = read_flag("stack_codes", given.stack_codes) or nil }
    avoid_kept_ids(list.types, given.types)
    if given.full_price_name ~= nil then
        list.full_price_name = read_text("full_price_name", given.full_price_name, NAME_BYTES_MAX)
    end
    if #list.fees + #list.taxes > CHARGES_MAX then
        reject_field("taxes", "a price list can have at most %d fees and taxes together", CHARGES_MAX)
    end
    local codes, specs = entries("codes", CODES_MAX, read_code), {}
    local texts = {} -- Shared by fees and taxes, so that a fee and a tax cannot have the same text.
    -- Reject duplicates. The third argument is the field to compare, and the fourth is its name in error messages.
    check_unique("types", list.types, "type", "name", {})
    link_stages(list.types)
    check_unique("fees", list.fees, "text", "text", texts)
    check_unique("taxes", list.taxes, "text", "text", texts)
    check_unique("codes", codes, "code", "code", {})
    for i, one in ipairs(codes) do list.codes[i], specs[one.code] = one.code, one.spec end
    return list, specs
end

--- Validates the prices in which a date differs from `list`. Returns nil if there are none.
---@param text string The definition as JSON.
---@param list StoredPriceList
---@param categories string[] Those of the date.
---@return OwnPrices?
function M.read_own(text, list, categories)
    local given, known_types = json.decode(text), {}
    for _, kind in ipairs(list.types) do known_types[kind.type] = true end
    local function read(path, prices, kind)
        local known = {}
        for _, category in ipairs(categories) do
            local price = require("features.price_data.price_lists").ticket_price(list, category, kind)
            known[category] = price and true or nil
        end
        check_object(path, prices, known)
        return next(prices) and read_prices(path, prices, list.currency)
    end
    check_object("", given, { prices = true, types = true })
    if given.types ~= nil then check_object("types", given.types, known_types) end
    local own = { prices = given.prices ~= nil and read("prices", given.prices) or {}, types = {} }
    for kind, prices in pairs(given.types or {}) do own.types[kind] = read("types." .. kind, prices, kind) end
    return (next(own.prices) or next(own.types)) and own
end

--- Converts a stored price list back to a definition that M.read accepts.
---@param list StoredPriceList
---@param codes table<string, CodeSpec> The terms of its promotion codes. A code without terms is omitted.
---@return table definition
function M.describe(list, codes)
    local function decimal(amount) return amount and money.decimal(amount, list.currency) end
    local function decimals(prices)
        local out = {}
        for category, price in pairs(prices) do out[category] = decimal(price) end
        return out
    end
    local out = { name = list.name, currency = list.currency, prices = decimals(list.prices), types = json.list {},
        fees = json.list {}, taxes = list.taxes, codes = json.list {}, stack_codes = list.stack_codes,
        full_price_name = list.full_price_name }
    for i, one in ipairs(list.types) do
        out.types[i] = { type = one.type, name = one.name, staff_only = one.staff_only, prices = decimals(one.prices),
            except = one.except, companion = one.companion, to = one.to, quota = one.quota,
            quota_of = one.quota_of, instead_of = one.instead_of }
    end
    for i, fee in ipairs(list.fees) do
        out.fees[i] = { text = fee.text, amount = decimal(fee.amount), percent = fee.percent, per = fee.per,
            refundable = fee.refundable, channel = fee.channel }
    end
    for _, name in ipairs(list.codes) do
        local code = codes[name]
        out.codes[#out.codes + 1] = code and { code = name, amount = decimal(code.amount), percent = code.percent,
            per = code.per, uses = code.uses, per_customer = code.per_customer, from = code.from, to = code.to }
    end
    return out
end

return M
