--- Runs the specs of a policy, a plugin or a script. They are the user's own code, so they run without a sandbox.
local host = require "base.host"
local libraries = require "features.sharing.libraries"
local native = require "console.native"
local program = require "console.program"

local M = {}

--- Completes the declaration of a verb `test`, whose only argument so far is what it tests.
---@param verb Verb
---@return Verb
function M.verb(verb)
    verb.name, verb.reads, verb.passes_on, verb.keeps_dashes = "test", true, true, true
    verb.args[2] = { "busted-option", "string", optional = true, many = true, help = "an option for busted" }
    verb.options = {
        { "customers", "number", min = 1, help = "the least number of random customers in each property test" },
        { "seed", "number", min = 1, help = "the random seed for the property tests" },
    }
    return verb
end

--- Returns the options of such a verb as words.
---@param o Invocation
---@return string[]
function M.options(o) return program.join(o.given or {}, program.from(o.args, 2)) end

--- Runs specs in this process, which exits if one of them fails.
---@param o Invocation
function M.run(o)
    local path = o.args[1]
    local kind = native.file_kind(path)
    if not kind then program.fail_with_usage(("usher: there is no policy folder or spec file %s\n"):format(path)) end
    libraries.open_to_specs(path)
    host.open_to_specs()
    rawset(_G, "arg", program.from(o.args, 2))
    assert(load(assert(host.source "usher/test/runner"), "@usher/test/runner.lua"))(path, kind,
        { customers = o.customers, seed = o.seed })
end

--- Runs specs in a child process, and returns its exit status.
---@param args string[] The folder or the spec file, and options.
---@param to_stderr? boolean Keeps standard output free for a response.
---@return integer
function M.run_in_child(args, to_stderr)
    return native.run_usher(program.join({ "usher", "policy", "test" }, args), to_stderr)
end

--- Tells whether a folder has a spec. If `path` is a file, looks in its folder.
---@param path string
function M.exist(path)
    local folder = native.file_kind(path) == "file" and (path:match "^.*/" or ".") or path
    for _, name in ipairs(native.list_folder(folder)) do
        if name:find "^[^.].*_spec%.lua$" then return true end
    end
    return false
end

return M
