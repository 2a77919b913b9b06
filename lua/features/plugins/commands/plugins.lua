--- The transactions that implement `plugin VERB` (lua/features/plugins/node/commands/plugin.lua). Only the install
--- transaction runs a plugin's code. A plugin that no longer loads can therefore still be disabled, rolled back or
--- removed.
local audit = require "features.access.audit"
local budget = require "engine.budget"
local dependencies = require "features.plugins.dependencies"
local diff = require "base.diff"
local disabled = require "features.plugins.disabled"
local manifests = require "features.plugins.manifest"
local failed_hooks = require "features.plugins.failed_hooks"
local findings = require "features.plugins.findings"
local migration = require "features.plugins.migration"
local mistakes = require "features.plugins.mistakes"
local origin = require "features.sharing.origin"
local permissions = require "features.plugins.permissions"
local plugin = require "features.plugins.loader"
local plugin_keys = require "features.plugins.stored"
local preview = require "features.plugins.preview"
local quota = require "features.plugins.quota"
local replaced_values = require "features.plugins.replaced"
local runner = require "features.plugins.runner"
local schedules = require "features.jobs.schedules"
local settings = require "features.plugins.settings"
local shipped = require "features.plugins.shipped"
local undo = require "features.plugins.undo"

-- These keys are described in docs/internals/storage-formats.md, and src/policy/plugins/plugin_store.c reads them.
local RECORD, REVISION = plugin_keys.plugin.prefix, plugin_keys.revision.prefix
local FILES, DATA = plugin_keys.files.prefix, plugin_keys.data.prefix

local PLUGINS_MAX = 32 -- The same as in src/base/limits.h.
local FILES_MAX = 256
local BUNDLE_BYTES_MAX = 1024 * 1024
local REVISIONS_STORED = 8
local PART_BYTES = 64000 -- A multiple of 4, so that each part of the base64 text can be decoded alone.

local reject = require("base.errors").reject

-- ---- Stored plugins -------------------------------------------------------------------

--- Returns the records of all installed plugins.
local function installed(tx)
    local list = {}
    for i, key in ipairs(tx:keys(RECORD)) do list[i] = tx:get(key) end
    return list
end

--- Returns the record of an installed plugin, or rejects the request.
local function record_of(tx, name)
    local record = plugin.is_name(name) and tx:get(RECORD .. name)
    if not record then
        reject("NOTFOUND", ("the plugin '%s' is not installed"):format(name),
            "`plugin list` shows the installed plugins")
    end
    return record
end

--- Calls `f` at once or, if the request is a part of a JointDeployment, when all of its parts are stored.
local function when_complete(req, f)
    if req.joint then table.insert(req.joint.checks, f) else f() end
end

--- Stores a plugin's record, or deletes it if `record` is nil, and marks the plugin as changed. Rejects the request
--- if the plugins could not run together afterwards.
local function save(tx, req, name, record)
    tx:set(RECORD .. name, record)
    when_complete(req, function()
        local problem, hint = dependencies.problem(installed(tx))
        if problem then reject("CONFLICT", problem, hint) end
        local saved = tx:get(RECORD .. name)
        if saved and saved.enabled then
            local policy = req.joint and req.joint.policy or tx:settings()
            require("engine.plugin_extensions").run("check_policy", saved.manifest, policy)
        end
    end)
    tx:plugin_changed(name)
end

local function revision_key(name, revision) return ("%s%s/%010d"):format(REVISION, name, revision) end

--- Returns the stored revisions of a plugin, oldest first.
local function revisions_of(tx, name)
    local list = {}
    for i, key in ipairs(tx:keys(REVISION .. name .. "/")) do list[i] = tx:get(key) end
    return list
end

--- Deletes a stored revision of a plugin, with its files.
local function drop_revision(tx, name, revision)
    tx:set(revision_key(name, revision), nil)
    for _, key in ipairs(tx:keys(("%s%s/%d/"):format(FILES, name, revision))) do tx:set(key, nil) end
end

--- Stores a revision's base64-encoded bundle, split into values of PART_BYTES.
local function put_files(tx, name, revision, base64)
    for part = 0, (#base64 - 1) // PART_BYTES do
        tx:set(("%s%s/%d/%03d"):format(FILES, name, revision, part),
            base64:sub(part * PART_BYTES + 1, (part + 1) * PART_BYTES))
    end
end

-- ---- Permissions ----------------------------------------------------------------------

--- Returns the manifest that describes an installed plugin best.
local function manifest_of(record) return runner.completed_manifests[record.sha256] or record.manifest end

--- Returns the permissions in `manifest`. If `record` is given, those of that installed plugin are left out.
local function grants_of(manifest, record)
    return permissions.list(manifest, runner.native.is_builtin, record and manifest_of(record))
end

local function added_permissions(manifest, record) return permissions.texts(grants_of(manifest, record)) end

--- Adds the permissions in `manifest` to a response, as data and in words.
local function add_permissions(response, manifest)
    response.grants = grants_of(manifest)
    response.permissions = permissions.texts(response.grants)
end

-- ---- Changing a record ------------------------------------------------------------------

--- Builds the response to a change of a plugin, by adding the plugin's name, version, revision, hash and `enabled` flag
--- to `extra`.
local function change_response(record, extra)
    extra = extra or {}
    extra.name, extra.version, extra.revision = record.name, record.manifest.version, record.revision
    extra.enabled, extra.sha256 = record.enabled, record.sha256
    extra.origin, extra.commit = record.origin, record.commit
    return extra
end

--- Rejects the request if --expect is given and differs from the number of the plugin's active revision. `--expect 0`
--- requires that the plugin is not installed, in which case `record` is nil.
local function check_expected(req, name, record)
    local active = record and record.revision or 0
    if req.expect and req.expect ~= active then
        reject("CONFLICT", ("expected revision %d of the plugin %s, but %s"):format(req.expect, name,
            record and ("revision %d is active"):format(active) or "it is not installed"),
            ("check `plugin show %s`, then try again"):format(name))
    end
end

--- Rejects a plugin that defines a command with the same name as another installed plugin's.
local function check_command_names(tx, manifest)
    local new_names = {}
    for _, one in ipairs(manifest.commands) do new_names[one.name] = true end
    for _, other in ipairs(installed(tx)) do
        for _, one in ipairs(other.name ~= manifest.name and other.manifest.commands or {}) do
            if new_names[one.name] then
                reject("CONFLICT", ("the plugin %s already defines the command '%s'"):format(other.name, one.name),
                    "rename the command, or remove that plugin")
            end
        end
    end
end

--- Rejects a plugin in which a guest could act as any customer.
local function check_guest_commands(manifest, files)
    local has_any = false
    for _, command in ipairs(manifest.commands) do has_any = has_any or command.access == "guest" end
    if manifest.shipped or not has_any then return end
    local open = require("engine.guest_bounds").open_commands(select(2, runner.inspect(files)).commands)[1]
    if open then reject("BADARG", open.text, 'if guests may name anybody, give it the type "string"') end
end

--- Returns warnings about the likely mistakes in a plugin, or nil. Rejects the request for a certain one.
local function warnings_about(tx, req, manifest, files, old)
    local others, policy = {}, req.joint and req.joint.policy or tx:settings()
    for i, record in ipairs(installed(tx)) do others[i] = manifest_of(record) end
    local found = dependencies.shared_names(manifest, others)
    local function reject_first(code, hint)
        if found[1] then reject(code, found[1], hint) end
    end
    reject_first("CONFLICT", "rename it, or remove that plugin")
    mistakes.add_shared_names(found, manifest, policy)
    reject_first("CONFLICT", "rename one of them")
    if old and not req.expect and mistakes.are_unrelated(manifest_of(old), manifest) then
        table.insert(found, ("the installed plugin %s has nothing in common with this one, which would replace it and "
            .. "get its data"):format(old.name))
        reject_first("CONFLICT", ("rename the plugin, or add --expect %d to replace it"):format(old.revision))
    end
    if not manifest.shipped then
        mistakes.add_undeclared(found, manifest, files)
        reject_first("BADARG", "correct the name, or declare it")
        local commands = runner.native.command_names()
        for _, name in ipairs(require("base.feature_files").node_command_names) do commands[name] = true end
        for _, owner in ipairs(req.joint and { policy, table.unpack(others) } or {}) do
            mistakes.add_command_names(commands, owner.commands or {})
        end
        mistakes.add_unknown_commands(found, manifest, commands)
        -- A check may run without the cluster, whose policy may have the command.
        if not req.check then reject_first("BADARG", "correct the name, or install what has that command first") end
    end
    if manifest.wrappers and not req.check then mistakes.add_unknown_wrapped(found, manifest, policy) end
    if old and not manifest.shipped then mistakes.add_stranded(found, tx, manifest_of(old), manifest) end
    found[#found + 1] = not req.check and mistakes.skipped_price(manifest, policy) or nil
    mistakes.add_lacks(found, tx, manifest, req.joint and req.joint.policy, req.check)
    return found[1] and found
end

--- Applies --set and --unset to a copy of a plugin's setting `values`. Returns two tables. The first has the values to
--- store, and omits settings that the manifest does not declare. The second has the effective settings, including
--- defaults.
local function apply_settings(req, manifest, values)
    local kept = {}
    for _, field in ipairs(manifest.settings) do kept[field.name] = values[field.name] end
    for _, name in ipairs(req.reset or {}) do kept[name] = nil end -- From `apply`. They need not be declared any more.
    -- Takes the results of a call to the `settings` module. Returns the first result if the call succeeded. Otherwise
    -- rejects the request with `message`. If the error names a setting (`name`), the hint says how to set it.
    local function or_reject(ok, message, name)
        if ok then return ok end
        local place = req.joint and req.joint.plugin
        local line = place and ((place.lines or {})[name] or place.line)
        if line then reject("BADARG", ("%s: plugin %s: %s"):format(line, manifest.name, message)) end
        reject("BADARG", ("plugin %s: %s"):format(manifest.name, message), name and ("add --set %s=VALUE"):format(name))
    end
    for _, name in ipairs(req.unset or {}) do
        local field = or_reject(settings.find(manifest.settings, name))
        kept[field.name] = nil
    end
    for _, assignment in ipairs(req.set or {}) do or_reject(settings.assign(manifest.settings, assignment, kept)) end
    for name, value in pairs(req.values or {}) do
        local field, message = settings.find(manifest.settings, name)
        local no_unit = settings.missing_unit(or_reject(field, message, name), value, values[name])
        or_reject(not no_unit, no_unit, name)
        kept[name] = value
    end
    return kept, or_reject(settings.resolve(manifest.settings, kept))
end

--- Makes `revision` the plugin's active revision, with the settings in `values`. Stores and returns the plugin's new
--- record. `old` is the plugin's previous record, or nil.
local function activate(tx, req, old, revision, values)
    local manifest = revision.manifest
    when_complete(req, function() check_command_names(tx, manifest) end)
    local record = { name = manifest.name, enabled = not old or old.enabled, revision = revision.revision,
        sha256 = revision.sha256, author = revision.author, time = revision.time, manifest = manifest,
        origin = revision.origin, commit = revision.commit, level = tx.feature_level }
    record.values, record.settings = apply_settings(req, manifest, values)
    -- Save the old settings with the previous revision, so that a rollback can restore them.
    local replaced = old and tx:get(revision_key(old.name, old.revision))
    if replaced then
        replaced.values = old.values
        tx:set(revision_key(old.name, old.revision), replaced)
    end
    if not old then schedules.finish_all(tx, record.name) end -- An earlier installation may have left some.
    save(tx, req, record.name, record)
    migration.begin(tx, manifest)
    failed_hooks.retry_soon(tx, record.name)
    return record
end

--- Returns the names of the settings that a request sets or unsets, as one comma-separated string. The audit trail
--- records these names, but not the values.
local function setting_names(req)
    local names = table.move(req.unset or {}, 1, #(req.unset or {}), 1, {})
    for _, assignment in ipairs(req.set or {}) do names[#names + 1] = assignment:match "^[^=]*" end
    for name in pairs(req.values or {}) do names[#names + 1] = name end
    for _, name in ipairs(req.reset or {}) do names[#names + 1] = name end
    return table.concat(names, ", ")
end

--- Applies --set and --unset to a plugin's record, and saves the record if a value has changed.
local function change_settings(tx, req, record)
    local before = json.encode(record.values)
    record.values, record.settings = apply_settings(req, manifest_of(record), record.values)
    local has_new_quota = req.quota and quota.set(tx, record.name, req.quota)
    local has_new_values = json.encode(record.values) ~= before
    if has_new_quota or has_new_values then failed_hooks.retry_soon(tx, record.name) end
    if not has_new_values then
        return change_response(record, { already = not has_new_quota or nil })
    end
    save(tx, req, record.name, record)
    audit.record(tx, "plugin", "changed", record.name, { settings = setting_names(req) })
    return change_response(record)
end

-- ---- Installing ---------------------------------------------------------------------------

--- Returns true if `path` is a safe relative file name for a plugin bundle. No part of it may be empty or start with a
--- dot, which excludes "..".
local function is_path(path)
    return type(path) == "string" and #path <= 200 and path:find "^[%w_%-][%w_%-./]*$" and not path:find "/[./]"
        and not path:find "/$"
end

local function is_bundle(source) return source:find "^%s*{" ~= nil end

--- Returns the files of `source`, which is a JSON bundle or the name of a shipped plugin.
---@return any files A table from path to contents.
local function files_of(tx, source)
    if not is_bundle(source) then
        -- A shipped plugin can be named as NAME or as usher:NAME.
        local name = source:gsub("^usher:", "")
        return plugin.is_name(name) and tx:plugin_files(name) or reject("NOTFOUND",
            ("no plugin named '%s' is shipped with Usher"):format(name:sub(1, 64)),
            "to install your own, run `usher plugin install FOLDER`")
    end
    local given, message = json.decode(source)
    if type(given) ~= "table" then reject("BADARG", "source: " .. tostring(message)) end
    local files, count, bytes = {}, 0, 0
    for path, text in pairs(given) do
        if type(text) == "table" and type(text.base64) == "string" then
            text = require("usher.crypto").from_base64(text.base64)
        end
        if not is_path(path) or type(text) ~= "string" then
            reject("BADARG", ("source: '%s' is not a valid file of a plugin"):format(tostring(path)),
                'a bundle is {"plugin.lua": "text", "page/logo.png": {"base64": "..."}}; '
                .. "a path has letters, digits, '_', '-', '.' and '/'")
        end
        files[path], count, bytes = text, count + 1, bytes + #path + #text
    end
    if count > FILES_MAX or bytes > BUNDLE_BYTES_MAX then
        reject("TOOBIG", ("the plugin has %d files and %d bytes, but the limits are %d files and %d bytes"):format(
            count, bytes, FILES_MAX, BUNDLE_BYTES_MAX))
    end
    return files
end

--- Stores and activates a new revision of a plugin, deleting an old one if there are too many. Returns the new record.
local function add_revision(tx, req, old, manifest, base64, sha256)
    local name, earlier = manifest.name, revisions_of(tx, manifest.name)
    local newest_number = earlier[1] and earlier[#earlier].revision or 0
    local author = tx.user.name ~= "" and tx.user.name or req.author or ""
    local revision = { revision = newest_number + 1, previous = old and old.revision, sha256 = sha256, author = author,
        time = tx.now, manifest = manifest, origin = req.origin, commit = req.commit, level = tx.feature_level }
    local record = activate(tx, req, old, revision, old and old.values or {})
    tx:set(revision_key(name, revision.revision), revision)
    put_files(tx, name, revision.revision, base64)
    audit.record(tx, "plugin", "installed", name,
        { revision = revision.revision, version = manifest.version, origin = req.origin, commit = req.commit })
    -- If too many revisions are stored, delete the oldest. If the oldest was active until now, a rollback needs it, so
    -- delete the second oldest instead.
    if #earlier >= REVISIONS_STORED then
        local is_oldest_needed = earlier[1].revision == revision.previous
        drop_revision(tx, name, earlier[is_oldest_needed and 2 or 1].revision)
    end
    return record
end

--- Implements `install-plugin`, which installs or upgrades a plugin from a bundle of files. The user must confirm with
--- --yes. With --check, the command only validates the bundle. If the same bundle is already installed, the command
--- only changes the plugin's settings.
local function install(tx, req)
    origin.check(req)
    local files = files_of(tx, req.source)
    local manifest = tx:plugin_inspect(files)
    local old = tx:get(RECORD .. manifest.name)
    check_expected(req, manifest.name, old)
    local base64, sha256 = tx:plugin_bundle(files)
    manifest.shipped = sha256 == shipped.hash(tx, manifest.name) or nil
    local adds = added_permissions(manifest, old)
    local is_installed = old and old.sha256 == sha256 and not manifests.difference(old.manifest, manifest)
    if req.check or not is_installed then check_guest_commands(manifest, files) end
    local warnings, left
    when_complete(req, function()
        if not is_installed then check_command_names(tx, manifest) end
        warnings = warnings_about(tx, req, manifest, files, old)
    end)
    local changes = old and json.list(diff.changed_files(tx:plugin_files(old.name, old.revision), files))
    local response
    if req.check then
        response = { name = manifest.name, version = manifest.version, sha256 = sha256, already = is_installed or nil }
    elseif is_installed then
        response = change_settings(tx, req, old)
    else
        findings.admit_installation(tx, old, { manifest = manifest, sha256 = sha256 }, files)
        if not old and #tx:keys(RECORD) >= PLUGINS_MAX then
            reject("LIMIT", ("%d plugins are installed, which is the limit"):format(PLUGINS_MAX))
        end
        local record = add_revision(tx, req, old, manifest, base64, sha256)
        response = change_response(record)
        left = undo.warning_about_left(tx, manifest.name)
        -- Check for --yes last, so that the user sees any other error before being asked to confirm. The rejection
        -- undoes the installation above.
        if not req.yes and not tx.dry_run then
            local reason = "asks for no new permission, but installing it needs confirmation"
            if adds[1] then reason = (old and "now also asks to: " or "asks to: ") .. table.concat(adds, "; ") end
            reject("DENIED", ("the plugin %s %s"):format(manifest.name, reason),
                "`plugin check` shows the full list; add --yes to install it")
        end
        local function migrations() return runner.migrations_of(record, files) end
        local function migrate()
            if tx.dry_run then
                response.migration = preview.of(tx, { manifest, old and old.manifest }, migrations)
            elseif record.enabled then
                migration.head_start(tx, record.name, migrations)
            end
        end
        if req.joint then table.insert(req.joint.migrations, migrate) else migrate() end
    end
    when_complete(req, function()
        response.warnings = left and json.list { left, table.unpack(warnings or {}) } or warnings
    end)
    response.before, response.adds, response.changes = old and old.revision or 0, adds, changes
    add_permissions(response, manifest)
    return response
end

-- ---- The other changes ----------------------------------------------------------------------

local changes = { set = change_settings }

--- Returns the warnings about a plugin that has just been disabled or removed, or nil.
local function losses(tx, req, record)
    local warnings = json.list {}
    require("engine.plugin_extensions").run("add_losses", warnings, tx, record)
    disabled.add_warnings(warnings, tx, record, req)
    return warnings[1] and warnings
end

--- Enables or disables a plugin.
local function switch(tx, req, record, enabled)
    if record.enabled == enabled then return change_response(record, { already = true }) end
    if enabled then findings.admit_stored(tx, record) end
    record.enabled = enabled
    save(tx, req, record.name, record)
    audit.record(tx, "plugin", enabled and "enabled" or "disabled", record.name)
    local warnings = enabled and mistakes.add_lacks({}, tx, manifest_of(record)) or losses(tx, req, record) or {}
    return change_response(record, { warnings = warnings[1] and warnings })
end

function changes.enable(tx, req, record) return switch(tx, req, record, true) end

function changes.disable(tx, req, record) return switch(tx, req, record, false) end

--- Returns whether the setting that `field` declares may have `value`, which is nil if the setting has no value.
local function accepts_value(field, value)
    if value == nil then return not field.required end
    return not settings.fault(field, value)
end

--- Activates a stored revision of a plugin, by default the one that preceded the active revision.
function changes.rollback(tx, req, record)
    local name = record.name
    local to = req.revision or tx:get(revision_key(name, record.revision)).previous
    if to == record.revision then return change_response(record, { already = true }) end
    local revision = to and tx:get(revision_key(name, to))
    if not revision then
        reject("NOTFOUND", to and ("revision %d of the plugin %s is not stored"):format(to, name)
            or ("the plugin %s has no earlier revision"):format(name),
            ("`plugin show %s` lists its revisions, and `plugin disable %s` turns it off"):format(name, name))
    end
    findings.admit_stored(tx, revision)
    -- `revision` is the old plugin revision to restore. Start with its saved settings. If the active revision has a
    -- setting of the same name, keep that setting's current value, provided that the old revision accepts the value.
    local values, in_active_revision = revision.values or {}, {}
    for _, field in ipairs(record.manifest.settings) do in_active_revision[field.name] = true end
    for _, field in ipairs(revision.manifest.settings) do
        local value = record.values[field.name]
        if in_active_revision[field.name] and accepts_value(field, value) then values[field.name] = value end
    end
    audit.record(tx, "plugin", "restored", name, { revision = { from = record.revision, to = to } })
    local restores, warning = undo.begin(tx, name, revision.manifest.data_version or 1, req.yes)
    local response = change_response(activate(tx, req, record, revision, values),
        { before = record.revision, adds = added_permissions(revision.manifest, record), restores = restores or nil })
    response.warnings = warning and json.list { warning }
    if restores then migration.restore_some(tx, name) end
    return response
end

--- Returns the first keys of a plugin's data, or else of what its migrations have replaced.
local function data_keys(tx, name, limit)
    local keys = tx:keys(DATA .. name .. "/", nil, limit)
    return keys[1] and keys or tx:keys(replaced_values.prefix(name), nil, limit)
end

--- Deletes a plugin's data until none is left or the limit for one transaction is reached. Returns the number of
--- deleted keys.
local function purge(tx, name)
    local count, keys_per_read, count_max = 0, 200, 10000
    repeat
        local keys = data_keys(tx, name, keys_per_read)
        for _, key in ipairs(keys) do tx:set(key, nil) end
        count = count + #keys
    until #keys == 0 or count >= count_max or budget.is_spent(tx, "page")
    return count
end

local function has_data(tx, name) return data_keys(tx, name, 1)[1] ~= nil end

--- Tells a later installation that its counters have gone back (tx:restored_at). Plugins name a new series of numbers
--- by the second, so no two such times fall into the same one.
local function note_purge(tx, name)
    local key = plugin_keys.purged_at.prefix .. name
    local previous = math.max(tx:get(key) or 0, tx:get(plugin_keys.restored_at.key) or 0)
    tx:set(key, math.max(tx.now, previous + 1000))
end

--- Uninstalls a plugin. With --purge, it also deletes the plugin's data, which may take several calls.
local function remove(tx, req)
    local name = req.name
    -- Deleting much data takes several calls with --purge. The first call uninstalls the plugin. Later calls only
    -- delete the remaining data.
    local only_data_left = req.purge and plugin.is_name(name) and not tx:get(RECORD .. name) and has_data(tx, name)
    local warnings
    if not only_data_left then
        local record = record_of(tx, name)
        check_expected(req, name, record)
        for _, one in ipairs(revisions_of(tx, name)) do drop_revision(tx, name, one.revision) end
        save(tx, req, name, nil)
        audit.record(tx, "plugin", "removed", name)
        warnings = losses(tx, req, record)
    end
    local purged = req.purge and purge(tx, name) or nil
    if purged and purged > 0 then note_purge(tx, name) end
    return { name = name, removed = true, purged = purged, data_left = has_data(tx, name), warnings = warnings }
end

--- Maps each argument that only some `plugin` subcommands accept to the set of those subcommands.
local VERBS_OF = { revision = { rollback = true }, set = { set = true, rollback = true }, unset = { set = true },
    quota = { set = true }, purge = { remove = true } }

--- Implements `change-plugin`. It rejects options that the subcommand req.verb does not accept, and then runs that
--- subcommand on the plugin.
local function change(tx, req)
    for option, verbs in pairs(VERBS_OF) do
        local value = req[option]
        local is_empty_list = type(value) == "table" and not value[1]
        if value and not is_empty_list and not verbs[req.verb] then
            reject("BADARG", ("`plugin %s` does not take %s"):format(req.verb,
                option == "revision" and "a revision" or "--" .. option))
        end
    end
    if req.verb == "remove" then return remove(tx, req) end
    local record = record_of(tx, req.name)
    check_expected(req, req.name, record)
    return changes[req.verb](tx, req, record)
end

--- Responds to a retried `change-plugin` request with the plugin's current state, without changing anything.
local function change_again(tx, req)
    local record = tx:get(RECORD .. req.name)
    if record then return change_response(record) end
    return { name = req.name, removed = true, data_left = has_data(tx, req.name) }
end

--- Returns the response to a retried `install-plugin`, without installing anything.
local function install_again(tx, req)
    local _, sha256 = tx:plugin_bundle(files_of(tx, req.source))
    for _, record in ipairs(installed(tx)) do
        if record.sha256 == sha256 then return change_response(record) end
    end
    -- The plugin has been removed or replaced by another revision since the first request.
    return { sha256 = sha256, already = true }
end

-- ---- Reading ----------------------------------------------------------------------------------

--- Returns a plugin's row in the list of plugins.
local function list_entry(record)
    return { name = record.name, version = record.manifest.version, summary = record.manifest.summary,
        enabled = record.enabled, revision = record.revision, author = record.author, time = record.time,
        sha256 = record.sha256, origin = record.origin, commit = record.commit }
end

--- Returns a plugin's full description, with its permissions, settings, revisions and file names.
local function details(tx, record)
    local out, manifest = list_entry(record), manifest_of(record)
    add_permissions(out, manifest_of(record))
    out.secrets, out.jobs = manifest.secrets, manifest.jobs
    out.settings, out.revisions, out.files = manifest.settings, json.list {}, json.list {}
    out.data_version, out.migrating = migration.status(tx, record.name)
    out.undo_until = (replaced_values.current(tx, record.name) or {}).expires_at
    out.depends, out.records = manifest.depends or json.list {}, json.list {}
    for i, kind in ipairs(manifest.records or {}) do out.records[i] = kind.name end
    out.data_bytes, out.quota_bytes = quota.of(tx, record.name)
    for _, field in ipairs(out.settings) do field.value = record.values[field.name] end
    for _, stored in ipairs(revisions_of(tx, record.name)) do
        -- Insert at the front, so that the newest revision comes first.
        table.insert(out.revisions, 1, { revision = stored.revision, version = stored.manifest.version,
            author = stored.author, time = stored.time, sha256 = stored.sha256, origin = stored.origin,
            commit = stored.commit, active = stored.revision == record.revision })
    end
    for path in pairs(tx:plugin_files(record.name, record.revision)) do out.files[#out.files + 1] = path end
    return out
end

--- Implements `plugins`, which lists the plugins or describes one. With --only FILE, the response includes the text of
--- that plugin file.
local function read(tx, req)
    if not req.name then
        local list = json.list {}
        for i, record in ipairs((dependencies.order(installed(tx)))) do list[i] = list_entry(record) end
        return list
    end
    local record = record_of(tx, req.name)
    local out = details(tx, record)
    if req.bundle then out.bundle = tx:plugin_bundle(tx:plugin_files(record.name, record.revision)) end
    if req.only then
        out.text = tx:plugin_files(record.name, record.revision)[req.only]
        if not out.text or not utf8.len(out.text) then
            reject("NOTFOUND", ("the plugin %s has no text file %s"):format(record.name, req.only))
        end
    end
    return out
end

local function outdated(tx)
    local list = json.list {}
    for _, record in ipairs(installed(tx)) do
        if shipped.is_outdated(tx, record) then
            list[#list + 1] = list_entry(record)
            list[#list].is_due = findings.is_older(record) or nil
        end
    end
    return list
end

local SET = { "set", "string", means = "plugin_assignment", many = true, meta = "NAME=VALUE",
    help = "give a setting this value" }
local EXPECT = { "expect", "int", meta = "N", help = "fail unless revision N is active; 0 means not installed" }

return {
    command {
        name = "install-plugin", group = "policy", kind = "transaction", access = "admin",
        since = "0.3.0", response = "PluginChange",
        summary = "Install or upgrade a plugin from a bundle",
        example = [[install-plugin '{"plugin.lua":"return plugin{name=\"hello\"}"}' --yes]],
        description = [[Stores a plugin as a new revision and activates it on every node, for all requests after the
            log entry that installs it. An upgrade keeps the plugin's settings and data, and a disabled plugin stays
            disabled. If the files are identical to those of the active revision, the command only applies the settings
            given with `--set`.

            This command is meant for programs. From a shell, prefer `usher plugin install FOLDER`, which runs the
            plugin's tests and rehearses it first.]],
        args = {
            { "source", "string", means = "plugin_source", meta = "BUNDLE|NAME",
                help = "a JSON object that maps paths to their text, or the name of a shipped plugin" },
        },
        options = {
            SET, EXPECT,
            { "yes", "bool", help = "grant what the plugin asks for" },
            { "check", "bool", help = "only load the plugin and return what it asks for" },
            { "author", "string", means = "text", meta = "WHO",
                help = "the name to record as the author if the profile has no users" },
            origin.OPTION, origin.COMMIT_OPTION,
        },
        errors = {
            BADARG = "The bundle is malformed or does not load, or a setting is missing or invalid.",
            DENIED = "`--yes` is missing.",
            NOTFOUND = "No shipped plugin has this name.",
            CONFLICT = "The active revision is not the expected one, another plugin uses one of its names, a "
                .. "dependency is not met, its data is too new for it, or a node is too old for it.",
            LIMIT = "32 plugins are already installed.",
            TOOBIG = "The plugin has more than 256 files or 1 MiB.",
        },
        run = install,
        again = install_again,
    },
    command {
        name = "change-plugin", group = "policy", kind = "transaction", access = "admin",
        since = "0.3.0", response = "PluginChange",
        summary = "Configure, enable, disable, roll back or remove a plugin",
        example = "change-plugin hello disable",
        description = [[Changes an installed plugin on every node. `rollback` activates the given revision, or by
            default the revision that was active before the current one, and undoes a recent migration. `remove` deletes
            the plugin's code and settings.
            The plugin's jobs are kept, and so is its data unless `--purge` is given. One call with `--purge`
            deletes up to 10,000 keys, so repeat the command while the response has `"data_left": true`.

            This command is meant for programs. From a shell, prefer `usher plugin VERB NAME`.]],
        args = {
            { "name", "string", means = "plugin", help = "the plugin's name" },
            { "verb", { "set", "enable", "disable", "rollback", "remove" }, meta = "VERB", help = "what to do" },
            { "revision", "int", selects = true, optional = true, help = "for rollback: the revision to activate" },
        },
        options = {
            SET, EXPECT,
            { "unset", "string", means = "plugin_setting", many = true, meta = "NAME",
                help = "for set: return a setting to its default" },
            { "quota", "int", meta = "MIB", help = "for set: how much data the plugin may store" },
            { "purge", "bool", help = "for remove: also delete the plugin's data" },
            { "yes", "bool", help = "for rollback: undo a migration even if some data has changed since" },
        },
        errors = {
            BADARG = "A setting is unknown, missing or invalid, or an argument does not fit the verb.",
            NOTFOUND = "The plugin is not installed, or the revision is not stored.",
            DENIED = "A rollback would not restore all data, and `--yes` is missing.",
            BUSY = "An earlier rollback is still restoring data.",
            CONFLICT = "The active revision is not the expected one, a dependency would not be met, or the data is "
                .. "too new for the revision.",
        },
        run = change,
        again = change_again,
    },
    command {
        name = "plugins", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.3.0", response = "PluginListEntry[]|PluginDetails",
        summary = "List the installed plugins, or show one",
        example = "plugins",
        description = [[Without an argument, lists the installed plugins in the order in which they run. With a name,
            returns that plugin's permissions, its revisions, and its settings, with the details that are needed to edit
            them in a form.]],
        args = { { "name", "string", selects = true, means = "plugin", optional = true, help = "the plugin to show" } },
        options = { { "only", "string", selects = true, means = "text", meta = "FILE",
            help = "also return the text of this file" },
            { "bundle", "bool", help = "also return all files, for `usher apply`" } },
        errors = { NOTFOUND = "The plugin is not installed, or has no such file." },
        run = read,
    },
    command {
        name = "outdated-plugins", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "none",
        since = "0.4.0", response = "PluginListEntry[]",
        summary = "List the shipped plugins that can be updated",
        example = "outdated-plugins",
        description = [[Lists the installed copies of shipped plugins that differ from those in this version of Usher.
            The cluster updates them after an upgrade, so a copy stays in this list only if that has failed, or after a
            rollback. `plugin install usher:NAME` updates one. Your own plugins are never listed, even if they have the
            name of a shipped one.]],
        run = outdated,
    },
}
