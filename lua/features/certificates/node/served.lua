--- Makes this node serve the certificate that the cluster stores, and knows when it needs a new one.
-- luacheck: read globals log now
local stored = require "features.certificates.stored"
local x509 = require "base.x509"

local M = {}

--- The purpose with which the certificate's key is sealed.
M.KEY_PURPOSE = "certificate key"

---@class ServedCertificate
---@field record CertificateRecord
---@field fields? X509Fields Of the certificate in use.
---@field problem? string Why this node cannot use the stored certificate.
---@field due_ms integer When a new certificate is or was needed.

local DAY_MS = 86400000

local chain, fields, problem, unfit_since_ms

--- Returns when a third of a certificate's lifetime is left.
---@param of X509Fields
---@return integer ms
function M.renewal_ms(of) return of.expires_ms - (of.expires_ms - of.starts_ms) // 3 end

--- Returns when to renew the certificate in use. The authority's window cannot delay that beyond the last tenth of the
--- lifetime. Nor can it cause more than one early renewal a day, which would use up the rate limit.
---@param record CertificateRecord
---@param of X509Fields
---@return integer ms
function M.scheduled_ms(record, of)
    local window, early_at = record.window, record.issued.early_at
    local renew_ms = window and window.id == of.id and window.renew_ms
    if not renew_ms then return M.renewal_ms(of) end
    local earliest_ms = early_at and math.min(early_at + DAY_MS, M.renewal_ms(of)) or 0
    return math.min(math.max(renew_ms, earliest_ms), of.expires_ms - (of.expires_ms - of.starts_ms) // 10)
end

--- Returns the first of `domains` that a certificate lacks.
---@param of X509Fields
---@param domains string[]
---@return string?
function M.lacking(of, domains)
    for _, domain in ipairs(domains) do
        if not of.domains[domain] then return domain end
    end
end

--- Returns why it failed, or nil.
local function install(node, issued)
    local read, key, why_sealed = x509.read(issued.chain), node.unseal(M.KEY_PURPOSE, issued.key)
    if not read or not key then return why_sealed or "it is malformed" end
    local is_used, why = node.use_certificate(key .. issued.chain)
    if not is_used then return why end
    fields = read
end

--- Starts to use the stored certificate if it has changed, and returns the state.
---@param node table The functions that C provides to built-in commands.
---@param settings table The profile's `acme`.
---@return ServedCertificate
function M.update(node, settings)
    local record = node.stored(stored.certificate.key) or { attempts = 0 }
    local issued = record.issued
    if issued and issued.chain ~= chain then
        chain, problem = issued.chain, install(node, issued)
        if problem then log.error("cannot use the cluster's certificate: " .. problem) end
    end
    local is_fit = issued and not problem and issued.directory == settings.directory
        and not M.lacking(fields, settings.domains)
    unfit_since_ms = not is_fit and (unfit_since_ms or now()) or nil
    local wanted_ms = record.wanted_ms and math.min(record.wanted_ms, now()) -- The time may have been set back.
    return { record = record, fields = fields, problem = problem,
        due_ms = math.min(unfit_since_ms or M.scheduled_ms(record, fields), wanted_ms or math.maxinteger) }
end

return M
