--- The commands `erasures` and `erase-step`. The node commands in node/commands/erase.lua call `erase-step` to change
--- the replicated state.
local helpers = require "engine.order_helpers"
local shapes = require "base.shapes"
local stored = require "features.privacy.stored"
local stored_data = require "engine.stored_data"

local LISTED_MAX, STEP_ERASURES_MAX = 10000, 1000
local HASH_DIGITS, KEY_BYTES_MAX = 32, 512
local KINDS = { customer = true, email = true, order = true, key = true }
local COUNTS, KEPT_STEPS = { "orders", "waiting", "values", "jobs", "keys" }, 16

--- Implements `erasures`, which returns one page of the stored erasure records.
local function list(tx, req)
    local rows = require("features.erasures.erasures").list(tx, req.after, LISTED_MAX + 1)
    local more = #rows > LISTED_MAX
    if more then table.remove(rows) end -- The last row was read just to detect that there is another page.
    return helpers.list(rows, more, more and ("erasures --after %s/%s"):format(rows[#rows].kind, rows[#rows].hash))
end

--- Returns whether `value` is a well-formed entry of the list that the command `erasures` returns.
local function is_erasure(value)
    if type(value) ~= "table" or not KINDS[value.kind] then return false end
    local hash = value.hash
    if type(hash) ~= "string" or #hash ~= HASH_DIGITS or hash:find "[^0-9a-f]" then return false end
    return value.time == nil or math.type(value.time) == "integer"
end

--- Decodes the JSON list of erasures that `erase-step` receives. Rejects the request if the list is malformed or the
--- user may not apply it.
local function erasures_of(tx, text)
    local erasures = json.decode(text)
    if type(erasures) ~= "table" or not json.is_list(erasures) or #erasures > STEP_ERASURES_MAX then
        deny { code = "BADARG", message = "the erasures must be a JSON list of at most 1,000 objects" }
    end
    for _, erasure in ipairs(erasures) do
        if not is_erasure(erasure) then
            deny { code = "BADARG", message = "an erasure needs the `kind`, `hash` and `time` that `erasures` lists" }
        elseif (erasure.kind ~= "email" or erasure.time) and tx.user.access ~= "admin" then
            -- A new erasure has the kind "email" and no `time`. Any other entry repeats an earlier erasure, which only
            -- an admin is allowed to do.
            deny { code = "NOPERM", message = "applying earlier erasures needs access `admin`" }
        end
    end
    return erasures
end

local function key_of(hex)
    local key = require("usher.crypto").from_hex(hex)
    local data = key and stored_data.find(key)
    if not key or #key > KEY_BYTES_MAX or not (key:find "^[^\1]" or data and data.erase == "search") then
        deny { code = "BADARG", message = "--key must be a key of the policy or a plugin, in hexadecimal" }
    end
    return key
end

local TEXT, TABLE = shapes.of "string", shapes.of "table"
local PACE = shapes.record { token = shapes.required(shapes.integer(0, math.maxinteger)), counted = TABLE,
    work = shapes.record { order = shapes.required(TEXT),
        stage = shapes.required(shapes.one_of("judge", "all", "by_address")),
        after = TEXT, replacement = TEXT, customer = TEXT, first = TABLE, differs = TABLE, without_address = TABLE } }

local function pace_of(req)
    local pace = req.pace and json.decode(req.pace)
    if req.pace then shapes.accept(PACE, "", pace, "--pace") end
    return pace
end

--- The stored result of a request has no room for the counts, so those of the latest steps are kept for a retry.
local function keep_counts(tx, token, result)
    local kept, step, total = tx:get(stored.steps.key) or json.list(), { token = token }, 0
    for _, name in ipairs(COUNTS) do step[name], total = result[name], total + result[name] end
    if total == 0 then return end
    table.insert(kept, 1, step)
    kept[KEPT_STEPS + 1] = nil
    tx:set(stored.steps.key, kept)
end

--- Builds the response to a retried request. It has the first counts, but no cursor, which may contain erased data.
--- The flag `already` tells the caller to send the step again as a new request.
local function step_again(tx, req)
    local token, first, result = (pace_of(req) or {}).token, {}, {}
    for _, step in ipairs(tx:get(stored.steps.key) or {}) do
        if step.token == token then first = step end
    end
    for _, name in ipairs(COUNTS) do result[name] = first[name] or 0 end
    result.already = true
    return result
end

--- Implements `erase-step`. `req.erasures` lists the personal data and API keys to erase. Each call erases them from
--- one part of the store. The response's field `after` is the cursor for the next call, or nil when all is done. With
--- --purge, the last call also makes the nodes remove the erased data from their files.
local function step(tx, req)
    local scan, erasures = require "features.privacy.erasure_scan", erasures_of(tx, req.erasures)
    local pace = pace_of(req)
    local is_visit = req.order or req.key or pace and pace.work
    local result = is_visit and scan.visit(tx, erasures, req.order, req.key and key_of(req.key), pace)
        or scan.step(tx, erasures, req.after, pace)
    if pace then keep_counts(tx, pace.token, result) end
    result.is_erasing = not erasures[1] and tx:keys(stored.pending.prefix, nil, 1)[1] and true or nil
    if req.purge and not is_visit and not result.after then
        require("features.erasures.erasures").request_purge(tx)
        result.purge = tx.index
    end
    return result
end

return {
    command {
        name = "erasures", group = "orders", kind = "transaction", access = "admin", read = "local",
        since = "0.3.0", response = "(Erasure|More)[]",
        summary = "List the erasures and revoked keys, to apply them after a restore",
        example = "erasures",
        description = [[Lists the erased customer IDs, email addresses and orders, and the revoked API keys, each as a
            hash. Save the list as JSON, and pass it to `apply-erasures` after you restore an older backup. A page has
            up to 10,000 rows.]],
        options = { { "after", "string", means = "cursor", meta = "CURSOR",
            help = "continue the list after this position" } },
        run = list,
    },
    command {
        name = "erase-step", group = "orders", kind = "transaction", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "ErasureStep", audience = "usher",
        summary = "Run one step of an erasure",
        example = "erase-step []",
        description = [[`forget --email`, `apply-erasures` and `purge` use this command internally, so you will see it
            in the output of `log`. Each call searches one part of the stored data for anything that the given list says
            to erase. If the response has the field `after`, repeat the command with that value as `--after`.]],
        args = { { "erasures", "json", means = "internal", help = "a list of erasures, as `erasures` returns them" } },
        options = {
            { "after", "string", means = "cursor", meta = "CURSOR", help = "continue the search after this position" },
            { "purge", "bool", help = "request a purge after the last step" },
            { "order", "string", selects = true, means = "order", meta = "ORDER", help = "only search this order" },
            { "key", "string", means = "internal", meta = "HEX", secret = true,
                help = "only search this key and its value" },
            { "pace", "json", means = "internal",
                help = "a random `token`, and as `work` an element of an earlier response's `rest`" },
        },
        errors = {
            BADARG = "An erasure or the key is malformed.",
            NOPERM = "A user without access `admin` passes anything but new erasures of email addresses.",
        },
        run = step,
        again = step_again,
    },
}
