--- The transactions that implement `policy deploy`, `rollback`, `list` and `show` (lua/commands/node/policy.lua). A
--- deployed policy cannot replace these commands, so a bad policy can always be rolled back.
local audit = require "engine.audit"

local VERSIONS_STORED = 16

--- Returns a table from file names to text. `source` is that table as JSON, or the text of a single policy.lua.
local function files_of(source)
    if not source:find("^%s*{") then return { ["policy.lua"] = source } end
    local files, message = json.decode(source)
    if type(files) ~= "table" then deny { code = "BADARG", message = "source: " .. tostring(message) } end
    for name, text in pairs(files) do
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
        deny { code = "CONFLICT",
            message = ("expected version %d, but the newest is version %d by %s"):format(req.expect, version,
                record and record.author ~= "" and record.author or "an unnamed user"),
            hint = "check the difference with `policy diff`, then deploy again" }
    end
    return version
end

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
    local out = { version = version, sha256 = record.sha256, author = record.author, time = record.time }
    for key, value in pairs(extra or {}) do out[key] = value end
    return out
end

--- Deploys `files` as a new policy version, unless they equal the active version.
local function put(tx, req, files, extra)
    local before = expect(tx, req)
    if before > 0 and same_files(files, tx:policy_files(before)) then
        return version_response(tx, before, { already = true })
    end
    extra = extra or {}
    local version = tx:policy_put(files, req.author, extra.restored, function(candidate)
        extra.warnings = require("engine.price_warnings").of_policy(tx, candidate)
    end)
    audit.record(tx, "policy", extra.restored and "restored" or "deployed", tx:policy_record(version).name or "",
        { version = { from = before, to = version }, restored = extra.restored })
    extra.before = before
    return version_response(tx, version, extra)
end

local function deploy(tx, req) return put(tx, req, files_of(req.source)) end

--- If the policy version `version` was created by a rollback, returns the version that it restored. Otherwise returns
--- nil. Older releases did not record rollbacks, so for a policy version that an older release stored, the function
--- returns the newest earlier version with the same files.
local function source_of(tx, version)
    local record = version > 0 and tx:policy_record(version)
    if not record then return nil end
    -- `restored` is negative for an ordinary deployment.
    if record.restored then return record.restored >= 0 and record.restored or nil end
    for v = version - 1, math.max(1, version - VERSIONS_STORED + 1), -1 do
        local old = tx:policy_record(v)
        if old and old.sha256 == record.sha256 then return v end
    end
end

--- Returns the policy version that `policy rollback` restores by default, or nil if there is none. If `version` was
--- itself a rollback, the result is the version before the one that it restored. Repeated rollbacks therefore go
--- further and further back. Version 0 is the default policy.
local function previous(tx, version)
    local source = version
    while source do -- Follow the chain of rollbacks back to an ordinary deployment.
        version = source
        source = source_of(tx, version)
    end
    return version > 0 and version - 1 or nil
end

-- Returns the policy version that a rollback request would restore, or nil if there is none. `version` is the newest
-- version at the time of the request.
local function restored(tx, req, version)
    if req.version then return req.version end
    if version > 0 and tx:policy_record(version) then return previous(tx, version) end
    return nil
end

--- Returns the files of a policy version, or nil if it is not stored. Version 0 is the default policy.
local function content(tx, version)
    if version == 0 then return { ["policy.lua"] = tx:policy_default()["policy.lua"] } end
    return tx:policy_record(version) and tx:policy_files(version) or nil
end

--- Deploys the files of an earlier policy version as a new version.
local function rollback(tx, req)
    local version = newest(tx)
    if version == 0 then
        deny { code = "NOTFOUND", message = "no policy has been deployed, so the default policy is active" }
    end
    local to = restored(tx, req, version)
    if not to then
        deny { code = "NOTFOUND", message = ("there is no version before version %d"):format(version),
            hint = "`policy list` shows the stored versions" }
    end
    local files = content(tx, to)
    if not files then
        deny { code = "NOTFOUND", message = ("version %d is not stored"):format(to),
            hint = "`policy list` shows the stored versions" }
    end
    return put(tx, req, files, { restored = to })
end

-- ---- Repeated requests ------------------------------------------------------------
-- Other policies may have been deployed since the first request. The response describes the newest version that has
-- these files, or the one after --expect. It names no version if none of them is still stored.

--- Returns the newest stored policy version that has exactly these files, or nil. With --expect N, it considers only
--- the versions N and N + 1.
local function version_with(tx, req, files)
    local last = newest(tx)
    local from, to = last, math.max(1, last - VERSIONS_STORED + 1)
    if req.expect then from, to = math.min(req.expect + 1, last), math.max(req.expect, to) end
    for version = from, to, -1 do
        local stored_files = content(tx, version)
        if stored_files and same_files(files, stored_files) then return version end
    end
end

--- Returns the response to a retried deployment, by finding the policy version that the original request created.
local function repeated_response(tx, req, files, extra)
    local version = files and version_with(tx, req, files)
    if not version then return { already = true } end
    return version_response(tx, version, extra)
end

local function deploy_again(tx, req) return repeated_response(tx, req, files_of(req.source)) end

--- Returns the response to a retried rollback, without deploying anything.
local function rollback_again(tx, req)
    -- If the request names no version, --expect shows which version was the newest at the time of the rollback.
    local target = req.version or req.expect and restored(tx, req, req.expect)
    return repeated_response(tx, req, target and content(tx, target), { restored = target })
end

-- Builds the response that describes a policy version. It includes the policy's name and, for a rollback, the version
-- that was restored.
local function version_details(tx, version, extra)
    local record = tx:policy_record(version)
    extra.name = record.name
    -- `record.restored` is negative for an ordinary deployment.
    extra.restored = record.restored and record.restored >= 0 and record.restored or nil
    return version_response(tx, version, extra)
end

-- Releases before 0.3.0 reject some keys of a command definition. default_files removes those keys from its copies with
-- these patterns. Guests can still call a copied command that has no `guest` key.
local REFERENCE_KEYS = { '\n +since = "[^\n]*', "\n +description = %b[],", "\n +errors = %b{},", "\n +guest = %b{},",
    '%s+staff_role = "%a+",' }

-- Modules that releases before 0.3.0 lack and do not need. When a copy of a command file runs on such a release, it
-- uses a stub instead, whose functions return their arguments unchanged.
local OPTIONAL_MODULES = { audit = true, erasures = true, overrides = true, plugin_runner = true, staff = true }
local OPTIONAL_REQUIRE = 'pcall(require, "engine.%s") and require "engine.%s"\n'
    .. "    or setmetatable({}, { __index = function() return function(...) return ... end end }) -- For older nodes."

-- Returns the default policy and the built-in commands as files that a policy can copy. A copy must also load on a node
-- that has not been upgraded yet, so its `require` calls use the module names that every release knows. A file that was
-- renamed is included under both names.
local function default_files(tx)
    local former, files = {}, {}
    for old, new in pairs(require "engine.former_names") do former[new] = old end
    local sources = tx:policy_default()
    for name, text in pairs(sources) do -- Omit files whose commands are all too new for version 0.2.0 to load.
        if text:find 'since = "' and not text:find 'since = "0%.[12]%.' then sources[name] = nil end
    end
    for name, text in pairs(sources) do
        text = text:gsub('require "engine%.([%w_]+)"', function(module)
            if OPTIONAL_MODULES[module] then return OPTIONAL_REQUIRE:format(module, module) end
            local old = former["engine/" .. module]
            return old and ('require "%s"'):format(old:gsub("/", "."))
        end)
        for _, pattern in ipairs(REFERENCE_KEYS) do text = text:gsub(pattern, "") end
        files[name] = text
        local old = former["commands/" .. name:gsub("%.lua$", "")]
        if old then files[old:match "[^/]*$" .. ".lua"] = text end
    end
    return files
end

--- Returns the files that a request selects: the one that --only names, or else all.
local function selected_files(req, files)
    if req.only and not files[req.only] then
        deny { code = "NOTFOUND", message = ("version %d has no file '%s'"):format(req.version, req.only:sub(1, 200)) }
    end
    return req.only and { [req.only] = files[req.only] } or files
end

--- Implements `policies`, which returns one version with its files, or lists the stored versions.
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
local AUTHOR = { "author", "string", meta = "WHO",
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
            tests first.]],
        args = {
            { "source", "string", meta = "BUNDLE|TEXT",
                help = "a JSON object that maps file names to their text, or the text of a single policy.lua" },
        },
        options = { EXPECT, AUTHOR },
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
            back. Version 0 is the default policy.]],
        args = { { "version", "int", optional = true, help = "the version to restore; defaults to the previous one" } },
        options = { EXPECT, AUTHOR },
        errors = {
            NOTFOUND = "There is no earlier version, or that version is no longer stored.",
            CONFLICT = "The newest version is not the expected one, or the policy lacks a ruleset that an event uses.",
        },
        run = rollback,
        again = rollback_again,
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
        options = { { "only", "string", meta = "FILE", help = "return only this file of the version" } },
        errors = { NOTFOUND = "That version is not stored, or has no such file.",
            BADARG = "`--only` needs a version." },
        run = policies,
    },
}
