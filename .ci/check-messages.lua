-- Rejects code that searches an error's message or hint, or searches text for a JSON member. Rewording a message must
-- not change behaviour: use `reason` in struct error, command/answer_facts.h, base/json_find.h or json.decode.
-- eslint.config.mjs has the same check for the pages.
local RULES = {
    c = { "%f[%w]strstr%([%w_.>%-]*message", "%f[%w]strstr%([%w_.>%-]*hint", "%f[%w]strstr%([^;]*json",
        '%f[%w]strn?cmp%([%w_.>%-]*[.>]message, *["%u]', "%f[%w]memmem%([%w_.>%-]*json" },
    lua = { "%f[%w]message:find", "%f[%w]message:match", "%f[%w]hint:find", "%f[%w]hint:match", [[:find%('"%w+":]] },
}

-- Files that may search a message, each with its reason.
local ALLOWED = {
    ["lua/engine/upgrade_check.lua"] = "finds the FILE:LINE that the Lua interpreter wrote",
    ["src/service/upkeep/policy_errors.c"] = "finds the FILE:LINE that the Lua interpreter wrote",
    ["src/policy/vm/diagnostics.c"] = "recognises a Lua error that is raised again, whatever its text",
    ["lua/features/plugins/sharing.lua"] = "finds the line and the variable in an error of the Lua compiler",
}

local failed, count = false, 0
for path in assert(io.popen "git ls-files --cached --others --exclude-standard src lua"):lines() do
    local rules = not ALLOWED[path] and not path:find "_spec%.lua$" and RULES[path:match "%.(%a+)$"]
    local file = rules and io.open(path)
    if file then
        local number = 0
        count = count + 1
        for line in file:lines() do
            number = number + 1
            for _, rule in ipairs(rules) do
                if line:find(rule) then
                    print(("%s:%d: read a field instead of searching a message or JSON text"):format(path, number))
                    failed = true
                end
            end
        end
        file:close()
    end
end
print(("messages: %d files"):format(count))
os.exit(not failed and count > 0)
