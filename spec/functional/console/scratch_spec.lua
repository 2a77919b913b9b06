-- Labels: slow
--- Tests the console's scratch copy, and saving from the prompt.
local cluster = require "spec.support.cluster"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local shared = require "spec.functional.console.scratch_setup"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher, has, lacks, read = shared.usher, shared.has, shared.lacks, shared.read
local run, must, scratch, deploy = shared.run, shared.must, shared.scratch, shared.deploy

local WITH_ADULT = 'rule { name = "with-adult", %scheck = function(_, ask) for _, seat in ipairs(ask.seats) do '
    .. 'if seat.type ~= "child" then return true end end return nil, { message = "a child needs an adult" } end }'

describe("a scratch copy", function()
    local c, dir, t

    setup(function() dir, c = shared.open() end)
    teardown(shared.close)
    before_each(function() deploy "return policy {\n}\n" end)
    after_each(function()
        if t then t:close() end
        t = nil
    end)

    it("has the snapshot and the log, and changes nothing in the cluster", function()
        local before = must("seats", "gala", "--linearizable", "-w", "json")
        local out, err = shared.typed_scratch [[
            seats gala
            book gala ann A1
            usher.book { "gala", "bob", "A2" }.status
            tx:set("note", 1)
            policy deploy somewhere
            deploy-policy "return policy {}"
            backup copy.db
            snapshot
            mail { to = "ann@example.com", subject = "s", text = "t" }
            leave
            get note]]
        has(out, '"C1":"booked"', '"C3":"booked"', '"customer":"ann"')
        assert.equal(5, select(2, err:gsub("CONFLICT [^\n]* scratch copy", "")), err)
        assert.equal(before, must("seats", "gala", "--linearizable", "-w", "json"))
        lacks(out, '"value":1')
    end)

    it("calls off an event in the copy only", function()
        local out, err = scratch [[
            cancel-event gala --yes
            print("after", usher.event("gala").counts.booked)
            undo
            print("again", usher.cancel_event("gala").cancelled)]]
        has(out .. err, '"cancelled":2', "after\t0", "again\t2")
        has(must("event", "gala", "-w", "json"), '"booked":3')
    end)

    it("has dry runs and reviews of scripts, under its edited policy", function()
        cluster.write(dir .. "/two.lua",
            'for i = 1, 2 do local _ = usher.book { "gala", "ann", "A" .. i } end')
        cluster.write(dir .. "/heard.lua", 'on("commit", function() log.info "heard" end)')
        local out, err = scratch [[
            rules.max_per_customer(1)
            load heard.lua
            run --dry-run two.lua
            print("tried", usher.event("gala").counts.booked)]]
        has(out .. err, "gala:A1 free -> booked", '"action":"reject"', "tried\t3")
        lacks(err, "heard\n")
        out, err = scratch [[
            load heard.lua
            run --review --yes two.lua
            print("reviewed", usher.event("gala").counts.booked)]]
        has(out .. err, "The dry run gives", "2 writes", "reviewed\t5", "heard\n")
    end)

    it("applies and replaces a rule, a price, a hook and a command at once", function()
        local out, err = shared.typed_scratch(WITH_ADULT:format "" .. [[

            book gala ann A1=child
            rules.max_per_customer(1)
            book gala ann A1 A2
            rules.max_per_customer(2)
            local function base() return 700 end
            policy {
                price = function() return base() end,
                hooks = { booked = function(tx, order) tx:set("last", order.price) end },
            }
            book gala ann A1 A2
            local function base() return 900 end
            book gala bob A3
            command { name = "last", run = function(tx) return "v1:" .. tx:get "last" end }
            last
            command { name = "last", run = function(tx) return "v2:" .. tx:get "last" end }
            last]])
        has(out, "replaced the rule max_per_customer", '"price":1400', '"v1:900"', '"v2:900"')
        assert.truthy(err:find "^DENIED [^\n]*with%-adult[^\n]*\nLIMIT [^\n]*\n$", err)
    end)

    it("warns once about a likely mistake in a definition", function()
        local out, err = scratch [[
            rule { name = "adults", seat = function(_, _, seat) return seat.type ~= "child" end }
            rules.max_per_customer(2)]]
        has(out, "added the rule adults")
        assert.matches("^warning: [^\n]*seat%.type is always nil[^\n]*use place%.type[^\n]*\n$", err)
    end)

    it("keeps its policy if a definition is wrong", function()
        local out, err = shared.typed_scratch [[
            rule { name = "x", chek = 1 }
            rule { check = function() return true end }
            policy { hold_ttl = "soon" }
            policy { hooks = { book = function() end } }
            price = function(tx) return 1 end
            changes]]
        has(err, "did you mean 'check'", "with a name", "hold_ttl", "unknown hook", "cannot outlive")
        has(out, "nothing has changed")
    end)

    it("edits the deployed policy in place, whatever form its lists have", function()
        deploy [[
            local rules = require "usher.rules"
            -- Nobody.
            local closed = rule { name = "closed", check = function() return nil, { message = "closed" } end }
            local list = {}
            for _, one in ipairs { closed, rules.max_per_customer(1) } do list[#list + 1] = one end
            local hooks = { booked = function() end }
            return policy { rules = list, hooks = hooks }]]
        local out, err = shared.typed_scratch [[
            local function is_open(ask) return ask.customer ~= "bob" end
            rule { name = "closed", check = function(_, ask) return is_open(ask) or deny "not bob" end }
            rule { name = "row-a", seat = function(_, _, seat) return seat.label:find "^A" ~= nil end }
            local key = "sold"
            policy { hooks = { booked = function(tx) tx:set(key, "yes") end } }
            book gala ann A1
            get sold
            book gala bob A2
            book gala cleo B1
            book gala ann A3
            rules.max_per_customer(2)]]
        has(out, '"value":"yes"')
        assert.truthy(err:find "^DENIED not bob.*rule row%-a.*\nLIMIT .*\nCONFLICT [^\n]*computes its list", err)
    end)

    it("defines, lists, removes and saves wrappers", function()
        deploy "return policy {}"
        local out, err = shared.typed_scratch [[
            policy { wrappers = { cancel = function() deny "no way back" end } }
            policy { wrappers = { give = { options = { { "gift", "bool" } }, run = function(_, req, proceed)
                return proceed(req), { gift = req.gift } end } } }
            definitions
            definitions cancel
            book gala bob A3
            give $_.id eve --gift
            undefine cancel
            save wrapped]]
        has(out, '{"kind":"wrapper","name":"cancel","owner":"policy"}', '\nfunction() deny "no way back" end\n',
            '"gift":true', "removed the wrapper cancel")
        has(err, "the wrapper of `cancel` does not cover `cancel-seat`")
        local text = read(dir .. "/wrapped/policy.lua")
        has(text, "give = {")
        lacks(text, "no way back")
        has(read(dir .. "/wrapped/policy_spec.lua"), "--gift")
    end)

    it("updates the folder that it has written, and keeps the edits that were made there", function()
        deploy 'return policy {\n    name = "house",\n\n    hold_ttl = "5m",\n\n    hold_max = "1h",\n}\n'
        local path = dir .. "/kept/policy.lua"
        has(shared.typed_scratch "book gala bob A3\nsave kept\nbook gala bob A4\nsave kept",
            "Updated kept, and wrote policy_spec.lua.")
        has(read(dir .. "/kept/policy_spec.lua"), "A3", "A4")
        cluster.write(path, (read(path):gsub('"house"', '"our house"'):gsub("\n", "\r\n")))
        has(scratch 'policy { hold_max = "2h" }\nsave kept', "wrote policy_2_spec.lua. The folder's own edits stay")
        local merged = read(path)
        has(merged, '"our house",\r\n', '"2h",\r\n')
        has(read(dir .. "/kept/policy_spec.lua"), "A4")
        has(select(2, scratch 'policy { name = "theirs" }\nsave kept'), "have both changed line 2")
        assert.same({ merged }, { read(path), (uv.fs_stat(dir .. "/kept/policy_3_spec.lua")) })
    end)

    it("puts a local above the rule that needs it", function()
        local _, err = scratch [[
            rule { name = "cap", check = function(_, ask) return ask.size <= most end }
            local most = 1
            book gala bob A3 A4]]
        assert.matches("\nDENIED [^\n]*rule cap", err)
    end)

    it("says once that `exit` or Ctrl-D would drop definitions", function()
        t = terminal.start({ "sh", "-c", '"$0" console; echo ended; read -r _', usher },
            { dir = dir, env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses() } })
        local function warnings(count)
            t:wait(function(screen) return select(2, screen:gsub("not saved", "")) == count end)
            t:wait_last "scratch(admin)@default>"
        end
        t:wait "@default>"
        t:line "scratch"
        t:line "rules.max_per_customer(1)"
        t:line "exit"
        warnings(1)
        t:line "rules.no_orphans()"
        t:wait "added the rule no_orphans"
        t:wait_last "scratch(admin)@default>"
        t:press "C-d"
        warnings(2)
        t:line "exit"
        t:wait "ended"
    end)

    it("debugs the latest command in the state that it saw", function()
        local out = scratch(WITH_ADULT:format "" .. [[

            book gala ann A1 A2=child
            debug
            print ask.size
            quit
            seats gala]])
        has(out, "Result: accepted", "policy.lua:1 (step 1", "\n2\n", '"A1":"booked"')
    end)

    it("has help for itself, for the commands defined in it, and for everything else", function()
        has((run({ "console" }, "help scratch")), "private copy", "pass DURATION")
        local out, err = scratch [[
            command { name = "greet", summary = "Say hello", run = function() return "hi" end }
            help greet
            help undo
            greet --help
            save --help
            help tx:hold
            help refund money]]
        assert.equal(2, select(2, out:gsub("Say hello", "")), out)
        has(out, "save [FOLDER]", "Undo the latest", "tx:hold", "waive-refund")
        assert.equal("", err)
    end)

    it("leaves its names to the user's commands and variables", function()
        deploy 'return policy { commands = { command { name = "undo", run = function() return "mine" end } } }'
        has((scratch "book gala ann A1\nundo\nusher:undo"), '"mine"', "undone: book")
        has((shared.typed("scratch = 41\nscratch\nfunction save(x) return x .. '!' end\nsave 'it'")), "41", "it!")
        deploy 'return policy { commands = { command { name = "scratch", run = function() return "own" end } } }'
        local out = run({ "console" }, "scratch\nusher:scratch")
        assert.truthy(out:find "^own\nThis is a private copy", out)
    end)

    it("saves the statements of an ordinary console as a script", function()
        cluster.write(dir .. "/value.json", "7")
        local out = shared.typed [[
            best gala erin 2
            confirm $_.id
            kept = _
            help hold
            book gala erin nowhere
            set number @value.json
            for _, seat in ipairs(kept.seats) do
                print("seat " .. seat.seat)
            end
            cancel $kept
            save steps.lua]]
        has(out, "Wrote 6 statements")
        cluster.write(dir .. "/value.json", "8")
        has(must("run", "--yes", "steps.lua", "@value.json"), "seat ", "cancelled")
        has(must("get", "number", "-w", "json", "--linearizable"), '"value":8')
        assert.equal(2, select(2, must("orders", "--customer", "erin", "--status", "cancelled"):gsub("erin", "")))
    end)

    it("stops a statement at Ctrl-C, ends at a purge, and keeps the definitions", function()
        t = terminal.start({ usher, "console" },
            { dir = dir, env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses() } })
        t:wait "@default>"
        t:line "scratch"
        t:wait_last "scratch(admin)@default>"
        t:line "rules.max_per_customer(1)"
        t:line 'print("loop" .. "ing") while true do end'
        t:wait "looping"
        t:interrupt "interrupted"
        must("purge", "--yes")
        t:wait_last "scratch(no copy)@default>"
        t:line "book gala ann A1"
        t:wait "has purged"
        t:line "scratch"
        t:wait_last "scratch(admin)@default>"
        t:line "book gala ann A1 A2"
        t:wait "LIMIT"
        t:line "debug"
        t:wait_last "(debug)"
        t:line "quit"
        t:wait_last "scratch(admin)@default>"
        t:line "leave"
        t:wait "not saved"
        t:line "leave --discard"
        t:wait_last "node0(leader)@default>"
        assert.not_matches("%f[%w]A1%f[%W]", must("seats", "gala", "--linearizable"))
    end)
end)

describe("a scratch copy of a cluster with users", function()
    it("needs an admin, and sends the following lines nowhere if it cannot be opened", function()
        local c = cluster.new { n = 1, start = false, profile = [[users = {
            root = { password = "root-secret", access = "admin" },
            olga = { password = "olga-secret", access = "operator" } }]] }
        finally(function() c:close() end)
        c:start(1)
        plugin_cluster.log_in(c, "root", "root-secret")
        local function console(user, input)
            return process.run({ usher, "console", "--user", user }, { input = input,
                env = { USHER_ADDR = c:addresses(), USHER_PASSWORD = user .. "-secret" } })
        end
        local status, out, err = console("olga", "scratch\nset key 1\nleave\nkeys\n")
        assert.equal(1, status)
        has(err, "NOPERM a scratch copy needs the access level admin", "stopped at line 1")
        assert.equal("", out)
        assert.equal(1, (console("olga", "get key\n")))
        assert.equal(0, (console("root", "scratch\nset key 1\n")))
    end)
end)
