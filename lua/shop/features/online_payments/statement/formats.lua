--- Declares a bank statement for the table reader. It may be a table, CAMT, MT940 or OFX, or an archive of those.
local csv = require "features.online_payments.statement.csv"
local limits = require "features.online_payments.statement.limits"
local mt940 = require "features.online_payments.statement.mt940"
local ofx = require "features.online_payments.statement.ofx"
local reject = require("base.errors").reject
local texts = require "features.online_payments.statement.texts"

-- These formats leave no doubt about an amount, so the lines that a file has are right.
local UNBALANCED = { option = "balances", is_advice = true }

--- Returns the name and the reader of a text's format, or nothing for a table.
local function format_of(text, is_alone)
    local start = text:sub(1, 8192)
    if ofx.is_format(start) then return "OFX", ofx.read end
    if start:find "^%s*<" and (is_alone or start:find("BkToCstmr", 1, true)) then
        return "CAMT", require("features.online_payments.statement.camt").read
    end
    if mt940.is_format(start) then return "MT940", mt940.read end
    if is_alone and (start:find "^!%a+" or start:find "^01,[^\n]*/%s*\n02,") then
        reject("BADARG", "the file is QIF or BAI2, which Usher does not read", "use CSV, CAMT.053, MT940 or OFX")
    end
end

local function parse(parts, reading)
    local lines, names, unread = {}, {}, {}
    for number, part in ipairs(parts) do
        local name, read = format_of(part.text or "", not part.name)
        if read then
            local own, warning = read(part.text)
            for _, line in ipairs(own) do
                local is_debit = line.status == "outgoing" or line.status == "taken_back"
                line.amount = (is_debit and not line.written:find "^%-" and "-" or "") .. line.written
                line.line, line.file = parts[2] and #lines + 1 or line.line, number
                lines[#lines + 1] = line
            end
            if #lines > limits.LINES then limits.exceeded() end
            reading.notes[#reading.notes + 1] = warning and { message = texts(warning), doubt = UNBALANCED }
            if not names[name] then names[name], names[#names + 1] = true, name end
        else
            unread[#unread + 1] = part.name
        end
    end
    if names[1] then return lines, table.concat(names, ", "), unread end
end

return { fields = csv.fields, raw = true, rows_max = limits.LINES, lax = true, finish = csv.finish, parse = parse }
