--- After an upgrade, `doctor` names the shipped plugins that have changed, and its advice updates them all.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local SETTINGS = { transfer = { "holder=The Playhouse", "iban=DE02120300000000202051" }, blocklist = { "message=no" },
    mail = { "venue=The Playhouse" }, stripe = { "label=Visa" }, ["self-service"] = { "cancel_fee=200" } }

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

--- Runs the command that `doctor` advises for the outdated plugins, first without a confirmation.
local function follow(c, advice)
    local argv, outdated = { cluster.usher, "--at", c:addresses() }, next(advice)
    for word in advice[outdated]:match "`usher (.-)`":gmatch "%S+" do argv[#argv + 1] = word end
    local status, out, err = process.run(argv)
    assert.matches(outdated:gsub("%p", "%%%0") .. "%f[^%w-].*DENIED", err, out)
    assert.same({ 1, advice }, { status, advice_by_plugin(c) })
    assert.equal("DENIED", select(2, c:json(1, "plugin", "update")):match "%u+")
    argv[#argv + 1] = "--yes"
    status, out, err = process.run(argv, { seconds = 120 })
    assert.equal(0, status, out .. err)
end

--- Checks that `doctor` names a wrong price for exactly the installed copies that have one.
local function check_wrong_prices(c, installed)
    local named = {}
    for _, row in ipairs(c:must(1, "doctor")) do
        local name, whose = row.text:match "^(%S+) is outdated.*; until you update it, a (%a+)"
        if name then named[name] = whose end
    end
    assert.same({ members = installed.members and "member", subscriptions = installed.subscriptions and "subscriber" },
        named)
end

for _, release in ipairs(releases.since(3)) do
    it("updates all shipped plugins of version " .. release.version .. " as `doctor` advises", function()
        local names = releases.names_in(release, "lua/plugins")
        local c, values = recordings.upgraded(release, "plugins", {}, function(old) return install(old, names) end)
        finally(function() c:close() end)
        local changed = {}
        for _, name in ipairs(names) do
            changed[name] = not c:must(1, "install-plugin", name, "--check").already or nil
        end
        assert(next(changed) or release == releases.previous)
        local advice = process.wait_for("doctor names the changed plugins", 30, function()
            local found = advice_by_plugin(c)
            return (not next(changed) or found[next(changed)]) and found
        end)
        for _, name in ipairs(names) do assert.equal(changed[name], advice[name] and true, name) end
        check_wrong_prices(c, release.feature_level < 7 and values or {}) -- Version 0.7.0 has corrected them.

        if next(advice) then follow(c, advice) end
        assert.same({}, c:must(1, "plugin", "update"))
        for _, name in ipairs(names) do
            local now = values_of(c, name)
            for setting, value in pairs(values[name]) do assert.same(value, now[setting], name .. " " .. setting) end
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
