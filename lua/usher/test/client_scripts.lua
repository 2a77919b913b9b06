--- Implements the test fixture's method `run_script`, which runs a client script.
local script_side = require "usher.test.script_side"
local words = require "usher.test.words"

---@class (partial) House
local House = {}

local function read_file(path)
    local file <close> = io.open(path)
    return file and file:read "a"
end

--- The result of `house:run_script`.
---@class ScriptRun
---@field status integer 0 for success, 1 for an error, or the argument of `exit`.
---@field output string What the script has printed.
---@field message? string The error that it raised or returned.
---@field code? string The code of that error.

---@param work ScriptWork
---@return ScriptRun
local function run_of(work)
    local lines, outcome = {}, work.outcome
    for _, part in ipairs(work.output) do
        if part.kind == "returned" then break end
        if part.kind ~= "progress" and part.kind ~= "exit" then lines[#lines + 1] = part.text end
    end
    return { status = outcome.status, output = table.concat(lines), message = outcome.message, code = outcome.code }
end

--- Runs a script as `usher run` does, as the fixture's user. A value that the script returns is not printed.
---@param script string The path of a file, which is looked up next to the spec first.
---@param ... string The script's arguments. Where the command line would have `@FILE`, pass the file's text.
---@return ScriptRun run The outcome.
function House:run_script(script, ...)
    local _, spec = words.caller()
    local beside_spec = (spec and spec:match "^(.*)/[^/]*$" or ".") .. "/" .. script
    local path = read_file(beside_spec) and beside_spec or script
    local text = read_file(path)
    if not text then words.fail(("there is no script %s"):format(script)) end
    local side, arguments = script_side.of(self), { ... }
    for i, argument in ipairs(arguments) do arguments[i] = tostring(argument) end
    local id, problem = side:ready():script(path, text, arguments, self.user)
    if not id then words.fail("the script does not start: " .. problem) end
    return run_of(side:finish(id))
end

return House
