-- Labels: slow sanitized
--- Tests an archive whose folders have different histories, because a majority was put back from an image.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

describe("an archive with two histories", function()
    local c, early, shared, sold, twice, once

    local function shell(command, ...) assert(os.execute(("cd '%s' && "):format(c.dir) .. command:format(...))) end

    local function name(i) return c.nodes[i].address end

    local function await_archives(...)
        c:catch_up()
        for _, i in ipairs { ... } do
            process.wait_for("the archive", 30, function()
                local status = c:must(i, "status")
                return status.archive.index == status.last
            end)
        end
    end

    local function kill_all() for i = 1, c.n do c:kill(i) end end

    local function restore(...)
        local status, out, err = process.run { cluster.usher, "restore", "--file", c.config, "-w", "json", ... }
        return status == 0 and json.decode(out) or nil, err
    end

    local function start_restored(...)
        assert(restore(...))
        c:start(1)
        c:ready()
    end

    local function taken()
        local seats = {}
        for seat in pairs(c:must(1, "seats", "1").taken) do seats[#seats + 1] = seat end
        table.sort(seats)
        return table.concat(seats, " ")
    end

    local function move_cash()
        c:must(1, "pay", twice.paid, "--method", "cash")
        c:must(1, "cancel", twice.refunded)
        c:must(1, "refund", twice.refunded)
    end

    --- All have sold A1. Node 2 alone remembers A2 and A3, and the others have then sold A3, A4 and A5. The folder
    --- `behind` ends before the histories part, and `partial` with A2. Both histories move the same cash.
    setup(function()
        c = cluster.new { start = false, profile = "archive = ARCHIVE" }
        files.write(c.config, (files.read(c.config):gsub("ARCHIVE", ("{ dir = %q }"):format(c.dir .. "/archive"))))
        for i = 1, 3 do c:start(i) end
        c:ready()
        c:must(1, "add-event", "1", "A 1-9")
        files.write(c.dir .. "/policy.lua", "return policy { price = function() return 1000 end }")
        assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua", "--yes")))
        c:must(1, "add-event", "2", "A 1-9")
        once = { mistake = c:must(1, "book", "2", "gus", "A3", "--unpaid").order }
        early = ("%d"):format(c:must(1, "cancel", once.mistake).index - 1)
        once.refunded = c:must(1, "book", "2", "hal", "A4", "A5", "--method", "cash").order
        local whole = c:must(1, "book", "2", "jo", "A7", "A8", "--method", "cash").order
        once.split = c:must(1, "split", whole, "A8").orders[2].order
        once.paid = c:must(1, "book", "2", "ida", "A6", "--unpaid").order
        c:must(1, "pay", once.paid, "500", "--method", "cash")
        twice = { paid = c:must(1, "book", "2", "eve", "A1", "--unpaid").order,
            refunded = c:must(1, "book", "2", "fay", "A2", "--method", "cash").order }
        shared = ("%d"):format(c:must(1, "book", "1", "ann", "A1").index)
        await_archives(1, 2, 3)
        kill_all()
        shell("mkdir image && cp -a default archive image && cp -a archive/%s image/archive/behind", name(2))
        for i = 1, 3 do c:start(i) end
        c:ready()
        sold = ("%d"):format(c:must(1, "book", "1", "bob", "A2").index)
        await_archives(2)
        shell("cp -a archive/%s image/archive/partial", name(2))
        c:must(1, "book", "1", "cy", "A3")
        c:must(1, "cancel", once.refunded, "A4")
        c:must(1, "refund", once.refunded)
        c:must(1, "cancel", once.split)
        c:must(1, "refund", once.split)
        c:must(1, "pay", once.paid, "--method", "cash")
        move_cash()
        await_archives(2)
        kill_all()
        shell("cp -a archive/%s image/archive && rm -r default archive && mv image/* .", name(2))
        c:start(1)
        c:start(3)
        c:ready()
        for _, seat in ipairs { "A4", "A3", "A5" } do c:must(1, "book", "1", "dee", seat) end
        for i = 3, 12 do c:must(1, "add-event", tostring(i), "A 1-9") end -- The copy's history is the longer one.
        move_cash()
        assert.equal(0, (c:run("backup", c.dir .. "/copy.usher")))
        await_archives(1, 3)
        kill_all()
        shell "mv default archive image"
    end)

    before_each(function() shell "rm -rf default archive && cp -a image/archive ." end)

    after_each(kill_all)

    teardown(function() c:close() end)

    it("is restored only once the history is clear", function()
        for _, words in ipairs { { "end" }, { sold }, { "end", "--history", "behind" } } do
            local report, err = restore("--until", table.unpack(words))
            assert.is_nil(report)
            assert.matches("different histories", err)
            assert.matches("--history " .. name(2), err, 1, true)
        end
        assert.matches("no folder other", select(2, restore("--until", "end", "--history", "other")))
        for folder, orders in pairs { [name(1)] = 9, [name(2)] = 7, [name(3)] = 9, ["archive/partial/"] = 7 } do
            assert.equal(orders, assert(restore("--dry-run", "--until", "end", "--history", folder)).orders_live)
        end
    end)

    it("lists each sale once", function()
        assert.equal(12, #assert(restore("--find", "book")))
    end)

    it("is not given up for a survivor", function()
        local status, _, err = process.run { cluster.usher, "recover", ("%s/image/default/%s"):format(c.dir, name(1)),
            "--file", c.config, "--archive", c.dir .. "/archive", "--yes" }
        assert.not_equal(0, status)
        assert.matches("several histories", err)
    end)

    local function total(order, kind)
        local sum = 0
        for _, entry in ipairs(c:must(1, "ledger", order)) do sum = sum + (entry.kind == kind and entry.amount or 0) end
        return sum
    end

    local function assert_all_carried(loser)
        local first = c:must(1, "carry-over").conflicts
        assert.equal(3, #first)
        assert.matches("is cancelled (A2) and got a refund of 1000 (cash)", json.encode(first), 1, true)
        local conflicts = c:must(1, "carry-over", "--take", twice.paid, "--take", twice.refunded).conflicts
        assert.same({ 2000, 2000 }, { total(twice.paid, "payment"), total(twice.refunded, "refund") })
        assert.same({ 1000, 1000 }, { total(once.paid, "payment"), total(once.refunded, "refund") })
        assert.equal(1000, total(once.split, "refund"))
        for _, order in ipairs { once.refunded, twice.refunded } do
            local ledger = c:must(1, "ledger", order)
            for _, entry in ipairs(ledger) do assert.equal(ledger[1].entry, entry.payment or ledger[1].entry) end
        end
        assert.equal("A1 A2 A3 A4 A5", taken())
        assert.equal(1, #conflicts)
        assert.equal("seat-taken", conflicts[1].kind)
        assert.same({}, c:must(1, "carry-over", "--refund", conflicts[1].subject).conflicts)
        if loser then assert.equal(loser, c:must(1, "order", conflicts[1].subject).customer) end
        assert.equal(0, c:must(1, "carry-over").carried)
    end

    it("gives the rest of the restored history, and then the other", function()
        start_restored("--until", sold, "--history", "partial")
        assert.equal("A1 A2", taken())
        assert_all_carried "dee"
    end)

    it("gives the lost sales to the copy's history", function()
        start_restored("--until", "end", "--history", name(3))
        assert_all_carried "cy"
    end)

    it("recognizes the history of a backup", function()
        start_restored(c.dir .. "/copy.usher")
        assert_all_carried "cy"
    end)

    it("needs no choice for a point that both share", function()
        start_restored("--until", shared)
        assert_all_carried()
    end)

    for first = 1, 2 do
        it("refunds payments that were carried over themselves, beginning with history " .. first, function()
            start_restored("--until", early, "--history", name(first))
            assert_all_carried()
        end)
    end

    it("takes an order that was left out, after all histories are done", function()
        start_restored("--until", early)
        assert_all_carried()
        assert.matches("^BADARG .*nothing", select(2, c:call(1, "carry-over", "--take", "nothing")))
        assert.equal("booked", c:must(1, "order", once.mistake).status)
        local result = c:must(1, "carry-over", "--take", once.mistake)
        assert.same({ 1, {} }, { result.carried, result.conflicts })
        assert.equal("cancelled", c:must(1, "order", once.mistake).status)
    end)

    it("can be put together after the restore", function()
        shell("mkdir -p far && mv archive/%s archive/%s far", name(1), name(3))
        start_restored("--until", "end", "--history", name(2))
        assert.matches("^CONFLICT .*another history", select(2, c:call(1, "carry-over", "--archive", c.dir .. "/far")))
        assert.matches("no folder of " .. name(1), c:must(1, "carry-over").conflicts[1].text, 1, true)
        shell("mv far/%s archive", name(3))
        assert_all_carried "dee"
    end)
end)
