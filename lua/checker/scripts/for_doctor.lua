--- Looks for what would keep node scripts from loading, on a worker thread of the node. It does not run them.
local json = require("base.host").json
local known_commands = require "checker.scripts.known_commands"
local mistakes = require "checker.scripts.mistakes"

---@param text string A JSON list of paths. A built-in script has no file, and is left out.
---@return string json A list of messages.
return function(text)
    local scripts, messages = {}, json.list {}
    for _, path in ipairs(json.decode(text)) do
        local file <close> = io.open(path)
        scripts[#scripts + 1] = file and { name = path, kind = "node", text = file:read "a" or "" }
    end
    local commands = known_commands { is_complete = false, all = function() return {} end }
    for _, finding in ipairs(mistakes(scripts, commands)) do
        if finding.stops_loading then messages[#messages + 1] = finding.text end
    end
    return json.encode(messages)
end
