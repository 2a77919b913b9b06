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
        { "coverage", "bool", help = "list the lines that never ran, and the rules that never rejected" },
        { "lcov", "file", meta = "FILE", help = "write the lines that ran to this file, in the format of LCOV" },
    }
    return verb
end

--- Returns the options of such a verb as words.
---@param o Invocation
---@return string[]
function M.options(o) return program.join(o.given or {}, program.from(o.args, 2)) end

--- Starts measuring the coverage, and returns the function that reports it. That runs in the folder of the specs.
---@param o Invocation
---@param folder string
local function measure_coverage(o, folder)
    local coverage, file = require "console.projects.coverage", nil
    if o.lcov then
        local why
        file, why = io.open(o.lcov, "w")
        if not file then program.fail("BADARG", "--lcov: cannot write " .. why) end
    end
    local measured, prefix = coverage.start(), folder == "." and "" or folder:gsub("/*$", "/", 1)
    return function()
        local files, silent = measured:result()
        io.stdout:flush()
        if o.coverage then io.stderr:write(coverage.text(files, silent, prefix)) end
        if file then assert(assert(file:write(coverage.lcov(files, prefix))):close()) end
    end
end

--- Runs specs in this process, which exits if one of them fails.
---@param o Invocation
function M.run(o)
    local path = o.args[1]
    local kind = native.file_kind(path)
    if not kind then program.fail_with_usage(("usher: there is no policy folder or spec file %s\n"):format(path)) end
    libraries.open_to_specs(path)
    host.open_to_specs()
    rawset(_G, "arg", program.from(o.args, 2))
    local folder = kind == "file" and (path:match "^(.*)/" or ".") or path
    local on_end = (o.coverage or o.lcov) and measure_coverage(o, folder) or nil
    assert(load(assert(host.source "usher/test/runner"), "@usher/test/runner.lua"))(path, kind,
        { customers = o.customers, seed = o.seed }, on_end)
end

--- Adds the lines that have run according to an LCOV file. The spec NAME_spec.lua tests the policy NAME.lua.
local function add_lines(ran, lcov, tested)
    local folder, single = tested:gsub("/*$", "/", 1), nil
    if native.file_kind(tested) == "file" then
        folder, single = tested:match "^.*/" or "", tested:match "([^/]*)_spec%.lua$"
    end
    if folder == "./" then folder = "" end
    for path, records in lcov:gmatch "SF:([^\n]*)(.-)end_of_record" do
        local name = path:sub(#folder + 1)
        if single then name = name == single .. ".lua" and "policy.lua" or nil end
        for line in (name and records or ""):gmatch "DA:(%d+),1" do ran[name .. ":" .. line] = true end
    end
end

--- Runs specs in a child process, and returns its exit status.
---@param args string[] The folder or the spec file, and options.
---@param to_stderr? boolean Keeps standard output free for a response.
---@param ran? table<string, true> Receives "FILE:LINE" for each line of the policy that runs, as the policy names it.
---@return integer
function M.run_in_child(args, to_stderr, ran)
    if not ran then return native.run_usher(program.join({ "usher", "policy", "test" }, args), to_stderr) end
    local path = os.tmpname()
    local _ <close> = setmetatable({}, { __close = function() os.remove(path) end })
    local status = M.run_in_child(program.join(args, { "--lcov", path }), to_stderr)
    add_lines(ran, native.read_text(path, true), args[1])
    return status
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
