--- Replaces a profile or a secret, so that a crash leaves either the old file or the new one.
local program = require "console.program"
local shell = require "console.machine.shell"

---@param path string
---@param text string
---@param like? string The file whose owner and mode it gets. The default is `path`.
return function(path, text, like)
    local function must_run(...)
        local ok, output = shell(...)
        if not ok then program.fail("IO", ("cannot replace %s: %s"):format(path, output)) end
    end
    local new = path .. ".new"
    must_run("cp", "-f", "--attributes-only", "--preserve=mode,ownership", "--", like or path, new)
    local file, why = io.open(new, "wb")
    if file then why = select(2, file:write(text)) or select(2, file:close()) end
    if why then program.fail("IO", ("cannot write %s: %s"):format(new, why)) end
    must_run("sync", "--", new)
    must_run("mv", "-f", "--", new, path)
    must_run("sync", "-f", "--", path)
end
