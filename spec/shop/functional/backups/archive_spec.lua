-- Labels: slow sanitized
--- Tests the log archive, encrypted backups, and restoring to a point in time.
local process = require "spec.support.process"
local json = require "cjson"
local shared = require "spec.functional.backups.archive_setup"

local HALL = shared.HALL
local requests, write, wait_archived, start = shared.requests, shared.write, shared.wait_archived, shared.start
local restore, preview, stop_and_erase = shared.restore, shared.preview, shared.stop_and_erase

local KEY = ("k"):rep(32)

--- Sends many commands on one connection, and returns their replies. A command that fails is repeated on its own.
local function write_all(c, commands)
    local client, replies = assert(c:connect(1, 60)), {}
    requests = requests + 1
    local batch = requests
    for i, words in ipairs(commands) do
        table.move({ "--request", ("b%d-%d"):format(batch, i) }, 1, 2, #words + 1, words)
    end
    for first = 1, #commands, 50 do
        local last = math.min(first + 49, #commands)
        for i = first, last do client:send(table.unpack(commands[i])) end
        for i = first, last do
            local reply = client:receive()
            replies[i] = reply and json.decode(reply) or process.wait_for(commands[i][1] .. " succeeds", 30,
                function() return c:json(1, table.unpack(commands[i])) end)
        end
    end
    client:close()
    return replies
end

describe("the restore drill", function()
    it("admits all 1,000 tickets that were sold between the backup and a mass cancellation", function()
        local c = start(3, ("backup_key = %q"):format(KEY))
        finally(function() c:close() end)
        write(c, "add-event", "2", HALL, "--currency", "EUR")
        local backup = c.dir .. "/night.usher"
        process.wait_for("the backup succeeds", 30, function() return c:run("backup", backup) == 0 end)

        local sales, lookups, scans = {}, {}, {}
        for i = 1, 1000 do sales[i] = { "book", "1", "buyer-" .. i, (i <= 500 and "A" .. i or "B" .. i - 500) } end
        for i, order in ipairs(write_all(c, sales)) do lookups[i] = { "tickets", order.order } end
        for i, reply in ipairs(write_all(c, lookups)) do
            scans[i] = { "scan", reply.tickets[1].code, "--event", "1" }
        end
        local job = write(c, "enqueue", "remind", "--not-before", "2999-01-01")

        local mistake = write(c, "remove-event", "1", "--cancel-orders")
        write(c, "jobs", "drop", job.id)
        local late = write(c, "book", "2", "zoe", "A1", "A2")
        local later_job = write(c, "enqueue", "remind", "--not-before", "2999-01-01")
        for i = 1, 3 do wait_archived(c, i, later_job.index) end
        stop_and_erase(c)

        local result = assert(restore(c, backup, "--until", ("%d"):format(mistake.index - 1)))
        assert.same({ mistake.index - 1, 1000, true }, { result.index, result.orders_live, result.jobs_paused })
        assert.equal(1001, #result.later_orders)
        local cancelled, missing = result.later_orders[1], result.later_orders[1001]
        assert.same({ "cancelled", "booked", "1" }, { cancelled.status, cancelled.restored, cancelled.event })
        assert.same({ late.order, "missing", "zoe", "A1 A2" },
            { missing.order, missing.restored, missing.customer, missing.seats })
        local refund, payment = result.later_payments[1], result.later_payments[1001]
        assert.same({ cancelled.order, "refund", 1500 }, { refund.order, refund.kind, refund.amount })
        assert.same({ late.order, "payment", 3000 }, { payment.order, payment.kind, payment.amount })
        assert.same({ { job = job.id, queue = "policy/remind" } }, result.finished_jobs)

        c:start(1)
        c:ready()
        local admitted = 0
        for _, reply in ipairs(write_all(c, scans)) do admitted = admitted + reply.admitted end
        assert.equal(1000, admitted)
        assert.equal("paused", write(c, "jobs")[1].state)
        assert(write(c, "enqueue", "remind", "--not-before", "2999-01-01").id:sub(1, 20) > later_job.id:sub(1, 20))
        assert.are_not.equal("paused", write(c, "jobs", "resume")[1].state)

        -- The new cluster writes to the same archive, which can still restore the old one.
        local sale = write(c, "book", "2", "yan", "B1")
        wait_archived(c, 1, sale.index)
        assert.equal(result.cluster, assert(preview(c, "end")).from_cluster)
        assert.equal(result.from_cluster, assert(preview(c, late.index)).from_cluster)
    end)
end)
