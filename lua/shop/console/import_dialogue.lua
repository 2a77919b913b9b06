--- Asks a person at a terminal what `import --strict` needs: what the unused columns have, and the old system's totals.
--- The person also confirms what the file does to earlier imports.
local english = require("base.labels").english
local gate = require "console.gate"
local json = require("base.host").json
local program = require "console.program"

local function plain(text) return (text:gsub("%c", " ")) end

local IS_LEFT_OUT = { ["--write"] = true, ["--strict"] = true, ["--save"] = "value", ["--choices"] = "value" }

--- Returns the arguments of the preview, and the given options, each with the word after it.
local function preview_of(words)
    local preview, has, i = { "--strict" }, {}, 2
    while words[i] and words[i] ~= "--" do
        local name, value = program.split_option(words[i])
        has[name] = value or words[i + 1] or true
        preview[#preview + 1] = not IS_LEFT_OUT[name] and words[i] or nil
        i = i + (IS_LEFT_OUT[name] == "value" and not value and 2 or 1)
    end
    local is_json, choices = pcall(json.decode, has["--choices"] or "{}")
    if is_json and type(choices) == "table" and has["--save"] then
        choices.source = tostring(has["--save"])
        has["--choices"] = json.encode(choices)
    end
    preview[#preview + 1] = has["--choices"] and ("--choices=%s"):format(has["--choices"])
    return program.join(preview, program.from(words, i)), has
end

local function sample_text(sample)
    local row = sample.line and (" (line %d%s)"):format(sample.line, sample.entry and ", " .. sample.entry or "")
    return plain(("       %s%s"):format(sample.cell == "" and "(empty)" or sample.cell, row or ""))
end

local function show_unused(talk, reading, numbers)
    local lines = { "", "A column may change what a row is worth, whether it is valid, or where it applies.",
        "These columns have values, but are not used:" }
    for _, number in ipairs(numbers) do
        local column = reading.columns[number]
        lines[#lines + 1] = plain(("  %d  %s, in %d of %d rows:")
            :format(number, column.heading, column.filled, column.filled + column.blank))
        for _, sample in ipairs(column.samples) do lines[#lines + 1] = sample_text(sample) end
    end
    talk.say(table.concat(lines, "\n"))
end

local function show_fields(talk, reading)
    local names = {}
    for _, field in ipairs(reading.fields) do
        names[#names + 1] = not (field.option or field.derived) and field.name or nil
    end
    talk.say(("The fields are %s.\nA column that changes a field follows a name such as price:minus, ends:months or "
        .. "email:instead. If nothing fits, edit the file."):format(table.concat(names, ", ")))
end

--- Returns the option for a word such as "4", "owed=4" or "owing=per-row", and the column that it settles.
local function option_for(word, reading, is_open)
    local name, value = word:match "^([%w_:-]+)=([%w_./+-]+)$"
    local number = math.tointeger((value or word):match "^%d+$")
    if not name then return is_open[number] and "--ignore=" .. number, number end
    name = name:lower():gsub("-", "_")
    for _, field in ipairs(reading.fields) do
        if field.name == name:match "^[^:]*" and not field.derived then
            if field.option or not next(is_open) then return ("--set=%s=%s"):format(name, value) end
            return is_open[number] and ("--column=%s=%d"):format(name, number), number
        end
    end
end

--- Returns the options that an answer stands for, or nil and the word that is unclear.
local function options_for(answer, reading, numbers)
    local options, is_open, has_all = {}, {}, false
    for _, number in ipairs(numbers) do is_open[number] = true end
    for word in answer:gsub("%s*=%s*", "="):gmatch "[^%s,;]+" do
        local option, number = option_for(word, reading, is_open)
        if not option and not (word:lower() == "all" and numbers[1]) then return nil, word end
        options[#options + 1], has_all = option or nil, has_all or not option
        if number then is_open[number] = false end
    end
    for _, number in ipairs(has_all and numbers or {}) do
        options[#options + 1] = is_open[number] and "--ignore=" .. number or nil
    end
    return options
end

--- Asks until it understands the whole answer. An empty one cancels.
---@param numbers integer[] The unused columns, if the question is about them.
---@return string[] options
local function ask_options(talk, reading, question, numbers)
    while true do
        local options, unclear = options_for(talk.ask(question) or "", reading, numbers)
        if options and options[1] then return options end
        if unclear then talk.say(("'%s' is not an answer to this question."):format(plain(unclear))) end
        if numbers[1] then show_fields(talk, reading) end
        if options then
            gate.declined(numbers[1] and "say what a column has, as with --column FIELD=" .. numbers[1])
        end
    end
end

--- Adds what the columns are to a saved source, whose other choices stay as they are. Only a manager may.
local function remember(talk, reading, answers, source)
    for _, saved in ipairs(talk.call { "usher:import-sources", reading.kind }) do
        if saved.source == source then
            local choices = saved.choices
            local ignore, columns = program.join(choices.ignore or {}), choices.columns or {}
            for _, option in ipairs(answers) do
                local field, number = option:match "^%-%-column=(.*)=(%d+)$"
                local column = reading.columns[tonumber(number or option:match "^%-%-ignore=(%d+)$")]
                for i = column and #ignore or 0, 1, -1 do
                    if ignore[i] == column.word then table.remove(ignore, i) end
                end
                if field then columns[field] = column.word else ignore[#ignore + 1] = column and column.word end
            end
            choices.ignore, choices.columns, choices.constant = ignore, columns, reading.choices.constant
            talk.call { "usher:set-import-source", "--", reading.kind, source, json.encode(choices) }
            talk.say(("The source '%s' now knows these columns too."):format(plain(source)))
        end
    end
end

--- Asks about the unused columns, and about the problems that the answers bring up. Returns the last reading and the
--- answers as options.
---@param read fun(answers: string[]): table
local function settle(talk, reading, read, should_show)
    local answers = {}
    while true do
        local question, more = reading.questions[1], nil
        if question and question.about ~= "aside" or reading.problems[1] and not answers[1] then break end
        reading.questions, reading.is_discussed = {}, true -- The prompts follow instead.
        if should_show then talk.show(reading) end
        if reading.problems[1] then
            more = ask_options(talk, reading, "Type a setting as FIELD=VALUE, or nothing to cancel: ", {})
        elseif question then
            show_unused(talk, reading, question.columns)
            more = ask_options(talk, reading, 'Which of them do not matter? Type "all" or their numbers, and '
                .. "FIELD=NUMBER for one that does: ", question.columns)
        end
        if not more then break end
        answers = program.join(answers, more)
        reading = read(answers)
        should_show = reading.problems[1] or table.concat(more):gsub("%-%-ignore=%d+", "") ~= ""
    end
    return reading, answers
end

local function confirm_earlier(talk, reading)
    local lines = { "", "What this file does to earlier imports:" }
    for _, total in ipairs(reading.totals) do
        lines[#lines + 1] = total.earlier and ("  %s: %d"):format(plain(english(total.title)), total.count) or nil
    end
    if not lines[3] then return end
    talk.say(table.concat(lines, "\n"))
    if not (talk.ask "Is that right? [y/N] " or ""):find "^%s*[yY]" then
        gate.declined("give another seller's list its own name with --save NAME; "
            .. "--set missing=remove ends what a file lacks")
    end
end

--- Returns an answer that matches a pattern, or nil for "none".
local function ask_figure(talk, question, pattern)
    while true do
        local answer = (talk.ask(question .. ' (or "none"): ') or ""):gsub("%s", "")
        if answer == "" then gate.declined() end
        if answer:lower() == "none" then return nil end
        if answer:find(pattern) then return answer end
    end
end

local function ask_totals(talk, control, has, options)
    local title, is_whole = plain(english(control.title)), true
    local function add(option, answer, suffix)
        options[#options + 1], is_whole = answer and option .. answer .. (suffix or ""), is_whole and answer ~= nil
    end
    if not has["--count"] then
        add("--count=", ask_figure(talk, title .. ", as the old system counts them", "^%d+$"))
    end
    for _, sum in ipairs(not has["--sum"] and control.sums or {}) do
        local question = ("Their sum in the old system%s"):format(sum.currency and ", in " .. sum.currency or "")
        add("--sum=", ask_figure(talk, question, "^%-?%d[%d.,]*$"), sum.currency)
    end
    options[#options + 1] = not is_whole and "--without-totals" or nil
end

--- Returns the options to add to the command.
---@param words string[]
---@param talk Talk
---@return string[]
return function(words, talk)
    if not words[3] then return {} end
    local preview, has = preview_of(words)
    local _, refusal = program.try(talk.call, { words[1], "--strict" })
    if refusal and refusal.code == "BADARG" then -- The command is a user's own.
        local answer = has["--write"] and talk.ask "The command cannot check unused columns or totals. Continue? [y/N] "
        if has["--write"] and not (answer or ""):find "^[yY]" then gate.declined() end
        return {}
    end
    local options = { not has["--strict"] and "--strict" or nil }
    if not (has["--write"] or has["--save"] or has["--source"]) then return options end
    local function read(answers) return talk.call(program.join({ words[1] }, answers, preview)) end
    local reading = read {}
    if not (has["--write"] or has["--save"]) then return options end
    local answers
    reading, answers = settle(talk, reading, read, has["--write"])
    options = program.join(options, answers)
    if reading.questions[1] or reading.problems[1] then return options end
    if answers[1] and has["--source"] and not has["--save"] then
        program.try(remember, talk, reading, answers, has["--source"])
    end
    if has["--write"] then confirm_earlier(talk, reading) end
    if has["--write"] and not has["--without-totals"] then ask_totals(talk, reading.control, has, options) end
    return options
end
