--- The response types for imports.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object

section "Imports"

local KIND = { "kind", "string", "The kind of list." }
local FIELDS = { "fields", "ImportField[]", "The fields that its rows can have." }
local CHOICES = "The choices: `columns`, `ignore`, `values`, `set`, `date_order`, `decimal`, `encoding`, `sheet` and "
    .. "`header`, and the `version` of their format. `constant` lets Usher notice that an ignored column has "
    .. "changed. In a request, `source` names the source without saving anything."
local EARLIER = { "earlier?", "boolean", "True if it says what the file does to an earlier import." }

object("ImportOption", "Something in Usher that a cell can stand for.", {
    { "value", "string", "Its ID or name." }, { "title?", "string", "What describes it." },
})

object("ImportField", "A field of a kind of list.", {
    { "name", "string", "Its name." },
    { "type", "string", "Its type, such as `text`, `money` or `date`." },
    { "title?", "Label", "What staff call it." },
    { "like?", "string", "The known field that it resembles." },
    { "required?", "boolean", "True if each row needs it." },
    { "option?", "boolean", "True if only `--set` gives it." },
    { "derived?", "boolean", "True if Usher works it out, so that no choice applies." },
    { "meanings?", "string[]", "The values of a choice." },
    { "options?", "ImportOption[]", "What a text can name, such as the events." },
    { "rare?", "boolean", "True for an option that matters only if a question or a problem names it." },
    { "operations?", "string[]", "The calculations that can change it, such as `minus`, in the order of their use." },
})

object("ImportKind", "A kind of list that can be imported.", { KIND, { "title", "Label", "Its title." }, FIELDS })

object("ImportSample", "A cell of an unused column, with its row.", {
    { "cell", "string", "The cell, which may be empty." },
    { "line?", "integer", "The line of a row that has it." },
    { "entry?", "string", "That row's first code or number, or else its first cell that is read." },
})

object("ImportColumn", "A column of a file.", {
    { "column", "integer", "Its number, from 1." },
    { "heading", "string", "Its heading, which may be empty." },
    { "word", "string", "What stands for it in a choice." },
    { "field?", "string", "The field that it was taken for." },
    { "guessed?", "boolean", "True if only its contents decided that." },
    { "ignored?", "boolean", "True if a choice says that it does not matter." },
    { "calculation?", "string", "The calculation that uses it, such as `price:minus`." },
    { "overruled?", "boolean", "True if it counts as unused, because another field takes precedence over its own." },
    { "examples", "string[]", "Some of its cells." },
    { "filled?", "integer", "For an unused column, the number of rows that have a value in it." },
    { "blank?", "integer", "The number of its other rows." },
    { "samples?", "ImportSample[]", "Its examples with their rows, and then some of the blank rows." },
})

object("ImportValue", "One of the values in a column, such as a status or an event.", {
    { "field", "string", "The field." },
    { "cell", "string", "The value as the file has it." },
    { "meaning?", "string", "What it was taken for." },
    { "count", "integer", "The number of rows that have it." },
})

object("ImportGroup", "The cells of a status that share one meaning.", {
    { "field", "string", "The field." },
    { "column", "integer", "The column's number." },
    { "cells", "'empty'|'other'", "The empty cells, or those without a meaning of their own." },
    { "count", "integer", "The number of rows that have one." },
    { "meaning?", "string", "What they were taken for." },
    { "choice", "string", "The name under which `--set` gives them a meaning." },
})

object("ImportEncoding", "A code page that a file may have.", {
    { "name", "string", "Its name." }, { "example", "string", "Some words of the file in this code page." },
})

object("ImportQuestion", "Something that a person must decide before a file is imported.", {
    { "about",
        "'column'|'set'|'unused'|'value'|'price'|'order_total'|'kinds'|'partial'|'surplus'|'date_order'|'encoding'"
            .. "|'sheet'|'header'|'aside'|'overruled'|'calculation'",
        "What is unclear." },
    { "message", "string", "The question." },
    { "hint", "string", "The options that answer it." },
    { "field?", "string", "The field that it concerns." },
    { "columns?", "integer[]", "The columns that it concerns." },
    { "cell?", "string", "A cell that shows the matter." },
    { "line?", "integer", "The line that may be the header." },
    { "encodings?", "ImportEncoding[]", "The likely code pages." },
    { "label?", "Label", "The question in several languages." },
})

object("ImportRemark", "A problem or a warning.", {
    { "message", "Label", "What is the matter." },
    { "line?", "integer", "The line in the file." },
    { "field?", "string", "The field that could not be read." },
    { "total?", "'count'|'sum'", "The total that differs from the old system's, or that is missing." },
    EARLIER,
})

object("ImportConsequence", "What one entry would do once it is imported.", {
    { "message", "Label", "The consequence in words." },
    { "line?", "integer", "The entry's first line in the file." },
    { "largest?", "boolean", "True if no entry is worth more." },
})

object("ImportSum", "The sum of a list in one currency.", {
    { "sum", "string", "A decimal number, such as `62.50`." }, { "currency?", "string", "Its currency." },
})

object("ImportControl", "What `--count` and `--sum` are compared with.", {
    { "title", "Label", "What is counted." },
    { "count", "integer", "The number." },
    { "sums", "ImportSum[]", "The sums, if the list has amounts." },
})

object("ImportOmission", "A part of a file that is not data.", {
    { "reason", "'title'|'header'|'total'|'footer'|'sheet'", "What it was taken for." },
    { "line?", "integer", "Its line." },
    { "text", "string", "Its text, or the name of the sheet or file." },
})

object("ImportTotal", "A total to compare with the other system.", {
    { "title", "Label", "What was counted." },
    { "count?", "integer", "The number." },
    { "amount?", "money", "The sum." },
    { "currency?", "string", "Its currency." },
    EARLIER,
})

object("ImportReading", "How a file was understood, and what has been imported. Long lists are cut short.", {
    KIND, FIELDS,
    { "format", "string", "The file's format, such as `CSV`, `workbook` or `MT940`." },
    { "encoding?", "string", "Its code page, if it is not Unicode." },
    { "separator?", "string", "The character between its cells." },
    { "sheet?", "string", "The sheet or file that was read." },
    { "sheets", "string[]", "The sheets or files that it has." },
    { "header?", "integer", "The line with the headings, or 0." },
    { "date_order?", "string", "The order of day, month and year." },
    { "decimal?", "string", "The decimal mark: `point` or `comma`." },
    { "columns", "ImportColumn[]", "Its columns." },
    { "values", "ImportValue[]", "The values of choices." },
    { "groups", "ImportGroup[]", "The empty and the unknown cells of each status." },
    { "rows", "integer", "The number of rows of data." },
    { "first_rows", "table<string, any>[]", "The first rows as they were understood." },
    { "left_out", "ImportOmission[]", "What was left out." },
    { "left_out_count", "integer", "How many parts were left out." },
    { "questions", "ImportQuestion[]", "What a person must decide." },
    { "problems", "ImportRemark[]", "The rows that cannot be imported." },
    { "problem_count", "integer", "The number of problems." },
    { "notes", "ImportRemark[]", "Warnings." },
    { "totals", "ImportTotal[]", "The totals, once there is no question." },
    { "choices", "table<string, any>", CHOICES },
    { "written", "boolean", "Whether the rows have been imported." },
    { "unused", "string[]", "The headings, or else the numbers, of the columns with values that are not used." },
    { "consequences", "ImportConsequence[]", "What a few entries and the largest one would do." },
    { "control?", "ImportControl", "The totals that must agree with the old system's." },
})

object("ImportSource", "The saved choices for files from one source.", {
    KIND, { "source", "string", "The source's name." }, { "choices?", "table<string, any>", CHOICES }, declare.INDEX,
})
