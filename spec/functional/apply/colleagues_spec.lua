-- Labels: slow
--- Tests `usher apply` with two admins who each have a checkout. The cases build on each other.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"

local CLOSED = [[return policy { price = function() return 2500 end,
    rules = { rule { name = "closed", on = "always", check = function(_, ask)
    if ask.seats[1].label:sub(1, 1) ~= "%s" then return true end
    return nil, { message = "the row is closed" }
end } } }]]

describe("usher apply with two admins", function()
    local c, root

    local function git(who, ...)
        local status, _, err = process.run { "git", "-C", root .. "/" .. who, "-c", "user.name=Ann", "-c",
            "user.email=ann@example.org", ... }
        assert.equal(0, status, err)
    end
    local function close_row(who, row)
        files.write(("%s/%s/policy/policy.lua"):format(root, who), CLOSED:format(row))
        git(who, "add", ".")
        git(who, "commit", "-m", row)
    end
    local function apply(expected, who, ...)
        local status, out, err = c:run("apply", root .. "/" .. who, "--author", who, "--yes", ...)
        assert.equal(expected, status, out .. err)
        return err
    end

    setup(function()
        c, root = cluster.new { n = 1 }, require("luv").fs_realpath(cluster.directory())
        assert.equal(0, (c:run("apply", "new", root .. "/ada")))
        git("ada", "init")
    end)
    teardown(function() c:close() end)

    it("starts with a policy that can be applied", function()
        apply(0, "ada")
        assert(os.remove(root .. "/ada/policy/policy_spec.lua"))
    end)

    it("counts the bookings that break a new rule", function()
        c:must(1, "add-event", "exam", "studio")
        for _, seat in ipairs { "A1", "B1", "B2" } do c:must(1, "book", "exam", "ann", seat) end
        close_row("ada", "B")
        assert.matches("2 bookings already break", apply(0, "ada", "--dry-run"))
        assert.same({}, c:must(1, "broken-rules").bookings)
        assert.matches("2 bookings already break", apply(0, "ada", "--no-test"))
    end)

    it("refuses a checkout that lacks the colleague's commit", function()
        git(".", "clone", "ada", "ben")
        close_row("ben", "K")
        apply(0, "ben", "--no-test")
        close_row("ada", "L")
        assert.matches("ben applied commit %x+ at .*lacks that commit", apply(1, "ada"))
        git("ada", "fetch", "../ben")
        apply(1, "ada")
        assert.matches("ben applied", apply(0, "ada", "--dry-run", "--no-test"))
        assert.equal("ben", c:must(1, "applied").author)
        apply(0, "ada", "--replace", "--no-test")
        git("ada", "reset", "--hard", "HEAD~")
        apply(1, "ada", "--no-test")
        apply(0, "ada", "--replace", "--no-test")
        git(".", "clone", "--depth=1", "file://" .. root .. "/ben", "ci")
        assert.matches("shallow clone", apply(1, "ci", "--no-test"))
        assert.matches("before this, ada applied", apply(0, "ci", "--replace", "--no-test"))
    end)

    it("names the colleague who was faster", function()
        close_row("ben", "M")
        local line = ("%s apply %s/ada --author ada --yes --no-test --replace"):format(cluster.usher, root)
        files.write(root .. "/ben/policy/policy_spec.lua", ('it("waits", function() os.execute(%q) end)'):format(line))
        assert.matches("nothing was applied.*meanwhile %(ada applied commit", apply(1, "ben"))
    end)

    it("runs no specs of a repository's URL with --yes", function()
        local mark = root .. "/spec-ran"
        git(".", "clone", root .. "/ben", "stranger")
        files.write(root .. "/stranger/policy/policy_spec.lua",
            ('it("writes", function() io.open(%q, "w"):close() end)'):format(mark))
        close_row("stranger", "S")
        git("stranger", "tag", "v1")
        local status, _, err = c:run("apply", ("file://%s/stranger#v1"):format(root), "--yes", "--dry-run", "--replace")
        assert.equal(0, status, err)
        assert.matches("its specs are not run", err)
        assert.is_nil(io.open(mark))
    end)

    it("reports a rollback until the next apply", function()
        assert.is_nil(c:must(1, "applied").changed_since)
        c:must(1, "rollback-policy", "--author", "ben")
        assert.matches("rolled back by ben", c:must(1, "applied").changed_since)
        assert.matches("warning: .*rolled back by ben", apply(0, "ada", "--no-test"))
        assert.is_nil(c:must(1, "applied").changed_since)
    end)

    it("asks before a second rollback", function()
        for minutes = 1, 3 do c:must(1, "deploy-policy", ('return policy { hold_ttl = "%dm" }'):format(minutes)) end
        local version = c:must(1, "rollback-policy", "--author", "ben").version
        for _, case in ipairs { { "n", "[ended 1]", version }, { "y", "[ended 0]", version + 1 } } do
            local t = terminal.start({ cluster.usher, "policy", "rollback" },
                { dir = root, env = { USHER_ADDR = c:addresses() }, width = 150 })
            local _ <close> = setmetatable({}, { __close = function() t:close() end })
            t:wait "ben already rolled back"
            t:line(case[1])
            t:wait(case[2])
            assert.equal(case[3], c:must(1, "policies")[1].version)
        end
    end)

    it("refuses without a terminal what a rollback would ask about", function()
        local own = cluster.new { n = 1 }
        finally(function() own:close() end)
        local function refused(question, ...)
            local status, _, err = own:run("policy", "rollback", ...)
            assert.equal(1, status, err)
            assert.matches("a terminal would ask: .*" .. question, err)
        end
        own:must(1, "deploy-policy", 'return policy { hold_ttl = "1m" }')
        refused "default policy"
        refused("default policy", "--force")
        own:must(1, "deploy-policy", 'return policy { hold_ttl = "2m" }')
        assert.equal(0, (own:run("policy", "rollback")))
        refused("further back", "--author", "ci")
        assert.equal(0, (own:run("policy", "rollback", "--yes")))
        assert.equal(0, own:must(1, "policies")[1].restored)
    end)

    it("counts the bookings afterwards if the state is large", function()
        files.write(root .. "/fill.lua", 'for i = 1, 570 do assert(usher.set { "k" .. i, ("x"):rep(60000) }) end')
        assert.equal(0, (c:run("run", "--yes", root .. "/fill.lua")))
        c:must(1, "snapshot")
        close_row("ada", "A")
        assert.matches("only afterwards: the state is too large to copy\n1 booking already breaks", apply(0, "ada"))
    end)
end)
