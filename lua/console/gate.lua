--- Decides whether a person is present, and asks for consent. The shell, the prompt, `run` and the subcommands all ask
--- here, so a question depends neither on how a command was typed nor on where its output goes. A question that
--- nobody can answer is a refusal.
local declared = require "base.console_declarations"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local request_words = require "base.request_words"
local safe_text = require "base.safe_text"

local M = {}

--- The console's editor, while it has the keyboard.
---@type Editor?
M.editor = nil

--- Tells whether somebody can see a question and answer it.
---@return boolean
function M.has_person()
    if M.editor then return true end
    return native.is_terminal(io.stdin) and (native.is_terminal(io.stderr) or native.is_terminal(io.stdout))
end

local function own_terminal()
    if native.is_terminal(io.stdin) or not native.is_terminal(io.stderr) then return nil end
    return io.open "/dev/tty"
end

--- Like `has_person`, for `run`. Standard input may belong to the script, so the terminal itself also counts.
---@return boolean
function M.has_script_person()
    local terminal <close> = own_terminal()
    return terminal ~= nil or M.has_person()
end

--- Returns the output for a question, and for what the person must read before it.
---@return file*
function M.screen() return M.has_person() and not native.is_terminal(io.stderr) and io.stdout or io.stderr end

local function write(text)
    io.stdout:flush()
    M.screen():write(safe_text.lines(text))
    M.screen():flush()
end

--- Prints a line on the `screen`.
---@param line string
function M.tell(line) write(line .. "\n") end

local function read_answer(prompt)
    if M.editor then return M.editor:ask_anew(safe_text.lines(prompt)) end
    local terminal <close> = own_terminal()
    write(prompt)
    local answer = (terminal or io.stdin):read "l"
    return not native.was_interrupted() and answer or nil
end

--- The connection may be busy with a paused script, so another one asks the node what it is.
local function introduce(connection)
    if connection.verbs then return M.tell "Cluster: none; this is a scratch copy" end
    local other <close> = program.try(connection.another, connection)
    local reply = other and program.try(other.ask, other, "USHER.PROMPT")
    local status = json.decode(reply and reply.text or "{}")
    local profile = connection.profile or status.profile
    M.tell(("Cluster: %s%s%s"):format(profile and profile .. " at " or "", connection:address(),
        status.copy and " (a staging copy)" or ""))
end

local function refuse(question)
    program.fail("CONFLICT", "nothing was done, because a terminal would ask: " .. question:gsub("%s*%[y/N%]%s*$", ""),
        "add --yes to the line")
end

local function is_yes(answer)
    answer = (answer or ""):lower():match "^%s*(.-)%s*$"
    return answer == "y" or answer == "yes"
end

local function confirm_if(has_person, connection, question)
    if not has_person then refuse(question) end
    if connection then introduce(connection) end
    return is_yes(read_answer(question .. " [y/N] "))
end

--- Names the cluster, and tells whether the answer to a question is yes. Raises a Problem if nobody can answer.
---@param connection? Connection It is nil only where no cluster runs yet.
---@param question string Without "[y/N]".
---@return boolean
function M.confirm(connection, question) return confirm_if(M.has_person(), connection, question) end

--- Like `confirm`, for `run`.
---@param connection Connection
---@param question string
---@return boolean
function M.confirm_script(connection, question) return confirm_if(M.has_script_person(), connection, question) end

--- Raises the Problem of a declined question. CANCELED would be shown as UNKNOWN, but this outcome is certain.
---@param hint? string
function M.declined(hint) program.fail("DENIED", "canceled; nothing was done", hint) end

-- ---- The cluster's commands ------------------------------------------------------------------

--- One way of typing a command.
---@class GateWay
---@field connection Connection
---@field printer Printer
---@field try_out fun() Prints the command's dry run, or raises a Problem.
---@field refuses? boolean Nobody can answer, and what would be asked is an error.

--- What the `dialogue` of a command can do (base/console_declarations.lua).
---@class Talk
---@field call fun(words: string[]): table Runs a command, and returns its response, or raises a Problem.
---@field show fun(response: table) Prints a response of the command.
---@field say fun(text: string)
---@field ask fun(prompt: string): string? Returns the answer, or nil at the end of the input.
---@field confirm fun(question: string) Returns if the answer is yes, and otherwise raises a Problem.

--- What comes before a question is for the person, so neither a redirection nor `-w` applies to it.
local function on_screen(printer, print, ...)
    local out, format = printer.out, printer.format
    printer:set_output(M.screen())
    printer.format = "table"
    local _, problem = program.try(print, ...)
    printer:set_output(out)
    printer.format = format
    if problem then error(problem) end
end

local function talk(way)
    local printer, is_introduced = way.printer, false
    local function ask(prompt)
        if way.refuses then refuse(prompt) end
        if not is_introduced then introduce(way.connection) end
        is_introduced = true
        return read_answer(prompt)
    end
    return { say = M.tell, ask = ask,
        confirm = function(question)
            if not is_yes(ask(question .. " [y/N] ")) then M.declined() end
        end,
        call = function(words) return json.decode(way.connection:stream(words, printer:hooks())) end,
        show = function(response) on_screen(printer, printer.print, printer, json.encode(response)) end }
end

--- Returns the argument at a position, or else the first option with a text, as in `forget --email ADDRESS`.
---@param line MatchedLine
local function subject_of(line, position)
    if line.given[position] then return line.given[position] end
    for _, item in ipairs(line.items) do
        if item.argument and item.argument.type == "string" then return item.text end
    end
    return "(unspecified)"
end

---@param line MatchedLine
local function is_dry_run(line) return line.options["--dry-run"] == "" or line.options["--dry-run"] == "true" end

--- Returns the question that a declaration has about a line, or nil.
---@param line MatchedLine
local function question_of(confirm, line)
    if not confirm or is_dry_run(line) then return nil end
    if confirm.verb and (line.given[1] or ""):lower() ~= confirm.verb then return nil end
    if confirm.arguments and #line.given ~= confirm.arguments then return nil end
    if confirm.unless and line.given[1] == confirm.unless then return nil end
    local effect = confirm[1]
    if confirm.option and not line.options["--" .. confirm.option] then effect = confirm.otherwise end
    local subject = subject_of(line, confirm.verb and 2 or 1)
    return effect and ("This will %s. Continue?"):format((effect:gsub("WHAT", { WHAT = subject })))
end

--- Tells whether a command may have a question, for which `pass` needs its definition.
---@param name string As it was typed.
---@return boolean
function M.may_ask(name)
    local facts = declared.command((name:lower():gsub("^usher:", ""):gsub("_", "-")))
    return (facts.confirm or facts.dialogue) ~= nil
end

--- Asks what is declared for a command, unless it has --yes. Returns the options that the answers add, or raises a
--- Problem if the command must not be sent. The caller removes the word at `request_words.client_yes`.
---@param way GateWay
---@param definition table The command, as `commands` lists it.
---@param words string[] Without the client's other options.
---@return string[]
function M.pass(way, definition, words)
    local facts, line = declared.command(definition.name), request_words.read(definition, words)
    if line.options["--yes"] == "" or line.options["--yes"] == "true" then return {} end
    local can_talk = not way.connection.verbs -- A scratch copy cannot run a dialogue's commands.
    local options = facts.dialogue and can_talk and facts.dialogue(words, talk(way), line, definition) or {}
    local question = question_of(facts.confirm, line)
    if not question then return options end
    if way.refuses then refuse(question) end
    if facts.confirm.dry_run then on_screen(way.printer, way.try_out) end
    if not M.confirm(way.connection, question) then M.declined() end
    return options
end

return M
