--- Reaches people by mail and by heartbeat, and reports to `doctor` when it cannot. It reads only this node's own
--- state and sends directly, because it must work without a leader.
-- luacheck: read globals date http mail
local access_keys = require "features.access.stored"
local mail_message = require "node.scripts.mail_message"
local row = require("base.health").row

local M = {}

local OUTAGE = "no mail can be sent: "

local problems = {} -- Why the last attempt failed, under "relay", "sending", "recipient" and "heartbeat".

local function with_hint(message, hint) return hint and ("%s (%s)"):format(message, hint) or message end

--- Returns the profile's `alarms`.
---@return { to?: string[], heartbeat?: string, ignore?: string[] }
function M.settings(node) return node.config().alarms or {} end

--- Returns the addresses of the admins, and those in `alarms.to`.
---@return string[]
function M.recipients(node)
    local list, seen = {}, {}
    local function add(address)
        if address and not seen[address:lower()] then list[#list + 1], seen[address:lower()] = address, true end
    end
    for position = 1, math.maxinteger do
        local key = node.stored_key(access_keys.person.prefix, position)
        if not key then break end
        local person = node.stored(key)
        if person and person.access == "admin" then add(person.email) end
    end
    for _, address in ipairs(M.settings(node).to or {}) do add(address) end
    return list
end

---@return AlarmSender
function M.sender(node)
    local shop = (node.config().web or {}).shop or {}
    return { shop = shop, address = node.status().address, format_time = function(ms)
        local is_local, at = pcall(date, ms, shop.time_zone)
        if not is_local then at = date(ms) end
        return ("%d-%02d-%02d %02d:%02d %s"):format(at.year, at.month, at.day, at.hour, at.minute,
            is_local and shop.time_zone or "UTC")
    end }
end

--- Sends each recipient a mail of their own, so that one wrong address stops no other.
---@param recipients string[]
---@param letter { subject: string, text: string }
---@return string[] reached
---@return string? problem
function M.send(recipients, letter)
    local reached, rejection, outage = {}, nil, nil
    for _, address in ipairs(recipients) do
        local is_sent, message, code, hint = mail { to = address, subject = letter.subject, text = letter.text }
        if is_sent then
            reached[#reached + 1] = address
        elseif code == "DENIED" or code == "BADARG" then
            rejection = message
        else
            outage = with_hint(message, hint)
            if problems.relay then break end -- Otherwise only this address may be at fault.
        end
    end
    if reached[1] then rejection, outage = rejection or outage, nil end
    problems.recipient, problems.sending = rejection, outage
    return reached, outage or rejection
end

--- Logs in at the relay, and sends nothing.
function M.try_relay(node)
    local sender = mail_message.mailbox((node.config().mail or {}).from or "")
    local _, message, code, hint
    if sender and node.gate() ~= "shut" then _, message, code, hint = node.mail("", nil, nil, sender.address) end
    problems.relay = code ~= "BUSY" and message and with_hint(message, hint) or nil
end

---@return boolean
function M.has_relay_failed() return problems.relay ~= nil end

--- Returns whether a finding is the one that no mail can be sent. A script's check may have the same name.
---@param finding AlarmFinding
---@return boolean
function M.is_outage(finding) return finding.check == "mail" and finding.text:sub(1, #OUTAGE) == OUTAGE end

--- Forgets a failure to send, once there is nothing left to send.
function M.forget_sending() problems.sending = nil end

--- Requests the heartbeat's URL, if there is one. Returns why that failed.
---@return string?
function M.beat(node)
    local url, response, message = M.settings(node).heartbeat, nil, nil
    -- A copy's heartbeat would hide the failure of its original.
    if url and not require("node.gate").objection(node) then
        response, message = http { url = url, timeout = "10s" }
    end
    if response and response.status >= 300 then message = "it responded with status " .. response.status end
    -- The URL's path is often all that a sender needs to know.
    problems.heartbeat = message and message:gsub("(https?://[^/%s]+)/%S*", "%1")
    return problems.heartbeat
end

---@type HealthCheck
function M.check(view)
    if view.is_copy then return end
    local rows = {}
    local function add(check, status, text, advice) rows[#rows + 1] = text and row(check, status, text, advice) end
    local outage = view.node.config().mail and (problems.relay or problems.sending)
    add("mail", "error", outage and OUTAGE .. outage,
        "check the relay and the settings `mail.*`, then run `alarms-test`")
    local settings = M.settings(view.node)
    local is_unheard = (settings.to or settings.heartbeat) and not view.node.config().mail
        and M.recipients(view.node)[1]
    add("alarms", "warn", is_unheard and "nobody gets the alarms, because there is no mail relay" or nil,
        "set `mail` in config.lua or with `settings-set`, then run `alarms-test`")
    add("alarms", "warn", problems.recipient and "an alarm did not reach everyone: " .. problems.recipient,
        "correct the address in `people` or in the setting `alarms.to`, then run `alarms-test`")
    add("alarms", "warn", problems.heartbeat and settings.heartbeat and "the heartbeat fails: " .. problems.heartbeat,
        "check the setting `alarms.heartbeat`, then run `alarms-test`")
    return rows
end

return M
