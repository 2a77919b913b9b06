--- Masks contact details and secret arguments in a console line, in the same way as src/command/command_secret.c masks
--- them in the output of the `log` command.
local M = {}

local MASK = "***"
local PERSONAL_FIELDS = { "name", "email", "phone", "contact", "metadata", "answers" }

local function has_address(text) return text:find "[^%s@]@[^%s@]*%.[%w\128-\255]" ~= nil end

--- Returns whether a Lua statement appears to contain contact details.
---@param statement string
---@return boolean
function M.looks_personal(statement)
    for _, field in ipairs(PERSONAL_FIELDS) do
        -- Match forms such as `email =`, `["email"] =` and `"email":`, or the option --email.
        if statement:find("%f[%w]" .. field .. "[\"'%]]*%s*[=:]") or statement:find("--" .. field, 1, true) then
            return true
        end
    end
    return has_address(statement)
end

--- Returns a true value if a word contains personal data and must be masked. This is either an email address, or a
--- JSON object with the keys "seat" and "data" ("data" describes the ticket's holder).
local function has_secret_content(word)
    return has_address(word) or (word:find '^{.*"data"%s*:' and word:find '"seat"')
end

--- Returns the words of a command line that must be masked, as a table from each word's position to its replacement.
---@param definition table The command, as `commands` lists it.
---@param words string[] The command's name and its arguments.
---@return table<integer, string>
function M.masks(definition, words)
    -- Every command accepts --request and --min-index, whose values are not secret.
    local options, positionals, masks = { request = {}, ["min-index"] = {} }, {}, {}
    for _, argument in ipairs(definition.args) do
        if argument.option then
            options[argument.name:gsub("_", "-")] = argument
        else
            positionals[#positionals + 1] = argument
        end
    end
    local option_awaiting_value -- Set by a word of the form --NAME if the next word is the option's value.
    local options_ended
    for i = 2, #words do
        local word, visible_prefix = words[i], ""
        local argument = option_awaiting_value -- The definition of the argument whose value is in this word, or nil.
        local name, equals = word:match "^%-%-([^=]*)(=?)" -- Matches --NAME and --NAME=VALUE.
        option_awaiting_value = nil
        if not argument and name and not options_ended then -- The word is an option.
            local option = options[name:gsub("_", "-")]
            -- Treat an unknown option as secret if its name suggests contact details, such as --email.
            if not option and M.looks_personal("--" .. name) then option = { secret = true } end
            options_ended = word == "--" -- All words after "--" are positional arguments.
            if equals == "=" then
                argument, visible_prefix = option, "--" .. name .. "="
            elseif option and option.type ~= "bool" then
                option_awaiting_value = option
            end
        elseif not argument then -- The word is a positional argument.
            argument = positionals[1]
            if argument and not argument.many then table.remove(positionals, 1) end
        end
        if (argument and argument.secret) or has_secret_content(word) then masks[i] = visible_prefix .. MASK end
    end
    return masks
end

return M
