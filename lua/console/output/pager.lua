--- Shows a long response in $PAGER, or else page by page. A line that wraps counts as one, so a page with long lines
--- may scroll a little.
local native = require "console.native"
local program = require "console.program"

local REVERSE_VIDEO = "\27[7m%s\27[0m"
local QUIT_KEYS = "[qQ\3\4\27]" -- Also Ctrl-C, Ctrl-D and Escape.

local function read_key()
    while not native.was_interrupted() do
        local key = native.read_byte(-1)
        if key then return key ~= "" and key or "q" end
    end
    return "q"
end

local function ask(out, shown, total, color)
    local prompt = ("-- %d of %d lines: Space: next page, Enter: next line, q: quit --"):format(shown, total)
    if #prompt >= native.terminal_size(out, 0) then prompt = "-- more (q: quit) --" end
    out:write(color and REVERSE_VIDEO:format(prompt) or prompt)
    out:flush()
    local key = read_key()
    out:write(program.erase_line())
    return key
end

-- `less` shows colors, and by default leaves the text on the screen. `cat` takes what the pager has not read, so that
-- writing never raises SIGPIPE.
local SHELL = [[trap : INT; LESS="-R ${LESS--FX}" sh -c "trap : INT; $PAGER"; status=$?; cat >/dev/null; exit $status]]
local NOT_STARTED = { [126] = true, [127] = true }

--- Tells whether the user's pager has run.
local function run_users(out, text, mode)
    out:flush()
    local pipe = io.popen(SHELL, "w")
    if not pipe then return false end
    pipe:write(text, "\n")
    local _, _, status = pipe:close()
    native.restore_terminal(mode)
    native.clear_interrupts()
    return not NOT_STARTED[status]
end

--- Prints the text and a newline. Returns false, and prints nothing, if it fits or if there is no keyboard. Ctrl-C must
--- be caught, so that it cannot leave the terminal without echo.
---@param out file*
---@param text string
---@param color boolean
return function(out, text, color)
    local total, mode = select(2, text:gsub("\n", "\n")) + 1, native.terminal_mode()
    local _, height = native.terminal_size(out)
    if height < 3 then height = 24 end
    local users = os.getenv "PAGER"
    if total < height or not mode or users == "" then return false end
    if users and run_users(out, text, mode) then return true end
    native.disable_echo()
    local shown, allowed = 0, height - 1
    for line in text:gmatch "([^\n]*)\n?" do
        if shown == allowed then
            local key = ask(out, shown, total, color)
            if key:find(QUIT_KEYS) then break end
            -- A page leaves two lines of the screen for the prompt and the previous page's last line.
            allowed = shown + (key:find "[\r\nj]" and 1 or height - 2)
        end
        out:write(line, "\n")
        shown = shown + 1
    end
    native.restore_terminal(mode)
    return true
end
