--- Fails with all the problems for which no node may start with a profile (node/config/profiles.lua).
local host = require "base.host"
local program = require "console.program"

---@param profile Profile
return function(profile)
    local lines = {}
    for i, problem in ipairs(host.json.decode(profile.json).problems or {}) do
        lines[i] = ("BADARG %s: %s\n"):format(profile.file, problem):gsub("%c(.)", "?%1")
    end
    if lines[1] then error({ text = table.concat(lines), status = program.FAILED }, 0) end
end
