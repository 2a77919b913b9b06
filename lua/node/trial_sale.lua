--- The made-up buyer with whom `doctor` and a deployment's rehearsal find out whether tickets can be sold.
local M = {}

M.CUSTOMER, M.NAME, M.EMAIL = "usher-trial", "Trial", "trial@example.org"

local EVENTS_MAX, TIMEOUT_MS = 3, 5000
local GUEST = "guest-" .. ("0"):rep(32)
local CONTACT = ('{"name":"%s","email":"%s"}'):format(M.NAME, M.EMAIL)

--- The number of free seats that `commands` needs.
M.SEATS = 3

--- Returns three purchases as commands for src/policy/trial/rehearse.h: a direct booking, and the steps of the shop.
--- A program repeats the guest's steps, because a queue or a required question may turn the guest away early.
---@param event string
---@return string[][]
function M.commands(event)
    local commands = { { "admin", "best", "--book", "--", event, "sample", "1" } }
    for _, buyer in ipairs { { GUEST, GUEST }, { "client", M.CUSTOMER } } do
        local sender, customer = buyer[1], buyer[2]
        commands[#commands + 1] = { sender, "best", "--", event, customer, "1" }
        commands[#commands + 1] = { sender, "set-order", "$order", "--metadata", CONTACT }
        commands[#commands + 1] = { sender, "confirm", "$order", "--metadata", CONTACT }
    end
    return commands
end

--- The error codes that say nothing about the request itself, and their causes.
local CAUSE_OF_CODE = { INTERNAL = "policy", NOSPACE = "disk", NOQUORUM = "leader", NOTREADY = "leader",
    UNKNOWN = "leader" }

--- Holds and sells a party's tickets in dry runs. Returns the last response, or nil, a message and a code.
local function try_party(node, event, size)
    local function dry_run(words, arguments)
        table.move({ "--dry-run", "--", event, M.CUSTOMER }, 1, 4, #words + 1, words)
        table.move(arguments, 1, #arguments, #words + 1, words)
        return node.call_within(TIMEOUT_MS, table.unpack(words))
    end
    local order, message, code = dry_run({ "best" }, { size })
    if not order then return nil, message, code end
    local seats = {}
    for i, seat in ipairs(order.seats or {}) do seats[i] = seat.seat .. (seat.count and "*" .. seat.count or "") end
    order, message, code = dry_run({ "hold" }, seats)
    if not order then return nil, message, code end
    -- With an address, `sell` takes the steps of the shop: it holds, stores the contact details and confirms.
    return dry_run({ "usher:sell", "--method", "card", "--name", M.NAME, "--email", M.EMAIL }, seats)
end

--- Tries to sell tickets for the next events that are on sale. Returns a cause and a text if no trial succeeds and one
--- fails with an error.
---@param node table
---@return string? cause, string? text
function M.try(node)
    local programme, message, code = node.call_within(TIMEOUT_MS, "usher:programme", "--local")
    if not programme then return CAUSE_OF_CODE[code], message end
    local tried, failure = 0, nil
    for _, date in ipairs(programme.dates) do
        if date.sale.state == "on_sale" and tried < EVENTS_MAX then
            tried = tried + 1
            for _, size in ipairs { "2", "1" } do
                local sold, why, why_code = try_party(node, date.event, size)
                if sold then return nil end
                local cause = CAUSE_OF_CODE[why_code]
                local text = ("a trial sale for event %s failed: %s"):format(date.event, why)
                if cause == "policy" then failure = failure or text elseif cause then return cause, text end
            end
        end
    end
    return failure and "policy", failure
end

return M
