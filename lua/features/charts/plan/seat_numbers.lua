--- Parses the seats in a cell or a typed line: "12", "1-12, 14-20", "1 to 11 odd", "A1-A6", "1A-1F".
local words = require "base.cells.words"

local M = {}

local LETTERS = words.LETTER .. "+"
-- The maximum number of digits in the first or last number of a seat range. It keeps arithmetic exact.
local DIGITS_MAX = 15

local DASHES = { ["\u{2010}"] = "-", ["\u{2011}"] = "-", ["\u{2012}"] = "-", ["\u{2013}"] = "-", ["\u{2014}"] = "-",
    ["\u{2212}"] = "-", ["\u{2026}"] = "-" }
local THROUGH = words.set "- to To TO thru through bis a \u{e0} au al hasta"
local SEPARATORS = words.set ", ; | & + and und et y"
local CURRENCIES = words.set "\u{20ac} $ \u{a3} eur euro euros usd gbp chf"
local PARITY = {}
for word in pairs(words.set "odd odds ungerade impair impairs impaires impar impares") do PARITY[word] = 1 end
for word in pairs(words.set "even evens gerade pair pairs paires par pares") do PARITY[word] = 0 end

--- A parsed seat or range of seats. A single seat has the field `number`. A range has `first`, `last` and `step`.
---@class SeatRun
---@field text string as it was written
---@field number? string
---@field first? integer
---@field last? integer
---@field step? integer negative if the range counts down
---@field format? string turns an integer of the range into a seat number
---@field row? string the row, if the text was a label such as A12
---@field letters? boolean true if the seats have letters instead of numbers
---@field unusual? boolean true for a name of no known form, such as L-2.1
---@field aisle_before? boolean
---@field follows_bar? boolean true if "|" marks that aisle

--- The words and punctuation marks of a text. A range is one token, however it was written.
---@class SeatTokens
---@field [integer] string
---@field at integer[] where each token starts in the text

--- Converts a whole number that is written as "12.0", as "1.2E+01" or with full-width digits to plain digits: "12". In
--- any other text, only the full-width digits are converted.
---@param text string
---@return string
function M.plain_number(text)
    if text:find "\239\188" then -- In UTF-8, the full-width digits 0 to 9 are these two bytes and one of 144 to 153.
        text = text:gsub("\239\188([\144-\153])", function(byte) return byte:byte() - 144 end)
    end
    local number = text:find "^%d+%.?%d*[eE]%+%d+$" and math.tointeger(tonumber(text)) -- "1.2E+01"
    if number then return tostring(number) end
    return text:match "^(%d+)%.0+$" or text -- "12.0"
end

--- Classifies a word as one end of a range: "number" (12), "label" (A12), "lettered" (12A), "letters" (AB), or nil.
local function end_kind(word)
    if word:find "^%d+$" then return "number" end
    if word:find("^" .. LETTERS .. "%d+$") then return "label" end
    if word:find "^%d+%a$" then return "lettered" end
    if word:find "^%u%u?$" then return "letters" end
    return nil
end

--- Appends a word and its position to `tokens`. A word that completes a range such as "1 to 12" is merged into "1-12".
local function push_token(tokens, word, at)
    local n = #tokens
    -- If the last token is a word such as "to", then the token before it and `word` may be the two ends of a range.
    -- Both ends must have the same form, except that a label may be followed by a plain number, as in "A1 to 6".
    local left = n >= 2 and THROUGH[tokens[n]] and end_kind(tokens[n - 1])
    local right = left and end_kind(word)
    if left and (left == right or left == "label" and right == "number") then
        -- Join the two ends into one token, and remove the "to".
        tokens[n - 1], tokens[n], tokens.at[n] = tokens[n - 1] .. "-" .. word, nil, nil
    elseif word ~= "" then
        tokens[n + 1], tokens.at[n + 1] = word, at
    end
end

--- Splits text into a list of words and punctuation marks. The list's field `at` has the byte position of each token.
--- push_token merges a range such as "1 to 12" into the single token "1-12".
---@param text string
---@return SeatTokens
function M.tokenize(text)
    local tokens, at = { at = {} }, text:find "%S"
    while at do
        -- Read up to the next space or punctuation mark. A punctuation mark is a token by itself.
        local raw = text:match("^[^%s,;:|()%[%]+&]+", at) or text:sub(at, at)
        local word = raw
        -- Only words with ".", "~" or certain UTF-8 characters need normalizing. Byte 226 starts a Unicode dash, and
        -- byte 239 starts a full-width digit.
        if raw:find "[%.~\226\239]" then
            -- Turn "12.0" and "12." into "12". Turn Unicode dashes, ".." and "~" into "-".
            word = M.plain_number(raw):gsub("\226..", DASHES):gsub("%.%.+", "-"):gsub("~", "-"):gsub("(%d)%.$", "%1")
        end
        local before, core, after = word:match "^(%-?)(.-)(%-?)$" -- A dash at either end becomes its own token.
        if before ~= "" then push_token(tokens, before, at) end
        push_token(tokens, core, at + #before)
        if after ~= "" then push_token(tokens, after, at + #raw - 1) end
        at = text:find("%S", at + #raw)
    end
    return tokens
end

--- Returns a range of seats from `first` to `last` in either direction. `format` turns each value into a seat number.
local function range(text, first, last, format)
    return { text = text, first = first, last = last, step = first <= last and 1 or -1, format = format }
end

--- Returns the seat range from `first` to `last`. Both are strings of digits. Returns nil if either string is too long.
--- If the range has a row name, as in "A01-A12", the seat numbers keep their leading zeros.
local function number_range(text, first, last, row)
    if #first > DIGITS_MAX or #last > DIGITS_MAX then return nil end
    local padded = row and #first == #last and (first:find "^0" or last:find "^0")
    local run = range(text, tonumber(first), tonumber(last), padded and "%0" .. #first .. "d" or "%d")
    run.row = row
    return run
end

--- Returns the range of seats between two letters, as in "1A-1F".
local function letter_range(text, first, last, row)
    local run = range(text, first:byte(), last:byte(), "%c")
    run.row, run.letters = row, true
    return run
end

--- Parses a token such as "1-12", "A1-A6", "1A-1F" or "A-F" into a range, or returns nil.
local function parse_range(token)
    -- "1-12"
    local first, last = token:match "^(%d+)%-(%d+)$"
    if first then return number_range(token, first, last) end
    local row, last_row
    -- "A1-A6" or "A-1-A-6". Both ends must name the same row.
    row, first, last_row, last = token:match("^(" .. LETTERS .. ")%-?(%d+)%-(" .. LETTERS .. ")%-?(%d+)$")
    if row then return words.fold(row) == words.fold(last_row) and number_range(token, first, last, row) or nil end
    -- "A1-6"
    row, first, last = token:match("^(" .. LETTERS .. ")(%d+)%-(%d+)$")
    if row then return number_range(token, first, last, row) end
    -- "1A-1F" or "1A-F", where the number is the row and the letters are the seats
    row, first, last_row, last = token:match "^(%d+)(%u)%-(%d*)(%u)$"
    if row then return (last_row == "" or last_row == row) and letter_range(token, first, last, row) or nil end
    -- "A-F"
    first, last = token:match "^(%u)%-(%u)$"
    return first and letter_range(token, first, last) or nil
end

--- Parses a token that names one seat, such as "A12", or a range of seats, such as "1-12". Returns nil for other text.
---@param token string|nil
---@return SeatRun|nil
function M.item(token)
    if not token or #token > 64 then return nil end
    -- A seat number: "12", "12.0" (from a spreadsheet), "12A", "12-A" or "12bis".
    local number = token:match "^%d+$" or token:match "^(%d+)%.0+$" or token:match "^%d+%-?%a$"
        or token:match "^%d+bis$"
    if number then return { text = token, number = number } end
    -- A seat with a letter instead of a number: "C".
    if token:find "^%a$" then return { text = token, number = token, letters = true } end
    local run = parse_range(token)
    if run then return run end
    if not token:find "%d" or words.is_date(token) then return nil end
    local row
    -- A row and a seat number: "A12", "A-12" or "A12b".
    row, number = token:match("^(" .. LETTERS .. ")%-?(%d+%a?)$")
    if row then return { text = token, number = number, row = row } end
    -- Any other name with a digit, such as "L-2.1", is one seat. A name that ends like a range ("L.1-6") is not.
    if token:find "^[%a\128-\255][%w_%.%-\128-\255]*%w$" and not token:find "%d%-%a*%d+$" then
        return { text = token, number = token, unusual = true }
    end
    return nil
end

--- Parses "odd", "(even)" or "odd numbers only" at token `i`. Returns two values: the parity (1 for odd, 0 for even,
--- nil for other text), and the index of the next unread token.
local function parity_at(tokens, i)
    local opened = tokens[i] == "("
    local at = opened and i + 1 or i
    local parity = PARITY[words.fold(tokens[at] or "")]
    if not parity then return nil, i end
    at = at + 1
    if tokens[at] == "numbers" or tokens[at] == "seats" then at = at + 1 end
    if tokens[at] == "only" then at = at + 1 end
    if opened and tokens[at] ~= ")" then return nil, i end
    return parity, opened and at + 1 or at
end

--- Narrows the seat range `run`, in place, to its odd numbers (`parity` 1) or even numbers (`parity` 0). Returns false
--- if no seat remains or `run` is not a numeric range.
local function apply_parity(run, parity)
    if not run.first or run.letters then return false end
    local direction = run.step
    if run.first % 2 ~= parity then run.first = run.first + direction end
    if run.last % 2 ~= parity then run.last = run.last - direction end
    run.step = 2 * direction
    return (run.last - run.first) * direction >= 0
end

--- Parses the seat or range at token `i`, with an optional "odd" or "even". Returns the SeatRun and the next token's
--- index. Returns nil if no seat starts there.
local function run_at(tokens, i)
    local parity, at = parity_at(tokens, i) -- "odd 1-11"
    local run = M.item(tokens[at])
    if not run then return nil end
    at = at + 1
    if not parity and run.first then parity, at = parity_at(tokens, at) end -- "1-11 odd"
    if parity and not apply_parity(run, parity) then return nil end
    return run, at
end

--- Returns whether a word is a currency symbol or name, with or without an amount.
---@param word string
---@return boolean
function M.is_price(word) return CURRENCIES[words.fold((word:gsub("[%d%.]+", "")))] == true end

--- Returns whether the seat or range `run` belongs to the same list of seats as `previous`, the seat or range before
--- it. `separated` is true if a separator such as a comma is between them. `following` is the token after `run`.
local function continues(previous, run, separated, following)
    -- Only a range has the field `first`.
    local is_amount = not run.first and following and (M.is_price(following) or words.SEAT[words.fold(following)])
    -- A number that is a price ("25 EUR") or a quantity ("24 seats") is not a seat number.
    if is_amount then return false end
    -- `run` and `previous` must have the same row and the same kind of numbering (digits or letters). A seat with an
    -- unusual name, such as L-2.1, never continues a list.
    if run.unusual or run.row ~= previous.row or run.letters ~= previous.letters then return false end
    -- Without a separator, the two items must both be ranges or both be single seats.
    return separated or (run.first ~= nil) == (previous.first ~= nil)
end

--- Parses a list of items, starting at token `i`. An item is a seat number or a range of seats. Two items are separated
--- by an aisle if either item is a range, or if "|" is between them. The item after an aisle gets `aisle_before`.
---@param tokens SeatTokens
---@param i integer
---@param mixed? boolean true to accept any seat after a separator, as in "1, A2, C", and not only similar ones
---@return SeatRun[] runs empty if no seat starts there
---@return integer next the position of the first token that was not read
function M.scan(tokens, i, mixed)
    local runs = {}
    while true do
        local previous = runs[#runs]
        local separated = previous ~= nil and SEPARATORS[tokens[i]]
        local run, after = run_at(tokens, separated and i + 1 or i)
        if not run then return runs, i end
        if previous then
            local accepts_any = mixed and separated
            if not accepts_any and not continues(previous, run, separated, tokens[after]) then return runs, i end
            -- Only a range has the field `first`.
            run.follows_bar = tokens[i] == "|" or nil
            if previous.first or run.first or run.follows_bar then run.aisle_before = true end
        end
        ---@cast after -nil
        runs[#runs + 1], i = run, after
    end
end

--- Parses the text of a spreadsheet cell into a list of single seats and seat ranges. Returns nil if the text contains
--- anything other than seats.
---@param text string trimmed
---@return SeatRun[]|nil
function M.read(text)
    text = M.plain_number(text)
    if text:find "^%d+$" then return { { text = text, number = text } } end
    if words.is_date(text) then return nil end
    local row, number = text:match("^(" .. LETTERS .. ")%s[%s%-]*(%d+)$") -- "A 12" or "A - 12", but not "Seat 12".
    if row and not words.SEAT[words.fold(row)] then return { { text = row .. number, number = number, row = row } } end
    local tokens = M.tokenize(text)
    local start = words.SEAT[words.fold(tokens[1] or "")] and 2 or 1 -- Skip the word in "Seats 1-12".
    local runs, after = M.scan(tokens, start, true) -- True allows a mix of forms, as in "1, A2, C".
    if #runs == 0 or after <= #tokens then return nil end
    return runs
end

--- Returns the total number of seats in a list of single seats and seat ranges.
---@param runs SeatRun[]
---@return integer
function M.count(runs)
    local count = 0
    for _, run in ipairs(runs) do
        local size = 1 -- A single seat has no `first`.
        if run.first then size = (run.last - run.first) // run.step + 1 end
        count = math.min(count + size, 1 << 53) -- The limit prevents an overflow.
    end
    return count
end

--- Expands a seat range into its seat numbers, in order. A single seat gives a list with one number.
---@param run SeatRun
---@return string[]
function M.numbers(run)
    if not run.first then return { run.number } end
    local numbers = {}
    local format = assert(run.format)
    -- For the plain format "%d", concatenation gives the same text as string.format.
    for n = run.first, run.last, run.step do numbers[#numbers + 1] = format == "%d" and n .. "" or format:format(n) end
    return numbers
end

--- Expands a range of rows, such as A-F, AA-CC, AA-AF or 1-12, into a list of row names. Returns nil for other text.
---@param text string
---@return string[]|nil
function M.row_range(text)
    local tokens = M.tokenize(text)
    -- "A-F" or "1-20"
    local first, last = (#tokens == 1 and tokens[1] or ""):match "^(%w+)%-(%w+)$"
    if not first or not words.is_row_name(first) or not words.is_row_name(last) then return nil end
    if first:find "%d" or last:find "%d" then -- If one end is a number, the other must be a number too.
        local run = first:find "%d" and last:find "%d" and number_range(text, first, last)
        return run and M.numbers(run) or nil
    end
    local doubled = first:find "^(.)%1$" and last:find "^(.)%1$" -- "AA-CC" means AA, BB and CC.
    -- In any other range, such as "AA-AF", only the last letter may differ.
    if #first ~= #last or not doubled and first:sub(1, -2) ~= last:sub(1, -2) then return nil end
    local names = M.numbers(letter_range(text, first:sub(-1), last:sub(-1)))
    -- `names` has only the last letter of each row. Double that letter, or prepend the letters that all rows share.
    for i, letter in ipairs(names) do names[i] = (doubled and letter or first:sub(1, -2)) .. letter end
    return names
end

return M
