--- Validates the profiles that a configuration file returns and resolves one of them for the node.
--- Errors are raised as `{ path = , message = }`, where `path` is the full path of the key.
local contains = require("base.collections").contains
local exposure = require "node.config.exposure"
local feature_files = require "base.feature_files"
local missing_values = require "node.config.missing_values"
local mistakes_in = require "checker.profile"
local paths = require "node.config.paths"
local profile_keys = require "node.config.keys"
local shared_settings = require "node.config.shared_settings"
local types = require "node.config.types"

local fail, sorted_keys = types.fail, types.sorted_keys

local M = {}

local path_of = missing_values.path_of

---@type ConfigVariant[]
local variants = {} -- Those of the file that has run.
local mistakes = {} -- The same.

--- Runs the configuration file, and returns its profiles.
---@param host ConfigHost
---@return any
function M.run(host)
    local profiles
    profiles, variants = missing_values.run(host)
    mistakes = mistakes_in(host.text, missing_values.GLOBALS)
    return profiles
end

--- Raises an error if `value`, or anything nested in it, refers to a missing environment variable or file.
local function reject_unset(path, value)
    if type(value) ~= "table" then return end
    if types.is_unset(value) then
        local remedy = path:find "%.master_key$" and "; `usher config recovery-key FILE` prints it for the recovery key"
        fail(path, "%s%s", value.problem, remedy or "")
    end
    for _, key in ipairs(sorted_keys(value)) do reject_unset(types.path_to(path, key), value[key]) end
end

local profile_type = types.record(profile_keys)

local function key_named(table_type, name)
    for _, key in ipairs(table_type.keys or {}) do
        if key[1] == name then return key end
    end
end

local guests_type = assert(key_named(assert(key_named(profile_type, "web"))[2], "guests"))[2]

-- Validates a configuration profile in its short form, which is just a list of node addresses.
local function check_short_profile(name, list)
    for _, key in ipairs(sorted_keys(list)) do
        if math.type(key) ~= "integer" then
            fail(name, "mixes a plain list with `%s`; write nodes = { ... }", tostring(key))
        end
    end
    return { nodes = assert(key_named(profile_type, "nodes"))[2].check(name, list) }
end

local function has_named_keys(value) return type(value) == "table" and not types.is_unset(value) and #value == 0 end

--- Tells whether two values are tables that a merge combines. An empty table replaces a list.
local function can_merge(own, inherited) return has_named_keys(own) and has_named_keys(inherited) end

local function merged(own, inherited, is_deep)
    local result = {}
    for key, value in pairs(inherited) do result[key] = value end
    for key, value in pairs(own) do
        result[key] = is_deep and can_merge(value, result[key]) and merged(value, result[key], true) or value
    end
    return result
end

--- Returns a profile as it is written, with what it inherits. Its base must be valid.
local function inherited_source(profiles, name)
    local given = profiles[name]
    if #given > 0 then return { nodes = given } end
    if not profiles[given.extends] then return given end
    return merged(given, inherited_source(profiles, given.extends), given.merge)
end

local function type_of_key(table_type, name)
    if table_type.kind == "map" then return table_type.item end
    local key = key_named(table_type, name)
    return key and key[2]
end

--- Returns a copy of a profile or a part of it, without the keys that are `false` although that is no value for them.
local function without_removed(table_type, value)
    if type(value) ~= "table" or types.is_unset(value) then return value end
    local kept = {}
    for name, item in pairs(value) do
        local item_type = type_of_key(table_type, name)
        if math.type(name) and table_type.kind == "list" then
            kept[name] = without_removed(table_type.item, item)
        elseif not item_type then
            kept[name] = item
        elseif item ~= false or pcall(item_type.check, "", false) then
            kept[name] = without_removed(item_type.written_as or item_type, item)
        end
    end
    return kept
end

--- Returns the path of an empty table that a merge fills with inherited keys, or nil.
local function find_refilled(own, inherited, prefix)
    for _, key in ipairs(sorted_keys(own)) do
        if can_merge(own[key], inherited[key]) and next(inherited[key]) then
            local path = prefix .. key
            local found = not next(own[key]) and path or find_refilled(own[key], inherited[key], path .. ".")
            if found then return found end
        end
    end
end

local function add_dropped(dropped, own, inherited, prefix)
    for _, key in ipairs(sorted_keys(inherited)) do
        if own[key] == nil then
            dropped[#dropped + 1] = prefix and prefix .. key
        elseif can_merge(own[key], inherited[key]) then
            add_dropped(dropped, own[key], inherited[key], (prefix or "") .. key .. ".")
        end
    end
    return dropped
end

local DESTINATIONS = { "alarms", "mail", "offsite", "webhooks" }

local function has_other_nodes(own, inherited)
    if type(own.nodes) ~= "table" or type(inherited.nodes) ~= "table" then return false end
    for i = 1, math.max(#own.nodes, #inherited.nodes) do
        if own.nodes[i] ~= inherited.nodes[i] then return true end
    end
    return false
end

--- Returns the keys through which another cluster would send things to where its base does, without saying so.
local function shared_destinations(own, inherited)
    local shared = {}
    if not has_other_nodes(own, inherited) then return shared end
    for _, key in ipairs(DESTINATIONS) do
        if inherited[key] and own[key] == nil then shared[#shared + 1] = key end
    end
    local merges_webhooks = own.merge and can_merge(own.webhooks, inherited.webhooks)
    for _, name in ipairs(merges_webhooks and sorted_keys(inherited.webhooks) or {}) do
        if inherited.webhooks[name] and own.webhooks[name] == nil then shared[#shared + 1] = "webhooks." .. name end
    end
    return shared
end

--- Returns a problem for the profile, and for each of its bases, that loses or inherits keys without saying so.
local function inheritance_problems(profiles, name)
    local problems, given = {}, profiles[name]
    while profiles[given.extends] do
        local dropped = given.merge == nil and add_dropped({}, given, inherited_source(profiles, given.extends)) or {}
        problems[#problems + 1] = dropped[1] and ("%s.merge: is missing; write merge = true to inherit %s from %s, or "
            .. "merge = false to replace whole tables"):format(name, table.concat(dropped, ", "), given.extends)
        local refilled = given.merge and find_refilled(given, inherited_source(profiles, given.extends), "")
        problems[#problems + 1] = refilled and ("%s.%s: {} would inherit all of it from %s; write false to remove it, "
            .. "or leave it out to inherit it"):format(name, refilled, given.extends) or nil
        local shared = shared_destinations(given, inherited_source(profiles, given.extends))
        problems[#problems + 1] = shared[1] and ("%s: has other nodes than %s, but would send to the same places; "
            .. "state %s, each as a value or as false"):format(name, given.extends, table.concat(shared, ", "))
        name, given = given.extends, profiles[given.extends]
    end
    return problems
end

-- Validates the profile called `name`, and returns it with the keys that it inherits through `extends`. `seen` is the
-- set of profile names that were already visited, and is used to detect a cycle.
local function check_profile(profiles, name, seen)
    local given = types.expect(name, profiles[name], "table")
    if #given > 0 then return check_short_profile(name, given) end
    -- With `merge`, a table may be complete only together with its base.
    local own = given.merge and given.extends and { extends = given.extends, merge = given.merge } or given
    local is_merged = own ~= given
    local profile = types.check_keys(name, without_removed(profile_type, own), profile_keys)
    local base = profile.extends
    if profile.merge ~= nil and not base then fail(name .. ".merge", "needs the key `extends`") end
    -- If `extends` refers to an unset environment variable, the base profile is unknown. Do not report missing keys
    -- in that case, because the base profile might supply them.
    if types.is_unset(base) then return profile end
    if base then
        if seen[base] then fail(name .. ".extends", "`%s` extends itself", base) end
        if profiles[base] == nil then
            fail(name .. ".extends", "there is no profile `%s`%s", base, types.suggestion(base, sorted_keys(profiles)))
        end
        seen[base] = true
        for key, value in pairs(check_profile(profiles, base, seen)) do
            if profile[key] == nil and own[key] == nil then profile[key] = value end
        end
        if is_merged then
            local source = without_removed(profile_type, inherited_source(profiles, name))
            profile = types.check_keys(name, source, profile_keys)
        end
    end
    types.check_required(name, profile, profile_keys)
    return profile
end

--- Raises an error if a condition on a missing environment variable or file has shaped the profile. Returns a warning
--- for each one that may have shaped it in another way.
local function check_variants(profiles, name)
    local source, warnings, is_named = inherited_source(profiles, name), {}, {}
    for _, variant in ipairs(variants) do
        local _, other = pcall(inherited_source, variant.profiles, name)
        local path = not is_named[variant.input] and missing_values.difference(name, source, other)
        if path and not variant.input then fail(path, "%s", variant.problem) end
        if path and variant.input then
            warnings[#warnings + 1], is_named[variant.input] = path .. " " .. variant.problem, true
        end
    end
    return warnings
end

-- Validates all profiles, so that a mistake is found before its profile is needed. Returns the named one, and the
-- warnings about what it misses.
local function select_profile(profiles, name)
    if type(profiles) ~= "table" then fail("", "must return a table of profiles, not a %s", type(profiles)) end
    local names, checked = sorted_keys(profiles), {}
    if #names == 0 then fail("", "returns no profile; add default = { \"localhost:6000\" }") end
    for _, key in ipairs(names) do
        if type(key) ~= "string" then fail(tostring(key), "a profile needs a name: write default = { ... }") end
    end
    for _, key in ipairs(names) do checked[key] = check_profile(profiles, key, { [key] = true }) end
    if not checked[name] then fail("", "there is no profile `%s`%s", name, types.suggestion(name, names)) end
    reject_unset(name, checked[name])
    local missing_inputs = check_variants(profiles, name)
    local login, users = checked[name].login, checked[name].users or {}
    if login and (not users[login] or users[login].password[1]:find "^pbkdf2%-sha256%$") then
        fail(name .. ".login", "must name one of `users` whose password is not a hash")
    end
    return checked[name], missing_inputs
end

--- Adds `shift` to the port of every node and of the HTTP listener in the profile called `name`.
local function shift_ports(name, profile, shift)
    local function shifted(address)
        local host, port = address:match "^(.*):(%d+)$"
        if port + shift > 65535 then fail(name, "port %s + %d is more than 65535", port, shift) end
        return ("%s:%d"):format(host, port + shift)
    end
    for i, address in ipairs(profile.nodes) do profile.nodes[i] = shifted(address) end
    profile.listen = profile.listen and shifted(profile.listen)
    if profile.web then profile.web.listen = shifted(profile.web.listen) end
end

--- Appends the addresses in `text` that `nodes` lacks, so that every --id keeps its meaning. Other lines are
--- skipped, because the node must start in order to write the file again.
local function add_peers(nodes, text)
    local is_listed = {}
    for _, address in ipairs(nodes) do is_listed[address] = true end
    for line in text:gsub("^\u{FEFF}", ""):gmatch "[^\r\n]+" do
        local address = line:match "^%s*(%S+)%s*$"
        if address and types.is_address(address) and not is_listed[address] then
            nodes[#nodes + 1], is_listed[address] = address, true
        end
    end
end

--- Adds the keys that `usher replace-recovery-key` has put beside the master key's file.
local function add_former_keys(profile, read)
    local path = path_of[profile.master_key]
    for key in (path and read(path .. ".former") or ""):gmatch "[^\r\n]+" do
        profile.former_master_keys = profile.former_master_keys or {}
        table.insert(profile.former_master_keys, key)
    end
end

--- Adds the lists of keys that C uses (src/script/config.h).
local function resolve_keys(resolved)
    local master, former, backup = resolved.master_key, resolved.former_master_keys or {}, resolved.backup_key or {}
    if not master then return end
    resolved.master_key_file = path_of[master]
    resolved.hides_master_key = #backup > 0 and not contains(backup, master) or nil
    resolved.master_keys = { master, table.unpack(former) }
    resolved.backup_key = table.move(resolved.master_keys, 1, #former + 1, #backup + 1, backup)
end

--- Removes everything that a node can reach. A trial has the shop's data and stored settings, but must not act for it.
--- The gate holds its webhooks, because they could not begin with a promotion otherwise.
local function cut_off(profile)
    profile.mail, profile.offsite, profile.outgoing, profile.alarms = nil, nil, nil, nil
end

-- Returns a copy of `value` with defaults filled in. A table of the kind "map" is converted to a list that is sorted
-- by key. Each entry of that list has its former key in the field `name`.
local function with_defaults(value_type, value)
    if type(value) ~= "table" or not value_type.kind then return value end
    local out = {}
    if value_type.kind == "record" then
        for _, key in ipairs(value_type.keys) do
            local name, key_type = key[1], key[2]
            local item = value[name]
            if item == nil then item = key.default end
            out[name] = with_defaults(key_type, item)
        end
    elseif value_type.kind == "map" then
        for i, name in ipairs(sorted_keys(value)) do
            out[i] = with_defaults(value_type.item, value[name])
            out[i].name = name
        end
    else
        for i, item in ipairs(value) do out[i] = with_defaults(value_type.item, item) end
    end
    return out
end

local to_json

-- Encodes the configuration table `record` as the members of a JSON object, without the braces. The list `record_keys`
-- has the declaration of each key, in output order. If a declaration's `show` is false, the key is left out. If `show`
-- is a function, it converts the value for display.
local function json_members(record_keys, record, quote)
    local members = {}
    for _, key in ipairs(record_keys) do
        local name, key_type = key[1], key[2]
        local value = record[name]
        if value == nil and key.show_default then value = key.default end
        if value == nil and key_type.kind == "list" then value = {} end
        if key.show then value = key.show(value) end
        if value ~= nil and key.show ~= false then
            members[#members + 1] = quote(key.shown_as or name) .. ":" .. to_json(key_type, value, quote)
        end
    end
    return table.concat(members, ",")
end

--- Encodes a configuration value as JSON according to its declared type. `quote` encodes strings.
function to_json(value_type, value, quote)
    if type(value) == "string" then return quote(value) end
    if type(value) ~= "table" then return tostring(value) end
    if value_type.kind == "record" then return "{" .. json_members(value_type.keys, value, quote) .. "}" end
    local parts = {}
    if value_type.kind == "map" then
        for i, name in ipairs(sorted_keys(value)) do
            parts[i] = quote(name) .. ":" .. to_json(value_type.item, value[name], quote)
        end
        return "{" .. table.concat(parts, ",") .. "}"
    end
    for i, item in ipairs(value) do parts[i] = to_json(value_type.item, item, quote) end
    return "[" .. table.concat(parts, ",") .. "]"
end

-- The keys in the hash by which every release compares profiles. Neither this list nor what `config show` prints for
-- them may change. Nodes also compare every key that is not `per_node` (shared_settings.lua).
local HASHED_KEYS = { "policy", "lua", "scripts", "election_timeout_ms", "snapshot_bytes", "script_memory_bytes",
    "script_instructions", "script_file_bytes", "secret", "users", "outgoing", "webhooks", "plugins", "keep_contacts",
    "keep_ended" }

-- Returns the text for that hash. It includes the webhook secrets, because receivers would reject the messages of a new
-- leader that signs with a different secret.
local function shared_text(profile, quote)
    local shared = {}
    for i, name in ipairs(HASHED_KEYS) do shared[i] = key_named(profile_type, name) end
    local parts = { json_members(shared, profile, quote) }
    for _, name in ipairs(sorted_keys(profile.webhooks or {})) do
        parts[#parts + 1] = table.concat(profile.webhooks[name].secret)
    end
    return table.concat(parts)
end

--- Returns a validated value as a Lua expression, including its secrets. Equal values give the same text.
local function source_of(value)
    if type(value) ~= "table" then return ("%q"):format(value) end
    local parts = {}
    for i, key in ipairs(sorted_keys(value)) do parts[i] = ("[%q]=%s"):format(key, source_of(value[key])) end
    return "{" .. table.concat(parts, ",") .. "}"
end

--- Compares the configuration tables `running` and `fresh`, for each key in the list `declared`. If a value differs and
--- `can_reload(key)` returns true, the value is copied into `running` and its path is added to `out.reloaded`. The
--- paths of other differences are added to `out.need_restart`.
local function merge(declared, running, fresh, can_reload, prefix, out)
    for _, key in ipairs(declared) do
        local name, key_type = key[1], key[2]
        -- Compare the values as Lua source text, so that tables are compared by their contents.
        if source_of(running[name]) ~= source_of(fresh[name]) then
            if can_reload(key) then
                running[name] = fresh[name]
                table.insert(out.reloaded, prefix .. name)
            elseif key_type.kind == "record" and running[name] and fresh[name] then
                merge(key_type.keys, running[name], fresh[name], can_reload, prefix .. name .. ".", out)
            elseif name ~= "scripts" and name ~= "extends" and name ~= "merge" then
                -- The change needs a restart. `scripts` has its own reload command, and `extends` and `merge` only
                -- supply the values of other keys.
                table.insert(out.need_restart, prefix .. name)
            end
        end
    end
end

--- Returns the profile that the node runs with, which `options.running` has as a Lua expression.
local function running_profile(options) return assert(load("return " .. options.running, "=profile", "t", {}))() end

--- Returns the running configuration profile, updated from the newly read profile `fresh`. `options.part` selects what
--- is updated: "settings" or "scripts". The function lists the changed keys in `out.reloaded`, and those that need a
--- restart in `out.need_restart`.
local function reloaded_profile(fresh, options, out)
    local running = running_profile(options)
    -- Without the running key, the stored secrets would stop opening.
    local keeps_master_key = running.master_key == fresh.master_key
        or fresh.master_key and contains(fresh.former_master_keys, running.master_key)
    -- `key` is the definition of a configuration key. `key[1]` is its name. `key.reloaded` is true if the key can
    -- change without a restart.
    local function can_reload(key)
        if options.part == "scripts" then return key[1] == "scripts" end
        if key[1] == "master_key" or key[1] == "former_master_keys" then return keeps_master_key end
        return key.reloaded or key[1] == "trial"
    end
    -- A reload may change the values of `secret` and `users`, but must not add or remove either key. Their presence
    -- determines whether other machines may connect, and whether local clients have admin access.
    for _, name in ipairs(options.part == "settings" and { "secret", "users" } or {}) do
        local was_empty, is_empty = next(running[name] or {}) == nil, next(fresh[name] or {}) == nil
        if was_empty ~= is_empty then
            fail(options.profile .. "." .. name, "a running node cannot turn this key on or off; restart it")
        end
    end
    merge(profile_keys, running, fresh, can_reload, "", out)
    return running
end

---@class ResolveOptions: PathHost
---@field profile string
---@field port_shift integer
---@field demo boolean
---@field quote function Encodes a JSON string.
---@field read fun(path: string): string?
---@field running? string For a reload, the `source` of the profile that the node runs with.
---@field part? "settings"|"scripts" The keys that the reload takes from the file.
---@field unseal? function Opens a stored secret. If it is set, `profiles` has the stored settings for `running`.

--- Validates all profiles, and returns the one that options.profile names, with short forms expanded and defaults
--- filled in. What only keeps a node from starting is listed as `problems` in the JSON, so that clients and
--- `usher upgrade check` can still use the profile.
---@param profiles any The value that the configuration file returned.
---@param options ResolveOptions
---@return table profile
---@return string json The profile without its secrets, for `config show`.
---@return string shared The settings that must be the same on all nodes, for hashing.
---@return string users The users with their passwords, for hashing.
---@return string limits The limits for guests, for hashing.
function M.resolve(profiles, options)
    local profile, quote = options.unseal and running_profile(options), options.quote
    local differences, problems, missing_inputs = { reloaded = {}, need_restart = {} }, {}, {}
    if not profile then
        profile, missing_inputs = select_profile(profiles, options.profile)
        problems = inheritance_problems(profiles, options.profile)
        for _, mistake in ipairs(mistakes) do
            problems[#problems + 1] = ("line %d: %s"):format(mistake.line, mistake.text)
        end
        table.move(missing_values.misplaced, 1, #missing_values.misplaced, #problems + 1, problems)
        add_former_keys(profile, options.read)
        if options.port_shift ~= 0 then shift_ports(options.profile, profile, options.port_shift) end
        if profile.acme then require("features.certificates.profile").expand(options.profile, profile) end
        if options.running then profile = reloaded_profile(profile, options, differences) end -- This is a `reload`.
        local lacking = profile.offsite and require("features.settings.overlay").lacking_for_offsite(profile)
        if lacking then fail(options.profile .. ".offsite", "needs the key `%s`", lacking) end
    end
    -- `shared` holds the settings that must be equal on all nodes. Compute it before `for_demo` changes the
    -- profile. A manually started node then has the same `shared` value as the demo's nodes, and can join them.
    local shared, source = shared_text(profile, quote), source_of(profile)
    local guests_source = profile.web and profile.web.guests and source_of(profile.web.guests) or ""
    local settings = shared_settings.list(profile_keys, profile)
    -- The peers are not in `source`, so a reload asks for no restart because of them.
    if profile.peers_file and not options.unseal then
        add_peers(profile.nodes, options.read(profile.peers_file) or "")
    end
    -- Neither the places of the paths nor the default for guests is in the hashes, which all releases must agree on.
    paths.place_all(options, profile_type, options.profile, profile, problems)
    if profile.web then profile.web.guests = with_defaults(guests_type, profile.web.guests or {}) end
    if options.unseal then
        problems = {}
    else
        -- A reload keeps the running `tls`, so only the next start can judge it.
        local declines_tls = options.running ~= nil or inherited_source(profiles, options.profile).tls == false
        exposure.check(options.profile, profile, declines_tls, problems)
        if options.running and problems[1] then fail("", "%s", problems[1]) end
    end
    local after_settings = {}
    for _, feature in ipairs(options.demo and feature_files.load "config" or {}) do
        after_settings[#after_settings + 1] = feature.for_demo and feature.for_demo(profile)
    end
    local stored, granted
    if options.unseal then
        stored, granted = require("features.settings.overlay").apply(profile, profiles, options.unseal, quote)
    end
    if profile.trial then
        cut_off(profile)
        local acme = profile.acme -- A staging copy with a host name needs its certificate.
        granted = acme and granted and { { url = acme.directory:match "^https?://[^/]+", ca = acme.ca } }
    end
    for _, finish in ipairs(after_settings) do finish() end
    local resolved = with_defaults(types.record(profile_keys), profile)
    resolved.stored, resolved.granted, resolved.warnings = stored, granted, missing_inputs
    resolved.missing_inputs = missing_inputs
    resolve_keys(resolved)
    resolved.profile, resolved.file, resolved.settings = options.profile, options.file, settings
    -- `source` is the profile as Lua source text. A later reload passes it back in `options.running`.
    resolved.source, resolved.reloaded, resolved.need_restart = source, differences.reloaded, differences.need_restart
    local listed = problems[1] and ('"problems":%s,'):format(to_json(types.list(types.string), problems, quote)) or ""
    local json = ('{"profile":%s,"file":%s,%s%s%s}'):format(quote(options.profile), quote(options.file), listed,
        options.demo and '"demo":true,' or "", json_members(profile_keys, profile, quote))
    local users = source_of(resolved.users)
    local limits = source_of(resolved.web and resolved.web.guest_limits) .. guests_source
    return resolved, json, shared, users, limits
end

return M
