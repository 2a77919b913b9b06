-- Labels: slow
--- Calls the methods of `tx` wherever a policy or a plugin gets one, and then fails, loops or writes too much. The
--- methods and the hooks come from their declarations. Each context draws some methods for each mistake, or takes all
--- of them with USHER_COMBINATIONS=all. USHER_SEED draws others.
local files = require "spec.support.files"
local hook_list = require "engine.hook_list"
local plugin_methods = require "features.plugins.methods"
local sorted_keys = require("base.collections").sorted_keys
local test = require "usher.test"
local tx_calls = require "spec.policy.sandbox.tx_calls"

local CALLS, METHODS = tx_calls.source()
local PROBE = files.read "spec/policy/sandbox/probe.lua"
local IS_FULL = os.getenv "USHER_COMBINATIONS" == "all"

local function listed(names) return '{ "' .. table.concat(names, '", "') .. '" }' end

local POLICY_HOOKS = sorted_keys(hook_list.with_scope("ruleset", "policy"))

local POLICY = ([[local probe = require "probe"
local commands = probe.commands "policy"
commands[#commands + 1] = command { name = "add-fee", args = { { "order", "order" } },
    run = function(tx, req) return tx:add_line(req.order, { text = "Fee", amount = 100 }) end }
local function with_more_budget(tx, req, proceed)
    tx:allow(1 << 30)
    return proceed(req)
end
return policy { rules = { probe.rule() }, hooks = probe.hooks %s, commands = commands,
    price = function(tx) probe.fire("price", tx) return 1000 end,
    wrappers = { extend = probe.wrapper, ["policy-write"] = with_more_budget, ["plugin-write"] = with_more_budget } }]])
    :format(listed(POLICY_HOOKS))

local NEEDS = {}
for _, name in ipairs(METHODS) do NEEDS[#NEEDS + 1] = plugin_methods.declared[name] and name end

local PLUGIN = ([[local probe = require "probe"
return plugin { name = "probe", needs = { tx = %s }, rules = { probe.rule() }, hooks = probe.hooks %s,
    commands = probe.commands "plugin", wrappers = { extend = probe.wrapper },
    price = function(tx, _, _, price) probe.fire("price", tx) return price end,
    jobs = { x = function() end }, exports = { run = function(tx) probe.fire("export", tx) end } }]])
    :format(listed(NEEDS), listed(sorted_keys(hook_list.SCOPES)))

local CALLER = ([[return plugin { name = "caller", needs = { tx = %s, calls = { "probe.run" } },
    commands = { command { name = "call-export", run = function(tx) tx:call "probe.run" return {} end },
        command { name = "catch-export", run = function(tx) return { is_done = pcall(tx.call, tx, "probe.run") } end },
        command { name = "announce-it", args = { { "order", "order" } },
            run = function(tx, req) tx:announce(req.order, "it") return {} end } } }]]):format(listed(NEEDS))

--- For each context, the commands that lead to it. `pass` lets time pass, and so runs the timed work.
local TRIGGERS = {
    rule = "hold 1 fay A8", price = "hold 1 fay A8", read = "OWNER-read", write = "OWNER-write",
    wrapper = "extend $cat --ttl 11m", export = "call-export",
    take = "hold 1 fay A8", confirm = "confirm $cat", booked = "book 1 fay A8", reseat = "move $bob A3 A8",
    release = "release $cat A5", cancel = "cancel $ann A2", split = "split $ann A2", give = "give $bob fay",
    pay = "pay $bob --method cash", refund = "refund $ann 100 --reference r1",
    bill = "book 1 fay A8", forget = "forget bob",
    expire = "hold 1 fay A8 --ttl 1s; pass 2s", tick = "pass 1m", notice = "announce-it $ann",
    reschedule = [[set-event empty --attributes '{"start":"2099-02-01T19:00:00Z"}']],
    unwait = "wait 1 fay 12; unwait 1 fay", call_off = "remove-event empty",
    restore_event = "book empty fay A1; remove-event empty --cancel-orders; restore-event empty",
}
local READ_ONLY = { rule = true, price = true, read = true }
local IN_BACKGROUND = { expire = true, tick = true }

local CONTEXTS = {
    policy = { "rule", "price", "read", "write", "wrapper", table.unpack(POLICY_HOOKS) },
    plugin = { "rule", "price", "read", "write", "wrapper", "export", table.unpack(sorted_keys(hook_list.SCOPES)) },
}

local house, start, mark

local function new_house()
    local event = { currency = "EUR", attributes = { start = "2099-01-01T19:00:00Z" } }
    house = test.house { policy = "return policy {}", rows = { "A: .........", "B: ..." },
        events = { ["1"] = event, other = event, empty = event } }
    house:deploy { ["policy.lua"] = POLICY, ["probe.lua"] = PROBE, ["calls.lua"] = CALLS }
    house:install { ["plugin.lua"] = PLUGIN, ["probe.lua"] = PROBE, ["calls.lua"] = CALLS }
    house:install(CALLER)
    for _, line in ipairs(tx_calls.SET_UP) do house:grants(line) end
    for _, name in ipairs { "ann", "bob", "cat" } do house.named[name] = house.newest[name] end
    start, mark = house.now, house.store:mark()
end

local function reset()
    house.store:undo(mark)
    house.now = start
    house.vm:seed(2)
end

local function state()
    local parts = { house.store:value "key" or "", house.store:value "\1plugin-data/probe/key" or "" }
    for _, line in ipairs { "usher:orders", "usher:events", "usher:ledger", "usher:charts", "usher:seats 1" } do
        parts[#parts + 1] = select(2, house:raw(line)):gsub('"index":%d+', "")
    end
    return table.concat(parts, "\n")
end

--- Runs the commands of a context. Returns the message of a failure, and the state before the last command.
local function trigger(owner, context)
    local failure, before
    for line in assert(TRIGGERS[context], "no trigger for " .. context):gsub("OWNER", owner):gmatch " ?([^;]+)" do
        before = state()
        local duration = line:match "^pass (.*)"
        local is_done, problem, message
        if duration then
            is_done, message = pcall(house.pass, house, duration) -- The fixture raises what a node logs.
        else
            is_done, problem, message = house:raw(line)
        end
        failure = failure or not is_done and tostring(message or problem) or nil
    end
    return failure, before
end

--- Returns what the probe has seen, the message of a failure, and the state before the last command.
local function play(owner, context, mistake, method)
    reset()
    house:grants { owner .. "-arm", context, mistake, method }
    local failure, before = trigger(owner, context)
    local outcome = house:grants(owner .. "-outcome")
    assert(outcome.has_fired, ("nothing ran in the context: %s"):format(failure))
    assert.same({}, outcome.kept, method .. ": a failed call has left changes")
    return outcome, failure, before
end

local function check_house()
    assert(house.store:check())
    house:grants "book other zoe A1"
end

local function check_way_back()
    house:grants "rollback-policy"
    house:grants "change-plugin caller disable"
    house:grants "change-plugin probe disable"
end

local function drawn(count)
    if IS_FULL then return METHODS end
    local names = {}
    for i = 1, count do names[i] = METHODS[math.random(#METHODS)] end
    return names
end

local MESSAGES = { fail = "on purpose", loop = "budget", overflow = "can write at most" }

--- A mistake rejects the request, unless the context cannot. Then the result is as without the hook.
local function check_mistake(owner, context, mistake, method, expected)
    if method == "is_too_large" and mistake ~= "fail" then return end -- The command then starts again, and succeeds.
    local _, failure, before = play(owner, context, mistake, method)
    local what = ("%s after tx:%s: %s"):format(mistake, method, failure)
    local is_rejected = failure and not IN_BACKGROUND[context]
    assert.equal(is_rejected and before or expected, state(), what)
    if failure or IN_BACKGROUND[context] then
        local cause = READ_ONLY[context] and mistake == "overflow" and "read-only" or MESSAGES[mistake]
        if (failure or ""):find "ms of CPU time" then cause = "budget" end -- A slow machine reaches this limit first.
        assert(failure and failure:find(cause, 1, true) and failure:find "probe%.lua:%d+", what)
    end
    check_house()
end

setup(function()
    math.randomseed(tonumber(os.getenv "USHER_SEED") or 1)
    new_house()
end)

for _, owner in ipairs { "policy", "plugin" } do
    describe("a " .. owner, function()
        for _, context in ipairs(CONTEXTS[owner]) do
            it("survives every method and mistake in the context " .. context, function()
                local calls_all = READ_ONLY[context] or context == "write"
                for _, method in ipairs(calls_all and METHODS or drawn(12)) do
                    local outcome = play(owner, context, "none", method)
                    if READ_ONLY[context] then assert.same({}, outcome.wrote, method) end
                    check_house()
                end
                reset()
                assert.is_nil((trigger(owner, context)))
                local expected = state()
                for _, mistake in ipairs(sorted_keys(MESSAGES)) do
                    for _, method in ipairs(drawn(mistake == "fail" and 6 or 1)) do
                        check_mistake(owner, context, mistake, method, expected)
                    end
                end
                check_way_back()
            end)
        end

        it("is told that a read-only command cannot write, whatever the method", function()
            local writers = 0
            for _, method in ipairs(METHODS) do
                if play(owner, "write", "none", method).wrote[1] then
                    assert.matches("this command is read%-only", play(owner, "read", "none", method).error or method)
                    writers = writers + 1
                end
            end
            assert(writers >= 25, writers .. " methods have written")
        end)

        it("keeps nothing of a method that runs out of room halfway", function()
            local outcome, failure = play(owner, "write", "cramp", "all")
            assert.is_nil(failure)
            assert(#sorted_keys(outcome.cramped) >= 20, table.concat(sorted_keys(outcome.cramped), " "))
        end)
    end)
end

describe("a caught error", function()
    it("of an export keeps none of its changes", function()
        reset()
        local before = state()
        house:grants "plugin-arm export fail cancel"
        house:grants("catch-export", { is_done = false })
        assert.equal(before, state())
    end)

    it("of `proceed` keeps nothing of the command, and the wrapper's own changes", function()
        local own = test.house { rows = { "A: ...." }, policy = [[return policy { price = function() return 2500 end,
            hooks = { cancel = function(_, order) if order.seats[1].label == "A1" then deny "ask the manager" end end },
            wrappers = { cancel = function(tx, req, proceed)
                tx:set("asked", true)
                local is_done, response = pcall(proceed, req)
                return is_done and response or { queued = true }
            end } }]] }
        local first, second = own:grants "book 1 ann A1 --method card", own:grants "book 1 ann A2 --method card"
        own:grants({ "cancel", first.order, "--with-others" }, { queued = true })
        own:grants({ "order", second.order }, { status = "booked" })
        assert.is_true(own:get "asked")
    end)
end)
