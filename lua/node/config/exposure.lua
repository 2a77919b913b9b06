--- What a profile must have once other machines can reach its nodes.
local M = {}

local SECRET_CHARACTERS_MIN = 24 -- As for the cluster's own certificates (src/net/tls/authority.h).

local function host_of(address) return address:match "^(.*):%d+$":lower() end

---@param address string
---@return boolean
local function is_loopback(address)
    local host = host_of(address)
    return host == "localhost" or host == "[::1]" or host:find "^127%.%d+%.%d+%.%d+$" ~= nil
end
M.is_loopback = is_loopback

local function spans_machines(nodes)
    for _, address in ipairs(nodes) do
        local is_beside_first = host_of(address) == host_of(nodes[1]) or is_loopback(address) and is_loopback(nodes[1])
        if not is_beside_first then return true end
    end
    return false
end

local function accepts_remote_logins(profile)
    if not (profile.secret and next(profile.users or {})) then return false end
    if profile.web and not is_loopback(profile.web.listen) then return true end
    for _, address in ipairs(profile.listen and { profile.listen } or profile.nodes) do
        if not is_loopback(address) then return true end
    end
    return false
end

--- Appends to `problems` what makes a validated profile unsafe.
---@param name string
---@param profile table
---@param declines_tls boolean The profile says `tls = false`.
---@param problems string[]
function M.check(name, profile, declines_tls, problems)
    if accepts_remote_logins(profile) and not (profile.tls or declines_tls) then
        problems[#problems + 1] = name .. ".tls: is missing, so passwords from other machines would travel as plain "
            .. 'text; write tls = "auto" or set `acme`, or write tls = false if the network is private'
    end
    for _, secret in ipairs(spans_machines(profile.nodes) and profile.secret or {}) do
        if #secret < SECRET_CHARACTERS_MIN then
            problems[#problems + 1] = ("%s.secret: needs at least %d characters on several machines; generate one with "
                .. "`openssl rand -hex 32`, and rotate to it if the cluster runs (docs/operate/configure.md)")
                :format(name, SECRET_CHARACTERS_MIN)
            break
        end
    end
end

return M
