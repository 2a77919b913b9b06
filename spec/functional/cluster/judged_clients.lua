--- Books, cancels, reads and watches the seats of the event 1 through all nodes, and records what each client saw.
---
---     lua judged_clients.lua FOLDER SEED SEATS RESP_PORT:HTTP_PORT...
---
--- It writes the records (spec/support/judge.lua) to FOLDER/history as lines of JSON, and one byte for each granted
--- write to FOLDER/granted. Once FOLDER/stop exists, the buyers finish their requests, so the outcome of every write
--- is known. A last booking and a last read follow, and the process ends when every watcher has seen that booking.
package.path = "./?.lua;" .. package.path
local json = require "cjson"
local tasks = require "spec.support.tasks"
local uv = require "luv"

local BUYERS, TIMEOUT_MS, SECONDS_MAX = 8, 400, 900
local TRY_AGAIN = { NOQUORUM = true, NOTREADY = true, UNKNOWN = true, BUSY = true }

local folder, seed, seat_count = arg[1], math.tointeger(arg[2]), math.tointeger(arg[3])
local LAST_SEAT = "A" .. seat_count + 1 -- Its booking marks the end of every stream.
local nodes = {}
for i = 4, #arg do
    local resp, http = arg[i]:match "(%d+):(%d+)"
    nodes[#nodes + 1] = { resp = math.tointeger(resp), http = math.tointeger(http) }
end

local history, granted = assert(io.open(folder .. "/history", "w")), assert(io.open(folder .. "/granted", "w"))
granted:setvbuf "no"
local function record(fields) history:write(json.encode(fields), "\n") end

local is_stopping, buying = false, 0
local newest_index = 0 -- The highest index in any response. A request that begins now is committed after it.

--- Returns a client with a generator of its own, so that its choices do not depend on the timing of the others.
local clients = 0
local function new_client(via)
    clients = clients + 1
    local state = seed * 1000 + clients
    local function draw(n)
        state = state * 6364136223846793005 + 1442695040888963407
        return (state >> 33) % n + 1
    end
    return { name = ("%s-%d"):format(via, clients), via = via, draw = draw, connections = {} }
end

-- ---- Requests: each has `words` for RESP, and `path` and perhaps `body` for HTTP --------------

local SEND = {}

function SEND.resp(connection, request)
    local words = { table.unpack(request.words) }
    if request.id then table.move({ "--request", request.id }, 1, 2, #words + 1, words) end
    local reply, why = connection:call(words)
    if reply then return json.decode(reply) end
    return { code = why:match "^%u+", detail = why }
end

function SEND.http(connection, request)
    local _, length = connection:request(request.path, request.id and "Idempotency-Key: " .. request.id,
        request.body and json.encode(request.body))
    return json.decode(connection:bytes(length))
end

--- Sends a request once. Returns the response or a final error with its `code`, or else nil.
local function send(client, node, request)
    local ok, response = tasks.attempt(function()
        local connection = client.connections[node]
        if not connection or connection.is_closed then
            connection = tasks.connect(node[client.via], TIMEOUT_MS)
            client.connections[node] = connection
        end
        return SEND[client.via](connection, request)
    end)
    if not ok or TRY_AGAIN[response.code] then return nil end
    newest_index = math.max(newest_index, response.index or 0)
    return response
end

--- Sends a write to one node after another until its outcome is known, and records it. Some responses are thrown away,
--- as if they were lost, so that finished requests are repeated too.
local function write(client, request, entry)
    entry.client, entry.via, entry.called, entry.after, entry.attempts = client.name, client.via, tasks.now_us(),
        newest_index, 0
    local response
    repeat
        if entry.attempts > 0 then tasks.sleep(10) end
        entry.attempts = entry.attempts + 1
        response = send(client, nodes[client.draw(#nodes)], request)
    until response and client.draw(20) > 1
    entry.returned, entry.index, entry.code = tasks.now_us(), response.index, response.code
    entry.order, entry.already = entry.order or response.order, response.already
    entry.detail = response.detail
    record(entry)
    if not response.code then granted:write "." end
    return entry
end

local function buy(client)
    buying = buying + 1
    local serial, booking = 0, nil
    while not is_stopping do
        serial = serial + 1
        local id = ("%s-%d"):format(client.name, serial)
        if booking then
            write(client, { id = id, words = { "cancel", booking.order }, path = "/v1/cancel",
                body = { order = booking.order } }, { kind = "cancel", order = booking.order, seats = booking.seats })
            booking = nil
        else
            local first = client.draw(seat_count)
            local seats = { "A" .. first, client.draw(4) == 1 and "A" .. first % seat_count + 1 or nil }
            -- Each booking has its own customer, or a second execution would return the first order.
            local entry = write(client, { id = id, words = { "book", "1", id, table.unpack(seats) }, path = "/v1/book",
                body = { event = "1", customer = id, seats = seats } }, { kind = "book", seats = seats })
            if not entry.code then booking = entry end
        end
        tasks.sleep(client.draw(60))
    end
    buying = buying - 1
end

local READS = {
    read = { words = { "seats", "1", "--linearizable" }, path = "/v1/events/1/seats?linearizable" },
    local_read = { words = { "seats", "1" }, path = "/v1/events/1/seats" },
}

--- Tries one read, and records and returns its response.
local function read(client, node, kind)
    local called = tasks.now_us()
    local map = send(client, node, READS[kind])
    if not map then return nil end
    record { kind = kind, client = client.name, via = client.via, called = called, returned = tasks.now_us(),
        index = map.index, taken = map.taken, code = map.code, detail = map.detail }
    return map
end

--- Stays with one node, because a node that is cut off or was frozen is the one that could return a stale map.
local function keep_reading(client, node)
    while not is_stopping do
        read(client, node, client.draw(4) == 1 and "local_read" or "read")
        tasks.sleep(client.draw(60))
    end
end

-- ---- Watchers: each opens a stream after an index, and returns a function that reads a message ---

local OPEN = {}

function OPEN.subscribe(connection, after)
    if not connection:call { "SUBSCRIBE", "event:1:" .. after } then return nil end
    return function() return connection:reply()[3] end
end

function OPEN.stream(connection, after)
    if connection:request("/v1/events/1/stream", "Last-Event-ID: " .. after) ~= 200 then return nil end
    return function()
        while true do
            local data = connection:line():match "^data: (.*)"
            if data then return data end
        end
    end
end

function OPEN.watch(connection)
    if not connection:call { "USHER.CALL", "watch", "1" } then return nil end
    return function()
        while true do
            local frame = connection:reply()
            if type(frame) ~= "table" or frame[1] == "done" then return nil end
            if frame[1] == "live" or frame[1] == "change" then return frame[2] end
        end
    end
end

local watchers = {}

--- Follows the event, and moves to another node after a failure or a random number of messages.
local function keep_watching(client)
    watchers[#watchers + 1] = client
    client.index = 0
    local name, opened = client.name, 0
    local function follow()
        local node = nodes[client.draw(#nodes)]
        local connection <close> = tasks.connect(client.via == "stream" and node.http or node.resp, 3 * TIMEOUT_MS)
        local next_message = OPEN[client.via](connection, client.index)
        if not next_message then return end
        -- `watch` does not resume. It begins a new stream with its node's map, which may be older than the last one.
        opened = opened + 1
        if client.via == "watch" then name = client.name .. "-" .. opened end
        for _ = 1, client.draw(200) do
            local text = next_message()
            if not text then return end
            local message = json.decode(text)
            client.index = math.tointeger(message.index)
            record { kind = "message", client = name, via = client.via, index = message.index,
                changes = message.changes, taken = message.taken }
            if message.taken and message.taken[LAST_SEAT] then client.is_complete = true end
            if message.changes and message.changes[1].seat == LAST_SEAT then client.is_complete = true end
        end
    end
    while true do
        tasks.attempt(follow)
        tasks.sleep(client.draw(50))
    end
end

-- ---- The run ----------------------------------------------------------------------------------

local function finish()
    while not uv.fs_stat(folder .. "/stop") do tasks.sleep(50) end
    is_stopping = true
    while buying > 0 do tasks.sleep(10) end
    local client = new_client "resp"
    write(client, { id = "last", words = { "book", "1", "last", LAST_SEAT } }, { kind = "book", seats = { LAST_SEAT } })
    repeat tasks.sleep(10) until read(client, nodes[client.draw(#nodes)], "read")
    for _, watcher in ipairs(watchers) do
        while not watcher.is_complete do tasks.sleep(10) end
    end
    history:close()
    os.exit(0)
end

for i = 1, BUYERS do tasks.start(buy, new_client(i % 2 == 0 and "resp" or "http")) end
for _, node in ipairs(nodes) do
    for _, via in ipairs { "resp", "http" } do tasks.start(keep_reading, new_client(via), node) end
end
for _, via in ipairs { "subscribe", "subscribe", "stream", "stream", "watch" } do
    tasks.start(keep_watching, new_client(via))
end
tasks.start(finish)
tasks.start(function()
    tasks.sleep(SECONDS_MAX * 1000)
    error "nobody has stopped the clients"
end)
uv.run()
