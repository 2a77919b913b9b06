--- Parses the LuaCATS annotations from which both the reference and `help` are made.
local M = {}

--- Functions and classes that only Usher's own commands and modules need. They keep their annotations.
M.INTERNAL = {}
for name in ([[
    queue.clear queue.forget house:raw Broken HeldJob Observed PolicyRecord
    Tx:chart_encode Tx:completion Tx:compute Tx:forget_kept Tx:forget_order Tx:guest_forms Tx:hold_jobs
    Tx:need_possible Tx:order_field Tx:pin_tickets Tx:policy_default Tx:policy_files Tx:policy_put Tx:policy_record
    Tx:parse Tx:put_last Tx:reinstate Tx:replacement Tx:seats_view Tx:set_order_field Tx:allow Tx:is_too_large
    Tx:attribute_values Tx:chart_encoded Tx:cost_of Tx:keys_about Tx:occupants Tx:settlement_of
    Tx:event_reseat Tx:set_json Tx:feed Tx:policy_load_error Tx:policy_usage
]]):gmatch "%S+" do
    M.INTERNAL[name] = true
end

---@class AnnotationRow A field, parameter or return value.
---@field name string
---@field type string
---@field text string

---@class Annotation A documented function, class, alias or variable, or a section heading.
---@field kind "function"|"class"|"alias"|"variable"|"section"
---@field name string
---@field text string[] The lines of the description.
---@field args? string A function's parameter list, with its parentheses.
---@field type? string The type of an alias or a variable.
---@field field AnnotationRow[]
---@field param AnnotationRow[]
---@field return AnnotationRow[]

--- Splits "TYPE rest" after the type. A type may contain spaces inside brackets and after a colon or a comma.
local function split_type(text)
    local depth, i = 0, 1
    while i <= #text do
        local c = text:sub(i, i)
        if c:find "[%({%[<]" then depth = depth + 1 end
        if c:find "[%)}%]>]" then depth = depth - 1 end
        if c == " " and depth == 0 and not text:sub(i - 1, i - 1):find "[:,|]" then break end
        i = i + 1
    end
    return text:sub(1, i - 1), text:sub(i + 1)
end

--- Adds one `---@tag rest` line to an item. Returns the table row that it creates, if any.
local function add_tag(item, tag, rest)
    local row
    if tag == "field" or tag == "param" then
        local name, more = rest:match "^(%S+)%s*(.*)$"
        local kind, text = split_type(more)
        row = { name = name, type = kind, text = text }
    elseif tag == "return" then
        local kind, more = split_type(rest)
        local name, text = more:match "^(%S*)%s*(.*)$"
        row = { name = name, type = kind, text = text }
    elseif tag == "class" and not rest:find "^%(partial%)" or tag == "alias" then
        item.kind, item.name, item.type = tag, rest:match "^([^%s:]+):?%s*(.*)$"
    elseif tag == "type" then
        item[tag] = rest
    end
    if row then table.insert(item[tag], row) end
    return row
end

--- Parses Lua source. A `---` line after a field, parameter or return value continues its description. A
--- `(partial)` class only adds methods or internal fields to a class, and is skipped.
---@param source string
---@return Annotation[] items The classes, aliases, non-local functions and variables, and section headings, in order.
---@return string[] header The lines of the file's first comment.
function M.parse(source)
    local items, header, item, row = {}, nil, nil, nil
    for line in (source .. "\n\n"):gmatch "(.-)\n" do
        item = item or { text = {}, field = {}, param = {}, ["return"] = {} }
        local tag, rest = line:match "^%-%-%-@(%a+)%s*(.*)$"
        local text = line:match "^%-%-%-%s?(.*)$"
        if tag then
            row = add_tag(item, tag, rest)
        elseif text and row then
            row.text = row.text .. " " .. text
        elseif text then
            table.insert(item.text, text)
        else
            header = header or item.text
            local name, args = line:match "^function ([%w_.:]+)(%b())"
            local variable, section = line:match "^([%w_]+) = ", line:match "^%-%- %-%-%-%- (.-) %-+$"
            if name then
                item.kind, item.name, item.args = "function", name, args
            elseif variable and item.type and not item.kind then
                item.kind, item.name = "variable", variable
            elseif section then
                item.kind, item.name = "section", section
            end
            if item.kind then items[#items + 1] = item end
            item, row = nil, nil
        end
    end
    return items, header or {}
end

return M
