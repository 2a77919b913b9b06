--- Searches sequences of requests for ways around a rule or a price (docs/program/test-policy.md).
local advice_for = require "usher.house.explorer.advice"
local Beyond = require "usher.house.explorer.beyond"
local closed_sales = require "usher.house.explorer.closed_sales"
local core = require "usher.house.core"
local detours = require "usher.house.explorer.detours"
local features = require "usher.house.explorer.features"
local lines = require "usher.house.explorer.lines"
local long_holds = require "usher.house.explorer.long_holds"
local metadata = require "usher.house.explorer.metadata"
local notation = require "usher.house.explorer.notation"
local omissions = require "usher.house.explorer.omissions"
local refunds = require "usher.house.explorer.refunds"
local Search = require "usher.house.explorer.search"
local second_order = require "usher.house.explorer.second_order"
local season_parts = require "usher.house.season.parts"
local sequences = require "usher.house.sequences"
local shapes = require "base.shapes"
local siblings = require "usher.house.explorer.siblings"
local unbundled = require "usher.house.unbundled"
local venues = require "usher.house.explorer.venue"
local waiting = require "usher.house.explorer.waiting"
local words = require "usher.house.words"
local World = require "usher.house.explorer.world"

local M = {}

--- The argument of `test.explore`, and what a set-up file returns. It also takes the `rows`, `areas`, `charts`,
--- `events`, `kv` and `now` of `test.house`. `rows` or `charts` replace the seats that the explorer builds.
---@class ExploreOptions: HouseOptions
---@field plugin? string The plugin to explore, as for `house:install`. The policy is then one with two prices, unless
--- you name another.
---@field settings? table The settings of `plugin`.
---@field setup_file? string The set-up file. The default is `explore.lua` in the folder of the policy or plugin.
---@field setup? (string|string[])[] Commands that an admin runs first, for example to add a price list or an item.
---@field price_list? string The JSON definition of a price list. The explorer then sells two dates of a production.
---@field types? string[] The ticket types. By default, the explorer finds up to five.
---@field codes? string[] The codes. By default, it finds up to five.
---@field sizes? integer[] The sizes of parties to try besides those where a price or a rule changes.
---@field accept? table<string, string> Why a finding is meant, by its name or by that of a command in its sequence.
---@field holds? fun(house: House, step: table): boolean?, string? A property of your own, as in `test.property`.
---@field depth? integer The length up to which all sequences are tried. The default is 3.
---@field walks? integer The number of longer random sequences. The default is 60. If neither this nor `depth` is
--- set, the search stops within ten seconds.
---@field skip? boolean False also searches the states that it has seen with other IDs.
---@field season? table What a plugin brings to [generated seasons](../sell/plugins.md#play-whole-seasons).

local KEYS = {}
for key in ([[policy plugin plugins settings setup_file setup types codes sizes accept holds depth walks seed skip
    rows areas charts events kv now season]]):gmatch "%S+" do
    KEYS[key] = true
end
KEYS.price_list = features.sell_with_price_list and true
local POLICY_FOR_PLUGINS = "return policy { " .. (features.policy_keys or "") .. [[price = function(_, _, place)
    return place.event.attributes.price or 3000 end }]]
local HEADINGS = { rule = "A rule can be evaded", price = "A price can be evaded", error = "A request fails",
    refund = "The terms of a refund can be evaded", property = "Your property fails" }
local UNSEEN = "The search cannot see what staff, jobs and routes do, or seats, dates and data that its venue lacks."
local PROGRESS_SECONDS, WALKS_PER_PURCHASE = 3, 2
local SECONDS = { exhaust = 4.5, widen = 8.5, wander = 9 } -- The CPU time by which each part of a default run ends.

local function read(path)
    local file <close> = io.open(path)
    return file and file:read "a"
end

--- Returns a path as seen from the calling spec, if it exists there.
local function beside_spec(path)
    if path:find "[\n{]" then return path end
    local folder = (select(2, words.caller()) or ""):match "^(.*)/[^/]*_spec%.lua$"
    local file <close> = folder and not path:find "^/" and io.open(folder .. "/" .. path) or nil
    return file and folder .. "/" .. path or path
end

--- Returns what the set-up file of a policy or plugin returns, or an empty table.
local function setup_of(subject, path)
    local source = path and (read(path) or error("there is no set-up file " .. path, 0))
    subject = type(subject) == "table" and subject[1] or subject -- A plugin with its settings.
    if not path and type(subject) == "string" and not subject:find "[\n{]" then
        path = subject:find "%.lua$" and subject:gsub("[^/]*$", "explore.lua", 1) or subject .. "/explore.lua"
        source = read(path) or core.source(("plugins/%s/explore"):format(subject))
    end
    local chunk, why = load((source or "return {}"):gsub("^\u{FEFF}", ""), "@" .. (path or ""), "t")
    local setup = (chunk or error(why, 0))()
    if type(setup) ~= "table" then error(path .. " must return a table of options", 0) end
    for key in pairs(setup) do
        if season_parts.KEYS[key] and not KEYS[key] then
            error(("%s: unknown option '%s'; put it into `season`"):format(path, key), 0)
        end
    end
    local problem = shapes.unknown_key(setup, KEYS, "option")
    if problem then error(("%s: %s"):format(path, problem), 0) end
    return setup
end

--- Returns what the set-up file of a policy or plugin returns, and its path as seen from the calling spec.
---@param subject string|table
---@param setup_file? string
---@return ExploreOptions, string|table
function M.setup_for(subject, setup_file)
    subject = type(subject) == "string" and beside_spec(subject) or subject
    return setup_of(subject, setup_file), subject
end

--- Returns the options together with those of the set-up files. A further plugin adds only its `setup` and `accept`.
local function complete(given)
    local own, subject = M.setup_for(given.plugin or given.policy or ".", given.setup_file)
    local options = { plugins = {}, setup = {}, accept = {}, is_from_plugin = {} }
    local function merge(more, only_shared)
        local problem = shapes.unknown_key(more, KEYS, "option")
        if problem then error(problem, 0) end
        for key, value in pairs(more) do
            if key == "accept" then
                for name, reason in pairs(value) do
                    if type(name) ~= "string" or type(reason) ~= "string" or reason == "" then
                        error('accept needs a reason for each name, as in { ["price:move"] = "exchanges are free" }', 0)
                    end
                    options.accept[name] = reason
                end
            elseif key == "setup" or key == "plugins" then
                for _, line in ipairs(only_shared and value or {}) do options.is_from_plugin[line] = true end
                table.move(value, 1, #value, #options[key] + 1, options[key])
            elseif not only_shared then
                options[key] = value
            end
        end
    end
    merge(own)
    merge(given)
    for _, plugin in ipairs { table.unpack(options.plugins) } do
        merge(setup_of(type(plugin) == "table" and plugin.name or plugin), true)
    end
    if given.plugin then
        table.insert(options.plugins, { subject, options.settings })
        options.policy = options.policy or POLICY_FOR_PLUGINS
    else
        options.policy = subject
    end
    return options, subject
end

--- Returns a finding's sequence as a script for `house:play`. It plays it, because a gift card's code is random.
local function script_of(finding, venue, has_guests)
    local world, out = World.new(venue), {}
    world.has_guests = has_guests
    local function add(step)
        local sender = step.is_venue and "admin"
            or has_guests and step.guest and "guest " .. world:in_house(step.guest) or "client"
        if step.pass_ms then
            out[#out + 1] = { text = ("pass %dm"):format(step.pass_ms // 60000) }
        else
            local line = {}
            for i, word in ipairs(step.words) do
                line[i] = (word:find "%.card$" or word:find "^%$code") and world:resolve(word)
                    or world:in_house(word)
            end
            out[#out + 1] = { text = notation.line(line), sender = sender }
        end
        world:play(step)
    end
    for _, move in ipairs(finding.moves) do
        add(move)
        if move.pay then add { words = { "confirm", "$" .. #world.state.orders } } end
    end
    return sequences.script(out), world
end

--- Gives each finding its script and advice. Returns one for each name, which has the further ones in `others`.
---@param search Search
---@param files table<string, string>
---@return Finding[]
local function finished(search, files)
    local findings, first_of = {}, {}
    for _, finding in ipairs(search.findings) do
        local script, world = script_of(finding, search.moves.venue, search.world.has_guests)
        finding.script, finding.others = script, {}
        finding.advice = finding.advice or finding.kind == "rule" and advice_for(finding, search, world, files) or nil
        local key = finding.kind .. " " .. finding.name
        table.insert(first_of[key] and first_of[key].others or findings, finding)
        first_of[key] = first_of[key] or finding
    end
    return findings
end

local function text_of(finding)
    local out = { ("%s: %s"):format(HEADINGS[finding.kind], finding.name), sequences.statement(finding.script),
        finding.text, finding.advice }
    for _, other in ipairs(finding.others) do
        out[#out + 1] = "Another way:\n" .. sequences.statement(other.script)
        out[#out + 1] = other.text ~= finding.text and other.text or nil
        out[#out + 1] = other.advice ~= finding.advice and other.advice or nil
    end
    return table.concat(out, "\n") .. "\n"
end

local function listed(list) return list[1] and table.concat(list, ", ") or "none" end

--- Returns the house in which the findings' scripts run, with a line for each option, date and chart.
local function house_of(venue)
    local out, setup = { "House: test.house {" }, {}
    for _, key in ipairs { "rows", "areas", "charts", "events", "now", "kv" } do
        local text = venue.house[key] and notation.literal(venue.house[key])
        if text and #text > 100 and not venue.house[key][1] then
            local members = {}
            for name, member in pairs(venue.house[key]) do
                members[#members + 1] = "    " .. notation.literal { [name] = member }:sub(3, -3) .. ",\n"
            end
            table.sort(members)
            text = "{\n" .. table.concat(members) .. "  }"
        end
        out[#out + 1] = text and ("  %s = %s,"):format(key, text) or nil
    end
    for i, line in ipairs(venue.setup) do setup[i] = type(line) == "table" and notation.line(line) or line end
    return table.concat(out, "\n") .. "\n}\n" .. (setup[1] and "Set-up: " .. table.concat(setup, "; ") .. "\n" or "")
end

--- Returns what the search has covered, and a sentence about its gaps for the last line, which may be empty.
local function coverage(search, beyond, venue, options, unrun)
    local explored, idle, idle_built_in, accepted = {}, {}, {}, {}
    for _, command in ipairs(search.moves.commands) do
        local is_used = search.works[command.name]
        table.insert(is_used and explored or command.since and idle_built_in or idle, command.name)
    end
    for name in pairs(search.accepted) do accepted[#accepted + 1] = ("%s (%s)"):format(name, options.accept[name]) end
    table.sort(accepted)
    local gaps, purchases = {}, #search.moves.offers.parties
    gaps[1] = beyond.parties < purchases and ("%d of %d purchases"):format(purchases - beyond.parties, purchases) or nil
    local parts, idle_rules = omissions(search)
    local arguments = search.moves:unused_arguments()
    local function add_count(list, what)
        gaps[#gaps + 1] = list[1] and ("%d %s%s"):format(#list, what, list[2] and "s" or "") or nil
    end
    local function line(text, list) return list[1] and text:format(listed(list)) or "" end
    add_count(idle, "command")
    add_count(arguments, "argument")
    add_count(idle_rules, "rule")
    table.move(parts, 1, #parts, #gaps + 1, gaps)
    gaps[#gaps + 1] = unrun[1] and "lines that never ran" or nil
    gaps[#gaps + 1] = search.is_cut and "what did not fit into the time limit" or nil
    if gaps[2] then gaps[#gaps] = "and " .. gaps[#gaps] end
    return table.concat({
        ("Dates: %s. Ticket types: %s. Codes: %s.")
            :format(listed(venue.events), listed(venue.types), listed(venue.codes)),
        ("Tried all sequences of up to %d moves, about %d in each state, which reach %d states.")
            :format(search.depth, search.offered // math.max(search.expanded, 1), search.states),
        ("Tried every change of %d of %d purchases, and %d random sequences.")
            :format(beyond.parties, purchases, beyond.walks),
        search.is_cut and "Stopped early, to end within ten seconds. With --depth or --walks, it has no limit." or "",
        "Explored: " .. listed(explored) .. ".",
        line("Not explored, because it never changed anything: %s. Give such a command an `example`, or what it "
            .. "needs in a set-up file.", idle),
        line("Not explored, because no sequence changed an order with it: %s.", idle_built_in),
        line("Not explored, because it is a node command or an internal step: %s.", search.moves.unsent),
        line("Not explored, because it records money: %s.", search.moves.recording),
        line("Not explored, because it is for staff: %s.", search.moves.for_staff),
        line("Never given: %s.", arguments),
        line("Left out of the venue: %s. Name what you need in a set-up file.", parts),
        line("Never rejected a request: %s. Give such a rule what it needs in a set-up file.", idle_rules),
        line("Accepted: %s.", accepted),
        unrun[1] and "Never ran: " .. table.concat(unrun, " ") or "",
    }, "\n"):gsub("\n+", "\n"):gsub("\n?$", "\n", 1), gaps[1] and (" Not tried: %s."):format(listed(gaps)) or ""
end

--- Returns the files to explore, by name.
local function code_of(given, subject)
    if type(subject) == "table" then return subject end
    local is_source = subject:find "[\n{]"
    if is_source then return { [given.plugin and "plugin.lua" or "policy.lua"] = subject } end
    local bundle = (given.plugin and core.plugin_bundle or core.bundle)(subject)
    return bundle and unbundled(bundle) or {}
end

--- Runs the search. Returns the report, the findings and the search.
---@param given ExploreOptions
---@param note? fun(text: string) Receives the progress.
---@return string, Finding[], Search
function M.run(given, note)
    local options, subject = complete(given)
    local started = not options.depth and not options.walks and os.clock() or math.huge
    options.depth, options.walks = options.depth or 3, options.walks or 60
    local files, names, sources = code_of(given, subject), {}, {}
    for name in pairs(files) do names[#names + 1] = name ~= "explore.lua" and name:match "^.*%.lua$" or nil end
    table.sort(names)
    for i, name in ipairs(names) do sources[i] = files[name] end
    local venue = venues.new(options, sources)
    local ran = {}
    local search, next_note = Search.new(venue, options, ran), os.clock() + PROGRESS_SECONDS
    local function progress(_, depth)
        if not note or os.clock() < next_note then return end
        next_note = os.clock() + PROGRESS_SECONDS
        note(("searching %s: %d requests and %d findings so far"):format(depth and ("sequences of %d"):format(depth)
            or "further sequences",
            search.tried, #search.findings))
    end
    local vm, unrun = search.world.house.vm, {}
    local function note_lines() -- This halves the speed, so it stops when every line has run.
        unrun = {}
        for _, name in ipairs(given.plugin and {} or names) do
            unrun[#unrun + 1] = lines.never_ran(name, files[name], ran)
        end
        vm:note_lines(unrun[1] and ran or nil)
    end
    local _ <close> = setmetatable({}, { __close = function() vm:note_lines() end })
    note_lines()
    search:learn()
    note_lines()
    search.deadline = started + SECONDS.exhaust
    search:exhaust(options.depth, progress)
    if not search.sells and not search.findings[1] then
        error(("nothing can be bought in the explorer's venue (%s): describe a suitable one in explore.lua")
            :format(search.rejection or "no command succeeds"), 0)
    end
    local beyond = Beyond.new(search, options.walks // WALKS_PER_PURCHASE)
    search.deadline = started + SECONDS.widen
    if options.walks > 0 then
        refunds.search(beyond)
        siblings.search(beyond)
        detours.search(beyond)
        closed_sales.search(beyond)
        metadata.search(beyond)
        for _, further in ipairs(features.searches) do further(beyond) end
        waiting.search(beyond)
    end
    beyond:widen(progress)
    search.deadline = started + SECONDS.wander
    beyond:wander(options.walks, progress)
    if options.walks > 0 then long_holds.search(search) end -- It takes only a few requests.
    note_lines()

    local findings, out = finished(search, files), {}
    for i, finding in ipairs(findings) do out[i] = text_of(finding) end
    out[#out + 1] = findings[1] and house_of(venue) or nil
    local covered, gaps = coverage(search, beyond, venue, options, unrun)
    out[#out + 1] = covered
    out[#out + 1] = second_order(search)
    out[#out + 1] = findings[1] and ("%d %s. To accept one, put its name and a reason into `accept`.\n")
        :format(#findings, findings[2] and "findings" or "finding")
        or ("No loophole found.%s\n%s\n"):format(gaps, UNSEEN)
    return table.concat(out, "\n"), findings, search
end

--- Fails the test if the explorer finds a loophole.
---@param options? ExploreOptions By default, it explores the policy next to the spec.
function M.assert_clean(options)
    local report, findings = M.run(options or {})
    if findings[1] then words.fail(report) end
end

return M
