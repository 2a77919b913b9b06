--- Tests client scripts as Unix programs: their streams and files, their progress, and what a failure reports.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("a client script", function()
    local c, path
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", '[{"row":"A","seats":60}]')
    end)
    local cases = 0
    before_each(function() -- Under one name, a script would repeat the unfinished work of an earlier case.
        cases = cases + 1
        path = ("%s/%d-script.lua"):format(c.dir, cases)
    end)
    teardown(function() c:close() end)

    local function save(text) cluster.write(path, 'local script = require "usher.script"\n' .. text) end

    local function run(text, args, input)
        save(text)
        return process.run({ cluster.usher, "run", "--yes", path, table.unpack(args or {}) },
            { env = { USHER_ADDR = c:addresses() }, input = input })
    end

    it("reads standard input, and writes to standard output and error", function()
        local long = ("\255\0"):rep(50000)
        assert.same({ 0, "a|b|cd|100000|e|nil", "seen 1\n" }, { run([[
            local input = script.stdin
            script.stdout:write(input:read(), "|", input:lines()(), "|", input:read(2), "|", #input:read(), "|",
                input:read "a", "|", tostring(input:read()))
            script.stderr:write("seen ", 1, "\n")]], {}, "a\nb\r\ncd" .. long .. "\ne") })
    end)

    it("writes, appends to and reads the files that the caller has named", function()
        local file = c.dir .. "/out.bin"
        assert.same({ 0, "4\n", "" }, { run([[
            local path = arg[1]:match "=(.*)"
            do local out <close> = assert(script.open(path, "w")); out:write "\255\0" end
            assert(script.open(path, "a")):write "ab":close()
            print(#assert(script.open(path)):read "a")
            assert(script.open(path, "a")):write "open"]], { "--out=" .. file }) })
        assert.equal("\255\0abopen", files.read(file))
    end)

    it("opens no other file, and writes none in a dry run", function()
        local file, names = c.dir .. "/other", c.dir .. "/names"
        cluster.write(names, file)
        assert.equal("NOPERM\n", select(2, run('print((select(3, script.open(arg[1], "w"))))', { "@" .. names })))
        save 'assert(script.open(arg[1], "w")):write "x"'
        assert.matches("other is not written", (select(3, c:run("run", "--dry-run", path, file))))
        assert.is_nil(uv.fs_stat(file))
    end)

    it("fails if a file cannot be written", function()
        local status, _, err = run('assert(script.open(arg[1], "w")):write "x"', { "/dev/full" })
        assert.equal(1, status)
        assert.matches("cannot write /dev/full: No space", err)
    end)

    it("keeps the last good report if it fails before its first write", function()
        local file = c.dir .. "/report.csv"
        for text, expected in pairs { ['local f = %s f:write "new" error "x"'] = "old",
            ['local f <close> = %s f:write "new" error "x"'] = "old", ['%s:write "new":close() error "x"'] = "new",
            ['local f <close> = %s f:write "new" exit(1)'] = "new" } do
            cluster.write(file, "old")
            local status, _, err = run(text:format 'assert(script.open(arg[1], "w"))', { file })
            assert.same({ 1, expected, expected == "old" },
                { status, files.read(file), err:find "stays as it was" ~= nil }, text)
        end
    end)

    it("says after a failure how many writes were made", function()
        local status, _, err = run [[
            assert(usher.set("a", 1) and usher.set { "b", 1, dry_run = true } and not usher.book("1", "ann", "Z9"))
            assert(usher.events() and script.batch { { "set", "c", 1 }, { "cancel", "none" },
                { "book", "1", "ann", "A60" }, { "book", "1", "ann", "A59", "--dry-run" } })
            error "stop"]]
        assert.equal(1, status)
        assert.matches("\nBADARG .*\n3 writes were made, the last by `book` for order %w+; .*%-%-resume", err)
        assert.matches("\nno writes were made[^\n]*\n$", (select(3, run 'error "stop"')))
        assert.matches("^warning: %-%-again [^\n]*\n1 write was made",
            (select(3, run('assert(usher.set("a", 2)) exit(3)', { "--again" }))))
        assert.same({ 3, "", "" }, { run "exit(3)" })
    end)

    it("counts each script of a console separately", function()
        save 'assert(usher.set("a", 3)) assert(not arg[1])'
        local _, _, err = process.run({ cluster.usher, "console" },
            { env = { USHER_ADDR = c:addresses() }, input = ("run --yes %s\nrun --yes %s stop\n"):format(path, path) })
        assert.matches("\n1 write was made", err)
    end)

    it("shows progress in a terminal, and stops on Ctrl-C while it waits for input", function()
        save [[for i = 1, 15 do assert(usher.set("n", i)) sleep(0.1) end
            sleep(0.2) assert(usher.set("n", 0)) script.stdin:read()]]
        local t = terminal.start({ cluster.usher, "run", "--yes", path },
            { dir = uv.cwd() .. "/" .. c.dir, env = { USHER_ADDR = c:addresses() } })
        finally(function() t:close() end)
        t:wait " writes so far"
        process.wait_for("the last write", 20, function() return tonumber(c:must(1, "get", "n").value) == 0 end)
        t:interrupt "[ended 1]"
        assert.matches("interrupted.*1[56] writes were made", t:screen())
    end)

    it("says how many writes were made when its node dies", function()
        save [[for i = 1, 60 do
            assert(usher.book("1", "ann", "A" .. i))
            if i == 23 then print "half" sleep(60) end
        end]]
        local client = process.start({ cluster.usher, "run", "--yes", path },
            { env = { USHER_ADDR = c:addresses() }, out = c.dir .. "/client.log" })
        process.wait_for("23 writes", 30, function() return client:output():find "half" end)
        c:kill(1)
        assert.equal(1, client:wait(30))
        assert.matches("\nat least 23 writes were made", client:output())
    end)
end)
