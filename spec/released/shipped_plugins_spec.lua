--- After an upgrade, the cluster updates the shipped plugins by itself. They keep their settings and their data.
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local SETTINGS = { transfer = { "holder=The Playhouse", "iban=DE02120300000000202051" }, blocklist = { "message=no" },
    mail = { "venue=The Playhouse" }, stripe = { "label=Visa" }, ["self-service"] = { "cancel_fee=200" } }

local function values_of(c, name)
    local values = {}
    for _, setting in ipairs(c:must(1, "plugins", name).settings) do values[setting.name] = setting.value end
    return values
end

--- Installs the plugins, gives them some data, and returns their settings.
local function install(c, names)
    local values = {}
    for _, name in ipairs(names) do
        local words = { "install-plugin", name, "--yes" }
        for _, setting in ipairs(SETTINGS[name] or {}) do words[#words + 1] = "--set=" .. setting end
        process.wait_for(name .. " is installed", 30, function() return c:call(1, table.unpack(words)) end)
        c:must(1, "plugin-set", name, "kept", json.encode(name))
        values[name] = values_of(c, name)
    end
    local expires_at = (c.now() + 3600) * 1000
    for key, value in pairs {
        ["ballot entry 1 ann@x.org"] = { customer = "ann", contact = { email = "ann@x.org" } },
        ["ballot by ann 1 ann@x.org"] = "entry 1 ann@x.org",
        ["confirm-email guest/g"] = { email = "g@x.org", expires_at = expires_at },
        ["confirm-email mailbox/g@x.org"] = { email = "g@x.org", customer = "g", expires_at = expires_at },
    } do
        local plugin, own_key = key:match "^(%S+) (.*)$"
        c:must(1, "plugin-set", plugin, own_key, json.encode(value))
    end
    return values
end

local function outdated(c, plugins)
    local names = {}
    for name in pairs(plugins) do
        names[#names + 1] = not c:must(1, "install-plugin", name, "--check").already and name or nil
    end
    return table.concat(names, " ")
end

for _, release in ipairs(releases.since(3)) do
    it("the shipped plugins of version " .. release.version .. " are updated", function()
        local c, values = recordings.upgraded(release, "plugins", { start = false }, function(old)
            return install(old, releases.names_in(release, "lua/plugins"))
        end)
        finally(function() c:close() end)
        c:start(1)
        process.wait_for("the event", 60, function() return c:call(1, "add-event", "1", "A 1-9", "--currency=EUR") end)
        process.wait_for("the first sale", 60, function() return c:call(1, "book", "1", "ann", "A1") end)
        -- Only the copies of the previous release may sell on this version.
        if release ~= releases.previous then assert.equal("", outdated(c, values)) end
        process.wait_for("the plugins are updated", 30, function()
            return not c:must(1, "outdated-plugins")[1], c:logs()
        end)
        assert.equal("", outdated(c, values))

        for name, before in pairs(values) do
            local now = values_of(c, name)
            for setting, value in pairs(before) do assert.same(value, now[setting], name .. " " .. setting) end
            assert.equal(name, c:must(1, "plugin-get", name, "kept").value)
        end
        for _, row in ipairs(c:must(1, "doctor")) do
            for _, fault in ipairs { "outdated", "not load", "failed to load" } do
                assert.not_matches(fault, row.text)
            end
        end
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
