--- The module `usher.html` renders HTML templates, and escapes every value unless you mark it as HTML.
---
---     local html = require "usher.html"
---     local page = html.template "<ul>{{#orders}}<li>{{customer}}</li>{{/orders}}</ul>"
---     local body = page { orders = { { customer = "<b>Ann</b>" } } }
---
--- - `{{name}}` or `{{order.price}}` inserts a value. A missing value is an error, unless you write `{{name?}}`.
--- - `{{#name}}...{{/name}}` repeats for each item of a list, or renders once for any other value except `nil`, `false`
---   and `""`. Inside such a section, names are looked up in the item first, and `{{.}}` is the item itself.
--- - `{{^name}}...{{/name}}` renders only if `name` is `nil`, `false`, `""` or an empty list.
--- - `{{! text }}` is a comment.
---
--- Escaping protects a value only in text and in quoted attributes. A template is therefore rejected if it has a value
--- anywhere else, such as in a script, a style or an `onclick` attribute. In an attribute that holds a URL, the URL is
--- replaced by `#` if it has a scheme other than `http`, `https`, `mailto`, `tel` or `cid`.
local M = {}

local ENTITIES = { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;", ['"'] = "&quot;", ["'"] = "&#39;" }

--- Escapes text for use between tags or in a quoted attribute.
---@param text string|number The text to escape.
---@return string html The text with `&`, `<`, `>` and quotes replaced.
function M.escape(text) return (string.gsub(text, "[&<>\"']", ENTITIES)) end

local Raw = {}

--- Marks text as HTML, so that a template inserts it between tags without escaping it. Use it for the output of another
--- template or of `qr.svg`, and never for text from a user.
---@param markup string The HTML.
---@return table raw A value for a template.
function M.raw(markup) return setmetatable({ markup = markup }, Raw) end

-- ---- Finding out where in the document a value is ----

local function set_of(words)
    local set = {}
    for word in words:gmatch "%S+" do set[word] = true end
    return set
end

local URL_ATTRIBUTES = set_of "href src action formaction poster cite background xlink:href"
local CODE_ATTRIBUTES = set_of "style srcdoc data"
local SAFE_SCHEMES = set_of "http https mailto tel cid"

-- The states of a simplified HTML tokenizer. Each function consumes some of `text` from position `at`, updates
-- `position`, and returns where to continue, or nil at the end of the text.
local states = {}

--- Scans HTML text from offset `at` to the next tag or comment, updating the parser state `position`. Returns the next
--- offset, or nil.
function states.text(position, text, at)
    local start, name, after = text:match("()<(/?[%w!:-]*)()", at)
    if name and name:find "^!%-%-" then
        position.state = "comment"
        return start + 2
    elseif name and (name ~= "" or after > #text) then
        position.state, position.element = "tag", name:lower()
    end
    return after
end

--- Scans to the end of an HTML comment, updating the parser state `position`. Returns the next offset, or nil.
function states.comment(position, text, at)
    local after = text:match("%-%->()", at)
    if after then position.state = "text" end
    return after
end

--- Scans the next attribute or the end of a tag, updating the parser state `position`. Returns the next offset, or nil.
function states.tag(position, text, at)
    local name, quote, after = text:match("^[%s/]*([^%s/>=]+)%s*=%s*([\"'])()", at)
    if name then
        position.state, position.attribute, position.quote, position.prefix = "attribute", name:lower(), quote, ""
        return after
    end
    after = text:match("^[%s/]*>()", at)
    if not after then return text:match("^[%s/]*[^%s>]+()", at) end
    position.state = (position.element == "script" or position.element == "style") and "code" or "text"
    return after
end

--- Scans to the end of a quoted attribute value and returns the next offset. If the value does not end within `text`,
--- the function appends the rest of the text to position.prefix and returns nil.
function states.attribute(position, text, at)
    local after = text:match(position.quote .. "()", at)
    if after then position.state = "tag" else position.prefix = position.prefix .. text:sub(at) end
    return after
end

--- Scans to the closing tag of a script or style element. Returns the next offset, or nil.
function states.code(position, text, at)
    local after = text:lower():match("</" .. position.element .. "()", at)
    if after then position.state, position.element = "tag", "/" end
    return after
end

--- Returns where in the HTML a `{{name}}` tag stands, given the parser state `position`: "text", "attribute", or "url"
--- if the value could set a URL's scheme. Returns nil if escaping cannot make a value safe there.
local function value_context(position)
    if position.state == "text" then return "text" end
    local name = position.attribute
    if position.state ~= "attribute" or name:find "^on" or CODE_ATTRIBUTES[name] or position.element == "script" then
        return nil
    end
    if not URL_ATTRIBUTES[name] then return "attribute" end
    local scheme, delimiter = position.prefix:match "^([^:/?#]*)(.?)"
    local safe = SAFE_SCHEMES[scheme:lower()] or position.prefix:find "^data:image/"
    if delimiter == ":" and not safe then return nil end
    return delimiter == "" and "url" or "attribute"
end

-- ---- Compiling ----

--- Parses a template into a list of nodes. A node is a string of HTML, a value, or a section with nodes of its own.
local function compile(source)
    local sections, position, line, at = { { line = 1 } }, { state = "text" }, 1, 1
    local function fail(message, ...) error(("html.template: line %d: " .. message):format(line, ...), 4) end
    while true do
        local start = source:find("{{", at, true)
        local literal, nodes = source:sub(at, (start or 0) - 1), sections[#sections]
        nodes[#nodes + 1], line = literal, line + select(2, literal:gsub("\n", ""))
        local offset = 1
        while offset do offset = states[position.state](position, literal, offset) end
        if not start then break end
        local stop = source:find("}}", start, true) or fail "`{{` is not closed"
        local tag = source:sub(start + 2, stop - 1)
        local kind, name, optional = tag:match "^%s*([#^/]?) ?([%w_.]+)(%??)%s*$"
        local place = position.state .. (position.state == "attribute" and position.attribute or "")
        at, line = stop + 2, line + select(2, tag:gsub("\n", ""))
        if kind == "" then
            local context = value_context(position)
                or fail("{{%s}} cannot be escaped here; put it between tags or in an ordinary quoted attribute", name)
            nodes[#nodes + 1] = { name = name, line = line, context = context, optional = optional == "?" }
        elseif kind == "/" then
            if nodes.name ~= name then fail("{{/%s}} does not close an open section", name) end
            if nodes.place ~= place then fail("the section %s must end in the part of a tag where it starts", name) end
            sections[#sections], position.prefix = nil, nodes.prefix or position.prefix
        elseif kind then
            sections[#sections + 1] = { name = name, line = line, inverted = kind == "^", place = place,
                prefix = position.prefix }
            nodes[#nodes + 1] = sections[#sections]
        elseif not tag:find "^!" then
            fail("{{%s}} is not a valid tag; to insert HTML, pass html.raw(text) to {{name}}", tag)
        end
    end
    line = sections[#sections].line
    if #sections > 1 then fail("the section %s is not closed", sections[#sections].name) end
    return sections[1]
end

-- ---- Rendering ----

--- Looks up a dotted name such as "order.price". The first part of the name is taken from the innermost scope that
--- defines it.
local function look_up(scopes, name)
    if name == "." then return scopes[#scopes] end
    local first, value = name:match "^[^.]*", nil
    for i = #scopes, 1, -1 do
        if value == nil and type(scopes[i]) == "table" then value = scopes[i][first] end
    end
    for key in name:gmatch "%.([^.]+)" do
        if type(value) ~= "table" then return nil end
        value = value[key]
    end
    return value
end

--- Returns the HTML for the value of a `{{name}}` node.
local function render_value(node, value)
    if value == nil and node.optional then return "" end
    if getmetatable(value) == Raw then return node.context == "text" and value.markup or M.escape(value.markup) end
    if type(value) ~= "string" and type(value) ~= "number" and type(value) ~= "boolean" then
        local problem = value == nil and "has no value; write {{%s?}} if it is optional" or "is a %s, not text"
        error(("html template: line %d: {{%s}} " .. problem):format(node.line, node.name,
            value == nil and node.name or type(value)), 0)
    end
    local text = tostring(value)
    local scheme = node.context == "url" and text:match "^([^:/?#]*):"
    return scheme and not SAFE_SCHEMES[scheme:lower()] and "#" or M.escape(text)
end

--- Returns the items over which a `{{#name}}` section repeats. A list is returned unchanged. nil, false and "" render
--- nothing, and any other value renders once.
local function section_items(value)
    if type(value) == "table" and (value[1] ~= nil or next(value) == nil) then return value end
    return { value ~= "" and value or nil }
end

--- Appends the HTML of the nodes to the list `out`.
local function render(nodes, scopes, out)
    for _, node in ipairs(nodes) do
        if type(node) == "string" then
            out[#out + 1] = node
        elseif node.context then
            out[#out + 1] = render_value(node, look_up(scopes, node.name))
        elseif node.inverted then
            if section_items(look_up(scopes, node.name))[1] == nil then render(node, scopes, out) end
        else
            for _, item in ipairs(section_items(look_up(scopes, node.name))) do
                scopes[#scopes + 1] = item
                render(node, scopes, out)
                scopes[#scopes] = nil
            end
        end
    end
    return out
end

--- Compiles a template. It raises an error with the line number if the template is malformed.
---@param source string The template.
---@return fun(values: table): string render A function that returns the HTML for a table of values.
function M.template(source)
    local nodes = compile(source)
    return function(values) return table.concat(render(nodes, { values or {} }, {})) end
end

return M
