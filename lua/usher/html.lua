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
--- Escaping protects a value only in text and in quoted attributes. A template is therefore rejected if it inserts a
--- value anywhere else, such as in a script, a style or an `onclick` attribute. In an attribute that holds a URL, the
--- URL is replaced by `#` if it has a scheme other than `http`, `https`, `mailto`, `tel` or `cid`.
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

-- A simplified HTML tokenizer, with one function for each state. Each function consumes some of `text` from offset `at`
-- and updates the table `parser`. It returns the offset at which to continue, or nil at the end of the text.
local states = {}

--- Scans plain text from offset `at` to the next tag or comment. Returns the next offset, or nil. `text` is a
--- part of a template that ends at a placeholder or at the template's end.
function states.text(parser, text, at)
    local start, name, after = text:match("()<(/?[%w!:-]*)()", at)
    if name and name:find "^!%-%-" then
        parser.state = "comment"
        return start + #"<!" -- The dashes are scanned again, because "<!-->" is a complete comment.
    elseif name and (name ~= "" or after > #text) then -- After a final `<`, a placeholder may name the tag.
        parser.state, parser.element = "tag", name:lower()
    end
    return after
end

--- Scans to the end of an HTML comment. Returns the next offset, or nil.
function states.comment(parser, text, at)
    local after = text:match("%-%->()", at)
    if after then parser.state = "text" end
    return after
end

--- Scans the next attribute or the end of a tag. Returns the next offset, or nil.
function states.tag(parser, text, at)
    local name, quote, after = text:match("^[%s/]*([^%s/>=]+)%s*=%s*([\"'])()", at) -- name=" or name='
    if name then
        parser.state, parser.attribute, parser.quote, parser.prefix = "attribute", name:lower(), quote, ""
        return after
    end
    after = text:match("^[%s/]*>()", at) -- the end of the tag
    if not after then return text:match("^[%s/]*[^%s>]+()", at) end -- Skip an attribute without a quoted value.
    parser.state = (parser.element == "script" or parser.element == "style") and "code" or "text"
    return after
end

--- Scans to the end of a quoted attribute value and returns the next offset. If the value does not end within `text`,
--- the function appends the rest of the text to parser.prefix and returns nil.
function states.attribute(parser, text, at)
    local after = text:match(parser.quote .. "()", at)
    if after then parser.state = "tag" else parser.prefix = parser.prefix .. text:sub(at) end
    return after
end

--- Scans to the closing tag of a script or style element. Returns the next offset, or nil.
function states.code(parser, text, at)
    local after = text:lower():match("</" .. parser.element .. "()", at)
    -- Replace the element's name with "/", so that the `>` of the closing tag does not start another script or style.
    if after then parser.state, parser.element = "tag", "/" end
    return after
end

--- Returns the context of a `{{name}}` tag at the parser's position: "text", "attribute", or "url" if the value could
--- set a URL's scheme. Returns nil if escaping cannot make a value safe there.
local function value_context(parser)
    if parser.state == "text" then return "text" end
    local name = parser.attribute
    -- Within a tag, only quoted attribute values are safe, and only if they hold no code (as `onclick` and `style` do).
    if parser.state ~= "attribute" or name:find "^on" or CODE_ATTRIBUTES[name] or parser.element == "script" then
        return nil
    end
    if not URL_ATTRIBUTES[name] then return "attribute" end
    -- `prefix` is the part of the URL before the value. The scheme is still open until one of :/?# appears.
    local scheme, delimiter = parser.prefix:match "^([^:/?#]*)(.?)"
    local safe = SAFE_SCHEMES[scheme:lower()] or parser.prefix:find "^data:image/"
    if delimiter == ":" and not safe then return nil end
    return delimiter == "" and "url" or "attribute"
end

-- ---- Compiling ----

--- Parses a template into a list of nodes. A node is a string of HTML, a value, or a section with nodes of its own.
local function compile(source)
    -- `sections` is the stack of open sections. Its first element stands for the whole template.
    local sections, parser, line, at = { { line = 1 } }, { state = "text" }, 1, 1
    local function fail(message, ...) error(("html.template: line %d: " .. message):format(line, ...), 4) end
    while true do
        local start = source:find("{{", at, true)
        local literal, nodes = source:sub(at, (start or 0) - 1), sections[#sections]
        local _, newlines = literal:gsub("\n", "")
        nodes[#nodes + 1], line = literal, line + newlines
        local offset = 1
        while offset do offset = states[parser.state](parser, literal, offset) end
        if not start then break end
        local stop = source:find("}}", start, true) or fail "`{{` is not closed"
        local tag = source:sub(start + 2, stop - 1)
        -- `kind` is "" for a value, "#" or "^" for the start of a section, "/" for its end, and otherwise nil.
        local kind, name, optional = tag:match "^%s*([#^/]?) ?([%w_.]+)(%??)%s*$"
        local place = parser.state .. (parser.state == "attribute" and parser.attribute or "")
        at, line = stop + 2, line + select(2, tag:gsub("\n", ""))
        if kind == "" then
            local context = value_context(parser)
                or fail("{{%s}} cannot be escaped here; put it between tags or in an ordinary quoted attribute", name)
            nodes[#nodes + 1] = { name = name, line = line, context = context, optional = optional == "?" }
        elseif kind == "/" then
            if nodes.name ~= name then fail("{{/%s}} does not close an open section", name) end
            if nodes.place ~= place then fail("the section %s must end in the part of a tag where it starts", name) end
            sections[#sections], parser.prefix = nil, nodes.prefix or parser.prefix
        elseif kind then
            sections[#sections + 1] = { name = name, line = line, inverted = kind == "^", place = place,
                prefix = parser.prefix }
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
    if scheme and not SAFE_SCHEMES[scheme:lower()] then return "#" end -- For example, a "javascript:" URL.
    return M.escape(text)
end

--- Returns the items over which a `{{#name}}` section repeats. A list is returned unchanged. nil, false and "" render
--- nothing, and any other value renders once.
local function section_items(value)
    local is_list = type(value) == "table" and (value[1] ~= nil or next(value) == nil)
    if is_list then return value end
    if not value or value == "" then return {} end
    return { value }
end

--- Appends the HTML of the nodes to the list `out`.
local function render(nodes, scopes, out)
    for _, node in ipairs(nodes) do
        if type(node) == "string" then
            out[#out + 1] = node
        elseif node.context then -- {{name}}
            out[#out + 1] = render_value(node, look_up(scopes, node.name))
        elseif node.inverted then -- {{^name}} is rendered if the value has no items.
            if section_items(look_up(scopes, node.name))[1] == nil then render(node, scopes, out) end
        else -- {{#name}} is rendered once for each item.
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
