-- Labels: slow
--- `usher init`: a trial, and a shop that starts on one machine, grows to three, and is rebuilt from its store.
local cluster = require "spec.support.cluster"
local code_of = require "spec.support.one_time_code"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local pebble = require "spec.support.pebble"
local process = require "spec.support.process"
local socket = require "socket"
local uv = require "luv"

local NAME, EMAIL, PASSWORD = "tickets.usher.test", "ann@usher.test", "curtain up at eight"
local KEY_ID, STORE_SECRET = "test-key", "store/secret+0123456789"

local function accept(web, out)
    return (web:post(1, "/v1/login/accept", { token = out:match "#invite=(%S+)", email = EMAIL, password = PASSWORD }))
end

local function mode_of(path) return ("%o"):format(uv.fs_stat(path).mode & 511) end

describe("a trial", function()
    local m, web, out
    setup(function()
        web = curl.new(cluster.free_port())
        m = machines.new(1, web.port)
        out = m:init()
    end)
    teardown(machines.close)

    it("has a link that works once, and no admin without a login", function()
        assert.matches("http://" .. m.web .. "/staff#invite=", out, 1, true)
        assert.equal(401, (web:post(1, "/v1/people", {})))
        assert.same({ 200, 410 }, { accept(web, out), accept(web, out) })
        assert.same({ "700", "600" }, { mode_of(m.dir .. "/secrets"), mode_of(m.dir .. "/secrets/root") })
    end)

    it("lets an admin in again who has lost the one-time code, as the manual says", function()
        local _, _, headers = web:post(1, "/v1/login/password", { email = EMAIL, password = PASSWORD })
        local function step(name, body)
            return select(2, web:post(1, "/v1/login/" .. name, body, "-H", "Cookie: " .. headers["set-cookie"],
                "-H", "Authorization: Page " .. headers["usher-proof"]))
        end
        step("add-code", { code = code_of(step("offer-code", { password = PASSWORD }).secret, 0) })
        assert.equal(400, accept(web, m:must("invite", "admin").link))
        local advice = files.read "docs/start/go-live.md":match "If you have lost that device, run `sudo usher (.-)`"
        m:must(table.unpack(cluster.agreed { advice:match "^(%S+) (%S+) (%S+)$" }))
        assert.equal(200, accept(web, m:must("invite", "admin", "--access", "admin").link))
    end)

    it("logs commands in, but only at the profile's addresses", function()
        assert.equal("root", m:must("whoami").name)
        assert.equal("root", m:must("whoami", "--at", m.address, "--user", "root").name)
        assert.equal("public", m:must("whoami", "--at", "localhost" .. m.address:match ":%d+").access)
    end)

    it("is not overwritten, and yields to a user's command", function()
        local before = files.read(m.dir .. "/secrets/master")
        assert.matches("^CONFLICT .*config.lua already exists", (m:init()))
        assert.equal(before, files.read(m.dir .. "/secrets/master"))
        assert.matches("^CONFLICT", select(2, m:run "join-token"))
        m:must("deploy-policy", [[return policy { commands = { command { name = "init", summary = "Mine",
            options = { { "email", "string", help = "x" } }, run = function(_, req) return { req.email } end } } }]])
        assert.same({ EMAIL }, m:must("init", "--email", EMAIL))
    end)

    it("does not overwrite data that has no profile", function()
        for _, name in ipairs { "default", "archive" } do
            local other = machines.new(1, cluster.free_port())
            local folder = ("%s/data/%s"):format(other.dir, name)
            assert(os.execute(("mkdir -p '%s'"):format(folder)))
            files.write(folder .. "/kept", "sales")
            assert.matches("^CONFLICT .*data/" .. name .. " already exists", (other:init()))
            assert.equal(folder .. "/kept\n", (select(2, process.run { "find", other.dir, "-type", "f" })))
            assert.equal("sales", files.read(folder .. "/kept"))
        end
    end)

    it("keeps its sales at a new address, and listens on another one than it announces", function()
        m:must("add-event", "1", "A 1-5")
        local order, old = m:must("book", "1", "ann", "A1").order, "data/default/" .. m.address
        local new = "127.0.0.2:" .. cluster.free_port()
        assert.matches("^CONFLICT", select(2, m:run("recover", old, "--address", new)))
        m:stop()
        assert.equal(2, (m:run("recover", old, "--address", "nowhere")))
        assert.equal(0, m:run("recover", old, "--address", new))
        local file, keys = m.dir .. "/config.lua", ("nodes = { %q }, listen = %q"):format(new, m.address)
        files.write(file, (files.read(file):gsub("nodes = %b{}", keys)))
        m:start("node", "--id", "0")
        m.env.USHER_PASSWORD_FILE = "secrets/root"
        process.wait_for("the node", 30, function()
            return m:run("order", order, "--at", m.address, "--user=root") == 0
        end)
        assert.equal(new, m:must("status", "--at", m.address, "--user=root").leader)
        assert.equal(0, m:run("restore", "--until", "end", "--dry-run"))
    end)
end)

describe("a shop from `usher init`", function()
    local ca, store, store_url, web, http_port, first, second, third, second_init, recovery_key, api_key
    local sold = {}

    local function init(m, name, ...)
        return m:init(name, "--acme", ca.directory, "--acme-ca", uv.fs_realpath(ca.ca), "--http-port=" .. http_port,
            ...)
    end

    local function api(name, arguments)
        local status, body = web:post(1, "/v1/" .. name, arguments, "-H", "Authorization: Bearer " .. api_key)
        assert.is_true(status < 300, body)
        return body
    end

    --- No request is repeated.
    local function buy()
        local held = api("hold", { event = "1", customer = "c" .. #sold, seats = { "A" .. #sold + 1 } })
        sold[#sold + 1] = api("confirm", { order = held.order }).order
    end

    local function token(...) return (select(2, first:run("join-token", ...)):match "%-%-join (%S+)") end

    local function certificate(m)
        local _, out = process.run { "openssl", "s_client", "-connect", m.web, "-servername", NAME, "-CAfile", ca.root,
            "-verify_return_error" }
        return out:match "BEGIN CERTIFICATE(.-)END CERTIFICATE"
    end

    setup(function()
        local store_port = cluster.free_port()
        http_port, store_url = cluster.free_port(), ("http://127.0.0.1:%d/backups/playhouse"):format(store_port)
        ca = pebble.start(http_port, 86400)
        web = curl.over_tls(NAME, cluster.free_port(), ca.root)
        store = process.start({ "/usr/bin/python3", "spec/support/s3_store.py", tostring(store_port), ca.dir .. "/s3" },
            { out = ca.dir .. "/s3.log" })
        first, second, third = machines.new(1, web.port), machines.new(2, web.port), machines.new(3, web.port)
    end)
    teardown(function()
        store:kill()
        ca:close()
        machines.close()
    end)

    it("says what is wrong with the name, its records or the ports, and leaves nothing behind", function()
        local function rejects(pattern, name, ...)
            assert.matches(pattern, (init(first, name, "--dir=.", ...)))
            assert.is_true(first:is_empty())
        end
        rejects("^BADARG .*not a public host name", "https://" .. NAME)
        rejects("^NOTFOUND .*no DNS record.*127.0.0.1", "typo.usher.test")
        rejects("^CONFLICT the AAAA record .*2001:db8::1.*%-%-forwarded", "moved.usher.test")
        rejects("^BADARG .*acme.email", "moved.usher.test", "--forwarded", "--email", "nobody")
        rejects("^warning: %-%-acme%-ca is given twice.-\nBADARG .*acme.ca", NAME, "--acme-ca", "../getent")
        for _, port in ipairs { http_port, web.port, first.address:match "%d+$" } do
            local other = assert(socket.bind("127.0.0.1", port))
            rejects("^CONFLICT cannot listen on port " .. port, NAME)
            other:close()
        end
    end)

    it("serves HTTPS after one command", function()
        local out = init(first, NAME:upper(), "--dir=.")
        assert.matches(web:address(1, "/staff#invite="), out, 1, true)
        assert.not_matches("NOTREADY", out)
        assert.equal(200, accept(web, out))
        recovery_key = out:match(("%w%w%w%w"):rep(8, "%-"))
        api_key = first:must("key", "create", "app", "--access", "operator").key
        first:must("add-event", "1", "A 1-2000")
        buy()
    end)

    it("rejects a token that is replaced, expired or damaged", function()
        local replaced, current = token(), token()
        assert.matches("^EXPIRED", (second:init("--dir=.", "--join", replaced)))
        assert.matches("already a member", (second:init("--dir=.", "--join", current, "--address", first.address)))
        math.randomseed(48)
        for _ = 1, 5 do
            local at = math.random(#current - 2)
            for _, damaged in ipairs { current:sub(1, at), current:sub(1, at) .. "AAAA" .. current:sub(at + 1) } do
                assert.matches("^BADARG the token is damaged", (second:init("--dir=.", "--join", damaged)))
            end
        end
        assert.matches("^EXPIRED", (second:init("--dir=.", "--join", token("--ttl", "1ms"))))
        assert.is_true(second:is_empty())
    end)

    it("grows to three nodes while it sells, also after an interruption", function()
        local shared = token()
        second.meanwhile, third.meanwhile = buy, buy
        local out, child = second:init("--dir=.", "--join", shared)
        second_init = child
        assert.matches("has 2 nodes", out)
        files.write(third.root .. "/token", "\u{FEFF}" .. shared:gsub(("."):rep(80), "%0\r\n"))
        local astray = third:start("init", "--dir=.", "--join", shared, "--address", third.address, "--web", third.web,
            "--listen", "127.0.0.3:" .. cluster.free_port())
        process.wait_for("the files", 30, function() return astray:output():find "The profile is" end)
        astray:signal "sigint"
        astray:wait(30)
        process.wait_for("its node has stopped", 30, function()
            return process.run { "pgrep", "-f", third.dir .. "/config.lua" } == 1
        end)
        local file = third.dir .. "/config.lua"
        files.write(file, (files.read(file):gsub('\n    listen = "[^\n]*', "")))
        assert.matches("^CONFLICT .*init %-%-join` again", (third:init "--dir=."))
        assert.matches("^warning: %-%-address is given twice.-\nCONFLICT .*has begun",
            (third:init("--dir=.", "--join", shared, "--address", "127.0.0.3:1")))
        assert.matches("has 3 nodes", (third:init("--dir=.", "--join", "@../token")))
        process.wait_for("equal profiles", 30, function()
            local _, out_of_doctor = third:run("doctor", "--at", third.address, "-w", "csv")
            return out_of_doctor:find "profile,ok" and out_of_doctor:find "3 of 3 nodes report", out_of_doctor
        end)
    end)

    it("adds the new nodes to the profiles of the earlier machines", function()
        local function nodes(m) return m:must("config", "show").nodes end
        for _, m in ipairs { first, second, third } do
            process.wait_for("three nodes", 30, function() return nodes(m)[3] end)
            assert.same({ first.address, second.address, third.address }, nodes(m))
        end
        assert.equal("root", first:must("whoami", "--at", third.address).name)
        assert.same({}, first:must("reload").need_restart)
    end)

    it("has a profile that is invalid without the file in `acme.ca`", function()
        files.write(first.root .. "/other.lua", (files.read(first.dir .. "/config.lua"):gsub("ca%.pem", "lost.pem")))
        assert.matches("acme.ca: .*lost.pem", select(2, first:run("config", "check", "--file", "../other.lua")))
    end)

    it("renews its certificate across a failover while it sells", function()
        local old = assert(certificate(first))
        first:must("transfer-leader", second.address)
        local leader = tonumber((select(2, process.run { "pgrep", "-P", tostring(second_init.pid) })))
        local renewal = first:start "certificate-renew"
        process.wait_for("the order", 30, function() return ca:count "Added order" > 1 end)
        uv.kill(leader, "sigkill")
        process.wait_for("the new certificate", 90, function()
            buy()
            return renewal:ended() and (certificate(third) or old) ~= old
        end)
        assert.matches("only a single node", select(2,
            second:run("recover", "data/default/" .. second.address, "--address", "127.0.0.4:1")))
    end)

    it("is rebuilt from its store, with every ticket and login", function()
        first:must("settings-set", "offsite.url=" .. store_url, "offsite.region=eu-test-1", "offsite.key_id=" .. KEY_ID,
            "offsite.secret=" .. STORE_SECRET)
        for _, m in ipairs { first, third } do m:must("backup-offsite", "--at", m.address) end -- One is a follower.
        for _, secret in ipairs { recovery_key, files.read(first.dir .. "/secrets/master") } do
            assert.equal(1, (process.run { "grep", "-raqF", secret, first.dir .. "/data", ca.dir .. "/s3" }))
        end
        machines.close()
        local m = machines.new(1, web.port)
        m.env.AWS_ACCESS_KEY_ID, m.env.AWS_SECRET_ACCESS_KEY, m.env.AWS_REGION = KEY_ID, STORE_SECRET, "eu-test-1"
        m.env.TMPDIR = m.root
        local function rebuild(key)
            files.write(m.root .. "/key", key)
            return (init(m, NAME, "--dir=.", "--restore", store_url, "--recovery-key", "../key"))
        end
        assert.matches("another recovery key", rebuild(select(2, m:run("config", "recovery-key")):match ": (%S+)\n"))
        assert.is_true(m:is_empty())
        for _, signal in ipairs { "sigint", "sighup" } do
            local silent = assert(socket.bind("127.0.0.1", 0))
            silent:settimeout(60)
            local child = m:start("init", NAME, "--dir=.", "--address", m.address, "--web", m.web, "--acme",
                ca.directory, "--http-port=" .. http_port, "--recovery-key", "../key", "--restore",
                ("http://%s:%d/backups"):format(silent:getsockname()))
            local download = assert(silent:accept())
            child:signal(signal)
            download:close()
            silent:close()
            child:wait(60)
            assert.is_true(m:is_empty())
        end
        assert.matches(("Restored %d orders"):format(#sold), rebuild((recovery_key:gsub("%-", "\u{A0}\u{2013}"))))
        for _, order in ipairs(sold) do assert.equal(1, api("admit", { order = order }).admitted) end
        assert.equal(200, (web:post(1, "/v1/login/password", { email = EMAIL, password = PASSWORD })))
        m:must "backup-offsite"
    end)

    it("is a service for root, and a trial for other users", function()
        machines.close()
        local m, node = machines.new(1, web.port), nil
        if uv.getuid() ~= 0 then return assert.matches("only a local trial.*http://", (init(m, NAME))) end
        assert.matches("^NOTFOUND .*systemd", (init(m, NAME)))
        process.run({ "mkdir", "-p", "etc", "var/lib/usher", "run/systemd/system" }, { cwd = m.root })
        function m.meanwhile()
            node = node or uv.fs_stat(m.root .. "/systemctl.args")
                and m:start("node", "--id", "0", "--file", "../etc/usher/config.lua")
        end
        local out, child = init(m, NAME)
        assert.equal(0, child:ended(), out)
        assert.equal("enable --now usher@0\n", files.read(m.root .. "/systemctl.args"))
        assert.matches("^%-R usher .*/etc/usher/secrets", files.read(m.root .. "/chgrp.args"))
        assert.equal("640", mode_of(m.root .. "/etc/usher/secrets/master"))
        assert.equal(200, accept(web, out))
    end)
end)
