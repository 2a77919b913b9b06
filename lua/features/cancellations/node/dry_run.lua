--- Runs one of the commands that call off events in a script's dry run, so that its steps reach the copy of the state.
local steps = require "features.cancellations.node.steps"

return function(name, ...)
    local req, key, has_options = {}, name:find "event$" and "event" or "id", true
    for _, word in ipairs { ... } do
        local option = has_options and word:match "^%-%-(.*)"
        if option == "" then
            has_options = false
        elseif (option == "now" or option == "dry-run") and name:find "^cancel" then
            req[option:gsub("-", "_")] = true
        elseif option or req[key] then
            return nil, ("a dry run of %s does not take `%s`"):format(name, word), "BADARG"
        else
            req[key] = word
        end
    end
    if not req[key] then return nil, ("%s needs the %s"):format(name, key), "BADARG" end
    return steps[name]({ progress = function() end }, req)
end
