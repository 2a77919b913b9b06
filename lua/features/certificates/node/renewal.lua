--- Gets a new certificate on the leader when one is due. A new leader starts again with a new order. The time of the
--- next attempt is in the cluster, so that restarts and elections do not use up the authority's rate limits.
-- luacheck: read globals http log now sleep usher
local acme = require "base.acme"
local capabilities = require "engine.capabilities"
local served = require "features.certificates.node.served"
local x509 = require "base.x509"

local M = {}

local ACCOUNT_PURPOSE = "acme account key"
local RETRY_SECONDS, RETRY_SECONDS_MAX, ASKED_WAIT_SECONDS_MAX = 60, 4 * 3600, 86400
local STORE_TRIES, MESSAGE_BYTES_MAX, CLOCK_SKEW_MS = 5, 400, 300000
local SPREAD_SECONDS, SPREAD_POLLS = 0.25, 20

-- Stands in for the stored time of the next attempt while the cluster takes no writes.
local paused_until_ms = 0

local function fail(message, hint) error({ message = message, hint = hint }, 0) end

local function store(step, data)
    local response, message
    for _ = 1, STORE_TRIES do
        response, message = usher.call("usher:store-certificate", step, json.encode(data))
        if response then return response end
        sleep(1)
    end
    return fail("cannot write to the cluster: " .. message)
end

local function is_everywhere(node, index)
    for _, member in ipairs(node.status().members) do
        if member.reachable and not member.self and member.match < index then return false end
    end
    return true
end

--- The authority may ask any node, and asks only once, so this waits for the followers.
local function publish(node, proofs)
    local index = store("proofs", proofs).index
    for _ = 1, SPREAD_POLLS do
        if is_everywhere(node, index) then break end
        sleep(SPREAD_SECONDS)
    end
    sleep(SPREAD_SECONDS + node.config().election_timeout_ms / 10000) -- The next heartbeat makes them apply it.
end

local function account_key(node, record)
    local key = record.account and node.unseal(ACCOUNT_PURPOSE, record.account)
    if not key then
        key = x509.new_key()
        store("account", { key = assert(node.seal(ACCOUNT_PURPOSE, key)) })
    end
    return key
end

--- Returns why a new certificate must not replace the old one, or nil.
---@param fields X509Fields?
---@param domains string[]
---@param now_ms integer
---@return string?
function M.fault_of(fields, domains, now_ms)
    if not fields then return "it is malformed" end
    local lacking = served.lacking(fields, domains)
    if lacking then return "it lacks " .. lacking end
    if fields.starts_ms > now_ms + CLOCK_SKEW_MS or served.renewal_ms(fields) <= now_ms then
        return "its dates do not fit the leader's clock"
    end
end

local function attempt(node, settings, record, still_leads)
    local key = x509.new_key()
    local chain = acme.obtain { directory = settings.directory, domains = settings.domains, email = settings.email,
        account_key = account_key(node, record), key = key, sleep = sleep,
        publish = function(proofs) if still_leads() then publish(node, proofs) end end,
        http = function(request)
            if not still_leads() then return nil, "this node is no longer the leader" end
            return http(request)
        end }
    local is_used, fault = false, M.fault_of(x509.read(chain), settings.domains, now())
    if not fault then is_used, fault = node.use_certificate(key .. chain) end
    if not is_used then fail("cannot use the authority's certificate: " .. fault) end
    store("issued", { chain = chain, key = assert(node.seal(served.KEY_PURPOSE, key)), directory = settings.directory })
    log.info("got a certificate for " .. table.concat(settings.domains, ", "))
end

local function record_failure(failure, subject, count)
    local seconds = math.max(math.min(RETRY_SECONDS << math.min(count - 1, 16), RETRY_SECONDS_MAX),
        math.min(failure.wait_seconds or 0, ASKED_WAIT_SECONDS_MAX))
    local message = failure.message:sub(1, MESSAGE_BYTES_MAX):gsub("[^ -~]+", " ")
    log.warn(("cannot get a certificate, and will try again in %d s: %s"):format(seconds, message))
    local is_stored = pcall(store, "failed", { message = message, hint = failure.hint or "check the leader's log",
        subject = subject, count = count, retry_ms = now() + seconds * 1000 })
    paused_until_ms = is_stored and 0 or now() + seconds * 1000
end

--- Makes an attempt if one is due. Calls must not overlap.
---@param node table The functions that C provides to built-in commands.
---@param settings table The profile's `acme`.
function M.tick(node, settings)
    local state = served.update(node, settings)
    if now() < math.max(state.due_ms, paused_until_ms) then return end
    local status = node.status()
    if status.role ~= "leader" or not status.ready or not capabilities.has(status, "acme") then return end
    if select(2, node.settings()) then return end -- Applying the settings allows the requests to the authority.
    -- A corrected profile is tried at once.
    local subject = table.concat({ settings.directory, settings.email or "", table.unpack(settings.domains) }, " ")
    local last = state.record.failure
    if last and last.subject ~= subject then last = nil end
    if last and now() < last.retry_ms then return end
    local function still_leads()
        local current = node.status()
        return current.role == "leader" and current.term == status.term
    end
    local ok, failure = pcall(attempt, node, settings, state.record, still_leads)
    if ok or not still_leads() then return end
    record_failure(type(failure) == "table" and failure or { message = tostring(failure) }, subject,
        last and last.count + 1 or 1)
end

return M
