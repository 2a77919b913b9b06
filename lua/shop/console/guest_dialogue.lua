--- Shows a person at a terminal what `add-guests` would do to the guests of earlier lists, and asks.
local gate = require "console.gate"
local program = require "console.program"

local ANSWERS = { keep = "keep", replace = "replace", add = "add", k = "keep", r = "replace", a = "add" }

local function findings(preview)
    local lines = {}
    local function add(format, ...) lines[#lines + 1] = format:format(...):gsub("%c", " ") end
    for _, guest in ipairs(preview.guests or {}) do
        if guest.already == "repeated" then add("  repeated: %s, %d", guest.name, guest.count) end
        if guest.already == "kept" then
            add("  different: %s, %d%s (so far %d)", guest.name, guest.count, guest.email and ", " .. guest.email or "",
                guest.earlier_count)
        end
    end
    for _, guest in ipairs(preview.left_over or {}) do
        add("  no longer listed, and still valid: %s, %d (order %s)", guest.name, guest.count, guest.id)
    end
    return lines
end

---@param words string[]
---@param talk Talk
---@return string[] options
return function(words, talk)
    for _, word in ipairs(words) do
        if word:find "^%-%-earlier" or word == "--dry-run" then return {} end
    end
    local trial = program.join({ words[1], "--dry-run", "--earlier=keep" }, program.from(words, 2))
    local lines = findings(program.try(talk.call, trial) or {}) -- The command itself reports any error.
    if not lines[1] then return {} end
    talk.say("These guests already have tickets:\n" .. table.concat(lines, "\n"))
    while true do
        local typed = talk.ask('Type "keep" to leave theirs as they are, "replace" to change those that differ, or '
            .. '"add" if these are other people: ') or ""
        local answer = typed:lower():gsub("%s", "")
        if answer == "" then gate.declined() end
        if ANSWERS[answer] then return { "--earlier=" .. ANSWERS[answer] } end
    end
end
