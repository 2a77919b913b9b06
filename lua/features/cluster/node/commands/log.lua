--- The command `log`, which decodes entries of the replicated log.
local node = ...

local COLUMNS = { "index", "term", "time", "user", "what" }
local RUN_COLUMNS = { "index", "term", "time", "user", "what", "run" }

local LIST_MAX = 1000 -- `log` stops reading entries once its response has this many rows.

--- Formats a logged transaction as a command line, followed by its error code if it failed.
local function text_of(transaction)
    local text = node.require "features.cluster.node.request_text"(transaction.command, transaction.words)
    return transaction.code and text .. " -> " .. transaction.code or text
end

--- Describes an effect, as in "record-set feature".
local function effect_text(effect)
    local name = effect.kind:sub(#"EFFECT_" + 1):lower():gsub("_", "-")
    local id = (node.require("engine.stored_data").find(effect.id) or {}).logged_as or effect.id
    if effect.is_cut or id ~= effect.id then id = id .. "..." end
    return id == "" and name or name .. " " .. id
end

local function effect_texts(transaction)
    local texts, omitted = json.list(), transaction.effects_count - #transaction.effects
    for i, effect in ipairs(transaction.effects) do texts[i] = effect_text(effect) end
    if omitted > 0 then texts[#texts + 1] = ("... and %d more"):format(omitted) end
    return texts
end

--- Appends the rows for one log entry to `into`, one for each transaction.
local function rows_of(entry, into)
    local function add(user, what, transaction)
        local request_id = transaction and transaction.request ~= "" and transaction.request or nil
        into[#into + 1] = {
            index = entry.index, term = entry.term, time = entry.time, user = user ~= "" and user or nil,
            what = what, kind = entry.kind, request = request_id, effects = transaction and transaction.effects,
            run = transaction and transaction.run,
        }
    end
    if not entry.transactions or #entry.transactions == 0 then
        local what = entry.kind == "change" and "membership change" or entry.unreadable or entry.kind
        add("", "(" .. what .. ")")
        return
    end
    for _, transaction in ipairs(entry.transactions) do
        local what = text_of(transaction)
        transaction.effects = effect_texts(transaction)
        if transaction.command == "" then -- The node created this transaction itself, for example to expire a hold.
            what = #transaction.effects > 0 and table.concat(transaction.effects, ", ") or "(nothing)"
        end
        add(transaction.user, what, transaction)
    end
end

local function hide_erased(entry, masker)
    for _, transaction in ipairs(entry.transactions or {}) do
        transaction.request = masker:word(transaction.request, entry.index)
        transaction.words = masker:arguments(transaction.words, entry.index)
        for _, effect in ipairs(transaction.effects) do effect.id = masker:word(effect.id, entry.index) end
    end
    return entry
end

--- Reads the log entries from `first` to `last`, and stops early once it has LIST_MAX rows. Returns the rows, and the
--- index of the last entry that is included.
local function read(first, last)
    local rows, masker = json.list(), node.require "features.erasures.word_masker"(node, first - 1)
    for index = first, last do
        local entry = node.entry(index)
        if entry then rows_of(hide_erased(entry, masker), rows) end
        if #rows >= LIST_MAX then return rows, index end
    end
    return rows, last
end

--- Parses a range such as "7", "7..12", "7.." or "..12". Returns its first and last index, or nil if it is invalid.
--- Without `text`, the range is the newest `limit` entries.
local function range_of(text, oldest, newest, limit)
    if not text then return math.max(oldest, newest - limit + 1), newest end
    local single = text:match("^%d+$")
    if single then return math.tointeger(tonumber(single)), math.tointeger(tonumber(single)) end
    local from, to = text:match("^(%d*)%.%.(%d*)$")
    if not from or (from == "" and to == "") then return nil end
    local first = from ~= "" and math.tointeger(tonumber(from)) or oldest
    local last = to ~= "" and math.tointeger(tonumber(to)) or newest
    return first, last
end

--- Streams the log's rows to the client as entries commit, starting at the index `from`. It returns only if an error
--- occurs.
local function follow(ctx, from)
    local feed <close> = node.feed("commits")
    while true do
        -- Send the command with which the client can resume on another node if this connection is lost.
        ctx:resume("log", from .. "..", "--follow")
        local _, newest = node.log_range()
        if from <= newest then
            local rows, last = read(from, newest)
            for _, row in ipairs(rows) do ctx:row(row) end
            from = last + 1
        else
            local ok, message, code = feed:next(2000) -- Wait up to 2 seconds for the next commit.
            -- A failure without an error code is a timeout. After a timeout, check that this node is still up to date.
            if not ok and not code then ok, message, code = node.current() end
            if not ok and code then return nil, message, code end
        end
    end
end

--- Implements `log`, which returns a range of decoded entries, or streams them with --follow.
local function log(ctx, req)
    local oldest, newest = node.log_range()
    local limit = req.limit or 20
    if limit < 1 or limit > LIST_MAX then return nil, ("--limit must be 1 to %d"):format(LIST_MAX), "BADARG" end
    local first, last = range_of(req.range, oldest, newest, limit)
    if not first then return nil, ("`%s` is not a range of log indices"):format(req.range), "BADARG",
        "write an index, 7..12, 7.. or ..12" end
    -- The next three checks do not apply to --follow, which waits for future entries.
    if first > last and not req.follow then
        return nil, ("the range %d..%d is empty"):format(first, last), "BADARG" end
    if last < oldest and not req.follow then
        return nil, ("entries before %d are in a snapshot and no longer in the log"):format(oldest), "NOTFOUND"
    end
    if first > newest and not req.follow then
        return nil, ("entry %d has not been committed on this node; the newest is %d"):format(first, newest), "NOTFOUND"
    end
    if req.follow and req.range and first < oldest then
        ctx:progress(("entries before %d are in a snapshot and no longer in this node's log"):format(oldest))
    end
    first = math.max(first, oldest)
    if req.follow then
        if not ctx.streams then
            return nil, "--follow needs a client that can stream its output", "BADARG",
                "run it in a console or with `usher log --follow`"
        end
        ctx:columns(COLUMNS)
        return follow(ctx, first)
    end
    ---@cast last -nil
    last = math.min(last, newest)
    local rows, last_shown = read(first, last)
    if last_shown < last then rows[#rows + 1] = { more = true, next = ("log %d..%d"):format(last_shown + 1, last) } end
    for _, row in ipairs(rows) do
        if row.run then return rows, { columns = RUN_COLUMNS } end
    end
    return rows, { columns = COLUMNS }
end

return command {
    name = "log", kind = "node", group = "cluster", access = "operator",
    since = "0.1.0", response = "(LogEntry|More)[]", in_dry_run = "run",
    summary = "Show entries of the replicated log",
    example = "log --limit 5",
    description = [[Decodes this node's log, with one row for each transaction. Access codes and discount codes
        (`--code`) are hidden in the listed commands, and so are the IDs of erased customers.
        Entries that a snapshot has replaced are no longer available. `--follow` works only in the console and on the
        command line. `timeline` shows the entries about one seat, order, key or run, also from the archive.]],
    args = {
        { "range", "string", selects = true, means = "log_range", optional = true, meta = "FROM..TO",
            help = "an index, or a range such as 7..12, 7.. or ..12; defaults to the newest entries" },
    },
    options = {
        { "limit", "int", meta = "N", help = "the number of entries if no range is given; defaults to 20" },
        { "follow", "bool", help = "keep printing new entries until Ctrl-C" },
    },
    errors = {
        BADARG = "The range or `--limit` is invalid, or `--follow` is used over HTTP or RESP.",
        NOTFOUND = "The entries are not committed yet, or a snapshot has replaced them.",
    },
    run = log,
}
