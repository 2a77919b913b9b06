--- What the arguments of commands mean, and which values they can take. An argument's type decides how it is parsed.
--- Its kind is its `means`, or else its type, and serves only those who suggest or describe values. Each feature
--- declares its kinds in `arguments.lua`, which returns a table of `ArgumentKind` by name.
local feature_files = require "base.feature_files"

local M = {}

--- `open` is true if the text is only the start of a word, as in "FLOOR*".
---@alias ArgumentValue { text: string, help: string?, open: boolean? }

--- Runs a command from its words. Returns nil if it is rejected or unknown.
---@alias ArgumentCall fun(name: string, ...: string): any

--- `given` has the first word of each earlier argument under the name of its kind, and in `prefix` what has been typed.
---@alias ArgumentValues fun(call: ArgumentCall, given: table<string, string>): ArgumentValue[]

--- Other features may add `values` and `examples` to a kind.
---@class ArgumentKind
---@field help? string What a value is. Exactly one feature gives it.
---@field narrows? string The kind of which this one has only some values.
---@field shape? string What an HTTP request may give for it, in the notation of node/api/schema.lua.
---@field examples? string[] Valid words that need no state. Tab does not offer them.
---@field values? ArgumentValues Lists the values that exist now.
---@field currency? fun(call: ArgumentCall, word: string): any Returns the currency of the amounts in a request about
--- this value.
---@field amount_after? string The character in a value that an amount in minor units may follow.

local kinds

--- Returns all kinds by name. `sources` has the `values` of every feature.
---@return table<string, ArgumentKind|{ examples: string[], sources: function[] }>
function M.all()
    if kinds then return kinds end
    local all = {}
    for _, declared in ipairs(feature_files.load "arguments") do
        for name, part in pairs(declared) do
            local kind = all[name] or { examples = {}, sources = {} }
            assert(not (kind.help and part.help), "two features declare the kind " .. name)
            all[name], kind.sources[#kind.sources + 1] = kind, part.values
            if part.help then
                kind.help, kind.narrows, kind.shape = part.help, part.narrows, part.shape
                kind.currency, kind.amount_after = part.currency, part.amount_after
            end
            for _, example in ipairs(part.examples or {}) do table.insert(kind.examples, example) end
        end
    end
    kinds = all
    return kinds
end

local UNKNOWN = { examples = {}, sources = {} }

local function declared(argument) return M.all()[argument.means or argument.type] or UNKNOWN end

--- Returns the name of an argument's kind, such as "order" for one that means `held_order`.
---@param argument table As `commands` describes it.
---@return string
function M.of(argument) return declared(argument).narrows or argument.means or argument.type end

---@param argument table
---@return string?
function M.shape(argument) return declared(argument).shape end

---@param argument table
---@return string?
function M.amount_after(argument) return declared(argument).amount_after end

--- Returns the currency of what an argument's value names, such as an order, if that has one.
---@param argument table
---@param call ArgumentCall
---@param word string
---@return string?
function M.currency(argument, call, word)
    local find = (M.all()[M.of(argument)] or UNKNOWN).currency
    local currency = find and find(call, word)
    return type(currency) == "string" and currency ~= "" and currency or nil
end

---@param argument table
---@return string[]
function M.examples(argument) return declared(argument).examples end

--- Returns the values that an argument can take now: its choices, and then the results of its own `complete`, or else
--- the values of its kind.
---@param command table As `commands` describes it.
---@param argument table
---@param call ArgumentCall
---@param given? table<string, string>
---@return ArgumentValue[]
function M.values(command, argument, call, given)
    given = given or {}
    local values = {}
    local own = argument.complete and call("complete-argument", command.name, argument.name, given.prefix or "")
    for _, texts in ipairs { argument.type == "one_of" and argument.choices or {}, own or {} } do
        for _, text in ipairs(texts) do values[#values + 1] = { text = tostring(text) } end
    end
    for _, source in ipairs(own and {} or declared(argument).sources) do
        for _, value in ipairs(source(call, given)) do values[#values + 1] = value end
    end
    return values
end

-- ---- For the declarations ----

--- Returns a value for each row that has the field `key`. The marker at the end of a truncated list has none.
---@param rows any A response, which may be missing, or have another form if a policy has replaced the command.
---@param key string
---@param help? string|fun(row: table): string? The field that describes a row.
---@return ArgumentValue[]
function M.from_rows(rows, key, help)
    local values = {}
    for _, row in ipairs(type(rows) == "table" and rows or {}) do
        if type(row) == "table" and type(row[key]) == "string" then
            local text = type(help) == "function" and help(row) or row[help]
            values[#values + 1] = { text = row[key], help = type(text) == "string" and text or nil }
        end
    end
    return values
end

--- Returns the `values` of a kind that a command without arguments lists.
---@param command string
---@param key string
---@param help? string|fun(row: table): string?
---@return ArgumentValues
function M.listed(command, key, help) return function(call) return M.from_rows(call(command), key, help) end end

--- Like `listed`, for a long list that is sorted by `key` and continues after any text. It finds every value with the
--- typed prefix, up to a page of them.
---@param command string
---@param key string
---@param help? string|fun(row: table): string?
---@return ArgumentValues
function M.sorted(command, key, help)
    return function(call, given)
        local rows, prefix = call(command), given.prefix or ""
        local last = type(rows) == "table" and rows[#rows]
        if prefix == "" or not (type(last) == "table" and last.more) then return M.from_rows(rows, key, help) end
        local at = utf8.len(prefix) and utf8.offset(prefix, -1)
        local just_before = at and prefix:sub(1, at - 1) .. utf8.char(math.max(utf8.codepoint(prefix, at) - 1, 1))
        return M.from_rows(just_before and call(command, "--after=" .. just_before .. "\u{10FFFF}") or rows, key, help)
    end
end

local FEW = "20"

--- Returns the rows of a list command if they are few, and else those that `finder` has for the typed text. The list is
--- always asked first, because a policy may have restricted or replaced it.
---@param call ArgumentCall
---@param given table<string, string>
---@param list string
---@param finder string
---@param ... string Options for `finder`.
---@return any rows
function M.rows_by_prefix(call, given, list, finder, ...)
    local rows = given.prefix and call(list, "--limit", FEW) or call(list)
    local last = type(rows) == "table" and rows[#rows]
    local is_cut = given.prefix and type(last) == "table" and last.more
    return is_cut and call(finder, given.prefix, ...) or rows
end

--- Returns the `values` of a kind that always has the same few.
---@param ... string
---@return ArgumentValues
function M.fixed(...)
    local values = {}
    for i, text in ipairs { ... } do values[i] = { text = text } end
    return function() return values end
end

--- Returns the values for a list of settings. If `ending` is "=", a setting with few values offers them after it.
---@param settings? { name: string, help: string?, type: string?, choices: string[]? }[]
---@param given table<string, string>
---@param ending ""|"="
---@return ArgumentValue[]
function M.settings(settings, given, ending)
    local values = {}
    for _, setting in ipairs(settings or {}) do
        local start = setting.name .. ending
        local choices = ending == "=" and (given.prefix or ""):sub(1, #start) == start
            and (setting.choices or setting.type == "bool" and { "true", "false" })
        for _, choice in ipairs(choices or {}) do values[#values + 1] = { text = start .. choice } end
        if not choices then values[#values + 1] = { text = start, help = setting.help, open = ending == "=" or nil } end
    end
    return values
end

--- Returns the ID of the given event, or else that of the given order's first ticket.
---@param call ArgumentCall
---@param given table<string, string>
---@return string?
function M.event_of(call, given)
    local order = not given.event and given.order and call("order", given.order)
    return given.event or order and order.seats and order.seats[1] and order.seats[1].event or nil
end

return M
