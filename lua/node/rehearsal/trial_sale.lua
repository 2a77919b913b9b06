--- The made-up buyer with whom `doctor` and a deployment's rehearsal find out whether tickets can be sold. A trial runs
--- the real policy and plugins, and is then undone (node.trial).
local feature_files = require "base.feature_files"

local M = {}

M.CUSTOMER, M.NAME, M.EMAIL = "usher-trial", "Trial", "trial@example.org"
M.CONTACT = ('{"name":"%s","email":"%s","consent":true}'):format(M.NAME, M.EMAIL)
M.CLIENT = { name = M.CUSTOMER, access = "client" }

--- The number of free seats that `commands` needs.
M.SEATS = 3

---@alias TrialUser { name: string, access: string, guest?: string, role?: string }
---@alias TrialRun fun(user: TrialUser, ...: string): any, string?, string?, string?, table?
---@alias TrialMust fun(user: TrialUser, ...: string): any

--- Why a trial did not end with a booking.
---@class TrialFailure
---@field text string
---@field code? string
---@field hint? string
---@field rule? string
---@field cause? string The cause of `doctor --sales` that a fault counts for. The default is "policy".
---@field fault? "error"|"limit"|"payment"|"prices"|"no_price" It is absent for an ordinary rejection. With "prices",
--- the event is not ready for sale, or only some seats lack a price. With "no_price", all of them do.

---@class TrialMarket
---@field events string[] The next events that are on sale.
---@field is_nearly_full table<string, boolean> By event, whether rules may be keeping back all seats that are left.
---@field barrier? TrialFailure The rejection by a rule that seems to let nobody buy.

--- A way to buy, as a feature's node/sales.lua declares it. Only the first in `order` is tried.
---@class SalesChannel
---@field order? number
---@field market fun(node: table): TrialMarket?, TrialFailure? Reads what is on sale.
---@field buy fun(node: table, market: any, event: string, is_quick?: boolean): TrialFailure? Returns nil for a sale.
---@field buyers? string[] Guests who go through the sample purchases before the client does.
---@field samples? fun(): string[][] Further commands for `commands`.
---@field first_event_between? fun(from: integer, to: integer): string? Returns an open event that starts in that time.
---@field causes? SalesCause[] Further rows of `doctor --sales`.
---@field add_obstacles? fun(found: Obstacles, view: DoctorView, market: any, queues: table[]) The market may be nil.
---@field add_mistakes? fun(rows: table[], node: table, market: any) Adds to the warnings of `doctor` about sales.
---@field suspect? fun(market: any): string? An event that was sold, but that the next check must try again.
---@field effect_of? fun(node: table, queue: string): string? What buyers suffer while the jobs of a queue fail.
---@field refresh? fun(node: table, asker: "drill"|"speaker"|"member") Asks other servers, before a check for alarms.

---@return SalesChannel
function M.channel() return feature_files.in_order(feature_files.load "node/sales")[1] end

local FAULT_OF_REASON = { storage_full = "limit", no_prices = "prices", seat_without_price = "no_price" }

local function fault_of(code, details)
    if details.failed then return "error" end
    if (code == "LIMIT" or code == "TOOBIG") and not details.rule then return "limit" end
    return FAULT_OF_REASON[details.reason]
end

---@return TrialFailure
local function failure_of(command, message, code, hint, details)
    -- The verdicts and names of the rules are no advice.
    hint = hint and hint:gsub(";? ?dry run: .*$", ""):gsub("; rule %S+/hook %S+$", "")
    return { text = ("`%s`: %s"):format(command:gsub("^usher:", ""), message), code = code, rule = details.rule,
        hint = hint ~= "" and hint or nil, fault = fault_of(code, details) }
end

--- Runs `steps` in one trial. Returns its result, or nil and why it has none. `must` ends the steps at a rejection.
---@param steps fun(must: TrialMust, run: TrialRun): any, TrialFailure?
---@return any
---@return TrialFailure?
function M.try(node, steps)
    local failure ---@type TrialFailure?
    local is_complete, result = pcall(node.trial, function(evaluate)
        local function run(user, command, ...)
            local response, message, code, hint, details = evaluate(user, command, ...)
            if response == nil and not (failure and failure.fault) then
                failure = failure_of(command, message, code, hint, details)
            end
            return response, message, code, hint
        end
        local result, own = steps(function(...) return run(...) or error(failure) end, run)
        if own and not (failure and (failure.fault or not own.fault)) then failure = own end
        return result
    end)
    if is_complete and result then return result end
    return nil, failure or { text = tostring(result), fault = "error" }
end

--- Returns the seats that `best` offers.
---@param must TrialMust
---@param user TrialUser
---@param event string
---@param size string
---@return string[]
function M.choose(must, user, event, size)
    local seats = {}
    for i, seat in ipairs(must(user, "best", "--", event, user.guest or user.name, size).seats or {}) do
        seats[i] = seat.seat .. (seat.count and "*" .. seat.count or "")
    end
    return seats
end

--- Buys tickets for an event. Returns nil if that has succeeded.
---@param node table
---@param market TrialMarket
---@param event string
---@param is_quick? boolean Whether one way to pay is enough.
---@return TrialFailure?
function M.buy(node, market, event, is_quick)
    local failure = M.channel().buy(node, market, event, is_quick)
    if failure and failure.fault then
        failure.text = ("a trial sale for event %s failed at %s"):format(event, failure.text)
    end
    return failure
end

--- Returns purchases as commands for src/policy/trial/rehearse.h: a direct booking, and the steps of a checkout.
--- A program repeats a guest's steps, because a queue or a required question may turn the guest away early.
--- The next commands price every ticket type, and run the channel's samples. Last, each of the `known` customers
--- books, because code may fail on what an earlier version has stored about them.
---@param event string
---@param known? string[] Customer IDs.
---@return string[][]
function M.commands(event, known)
    local channel, commands = M.channel(), { { "admin", "best", "--book", "--", event, "sample", "1" } }
    local function add_checkout(sender, customer)
        commands[#commands + 1] = { sender, "best", "--", event, customer, "1" }
        commands[#commands + 1] = { sender, "set-order", "$order", "--metadata", M.CONTACT }
        commands[#commands + 1] = { sender, "confirm", "$order", "--metadata", M.CONTACT }
    end
    for _, guest in ipairs(channel.buyers or {}) do add_checkout(guest, guest) end
    add_checkout("client", M.CUSTOMER)
    commands[#commands + 1] = { "operator", "usher:prices", "--", event }
    for _, command in ipairs(channel.samples and channel.samples() or {}) do commands[#commands + 1] = command end
    for _, customer in ipairs(known or {}) do
        commands[#commands + 1] = { "operator", "usher:best", "--book", "--", event, customer, "1" }
        commands[#commands + 1] = { "operator", "usher:cancel", "$order" }
    end
    return commands
end

return M
