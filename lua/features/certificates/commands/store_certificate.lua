--- The transaction that shares the public certificate among the nodes. It receives private keys only in sealed form.
---
---   \1certificate        a CertificateRecord
---   \1plain-page:PATH    the proof for a challenge, which src/net/http/endpoints/http_redirect_port.c serves
local stored = require "features.certificates.stored"

local RECORD, PROOFS_MAX = stored.certificate.key, 100
local PAGES = stored.plain_page.prefix .. "/.well-known/acme-challenge/"
local SEALED = "^1:[%w+/=]+$"

---@class CertificateRecord
---@field attempts integer How many attempts to get a certificate have ended.
---@field account? string The sealed key of the account.
---@field issued? { chain: string, key: string, directory: string, early_at?: integer } The key is sealed. `early_at`
--- is the time of issue, if the authority had asked for this renewal.
---@field pending? { url: string, key: string, subject: string, at: integer } An order that may have been issued.
---@field window? RenewalWindow
---@field wanted_ms? integer When an admin asked for a new certificate.
---@field failure? { message: string, hint: string, subject: string, count: integer, retry_ms: integer }

--- When the authority wants a certificate to be renewed.
---@class RenewalWindow
---@field id string The certificate's ID.
---@field ask_ms integer When to ask again.
---@field starts_ms? integer This and the next fields are absent until the authority has answered.
---@field ends_ms? integer
---@field renew_ms? integer A random time in the window.

local function expect(is_valid)
    if not is_valid then deny { code = "BADARG", message = "the step is malformed", hint = "use certificate-renew" } end
end

local function text(value, pattern)
    expect(type(value) == "string" and value:find(pattern or ""))
    return value
end

local function set_proofs(tx, proofs)
    for _, key in ipairs(tx:keys(PAGES, nil, PROOFS_MAX)) do tx:set(key, nil) end
    for token, proof in pairs(proofs) do tx:set(PAGES .. text(token, "^[%w_-]+$"), text(proof, "^[%w_.-]+$")) end
    expect(#tx:keys(PAGES, nil, PROOFS_MAX + 1) <= PROOFS_MAX)
end

local steps = {}

function steps.account(_, record, data) record.account = text(data.key, SEALED) end

function steps.proofs(tx, _, data) set_proofs(tx, data) end

function steps.wanted(tx, record)
    record.wanted_ms = record.wanted_ms or tx.now
    if record.failure then record.failure.retry_ms = 0 end
end

function steps.pending(tx, record, data)
    record.pending = { url = text(data.url), key = text(data.key, SEALED), subject = text(data.subject), at = tx.now }
end

function steps.window(_, record, data)
    record.window = { id = text(data.id) }
    for _, name in ipairs { "ask_ms", "starts_ms", "ends_ms", "renew_ms" } do
        expect(math.type(data[name] or 0.0) == "integer" or name ~= "ask_ms" and data[name] == nil)
        record.window[name] = data[name]
    end
end

function steps.issued(tx, record, data)
    local is_early = record.window and (record.window.renew_ms or math.huge) <= tx.now
    record.issued = { chain = text(data.chain), key = text(data.key, SEALED), directory = text(data.directory),
        early_at = is_early and tx.now or nil }
    record.pending, record.window = nil, nil
    record.attempts, record.wanted_ms, record.failure = record.attempts + 1, nil, nil
    set_proofs(tx, {})
end

function steps.failed(tx, record, data)
    expect(math.type(data.count or 0.0) == "integer" and math.type(data.retry_ms or 0.0) == "integer")
    record.attempts, record.failure = record.attempts + 1, { message = text(data.message), hint = text(data.hint),
        subject = text(data.subject), count = data.count, retry_ms = data.retry_ms }
    set_proofs(tx, {})
end

local function record_of(tx) return tx:get(RECORD) or { attempts = 0 } end

local function respond(tx) return { attempts = record_of(tx).attempts } end

return {
    command {
        name = "store-certificate", group = "cluster", kind = "transaction", access = "admin",
        since = "0.4.0", response = "CertificateStep", audience = "usher",
        summary = "Store a step of a certificate's renewal",
        example = "store-certificate proofs {}",
        description = "The leader uses this command internally, so you will see it in the output of `log`.",
        args = {
            { "step", "string", means = "internal", help = "what to store" },
            { "data", "json", means = "internal", secret = true, help = "the values to store" },
        },
        errors = { BADARG = "The step is malformed." },
        run = function(tx, req)
            local record, data = record_of(tx), json.decode(req.data)
            if req.step == "read" then -- A staging copy keeps its certificate when it is refreshed.
                return { attempts = record.attempts, issued = record.issued and json.encode(record.issued) }
            end
            expect(steps[req.step] and type(data) == "table")
            steps[req.step](tx, record, data)
            tx:set(RECORD, record)
            return respond(tx)
        end,
        again = respond,
    },
}
