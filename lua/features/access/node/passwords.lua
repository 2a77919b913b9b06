--- Checks and hashes the passwords of people. `node` is the table that built-in node commands receive.
local crypto = require "usher.crypto"

local M = {}

local ITERATIONS = 600000 -- Of PBKDF2-HMAC-SHA256, as for the users in the profile.
local CHARACTERS_MIN, DIFFERENT_MIN, BYTES_MAX = 12, 5, 1024
M.BITS_MIN = 25 -- About 30 million guesses, far more than the limit on failed logins allows.
--- What a guesser tries besides the English lists of zxcvbn.
local KNOWN_WORDS = "usher passwort kennwort willkommen qwertz motdepasse bonjour azerty contraseña contrasena"
local WAITING_MAX, WAIT_MS = 32, 20000

---@class StoredPassword
---@field salt string
---@field iterations integer
---@field hash string

--- The deadlines of the tasks that wait for their turn to hash. The entry of a task that was cancelled runs out.
local waiting = {}

local function busy() error({ code = "BUSY", message = "too many logins are waiting on this node" }, 0) end

local function hash(node, password, salt, iterations)
    local count, ticket = 0, {}
    for other, deadline in pairs(waiting) do
        if deadline < now() then waiting[other] = nil else count = count + 1 end
    end
    if count >= WAITING_MAX then busy() end
    local deadline = now() + WAIT_MS
    waiting[ticket] = deadline
    local result = node.hash_password(password, salt, iterations)
    while not result and now() < deadline do
        sleep "20ms"
        result = node.hash_password(password, salt, iterations)
    end
    waiting[ticket] = nil
    return result or busy()
end

--- Returns why a person cannot choose this password, or nil.
---@param node table
---@param password string
---@param email string
---@return string?
function M.problem(node, password, email)
    if #password > BYTES_MAX or (utf8.len(password) or 0) < CHARACTERS_MIN then
        return ("a password needs at least %d characters, and at most %d bytes"):format(CHARACTERS_MIN, BYTES_MAX)
    end
    local seen, different = {}, 0
    for _, character in utf8.codes(password) do
        different, seen[character] = different + (seen[character] and 0 or 1), true
    end
    local is_counting = ("1234567890"):rep(3):find(password, 1, true)
    local words = {}
    for word in ("%s %s"):format(KNOWN_WORDS, email:lower()):gmatch "[%w\128-\255]+" do words[#words + 1] = word end
    if different < DIFFERENT_MIN or is_counting or password:lower() == email:lower()
        or node.password_bits(password, words) < M.BITS_MIN then
        return "this password is too easy to guess; use several unrelated words"
    end
end

---@param node table
---@param password string
---@return StoredPassword
function M.store(node, password)
    local salt = crypto.hex(crypto.random(16))
    return { salt = salt, iterations = ITERATIONS, hash = hash(node, password, salt, ITERATIONS) }
end

--- Returns whether a password is correct. It takes just as long without `stored`, so that the delay does not reveal
--- who has a login.
---@param node table
---@param password string
---@param stored? StoredPassword
---@return boolean
function M.matches(node, password, stored)
    if #password > BYTES_MAX then return false end
    stored = stored or { salt = ("0"):rep(32), iterations = ITERATIONS, hash = "" }
    return crypto.equal(hash(node, password, stored.salt, stored.iterations) --[[@as string]], stored.hash)
end

return M
