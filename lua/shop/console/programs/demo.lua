--- Implements `usher demo`. It starts each node of a profile as a child process, sets up a sample theater and a cinema,
--- and opens a console.
---
--- The nodes stop when the console closes or the demo is killed. Their data is kept, so the next demo has the same
--- bookings. If a port is in use, all ports are shifted. A node's directory is named after its address, so each set of
--- ports has its own persistent cluster.
local host = require "base.host"
local native = require "console.native"
local node_choice = require "console.machine.node_choice"
local program = require "console.program"
local run_options = require "console.scripts.options"

local NUMBERS = { "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine" }
local PORT_STEP, PORT_SETS = 10, 20
local START_MS, STOP_MS, PROBE_MS = 30000, 8000, 2000
local BUILT_IN_FILE = "(built in)" -- The same as CONFIG_BUILT_IN in src/script/config.h.
local LOG_FOLDER = "data/demo"
local EEXIST = 17

--- Without --file or --config, the configuration in /etc/usher is ignored, because it belongs to real nodes.
local function load_profile(o)
    local default_file = not o.profile and (native.file_kind "config.lua" and "config.lua" or BUILT_IN_FILE) or nil
    local profile = native.load_profile(o.file or default_file, o.profile)
    if #profile.nodes > #NUMBERS then
        program.fail("BADARG", ("profile %s in %s has %d nodes, but the demo starts at most %d")
            :format(profile.name, profile.file, #profile.nodes, #NUMBERS))
    elseif profile.has_users and not o.user then
        program.fail("BADARG", ("profile %s has users; log in with --user NAME"):format(profile.name))
    end
    return profile
end

-- ---- Ports -----------------------------------------------------------------------------------

--- Returns an address of the profile on which another program listens. The nodes have consecutive HTTP ports.
local function address_in_use(profile)
    local web_host, web_port = (profile.web_listen or ""):match "^(.+):(%d+)$"
    for i, address in ipairs(profile.nodes) do
        if native.is_listening(address) then return address end
        local web_address = web_host and ("%s:%d"):format(web_host, web_port + i - 1)
        if web_address and native.is_listening(web_address) then return web_address end
    end
end

local function is_loopback(address)
    return address:find "^localhost:" or address:find "^127%." or address:find "^%[::1%]:"
end

--- Returns the profile with free ports, the number by which they were raised, and a lock. The lock keeps a demo that
--- starts at the same time from choosing these ports. Only loopback addresses are shifted.
local function choose_ports(profile)
    local first_in_use
    for shift = 0, (PORT_SETS - 1) * PORT_STEP, PORT_STEP do
        if shift > 0 then profile = native.load_profile(profile.file, profile.name, shift) end
        local lock = native.try_lock("usher-demo-" .. profile.nodes[1])
        if lock ~= false then
            local in_use = address_in_use(profile)
            if not in_use then return profile, shift, lock end
            first_in_use = first_in_use or in_use
            if lock then lock:close() end
        end
        if not is_loopback(profile.nodes[1]) then break end
    end
    return program.fail("CONFLICT", (first_in_use or profile.nodes[1]) .. " is in use by another program",
        "stop that program, or choose a profile with free ports: usher demo --config PROFILE")
end

-- ---- Nodes -----------------------------------------------------------------------------------

local function make_folder(path)
    local _, why, number = native.make_folder(path, tonumber("755", 8))
    if not why or number == EEXIST then _, why = native.can_write_in(path) end
    if why then
        program.fail("IO", ("cannot write to the directory ./%s: %s"):format(path, why),
            "run the demo in a directory that you can write to, because it stores its data there")
    end
end

--- Adds each started node to `nodes`, so that the caller can stop them after an error too.
local function start_nodes(nodes, profile, shift)
    make_folder "data"
    make_folder(LOG_FOLDER)
    for i, address in ipairs(profile.nodes) do
        local id, log = tostring(i - 1), ("%s/%s.log"):format(LOG_FOLDER, address)
        local pid, why = native.start_usher({ "usher", "node", "--id", id, "--no-console", "--config", profile.name,
            "--shift-ports", tostring(shift), "--file", profile.file }, log, node_choice.DEMO_VARIABLE)
        if not pid then program.fail("IO", ("cannot start node %s: %s"):format(id, why)) end
        nodes[i] = { id = id, address = address, log = log, pid = pid }
    end
end

local function is_running(node)
    if node.pid and native.has_exited(node.pid) then node.pid = nil end
    return node.pid ~= nil
end

local function stop_nodes(nodes)
    local deadline = native.now_ms() + STOP_MS
    for _, node in ipairs(nodes) do
        if node.pid then native.stop_child(node.pid) end
    end
    for _, node in ipairs(nodes) do
        while is_running(node) do
            if native.now_ms() > deadline then native.stop_child(node.pid, true) end
            native.sleep_ms(20)
        end
    end
end

--- The last line of a node's log usually explains why it has exited.
local function check_running(node)
    if is_running(node) then return end
    local why = "see " .. node.log
    local log <close> = io.open(node.log)
    if log then
        for line in log:lines() do why = line end
    end
    program.fail("IO", ("node %s exited: %s"):format(node.id, why))
end

local function probe(o, address)
    local connection <close> = native.connect({ addresses = { address }, user = o.user, password = o.password },
        PROBE_MS)
    return connection:call { "events", "--linearizable" }
end

--- Waits until every node serves reads.
local function wait_until_ready(o, nodes)
    local deadline, at = native.now_ms() + START_MS, 1
    while nodes[at] do
        for _, node in ipairs(nodes) do check_running(node) end
        local _, problem = program.try(probe, o, nodes[at].address)
        if not problem then
            at = at + 1
        elseif problem.code == "DENIED" or problem.code == "NOPERM" then
            error(problem)
        elseif native.now_ms() > deadline then
            program.fail(problem.code, ("node %s is not ready after %d s: %s")
                :format(nodes[at].id, START_MS // 1000, problem.message),
                ("see %s for the reason"):format(nodes[at].log))
        else
            native.sleep_ms(50)
        end
    end
end

-- ---- The sample venues -----------------------------------------------------------------------

local SHOWN_FRAMES = { out = true, progress = true }

local function run_script(connection, name, args)
    local script = run_options.attach({ words = { name }, passed = {}, yes = true, again = true },
        { name = name, text = assert(host.source(name)), args = args })
    local status, problem = connection:run_script(script,
        { on_frame = function(kind, text) if SHOWN_FRAMES[kind] then io.stderr:write(text) end end })
    if status ~= 0 then error(problem or { code = "INTERNAL", message = name .. " has failed" }) end
end

--- Returns the date of the first show with the local UTC offset, as in "2030-05-01+02:00". From 20:00, it is tomorrow.
local function show_date()
    local time = os.time() + (os.date("*t").hour >= 20 and 24 * 3600 or 0)
    return (tostring(os.date("%Y-%m-%d%z", time)):gsub("%d%d$", ":%0"))
end

--- Returns the name of this machine's time zone, which is not validated.
local function local_zone()
    return (os.getenv "TZ" or ""):match "^:?(.+)$" or native.read_link "/etc/localtime":match "zoneinfo/(.*)" or "UTC"
end

--- A failure of the theatre does not stop the demo, because the user may need the console to fix the cause, such as
--- their own policy or data. Returns whether the theatre is complete.
local function set_up_venues(o)
    local connection <close> = native.connect(o)
    run_script(connection, "scripts/import-cinema", { host.source "scripts/cinema.json", show_date(), "EUR" })
    local _, problem = program.try(run_script, connection, "demo/theatre", { local_zone(),
        host.source "demo/tempest.png", host.source "demo/magic-flute.png", host.source "demo/midsummer.png",
        host.source "demo/links.js" })
    if not problem then
        _, problem = program.try(run_script, connection, "demo/cinema", { local_zone(), host.source "demo/far-side.png",
            host.source "demo/lighthouse.png", host.source "demo/fox.png", host.source "demo/night-city.png" })
    end
    if problem then
        native.print_error { code = problem.code, message = "the sample theatre is incomplete: " .. problem.message,
            hint = problem.hint }
    end
    return not problem
end

local function print_greeting(profile, shift)
    local nodes = profile.nodes
    program.note(("%s %s running on %s. Logs are in %s, and data is in %s/%s."):format(NUMBERS[#nodes],
        #nodes == 1 and "node is" or "nodes are", table.concat(nodes, ", "), LOG_FOLDER, profile.data, profile.name))
    if shift > 0 then
        program.note("The profile's ports are in use. To connect from another terminal, run: export USHER_ADDR="
            .. nodes[1])
    end
    if profile.web_listen then
        program.note(("The shop is at http://%s, and the box office is at /staff.")
            :format((profile.web_listen:gsub("^%*:", "localhost:"))))
        program.note "Payments are pretended, the code WELCOME gives a discount, and mails appear at /x/mail/box."
    end
end

--- A single node may stop, so that the user can watch a failover.
local function wait_for_interrupt(nodes)
    local _ <close> = native.catch_interrupts()
    program.note "The nodes run until you press Ctrl-C. Their data is kept."
    while not native.was_interrupted() do
        local any_runs = false
        for _, node in ipairs(nodes) do any_runs = is_running(node) or any_runs end
        if not any_runs then check_running(nodes[1]) end
        native.sleep_ms(200)
    end
end

--- Real nodes must not get sample sales, and they do not have the demo's variable.
local function fill_running_nodes(o, profile)
    if not os.getenv(node_choice.DEMO_VARIABLE) then
        program.fail("CONFLICT", "--no-nodes adds sample sales to a running cluster",
            ("if it sells no real tickets, set %s=1 for its nodes and here"):format(node_choice.DEMO_VARIABLE))
    end
    o.addresses = profile.nodes
    return set_up_venues(o) and program.DONE or program.FAILED
end

local function run_demo(o)
    local configured = load_profile(o)
    o.password = native.read_password(o.user)
    if o.no_nodes then return fill_running_nodes(o, configured) end
    local profile, shift, lock <close> = choose_ports(configured) -- luacheck: ignore 211 (held until the demo ends)
    o.addresses, o.profile_name, o.file = profile.nodes, profile.name, profile.file
    local nodes <close> = setmetatable({}, { __close = stop_nodes })
    start_nodes(nodes, profile, shift)
    wait_until_ready(o, nodes)
    set_up_venues(o)
    print_greeting(profile, shift)
    if o.no_console then return wait_for_interrupt(nodes) end
    program.note "Try: programme   seats 1 --full   hold 1 ann C1 C2   confirm ORDER   nodes   help"
    program.note "The nodes stop when you leave this console. Their data is kept."
    return require("console.prompt.session").run(o)
end

---@type Program
return {
    position = 50, client = "config file user", only_first = true, since = "0.1.0",
    summary = "Start a local cluster with sample events",
    description = "Starts three nodes on the ports 6000 to 6002 with the shop on 8000 to 8002, loads a sample theater "
        .. "and a cinema, and opens a console. The nodes stop when you leave the console, and their data stays in "
        .. "`./data`. If a port is in use, all ports are shifted by ten. For other ports, or for one node, write a "
        .. '`./config.lua` such as `return { default = { nodes = { "localhost:7000" }, web = { listen = '
        .. '"localhost:9000" } } }`.',
    example = "echo events | usher demo",
    options = {
        { "no-console", "bool", help = "run until Ctrl-C" },
        { "no-nodes", "bool", help = "only load the samples into running nodes. It needs `USHER_DEMO_NODE=1`" },
    },
    run = function(o)
        native.ignore_output_errors() -- A failed write must not keep the demo from stopping its nodes.
        return program.amending(program.as_failure, run_demo, o)
    end,
}
