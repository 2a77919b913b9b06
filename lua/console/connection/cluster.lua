--- Finds the cluster that a command line refers to, and connects to it.
local connections = require "console.connection.connection"
local host = require "base.host"
local native = require "console.native"
local own_node = require "console.connection.own_node"
local program = require "console.program"

local M = {}

--- How long to wait for a node whose answer is optional.
M.PROBE_MS = 1000

--- Returns the addresses from --at, or from $USHER_ADDR if there is no --config either. Returns nil if the addresses
--- come from the profile.
local function given_addresses(o)
    if o.at == "" then program.fail("BADARG", "--at is empty", "give an address, or leave the option out") end
    local text = o.at or not o.profile and os.getenv "USHER_ADDR"
    return text and text ~= "" and text or nil
end

--- Tells whether the user has named a cluster, by its addresses or by its configuration.
---@param o Invocation
function M.is_named(o) return (given_addresses(o) or o.profile or o.file) ~= nil end

--- Returns the options that have chosen the cluster, quoted for a shell. A suggested command needs them, or it could
--- reach another cluster.
---@param o Invocation
---@return string[]
function M.typed_options(o)
    local words = {}
    for _, option in ipairs { "--at", "--file", "--config", "--ca" } do
        local value = o[require("console.forms").CLIENT_OPTIONS[option].key]
        words[#words + 1] = value and option .. " " .. program.shell_word(value) or nil
    end
    return words
end

--- Logs in as the profile's `login`, unless the user gives other credentials. Only its own nodes get the password.
---@param profile Profile
local function use_login(o, profile)
    local login, is_listed = host.json.decode(profile.json).login, {}
    local has_password = (os.getenv "USHER_PASSWORD" or "") .. (os.getenv "USHER_PASSWORD_FILE" or "") ~= ""
    if not login or o.user and (o.user ~= login or has_password) then return end
    for _, address in ipairs(profile.nodes) do is_listed[address], is_listed["rediss://" .. address] = true, true end
    for _, address in ipairs(o.addresses) do
        if not is_listed[address] then return end
    end
    native.trust_profile(profile)
    o.user, o.password, o.is_profile_login = login, native.profile_password(profile, login), true
end

--- Sets `o.addresses`, and chooses the certificates to trust for them and the login.
---@param o Invocation
function M.find(o)
    if o.authority then native.trust_file(o.authority) end
    local text = given_addresses(o)
    if not text then
        local profile = native.load_profile(o.file, o.profile)
        local _ <close> = profile.handle
        native.trust_profile(profile)
        o.addresses, o.profile_name = profile.nodes, o.profile or "default"
        use_login(o, profile)
        return own_node.find(o, profile)
    end
    local addresses = {}
    for address in text:gmatch "[^,]+" do addresses[#addresses + 1] = address end
    if not addresses[1] then program.fail("BADARG", ("`%s` does not contain an address"):format(text)) end
    native.trust_profile_later { file = o.file, profile = o.profile }
    o.addresses, o.profile_name = addresses, o.profile
    local profile = program.try(native.load_profile, o.file, o.profile)
    local _ <close> = profile and profile.handle
    if profile then use_login(o, profile) end
    own_node.find(o, profile)
end

--- Finds the cluster's addresses and asks for the user's password, unless that has been done.
---@param o Invocation
function M.resolve(o)
    if not o.addresses then program.amending(program.as_wrong_name, M.find, o) end
    o.password = o.password or native.read_password(o.user)
end

--- Connects to the first node that can be reached.
---@param o Invocation
---@param timeout_ms? integer The time for one command with its retries. The default is 30 s.
---@return Connection
function M.connect(o, timeout_ms)
    M.resolve(o)
    return connections.open(o, timeout_ms)
end

--- Connects to a node that may run this command line.
---@param o Invocation
---@param words string[]
---@return Connection
function M.connect_for(o, words)
    local connection = M.connect(o)
    local subject = own_node.is_elsewhere(o, connection) and own_node.subject(connection, words)
    if not subject then return connection end
    -- The machine's node may have been passed over because it is outside the cluster.
    local own = o.own[1] and program.try(connections.open, { addresses = o.own, user = o.user, password = o.password })
    connection:close()
    if not own then own_node.check_elsewhere(o, connection, words[1], subject) end
    return own or connection
end

--- Tells whether the cluster has a user-defined command of this name. Only built-in commands have the field `since`.
---@param connection Connection
---@param name string
function M.defines(connection, name)
    local response = program.try(connection.definitions, connection)
    for _, definition in ipairs(response and host.json.decode(response) or {}) do
        if definition.name == name then return not definition.since end
    end
    return false
end

return M
