-- Checks the layers of the Lua code that lua/README.md describes, from its `require` calls, and that only the
-- boundary to earlier releases compares feature levels. With --print, it lists the features from the bottom up.

-- The files that require a module by a computed name, which would hide a dependency from this check.
local LOADERS = {
    ["base/feature_files"] = "loads every feature's file of one name",
    ["base/host"] = "implements require",
    ["console/subcommands"] = "finds every programs/*.lua",
    ["console/words"] = "loads the table in words/ for the place where a line is typed",
    ["engine/stored_data"] = "finds every stored.lua, and calls the treatments that those declare",
    ["features/retirement/groups"] = "finds every retirement.lua",
    ["features/tables/node/kinds"] = "finds every importers.lua",
    ["node/scripts/dry_run"] = "loads the module that a command declares for dry runs",
    ["node/scripts/runtime"] = "implements require for scripts and plugins",
    ["usher/rules"] = "collects usher/rules/*.lua",
    ["usher/house/season/parts"] = "finds every season.lua",
}

local BOUNDARY = { "^engine/capabilities$", "/feature_level$" }
local USERS_CODE = { plugins = true, policy = true, scripts = true, hooks = true, templates = true }

local failed = false
local function complain(where, text, ...)
    print(("%s: %s"):format(where, text:format(...)))
    failed = true
end

local function sorted_keys(t)
    local keys = {}
    for key in pairs(t) do keys[#keys + 1] = key end
    table.sort(keys)
    return keys
end

local function folder_of(file) return file:match "^[^/]*" end
local function feature_of(file) return file:match "^features/([^/]*)" end

local function is_in_boundary(file)
    for _, pattern in ipairs(BOUNDARY) do
        if file:find(pattern) then return true end
    end
end

local function check_boundary(where, code)
    local comparisons = code:gsub("[<>~=]=", "<"):gsub(">", "<")
    if comparisons:find "%.feature_level *<" or comparisons:find "< *[%w_.()]+%.feature_level%f[^%w_]" then
        complain(where, "this tests the feature level; name a capability in lua/engine/capabilities.lua, and call "
            .. "its `has` or `need`")
    end
end

-- ---- Reading the files ----

local tree = dofile "lua/base/source_tree.lua"
local sources = {}
for name, file in pairs(tree.files) do
    sources[name] = file.path:find "%.lua$" and not name:find "_spec$" and tree.read(name) or nil
end

--- For each file, the place of its call for each file that it requires.
local requires, computes = {}, {}
for _, file in ipairs(sorted_keys(sources)) do
    local number, is_ours = 0, not USERS_CODE[folder_of(file)]
    requires[file] = {}
    for line in sources[file]:gmatch "([^\n]*)\n" do
        number = number + 1
        local where = ("%s:%d"):format(tree.files[file].path, number)
        local code = line:gsub("^%s*%-%-.*", ""):gsub(" %-%- .*", "")
        if not is_in_boundary(file) then check_boundary(where, code) end
        if not is_ours then code = "" end
        if code:find '[=~<>]= "0%.%d+"' or code:find 'usher[^:]*:find "^0' then
            complain(where, "no behaviour may depend on a declared version")
        end
        if code:find "local function reject%(" then
            complain(where, 'use require("base.errors").reject, or name the function for what it adds')
        end
        for module in code:gmatch "%f[%w_]require *[(,]? *[\"']([%w_.]+)[\"']" do
            local required = module:gsub("%.", "/")
            if sources[required] then requires[file][required] = requires[file][required] or where end
        end
        local is_computed = code:find '%f[%w_]require%([^")]' or code:find '%f[%w_]require%("[^"]*" *%.%.'
        if is_computed and not code:find "function [%w.]*require%(" then
            computes[file] = true
            if not LOADERS[file] then complain(where, "write the module's name out, so that its layer is checked") end
        end
    end
end
for file in pairs(LOADERS) do
    if not computes[file] then complain(".ci/check-layers.lua", "remove %s from LOADERS", file) end
end

-- ---- Following the calls ----

--- Returns the shortest chain of edges from `start` to a node that `is_goal` accepts, as a list of their labels.
local function chain_from(graph, start, is_goal)
    local queue, chains = { start }, { [start] = {} }
    for _, node in ipairs(queue) do
        for _, other in ipairs(sorted_keys(graph[node] or {})) do
            local chain = { table.unpack(chains[node]) }
            chain[#chain + 1] = graph[node][other]
            if is_goal(other) then return chain end
            if not chains[other] then chains[other], queue[#queue + 1] = chain, other end
        end
    end
end

local function shown(chain) return "\n    " .. table.concat(chain, "\n    ") end

--- One wrong call makes many cycles, so this reports the shortest, and then removes that one from `graph`.
local function report_cycles(graph, advice)
    while true do
        local shortest, start
        for _, node in ipairs(sorted_keys(graph)) do
            local chain = chain_from(graph, node, function(other) return other == node end)
            if chain and (not shortest or #chain < #shortest) then shortest, start = chain, node end
        end
        if not shortest then return end
        complain(start, "is in a cycle:%s\n  %s", shown(shortest), advice)
        for _, step in ipairs(shortest) do
            for _, edges in pairs(graph) do
                for other, label in pairs(edges) do edges[other] = label ~= step and label or nil end
            end
        end
    end
end

local files = {}
for file, calls in pairs(requires) do
    files[file] = {}
    for required, where in pairs(calls) do files[file][required] = ("%s requires %s"):format(where, required) end
end

-- A feature also depends on the features that it reaches through usher/, node/ or console/.
local features = {}
local function add_reached(feature, file, label, seen)
    for _, required in ipairs(sorted_keys(files[file])) do
        local other, step = feature_of(required), (label and label .. ", and " or "") .. files[file][required]
        if other and other ~= feature then
            features[feature][other] = features[feature][other] or step
        elseif not other and not seen[required] then
            seen[required] = true
            add_reached(feature, required, step, seen)
        end
    end
end

local ABOVE = {
    base = { engine = true, features = true, node = true, console = true, checker = true },
    engine = { features = true, node = true, console = true, checker = true },
    node = { console = true },
    checker = { console = true },
}
for _, file in ipairs(sorted_keys(files)) do
    local feature, above = feature_of(file), ABOVE[folder_of(file)]
    if feature then
        features[feature] = features[feature] or {}
        add_reached(feature, file, nil, {})
    end
    local chain = above and chain_from(files, file, function(other) return above[folder_of(other)] end)
    if chain and (#chain == 1 or not chain[2]:find "^lua/base/" and not chain[2]:find "^lua/engine/") then
        complain(tree.files[file].path, "depends on a higher layer:%s\n  Move the code that needs it up, or what "
            .. "it needs down.", shown(chain))
    end
end
report_cycles(files, "Move what both files need into a third one, or pass it as an argument.")
report_cycles(features, "A feature may require only features below it (`lua5.4 .ci/check-layers.lua --print`). Make "
    .. "the call from the\n  higher feature's command, move the file up, or move what both need down.")

if arg[1] == "--print" and not failed then
    local levels, rows = {}, {}
    local function level_of(feature)
        if not levels[feature] then
            levels[feature] = 1
            for other in pairs(features[feature]) do
                levels[feature] = math.max(levels[feature], level_of(other) + 1)
            end
        end
        return levels[feature]
    end
    for _, feature in ipairs(sorted_keys(features)) do
        rows[level_of(feature)] = (rows[level_of(feature)] or "") .. " " .. feature
    end
    for level, row in ipairs(rows) do print(("%2d%s"):format(level, row)) end
end
print(("layers: %d files, %d features"):format(#sorted_keys(files), #sorted_keys(features)))
os.exit(not failed and next(features) ~= nil)
