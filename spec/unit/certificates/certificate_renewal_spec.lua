-- The leader's renewals, with the real `store-certificate` and an authority that follows RFC 8555 and RFC 9773.
local crypto, x509 = require "usher.crypto", require "base.x509"
local files = require "spec.support.files"
local json = require("usher.house.core").json
local stored = require "features.certificates.stored"
local test = require "usher.test"

local HOUR_MS, DAY_MS = 3600000, 86400000
local SETTINGS = { directory = "directory", domains = { "a.test" } }
local POLICY = ([[return policy { commands = { command { name = "record", summary = "Show it", read = "local",
    run = function(tx) return { record = tx:get(%q) } end } } }]]):format(stored.certificate.key)

local function openssl(format, ...)
    local pipe <close> = assert(io.popen("openssl " .. format:format(...) .. " 2>/dev/null"))
    return pipe:read "a"
end

describe("the leader", function()
    local ca_key, ca, house, node, renewal, orders, issued, asked, lost, window, rejects_replacing

    local function sign(request)
        local path = os.tmpname()
        files.write(path, request)
        local chain = openssl("x509 -req -inform DER -in %s -CA %s -CAkey %s -days 90 -subj /CN=a "
            .. "-copy_extensions copy -set_serial 0x876543%02x", path, ca, ca_key, 0x21 + issued)
        os.remove(path)
        issued = issued + 1
        return chain
    end

    --- Returns the status, the body and the header `Location`.
    local function respond(url, payload)
        local kind, rest = url:match "^(%a+)/?(.*)$"
        local order = orders[tonumber(rest)]
        if (lost[kind] or 0) > 0 then
            lost[kind] = lost[kind] - 1
            return 404, {}
        elseif kind == "directory" then
            return 200, { newNonce = "nonce", newAccount = "account", newOrder = "new", renewalInfo = "info" }
        elseif kind == "info" then
            asked[#asked + 1] = rest
            return window and 200 or 404, { suggestedWindow = window }
        elseif kind == "new" and payload.replaces and rejects_replacing then
            return 409, { type = "urn:ietf:params:acme:error:alreadyReplaced" }
        elseif kind == "new" then
            local n = #orders + 1
            orders[n] = { status = "ready", authorizations = { "domain" }, finalize = "finalize/" .. n,
                replaces = payload.replaces }
            return 201, orders[n], "order/" .. n
        elseif kind == "finalize" then
            order.status, order.certificate = "valid", "chain/" .. rest
            order.chain = sign(crypto.from_base64url(payload.csr))
        end
        return 200, kind == "chain" and order.chain or order or { status = "valid" }, "account"
    end

    local function http(request)
        local text = request.body and crypto.from_base64url(request.body.payload) or ""
        local status, body, location = respond(request.url, text ~= "" and json.decode(text))
        return { status = status, body = type(body) == "string" and body or json.encode(body),
            headers = { ["replay-nonce"] = "n", location = location,
                ["retry-after"] = request.url:find "^info" and window and "7200" or nil } }
    end

    local function start_leader()
        for _, name in ipairs { "renewal", "served" } do package.loaded["features.certificates.node." .. name] = nil end
        renewal = require "features.certificates.node.renewal"
    end

    --- Lets time pass, and gives the leader a few turns.
    local function pass(ms)
        house.now = house.now + ms
        for _ = 1, 3 do renewal.tick(node, SETTINGS) end
    end

    local function suggest(from_ms, to_ms)
        local function text(ms) return os.date("!%Y-%m-%dT%H:%M:%S.25Z", (house.now + ms) // 1000) end
        window = { start = text(from_ms), ["end"] = text(to_ms) }
    end

    local function is_served() return house:grants "record".record.issued ~= nil end

    setup(function()
        ca_key, ca = os.tmpname(), os.tmpname()
        files.write(ca_key, x509.new_key())
        files.write(ca, openssl("req -x509 -key %s -subj /CN=ca -addext subjectKeyIdentifier=%s", ca_key,
            "69885B6B87464041E1B37B847BA0AE2CDE01C8D4"))
    end)
    teardown(function()
        os.remove(ca_key)
        os.remove(ca)
    end)
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ." }, now = os.date "!%Y-%m-%d %H:%M" }
        orders, issued, asked, lost, window, rejects_replacing = {}, 0, {}, {}, nil, false
        node = { stored = function() return house:grants "record".record end, settings = function() end,
            status = function() return { role = "leader", ready = true, term = 1, feature_level = 5 } end,
            seal = function(_, text) return "1:" .. crypto.base64(text) end,
            unseal = function(_, text) return crypto.from_base64(text:sub(3)) end,
            config = function() return {} end, use_certificate = function() return true end }
        local function ignore() end
        for name, value in pairs { json = json, http = http, sleep = ignore, now = function() return house.now end,
            log = { info = ignore, warn = ignore, error = error },
            usher = { call = function(...) return house:grants { ... } end } } do
            rawset(_G, name, value)
        end
        start_leader()
    end)

    it("repeats a request that a replica answers with 404", function()
        lost = { domain = 1, order = 2, finalize = 1, chain = 3 }
        pass(0)
        assert.same({ true, 1, 1 }, { is_served(), #orders, issued })
    end)

    it("fetches an issued certificate later, also after an election", function()
        lost.chain = 9
        pass(0)
        assert.is_false(is_served())
        start_leader()
        for _ = 1, 2 do pass(HOUR_MS) end
        assert.same({ true, 1, 1 }, { is_served(), #orders, issued })
    end)

    it("orders again if the order has become invalid, or stays lost", function()
        lost.chain = math.huge
        pass(0)
        orders[1].status = "invalid"
        pass(HOUR_MS)
        assert.equal(2, #orders)
        pass(7 * HOUR_MS)
        assert.equal(3, #orders)
    end)

    it("asks for the window as often as the authority wants, and renews in it", function()
        suggest(10 * DAY_MS, 11 * DAY_MS)
        pass(0)
        pass(HOUR_MS)
        assert.same({ "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE" }, asked) -- The example of RFC 9773.
        pass(HOUR_MS)
        assert.equal(2, #asked)
        pass(9 * DAY_MS)
        assert.equal(1, issued)
        pass(2 * DAY_MS)
        assert.same({ 2, asked[1] }, { issued, orders[2].replaces })
    end)

    it("renews at once before a revocation, but only once a day", function()
        pass(0)
        suggest(-2 * HOUR_MS, -HOUR_MS)
        rejects_replacing = true
        for _ = 1, 3 do pass(7 * HOUR_MS) end
        assert.equal(2, issued)
    end)

    it("renews with a third of the lifetime left if the window is invalid", function()
        suggest(DAY_MS, DAY_MS)
        pass(0)
        pass(59 * DAY_MS)
        assert.equal(1, #orders)
        pass(2 * DAY_MS)
        assert.equal(2, #orders)
    end)
end)
