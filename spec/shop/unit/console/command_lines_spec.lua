--- Tests the parser and what is derived from the declarations, with all subcommands and words, and without a node.
package.path = ".ci/docs/?.lua;lua/?.lua;lua/shop/?.lua;" .. package.path
local definitions = require "lib.definitions"
local load = definitions.require
local forms, program, syntax = load "console.forms", load "console.program", load "console.syntax"
local subcommands, usage, words = load "console.subcommands", load "console.help.usage", load "console.words"
local split = load("base.command_line").split

-- These need the build, or would print.
load("base.did_you_mean").nearest, program.note = function() end, function() end
load("console.native").file_kind, load("base.host").source = function() end, function() end
load("features.sharing.source").is_url = function() end

--- Raises a Problem unless the parser accepts a line of the shell, or the cluster gets it.
local function read(line)
    local typed = split(line)
    local o = { word = table.remove(typed, 1) }
    local definition = subcommands.find(o.word)
    local form, rest, in_order = subcommands.form_of(definition, typed)
    o.words = syntax.take_client_options(o, in_order)
    local is_sent = not form.run or form.is_raw and o.word ~= "run"
        or definition.takes and not definition.takes(o, form)
    return is_sent or syntax.parse(form, rest, o)
end

local function texts(items)
    local list = {}
    for i, item in ipairs(items) do list[i] = item.text end
    return table.concat(list, " ")
end

describe("the parser", function()
    it("accepts the lines that version 0.7.0 did, except for the corrections", function()
        local section, count = nil, 0
        for line in io.lines "spec/data/command_lines_0_7.txt" do
            section = line:match "^%[(.-)%]" or section
            if line:find "^%l" then
                assert.equal(section == "accepted", program.try(read, line) ~= nil, line)
                count = count + 1
            end
        end
        assert.is_true(count > 1000)
    end)

    it("gives each option its value, in any order and either notation", function()
        math.randomseed(7)
        local TEXTS = { "a", "a b", "-1", "a=b", "--no-such-option", "ö\n" }
        local function sample(argument)
            if argument.choices then return argument.choices[math.random(#argument.choices)] end
            if ({ int = true, number = true, money = true })[argument.type] then return math.random(1, 9) end
            return argument.type == "bool" or TEXTS[math.random(argument.flag and #TEXTS or 2)]
        end
        for _, form in ipairs(program.join(subcommands.forms(), words.all(true))) do
            for _ = 1, 10 do
                local groups, args, wanted = {}, {}, {}
                for i, argument in ipairs(forms.arguments(form.args)) do
                    args[i] = tostring(sample(argument))
                    groups[i] = { args[i] }
                end
                for _, option in ipairs(forms.arguments(form.options, true)) do
                    local value = sample(option)
                    local group = { option.flag, value ~= true and tostring(value) or nil }
                    if #option.name > 1 and math.random(2) == 1 then group = { table.concat(group, "=") } end
                    table.insert(groups, form.options_before and 1 or math.random(#groups + 1), group)
                    wanted[option.key] = option.many and { value } or value
                end
                local o = syntax.parse(form, program.join(table.unpack(groups)))
                assert.same(args, o.args, form.name)
                for key, value in pairs(wanted) do assert.same(value, o[key], form.name .. " " .. key) end
            end
        end
    end)

    it("answers any words with a result or a usage error", function()
        math.randomseed(8)
        for _, form in ipairs(subcommands.forms()) do
            local pool = { "", "-", "--", "--=", "-x", "a", "%", "1e999", "\255", "--at", "-w" }
            for _, option in ipairs(forms.arguments(form.options, true)) do
                pool = program.join(pool, { option.flag, option.flag .. "=" })
            end
            for _ = 1, 30 do
                local line = {}
                for i = 1, math.random(4) do line[i] = pool[math.random(#pool)] end
                local o, problem = program.try(syntax.parse, form, line, { word = "x" })
                assert.truthy(o or problem.code == "BADARG")
                usage.candidates(form, line, forms.CLIENT_OPTIONS)
            end
        end
    end)

    it("passes on what is meant for a script, for busted or for the cluster", function()
        assert.same({ "a.lua", "--x", "--at" }, read("run a.lua --x --yes -w json -- --at").args)
        assert.same({ "p", "-o", "TAP" }, read("policy test p -o TAP --seed 3").args)
        assert.same({ "book", "1", "--as", "--", "-a" }, read("policy debug book 1 --as -- -a").args)
        assert.same({ "--author=--yes", "--dry-run" }, read("policy deploy --yes p --author=--yes --dry_run").sent)
        assert.same({ "--author", "b" }, read("policy --author a --yes deploy p --author b").sent)
        assert.same({ "--check=no", "--yes=no" }, read("plugin install p --check=no --force --yes=no").sent)
    end)
end)

describe("a declaration", function()
    it("gives the help and Tab each of its options", function()
        local form = { name = "x", summary = "Do it", args = { { "file", "file", help = "the input" } },
            options = { { "mode", { "a", "b" }, help = "how" } } }
        assert.equal("x FILE [--mode a|b]\nDo it\n  FILE        the input\n  --mode a|b  how\n",
            usage.help(form, false))
        assert.equal("--mode", texts(usage.candidates(form, { "--" })))
        assert.equal("a b", texts(usage.candidates(form, { "--mode", "" })))
        assert.equal("--mode=a --mode=b", texts(usage.candidates(form, { "--mode=" })))
        assert.same({ {}, true }, { usage.candidates(form, { "--mode", "a", "" }) })
    end)

    it("completes in the console", function()
        local function tab(line, is_in_scratch)
            return load "console.prompt.own_completions"({ from = 0, items = {} }, line, { verbs = is_in_scratch })
        end
        for line, wanted in pairs { ["set ou"] = "output", ["set output jso"] = "json", timi = "timing", undef = "",
            ["scratch --b"] = "--before-run", ["policy deploy p --no"] = "--no-test", ["run --rev"] = "--review" } do
            assert.equal(wanted, texts(tab(line).items), line)
        end
        assert.equal("undefine", texts(tab("undef", true).items))
        assert.equal(#"run --dry-run ", tab("run --dry-run sc").path_from)
        assert.is_nil(tab("save = sc").path_from)
    end)

    it("of our own command is refused if it clashes with the client, or relies on a default", function()
        local function problem(argument)
            argument.option, argument.type = true, argument.type or "string"
            return require("lib.declarations").problem({ args = { argument } }, argument)
        end
        assert.matches("another name", problem { name = "user" })
        assert.matches("selects", problem { name = "event", type = "event" })
        assert.matches("personal", problem { name = "phone" })
    end)
end)
