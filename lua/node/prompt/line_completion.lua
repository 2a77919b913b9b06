--- Computes tab completions for a console line. It runs inside the console's session, so that it can complete the
--- session's Lua variables and their fields. Command lines are passed to the `complete` command.
--- This chunk receives four arguments:
---   host     the runtime's C functions
---   env      the session's globals
---   shared   the globals that all scripts have
---   line     the input up to the cursor
local host, env, shared, line = ...

local KEYWORDS = { "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "goto", "if", "in",
    "local", "nil", "not", "or", "repeat", "return", "then", "true", "until", "while" }

local ITEMS_MAX = 2000
local INHERITANCE_MAX = 10

local definitions = usher.commands() or {}

--- Returns a true value if `text` is a command followed by arguments, rather than Lua code that starts with the same
--- name.
local function is_command(text)
    local word, rest = text:match("^%s*([%w_-]+)(.*)$")
    if not word then return false end
    local found
    for _, definition in ipairs(definitions) do
        found = found or definition.name == word:lower()
        for _, alias in ipairs(definition.aliases or {}) do found = found or alias == word:lower() end
    end
    local space = "^%s" -- A command's name must be followed by a space.
    local lua_operator = "^%s*[=(%.:,]" -- Lua code such as `name = 1` or `name (x)`.
    local lua_index = '^%s*%[[^%[{"]' -- Lua code such as `name [1]`. In contrast, `[[`, `[{` and `["` start JSON.
    return found and rest:find(space) and not rest:find(lua_operator) and not rest:find(lua_index)
end

local items, seen = json.list(), {}

--- Adds a completion candidate if it starts with `prefix` and is not listed yet. `open` is true if more may be typed
--- directly after the candidate, without a space.
local function add(text, help, open, prefix)
    if type(text) == "string" and text:sub(1, #prefix) == prefix and not seen[text] and #items < ITEMS_MAX then
        seen[text] = true
        items[#items + 1] = { text = text, help = help, open = open }
    end
end

--- Returns a short preview of a Lua value, to show beside its name.
local function describe(value)
    if type(value) == "table" or type(value) == "function" then return type(value) end
    local text = tostring(value):sub(1, 200):gsub("%c", " ")
    local _, invalid_at = utf8.len(text)
    local cut = math.min(invalid_at or #text + 1, utf8.offset(text:sub(1, (invalid_at or 0) - 1), 41) or #text + 1)
    return cut <= #text and text:sub(1, cut - 1) .. "..." or text
end

--- Adds the field names of `value` that start with `prefix` to the completion candidates. If `value` is the `usher`
--- table, it adds the command names. If `value` is a string, it adds the names of the string methods.
local function add_fields(value, prefix)
    -- In the calls of add(), `true` means that no space is inserted after the completed name.
    if value == usher then
        for _, item in ipairs((usher.call("usher:complete", "") or {}).items or {}) do
            add(item.text:gsub("-", "_"), item.help, true, prefix)
        end
        add("call", "call(NAME, ARG...)", true, prefix)
        add("each", "each(NAME, { ... }) iterates over a list of any length", true, prefix)
        return
    end
    if type(value) == "string" then value = string end
    for _ = 1, INHERITANCE_MAX do
        if type(value) ~= "table" then return end
        for key, field in pairs(value) do
            if type(key) == "string" and key:find("^[%a_][%w_]*$") then add(key, describe(field), true, prefix) end
        end
        local meta = getmetatable(value)
        if type(meta) ~= "table" then return end
        for _, alias in ipairs(meta.aliases or {}) do add(alias, describe(value[alias]), true, prefix) end
        value = meta.__index
    end
end

--- Adds the Lua globals and keywords that start with `prefix` to the completion candidates. The third argument of add()
--- is true for a global, because no space should be inserted after a global's name.
local function add_names(prefix)
    for _, globals in ipairs { env, shared } do -- The session's own globals, and then those that all scripts have.
        for key, value in pairs(globals) do
            if type(key) == "string" and key:find("^[%a_][%w_]*$") then add(key, describe(value), true, prefix) end
        end
    end
    for _, word in ipairs(KEYWORDS) do
        if prefix ~= "" then add(word, nil, false, prefix) end
    end
end

--- Returns the value of a path such as `a.b[1]["c"].` in the session's globals, or nil if it does not exist.
local function resolve_path(path)
    local value, rest = env, "." .. path:sub(1, -2)
    while rest ~= "" do
        local key, after = rest:match "^%.([%a_][%w_]*)(.*)$"
        if not key then
            local index
            index, after = rest:match "^%[(.-)%](.*)$"
            key = index and (index:match "^[\"'](.*)[\"']$" or tonumber(index) or rawget(env, index))
        end
        -- The `usher` table has a function for any name.
        if not key or type(value) ~= "table" or value == usher then return nil end
        if value == env and rawget(env, key) == nil then value = shared end -- An undefined name may raise an error.
        value, rest = value[key], after
    end
    return value
end

--- If the cursor is at an argument name inside `usher.NAME{`, adds that command's argument names to the candidates and
--- returns the part of the name typed so far. Otherwise returns nil.
local function add_argument_names(text)
    local name, inside = text:match("usher%.([%a_][%w_]*)%s*{([^{}]*)$")
    if not inside then return nil end
    if inside:find("=%s*[^,]*$") then return nil end -- The cursor is at a value, after "=".
    -- The partly typed name follows a comma or a space, or comes directly after the "{".
    local prefix = inside:match("[,%s]([%a_][%w_]*)$") or inside:match("^([%a_]*)$") or ""
    for _, definition in ipairs(definitions) do
        if definition.name:gsub("-", "_") == name then
            for _, argument in ipairs(definition.args) do
                local key = argument.name:gsub("-", "_") .. " ="
                add(key, argument.help or argument.type, false, prefix)
            end
            return prefix
        end
    end
end

local function sort_items() table.sort(items, function(a, b) return a.text < b.text end) end

--- Adds the tab completions for the last word of the Lua code `text`, which is the last line of the console input.
--- Returns the offset of that word in the whole input, which is in the outer variable `line`.
local function complete_lua(text)
    -- The path starts after whatever cannot be part of it. What stands in closed brackets can.
    local masked = text:gsub("%b[]", function(index) return ("_"):rep(#index) end):gsub("%.%.", "  ")
    local path = text:sub(#masked - #masked:reverse():match "^[%w_.:]*" + 1)
    local argument_prefix = add_argument_names(text)
    if argument_prefix then return #line - #argument_prefix end
    local base, prefix = path:match("^(.*[%.:])([%w_]*)$") -- Splits "usher.ev" into "usher." and "ev".
    if base then
        add_fields(resolve_path(base), prefix)
    else
        prefix = path:match("[%a_][%w_]*$") or ""
        -- If no part of a name has been typed, offer names only on a line that consists of "=".
        if prefix ~= "" or text:find("^%s*=%s*$") then add_names(prefix) end
    end
    sort_items()
    return #line - #prefix
end

local response
local text = line:match("[^\n]*$")
local variable, expression = text:match "%s%$([%w_]*)$", text:match "%s%$([%a_]%S*)$" or text:match "%s%$%((.*)$"
if variable and is_command(line) then
    for _, globals in ipairs { env, { _1 = shared._1, _2 = shared._2, _3 = shared._3 } } do
        add_fields(globals, variable)
    end
    response = { from = #line - #variable, items = items }
elseif expression and is_command(line) and not ("(" .. expression):find "^%b()%s" then
    response = { from = complete_lua(expression), items = items }
elseif line:find("\n", 1, true) or not (is_command(line) or line:find("^%s*[%w_-]*$")) then
    response = { from = complete_lua(text), items = items }
else
    response = usher.complete { line } or { from = #line, items = items }
    local word = line:match("^%s*([%a_][%w_]*)$")
    if word then -- A partial command name may also be the start of a Lua name, so offer Lua names too.
        items = response.items
        for _, item in ipairs(items) do seen[item.text] = true end
        add_names(word)
    end
end
host.emit("value", json.encode(response), "")
