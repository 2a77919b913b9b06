--- Validates the questions that policies and plugins declare, and the answers to them (docs/sell/policies.md).
--- engine/answers.lua applies the answers to orders.
local any_next = require("base.codecs").any_next
local shapes = require "base.shapes"

local M = {}

--- Text for buyers: a string, or a table from language codes to strings, such as `{ en = "Meal", de = "Essen" }`.
---@alias Label string|table<string, string>

--- A question that buyers answer before they book: `{ "meal", { "fish", "meat" } }`. Its first element is its name. The
--- second is its type: `"string"`, `"money"`, `"date"`, `"bool"`, or a list of choices such as `"fish"` and
--- `{ "meat", label = "Beef" }`.
---@class Question
---@field label? Label The text that buyers see. The default is the name.
---@field help? Label An explanation that the shop shows below the label.
---@field per? "order"|"ticket" Whether it is asked once, which is the default, or for each ticket.
---@field required? boolean Guests cannot book without an answer. A required `bool` must be true.
---@field default? string|integer|boolean The answer that rules and prices see if there is none.
---@field min? integer|string The lowest amount in minor units, or the earliest date as `"YYYY-MM-DD"`.
---@field max? integer|string The highest amount, the latest date, or the most characters of a text.
---@field show? fun(tx: Tx, event: Event): boolean Returns whether an event has this question. By default, all do.

local QUESTIONS_MAX, CHOICES_MAX = 32, 300
local TEXT_CHARACTERS, TEXT_CHARACTERS_MAX = 200, 2000
local AMOUNT_MAX = 1000000000

--- Returns true if `value` is an existing date in the form YYYY-MM-DD.
local function is_date(value)
    local year, month, day = tostring(value):match "^(%d%d%d%d)%-(%d%d)%-(%d%d)$"
    if not year then return false end
    year, month, day = tonumber(year), tonumber(month), tonumber(day)
    local leap = year % 4 == 0 and (year % 100 ~= 0 or year % 400 == 0)
    local days = ({ 31, leap and 29 or 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 })[month]
    return days ~= nil and day >= 1 and day <= days
end

local function is_integer(value, low, high) return math.type(value) == "integer" and value >= low and value <= high end

-- A validator for each type of question. It returns nil for a valid answer, and otherwise describes what is expected.
local EXPECTED = {
    text = function(question, value)
        if type(value) ~= "string" or (utf8.len(value) or math.huge) > question.max or value:find "[\0-\31\127]" then
            return ("one line of text with at most %d characters"):format(question.max)
        end
    end,
    choice = function(question, value)
        local values = {}
        for i, choice in ipairs(question.choices) do
            if choice.value == value then return nil end
            values[i] = choice.value
        end
        return "one of " .. table.concat(values, ", ")
    end,
    amount = function(question, value)
        if not is_integer(value, question.min, question.max) then
            return ("a whole number of minor units from %d to %d"):format(question.min, question.max)
        end
    end,
    date = function(question, value)
        if not is_date(value) or value < (question.min or "") or value > (question.max or value) then
            return ("a date as YYYY-MM-DD%s%s"):format(question.min and ", from " .. question.min or "",
                question.max and ", until " .. question.max or "")
        end
    end,
    checkbox = function(_, value) return type(value) ~= "boolean" and "true or false" or nil end,
}

--- Validates an answer to a question. Returns nil if it is valid, and otherwise describes what is expected, such as
--- "true or false".
---@param question table A question as `read` returns it.
---@param value any
---@return string|nil
function M.expected(question, value) return EXPECTED[question.type](question, value) end

-- ---- Declarations ---------------------------------------------------------------------------

--- Returns whether the value is nil or a valid Label: a UTF-8 string, or a table of such strings by language.
---@param value any
---@return boolean
function M.is_label(value)
    if type(value) == "string" then return utf8.len(value) ~= nil end
    if type(value) ~= "table" then return value == nil end
    for language, text in pairs(value) do
        if type(language) ~= "string" or type(text) ~= "string" or not utf8.len(text) then return false end
    end
    return next(value) ~= nil
end

-- Returns the choices as a list of { value, label }, or nil if they are invalid.
local function read_choices(list)
    if type(list) ~= "table" or #list == 0 or #list > CHOICES_MAX then return nil end
    local out, seen = json.list {}, {}
    for i, choice in ipairs(list) do
        local value, label = choice, nil
        if type(choice) == "table" then value, label = choice[1], choice.label end
        if type(value) ~= "string" or value == "" or seen[value] or not M.is_label(label) then return nil end
        out[i], seen[value] = { value = value, label = label or value }, true
    end
    return out
end

-- For each type of question, a function that copies the type-specific keys, such as `max`, from `spec` to the question.
-- It returns an error message if one of them is invalid.
local READ_LIMITS = {
    text = function(question, spec)
        question.max = spec.max or TEXT_CHARACTERS
        if not is_integer(question.max, 1, TEXT_CHARACTERS_MAX) then
            return ("max must be 1 to %d characters"):format(TEXT_CHARACTERS_MAX)
        end
    end,
    choice = function(question, spec)
        question.choices = read_choices(spec[2])
        if not question.choices then return ("choices must list 1 to %d different strings"):format(CHOICES_MAX) end
    end,
    amount = function(question, spec)
        question.min, question.max = spec.min or 0, spec.max or AMOUNT_MAX
        if not is_integer(question.min, 0, AMOUNT_MAX) or not is_integer(question.max, question.min, AMOUNT_MAX) then
            return ("min and max must be whole numbers of minor units, ascending, from 0 to %d"):format(AMOUNT_MAX)
        end
    end,
    date = function(question, spec)
        question.min, question.max = spec.min, spec.max
        local first, last = spec.min or "0000-01-01", spec.max or "9999-12-31"
        if not is_date(first) or not is_date(last) or first > last then
            return 'min and max must be ascending dates such as "2027-05-01"'
        end
    end,
    checkbox = function() end,
}

M.LABEL = shapes.where('text in UTF-8, or translations such as { en = "Meal", de = "Essen" }', M.is_label)

local QUESTION = shapes.record({ true, true, label = M.LABEL, help = M.LABEL, per = shapes.one_of("order", "ticket"),
    required = shapes.boolean, show = shapes.of "function", default = true, min = true, max = true },
    { inherits = true })

-- Validates the keys that all types of question share. Returns an error message, or nil if they are valid.
local function common_error(spec, question_type)
    if not question_type then return "the type must be string, money, date, bool or a list of choices" end
    local problem = shapes.problem(QUESTION, spec)
    if problem then return problem end
    local name = spec[1]
    if type(name) ~= "string" or #name > 40 or not name:find "^%l[%l%d_]*$" or name == "tickets" then
        return "the name must have up to 40 lowercase letters, digits and underscores, and must not be 'tickets'"
    end
end

-- The types that arguments and settings also have, with the names by which responses and the shop know them.
local SHOWN_TYPES = { string = "text", money = "amount", bool = "checkbox", date = "date" }

local function shown_type(spec) return type(spec[2]) == "table" and "choice" or SHOWN_TYPES[spec[2]] end

-- Returns a validated question, or nil and an error message.
local function read_question(spec)
    local problem = type(spec) ~= "table" and 'a question is a table such as { "note", "string" }'
        or common_error(spec, shown_type(spec))
    if problem then return nil, problem end
    local question = { name = spec[1], type = shown_type(spec), label = spec.label or spec[1], help = spec.help,
        per = spec.per or "order", required = spec.required or false, default = spec.default, show = spec.show }
    problem = READ_LIMITS[question.type](question, spec)
    -- The call above copied the keys that apply to this type of question from `spec` to `question`. Reject the others.
    for _, key in ipairs { "min", "max" } do
        if spec[key] ~= nil and question[key] == nil then
            problem = problem or ("a question of type %s has no %s"):format(
                question.type == "choice" and "choice" or spec[2], key)
        end
    end
    if problem then return nil, problem end
    -- M.expected returns nil if the default is a valid answer, and otherwise describes the valid answers.
    local expected = spec.default ~= nil and M.expected(question, spec.default)
    if expected then return nil, "the default must be " .. expected end
    return question
end

--- Validates a list of checkout questions, and returns it in normalized form. Returns nil and an error message if the
--- list is invalid.
---@param list Question[]
---@return table[]|nil
---@return string|nil
function M.read(list)
    local count = 0
    -- Count all keys. The count differs from #list if the table has gaps or named keys.
    for _ in pairs(type(list) == "table" and list or {}) do count = count + 1 end
    if type(list) ~= "table" or count ~= #list or count > QUESTIONS_MAX then
        return nil, ("questions must be a list of at most %d questions"):format(QUESTIONS_MAX)
    end
    local out, seen = {}, {}
    for i = 1, count do
        local question, problem = read_question(list[i])
        if question and seen[question.name] then problem = "another question has the same name" end
        if problem or not question then return nil, ("questions[%d]: %s"):format(i, problem) end
        out[i], seen[question.name] = question, true
    end
    return out
end

--- Returns whether the policy, one of its rulesets or a plugin declares a question.
---@param tx Tx
---@return boolean
function M.any(tx)
    local settings, of_plugins = tx:settings(), require("engine.active_plugins").questions
    if of_plugins and of_plugins[1] or settings.questions and settings.questions[1] then return true end
    for _, set in any_next, settings.rulesets do
        if set.questions and set.questions[1] then return true end
    end
    return false
end

--- Returns the questions for an event: first the policy's, and then those of plugins. If two questions have the same
--- name, only the first is returned. A question is omitted if its `show` function returns false for the event.
---@param tx Tx
---@param event Event
---@return table[]
function M.of(tx, event)
    local own, of_plugins = tx:settings(event).questions, require("engine.active_plugins").questions
    if not (own and own[1] or of_plugins and of_plugins[1]) then return {} end
    local out, seen = {}, {}
    for _, list in ipairs { own or {}, of_plugins } do
        for _, question in ipairs(list) do
            if not seen[question.name] and (not question.show or question.show(tx, event)) then
                out[#out + 1], seen[question.name] = question, true
            end
        end
    end
    return out
end

return M
