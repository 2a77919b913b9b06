--- Sums up a preview or a dry run, and asks whether to make the real one.
local gate = require "console.gate"
local json = require("base.host").json
local money = require "usher.money"
local printable = require("console.debugger.text").printable
local program = require "console.program"

local M = {}

local EVENTS_SHOWN = 20
M.OUTPUT_FRAMES = { out = true, value = true, lua = true, row = true, columns = true }

--- The kinds of amounts (src/policy/runs/run_amounts.h) in the order of the summary, and what they count.
local KINDS = { { "command", "write" }, { "event", "change" }, { "sold" }, { "credited" }, { "paid" }, { "owed" },
    { "refunded" }, { "due" }, { "value" }, { "job", "job" }, { "rejected", "write" }, { "untried", "call" } }
local LABELS = { due = "buyers have to pay" }

--- Adds a frame `amounts`.
---@param amounts table<string, integer>
---@param text string
function M.add(amounts, text)
    for name, amount in pairs(json.decode(text)) do amounts[name] = (amounts[name] or 0) + amount end
end

--- Adds a frame `title`.
---@param titles table<string, string> By the name of an amount.
---@param text string
function M.add_title(titles, text)
    local name, title = table.unpack(json.decode(text))
    titles[name] = printable((title:gsub("%s", " ")))
end

--- Returns a frame handler for the dry run, which hides the script's output, and the amounts that it adds up.
---@param on_frame function
---@return function, table<string, integer>
function M.collector(on_frame)
    local amounts = {}
    return function(kind, text, columns)
        if kind == "amounts" then
            M.add(amounts, text)
        elseif not M.OUTPUT_FRAMES[kind] then
            on_frame(kind, text, columns)
        end
    end, amounts
end

local function money_row(kind, subject, amount)
    local label, currency = LABELS[kind] or kind, subject
    if kind == "value" then label, currency = subject:match "^(.*) (%S*)$" end
    return { "money", label, money.decimal(amount, currency ~= "" and currency or nil) .. " " .. currency }
end

--- Subjects with a title come first, because only some are listed.
local function add_rows(rows, amounts, titles, kind, noun)
    local subjects = {}
    for name in pairs(amounts) do subjects[#subjects + 1] = name:match("^" .. kind .. " (.*)$") end
    table.sort(subjects, function(a, b)
        local has_a, has_b = titles[kind .. " " .. a] ~= nil, titles[kind .. " " .. b] ~= nil
        if has_a ~= has_b then return has_a end
        return a < b
    end)
    for i, subject in ipairs(subjects) do
        local amount = amounts[kind .. " " .. subject]
        if kind == "event" and i > EVENTS_SHOWN then
            return table.insert(rows, { kind, ("and %d more"):format(#subjects - EVENTS_SHOWN), "" })
        end
        rows[#rows + 1] = noun and { kind, subject, program.counted(amount, noun) } or money_row(kind, subject, amount)
    end
end

---@param amounts table<string, integer>
---@param subject string Such as "The preview".
---@param titles? table<string, string> By the name of an amount.
---@return string
function M.summary(amounts, subject, titles)
    local rows, width = {}, 0
    titles = titles or {}
    for _, kind in ipairs(KINDS) do add_rows(rows, amounts, titles, table.unpack(kind)) end
    local lines = { subject .. (rows[1] and " gives:" or " makes no writes.") }
    for _, row in ipairs(rows) do width = math.max(width, #row[2]) end
    for i, row in ipairs(rows) do
        lines[i + 1] = ("  %-8s  %s%s  %s  %s"):format(row[1], row[2], (" "):rep(width - #row[2]), row[3],
            titles[row[1] .. " " .. row[2]] or ""):gsub(" +$", "")
    end
    return table.concat(lines, "\n")
end

--- Raises a Problem unless the user agrees.
---@param connection Connection
function M.ask(connection)
    local is_agreed = gate.confirm_script(connection, "Run it, and stop before it does more than this?")
    if not is_agreed then error({ text = "nothing was changed\n", status = program.FAILED }, 0) end
end

return M
