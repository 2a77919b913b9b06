--- Explores a policy with the cluster's plugins for the staff page, on a node (src/script/library/node_worker.c).
--- Unlike `usher policy explore`, it never runs a user's `explore.lua`, because that file is outside the sandbox.
local core = require "usher.house.core"
local explorer = require "usher.house.explorer"

--- Returns the explorer's options. Only the set-up files of shipped plugins are run, from the binary.
local function options_of(policy, plugins, with_setup)
    local options = { policy = policy, plugins = {}, setup = {}, accept = {}, now = os.time() * 1000 }
    for i, plugin in ipairs(plugins) do
        local source = with_setup and core.source(("plugins/%s/explore"):format(plugin.name))
        local shipped = source and assert(load(source))() or {}
        options.plugins[i] = { plugin.files, plugin.settings }
        for _, line in ipairs(shipped.setup or {}) do table.insert(options.setup, line) end
        for name, reason in pairs(shipped.accept or {}) do options.accept[name] = reason end
    end
    return options
end

---@param text string A JSON object with the files of the `policy`, and the `plugins`.
---@return string json An Exploration, or `{ problem = }`.
return function(text)
    local json, given, left_out = core.json, core.json.decode(text), nil
    given.policy["explore.lua"] = nil
    local ok, report, findings, search = pcall(explorer.run, options_of(given.policy, given.plugins, true))
    if not ok and given.plugins[1] then -- The policy may reject a set-up, such as a gift card without codes.
        ok, report, findings, search = pcall(explorer.run, options_of(given.policy, given.plugins))
    end
    if not ok and given.plugins[1] then -- A plugin may let nobody buy in the made-up venue.
        left_out = tostring(report)
        ok, report, findings, search = pcall(explorer.run, options_of(given.policy, {}))
    end
    if not ok then return json.encode { problem = tostring(report) } end
    local list = json.list {}
    for i, finding in ipairs(findings) do
        list[i] = { kind = finding.kind, name = finding.name, text = finding.text, advice = finding.advice,
            script = finding.script }
    end
    return json.encode { findings = list, requests = search.tried, report = report, plugins_left_out = left_out }
end
