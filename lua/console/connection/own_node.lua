--- Keeps a command about one node, such as `drain`, from reaching another machine's node that the user did not name.
local native = require "console.native"
local program = require "console.program"

local M = {}

local function without_scheme(address) return (address:gsub("^rediss?://", "")) end

local function is_interface(address)
    local name = address:match "^%[(.*)%]:%d+$" or address:match "^(.*):%d+$"
    return name and native.can_listen(name, 0)
end

local function those(addresses, is_own)
    local own = {}
    for _, address in ipairs(addresses) do own[#own + 1] = is_own(without_scheme(address)) and address or nil end
    return own[1] and own
end

--- Sets `o.own`, and moves those addresses to the front of `o.addresses`. A data directory counts first, because a
--- node's address may be forwarded to the machine.
---@param o Invocation
---@param profile? Profile
function M.find(o, profile)
    if o.at or #o.addresses == 1 then return end
    local function has_data(address)
        return profile and native.file_kind(("%s/%s/%s"):format(profile.data, profile.name, address)) == "folder"
    end
    local own = those(o.addresses, has_data) or those(o.addresses, is_interface) or {}
    local ordered, is_own = program.join(own), {}
    for _, address in ipairs(own) do is_own[address] = true end
    for _, address in ipairs(o.addresses) do ordered[#ordered + 1] = not is_own[address] and address or nil end
    o.own, o.addresses = own, ordered
end

--- Returns the `about_node` of a command line.
---@param connection Connection
---@param words string[]
---@return "reports"|"changes"|nil
function M.subject(connection, words)
    local definition = require "console.connection.definition_of"(connection, words[1])
    return definition and not program.has_option(words, "--cluster") and definition.about_node or nil
end

--- Returns whether the connection has fallen to a node of another machine.
---@param o Invocation
---@param connection Connection
---@return boolean
function M.is_elsewhere(o, connection) return o.own ~= nil and connection.at > #o.own end

--- Raises an error unless another machine's node may run the command. That is so for a report on a machine that has no
--- node, such as one for monitoring.
---@param o Invocation
---@param connection Connection
---@param name string
---@param subject? "reports"|"changes"
function M.check_elsewhere(o, connection, name, subject)
    local hint = "name a node with --at, such as --at " .. connection:address()
    if subject and o.own[1] then
        program.fail("UNREACHABLE", ("`%s` is about one node, and there is no connection to this machine's node, %s")
            :format(name, o.own[1]), "start it, or " .. hint)
    elseif subject == "changes" then
        program.fail("BADARG", ("`%s` is about one node, and this machine has none"):format(name), hint)
    elseif subject then
        program.note(("this machine has no node, so %s responds"):format(connection:address()))
    end
end

return M
