--- Implements `usher config`, which checks or shows a profile as a node would read it, or creates a credential.
local host = require "base.host"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"

--- Prints a new recovery key with its master key, or the master key of the recovery key in a file.
local function show_keys(o)
    local file, recovery_key = o.args[1], require "base.recovery_key"
    local given = file and program.amending(program.as_failure, native.read_text, file)
    local words = given or recovery_key.new()
    local master_key, problem = recovery_key.master_key(words)
    if not master_key then return program.fail("BADARG", problem --[[@as string]]) end
    if not given then program.note(("write down this recovery key, and keep it off this machine: %s"):format(words)) end
    program.say(master_key)
end

local function is_object(value) return type(value) == "table" and type((next(value))) == "string" end

--- Moves each object in an object to a key of its own, such as `users.ann`, because a table's cell has one level.
local function flattened(profile)
    local rows = {}
    local function add(path, value)
        rows[path] = value
        for key, member in pairs(is_object(value) and value or {}) do
            if is_object(member) then
                value[key] = nil
                add(path .. "." .. key, member)
            end
        end
    end
    for key, value in pairs(profile) do add(key, value) end
    return rows
end

local function check_scripts(profile)
    local checker, scripts = require "console.scripts.check", {}
    for i, path in ipairs(host.json.decode(profile.json).scripts or {}) do
        scripts[i] = require("console.scripts.file").read { path }
    end
    checker.report(checker.findings(scripts, "node"), profile.file .. " is not valid")
end

local function hash_password()
    local hash, bits = program.amending(program.as_failure, native.hash_new_password)
    program.say(hash)
    if bits < require("features.access.node.passwords").BITS_MIN then
        program.note "warning: this password is easy to guess; use several unrelated words"
    end
    program.note 'add this hash to config.lua: users = { NAME = { password = "...", access = "client" } }'
end

local function load_profile(o)
    local profile = program.amending(program.as_failure, native.load_profile, o.file, o.args[1] or o.profile)
    for _, warning in ipairs(profile.warnings) do program.note("warning: " .. warning) end
    return profile
end

local function show(o)
    local json, printer = load_profile(o).json, printers.new(o.format)
    printer:print(printer.format == "table" and host.json.encode(flattened(host.json.decode(json))) or json)
end

local function check(o)
    local profile = load_profile(o)
    require "console.machine.refuse_problems"(profile)
    program.amending(program.as_failure, require "console.machine.profile_check", profile)
    program.amending(program.as_failure, check_scripts, profile)
    program.say(("%s is valid: profile %s has %s")
        :format(profile.file, profile.name, program.counted(#profile.nodes, "node")))
end

---@type Program
return {
    position = 70, summary = "Check or show a profile, or create a credential",
    takes = function(o) return not o.qualified and o.words[1] and not o.words[1]:find "^%-" end,
    verbs = {
        { name = "check", run = check, since = "0.1.0", summary = "Validate a profile and its node scripts",
            description = "Validates the [configuration](configuration.md) without starting a node, and "
                .. "[checks](../program/lua.md#check-a-script) its node scripts.",
            example = "usher config check",
            args = { { "profile", "string", optional = true, help = "the profile to check" } } },
        { name = "show", run = show, since = "0.1.0", summary = "Print a profile",
            description = "Prints a profile with its default values filled in and without its secrets.",
            example = "usher config show",
            args = { { "profile", "string", optional = true, help = "the profile to print. Defaults to `default`" } } },
        { name = "password", run = hash_password, since = "0.1.0", summary = "Print a password's hash for config.lua",
            description = "Reads a password from the terminal or from standard input, and prints its hash for the "
                .. "profile's `users`.",
            example = "echo 'correct horse battery' | usher config password" },
        { name = "recovery-key", run = show_keys, since = "0.4.0",
            summary = "Print the `master_key` of a recovery key",
            description = "Prints the `master_key` of a new recovery key, or of the one in FILE.",
            example = "usher config recovery-key",
            args = { { "file", "file", optional = true, help = "a file with an existing recovery key" } } },
    },
}
