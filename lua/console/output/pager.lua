--- Shows a long response in $PAGER, or else in `less` or `more`. A line that wraps counts as one, so a text with long
--- lines may scroll a little.
local native = require "console.native"
local program = require "console.program"

-- `less` shows colors, and by default leaves the text on the screen and quits on Ctrl-C. `cat` takes what the pager has
-- not read, so that writing never raises SIGPIPE.
local SHELL = [[trap : INT; LESS="-R ${LESS--FXK}" /bin/sh -c %s; status=$?; cat >/dev/null; exit $status]]
-- The text is UTF-8 whatever the locale says, and without a locale `less` would show its bytes.
local CHARSET = 'export LESSCHARSET="${LESSCHARSET:-utf-8}"; '
local NOT_STARTED = { [126] = true, [127] = true }

--- Tells whether the pager has run.
local function run(command, out, text, mode)
    out:flush()
    local pipe = io.popen(CHARSET .. SHELL:format(program.shell_word("trap : INT; " .. command)), "w")
    if not pipe then return false end
    pipe:write(text, "\n")
    local _, _, status = pipe:close()
    native.restore_terminal(mode)
    native.clear_interrupts()
    return not NOT_STARTED[status]
end

--- Prints the text and a newline. Returns false, and prints nothing, if it fits or if there is no keyboard or no pager.
--- Ctrl-C must be caught, so that it ends only the pager.
---@param out file*
---@param text string
---@return boolean
return function(out, text)
    local total, mode = select(2, text:gsub("\n", "\n")) + 1, native.terminal_mode()
    local _, height = native.terminal_size(out)
    if height < 3 then height = 24 end
    local users = os.getenv "PAGER"
    if total < height or not mode or users == "" then return false end
    if users and run(users, out, text, mode) then return true end
    if (os.getenv "TERM" or "dumb") == "dumb" then return false end
    for _, name in ipairs { "less", "more" } do
        if os.execute(("command -v %s >/dev/null"):format(name)) then return run(name, out, text, mode) end
    end
    return false
end
