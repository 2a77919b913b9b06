local waiting_room = require "features.waiting_room.install"

---@type PolicyFeature
return {
    order = 50,
    settings = { waiting_room = waiting_room.read },
    complete_ruleset = function(set) if set.waiting_room then waiting_room.install(set) end end,
}
