--- After an upgrade, `doctor` names the shipped plugins that have changed, and its advice updates them all.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local uv = require "luv"

local SETTINGS = { transfer = { "holder=The Playhouse", "iban=DE02120300000000202051" }, blocklist = { "message=no" },
    mail = { "venue=The Playhouse" }, stripe = { "label=Visa" }, ["self-service"] = { "cancel_fee=200" } }

local function shipped_names(release)
    local names, folder = {}, assert(uv.fs_scandir(release.tree .. "/lua/plugins"))
    for name in function() return uv.fs_scandir_next(folder) end do names[#names + 1] = name end
    return names
end

--- Returns the advice for each plugin that `doctor` calls outdated, after checking that all plugins load.
local function advice_by_plugin(c)
    local advice = {}
    for _, row in ipairs(c:must(1, "doctor")) do
        assert(not row.text:find "not load" and not row.text:find "failed to load", row.text)
        local name = row.check == "plugins" and row.text:match "^(%S+) is outdated"
        if name then advice[name] = row.advice end
    end
    return advice
end

local function values_of(c, name)
    local values = {}
    for _, setting in ipairs(c:must(1, "plugins", name).settings) do values[setting.name] = setting.value end
    return values
end

for _, release in ipairs(require "spec.support.released") do
    if release.feature_level >= 3 then
        it("updates all shipped plugins of version " .. release.version .. " as `doctor` advises", function()
            local c, names, values = cluster.new { n = 1, program = release.program }, shipped_names(release), {}
            finally(function() c:close() end)
            for _, name in ipairs(names) do
                local words = { "install-plugin", name, "--yes" }
                for _, setting in ipairs(SETTINGS[name] or {}) do words[#words + 1] = "--set=" .. setting end
                process.wait_for(name .. " is installed", 30, function() return c:call(1, table.unpack(words)) end)
                c:must(1, "plugin-set", name, "kept", json.encode(name))
                values[name] = values_of(c, name)
            end
            local expires_at = (os.time() + 3600) * 1000
            for key, value in pairs {
                ["ballot entry 1 ann@x.org"] = { customer = "ann", contact = { email = "ann@x.org" } },
                ["ballot by ann 1 ann@x.org"] = "entry 1 ann@x.org",
                ["confirm-email guest/g"] = { email = "g@x.org", expires_at = expires_at },
                ["confirm-email mailbox/g@x.org"] = { email = "g@x.org", customer = "g", expires_at = expires_at },
            } do
                local plugin, own_key = key:match "^(%S+) (.*)$"
                c:must(1, "plugin-set", plugin, own_key, json.encode(value))
            end
            assert.equal(0, c:stop(1))
            c.nodes[1].program = nil
            c:start(1)
            c:ready()
            local advice = process.wait_for("mollie is outdated", 30, function()
                local found = advice_by_plugin(c)
                return found.mollie and found
            end)

            for _, name in ipairs(names) do
                assert.equal(not advice[name], c:must(1, "install-plugin", name, "--check").already == true, name)
            end
            local argv = { cluster.usher, "--at", c:addresses() }
            for word in advice.mollie:match "`usher (.-)`":gmatch "%S+" do argv[#argv + 1] = word end
            local status, out, err = process.run(argv)
            assert.matches("mollie .*DENIED", err, out)
            assert.same({ 1, advice }, { status, advice_by_plugin(c) })
            assert.equal("DENIED", select(2, c:json(1, "plugin", "update")):match "%u+")
            argv[#argv + 1] = "--yes"
            status, out, err = process.run(argv, { seconds = 120 })
            assert.equal(0, status, out .. err)
            assert.same({}, c:must(1, "plugin", "update"))
            for _, name in ipairs(names) do
                assert.same(values[name], values_of(c, name))
                assert.equal(name, c:must(1, "plugin-get", name, "kept").value)
            end
            assert.same({}, advice_by_plugin(c))
            if release.feature_level > 3 then return end -- Only version 0.3.0 stored the keys that are migrated.
            for name, search in pairs { ballot = { "entry", "ann" }, ["confirm-email"] = { "mailbox", "g" } } do
                local page = process.wait_for(name .. " is migrated", 30, function()
                    return c:json(1, "plugin-records", name, search[1], "--where", json.encode { customer = search[2] })
                end)
                assert.equal(1, #page.records)
                assert.same({ "kept" }, c:must(1, "plugin-keys", name).keys)
            end
        end)
    end
end
