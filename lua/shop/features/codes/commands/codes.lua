--- The commands that manage vouchers, passes, gift cards and access codes: set-code, add-codes, remove-code and codes.
local audit = require "features.access.audit"
local helpers = require "engine.order_helpers"

local function code_data() return require "features.codes.code_data" end

local LIST_MAX, ADDED_MAX = 200, 500

--- Masks a voucher or other code for the audit trail. Codes are secrets, so at most the last quarter of the characters
--- is shown.
local function masked(code)
    -- Take the last quarter of the code's bytes. That cut can split a UTF-8 character, so keep only the ASCII letters,
    -- digits, "_" and "-" at the end.
    return "…" .. (#code >= 4 and code:sub(-(#code // 4)):match "[%w_-]*$" or "")
end

---@return CodeSpec
local function spec_of(req)
    -- If --percent is not a number, keep its text, so that code_data().set rejects it.
    local percent = req.percent and (tonumber(req.percent) or req.percent)
    local events = {}
    for i, event in ipairs(req.event or {}) do events[i] = event.id end
    return { kind = req.kind, amount = req.amount, percent = percent, per = req.per, uses = req.uses,
        unlimited = req.unlimited or nil, per_customer = req.per_customer, per_event = req.per_event,
        events = events[1] and events, from = req.from, to = req.to, currency = req.currency, text = req.text,
        group_size = req.group_size }
end

local function audited(spec, count)
    return { kind = spec.kind, amount = spec.amount, currency = spec.currency, percent = spec.percent, uses = spec.uses,
        count = count }
end

local function loses_balance(before, after)
    if before.kind ~= "gift-card" or before.left <= 0 then return false end
    local has_other_currency = before.currency ~= nil and after.currency ~= nil and after.currency ~= before.currency
    return after.kind ~= "gift-card" or has_other_currency or after.left < before.left
end

--- Implements `set-code`, which creates or replaces a voucher, pass, gift card or access code.
local function set_code(tx, req)
    local code, spec = code_data().normalize(req.code), spec_of(req)
    local existed = tx:get(code_data().PREFIX .. code) ~= nil
    local before = existed and code_data().describe(tx, code)
    local stored = code_data().set(tx, req.code, spec)
    if before and loses_balance(before, stored) and not req.yes then
        deny { code = "CONFLICT", message = "a gift card has this code, and would lose some of its balance",
            hint = "choose another code, or add --yes to replace the card" }
    end
    audit.record(tx, "code", existed and "changed" or "created", masked(code), audited(spec))
    return stored
end

--- Returns the lines of a file, without its title and heading.
local function lines_of(file)
    local reader, lines = require "base.tables.reader", {}
    local reading, rows = reader.read(file, { fields = { { "code", required = true } } }, {})
    for i, column in ipairs(reading.columns) do
        if i > 1 and column.examples[1] then
            deny { code = "BADARG", reason = "code_in_columns", values = { number = 1 },
                message = "the list has several columns", hint = "use `import codes @FILE`" }
        end
    end
    if not rows and reading.rows > 0 then
        reader.refuse(reading, "`import codes @FILE` lets you correct the reading")
    end
    for i, row in ipairs(rows or {}) do lines[i] = row.code end
    return table.concat(lines, "\n")
end

local MARKS = { [","] = "a comma", [";"] = "a semicolon", ['"'] = "a quote", ["\t"] = "a tab" }

--- Returns the codes that `add-codes` was given, or else new random ones.
local function names_to_add(tx, req)
    local names, texts = json.list {}, {}
    for i, text in ipairs(req.codes) do
        texts[i] = (text:find "[\r\n]" or text:find "^data:") and lines_of(text) or text
    end
    for line in table.concat(texts, "\n"):gmatch "[^\r\n]+" do
        local name = code_data().normalize(line)
        local mark = name:match '[,;"%c]'
        if mark then
            deny { code = "BADARG", reason = "code_in_columns", values = { number = #names + 1 },
                message = ("code %d of the list has %s, which a code in a list cannot have")
                    :format(#names + 1, MARKS[mark] or "an invisible character"),
                hint = "write one code on each line, without quotes or further columns" }
        end
        if name ~= "" then names[#names + 1] = name end
        if #names > ADDED_MAX then break end
    end
    local count = req.count or #names
    if req.count and names[1] or count < 1 or count > ADDED_MAX then
        deny { code = "BADARG", reason = "code_count", values = { max = ADDED_MAX },
            message = ("give either 1 to %d codes or such a --count"):format(ADDED_MAX) }
    end
    local seed = ("code list %d %d %d "):format(tx.index, tx.now, tx:random(1, 1 << 30))
    for i = 1, req.count or 0 do names[i] = code_data().generate(tx, seed .. i) end
    return names
end

local function add_codes(tx, req)
    local names, spec = names_to_add(tx, req), spec_of(req)
    for i, name in ipairs(names) do
        local valid, problem = code_data().read(name, spec)
        if not valid then deny { code = "BADARG", message = ("code %d of the list: %s"):format(i, problem) } end
        if code_data().find(tx, name) or code_data().used(tx, name) > 0 then
            deny { code = "CONFLICT", reason = "code_exists", values = { number = i },
                message = ("code %d of the list already exists"):format(i), hint = "leave it out; no code was added" }
        end
        code_data().set(tx, name, spec, req.list)
    end
    audit.record(tx, "code", "created", req.list, audited(spec, #names))
    return { list = req.list, codes = names }
end

local function quoted(text) return '"' .. text:gsub('["\\]', "\\%0") .. '"' end

--- Implements `remove-code`, which deletes a stored code.
local function remove_code(tx, req)
    if not code_data().remove(tx, req.code) then deny { code = "NOTFOUND", message = "there is no such code" } end
    audit.record(tx, "code", "removed", masked(code_data().normalize(req.code)))
    return { code = code_data().normalize(req.code), removed = true }
end

-- Returns a sorted list of the code names that sort after the name `after`. The names come from two sources: all codes
-- that the policy declares, and up to LIST_MAX + 1 codes that `set-code` has stored. Reading one more than LIST_MAX
-- lets the caller detect that there is another page. `removed` is an optional prefix of keys with further names.
local function names_after(tx, after, removed)
    local names, declared = {}, code_data().declared(tx) or {}
    for name in pairs(declared) do
        if name > after then names[#names + 1] = name end
    end
    for _, prefix in ipairs { code_data().PREFIX, removed } do
        for _, key in ipairs(tx:keys(prefix, prefix .. after, LIST_MAX + 1)) do
            names[#names + 1] = key:sub(#prefix + 1)
        end
    end
    table.sort(names)
    return names
end

--- Implements `codes`, which describes one code or returns one page of all codes.
local function list_codes(tx, req)
    local history = req.as_of and require "features.codes.gift_card_history"
    local function describe(name)
        if not history then return code_data().describe(tx, name) end
        return history.at(tx, name, code_data().gift_card(tx, name), req.as_of)
    end
    if req.code then
        return json.list { describe(code_data().normalize(req.code))
            or deny { code = "NOTFOUND", message = "there is no such code" } }
    end
    local list, last = {}, nil
    for i, name in ipairs(names_after(tx, req.after or "", history and history.REMOVED)) do
        if last and i > LIST_MAX then
            local command = req.as_of and ("codes --as-of %d"):format(req.as_of) or "codes"
            if req.list then command = command .. " --list " .. quoted(req.list) end
            return helpers.list(list, true, command .. " --after " .. quoted(last))
        end
        -- Skip duplicates. A name occurs twice if the policy declares the code and `set-code` has also stored it.
        local is_wanted = not req.list or (tx:get(code_data().PREFIX .. name) or {}).list == req.list
        if name ~= last and is_wanted then list[#list + 1] = describe(name) end
        last = name
    end
    return helpers.list(list, false)
end

local CODE = { "code", "string", secret = true, means = "code",
    help = "the code, up to 40 bytes; case and surrounding spaces do not matter" }
local KIND = { "kind", "one_of", choices = { "voucher", "pass", "gift-card", "access" }, help = "the kind of code" }
local TERMS = {
    { "amount", "money", help = "the discount of a voucher, or the total value of a gift card" },
    { "percent", "string", means = "percent", help = "the discount of a voucher, such as 12.5" },
    { "per", "one_of", choices = { "order", "ticket" },
        help = "what one use is, and what `--amount` applies to; defaults to order, or to ticket for a pass" },
    { "uses", "int", help = "how often the code can be used; defaults to 1" },
    { "unlimited", "bool", help = "allow any number of uses" },
    { "per-customer", "int", selects = true, help = "how often one customer can use the code" },
    { "per-event", "int", selects = true, help = "how many of the code's tickets can be for one event" },
    { "event", "event", selects = true, many = true, empty_is_all = true,
        help = "limit the code to this event; may be repeated" },
    { "from", "time", help = "when the code becomes valid" },
    { "to", "time", help = "when the code stops being valid" },
    { "currency", "string", means = "currency", meta = "CODE", help = "the currency of `--amount`, such as EUR" },
    { "text", "string", means = "text", help = "the name of the discount on the bill, up to 50 bytes" },
    { "group-size", "int", help = "how many unpaid seats a guest with the code may have, despite `web.guests`" },
}

return {
    command {
        name = "set-code", group = "orders", kind = "transaction", access = "operator",
        since = "0.3.0", secret = true, response = "StoredCode",
        summary = "Create or change a voucher, pass, gift card or access code",
        example = "set-code SPRING voucher --amount 1000",
        description = [[Stores a code that customers can give with `--code`. The code is valid for events that belong to
            a production. For events outside productions, the code is valid only if the policy has a `codes` field. If
            the code exists, its definition is replaced, and the shell and the console ask before that drops a limit.
            Orders that already use it keep their discount, and still count toward its usage limits. To add money to a
            gift card, set it again with a higher amount. To lower its balance, add `--yes`.]],
        args = { CODE, KIND },
        options = { { "yes", "bool", help = "replace a code even if it loses a limit or some of its balance" },
            table.unpack(TERMS) },
        errors = {
            BADARG = "The code or an option is invalid, or an option does not apply to this kind of code.",
            NOTFOUND = "An event does not exist.",
            CONFLICT = "No event accepts codes, the policy declares this code, a code in use would change its kind, "
                .. "or a gift card would lose some of its balance.",
        },
        run = set_code,
        again = function(tx, req) return code_data().describe(tx, code_data().normalize(req.code)) end,
    },
    command {
        name = "add-codes", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "AddedCodes",
        summary = "Create or import a list of codes with the same terms",
        example = "add-codes Raffle gift-card --count 3 --amount 2500",
        description = [[Adds up to 500 codes to a list: your own, or random ones. The terms are those of `set-code`, and
            apply to each code separately. If one code is rejected, none is added.]],
        args = { { "list", "string", means = "id", help = "the list's name, up to 50 bytes" }, KIND,
            { "codes", "string", selects = true, means = "id", many = true, optional = true, secret = true,
                meta = "CODE",
                help = "your own codes, or @FILE with one on each line" } },
        options = { { "count", "int", meta = "N", help = "how many random codes to create" }, table.unpack(TERMS) },
        errors = {
            BADARG = "A code, their number or an option is invalid.",
            NOTFOUND = "An event does not exist.",
            CONFLICT = "A code exists or has been used, or no event accepts codes.",
        },
        run = add_codes,
        again = function(_, req) return { list = req.list, codes = json.list {} } end,
    },
    command {
        name = "remove-code", group = "orders", kind = "transaction", access = "operator",
        since = "0.3.0", secret = true, response = "RemovedCode",
        summary = "Delete a stored code",
        example = "remove-code SPRING",
        description = [[Deletes a code that `set-code` has stored, so that it is no longer accepted. Orders that already
            use it keep their discount. If you create the code again, those orders still count toward its usage
            limits.]],
        args = { CODE },
        errors = { NOTFOUND = "No such code is stored.", CONFLICT = "The policy declares this code." },
        run = remove_code,
        again = function(_, req) return { code = code_data().normalize(req.code), removed = true } end,
    },
    command {
        name = "codes", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.3.0", secret = true, response = "(Code|More)[]",
        summary = "List the codes and how much of each is left",
        example = "codes",
        description = [[Lists the codes that the policy declares and those that `set-code` has stored, in alphabetical
            order. Each held or booked order with a code counts as a use of that code.]],
        args = { { "code", "string", secret = true, means = "code", optional = true, help = "only this code" } },
        options = {
            { "after", "string", means = "cursor", meta = "CODE", help = "continue the list after this code" },
            { "as-of", "time", selects = true, meta = "TIME",
                help = "list only gift cards, as they were just before this time" },
            { "list", "string", selects = true, means = "code_list", meta = "NAME",
                help = "only the codes that `add-codes` put in this list" },
        },
        errors = { NOTFOUND = "The code does not exist." },
        run = list_codes,
    },
}
