--- Finds what version 0.8.0 could not load or run in a policy or plugin.
return require("engine.releases.check").of(require "engine.releases.names_0_8")
