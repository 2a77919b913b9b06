-- Labels: slow
--- Tests `help`: the first screen, the search, and the examples of Lua functions, hooks, rules and configuration keys.
local annotations = require "base.annotations"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("help", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-chart", "main-hall", '[{"row":"A","seats":4},{"row":"B","seats":4}]')
        c:must(1, "add-event", "1", "main-hall")
    end)
    teardown(function() c:close() end)

    local function output(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, err)
        return out
    end

    --- Returns each example in the help for these names, with where it belongs.
    local function examples(names)
        local words, found = { "console" }, {}
        for _, name in ipairs(names) do
            table.move({ "-c", "help " .. name, "-c", 'print "@@"' }, 1, 4, #words + 1, words)
        end
        for page in output(table.unpack(words)):gmatch "(.-)@@\n" do
            local name = names[#found + 1]
            local place, code = (page .. "\n"):match "\nexample,? ?([^\n]*):\n(.-)\n\n"
            found[#found + 1] = { name = name, place = place, code = assert(code, name .. " has no example") }
        end
        assert.equal(#names, #found)
        return found
    end

    local function listed(topic, prefix)
        local names = {}
        for name in output("help", topic):gmatch("\n  (" .. prefix .. "%.[%w_]+)") do names[#names + 1] = name end
        return names
    end

    it("fits one screen", function()
        local text = output "help"
        assert.is_true(select(2, text:gsub("\n", "")) <= 22, text)
        for line in text:gmatch "[^\n]+" do assert.is_true(#line < 80, line) end
        assert.matches("\nhold +Hold seats.*\ndoctor ", text)
    end)

    it("leads from an empty node to a booking on its first screen", function()
        local empty = cluster.new { n = 1 }
        finally(function() empty:close() end)
        for line in select(2, empty:run "help"):gmatch "\n  (%S[^\n]*)" do
            local status, _, err = empty:run("console", "-c", line)
            assert.equal(0, status, err)
        end
        local orders = empty:must(1, "orders")
        assert.same({ 1, "booked" }, { #orders, orders[1] and orders[1].status })
    end)

    it("lists each command once, under its part", function()
        output("deploy-policy", [[return policy { commands = { command { name = "hi", run = function() end },
            command { name = "swap", run = function() end } } }]])
        local text, shown = output("help", "all"), {}
        assert.matches("^Commands of the core:\nevents .* book ", text)
        for part, lines in text:gmatch "Commands of the ([^\n]+):(\n.-\n)\n" do
            for name in lines:gsub("\n%S+", ""):gmatch "[%w-]+" do
                assert.is_nil(shown[name], name)
                shown[name] = part
            end
        end
        local added, parts = "policy, plugins and scripts", {}
        assert.same({ "core", "core", added, added }, { shown.hold, shown.status, shown.hi, shown.swap })
        for _, command in ipairs(c:must(1, "commands")) do parts[command.name] = command.part or added end
        for _, item in ipairs(c:must(1, "complete", "").items) do
            assert.equal(parts[item.text], shown[item.text], item.text)
        end
    end)

    it("searches by words, with and without a node, and in the console", function()
        local found = output("help", "transfer", "leadership")
        assert.matches("transfer%-leader", found)
        assert.equal(found, output("console", "-c", "help transfer leadership"))
        assert.equal(found, output("help", "transfer", "leadership", "--at", "localhost:" .. cluster.free_port()))
        assert.equal(found, output("console", "-c", "scratch", "-c", "help transfer leadership"):sub(-#found))
        assert.matches("private copy", output("help", "scratch"))
        assert.matches("rules%.accessible", output("help", "wheelchair"))
        assert.not_matches("carry%-step", output("help", "carry", "over"))
        assert.matches("^Nothing has all of these words", output("help", "wheelchair", "xyzzy"))
        assert.equal(1, (c:run("help", "plugh", "xyzzy")))
    end)

    it("answers --help at the prompt", function()
        for _, line in ipairs { "hold --help", "hold 1 ann --help" } do
            assert.equal(output("help", "hold"), output("console", "-c", line))
        end
        assert.equal(output("console", "-c", "help scratch"), output("console", "-c", "scratch --help"))
        assert.matches("^save FILE%.lua", output("console", "-c", "save --help"))
        assert.not_matches("access:", output("console", "-c", "set -- --help 1"))
    end)

    it("answers how to add a command", function()
        for _, words in ipairs { "add console command", "define command", "custom command" } do
            assert.matches("  custom%-commands ", output("help", words):match "^.-\n.-\n")
        end
        assert.matches("`help command`.*docs/program/commands%.md", output("help", "custom-commands"))
    end)

    it("answers for the name of a field", function()
        for _, name in ipairs { "stdin", "script.stdin" } do
            assert.matches("ScriptModule", output("help", name))
        end
    end)

    it("answers without an example if a command has none", function()
        output("deploy-policy", 'return policy { commands = { command { name = "hi", run = function() end } } }')
        assert.matches("\naccess: %a+\n$", output("help", "hi"))
    end)

    it("suggests a name for a typo", function()
        for typo, name in pairs { hodl = "hold", ["tx:hodl"] = "tx:hold", ["web.listn"] = "web.listen",
            max_per_custmer = "max_per_customer" } do
            local status, _, err = c:run("help", typo)
            assert.equal(1, status)
            assert.truthy(err:find(("did you mean `%s`?"):format(name), 1, true), err)
        end
    end)

    it("prints no Markdown tables or links, and covers the cluster's hooks and profiles", function()
        local on = output("help", "on")
        assert.matches("\n  leader +This node sees", on)
        assert.not_matches("|%-%-%-|", on)
        assert.not_matches("%]%(", on)
        assert.matches("on%.member.*hooks%.take", output("help", "hooks"))
        assert.matches("\n  nodes ", output("help", "profile"))
        assert.matches("^PluginContext\n.*secrets.*\nSee also: .*ctx:get", output("help", "ctx"))
        assert.matches("^house:run_jobs%(", output("help", "house:run_jobs"))
        assert.matches("example, as plugin%.lua:\n.*tx:publish%(", output("help", "tx:publish"))
        assert.matches("PropertyOptions:.*\nexample, in a spec:", output("help", "test.property"))
    end)

    it("has examples of rules and hooks that load", function()
        local names = listed("rules", "rules")
        assert.is_true(#names >= 17)
        for _, name in ipairs { "rule", "deny", table.unpack(listed("hooks", "hooks")) } do names[#names + 1] = name end
        local policies, hooks = { 'local rules = require "usher.rules"' }, {}
        for _, example in ipairs(examples(names)) do
            if example.place == "in a policy" then
                policies[#policies + 1] = ("policy { %s }"):format(example.code)
            else
                hooks[#hooks + 1] = example.code:match "{(.*)}"
            end
        end
        cluster.write(c.dir .. "/policy.lua", table.concat(policies, "\n") .. "\nreturn policy {}")
        output("policy", "deploy", c.dir .. "/policy.lua", "--yes", "--no-test")
        uv.fs_mkdir(c.dir .. "/hooked", 448)
        cluster.write(c.dir .. "/hooked/plugin.lua",
            ('return plugin { name = "hooked", hooks = { %s } }'):format(table.concat(hooks, ",")))
        output("plugin", "check", c.dir .. "/hooked")
    end)

    it("has examples of the functions of scripts that run", function()
        local names = listed("hooks", "on")
        for _, item in ipairs((annotations.parse(files.read "lua/node/scripts/script_types.lua"))) do
            names[#names + 1] = item.kind == "function" and not item.name:find ":" and item.name .. "()" or nil
        end
        local client, node, commands = { 'local script = require "usher.script"' }, {}, {}
        for _, example in ipairs(examples(names)) do
            local word = example.code:match "%a+"
            local list = (word == "on" or word == "every" or word == "check") and node or client
            if word == "return" then
                table.insert(commands, example.code:match "return (.*)")
            else
                table.insert(list, ("do local function run() %s end run() end"):format(example.code))
            end
        end
        table.insert(node, ("return { %s }"):format(table.concat(commands, ", ")))
        cluster.write(c.dir .. "/client.lua", table.concat(client, "\n"))
        cluster.write(c.dir .. "/node.lua", table.concat(node, "\n"))
        -- The profile has no `outgoing` and no relay, so `http` and `mail` send nothing.
        assert.matches("2027%-05%-01 19:30", output("run", "--yes", c.dir .. "/client.lua"))
        cluster.write(c.dir .. "/scripts.lua",
            ("return { default = { nodes = { 'localhost:1' }, scripts = { %q } } }"):format(c.dir .. "/node.lua"))
        output("config", "check", "--file", c.dir .. "/scripts.lua")
    end)

    it("has a valid example of every configuration key", function()
        local names, profiles = {}, { 'base = { "localhost:1" }' }
        local function add(keys, prefix)
            for _, key in ipairs(keys or {}) do
                names[#names + 1] = prefix .. key[1]
                add(key[2].keys or key[2].item and key[2].item.keys, prefix .. key[1] .. ".")
            end
        end
        add(require "node.config.keys", "profile.")
        for _, example in ipairs(examples(names)) do
            profiles[#profiles + 1] = ('[%q] = { nodes = { "localhost:1" }, %s }'):format(example.name, example.code)
        end
        cluster.write(c.dir .. "/all.lua", ("return { %s }"):format(table.concat(profiles, ",\n")))
        local status, _, err = process.run({ cluster.usher, "config", "show", "base", "--file", c.dir .. "/all.lua" },
            { env = { SOME_VARIABLE = "whsec_" .. ("A"):rep(32) } })
        assert.equal(0, status, err)
    end)

    it("completes its topics with Tab", function()
        local dir = uv.cwd() .. "/" .. c.dir
        local t = terminal.start({ cluster.usher, "console" },
            { dir = dir, env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses() } })
        finally(function() t:close() end)
        t:wait "@default>"
        for start, completed in pairs { ["help conso"] = "console", ["help hook"] = "hooks",
            ["help rules.no_"] = "rules.no_orphans", ["help web.prox"] = "web.proxies" } do
            t:type(start)
            process.wait_for(completed, 60, function() -- Tab gives up if the node is slow.
                t:press "Tab"
                return process.poll(3, function() return t:last():find("help " .. completed, 1, true) end)
            end)
            t:press "C-u"
        end
        t:type "usher.carry"
        t:press "Tab"
        t:wait_last(function(line) return line:find "usher%.carry_over$" end)
    end)
end)
