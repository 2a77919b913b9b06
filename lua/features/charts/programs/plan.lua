--- Implements `usher plan check` and `usher plan import`. A plan is a file that describes a venue's seats, and a chart
--- is the form in which Usher stores it.
---
--- Both convert the plan by running `add-chart` in this process. That takes seconds for a stadium, and has higher
--- limits here than on the leader.
local cluster = require "console.connection.cluster"
local code_pages = require "base.tables.code_pages"
local command = require "console.command"
local host = require "base.host"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"

local CHECKED_ID = "plan" -- The ID of the chart and of the event that `check` creates.

--- Returns the file in UTF-8. A chart never changes, so a code page is not guessed.
local function read(path, encoding)
    local bytes = native.read_text(path, true)
    if encoding and not code_pages.decode("", encoding) then
        program.fail("BADARG", "the encoding must be one of " .. table.concat(code_pages.NAMES, ", "))
    end
    if utf8.len(bytes) or bytes:find "[\0-\8\14-\31]" then return bytes end -- `add-chart` explains a binary file.
    if encoding then return code_pages.decode(bytes, encoding) end
    local readings = {}
    for i, one in ipairs((code_pages.guess(bytes))) do readings[i] = ("'%s' in %s"):format(one.example, one.name) end
    program.fail("BADARG", ("%s is not UTF-8, and may say %s"):format(path, table.concat(readings, " or ")),
        "use --encoding NAME, or save it as UTF-8")
end

--- Returns a draft that has the plan as a chart, and the response of `add-chart`.
local function convert(o, id)
    local words = { "add-chart", id }
    for _, name in ipairs { "hall", "sheet", "columns" } do
        words[#words + 1] = o[name] and ("--%s=%s"):format(name, o[name])
    end
    local text, draft = read(o.args[#o.args], o.encoding), native.draft(true)
    return draft, draft:run(program.join(words, { "--", text }))
end

local function summary(draft, response)
    local _, seats, rows, sections, areas = draft:chart(CHECKED_ID)
    local counts = { program.counted(seats, "seat"), program.counted(rows, "row"), program.counted(sections, "section"),
        areas > 0 and program.counted(areas, "area") or nil }
    local notes = host.json.decode(response).notes
    return ("\n%s\n%s\n"):format(table.concat(counts, ", "),
        notes and "Warnings:\n- " .. table.concat(notes, "\n- ") or "No warnings.")
end

local function check(o)
    local draft <close>, response = convert(o, CHECKED_ID)
    local printer = printers.new(o.format)
    draft:run { "add-event", CHECKED_ID, CHECKED_ID } -- Only an event has a seat map.
    printer:print(draft:run { "seats", CHECKED_ID, "--full" })
    -- The other formats are meant for programs.
    local out = printer.format == "table" and io.stdout or io.stderr
    out:write(summary(draft, response))
end

local function import(o)
    local connection <close> = cluster.connect(o)
    local draft <close>, response = convert(o, o.args[1])
    -- The cluster copies the warnings from `answer` into its own response.
    local plan = ('{"encoded":"%s","answer":%s}')
        :format(require("base.codecs").crypto.base64((draft:chart(o.args[1]))), response)
    local json = connection:call { "add-chart", o.args[1], "--", plan }
    printers.new(o.format):print(json)
end

local PLAN = { "file", "file", help = "the [seating plan](../concepts/charts.md): .xlsx, .ods, CSV, JSON, or lines "
    .. "such as `A 1-24`. `-` is standard input" }

---@type Program
return {
    position = 110, summary = "Read a seating plan",
    options = {
        { "hall", "string", meta = "NAME", help = "the hall to read from a table that has several" },
        { "sheet", "string", meta = "NAME", help = "the sheets to read from a workbook, separated by commas" },
        { "columns", "string", meta = "ROLES", help = "the meaning of a table's columns, such as `row=Line,seat=3`" },
        { "encoding", "string", meta = "NAME",
            help = "the code page of a file that is not Unicode, such as `windows-1250`" },
    },
    yields = function(o, form)
        local path = form.name == "plan check" and require("console.forms").match(form, o.words).given[2]
        return not (path == "-" or path and native.file_kind(path)) and command.is_known(o)
    end,
    verbs = {
        { name = "check", since = "0.2.0", summary = "Show how a seating plan is read",
            description = "Reads a seating plan on your machine, draws it, and prints the number of seats, rows and "
                .. "sections and a list of warnings. It needs no cluster.",
            example = "usher plan check studio.txt",
            args = { PLAN },
            run = function(o) return program.amending(program.as_failure, check, o) end },
        { name = "import", since = "0.2.0", summary = "Add a seating plan as a chart",
            description = "Reads a seating plan on your machine and adds it as a chart. Use it instead of `add-chart` "
                .. "for a plan that is too large for the leader to read.",
            example = "usher plan import studio studio.txt",
            args = { { "id", "string", help = "the new chart's ID" }, PLAN },
            run = function(o) return program.amending(program.as_failure, import, o) end },
    },
}
