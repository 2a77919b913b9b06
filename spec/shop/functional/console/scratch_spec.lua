-- Labels: slow
--- Tests the console's scratch copy, and saving from the prompt.
local cluster = require "spec.support.cluster"
local shared = require "spec.functional.console.scratch_setup"

local has, lacks, read, run = shared.has, shared.lacks, shared.read, shared.run
local must, scratch, deploy = shared.must, shared.scratch, shared.deploy

describe("a scratch copy", function()
    local dir, t

    setup(function() dir = shared.open() end)
    teardown(shared.close)
    before_each(function() deploy "return policy {\n}\n" end)
    after_each(function()
        if t then t:close() end
        t = nil
    end)

    it("warns about a command that takes a built-in one's name, and so does its deployment", function()
        local takings = 'command { name = "takings", run = function() return 1 end }'
        has(select(2, scratch(takings)), "warning: there was already a command takings")
        lacks(select(2, scratch 'command { name = "mine", run = function() return 1 end }'), "warning")
        has(must("deploy-policy", "--", ("return policy { commands = { %s } }"):format(takings)),
            "'takings' has the name of a built-in one")
        must("policy", "rollback", "--yes")
        must("takings", "--by", "event")
    end)

    it("runs a statement with tx as one transaction, which shares plain variables", function()
        local out, err = shared.typed_scratch [[
            who = "zoe"
            made = tx:hold { customer = who, seats = { tx:event "gala":seat "A1" } }
            "status " .. tx:order(made.id).status
            confirm $made.id
            tx:set("half", 1); deny "no"
            "half " .. tostring(tx:get "half")
            tx
            as guest ann
            tx.now]]
        has(out, "status held", '"status":"booked","customer":"zoe"', "half nil")
        has(err, "DENIED no", "`tx` exists only", "NOPERM a guest")
    end)

    it("acts as a guest or a role, lets time pass, shows the changes and undoes them", function()
        local out, err = shared.typed_scratch [[
            rules.max_per_customer(1, { exempt = { "box-office" } })
            as guest ann
            hold gala ann A1
            orders
            as client box-office
            book gala bob B1 B2
            as door
            book gala bob B5
            as nobody
            as admin
            set colour '"red"'
            pass 11m
            changes
            print "AFTER"
            undo
            seats gala
            undo
            undo
            undo
            undo
            changes
            undo]]
        assert.matches("^NOPERM `orders`.*\nNOPERM .*\nBADARG `nobody`.*\nNOTFOUND there is nothing to undo\n$", err)
        local first, second = out:match "^(.*)AFTER(.*)$"
        has(first, "1 hold expired", "new, expired ann gala:A1", "new, booked bob gala:B1 gala:B2",
            'key colour: new, "red"', "3 booked, 0 blocked -> open, 31 free",
            "+     rules = { rules.max_per_customer(1")
        has(second, "undone: pass 11m", '"A1":"held"', "nothing has changed")
    end)

    it("lists the events that were added, changed or removed", function()
        for _, id in ipairs { "gone", "renamed" } do must("add-event", id, "A 1-2") end
        finally(function()
            for _, id in ipairs { "gone", "renamed" } do must("remove-event", id, "--yes") end
        end)
        local out = scratch [[
            add-event new "A 1-3"
            add-event brief "A 1-3"
            remove-event brief --yes
            remove-event gone --yes
            set-event renamed --attributes '{"title":"Lear"}'
            block gala A1
            changes]]
        has(out, "event new: new, open, 3 free", "event gone: open, 2 free, 0 held, 0 booked, 0 blocked -> removed",
            'event renamed title: new, "Lear"', "3 booked, 1 blocked")
        lacks(out:match "State:.*", "brief")
    end)

    it("lists the definitions, shows their source and removes them", function()
        must("plugin", "install", "blocklist", "--yes", "--no-test")
        finally(function() must("plugin", "remove", "blocklist", "--purge", "--yes") end)
        deploy [[
local rules = require "usher.rules"

-- Nobody gets in.
local shut = rule { name = "shut", check = function() return false end }

local function count(tx) tx:set("n", 1) end

return policy {
    rules = { rules.max_per_customer(1), shut },
    hooks = {
        booked = count,
        cancel = function() deny "no way back" end,
    },
    rulesets = { gala = { rules = { shut } } },
}
]]
        local out, err = shared.typed_scratch [[
            command { name = "cancel", run = function() return "mine" end }
            definitions
            definitions booked
            definitions max_per_customer
            definitions blocklist/listed
            undefine shut
            undefine cancel
            undefine blocklist/listed
            undefine policy shut
            undefine rulesets.gala shut
            undefine max_per_customer
            undefine hook cancel
            undefine command cancel
            book gala bob A3 A4
            cancel $_.id
            save trimmed]]
        has(out, '{"kind":"rule","name":"shut","owner":"rulesets.gala"}', '"name":"blocklist/listed"',
            '-- policy.lua:6\nlocal function count(tx) tx:set("n", 1) end\n', "\nrules.max_per_customer(1)\n",
            '-- blocklist/plugin.lua:', 'name = "listed"', '"status":"cancelled"')
        assert.matches("BADARG shut is a rule of policy, and a rule of rulesets.gala.*\nBADARG cancel is a hook.*"
            .. "\nCONFLICT blocklist/listed belongs to the plugin[^\n]*\n$", err)
        local text = read(dir .. "/trimmed/policy.lua")
        has(text, "    hooks = {\n        booked = count,\n    },\n")
        lacks(text, "shut", "Nobody", "mine")
    end)

    it("gives a guest no read that the shop lacks", function()
        local out, err = scratch [[
            command { name = "who", read = "local", run = function(tx) return { tx:orders {}[1].customer } end }
            as guest zed
            who]]
        has(err, "NOPERM `who`")
        lacks(out, "maria.lopez")
    end)

    it("saves a policy with a spec that has no real customer, order or code", function()
        deploy "-- Our house.\nreturn policy { codes = {}, price = function() return 2000 end }\n"
        must("set-code", "PRIVATE77", "voucher", "--percent", "25")
        local order = must("orders", "--customer", "maria.lopez", "-w", "json"):match '"order":"(%w+)"'
        local out, err = shared.typed_scratch(([[
            book gala li.wei A1 A2
            rules.max_per_customer(2)
            book gala maria.lopez C7
            book gala bob C3
            sell gala tom.real B1 --code PRIVATE77 --name "Tom Real" --email tom@real.example --method cash
            book gala gone B9
            undo
            set visits/tom.real 1
            cancel %s C2
            tx:set("a", 1)
            as guest tom.real
            hold gala tom.real B2
            pass 11m
            save mine
            save .]]):format(order))
        has(out, "Created mine")
        has(err, "leaves out a statement with `tx`", ". exists already")
        assert.equal(1, select(2, err:gsub("leaves out", "")), err)
        has(read(dir .. "/mine/policy.lua"), "-- Our house.", "rules = { rules.max_per_customer(2) }")
        local spec = read(dir .. "/mine/policy_spec.lua")
        lacks(spec, "maria", "li.wei", "tom.real", "tom@", "Tom", "PRIVATE77", order)
        assert.not_matches("%f[%w]B9%f[%W]", spec)
        has(spec, "replayed under the saved policy")
        has(spec, '"TAKEN"', "price = 1500", 'house:pass "11m"', "house:as { guest =", "cancel $")
        assert.equal(2, select(2, spec:gsub('rule = "max_per_customer"', "")), spec)
        must("policy", "test", "mine")
        cluster.write(dir .. "/mine/policy.lua", (read(dir .. "/mine/policy.lua"):gsub("customer%(2", "customer(3")))
        assert.not_equal(0, select(3, run { "policy", "test", "mine" }))
    end)
end)
