--- P-256 keys, certificate requests (RFC 2986) and the fields of certificates (RFC 5280). It verifies no signature.
local calendar = require "base.calendar"
local codecs = require "base.codecs"
local crypto = require "usher.crypto"

local M = {}

local INTEGER, BITS, OCTETS, OID, SEQUENCE, SET = 0x02, 0x03, 0x04, 0x06, 0x30, 0x31
local ATTRIBUTES, EXTENSIONS, KEY_ID, DNS_NAME = 0xa0, 0xa3, 0x80, 0x82
local EC_KEY, P256 = "\x2a\x86\x48\xce\x3d\x02\x01", "\x2a\x86\x48\xce\x3d\x03\x01\x07"
local ECDSA_SHA256, ALT_NAMES = "\x2a\x86\x48\xce\x3d\x04\x03\x02", "\x55\x1d\x11"
local EXTENSION_REQUEST, AUTHORITY_KEY = "\x2a\x86\x48\x86\xf7\x0d\x01\x09\x0e", "\x55\x1d\x23"

local function der(tag, ...)
    local body = table.concat { ... }
    local length = #body < 128 and string.char(#body) or #body < 256 and string.char(0x81, #body)
        or string.char(0x82, #body >> 8, #body & 0xff)
    return string.char(tag) .. length .. body
end

--- Returns the contents and the tags of consecutive DER values. It raises an error if they are malformed.
local function split(bytes)
    local bodies, tags, at = {}, {}, 1
    while at <= #bytes do
        local tag, length, high, low = bytes:byte(at, at + 3)
        local start = at + 2
        if length >= 0x80 then
            assert(length == 0x81 or length == 0x82)
            start, length = start + length - 0x80, length == 0x81 and high or high << 8 | low
        end
        at = start + length
        assert(at <= #bytes + 1)
        bodies[#bodies + 1], tags[#tags + 1] = bytes:sub(start, at - 1), tag
    end
    return bodies, tags
end

local function members(bytes) return (split(split(bytes)[1])) end

local function from_pem(text, label)
    return crypto.from_base64((text:match("BEGIN " .. label .. "%-+([^-]+)%-+END"):gsub("%s", "")))
end

--- Returns a new private key in PEM format.
---@return string
function M.new_key()
    local lines = crypto.base64(codecs.crypto.new_key()):gsub(("."):rep(64), "%0\n")
    return ("-----BEGIN %s-----\n%s\n-----END %s-----\n"):format("EC PRIVATE KEY", lines, "EC PRIVATE KEY")
end

--- Returns the public half of a key from `new_key`: the byte 4, and then x and y with 32 bytes each.
---@param key string
---@return string
function M.public_key(key) return split(members(from_pem(key, "EC PRIVATE KEY"))[4])[1]:sub(2) end

--- Converts a P-256 signature from DER to its two numbers with 32 bytes each.
---@param signature string
---@return string
function M.raw_signature(signature)
    local numbers, zeros = members(signature), ("\0"):rep(32)
    return (zeros .. numbers[1]):sub(-32) .. (zeros .. numbers[2]):sub(-32)
end

--- Returns a certificate request in DER. Its subject is empty, because clients read only the alternative names.
---@param key string A key from `new_key`.
---@param domains string[]
---@return string
function M.request(key, domains)
    local names = {}
    for i, domain in ipairs(domains) do names[i] = der(DNS_NAME, domain) end
    local extension = der(SEQUENCE, der(OID, ALT_NAMES), der(OCTETS, der(SEQUENCE, table.concat(names))))
    local signed = der(SEQUENCE, der(INTEGER, "\0"), der(SEQUENCE),
        der(SEQUENCE, der(SEQUENCE, der(OID, EC_KEY), der(OID, P256)), der(BITS, "\0", M.public_key(key))),
        der(ATTRIBUTES, der(SEQUENCE, der(OID, EXTENSION_REQUEST), der(SET, der(SEQUENCE, extension)))))
    return der(SEQUENCE, signed, der(SEQUENCE, der(OID, ECDSA_SHA256)), der(BITS, "\0", crypto.sign(key, signed)))
end

local function time_ms(text)
    if #text == #"YYMMDDhhmmssZ" then text = (text < "50" and "20" or "19") .. text end
    local parts = { text:match "^(%d%d%d%d)(%d%d)(%d%d)(%d%d)(%d%d)(%d%d)Z$" }
    for i, part in ipairs(parts) do parts[i] = tonumber(part) end
    return (calendar.days(parts[1], parts[2], parts[3]) * 86400 + parts[4] * 3600 + parts[5] * 60 + parts[6]) * 1000
end

local function read(chain)
    local fields, tags = split(members(from_pem(chain, "CERTIFICATE"))[1])
    local validity, domains, id = split(fields[5]), {}, nil
    for _, extension in ipairs(tags[#tags] == EXTENSIONS and members(fields[#fields]) or {}) do
        local parts = split(extension)
        local is_wanted = parts[1] == ALT_NAMES or parts[1] == AUTHORITY_KEY
        local values, kinds = split(is_wanted and split(parts[#parts])[1] or "")
        for i, value in ipairs(values) do
            if parts[1] == ALT_NAMES and kinds[i] == DNS_NAME then domains[value:lower()] = true end
            if parts[1] == AUTHORITY_KEY and kinds[i] == KEY_ID then
                id = crypto.base64url(value) .. "." .. crypto.base64url(fields[2])
            end
        end
    end
    return { starts_ms = time_ms(validity[1]), expires_ms = time_ms(validity[2]), domains = domains, id = id }
end

---@class X509Fields
---@field starts_ms integer
---@field expires_ms integer
---@field domains table<string, true>
---@field id? string The authority's key identifier and the serial number, as RFC 9773 joins them.

--- Reads the first certificate of a PEM text. Returns nil if it is malformed.
---@param chain string
---@return X509Fields?
function M.read(chain)
    local ok, fields = pcall(read, chain)
    return ok and fields or nil
end

return M
