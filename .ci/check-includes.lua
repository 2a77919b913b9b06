-- Checks the #include lines in src/ against the architecture:
--
-- * A module may include only itself and the modules before it in `order`.
-- * A submodule may include only the submodules that `submodules` lists for it.
-- * An external library may be included only by the modules that `libraries` lists for it.
-- * Each file name and each struct tag is unique within src/.
local order = { "base", "store", "sandbox", "raftio", "command", "policy", "cluster", "script", "service", "net",
    "node", "console", "shop", "program" }
-- Modules that come earlier in `order`, but that a module still may not include.
local forbidden = {
    sandbox = { store = true },
    raftio = { store = true, sandbox = true },
    command = { store = true, raftio = true },
    policy = { raftio = true },
    cluster = { sandbox = true, command = true, policy = true },
    console = { service = true },
    shop = { node = true, console = true },
}
local allowed = {}
for i, module in ipairs(order) do
    allowed[module] = {}
    for k = 1, i do allowed[module][order[k]] = not (forbidden[module] or {})[order[k]] end
end
allowed.node.usher = true -- The node module implements include/usher/usher.h.

-- Maps each submodule (a folder of a module) to the other submodules of that module that it may include.
-- A file may always include its own submodule and the headers at the top of its module. If one submodule of
-- a module is listed, all must be. Modules that are not listed have no such restrictions.
-- A header named NAME/NAME_state.h is private to the submodule NAME.
local submodules = {
    ["cluster/wire"] = {},
    ["cluster/core"] = { "cluster/wire" },
    ["cluster/raft"] = { "cluster/wire", "cluster/core" },
    ["cluster/log"] = { "cluster/wire", "cluster/core", "cluster/raft" },
    ["cluster/reads"] = { "cluster/wire", "cluster/core", "cluster/raft", "cluster/log" },
    ["cluster/snapshot"] = { "cluster/wire", "cluster/core", "cluster/raft", "cluster/log" },
    ["cluster/members"] = { "cluster/wire", "cluster/core", "cluster/raft", "cluster/log", "cluster/snapshot" },
    ["cluster/health"] = { "cluster/wire", "cluster/core", "cluster/raft", "cluster/log", "cluster/members" },
    ["cluster/recovery"] = { "cluster/wire", "cluster/core", "cluster/snapshot" },
    ["cluster/loop"] = { "cluster/wire", "cluster/core", "cluster/raft", "cluster/log", "cluster/reads",
        "cluster/snapshot", "cluster/members", "cluster/health", "cluster/recovery" },
    ["net/resp"] = {},
    ["net/tls"] = {},
    ["net/outgoing"] = {},
    ["net/webhooks"] = { "net/outgoing" },
    ["net/http"] = { "net/resp" },
    ["policy/vm"] = {},
    ["policy/plugins"] = {},
    ["policy/objects"] = { "policy/vm" },
    ["policy/rules"] = { "policy/vm", "policy/objects", "policy/plugins" },
    ["policy/response"] = { "policy/vm", "policy/objects" },
    ["policy/search"] = { "policy/vm", "policy/objects", "policy/rules" },
    ["policy/runs"] = {},
    ["policy/past"] = { "policy/runs" },
    ["policy/tx"] = { "policy/vm", "policy/objects", "policy/rules", "policy/response", "policy/search",
        "policy/runs" },
    ["policy/engine"] = { "policy/vm", "policy/objects", "policy/rules", "policy/response", "policy/tx",
        "policy/plugins" },
    ["policy/trial"] = { "policy/engine", "policy/plugins", "policy/tx", "policy/runs", "policy/past" },
    ["raftio/env_uv"] = {},
    ["raftio/journal"] = {},
    ["raftio/transport"] = {},
    ["store/tables"] = {},
    ["store/charts"] = {},
    ["store/records"] = { "store/tables", "store/charts" },
    ["store/ledger"] = { "store/tables", "store/charts", "store/records" },
    ["store/effects"] = { "store/tables", "store/charts", "store/records", "store/ledger" },
    ["store/snapshot"] = { "store/tables", "store/charts", "store/records" },
    ["service/upkeep"] = {},
    ["service/watching"] = {},
    ["service/requests"] = { "service/upkeep", "service/watching" },
    ["script/tasks"] = {},
    ["script/jobs"] = {},
    ["script/hooks"] = { "script/tasks", "script/jobs" },
    ["script/files"] = { "script/tasks", "script/hooks" },
    ["script/queries"] = { "script/tasks" },
    ["script/plugins"] = { "script/tasks", "script/hooks", "script/files" },
    ["script/library"] = { "script/plugins", "script/tasks", "script/queries", "script/hooks", "script/files" },
    ["script/trial"] = { "script/library", "script/plugins", "script/tasks", "script/hooks", "script/files" },
}
local has_submodules, dependencies = {}, {}
for submodule, others in pairs(submodules) do
    has_submodules[submodule:match("^[^/]+")] = true
    dependencies[submodule] = { [submodule] = true }
    for _, other in ipairs(others) do dependencies[submodule][other] = true end
end

-- Maps an external header, or its folder, to the modules that may include it. "env_uv" means src/raftio/env_uv.
local libraries = {
    ["raft"] = { cluster = true },
    ["uv"] = { net = true, node = true, console = true, env_uv = true },
    ["lua"] = { sandbox = true, command = true, policy = true, script = true, console = true, shop = true },
    ["lauxlib"] = { sandbox = true, command = true, policy = true, script = true, console = true, shop = true },
    ["lualib"] = { sandbox = true, command = true, policy = true, script = true, console = true },
    ["hiredis"] = { console = true },
    ["openssl"] = { base = true, sandbox = true, raftio = true, service = true, net = true, node = true,
        console = true, shop = true },
    ["xxhash"] = { base = true },
    ["curl"] = { script = true, net = true },
    ["qrencode"] = { shop = true },
    ["zlib"] = { sandbox = true, net = true, shop = true },
    ["expat"] = { sandbox = true },
    ["idn2"] = { sandbox = true, script = true },
    ["utf8proc"] = { sandbox = true, script = true },
    ["cairo-pdf"] = { shop = true },
    ["pango"] = { shop = true },
    ["zxcvbn"] = { script = true },
    ["liburing"] = { env_uv = true },
    ["libaio"] = { env_uv = true },
}

local files, errors, seen = 0, 0, {}
local function report(...)
    errors = errors + 1
    io.stderr:write(string.format(...), "\n")
end

-- Returns an error message if a file in `submodule` may not include `header`, and nil otherwise.
local function check_submodule(submodule, header)
    local module, other = header:match("^([^/]+)"), header:match("^([^/]+/[^/]+)/")
    if not submodule or not has_submodules[module] or submodule:match("^[^/]+") ~= module then return end
    if not dependencies[submodule] then return ("%s is missing from the table of submodules"):format(submodule) end
    local private = header:match("^[^/]+/([^/]+)/%1_state%.h$") and other ~= submodule
    if private or (other and not dependencies[submodule][other]) then
        return ("%s may not include %s"):format(submodule, header)
    end
end

-- Maps each struct tag and file name to the first file in src/ that has it.
local first_path = {}
local function check_unique(name, path)
    if first_path[name] and first_path[name] ~= path then
        report("%s: duplicate %s (also in %s); rename one of them", path, name, first_path[name])
    end
    first_path[name] = first_path[name] or path
end

local pipe = assert(io.popen("git ls-files --cached --others --exclude-standard -- src include"))
for path in pipe:lines() do
    local module = path:match("^src/([^/]+)/.+%.[ch]$")
    local submodule = path:match("^src/([^/]+/[^/]+)/.+%.[ch]$")
    if submodule then seen[submodule] = true end
    if path:match("%.[ch]$") then
        files = files + 1
        local n = 0
        local file = io.open(path)
        if file and module then check_unique("file " .. path:match("[^/]+$"), path) end
        for line in (file and file:lines() or function() end) do
            n = n + 1
            local tag = module and line:match("^[%w%s]*struct ([%w_]+) {$")
            if tag then check_unique("struct " .. tag, path) end
            local quoted, angled = line:match('^%s*#%s*include%s+"([^"]+)"'), line:match("^%s*#%s*include%s+<([^>]+)>")
            if quoted and module then
                local other = quoted:match("^([^/]+)/")
                if not other then
                    report('%s:%d: include "%s" by its full path from src/', path, n, quoted)
                elseif not (allowed[module] or {})[other] then
                    report("%s:%d: %s may not include %s", path, n, module, quoted)
                end
                local problem = check_submodule(submodule, quoted)
                if problem then report("%s:%d: %s", path, n, problem) end
            end
            local library = angled and (angled:match("^([%w_]+)/") or angled:match("^([%w_]+)%.h$"))
            local users = library and libraries[library]
            local user = path:match("^src/raftio/env_uv") and "env_uv" or module
            if users and user and not users[user] then
                report("%s:%d: %s may not include <%s>", path, n, module, angled)
            end
        end
        if file then file:close() end
    end
end
pipe:close()
for submodule in pairs(dependencies) do
    for other in pairs(dependencies[submodule]) do
        if not seen[other] then
            report("the table of submodules lists %s for %s, but it does not exist", other, submodule)
        end
    end
end
print(("includes: %d files"):format(files))
os.exit(files > 0 and errors == 0)
