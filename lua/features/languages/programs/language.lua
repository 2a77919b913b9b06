--- Implements `usher language`, with which a venue translates Usher.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local native = require "console.native"
local po = require "base.languages.po"
local printers = require "console.output.printer"
local program = require "console.program"
local reading = require "features.languages.reading"
local translation = require "base.languages.translation"

local USAGE = [[
usage: usher language template [FILE]   prints a gettext PO file with all texts, and with FILE's translations
       usher language check FILE        checks a translation's placeholders and plural forms
       usher language add FILE          checks a translation, and adds it to the cluster
`-` is standard input. Only `add` needs a cluster.
]]

local function template(path)
    local earlier, message = nil, nil
    if path then earlier, message = po.read(native.read_text(path)) end
    if message then program.fail("BADARG", message) end
    io.stdout:write(translation.write(reading.sources(), earlier, true))
end

local function check(path)
    local result = reading.read(native.read_text(path))
    for _, problem in ipairs(result.problems) do program.note(problem) end
    if result.problems[1] then
        program.fail("BADARG", "the translation has " .. program.counted(#result.problems, "problem"))
    end
    program.say(("%s: %d translated, %d left in English, %d unused"):format(result.language, result.translated,
        #result.missing, #result.unused))
end

local function run(o)
    local verb, path = o.args[1], o.args[2]
    local has_file = #o.args == 2 and (path == "-" or native.file_kind(path))
    local function about_file(f, ...)
        return program.amending(program.as_failure, program.amending, program.prefixed(path), f, ...)
    end
    if verb == "template" and (has_file or not path) then return about_file(template, path) end
    if verb == "check" and has_file then return about_file(check, path) end
    cluster.resolve(o)
    local connection <close>, problem = program.try(cluster.connect, o)
    -- The cluster's own command `language` takes precedence.
    if connection and program.try(connection.call, connection, { "help", "language" }) then return command.run(o) end
    if #o.args ~= 2 or not ({ template = true, check = true, add = true })[verb] then
        return program.fail_with_usage(USAGE)
    end
    local file = native.read_text(path) -- It reports a missing file for all verbs.
    if not connection then error(problem) end
    printers.new(o.format):print(about_file(connection.call, connection, { "usher:add-language", "--", file }))
end

---@type Program
return {
    position = 115,
    help = USAGE,
    usage = "usher language template [FILE] | check FILE | add FILE   translate the pages, mails and PDF files\n",
    run = run,
}
