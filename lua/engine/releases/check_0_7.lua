--- Finds what version 0.7.0 could not load or run in a policy or plugin.
return require("engine.releases.check").of(require "engine.releases.names_0_7")
