--- Implements `usher policy requests`, which lists the recent requests that the debugger can replay.
local core = require "usher.house"
local dates = require "base.dates"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local text = require "console.debugger.text"
local window = require "console.debugger.window"

local json = core.json

local DEFAULT_LAST = 50

local function note(message) io.stderr:write(message, "\n") end

local function if_text(bytes) return bytes and utf8.len(bytes) and bytes end

--- Converts an age such as "15m", or a date and time in UTC, to milliseconds since 1970. `option` is the name of the
--- command-line option, for the error message.
local function parse_time(option, value, now)
    local age = value:find "^%d+[smhd]$" and core.codecs.duration(value)
    if age then return now - age end
    local parse_date = dates.new {}
    local ok, ms = pcall(parse_date, value)
    if ok then
        local notes = program.try(window.call, "usher:explain-times", json.encode { "usher:policy", "--since", value })
        for _, message in ipairs(notes or {}) do note("note: " .. message) end
        return ms
    end
    return text.fail("BADARG", ("--%s: '%s' is neither a time such as 2026-05-01T10:00 nor an age such as 15m")
        :format(option, value))
end

--- Returns whether every search term in `texts` is the request's ID, or occurs in its user, error code, rule, arguments
--- or new orders. Case is ignored in those. A part of an ID does not count, because most IDs are random.
---@param request RecordedRequest
local function mentions_all(request, texts)
    if not texts[1] then return true end
    local all = table.concat({ request.user, request.code or "", request.rule or "", table.concat(request.words, " "),
        table.concat(request.orders, " ") }, " "):lower()
    for _, wanted in ipairs(texts) do
        if wanted ~= request.request_id and not all:find(wanted:lower(), 1, true) then return false end
    end
    return true
end

--- Returns the newest requests that match the options, oldest first, and the number of all matches.
local function find_requests(downloaded, options)
    local since = options.since and parse_time("since", options.since, downloaded.now) or 0
    local before = options["until"] and parse_time("until", options["until"], downloaded.now) or math.huge
    local limit, found, count = options.last or DEFAULT_LAST, {}, 0
    for request in downloaded:requests() do
        local is_in_period = request.time >= since and request.time <= before
        local has_wanted_outcome = not options.rejected or request.code
        -- The list part of `options` has the search terms.
        if is_in_period and has_wanted_outcome and mentions_all(request, options) then
            count = count + 1
            found[count] = request
            found[count - limit] = nil -- Keep only the newest `limit` matches in memory.
        end
    end
    return table.move(found, math.max(1, count - limit + 1), count, 1, {}), count
end

--- Replays the request of each row, and adds three fields to the row: whether the outcome was `reproduced`, the `rule`
--- that rejected the request, and the number of Lua lines that ran (`steps`).
local function replay_rows(downloaded, first_index, rows)
    local replay = downloaded:replay_from(first_index)
    local find_user, row_of, rows_left = window.users(replay), {}, #rows
    for _, row in ipairs(rows) do row_of[row.request] = row end
    while rows_left > 0 do
        local request = assert(replay:next())
        local row = row_of[request.id]
        if row then rows_left, row.reproduced = rows_left - 1, false end
        -- `request.rebuilt` is true if the replay has recreated the state in which the request originally ran.
        if row and request.rebuilt then
            local trace = native.trace(replay)
            local reproduced, accepted, _, _, _, error_fields = replay:run((find_user(request.user)))
            -- The trace is JSON text. Read its number of executed lines without decoding all of it.
            row.reproduced, row.steps = reproduced, math.tointeger(trace:finish():match '"executed":(%d+)')
            row.rule = not accepted and json.decode("{" .. error_fields .. "}").rule or nil
        end
    end
end

--- Prints the requests. Returns the exit status, which is 1 if --replay cannot reproduce one of them.
---@param options table The parsed options, with the texts to search for as its list.
---@return integer
return function(options)
    local downloaded = window.download()
    local requests, count = find_requests(downloaded, options)
    local rows, columns = json.list(), { "request", "time", "user", "result", "command" }
    for i, request in ipairs(requests) do
        rows[i] = { request = request.id, time = request.time, user = request.user, result = request.code or "OK",
            command = window.masked_command(request), rule = if_text(request.rule),
            request_id = if_text(request.request_id) }
    end
    if options.replay and requests[1] then
        local first = 1
        while requests[first] and requests[first].index <= downloaded.start do first = first + 1 end
        if first > 1 then note "The requests up to the last erasure are not replayed. Use `policy debug` for one." end
        if requests[first] then
            replay_rows(downloaded, requests[first].index, table.move(rows, first, #rows, 1, {}))
        end
        table.move({ "rule", "steps", "reproduced", "command" }, 1, 4, #columns, columns)
    else
        columns[#columns + 1] = "rule"
    end
    printers.new(window.invocation.format):print(json.encode(rows), json.encode(columns))
    if count > #rows then note(("These are the last %d of %d requests; --last N lists more."):format(#rows, count)) end
    local oldest = count == 0 and downloaded:requests()()
    if oldest then note("The oldest request in the replay window is from " .. text.time(oldest.time) .. ".") end
    if downloaded:warning() then note("warning: " .. downloaded:warning()) end
    for _, row in ipairs(rows) do
        if row.reproduced == false then return 1 end
    end
    return 0
end
