--- Measures the feed on the first node of a year: a first copy during a sale, and a call when no order has changed.
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"
local json = require "cjson"

local IDLE_CALLS, SECONDS_MAX = 1000, 3600

--- A copy of every field would not fit into this program's memory.
local function summary_of(order) return ("%s %s %d"):format(order.status, order.customer, order.paid) end

---@param report fun(figure: string, began: number, members: string, ...: any)
return function(c, year, report)
    local link, copy, cursor = assert(c:connect(1, SECONDS_MAX)), {}, ""
    local function call(...) return json.decode(assert(link:call(...))) end
    --- Returns the page, and the event loop's CPU time for it in ms.
    local function read_page()
        local before = node_cpu.loop_seconds(c, 1)
        local text = assert(link:call("feed", cursor))
        local cpu_ms, page = (node_cpu.loop_seconds(c, 1) - before) * 1000, json.decode(text)
        for _, order in ipairs(page.orders) do copy[order.order] = summary_of(order) end
        cursor = page.cursor
        return page, cpu_ms
    end

    local began, pages, total_ms, times = process.now(), 0, 0, {}
    repeat
        local page, cpu_ms = read_page()
        pages, total_ms = pages + 1, total_ms + cpu_ms
        times[pages] = cpu_ms
        if #page.orders > 100 then -- The sale adds an order, and changes one that the copy already has.
            call("book", year.event(year.events - 2 - pages % (year.events // 2)).id, "late" .. pages, "E9")
            call("give", page.orders[1].order, "heir" .. pages)
        end
    until not page.more
    table.sort(times) -- The longest also count what the node does meanwhile, such as each minute's checks.
    report("feed, a first copy", began,
        ',"pages":%d,"cpu_seconds":%.2f,"median_page_cpu_ms":%.1f,"longest_page_cpu_ms":%.1f', pages, total_ms / 1000,
        times[(pages + 1) // 2], times[pages])

    began, total_ms = process.now(), 0
    for i = 1, IDLE_CALLS do
        call("set", "tick", tostring(i)) -- The log goes on.
        total_ms = total_ms + select(2, read_page())
    end
    report("feed, no change", began, ',"cpu_ms_per_call":%.3f', total_ms / IDLE_CALLS)

    local rows = call "orders"
    while true do
        local more = rows[#rows].more and table.remove(rows)
        for _, order in ipairs(rows) do
            assert(copy[order.order] == summary_of(order), "the copy differs in order " .. order.order)
            copy[order.order] = nil
        end
        if not more then break end
        rows = call("orders", "--after", rows[#rows].order)
    end
    assert(next(copy) == nil, "the copy has too many orders")
    link:close()
end
