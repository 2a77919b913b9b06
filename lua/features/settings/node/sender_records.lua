--- Looks up the SPF record (RFC 7208) and the DMARC record (RFC 7489) of the domain of `mail.from`, for `doctor` and
--- the checklist. A timer does the lookups, because neither must wait for a resolver that hangs. A DKIM record cannot
--- be found without its name, which only the relay knows.
-- luacheck: read globals now sleep
local dns = require "base.dns"
local mail_message = require "node.scripts.mail_message"

local M = { TICK_MS = 250 }

local AGE_MS, WAIT_MS, POLL_MS, GRACE_MINUTES = 5 * 60000, 4000, 20, 24 * 60
local RESERVED = { "example", "invalid", "localhost", "local", "example.com", "example.net", "example.org" }
local ADVICE = "publish the SPF, DKIM and DMARC records that the relay's provider gives you"

--- `failure` says why the latest lookup has failed. `problems` is then that of an earlier one, or nil.
local last ---@type { domain: string, at: integer, problems?: string[], failure?: string }?
local is_wanted = false

--- Returns the sender's domain, unless it is one that the public DNS cannot have.
local function domain_of(node)
    local sender = mail_message.mailbox((node.config().mail or {}).from or "")
    local domain = sender and sender.address:lower():match "@([%w.-]+%.%a[%w-]*)$"
    for _, name in ipairs(domain and RESERVED or {}) do
        if ("." .. domain):sub(-#name - 1) == "." .. name then return nil end
    end
    return domain
end

--- Returns those TXT records of a name that match a pattern, in lower case. Raises an error if the lookup fails.
local function records(node, name, pattern)
    local response, problem = node.query_txt(name)
    local texts, found = response == "" and {} or response and dns.texts(response), {}
    for _, text in ipairs(texts or error(problem or "the resolver's answer is malformed", 0)) do
        if (text:lower() .. " "):find(pattern) then found[#found + 1] = text:lower() end
    end
    return found
end

local function spf_problem(node, domain)
    local found = records(node, domain, "^v=spf1 ")
    if not found[1] then return domain .. " has no SPF record" end
    if found[2] then return ("%s has %d SPF records, but only one is allowed"):format(domain, #found) end
    if found[1]:find "^v=spf1 +[-~]all *$" then return ("the SPF record of %s permits no server"):format(domain) end
end

--- A domain without a record of its own has that of a domain above it.
local function dmarc_problem(node, domain)
    local name = domain
    while name:find(".", 1, true) do
        local found = records(node, "_dmarc." .. name, "^v[ \t]*=[ \t]*dmarc1[ \t;]")
        if found[2] then return ("_dmarc.%s has %d DMARC records, but only one is allowed"):format(name, #found) end
        if found[1] then
            local policy = found[1]:match ";%s*p%s*=%s*(%a+)"
            if policy == "none" or policy == "quarantine" or policy == "reject" then return nil end
            return ("the DMARC record at _dmarc.%s lacks p=none, p=quarantine or p=reject"):format(name)
        end
        name = name:match "%.(.*)"
    end
    return ("_dmarc.%s has no DMARC record"):format(domain)
end

local function problems_of(node, domain)
    local problems = { (spf_problem(node, domain)) }
    problems[#problems + 1] = dmarc_problem(node, domain)
    return problems
end

--- Looks up the records if somebody has asked for them. Calls must not overlap.
function M.tick(node)
    local domain = is_wanted and domain_of(node)
    if domain then
        local earlier = last and last.domain == domain and last.problems or nil
        local is_done, result = pcall(problems_of, node, domain)
        last = { domain = domain, at = now(), problems = is_done and result or earlier,
            failure = not is_done and tostring(result) or nil }
    end
    is_wanted = false
end

--- Returns what is known about a domain, and has it renewed if it is old. With `waits`, it is renewed first.
local function findings(domain, waits)
    local function known() return last and last.domain == domain and last or nil end
    local before = known()
    is_wanted = is_wanted or waits or not before or math.abs(now() - before.at) > AGE_MS
    for _ = 1, waits and WAIT_MS // POLL_MS or 0 do
        if is_wanted then sleep(POLL_MS / 1000) end
    end
    return known()
end

--- Returns whether there is a sender, and its domain has the records that it needs.
---@param node table
---@return boolean are_in_order
---@return boolean? is_private Whether the public DNS cannot have the domain.
function M.are_in_order(node)
    local domain = domain_of(node)
    if not domain then return false, node.config().mail ~= nil end
    local found = findings(domain, not last or last.domain ~= domain)
    return found ~= nil and found.problems ~= nil and not found.problems[1]
end

---@type HealthCheck
function M.check(view)
    local domain = domain_of(view.node)
    local found = domain and findings(domain, view.pings)
    if not found then return end
    local row = { check = "sender", status = "warn", advice = ADVICE, grace_minutes = GRACE_MINUTES }
    if not found.problems then
        row.text = ("the SPF and DMARC records of %s are unknown: %s"):format(domain, found.failure)
        row.advice = "check this machine's resolver, and the domain's name servers"
    elseif found.problems[1] then
        row.text = "Gmail and others may refuse your mail: " .. table.concat(found.problems, "; ")
    else
        row = { check = "sender", status = "ok", text = domain .. " has an SPF and a DMARC record", advice = "" }
    end
    return row
end

return M
