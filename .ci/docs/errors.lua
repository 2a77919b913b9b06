-- Generates the error reference. The codes and their HTTP statuses come from ERROR_MAP in src/base/error.h.
local markdown = require "lib.markdown"
local reasons = require "lib.reasons"

local NO, LATER = "No", "Yes, after a short wait"

-- For each code: its meaning in a few words, whether to retry the same request, the details, and what to do.
local CODES = {
    BADARG = { "The request is invalid", NO,
        "An argument is missing or malformed, or the arguments contradict each other. A seating plan or a policy that "
            .. "cannot be read also causes this error.",
        "Correct the request. The message names the argument, and the hint usually shows the usage." },
    NOTFOUND = { "Something does not exist", NO,
        "The command, or an event, chart, order, seat or other object that it names, does not exist. Orders are "
            .. "deleted 30 days after they end, unless `keep_ended` is set.",
        "Check the ID. If you have just created the object through another node, read with `--linearizable`." },
    TAKEN = { "A seat is not free", NO,
        "A seat is held, booked or blocked, an area is full, or `best` found no suitable seats.",
        "Offer the customer other seats. The error suggests some in `free_nearby` or `possible` if there are any." },
    LIMIT = { "A limit of the policy is reached", NO,
        "The request would exceed a limit, such as the number of seats for one customer or the longest hold.",
        "Show the message to the customer, and offer the seats in `possible` if there are any." },
    DENIED = { "A rule rejects the request", NO,
        "A rule or a hook of the policy does not allow the request, or the event is closed.",
        "Show the message to the customer, and offer the seats in `possible` if there are any. To see the result of "
            .. "every rule, repeat the request with `--dry-run`." },
    EXPIRED = { "The hold has expired", NO, "The hold ran out before the request arrived, and its seats were freed.",
        "Hold the seats again. If the customer has already paid and the seats are gone, refund the payment." },
    CONFLICT = { "The current state does not allow the request", NO,
        "For example, the order is already booked, an ID is already in use, or the price differs from `--price`. "
            .. "Reusing a request ID with different arguments also causes this error. With an `Idempotency-Key` "
            .. "header, such a reuse gets HTTP status 422.",
        "Read the current state, for example with `order`, and then decide." },
    NOQUORUM = { "No majority of the nodes is reachable", LATER,
        "The cluster has no leader, either because an election is in progress or because too many nodes are down. "
            .. "Nothing was changed.",
        "Retry, preferably through another node. If the error persists, run `doctor` and restart the missing nodes." },
    NOTREADY = { "This node cannot serve the request yet", LATER,
        "The node is starting, catching up, draining or cut off from the others. Nothing was changed.",
        "Retry through another node." },
    UNKNOWN = { "The outcome is unknown", "Yes, with the same request ID",
        "The request timed out or lost its connection after it was sent to the leader. It may or may not have taken "
            .. "effect.",
        "Repeat the request with the same `--request` ID or `Idempotency-Key`. It takes effect at most once, and you "
            .. "get its true result. If you sent no ID, check the state before you try again." },
    NOAUTH = { "Authentication is required", NO, "The credentials are missing or wrong.",
        "Log in with a user name and password, or send an API key over HTTP." },
    NOPERM = { "The user is not allowed to do this", NO,
        "The command needs a higher access level, or a guest of the shop tried to change another guest's order.",
        "Use a user or an API key with a sufficient level. `whoami` shows the current one." },
    BUSY = { "The node is overloaded", LATER,
        "Too much work is in progress, or the client has exceeded a rate limit. Nothing was changed.",
        "Wait and retry. Over HTTP, the `Retry-After` header says how long to wait." },
    TOOBIG = { "The request is too large", NO,
        "The request or its changes exceed one of the [limits](limits.md). A single argument that is too long "
            .. "usually gives `BADARG`.",
        "Split the request into smaller ones." },
    NOSPACE = { "The disk is full", LATER, "The leader's disk has too little free space. Nothing was changed.",
        "Free some space. Writes then resume automatically. Reads keep working in the meantime." },
    INTERNAL = { "The policy or the node has a bug", NO,
        "Usually the policy raised a Lua error or exceeded its budget, and the message names the file and the line. "
            .. "Nothing was changed.",
        "Notify the operator, who can check `doctor` and the node's log. `policy rollback` restores the previous "
            .. "policy." },
}

local INTRODUCTION = [[
# Errors

An error has a code, a message and often a hint. The codes never change, so programs should check the code. Messages and
hints are for people, and their wording may change. An error never identifies another customer.

| Interface | Form of an error |
|---|---|
| Command line and console | `CODE message; hint` on standard error |
| RESP | An error reply, `-CODE message; hint` |
| HTTP | A [Problem](responses.md#problem) object, with the status from the table below |
| Lua | The results `nil, message, code, hint` |]]

local DETAILS = [[
A few problems with the HTTP request itself have a more specific status, such as 405 for a wrong method or 415 for a
wrong content type. Responses with status 429 or 503 have a `Retry-After` header.

Usher remembers the result of a request that has an ID, even if it is a rejection such as `TAKEN`. To make a new attempt
after such a rejection, use a new ID. `BUSY`, `NOTREADY`, `NOQUORUM`, `UNKNOWN` and malformed requests are not
remembered.

## Hints that programs can read

The parts of a hint are separated by `; `. The parts in the table below will keep their format in later versions.
Over HTTP, the same information is also available in fields of the error response.

| Part | Meaning | HTTP field |
|---|---|---|
| `free nearby: C3 C4` | Free seats near the requested ones | `free_nearby` |
| `possible: G2 G3=child` | Seats, with their ticket types, that all rules would allow | `possible` |
| `rule NAME of policy N` | The rule that rejected the request, and the policy's version | `rule`, `policy` |

## Reasons

One code can have many causes. Over HTTP, the errors that staff and buyers meet most often also have a `reason`, which
never changes, and `values`, which are the values in the message. Use them to show a text of your own, and show `detail`
if the reason is missing or unknown to you. A value that does not apply is left out, and a seat that a rule rejected is
in the field `seat`. Your own rejections can have a reason too:
`deny { reason = "too_young", values = { age = 18 }, message = "..." }`.]]

local function reason_table()
    local rows = {}
    for reason, values in pairs(reasons()) do
        local names = {}
        for name in pairs(values) do names[#names + 1] = ("`%s`"):format(name) end
        table.sort(names)
        rows[#rows + 1] = { ("`%s`"):format(reason), names[1] and table.concat(names, ", ") or "None" }
    end
    table.sort(rows, function(a, b) return a[1] < b[1] end)
    return markdown.table({ "Reason", "Values" }, rows)
end

local function text()
    local rows, entries, seen = {}, {}, {}
    for code, status in markdown.read("src/base/error.h"):gmatch 'X%(ERR_%u+, "(%u+)", (%d+),' do
        if not seen[code] then
            seen[code] = true
            local meaning, retry, details, action = table.unpack(CODES[code] or {})
            rows[#rows + 1] = { ("[`%s`](#%s)"):format(code, code:lower()), status, meaning, retry }
            entries[#entries + 1] = ("### %s\n\n%s\n\n**What to do:** %s"):format(code,
                markdown.required(details, "the description of " .. code),
                markdown.required(action, "the advice for " .. code))
        end
    end
    for code in pairs(CODES) do assert(seen[code], code .. " is not in src/base/error.h") end
    return markdown.page("src/base/error.h and .ci/docs/errors.lua", { INTRODUCTION,
        markdown.table({ "Code", "HTTP status", "Meaning", "Retry?" }, rows), DETAILS, reason_table(),
        "## Error codes", table.unpack(entries) })
end

return { page = "docs/reference/errors.md", text = text }
