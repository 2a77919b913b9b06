--- Refuses a shell's command line in which an option of a cluster's command has another option in place of its value.
local program = require "console.program"

local M = {}

--- Only two options in a row are worth the request for the command's definition.
local function has_options_in_a_row(words, client_option_after)
    for i, word in ipairs(words) do
        if word:find "^%-%-[^=]+$" and (client_option_after[word] or (words[i + 1] or ""):find "^%-%-.") then
            return true
        end
    end
    return false
end

---@param o Invocation
---@param connection Connection
---@param words string[] The command's name and its arguments, as they were typed.
function M.check(o, connection, words)
    local client_option_after = o.client_option_after or {}
    local definition = has_options_in_a_row(words, client_option_after)
        and require "console.connection.definition_of"(connection, words[1])
    if not definition then return end
    local request_words = require "base.request_words"
    local message, hint = request_words.swallowed_option(definition, words)
    if message then program.fail("BADARG", message, hint) end
    for _, value in ipairs(request_words.values(definition, words)) do
        local option = value.argument and value.argument.option and value.prefix == "" and words[value.position - 1]
        if option and client_option_after[option] then
            program.fail("BADARG", request_words.lacks_value(option, client_option_after[option]))
        end
    end
end

return M
