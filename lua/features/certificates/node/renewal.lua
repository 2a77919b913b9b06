--- Gets a new certificate on the leader when one is due. The order and the time of the next attempt are in the
--- cluster, so that failures, restarts and elections do not use up the authority's rate limits.
-- luacheck: read globals http log now sleep usher
local acme = require "base.acme"
local served = require "features.certificates.node.served"
local x509 = require "base.x509"

local M = {}

local ACCOUNT_PURPOSE = "acme account key"
local RETRY_SECONDS, RETRY_SECONDS_MAX, ASKED_WAIT_SECONDS_MAX = 60, 4 * 3600, 86400
local STORE_TRIES, MESSAGE_BYTES_MAX, CLOCK_SKEW_MS = 5, 400, 300000
local SPREAD_SECONDS, SPREAD_POLLS = 0.25, 20
-- For this long, an attempt completes the last order instead of placing a new one.
local PENDING_MS = 6 * 3600000
-- The pause between requests for the renewal window, as RFC 9773 recommends it.
local ASK_SECONDS, ASK_SECONDS_MIN, ASK_SECONDS_MAX = 6 * 3600, 60, 86400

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

---@param state ServedCertificate
local function attempt(node, settings, state, subject, still_leads)
    local record = state.record
    local pending = record.pending
    local resumed_key = pending and pending.subject == subject and math.abs(now() - pending.at) < PENDING_MS
        and node.unseal(served.KEY_PURPOSE, pending.key)
    local key = resumed_key or x509.new_key()
    local sealed_key = assert(node.seal(served.KEY_PURPOSE, key))
    local chain = acme.obtain { directory = settings.directory, domains = settings.domains, email = settings.email,
        account_key = account_key(node, record), key = key, sleep = sleep,
        binding = settings.binding and { key_id = settings.binding.key_id, secret = node.acme_secret() },
        replaces = state.fields and record.issued.directory == settings.directory and state.fields.id or nil,
        resume = resumed_key and pending and pending.url or nil,
        remember = function(url) store("pending", { url = url, key = sealed_key, subject = subject }) end,
        publish = function(proofs) if still_leads() then publish(node, proofs) end end,
        http = function(request)
            if not still_leads() then return nil, "this node is no longer the leader" end
            return http(request)
        end }
    local is_used, fault = false, M.fault_of(x509.read(chain), settings.domains, now())
    if not fault then is_used, fault = node.use_certificate(key .. chain) end
    if not is_used then fail("cannot use the authority's certificate: " .. fault) end
    store("issued", { chain = chain, key = sealed_key, directory = settings.directory })
    log.info("got a certificate for " .. table.concat(settings.domains, ", "))
end

local function printable(message) return (message:sub(1, MESSAGE_BYTES_MAX):gsub("[^ -~]+", " ")) end

local function record_failure(failure, subject, count)
    local seconds = math.max(math.min(RETRY_SECONDS << math.min(count - 1, 16), RETRY_SECONDS_MAX),
        math.min(failure.wait_seconds or 0, ASKED_WAIT_SECONDS_MAX))
    local message = printable(failure.message)
    log.warn(("cannot get a certificate, and will try again in %d s: %s"):format(seconds, message))
    local is_stored = pcall(store, "failed", { message = message, hint = failure.hint or "check the leader's log",
        subject = subject, count = count, retry_ms = now() + seconds * 1000 })
    paused_until_ms = is_stored and 0 or now() + seconds * 1000
end

--- Returns whether a time has come. One that is further away than any pause stems from a wrong clock.
local function has_come(ms) return now() >= ms or ms - now() > ASKED_WAIT_SECONDS_MAX * 1000 + CLOCK_SKEW_MS end

---@param state ServedCertificate
local function is_window_due(state)
    local id, window = state.fields and state.fields.id, state.record.window
    return id and now() < state.due_ms and (not window or window.id ~= id or has_come(window.ask_ms))
end

--- Stores when the authority wants the certificate to be renewed. After a failure, its last answer stays in force.
---@param state ServedCertificate
local function ask_for_window(settings, state)
    local id, known = state.fields.id --[[@as string]], state.record.window
    known = known and known.id == id and known or { id = id }
    local ok, window = pcall(acme.renewal_window, { directory = settings.directory, http = http, sleep = sleep }, id)
    if not ok then
        local problem = window --[[@as table|string]]
        log.info("cannot ask when to renew the certificate: "
            .. printable(type(problem) == "table" and problem.message or tostring(problem)))
        window = nil
    end
    if window and (window.starts_ms ~= known.starts_ms or window.ends_ms ~= known.ends_ms) then
        known = { id = id, ask_ms = 0, starts_ms = window.starts_ms, ends_ms = window.ends_ms,
            renew_ms = math.random(window.starts_ms, window.ends_ms) }
    end
    local seconds = math.min(math.max(window and window.wait_seconds or ASK_SECONDS, ASK_SECONDS_MIN), ASK_SECONDS_MAX)
    known.ask_ms = now() + seconds * 1000
    if not pcall(store, "window", known) then paused_until_ms = now() + RETRY_SECONDS * 1000 end
end

--- Makes an attempt if one is due. Calls must not overlap.
---@param node table The functions that C provides to built-in commands.
---@param settings table The profile's `acme`.
function M.tick(node, settings)
    local state = served.update(node, settings)
    if not has_come(paused_until_ms) or now() < state.due_ms and not is_window_due(state) then return end
    local status = node.status()
    if status.role ~= "leader" or not status.ready then return end
    if select(2, node.settings()) then return end -- Applying the settings allows the requests to the authority.
    if node.config().trial and select(3, node.jobs()) then return end -- A refresh may bring the last certificate.
    if now() < state.due_ms then return ask_for_window(settings, state) end
    -- A corrected profile is tried at once.
    local subject = table.concat({ settings.directory, settings.email or "", table.unpack(settings.domains) }, " ")
    if settings.binding then subject = subject .. " " .. settings.binding.key_id end
    local last = state.record.failure
    if last and last.subject ~= subject then last = nil end
    if last and not has_come(last.retry_ms) then return end
    local function still_leads()
        local current = node.status()
        return current.role == "leader" and current.term == status.term
    end
    local ok, failure = pcall(attempt, node, settings, state, subject, still_leads)
    if ok or not still_leads() then return end
    record_failure(type(failure) == "table" and failure or { message = tostring(failure) }, subject,
        last and last.count + 1 or 1)
end

return M
