--- For policies that contain copies of released built-in rules, which use this module.
return setmetatable({ allows = function(_, rule) return rule end }, { __index = require "engine.shared_values" })
