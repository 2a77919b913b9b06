-- Generates the short reference for authors of policies. It selects from the annotations that lua_api.lua publishes in
-- full, and takes the first sentence of each description.
local annotations = require "lib.annotations"
local markdown = require "lib.markdown"

local M = { page = "docs/reference/policy-basics.md" }

local INTRODUCTION = [[
This page has what most [policies](../program/write-policy.md) need. Each name links to its full entry in the
[Lua API](lua-api.md), and `usher help NAME` prints it, as in `usher help Ask` or `usher help rules.party`.

Amounts are integers in minor units, such as cents. Times are milliseconds since 1970. Objects are read-only, and
reading an unknown field raises an error.]]

local RULES_INTRODUCTION = [[
These are in `require "usher.rules"`. A time is text such as `"2026-05-01 10:00 Europe/Berlin"`, or an offset from the
event's start such as `"-48h"`.]]

local DATES = [[
[`usher.time`](lua-api.md#dates-and-time-zones) gives an event's local time:
`require("usher.time").date(ask.event.start, ask.event.time_zone)` has `hour`, `minute`, `date` and `weekday`, which is
1 for Monday.]]

local RULE_FILES = { "limits", "hoarding", "neighbours", "places", "window" }
local SPEC_FILES = { "house", "command_lines", "expectations", "inspection" }

local function first_sentence(text) return (text:gsub("\n\n.*", ""):gsub("\n", " "):gsub("(%.) %u.*", "%1")) end

--- Returns a link to the entry of `name` in the full reference.
local function link(text, name) return ("[`%s`](lua-api.md#%s)"):format(text, (name:lower():gsub("[^%w_]", ""))) end

--- Returns the items of some files by their names.
---@param page AnnotationPage It learns their types.
---@param paths string[]
---@return table<string, Annotation>
local function items_of(page, paths)
    local items = {}
    for _, path in ipairs(paths) do
        local list = annotations.read(path)
        page:define(list, "lua-api.md")
        for _, item in ipairs(list) do items[item.name] = item end
    end
    return items
end

--- Returns a table of some fields of a class. Raises an error for a field that the class lacks.
---@param page AnnotationPage
---@param class Annotation
---@param names string The fields, separated by spaces.
local function fields(page, class, names)
    local declared, rows = {}, {}
    for _, field in ipairs(class.field) do declared[field.name:gsub("%?$", "")] = field end
    for name in names:gmatch "%S+" do
        local field = assert(declared[name], class.name .. " has no field " .. name)
        local suffix = field.name:find "%?$" and " (optional)" or ""
        rows[#rows + 1] = { "`" .. name .. "`", page:type(field.type) .. suffix, first_sentence(field.text) }
    end
    return markdown.table({ "Field of " .. link(class.name, class.name), "Type", "Meaning" }, rows)
end

--- Returns a table of some methods of a class. Raises an error for a method that the class lacks.
---@param names string The methods, separated by spaces.
local function methods(items, class, names)
    local rows = {}
    for name in names:gmatch "%S+" do
        local item, call = assert(items[class .. ":" .. name], name), class:lower() .. ":" .. name
        rows[#rows + 1] = { link(call .. item.args, call), first_sentence(table.concat(item.text, "\n")) }
    end
    return markdown.table({ "Method", "What it does" }, rows)
end

--- Returns a table of all built-in rules, each with the example from its description.
local function built_in_rules()
    local rows = {}
    for _, file in ipairs(RULE_FILES) do
        for _, item in ipairs((annotations.read("lua/usher/rules/" .. file .. ".lua"))) do
            if item.kind == "function" and item.name:find "^M%." then
                local name, text = "rules" .. item.name:sub(2), table.concat(item.text, "\n")
                local example = markdown.required(text:match "\n    rules = { (.*) }$", "the example of " .. name)
                rows[#rows + 1] = { link(example, name), first_sentence(text) }
            end
        end
    end
    return markdown.table({ "Example", "What it does" }, rows)
end

function M.text()
    local paths = { "lua/engine/asks.lua", "lua/engine/policy.lua", "lua/usher/rules/fee_schedule.lua",
        table.unpack(annotations.POLICY_TYPES) }
    for _, file in ipairs(SPEC_FILES) do paths[#paths + 1] = "lua/usher/house/" .. file .. ".lua" end
    local page = annotations.page()
    local items = items_of(page, paths)
    return markdown.page("the annotations in lua/usher and lua/engine", {
        "# Policy basics", INTRODUCTION,
        "## rule", fields(page, items.RuleSpec, "name message hint exempt seat check"),
        "## ask", fields(page, items.Ask, "event seats size gains customer codes user order after"),
        "## place", fields(page, items.Place, "label category type count seat area event"),
        "## seat", fields(page, items.Seat, "label row section position category accessible status"),
        "## event", fields(page, items.Event, "id attributes start time_zone counts seats_total"), DATES,
        "## tx", "Rules and prices may only read. [Hooks](../program/hooks.md) and [commands](../program/commands.md) "
            .. "may also change data.",
        fields(page, items.Tx, "now"),
        methods(items, "Tx", "event order orders count tickets get set best hold book cancel enqueue"),
        "## Built-in rules", RULES_INTRODUCTION, built_in_rules(),
        "## Charge", fields(page, items.Charge, "text price percent per included refundable"),
        "## FeeStep", fields(page, items.FeeStep, "to to_day price percent minimum"),
        "## Specs", fields(page, items.HouseOptions, "areas events now"),
        methods(items, "House", "grants refuses pass at as status order get"),
    })
end

return M
