-- Labels: slow
--- Tests the mistakes of text from a mail or a shell script that the console finds before a block runs.
local cluster = require "spec.support.cluster"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = assert(uv.fs_realpath(cluster.usher))

describe("a pasted block", function()
    local c, t
    setup(function()
        c = cluster.new { n = 1 }
        cluster.write(c.dir .. "/echo.lua", "print(table.concat(arg, '+'))\n")
    end)
    teardown(function() c:close() end)
    before_each(function()
        c:call(1, "set", "a")
        local dir = assert(uv.fs_realpath(c.dir))
        t = terminal.start({ "sh", "-c", 'cd "$0" && exec "$1" console', dir, usher }, { dir = dir, width = 160,
            height = 100, env = { XDG_STATE_HOME = dir, XDG_CONFIG_HOME = dir, USHER_ADDR = c:addresses() } })
        t:wait "@default>"
    end)
    after_each(function() t:close() end)

    local function paste(text, expected)
        t:paste(text, true)
        t:press "Enter"
        t:wait(expected)
        t:wait_last(function(line) return line:find "@default>$" end)
    end

    --- Pastes each line after a write, which must not be made.
    local function refuses(cases)
        for line, message in pairs(cases) do paste("set a 1\n" .. line, "line 2: " .. message) end
        assert.is_nil((c:json(1, "get", "a")))
    end

    it("does not start with an option that its command lacks", function()
        refuses {
            ["set b 1 --dryrun"] = "set has no option --dryrun; did you mean --dry-run?",
            ["> out.txt events --limt=3"] = "events has no option --limt; did you mean --limit?",
            ["set b \u{2014}dry-run"] = "\u{2014}dry-run has a long dash",
            ["goodwill X 1 --reason --dry-run"] = "--reason needs a value",
            ["snapshot --dry-run"] = "snapshot has no option --dry-run",
            ["apply site --dryrun"] = "apply has no option --dryrun",
            ["policy deploy p --yess"] = "policy deploy has no option --yess",
            ["run --dryrun echo.lua"] = "run has no option --dryrun",
            ["run echo.lua \u{2013}dry-run"] = "\u{2013}dry-run has a long dash",
        }
    end)

    it("runs with the client's options, a script's, and those that a scratch copy gets", function()
        paste("events --sort -free --columns event -w csv > out.txt\nset a 1 --dry_run\nset -- a --b\nget --help\n"
            .. "add-event '\u{2014}local' 'A 1-2'\nbackup copy.db --stale\nforget --email a@example.org --yes\n"
            .. "run echo.lua --loud", "\n--loud\n")
        paste('scratch\ncommand { name = "get", options = { { "n", "int" } }, run = function(_, r) return r.n * 2 end }'
            .. "\nget --n 21", "\n42\n")
    end)

    it("names a comment of the shell", function()
        refuses { ["# tonight"] = "`#` does not start a comment" }
        paste("## Step one", "line 1: `#` does not start a comment")
        paste("x = { 1, 2 }\n#x * 21", "\n42\n")
        assert.not_matches("traceback", t:screen())
    end)

    it("names a no-break space outside quotes", function()
        for i, line in ipairs { "set\u{A0}b 1", "set b\u{A0}1", "\u{A0}events", "x =\u{202F}1" } do
            paste("set a 1" .. ("\n"):rep(i) .. line, ("line %d: this has a no-break space"):format(i + 1))
        end
        assert.is_nil((c:json(1, "get", "a")))
        paste("set a 'x\u{A0}y'\n= #'\u{A0}' * 21 -- a\u{A0}note", "\n42\n")
    end)
end)
