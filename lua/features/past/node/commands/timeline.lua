--- The command `timeline`, and the download of an earlier state for `scratch`.
local node = ...
local days = node.require "base.days"
local reject = node.require("base.errors").reject

local COLUMNS = { "index", "time", "user", "command", "run", "policy", "change", "debug" }
local LIMIT_MAX = 1000
local TICK_MS = 30000

if node.every then node.every(TICK_MS, node.require("features.past.node.next_pages").tick) end

local function subject_of(req)
    local query = { kind = req.subject, id = req.id, seat = req.seat }
    if req.subject == "seat" and not req.seat then query.id, query.seat = req.id:match "^(.+):([^:]+)$" end
    if (req.subject == "seat") ~= (query.seat ~= nil) then
        reject("BADARG", query.seat and ("`timeline %s` takes one ID"):format(req.subject)
            or "`timeline seat` takes an event and a seat", "for example: timeline seat 1 C7")
    end
    if req.id == "" or req.id:find "%c" then reject("BADARG", "the ID is empty or has control characters") end
    if req.subject == "run" then
        query.run = req.id:find "^[1-9]%d*$" and math.tointeger(tonumber(req.id))
            or reject("BADARG", ("`%s` is not the number of a run"):format(req.id), "`runs` lists the runs")
    end
    return query
end

local function query_of(req)
    local query = subject_of(req)
    query.since, query.until_time, query.limit = req.since, req["until"], req.limit or LIMIT_MAX
    if query.limit < 1 or query.limit > LIMIT_MAX then
        reject("BADARG", ("--limit must be 1 to %d"):format(LIMIT_MAX))
    end
    if req.since and req["until"] and req.since > req["until"] then reject("BADARG", "--since is after --until") end
    if req.after then
        local index, number = req.after:match "^(%d+)%.(%d+)$"
        query.after_index, query.after_number = index and math.tointeger(index), number and math.tointeger(number)
        if not (query.after_index and query.after_number) then
            reject("BADARG", "--after takes the cursor of the previous page, such as 812.1", "for a time, use --since")
        end
    end
    return query
end

local quoted = node.require "base.shell_word"

local function next_page(req, cursor)
    local words = { "timeline", req.subject, quoted(req.id), req.seat and quoted(req.seat) }
    for _, name in ipairs { "since", "until", "limit" } do
        words[#words + 1] = req[name] and ("--%s %d"):format(name, req[name])
    end
    return { more = true, next = table.concat(words, " ") .. " --after " .. cursor }
end

local function timeline(_, req)
    if req.day then
        local from, to = days.period(req, days.venue_zone(node), now(), "since", "until")
        req.since, req["until"] = from, to - 1
    end
    local query = query_of(req)
    for _, name in ipairs { "log", query.kind == "key" and "get" or "orders" } do
        if not node.may(name) then reject("NOPERM", ("this timeline needs the right to run `%s`"):format(name)) end
    end
    local page = node.require("features.past.node.walk").read(node, query)
    local history, rows = page.history, node.require "features.past.node.rows"(node, query, page)
    local exists = #rows > 1 or query.run or history.at.has_existed or history.at.has_more or req.after
    local subject = ("%s %s%s"):format(query.kind == "customer" and "order of the customer" or query.kind,
        query.seat and query.seat .. " in event " or "", query.id)
    if not exists and (req.since or req["until"]) then
        rows[1].change = ("%s No %s is known in that time."):format(rows[1].change, subject)
    elseif not exists then
        reject("NOTFOUND", ("there is no %s, and none is known since %s"):format(subject, history:horizon()),
            "check the spelling" .. (page.is_from_founding and "" or "; " .. history:advice()))
    end
    rows[#rows + 1] = page.cursor and next_page(req, page.cursor) or nil
    return rows, { columns = COLUMNS }
end

return {
    command {
        name = "timeline", kind = "node", group = "orders", access = "operator",
        since = "0.7.0", response = "(TimelineRow|More)[]", in_dry_run = "run",
        summary = "Show who changed a seat, order, customer, event or key, or what a script did",
        example = "timeline seat 1 A1",
        description = [[Lists the history of one subject, oldest first: when it changed, by which user, command and
            run of a script, and how. Use it to learn what happened, such as who had a seat, or who cancelled or
            moved an order. It includes expiry, the work of hooks, and a seat's earlier owners. An event's
            history has its settings, its blocked seats, and how many orders were cancelled with it.
            `runs` lists the numbers of runs.

            The node reads its archive, if it has one, and its replay window. The first row says how far back that
            goes. Erased people stay erased. In JSON and Lua, a row also has the values `before` and `after`, with which
            a script can repair a mistake. To look around in the past, type `scratch --at TIME` or
            `scratch --before-run RUN` in the console.]],
        args = {
            { "subject", "one_of", choices = { "seat", "order", "customer", "event", "key", "run" },
                help = "what the ID names" },
            { "id", "string", means = "timeline_subject", help = "its ID, key or number; for a seat, the event" },
            { "seat", "string", selects = true, means = "timeline_seat", optional = true, help = "the seat or area" },
        },
        options = {
            days.OPTION,
            { "since", "time", selects = true, help = "begin with the state at this time" },
            { "until", "time", selects = true, help = "leave out later changes" },
            { "limit", "int", meta = "N", help = "end the page after about this many changes; defaults to 1000" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "continue the list after this position" },
        },
        errors = {
            BADARG = "The ID does not suit the subject, or an option is invalid.",
            NOTFOUND = "The subject is unknown.",
            NOPERM = "The user may not run `log`, or `orders`, or for a key `get`.",
            BUSY = "Other requests have been reading this node's history for a minute.",
            LIMIT = "A second copy of the state does not fit into the node's memory.",
        },
        run = timeline,
    },
    command {
        name = "earlier-state", kind = "node", group = "policy", access = "admin",
        since = "0.7.0", response = "EarlierState", audience = "usher",
        summary = "Download the state of an earlier moment",
        example = "earlier-state index 5",
        description = [[`scratch --at` and `scratch --before-run` use this command internally. A client that cannot
            stream gets only the moment. The node first repeats all later erasures in that state.]],
        args = {
            { "by", "one_of", choices = { "index", "time", "run" }, help = "what the number is" },
            { "number", "int", help = "the last log entry, the time in milliseconds, or the run that follows" },
        },
        errors = { BADARG = "The moment is invalid.", NOTFOUND = "This node's history lacks the moment." },
        run = function(ctx, req) return node.require "features.past.node.earlier_state"(node, ctx, req) end,
    },
}
