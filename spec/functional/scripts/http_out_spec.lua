-- Labels: slow sanitized
--- http{...} in scripts, against local servers that the spec starts.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local shim = require "spec.support.shim"
local json = require "cjson"

describe("http in scripts", function()
    local dir, shop, other, c -- The profile allows all of `shop` and one path of `other`.
    setup(function()
        other = receiver.start(function() return 200 end)
        shop = receiver.start(function(request)
            if request.path == "/silent" then return nil end
            if request.path == "/moved" then return 302, { Location = shop.url .. "/new" } end
            if request.path == "/large" then return 200, {}, ("x"):rep(5 * 1024 * 1024) end
            return 200, { ["X-Shop"] = "7" }, json.encode { method = request.method, body = request.body }
        end)
        dir = cluster.directory()
        cluster.write(dir .. "/on-commit.lua", ([[
            on("commit", function(entry)
                for _, change in ipairs(entry.changes) do
                    assert(http{ url = "%s/hook", body = change, headers = { ["X-Index"] = entry.index } })
                end
            end, { where = "leader" })]]):format(shop.url))
        c = cluster.new { n = 1, profile = ('outgoing = { %q, %q }, scripts = { %q }'):format(
            shop.url, other.url .. "/only", dir .. "/on-commit.lua") }
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
    end)
    teardown(function()
        if c then c:close() end
        shop.close()
        other.close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    --- Runs Lua code on the node. Returns the exit status, stdout and stderr.
    local function run(text)
        local path = c.dir .. "/script.lua"
        cluster.write(path, "local shop = " .. ("%q"):format(shop.url) .. "\n" .. text)
        return c:run("run", "--yes", path)
    end

    it("returns the status, headers and body of the response", function()
        local status, out, err = run [[
            local got = assert(http{ url = shop .. "/orders?day=1" })
            print(got.status, got.headers["x-shop"], json.decode(got.body).method)
            got = assert(http{ url = shop .. "/orders", method = "PUT", body = "plain" })
            print(got.status, json.decode(got.body).method, json.decode(got.body).body)]]
        assert.equal(0, status, err)
        assert.equal("200\t7\tGET\n200\tPUT\tplain\n", out)
    end)

    it("sends a table as JSON", function()
        local status, out, err = run [[
            local got = assert(http{ url = shop, body = { seats = { "A1" } }, headers = { ["X-Key"] = "k" } })
            print(json.decode(got.body).method, json.decode(got.body).body)]]
        assert.equal(0, status, err)
        assert.equal('POST\t{"seats":["A1"]}\n', out)
        local last = shop.requests[#shop.requests]
        assert.equal("application/json", last.headers["content-type"])
        assert.equal("k", last.headers["x-key"])
    end)

    it("connects only to addresses that the profile allows", function()
        local count, address = #shop.requests, "localhost:" .. shop.port
        for _, url in ipairs { "http://127.0.0.1:" .. shop.port, "https://" .. address, other.url .. "/",
            other.url .. "/only/more", other.url .. "/only/../more", other.url .. "/ONLY" } do
            local status, _, err = run(("return http{ url = %q }"):format(url))
            assert.equal(1, status)
            assert.truthy(err:find("NOPERM the profile does not allow http", 1, true), url .. ": " .. err)
        end
        for _, url in ipairs { "file://" .. c.dir .. "/script.lua", "ftp://" .. address,
            "http://ann:secret@" .. address, address, "http://", "" } do
            local status, _, err = run(("return http{ url = %q }"):format(url))
            assert.equal(1, status)
            assert.truthy(err:find("BADARG", 1, true), url .. ": " .. err)
        end
        assert.equal(count, #shop.requests)
        assert.equal(0, #other.requests)
        local status, _, err = run(("print(assert(http{ url = %q }).status)"):format(other.url .. "/only?day=1"))
        assert.equal(0, status, err)
        assert.equal("/only?day=1", other.requests[1].path)
    end)

    it("does not follow a redirect", function()
        local count = #shop.requests
        local status, out, err = run [[local got = http{ url = shop .. "/moved" }
            print(got.status, got.headers.location)]]
        assert.equal(0, status, err)
        assert.equal("302\t" .. shop.url .. "/new\n", out)
        assert.equal(count + 1, #shop.requests)
    end)

    it("rejects headers that affect framing or routing", function()
        for _, header in ipairs { '["Host"] = "other"', '["Content-Length"] = 1', '["X-A"] = "b\\r\\nX-C: d"',
            '["X A"] = 1', '["transfer-encoding"] = "chunked"' } do
            local status, _, err = run(("return http{ url = shop, headers = { %s } }"):format(header))
            assert.equal(1, status)
            assert.truthy(err:find("BADARG", 1, true), header .. ": " .. err)
        end
        local status, _, err = run [[return http{ url = shop, [("METOD"):lower()] = "GET" }]] -- Hidden from the check.
        assert.equal(1, status)
        assert.truthy(err:find("unknown key 'metod'", 1, true), err)
    end)

    it("enforces the response size limit and the timeout", function()
        local _, _, err = run [[return http{ url = shop .. "/large" }]]
        assert.truthy(err:find("TOOBIG", 1, true), err)
        process.wait_for("the request is sent before it times out", 20, function()
            _, _, err = run [[return http{ url = shop .. "/silent", timeout = "200ms" }]]
            return not err:find("NOTREADY", 1, true), err
        end)
        assert.truthy(err:find("UNKNOWN", 1, true), err)
        process.wait_for("the request arrives before the next test counts", 20, function()
            return shop.requests[#shop.requests].path == "/silent"
        end)
    end)

    it("keeps serving while scripts wait, and limits their concurrent requests", function()
        cluster.write(c.dir .. "/wait.lua", ([[print((select(3, http{ url = %q, timeout = 30 })))]]):format(
            shop.url .. "/silent"))
        local count, waiting = #shop.requests, {}
        for i = 1, 32 do
            waiting[i] = process.start({ cluster.usher, "run", c.dir .. "/wait.lua" },
                { out = c.dir .. "/wait.out", env = { USHER_ADDR = c:addresses() } })
        end
        process.wait_for("all requests have arrived", 20, function() return #shop.requests == count + 32 end)
        local _, _, err = run [[return http{ url = shop }]]
        assert.truthy(err:find("BUSY scripts already have 32 open requests", 1, true), err)
        assert.equal("held", c:must(1, "hold", "1", "ann", "A1").status)
        for _, one in ipairs(waiting) do one:kill() end
        process.wait_for("the node has canceled the requests", 20, function()
            return run [[return assert(http{ url = shop }).status]] == 0
        end)
    end)

    it("can be called from a commit hook", function()
        c:must(1, "hold", "1", "bob", "A2")
        local posted = process.wait_for("the hook has sent the change", 30, function()
            for _, request in ipairs(shop.requests) do
                if request.path == "/hook" and request.body:find('"A2"', 1, true) then return request end
            end
        end)
        assert.equal("held", json.decode(posted.body).to)
        assert.truthy(tonumber(posted.headers["x-index"]))
    end)
end)

describe("an unresponsive name server", function()
    it("delays only the request that needs it", function()
        local c = shim.new { n = 1, profile = 'outgoing = { "http://shop.invalid" }', start = false }
        c:faults(1, "resolve SILENT shop.invalid\n") -- The preloaded shim handles the lookup locally.
        finally(function()
            c:faults(1, "resolve NONE shop.invalid\n")
            shim.close(c)
        end)
        c:start(1)
        c:ready()
        cluster.write(c.dir .. "/ask.lua", [[
            local _, message, code = http{ url = "http://shop.invalid/", timeout = "200ms" }
            print(code, message)]])
        local status, out, err = process.run { cluster.usher, "--at", c:addresses(), "run", c.dir .. "/ask.lua" }
        assert.equal(0, status, err)
        assert.truthy(out:find("^NOTREADY"), out)
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
    end)
end)

describe("the shipped hooks that send requests", function()
    it("post sales to a chat and send the report", function()
        local shop = receiver.start(function() return 200 end)
        local c = cluster.new { n = 1, profile = ([[outgoing = { %q },
            scripts = { "lua/hooks/sales-chat.lua", "lua/hooks/nightly-report.lua" }]]):format(shop.url) }
        finally(function()
            c:close()
            shop.close()
        end)
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
        local status, _, err = c:run("report", "--send")
        assert.equal(1, status)
        assert.truthy(err:find("set report/url https://", 1, true), err)
        c:must(1, "set", "sales/url", shop.url .. "/chat")
        c:must(1, "set", "report/url", shop.url .. "/report")
        c:must(1, "book", "1", "ann", "A1", "A2")
        c:must(1, "hold", "1", "bob", "A3")
        local posted = process.wait_for("the chat gets a message", 30, function() return shop.requests[1] end)
        assert.equal("/chat", posted.path)
        assert.same({ text = "1: 2 seats sold" }, json.decode(posted.body))
        status, _, err = c:run("report", "--send")
        assert.equal(0, status, err)
        assert.equal("/report", shop.requests[2].path)
        assert.truthy(shop.requests[2].body:find("1,open,1,1,2,0,1,0,", 1, true), shop.requests[2].body)
    end)
end)

describe("http over TLS", function()
    it("trusts the profile's CA and rejects an unknown certificate", function()
        local dir, port = cluster.directory(), cluster.free_port()
        local made = process.run { "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-keyout", dir .. "/key.pem", "-out", dir .. "/ca.pem", "-days", "2", "-subj", "/CN=localhost",
            "-addext", "subjectAltName=DNS:localhost" }
        assert.equal(0, made)
        local server = process.start({ "openssl", "s_server", "-accept", tostring(port), "-cert", dir .. "/ca.pem",
            "-key", dir .. "/key.pem", "-www", "-quiet" }, { out = dir .. "/server.log" })
        finally(function()
            server:kill()
            os.execute("rm -rf '" .. dir .. "'")
        end)
        local url = "https://localhost:" .. port
        local function ask(profile)
            local c = cluster.new { n = 1, profile = profile }
            cluster.write(c.dir .. "/ask.lua",
                ("local got, m, code = http{ url = %q } print(got and got.status, m, code)"):format(url))
            local out = process.wait_for("a response", 30, function()
                local _, out = c:run("run", c.dir .. "/ask.lua")
                return not out:find("connect to", 1, true) and out
            end)
            c:close()
            return out
        end
        assert.truthy(ask(('outgoing = { { url = %q, ca = %q } }'):format(url, dir .. "/ca.pem")):find "^200")
        assert.truthy(ask(('outgoing = { %q }'):format(url)):find "certificate.*NOTREADY")
    end)
end)
