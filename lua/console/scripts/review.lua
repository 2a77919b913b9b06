--- Sums up the dry run of `run --review`, and asks whether to make the real one.
local json = require("base.host").json
local money = require "usher.money"
local native = require "console.native"
local program = require "console.program"

local M = {}

local EVENTS_SHOWN = 20
local OUTPUT_FRAMES = { out = true, value = true, lua = true, row = true, columns = true }

--- The kinds of amounts (src/policy/runs/run_amounts.h) in the order of the summary, and what they count.
local KINDS = { { "command", "write" }, { "event", "change" }, { "sold" }, { "credited" }, { "paid" }, { "owed" },
    { "refunded" }, { "rejected", "write" }, { "untried", "call" } }

--- Returns a frame handler for the dry run, which hides the script's output, and the amounts that it adds up.
---@param on_frame function
---@return function, table<string, integer>
function M.collector(on_frame)
    local amounts = {}
    return function(kind, text, columns)
        if kind == "amounts" then
            for name, amount in pairs(json.decode(text)) do amounts[name] = (amounts[name] or 0) + amount end
        elseif not OUTPUT_FRAMES[kind] then
            on_frame(kind, text, columns)
        end
    end, amounts
end

local function add_rows(rows, amounts, kind, noun)
    local subjects = {}
    for name in pairs(amounts) do subjects[#subjects + 1] = name:match("^" .. kind .. " (.*)$") end
    table.sort(subjects)
    for i, subject in ipairs(subjects) do
        local amount = amounts[kind .. " " .. subject]
        if kind == "event" and i > EVENTS_SHOWN then
            return table.insert(rows, { kind, ("and %d more"):format(#subjects - EVENTS_SHOWN), "" })
        end
        rows[#rows + 1] = noun and { kind, subject, program.counted(amount, noun) }
            or { "money", kind, money.decimal(amount, subject ~= "" and subject or nil) .. " " .. subject }
    end
end

---@param amounts table<string, integer>
---@return string
function M.summary(amounts)
    local rows, width = {}, 0
    for _, kind in ipairs(KINDS) do add_rows(rows, amounts, table.unpack(kind)) end
    local lines = { rows[1] and "The dry run gives:" or "The dry run makes no writes." }
    for _, row in ipairs(rows) do width = math.max(width, #row[2]) end
    for i, row in ipairs(rows) do
        lines[i + 1] = ("  %-8s  %s%s  %s"):format(row[1], row[2], (" "):rep(width - #row[2]), row[3]):gsub(" +$", "")
    end
    return table.concat(lines, "\n")
end

--- Raises a Problem unless the user agrees. Standard input may belong to the script, so this uses the terminal.
function M.ask()
    local is_piped = not program.can_ask(io.stderr)
    local terminal <close> = is_piped and native.is_terminal(io.stderr) and io.open "/dev/tty" or nil
    if is_piped and not terminal then
        program.fail("CONFLICT", "there is no terminal to ask at, so nothing was changed", "add --yes after --review")
    end
    local is_agreed = program.confirm(io.stderr, "Run it, and stop before it does more than this? [y/N] ", terminal)
        and not native.was_interrupted()
    if not is_agreed then error({ text = "nothing was changed\n", status = program.FAILED }, 0) end
end

return M
