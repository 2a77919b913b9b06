--- The command `key`, which manages API keys for HTTP clients. Usher stores only the hash of an API key's secret. The
--- hashes are in the policy's key-value store, under a prefix that the command `set` cannot write to.
--- src/net/http/guard/http_login.c reads them to authenticate requests.
local audit = require "features.access.audit"
local erasures = require "features.erasures.erasures"
local logins = require "features.access.logins"
local staff = require "features.access.staff"
local stored = require "features.access.stored"

local PREFIX = stored.api_key.prefix
local LEVELS = { "public", "client", "operator", "admin", "metrics" }

--- Calls visit(storage_key, record) for every stored API key.
local function each(tx, visit)
    local after
    repeat
        local keys = tx:keys(PREFIX, after, 100)
        for _, key in ipairs(keys) do visit(key, tx:get(key)) end
        after = keys[#keys]
    until #keys < 100
end

--- Returns the storage key of the API key with this name, or nil.
local function find(tx, name)
    local stored_key
    each(tx, function(key, value) if value.name == name then stored_key = key end end)
    return stored_key
end

--- Rejects a `key` request that does not name an API key.
local function need_name(req)
    if not req.name then deny { code = "BADARG", message = "the key needs a name", hint = "key create shop" } end
end

--- Modifies an API key's record for use in a response, and returns the record.
local function for_response(record)
    record.access = staff.nearest_level(record)
    return record
end

--- Builds the record for a new API key from a `key create` request.
local function new_record(req)
    -- A key with a staff role gets the lowest access level, so that only the role grants permissions.
    return { name = req.name, access = req.staff_role and "public" or req.access or "client",
        staff_role = req.staff_role }
end

--- Rejects the request unless the current user may manage the API key that `record` describes.
local function check_manageable(tx, record)
    if staff.may_manage(tx.user, record) then return end
    deny { code = "NOPERM", message = "a manager can only create and revoke keys that have a staff role" }
end

local actions = {}

--- Implements `key create`, which creates an API key. Only the hash of the secret is stored, so this response is the
--- only chance to see the secret.
function actions.create(tx, req)
    need_name(req)
    if req.staff_role and req.access then
        deny { code = "BADARG", message = "--access and --staff-role cannot be combined" }
    end
    local record = new_record(req)
    check_manageable(tx, record)
    if find(tx, req.name) then
        deny { code = "CONFLICT", reason = "key_exists", values = { name = req.name },
            message = ("the key '%s' already exists"):format(req.name),
            hint = ("key revoke %s"):format(req.name) }
    end
    local secret, sha = tx:new_secret()
    record.created, record.created_by = tx.now, tx.user.name ~= "" and tx.user.name or nil
    tx:set(PREFIX .. sha, record)
    audit.record(tx, "key", "created", req.name,
        req.staff_role and { staff_role = req.staff_role } or { access = record.access })
    -- Turn the record into the response, which has the secret but not the time or the creator.
    record.created, record.created_by, record.key = nil, nil, secret
    return for_response(record)
end

local function revoke_response(tx, name)
    local direct, indirect = staff.created_by(tx, "key:" .. name)
    return { name = name, revoked = true, created_keys = direct, indirect_keys = indirect }
end

--- Implements `key revoke`, which deletes an API key by name.
function actions.revoke(tx, req)
    need_name(req)
    local stored_key = find(tx, req.name)
    if not stored_key then deny { code = "NOTFOUND", message = ("there is no key '%s'"):format(req.name) } end
    check_manageable(tx, tx:get(stored_key))
    tx:set(stored_key, nil)
    logins.void_links(tx, "key:" .. req.name)
    -- Record the revocation, because restoring an older backup would bring the API key back. After a restore, the
    -- operator can use the record to revoke the key again. `stored_key` is PREFIX followed by the secret's hash.
    erasures.record(tx, { kind = "key", hash = erasures.hash(stored_key:sub(#PREFIX + 1)) })
    audit.record(tx, "key", "revoked", req.name)
    return revoke_response(tx, req.name)
end

--- Implements `key list`, which returns the API keys that the user may manage, sorted by name.
function actions.list(tx)
    local list = json.list {}
    each(tx, function(_, record)
        if staff.may_manage(tx.user, record) then list[#list + 1] = for_response(record) end
    end)
    table.sort(list, function(a, b) return a.name < b.name end)
    return list
end

return {
    command {
        name = "key", group = "cluster", kind = "transaction", access = "admin",
        staff_role = "manager",
        since = "0.2.0", response = "Key|Key[]|KeyRevoked",
        summary = "Create, list and revoke API keys",
        example = "key create shop",
        description = [[Manages the keys that HTTP clients send as `Authorization: Bearer KEY`. A key is shown only
            once, when it is created. Usher stores only its hash. Revoking a key takes effect on every node. If the
            revoked key was used to create other keys, those other keys keep working, and the response lists them in
            `created_keys`. A key with `--access metrics` can read `/metrics` and nothing else.

            A manager can list, create and revoke only keys that have a staff role.]],
        args = {
            { "action", "one_of", choices = { "create", "list", "revoke" }, default = "list", help = "what to do" },
            { "name", "customer", selects = true, optional = true, help = "the key's name, which you choose" },
        },
        options = {
            { "access", "one_of", choices = LEVELS, help = "the access level of a new key; defaults to client" },
            { "staff-role", "one_of", choices = { "door", "cashier", "manager" },
                help = "the staff role of a new key, instead of an access level" },
        },
        errors = {
            BADARG = "`create` or `revoke` is used without a name, or both `--access` and `--staff-role`.",
            NOPERM = "A manager creates or revokes a key without a staff role.",
            NOTFOUND = "There is no key with this name to revoke.",
            CONFLICT = "A key with this name already exists.",
        },
        run = function(tx, req) return actions[req.action](tx, req) end,
        again = function(tx, req) -- A repeated request does not get the secret again.
            if req.action == "list" then return actions.list(tx) end
            if req.action == "create" then return for_response(new_record(req)) end
            return revoke_response(tx, req.name)
        end,
    },
}
