--- Implements `usher language`, with which a venue translates Usher.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local native = require "console.native"
local po = require "base.languages.po"
local printers = require "console.output.printer"
local program = require "console.program"
local reading = require "features.languages.reading"
local translation = require "base.languages.translation"

local function template(file)
    local earlier, message = nil, nil
    if file then earlier, message = po.read(file) end
    if message then program.fail("BADARG", message) end
    io.stdout:write(translation.write(reading.sources(), earlier, true))
end

local function check(file)
    local result = reading.read(file)
    for _, problem in ipairs(result.problems) do program.note(problem) end
    if result.problems[1] then
        program.fail("BADARG", "the translation has " .. program.counted(#result.problems, "problem"))
    end
    program.say(("%s: %d translated, %d left in English, %d unused"):format(result.language, result.translated,
        #result.missing, #result.unused))
end

local function add(file, o)
    local connection <close> = cluster.connect(o)
    printers.new(o.format):print(connection:call { "usher:add-language", "--", file })
end

--- Returns a verb's `run`, which calls `f` with the file's text, and names the file in its errors.
local function with_file(f)
    return function(o)
        local file = o.args[1] and program.amending(program.as_failure, native.read_text, o.args[1])
        return program.amending(program.as_failure, program.amending, program.prefixed(o.args[1]), f, file, o)
    end
end

---@type Program
return {
    position = 115, summary = "Translate the pages, mails and PDF files",
    yields = function(o)
        local verb, path = o.words[1], o.words[2]
        local has_file = #o.words == 2 and (path == "-" or native.file_kind(path))
        local is_local = verb == "template" and (has_file or not path) or verb == "check" and has_file
        return not is_local and command.is_known(o)
    end,
    verbs = {
        { name = "template", run = with_file(template), since = "0.6.0", summary = "Print a PO file with all texts",
            description = "Prints a gettext PO file with all texts of the pages, mails and PDF files. It needs no "
                .. "cluster.",
            example = "usher language template > template.po",
            args = { { "file", "file", optional = true,
                help = "an earlier translation, whose header and texts are kept" } } },
        { name = "check", run = with_file(check), since = "0.6.0", summary = "Check a translation",
            description = "Checks a translation's syntax, placeholders and plural forms, and counts the texts that "
                .. "stay in English. It needs no cluster.",
            example = "usher language check fi.po",
            args = { { "file", "file", help = "a PO file in UTF-8, or `-` for standard input" } } },
        { name = "add", run = with_file(add), since = "0.6.0", summary = "Add a translation to the cluster",
            description = "Checks a translation, and adds or replaces its language in a running cluster.",
            example = "usher language add fi.po",
            args = { { "file", "file", help = "a PO file in UTF-8, or `-` for standard input" } } },
    },
}
