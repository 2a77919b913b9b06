--- Writes a spec from the commands that were tried in a scratch copy.
---
--- The commands run again from the copy's start under its final policy, which gives the results to expect. They then
--- run in the spec's own house, with invented data. A command is kept only if it has the same result there.
local core = require "usher.house"
local files = require "console.files"
local inventions = require "console.scratch.invented"
local literal = require "console.scratch.literal"
local program = require "console.program"
local spec_houses = require "console.scratch.spec_house"

local json = core.json

local INDENT = (" "):rep(8)
local SPEC = [[
-- What was tried at the prompt, with invented customers and codes.
local test = require "usher.test"

describe("the policy", function()
    it("%s", function()
%s
    end)
%send)
]]

---@class ReplayedTrial: ScratchTrial
---@field ok? boolean
---@field want? table What `house:grants` or `house:refuses` must find.
---@field places? table[]
---@field invented? string[] The words with invented data.
---@field sender? table

--- Runs a trial again. `ids` maps the IDs that orders had at the prompt to those that they have now.
---@param copy ScratchCopy
---@param trial ScratchTrial
---@return ReplayedTrial
local function replay(copy, trial, ids)
    if trial.pass then
        copy.now = copy.now + core.codecs.duration(trial.pass)
        pcall(copy.store.expire, copy.store, copy.vm, copy.now)
    end
    if not trial.words then return trial --[[@as ReplayedTrial]] end
    local words = {}
    for i, word in ipairs(trial.words) do words[i] = ids[word] or word end
    local ok, result, first, second, fields = copy.store:run(copy.vm, words, copy.now, trial.user)
    local replayed = { words = words, user = trial.user, ok = ok, orders = ok and { first, second } or {} }
    local response = json.decode(ok and result or "{" .. fields .. "}")
    if not ok then
        replayed.want = { code = result, rule = response.rule }
    elseif type(response) == "table" and first ~= "" then
        replayed.want, replayed.places = { status = response.status, price = response.price }, response.seats
    end
    for i, id in ipairs(replayed.orders) do
        if id ~= "" and (trial.orders[i] or "") ~= "" then ids[trial.orders[i]] = id end
    end
    return replayed
end

--- Returns the argument of `house:as`, or nil for the house's own admin.
---@param invented Invented
local function user_of(invented, user)
    if user.guest then return { guest = invented:customer(user.guest) } end
    local roles = user.roles and user.roles[1] and user.roles or nil
    if user.staff_role then return { staff_role = user.staff_role, roles = roles } end
    if user.access ~= "admin" or roles then return { access = user.access, roles = roles } end
end

local function call_text(object, method, line, want)
    if not want or not next(want) then return ("%s:%s %s"):format(object, method, literal(line)) end
    return ("%s:%s(%s, %s)"):format(object, method, literal(line), literal(want, INDENT))
end

--- Runs a trial in the house, and returns it as code. Returns nil, and changes nothing, if its result differs.
---@param built SpecHouse
---@param trial ReplayedTrial
local function assertion(built, trial, line, user)
    local house, method = user and built.house:as(user) or built.house, trial.ok and "grants" or "refuses"
    local mark = house.store:mark()
    local agrees, response = pcall(house[method], house, line, trial.want)
    if not agrees then return house.store:undo(mark) end
    local text = call_text(user and "house:as " .. literal(user) or "house", method, line, trial.want)
    if type(response) ~= "table" then
        return response == nil and text or ("assert.equal(%s, %s)"):format(literal(response), text)
    end
    local several = rawget(response, "orders") -- An order raises an error for a field that it lacks.
    local orders = trial.ok and (type(several) == "table" and several or { response }) or {}
    for i, id in ipairs(trial.orders) do
        if id ~= "" and type(orders[i]) == "table" then built.orders[id] = orders[i].order end
    end
    return text
end

--- Tells whether a command names an order that the house lacks, so that its real ID would remain.
local function names_lost_order(built, words, known)
    for _, word in ipairs(words) do
        word = word:gsub("^%-%-[^=]*=", "")
        if known[word] and not built.orders[word] then return true end
    end
end

--- Returns the lines of the test, and why commands are missing from it.
---@param copy ScratchCopy In the state that it started with. It is changed.
local function play(copy, policy, settings)
    local trials, ids, known, invented = {}, {}, {}, inventions.new(copy)
    local start = copy.store:mark()
    for i, trial in ipairs(copy.tried) do
        trials[i] = replay(copy, trial, ids)
        for _, id in ipairs(program.join(trial.orders or {}, trials[i].orders or {})) do known[id] = id ~= "" end
    end
    copy.store:undo(start)
    copy.now = copy.start
    for _, trial in ipairs(trials) do -- A key may contain a customer whom only a later command names.
        if trial.words then invented:command(trial.words) end
    end
    for _, trial in ipairs(trials) do
        trial.invented = trial.words and invented:command(trial.words)
        trial.sender = trial.words and user_of(invented, trial.user)
        invented:need_places(trial.places or {})
    end
    invented:need_customers_orders()
    for _, order in ipairs(invented.orders) do known[order.order] = true end
    local built = spec_houses.build(invented, policy)
    built.options.settings = settings
    local lines, left_out = { "local house = test.house " .. literal(built.options, INDENT) }, {}
    for _, line in ipairs(built.setup) do lines[#lines + 1] = call_text("house", "grants", line) end
    lines[#lines + 1] = ""
    for _, trial in ipairs(trials) do
        local text, why
        if trial.pass then
            text = pcall(built.house.pass, built.house, trial.pass) and "house:pass " .. literal(trial.pass)
            why = "pass: the policy fails with INTERNAL"
        elseif not trial.words then
            why = "a statement with `tx`: a spec has only commands"
        elseif not trial.ok and trial.want.code == "INTERNAL" then
            why = trial.words[1] .. ": the policy fails with INTERNAL"
        elseif not trial.invented or names_lost_order(built, trial.invented, known) then
            why = trial.words[1] .. ": it needs an order or private data that the spec lacks"
        else
            local line = built:line(trial.invented, copy:definition(trial.words[1]))
            text = line and assertion(built, trial, line, trial.sender)
            why = (line or trial.words[1]) .. ": its result depends on data that the spec lacks"
        end
        table.insert(text and lines or left_out, text or why)
    end
    local is_empty = lines[#lines] == ""
    if is_empty then lines = { "test.house " .. literal({ rows = { "A: ...." }, settings = settings }, INDENT) } end
    return { lines = lines, left_out = left_out,
        title = is_empty and "loads" or "decides the commands of the prompt, replayed under the saved policy" }
end

--- Returns a test that repeats a search of the explorer, unless that search needs local files.
local function explore_test(args)
    local form = { summary = "", options = require("console.projects.explore").OPTIONS }
    local o = program.try(require("console.syntax").parse, form, args)
    if not o or o.plugins or o.setup or o.cluster or o.lists then return "" end
    local options = { depth = o.depth, walks = o.walks, seed = o.seed }
    return ('\n    it("has no loophole", function()\n%stest.explore %s\n    end)\n'):format(INDENT, literal(options))
end

--- Returns the spec, and notes for the user.
---@param copy ScratchCopy
---@param explored? string[] The options of a search that has found nothing in this policy.
---@param settings? table<string, any> The values of the policy's settings, if the spec's folder will lack them.
---@return string, string[]
return function(copy, explored, settings)
    local folder, _ <close> = files.temporary_folder "usher-scratch-"
    for name, text in pairs(copy.files) do files.create(folder, name, text) end
    local mark = copy.folder and copy.folder.mark
    local played, notes = copy:at_start(function() return play(copy, folder, settings) end, mark), {}
    for i, line in ipairs(played.lines) do played.lines[i] = line ~= "" and INDENT .. line or "" end
    for i, why in ipairs(played.left_out) do notes[i] = "the spec leaves out " .. why:gsub("%c", "?") end
    if copy.is_tried_full then notes[#notes + 1] = ("the spec has only the first %d commands"):format(#copy.tried) end
    local explore = explored and explore_test(explored) or ""
    return SPEC:format(played.title, table.concat(played.lines, "\n"), explore), notes
end
