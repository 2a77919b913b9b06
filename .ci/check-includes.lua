-- Keeps includes to the module order of the architecture: a module includes only
-- what stands above it. Also: who may include which outside library, and that a struct tag
-- and a file name stand for one thing in src/.
local order = { "base", "store", "sandbox", "raftio", "command", "policy", "cluster", "script", "service", "net",
    "node", "console" }
-- What stands above in the list and is no business of the module all the same.
local forbidden = {
    sandbox = { store = true },
    raftio = { store = true, sandbox = true },
    command = { store = true, raftio = true },
    policy = { raftio = true },
    cluster = { sandbox = true, command = true, policy = true },
    console = { service = true },
}
local allowed = {}
for i, module in ipairs(order) do
    allowed[module] = {}
    for k = 1, i do allowed[module][order[k]] = not (forbidden[module] or {})[order[k]] end
end
allowed.node.usher = true -- its own header, include/usher/usher.h

-- Rooms: the folders of a module, each with the other rooms that it may use. A file also includes
-- its own room and the headers at the module's top. When one room of a module is listed all must
-- be; the rooms of a module that is not here are free. ROOM/ROOM_room.h is for that room alone.
local rooms = {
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
        "cluster/snapshot", "cluster/members", "cluster/health" },
    ["net/page"] = {},
    ["net/resp"] = {},
    ["net/tls"] = {},
    ["net/outgoing"] = {},
    ["net/webhooks"] = { "net/outgoing" },
    ["net/http"] = { "net/page", "net/resp" },
    ["policy/vm"] = {},
    ["policy/objects"] = { "policy/vm" },
    ["policy/rules"] = { "policy/vm", "policy/objects" },
    ["policy/response"] = { "policy/vm", "policy/objects" },
    ["policy/search"] = { "policy/vm", "policy/objects", "policy/rules" },
    ["policy/tx"] = { "policy/vm", "policy/objects", "policy/rules", "policy/response", "policy/search" },
    ["policy/engine"] = { "policy/vm", "policy/objects", "policy/rules", "policy/response", "policy/tx" },
    ["policy/trial"] = { "policy/engine" },
    ["raftio/env_uv"] = {},
    ["raftio/journal"] = {},
    ["raftio/transport"] = {},
    ["store/tables"] = {},
    ["store/charts"] = {},
    ["store/records"] = { "store/tables", "store/charts" },
    ["store/effects"] = { "store/tables", "store/charts", "store/records" },
    ["store/snapshot"] = { "store/tables", "store/charts", "store/records" },
    ["service/upkeep"] = {},
    ["service/watching"] = {},
    ["service/requests"] = { "service/upkeep", "service/watching" },
    ["script/tasks"] = {},
    ["script/hooks"] = { "script/tasks" },
    ["script/files"] = { "script/tasks", "script/hooks" },
    ["script/library"] = { "script/tasks", "script/hooks", "script/files" },
}
local has_rooms, doors = {}, {}
for room, others in pairs(rooms) do
    has_rooms[room:match("^[^/]+")] = true
    doors[room] = { [room] = true }
    for _, other in ipairs(others) do doors[room][other] = true end
end

-- Outside header (prefix) -> modules that may use it; of raftio only the env_uv files.
local outside = {
    ["raft"] = { cluster = true },
    ["uv"] = { net = true, node = true, console = true, env_uv = true },
    ["lua"] = { sandbox = true, command = true, policy = true, script = true, console = true },
    ["lauxlib"] = { sandbox = true, command = true, policy = true, script = true, console = true },
    ["lualib"] = { sandbox = true, command = true, policy = true, script = true, console = true },
    ["hiredis"] = { console = true },
    ["openssl"] = { base = true, raftio = true, service = true, net = true, node = true, console = true },
    ["xxhash"] = { base = true },
    ["curl"] = { net = true },
    ["qrencode"] = { net = true },
    ["zlib"] = { sandbox = true, net = true },
    ["expat"] = { sandbox = true },
    ["utf8proc"] = { sandbox = true },
    ["liburing"] = { env_uv = true },
    ["libaio"] = { env_uv = true },
}

local files, bad, seen = 0, 0, {}
local function complain(...)
    bad = bad + 1
    io.stderr:write(string.format(...), "\n")
end

-- What is wrong with a file of `room` including `header`; nil: nothing.
local function closed_door(room, header)
    local module, other = header:match("^([^/]+)"), header:match("^([^/]+/[^/]+)/")
    if not room or not has_rooms[module] or room:match("^[^/]+") ~= module then return end
    if not doors[room] then return ("the room %s is not in the table of rooms"):format(room) end
    local private = header:match("^[^/]+/([^/]+)/%1_room%.h$") and other ~= room
    if private or (other and not doors[room][other]) then return ("%s may not include %s"):format(room, header) end
end

-- Where each struct tag and each file name of src/ stands.
local homes = {}
local function claim_name(name, path)
    if homes[name] and homes[name] ~= path then
        complain("%s: there is a %s in %s already: a reader cannot know which is meant", path, name, homes[name])
    end
    homes[name] = homes[name] or path
end

local pipe = assert(io.popen("git ls-files --cached --others --exclude-standard -- src include"))
for path in pipe:lines() do
    local module = path:match("^src/([^/]+)/.+%.[ch]$")
    local room = path:match("^src/([^/]+/[^/]+)/.+%.[ch]$")
    if room then seen[room] = true end
    if path:match("%.[ch]$") then
        files = files + 1
        local n = 0
        local file = io.open(path)
        if file and module then claim_name("file " .. path:match("[^/]+$"), path) end
        for line in (file and file:lines() or function() end) do
            n = n + 1
            local tag = module and line:match("^[%w%s]*struct ([%w_]+) {$")
            if tag then claim_name("struct " .. tag, path) end
            local quoted, angled = line:match('^%s*#%s*include%s+"([^"]+)"'), line:match("^%s*#%s*include%s+<([^>]+)>")
            if quoted and module then
                local other = quoted:match("^([^/]+)/")
                if not other then
                    complain('%s:%d: include "%s" by its full path from src/', path, n, quoted)
                elseif not (allowed[module] or {})[other] then
                    complain("%s:%d: %s may not include %s", path, n, module, quoted)
                end
                local closed = closed_door(room, quoted)
                if closed then complain("%s:%d: %s", path, n, closed) end
            end
            local library = angled and (angled:match("^([%w_]+)/") or angled:match("^([%w_]+)%.h$"))
            local users = library and outside[library]
            local user = path:match("^src/raftio/env_uv") and "env_uv" or module
            if users and user and not users[user] then
                complain("%s:%d: %s may not include <%s>", path, n, module, angled)
            end
        end
        if file then file:close() end
    end
end
pipe:close()
for room in pairs(doors) do
    for other in pairs(doors[room]) do
        if not seen[other] then complain("the table of rooms names %s for %s: no such folder", other, room) end
    end
end
print(("includes: %d files"):format(files))
os.exit(files > 0 and bad == 0)
