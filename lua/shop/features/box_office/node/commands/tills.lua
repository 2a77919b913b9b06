--- The command `tills`, which compares the counts of the till with the ledger.
local node = ...

local days = node.require "base.days"
local reject = node.require("base.errors").reject
local request = node.require "features.reports.node.request"

local function cash_taken(count, from, to)
    if to <= from then return 0 end
    local totals = request.totals(node, { report = "takings", bounds = { from, to }, by = { currency = true },
        only = { method = "cash", user = count.own and count.user or nil } })
    for _, total in ipairs(totals) do
        if total.currency == count.currency then return total.received - total.refunded end
    end
    return 0
end

local function tills(_, req)
    local zone = request.zone(node, req)
    request.await_ledger()
    local day = days.date(days.need("day", req.day or "today", zone, now()))
    local found, message, code, hint = usher.call("usher:till-counts", { day })
    if not found then return reject(code or "BADARG", tostring(message), hint) end
    local from, to = request.bound("day", found.day, zone)
    local rows = json.list()
    for i, count in ipairs(found.counts) do
        count.taken = cash_taken(count, from, math.min(to, count.at + 1))
        count.difference = count.counted - count.float - count.taken
        rows[i] = count
    end
    return rows, { columns = { "at", "user", "own", "currency", "float", "taken", "counted", "difference" } }
end

return {
    command {
        name = "tills", kind = "node", group = "orders", access = "operator",
        staff_role = "cashier", since = "0.4.0", response = "ClosedTill[]",
        summary = "Report the closed tills of a day, with their differences",
        example = "tills 2025-05-01",
        description = [[Compares each count of `close-till` with its float and with the cash that was received and
            refunded on that day before the count.]],
        args = { { "day", "string", selects = true, means = "relative_day", optional = true,
            help = "a day such as 2026-05-01 or `yesterday`; the default is `today`" } },
        options = { request.ZONE },
        errors = { BADARG = "The day or the time zone is invalid.", NOTREADY = request.NOTREADY },
        run = tills,
    },
}
