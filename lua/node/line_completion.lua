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
    if type(text) == "string" and text:sub(1, #prefix) == prefix and not seen[text] then
        seen[text] = true
        items[#items + 1] = { text = text, help = help, open = open }
    end
end

--- Returns a short preview of a Lua value, to show beside its name.
local function describe(value)
    if type(value) == "table" or type(value) == "function" then return type(value) end
    local text = tostring(value):gsub("%c", " ")
    return #text > 40 and text:sub(1, 37) .. "..." or text
end

--- Adds the field names of `value` that start with `prefix` to the completion candidates. If `value` is the `usher`
--- table, it adds the command names. If `value` is a string, it adds the names of the string methods.
local function add_fields(value, prefix)
    -- In the calls of add(), `true` means that no space is inserted after the completed name.
    if value == usher then
        for _, definition in ipairs(definitions) do
            add(definition.name:gsub("-", "_"), definition.summary, true, prefix)
        end
        add("call", "call(NAME, ARG...)", true, prefix)
        add("each", "each(NAME, { ... }) iterates over a list of any length", true, prefix)
        return
    end
    if type(value) == "string" then value = string end
    if type(value) ~= "table" then return end
    for key, field in pairs(value) do
        if type(key) == "string" and key:find("^[%a_][%w_]*$") then add(key, describe(field), true, prefix) end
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

--- Returns the value of a path such as `a.b[1].` in the session's globals, or nil if it does not exist.
local function resolve_path(path)
    local value, first = nil, true
    for name, index in path:gmatch("([%a_][%w_]*)([%[%]%d]*)[%.:]") do
        if first then
            value = env[name]
        else -- Do not look up fields in the `usher` table, because its metatable returns a function for any name.
            value = type(value) == "table" and value ~= usher and value[name] or nil
        end
        first = false
        for number in index:gmatch("%[(%d+)%]") do
            value = type(value) == "table" and value[math.tointeger(tonumber(number))] or nil
        end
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
                add(argument.name:gsub("-", "_") .. " =", argument.help or argument.type, false, prefix)
            end
            return prefix
        end
    end
end

local function sort_items() table.sort(items, function(a, b) return a.text < b.text end) end

--- Adds the tab completions for the last word of the Lua code `text`, which is the last line of the console input.
--- Returns the offset of that word in the whole input, which is in the outer variable `line`.
local function complete_lua(text)
    local path = text:match("[%w_%.:%[%]]*$")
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
if line:find("\n", 1, true) or not (is_command(line) or line:find("^%s*[%w_-]*$")) then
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
