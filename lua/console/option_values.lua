--- Refuses a shell's command line in which an option of a cluster's command would be taken for a value.
local forms = require "console.forms"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

--- Only two options in a row, or what may be a long dash, are worth the request for the command's definition.
local function is_suspect(words)
    for i, word in ipairs(words) do
        if word:find "^%-%-[^=]+$" and (words[i + 1] or ""):find "^%-%D" then return true end
        if word:find "^%-?\xE2" then return true end
    end
    return false
end

---@param o Invocation
---@param connection Connection
---@param name string
function M.check(o, connection, name)
    local words = program.join({ name }, o.typed or {})
    local definition = is_suspect(words) and require "console.connection.definition_of"(connection, name)
    if not definition then return end
    local message, hint = request_words.swallowed_option(definition, words, nil, forms.CLIENT_OPTIONS)
    if message then program.fail("BADARG", message, hint) end
end

return M
