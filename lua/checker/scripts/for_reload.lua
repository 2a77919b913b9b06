--- Checks node scripts for `scripts reload`, on a worker thread of the node (src/script/library/node_worker.c).
local json = require("base.host").json
local known_commands = require "checker.scripts.known_commands"
local mistakes = require "checker.scripts.mistakes"
local unbase64 = require("base.codecs").crypto.unbase64
local with_libraries = require "checker.scripts.with_libraries"

---@param text string A JSON object with the `commands`, their `wrappers` and the `scripts`, whose files are in Base64.
---@return string json A list of ScriptFinding.
return function(text)
    local given = json.decode(text)
    for _, script in ipairs(given.scripts) do
        script.kind, script.text = "node", unbase64(script.text)
        for path, encoded in pairs(script.modules or {}) do script.modules[path] = unbase64(encoded) end
        with_libraries(script)
    end
    return json.encode(json.list(mistakes(given.scripts, known_commands { is_complete = true,
        all = function() return given.commands end, wrappers = function() return given.wrappers end })))
end
