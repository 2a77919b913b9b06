--- Implements the console line `edit [FILE]`, which opens the user's editor.
local files = require "console.files"
local native = require "console.native"
local program = require "console.program"

--- The shell starts the editor, because the variables may contain arguments.
local function edit(path, has_node)
    local before = native.modified_ns(path)
    io.stdout:flush()
    local command = "${VISUAL:-${EDITOR:-vi}} " .. program.shell_word(path)
    local succeeded
    if has_node then succeeded = native.run_apart { "/bin/sh", "-c", command } else succeeded = os.execute(command) end
    native.clear_interrupts()
    if not succeeded then
        program.fail("IO", "the editor failed, so nothing was run",
            "the environment variable VISUAL or EDITOR selects the editor")
    end
    if native.modified_ns(path) ~= before then return native.read_text(path) end
    program.say "the file was not saved, so nothing was run"
    return ""
end

--- Opens `file`, or `draft` if `file` is "". Returns the saved text, or "".
---@param file string
---@param draft string
---@param has_node boolean Whether a node runs in this process.
---@return string
return function(file, draft, has_node)
    -- With "./", the editor cannot mistake the path for an option.
    if file ~= "" then return edit(file:find "^/" and file or "./" .. file, has_node) end
    local folder, _ <close> = files.temporary_folder "usher-"
    files.create(folder, "draft.lua", draft ~= "" and draft .. "\n" or "")
    native.backdate(folder .. "/draft.lua") -- Even an immediate save then changes the time.
    return edit(folder .. "/draft.lua", has_node)
end
