--- The POSIX TZ string that each zone of the system's tzdata follows after its last listed transition. Usher does not
--- use this module. It exists because stored policies may require it.
---@type table<string, string> for each TZ string, the names of its zones, separated by spaces
local names = {}
for name, rule in require("engine.tzdata").rules():gmatch "(%S+) (%S+)" do
    names[rule] = names[rule] and names[rule] .. " " .. name or name
end
return names
