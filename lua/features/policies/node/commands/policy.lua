--- The command `policy VERB`, which shows, compares, deploys and tries out policies.
--- lua/features/policies/commands/policies.lua stores the policy versions in the replicated state. A policy's files
--- arrive here as one JSON object, called a bundle. The `usher` binary builds the bundle after it has run the policy's
--- tests (programs/policy.lua). Other clients build the bundle themselves.
local node = ...
local diff = node.require "base.diff"
local rehearsal = node.require "node.rehearsal.start"
local replay_download = node.require "features.policies.node.replay_download"
local setting_text = node.require "features.plugins.setting_text"
local setting_values = node.require "features.policies.setting_values"

-- ---- Verbs ------------------------------------------------------------------------------

local verbs = {}

--- Returns nil, message and code, which is how a command reports an error. The code defaults to BADARG.
local function fail(message, code) return nil, message, code or "BADARG" end

--- Returns true if the subcommand has at most `most` arguments, and otherwise an error that shows `usage`.
local function check_count(req, most, usage)
    if #req.words > most then return fail(("policy %s takes %s"):format(req.verb, usage)) end
    return true
end

--- Returns `word` as a policy version number, or nil if it is not one.
local function version_of(word)
    local n = word and math.tointeger(tonumber(word))
    return n and n >= 0 and n or nil
end

-- Returns three values for a policy version (by default the newest): its files, its number and its record. On failure,
-- returns nil, message, code and hint.
---@return table<string, string>? files
---@return any version The version's number, or the error message.
---@return any record The version's record, or the error code.
---@return string? hint
local function stored(version)
    if not version then
        local list, message, code, hint = usher.policies {}
        if not list then return nil, message, code, hint end
        version = list[1] and list[1].version or 0 -- The list is newest first. Version 0 is the default policy.
    end
    local record, message, code, hint = usher.policies { version }
    if not record then return nil, message, code, hint end
    return record.files, version, record
end

--- Returns a policy's files, its version number and its stored metadata. On failure, returns nil, message, code, hint.
--- `version` defaults to the newest. Version 0 is the default policy, for which the only file returned is policy.lua.
local function policy_of(version)
    local files, number_or_message, record_or_code, hint = stored(version)
    if files and number_or_message == 0 then files = { ["policy.lua"] = files["policy.lua"] } end
    return files, number_or_message, record_or_code, hint
end

--- Returns a policy's files by name, from a JSON bundle or from the plain text of policy.lua.
---@return table<string, string>? files
---@return any ...
local function files_of(source)
    local files, message = { ["policy.lua"] = source }, nil
    if source:find("^%s*{") then files, message = json.decode(source) end
    if type(files) ~= "table" then return nil, "source: " .. tostring(message), "BADARG" end
    local version
    return setting_values.inherit(files, function()
        if version and version <= 1 then return nil end
        local earlier, number = policy_of(version and version - 1)
        version = earlier and number
        return earlier
    end)
end

--- Implements `policy list`, which returns the stored versions and marks the one that this node runs.
function verbs.list()
    local list, message, code, hint = usher.policies {}
    if not list then return nil, message, code, hint end
    local active, has_origin = node.policy().version, false
    for _, one in ipairs(list) do
        has_origin = has_origin or one.origin ~= nil
        one.active = one.version == active
        one.sha256 = one.sha256:sub(1, 12)
    end
    return list, { columns = { "version", "active", "name", "restored", "author", "time", "sha256", "files", "bytes",
        has_origin and "origin" or nil } }
end

local COMMENT_COLUMNS = 100
local DEFAULT_HEADER =
    "-- version 0, the default policy, which is active until one is deployed. Its commands are modules "
    .. "that a bundle\n-- can wrap (the key `wrappers`). To read one: policy show 0 --only book.lua"

--- Returns the words as further lines of a comment.
---@param words string[]
local function comment_lines(words)
    local lines = {}
    for _, word in ipairs(words) do
        if not lines[1] or #lines[#lines] + #word > COMMENT_COLUMNS then lines[#lines + 1] = "\n--  " end
        lines[#lines] = lines[#lines] .. " " .. word
    end
    return table.concat(lines)
end

--- Implements `policy show`, which returns the source files of a version as one text.
function verbs.show(req)
    local ok, message, code = check_count(req, 1, "at most a version")
    if not ok then return nil, message, code end
    local version = version_of(req.words[1])
    if req.words[1] and not version then return fail("policy show takes a version number") end
    local files, number, record, hint = stored(version)
    if not files then
        local error_message, error_code = number, record -- On failure, stored() returns nil, message, code, hint.
        return nil, error_message, error_code, hint
    end
    local parts = { number == 0 and DEFAULT_HEADER or ("-- version %d by %s, SHA-256 %s"):format(number,
        record.author ~= "" and record.author or "an unnamed user", record.sha256) }
    if record.origin then
        parts[1] = ("%s\n-- from %s%s"):format(parts[1], record.origin,
            record.commit and ", commit " .. record.commit or "")
    end
    -- Version 0, the default policy, also has the files of all built-in commands. It only names those, unless --only
    -- asks for one.
    local only, names = req.only or (number == 0 and "policy.lua") or nil, diff.names(files, {})
    if only ~= req.only then parts[1] = parts[1] .. "\n-- The modules are:" .. comment_lines(names) end
    for _, name in ipairs(names) do
        if not only or only == name then
            parts[#parts + 1] = ("-- %s\n%s"):format(name, (files[name]:gsub("\n$", "")))
        end
    end
    -- If `parts` has just the header line, no file matched --only.
    if #parts == 1 then return fail(("version %d has no file %s"):format(number, req.only), "NOTFOUND") end
    return table.concat(parts, "\n")
end

--- Implements `policy check`, which validates a bundle of policy files with a dry run of its deployment. In the
--- response, `right = true` means that the bundle is valid.
function verbs.check(req)
    if not req.words[1] or #req.words > 1 then return fail("policy check takes one bundle") end
    local answer, message, code, hint = usher.deploy_policy { req.words[1], dry_run = true }
    if not answer then return nil, message, code, hint end
    return { right = true, already = answer.already or nil, warnings = answer.warnings }
end

--- Implements `policy diff`. Given two version numbers, it compares those versions. Given one version number, it
--- compares that version with the newest. Given a bundle of files, it compares the newest version with the bundle.
function verbs.diff(req)
    local ok, message, count_code = check_count(req, 2, "a bundle or one or two versions")
    if not ok then return nil, message, count_code end
    if not req.words[1] then return fail("policy diff takes a bundle or one or two versions") end
    local first, second = req.words[1], req.words[2]
    -- If `first` is a bundle, version_of returns nil, and policy_of then returns the newest version.
    local old_files, old_version, code, hint = policy_of(version_of(first))
    if not old_files then return nil, old_version, code, hint end -- On failure, the second result is the message.
    local new_files, new_version
    if second then
        if not (version_of(first) and version_of(second)) then return fail("policy diff takes version numbers") end
        new_files, new_version, code, hint = policy_of(version_of(second))
    elseif version_of(first) then
        new_files, new_version, code, hint = policy_of()
    else
        new_files, new_version, code = files_of(first)
        if new_files then new_version = "yours" end -- A bundle has no version number.
    end
    if not new_files then return nil, new_version, code, hint end -- On failure, the second result is the message.
    local old_label = "version " .. old_version
    local new_label = type(new_version) == "number" and "version " .. new_version or new_version
    local text = diff.of_files(old_files, new_files, old_label, new_label)
    local kept = new_version == "yours" and setting_values.are_inherited(first, new_files)
        and setting_text((usher.call("usher:policy-settings", {}) or {}).settings or {}, json)
    if kept then return (text ~= "" and text or "the files are those of " .. old_label) .. "\n" .. kept end
    return text ~= "" and text or ("no difference between %s and %s"):format(old_label, new_label)
end

--- Passes on the result of a deployment or rollback, without its `dry_run` and `rules` fields.
local function deploy_response(answer, message, code, hint)
    if not answer then return nil, message, code, hint end
    answer.dry_run, answer.rules = nil, nil
    return answer
end

--- Replays recorded requests against the policy that `req` names, or by default against the newest policy. Returns the
--- report and the policy's files, or nil, message, code and hint.
local function replay(req, ctx)
    local source = req.words[1] -- The version of a stored policy, the text of a new policy, or nil.
    -- If loading fails, `files` is nil, and the other three values describe the error.
    local files, version_or_message, code, hint
    if not source or version_of(source) then
        files, version_or_message, code, hint = policy_of(version_of(source))
    else
        files, version_or_message, code = files_of(source)
    end
    if not files then return nil, version_or_message, code, hint end
    local active = policy_of() or {}
    local is_new = source and not version_of(source)
    local planned = is_new and usher.call("usher:deploy-policy", { source, dry_run = true }) or {}
    local report, message
    -- For `policy profile`, the replay also counts the instructions of each source line.
    report, message, code, hint = rehearsal.run(node, ctx, req,
        { bundle = rehearsal.flattened(files), active = rehearsal.flattened(active),
            is_active = not diff.changed_files(active, files)[1], mistakes = planned.errors,
            profile = req.verb == "profile" and 1 or nil })
    if not report then return nil, message, code, hint end
    report.candidate = type(version_or_message) == "number" and version_or_message or nil
    return report, files
end

--- Implements `policy deploy`, which makes a bundle the active policy.
function verbs.deploy(req, ctx)
    if not req.words[1] or #req.words > 1 then
        return fail("policy deploy takes one bundle; `usher policy deploy PATH` reads it from files")
    end
    local expect = req.expect
    -- The deployment succeeds only if `expect` is still the newest version. Without --expect, use the version that is
    -- newest now, so that this request fails if another deployment happens in between.
    if not expect then
        local files, version_or_message, code, hint = stored()
        if not files then return nil, version_or_message, code, hint end
        expect = version_or_message
    end
    local function deploy()
        return deploy_response(
            usher.deploy_policy { req.words[1], expect = expect, author = req.author, request = req.request })
    end
    if req.force then return deploy() end
    return rehearsal.guarding("policy", function(options)
        options.words = req.words
        return replay(options, ctx)
    end, deploy)
end

local BACK_TO_DEFAULT = "the version before is the default policy, which has none of your rules and prices; "
    .. "`policy rollback 0` restores it without this warning"

--- Implements `policy rollback`, which deploys an earlier version again.
function verbs.rollback(req, ctx)
    local ok, message, code = check_count(req, 1, "at most a version")
    if not ok then return nil, message, code end
    local version = version_of(req.words[1])
    if req.words[1] and not version then return fail("policy rollback takes a version number") end
    return rehearsal.warning("policy", req, function(options, planned)
        options.words = { tostring(planned.restored) }
        local report = replay(options, ctx) or {}
        if planned.restored == 0 and not version then report.warning = BACK_TO_DEFAULT end
        return report
    end, function(is_dry_run)
        return deploy_response(usher.rollback_policy { version, expect = req.expect, author = req.author,
            request = not is_dry_run and req.request or nil, dry_run = is_dry_run })
    end)
end

local PROFILE_LINES = 30

--- Returns the text of line number `line` in the policy file `file`, without its indentation. Returns nil if the file
--- or the line does not exist.
local function source_line(files, file, line)
    local text = files[file] and diff.lines(files[file])[line]
    return text and text:gsub("^%s+", "")
end

--- Implements `policy profile`, which lists the lines that use the most instructions in the recorded requests.
function verbs.profile(req, ctx)
    local ok, message, count_code = check_count(req, 1, "at most one bundle or version")
    if not ok then return nil, message, count_code end
    local report, files_or_message, code, hint = replay(req, ctx)
    if not report then return nil, files_or_message, code, hint end
    local files = files_or_message -- The replay succeeded, so its second result is the policy's source files.
    local total, lines = 0, json.list()
    for _, cost in ipairs(report.lines) do total = total + cost.instructions end
    table.sort(report.lines, function(a, b) return a.instructions > b.instructions end)
    for i = 1, math.min(#report.lines, PROFILE_LINES) do
        local cost = report.lines[i]
        local permille = cost.instructions * 1000 // total
        lines[i] = { line = cost.file and ("%s:%d"):format(cost.file, cost.line) or "(engine)",
            percent = permille / 10, instructions = cost.instructions,
            source = source_line(files, cost.file, cost.line) }
    end
    -- Return the response, and the columns in which to display it.
    return { requests = report.requests, policy_failed = report.policy_failed, instructions = total, profile = lines },
        { columns = { "requests", "instructions" } }
end

--- Implements `policy rehearse`, which replays recorded requests against a candidate policy and reports what would
--- change.
function verbs.rehearse(req, ctx)
    if not req.words[1] or #req.words > 1 then
        return fail("policy rehearse takes one bundle or version; `usher policy rehearse PATH` reads it from files")
    end
    local report, message, code, hint = replay(req, ctx)
    if not report then return nil, message, code, hint end
    report.active = node.policy().version
    return report, { columns = rehearsal.COLUMNS }
end

---@return table
local function ask_about_plugins(name, file)
    local response, message, code = usher.call("usher:plugins", { name, only = file })
    return response or error({ code = code, message = message }, 0)
end

--- Implements `policy explore` for the staff page. The client runs its own search, which has more options.
function verbs.explore(req)
    local checked, message, code, hint = verbs.check(req)
    if not checked then return nil, message, code, hint end
    local plugins = json.list {}
    for i, plugin in ipairs(node.require "usher.house.explorer.cluster_plugins"(ask_about_plugins)) do
        plugins[i] = { name = plugin.name, files = plugin[1], settings = plugin[2] }
    end
    local result
    result, message, code = node.explore(json.encode { policy = files_of(req.words[1]), plugins = plugins })
    if not result then return nil, message, code end
    if result.problem then return fail(result.problem) end
    return result
end

--- Rejects `policy test` on a node, because specs run only in the client.
function verbs.test()
    return fail("specs run on your machine: use `usher policy test PATH`")
end

--- Rejects `policy debug` and `policy requests` on a node, because the client replays the requests.
function verbs.debug(req)
    return fail(("recorded requests are read on your machine: use `usher policy %s`"):format(req.verb))
end
verbs.requests = verbs.debug

--- Implements `policy download`, which sends the recorded requests to the debugger.
function verbs.download(req, ctx) return replay_download(node, ctx, req.words) end

return command {
    name = "policy", kind = "node", group = "policy", access = "admin",
    since = "0.1.0",
    response = "PolicyListEntry[]|PolicyVersion|PolicyCheck|Rehearsal|PolicyProfile|Exploration|ReplayDownload|string",
    summary = "Test, deploy, compare and roll back policies",
    example = "policy list",
    description = [[Manages the cluster's policy. `list` lists the stored versions, `show` prints the files of one, and
        `diff` compares two. `check` compiles a policy, and `test` runs its tests. `rehearse` replays recent requests
        against a policy and reports what would change, and `profile` replays them to find its most expensive lines.
        `explore` searches it for loopholes.
        `deploy` activates a policy, and `rollback` restores an earlier one. `requests` lists recent requests, and
        `debug` steps through one of them. `requests` and `debug` run on your machine, and first use the verb `download`
        to copy the recorded requests from a node. The commands `deploy-policy` and `rollback-policy` are for programs,
        and have no tests or rehearsal.

        On the command line and in the console, a bundle is the path of a Lua file or a folder. Over HTTP or RESP and
        from scripts, a bundle is a JSON object that maps each file's name to its contents. The verbs `test`, `requests`
        and `debug` are not available over HTTP or RESP, or from scripts. `usher policy --help` lists the further verbs
        and options of the command line.]],
    args = {
        { "verb", { "list", "show", "check", "test", "diff", "deploy", "rollback", "rehearse", "profile", "requests",
            "debug", "download", "explore" },
            meta = "VERB", help = "what to do" },
        { "words", "string", means = "contents", many = true, optional = true, meta = "BUNDLE|VERSION",
            help = "a bundle or version numbers, depending on the verb" },
    },
    options = {
        { "expect", "int", meta = "N", help = "for deploy and rollback: fail unless version N is the newest" },
        { "author", "string", means = "text", meta = "WHO",
            help = "the name to record as the author if the profile has no users" },
        { "no-test", "bool", help = "for deploy: skip the specs; for rollback: skip the rehearsal" },
        { "check", "bool", help = "for rollback: change nothing, and return the warnings of its rehearsal" },
        { "force", "bool", help = "for deploy: deploy even if the rehearsal finds an error" },
        { "quick", "bool", help = "for rehearse: measure no latency first, and try sample purchases" },
        { "only", "string", means = "text", meta = "FILE", help = "for show: print only this file" },
        { "last", "int", meta = "N", help = "for rehearse and profile: replay the last N requests (1000)" },
        { "since", "string", selects = true, means = "time", meta = "TIME",
            help = "for rehearse and profile: replay the requests since this time, such as 15m" },
    },
    errors = {
        BADARG = "The arguments do not fit the verb, or the policy does not load.",
        DENIED = "The rehearsal with which `deploy` begins finds an error.",
        NOTFOUND = "The version or the file is not stored.",
        CONFLICT = "The newest version is not the expected one, or the policy lacks a ruleset that an event uses.",
    },
    run = function(ctx, req)
        req.words = req.words or {}
        if req.check and req.verb ~= "rollback" then return fail("--check applies only to `policy rollback`") end
        return verbs[req.verb](req, ctx)
    end,
}
