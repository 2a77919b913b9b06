-- The formats of certificates, checked against openssl, and the ACME client with an authority that misbehaves.
local acme, crypto, x509 = require "base.acme", require "usher.crypto", require "base.x509"
local files = require "spec.support.files"
local json = require("usher.house.core").json
local renewal = require "features.certificates.node.renewal"

local DAY_MS = 86400000

--- Lets openssl verify a request for the domains and sign it.
local function certificate(domains, days)
    local key, key_file, request_file = x509.new_key(), os.tmpname(), os.tmpname()
    files.write(key_file, key)
    files.write(request_file, x509.request(key, domains))
    local pipe <close> = assert(io.popen(("openssl x509 -req -inform DER -in %s -key %s -days %d -subj /CN=a "
        .. "-copy_extensions copy 2>&1"):format(request_file, key_file, days)))
    local text = pipe:read "a"
    os.remove(key_file)
    os.remove(request_file)
    return text
end

before_each(function() math.randomseed(8555) end)

describe("base.x509", function()
    it("writes requests of every length, and reads both forms of dates", function()
        for count, days in pairs { [1] = 90, [8] = 1, [100] = 20000 } do
            local list, set = {}, {}
            for i = 1, count do
                list[i] = ("shop%d.example.test"):format(i)
                set[list[i]] = true
            end
            local text = certificate(list, days)
            local fields = assert(x509.read(text), text)
            assert.same(set, fields.domains)
            assert.near(os.time() * 1000 + days * DAY_MS, fields.expires_ms, 600000)
            assert.same(fields, x509.read((text:gsub("\n", "\r\n"))))
        end
    end)

    it("pads and trims the numbers of a signature", function()
        local high = ("\xff"):rep(32)
        assert.equal(("\0"):rep(31) .. "\7" .. high, x509.raw_signature("\x30\x26\2\1\7\2\x21\0" .. high))
    end)

    it("returns nothing or complete fields for a damaged certificate", function()
        local bytes = assert(crypto.from_base64((certificate({ "a.test" }, 1):match "%-\n(.-)%-":gsub("\n", ""))))
        local function read(der) return x509.read("BEGIN CERTIFICATE-" .. crypto.base64(der) .. "-END") end
        assert.truthy(read(bytes))
        for at = 1, #bytes do
            assert.is_nil(read(bytes:sub(1, at - 1)))
            local fields = read(bytes:sub(1, at - 1) .. string.char(math.random(0, 255)) .. bytes:sub(at + 1))
            assert.truthy(not fields or math.type(fields.expires_ms - fields.starts_ms) == "integer")
        end
    end)
end)

it("a new certificate must have all domains, and be neither due nor from the future", function()
    local fields = { starts_ms = DAY_MS, expires_ms = 91 * DAY_MS, domains = { a = true } }
    assert.is_nil(renewal.fault_of(fields, { "a" }, 60 * DAY_MS))
    assert.truthy(renewal.fault_of(fields, { "a" }, 61 * DAY_MS))
    assert.truthy(renewal.fault_of(fields, { "a" }, 0))
    assert.truthy(renewal.fault_of(fields, { "a", "b" }, DAY_MS))
    assert.truthy(renewal.fault_of(nil, { "a" }, DAY_MS))
end)

describe("base.acme", function()
    setup(function() rawset(_G, "json", json) end)

    --- Orders from an authority that has verified the domain before. `change` may edit each response.
    local function obtain(change)
        local key, status = x509.new_key(), "ready"
        return pcall(acme.obtain, { directory = "directory", domains = { "a.test" }, account_key = key, key = key,
            sleep = function() end, publish = function() error "there is nothing to prove" end,
            http = function(request)
                if request.url == "finalize" then status = "valid" end
                local response = { status = 200, headers = { ["replay-nonce"] = "n", location = "order" },
                    body = request.url == "chain" and "PEM" or json.encode { newNonce = "nonce", newAccount = "account",
                        newOrder = "new", authorizations = { "domain" }, finalize = "finalize", certificate = "chain",
                        status = request.url == "domain" and "valid" or status } }
                change(request.url, response)
                return response
            end })
    end

    it("skips a valid authorization", function() assert.same({ true, "PEM" }, { obtain(function() end) }) end)

    it("passes on how long a rate limit lasts", function()
        local _, failure = obtain(function(_, response)
            response.status, response.headers["retry-after"] = 429, "7200"
        end)
        assert.equal(7200, failure.wait_seconds)
    end)

    it("gives up with advice on a useless response", function()
        for _, target in ipairs { "directory", "new", "domain", "order" } do
            for _, body in ipairs { "", "<html>", "7", '{"status":"processing"}', '{"status":"invalid"}',
                '{"type":"urn:ietf:params:acme:error:badNonce"}' } do
                local ok, failure = obtain(function(url, response) if url == target then response.body = body end end)
                assert.truthy(not ok and failure.hint, target .. " " .. body)
            end
        end
    end)
end)
