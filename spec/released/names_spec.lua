--- lua/engine/releases/names_0_4.lua lists what a node of version 0.4.0 has. This spec asks such a node, and compares.
--- With WRITE_NAMES=1 it writes the file, which is how to make the one of a new release.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local releases = require "spec.support.released"

local release = releases[4]
local PATH = "lua/engine/releases/names_0_4.lua"

local PROBE = [[
local function keys(t)
    local out = json.list {}
    for key in pairs(t) do out[#out + 1] = type(key) == "string" and key:match "^[%w_-]+$" or nil end
    return out
end
local function command_with(name, run)
    return command { name = name, summary = name, read = "local", args = { { "words", "string" } },
        run = function(tx, req) return { words = run(tx, json.decode(req.words)) } end }
end
return policy { commands = {
    command_with("probe-module", function(_, name)
        local ok, module = pcall(require, name)
        return keys(ok and type(module) == "table" and module or {})
    end),
    command_with("probe-methods", function(tx, candidates)
        local found = {}
        for _, name in ipairs(candidates) do
            found[name] = select(2, pcall(function() return type(tx[name]) end)) == "function" or nil
        end
        return keys(found)
    end),
    command_with("probe-plugin-methods", function(_, groups)
        local found = {}
        for _, group in ipairs(groups) do
            for name in pairs(require("features.plugins.methods")[group]) do found[name] = true end
        end
        return keys(found)
    end),
    command_with("probe-commands", function()
        local found = require("features.plugins.runner").native.command_names()
        for _, name in ipairs(keys(found)) do found[name] = not name:find "^probe%-" or nil end
        return keys(found)
    end),
} }]]

local function lines_of(command)
    local pipe <close>, list = assert(io.popen(("cd %s && %s | LC_ALL=C sort -u"):format(release.tree, command))), {}
    for line in pipe:lines() do list[#list + 1] = line end
    return list
end

--- Returns the field `name = [[WORDS]],` in lines of up to 120 characters.
local function field(indent, name, words)
    table.sort(words)
    local lines = { indent .. name .. " = [[" }
    for i, word in ipairs(words) do
        if #lines[#lines] + #word > 116 then
            lines[#lines + 1] = indent .. "    " .. word
        else
            lines[#lines] = lines[#lines] .. (i > 1 and " " or "") .. word
        end
    end
    return table.concat(lines, "\n") .. "]],"
end

--- The modules that a bundle can require, also under former names. The others do not load in the policy VM.
local function module_names()
    local paths, names = lines_of "cd lua && find base engine features usher -name '*.lua'", {}
    for former in pairs(dofile(release.tree .. "/lua/base/former_names.lua")) do paths[#paths + 1] = former end
    for _, path in ipairs(paths) do
        local is_elsewhere = path:find "commands/" or path:find "node/" or path:find "/programs/"
            or path:find "^usher/types/"
        if not is_elsewhere then names[#names + 1] = path:gsub("%.lua$", ""):gsub("/", ".") end
    end
    table.sort(names)
    return names
end

it("the boundary knows the names that version " .. release.version .. " has", function()
    local c = cluster.new { n = 1, program = release.program }
    finally(function() c:close() end)
    c:must(1, "deploy-policy", json.encode { ["policy.lua"] = PROBE })
    local function ask(name, words) return c:must(1, "probe-" .. name, json.encode(words)).words end
    local quoted_in_c = lines_of [[grep -rhoE '\{ "[a-z_]+", [a-z_]+ \}' src/policy | cut -d '"' -f 2]]
    local out = {
        ("--- The names that version %s has. spec/released/names_spec.lua writes this file."):format(release.version),
        "return {",
        field("    ", "commands", ask("commands", {})),
        field("    ", "policy_methods", ask("methods", quoted_in_c)),
        field("    ", "plugin_methods", ask("plugin-methods", { "own", "granted", "implied", "declared" })),
        field("    ", "declared_methods", ask("plugin-methods", { "declared" })),
        "    shipped = {",
    }
    for _, name in ipairs(lines_of "ls lua/plugins") do
        out[#out + 1] = ("        [%q] = %q,"):format(name, c:must(1, "install-plugin", name, "--check").sha256)
    end
    out[#out + 1] = "    },\n    modules = {"
    for _, name in ipairs(module_names()) do
        out[#out + 1] = field("        ", ("[%q]"):format(name), ask("module", name))
    end
    local text = table.concat(out, "\n") .. "\n    },\n}\n"
    if os.getenv "WRITE_NAMES" then files.write(PATH, text) end
    assert.equal(text, files.read(PATH))
end)

it("a cluster at its feature level accepts the plugins, policies and commands of that version", function()
    local house = require("usher.test").house { rows = { "A: .." }, feature_level = release.feature_level }
    local function assert_not_too_new(what, command, bundle, ...)
        local response, failure = house:run { command, json.encode(bundle), "--dry-run", ... }
        assert(response or not failure.message:find "needs version", failure and what .. ": " .. failure.message)
        return response ~= nil
    end
    local function bundle_of(folder)
        local bundle = {}
        for _, path in ipairs(lines_of(("cd %s && find * -type f -not -name '*_spec.lua'"):format(folder))) do
            bundle[path] = files.read(("%s/%s/%s"):format(release.tree, folder, path))
        end
        return bundle
    end
    for _, folder in ipairs(lines_of "ls -d lua/plugins/*") do
        assert_not_too_new(folder, "install-plugin", bundle_of(folder), "--yes")
    end
    for _, folder in ipairs(lines_of "dirname lua/policy/*/policy.lua") do
        assert(assert_not_too_new(folder, "deploy-policy", bundle_of(folder)), folder)
    end
    for _, path in ipairs(lines_of "ls lua/features/*/commands/*.lua") do
        local text = files.read(release.tree .. "/" .. path)
        local is_deployed = assert_not_too_new(path, "deploy-policy",
            { ["copy.lua"] = text, ["policy.lua"] = 'return policy { commands = { (require "copy") } }' })
        assert(is_deployed or text:find 'group = "policy"', path) -- A bundle cannot replace the commands of this group.
    end
end)

it("every Lua file of that version is still found under its name", function()
    local former_names = dofile "lua/base/former_names.lua"
    for _, path in ipairs(lines_of "cd lua && find base console engine features node usher -name '*.lua'") do
        local name = path:sub(1, -5)
        assert(io.open(("lua/%s.lua"):format(former_names[name] or name)), name .. " needs a former name"):close()
    end
end)

it("the functions that its commands call in other modules are still there", function()
    local uses = {}
    for _, path in ipairs(lines_of "ls lua/features/*/commands/*.lua") do
        local text = files.read(release.tree .. "/" .. path)
        local function add(handle, module)
            for member in text:gmatch(handle .. "%.([%a_][%w_]*)") do uses[#uses + 1] = { module, member, path } end
        end
        for variable, module in text:gmatch '([%w_]+) = require "([%w_.]+)"' do add("%f[%w_.]" .. variable, module) end
        for getter, module in text:gmatch '([%w_]+)%(%) return require "([%w_.]+)"' do
            add("%f[%w_.]" .. getter .. "%(%)", module)
        end
        for module in text:gmatch 'require%("([%w_.]+)"%)' do add(module .. '"%)', module) end
    end
    local house = require("usher.test").house { rows = { "A: .." }, policy = [[
        local modules = require("engine.releases.names_0_4").modules
        return policy { commands = { command { name = "missing", summary = "Missing", args = { { "use", "string" } },
            run = function(_, req)
                local module, member = req.use:match "^(.*)%.(.*)$"
                local existed = (" " .. modules[module] .. " "):find("%s" .. member .. "%s")
                return { missing = existed ~= nil and require(module)[member] == nil }
            end } } }]] }
    local missing = {}
    for _, use in ipairs(uses) do
        local name = use[1] .. "." .. use[2]
        missing[name] = house:grants({ "missing", name }).missing and use[3] or nil
    end
    assert.is_true(#uses > 500)
    assert.same({}, missing)
end)

it("a plugin finds a moved library by its former name in both VMs of a node", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    c:must(1, "install-plugin", "--yes", json.encode { ["plugin.lua"] = [[
        local pacing = require "usher.payments.pacing"
        local function run() return { kind = type(pacing.retry_pause) } end
        return plugin { name = "probe", commands = { command { name = "inside", summary = "Inside", run = run },
            command { name = "outside", kind = "node", summary = "Outside", run = run } } }]] })
    for _, name in ipairs { "inside", "outside" } do
        assert.equal("function", process.wait_for(name, 30, function() return c:json(1, name) end).kind)
    end
end)
