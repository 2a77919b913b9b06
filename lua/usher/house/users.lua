--- Checks the users as whom a test sends commands.
local shapes = require "base.shapes"
local words = require "usher.house.words"

local M = {}

M.ADMIN = { name = "test", access = "admin" }

local USER = { name = true, access = true, staff_role = true, roles = true, guest = true, address = true }
M.STAFF_ACCESS = { door = "client", cashier = "operator", manager = "operator" }
local ACCESS = { public = true, client = true, operator = true, admin = true }

--- Returns an error message if `user` is not a valid user, so that a typo does not silently select other permissions.
function M.user_error(user)
    if type(user) ~= "table" then return "a user must be a table { access =, roles = { ... }, name = }" end
    local problem = shapes.unknown_key(user, USER)
    if problem then return "user: " .. problem end
    if user.access ~= nil and not ACCESS[user.access] then
        return ("there is no access level '%s'; there are public, client, operator, admin"):format(
            tostring(user.access))
    end
    if user.staff_role ~= nil and not M.STAFF_ACCESS[user.staff_role] then
        return ("there is no staff role '%s'; there are door, cashier, manager"):format(tostring(user.staff_role))
    end
    local roles = user.roles or {}
    local is_list = type(roles) == "table" and (next(roles) == nil or #roles > 0)
    if not is_list then return "a user's roles must be a list of names" end
end

--- Returns the option `user`, or nil if it is absent. Fails the test at the spec's line if it is invalid.
function M.user_of(options)
    local user = options and options.user
    local wrong = user ~= nil and M.user_error(user)
    if wrong then words.fail(wrong) end
    return user
end

return M
