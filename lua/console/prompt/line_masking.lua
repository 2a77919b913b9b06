--- Finds secrets and contact details in a console line. It masks a command's arguments as src/command/command_secret.c
--- does in the output of `log`, and judges Lua by its literal values.
local lua_source = require "base.lua_source"
local request_words = require "base.request_words"
local set_of = require("base.collections").set_of

local M = {}

local MASK = "***"
local PRIVATE_FIELDS = set_of "name email phone contact metadata answers code codes token"
local DEFINITIONS = set_of "rule command"
local DEPTHS = { ["("] = 1, ["{"] = 1, ["["] = 1, [")"] = -1, ["}"] = -1, ["]"] = -1 }

local function has_address(text) return text:find "[^%s@]@[^%s@]*%.[%w\128-\255]" ~= nil end

--- Tells whether a text speaks of a password or a secret. Users of redis-cli may type `auth USER PASSWORD` by habit.
---@param text string
---@return boolean
function M.mentions_secret(text)
    text = text:lower()
    return (text:find "%f[%w]auth%f[%W]" or text:find("passw", 1, true) or text:find("secret", 1, true)) ~= nil
end

--- Tells whether a text has an email address, or a private field as in `"email":`, `code=` or `--phone`.
---@param text string
---@return boolean
function M.looks_personal(text)
    for field in pairs(PRIVATE_FIELDS) do
        if text:find("%f[%w]" .. field .. "[\"'%]]*%s*[=:]%s*%S") or text:find("--" .. field, 1, true) then
            return true
        end
    end
    return has_address(text)
end

local function tokens_of(code)
    local tokens = {}
    for from, to, kind in lua_source.tokens(code) do
        local text = code:sub(from, to)
        tokens[#tokens + 1] = { text = text, kind = kind, word = text:match "^[\"']?([%w_-]+)[\"']?$" }
    end
    return tokens
end

--- Tells whether the token at a position is a literal, or opens brackets that have one.
local function has_literal(tokens, at)
    local depth = 0
    for i = at, #tokens do
        if tokens[i].kind == "string" and #tokens[i].text > 2 or tokens[i].kind == "number" then return true end
        depth = depth + (DEPTHS[tokens[i].text] or 0)
        if depth <= 0 then break end
    end
    return false
end

local function text_at(tokens, at) return tokens[at] and tokens[at].text end

--- Tells whether the name at a position gets a literal value, as in `name = "Ann"` or `["name"] = { "Ann" }`.
local function is_set_to_literal(tokens, at)
    if text_at(tokens, at + 1) == "]" then at = at + 1 end
    return text_at(tokens, at + 1) == "=" and has_literal(tokens, at + 2)
end

--- Returns the position of the arguments, if the token names a function of `usher` or the command of `usher.call`.
local function arguments_at(tokens, at)
    if text_at(tokens, at - 2) == "usher" then return at + 1 end
    return text_at(tokens, at - 2) == "call" and at - 1 or nil
end

local function passes_secret(tokens, at, definition)
    local arguments = definition and arguments_at(tokens, at)
    for _, argument in ipairs(arguments and definition.args or {}) do
        if argument.secret and not argument.option then
            if arguments > at then return has_literal(tokens, arguments) end
            return has_literal(table.move(tokens, at + 1, #tokens, 2, { tokens[arguments] }), 1) -- Not the name itself.
        end
    end
    return false
end

local function private_names(tokens, commands)
    local names = setmetatable({}, { __index = PRIVATE_FIELDS })
    for at, token in ipairs(tokens) do
        local definition = token.word and arguments_at(tokens, at) and commands[token.word:gsub("_", "-")]
        for _, argument in ipairs(definition and definition.args or {}) do
            if argument.secret then names[argument.name:gsub("-", "_")] = true end
        end
    end
    return names
end

--- Returns "secret" if Lua code seems to spell out a password, and "personal" for contact details or a code.
---@param code string
---@param commands table<string, table> The definitions of the commands, by name.
---@return "secret"|"personal"|nil
function M.judge_lua(code, commands)
    local tokens, found = tokens_of(code), nil
    local is_private = private_names(tokens, commands)
    for at, token in ipairs(tokens) do
        local is_text, word = token.kind == "string" or token.kind == "comment", token.word or ""
        if M.mentions_secret(token.text) and (is_text or is_set_to_literal(tokens, at) or has_literal(tokens, at + 1))
        then return "secret" end
        local names_rule = word == "name" and DEFINITIONS[text_at(tokens, at - 2)]
        local field = word:lower():gsub("^%-%-", ""):gsub("-", "_")
        local is_field = (is_private[field] or is_private[field:match "[^_]*$"]) and not names_rule
        if is_field and (is_set_to_literal(tokens, at) or word:find "^%-%-") then found = "personal" end
        if is_text and M.looks_personal(token.text) then found = "personal" end
        if passes_secret(tokens, at, commands[word:gsub("_", "-")]) then found = "personal" end
    end
    return found
end

--- Returns a true value if a word contains personal data and must be masked. This is either an email address, or a
--- JSON object with the keys "seat" and "data" ("data" describes the ticket's holder).
local function has_secret_content(word)
    return has_address(word) or (word:find '^{.*"data"%s*:' and word:find '"seat"')
end

local function is_personal_filter(value)
    local column = value.argument == request_words.FILTER and value.text:match "^[^=!<>~]*" or ""
    for field in column:gmatch "%a+" do
        if PRIVATE_FIELDS[field] then return true end
    end
    return false
end

--- Returns the words of a command line that must be masked, as a table from each word's position to its replacement.
---@param definition table The command, as `commands` lists it.
---@param words string[] The command's name and its arguments.
---@return table<integer, string>
function M.masks(definition, words)
    local masks = {}
    for _, value in ipairs(request_words.values(definition, words)) do
        local is_unknown = not value.argument and definition.name ~= "help" -- The console searches for its words.
        local is_secret = value.argument and value.argument.secret or is_personal_filter(value)
        if is_unknown or is_secret or has_secret_content(value.text) then
            masks[value.position] = value.prefix .. MASK
        end
    end
    return masks
end

return M
