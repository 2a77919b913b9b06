--- The transactions that implement `policy deploy`, `rollback`, `list` and `show`
--- (lua/features/policies/node/commands/policy.lua). A deployed policy cannot replace these commands, so a bad policy
--- can always be rolled back.
local adjustable_default = require "features.policies.adjustable_default"
local audit = require "features.access.audit"
local findings = require "features.policies.findings"
local origin = require "features.sharing.origin"
local plugin_keys = require "features.plugins.stored"
local setting_values = require "features.policies.setting_values"
local stored = require "features.policies.stored"
local wrappers = require "engine.wrappers"

local VERSIONS_STORED = 16
local COPY_NOTICE = ("-- This file depends on the internals of Usher %s. Prefer wrapping a command to copying it.\n")
    :format(require("base.release").VERSION)
local ORIGIN = stored.origin.prefix

--- Returns a policy's source files as a table that maps each file name to its text. `source` is either that table as a
--- JSON object, or the Lua code of a single policy.lua. Rejects the request if the JSON object is invalid.
local function files_of(source)
    if not source:find("^%s*{") then return { ["policy.lua"] = source } end
    local files, message = json.decode(source)
    if type(files) ~= "table" then deny { code = "BADARG", message = "source: " .. tostring(message) } end
    for name, text in pairs(files) do
        -- A valid name is a relative path of letters, digits, "_", "-" and "/", followed by ".lua".
        if type(name) ~= "string" or type(text) ~= "string" or not name:find("^[%w_%-][%w_%-/]*%.lua$") then
            deny { code = "BADARG",
                message = ("source: '%s' is not a valid name for a Lua file in a bundle"):format(tostring(name)),
                hint = "a bundle is {\"policy.lua\": \"text\", \"module.lua\": \"text\"}" }
        end
    end
    if not files["policy.lua"] then
        deny { code = "BADARG", message = "source: there is no policy.lua in the bundle" }
    end
    return files
end

--- Returns the newest policy version and its record, or 0 if none has been deployed.
local function newest(tx)
    local record = tx:policy_record()
    return record and record.version or 0, record
end

--- Returns the newest version. Rejects the request if --expect names a different one.
local function expect(tx, req)
    local version, record = newest(tx)
    if req.expect and req.expect ~= version then
        local has_author = record and record.author ~= ""
        deny { code = "CONFLICT",
            message = ("expected version %d, but the newest is version %d by %s"):format(req.expect, version,
                has_author and record.author or "an unnamed user"),
            hint = "check the difference with `policy diff`, then deploy again" }
    end
    return version
end

--- Returns whether two tables that map file names to text have the same contents.
local function same_files(a, b)
    for name, text in pairs(a) do
        if b[name] ~= text then return false end
    end
    for name in pairs(b) do
        if a[name] == nil then return false end
    end
    return true
end

--- Returns a response that describes a policy version, with the fields in `extra` added.
local function version_response(tx, version, extra)
    local record = tx:policy_record(version)
    local out = tx:get(ORIGIN .. version) or {}
    out.version, out.sha256, out.author, out.time = version, record.sha256, record.author, record.time
    for key, value in pairs(extra or {}) do out[key] = value end
    return out
end

--- Deploys `files` as a new policy version, and returns the response. If the files equal those of the active version,
--- nothing is deployed and the response has `already = true`. `extra` optionally holds more fields for the response.
--- For a rollback, `extra.restored` is the version that the files come from. `changed_version` is the one of which
--- they only change the settings.
local function deploy_files(tx, req, files, extra, changed_version)
    local before = expect(tx, req)
    if before > 0 and same_files(files, tx:policy_files(before)) then
        return version_response(tx, before, { already = true })
    end
    extra = extra or {}
    -- The callback receives the new policy after it has been loaded and before it is stored.
    local version = tx:policy_put(files, req.author, extra.restored, function(candidate)
        findings.admit(tx, candidate, files, extra.restored or changed_version)
        if req.joint then req.joint.policy = candidate end
        local conflict = wrappers.conflict(candidate)
        if conflict then deny { code = "CONFLICT", message = conflict, hint = "rename one of the options" } end
        local price_warnings = require "features.prices.price_warnings"
        local warnings, errors = price_warnings.of_policy(tx, candidate)
        local lost = tx.dry_run and not extra.restored and price_warnings.lost_price(tx, candidate)
        if lost then warnings[#warnings + 1], errors[#errors + 1] = lost, lost end
        for _, feature in ipairs(require("engine.policy").features) do
            local text = feature.deployment_error and feature.deployment_error(tx, candidate)
            if text then warnings[#warnings + 1], errors[#errors + 1] = text, text end
        end
        for _, open in ipairs(require("engine.guest_bounds").open_commands(candidate.commands)) do
            warnings[#warnings + 1], errors[#errors + 1] = open.text, open.text
        end
        extra.errors = tx.dry_run and errors[1] and errors or nil
        require("engine.named_places").add_warnings(warnings, tx, candidate)
        warnings[#warnings + 1] = setting_values.unused(candidate.declared_settings)
        local unknown = wrappers.unknown(candidate.wrappers or {}, candidate)
        for _, name in ipairs(wrappers.names(unknown)) do warnings[#warnings + 1] = unknown[name] end
        for _, command in ipairs(candidate.commands or {}) do
            local is_builtin = require("features.plugins.runner").native.is_builtin
            if command.name and not command.since and is_builtin(command.name) then
                warnings[#warnings + 1] = ("the command '%s' has the name of a built-in one, which clients may "
                    .. "need; rename it, or wrap that one, unless you mean to replace it"):format(command.name)
            end
        end
        for _, key in ipairs(tx:keys(plugin_keys.plugin.prefix)) do
            local mistakes, plugin = require "features.plugins.mistakes", tx:get(key)
            if plugin.enabled then
                require("engine.plugin_extensions").run("check_policy", plugin.manifest, candidate)
                mistakes.add_shared_names(warnings, plugin.manifest, candidate)
                warnings[#warnings + 1] = mistakes.skipped_price(plugin.manifest, candidate)
                mistakes.add_lacks(warnings, tx, plugin.manifest, candidate)
            end
        end
        extra.warnings = warnings[1] and warnings
    end)
    local from = extra.restored and tx:get(ORIGIN .. extra.restored) or { origin = req.origin, commit = req.commit }
    if from.origin then tx:set(ORIGIN .. version, from) end
    local dropped = ORIGIN .. version - VERSIONS_STORED
    if tx:get(dropped) then tx:set(dropped, nil) end
    audit.record(tx, "policy", extra.restored and "restored" or "deployed", tx:policy_record(version).name or "",
        { version = { from = before, to = version }, restored = extra.restored, origin = from.origin,
            commit = from.commit })
    extra.before = before
    return version_response(tx, version, extra)
end

--- Returns the files to deploy, which keep the values that managers have given to the settings.
local function with_settings(tx, req)
    local version = newest(tx) + 1
    return setting_values.inherit(files_of(req.source), function()
        version = version - 1
        return version > 0 and tx:policy_record(version) and tx:policy_files(version) or nil
    end)
end

local function deploy(tx, req)
    origin.check(req)
    return deploy_files(tx, req, with_settings(tx, req))
end

--- Implements `policy-settings`.
local function policy_settings(tx)
    local declared, list = tx:settings().declared_settings or {}, json.list {}
    if newest(tx) == 0 then declared = { schema = adjustable_default.schema(), values = {} } end
    for i, field in ipairs(declared.schema or {}) do
        list[i] = { value = declared.values[field.name] }
        for key, value in pairs(field) do list[i][key] = value end
    end
    return { version = (newest(tx)), settings = list }
end

local function with_changed_settings(tx, req)
    local files = tx:policy_files() or adjustable_default.files()
    return setting_values.changed(files, policy_settings(tx).settings, req)
end

--- A rollback copies an old policy version to a new version. If `version` is such a copy, returns the number of the
--- old version. Returns nil if `version` is not such a copy or is no longer stored.
local function source_of(tx, version)
    local record = version > 0 and tx:policy_record(version)
    if not record then return nil end
    -- `record.restored` is the version that a rollback restored, or a negative number if this was not a rollback.
    if record.restored then return record.restored >= 0 and record.restored or nil end
    -- Older Usher releases did not store `restored`. Assume a rollback if an earlier version has the same files.
    for v = version - 1, math.max(1, version - VERSIONS_STORED + 1), -1 do
        local old = tx:policy_record(v)
        if old and old.sha256 == record.sha256 then return v end
    end
end

--- Returns the policy version that `policy rollback` restores by default when `version` is active, or nil if there is
--- none. This is normally `version - 1`, where 0 is the default policy. If `version` was created by a rollback to
--- version N, the result is the same as for N, so that repeated rollbacks go further and further back.
local function previous(tx, version)
    local source = version
    while source do -- Follow the chain of rollbacks back to an ordinary deployment.
        version = source
        source = source_of(tx, version)
    end
    return version > 0 and version - 1 or nil
end

-- Returns the policy version that a rollback request would restore, or nil if there is none.
local function rollback_target(tx, req, newest_version)
    if req.version then return req.version end
    if newest_version > 0 and tx:policy_record(newest_version) then return previous(tx, newest_version) end
    return nil
end

--- Returns the files of a policy version, or nil if it is not stored. Version 0 is the default policy.
local function stored_files_of(tx, version)
    if version == 0 then return adjustable_default.files() end
    return tx:policy_record(version) and tx:policy_files(version) or nil
end

--- Deploys the files of an earlier policy version as a new version.
local function rollback(tx, req)
    local version = newest(tx)
    if version == 0 then
        deny { code = "NOTFOUND", message = "no policy has been deployed, so the default policy is active" }
    end
    local to = rollback_target(tx, req, version)
    if not to then
        deny { code = "NOTFOUND", message = ("there is no version before version %d"):format(version),
            hint = "`policy list` shows the stored versions" }
    end
    local files = stored_files_of(tx, to)
    if not files then
        deny { code = "NOTFOUND", message = ("version %d is not stored"):format(to),
            hint = "`policy list` shows the stored versions" }
    end
    return deploy_files(tx, req, files, { restored = to })
end

-- ---- Repeated requests ------------------------------------------------------------
-- Other policies may have been deployed since the first request. The response describes the newest version that has
-- these files, or the one after --expect. It names no version if none of them is still stored.

--- Returns the newest stored policy version that has exactly these files, or nil. With --expect N, only versions N and
--- N + 1 are searched, because the original request either kept version N or created version N + 1.
local function version_with(tx, req, files)
    local last = newest(tx)
    -- Only the newest VERSIONS_STORED versions are still stored.
    local highest, lowest = last, math.max(1, last - VERSIONS_STORED + 1)
    if req.expect then highest, lowest = math.min(req.expect + 1, last), math.max(req.expect, lowest) end
    for version = highest, lowest, -1 do
        local stored_files = stored_files_of(tx, version)
        if stored_files and same_files(files, stored_files) then return version end
    end
end

--- Returns the response to a retried deployment of `files`. The response has the details of the matching policy
--- version, plus the fields of `extra`. If `files` is nil or no stored version matches, the response is only
--- `{ already = true }`.
local function repeated_response(tx, req, files, extra)
    local version = files and version_with(tx, req, files)
    if not version then return { already = true } end
    return version_response(tx, version, extra)
end

local function deploy_again(tx, req) return repeated_response(tx, req, with_settings(tx, req)) end

--- Returns the response to a retried rollback, without deploying anything.
local function rollback_again(tx, req)
    -- `target` is the version that the original request restored. Without `req.version`, it is derived from --expect,
    -- which states the version that was active before the rollback. Without either, the target is unknown.
    local target = req.version or req.expect and rollback_target(tx, req, req.expect)
    return repeated_response(tx, req, target and stored_files_of(tx, target), { restored = target })
end

--- Builds the response that describes a policy version. It adds the policy's name to the table `extra`, and for a
--- rollback also the version that was restored. All fields of `extra` are included in the response.
local function version_details(tx, version, extra)
    local record = tx:policy_record(version)
    extra.name = record.name
    -- `record.restored` is the version that a rollback restored, or a negative number if this was not a rollback.
    extra.restored = record.restored and record.restored >= 0 and record.restored or nil
    return version_response(tx, version, extra)
end

--- Returns the source code of the default policy and the built-in commands, by file name.
local function default_files(tx)
    local files = tx:policy_default()
    for name, text in pairs(files) do files[name] = name == "policy.lua" and text or COPY_NOTICE .. text end
    for name, text in pairs(adjustable_default.files()) do files[name] = text end
    return files
end

--- Returns the files that a request selects: the one that --only names, or else all.
local function selected_files(req, files)
    if req.only and not files[req.only] then
        local shortened_name = req.only:sub(1, 200)
        deny { code = "NOTFOUND", message = ("version %d has no file '%s'"):format(req.version, shortened_name) }
    end
    return req.only and { [req.only] = files[req.only] } or files
end

--- Implements `policies`. If the request names a policy version, it returns that version with its files. Version 0 is
--- the built-in default policy. Otherwise it lists the stored versions, newest first.
local function policies(tx, req)
    local last = newest(tx)
    if req.version == 0 then
        return { version = 0, author = "", files = selected_files(req, default_files(tx)), active = last == 0 }
    elseif req.version then
        local record = req.version > 0 and tx:policy_record(req.version)
        if not record then
            deny { code = "NOTFOUND", message = ("version %d is not stored"):format(req.version),
                hint = "`policy list` shows the stored versions" }
        end
        return version_details(tx, req.version,
            { files = selected_files(req, tx:policy_files(req.version)), active = req.version == last })
    elseif req.only then
        deny { code = "BADARG", message = "--only needs a version" }
    end
    local list = json.list {}
    for version = last, math.max(1, last - VERSIONS_STORED + 1), -1 do
        local record = tx:policy_record(version)
        if record then
            local names, bytes = json.list {}, 0
            for name, text in pairs(tx:policy_files(version)) do
                names[#names + 1] = name
                bytes = bytes + #text
            end
            list[#list + 1] = version_details(tx, version, { active = version == last, files = names, bytes = bytes })
        end
    end
    return list
end

local EXPECT = { "expect", "int", meta = "N", help = "fail unless version N is the newest" }
local AUTHOR = { "author", "string", means = "text", meta = "WHO",
    help = "the name to record as the author if the profile has no users" }

return {
    command {
        name = "deploy-policy", group = "policy", kind = "transaction", access = "admin",
        since = "0.1.0", response = "PolicyVersion",
        summary = "Make a policy bundle the active policy",
        example = [[deploy-policy '{"policy.lua":"return policy{}"}' --expect 0]],
        description = [[Stores a policy's source files (a bundle) as a new policy version. The new policy applies to all
            requests after the log entry that deploys it. If the bundle equals the newest version, nothing changes and
            the response has `"already": true`.

            This command is meant for programs. From a shell, prefer `usher policy deploy PATH`, which runs the policy's
            tests and rehearses it first.]],
        args = {
            { "source", "string", means = "bundle", meta = "BUNDLE|TEXT",
                help = "a JSON object that maps file names to their text, or the text of a single policy.lua" },
        },
        options = { EXPECT, AUTHOR, origin.OPTION, origin.COMMIT_OPTION },
        errors = {
            BADARG = "The bundle is malformed or does not load.",
            CONFLICT = "The newest version is not the expected one, or the bundle lacks a ruleset that an event uses.",
        },
        run = deploy,
        again = deploy_again,
    },
    command {
        name = "rollback-policy", group = "policy", kind = "transaction", access = "admin",
        since = "0.1.0", response = "PolicyVersion",
        summary = "Restore an earlier policy as a new version",
        example = "rollback-policy 1",
        description = [[Deploys the files of an earlier version again, under a new version number. Without a version,
            the command undoes the most recent deployment that has not been undone yet, so repeated rollbacks go further
            back. Version 0 is the default policy. From a shell, prefer `usher policy rollback`, which rehearses the
            version first.]],
        args = { { "version", "int", selects = true, optional = true,
            help = "the version to restore; defaults to the previous one" } },
        options = { EXPECT, AUTHOR },
        errors = {
            NOTFOUND = "There is no earlier version, or that version is no longer stored.",
            CONFLICT = "The newest version is not the expected one, or the policy lacks a ruleset that an event uses.",
        },
        run = rollback,
        again = rollback_again,
    },
    command {
        name = "policy-settings", group = "policy", kind = "transaction", access = "operator", staff_role = "manager",
        read = "linearizable", since = "0.5.0", response = "PolicySettings",
        summary = "List the settings that the policy declares",
        example = "policy-settings",
        description = "Lists each setting with its type, its default, and its value if one was set.",
        run = policy_settings,
    },
    command {
        name = "set-policy-settings", group = "policy", kind = "transaction", access = "operator",
        staff_role = "manager", since = "0.5.0", response = "PolicyVersion",
        summary = "Change settings of the policy",
        example = "set-policy-settings limit=4",
        description = [[Deploys the active policy with these values as a new version. They are stored in its file
            `setting_values.lua`, which a later deployment keeps unless it has its own.]],
        args = setting_values.ASSIGNMENTS,
        options = { setting_values.UNSET, EXPECT, AUTHOR },
        errors = { BADARG = "A setting is unknown, or the policy does not load with its value.",
            CONFLICT = "The policy has no settings, or the newest version is not the expected one." },
        run = function(tx, req) return deploy_files(tx, req, with_changed_settings(tx, req), {}, (newest(tx))) end,
        again = function(tx, req) return repeated_response(tx, req, with_changed_settings(tx, req)) end,
    },
    command {
        name = "policies", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.1.0", response = "PolicyListEntry[]|PolicyFiles",
        summary = "List the stored policy versions, or show the files of one",
        example = "policies 1",
        description = [[Without an argument, lists the last 16 policy versions, newest first. With a version, returns
            its files. Version 0 is the default policy. Its files include the source of the built-in commands, which you
            can copy into your own policy.]],
        args = { { "version", "int", optional = true, help = "the version whose files to show" } },
        options = { { "only", "string", selects = true, means = "text", meta = "FILE",
            help = "return only this file of the version" } },
        errors = { NOTFOUND = "That version is not stored, or has no such file.",
            BADARG = "`--only` needs a version." },
        run = policies,
    },
}
