--- Implements `policy explore` and `plugin explore`. The search itself is in usher/house/explorer.lua.
local cluster = require "console.connection.cluster"
local declared = require "base.console_declarations"
local host = require "base.host"
local libraries = require "features.sharing.libraries"
local native = require "console.native"
local program = require "console.program"

local M = {}

---@type FormArgument[]
M.OPTIONS = {
    { "with", "file", many = true, key = "plugins", meta = "PLUGIN", help = "also install this plugin" },
    { "setup", "file", meta = "FILE", help = "a Lua file that describes the venue" },
    { "depth", "int", min = 0, help = "try all sequences of this many moves. The default is 3" },
    { "walks", "int", min = 0, help = "the number of longer, random sequences. The default is 60" },
    { "seed", "int", min = 0, help = "the random seed for those" },
    { "cluster", "bool", help = "install the cluster's plugins, and also search each of its price lists" },
    (declared.first "explore_option"),
}

local function ask(connection, ...) return host.json.decode(connection:call { ... }) end

local function read_plugins(connection)
    return host.require "usher.house.explorer.cluster_plugins"(function(name, file)
        return ask(connection, "usher:plugins", name, file and "--only", file)
    end)
end

--- Adds the cluster's plugins to the options. Returns the searches to run, each with a `heading` and a `price_list`.
local function read_cluster(o, options, chosen)
    local connection <close> = cluster.connect(o)
    local searches = { not chosen[1] and { heading = "The policy's own prices" } or nil }
    options.plugins, options.now = program.join(read_plugins(connection), options.plugins), os.time() * 1000
    local of_lists = declared.first("price_lists", function(...) return ask(connection, ...) end, chosen)
    return program.join(searches, of_lists or {})
end

local function play_seasons(options, chosen)
    if chosen or options.plugins[1] or options.depth or options.walks then
        program.fail("BADARG", "--seasons goes only with --setup and --seed",
            "name other shipped plugins in `season.needs` of explore.lua")
    end
    host.open_to_specs()
    local ok, report, has_failed = pcall(host.require "usher.house.season".run,
        { plugin = options.plugin, setup_file = options.setup_file, seasons = options.seasons, seed = options.seed },
        function(line) io.stdout:write(line, "\n"):flush() end)
    if not ok then program.fail_with_usage(("usher: %s\n"):format(tostring(report))) end
    io.stdout:write("\n", report)
    return has_failed and program.FAILED or program.DONE
end

--- The exit status is 1 if there is a finding.
---@param o Invocation
---@param kind "policy"|"plugin"
---@param path string
function M.run(o, kind, path)
    local options = { [kind] = path, plugins = o.plugins or {}, setup_file = o.setup, depth = o.depth, walks = o.walks,
        seed = o.seed, seasons = o.seasons }
    local chosen = o.lists or o.cluster and {}
    for _, one in ipairs(program.join({ path }, options.plugins)) do libraries.fetch(one) end
    if options.seasons then return play_seasons(options, chosen) end
    ---@type { price_list?: string, heading?: string }[]
    local searches = chosen and read_cluster(o, options, chosen) or { {} }
    local status = program.DONE
    host.open_to_specs()
    for i, search in ipairs(searches) do
        options.price_list = search.price_list
        if search.heading then io.stdout:write(i > 1 and "\n" or "", "== ", search.heading, "\n") end
        local ok, report, findings = pcall(host.require "usher.house.explorer".run, options,
            native.is_terminal(io.stderr) and program.note or nil)
        if not ok then program.fail_with_usage(("usher: %s\n"):format(tostring(report))) end
        io.stdout:write(report)
        status = findings[1] and program.FAILED or status
    end
    return status
end

return M
