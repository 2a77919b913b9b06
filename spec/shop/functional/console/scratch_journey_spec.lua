-- Labels: slow
--- Plays the way from a rule at the demo's prompt to a shop that obeys it, in a real terminal. With
--- USHER_SCREENSHOTS set to a folder, it also saves the README's picture of the session there.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local screen_picture = require "spec.shop.support.screen_picture"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

local WITH_ADULT = [[
rule { name = "with-adult", %scheck = function(_, ask)
    for _, seat in ipairs(ask.seats) do if seat.type ~= "child" then return true end end
    deny "a child needs an adult" end }]]

local function has(text, ...)
    for _, part in ipairs { ... } do assert(text:find(part, 1, true), ("no %q in:\n%s"):format(part, text)) end
end

describe("the way from the demo's prompt to its shop", function()
    it("takes at most 15 inputs and no editor", function()
        local dir, web = uv.cwd() .. "/" .. cluster.directory(), cluster.free_port()
        cluster.write(dir .. "/config.lua", ('return { default = { nodes = { "localhost:%d" }, '
            .. 'web = { listen = "localhost:%d" } } }'):format(cluster.free_port(), web))
        local t = terminal.start({ "sh", "-c", 'cd "$1" && exec "$0" demo', usher, dir },
            { dir = dir, env = { XDG_STATE_HOME = dir }, width = 120, height = 60 })
        finally(function()
            t:close()
            os.execute("rm -rf '" .. dir .. "'")
        end)
        local shop = t:wait("@default>", 120):match "The shop is at (http://[%w:]+)"
        assert.matches("^8 charts and events added[^\n]*\nOne node is running", t:screen(true))
        -- The demo's earlier sales depend on the time of day, but never reach row K.
        local function guest_holds(seat)
            local _, out = process.run { "curl", "-s", "--json",
                ('{"event":"tempest-2","seats":["%s"]}'):format(seat), shop .. "/shop/hold" }
            return out
        end
        has(guest_holds "K1=child", '"held"')
        t:resize(80, 1000)
        for _, name in ipairs { "events", "orders", "nodes", "runs" } do
            t:press "C-l"
            t:line(name)
            t:line "= #_ .. ' entries'"
            local rows, count = t:wait(function(screen) return screen:find("^%S+ " .. name .. "\n.*%d entries") end)
                :match "^[^\n]*\n[^\n]*(\n.-)\n%S+@default>.*\n(%d+) entries"
            assert.equal(tonumber(count), select(2, rows:gsub("\n%(%d+ rows.*", ""):gsub("\n", "")), rows)
        end
        t:resize(120, 60)
        local inputs = {
            { "events --limit 3", "Interstellar", first = 4 },
            { "scratch", "scratch(admin)@default>" },
            { WITH_ADULT:format "", "added the rule with-adult" },
            { "book tempest-2 ann K3=child", "DENIED a child needs an adult" },
            { "book tempest-2 ann K3 K4=child", "booked_at", first = 3 },
            { "explore --depth 2 --walks 0", "A rule can be evaded: with-adult", first = 10 },
            { WITH_ADULT:format 'on = "always", ', "replaced the rule with-adult" },
            { "cancel $_ K3", "DENIED" },
            { "explore --depth 2 --walks 0", "No loophole found.", first = 1, last = 2 },
            { "save family", "Created family", first = 2 },
            { "leave", "(leader)@default>" },
            { "policy deploy family --expect 0 --yes", "sha256", first = 4 }, -- The guest's hold needs --yes.
        }
        assert.is_true(#inputs <= 15)
        local screens = {}
        for i, input in ipairs(inputs) do
            t:press "C-l"
            t:wait(function(screen) return screen:find "^%s*%S+@default>%s*$" end)
            for line in input[1]:gmatch "[^\n]+" do
                t:wait_last(function(last) return last:find ">$" end)
                t:line(line)
            end
            t:wait(input[2], 120)
            t:wait_last(function(line) return line:find "@default>$" end, 180)
            screens[i] = { text = t:screen(false, true), first = input.first, last = input.last }
        end
        t:line "scratch"
        t:line 'command { name = "left", args = { { "event", "event" } }, run = function() return { free = 1 } end }'
        t:line "mine = usher.left { 'tempest-2' }"
        t:line "hold tempest-2 zebedee K8"
        assert.not_matches("no copy", t:wait("expires_at", 120))
        for typed, completed in pairs { ["left tempest-2 --dr"] = "--dry-run", ["= mine.fr"] = "mine.free",
            ["rules.max_per_c"] = "rules.max_per_customer", ["= tx:ledger_p"] = "tx:ledger_page",
            ["orders --customer zeb"] = "zebedee" } do
            t:type(typed)
            t:press "Tab"
            t:wait_last(function(last) return last:find(completed, 1, true) end)
            t:press "C-u"
        end
        t:line "leave --discard"
        local pictures = os.getenv "USHER_SCREENSHOTS"
        if pictures then cluster.write(pictures .. "/console.svg", screen_picture.svg(screens, t.width)) end
        local spec <close> = assert(io.open(dir .. "/family/policy_spec.lua"))
        has(spec:read "a", 'house:refuses("cancel $1 K3"', "test.explore { depth = 2, walks = 0 }")
        has(guest_holds "K3=child", "a child needs an adult")
        has(guest_holds "K3", '"held"')
        t:press "C-d"
        process.wait_for("the demo ends", 60, function() return guest_holds "K4" == "" end)
    end)
end)
