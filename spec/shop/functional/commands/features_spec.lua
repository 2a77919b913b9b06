-- Labels: first
--- Plays the scene of each feature and each shipped plugin on a real node, so that `./dev test` touches them all.
--- A folder without a scene fails, and so does a scene that checks nothing of its folder.
local Witness = require "spec.support.feed"
local cluster = require "spec.support.cluster"
local payments = require "spec.shop.support.payments"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local files = require "spec.support.files"
local split = require("usher.house.words").split
local json = require "cjson"
local uv = require "luv"

local PROFILE = [[mail = { from = "tickets@venue.example", relay = "smtp://localhost:%d" },
    plugins = { mail = { secrets = { mailbox = "on" } }, ["test-pay"] = { secrets = { allow = "free tickets" } } }]]
local POLICY = [[return policy { codes = {}, price = function() return 2500 end,
    commands = { command { name = "split-off", summary = "Split off a ticket", access = "client",
        args = { { "order", "order" } }, guest = { args = { "order" }, order = "order" },
        run = function(tx, req) return { price = tx:split(req.order, { req.order.seats[1] }).price } end } },
    rulesets = { dinner = { questions = { { "meal", "string", label = "Meal", per = "ticket" } } },
        hasty = { hold_ttl = "10s" },
        saver = { return_fee = require("usher.rules").fee_schedule { cancel = { { to = "-4h", price = 600 } } } },
        single = { rules = { require("usher.rules").max_per_customer(1, { observe = true }) } } } }]]
local CONTACT = { name = "Ann", email = "ann@example.org", consent = true }

local c ---@type table The node that the scenes share.
local shared, witness -- That node again, because a scene may replace `c`, and the follower of its changes.
local event ---@type string The scene's own event, which `$event` stands for in a command line.
local checked ---@type table<string, true> The commands, subcommands and plugins' routes whose results it has checked.

-- ---- What scenes are made of ----------------------------------------------------------------------------------------

local function words_of(line) return split((line:gsub("%$event", event))) end

local function read_shared(...) return shared:must(1, ...) end

local function run(line)
    witness:follow(read_shared)
    local response = c:must(1, table.unpack(words_of(line)))
    witness:follow(read_shared)
    return response
end

--- Checks that `actual` has the fields of `expected`, at any depth.
local function assert_has(expected, actual, whole)
    if type(expected) ~= "table" then return assert.equal(expected, actual, whole) end
    assert(next(expected), "a scene must expect something")
    assert.is_table(actual, whole)
    for key, value in pairs(expected) do assert_has(value, actual[key], whole) end
end

--- Runs a command, checks these fields of its response, and returns the response.
local function check(line, expected)
    local response = run(line)
    assert_has(expected, response, line .. ": " .. json.encode(response))
    checked[line:match "%S+"] = true
    return response
end

local function refused(line, pattern)
    local response, why = c:call(1, table.unpack(words_of(line)))
    assert.is_nil(response)
    assert.matches(pattern, why)
end

--- Runs `usher` with these arguments, and checks its output.
local function check_program(pattern, name, ...)
    local status, out, err = c:run(name, ...)
    assert.equal(0, status, out .. err)
    assert.matches(pattern, out)
    checked[name] = true
end

--- Waits until the response to a GET request contains `text`.
local function check_page(path, text)
    process.wait_for(path .. " has " .. text, 30, function()
        local status, body = c.web:get(1, path)
        assert(status ~= 500, c:logs())
        return status == 200 and body:find(text, 1, true), json.encode(body)
    end)
    checked[path:match "^/x/[^/]+" or path] = true
end

--- Posts JSON as the scene's guest, and checks the response like check(). It waits for the routes of a new plugin.
local function check_post(path, fields, expected)
    local jar = ("%s/%s.cookies"):format(c.dir, event)
    local response = process.wait_for(path .. " exists", 30, function()
        local status, body = c.web:post(1, path, fields, "-b", jar, "-c", jar)
        return status ~= 404 and status ~= 503 and body, json.encode(body)
    end)
    assert_has(expected, response, path .. ": " .. json.encode(response))
    checked[path:match "^/x/[^/]+" or path:match "^/shop/(.*)"] = true
    return response
end

local function book() return run "book $event ann A1 A2 --method card".order end

--- Holds a seat as the guest, enters the contact details, and returns the order's ID.
local function guest_hold()
    local order = check_post("/shop/hold", { event = event, seats = { "A1" } }, { status = "held" }).order
    check_post("/shop/contact", { order = order, contact = CONTACT }, { contact = { name = "Ann" } })
    return order
end

local function add_date(production)
    run("add-production " .. production .. " --title Hamlet --chart hall --currency EUR --zone UTC")
    run("add-dates " .. production .. " '2099-03-05 19:30'")
    return production .. "-1"
end

local function install(source) c:must(1, "install-plugin", json.encode { ["plugin.lua"] = source }, "--yes") end

--- The scene of a payment provider runs on another node, whose profile names the provider's fake.
local function buy_through_provider(name)
    local shop = payments.shop(name, "1s")
    finally(function() shop:close() end)
    c = shop.c
    check("order " .. shop:buy(), { status = "booked", paid = 5000 })
    checked["/x/" .. name] = true
end

--- Runs spec/shop/scenes/KIND/NAME.lua, whose globals are the variables and functions above.
local function play(kind, name)
    local globals = { c = c, event = event, checked = checked, CONTACT = CONTACT, run = run, check = check,
        refused = refused, check_program = check_program, check_page = check_page, check_post = check_post,
        book = book, guest_hold = guest_hold, add_date = add_date, install = install,
        buy_through_provider = buy_through_provider }
    local path = ("spec/shop/scenes/%s/%s.lua"):format(kind, name)
    assert(loadfile(path, "t", setmetatable(globals, { __index = _ENV })))()
end

-- ---- Every folder has a scene that exercises it ---------------------------------------------------------------------

local function entries_of(folder)
    local names, scan = {}, uv.fs_scandir(folder)
    for name in function() return scan and uv.fs_scandir_next(scan) end do names[#names + 1] = name end
    table.sort(names)
    return names
end

--- Returns the names of the node's commands that a feature's files define, and of the feature's subcommands.
local function entry_points(folder)
    local names, source = {}, ""
    for _, part in ipairs { "/commands/", "/node/commands/" } do
        for _, file in ipairs(entries_of(folder .. part)) do source = source .. files.read(folder .. part .. file) end
    end
    for _, command in ipairs(run "commands") do
        if source:find((' name = "%s",'):format(command.name), 1, true) then names[#names + 1] = command.name end
    end
    assert(source == "" or #names > 0, "the node has no command of " .. folder)
    for _, file in ipairs(entries_of(folder .. "/programs")) do
        names[#names + 1] = file:gsub("%.lua$", ""):gsub("_", "-")
    end
    return names
end

--- Returns the names of the commands that the node has from a plugin, and the prefix of its routes if it has any.
local function plugin_entry_points(name)
    local names, shown = {}, run("plugin show " .. name)
    assert.is_true(shown.enabled)
    for _, command in ipairs(run "commands") do
        if command.plugin == name then names[#names + 1] = command.name end
    end
    for _, grant in ipairs(shown.grants) do
        if grant.kind:find "routes" then names[#names + 1] = "/x/" .. name end
    end
    return names
end

--- Checks that the scene has checked a result, and that of one of `names` unless there are none.
local function assert_checked(names)
    assert(next(checked), "the scene checks no result")
    for _, name in ipairs(names) do
        if checked[name] then return end
    end
    assert(#names == 0, "the scene checks the result of none of these: " .. table.concat(names, ", "))
end

--- Checks that the log has a change to one of a feature's declared keys after the index `since`.
local function assert_stored(folder, since)
    for _, entry in ipairs(run(("log %d.."):format(since))) do
        for _, effect in ipairs(entry.index > since and entry.effects or {}) do
            for _, kind in pairs(dofile(folder .. "/stored.lua")) do
                if effect:find(" " .. (kind.logged_as or kind.prefix or kind.key), 1, true) then return end
            end
        end
    end
    error("the scene changes no key of " .. folder .. "/stored.lua")
end

local folders, names_of_features = {}, {}
for _, root in ipairs { "lua/features", "lua/shop/features" } do
    for _, name in ipairs(entries_of(root)) do
        folders[name], names_of_features[#names_of_features + 1] = root .. "/" .. name, name
    end
end
table.sort(names_of_features)

describe("a real node", function()
    local function assert_changes_arrive()
        process.wait_for("the feed and the webhook have all changes", 30, function()
            local problem = witness:problem(read_shared)
            return not problem, problem
        end)
    end

    local function begin(name)
        c, event, checked = shared, name, {}
        run [[add-event $event hall --currency EUR --attributes {"title":"Play","start":"2099-03-01T19:30Z"}]]
    end

    local function start_node()
        local profile = PROFILE:format(cluster.free_port()) -- Nothing listens there. The scenes read the mailbox.
        witness = Witness.new()
        shared = plugin_cluster.new { n = 1, profile = profile .. ", " .. witness.profile,
            web = "guests = { share = 0.5, seats = 1 }" }
        shared:must(1, "deploy-policy", POLICY)
        shared:must(1, "add-chart", "hall", "A 1-10")
        assert_changes_arrive()
    end

    local function stop_node()
        shared:close()
        witness:close()
    end

    setup(start_node)
    teardown(stop_node)

    it("has a folder for every scene", function()
        for _, file in ipairs(entries_of "spec/shop/scenes/features") do assert(folders[file:sub(1, -5)], file) end
        for _, file in ipairs(entries_of "spec/shop/scenes/plugins") do
            assert(uv.fs_stat("lua/plugins/" .. file:sub(1, -5)))
        end
    end)

    for _, name in ipairs(names_of_features) do
        it("runs the feature " .. name, function()
            local folder = folders[name]
            begin("feature-" .. name)
            local since = run "status".applied
            play("features", name)
            local names = entry_points(folder)
            assert_checked(names)
            if #names == 0 and uv.fs_stat(folder .. "/stored.lua") then assert_stored(folder, since) end
            assert_changes_arrive()
        end)
    end

    for _, name in ipairs(entries_of "lua/plugins") do
        it("runs the plugin " .. name, function()
            stop_node() -- The rehearsal of an installation would replay all earlier installations.
            start_node()
            begin("plugin-" .. name)
            play("plugins", name)
            assert_checked(plugin_entry_points(name))
            assert_changes_arrive()
        end)
    end
end)
