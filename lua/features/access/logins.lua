--- Stores the people of the staff and the logins of browsers. Only hashes of links and tokens are stored.
---
---   \1person:NAME           a Person
---   \1login:HASH            a Login, which src/net/http/guard/http_login.c reads for every request
---   \1logins:USER/NUMBER    the HASH of one of a user's logins; NUMBER sorts by age
local audit = require "features.access.audit"
local stored = require "features.access.stored"

local M = {}

local PERSON, LOGIN, LOGINS_OF = stored.person.prefix, stored.login.prefix, stored.logins_of.prefix
local LOGINS_MAX = 200 -- Per user. Many door devices can share one key.
local AUDIT_PAGE = 1000

M.PEOPLE_MAX = 1000
--- The user as whom the HTTP server runs the steps of a login.
M.STEPS_USER = "usher:logins"

---@class Person
---@field name string
---@field email? string
---@field access string "public" if the person has a staff role.
---@field staff_role? string
---@field created integer
---@field created_by? string
---@field invited_by? string The user who ran `invite` last. They have seen the link, and may have set the address.
---@field password? StoredPassword
---@field link? { hash: string, expires_at: integer } The invitation or reset link that is open.
---@field mailed_at? integer When the last reset link was made.
---@field code? { secret: string, step: integer } The sealed TOTP secret, and the time step of the last code used.
---@field new_code? string A sealed TOTP secret that the person has not confirmed yet.
---@field tries? { count: integer, since: integer } The codes that were tried since the last correct one.

---@class Login
---@field name string The user's name.
---@field access string
---@field staff_role? string
---@field expires_at integer
---@field key? string The hash of the API key with which the login began.
---@field stamp? string Ties the login to the password of a user in the profile (src/net/access.h).
---@field door? true The login has only the staff role `door`, whoever the user is.

---@param name string
---@return string user The name under which a person runs commands. It cannot be that of a profile's user or a key.
function M.user_of(name) return "person:" .. name end

---@param tx Tx
---@param name string
---@return Person?
function M.person(tx, name) return tx:get(PERSON .. name) end

---@param tx Tx
---@param person Person
function M.save(tx, person) tx:set(PERSON .. person.name, person) end

---@param tx Tx
---@return Person[] people Sorted by name.
function M.people(tx)
    local list = {}
    for i, key in ipairs(tx:keys(PERSON, nil, M.PEOPLE_MAX)) do list[i] = tx:get(key) end
    return list
end

--- Returns the person with this email address.
---@param tx Tx
---@param address string
---@return Person?
function M.with_email(tx, address)
    local normal = require("usher.email").normal
    local wanted = normal(address)
    for _, person in ipairs(M.people(tx)) do
        if person.email and normal(person.email) == wanted then return person end
    end
end

--- Gives a person an email address, or rejects the request.
---@param tx Tx
---@param person Person
---@param address any
function M.set_email(tx, person, address)
    if not require("usher.email").is_valid(address) then
        deny { code = "BADARG", message = "the email address must have the form ann@example.org" }
    end
    if (M.with_email(tx, address) or person).name ~= person.name then
        deny { code = "CONFLICT", message = "another person has this email address" }
    end
    person.email = address
end

---@param tx Tx
---@param hash string
---@return Login?
function M.login(tx, hash) return tx:get(LOGIN .. hash) end

--- Replaces a login, or ends it if `login` is nil.
---@param tx Tx
---@param hash string
---@param login? Login
function M.set_login(tx, hash, login) tx:set(LOGIN .. hash, login) end

--- Deletes a user's logins that have expired or for which `ends(hash)` is true. Returns the index keys of the others.
local function sweep(tx, user, ends)
    local kept = {}
    for _, key in ipairs(tx:keys(LOGINS_OF .. user .. "/", nil, LOGINS_MAX)) do
        local hash = tx:get(key)
        local login = M.login(tx, hash)
        if login and login.expires_at > tx.now and not ends(hash) then
            kept[#kept + 1] = key
        else
            M.set_login(tx, hash, nil)
            tx:set(key, nil)
        end
    end
    return kept
end

--- Stores a new login. If the user has too many, the oldest one ends.
---@param tx Tx
---@param hash string
---@param login Login
function M.start(tx, hash, login)
    local kept = sweep(tx, login.name, function() return false end)
    if #kept >= LOGINS_MAX then
        M.set_login(tx, tx:get(kept[1]), nil)
        tx:set(kept[1], nil)
    end
    M.set_login(tx, hash, login)
    tx:set(("%s%s/%015d%s"):format(LOGINS_OF, login.name, tx.now, hash:sub(1, 16)), hash)
end

local function each_key(tx, prefix, visit)
    local keys = {}
    repeat
        keys = tx:keys(prefix, keys[#keys])
        for _, key in ipairs(keys) do visit(key) end
    until #keys == 0
end

--- Ends the logins, links and pauses that began after `tx.now`.
---@param tx Tx
function M.set_back(tx)
    each_key(tx, LOGINS_OF, function(key)
        if tonumber(key:match "/(%d+)%x%x%x%x%x%x%x%x%x%x%x%x%x%x%x%x$") <= tx.now then return end
        M.set_login(tx, tx:get(key), nil)
        tx:set(key, nil)
    end)
    each_key(tx, PERSON, function(key)
        local person = tx:get(key)
        local has_link = person.link and (person.mailed_at or person.created) > tx.now
        local has_tries = person.tries and person.tries.since > tx.now
        if has_link then person.link = nil end
        if has_tries then person.tries.since = tx.now end
        local was_mailed = (person.mailed_at or 0) > tx.now
        if was_mailed then person.mailed_at = nil end
        if has_link or has_tries or was_mailed then M.save(tx, person) end
    end)
end

--- Ends all logins of a user, except the one with the hash `spared`. Returns how many were ended.
---@param tx Tx
---@param user string
---@param spared? string
---@return integer
function M.end_all(tx, user, spared)
    local count = 0
    sweep(tx, user, function(hash)
        if hash ~= spared then count = count + 1 end
        return hash ~= spared
    end)
    return count
end

--- Returns the text under which the removal of a person is in the list of erasures. A later person with the same name
--- has another text.
---@param person Person
---@return string
function M.erasure_of(person) return ("%s/%d"):format(M.user_of(person.name), person.created) end

--- Returns who last invited each person, as far as the newest audit entries tell.
local function audited_inviters(tx)
    local inviters = {}
    for _, entry in ipairs((audit.page(tx, { kind = "key", limit = AUDIT_PAGE }))) do
        if entry.action == "invited" then inviters[entry.subject] = inviters[entry.subject] or entry.user end
    end
    return inviters
end

--- Voids the open links of the people whom `user` has invited. Call it when that user loses their rights.
---@param tx Tx
---@param user string
function M.void_links(tx, user)
    local audited
    for _, person in ipairs(M.people(tx)) do
        local inviter = person.invited_by
        if person.link and not inviter then -- Version 0.4.0 did not store it.
            audited = audited or audited_inviters(tx)
            inviter = audited[person.name] or person.created_by
        end
        if person.link and inviter == user then
            person.link, person.invited_by = nil, user
            M.save(tx, person)
        end
    end
end

--- Deletes a person, their logins and the links that they have made.
---@param tx Tx
---@param person Person
function M.remove(tx, person)
    M.end_all(tx, M.user_of(person.name))
    tx:set(PERSON .. person.name, nil)
    M.void_links(tx, M.user_of(person.name))
end

return M
