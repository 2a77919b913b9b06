-- Labels: slow
-- Long form: USHER_ALL_WAYS=1
--- Law 21: what declares a question runs from the shell or the console only after a person's yes, or with --yes. The
--- commands come from the declarations. The short form tries each wherever nobody can answer. At a terminal, it tries
--- one command in every way, and each of the others in two or three.
local cluster = require "spec.support.cluster"
local declared = require "base.console_declarations"
local files = require "spec.support.files"
local process = require "spec.support.process"
local sorted_keys = require("base.collections").sorted_keys
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = assert(uv.fs_realpath(cluster.usher))

--- Arguments with which each command has something to ask about.
local ARGUMENTS = {
    ["add-guests"] = "gala @guests.txt", ["cancel-event"] = "gala", ["cancel-orders"] = "gala",
    ["cancel-production"] = "hamlet", drain = "", forget = "ann", ["forget-email"] = "--email ann@example.org",
    import = "gift-cards @cards.csv --set=currency=EUR --write", ["plugin-set"] = "crm cursor", reconcile = "--refund",
    ["remove-event"] = "gala --cancel-orders", ["remove-node"] = "FOLLOWER", ["replace-node"] = "FOLLOWER SPARE",
    set = "sign", ["apply-erasures"] = "@erasures.json", ["change-plugin"] = "crm remove --purge", jobs = "drop mail",
    key = "revoke app", people = "remove ann", plugin = "remove crm --purge", purge = "", ["remove-chart"] = "hall",
    ["remove-code"] = "100", ["remove-item"] = "tea", ["remove-language"] = "fi", ["remove-package"] = "trio",
    ["remove-price-list"] = "usual", ["remove-production"] = "hamlet", ["remove-waiting-room"] = "gala",
    ["set-code"] = "100 gift-card --amount 9000", ["undo-import"] = "bookings --write",
}

--- Behind a pipe, the console wraps a question for 80 columns.
local WRAPPED_ROW = "%f[^\n](" .. ("[^\n]"):rep(78) .. "[^\n]?)\n([^\n])"

local SWEEP = 'for order in usher.each "orders" do assert(usher.cancel(order.id)) end\n'

local function asking_commands()
    local names = {}
    for _, feature in ipairs(declared.features()) do
        for list, facts in pairs(feature.commands or {}) do
            for name in list:gmatch "%S+" do names[name] = names[name] or facts.confirm or facts.dialogue end
        end
    end
    return sorted_keys(names)
end

describe("a question", function()
    local c, t, spare
    setup(function()
        c, spare = cluster.new(), "localhost:" .. cluster.free_port()
        c:must(1, "deploy-policy", "return policy { codes = {} }")
        c:must(1, "add-chart", "hall", "A 1-9")
        c:must(1, "add-production", "hamlet", "--title", "Hamlet", "--chart", "hall", "--zone", "UTC",
            "--currency", "EUR")
        c:must(1, "add-event", "gala", "hall")
        c:must(1, "book", "gala", "ann", "A1")
        c:must(1, "add-guests", "gala", "Bob, 2")
        c:must(1, "set", "sign", "1")
        c:must(1, "set-code", "100", "gift-card", "--amount", "5000", "--currency", "EUR")
        c:catch_up()
        cluster.write(c.dir .. "/erasures.json", "{}")
        cluster.write(c.dir .. "/guests.txt", "Bob, 3")
        cluster.write(c.dir .. "/cards.csv", "Code,Balance,Memo\nC1,5.00,x y\n")
        cluster.write(c.dir .. "/sweep.lua", SWEEP)
        assert(uv.fs_mkdir(c.dir .. "/site", tonumber("700", 8)))
        cluster.write(c.dir .. "/site/installation.lua", 'return { charts = { studio = "studio.txt" } }')
        cluster.write(c.dir .. "/site/studio.txt", "A 1-4")
    end)
    teardown(function() c:close() end)
    after_each(function() t = t and t:close() end)

    local function shell(line)
        local home = uv.fs_realpath(c.dir)
        local script = ('cd "$HOME"; usher() { %s "$@"; }; %s'):format(usher, line)
        t = terminal.start({ "sh", "-c", script }, { dir = c.dir, width = 200, height = 80, env = { PAGER = "",
            USHER_ADDR = c:addresses(), HOME = home, XDG_STATE_HOME = "", XDG_CONFIG_HOME = home, VISUAL = "touch" } })
    end

    local function prompt(line, how)
        shell(how or "usher console")
        t:wait "@default>"
        t:paste(line, true)
        t:press "Enter"
    end

    local function in_shell(form) return function(line) shell(form:format(line)) end end
    local function at_prompt(form) return function(line) prompt(form:format(line)) end end

    local WAYS = {
        { "in the shell", in_shell "usher %s" },
        { "with a pipe", in_shell "usher %s | tee out.txt" },
        { "with redirected output", in_shell "usher %s > out.txt" },
        { "with redirected errors", in_shell "usher %s 2> errors.txt; cat errors.txt" },
        { "with JSON", in_shell "usher -w json %s" },
        { "with a prefix", in_shell "usher usher:%s", is_for_commands = true },
        { "at the prompt", at_prompt "%s" },
        { "at the prompt with a file", at_prompt "> out.txt %s" },
        { "at the prompt with a file at the end", at_prompt "%s > out.txt", is_for_client = true },
        { "at the prompt with a prefix", at_prompt "usher:%s", skips_apply = true },
        { "in a paste", at_prompt "x = 1\n%s\nx = 2" },
        -- `apply` is a program of its own, which refuses because neither of its outputs is a terminal.
        { "in a console behind a pipe", function(line) prompt(line, "usher console 2>&1 | cat") end,
            skips_apply = true },
        { "in a console whose output goes to a file", function(line)
            os.remove(c.dir .. "/out.txt")
            shell "usher console > out.txt"
            process.wait_for("the prompt", 30, function()
                local file <close> = io.open(c.dir .. "/out.txt")
                return file and file:read "a":find "@default>"
            end)
            t:line(line)
        end },
        { "from `edit`", function(line)
            cluster.write(c.dir .. "/lines.txt", line .. "\n")
            assert(uv.fs_utime(c.dir .. "/lines.txt", 1, 1))
            prompt "edit lines.txt"
        end },
        { "in a start-up file", function(line)
            uv.fs_mkdir(c.dir .. "/usher", tonumber("700", 8))
            cluster.write(c.dir .. "/usher/consolerc", line .. "\n")
            finally(function() os.remove(c.dir .. "/usher/consolerc") end)
            shell "usher console"
        end },
    }

    local function state()
        return { c:must(1, "event", "gala", "--linearizable").counts, c:must(1, "get", "sign").value,
            #c:must(1, "charts") }
    end

    --- Waits for a prompt below the cluster's name, and answers with an empty line.
    local function declines(type_it, line)
        local before = state()
        type_it(line)
        local screen = ""
        t:wait(function(text)
            screen = text:gsub(WRAPPED_ROW, "%1%2")
            -- Output that passes through `tee` may arrive after the question.
            return screen:find "%[y/N%]" or screen:find "Cluster: .*:\n$" or screen:find "%[ended %d+%]"
        end)
        assert(not screen:find "%[ended %d+%]", "nothing was asked:\n" .. screen)
        assert.matches("Cluster: default at localhost:%d+\n%u", screen)
        t:press "Enter"
        assert.not_matches("UNKNOWN", t:wait "nothing was")
        assert.same(before, state())
    end

    local function line_of(name)
        local arguments = assert(ARGUMENTS[name], "add its arguments to this spec")
        return name .. " " .. arguments:gsub("%u+", { FOLLOWER = c.nodes[c:follower()].address, SPARE = spare })
    end

    local function without_terminal(line)
        return process.run({ "sh", "-c", ('usher() { %s "$@"; }; %s'):format(usher, line) },
            { cwd = c.dir, env = { USHER_ADDR = c:addresses() } })
    end

    local function refuses_everywhere(line)
        local before = state()
        for _, form in ipairs { "usher %s < /dev/null", "echo y | usher -w json usher:%s", "usher console -c '%s'",
            "printf '%%s\\ny\\n' '%s' | usher console" } do
            local typed = form:format(line):gsub("usher:run", "run"):gsub("usher:apply ", "apply ")
            local status, out, err = without_terminal(typed)
            assert.equal(1, status, typed .. "\n" .. out .. err)
            assert.matches("add --yes", out .. err, 1, true)
        end
        assert.same(before, state())
    end

    it("of `run` is a refusal where nobody can answer", function() refuses_everywhere "run sweep.lua" end)
    it("of `apply` is a refusal where nobody can answer", function() refuses_everywhere "apply site" end)

    it("takes no answer from a pipe at a terminal", function()
        shell "echo y | usher set sign"
        assert.matches("add --yes", t:wait "[ended 1]", 1, true)
    end)

    for number, name in ipairs(asking_commands()) do
        it(("of %s is a refusal where nobody can answer"):format(name), function()
            refuses_everywhere(line_of(name))
        end)
        for position, way in ipairs(WAYS) do
            local is_chosen = name == "remove-event" or (number - position) % (#WAYS // 2) == 0
            if (is_chosen or os.getenv "USHER_ALL_WAYS") and not way.is_for_client then
                it(("of %s comes %s"):format(name, way[1]), function() declines(way[2], line_of(name)) end)
            end
        end
    end

    for _, way in ipairs(WAYS) do
        if not way.is_for_commands then
            it("of `run` comes " .. way[1], function() declines(way[2], "run sweep.lua") end)
        end
        if not (way.is_for_commands or way.skips_apply) then
            it("of `apply` comes " .. way[1], function() declines(way[2], "apply site") end)
        end
    end

    it("of `apply` follows its plan, although that goes to a file", function()
        declines(in_shell "usher %s > out.txt", "apply site")
        assert.matches("%+ chart studio.*Apply this%?", t:screen())
        assert.matches("%+ chart studio", files.read(c.dir .. "/out.txt"))
    end)

    it("of `run` comes when a script is saved in `edit`", function()
        assert(uv.fs_utime(c.dir .. "/sweep.lua", 1, 1))
        declines(prompt, "edit sweep.lua")
    end)

    it("counts neither the console's options nor a redirection as arguments", function()
        declines(prompt, "set sign -w json")
    end)

    it("names its subject, also from a variable or an option", function()
        prompt 'address = "ann@example.org"\nforget --email $address'
        t:wait "personal data of customer ann@example.org from"
    end)

    it("stays out of the file that gets the response", function()
        for i, type_it in ipairs { in_shell "usher %s", prompt } do
            local event, file = "doomed" .. i, ("result%d.json"):format(i)
            c:must(1, "add-event", event, "hall")
            c:must(1, "book", event, "cy", "A1")
            c:catch_up()
            type_it(("cancel-event %s -w json > %s"):format(event, file))
            t:wait "[y/N]"
            assert.not_matches('"cancelled":', t:screen())
            t:line "y"
            t:wait_last(function(last) return last:find "@default>$" or last == "[ended 0]" end)
            local text = assert(io.open(c.dir .. "/" .. file)):read "a"
            assert.is_nil(require("cjson").decode(text).dry_run)
            assert.equal(0, c:must(1, "event", event, "--linearizable").counts.booked)
            t = t:close()
        end
    end)

    it("is skipped with --yes", function()
        c:must(1, "set", "k", "1")
        shell "usher set k --yes | cat"
        t:wait "[ended 0]"
        assert.is_nil(c:json(1, "get", "k", "--linearizable"))
    end)

    it("names the limits that `set-code` would drop", function()
        c:must(1, "set-code", "HALF", "voucher", "--percent", "50", "--event", "gala", "--per-customer", "1",
            "--uses", "9")
        shell "usher set-code HALF voucher --percent 50 --uses 20"
        t:wait "drop the code's --event, --per-customer. Continue?"
        t:line "n"
        t:wait "[ended 1]"
        assert.equal(9, c:must(1, "codes", "HALF")[1].uses)
    end)

    it("lets `set-code` replace a gift card after a yes", function()
        shell "usher set-code 100 gift-card --amount 1000"
        t:wait "[y/N]"
        t:line "y"
        t:wait "[ended 0]"
        assert.equal(1000, c:must(1, "codes", "100")[1].left)
        assert.matches("^CONFLICT", select(2, c:call(1, "set-code", "100", "gift-card", "--amount", "500")))
    end)
end)
