--- The commands that manage price lists: set-price-list, price-list, price-lists, remove-price-list and preview-prices.
local audit = require "features.access.audit"
local helpers = require "engine.order_helpers"

local function lists() return require "features.price_data.price_lists" end
local function format() return require "features.price_lists.format" end
local function code_data() return require "features.codes.code_data" end

local PAGE_SIZE, PREVIEW_TICKETS_MAX = 100, 100
local ID_BYTES_MAX, RECORD_BYTES_MAX = 128, 32768

local function productions_using(tx, id) return require("features.productions.productions").using_price_list(tx, id) end

local function need_list(tx, id)
    local list = lists().get(tx, id)
    if not list then deny { code = "NOTFOUND", reason = "unknown_price_list", values = { price_list = id },
        message = ("there is no price list '%s'"):format(id) } end
    return list
end

--- Returns a map from name to definition for the promotion codes of the price list `id`. `list` is the stored price
--- list, or nil. A code is omitted if `remove-code` has since deleted it, or `set-code` has replaced it with a separate
--- code.
local function codes_of(tx, id, list)
    local out = {}
    for _, name in ipairs(list and list.codes or {}) do
        local code = code_data().find(tx, name)
        if code and code.price_list == id then out[name] = code end
    end
    return out
end

--- Returns the sorted names of the categories that a price list mentions, except for `default`.
local function named_categories(list)
    local seen, out = { default = true }, {}
    -- The list itself has prices by category, and so does each of its ticket types.
    for _, entry in ipairs { list, table.unpack(list.types) } do
        for category in pairs(entry.prices) do
            if not seen[category] then seen[category], out[#out + 1] = true, category end
        end
    end
    table.sort(out)
    return out
end

--- Returns warnings about a price list. Each chart in `chart_ids` gets a warning if it has categories without a price.
--- A further warning names the price list's categories that none of these charts has.
local function warnings_for(tx, list, chart_ids)
    local out, chart_categories, unknown, seen = json.list {}, {}, {}, {}
    for _, id in ipairs(chart_ids) do
        local chart = not seen[id] and tx:chart(id)
        local unpriced = chart and lists().unpriced_categories(tx, list, id) or {}
        seen[id] = true
        for _, category in ipairs(chart and chart.categories or {}) do chart_categories[category] = true end
        if #unpriced > 0 then
            out[#out + 1] = ("these categories of chart '%s' have no price and cannot be sold: %s")
                :format(id, table.concat(unpriced, ", "))
        end
    end
    -- Find the price list's categories that no chart has. Skip this check if no chart was found.
    for _, category in ipairs(next(chart_categories) and named_categories(list) or {}) do
        if not chart_categories[category] then unknown[#unknown + 1] = category end
    end
    if #unknown > 0 then out[#out + 1] = "these categories match no seat: " .. table.concat(unknown, ", ") end
    return out
end

--- Returns a list that contains the chart ID from --chart, or an empty list without that option. Rejects the request if
--- the chart does not exist.
local function requested_charts(tx, req)
    if req.chart and not tx:chart(req.chart) then
        deny { code = "NOTFOUND", message = ("there is no chart '%s'"):format(req.chart) }
    end
    return { req.chart }
end

--- Implements `price-list`, which returns one price list, the productions that use it, how often its promotion codes
--- were used, and any warnings.
local function show_list(tx, req)
    local list, charts = need_list(tx, req.id), requested_charts(tx, req)
    local codes, uses, productions = codes_of(tx, req.id, list), {}, json.list {}
    for name in pairs(codes) do uses[name] = code_data().used(tx, name) end
    for i, production in ipairs(productions_using(tx, req.id)) do
        productions[i] = { production = production.id, title = production.title }
        charts[#charts + 1] = production.chart
    end
    return { price_list = req.id, definition = format().describe(list, codes), code_uses = uses,
        productions = productions, warnings = warnings_for(tx, list, charts) }
end

--- Stores the promotion codes of a price list. `specs` has their definitions by name, and `previous` has the codes that
--- the list had before. Previous codes that are not in `specs` are deleted. Rejects the request if a new code's name is
--- already in use elsewhere.
local function replace_codes(tx, id, list, specs, previous)
    for name in pairs(previous) do
        if not specs[name] then code_data().remove(tx, name) end
    end
    for i, name in ipairs(list.codes) do
        local other = not previous[name] and code_data().find(tx, name)
        if other then
            error({ code = "CONFLICT", field = ("codes[%d].code"):format(i), hint = "choose another code",
                message = other.price_list and ("this code belongs to the price list '%s'"):format(other.price_list)
                    or "this code already exists" }, 0)
        end
        -- `per` says whether a code's uses are counted per order or per ticket.
        if previous[name] and previous[name].per ~= specs[name].per and code_data().used(tx, name) > 0 then
            error({ code = "CONFLICT", field = ("codes[%d].code"):format(i), hint = "create another code",
                message = "this code is in use, so it cannot change between counting orders and tickets" }, 0)
        end
        specs[name].price_list = id
        code_data().set(tx, name, specs[name])
    end
end

--- Summarizes a price list for the audit trail. The result maps the name of each price, fee, tax and promotion code to
--- its amount or percentage. Promotion codes are secret, so they are named "code 1", "code 2" and so on.
local function summary_of(list, codes)
    if not list then return {} end
    local definition, out = format().describe(list, codes), { currency = list.currency, stack_codes = list.stack_codes }
    out.full_price_name = list.full_price_name
    for category, price in pairs(definition.prices) do out[category] = price end
    for _, kind in ipairs(definition.types) do
        for category, price in pairs(kind.prices) do out[category .. ", " .. kind.name] = price end
        for _, category in ipairs(kind.except or {}) do out[category .. ", " .. kind.name] = "-" end
        out[kind.name .. ", #"] = kind.quota or kind.quota_of
        out[kind.name .. ", →"] = kind.to and require("engine.sale_periods").local_time(nil, kind.to)
    end
    for _, charges in ipairs { definition.fees, definition.taxes } do
        for _, one in ipairs(charges) do
            out[one.text] = (one.amount or one.percent .. "%") .. (one.channel and " " .. one.channel or "")
        end
    end
    for i, one in ipairs(definition.codes) do out["code " .. i] = one.amount or one.percent .. "%" end
    return out
end

--- Returns the values that differ between two summaries, each as `{ from =, to = }`.
local function changes_between(before, after)
    local out = {}
    for _, side in ipairs { before, after } do
        for key in pairs(side) do
            if before[key] ~= after[key] then out[key] = { from = before[key], to = after[key] } end
        end
    end
    return out
end

--- Rejects the request if a production uses the price list `id` and is sold in a currency other than `currency`.
local function check_currency(tx, id, currency)
    for _, production in ipairs(productions_using(tx, id)) do
        if production.currency ~= currency then
            error({ code = "CONFLICT", field = "currency", hint = "create another price list",
                message = ("production '%s' uses this price list and is sold in %s")
                    :format(production.id, production.currency) }, 0)
        end
    end
end

--- Rejects a change that misspells a category for a coming date of a published production. A fault that the list has
--- already, for example since a chart has changed, does not prevent other changes.
local function check_spelling(tx, id, list, old)
    local is_checked = {}
    local function check(chart)
        local problem = not is_checked[chart] and tx:chart(chart) and lists().misspelling(tx, id, list, chart)
        is_checked[chart] = true
        if problem and not (old and problem == lists().misspelling(tx, id, old, chart)) then
            deny { code = "CONFLICT", message = problem, hint = "correct the name, or remove that price" }
        end
    end
    local productions = require "features.productions.productions"
    for _, production in ipairs(productions_using(tx, id)) do
        if production.status ~= "draft" then
            check(production.chart)
            for _, event in ipairs(productions.events(tx, production.id)) do
                if (event.starts_at or math.huge) > tx.now then check(event.chart) end
            end
        end
    end
end

--- Implements `set-price-list`, which creates or replaces a list together with its promotion codes.
local function set_list(tx, req)
    -- An ID must not contain control characters, whitespace or any of * , / : =, and must not start with "-".
    if #req.id > ID_BYTES_MAX or not req.id:find "^[^%c%s*,/:=-][^%c%s*,/:=]*$" then
        deny { code = "BADARG", message = "the price list's ID must have 1 to 128 bytes, without spaces or * , / : =" }
    end
    local list, specs = format().read(req.definition) -- `specs` has the definitions of the promotion codes.
    local old = lists().get(tx, req.id)
    local old_codes = codes_of(tx, req.id, old)
    check_currency(tx, req.id, list.currency)
    check_spelling(tx, req.id, list, old)
    list.changed_at = tx.now
    if #json.encode(list) > RECORD_BYTES_MAX then
        deny { code = "TOOBIG", message = ("a price list can have at most %d KiB"):format(RECORD_BYTES_MAX // 1024) }
    end
    lists().set(tx, req.id, list)
    replace_codes(tx, req.id, list, specs, old_codes)
    local is_new_or_changed = not old
        or json.encode(format().describe(old, old_codes)) ~= json.encode(format().describe(list, specs))
    if is_new_or_changed then
        -- Record the differences for an existing list, and the whole summary for a new one.
        local changes = old and changes_between(summary_of(old, old_codes), summary_of(list, specs))
        audit.record(tx, "prices", old and "changed" or "created", req.id, changes or summary_of(list, specs))
    end
    return show_list(tx, req)
end

--- Implements `remove-price-list`, which deletes an unused list and its promotion codes.
local function remove_list(tx, req)
    local list, production = need_list(tx, req.id), productions_using(tx, req.id)[1]
    if production then
        deny { code = "CONFLICT", message = ("production '%s' uses this price list"):format(production.id),
            hint = "give it another one with set-production --price-list" }
    end
    for name in pairs(codes_of(tx, req.id, list)) do code_data().remove(tx, name) end
    lists().set(tx, req.id, nil)
    audit.record(tx, "prices", "removed", req.id)
    return { price_list = req.id, removed = true }
end

--- Implements `price-lists`, which returns one page of summaries.
local function list_lists(tx, req)
    local out, prefix = {}, lists().PREFIX
    -- Read one key more than a page holds, to find out whether another page follows.
    for i, key in ipairs(tx:keys(prefix, prefix .. (req.after or ""), PAGE_SIZE + 1)) do
        if i > PAGE_SIZE then return helpers.list(out, true, "price-lists --after " .. out[PAGE_SIZE].price_list) end
        local list = tx:get(key)
        out[i] = { price_list = key:sub(#prefix + 1), name = list.name or key:sub(#prefix + 1),
            currency = list.currency, changed_at = list.changed_at }
    end
    return helpers.list(out, false)
end

-- ---- Preview ----------------------------------------------------------------------

--- Returns the discount, fees and taxes that a price list applies to an order, as charges.read returns them. `code` is
--- an optional promotion code, and `specs` has the definitions of the list's codes.
local function preview_charges(list, specs, code, channel)
    local code_uses, uses = require "features.code_uses.code_uses", {}
    if code then
        local name = code_data().normalize(code)
        if not specs[name] then deny { code = "NOTFOUND", message = "the price list has no such code" } end
        uses[1] = code_uses.new_use(uses, name, specs[name])
    end
    -- A discount with a fixed amount per order applies only to the first event of an order. The preview has one event.
    local is_first_event = true
    local charges = code_uses.discounts_before(uses, is_first_event, lists().charges_of(list, channel))
    local validated, problem = require("engine.charges").read(charges)
    return validated or deny { code = "BADARG", message = "the discount and the charges conflict: " .. problem }
end

--- Returns the lines and the total of an order. Each of `tickets` has the form CATEGORY[*COUNT][=TYPE].
local function preview_order(list, charges, tickets)
    local lines, prices = json.list {}, {}
    for i, word in ipairs(tickets) do
        local without_type, kind = word:match "^(.*)=([^=]+)$" -- Split off =TYPE.
        local category, digits = (without_type or word):match "^(.*)%*(%d%d?%d?%d?)$" -- Split off *COUNT.
        local count = math.tointeger(digits or 1)
        category = category or without_type or word
        local price = lists().ticket_price(list, category, kind)
            or deny { code = "NOTFOUND", message = ("the price list has no ticket '%s'"):format(word) }
        if count == 0 or #prices + count > PREVIEW_TICKETS_MAX then
            deny { code = "BADARG", message = ("a preview can have 1 to %d tickets"):format(PREVIEW_TICKETS_MAX) }
        end
        for _ = 1, count do prices[#prices + 1] = price end
        lines[i] = { category = category, type = kind, count = count, total = count * price }
    end
    local total, amounts = require("engine.charges").total(charges, prices)
    for i, charge in ipairs(charges) do
        if amounts[i] ~= 0 and charge.included then -- The ticket prices already contain this charge.
            lines[#lines + 1] = { text = charge.text, total = 0, included = amounts[i] }
        elseif amounts[i] ~= 0 then
            lines[#lines + 1] = { text = charge.text, total = amounts[i] }
        end
    end
    return { price = total, lines = lines }
end

--- Implements `preview-prices`, which prices each kind of ticket, and optionally one order, without storing anything.
local function preview(tx, req)
    local list, specs = format().read(req.definition)
    local charts, charges, prices = requested_charts(tx, req), preview_charges(list, specs), json.list {}
    local categories = req.chart and tx:chart(req.chart).categories or named_categories(list)
    if not req.chart and list.prices.default then categories[#categories + 1] = "default" end
    for _, category in ipairs(categories) do
        for _, kind in ipairs { { name = list.full_price_name }, table.unpack(list.types) } do
            local price = lists().ticket_price(list, category, kind.type)
            -- If this category and ticket type have no price, nothing is appended.
            prices[#prices + 1] = price and require("features.prices.event_prices").describe(tx, category, kind,
                price, charges)
        end
    end
    local order_charges = preview_charges(list, specs, req.code, req.counter and "counter" or "online")
    return { currency = list.currency, prices = prices, warnings = warnings_for(tx, list, charts),
        order = req.tickets and req.tickets[1] and preview_order(list, order_charges, req.tickets) }
end

local ID = { "id", "string", means = "price_list", help = "the price list's ID" }
local DEFINITION = { "definition", "json", means = "price_list_definition",
    help = "the currency, prices, ticket types, fees, taxes and codes" }
local CHART = { "chart", "string", selects = true, means = "chart", meta = "CHART",
    help = "also warn about categories that do not match this chart" }
local EXAMPLE = [['{"currency":"EUR","prices":{"default":"12.50"},"fees":[{"text":"Booking fee","amount":"1"}]}']]

return {
    command {
        name = "set-price-list", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", secret = true, response = "StoredPriceList",
        summary = "Create or replace a price list",
        example = "set-price-list evening " .. EXAMPLE,
        description = [[Stores a price list, which defines the prices, ticket types, fees, taxes and promotion codes for
            productions. [Price lists](../sell/season.md#price-lists-and-promotion-codes) describes the definition. The
            change applies to all further sales. Existing orders keep their prices.]],
        args = { ID, DEFINITION },
        options = { { "chart", "string", means = "chart", meta = "CHART", help = CHART.help } },
        errors = {
            BADARG = "The ID or the definition is invalid. The error's `field` says where.",
            NOTFOUND = "The chart does not exist.",
            CONFLICT = "A code exists elsewhere, or a production uses another currency.",
            TOOBIG = "The list has more than 32 KiB.",
        },
        run = set_list,
        again = show_list,
    },
    command {
        name = "price-list", group = "events", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.3.0", response = "StoredPriceList",
        summary = "Show a price list",
        example = "price-list evening",
        description = [[Returns a price list's definition, in the form that `set-price-list` accepts. The response also
            has the productions that use the list, and the number of uses of each promotion code. The response warns
            about categories that do not match the charts of those productions.]],
        args = { ID },
        options = { CHART },
        errors = { NOTFOUND = "The price list or the chart does not exist." },
        run = show_list,
    },
    command {
        name = "price-lists", group = "events", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.3.0", response = "(PriceListSummary|More)[]",
        summary = "List the price lists",
        example = "price-lists",
        description = "Lists the stored price lists in the order of their IDs, 100 at a time.",
        options = { { "after", "string", means = "cursor", meta = "ID", help = "continue the list after this ID" } },
        run = list_lists,
    },
    command {
        name = "remove-price-list", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "RemovedPriceList",
        summary = "Delete a price list",
        example = "remove-price-list evening",
        description = "Deletes a price list that no production uses, together with its promotion codes.",
        args = { ID },
        errors = { NOTFOUND = "The price list does not exist.", CONFLICT = "A production uses the price list." },
        run = remove_list,
        again = function(_, req) return { price_list = req.id, removed = true } end,
    },
    command {
        name = "preview-prices", group = "events", kind = "transaction", access = "operator", read = "local",
        since = "0.3.0", secret = true, response = "PricePreview",
        summary = "Show what buyers would pay under a price list",
        example = "preview-prices " .. EXAMPLE .. " default*2",
        description = [[Validates the definition of a price list without storing it, and returns what each kind of
            ticket would cost with all fees and taxes. If you pass tickets, the command also returns the bill for an
            order of those tickets. Prices are calculated as in a real sale, but without any changes that the policy or
            a plugin makes to prices.]],
        args = {
            DEFINITION,
            { "tickets", "string", selects = true, means = "category_tickets", many = true, optional = true,
                meta = "CATEGORY[*COUNT][=TYPE]",
                help = "the tickets of an order, such as stalls*2 or stalls=child" },
        },
        options = { { "code", "string", secret = true, means = "code",
            help = "apply this promotion code of the list to the order" }, CHART,
            { "counter", "bool", help = "charge the order the fees of the counter instead of the online ones" } },
        errors = {
            BADARG = "The definition is invalid, or the order has more than 100 tickets.",
            NOTFOUND = "The list has no such ticket or code, or the chart does not exist.",
        },
        run = preview,
    },
}
