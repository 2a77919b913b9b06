--- For policies that contain copies of the built-in rules of 0.3.0, which use this module.
return setmetatable({ allows = function(_, rule) return rule end }, { __index = require "engine.shared_values" })
