--- The text of the profile that `usher init` writes. What differs between machines is in one table at the top, so a
--- joining machine can take the rest as it is, with the operator's later changes.
local additions = require "features.setup.additions"

local M = {}

local MACHINE = "\nlocal machine = %b{}"
local NEW_LINE = "\n        "

local ARCHIVE = 'archive = machine.data .. "/archive",'
local PROXY_TLS = 'tls = { plain = "all" }, -- Machines join over TLS, and the proxy uses plain HTTP.'
local NO_CONTACTS = "-- This copy has no contact details, and so no archive."

local TEMPLATE = [[
-- Check changes with `usher config check`.%s
local machine = {}

-- Keep the rest the same on all machines.
return {
    default = {
        nodes = machine.nodes,
        peers_file = machine.peers .. "/list", -- The node records here who joins later.
        listen = machine.listen,
        data = machine.data,
        archive = machine.data .. "/archive",
        web = { listen = machine.web, url = %q%s },%s
        secret = file(machine.secrets .. "/cluster"),
        master_key = file(machine.secrets .. "/master"),
        users = { root = { password = file(machine.secrets .. "/root"), access = "admin" } },
        login = "root", -- Whoever can read the secrets runs `usher` as this user.
    },
}
]]

local function filled(url, last_lines, web_keys)
    return TEMPLATE:format(additions.text("profile_note", " "), url, (web_keys or "") .. additions.text("web", ", "),
        last_lines)
end

local function without(text, part)
    local first, last = text:find(part, 1, true)
    return first and text:sub(1, first - 1) .. text:sub(last + 1) or text
end

--- Like `new`, for a node behind a reverse proxy.
---@param url string
---@param proxies string Their addresses, separated by commas.
---@return string
function M.behind_proxy(url, proxies)
    local quoted = proxies:gsub(" *([^, ]+) *", function(address) return (" %q"):format(address) end)
    return filled(url, NEW_LINE .. PROXY_TLS, (", proxies = {%s }"):format(quoted))
end

---@param text string
---@return boolean
function M.is_behind_proxy(text) return text:find "proxies *=" ~= nil and not text:find "acme *=" end

--- Returns a profile whose table `machine` is empty.
---@param url string
---@param acme? table<string, string|integer> `name` and the keys of `acme`, with `ca` among the secrets.
---@return string
function M.new(url, acme)
    if not acme then return filled(url, additions.text("trial", NEW_LINE)) end
    local fields = { ("domains = { %q }"):format(acme.name) }
    for _, key in ipairs { "email", "directory", "http_port" } do
        fields[#fields + 1] = acme[key] and ("%s = %q"):format(key, acme[key])
    end
    fields[#fields + 1] = acme.ca and ('ca = machine.secrets .. "/%s"'):format(acme.ca)
    return filled(url, NEW_LINE .. ("acme = { %s },"):format(table.concat(fields, ", ")))
end

--- Returns a profile for trying a restore. Its key opens backups but no stored secret.
---@param url string
---@return string
function M.for_trial_restore(url)
    return (M.new(url):gsub("master_key =",
        "trial = true, -- Keeps this copy from acting for the " .. additions.site()
        .. ". Do not remove it.\n        backup_key ="))
end

--- Makes a trial's profile state that it has no TLS.
---@param text string
---@return string
function M.without_tls(text)
    return (text:gsub(NEW_LINE .. "secret =", NEW_LINE .. "tls = false, -- A trial has no certificate.%0", 1))
end

--- Turns a new profile into that of a staging copy. It keeps its master key, for logins and its own certificate.
---@param text string
---@return string
function M.for_copy(text)
    local for_trial = additions.text("trial", NEW_LINE)
    return (without(text, for_trial):gsub(NEW_LINE .. "secret =", function(rest)
        return for_trial .. NEW_LINE .. "trial = true, -- Makes this a copy, until `usher promote`." .. rest
    end, 1))
end

--- Marks a copy as one without contact details. An archive would keep them.
---@param text string
---@return string
function M.without_contacts(text) return (text:gsub(ARCHIVE:gsub("%p", "%%%0"), NO_CONTACTS, 1)) end

---@param text string
---@return boolean
function M.lacks_contacts(text) return text:find(NO_CONTACTS, 1, true) ~= nil end

--- Takes out what makes a profile that of a copy or a trial.
---@param text string
---@return string
function M.promoted(text)
    return (without(text, additions.text("trial", NEW_LINE)):gsub("\n *trial = true, %-%-[^\n]*", "")
        :gsub("%f[%w_]trial *= *true *,?", ""))
end

---@param text string
---@return boolean
function M.has_machine(text) return text:find(MACHINE) ~= nil end

--- Replaces the table `machine` in a profile.
---@param text string
---@param machine Machine
---@return string
function M.for_machine(text, machine)
    local nodes = {}
    for i, address in ipairs(machine.nodes) do nodes[i] = ("%q"):format(address) end
    local lines = { "\nlocal machine = {",
        ("    nodes = { %s }, -- This is node %d."):format(table.concat(nodes, ", "), #nodes - 1) }
    for _, key in ipairs { "listen", "web", "data", "secrets", "peers" } do
        lines[#lines + 1] = machine[key] and ("    %s = %q,"):format(key, machine[key])
    end
    return (text:gsub(MACHINE, function() return table.concat(lines, "\n") .. "\n}" end, 1))
end

return M
