--- The recovery key, which a person writes down, and the profile's `master_key`, which is derived from it. A recovery
--- key has eight groups of four characters in Crockford's base 32. Seven groups are random, and the last detects typos.
local crypto = require "usher.crypto"

local M = {}

local ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
local RANDOM_CHARACTERS, CHECK_CHARACTERS = 28, 4
local LOOKALIKES = { O = "0", I = "1", L = "1" }

local function characters_of(bytes)
    return (bytes:gsub(".", function(byte) return ALPHABET:sub(byte:byte() % 32 + 1, byte:byte() % 32 + 1) end))
end

local function check_of(random)
    return characters_of(crypto.hmac_sha256(random, "usher recovery check"):sub(1, CHECK_CHARACTERS))
end

---@return string recovery_key Such as "7H2K-9QXD-...".
function M.new()
    local random = characters_of(crypto.random(RANDOM_CHARACTERS))
    return ((random .. check_of(random)):gsub("....", "%0-"):sub(1, -2))
end

--- Derives the master key. Case, spaces and hyphens do not matter.
---@param recovery_key string
---@return string? master_key 64 hexadecimal digits.
---@return string? problem It never quotes the key.
function M.master_key(recovery_key)
    -- A word processor turns hyphens into dashes (U+2010 to U+2015), and spaces into no-break spaces.
    local plain = recovery_key:gsub("\xE2\x80[\x90-\x95]", ""):gsub("\u{A0}", "")
    local text = plain:upper():gsub("[%s-]", ""):gsub("[OIL]", LOOKALIKES)
    if #text ~= RANDOM_CHARACTERS + CHECK_CHARACTERS then
        return nil, ("a recovery key has 32 letters and digits, not %d"):format(#text)
    end
    local random = text:sub(1, RANDOM_CHARACTERS)
    if random .. check_of(random) ~= text then return nil, "the recovery key has a typo" end
    return crypto.hex(crypto.hmac_sha256(random, "usher master key"))
end

--- Returns what `node.master_key()` identifies this key with, in hexadecimal.
---@param master_key string
---@return string
function M.id_of(master_key) return crypto.hex(crypto.hmac_sha256(master_key, "usher key id"):sub(1, 8)) end

return M
