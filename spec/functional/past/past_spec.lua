-- Labels: slow sanitized
--- Tests `timeline`, and scratch copies of earlier moments, on a node with an encrypted archive.
local archives = require "spec.functional.backups.archive_setup"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local lfs = require "lfs"
local process = require "spec.support.process"
local scratch = require "spec.functional.console.scratch_setup"
local terminal = require "spec.support.terminal"

local has, lacks = scratch.has, scratch.lacks

local POLICY = [[return policy { price = function() return 2000 end, hooks = {
    cancel = function(tx) tx:set("cancellations", (tx:get("cancellations") or 0) + 1) end,
    forget = function(tx) tx:set("winner", nil) end } }]]
local KEY = ("backup_key = %q"):format(("ab"):rep(32))

local c

local function whole(number) return ("%d"):format(number) end
local function send(...) return c:must(1, ...) end
local function applied() return whole(send("status").applied) end

--- Returns the output and the errors.
local function usher(...)
    local _, out, err = c:run(...)
    return out .. err
end

local function console(lines)
    local _, out, err = process.run({ cluster.usher, "console", "--at", c:addresses() },
        { input = lines .. "\n", seconds = 120 })
    return out .. err
end

local function timeline(...)
    local text = usher("timeline", "-w", "json", ...)
    assert(text:find "^%[", text)
    return json.decode(text), text
end

local function changes(...)
    local texts = {}
    for _, row in ipairs((timeline(...))) do
        texts[#texts + 1] = row.kind ~= "start" and row.change:gsub("^order %w+ of ", ""):gsub(" until %S+", "") or nil
    end
    return texts
end

local function run_script(name, text, ...)
    files.write(c.dir .. "/" .. name, text)
    local status, out, err = c:run("run", "--yes", c.dir .. "/" .. name, ...)
    assert(status == 0, out .. err)
    return whole(send("runs")[1].run)
end

--- Returns all the bytes that a command sends.
local function stream(node, ...)
    local client, parts = assert(c:connect(node, 60)), {}
    assert(client:call("USHER.SESSION", "extended"))
    client:send("USHER.CALL", ...)
    repeat
        local frame = assert(client:receive())
        parts[#parts + 1] = frame[1] == "bytes" and frame[2] or nil
    until type(frame) ~= "table"
    client:close()
    return table.concat(parts)
end

local function download(index, node) return stream(node or 1, "earlier-state", "index", index) end

local function debugger(request, input)
    local _, out, err = process.run({ cluster.usher, "policy", "debug", request, "--at", c:addresses() },
        { input = (input or "") .. "\nquit\n", seconds = 120 })
    return out .. err
end

--- Afterward only the archive has the entries so far.
local function empty_the_window()
    local function wait_archived()
        if c.archive then archives.wait_archived(c, 1, send("status").applied) end
    end
    wait_archived()
    send "purge"
    wait_archived() -- The entries of the purge itself have left the window too.
end

describe("the past, with an archive,", function()
    setup(function() c = archives.start(1, KEY) end)
    teardown(function() c:close() end)

    it("has a seat's owners, expiry and blocks, and leads to the debugger", function()
        local hold = send("hold", "1", "ann", "A7", "--ttl", "1s").order
        process.wait_for("the hold expires", 30, function() return #changes("order", hold) == 2 end)
        local order = send("book", "1", "bob", "A7", "--method", "cash", "--code", "SESAME").order
        empty_the_window()
        send("give", order, "cy")
        send("move", order, "A7", "A8")
        send("cancel", order)
        send("block", "1", "A7", "--reason", "broken")
        assert.same({ "ann: held 1:A7 for 15.00 EUR", "ann: expired 1:A7, was held",
            "bob: booked 1:A7 for 15.00 EUR; paid 15.00 EUR", "bob: given to cy", "cy: moved from 1:A7 to 1:A8",
            "seat 1:A7: blocked (broken)" }, { table.unpack(changes("seat", "1", "A7"), 2) })
        local rows, text = timeline("order", order)
        lacks(text, "SESAME", "hashes")
        assert.same({ true, 1, "cancel " .. order }, { rows[1].from_beginning, rows[5].policy, rows[5].command })
        assert.is_nil(rows[2].debug)
        has(debugger(rows[5].debug), "cancel " .. order)
        has(usher("timeline", "order", order), "policy debug " .. rows[5].debug)
        assert.equal(2, #changes("customer", "bob"))
        local later = timeline("order", order, "--since", whole(rows[3].time), "--until", whole(rows[3].time))
        assert.same({ false, "state", "bob", "cy" },
            { later[1].from_beginning, later[2].kind, later[2].after.customer, later[3].after.customer })
    end)

    it("tells corrections, chargebacks, standing tickets and a plugin's records from refunds and moves", function()
        send("add-event", "gig", '{"areas":[{"name":"F","capacity":9}]}', "--currency", "EUR")
        assert(lfs.mkdir(c.dir .. "/tags"))
        files.write(c.dir .. "/tags/plugin.lua", [[return plugin { name = "tags", version = "1.0.0", commands = {
            command { name = "tag", summary = "Tag an order", args = { { "order", "order" } },
                run = function(tx, req) tx:set(req.order.id, true) return {} end } } }]])
        local status, _, err = c:run("plugin", "install", c.dir .. "/tags", "--yes")
        assert.equal(0, status, err)
        local order = send("book", "gig", "al", "F*3", "--method", "cash").order
        send("correct-method", order, "card")
        send("tag", order)
        send("cancel", order, "F*1")
        send("refund", order, "--method", "card", "--reference", "r1 chargeback")
        assert.same({ "al: payment of 45.00 EUR changed from cash to card", "changed the data of: plugins",
            "al: gave up gig:F*1; price changed from 45.00 EUR to 30.00 EUR; is owed a refund of 15.00 EUR",
            "al: the bank charged back 15.00 EUR" }, { table.unpack(changes("order", order), 2) })
        assert.equal("changed the data of: plugins", changes("customer", "al")[3])
        send("book", "gig", "alf", "F*1")
        send("cancel-event", "gig")
        assert.equal("cancelled the tickets of 2 orders", table.remove(changes("event", "gig")))
    end)

    it("opens an index or a time with the policy of that time, and compares it with the present", function()
        local order = send("book", "1", "dan", "A10").order
        local booking = timeline("order", order)[2]
        empty_the_window()
        send("deploy-policy", POLICY)
        send("cancel", order)
        assert.same({ "key cancellations: set to 1" }, changes("key", "cancellations"))
        local time = os.date("!%Y-%m-%dT%H:%M:%S", booking.time // 1000) .. (".%03dZ"):format(booking.time % 1000)
        for _, moment in ipairs { whole(booking.index), time } do
            has(console(("scratch --at %s\ncompare\nprint('price', usher.book { '1', 'x', 'A11' }.price)\n"
                .. "timeline key cancellations\nbook 1 y A10"):format(moment)), "with policy 1", "price\t1500",
                "TAKEN", "version 2 replaced version 1", "of dan: cancelled 1:A10, was booked", "cancel " .. order)
        end
        has(console(("scratch --at %s\ncompare"):format(applied())), "No difference.")
    end)

    it("shows what a run did, so that the manual's script repairs it", function()
        local orders = {}
        for i = 1, 3 do
            orders[i] = send("book", "1", "club", "B" .. i, "--metadata", ('{"stop":"s%d"}'):format(i)).order
        end
        local run = run_script("bad.lua", [[for order in usher.each("orders", { customer = "club" }) do
            assert(usher.set_order { order.id, metadata = { tour = true } }) end]])
        send("set-order", orders[3], "--metadata", '{"stop":"new"}')
        local rows = timeline("run", run)
        assert.same({ true, "run", "order", 6 }, { rows[1].from_beginning, rows[2].kind, rows[3].kind, #rows })
        assert.equal(run, whole(timeline("order", orders[1])[3].run))
        has(console(("scratch --before-run %s\ncompare club"):format(run)), 'metadata.stop deleted, was "s1"')
        run_script("repair.lua", files.read "docs/operate/recover.md":match "(%-%- repair%.lua.-)```", run)
        for i, stop in ipairs { "s1", "s2", "new" } do
            assert.same({ stop = stop }, send("order", orders[i]).metadata)
        end
    end)

    it("lists each change of a long run once, over several pages", function()
        local run = run_script("count.lua", [[local writes = {}
            for i = 1, 1100 do writes[i] = { "set", "it's counted", i } end
            assert(#require("usher.script").batch(writes) == 0)]])
        local rows = timeline("key", "it's counted")
        assert.equal(1101, #rows)
        for i = 2, #rows do assert.equal(i - 1, rows[i].after.value) end
        has(console(("n = 0 for _ in usher.each('timeline', { 'run', %s }) do n = n + 1 end print(n)"):format(run)),
            "1103")
    end)

    it("does not replay the history for each page, and still shows later erasures and writes", function()
        run_script("draw.lua", [[local writes = {}
            for i = 1, 400 do writes[i] = { "set", "winner", "ticket " .. i } end
            assert(#require("usher.script").batch(writes) == 0)]])
        empty_the_window()
        local io_file = ("/proc/%d/io"):format(c.nodes[1].process.pid)
        local function bytes_read() return tonumber(files.read(io_file):match "rchar: (%d+)") end
        local values, cursor = {}, "0.0"
        local function read_page()
            for _, row in ipairs(send("timeline", "key", "winner", "--limit", "10", "--after", cursor)) do
                cursor = row.more and row.next:match "%S+$"
                if row.kind == "key" then values[#values + 1] = row.after and row.after.value or "deleted" end
            end
        end
        local start = bytes_read()
        read_page()
        local first = bytes_read() - start
        for _ = 2, 30 do read_page() end
        assert.is_true(bytes_read() - start < 5 * first)
        for i = 1, 300 do assert.equal("ticket " .. i, values[i]) end
        send("book", "1", "wim", "B30")
        send("forget", "wim") -- The policy's hook deletes the key.
        while cursor do read_page() end
        for i = 301, 400 do assert.equal("[erased]", values[i]) end
        assert.same({ "deleted" }, { table.unpack(values, 401) })
    end)

    it("keeps erased people erased", function()
        local kept = send("book", "1", "zora", "B10", "--metadata", '{"name":"Zora Quill"}').order
        local given = send("book", "1", "zora", "B11").order
        local mailed = send("book", "1", "yuri", "B12").order
        send("set-order", mailed, "--metadata", '{"name":"Yuri Vex","email":"vex@example.org"}')
        send("set", "winner", "Mrs Quill")
        send("set", "news", '["vex@example.org"]')
        local before = applied()
        send("give", given, "heir")
        send("set", "news", "[]")
        send("forget", "zora")
        send("forget-email", "--email", "vex@example.org")
        empty_the_window()
        has(console(("scratch --at %s\nundo"):format(before)), "there is nothing to undo")
        local text = console(("scratch --at %s\nset output json\norders\norder %s\ncompare"):format(before, kept))
        for _, key in ipairs { "winner", "news" } do
            text = text .. console(("scratch --at %s\nset output json\nget %s"):format(before, key))
        end
        has(text, mailed, "given to heir")
        for _, words in ipairs { { "order", kept }, { "order", given }, { "seat", "1", "B12" }, { "key", "winner" },
            { "key", "news" }, { "key", "winner", "--limit", "1" }, { "order", mailed, "--limit", "1" } } do
            local _, shown = timeline(table.unpack(words))
            has(shown, "[erased]")
            text = text .. shown
        end
        lacks(text:lower(), "zora", "quill", "yuri", "vex@", " vex")
        local bytes = download(before)
        has(bytes, "club")
        lacks(bytes:lower(), "zora", "quill", "yuri", "vex@")
        has(usher("timeline", "customer", "zora"), "NOTFOUND")
        send("book", "1", "zora", "B13")
        assert.equal(1, #changes("customer", "zora"))
    end)

    it("erases a former customer, also from the listed requests", function()
        local order = send("book", "1", "ingrid", "B20").order
        local booking = timeline("order", order)[2]
        send("give", order, "jon")
        has(usher("forget", "ingrid"), "NOTFOUND", "--past")
        lacks(usher("forget", "ingrid", "--past", "--dry-run"), "`purge`")
        has(usher("forget", "ingrid", "--past"), "`purge`")
        for _, text in ipairs { usher("log", "-w", "json"), usher("policy", "requests") } do
            has(text, "B20", "jon", "***")
            lacks(text, "ingrid")
        end
        lacks(usher("policy", "requests", "ingrid"), "B20")
        assert.is_nil(timeline("order", order)[2].debug)
        has(debugger(booking.debug), "book 1 *** B20")
        empty_the_window()
        for _, text in ipairs { usher("timeline", "seat", "1", "B20"), download(whole(booking.index)),
            console(("scratch --at %d\norder %s"):format(booking.index, order)) } do
            has(text, order)
            lacks(text, "ingrid", "restore an older backup")
        end
        has(usher("policy", "debug", booking.debug), ("`scratch --at %d`"):format(booking.index - 1))
        send("book", "1", "ingrid", "B21")
        has(usher "log", "ingrid B21")
        has(usher("policy", "requests"), "ingrid B21")
    end)

    it("sees no difference in the order of JSON members", function()
        local old, new = '{"a":1,"b":[{"c":2,"d":3}]}', '{"b":[{"d":3,"c":2}], "a":1}'
        local order = send("book", "1", "kim", "B22", "--metadata", old).order
        send("set", "stops", old)
        local before = applied()
        send("set-order", order, "--metadata", new)
        send("set", "stops", new)
        has(console(("scratch --at %s\ncompare"):format(before)), "No difference.")
    end)

    it("shows the answer to a review, its result, and the moment in the prompt", function()
        local t = terminal.start({ scratch.usher, "console" },
            { dir = c.dir, env = { XDG_STATE_HOME = c.archive .. "/..", USHER_ADDR = c:addresses() } })
        finally(function() t:close() end)
        local index = applied()
        t:wait "@default>"
        files.write(c.dir .. "/fix.lua", 'assert(usher.set { "fixed", 1 })')
        t:line(("run --review %s/fix.lua"):format(c.dir))
        t:wait "[y/N]"
        t:line "y"
        t:wait "the script has finished, and made 1 write"
        has(t:screen(), "[y/N] y\n")
        t:line("scratch --at " .. index)
        t:wait_last(("scratch(admin at entry %s)@default>"):format(index))
    end)

    it("hides what keep_contacts has removed", function()
        send("add-event", "old", "A 1-2")
        local order = send("book", "old", "eve", "A1", "--metadata", '{"name":"Eve Thorn"}').order
        local before = applied()
        send("set-event", "old", "--merge", '{"start":"2020-01-01T20:00:00Z"}')
        has(select(2, timeline("order", order)), "Thorn")
        c:stop(1)
        c.configure(KEY .. ', keep_contacts = "30d"')
        c:start(1)
        c:ready()
        process.wait_for("the details are gone", 90, function() return not usher("order", order):find "Thorn" end)
        for _, text in ipairs { select(2, timeline("order", order, "--limit", "1")),
            console(("scratch --at %s\norder %s"):format(before, order)) } do
            has(text, "booked")
            lacks(text, "Thorn")
        end
    end)

    it("rejects what it cannot show", function()
        for line, code in pairs { ["seat 1"] = "BADARG", ["seat 1 Z9"] = "NOTFOUND", ["order NONE"] = "NOTFOUND",
            ["key fair"] = "no key fair", ["key fair --since 2020-01-01T10:00"] = "No key fair",
            ["customer nobody"] = "NOTFOUND",
            ["run 99"] = "NOTFOUND", ["run x"] = "BADARG", ["key a b"] = "BADARG", ["key a --after 1"] = "BADARG" } do
            has(console("timeline " .. line), code)
        end
        for line, part in pairs { ["--at 999999"] = "no entry", ["--at 2099-01-01T10:00"] = "future",
            ["--at 2001-01-01T10:00"] = "back only to", ["--at soon"] = "not a time", ["--before-run 99"] = "no run",
            ["--at 5 --at 6"] = "one moment" } do
            has(console(("scratch %s\nset reached 1"):format(line)), part)
        end
        assert.is_nil(c:json(1, "get", "reached"))
    end)

    it("names a gap, and goes on after it", function()
        send("set", "fare", "1")
        local lost, folder = applied(), send("status").archive.folder
        send("set", "fare", "2")
        empty_the_window()
        for name in lfs.dir(folder) do
            if name:find "%.log$" then assert(os.remove(folder .. "/" .. name)) end
        end
        send("set", "fare", "3")
        local rows = timeline("key", "fare")
        assert.same({ "gap", "state", 2, 3 }, { rows[2].kind, rows[3].kind, rows[3].after.value, rows[4].after.value })
        has(console("scratch --at " .. lost), "gap")
    end)
end)

describe("the past, without an archive,", function()
    setup(function() c = cluster.new { n = 1 } end)
    teardown(function() c:close() end)

    it("ends with the replay window, and says so", function()
        send("add-event", "1", "A 1-9")
        local order = send("book", "1", "ann", "A1").order
        assert.is_true(timeline("seat", "1", "A1")[1].from_beginning)
        empty_the_window()
        local rows = timeline("seat", "1", "A1")
        assert.same({ false, "state", order }, { rows[1].from_beginning, rows[2].kind, rows[2].id })
        has(rows[1].change, "add `archive`")
        has(console "scratch --at 3", "back only to", "add `archive`")
    end)

    it("keeps an erased person out of the debugger, downloads and rehearsals before the purge", function()
        send("deploy-policy", [[return policy { hooks = { forget = function(tx) tx:set("winner", "nobody") end,
            booked = function(tx) print("the winner is " .. tostring(tx:get "winner")) end } }]])
        local start = whole(send("policy", "download", "window", "0").start)
        local own = send("book", "1", "zora", "A2", "--metadata", '{"name":"Zora Quill"}').order
        has(usher("book", "1", "zora", "A1"), "TAKEN")
        send("set", "winner", "Mrs Quill")
        local snapshot = whole(send("snapshot").snapshot)
        local earlier = send("book", "1", "bob", "A3").order
        has(debugger(earlier, "continue"), "the winner is Mrs Quill")
        send("forget", "zora")
        local later = send("book", "1", "cy", "A4").order
        has(usher("book", "1", "dora", "A1"), "TAKEN")

        local function check(text, ...)
            lacks(text:lower(), "zora", "quill")
            has(text, ...)
        end
        local function part(...) return stream(1, "policy", "download", ...) end
        check(debugger(earlier, "continue"), "the winner is nobody", "erased since")
        check(debugger(later, "continue"), "reproduces the recorded decision")
        check(debugger(own), "NOTFOUND", "scratch --at")
        check(usher("policy", "requests", "--replay"), "*** A1", "bob A3", "cy A4", "dora A1")
        check(usher "log", "set winner ***")
        files.write(c.dir .. "/dearer.lua", "return policy { price = function() return 900 end }")
        check(usher("policy", "rehearse", c.dir .. "/dearer.lua", "-w", "json"), "*** A2", "bob A3")
        assert.error_matches(function() part("log", start, applied()) end, "NOTFOUND")
        assert.error_matches(function() part("snapshot", snapshot) end, "NOTFOUND")
        start = whole(send("policy", "download", "window", "0").start)
        check(part("snapshot", start, "raw") .. part("log", start, applied(), "raw") .. part("rejections", "raw"),
            own, later, "dora")
        check(console "scratch\norders", own, later)
    end)
end)

describe("the past, on a follower,", function()
    setup(function() c = cluster.new { n = 3 } end)
    teardown(function() c:close() end)

    it("has the leader's latest changes and erasures", function()
        local leader = c:leader()
        local follower = leader % 3 + 1
        c:must(leader, "add-event", "1", "A 1-9")
        local booking = c:must(leader, "book", "1", "ingrid", "A1")
        c:must(leader, "give", booking.order, "jon")
        c:must(leader, "forget", "ingrid", "--past")
        local rows = c:must(follower, "timeline", "order", booking.order)
        assert.same({ 3, "[erased]", "jon" }, { #rows, rows[2].after.customer, rows[3].after.customer })
        local bytes = download(whole(booking.index), follower)
        has(bytes, booking.order, "forgotten-")
        lacks(bytes, "ingrid")
    end)
end)

describe("the past, with users,", function()
    setup(function()
        c = cluster.new { n = 1, profile = [[users = { operator = { password = "p", access = "operator" },
            client = { password = "p", access = "client" }, manager = { password = "p", staff_role = "manager" } }]] }
    end)
    teardown(function() c:close() end)

    local function outcome(user, ...)
        local client = assert(c:connect(1, 60))
        assert(client:call("AUTH", user, "p"))
        local response, problem = client:call(...)
        client:close()
        return response and "OK" or problem:match "^%u+"
    end

    it("needs the access that its data needs", function()
        assert.equal("OK", outcome("operator", "set", "fare", "1"))
        assert.equal("OK", outcome("operator", "timeline", "key", "fare"))
        assert.equal("NOPERM", outcome("client", "timeline", "customer", "ann"))
        assert.equal("NOPERM", outcome("manager", "timeline", "key", "fare"))
        assert.equal("NOPERM", outcome("operator", "earlier-state", "index", "2"))
        assert.equal("BADARG", outcome("operator", "timeline", "key", "\1runs"))
    end)
end)
