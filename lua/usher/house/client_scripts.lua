--- Implements the test fixture's method `run_script`, which runs a client script.
local crypto = require "usher.crypto"
local json = require("usher.house.core").json
local policies = require "usher.house.policies"
local script_files = require "usher.house.script_files"
local script_side = require "usher.house.script_side"
local shapes = require "base.shapes"
local words = require "usher.house.words"

---@class (partial) House
local House = {}

--- What `house:run_script` gives a script besides its arguments.
---@class ScriptRunOptions
---@field input? string Its standard input. The default is empty.
---@field files? table<string, string> The text of each file, by its path. The script can open those that are among its
--- arguments, and an argument `@PATH` stands for the text. No file on the disk is read or written.
---@field max_writes? integer As the option `--max-writes` of `usher run`. Use it to interrupt a run.
---@field max_money? integer As `--max-money`.
---@field resume? integer The `id` of an earlier run to finish, without that run's `max_writes` and `max_money`.
---@field again? boolean As `--again`.

--- The result of `house:run_script`. A comparison of the whole table ignores `id`, `stderr` and `files`.
---@class ScriptRun
---@field status integer 0 for success, 1 for an error, or the argument of `exit`.
---@field output string What the script has printed.
---@field message? string The error that it raised or returned.
---@field code? string The code of that error.
---@field id? integer The ID of the run, if it has written.
---@field stderr string What it has written to `script.stderr`.
---@field files table<string, string> The text of each file that it has written, by its path.

local OPTIONS = { input = "string", files = "table", max_writes = "integer", max_money = "integer", resume = "integer",
    again = "boolean" }
local NO_LIMIT = 1 << 50

local function options_problem(options)
    local problem = shapes.unknown_key(options, OPTIONS, "option")
    if problem then return problem end
    for name, value in pairs(options) do
        if (math.type(value) or type(value)) ~= OPTIONS[name] then
            return ("`%s` must have the type %s"):format(name, OPTIONS[name])
        end
    end
    for path, text in pairs(options.files or {}) do
        if type(path) ~= "string" or type(text) ~= "string" then
            return '`files` must have a text for each path, as in { ["guests.csv"] = "ann\\n" }'
        end
    end
end

--- Adds the RunOptions to a script's modules, as `usher run` does.
---@param script ScriptFile
local function attach_options(script, options)
    local otherwise = options.resume and NO_LIMIT
    local limits = { writes = options.max_writes or otherwise, money = options.max_money or otherwise }
    local work = crypto.hex(crypto.sha256(script.name .. "\0" .. table.concat(script.args, "\0")):sub(1, 12))
    script.modules = script.modules .. policies.bundle_of { ["run.json"] = json.encode { work = { work },
        resume = options.resume, again = options.again, limits = next(limits) and limits } }
end

--- Sets a script's arguments and options, and returns its files.
---@param script ScriptFile
local function prepare(script, given)
    local has_options = type(given[given.n]) == "table" and not getmetatable(given[given.n])
    local options, named = has_options and given[given.n] or {}, {}
    local problem, texts = options_problem(options), options.files or {}
    if problem then words.fail("house:run_script: " .. problem) end
    for i, argument in ipairs(given) do
        if has_options and i == given.n then break end
        local word = tostring(argument)
        script.args[i] = word:find "^@" and texts[word:sub(2)] or word
        named[word], named[word:match "^%-%-[%w-]+=(.*)" or word] = true, true
    end
    attach_options(script, options)
    return script_files.new(named, options.input, function(path) return texts[path] end)
end

local function printed_text(kind, text)
    if kind ~= "lua" then return (kind == "out" or kind == "value") and text or nil end
    local value = json.decode(text)
    return value.json or value.text .. "\n"
end

--- Runs a script as `usher run` does, as the fixture's user. A value that the script returns is not printed.
---@param script string The path of a file, which is looked up next to the spec first.
---@param ... string|ScriptRunOptions The script's arguments, and then optionally a table with its `input` and more.
---@return ScriptRun run The outcome.
function House:run_script(script, ...)
    local side = script_side.of(self)
    local source = side:read_script(script)
    local files, parts, has_returned = prepare(source, table.pack(...)), {}, false
    local more = { files = {} } -- Specs compare the other fields with `assert.same`.
    side:ready()
    local outcome = side:run_client(source, self.user, function(kind, text)
        has_returned = has_returned or kind == "returned"
        if not has_returned then parts[#parts + 1] = printed_text(kind, text) end
        if kind == "run" then more.id = json.decode(text).run end
        return files:frame(kind, text)
    end)
    script_side.run_hooks(self)
    more.stderr = files:errors()
    for path in pairs(files.written) do more.files[path] = files:text(path) end
    return setmetatable({ status = outcome.status, output = table.concat(parts), message = outcome.message,
        code = outcome.code }, { __index = more })
end

return House
