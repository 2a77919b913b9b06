--- Implements the console line `edit [FILE]`, which opens the user's editor.
local files = require "console.files"
local native = require "console.native"
local program = require "console.program"

--- The shell starts the editor, because the variables may contain arguments.
local function edit(path)
    local before = native.modified_ns(path)
    io.stdout:flush()
    local succeeded = os.execute("${VISUAL:-${EDITOR:-vi}} " .. program.shell_word(path))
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
---@return string
return function(file, draft)
    -- With "./", the editor cannot mistake the path for an option.
    if file ~= "" then return edit(file:find "^/" and file or "./" .. file) end
    local folder, _ <close> = files.temporary_folder "usher-"
    files.create(folder, "draft.lua", draft ~= "" and draft .. "\n" or "")
    native.backdate(folder .. "/draft.lua") -- Even an immediate save then changes the time.
    return edit(folder .. "/draft.lua")
end
