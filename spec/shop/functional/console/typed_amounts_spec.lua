-- Labels: slow
--- Law 22 for amounts: each argument in minor units accepts an amount as a terminal shows it, with that meaning.
local cluster = require "spec.support.cluster"
local kinds = require "base.argument_kinds"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local SHOWN = { EUR = "12.34", KWD = "1.234", JPY = "1234" }

--- Wraps the commands that take amounts. While the key `echo` is set, they reject with the value that has arrived.
local POLICY = [[
local wrappers = {}
for name, keys in pairs(%s) do
    wrappers[name] = function(tx, req, proceed)
        if not tx:get "echo" then return proceed(req) end
        for _, key in ipairs(keys) do
            local value = type(req[key]) == "table" and req[key][1]:match "=(.*)" or req[key]
            if value and type(value) ~= "table" and value ~= 1 then deny("got " .. value) end
        end
        deny "got nothing"
    end
end
return policy { price = function() return 2000 end, wrappers = wrappers }
]]

describe("an amount", function()
    local c, dir, commands
    local orders = {}

    local function takes_amount(argument) return argument.type == "money" or argument.means == "item_choice" end

    local function write(name, text)
        local file <close> = assert(io.open(dir .. "/" .. name, "w"))
        file:write(text)
        return dir .. "/" .. name
    end

    local function must_run(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, out .. err)
        return out
    end

    local function piped(text)
        local options = { env = { USHER_ADDR = c:addresses() }, input = text, seconds = 120 }
        return process.run({ cluster.usher, "console" }, options)
    end

    setup(function()
        c, dir = cluster.new { n = 1 }, uv.cwd() .. "/" .. cluster.directory()
        for _, plugin in ipairs { "extras", "members" } do
            must_run("plugin", "install", "usher:" .. plugin, "--yes", "--no-test")
        end
        commands = c:must(1, "commands")
        local wrapped = {}
        for _, command in ipairs(commands) do
            local keys = {}
            for _, argument in ipairs(command.args) do
                keys[#keys + 1] = takes_amount(argument) and ("%q"):format((argument.name:gsub("-", "_"))) or nil
            end
            wrapped[#wrapped + 1] = keys[1] and ("[%q] = { %s }"):format(command.name, table.concat(keys, ", "))
        end
        local policy = POLICY:format("{" .. table.concat(wrapped, ",") .. "}")
        must_run("policy", "deploy", write("policy.lua", policy), "--yes")
        c:must(1, "add-event", "plain", "A 1-9")
        orders.plain = c:must(1, "book", "plain", "ann", "A1").order
        for currency in pairs(SHOWN) do
            for _, event in ipairs { currency, currency .. "2" } do
                c:must(1, "add-event", event, "A 1-9", "--currency", currency)
            end
            c:must(1, "set-item", currency, ('{"name":"Gift","minimum":1,"currency":"%s"}'):format(currency))
            c:must(1, "set-package", currency,
                ('{"name":"Both","dates":["%s","%s2"],"price":9}'):format(currency, currency))
            orders[currency] = c:must(1, "book", currency, "ann", "A1", "--method", "cash").order
        end
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    --- Returns a request in which `wanted` has the amount. Each event, item and package is named after its currency.
    local function request(command, wanted, currency)
        local by_kind = { order = orders[currency], event = currency, item = currency, package = currency,
            currency = currency, seat = "A1", money = "1", day = "2020-01-01" }
        local words = { command.name }
        for _, argument in ipairs(command.args) do
            local kind = kinds.of(argument)
            if argument == wanted or argument.required or kind == "currency" then
                words[#words + 1] = argument.option and "--" .. argument.name or nil
                local value = by_kind[kind] or (argument.choices or {})[1] or "x"
                if argument == wanted then value = (kind == "item" and currency .. "=" or "") .. SHOWN[currency] end
                words[#words + 1] = value
            end
        end
        return words
    end

    it("means the same as shown in every argument that takes minor units, in the shell and the console", function()
        c:must(1, "set", "echo", "true")
        finally(function() c:must(1, "set", "echo", "false") end)
        local lines, wrong = {}, {}
        for _, command in ipairs(commands) do
            for _, argument in ipairs(command.args) do
                if takes_amount(argument) then
                    local words = request(command, argument, "EUR")
                    local err = select(3, c:run(table.unpack(words)))
                    wrong[#wrong + 1] = not err:find "got 1234%f[%D]" and table.concat(words, " ") .. ": " .. err or nil
                    for currency in pairs(SHOWN) do
                        lines[#lines + 1] = table.concat(request(command, argument, currency), " ")
                    end
                end
            end
        end
        assert.same({}, wrong)
        assert.is_true(#lines >= 3 * 30)
        for _, line in ipairs(lines) do assert.matches("got 1234%f[%D]", (select(3, piped(line)))) end
    end)

    it("is declared as one wherever the help speaks of minor units", function()
        local undeclared = {}
        for _, command in ipairs(commands) do
            for _, argument in ipairs(command.args) do
                local is_amount = (argument.help or ""):find "minor unit" and argument.type ~= "json"
                undeclared[#undeclared + 1] = is_amount and not takes_amount(argument)
                    and command.name .. " " .. argument.name or nil
            end
        end
        assert.same({}, undeclared)
    end)

    it("is refused with what to type if its decimal places or its currency are in doubt", function()
        local script = write("rain.lua", "")
        for expected, words in pairs {
            ["like 5.50, or 550 "] = { "goodwill", orders.EUR, "5.5" },
            ["2 decimal places, and 1.200 has 3"] = { "goodwill", orders.EUR, "1.200" },
            ["like 5.000, or 5000 "] = { "goodwill", orders.KWD, "5.00" },
            ["write a whole number"] = { "goodwill", orders.JPY, "5.00" },
            ["write 500"] = { "goodwill", orders.plain, "5.00" },
            ["write 700"] = { "confirm", orders.EUR, orders.KWD, "--price=7.00" },
            ["write 900"] = { "set-code", "RAIN", "voucher", "--amount", "9.00" },
            ["write 30000"] = { "run", "--max-money", "300.00", script },
            ["NOTFOUND"] = { "goodwill", "7H2K", "5.00" },
        } do
            local status, _, err = c:run(table.unpack(words))
            assert.not_equal(0, status, expected)
            assert.matches(expected, err, 1, true)
        end
        assert.equal(2000, c:must(1, "order", orders.EUR).price)
    end)

    it("stays in minor units in a value, a file, Lua and RESP", function()
        local id = orders.EUR
        assert.matches("minor units", select(3, c:run("goodwill", id, "@" .. write("amount", "5.00"))))
        assert.matches("minor units", select(3, piped(("goodwill %s @%s/amount"):format(id, dir))))
        assert.matches("minor units", select(2, piped(('= select(2, usher.goodwill("%s", "5.00"))'):format(id))))
        assert.matches("minor units", select(2, c:json(1, "goodwill", id, "5.00")))
        assert.equal(2000, c:must(1, "order", id).price)
    end)

    it("is said in full at a terminal, also in a scratch copy, and saved in minor units", function()
        local id = c:must(1, "book", "EUR", "bob", "A5", "--method", "cash").order
        local env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses() }
        local t = terminal.start({ "sh", "-c", ('"$0" goodwill %s 5 --reason rain; exec "$0" console'):format(id),
            cluster.usher }, { dir = dir, env = env, height = 200 })
        finally(function() t:close() end)
        local function run(line, expected)
            t:line(line)
            t:wait(expected)
            t:wait_last(function(last) return last:find "@default>$" end)
        end
        t:wait "note: amount is 0.05 EUR"
        t:wait "@default>"
        run(('id, text = "%s", "3.00" print("ready" .. 1)'):format(id), "ready1")
        run("goodwill $id $text --reason rain", "such as 500 for 5.00")
        run("goodwill $id --reason 2.00 2.00", "note: amount is 2.00 EUR")
        assert.equal(2000 - 5 - 200, c:must(1, "order", id).price)
        t:line(("save %s/saved.lua"):format(dir))
        run('print("ready" .. 2)', "ready2")
        local file <close> = assert(io.open(dir .. "/saved.lua"))
        local saved = file:read "a"
        assert.matches("%f[%d.]200%f[%D]", saved)
        assert.matches('"2.00"', saved, 1, true)
        run("scratch", "scratch(")
        run(("goodwill %s 1.00 --reason rain"):format(id), "note: amount is 1.00 EUR")
    end)
end)
