--- The policy and the plugins of an installation. They are one part, because they change together.
local bundle_of = require("console.scratch.copy").bundle
local codecs = require "base.codecs"
local collections = require "base.collections"
local diff = require "base.diff"
local host = require "base.host"
local literal = require "console.scratch.literal"
local native = require "console.native"
local program = require "console.program"
local setting_values = require "features.policies.setting_values"
local shapes = require "base.shapes"
local sources = require "features.sharing.source"

local json, sorted_keys = host.json, collections.sorted_keys
local VALUES_FILE = setting_values.FILE

-- ---- What the cluster has ----

local function values_of(settings)
    local values = {}
    for _, setting in ipairs(settings) do values[setting.name] = setting.value end
    return values
end

local function names_of(settings)
    local names = {}
    for i, setting in ipairs(settings) do names[i] = setting.name end
    return names
end

local function deployed_policy(cluster)
    local current = cluster:ask "policy-settings"
    local files = current.version > 0 and cluster:ask("policies", tostring(current.version)).files or {}
    local applied = setting_values.applied(files[VALUES_FILE])
    files[VALUES_FILE] = nil
    return { files = files, values = values_of(current.settings), names = names_of(current.settings),
        applied = applied }
end

local function installed_plugin(cluster, name)
    local plugin = cluster:ask("plugins", name, "--bundle")
    plugin.files, plugin.values = native.files(codecs.crypto.unbase64(plugin.bundle)), values_of(plugin.settings)
    plugin.names = names_of(plugin.settings)
    return plugin
end

-- ---- What the folder has ----

local function is_text(bytes) return utf8.len(bytes or "") and not (bytes or ""):find "\0" end

--- Tells whether two sets of files differ at most in their line endings, which depend on the checkout.
local function is_same_code(files, others)
    local function plain(bytes) return is_text(bytes) and bytes:gsub("\r\n", "\n") or bytes end
    for name, bytes in pairs(files) do
        if not others[name] or plain(bytes) ~= plain(others[name]) then return false end
    end
    return #sorted_keys(files) == #sorted_keys(others)
end

--- The policy or a plugin, as it is and as it should be.
---@class CodeChange
---@field label string
---@field old { files: table<string, string>, values: table, [string]: any }
---@field files? table<string, string> A shipped plugin has none.
---@field values table The values of all of its settings afterwards.
---@field named string[] The settings in the file.
---@field reset string[] The settings that lose their values although the file does not name them.
---@field is_dropped? boolean Whether it is a plugin that the file no longer has.
---@field request? any Its part of `deploy-together`.

---@param plan ApplyPlan
---@return CodeChange
local function change_of(plan, label, key, settings, old)
    local change = { label = label, old = old, values = collections.copy(old.values), named = sorted_keys(settings),
        reset = {} }
    local hint = key ~= "policy" and ('declare a secret, and set ["%s.secrets.NAME"] in the top-level `settings`')
        :format(key) or nil
    local managed = {}
    for _, name in ipairs(change.named) do
        local value = plan.file:plain_value(("%s.settings.%s"):format(key, name), settings[name], hint)
        if value ~= nil then table.insert(managed, name) end
        if not plan.same(value, old.values[name]) then change.values[name] = value end
    end
    for _, name in ipairs(program.join(plan.was_managed.settings[key] or {}, old.applied or {})) do
        if settings[name] == nil and change.values[name] ~= nil then
            change.values[name] = nil
            table.insert(change.reset, name)
        end
    end
    plan.managed.settings[key] = managed[1] and managed
    return change
end

---@param plan ApplyPlan
---@param change CodeChange
local function list_unmentioned(plan, change)
    for _, name in ipairs(sorted_keys(change.values)) do
        if not collections.contains(change.named, name) then
            plan:leave_value(("%s of the %s"):format(name, change.label), change.values[name])
        end
    end
end

local function with_values(files, values, applied)
    files = collections.copy(files)
    if setting_values.has_settings(files) then
        files[VALUES_FILE] = ("-- `usher apply` writes this file.\n%sreturn %s\n")
            :format(setting_values.applied_line(applied or {}), literal(values))
    end
    return files
end

--- Loads the policy on this machine. An error is blamed on the setting without which it does not occur.
---@param file Description
---@param change CodeChange
local function load_policy(file, change)
    local draft <close> = native.draft()
    local function problem_with(values)
        return select(2, program.try(draft.load_policy, draft, bundle_of(with_values(change.files, values))))
    end
    local problem, key = problem_with(change.values), "policy"
    if not problem then return end
    for _, name in ipairs(change.named) do
        local others = collections.copy(change.values)
        others[name] = nil
        if not problem_with(others) then key = "policy.settings." .. name end
    end
    file:fail(key, problem.message, problem.hint)
end

---@param plan ApplyPlan
local function read_policy(plan, entry)
    local old = deployed_policy(plan)
    if not entry then
        if next(old.files) then plan:leave "the policy" end
        return nil
    end
    local source <close> = sources.open(plan.file:source("policy", entry), "policy")
    local files = native.files(plan.file:at("policy", source.bundle, source))
    if files[VALUES_FILE] then
        plan.file:fail("policy", "its folder has a " .. VALUES_FILE, "move those values to `settings`, and remove it")
    end
    table.insert(plan.projects, { kind = "policy", name = entry.source, path = source.path, files = files })
    local change = change_of(plan, "policy", "policy", entry.settings or {}, old)
    if is_same_code(files, old.files) then files = old.files end
    change.files = files
    load_policy(plan.file, change)
    local declared = old.names
    if not plan.same(files, old.files) then
        local alone = json.encode { policy = json.encode(with_values(files, change.values)) }
        declared = plan:ask("deploy-together", alone, "--dry-run", "--later").policy_settings or declared
    end
    for _, name in ipairs(change.named) do
        if not collections.contains(declared, name) then
            plan.file:fail("policy.settings." .. name,
                "the policy has no such setting" .. (declared[1] and shapes.suggestion(name, declared) or ""))
        end
    end
    for _, name in ipairs(sorted_keys(change.values)) do
        if not collections.contains(declared, name) then
            change.values[name] = nil
            table.insert(change.reset, name)
        end
    end
    list_unmentioned(plan, change)
    plan.policy_files = with_values(files, change.values, plan.managed.settings.policy or nil)
    local is_same = plan.same(files, old.files) and plan.same(change.values, old.values)
    change.request = not is_same and json.encode(plan.policy_files) or nil
    return change
end

--- Loads a plugin on this machine. Returns its files as JSON and as a table, and the response of its check.
local function load_plugin(word)
    local source <close> = sources.open(word, "plugin")
    local draft <close> = native.draft()
    draft:add_node_commands()
    draft:allow_plugins()
    local bundle = source:json()
    return bundle, native.files(source:bundle()), json.decode(draft:run { "usher:install-plugin", bundle, "--check" })
end

---@param plan ApplyPlan
local function read_plugin(plan, name, entry, is_installed)
    local key, word, settings = "plugins." .. name, entry.source or "", entry.settings or {}
    local change = change_of(plan, "plugin " .. name, key, settings,
        is_installed and installed_plugin(plan, name) or { files = {}, values = {} })
    local request = { name = name, source = word, enabled = entry.enabled, values = {}, unset = {},
        reset = change.reset, line = plan.file:where(key), lines = {} }
    local own_name = word:match "^usher:(.*)"
    if own_name and not host.source(("plugins/%s/plugin"):format(own_name)) then
        local shipped = require("base.feature_files").shipped_plugins
        plan.file:fail(key .. ".source", ("no plugin `%s` is shipped with this program%s"):format(own_name,
            shipped and shapes.suggestion(own_name, shipped) or ""))
    elseif not own_name then
        local path = sources.is_url(word) and word or plan.file:source(key, entry)
        local checked
        request.source, change.files, checked = plan.file:at(key, load_plugin, path)
        own_name, request.sha256 = checked.name, checked.sha256
        if is_same_code(change.files, change.old.files) then
            change.files, request.sha256 = change.old.files, change.old.sha256
        end
        if native.file_kind(path) == "folder" then
            table.insert(plan.projects, { kind = "plugin", name = word, path = path, files = change.files })
        end
    end
    if own_name ~= name then plan.file:fail(key, ("this plugin is called `%s`"):format(own_name), "use that name") end
    for _, setting in ipairs(sorted_keys(settings)) do
        request.lines[setting] = plan.file:where(("%s.settings.%s"):format(key, setting))
        request.values[setting] = change.values[setting]
        if change.values[setting] == nil then table.insert(request.unset, setting) end
    end
    list_unmentioned(plan, change)
    change.request = request
    return change
end

--- Returns the change that disables a plugin. Its data and its settings stay.
---@return CodeChange
local function dropped_plugin(plan, name)
    local old = installed_plugin(plan, name)
    return { label = "plugin " .. name, old = old, files = old.files, values = old.values, named = {}, reset = {},
        is_dropped = true, request = { name = name, source = name, sha256 = old.sha256, enabled = false } }
end

-- ---- The differences ----

---@param plan ApplyPlan
---@param change CodeChange
local function show_files(plan, change, response)
    local old, new = change.old.files, change.files
    for _, line in ipairs(new and diff.changed_files(old, new) or response.changes or {}) do
        local name = line:match "^changed (.*)"
        plan:show("    %s", line)
        if new and name and is_text(old[name]) and is_text(new[name]) then
            local before, old_crlfs = old[name]:gsub("\r\n", "\n")
            local after, new_crlfs = new[name]:gsub("\r\n", "\n")
            if (old_crlfs > 0) ~= (new_crlfs > 0) or before == after then
                plan:show("      its line endings become %s", new_crlfs > old_crlfs and "CRLF" or "LF")
            end
            local lines = diff.lines(diff.of_files({ [name] = before }, { [name] = after }, "", ""))
            for i = 3, #lines do plan:show("      %s", lines[i]) end -- The first two name the file.
        end
    end
end

---@param plan ApplyPlan
---@param change CodeChange
local function show(plan, change, response)
    local old = change.old
    plan:show("%s %s", next(old.files) and "~" or "+", change.label)
    if next(old.files) then show_files(plan, change, response) end
    for _, name in ipairs(change.named) do
        if not plan.same(old.values[name], change.values[name]) then
            plan:show_value("    " .. name, old.values[name], change.values[name])
        end
    end
    for _, name in ipairs(change.reset) do
        plan:show_value(("    %s (not in the file)"):format(name), old.values[name], nil)
    end
    if change.is_dropped then
        plan:show "    becomes disabled, because the file no longer has it; its data stays"
    elseif (old.enabled == false) ~= (response.enabled == false) then
        plan:show("    becomes %s", response.enabled and "enabled" or "disabled")
    end
    for _, permission in ipairs(response.adds or {}) do plan:show("    new permission: %s", permission) end
    for _, warning in ipairs(response.warnings or {}) do plan:show("    warning: %s", warning) end
    if response.migration or response.restores then
        plan:show("    %s its data, which can take further transactions; requests that need it may have to wait",
            response.restores and "undoes the migration of" or "migrates")
        plan.migrations[#plan.migrations + 1] = response.migration
    end
end

--- What a rollback confirms with --yes, `apply` confirms with --force.
local function rename_option(problem) problem.hint = problem.hint and problem.hint:gsub("%-%-yes", "--force") end

--- Plans one transaction, and removes the plugins that fit into it from `waiting`.
---@param plan ApplyPlan
---@param policy? CodeChange
---@param waiting table<string, CodeChange>
local function plan_transaction(plan, policy, waiting)
    local changes = { policy = policy and policy.request, plugins = {}, force = plan.is_forced }
    for i, name in ipairs(sorted_keys(waiting)) do changes.plugins[i] = waiting[name].request end
    local response = program.amending(rename_option, plan.ask, plan,
        "deploy-together", json.encode(changes), "--dry-run", plan.transactions[1] and "--later")
    if policy and policy.request then show(plan, policy, response.policy) end
    changes.plugins = {}
    for name, secrets in pairs(response.secrets or {}) do
        if waiting[name] or not plan.secrets[name] then plan.secrets[name] = secrets end
    end
    for _, result in ipairs(response.plugins) do
        if not result.already then
            if plan.transactions[1] and not changes.plugins[1] then
                plan:show "! One transaction is too small for all this, so buyers meet the changes above before these:"
            end
            show(plan, waiting[result.name], result)
            table.insert(changes.plugins, waiting[result.name].request)
            plan.changed_plugins[result.name] = waiting[result.name]
        end
        waiting[result.name] = nil
    end
    if changes.policy or changes.plugins[1] then table.insert(plan.transactions, json.encode(changes)) end
end

---@param plan ApplyPlan
local function plan_code(plan, wanted)
    local policy, plugins, waiting, is_installed = read_policy(plan, wanted.policy), wanted.plugins or {}, {}, {}
    for _, row in ipairs(plan:ask "plugins") do
        is_installed[row.name] = true
        if not plugins[row.name] and row.enabled and collections.contains(plan.was_managed.plugins, row.name) then
            waiting[row.name] = dropped_plugin(plan, row.name)
        elseif not plugins[row.name] then
            plan:leave("the plugin %s%s", row.name, row.enabled and "" or ", which is disabled")
        end
    end
    plan.managed.plugins = sorted_keys(plugins)
    for _, name in ipairs(plan.managed.plugins) do
        waiting[name] = read_plugin(plan, name, plugins[name], is_installed[name])
    end
    plan_transaction(plan, policy, waiting)
    while next(waiting) do plan_transaction(plan, nil, waiting) end
end

---@param pull ApplyPull
local function pull_code(pull, described)
    local function entry_of(code, folder)
        for name, text in pairs(folder and code.files or {}) do pull:write(folder .. "/" .. name, text) end
        for _, name in ipairs(code.names) do -- Only a setting that the file names can drift.
            if code.values[name] == nil then code.values[name] = function() return "default" end end
        end
        local entry = { source = folder or ("usher:" .. code.name), settings = next(code.values) and code.values }
        if code.enabled == false then entry.enabled = false end
        return entry
    end
    local policy = deployed_policy(pull)
    described.policy, described.plugins = next(policy.files) and entry_of(policy, "policy"), {}
    for _, row in ipairs(pull:ask "plugins") do
        local shipped = program.try(pull.ask, pull, "install-plugin", "usher:" .. row.name, "--check")
        local is_shipped = shipped and shipped.sha256 == row.sha256
        described.plugins[row.name] = entry_of(installed_plugin(pull, row.name),
            not is_shipped and "plugins/" .. row.name)
    end
end

---@type InstallationPart
return {
    order = 10,
    keys = function(forms)
        return { policy = forms.sourced { settings = forms.settings },
            plugins = forms.named(forms.sourced { settings = forms.settings, enabled = shapes.boolean }) }
    end,
    annotation = "---@field policy? string|{ source?: string, settings?: table<string, any> }\n"
        .. "---@field plugins? table<string, string|{ source?: string, settings?: table, enabled?: boolean }>",
    plan = plan_code,
    pull = pull_code,
}
