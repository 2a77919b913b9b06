-- Configures luacheck for all Lua files. Each group of files may use only the globals that its VM provides.
std = "lua54"
max_line_length = 120
codes = true
exclude_files = { "build/**" }

-- The policy VM.
local vm = { "command", "policy", "rule", "deny", "json" }
files["lua/features"] = { read_globals = vm }
files["lua/base"] = { read_globals = { "json" } }
files["lua/usher/*.lua"] = { read_globals = vm }
files["lua/engine"] = { read_globals = vm }
files["lua/usher/rules/*.lua"] = { read_globals = vm }
files["lua/plugins"] = { read_globals = { "plugin", "command", "rule", "deny", "json", "usher", "http", "mail",
    "now", "time", "date", "sleep", "log" } }
files["lua/hooks/*/plugin.lua"] = files["lua/plugins"]
files["lua/templates/plugin"] = files["lua/plugins"]
files["lua/templates/policy"] = { read_globals = vm }
files["lua/shop/usher/payments"] = { read_globals = { "json" } }
files["spec/data/plugins/planted"] = { read_globals = { "command", "every", "mail", "now", "rule", "sleep" } }
files["spec/data/plugins"] = { read_globals = { "plugin", "usher", "http" }, max_line_length = 130 }
files["lua/policy"] = { read_globals = vm }
files["lua/checker/probe.lua"] = { read_globals = vm }
files["tests/fuzz/*.lua"] = { read_globals = { "json" } }
files["tests/fuzz/policy/policy.lua"] = { read_globals = vm }

-- The script VM.
local node = { "command", "json", "usher", "on", "on_job", "every", "append", "check", "arg", "http", "mail",
    "show", "exit", "now", "time", "date", "sleep", "log", "print" }
files["lua/features/*/node/**/*.lua"] = { read_globals = node }
files["lua/features/*/importers.lua"] = { read_globals = node }
files["lua/node"] = { read_globals = { "json", "usher" } }
files["lua/hooks"] = { read_globals = node }
files["lua/scripts"] = { read_globals = node }
files["lua/demo"] = { read_globals = node }
files["lua/templates/script"] = { read_globals = node }

files["spec"] = { std = "+busted" }
files["spec/shop/scenes"] = { globals = { "checked" }, read_globals = { "c", "event", "CONTACT", "run", "check",
    "refused", "check_program", "check_page", "check_post", "book", "guest_hold", "add_date", "install",
    "buy_through_provider" } }
files["tests/fuzz/policy/storm_spec.lua"] = { std = "+busted" }
files["config.lua"] = { read_globals = { "env" } }
files["contrib/**/config.lua"] = { read_globals = { "env" } }
files["lua/templates/**/*_spec.lua"] = { std = "+busted" }
files["lua/plugins/**/*_spec.lua"] = { std = "+busted" }
files["lua/policy/**/*_spec.lua"] = { std = "+busted", read_globals = vm }
files["lua/usher/types"] = { ignore = { "11.", "121", "21.", "24." } } -- These files have only annotations.
files["lua/shop/usher/types"] = files["lua/usher/types"]

-- The shop's root has the same layout.
local of_shop = {}
for path, options in pairs(files) do of_shop[path:gsub("^lua/", "lua/shop/")] = options end
for path, options in pairs(of_shop) do files[path] = options end
