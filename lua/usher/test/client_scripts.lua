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

--- Runs a client script in the test VM `owner.vm`, and returns its exit status and output. `arguments` becomes the
--- script's `arg`, and `require` loads modules from `folder`.
---@return ScriptRun
local function run_text(owner, text, arguments, folder)
    -- exit() stops the script by raising the table `exited` as an error. Any other error value is a real error.
    local host, vm, lines, exited = owner.host, owner.vm, {}, {}
    function host.emit(kind, line) lines[#lines + 1] = kind ~= "progress" and line or nil end
    function host.exit(status)
        exited.status = status
        error(exited, 0)
    end
    script_side.add_script_globals(vm)
    local globals = setmetatable({ arg = arguments }, { __index = vm.globals })
    local context = { host = host, chunks = vm.chunks, globals = globals, dry_run = false,
        modules = setmetatable({}, { __index = function(_, file) return read_file(folder .. file) end }),
        -- Returning nil means that a command is not a write. As a result, script.batch sends its commands one by one.
        command_kind = function() return nil end }
    -- If `ok` is true, the other three values are the script's results. Otherwise `result` is the raised error.
    local ok, result, message, code = pcall(vm.require "node.client_script", context,
        function() return vm.chunks.compile(text, arguments[0], globals)() end)
    local run = { status = exited.status or 0, output = table.concat(lines) }
    -- The script fails if it raises an error, or if it returns nil and a message.
    if not ok and result ~= exited then -- The script raised a real error.
        message, code = script_side.message(result), type(result) == "table" and result.code or nil
    elseif result ~= nil then -- The script returned a value or called exit(), so there is no error message.
        message = nil
    end
    if message then run.status, run.message, run.code = 1, message, code or "BADARG" end
    return run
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
    local arguments, folder = { [0] = script, ... }, path:match "^.*/" or ""
    return run_text(script_side.of(self):new_owner(self.user), text, arguments, folder)
end

return House
