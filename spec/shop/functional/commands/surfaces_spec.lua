-- Labels: slow first
--- Tests that the console, the command line, RESP, `usher run` and HTTP return the same response to the same request,
--- for every command.
local cluster = require "spec.support.cluster"
local command_line = require "base.command_line"
local process = require "spec.support.process"
local json = require "cjson"
local curl = require "spec.support.curl"

--- Returns a copy of a response without `index`, which differs between repeated requests, and without nulls, which are
--- nil in scripts.
local function normalize(value)
    if type(value) ~= "table" then return value end
    local out = {}
    for key, item in pairs(value) do
        --
        if key ~= "index" and item ~= json.null then out[key] = normalize(item) end
    end
    return out
end

--- Requests that succeed. The test adds a request ID to each write, so that every interface repeats the same request
--- and gets the same response.
local SUCCEEDING = {
    { "help" }, { "help", "hold" }, { "help", "orders" }, { "commands" }, { "whoami" }, { "config" },
    { "permissions" }, { "audit" },
    { "outdated-plugins" }, { "explain-times", '["ledger","--from","2026-05-01"]' },
    { "add-chart", "hall", '[{"row":"A","seats":4}]' }, { "add-event", "2", "hall", "--attributes", '{"title":"a b"}' },
    { "charts" }, { "chart", "hall", "--form", "csv" }, { "webhooks" }, { "events" }, { "event", "1" },
    { "arrange-chart", "hall", '[["main"]]' }, { "arrangement", "hall" }, { "seat-names", "1", "A1", "A2" },
    { "seats", "1" }, { "seats", "1", "--full" }, { "free-seats", "1", "2" },
    { "hold", "1", "ann", "A1", "A2" }, { "book", "1", "bob", "A3..A5" }, { "best", "1", "cleo", "2" },
    { "orders", "--customer", "ann" }, { "orders" }, { "set", "k", '{"a":[1,null,"x y"]}' }, { "get", "k" }, { "keys" },
    { "block", "1", "A30" }, { "unblock", "1", "A30" }, { "cancel-seat", "1", "A5" }, { "close-event", "2" },
    { "open-event", "2" }, { "set-event", "2", "--attributes", "{}" }, { "waits", "1" }, { "prices", "1" },
    { "admit", "{5}", "A26" }, { "admissions", "1" }, { "doors", "1" }, { "door-conflicts", "1" },
    { "reentry" }, { "set-reentry", "off" },
    { "agenda" }, { "guest-list", "1" }, { "event-totals", "1" }, { "house-seats", "1" }, { "customer", "{5}" },
    { "key" }, { "is-leader" }, { "leader" }, { "policies" }, { "complete-argument", "hold", "event" },
    { "complete-event", "1" }, { "complete-order", "a", "--customers" },
    -- A removal cannot be repeated, so each interface removes its own object. # stands for the interface's number.
    { "remove-event", "gone#" }, { "remove-chart", "gone#" }, { "unwait", "full", "guest#" }, { "forget", "guest#" },
    -- {n} stands for an order created in setup.
    { "order", "{1}" }, { "extend", "{1}", "--ttl", "15m" }, { "confirm", "{1}" }, { "explain", "{1}" },
    { "move", "{2}", "A21", "A25" }, { "swap", "{2}", "A22", "{3}", "A23" }, { "split", "{2}", "A25" },
    { "set-seats", "{4}", "A28", "A29" }, { "my-orders", "ann" }, { "set-order", "{5}", "--merge", '{"a":1}' },
    { "add-seats", "{4}", "A30" }, { "confirm", "{6}", "{7}" }, { "give", "{6}", "rosa" },
    { "cancel", "{3}" }, { "release", "{4}" }, { "wait", "full", "tom", "2" },
    { "link-preview", "https://tickets.example", "/robots.txt" },
    { "questions", "1" }, { "guest-forms", "1" }, { "shop-features" }, { "tickets", "{5}" }, { "reissue", "{7}" },
    { "pay", "{8}", "100", "--method", "cash" }, { "refund", "{8}", "40", "--reference", "r1 chargeback" },
    { "ledger", "{8}" },
    { "start-payment", "{8}", "--provider", "bank" }, { "set-payment", "{9}", "--reference", "r1" },
    { "payment", "{9}" }, { "payments", "{8}" }, { "expire-payment", "{9}" }, { "settle", "{9}", "5", "EUR" },
    { "search", "olga" }, { "lookup-orders", "{5}" }, { "takings" }, { "sales" }, { "cancel-event", "2" },
    { "counter-goods", "1" }, { "plugin-views" }, { "plugin-checks" }, { "plugin-metrics" }, { "payment-providers" },
    { "journal-csv" },
    { "tax" }, { "journal" }, { "liabilities" }, { "sales-curves" }, { "format-csv", '[["=a",1.5]]' },
    { "policy-settings" }, { "wrappers" }, { "plugins" }, { "plugin-menu" }, { "bill", "{8}" },
}

--- Commands whose responses vary over time, that change the cluster, or that exist only in the console. Their errors
--- are still compared.
local NOT_COMPARED = [[status nodes health doctor latency ps kill log monitor watch history exit complete scripts
    cpu-profile cluster-time set-cluster-time alarms alarms-check alarms-test store-alarms
    promote-step put-back-step drop-contacts-step
    backup-verify bug-report runs record-run run-progress timeline earlier-state
    add-node remove-node replace-node transfer-leader drain snapshot backup backup-chunk
    applied deploy-together rehearse-together
    feature-level offer-profile fetch-profile reload policy deploy-policy rollback-policy rehearse-policy]]

--- Commands that need a plugin, a policy with codes or questions, or a ticket's code. command_reference_spec.lua
--- prepares those and runs the commands over RESP and HTTP.
local NEED_MORE_STATE = [[plugin install-plugin change-plugin plugin-get plugin-set plugin-keys enqueue jobs finish-jobs
    plugin-records plugin-migrate plugin-retry-hook plugin-changes schedule-job reload-step
    import import-sources set-import-source
    import-step undo-import exchange-gift-card
    invite people login-step login-change set-policy-settings rehearse-policy-settings
    settings settings-set store-settings checklist settings-test-mail backup-offsite certificate-renew store-certificate
    encrypt-again sealed-secrets reseal-step add-language remove-language languages
    add-production set-production remove-production cancel-production add-dates production productions programme
    set-price-list price-list price-lists remove-price-list preview-prices
    forget-email erase-step erasures apply-erasures purge carry-over carry-step restore-status reopen-sales
    retirements retire-plan retire-step retire-copy
    sell collect set-contact keep-house-seats release-house-seats transfer-received import-booking
    reconcile codes set-code remove-code set-answers ticket scan reserve cancel-orders latest-payment
    uncancel-event uncancel-production transfers invoice-transfers import-statement set-gates release-door sync-door
    date-prices set-date-prices add-waiting-room remove-waiting-room add-codes
    correct-tax wrong-taxes add-guests find-seats withdraw-seat add-note order-notes close-till till-counts tills
    guest-share
    move-free change-type set-price goodwill waive-fee waive-refund set-package packages remove-package sell-package
    set-hall change-hall waive-price correct-method uncancel
    set-item remove-item items sell-items add-items cancel-items gift-cards early-access
    removed-events restore-event join place waiting-room set-waiting-room draw verify-draw]]

--- Requests for some of those commands. Their responses must have the same fields and types on every interface.
local SAME_SHAPE = {
    { "status" }, { "nodes" }, { "health" }, { "doctor" }, { "scripts" }, { "log", "1..3" },
    { "snapshot" }, { "complete", "hold 1 ann A" }, { "policy", "list" },
    { "add-node", "localhost:1", "--dry-run" }, { "timeline", "key", "k" },
}

--- Requests that are rejected. In addition, every command is tried with an unknown option.
local REJECTED = {
    { "hold" }, { "hold", "1", "ann" }, { "hold", "nowhere", "ann", "A1" }, { "hold", "1", "zoe", "A3" },
    { "hold", "1", "zoe", "Q77" }, { "hold", "1", "zoe", "A6", "--ttl", "soon" }, { "book", "1", "a b", "A6" },
    { "confirm", "NOSUCHORDER00" }, { "order", "NOSUCHORDER00" }, { "event", "nowhere" }, { "kill", "999999" },
    { "kill", "seven" }, { "help", "nonsense" }, { "add-event", "1", "hall" }, { "scripts", "dance" },
    { "log", "9999999" }, { "transfer-leader" }, { "remove-node", "localhost:1" },
    { "replace-node", "localhost:1", "localhost:2" }, { "rollback-policy" }, { "policy", "show", "99" },
    { "admit", "{4}" }, { "format-csv", "[[[1]]]" }, { "format-csv", "[[1,null,3]]" },
}

describe("every interface", function()
    local c, web
    local definitions = {}
    setup(function()
        local port = cluster.free_port()
        web = curl.new(port)
        c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(1, "add-event", "1", '[{"row":"A","seats":30}]')
        for i = 1, 5 do
            c:must(1, "add-event", "gone" .. i, '[{"row":"A","seats":2}]')
            c:must(1, "book", "1", "guest" .. i, "A" .. 8 + i)
        end
        c:must(1, "add-event", "full", '[{"row":"A","seats":2}]')
        c:must(1, "book", "full", "ann", "A1", "A2")
        for i = 1, 5 do c:must(1, "wait", "full", "guest" .. i, "1") end
        local function order(...) return c:must(1, ...).order end
        c.orders = {
            ["{1}"] = order("hold", "1", "kim", "A18", "A19"), ["{2}"] = order("book", "1", "lea", "A21", "A22"),
            ["{3}"] = order("book", "1", "mia", "A23"), ["{4}"] = order("hold", "1", "nils", "A28"),
            ["{5}"] = order("book", "1", "olga", "A26", "A27"), ["{6}"] = order("hold", "1", "rob", "A14"),
            ["{7}"] = order("hold", "1", "rob", "A15"),
        }
        c:must(1, "add-event", "priced", '[{"row":"A","seats":2}]', "--currency", "EUR")
        c.orders["{8}"] = order("book", "priced", "pia", "A1", "--set-price", "900", "--unpaid")
        c.orders["{9}"] = c:must(1, "start-payment", c.orders["{8}"], "--provider", "card").payment
        cluster.write(c.dir .. "/call.lua", "return usher.call(table.unpack(arg))")
        for _, definition in ipairs(c:must(1, "commands")) do
            definitions[definition.name] = definition
            for _, alias in ipairs(definition.aliases) do definitions[alias] = definition end
        end
    end)
    teardown(function() c:close() end)

    local function usher(...) return c:run(...) end

    local function quoted(words)
        local out = {}
        for i, word in ipairs(words) do out[i] = "'" .. word:gsub("[\\']", "\\%0") .. "'" end
        out[1] = words[1]
        return table.concat(out, " ")
    end

    --- Converts the words of a console line to a JSON object of named arguments, or returns nil if a word matches no
    --- argument. JSON values are kept byte for byte, because a repeated request ID must have identical arguments.
    local function named(words)
        local out, positionals = {}, {}
        local flag = { type = "bool" }
        local options = { request = {}, ["min-index"] = {}, ["dry-run"] = flag, ["local"] = flag, linearizable = flag }
        for _, argument in ipairs(definitions[words[1]] and definitions[words[1]].args or {}) do
            if argument.option then
                options[argument.name] = argument
            else
                positionals[#positionals + 1] = argument
            end
        end
        local function put(name, argument, text)
            local value = argument.type == "json" and text or json.encode(text)
            out[name] = argument.many and out[name] and out[name] .. "," .. value or value
        end
        local i = 2
        while words[i] do
            local option = words[i]:match("^%-%-(.+)")
            if option then
                if not options[option] then return nil end
                if options[option].type == "bool" then
                    out[option] = "true"
                else
                    i = i + 1
                    put(option, options[option], words[i])
                end
            else
                if not positionals[1] then return nil end
                put(positionals[1].name, positionals[1], words[i])
                if not positionals[1].many then table.remove(positionals, 1) end
            end
            i = i + 1
        end
        local members = {}
        for name, value in pairs(out) do
            local many = options[name] and options[name].many or positionals[1] and positionals[1].name == name
            members[#members + 1] = (many and "%q:[%s]" or "%q:%s"):format(name, value)
        end
        return "{" .. table.concat(members, ",") .. "}"
    end

    --- Sends the request through each interface. Returns a list of { interface, decoded response, error line }.
    local function ask(words)
        local found = {}
        local function own()
            local out = {}
            for i, word in ipairs(words) do
                out[i] = word:gsub("#", tostring(#found + 1)):gsub("{%d}", c.orders)
            end
            return out
        end
        local numbered = table.concat(words):find("#", 1, true)
        local function plain(text)
            if not numbered then return text end
            return (text:gsub("gone%d", "gone#"):gsub("guest%d", "guest#"):gsub("show%d", "show#")
                :gsub("forgotten%-%w+", "forgotten-#"))
        end
        local resp, why = c:call(1, table.unpack(own()))
        found[1] = { "RESP", resp and json.decode(plain(resp)), why }
        local function program(name, ...)
            local status, out, err = usher(...)
            out = plain(out)
            local line = err:match("^[^\n]+")
            found[#found + 1] = { name, status == 0 and out ~= "" and json.decode(out) or nil,
                status ~= 0 and line or nil }
            assert.equal(resp ~= nil, status == 0, name .. ": " .. quoted(words) .. "\n" .. out .. err)
        end
        program("one-shot", "-w", "json", table.unpack(cluster.agreed(own())))
        program("console", "console", "-w", "json", "-c", quoted(cluster.agreed(own())))
        program("usher run", "run", "--yes", "-w", "json", c.dir .. "/call.lua", "--", table.unpack(own()))
        local body = named(own())
        if body then
            local status, answer = web:get(1, "/v1/" .. words[1], "--json", body)
            local line = status ~= 200 and answer.code .. " " .. answer.detail ..
                (answer.hint and "; " .. answer.hint or "")
            answer = status == 200 and json.decode(plain(json.encode(answer))) or nil
            found[#found + 1] = { "HTTP", answer, line or nil }
        end
        return found
    end

    local function same(words)
        local found = ask(words)
        for i = 2, #found do
            local place = ("%s of `%s`"):format(found[i][1], table.concat(words, " "))
            assert.same({ place, normalize(found[1][2]), found[1][3] }, { place, normalize(found[i][2]), found[i][3] })
        end
        return found[1][2], found[1][3]
    end

    it("returns the same response", function()
        local writes = {}
        for _, definition in ipairs(c:must(1, "commands")) do
            writes[definition.name] = definition.kind == "transaction" and not definition.read
        end
        local covered = {}
        for name in (NOT_COMPARED .. " " .. NEED_MORE_STATE):gmatch("%S+") do covered[name] = true end
        for _, words in ipairs(SUCCEEDING) do covered[words[1]] = true end
        -- A transaction command that is in no table is compared on its example, whether that succeeds or not.
        for name in pairs(writes) do
            if not covered[name] and definitions[name].kind == "transaction" then
                local words = command_line.split(definitions[name].example)
                if writes[name] then table.move({ "--request", "example-" .. name }, 1, 2, #words + 1, words) end
                same(words)
            end
        end
        for n, words in ipairs(SUCCEEDING) do
            local full = { table.unpack(words) }
            if writes[words[1]] and not table.concat(words):find("#", 1, true) then
                table.insert(full, 2, "--request")
                table.insert(full, 3, "same-" .. n)
            end
            local answer, problem = same(full)
            assert.is_not_nil(answer, table.concat(words, " ") .. ": " .. json.encode(problem))
        end
    end)

    --- Returns the structure of a value, with each scalar replaced by its type name.
    local function shape(value)
        if type(value) ~= "table" then return type(value) end
        if value[1] ~= nil then return { shape(value[1]) } end
        local out = {}
        for key, item in pairs(normalize(value)) do out[key] = shape(item) end
        return out
    end

    it("returns the same structure for responses that vary over time", function()
        for _, words in ipairs(SAME_SHAPE) do
            local found = ask(words)
            assert.is_nil(found[1][3], table.concat(words, " "))
            for i = 2, #found do
                local place = ("%s of `%s`"):format(found[i][1], table.concat(words, " "))
                assert.same({ place, shape(found[1][2]) }, { place, shape(found[i][2]) })
            end
        end
    end)

    it("returns the same error", function()
        for _, words in ipairs(REJECTED) do
            local _, why = same(words)
            assert.truthy(why and why:find("^%u+ "), tostring(why))
        end
    end)

    it("returns the same error for an unknown command, except where it could be Lua", function()
        local _, why = c:call(1, "frobnicate", "x")
        local _, _, err = usher("frobnicate", "x")
        assert.equal(why, err:match("^[^\n]+"))
        _, _, err = usher("run", c.dir .. "/call.lua", "frobnicate", "x")
        assert.equal(why, err:match("^[^\n]+"))
    end)

    it("rejects an unknown option with the same message, for every command", function()
        local list = c:must(1, "commands")
        assert.truthy(#list > 40)
        for _, definition in ipairs(list) do
            local _, why = c:call(1, definition.name, "--no-such-option")
            assert.truthy(why and why:find("^BADARG"), definition.name .. ": " .. tostring(why))
        end
        -- One process per command would take minutes, so a single script calls them all.
        local lines = {}
        for i, definition in ipairs(list) do
            lines[i] = ("do local _, m, c, h = usher.call(%q, '--no-such-option') " ..
                "print(c .. ' ' .. m .. (h and '; ' .. h or '')) end"):format(definition.name)
        end
        cluster.write(c.dir .. "/all.lua", table.concat(lines, "\n"))
        local status, out, err = usher("run", "--yes", c.dir .. "/all.lua")
        assert.equal(0, status, err)
        local n = 0
        for line in out:gmatch("[^\n]+") do
            n = n + 1
            local _, why = c:call(1, list[n].name, "--no-such-option")
            assert.equal(why, line)
        end
        assert.equal(#list, n)
    end)

    local function shell(line)
        return process.run({ "/bin/sh", "-c", line }, { env = { USHER = cluster.usher, USHER_ADDR = c:addresses() } })
    end

    it("fails when its output cannot be written", function()
        for _, program in ipairs { "events", "-w json events", "console -c events", "version", "--help",
            "config show --file " .. c.config, "run " .. c.dir .. "/call.lua events" } do
            for _, to in ipairs { "> /dev/full", ">&-" } do
                local status, _, err = shell(("exec $USHER %s %s"):format(program, to))
                assert.equal(1, status, program .. " " .. to)
                assert.truthy(err:find("^%u+ the output could not be written: "), program .. " " .. to .. ": " .. err)
            end
        end
    end)

    it("stops streaming when its output pipe is closed", function()
        c:must(1, "add-event", "read", '[{"row":"A","seats":2}]')
        for _, program in ipairs { "monitor", "watch", "log --follow" } do
            local out = c.dir .. "/reader"
            local pipe = process.start({ "/bin/sh", "-c", "$USHER " .. program .. " | head -n 2" },
                { out = out, env = { USHER = cluster.usher, USHER_ADDR = c.nodes[1].address } })
            process.wait_for(program .. " exits", 20, function()
                c:must(1, "block", "read", "A1")
                c:must(1, "unblock", "read", "A1")
                return pipe:ended()
            end)
            assert.truthy(pipe:output():find("\n.*\n"), pipe:output())
        end
    end)
end)
