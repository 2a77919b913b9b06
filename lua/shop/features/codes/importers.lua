--- The kind `codes` of the command `import`: vouchers, passes and access codes, each with its own terms.
local amounts = require "base.cells.amounts"
local calendar = require "base.calendar"
local consequences_of = require "features.codes.consequences"
local fields_of = require "base.tables.fields"
local fold = require("base.codecs").fold
local headings = require "base.tables.headings"
local normalize = require("features.codes.code_data").normalize
local quote = require("base.cells.report").quote
local tables = require "usher.tables"
local time = require "usher.time"
local vocabulary = require "base.tables.vocabulary"

local CODES_PER_REQUEST = 500 -- As in `add-codes`.
local STATUSES = vocabulary.FIELDS.status.values
local PER_CUSTOMER = "per customer, per user, per person, pro kunde, par client, por cliente"
local DISCOUNTS = "discount, amount, value, price, spend, rabatt, remise, descuento"
local SHIPPING = "shipping, delivery, postage, versand, livraison, envío, spedizione, frete, verzending"
local EVERYTHING = "any, all, any product, all products, any event, all events, alle, tous, todos"
local NOT_USES = "customer, user, person, kunde, client, cliente, min, minimum, combines"

local text = require("base.labels").catalog("codes/importers", {
    title = "Vouchers and access codes",
    added = "New codes",
    ended = "Used or ended, and left out",
    unchanged = "Unchanged",
    kept = "Different in Usher, and kept",
    differs = "Usher already has this code, and keeps it. It differs in: {terms}.",
    twice = "the code is also in line {line}",
    minimum = "Usher's codes cannot have a minimum purchase. Ignore the column to import them without one.",
    cap = "Maximum discount",
    maximum = "Usher's codes cannot have a maximum discount. Ignore the column to import them without one.",
    no_unit = "Is {value} an amount or a percentage? Set unit=fixed, unit=percent, or unit=fraction if 0.2 is 20%.",
    is_percent = "Is a percentage",
    per_customer = "Uses per customer",
    once_each = "Once per customer",
    once = "Codes without a number of uses: {count}. Each works once, unless you set no_limit=unlimited.",
    no_uses = "Codes with 0 uses: {count}. They count as used up. If 0 means no limit, empty those cells.",
    no_limit = "The code has no number of uses. Set no_limit=unlimited or no_limit=once.",
    no_value = "The amount must be more than 0.",
    no_currency = "The amount needs a currency. Set one, as in currency=EUR.",
    bad_amount = { "{problem}", may_use = "{amount} {currency}" },
    per = "A use and an amount apply to each",
    product = "Limited to a product or seat",
    limited = "Usher cannot limit a code to “{product}”. Ignore the column to let such codes apply to all "
        .. "tickets.",
    unknown_event = "No event or production has the ID or title “{event}”. Say which it means.",
    no_discount = "Usher’s vouchers take an amount or a percentage off, and this one does not. To leave out such "
        .. "codes, give their kind of discount the meaning “skip”.",
    pin = "The code has a PIN, and would work without it. Import such cards as gift cards, or ignore the column.",
    valid = "Codes that are valid",
})

--- Returns the time of a date, or its text if `add-codes` must reject it. A code is valid throughout its last day.
local function ms_of(date, zone, is_end)
    if not date then return nil end
    local is_last_day = is_end and not date:find ":"
    local is_valid, ms = pcall(time.ms, is_last_day and date .. " 23:59" or date,
        not date:find ":.*[%a+-]" and zone or nil)
    return is_valid and ms + (is_last_day and 60000 or 0) or date
end

local function number_of(value) return tonumber(((value or ""):match "^[%d.,]*":gsub(",", "."))) end

local function is_everything(cell) return not cell or headings.ranks[EVERYTHING][fields_of.key(cell)] ~= nil end

--- pretix applies a voucher to one ticket for each use, so its modes are a unit and `per` in one.
local PER_TICKET = { ["ticket-fixed"] = "fixed", ["ticket-percent"] = "percent", ["ticket-price"] = "price" }

local function is_rate(row)
    local unit = PER_TICKET[row.unit] or row.unit
    return unit == "percent" or unit == "fraction" or row.is_percent == true
end

--- Reduces a row's mode to a discount, or else marks the row as `is_unfit`. Only a new price of 0 is a discount.
local function settle_mode(row)
    if PER_TICKET[row.unit] then row.unit, row.per = PER_TICKET[row.unit], row.per or "ticket" end
    if (row.amount or ""):find "%%$" then row.percent, row.amount, row.unit = row.amount, nil, "percent" end
    if row.unit == "skip" then row.status = "ended" end
    if row.unit == "price" and number_of(row.amount) == 0 then
        row.percent, row.amount, row.unit = "100", nil, "percent"
    elseif row.unit == "price" or row.unit == "no-effect" then
        row.is_unfit, row.amount = row.unit == "price" or row.kind == "voucher", nil
    end
end

--- Returns the IDs of the events by their own IDs, their productions and their titles.
local function events_by_name()
    local by_name, after = {}, nil
    local function add(name, id)
        local key = type(name) == "string" and fold(name)
        local own = key and by_name[key] or {}
        if key and own[#own] ~= id then by_name[key], own[#own + 1] = own, id end
    end
    repeat
        local has_more = false
        for _, event in ipairs(assert(usher.call("usher:events", { after = after }))) do
            local names = event.attributes or {}
            after, has_more = event.event or after, event.more
            add(event.event, event.event)
            add(names.production, event.event)
            add(names.title or names.name, event.event)
        end
    until not has_more
    return by_name
end

--- Returns the zone of the first event that has one, in which imported gift cards end too.
local function venue_zone()
    for _, event in ipairs(assert(usher.call("usher:events"))) do
        if event.time_zone then return event.time_zone end
    end
end

--- Returns the events that a cell names, or nil if one of its names is unknown.
local function events_of(cell, by_name)
    local found = {}
    for name in cell:gmatch(by_name[fold(cell)] and ".+" or "[^,;%s][^,;]*") do
        local own = by_name[fold(name:match "^.*%S")]
        if not own then return nil end
        table.move(own, 1, #own, #found + 1, found)
    end
    return found[1] and found
end

--- Gives each row's discount its unit. Some systems write all discounts with a minus sign. A unit that is set does not
--- apply to amounts that the file keeps apart from its percentages.
local function settle_units(rows, set)
    local has_positive, has_percent = false, false
    for _, row in ipairs(rows) do
        settle_mode(row)
        has_positive = has_positive or (row.amount or row.percent or ""):find "^%d" ~= nil
        has_percent = has_percent or row.percent ~= nil
    end
    for _, row in ipairs(rows) do
        if has_percent and set.unit and not row.percent then row.unit = "fixed" end
        if number_of(row.percent) == 0 and row.amount then row.percent, row.unit = nil, "fixed" end
        if number_of(row.amount) == 0 and row.percent then row.amount = nil end
        for _, name in ipairs(not has_positive and row.kind == "voucher" and { "amount", "percent" } or {}) do
            row[name] = row[name] and row[name]:gsub("^%-", "")
        end
        if row.is_percent ~= nil then row.unit = row.unit or row.is_percent and "percent" or "fixed" end
        if (row.unit == "percent" or row.unit == "fraction") and row.amount then
            row.percent, row.amount = row.percent or row.amount, nil
        end
        local fraction = (row.unit == "fraction" or set.unit == "fraction") and not (row.percent or ""):find "%%$"
            and number_of(row.percent)
        if fraction then row.percent = ("%.6g"):format(fraction * 100) end
    end
end

--- Returns a row whose discount could be meant otherwise: all amounts or all percentages are below 1, or no amount is
--- written like money.
local function unclear_discount(rows, set)
    local small, has_large, bare, has_money = {}, {}, nil, false
    for _, row in ipairs(set.unit == nil and set.kind == "voucher" and rows or {}) do
        local name = row.amount and "amount" or "percent"
        local value = row[name] or ""
        local number, is_bare = number_of(value) or 0, not value:find "[ %%]"
        if number > 0 and row.unit ~= "fixed" and row.unit ~= "fraction" then
            small[name], has_large[name] = small[name] or row, has_large[name] or number >= 1 or not is_bare
            bare = bare or row.amount and row or nil
        end
        has_money = has_money or row.percent ~= nil
            or row.amount ~= nil and (not is_bare or number > 100 or value:find "%.%d%d$" ~= nil)
    end
    return not has_large.percent and small.percent or not (has_large.amount or small.percent) and small.amount
        or not has_money and bare or nil
end

--- Returns the options of `add-codes` for a row, or nil and a message.
local function terms_of(row, zone)
    local amount, problem = nil, nil
    if row.is_unfit then return nil, text "no_discount" end
    if row.amount then amount, problem = tables.amount(row.amount, row.currency) end
    if row.amount and not row.currency then return nil, text "no_currency" end
    if problem then
        return nil, text("bad_amount", { problem = problem, amount = row.amount, currency = row.currency })
    end
    if amount and amount <= 0 then return nil, text "no_value" end
    local percent = row.percent and row.percent:gsub("%%$", "")
    local per_customer = row.per_customer ~= 0 and row.per_customer or row.once_per_customer and 1 or nil
    return { list = row.list, kind = row.kind, amount = amount, currency = amount and row.currency, percent = percent,
        unlimited = row.unlimited, uses = row.uses and row.uses - (row.used or 0),
        per = row.per, event = row.events, per_customer = per_customer,
        from = ms_of(row.starts, zone), to = ms_of(row.ends, zone, true) }
end

local function add_codes(requests, is_dry_run, problems)
    for _, request in ipairs(requests) do
        request.terms.dry_run = is_dry_run or nil
        local added, message = usher.call("usher:add-codes", request.terms)
        if not added then
            local reason = tostring(message):gsub("^code (%d+) of the list", function(number)
                return "the code " .. quote(request.terms.codes[tonumber(number)])
            end)
            table.insert(problems, { line = request.line, message = reason })
        end
    end
    return problems
end

--- Returns the codes that Usher has, by their names.
local function existing_codes()
    local found, after = {}, nil
    repeat
        local has_more = false
        for _, one in ipairs(assert(usher.call("usher:codes", { after = after }))) do
            if one.code then found[one.code], after = one, one.code else has_more = true end
        end
    until not has_more
    return found
end

--- Returns the names of the terms in which a row differs from a code that Usher has, or "".
local function differences(terms, code)
    local found = {}
    local wanted = setmetatable({ percent = tonumber(terms.percent or ""),
        uses = terms.uses or not terms.unlimited and terms.kind ~= "gift-card" and 1 or nil }, { __index = terms })
    for _, name in ipairs { "list", "kind", "amount", "percent", "uses", "per_customer", "from", "to" } do
        found[#found + 1] = wanted[name] ~= code[name] and name or nil
    end
    found[#found + 1] = terms.per and terms.per ~= code.per and "per" or nil
    found[#found + 1] = terms.event and table.concat(terms.event, " ") ~= table.concat(code.events or {}, " ")
        and "event" or nil
    found[#found + 1] = terms.currency and terms.currency ~= code.currency and "currency" or nil
    return table.concat(found, ", ")
end

--- Returns whether a row is a discount of 100%. Its unit is not settled yet.
local function gives_all(row)
    local number = number_of(((row.percent or row.amount or ""):gsub("^%-", "")))
    if row.kind ~= "voucher" then return false end
    if row.unit == "fraction" then return number == 1 end
    return number == 100 and (row.percent ~= nil or is_rate(row) or row.amount:find "%%$" ~= nil)
end

--- A row without a number of uses works once, unless the file shows that its codes can work more often.
local function has_several_uses(rows)
    for _, row in ipairs(rows) do
        if row.uses or (row.used or 0) > (row.status == "valid" and 0 or 1) then return true end
    end
    return false
end

local function check(_, rows, set)
    local requests, open, lines, problems, ended, once = {}, {}, {}, {}, 0, 0
    local has_limits, is_reported, by_name = has_several_uses(rows), {}, nil
    local function report_once(row, key)
        if is_reported[key] then return end
        is_reported[key] = true
        table.insert(problems, { line = row.line,
            message = text(key, { value = row.amount or row.percent, event = row.event, product = row.product }) })
    end
    settle_units(rows, set)
    local unclear = unclear_discount(rows, set)
    if unclear then
        report_once(unclear, "no_unit")
        return { problems = problems }
    end
    local yesterday = ("%04d-%02d-%02d"):format(calendar.date(now() // 86400000 - 1)) -- Earlier is past in any zone.
    local zone = venue_zone()
    local existing, notes, unchanged, no_uses = existing_codes(), {}, 0, 0
    local added, compared = {}, { { title = text "valid", count = 0 } }
    for _, row in ipairs(rows) do
        if row.ends and row.ends < yesterday then row.status = "ended" end
        row.currency = row.currency or amounts.currency((row.amount or ""):match " (.*)" or "")
        row.unlimited = not row.uses and row.no_limit == "unlimited" or nil
        if row.status ~= "ended" then
            if (row.minimum or ""):find "[1-9]" then report_once(row, "minimum") end
            if row.percent and (row.maximum or ""):find "[1-9]" then report_once(row, "maximum") end
            if has_limits and not (row.uses or row.no_limit) then report_once(row, "no_limit") end
            if row.pin then report_once(row, "pin") end
            if not is_everything(row.product) then report_once(row, "limited") end
            if not is_everything(row.event) then
                by_name = by_name or events_by_name()
                row.events = events_of(row.event, by_name)
                if not row.events then report_once(row, "unknown_event") end
            end
        end
        local code, terms, problem = normalize(row.code), terms_of(row, zone)
        local own = existing[code]
        local is_over = row.status == "ended" or not row.unlimited and (row.used or 0) >= (row.uses or 1)
        no_uses = no_uses + (row.uses == 0 and row.status ~= "ended" and 1 or 0)
        if lines[code] then
            table.insert(problems, { line = row.line, message = text("twice", { line = lines[code] }) })
        elseif is_over and not (own and own.left ~= 0 and (own.to or math.huge) > now()) then
            ended = ended + 1
        elseif own and (terms or is_over) then
            local different = is_over and "status" or differences(terms, own)
            if different == "" then
                unchanged = unchanged + 1
            else
                notes[#notes + 1] = { line = row.line, message = text("differs", { terms = different }) }
            end
        elseif not terms then
            table.insert(problems, { line = row.line, message = problem })
        else
            local key = json.encode(terms)
            once = once + ((row.uses or row.no_limit or row.kind == "gift-card") and 0 or 1)
            if not open[key] or #open[key].codes == CODES_PER_REQUEST then
                terms.codes, open[key], requests[#requests + 1] = {}, terms, { terms = terms, line = row.line }
            end
            table.insert(open[key].codes, row.code)
            added[#added + 1] = { line = row.line, code = row.code, terms = open[key], currency = row.currency }
        end
        if terms and not is_over then
            compared[#compared + 1] = { count = 1, amount = terms.amount, currency = terms.currency }
        end
        lines[code] = lines[code] or row.line
    end
    local totals = { { title = text "added", count = #rows - ended - unchanged - #notes } }
    for _, total in ipairs { { "ended", ended }, { "unchanged", unchanged }, { "kept", #notes } } do
        totals[#totals + 1] = total[2] > 0 and { title = text(total[1]), count = total[2] } or nil
    end
    if once > 0 then table.insert(notes, 1, { message = text("once", { count = once }) }) end
    if no_uses > 0 then table.insert(notes, 1, { message = text("no_uses", { count = no_uses }) }) end
    return { totals = totals, notes = notes, problems = add_codes(requests, true, problems), compared = compared,
        consequences = consequences_of(added, zone) }, requests
end

return { {
    name = "codes", title = text "title",
    fields = {
        { "code", required = true },
        { "list", required = true, column = false },
        { "kind", "choice", required = true, column = false,
            values = { { "voucher" }, { "pass" }, { "gift-card" }, { "access" } } },
        { "amount", is_rate = is_rate, headings = "discount amount, discount value, amount of discount, "
                .. "coupon amount, discount, rabatt, remise, descuento, réduction",
            never = "min, minimum, max, maximum, order, total, fee, tax, percent, percentage, used, balance" },
        { "unit", "choice", guess = true,
            headings = "discount type, coupon type, value type, price effect, price mode, type?",
            values = { { "fixed", "fixed amount, fixed cart, flat, flat value, amount, absolute, betrag, montant" },
                { "percent", "percentage, %, prozent, pourcentage, porcentaje" }, { "fraction" },
                { "ticket-fixed", "subtract from product price, subtract" },
                { "ticket-percent", "reduce product price by" }, { "ticket-price", "set product price to, set" },
                { "no-effect" }, { "skip" } } },
        { "per", "choice", column = false, title = text "per", values = { { "order" }, { "ticket" } } },
        { "event" }, { "product", "text", title = text "product", headings = "products, produkt, produit, producto" },
        { "pin" }, { "time_zone" },
        { "is_percent", "flag", title = text "is_percent", headings = "is percentage", yields = { "unit" } },
        { "percent", "percent",
            headings = "percentage, percent off, discount percent, discount pct, prozent, pourcentage, porcentaje, "
                .. "taux de réduction" },
        { "currency" },
        { "uses", "count", watch = true, never = NOT_USES,
            headings = "max uses, maximum uses, max usages, maximum usages, usage limit, limit, "
                .. "utilisations max, max einlösungen" },
        { "used", "count", watch = true, never = NOT_USES,
            headings = "times used, redeemed, times redeemed, usage count, eingelöst" },
        { "per_customer", "count", title = text "per_customer", telling = PER_CUSTOMER, never = DISCOUNTS },
        { "once_per_customer", "flag", title = text "once_each", telling = PER_CUSTOMER, never = DISCOUNTS,
            yields = { "per_customer" } },
        { "minimum", "money", watch = true, partial = true,
            headings = "min, minimum, mindestbestellwert, mindestwert" },
        { "maximum", "money", title = text "cap", headings = "max discount, maximum discount, discount cap" },
        { "no_limit", "choice", column = false, values = { { "once" }, { "unlimited" } } },
        { "starts" }, { "ends" },
        { "status", partial = true, foreign = SHIPPING, subject = vocabulary.CODE_NOUNS, values = {
            { "valid", "active, enabled, unused, available, new, issued, aktiv, gültig, actif" },
            { "ended", STATUSES[2][2] .. ", used, redeemed, spent, eingelöst, utilisé, usado, canjeado" } } },
    },
    gives_all = gives_all, check = check,
    write = function(_, _, _, requests) return { problems = add_codes(requests, false, {}) } end,
} }
