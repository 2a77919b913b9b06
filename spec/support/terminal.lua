--- Runs a program in a real terminal, using a private tmux server without the user's configuration. Every wait polls
--- with a deadline. Closing a terminal stops its server.
local process = require "spec.support.process"
local uv = require "luv"

local M = {}

local Terminal = {}
Terminal.__index = Terminal

local serial = 0

local function tmux(self, ...)
    local status, out, err = process.run({ "tmux", "-L", self.socket, "-f", "/dev/null", ... },
        { env = { TMUX = "", TMUX_TMPDIR = self.dir }, seconds = 20 })
    if status ~= 0 then error(("tmux %s: %s"):format(table.concat({ ... }, " "), err .. out), 3) end
    return out
end

local function quote(word) return "'" .. word:gsub("'", "'\\''") .. "'" end

--- Starts a program in a terminal.
---@param argv string[]
---@param options { dir: string, width: integer?, height: integer?, env: table<string, string>? }
function M.start(argv, options)
    serial = serial + 1
    local self = setmetatable({ socket = ("usher-%d-%d"):format(uv.os_getpid(), serial), dir = options.dir,
        width = options.width or 100, height = options.height or 30 }, Terminal)
    local words = {}
    for i, word in ipairs(argv) do words[i] = quote(word) end
    local env = { "env", "-u", "NO_COLOR", "-u", "PAGER", "-u", "XDG_STATE_HOME", "TERM=screen-256color",
        "LC_ALL=C.UTF-8", "TZ=UTC", "XDG_CONFIG_HOME=/nonexistent" }
    for name, value in pairs(options.env or {}) do env[#env + 1] = quote(name .. "=" .. value) end
    -- The shell keeps running afterwards to show the program's exit status. Without the trap, Ctrl-C ends dash.
    local command = "trap : INT QUIT; " .. table.concat(env, " ") .. " " .. table.concat(words, " ") ..
        "; echo \"[ended $?]\"; exec sleep 600"
    tmux(self, "new-session", "-d", "-x", tostring(self.width), "-y", tostring(self.height), "sh", "-c", command)
    tmux(self, "set-option", "-g", "history-limit", "20000")
    return self
end

--- Types the text literally.
function Terminal:type(text)
    for at = 1, #text, 1000 do tmux(self, "send-keys", "-l", "--", text:sub(at, at + 999)) end
end

--- Presses keys given by their tmux names, such as Enter, Tab, Up, C-c or BSpace.
function Terminal:press(...) tmux(self, "send-keys", ...) end

--- Types a line and presses Enter.
function Terminal:line(text)
    self:type(text)
    self:press("Enter")
end

--- Types a line and waits until the program has read it. Use this before a key such as Ctrl-C, which discards unread
--- input.
function Terminal:line_taken(text)
    self:line(text)
    process.wait_for("the line is read", 20, function()
        local _, lines = self:screen():gsub("\n", "")
        return tonumber(tmux(self, "display-message", "-p", "#{cursor_y}"):match("%d+")) >= lines
    end)
end

--- Presses Ctrl-C until `text` is on the screen. A busy program may receive two quick presses as one signal.
function Terminal:interrupt(text)
    process.wait_for(text .. " after Ctrl-C", 60, function()
        self:press("C-c")
        return process.poll(3, function() return self:screen():find(text, 1, true) end)
    end)
end

--- Pastes text as a terminal does, including line endings. With `marked`, uses bracketed paste if the program has
--- enabled it.
function Terminal:paste(text, marked)
    local path = self.dir .. "/paste.txt"
    local file = assert(io.open(path, "w"))
    file:write(text)
    file:close()
    tmux(self, "load-buffer", path)
    tmux(self, "paste-buffer", marked and "-dp" or "-d")
    os.remove(path)
end

function Terminal:resize(width, height)
    self.width, self.height = width, height or self.height
    tmux(self, "resize-window", "-x", tostring(self.width), "-y", tostring(self.height))
    local device = tmux(self, "display-message", "-p", "#{pane_tty}"):match "%S+"
    process.wait_for("tmux passes the size on", 20, function()
        return select(2, process.run { "stty", "-F", device, "size" }):find(" " .. width .. "\n")
    end)
end

--- Copies the program's further output to a file, with its escape sequences.
function Terminal:record(path) tmux(self, "pipe-pane", "cat > " .. quote(path)) end

--- Returns the text on the screen. `all` includes the scrollback, and `colours` keeps the escape codes.
function Terminal:screen(all, colours)
    local words = { "capture-pane", "-p" }
    if all then
        words[#words + 1] = "-S"
        words[#words + 1] = "-"
    end
    if colours then words[#words + 1] = "-e" end
    return (tmux(self, table.unpack(words)):gsub("%s+$", "") .. "\n")
end

--- Returns the cursor's column and row, from 0.
function Terminal:cursor()
    local x, y = tmux(self, "display-message", "-p", "#{cursor_x} #{cursor_y}"):match "(%d+) (%d+)"
    return tonumber(x), tonumber(y)
end

--- Returns the last non-empty line of the screen.
function Terminal:last()
    return self:screen():match("([^\n]*)\n$")
end

--- Waits until the screen contains the text `check`, or until the function `check` accepts it. Returns the screen.
function Terminal:wait(check, seconds, all)
    local seen = ""
    local result = process.poll(seconds or 20, function()
        seen = self:screen(all)
        if type(check) == "function" then return check(seen) end
        return seen:find(check, 1, true) ~= nil
    end)
    if not result then
        error(("not on the screen within %d s: %s\n%s"):format(seconds or 20, tostring(check), seen), 2)
    end
    return seen
end

--- Waits until the last line equals `text`, usually an idle prompt. `text` may also be a predicate.
function Terminal:wait_last(text, seconds)
    local seen = ""
    local result = process.poll(seconds or 20, function()
        seen = self:last() or ""
        if type(text) == "function" then return text(seen) end
        return seen == text
    end)
    if not result then
        error(("the last line is not `%s` within %d s but `%s`\n%s"):format(tostring(text), seconds or 20, seen,
            self:screen()), 2)
    end
    return seen
end

--- Returns the process ID of the program, which is the child of the terminal's shell.
function Terminal:pid()
    local shell = tmux(self, "display-message", "-p", "#{pane_pid}"):match("%d+")
    local file = io.open(("/proc/%s/task/%s/children"):format(shell, shell))
    local children = file and file:read("a") or ""
    if file then file:close() end
    return tonumber(children:match("%d+"))
end

function Terminal:close()
    pcall(tmux, self, "kill-server")
end

return M
