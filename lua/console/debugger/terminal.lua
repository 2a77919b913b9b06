--- The debugger's prompt in a terminal. Without a terminal, it reads its commands from standard input.
local did_you_mean = require "base.did_you_mean"
local program = require "console.program"
local text = require "console.debugger.text"

local HELP = [[
step, s                 Run to the next line, entering calls.
next, n                 Run to the next line, over calls.
finish, f               Run until the current function has returned.
continue, c             Run to the next breakpoint or to the end.
back                    Go back to the previous line, over calls.
reverse                 Go back to the previous breakpoint or to the start.
decision                Go to the last line before the rejection or the failure.
break, b [FILE:]LINE [if CONDITION]
                        Set a breakpoint. Without a line, list the breakpoints.
delete [N]              Remove breakpoint N, or all of them.
stack                   Show the calls that led to this line.
frame N                 Select a frame of the stack for locals, print and list.
locals                  Show the local variables and the upvalues.
print, p EXPRESSION     Evaluate a Lua expression. It cannot affect later steps.
list, l [[FILE:]LINE]   Show the source around a line.
info                    Show the request and its result again.
quit, q                 Leave the debugger.
An empty line repeats the last step.]]

local ALIASES = { s = "step", n = "next", f = "finish", c = "continue", b = "break", p = "print", l = "list",
    q = "quit", bt = "stack", ["?"] = "help", exit = "quit" }
local MOTIONS = { step = true, next = true, finish = true, continue = true, back = true, reverse = true }
local LIST_RADIUS = 5

local function show(format, ...) io.stdout:write(text.printable(format:format(...)), "\n") end

--- The state of the debugger's command prompt.
---@class DebugPrompt
---@field session DebugSession
---@field frame integer The selected frame, where 1 is the innermost.

--- Prints the lines of a file within `radius` of a line, and marks that line.
local function show_source(session, file, line, radius)
    local lines = text.lines(session:source(file) or "")
    for number = math.max(1, line - radius), math.min(#lines, line + radius) do
        show("%s %4d  %s", number == line and "=>" or "  ", number, lines[number])
    end
end

--- Prints the line that runs next, or the result if the request has ended.
local function show_position(session)
    local file, line = session:location()
    if not file then return show("%s", session:ending()) end
    show("%s:%d (step %d of %d)", file, line, session.position, #session.trace.steps)
    show_source(session, file, line, 0)
end

--- Returns the file and line of the selected stack frame. If the request has ended, it returns the last line that ran.
local function selected_location(prompt)
    local session = prompt.session
    if prompt.frame == 1 then return session:location(math.min(session.position, #session.trace.steps)) end
    local frame = session:query {}.stack[prompt.frame]
    return frame.file, frame.line
end

--- Parses "[FILE:]LINE". FILE may be the end of a file's path, and defaults to the file of the selected frame.
local function parse_location(prompt, location)
    local name, digits = location:match "^(.-):?(%d+)$"
    local line = digits and math.tointeger(digits)
    if not line then text.fail("BADARG", ("'%s' is not a line"):format(location), "write LINE or FILE:LINE") end
    if name == "" then return (selected_location(prompt)), line end
    local files, matches = prompt.session:files(), {}
    for _, file in ipairs(files) do
        if file == name then return file, line end
        if file:sub(-#name - 1) == "/" .. name then matches[#matches + 1] = file end
    end
    if #matches == 1 then return matches[1], line end
    return text.fail("NOTFOUND", ("'%s' is not the name of one file"):format(name),
        "use one of " .. table.concat(matches[1] and matches or files, ", "))
end

--- The debugger commands other than stepping commands. Each receives the prompt's state and the rest of the input line.
---@type table<string, fun(prompt: DebugPrompt, rest: string)>
local commands = {}

function commands.help() show("%s", HELP) end

function commands.info(prompt) show("%s", table.concat(prompt.session:introduction(), "\n")) end

--- Jumps to the last policy line that ran before the request was rejected.
function commands.decision(prompt)
    local session = prompt.session
    session.position = session:decision() or text.fail("CONFLICT",
        session.target.subject and "nothing has failed" or "the request was not rejected after a policy line")
    prompt.frame = 1
    show_position(session)
end

local function describe_hits(hits)
    if hits == 0 then return "never runs this line" end
    if hits == 1 then return "runs this line once" end
    return ("runs this line %d times"):format(hits)
end

local function show_breakpoint(session, breakpoint)
    local hits = session:count_hits(breakpoint.file, breakpoint.line)
    show("Breakpoint %d at %s:%d%s (the %s %s)", breakpoint.id, breakpoint.file, breakpoint.line,
        breakpoint.condition and " if " .. breakpoint.condition or "", session.subject, describe_hits(hits))
end

commands["break"] = function(prompt, rest)
    local session = prompt.session
    if rest == "" then
        for _, breakpoint in ipairs(session.breakpoints) do show_breakpoint(session, breakpoint) end
        if not session.breakpoints[1] then show "There are no breakpoints." end
        return
    end
    local location, condition = rest:match "^(%S+)%s+if%s+(.+)$"
    local file, line = parse_location(prompt, location or rest)
    ---@cast file string
    ---@cast line integer
    show_breakpoint(session, session:add_breakpoint(file, line, condition))
end

--- Deletes the breakpoint with the number `rest`, or all breakpoints if `rest` is empty.
function commands.delete(prompt, rest)
    local removed = prompt.session:remove_breakpoints(function(one) return rest == "" or tostring(one.id) == rest end)
    if removed == 0 and rest ~= "" then text.fail("NOTFOUND", "there is no breakpoint " .. rest) end
end

--- Prints the call stack, and marks the selected frame.
function commands.stack(prompt)
    for i, frame in ipairs(prompt.session:query {}.stack) do
        show("%s %d  %s:%d in %s", i == prompt.frame and "=>" or "  ", i, frame.file, frame.line, frame.name)
    end
end

--- Selects the stack frame with the number `rest`, and prints its current line.
function commands.frame(prompt, rest)
    local stack = prompt.session:query {}.stack
    local number = math.tointeger(rest)
    local frame = stack[number or 0] or text.fail("BADARG", ("frame takes a number from 1 to %d"):format(#stack))
    prompt.frame = number --[[@as integer]]
    show("%s:%d in %s", frame.file, frame.line, frame.name)
    show_source(prompt.session, frame.file, frame.line, 0)
end

function commands.locals(prompt)
    for _, scope in ipairs { "locals", "upvalues" } do
        for _, member in ipairs(prompt.session:query { frame = prompt.frame, scope = scope, path = {} }.members) do
            show("%s = %s%s", member.name, member.summary, scope == "upvalues" and "  (upvalue)" or "")
        end
    end
end

--- Evaluates the Lua expression `rest` in the selected stack frame, and prints its complete value.
function commands.print(prompt, rest)
    if rest == "" then text.fail("BADARG", "print needs a Lua expression, such as `print ask.size`") end
    show("%s", prompt.session:query { frame = prompt.frame, expression = rest, text = true }.text)
end

--- Prints the source around the current line, or around the location `rest`.
function commands.list(prompt, rest)
    local file, line = selected_location(prompt)
    if rest ~= "" then file, line = parse_location(prompt, rest) end
    show("%s", file)
    show_source(prompt.session, file, line, LIST_RADIUS)
end

--- Performs a stepping command, and then shows the request's output from those steps and the new position.
local function move(prompt, motion)
    local session = prompt.session
    local from = session.position
    local reason, breakpoint, problem = session:move(motion)
    prompt.frame = 1
    for line in session:printed(from, session.position):gmatch "(.-)\n" do show("printed: %s", line) end
    if reason == "entry" then show "This is the first step." end
    if breakpoint then show("Breakpoint %d", breakpoint.id) end
    if problem then show("%s", problem) end
    show_position(session)
end

--- Runs one command. It raises an error for an unknown one.
local function run_command(prompt, name, rest)
    if MOTIONS[name] then
        if rest ~= "" then text.fail("BADARG", name .. " takes no argument") end
        return move(prompt, name)
    end
    if commands[name] then return commands[name](prompt, rest) end
    local nearest = did_you_mean.nearest(name, commands) or did_you_mean.nearest(name, MOTIONS)
    text.fail("NOTFOUND", ("the debugger has no command '%s'"):format(name),
        nearest and ("did you mean '%s'?"):format(nearest) or "type `help`, or `print EXPRESSION` for a value")
end

local history = {}

--- Returns the next line of input, or nil at its end.
local function read_line()
    if program.can_edit() then return require("console.editor.reader").line("(debug) ", history) end
    return io.read "l"
end

--- Runs the prompt until the user quits.
---@param session DebugSession
return function(session)
    local prompt, last_motion = { session = session, frame = 1 }, nil
    commands.info(prompt, "")
    if not session:location() then return end
    if program.can_edit() then show "Type `help` for the commands." end
    show_position(session)
    for line in read_line do
        local word, rest = line:match "^%s*(%S*)%s*(.-)%s*$"
        local name = word == "" and last_motion or ALIASES[word] or word
        if name == "quit" then return end
        last_motion = MOTIONS[name] and name or last_motion
        if name ~= "" then
            local ok, problem = pcall(run_command, prompt, name, rest)
            if not ok then show("%s", text.error(problem)) end
        end
    end
end
