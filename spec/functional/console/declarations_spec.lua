--- Tests what a node and the console make of the declarations of arguments and words.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

local POLICY = [[return policy { commands = {
    command { name = "board", run = function(tx, req) tx:set("line", req.line or "") return {} end,
        options = { { "passport", "string", personal = true }, { "phone", "string" },
            { "line", "string", selects = true }, { "event", "event", selects = false } } },
    command { name = "timing", args = { { "what", "string" } }, run = function() return { theirs = true } end } } }]]

describe("a declaration", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "gala", "A 1-8")
        c:must(1, "deploy-policy", POLICY)
    end)
    teardown(function() c:close() end)

    local function console(lines)
        local _, out, err = process.run({ cluster.usher, "console", "--at", c:addresses() }, { input = lines })
        return out .. err
    end

    local function tab(line)
        local texts = {}
        for i, item in ipairs(c:must(1, "complete", line).items) do texts[i] = item.text end
        return table.concat(texts, " ")
    end

    it("masks a personal argument, beside those with a known name", function()
        c:must(1, "board", "--passport", "X1234567", "--phone", "5550100", "--line", "north")
        assert.matches("--passport *** --phone *** --line north",
            select(2, c:run("log", "-w", "json")), 1, true)
    end)

    it("decides whether a script may pass nil", function()
        assert.matches("`line` of board is nil", console 't = {}\nusher.board { line = t.x }\n')
        assert.matches("passed", console 't = {}\nusher.board { event = t.x }\nprint "passed"\n')
    end)

    it("is checked for an option that the shell cannot pass", function()
        local function check(option)
            cluster.write(c.dir .. "/p.lua", ([[return policy { commands = {
                command { name = "x", options = { %s }, run = function() end } } }]]):format(option))
            return table.concat { c:run("policy", "check", c.dir .. "/p.lua") }
        end
        assert.matches("^0.*takes %-%-user for its own", check '{ "user", "string" }')
    end)

    it("lets Tab count `--` and the common options as the parser does", function()
        assert.same({ "gala", "gala" }, { tab "hold --request r1 ga", tab "hold -- ga" })
    end)

    it("lets Tab complete a value after `=`", function()
        assert.same({ "--status=open --status=closed", "--event=gala", "" },
            { tab "events --status=", tab "orders --event=g", tab "hold --dry-run=" })
    end)

    it("adds a note if --where matches nothing", function()
        c:must(1, "add-event", "play", "A 1-8", "--attributes", '{"title":"Lear"}')
        assert.matches("exact name", console "events --where titel=Lear\n")
        assert.not_matches("exact name", console "events --where title=Lear\nevents --status closed\n")
    end)

    it("gives a word of the console its help, unless a user has taken the name", function()
        assert.matches("^read%-only %[on|off%]\n", console "read-only --help\n")
        assert.matches("\nread%-only .*\nTab ", console "help console\n")
        assert.matches("theirs", console "timing on\n")
        assert.matches("time: ", console "usher:timing on\n= 1\n")
    end)

    it("lets a variable with the name of a subcommand be an operand", function()
        for _, name in ipairs { "apply", "export", "policy", "run", "sql" } do
            assert.equal("42\n40\n42\n", console(("X = 41\nX + 1\nX -1\nX and 42\n"):gsub("X", name)), name)
        end
        assert.matches("^usher apply", console "apply = 1\napply --help\n")
        assert.matches("/missing/folder", console "apply = 1\napply /missing/folder\n")
    end)

    it("does not let a variable take the name of `scratch` in silence", function()
        assert.matches("usher:scratch.*stopped at line 2", console 'scratch = 1\nscratch\nbook gala ann A1\n')
    end)

    it("stops a pipe at a word that does not fit it", function()
        assert.matches("stopped at line 1", console "read-only yes\nbook gala ann A1\n")
        assert.same({}, c:must(1, "orders"))
    end)
end)
