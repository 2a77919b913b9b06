--- Measures how long writes pause when the leader of three nodes hands over on purpose: by `transfer-leader`, `drain`
--- and SIGTERM in turn. If etcd is installed, it then measures as many of etcd's `move-leader`.
---
---     ./dev bench handovers [COUNT] [BUILD_FOLDER] [WRITES_PER_SECOND]
---
--- A pause is the longest time without any acknowledged write, from the start of a handover until writes flow again.
--- It has waited for an election timeout if it lasts three quarters of one. A handover has failed if it reports an
--- error, takes more than 5 s or leaves the leader in place. The exit status is 1 if one of Usher's waited or failed.
---
--- Equal for both systems: the disk, the timeouts, the rate of writes, and the clients, which send to all nodes in turn
--- and retry on the next one. Both run under strace, which delays each fsync and fdatasync in the calling thread. A
--- preloaded library could not do that for a Go program.
--- Not equal: Usher books a seat over RESP, and etcd puts an absent key through its JSON gateway. Usher is denied
--- asynchronous I/O, whose syncs strace cannot delay, so it writes its log from a worker thread. strace also stops a
--- thread briefly at each signal, and only Go's runtime uses those all the time.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local tasks = require "spec.support.tasks"
local uv = require "luv"

local count, build, rate = math.tointeger(arg[1] or 100), arg[2] or "build/release", math.tointeger(arg[3] or 500)
if not (count and count > 0 and rate and rate > 0) then
    io.stderr:write "usage: ./dev bench handovers [COUNT] [BUILD_FOLDER] [WRITES_PER_SECOND]\n"
    os.exit(2)
end

local DELAY_MS, ELECTION_MS, SETTLE_MS, PATIENCE_MS = 5, 1000, 300, 30000
local COMMAND_MS = 5000 -- etcdctl waits this long.
local IN_FLIGHT_MAX = 256 -- With their idle connections, these stay below the usual limit of open files.
local EVENT_SEATS = 100000

local function is_installed(program) return process.run { "sh", "-c", "command -v " .. program } == 0 end

--- Writes a script that runs the program with a slower disk, under the script's own process ID, and returns its path.
local function with_slow_disk(folder, program)
    local path = folder .. "/slow-" .. program:match "[^/]*$"
    cluster.write(path, ([[#!/bin/sh
exec strace -D -f --seccomp-bpf -qq -o /dev/null -e trace=fsync,fdatasync,io_setup -e inject=io_setup:error=ENOSYS \
    -e inject=fsync,fdatasync:delay_enter=%d '%s' "$@"
]]):format(DELAY_MS * 1000, program))
    assert(uv.fs_chmod(path, tonumber("755", 8)))
    return path
end

--- Runs a task to its end while the load goes on, and returns its result, or nil if a connection has failed.
local function await(run)
    local results
    tasks.start(function() results = table.pack(pcall(tasks.attempt, run)) end)
    while not results do uv.run "once" end
    assert(results[1], results[2])
    return results[3]
end

--- In a task, waits until `check` returns a true value, and returns that value.
local function wait_for(what, check)
    local deadline = tasks.now_us() + PATIENCE_MS * 1000
    repeat
        local ok, result = tasks.attempt(check)
        if ok and result then return result end
        tasks.sleep(10)
    until tasks.now_us() > deadline
    error(what .. ": not within " .. PATIENCE_MS .. " ms", 0)
end

-- ---- The systems ------------------------------------------------------------------------------

---@class HandoverSystem
---@field ports integer[]
---@field write fun(connection: table, serial: integer): any Returns a true value if the write was acknowledged.
---@field leads fun(i: integer): boolean? Says whether a node leads, or nil if it does not serve yet.
---@field ways { name: string, run: (fun(leader: integer): any), undo?: fun(leader: integer) }[] `run` returns a true
--- value if it has succeeded.
---@field close fun()

---@return HandoverSystem
local function start_usher(folder)
    local c = cluster.new { program = with_slow_disk(folder, build .. "/usher"),
        profile = "election_timeout_ms = " .. ELECTION_MS }
    local rows, ports = {}, {}
    for i = 1, EVENT_SEATS // 1000 do rows[i] = { row = ("R%d-"):format(i), seats = 1000 } end
    -- These seats last for ten seconds a handover.
    for event = 0, count * 10 * rate // EVENT_SEATS do c:must(1, "add-event", "e" .. event, json.encode(rows)) end
    for i, node in ipairs(c.nodes) do ports[i] = node.port end
    local function call(i, ...)
        local connection <close> = tasks.connect(ports[i], COMMAND_MS)
        return connection:call { ... }
    end
    local function command(i, ...)
        local words = { ... }
        return await(function() return call(i, table.unpack(words)) end)
    end
    local function terminate(i)
        local node = c.nodes[i].process
        node:terminate()
        return await(function() return wait_for("the node stops", function() return node.status end) end) == 0
    end
    return {
        ports = ports,
        write = function(connection, serial)
            local seat = ("R%d-%d"):format(serial % EVENT_SEATS // 1000 + 1, serial % 1000 + 1)
            local id = "w" .. serial
            return connection:call { "book", "e" .. serial // EVENT_SEATS, id, seat, "--request", id }
        end,
        leads = function(i)
            local status = call(i, "events") and call(i, "status")
            return status and json.decode(status).role == "leader"
        end,
        ways = {
            { name = "usher transfer-leader", run = function(i) return command(i, "transfer-leader") end },
            { name = "usher drain", run = function(i) return command(i, "drain") end,
                undo = function(i) assert(command(i, "drain", "off")) end },
            { name = "usher SIGTERM", run = terminate, undo = function(i) c:start(i) end },
        },
        close = function() c:close() end,
    }
end

---@return HandoverSystem
local function start_etcd(folder)
    local program, ports, peers, list, nodes, ids = with_slow_disk(folder, "etcd"), {}, {}, {}, {}, {}
    for i = 1, 3 do
        ports[i], peers[i] = cluster.free_port(), "http://127.0.0.1:" .. cluster.free_port()
        list[i] = ("n%d=%s"):format(i, peers[i])
    end
    for i = 1, 3 do
        local url = "http://127.0.0.1:" .. ports[i]
        nodes[i] = process.start({ program, "--name", "n" .. i, "--data-dir", folder .. "/n" .. i,
            "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peers[i],
            "--initial-advertise-peer-urls", peers[i], "--initial-cluster", table.concat(list, ","),
            "--election-timeout", tostring(ELECTION_MS), "--heartbeat-interval", tostring(ELECTION_MS // 10),
            "--logger", "zap", "--log-level", "error" }, { out = ("%s/n%d.log"):format(folder, i) })
    end
    local function post(connection, path, body)
        local status, length = connection:request(path, nil, json.encode(body))
        if status == 200 then return json.decode(connection:bytes(length)) end
        connection:close() -- An error has a chunked body.
    end
    local function call(i, path, body)
        local connection <close> = tasks.connect(ports[i], COMMAND_MS)
        return post(connection, path, body)
    end
    local function move_leader(i) -- `etcdctl move-leader` sends this request.
        local body = { targetID = ids[i % 3 + 1] }
        return await(function() return call(i, "/v3/maintenance/transfer-leadership", body) end)
    end
    return {
        ports = ports,
        write = function(connection, serial)
            local key = ("%012d"):format(serial) -- Any twelve digits are valid base64.
            return post(connection, "/v3/kv/txn", { compare = { { key = key, target = "CREATE", create_revision = 0 } },
                success = { { request_put = { key = key, value = key } } } })
        end,
        leads = function(i)
            local status = call(i, "/v3/maintenance/status", {})
            if not (status and status.leader) then return nil end
            ids[i] = status.header.member_id
            return status.leader == ids[i]
        end,
        ways = { { name = "etcd move-leader", run = move_leader } },
        close = function()
            for _, node in ipairs(nodes) do
                node:kill()
                node:wait(10)
            end
        end,
    }
end

-- ---- The load ---------------------------------------------------------------------------------

--- Starts writes at a steady rate, whether or not earlier ones have finished, so that a write that hangs does not look
--- like a pause of all. The result's `acknowledged` has the start and end of each write, in the order of their ends.
---@param system HandoverSystem
local function start_load(system)
    local load, idle = { acknowledged = {}, in_flight = 0 }, { {}, {}, {} }
    local function try(i, serial)
        local connection = table.remove(idle[i]) or tasks.connect(system.ports[i], ELECTION_MS)
        local is_done = system.write(connection, serial)
        if not connection.is_closed then table.insert(idle[i], connection) end
        return is_done
    end
    local function write(serial)
        local began = tasks.now_us()
        load.in_flight = load.in_flight + 1
        for turn = serial, math.maxinteger do
            local ok, is_done = tasks.attempt(try, turn % 3 + 1, serial)
            if ok and is_done then table.insert(load.acknowledged, { began = began, ended = tasks.now_us() }) end
            if ok and is_done or load.is_stopped then break end
            tasks.sleep(DELAY_MS)
        end
        load.in_flight = load.in_flight - 1
    end
    tasks.start(function()
        local due, serial = tasks.now_us(), 0
        while not load.is_stopped do
            while due <= tasks.now_us() do
                due = due + 1e6 / rate
                if load.in_flight < IN_FLIGHT_MAX then
                    tasks.start(write, serial)
                    serial = serial + 1
                end
            end
            tasks.sleep(1)
        end
    end)
    return load
end

-- ---- The measurement --------------------------------------------------------------------------

--- Waits until all nodes serve, and returns the leader.
local function leader_of(system)
    return await(function()
        return wait_for("all nodes serve", function()
            local leader
            for i = 1, 3 do
                local leads = system.leads(i)
                if leads == nil then return nil end
                if leads then leader = i end
            end
            return leader
        end)
    end)
end

--- Lets the load run for a while, and until a write has succeeded that began after that.
local function settle(load)
    await(function()
        tasks.sleep(SETTLE_MS)
        local since, writes = tasks.now_us(), load.acknowledged
        wait_for("a write succeeds", function() return #writes > 0 and writes[#writes].began >= since end)
    end)
end

--- Returns the window of acknowledged writes around `run`, which returns a true value if it has succeeded.
local function observe(load, run)
    local window = { first = #load.acknowledged }
    window.has_failed = not run()
    settle(load)
    window.last, window.ended = #load.acknowledged, tasks.now_us()
    return window
end

--- Returns a window's longest pause in ms, and the longest time of a write that overlaps it, with its retries.
local function longest(writes, window)
    local pause, slowest = 0, 0
    for i = window.first + 1, window.last do pause = math.max(pause, writes[i].ended - writes[i - 1].ended) end
    for i = window.first + 1, #writes do
        local write = writes[i]
        local is_under_way = write.began <= window.ended
        if is_under_way then slowest = math.max(slowest, write.ended - write.began) end
    end
    return pause / 1000, slowest / 1000
end

local ROW = "%-24s %6s %7s %7s %13s %14s %14s"

--- Prints a row for some windows, and returns whether none of them has failed or waited for an election timeout.
local function print_row(name, writes, windows)
    local pauses, waited, failed, slowest = {}, 0, 0, 0
    for i, window in ipairs(windows) do
        local pause, write = longest(writes, window)
        pauses[i], slowest = pause, math.max(slowest, write)
        if pause >= ELECTION_MS * 0.75 then waited = waited + 1 end
        if window.has_failed then failed = failed + 1 end
    end
    table.sort(pauses)
    local function ms(value) return ("%.0f ms"):format(value) end
    print(ROW:format(name, #pauses, waited, failed, ms(pauses[(#pauses + 1) // 2]), ms(pauses[#pauses]), ms(slowest)))
    return waited + failed == 0
end

--- Hands over `count` times and prints the rows. Returns whether all handovers were smooth.
---@param system HandoverSystem
local function measure(name, system)
    leader_of(system)
    local load, began = start_load(system), tasks.now_us()
    local quiet, all, by_way = {}, {}, {}
    settle(load)
    for n = 1, count do quiet[n] = observe(load, function() return true end) end
    for n = 0, count - 1 do
        local way = system.ways[n % #system.ways + 1]
        settle(load)
        local leader = leader_of(system)
        all[#all + 1] = observe(load, function() return way.run(leader) end)
        by_way[way] = by_way[way] or {}
        table.insert(by_way[way], all[#all])
        if way.undo then way.undo(leader) end
        if leader_of(system) == leader then all[#all].has_failed = true end
    end
    await(function() tasks.sleep(2 * ELECTION_MS) end) -- The last handover's writes may need a retry.
    load.is_stopped = true
    local writes = load.acknowledged
    local per_second = #writes * 1e6 / (tasks.now_us() - began)
    await(function() wait_for("the load ends", function() return load.in_flight == 0 end) end)
    for _, way in ipairs(system.ways) do
        if by_way[way] and #system.ways > 1 then print_row(way.name, writes, by_way[way]) end
    end
    local is_smooth = print_row(#system.ways > 1 and name .. ", all handovers" or system.ways[1].name, writes, all)
    print_row(name .. ", no handover", writes, quiet)
    print(("%s acknowledged %.0f writes a second"):format(name, per_second))
    system.close()
    return is_smooth
end

if not is_installed "strace" then
    io.stderr:write "handovers: strace is not installed, and it slows the disks; run: apt-get install strace\n"
    os.exit(2)
end
local folder = cluster.directory()
print(("%d writes a second, syncs %d ms slower, election timeout %d ms"):format(rate, DELAY_MS, ELECTION_MS))
print(ROW:format("", "count", "waited", "failed", "median pause", "longest pause", "slowest write"))
local ok, result = process.try(function()
    local is_smooth = measure("usher", start_usher(folder))
    if is_installed "etcd" then
        measure("etcd", start_etcd(folder))
    else
        print "etcd is not installed (apt-get install etcd-server): not measured"
    end
    return is_smooth
end)
if not ok then io.stderr:write("handovers: ", tostring(result), "\n") end
os.execute("rm -rf '" .. folder .. "'")
os.exit(ok and result and 0 or 1)
