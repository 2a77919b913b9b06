--- Repeats the revocation of an API key and the removal of a person of the staff.
local audit = require "features.access.audit"
local logins = require "features.access.logins"
local stored = require "features.access.stored"

---@type Erasing
return {
    api_key = function(tx, key, is_revoked)
        if not is_revoked(key:sub(#stored.api_key.prefix + 1)) then return false end
        local name = tx:get(key).name
        audit.record(tx, "key", "revoked", name)
        logins.void_links(tx, "key:" .. name)
        tx:set(key, nil)
        return true
    end,
    person = function(tx, key, is_revoked)
        local person = tx:get(key)
        if not is_revoked(logins.erasure_of(person)) then return false end
        audit.record(tx, "key", "revoked", person.name)
        logins.remove(tx, person)
        return true
    end,
}
