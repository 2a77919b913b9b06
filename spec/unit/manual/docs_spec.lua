-- Checks that the Lua API reference is current, and that the annotations that it is generated from are complete.
package.path = ".ci/docs/?.lua;" .. package.path
local annotations = require "lib.annotations"
local docs = dofile ".ci/docs/lua_api.lua"
local script_docs = dofile ".ci/docs/script_api.lua"

local read = require("spec.support.files").read

local function policy_types()
    local texts = {}
    for i, path in ipairs(annotations.POLICY_TYPES) do texts[i] = read(path) end
    return table.concat(texts, "\n")
end

describe("the Lua API reference", function()
    it("is up to date", function()
        assert.equal(docs.text(), read(docs.page), "run ./dev docs")
    end)

    it("documents exactly the methods of tx and of events that C provides", function()
        local types = policy_types()
        local function annotated(class)
            local out = {}
            for name in types:gmatch("\nfunction " .. class .. ":([%w_]+)") do out[name] = true end
            return out
        end
        local function offered(pattern, prefix)
            local out, pipe = {}, assert(io.popen("cat $(find src/policy -name '*.c')"))
            for name in pipe:read("a"):gmatch(pattern) do
                -- The methods behind the commands that manage jobs, plugins, payments, restores and erasures, or search
                -- for seats, are not published.
                local is_copy = name == "order_copy" or name == "order_put" or name == "ledger_put"
                    or name == "ledger_copy" or name == "request_put"
                local is_internal = is_copy or name == "personal_fields" or name:find "^job" or name:find "^plugin_"
                    or name == "paid_since" or name == "wheelchair_spaces" or name == "confirm_free"
                    or name == "first_entries" or name == "report_sums" or name == "ids" or name == "tally"
                if not is_internal then out[name] = true end
            end
            pipe:close()
            assert.truthy(next(out), prefix)
            return out
        end
        local methods = offered('{ "([%w_]+)", tx_[%w_]+ }', "tx")
        -- The engine adds these to a plugin's tx in Lua.
        local of_plugins = dofile "lua/features/plugins/methods.lua"
        of_plugins.of_features = nil -- These are permissions.
        for _, names in pairs(of_plugins) do
            for name in pairs(names) do methods[name] = true end
        end
        methods.set_code, methods.remove_code = nil, nil -- Plugins call these through `usher.codes`.
        assert.same(methods, annotated "Tx")
        assert.same(offered('{ "([%w_]+)", event_[%w_]+ }', "event"), annotated "Event")
    end)

    it("documents the globals of a bundle, and every key of a policy, a rule and a command", function()
        local types, source = policy_types(), read "lua/engine/policy.lua"
        for _, name in ipairs { "policy", "rule", "deny", "command" } do
            assert.truthy(types:find("\nfunction " .. name .. "(", 1, true), name)
        end
        assert.truthy(types:find("\n---@type Json\njson = ", 1, true))
        local function annotated(class, key)
            local block = types:match("\n%-%-%-@class " .. class .. ": Closed\n(.-)\n\n")
            assert.truthy(block:find("@field " .. key .. "%??%s"), class .. "." .. key)
        end
        for _, name in ipairs { "SETTINGS", "POLICY", "OPTIONAL_KEYS" } do
            local list = assert(source:match("\nlocal " .. name .. " = {(.-)}"), name)
            for key in list:gmatch("([%w_]+) = true") do annotated("PolicySpec", key) end
        end
        local code = read "src/command/command_lua.c"
        for pattern, class in pairs { ['declared_%w+%(L, 1, "(%w+)"'] = "CommandSpec",
            ['lua_getfield%(L, 1, "(%w+)"%)'] = "CommandSpec", ['declared_text%(L, t, "(%w+)"'] = "ArgumentSpec" } do
            local n = 0
            for key in code:gmatch(pattern) do
                annotated(class, key)
                n = n + 1
            end
            assert.truthy(n > 2, pattern)
        end
    end)

    it("hides the methods that only the built-in commands need", function()
        local page = read(docs.page)
        assert.truthy(page:find("#### `tx:hold`", 1, true))
        assert.falsy(page:find("#### `tx:policy_put`", 1, true))
        assert.falsy(page:find("intended for the built%-in%s+commands"))
    end)

    it("documents every built-in rule", function()
        local page = read(docs.page)
        for name in pairs(require "usher.rules") do
            if name ~= "time" then assert.truthy(page:find("### `rules." .. name .. "`", 1, true), name) end
        end
    end)
end)

describe("the script API reference", function()
    it("is up to date", function()
        assert.equal(script_docs.text(), read(script_docs.page), "run ./dev docs")
    end)

    it("documents every global that the script VM defines", function()
        local page = read(script_docs.page)
        local globals = assert(read("src/script/tasks/script_vm.c"):match "globals%[%] = (%b{})")
        for name in globals:gmatch '"(%w+)"' do assert.truthy(page:find("\n### `" .. name .. "[`.]"), name) end
    end)
end)

describe("the annotation renderer", function()
    local function render(source)
        local page, items = annotations.page(), annotations.parse(source)
        page:define(items)
        for _, item in ipairs(items) do page:item(item) end
        return table.concat(page.blocks, "\n")
    end

    it("joins continuation lines and links to types", function()
        local text = render "--- A box.\n---@class Box\n---@field inner? Box[] The boxes\n--- inside it."
        assert.truthy(text:find("| `inner` | list of [Box](#box) (optional) | The boxes inside it. |", 1, true))
    end)

    for problem, case in pairs {
        ["a class without a description"] = { "---@class Box", "description of Box" },
        ["a function without a description"] = { "function open() end", "description of open" },
        ["a field without a description"] = { "--- A box.\n---@class Box\n---@field size integer", "field 'size'" },
        ["a result without a description"] = { "--- Opens.\n---@return boolean ok\nfunction f() end", "result 'ok'" },
        ["an undocumented parameter"] = { "--- Opens.\nfunction open(box) end", "@param" },
        ["an undefined type"] = { "--- A box.\n---@class Box\n---@field lid Lid The lid.", "type Lid" },
        ["a repeated anchor"] = { "--- A box.\n---@class Box\n\n--- A box.\n---@class BOX", "#box" },
    } do
        it("rejects " .. problem, function()
            assert.error_matches(function() render(case[1]) end, case[2], 1, true)
        end)
    end
end)

describe("the page on security", function()
    it("names a test that exists for each defense", function()
        local listing <close> = assert(io.popen "find spec tests/unit -name '*_spec.lua' -o -name 'test_*.c'")
        local paths, count = "\n" .. listing:read "a", 0
        local page <close> = assert(io.open "docs/SECURITY.md")
        for tests in page:read "a":match "| Test |\n[-|]+(\n.-\n)\n":gmatch "([^|]*)|\n" do
            assert.matches("`", tests)
            for name in tests:gmatch "`(.-)`" do
                local is_spec = paths:find("\n" .. name .. "_spec.lua\n", 1, true)
                assert(is_spec or paths:find("/" .. name .. ".c\n", 1, true), name)
                count = count + 1
            end
        end
        assert.is_true(count > 10)
    end)
end)
