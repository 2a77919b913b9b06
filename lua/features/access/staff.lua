--- Staff roles, for the checks that depend on a request's arguments. The node itself checks whether a role may run a
--- command at all (src/command/permission.h).
local stored = require "features.access.stored"

local M = {}

--- The roles in ascending order. Each may do everything that the ones before it may.
M.ROLES = { "door", "cashier", "manager" }

local RANKS = { door = 1, cashier = 2, manager = 3, none = 4 }
local LEVELS = { public = 0, guest = 0, client = 1, operator = 2, admin = 3 }
--- For each access level, the lowest staff role that may use a route with that level. It applies if the route declares
--- no `staff_role`. "none" means that no staff role is sufficient.
local DEFAULT_ROLES = { public = "door", guest = "door", client = "cashier", operator = "manager", admin = "none" }

--- Returns true if a user has at least the staff role `role`. A user who has no staff role passes only with the access
--- level operator or admin.
---@param user User
---@param role "door"|"cashier"|"manager"
---@return boolean
function M.has_role(user, role)
    if user.staff_role then return RANKS[user.staff_role] >= RANKS[role] end
    return LEVELS[user.access] >= LEVELS.operator
end

--- Rejects the request with NOPERM unless the user has at least the staff role `role`.
---@param tx Tx
---@param role "door"|"cashier"|"manager"
---@param what string What needs the role, such as "--override".
function M.require_role(tx, role, what)
    if M.has_role(tx.user, role) then return end
    deny { code = "NOPERM", message = ("%s needs the staff role `%s` or access `operator`"):format(what, role) }
end

--- Returns true if `user` may see, create and revoke a key or a person. A user with a staff role may manage only those
--- with the same or a lower staff role.
---@param user User
---@param record { staff_role?: string }
---@return boolean
function M.may_manage(user, record)
    return not user.staff_role or record.staff_role ~= nil and M.has_role(user, record.staff_role)
end

--- Returns the access level that `whoami` reports for a key or a person. A staff role is stored with "public".
---@param record { access: string, staff_role?: string }
---@return string
function M.nearest_level(record)
    if not record.staff_role then return record.access end
    return record.staff_role == "door" and "client" or "operator"
end

--- Returns the sorted names of the keys that the user `creator` has created and of the people whom they have invited,
--- and then of those that descend from them. A list is nil if the current user may manage none of it. `creator` may
--- have seen their secrets. They stay valid when `creator` is revoked, so that staff are not locked out during a
--- performance.
---@param tx Tx
---@param creator string
---@return string[]? direct
---@return string[]? indirect
function M.created_by(tx, creator)
    local made_by = {}
    for kind, prefix in pairs { key = stored.api_key.prefix, person = stored.person.prefix } do
        local keys = {}
        repeat
            keys = tx:keys(prefix, keys[#keys], 100)
            for _, key in ipairs(keys) do
                local record = tx:get(key)
                for _, field in ipairs { "created_by", "invited_by" } do
                    local maker = record[field] or ""
                    made_by[maker] = made_by[maker] or {}
                    made_by[maker][kind .. ":" .. record.name] = record
                end
            end
        until #keys < 100
    end
    local direct, indirect, users, is_seen = json.list {}, json.list {}, { creator }, { [creator] = true }
    for _, maker in ipairs(users) do
        local names = maker == creator and direct or indirect
        for user, record in pairs(made_by[maker] or {}) do
            if not is_seen[user] then
                is_seen[user], users[#users + 1] = true, user
                if M.may_manage(tx.user, record) then names[#names + 1] = record.name end
            end
        end
    end
    table.sort(direct)
    table.sort(indirect)
    return direct[1] and direct or nil, indirect[1] and indirect or nil
end

--- Returns true if `value` is valid as the `staff_role` of a command or a route.
---@param value any
---@return boolean
function M.is_requirement(value) return RANKS[value] ~= nil end

--- Returns the lowest staff role that may use a plugin's route, or "none" if no staff role may use it.
---@param route { access: string, staff_role?: string }
---@return string
function M.role_for(route) return route.staff_role or DEFAULT_ROLES[route.access] end

--- Returns true if a user may use a plugin's route.
---@param user User
---@param route { access: string, staff_role?: string }
---@return boolean
function M.may_use(user, route)
    if user.staff_role then return RANKS[user.staff_role] >= RANKS[M.role_for(route)] end
    return LEVELS[user.access] >= LEVELS[route.access]
end

return M
