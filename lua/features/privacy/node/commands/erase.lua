--- The commands `forget-email`, `apply-erasures` and `purge` (docs/operate/privacy.md). They run on one node instead of
--- as transactions, so that their arguments, such as an email address, never enter the replicated log. To protect the
--- address, error messages must not quote it.
local node = ...

local ERASURES_PER_SCAN = 1000
local COUNTS = { "orders", "waiting", "values", "jobs", "keys" }
local AFTER_KEYS = "4:" -- The cursor of erasure_scan.lua that skips the orders and these keys.
local POLL_SECONDS, PURGE_TIMEOUT_MS = 0.1, 60000

--- Runs the command `erase-step` and returns its response, or raises its error. If the node had to retry the request
--- internally, the response has `already = true` and lacks the position at which to continue. In that case the command
--- is run again, and the counts of both are added. `pace` is an ErasurePace.
local function step(arguments, pace)
    local earlier = {}
    while true do
        if pace then
            pace.token = math.random(1 << 50)
            arguments.pace = json.encode(pace)
        end
        local response, message, code, hint = usher.call("usher:erase-step", arguments)
        if not response then error({ code = code, message = message, hint = hint }, 0) end
        for _, name in ipairs(COUNTS) do response[name] = response[name] + (earlier[name] or 0) end
        if not response.already then return response end
        earlier = response
    end
end

--- Runs a step and the steps for the work that it leaves, adds their counts to `totals`, and returns its cursor. In a
--- dry run, `totals.counted` is the set of the things that earlier steps have found, and `totals.customers` lists the
--- customers whose orders took several steps.
local function counted_step(totals, arguments)
    local function run(words, work)
        words.dry_run = totals.counted and true
        local result = step(words, { work = work, counted = totals.customers })
        for _, name in ipairs(COUNTS) do totals[name] = (totals[name] or 0) + (totals.counted and 0 or result[name]) end
        for _, thing in ipairs(result.found or {}) do
            local name = thing:match "%S+"
            totals[name], totals.counted[thing] = totals[name] + (totals.counted[thing] and 0 or 1), true
        end
        return result
    end
    local result = run(arguments)
    for _, first in ipairs(result.rest or {}) do
        local work = first
        while work do work = (run({ arguments[1] }, work).rest or {})[1] end
        if totals.customers then table.insert(totals.customers, first.customer) end
    end
    return result.after
end

local function must(result, message, code, hint)
    if not result then error({ code = code, message = message, hint = hint }, 0) end
    return result, message
end

--- Returns the keys that are declared as searched, and those of the policy, which follow the internal ones.
local function key_ranges()
    local ranges = {}
    for i, data in ipairs(node.require("engine.stored_data").with("erase", "search")) do
        ranges[i] = { prefix = data.prefix, after = "" }
    end
    ranges[#ranges + 1] = { prefix = "", after = "\1\255" }
    return ranges
end

--- Erases an address from the orders and keys that mention it. It searches until it finds nothing new, because a
--- request may copy the address meanwhile. Returns false if there may be further orders.
local function erase_mentions(totals, erasures, address)
    local seen = {}
    while true do
        local is_done = true
        local function visit(option, value)
            if seen[option .. value] then return end
            seen[option .. value], is_done = true, false
            counted_step(totals, { erasures, [option] = value })
        end
        step { "[]", dry_run = totals.counted and true } -- Unlike node.read, this waits for an election.
        must(node.read())
        local orders, has_more = must(node.orders_mentioning(address))
        for i = #orders, 1, -1 do visit("order", orders[i]) end
        for _, range in ipairs(key_ranges()) do
            for _, key in ipairs(node.keys_mentioning(address, range.after, range.prefix)) do
                visit("key", node.require("usher.crypto").hex(key))
            end
        end
        if is_done then return not has_more end
    end
end

--- Returns whether the index finds every mention of an address. Within a text, it misses one with a character such as
--- "!".
local function is_indexed(address) return address:find "^[%w\128-\255_+-][%w\128-\255._+'-]*@[%w.-]+%w$" ~= nil end

--- Erases people, orders and API keys from all stored data. Each item of `list` has a hash that identifies one thing
--- to erase. Returns how many items of each kind were removed.
--- `address` is the normal form of the only item, if known.
local function erase(list, address, is_dry_run)
    local totals = is_dry_run and { counted = {}, customers = json.list() } or {}
    -- Split the list into parts of ERASURES_PER_SCAN items, and scan all stored data once for each part. An empty list
    -- still gets one scan.
    for first = 1, math.max(#list, 1), ERASURES_PER_SCAN do
        local last, after = math.min(#list, first + ERASURES_PER_SCAN - 1), nil
        local part = json.encode(table.move(list, first, last, 1, json.list()))
        if address and is_indexed(address) and erase_mentions(totals, part, address) then after = AFTER_KEYS end
        repeat -- Each step scans some of the data. `after` is where the next step continues, or nil at the end.
            after = counted_step(totals, { part, after = after })
        until not after
    end
    totals.dry_run, totals.counted, totals.customers = is_dry_run or nil, nil, nil
    return totals
end

--- Implements `forget-email` and `forget --email`, which erase the data of the person who has the given email address.
local function forget_email(_, req)
    if not (req.email or ""):find "^[^%s@]+@[^%s@]+%.[^%s@]+$" then
        return nil, "--email must be an email address such as ann@example.org", "BADARG"
    end
    local address = node.require("usher.email").normal(req.email)
    local list = { { kind = "email", hash = node.require("features.erasures.erasures").hash(address) } }
    local totals = erase(list, address, req.dry_run)
    -- Omit the count of removed API keys, because erasing an email address never removes any.
    totals.keys = nil
    return totals
end

--- Implements `apply-erasures`, which repeats a saved list of erasures, for example after a backup has been restored.
local function apply_erasures(_, req)
    local list = json.decode(req.erasures)
    if type(list) ~= "table" or not json.is_list(list) then
        return nil, "the erasures must be a JSON list", "BADARG", "save it with `usher erasures -w json`"
    end
    local last = list[#list]
    local next_page
    -- A truncated list ends with a row that holds the command for the next page. That row is not an erasure.
    if type(last) == "table" and last.more then next_page = table.remove(list).next or nil end
    local totals = erase(list)
    totals.message = next_page and ("The list has more pages. Also apply the result of `%s`."):format(next_page)
    return totals
end

--- Reports each member's progress in removing erased data from its files, up to the log entry `index`. Returns two
--- values: a list with one row per member, and whether any reachable member is still working.
local function progress_of(index)
    local rows, waiting = json.list(), false
    for i, member in ipairs(node.members()) do
        -- `vitals` is the status that the member last reported. `vitals.purged` is the log index of its last purge.
        local purged = member.vitals ~= nil and member.vitals.purged >= index
        local reachable = member.self or member.reachable
        if purged then
            rows[i] = { node = member.address, status = "purged", kept_files = member.vitals.kept_files }
        elseif reachable then
            rows[i] = { node = member.address, status = "working" }
            waiting = true
        else
            rows[i] = { node = member.address, status = "unreachable" }
        end
    end
    return rows, waiting
end

--- Implements `purge`, which makes every node remove erased data from its files, and waits for the reachable nodes to
--- finish.
local function purge(ctx, req)
    local deadline = now() + (req.timeout or PURGE_TIMEOUT_MS)
    while step { "[]" }.is_erasing do
        if now() >= deadline then return nil, "an earlier `forget` is still searching", "BUSY", "run `purge` later" end
        sleep(1)
    end
    -- Run `erase-step` with nothing to erase ("[]"), to request the purge. `index` is the log index of that request.
    local index = step { "[]", purge = true }.purge
    ctx:progress("waiting for the nodes to purge their files")
    local rows, waiting = progress_of(index)
    while waiting and now() < deadline do
        sleep(POLL_SECONDS)
        rows, waiting = progress_of(index)
    end
    local missing = {}
    for _, row in ipairs(rows) do
        if row.status ~= "purged" then missing[#missing + 1] = ("%s (%s)"):format(row.node, row.status) end
    end
    return { complete = #missing == 0, nodes = rows, kept = node.kept_files(),
        message = #missing > 0 and ("Not purged yet: %s. A node completes the purge automatically once it is running "
            .. "and connected."):format(table.concat(missing, ", ")) or nil }
end


return {
    command {
        name = "forget-email", kind = "node", group = "orders", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "Erased",
        summary = "Erase the person who has an email address",
        example = "forget-email --email ann@example.org",
        description = [[Implements `forget --email`. The command erases the person with this email address from all
            orders, waiting lists and jobs, and from the data that the policy and the plugins store. The work is done in
            short transactions, so ticket sales continue meanwhile. If the command is interrupted, run it again. Only a
            hash of the email address is written to the log.]],
        options = { { "email", "string", personal = true, means = "email", meta = "ADDRESS",
            help = "the person's email address, in any case" },
            { "dry-run", "bool", help = "only count what would be erased" } },
        errors = { BADARG = "The address is missing or invalid." },
        run = forget_email,
    },
    command {
        name = "apply-erasures", kind = "node", group = "orders", access = "admin",
        since = "0.3.0", response = "Erased",
        summary = "Erase people and revoke keys again after a restore",
        example = "apply-erasures []",
        description = [[Repeats the erasures in a list that the command `erasures` has returned, for example after you
            restore an older backup. The list is usually given as `@FILE`. Anything that is already erased is skipped.
            If the command is interrupted, run it again.]],
        args = { { "erasures", "json", means = "contents", meta = "LIST|@FILE",
            help = "the response of `erasures`, as JSON" } },
        errors = { BADARG = "The list is malformed." },
        run = apply_erasures,
    },
    command {
        name = "purge", kind = "node", group = "cluster", access = "admin",
        since = "0.3.0", response = "Purged",
        summary = "Remove erased data from the files of every node",
        example = "purge",
        description = [[Makes every node delete its older log segments, snapshots and recorded requests, and remove
            erased data from its webhook files. Afterwards, earlier requests can no longer be shown, rehearsed or
            debugged. A purge also runs automatically 12 hours after an erasure.

            The response shows which nodes have finished. A node that is unreachable purges its files when it returns.
            A purge never deletes backups, archives or the output files of scripts, so the response lists them.
            On the command line, the exit status is 1 unless all nodes have finished.]],
        options = { { "timeout", "duration", help = "how long to wait for the nodes; defaults to 60s" } },
        run = purge,
    },
}
