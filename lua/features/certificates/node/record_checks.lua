--- The checks of `doctor` that `web.url` has the right port, and that this cluster responds at every address in its DNS
--- record. A timer does the lookups, because `doctor` must not wait for a resolver that hangs.
-- luacheck: read globals now sleep

local M = {}

local AGE_MS, WAIT_MS, POLL_SECONDS = 50000, 4000, 0.02

---@alias ShopAddress { ip: string, accepts: boolean, matches?: boolean }

local last ---@type { host: string, at: integer, addresses: ShopAddress[], port?: string }?
local is_wanted, has_reached = false, {} -- The latter has each host at which this cluster has responded.

local function is_local(host) return host == "localhost" or host:find "^127%.[%d.]+$" ~= nil end

--- Returns the shop's host and port, unless the host is reserved for examples, or is neither local nor a DNS name.
local function shop_of(node)
    local scheme, host, port = ((node.config().web or {}).url or ""):match "^(https?)://([%w._-]+):?(%d*)"
    local dotted = "." .. (host or "")
    if not (dotted:find "%w%.%a[%w-]*$" or host and is_local(host)) or dotted:find "%.example$"
        or dotted:find "%.invalid$" or dotted:find "%.example%.%a%a%a$" then
        return nil
    end
    return host, port ~= "" and port or scheme == "https" and "443" or "80"
end

local function any_accepts(addresses)
    for _, address in ipairs(addresses or {}) do
        if address.accepts then return true end
    end
    return false
end

--- Returns the port of `web.listen` if the shop's host accepts connections there. In a container, the local host is
--- not the buyer's, and has other ports.
local function working_port(node, host)
    local own_host, port = node.config().web.listen:match "^(.*):(%d+)$"
    if is_local(host) and not is_local(own_host) then return nil end
    return any_accepts(node.try_addresses(host, port)) and port or nil
end

--- Returns a URL of the shop, and the body with which only this cluster responds to it. No cache has it yet.
local function challenge(node, host)
    local status, text = node.status(), tostring(now())
    if is_local(host) then return end
    local crypto = require "usher.crypto"
    return ("%s/page/proof/%s"):format(node.config().web.url:gsub("/$", ""), text),
        crypto.hex(crypto.sha256(status.cluster .. ":" .. text))
end

--- Tries the addresses if `doctor` has asked for that. Calls must not overlap.
function M.tick(node)
    if not is_wanted then return end
    local host, port = shop_of(node)
    if not host then
        last, is_wanted = nil, false
        return
    end
    local addresses = node.try_addresses(host, port, challenge(node, host)) or {}
    local is_doubtful = addresses[1] and (is_local(host) or not has_reached[host]) and not any_accepts(addresses)
    last = { host = host, addresses = addresses, port = is_doubtful and working_port(node, host) or nil, at = now() }
    is_wanted = false
end

---@type HealthCheck
function M.check(view)
    -- `init` has just checked the record of a single node that has only now started.
    if not shop_of(view.node) or #view.members == 1 and view.status.uptime_ms < AGE_MS then return end
    is_wanted = is_wanted or view.pings or not last or math.abs(now() - last.at) > AGE_MS
    for _ = 1, view.pings and WAIT_MS // (POLL_SECONDS * 1000) or 0 do
        if is_wanted then sleep(POLL_SECONDS) end
    end
    if not last then return end
    local rows = {}
    rows[1] = last.port and { check = "url", status = "warn", grace_minutes = 1,
        text = ("links and payments lead buyers to %s, where nothing accepts connections; this node has port %s")
            :format(view.node.config().web.url, last.port),
        advice = "correct the port in `web.url` and restart, or start the proxy that serves it" } or nil
    local dead, foreign, faults = {}, {}, {}
    for _, address in ipairs(last.addresses) do
        if address.accepts and address.matches ~= false then has_reached[last.host] = true
        else table.insert(address.accepts and foreign or dead, address.ip) end
    end
    -- Behind some routers, a machine never reaches its own public address.
    if not (has_reached[last.host] or foreign[1]) or is_local(last.host) then return rows end
    faults[1] = foreign[1] and table.concat(foreign, ", ") .. ", where this cluster does not respond"
    faults[#faults + 1] = dead[1] and table.concat(dead, ", ") .. ", where nothing accepts connections"
    local is_lost = has_reached[last.host] and #dead + #foreign == #last.addresses
    local row = { check = "dns", status = is_lost and "error" or faults[1] and "warn" or "ok", advice = "" }
    if row.status == "ok" then
        row.text = (last.addresses[1].matches and "this cluster responds at every address of %s"
            or "every address of %s accepts connections"):format(last.host)
    else
        row.text = faults[1] and ("%s leads buyers to %s"):format(last.host, table.concat(faults, ", and to "))
            or last.host .. " no longer has an address"
        row.advice, row.grace_minutes = foreign[1] and "correct the DNS record, or make the proxy there pass "
            .. "`/page/` to this cluster" or "start that machine, or correct the DNS record", 2
    end
    rows[#rows + 1] = row
    return rows
end

return M
