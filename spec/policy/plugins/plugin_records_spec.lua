-- Labels: slow whole
-- Tests the records of plugins, and the migration of their data.
local test = require "usher.test"
local cjson = require "cjson"

-- The command `lua` runs one of these functions with the plugin's `tx`.
local SOURCE = [[
local verbs = {
    put = function(tx, id, record) tx:records "member":put(id, record) end,
    fill = function(tx, first, last)
        for i = first, last do tx:records "member":put("m" .. i, { name = "N" .. i, number = i }) end
    end,
    get = function(tx, id) return tx:records "member":get(id) end,
    delete = function(tx, id) tx:records "member":delete(id) end,
    set = function(tx, key, value) tx:set(key, value) end,
    fill_keys = function(tx, count) for i = 1, count do tx:set("k" .. i, i) end end,
    keys = function(tx) return tx:keys "" end,
    ids = function(tx, where, options)
        local ids = {}
        for record in tx:records "member":each(where, options) do ids[#ids + 1] = record.id end
        return table.concat(ids, " ")
    end,
}
return plugin { name = "club", %s,
    commands = { command { name = "lua", args = { { "call", "json" } }, run = function(tx, req)
        local call = json.decode(req.call)
        return { result = verbs[call[1] ](tx, table.unpack(call, 2)) }
    end } },
    routes = { { "POST", "/", run = function(ctx)
        local members = ctx:records "member"
        members:put("web", { club = "w", number = 1 })
        members:delete "a"
        for member in members:each { club = "w" } do return { body = { member.id, members:get "web".number } } end
    end } },
}]]
local V1 = 'records = { member = { indexes = { "number", { "club", "number" } } } }'

describe("records", function()
    local house
    before_each(function() house = test.house { rows = { "A: ...." } } end)

    local function install(parts) return house:install(SOURCE:format(parts)) end
    local function line(...) return { "lua", cjson.encode { ... } } end
    local function run(...) return house:grants(line(...)).result end
    local function status()
        local details = house:grants "plugins club"
        return { details.data_version, details.migrating }
    end
    local function refused(parts, code, message)
        house:refuses({ "install-plugin", cjson.encode { ["plugin.lua"] = SOURCE:format(parts) }, "--yes" },
            { code = code, message = message })
    end

    it("are found by ID, by value and by range, and their indexes follow each change", function()
        install(V1)
        run("put", "a", { club = "x", number = 10 })
        run("put", "b", { club = "x", number = -5 })
        run("put", "c", { club = "y", number = 2 })
        run("put", "d", { club = "x" })
        assert.same({ id = "c", club = "y", number = 2 }, run("get", "c"))
        assert.equal("a b c d", run("ids", {}, { limit = 3 }))
        assert.equal("b c a", run("ids", {}, { by = "number", limit = 1 }))
        assert.equal("c a", run("ids", {}, { by = "number", from = 2, to = 10 }))
        assert.equal("b", run("ids", { club = "x" }, { by = "number", to = 9 }))
        run("put", "b", { club = "y", number = 3 })
        run("delete", "c")
        assert.equal("b", run("ids", { club = "y" }))
        assert.equal("a", run("ids", { club = "x", number = 10 }))
        assert.same({ "web", 1 }, house:as { access = "operator" }:request "POST /x/club/".json)
        assert.is_nil(run("get", "a"))
    end)

    it("agree with a plain table after random changes", function()
        install(V1)
        math.randomseed(47)
        local model = {}
        for _ = 1, 400 do
            local id = "m" .. math.random(30)
            model[id] = math.random(5) > 1 and { club = "c" .. math.random(3), number = math.random(-9, 9) } or nil
            run(model[id] and "put" or "delete", id, model[id])
            local club, from, expected = "c" .. math.random(3), math.random(-9, 9), {}
            for key, record in pairs(model) do
                if record.club == club and record.number >= from then expected[#expected + 1] = key end
            end
            table.sort(expected, function(a, b)
                return model[a].number < model[b].number or model[a].number == model[b].number and a < b
            end)
            assert.equal(table.concat(expected, " "),
                run("ids", { club = club }, { by = "number", from = from, limit = math.random(4) }))
        end
    end)

    it("report mistakes, and stay apart from the plugin's keys", function()
        refused('records = { member = { index = { "a" } } }', "BADARG", "did you mean 'indexes'")
        install(V1)
        house:refuses(line("ids", { name = "x" }), { code = "INTERNAL", message = "no index" })
        house:refuses(line("put", "a", { number = 1.5 }), { code = "INTERNAL", message = "must be a string, an" })
        house:refuses("plugin-records club membre", { code = "BADARG", message = "did you mean 'member'" })
        house:refuses(line("set", "\2layout", 1), { code = "INTERNAL" })
        house:refuses({ "plugin-set", "club", "\2layout", "1" }, { code = "BADARG" })
        run("put", "a", { number = 1 })
        run("set", "own", 1)
        assert.same({ "own" }, run "keys")
        assert.same({ "own" }, house:grants "plugin-keys club".keys)
    end)

    it("expire, and then leave nothing", function()
        install "records = { member = { expires = true } }"
        run("put", "kept", {})
        local bytes = house:grants "plugins club".data_bytes
        run("put", "a", { expires_at = house.now + 1000 })
        assert.equal("a kept", run "ids")
        house:pass "1s"
        assert.equal("kept", run "ids")
        house:pass "1m"
        assert.equal(bytes, house:grants "plugins club".data_bytes)
    end)

    for _, verb in ipairs { "enable", "disable", "remove" } do
        it("lose their personal fields when a person is erased, after `plugin " .. verb .. "`", function()
            local parts = 'records = { member = { indexes = { "email" }, personal = { "name", "email" } } }'
            install(parts)
            for _, name in ipairs { "ann", "bob", "cy" } do
                run("put", "m" .. #name .. name:byte(),
                    { customer = name, name = name, email = name .. "@x.org", n = 1 })
            end
            house:grants("change-plugin club " .. verb)
            house:grants "forget ann"
            local hash = require("features.erasures.erasures").hash "bob@x.org"
            house:grants { "erase-step", cjson.encode { { kind = "email", time = house.now, hash = hash } } }
            install(parts)
            house:grants "change-plugin club enable"
            local members = house:records("club", "member")
            local text = cjson.encode(members)
            assert.same({ 3, 1, 1 }, { #members, members[2].n, members[3].n })
            assert.is_nil(text:find "ann" or text:find "bob", text)
            assert.equal("", run("ids", { email = "bob@x.org" }))
            assert.equal("m299", run("ids", { email = "cy@x.org" }))
        end)
    end

    describe("that replace plain keys", function()
        local V2 = V1 .. [[, data_version = 2, migrations = { [2] = { keys = function(tx, key, number)
            tx:records "member":put(key, { number = number + 0 })
            tx:set(key, nil)
        end } }]]
        before_each(function() install 'version = "1"' end)

        it("can be searched right after the installation if there are 1,000", function()
            run("fill_keys", 1000)
            install(V2)
            assert.equal("k999", run("ids", { number = 999 }))
        end)

        it("are left to the job if there are many", function()
            run("fill_keys", 8000)
            install(V2)
            house:refuses(line("get", "k1"), { code = "BUSY" })
            house:advance "10s"
            assert.same({ "k1", "k999", {} }, { run("ids", { number = 1 }), run("ids", { number = 999 }), run "keys" })
        end)

        it("stay untouched by the installation if the migration fails", function()
            run("fill_keys", 1)
            run("set", "text", "x")
            install(V2)
            assert.same({ "k1", "text" }, run "keys")
            house:grants "change-plugin club rollback"
        end)
    end)

    describe("of a new version", function()
        local function v2(migration, index)
            return ([[records = { member = { indexes = { "number", %s } } }, data_version = 2,
                migrations = { [2] = { records = { member = function(m) %s end } } }]]):format(index or "", migration)
        end
        local RENAME = "m.full_name, m.name = m.name, nil return m"

        before_each(function()
            install(V1)
            for first = 1, 2000, 500 do run("fill", first, first + 499) end
        end)

        it("have the new shape at once, and are rewritten and indexed in steps", function()
            install(v2(RENAME, '"full_name"'))
            assert.same({ id = "m7", full_name = "N7", number = 7 }, run("get", "m7"))
            house:grants("plugin-migrate club", { done = false })
            assert.same({ 1, true }, status())
            assert.equal("m1999", run("ids", { number = 1999 }))
            house:refuses(line("ids", { full_name = "N7" }), { code = "BUSY" })
            run("put", "m999", { full_name = "Changed", number = 999 })
            house:advance "10s"
            assert.same({ 2, false }, status())
            assert.equal("m999", run("ids", { full_name = "Changed" }))
            assert.equal("m1999", run("ids", { full_name = "N1999" }))
            assert.same({}, house:jobs())
        end)

        it("forbid an older version once one is written, even after the plugin was removed", function()
            install(v2(RENAME))
            house:grants "change-plugin club rollback"
            install(v2(RENAME))
            run("put", "new", { number = 0 })
            house:refuses("change-plugin club rollback", { code = "DENIED" })
            refused(V1, "CONFLICT", "has version 2")
            house:grants "change-plugin club remove"
            refused(V1, "CONFLICT", "has version 2")
            house:grants "change-plugin club remove --purge"
            install(V1)
        end)

        for fault, migration in pairs { ["must return"] = 'if m.number ~= 999 then return m end',
            ["give the field a new name"] = "m.number = m.number + m.number // 999 return m" } do
            it("are not lost to a faulty migration: " .. fault, function()
                install(v2(migration))
                house:advance "10s"
                assert.matches(fault, house:jobs()[1].error)
                assert.same({ 1, true }, status())
                install(v2 "return m")
                house:advance "10s"
                assert.same({ 2, false }, status())
                assert.same({ id = "m999", name = "N999", number = 999 }, run("get", "m999"))
            end)
        end

        it("pass through every version, including those that convert keys", function()
            for i = 1, 120 do run("set", "old/" .. i, 3000 + i) end
            install [[records = { member = { indexes = { "number" } } }, data_version = 3, migrations = {
                [2] = { keys = function(tx, key, number)
                    tx:records "member":put(key, { name = "K", number = number })
                    tx:set(key, nil)
                end },
                [3] = { records = { member = function(m) m.name = m.name .. "!" return m end } } }]]
            house:refuses(line("get", "m1"), { code = "BUSY" })
            house:advance "10s"
            assert.same({ 3, false }, status())
            assert.same({ "N1!", "K!" }, { run("get", "m1").name, run("get", "old/120").name })
            assert.equal("old/7", run("ids", { number = 3007 }))
            assert.same({}, run "keys")
        end)
    end)
end)
