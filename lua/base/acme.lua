--- Orders a certificate with ACME (RFC 8555) and its challenge http-01. It keeps nothing between orders, because the
--- authority finds the account by its key. It also asks when to renew (RFC 9773). A failure raises an AcmeFailure.
local crypto = require "usher.crypto"
local time = require "usher.time"
local x509 = require "base.x509"

local M = {}

local NONCE_TRIES, POLLS_MAX, POLL_SECONDS_MAX, TIMEOUT_SECONDS = 10, 30, 60, 30
local TRIES, PAUSE_SECONDS = 4, 0.5 -- The pause doubles after each try.
local ERROR = "urn:ietf:params:acme:error:"
local BAD_NONCE, NO_ACCOUNT, UNBOUND = ERROR .. "badNonce", ERROR .. "accountDoesNotExist",
    ERROR .. "externalAccountRequired"
local BINDING_HINT = "set `acme.binding` to the key ID and the MAC key of your account at the authority"
local AUTHORITY_HINT = "check `acme` in the profile, and that the leader can reach the authority"
local CHALLENGE_HINT = "check that the domain's DNS records point to the nodes, and that their port 80 is open"

local encode = crypto.base64url

---@class AcmeFailure
---@field message string
---@field hint? string
---@field wait_seconds? integer How long the authority wants no further request.

---@class AcmeOrder
---@field directory string
---@field domains string[]
---@field email? string
---@field account_key string This and `key` come from x509.new_key.
---@field key string The certificate's key.
---@field http fun(request: table): table?, string?
---@field sleep fun(seconds: number)
---@field publish fun(proofs: table<string, string>) Serves each text at /.well-known/acme-challenge/KEY on port 80.
---@field binding? { key_id: string, secret: string } For external account binding. The secret is in base64url.
---@field replaces? string The `id` of the certificate that this one replaces.
---@field resume? string The URL of an earlier order for `key`. It is completed, unless it has become invalid.
---@field remember? fun(url: string) Gets the order's URL before the authority is asked to issue the certificate.

---@return any nothing It never returns.
local function fail(message, hint, wait_seconds)
    error({ message = message, hint = hint or AUTHORITY_HINT, wait_seconds = wait_seconds }, 0)
end

---@return any
local function field(object, name, kind)
    local value = type(object) == "table" and object[name]
    if type(value) ~= kind then fail(("the authority's response has no valid `%s`"):format(name)) end
    return value
end

local function detail_of(problem)
    return type(problem) == "table" and type(problem.detail) == "string" and problem.detail or "it gave no reason"
end

local function send(session, request)
    request.timeout = TIMEOUT_SECONDS
    local response, message = session.order.http(request)
    if not response then fail(message) end
    local object = json.decode(response.body)
    response.url, response.object = request.url, type(object) == "table" and object or {}
    response.wait_seconds = tonumber((response.headers["retry-after"] or ""):match "^%d+$" or "")
    session.nonce = response.headers["replay-nonce"]
    return response
end

local function accepted(response)
    if response.status >= 300 then
        fail(("%s returned status %d: %s"):format(response.url, response.status, detail_of(response.object)),
            response.object.type == UNBOUND and BINDING_HINT or nil, response.wait_seconds)
    end
    return response
end

local function send_signed(session, url, payload)
    local body, response = { payload = encode(payload and json.encode(payload) or "") }, nil
    for _ = 1, NONCE_TRIES do
        if not session.nonce then accepted(send(session, { url = session.nonces, method = "HEAD" })) end
        local nonce = field(session, "nonce", "string")
        body.protected = encode(json.encode { alg = "ES256", nonce = nonce, url = url, kid = session.account,
            jwk = not session.account and json.decode(session.jwk) or nil })
        local signature = crypto.sign(session.order.account_key, body.protected .. "." .. body.payload)
        body.signature = encode(x509.raw_signature(signature))
        response = send(session, { url = url, body = body, headers = { ["Content-Type"] = "application/jose+json" } })
        if response.object.type ~= BAD_NONCE then break end
    end
    return response
end

--- Repeats a request while it gets status 5xx, or 404 from a replica that does not have a new object yet. A response
--- that asks for a longer pause ends the tries.
local function patiently(session, request, ...)
    for try = 1, TRIES - 1 do
        local response = request(session, ...)
        local seconds = response.wait_seconds or PAUSE_SECONDS * 2 ^ (try - 1)
        if response.status ~= 404 and response.status < 500 or seconds > POLL_SECONDS_MAX then return response end
        session.order.sleep(seconds)
    end
    return request(session, ...)
end

--- Sends a signed request. Without a payload, it reads the resource.
local function post(session, url, payload) return accepted(patiently(session, send_signed, url, payload)) end

--- Reads a resource until the authority has finished its work on it.
local function settled(session, url)
    for poll = 1, POLLS_MAX do
        local response = post(session, url)
        local status = field(response.object, "status", "string")
        if status ~= "pending" and status ~= "processing" then return response.object end
        session.order.sleep(math.min(math.max(response.wait_seconds or 0, poll / 4), POLL_SECONDS_MAX))
    end
    return fail("the authority has not finished " .. url, CHALLENGE_HINT)
end

local function challenge_of(authorization)
    for _, challenge in ipairs(field(authorization, "challenges", "table")) do
        if field(challenge, "type", "string") == "http-01" then return challenge end
    end
    return fail("the authority does not offer the challenge http-01")
end

--- Proves control of the domains. An earlier order may have begun or completed some of the authorizations.
local function authorize(session, urls)
    local proofs, waiting = {}, {}
    for i = 1, #urls do
        local authorization = post(session, field(urls, i, "string")).object
        if authorization.status == "pending" then
            local challenge = challenge_of(authorization)
            local token = field(challenge, "token", "string")
            if not token:find "^[%w_-]+$" then fail("the authority's token is malformed") end
            proofs[token] = token .. "." .. encode(crypto.sha256(session.jwk))
            if challenge.status == "pending" then waiting[#waiting + 1] = field(challenge, "url", "string") end
        end
    end
    if next(proofs) then session.order.publish(proofs) end
    for _, url in ipairs(waiting) do post(session, url, {}) end
    for _, url in ipairs(urls) do
        local authorization = settled(session, url)
        if authorization.status ~= "valid" then
            fail(("the authority could not verify %s: %s"):format(field(authorization.identifier, "value", "string"),
                detail_of(challenge_of(authorization).error)), CHALLENGE_HINT)
        end
    end
end

local function await_order(session, url, status)
    local order = settled(session, url)
    if order.status ~= status then fail("the authority refused the order: " .. detail_of(order.error)) end
    return order
end

--- Returns the proof that the account's key belongs to a customer of the authority (RFC 8555, section 7.3.4).
local function binding_of(session, url)
    local binding = session.order.binding
    local key = crypto.from_base64url((binding.secret:gsub("=+$", "")))
        or fail("the binding's secret is not in base64url", BINDING_HINT)
    local protected = encode(json.encode { alg = "HS256", kid = binding.key_id, url = url })
    local payload = encode(session.jwk)
    return { protected = protected, payload = payload,
        signature = encode(crypto.hmac_sha256(key, protected .. "." .. payload)) }
end

--- Returns the account's URL. Some authorities accept a binding only once, so it is sent only for a new account.
local function open_account(session, url)
    local order = session.order
    local response = order.binding and patiently(session, send_signed, url, { onlyReturnExisting = true })
    if not response or response.object.type == NO_ACCOUNT then
        response = patiently(session, send_signed, url, { termsOfServiceAgreed = true,
            contact = order.email and { "mailto:" .. order.email },
            externalAccountBinding = order.binding and binding_of(session, url) })
    end
    return field(accepted(response).headers, "location", "string")
end

--- Returns the URL of a new order whose domains are verified.
local function place_order(session, directory)
    local url, payload = field(directory, "newOrder", "string"), { identifiers = {} }
    for i, domain in ipairs(session.order.domains) do payload.identifiers[i] = { type = "dns", value = domain } end
    payload.replaces = directory.renewalInfo and session.order.replaces or nil
    local response = patiently(session, send_signed, url, payload)
    if payload.replaces and response.status // 100 == 4 and response.status ~= 429 then
        payload.replaces = nil -- An abandoned order may have replaced it, or it belongs to another account.
        response = patiently(session, send_signed, url, payload)
    end
    local location = field(accepted(response).headers, "location", "string")
    authorize(session, field(response.object, "authorizations", "table"))
    return location
end

--- Returns the certificate chain in PEM format, as the authority sent it.
---@param order AcmeOrder
---@return string
function M.obtain(order)
    local point = x509.public_key(order.account_key)
    -- The proofs contain a hash of exactly this text (RFC 7638).
    local jwk = ('{"crv":"P-256","kty":"EC","x":"%s","y":"%s"}'):format(encode(point:sub(2, 33)), encode(point:sub(34)))
    local session = { order = order, jwk = jwk }
    local directory = accepted(send(session, { url = order.directory })).object
    session.nonces = field(directory, "newNonce", "string")
    session.account = open_account(session, field(directory, "newAccount", "string"))
    local url = order.resume
    local state = url and settled(session, url)
    if not state or state.status == "invalid" then
        url = place_order(session, directory)
        state = await_order(session, url, "ready")
        if order.remember then order.remember(url) end
    end
    if state.status == "ready" then
        post(session, field(state, "finalize", "string"), { csr = encode(x509.request(order.key, order.domains)) })
    end
    return post(session, field(await_order(session, url, "valid"), "certificate", "string")).body
end

local function time_of(window, name)
    local ok, ms = pcall(time.ms, (field(window, name, "string"):upper():gsub("%.%d+", "")))
    return ok and ms or fail(("the renewal window has no valid `%s`"):format(name))
end

--- Asks when a certificate should be renewed. Returns nil if the authority does not offer that.
---@param client { directory: string, http: function, sleep: function } As in an AcmeOrder.
---@param id string The certificate's `id`.
---@return { starts_ms: integer, ends_ms: integer, wait_seconds?: integer }? window `wait_seconds` is when to ask again.
function M.renewal_window(client, id)
    local session = { order = client }
    local directory = accepted(patiently(session, send, { url = client.directory })).object
    if not directory.renewalInfo then return nil end
    local url = field(directory, "renewalInfo", "string"):gsub("/$", "") .. "/" .. id
    local response = accepted(patiently(session, send, { url = url }))
    local suggested = field(response.object, "suggestedWindow", "table")
    local window = { starts_ms = time_of(suggested, "start"), ends_ms = time_of(suggested, "end"),
        wait_seconds = response.wait_seconds }
    return window.starts_ms < window.ends_ms and window or fail("the renewal window is empty")
end

return M
