-- Labels: slow
--- Replacing the recovery key: afterward, the new key alone brings back the orders and the secrets.
local cluster = require "spec.support.cluster"
local code_of = require "spec.support.one_time_code"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local shared = require "spec.functional.backups.recovery_key_setup"
local stores = require "spec.support.store"

local FROM_FILE = shared.FROM_FILE
local key_file, run, master_key, configure = shared.key_file, shared.run, shared.master_key, shared.configure
local start = shared.start

local EMAIL, PASSWORD = "ann@usher.test", "curtain up at eight"
local RECOVERY_KEY = ("%w%w%w%w"):rep(8, "%-")

describe("a new recovery key", function()
    local c, store, web

    local function open_shop(n)
        local key
        key, c, web, store = shared.open_shop(n)
        return key
    end

    --- Invites an admin, who adds a one-time code. Returns its secret.
    local function add_admin()
        local token = c:must(1, "invite", "ann", "--access", "admin").link:match "=(.*)"
        local _, _, headers = web:post(1, "/v1/login/accept", { token = token, email = EMAIL, password = PASSWORD })
        local function step(name, body)
            local status, response = web:post(1, "/v1/login/" .. name, body,
                "-H", "Cookie: " .. headers["set-cookie"]:match "[^;]+",
                "-H", "Authorization: Page " .. headers["usher-proof"])
            assert.equal(200, status, json.encode(response))
            return response
        end
        local secret = step("offer-code", { password = PASSWORD }).secret
        step("add-code", { code = code_of(secret, 0) })
        return secret
    end

    local function log_in(secret)
        return (web:post(1, "/v1/login/password", { email = EMAIL, password = PASSWORD, code = code_of(secret, 1) }))
    end

    local function findings()
        local texts = {}
        for _, row in ipairs(c:must(1, "doctor")) do
            local is_relevant = row.check == "settings" or row.check == "backup" and row.text:find "recovery key"
            if is_relevant and row.status ~= "ok" then texts[#texts + 1] = row.text end
        end
        return table.concat(texts, "\n")
    end

    --- Loses every machine, and restores the first with nothing but this master key, and the store or `archive`.
    local function rebuild(key, archive)
        for i = 1, c.n do
            if c:running(i) then c:kill(i) end
        end
        process.run { "rm", "-rf", c.dir .. "/default", c.dir .. "/archive", key_file(1) .. ".former" }
        files.write(key_file(1), key)
        configure(FROM_FILE)
        if archive then return run(1, "restore", "--archive", archive, "--until", "end", "--id", "0") end
        return run(1, "restore", "--yes", "--offsite", store.url, "--id", "0")
    end

    after_each(shared.end_case)

    it("takes one command and no restart, and keeps one-time codes and earlier backups", function()
        local old = open_shop(1)
        local secret, before = add_admin(), c:must(1, "book", "1", "bob", "A2").index
        for i = 1, 25 do c:must(1, "invite", "a" .. i, "--staff-role", "door") end -- Ann is on the second page.
        process.run { "chmod", "640", key_file(1) }
        local status, out = run(1, "replace-recovery-key")
        assert.equal(0, status, out)
        assert.matches("Encrypted 2 secrets again", out)
        assert.equal("640\n640\n",
            (select(2, process.run { "stat", "-c%a", key_file(1), key_file(1) .. ".former" })))
        assert.equal("", findings())
        assert.matches("orders_live +2", select(2, run(1, "restore", "--until", ("%d"):format(before), "--dry-run")))
        local new = master_key(out:match(RECOVERY_KEY))
        assert.equal(1, (process.run { "grep", "-raqF", new, c.dir .. "/default", c.dir .. "/archive", store.dir }))

        assert.matches("^BADARG .*another recovery key", (select(2, rebuild(old)):match "[^\n]*\n$"))
        assert.matches("orders_live +2", select(2, rebuild(new)))
        start()
        assert.equal("", findings())
        assert.equal(200, log_in(secret))
        c:must(1, "backup-offsite")
    end)

    it("is given to each machine, and needs no file of a node that has left", function()
        open_shop(3)
        c:lead(1)
        c:must(1, "book", "1", "bob", "A2")
        c:must(3, "backup-offsite")
        c:kill(3)
        local before = files.read(key_file(1))
        assert.matches("^CONFLICT .*" .. c.nodes[3].address, select(2, run(1, "replace-recovery-key")))
        assert.equal(before, files.read(key_file(1)))
        c:must(1, "remove-node", c.nodes[3].address)

        local status, out = run(1, "replace-recovery-key")
        assert.equal(0, status, out)
        assert.matches("This machine has the new key.*To finish.* " .. c.nodes[2].address, out)
        files.write(c.dir .. "/other-words",
            (select(3, process.run { cluster.usher, "config", "recovery-key" }):match(RECOVERY_KEY)))
        for _, wrong in ipairs { "/other-words", "/first-words" } do
            assert.matches("^BADARG .*not the new recovery key",
                select(2, run(2, "replace-recovery-key", "--recovery-key", c.dir .. wrong)))
            assert.equal(before, files.read(key_file(2)))
        end
        assert.matches("^BADARG .*%-%-recovery%-key", select(2, run(2, "replace-recovery-key")))
        local new = master_key(out:match(RECOVERY_KEY))
        assert.equal(0, (run(1, "replace-recovery-key", "--recovery-key", c.dir .. "/words")))
        assert.matches("Encrypted 1 secret again",
            select(2, run(2, "replace-recovery-key", "--recovery-key", c.dir .. "/words")))
        c:must(2, "book", "1", "cy", "A3")
        c:must(2, "backup-offsite")
        -- The old key still opens the files of the node that has left, which lack the last sale.
        local _, _, refusal = process.run({ cluster.usher, "init", "--restore", store.url, "--dry-run",
            "--recovery-key", c.dir .. "/first-words" }, { env = stores.ENV })
        assert.matches("BADARG .*another recovery key", refusal)
        assert.matches("orders_live +3", select(2, rebuild(new)))
    end)

    it("restores with either key while only one machine has the new one, and says so", function()
        local old = open_shop(3)
        local new = master_key(select(2, run(1, "replace-recovery-key")):match(RECOVERY_KEY))
        local index = c:must(1, "book", "1", "bob", "A2").index
        for i = 1, 3 do
            process.wait_for("the upload", 30, function() return c:must(i, "backup-offsite").index >= index end)
        end
        assert.matches("^CONFLICT the master key differs", select(2, c:call(2, "backup-verify")))
        assert.matches("restorable[^\n]*master key differs", select(2, run(2, "doctor", "-w", "csv")))
        assert.matches("only a former master key[^\n]*on every machine", select(2, run(1, "doctor", "-w", "csv")))
        for _, key in ipairs { old, new } do
            local status, out = rebuild(key)
            assert.equal(0, status, out)
            assert.matches("orders_live +2", out)
            assert.matches("incomplete", out)
        end
    end)

    it("makes a restore with the old one incomplete, whichever node's log it reads first", function()
        local function shell(script)
            local status, _, err = process.run({ "sh", "-ec", script }, { cwd = c.dir })
            assert.equal(0, status, err)
        end
        local function book(seat)
            local index = c:must(1, "book", "1", "bob", seat).index
            process.wait_for("the upload", 30, function() return c:must(1, "backup-offsite").index >= index end)
        end
        local old = open_shop(1)
        book "A2"
        shell "cp -r archive/* old-key"
        assert.equal(0, (run(1, "replace-recovery-key")))
        book "A3"
        -- Another node's log begins at the same entry, and has the new key.
        shell [[mkdir new-key; cp "$(ls archive/*/*.log | tail -n 1)" "new-key/$(cd old-key; ls *.log | tail -n 1)"]]
        for _, names in ipairs { { "a", "b" }, { "b", "a" } } do
            shell(("rm -rf both; mkdir both both/a both/b; cp old-key/* both/%s; cp new-key/* both/%s")
                :format(table.unpack(names)))
            local status, out = rebuild(old, c.dir .. "/both")
            assert.equal(0, status, out)
            assert.matches("orders_live +2", out)
            assert.matches("incomplete", out)
        end
    end)

    it("that was put into the profile by hand is reported until everything opens with it", function()
        local old, new = open_shop(1), master_key()
        add_admin()
        configure(("master_key = %q"):format(new))
        assert.same({ "master_key" }, c:must(1, "reload").need_restart)
        assert.matches("^CONFLICT .*from a file", select(2, run(1, "replace-recovery-key")))
        c:stop(1)
        configure(("master_key = %q, backup_key = %q"):format(new, old))
        start()
        assert.equal(1, select(2, findings():gsub("offsite%.secret", "")))
        assert.not_matches("no longer configured", select(2, run(1, "doctor")))
        c:must(1, "settings-set", store:settings())
        assert.matches("recovery key alone cannot.*no master key opens the one%-time code of ann$", findings())
        assert.same({ "the one-time code of ann" }, c:must(1, "encrypt-again").unreadable)
        c:stop(1)
        configure(("master_key = %q, former_master_keys = { %q }"):format(new, old))
        start()
        assert.equal("only a former master key opens the one-time code of ann", findings())
        assert.equal(1, c:must(1, "encrypt-again").secrets)
        assert.equal("", findings())
        assert.matches("orders_live +1", select(2, rebuild(new)))
    end)
end)
