--- Validates the fields of a view's form that only staff have. src/shop/page/staff/plugins/form_fields.js draws them.
local LABEL = require("engine.questions").LABEL
local shapes = require "base.shapes"

local M = {}

local TEXT, COUNT = shapes.utf8, shapes.whole(1, math.maxinteger, "a whole number, 1 or more")
local is_text, is_count = TEXT.accepts, COUNT.accepts

local function is_texts(list)
    if type(list) ~= "table" then return false end
    for key, value in pairs(list) do
        if not (is_count(key) and key <= #list and is_text(value)) then return false end
    end
    return true
end

local function is_prices(prices)
    if type(prices) ~= "table" then return false end
    for category, price in pairs(prices) do
        if not (is_text(category) and (price == false or math.type(price) == "integer")) then return false end
    end
    return true
end

local function is_choice(value, spec) return (spec.many and is_texts or is_text)(value) end

local function picker(fields)
    fields[1], fields[2], fields.label, fields.help, fields.required = true, true, LABEL, LABEL, shapes.boolean
    return shapes.record(fields)
end

local LIST = picker { many = shapes.boolean, default = shapes.where("an ID, or a list of them with many", is_choice) }
local MENU = picker { default = TEXT }
local TYPES = {
    event = LIST, production = LIST, customer = LIST, country = MENU, zone = MENU,
    seats = picker { event = TEXT, of = TEXT, max = COUNT, default = shapes.where("a list of seats", is_texts),
        free_at = shapes.where("a list of events", is_texts) },
    categories = picker { event = TEXT, of = TEXT, default = shapes.where("a list of categories", is_texts) },
    prices = picker { event = TEXT, of = TEXT, flat = shapes.boolean, types = shapes.boolean,
        default = shapes.where("an amount or false for each category", is_prices) },
}

---@param spec any
---@return boolean
function M.is_picker(spec) return type(spec) == "table" and TYPES[spec[2]] ~= nil end

--- Returns a picker as the page needs it, or nil and what is wrong. Its name is not checked.
---@param spec table
---@param earlier table<string, string> The types of the form's earlier fields, by name.
---@return table? field
---@return string? problem
function M.read(spec, earlier)
    local problem = shapes.problem(TYPES[spec[2]], spec, spec)
    if problem then return nil, problem end
    local field = { name = spec[1], type = spec[2], label = spec[1], required = false }
    for key, value in pairs(spec) do field[key] = value end
    field[1], field[2] = nil, nil
    local has_event = field.type == "seats" or field.type == "prices" or field.type == "categories"
    if has_event and (spec.of == nil) == (spec.event == nil) then return nil, "it needs either event or of" end
    if spec.of and earlier[spec.of] ~= "event" then return nil, "of must name an earlier field of type event" end
    if type(field.default) == "table" and next(field.default) == nil then field.default = nil end
    if field.free_at and not field.free_at[1] then field.free_at = nil end
    return field
end

return M
