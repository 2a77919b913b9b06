--- The command `key`, which manages API keys for HTTP clients. Only the hash of a key is stored. It is kept in the
--- policy's key-value store under a prefix that `set` cannot write, and net/http/guard/http_login.c reads it.
local PREFIX = "\1key:"
local LEVELS = { "public", "client", "operator", "admin" }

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

local actions = {}

--- Implements `key create`. It stores only the hash, so the response is the only place where the key appears.
function actions.create(tx, req)
    need_name(req)
    if find(tx, req.name) then
        deny { code = "CONFLICT", message = ("the key '%s' already exists"):format(req.name),
            hint = ("key revoke %s"):format(req.name) }
    end
    local secret, sha = tx:new_secret()
    local access = req.access or "client"
    tx:set(PREFIX .. sha, { name = req.name, access = access, created = tx.now })
    return { name = req.name, access = access, key = secret }
end

--- Implements `key revoke`, which deletes an API key by name.
function actions.revoke(tx, req)
    need_name(req)
    local stored_key = find(tx, req.name)
    if not stored_key then deny { code = "NOTFOUND", message = ("there is no key '%s'"):format(req.name) } end
    tx:set(stored_key, nil)
    return { name = req.name, revoked = true }
end

--- Implements `key list`, which returns the records of all API keys sorted by name.
function actions.list(tx)
    local list = json.list {}
    each(tx, function(_, value) list[#list + 1] = value end)
    table.sort(list, function(a, b) return a.name < b.name end)
    return list
end

return {
    command {
        name = "key", group = "cluster", kind = "transaction", access = "admin",
        since = "0.2.0", response = "Key|Key[]|KeyRevoked",
        summary = "Create, list and revoke API keys",
        example = "key create shop",
        description = [[Manages the keys that HTTP clients send as `Authorization: Bearer KEY`. A key is shown only
            once, when it is created. Usher stores only its hash. Revoking a key takes effect on every node.]],
        args = {
            { "action", "one_of", choices = { "create", "list", "revoke" }, default = "list", help = "what to do" },
            { "name", "customer", optional = true, help = "the key's name, which you choose" },
        },
        options = {
            { "access", "one_of", choices = LEVELS, help = "the access level of a new key; defaults to client" },
        },
        errors = {
            BADARG = "`create` or `revoke` is used without a name.",
            NOTFOUND = "There is no key with this name to revoke.",
            CONFLICT = "A key with this name already exists.",
        },
        run = function(tx, req) return actions[req.action](tx, req) end,
        again = function(tx, req) -- A repeated request does not get the secret again.
            if req.action == "list" then return actions.list(tx) end
            if req.action == "create" then return { name = req.name, access = req.access or "client" } end
            return { name = req.name, revoked = true }
        end,
    },
}
