--- The commands `invite` and `people`, with which admins and managers give staff their logins.
local audit = require "features.access.audit"
local erasures = require "features.erasures.erasures"
local logins = require "features.access.logins"
local staff = require "features.access.staff"

local NAME_BYTES_MAX, TTL_MS_MAX = 64, 30 * 86400000

local function check_manageable(tx, person)
    if staff.may_manage(tx.user, person) then return end
    deny { code = "NOPERM", message = "a manager can only manage people who have a staff role" }
end

local function for_response(person)
    return { name = person.name, email = person.email, access = staff.nearest_level(person),
        staff_role = person.staff_role, status = person.password and "active" or "invited",
        one_time_code = person.code ~= nil, created = person.created, created_by = person.created_by,
        expires_at = person.link and person.link.expires_at }
end

local function new_person(tx, req)
    if not (req.access or req.staff_role) then
        deny { code = "BADARG", message = "a new person needs --staff-role or --access",
            hint = ("invite %s --staff-role cashier"):format(req.name) }
    elseif #req.name > NAME_BYTES_MAX then
        deny { code = "BADARG", message = ("a name may have at most %d bytes"):format(NAME_BYTES_MAX) }
    elseif #logins.people(tx) >= logins.PEOPLE_MAX then
        deny { code = "LIMIT", message = ("a cluster can have at most %d people"):format(logins.PEOPLE_MAX),
            hint = "people remove NAME" }
    end
    return { name = req.name, created = tx.now, created_by = tx.user.name ~= "" and tx.user.name or nil }
end

local function invite(tx, req)
    if req.staff_role and req.access then
        deny { code = "BADARG", message = "--access and --staff-role cannot be combined" }
    elseif req.ttl < 1 or req.ttl > TTL_MS_MAX then
        deny { code = "BADARG", message = "--ttl must be more than 0 and at most 30d" }
    end
    local person = logins.person(tx, req.name)
    if person then check_manageable(tx, person) end
    if person and req.new then
        deny { code = "CONFLICT", message = ("the person '%s' already exists"):format(req.name) }
    end
    person = person or new_person(tx, req)
    local access = req.staff_role and "public" or req.access
    if access and (access ~= person.access or req.staff_role ~= person.staff_role) then
        person.access, person.staff_role = access, req.staff_role
        check_manageable(tx, person)
        logins.end_all(tx, logins.user_of(person.name)) -- They have the old rights.
        logins.void_links(tx, logins.user_of(person.name))
    end
    if req.email then logins.set_email(tx, person, req.email) end
    local token, hash = tx:new_secret()
    person.link, person.invited_by = { hash = hash, expires_at = tx.now + req.ttl }, tx.user.name
    logins.save(tx, person)
    audit.record(tx, "key", "invited", person.name,
        person.staff_role and { staff_role = person.staff_role } or { access = person.access })
    local response = for_response(person)
    response.link = "/staff#invite=" .. token
    return response
end

local function named_person(tx, req)
    local person = logins.person(tx, req.name)
    if not person then deny { code = "NOTFOUND", message = ("there is no person '%s'"):format(req.name) } end
    check_manageable(tx, person)
    return person
end

local actions = {}

function actions.list(tx)
    local list = json.list {}
    for _, person in ipairs(logins.people(tx)) do
        if staff.may_manage(tx.user, person) then list[#list + 1] = for_response(person) end
    end
    return list
end

local function removal_response(tx, name)
    local direct, indirect = staff.created_by(tx, logins.user_of(name))
    return { name = name, removed = true, created_keys = direct, indirect_keys = indirect }
end

function actions.remove(tx, req)
    local person = named_person(tx, req)
    logins.remove(tx, person)
    -- Restoring an older backup would bring the person back, as it would a revoked key.
    erasures.record(tx, { kind = "key", hash = erasures.hash(logins.erasure_of(person)) })
    erasures.schedule_purge(tx)
    audit.record(tx, "key", "revoked", person.name)
    return removal_response(tx, person.name)
end

function actions.logout(tx, req)
    if req.profile_user and tx.user.staff_role then
        deny { code = "NOPERM", message = "--profile-user needs access `admin`" }
    end
    local count = logins.end_all(tx, req.profile_user and req.name or logins.user_of(named_person(tx, req).name))
    if count > 0 then audit.record(tx, "key", "logged-out", req.name) end
    return { name = req.name, logins = count }
end

return {
    command {
        name = "invite", group = "cluster", kind = "transaction", access = "admin", staff_role = "manager",
        since = "0.4.0", response = "StaffMember",
        summary = "Create a link with which a person chooses a password",
        example = "invite ann --staff-role cashier",
        description = [[Returns the path of a link for choosing a password. Put the site's address before it, and give
            it to the person. The link works once, and is shown only once. For a person who exists, it replaces the
            earlier link, and the options change their address or rights. Their one-time code stays required.

            A manager can invite only people with a staff role.]],
        args = { { "name", "customer", personal = true,
            help = "the person's name in reports and in the audit trail" } },
        options = {
            { "email", "string", personal = true, means = "email", meta = "ADDRESS",
                help = "the address to log in with; if absent, the link asks" },
            { "access", "one_of", choices = { "operator", "admin" }, help = "the person's access level" },
            { "staff-role", "one_of", choices = staff.ROLES, help = "the staff role, instead of an access level" },
            { "ttl", "duration", default = "7d", help = "how long the link works, at most 30d" },
            { "new", "bool", help = "fail if the person exists" },
        },
        errors = {
            BADARG = "A new person gets no rights, both kinds of rights are given, or a value is invalid.",
            NOPERM = "A manager invites a person without a staff role.",
            CONFLICT = "The address is taken, or the name is taken with `--new`.",
            LIMIT = "There are already 1,000 people.",
        },
        run = invite,
        again = function(tx, req) return for_response(named_person(tx, req)) end, -- Without the link.
    },
    command {
        name = "people", group = "cluster", kind = "transaction", access = "admin", staff_role = "manager",
        since = "0.4.0", response = "StaffMember[]|StaffRemoved|LoggedOut",
        summary = "List, log out and remove the people who were invited",
        example = "people",
        description = [[`logout` ends a person's logins in all browsers, and `remove` also deletes the person and
            voids the links that they have made. Both take effect on every node.
            A manager can manage only people with a staff role.]],
        args = {
            { "action", "one_of", choices = { "list", "logout", "remove" }, default = "list", help = "what to do" },
            { "name", "string", selects = true, means = "user", optional = true, help = "the person's name" },
        },
        options = {
            { "profile-user", "bool", help = "with logout: the name is that of a user in the profile, or key:NAME" },
        },
        errors = {
            BADARG = "`logout` or `remove` is used without a name, or `--profile-user` without `logout`.",
            NOPERM = "A manager names a person without a staff role, or uses `--profile-user`.",
            NOTFOUND = "There is no person with this name.",
        },
        run = function(tx, req)
            if req.action ~= "list" and not req.name then
                deny { code = "BADARG", message = "the name is missing", hint = ("people %s ann"):format(req.action) }
            elseif req.profile_user and req.action ~= "logout" then
                deny { code = "BADARG", message = "--profile-user works only with `people logout`" }
            end
            return actions[req.action](tx, req)
        end,
        again = function(tx, req)
            if req.action == "list" then return actions.list(tx) end
            return req.action == "remove" and removal_response(tx, req.name) or { name = req.name, logins = 0 }
        end,
    },
}
