--- Reads plans as people type them, with one row per line:
---
---     Stalls
---     A 1-24 gold
---     Row B: 1-12, 14-20 (restricted view)
---     Balcony C-F: 1-8
---
--- A line without seats names the section of the rows below it.
local report = require "base.cells.report"
local seat_numbers = require "features.charts.plan.seat_numbers"
local words = require "base.cells.words"

local M = {}

local quote, reject = report.quote, report.reject

local LINE_HINT = "write a range such as A 1-24, end a section's name with a colon, or start a comment with #"
local PUNCTUATION = words.set ", ; : | - ( ) [ ]"
local SEPARATORS = words.set ", ; |"
local BRACKETS = words.set "( ) [ ]"
local REMARK_TOKENS_MAX = 6
local EXCEPT = words.set [[except excluding without no not skip skipping missing minus ohne ausser kein sauf sans sin
    excepto]]
local CATEGORY = words.set "category cat price band zone class pk kategorie kat categorie categoria"
local FLAG_BY_KEY = {}
for flag, keys in pairs {
    accessible = [[wheelchair wheelchairs accessible wheelchairaccessible rollstuhl rollstuhlplatze pmr fauteuilroulant
        accesible silladeruedas]],
    companion = "companion companions begleitung accompagnateur acompanante",
    restricted = "restricted restrictedview sichteinschrankung visibilitereduite visibilidadreducida",
} do
    for key in keys:gmatch "%S+" do FLAG_BY_KEY[key] = flag end
end

local function is_word(set, token) return token ~= nil and set[words.fold(token)] == true end

--- Returns true if a token is a numeric range of seats, such as "1-12".
local function is_range(token)
    local run = seat_numbers.item(token)
    return run ~= nil and run.first ~= nil and not run.letters
end

--- Returns the flag that some words name, as "wheelchair seats" does.
local function flag_of(list)
    local significant = {}
    for _, word in ipairs(list) do significant[#significant + 1] = not is_word(words.SEAT, word) and word or nil end
    return FLAG_BY_KEY[words.key(table.concat(significant))]
end

--- Looks at the short remark that starts at token `i`, and ends before a separator or a seat. Returns its words, and
--- the seat or range that follows.
local function peek_remark(tokens, i)
    local list, last = {}, math.min(#tokens, i + REMARK_TOKENS_MAX)
    while i <= last and not SEPARATORS[tokens[i]] and not tokens[i]:find "%d" do
        list[#list + 1], i = not BRACKETS[tokens[i]] and tokens[i] or nil, i + 1
    end
    return list, seat_numbers.item(tokens[SEPARATORS[tokens[i]] and i + 1 or i]), SEPARATORS[tokens[i]]
end

--- Returns whether the numbers of `run` go on where those of `previous` end, also in a row of odd or even ones.
local function comes_next(previous, run)
    local last, first = previous.last or tonumber(previous.number), run.first or tonumber(run.number)
    local step = last and first and (first - last) * ((previous.step or run.step or 1) < 0 and -1 or 1)
    return step == 1 or step == 2
end

-- ---- Where the seats start ----

--- Returns whether single seats start at token `i` because a remark follows them, as in "W 1 wheelchair, 2-4". A plain
--- number needs a row's name before it, since it could otherwise be that name itself.
local function starts_remarked_seats(tokens, i, runs, after, line)
    local run, has_colon = runs[1], tokens[i - 1] == ":"
    if run.letters or run.unusual or run.first or runs[2] and not SEPARATORS[tokens[i + 1]] then return false end
    local remark, following, is_separated = peek_remark(tokens, after)
    local flag, name = flag_of(remark), tokens[has_colon and i - 2 or i - 1] or ""
    local has_row = run.row or words.is_row_name(name) or seat_numbers.row_range(name) or has_colon and flag
    -- In "A 4 seats" the number is a count, and in "Box 1 2 (wheelchair): 1-4" it is the row.
    if not has_row or is_word(words.SEAT, remark[1]) or remark[#remark] == ":" then return false end
    local continues = following and following.row == run.row and not following.letters
    if not flag then -- A category is one word that is not a row's name, and the numbers go on after it.
        return continues and is_separated and #remark == 1 and not words.is_row_name(remark[1])
            and not is_word(words.ROW, remark[1]) and comes_next(runs[#runs], following)
    end
    if continues or runs[2] or run.row or run.number == "1" then return true end
    reject(line, nil, ("write %s-%s for one seat, or 1-%s for so many"):format(run.number, run.number, run.number),
        "%s may be a seat or a number of seats", quote(run.text))
end

--- In a line such as "Row 3: 1-24", returns true if token `i` is the start of the seat numbers, and false if it is
--- something else, such as the row's name. `runs` are the seats and ranges that were parsed from there, and `after` is
--- the index of the token that follows them.
local function starts_seats(tokens, i, runs, after)
    local first_run, previous_token = runs[1], tokens[i - 1]
    if first_run.letters or first_run.unusual then return false end
    local starts_with_range = first_run.first ~= nil -- Only a range such as 1-24 has the field `first`.
    -- Labels that include the row count as seats only in a range ("A1-A6") or a list ("A1, A2").
    if first_run.row then return starts_with_range or #runs > 1 end
    -- A number at the start of the line, or after a word such as "Row", is the name of a row.
    if not previous_token or is_word(words.ROW, previous_token) then return false end
    -- A number before a colon and a range is the name of a row, like 3 in "Stalls 3: 1-24".
    if tokens[after] == ":" and is_range(tokens[after + 1]) then return false end
    if starts_with_range then return true end
    local second_run, has_range = runs[2], false
    for _, run in ipairs(runs) do has_range = has_range or run.first ~= nil end
    -- Token `i` is a single number, and a range follows later. The punctuation decides whether the number is a seat or
    -- the name of the row.
    if has_range then
        -- A number with no comma after it is normally the row, like 12 in "Stalls 12;1-10". The exception is a number
        -- between a colon and a semicolon. For example, 1 is a seat in "A: 1; 3-4".
        if tokens[i + 1] ~= "," then return previous_token == ":" and tokens[i + 1] == ";" end
        -- A comma follows the number. The number is a seat, unless it is between two commas and a range comes next.
        if previous_token ~= "," or not second_run.first then return true end
        -- The number is a seat if it is below the start of that range. In "Stalls, 12, 1-10", 12 is the row.
        return (tonumber(first_run.number) or 0) < second_run.first
    end
    -- The list has no range. Count the neighboring numbers that differ by at most 2, as seat numbers do. Larger
    -- differences suggest that the numbers are the columns of a spreadsheet.
    local close_pairs = 0
    for k = 2, #runs do
        local a, b = tonumber(runs[k - 1].number), tonumber(runs[k].number)
        -- A pair also counts if one of its items is not a plain number.
        if not a or not b or math.abs(a - b) <= 2 then close_pairs = close_pairs + 1 end
    end
    local mostly_close = #runs > 2 and 2 * close_pairs >= #runs
    local is_list_after_colon = second_run ~= nil and previous_token == ":"
    return mostly_close or is_list_after_colon
end

--- Reads a row that is drawn with an "x" per seat, such as "xxx xxx", from the end of a line's tokens. Returns two
--- values: a list with one seat range per group of x's (nil if the row has fewer than three seats), and the index of
--- the drawing's first token.
local function marked_runs(tokens)
    local i, group_sizes, runs, count = #tokens, {}, {}, 0
    -- Find the start of the drawing. Move backward over groups of x's such as "xxx" or "xx_xx", and over the separators
    -- "_", "." and "|".
    while i > 0 and (tokens[i]:find "^[_%.%-]*[xX][xX_%.%-]*$" or tokens[i]:find "^[_%.|]$") do i = i - 1 end
    -- In "X xxx xxx", the capital X is the row's name and not a seat.
    if i == 0 and #tokens > 1 and tokens[1]:find "^X" and tokens[2]:find "^x" then i = 1 end
    local drawing = table.concat(tokens, " ", i + 1)
    -- A space normally marks an aisle. If no two x's touch, as in "x x x", the spaces only separate the seats.
    if not drawing:find "[xX][xX]" then drawing = drawing:gsub(" ", "") end
    for group in drawing:gmatch "[xX]+" do group_sizes[#group_sizes + 1] = #group end
    for k, size in ipairs(group_sizes) do
        runs[k] = { first = count + 1, last = count + size, step = 1, format = "%d", aisle_before = k > 1 }
        count = count + size
    end
    return count > 2 and runs or nil, i + 1
end

--- Finds the seat numbers among the tokens of a line such as "Stalls A 1-24". Returns three values: the index of the
--- first seat token, the parsed seats and ranges, and the index of the token after the seats. Returns nothing if the
--- line has no seats.
local function find_seats(tokens, line, notes)
    local i = 1
    while i <= #tokens do
        local runs, after = seat_numbers.scan(tokens, i)
        if runs[1] and (starts_seats(tokens, i, runs, after)
            or starts_remarked_seats(tokens, i, runs, after, line)) then
            return i, runs, after
        end
        -- Try the next token. If the rejected list of seats (`runs`) is long, skip the whole list instead. Parsing it
        -- again from each of its tokens would take quadratic time.
        i = #runs > 20 and after or i + 1
    end
    -- The line has no seat numbers. Look for a range of seat letters, or for a seat count such as "24 seats".
    for k = 1, #tokens do
        local run, before = seat_numbers.item(tokens[k]), tokens[k - 1] or ""
        local follows_row = before == ":" or before:find "^%d+$"
        -- Accept a letter range that includes its row, as in "1A-1F", or that follows the row, as in "Row 1: A-F".
        if run and run.letters and run.first and (run.row or follows_row) then
            return k, seat_numbers.scan(tokens, k)
        elseif k > 1 and tokens[k]:find "^[1-9]%d?%d?%d?$" and is_word(words.SEAT, tokens[k + 1]) then -- "24 seats"
            notes:reading(line, "the line gives a number of seats, so they were numbered from 1")
            return k, { seat_numbers.item("1-" .. tokens[k]) }, k + 2
        end
    end
    -- Finally, look for a row that is drawn with one "x" per seat, such as "xxx xxx".
    local runs, start = marked_runs(tokens)
    if runs then
        notes:note(line, nil, "the line has marks instead of seat numbers, so they were numbered from 1")
        return start, runs, #tokens + 1
    end
end

-- ---- Names ----

--- Returns the row names that a token such as "B" or "D-F" stands for, or nil.
local function names_of(token)
    if not token then return nil end
    if words.is_row_name(token) then return { token } end
    local first, last = token:match "^(%u)%-(%u%u)$" -- "Y-AC" is Y-Z and AA-AC.
    local more = last and seat_numbers.row_range("AA-" .. last)
    if not more then return seat_numbers.row_range(token) end
    local names = assert(seat_numbers.row_range(first .. "-Z"))
    return table.move(more, 1, #more, #names + 1, names)
end

--- Returns whether token `i` continues a list of rows, like "B" in "A, B". A list does not mix letters and numbers.
local function continues_row_list(tokens, i)
    local previous, separator, token = tokens[i - 2], tokens[i - 1], tokens[i]
    if separator ~= "," and not words.AND[separator] then return false end
    if not names_of(token) or not names_of(previous) then return false end
    return (token:find "%d" ~= nil) == (previous:find "%d" ~= nil)
end

--- Reads a list of row names, such as "A, B and D-F", backward from its final token at index `last`. Returns the names
--- and the index of their first token.
local function row_names(tokens, last, line, notes)
    local first, is_clearly_list = last, false
    while first > 2 and continues_row_list(tokens, first) do
        -- The names are clearly a list if a word such as "and" joins them, or if there are at least three.
        local has_three_names = first < last
        if tokens[first - 1] ~= "," or has_three_names then is_clearly_list = true end
        first = first - 2 -- Step back over the separator to the previous name.
    end
    -- Read "A, B" as two rows only if a word such as "Rows" precedes it. In "Block A, B", the section is "Block A" and
    -- the only row is B.
    if not is_clearly_list and not is_word(words.ROW, tokens[first - 1]) then first = last end
    local names = {}
    for i = first, last, 2 do
        local part = names_of(tokens[i]) or { words.clean(tokens[i]) }
        table.move(part, 1, #part, #names + 1, names)
        if #names > 1000 then reject(line, nil, "use several lines", "the line names more than 1000 rows") end
    end
    -- Warn that the line was read as several rows, unless it says so explicitly, as in "Rows 1-5".
    if #names > 1 and not (is_word(words.ROW, tokens[first - 1]) and tokens[first]:find "%d") then
        notes:reading(line, "the line was read as the rows %s", table.concat(names, " "))
    end
    return names, first
end

--- Returns whether token `i` can be skipped between a row's name and its seats, like ":" and "seats" in "B: seats 1-9".
local function is_filler(tokens, i)
    local token = tokens[i]
    if PUNCTUATION[token] then return token ~= ")" end -- Skip any punctuation except ")", which is part of a name.
    -- Skip a word such as "seats". Also skip a word such as "row", unless it is the first word of the line.
    return is_word(words.SEAT, token) or i > 1 and is_word(words.ROW, token)
end

--- Splits the text before the seats, such as "Stalls Row B:", into a section (or nil) and a list of rows. The seats
--- begin at token `start`, and `run` is the first seat or range.
local function read_name(text, tokens, start, run, line, notes)
    local last = start - 1
    while last > 0 and is_filler(tokens, last) do last = last - 1 end
    -- `names` lists the row names. The tokens before index `first` are the name of the section.
    local names, first
    -- Take the row name from a seat label such as "A1", unless the token before the seats already names that row.
    if run.row and words.fold(tokens[last] or "") ~= words.fold(run.row) then
        -- Reject a line that names a different row than its labels do, such as "Row B A1-A6".
        if words.is_row_name(tokens[last] or "") and (last == 1 or is_word(words.ROW, tokens[last - 1])) then
            reject(line, nil, "correct the row or the seats", "%s is not in row %s", quote(run.text),
                quote(tokens[last]))
        end
        names, first = { run.row }, last + 1
    elseif last == 0 then -- Nothing precedes the seats, so the row has no name.
        names, first = { "" }, 1
    else
        names, first = row_names(tokens, last, line, notes)
        local row = tokens[last]
        -- Detect a row name that comes before the section, as in "A Stalls". The supposed section is then just one
        -- or two capital letters, and the supposed row name is a word of at least four letters.
        local is_swapped = first == 2 and #row > 3 and row:find "^%a+$" and tokens[1]:find "^%u%u?$"
        -- A row name starts with a letter, a digit or a non-ASCII character, and has no "?" or "#".
        local is_malformed = not row:find "^[%w\128-\255][^?#]*$"
        -- "1-A" is not a row name but an invalid range of rows. A name such as "A-1" is allowed.
        local is_bad_range = #names == 1 and row:find "^%w%w?%-%w%w?$" and not row:find "%a%-%d"
        local like_category = is_swapped and row:find "^%l" -- In "A gold 1-24", "gold" is a misplaced category.
        -- In "Pit 3 gold, 7-9", the row may be 3 or Pit.
        local like_remark = words.is_row_name(tokens[first - 1] or "") and row:find "^%a%a%a"
            and (row:find "^%l" or tokens[last + 1] == "," or flag_of { row })
        if is_malformed or is_bad_range or like_category then
            reject(line, nil,
                "write the section, the row, the seats and the category in this order, as in Stalls A 1-24 gold",
                "%s is not the name of a row", quote(row))
        elseif is_swapped or like_remark then
            notes:note(line, nil, "%s was read as a row of the section %s", quote(row),
                quote(table.concat(tokens, " ", 1, first - 1)))
        end
    end
    -- Build the name of the section from the remaining words, without separators and words such as "Row".
    local parts = {}
    for word in text:sub(1, tokens.at[first] - 1):gmatch "[^%s:;|]+" do
        if not is_word(words.ROW, word) and word ~= "," then parts[#parts + 1] = word:gsub(",$", "") end
    end
    if parts[#parts] == "-" then parts[#parts] = nil end
    -- Remove a leading bullet point.
    if parts[1] == "-" or parts[1] == "*" or parts[1] == "\u{2022}" then table.remove(parts, 1) end
    local section = table.concat(parts, " ")
    -- Text such as "1-12", "A?", "#REF" or a date is probably a malformed list of seats, not a section name.
    local like_date = section:find "^%d" and words.is_date(section)
    if like_date or section:find "%d%s*%-%s*%d" or section:find "?" or section:find "#%u" then
        reject(line, nil, LINE_HINT, "%s is not the name of a section", quote(section))
    end
    return section ~= "" and section or nil, names
end

-- ---- What follows the seats ----

--- Applies one remark, such as "gold" in "A 1-24 gold", to `part`, the seats that precede the remark. A remark can give
--- a category, a flag such as "wheelchair", or a seat count. Other remarks are ignored with a warning, or rejected if
--- they look like seat numbers. `is_aside` is true if the remark is in brackets or in a comment.
local function read_remark(remark_words, is_aside, part, line, notes)
    local text, significant_words, has_price = table.concat(remark_words, " "), {}, false
    -- Collect the significant words, which are all words except those that mean "seat".
    for _, word in ipairs(remark_words) do
        -- Reject a remark such as "except 13", because ignoring it would create a seat that does not exist.
        if is_word(EXCEPT, word) and text:find "%d" then
            reject(line, nil, "list the seats that exist, such as 1-12, 14-20", "%s cannot be applied", quote(text))
        end
        has_price = has_price or seat_numbers.is_price(word)
        if not is_word(words.SEAT, word) then significant_words[#significant_words + 1] = word end
    end
    local flag = flag_of(remark_words)
    local count = #remark_words == 2 and #significant_words == 1 and tonumber(significant_words[1]) -- "24 seats"
    local has_keyword = #remark_words == 2 and is_word(CATEGORY, remark_words[1]) -- "category gold"
    -- Text is free-form if it is inside brackets, is inside a comment, or contains a price. Free-form text is never
    -- read as a category or as mistyped seat numbers.
    local is_free_text = is_aside or has_price
    -- Text that starts with a digit or "?", or is a spreadsheet error, is probably a mistyped list of seats.
    local looks_like_seats = not count and (text:find "^[%d?]" or words.is_error(text))
    -- A category starts with a letter. It is a single word, or follows a keyword such as "category".
    local looks_like_category = #significant_words > 0 and (#remark_words == 1 or has_keyword)
        and text:find("^" .. words.LETTER)
    if flag then
        part[flag] = true
        local seats = seat_numbers.count(part.runs)
        if part.runs[2] and part.runs[#part.runs].first then -- It may be meant only for the last range.
            notes:note(line, nil, "%s applies to all %d seats before it; give the others a category if it should not",
                quote(text), seats)
        else
            notes:reading(line, "%s made %d %s %s", quote(text), seats, seats == 1 and "seat" or "seats", flag)
        end
    elseif count and count == seat_numbers.count(part.runs) then
        return -- The remark only confirms the number of seats.
    elseif looks_like_seats and not is_free_text then
        reject(line, nil, "put commas between seats, as in 1-12, 14, write a seat after a remark as a range, such as "
            .. "14-14, and put other numbers in parentheses",
            "%s after the seats was not understood", quote(text))
    elseif looks_like_category and not is_free_text and not part.category then
        -- Drop the keyword, so that "category gold" becomes "gold". Keep the whole text if the name after the keyword
        -- has only one or two bytes, as in "category 1".
        part.category = has_keyword and #remark_words[2] > 2 and remark_words[2] or text
        if notes:is_new("category " .. part.category) then
            notes:reading(line, "%s was read as a category", quote(part.category))
        end
    else
        notes:note(line, nil, "the remark %s was ignored", quote(text))
    end
end

--- Returns whether a word starts a comment. A spreadsheet error such as "#REF!" does not.
local function starts_comment(word) return word == "//" or word:find "^#" and not words.is_error(word) end

--- Returns whether token `i` is a single seat that follows the remark on `part`, as 4 does in "1-3 gold, 4". It could
--- also be a price, so it must be next to the last seat, or have its row's name or a flag.
local function resumes_seats(tokens, i, part)
    local run, previous = seat_numbers.item(tokens[i]), part.runs[#part.runs]
    if not (run and run.number and SEPARATORS[tokens[i - 1]]) then return false end
    if run.unusual or run.letters or run.row ~= previous.row then return false end
    local remark = peek_remark(tokens, i + 1)
    if run.row or flag_of(remark) then return true end
    if remark[1] and (seat_numbers.is_price(remark[1]) or is_word(words.SEAT, remark[1])) then return false end
    return comes_next(previous, run)
end

--- Reads the remarks from token `i` up to the next seats, and applies them to the seats in `part`. Returns the
--- token index of those, or nil. If they start another row, the second result is that row's name.
local function read_remarks(tokens, i, part, line, notes)
    local remark_words = {} -- the words of the current remark
    local open_brackets = 0
    local in_comment = false -- A comment, such as "# note", runs to the end of the line.
    -- An aside is a remark in brackets or in a comment. Numbers in an aside do not start a seat range.
    local function is_aside() return in_comment or open_brackets > 0 end
    local function end_remark()
        if #remark_words > 0 then read_remark(remark_words, is_aside(), part, line, notes) end
        remark_words = {}
    end
    local may_resume = not SEPARATORS[tokens[i]] -- "A 1-24, gold, 25" is a line of a table, with a price.
    while tokens[i] and (is_aside() or not (is_range(tokens[i]) or may_resume and resumes_seats(tokens, i, part))) do
        local token = tokens[i]
        if token == "(" or token == "[" then
            end_remark()
            open_brackets = open_brackets + 1
        elseif is_aside() and (token == ")" or token == "]") then
            end_remark()
            open_brackets = open_brackets - 1
        elseif not is_aside() and starts_comment(token) then
            end_remark()
            in_comment = true
            -- If a word is attached to the "#", as in "#aisle", it is the first word of the comment.
            remark_words[1] = token:match "^#(.+)"
        elseif not is_aside() and SEPARATORS[token] then
            end_remark()
        elseif not PUNCTUATION[token] then
            remark_words[#remark_words + 1] = token
        end
        i = i + 1
    end
    local next_row
    -- A name such as "B" or "Row B" directly before the next range begins a new row.
    if tokens[i] and words.is_row_name(remark_words[#remark_words] or "") then
        local is_only_a_row = #remark_words == 1 or #remark_words == 2 and is_word(words.ROW, remark_words[1])
        if not is_only_a_row then
            reject(line, nil, "write one row per line", "%s was not understood",
                quote(table.concat(remark_words, " ")))
        end
        next_row, remark_words = remark_words[#remark_words], {}
    end
    end_remark()
    return tokens[i] and i, next_row
end

-- ---- Rows ----

local function has_flag(part) return part.accessible or part.companion or part.restricted end

--- Builds a row from `parts`. Each part has `runs`, a list of seats and seat ranges, and the category and flags that
--- apply to them.
local function build_row(name, section, parts, line, notes)
    local row, first_part = { name = name, section = section, where = line }, parts[1]
    for _, part in ipairs(parts) do notes:count(seat_numbers.count(part.runs)) end
    local first_run = first_part.runs[1]
    local is_simple_range = #parts == 1 and #first_part.runs == 1 and first_run.step == 1 and first_run.format == "%d"
    -- A row with one plain range is stored compactly: `row.seats` is then the number of seats instead of a list.
    if is_simple_range and not has_flag(first_part) then
        row.seats, row.first = first_run.last - first_run.first + 1, first_run.first
        row.aisles, row.category = {}, first_part.category or "default"
        return row
    end
    local seats, seen = {}, {}
    for _, part in ipairs(parts) do
        local category, part_start = part.category or "default", #seats + 1
        for k, run in ipairs(part.runs) do
            local previous = seats[#seats]
            if previous then
                local start = run.first or tonumber(run.number) or 0
                local distance = math.abs(start - (tonumber(previous.number) or 0))
                local part_starts_after_gap = k == 1 and distance ~= 1
                if run.aisle_before or part_starts_after_gap then
                    previous.aisle_after = true
                elseif distance > 2 then -- A distance of 2 is normal in rows with only odd or only even numbers.
                    notes:note(line, nil, "the seat numbers jump from %s to %s", previous.number, run.number)
                end
            end
            for _, number in ipairs(seat_numbers.numbers(run)) do
                if seen[number] then
                    reject(line, nil,
                        "name each seat once, as in A 1-2 wheelchair, 3-12; for several rows write Rows 1-5: 1-20",
                        "seat %s of row %s appears twice", quote(number), quote(name))
                end
                seen[number], seats[#seats + 1] = true, { number = number, category = category }
            end
        end
        for _, flag in ipairs { "accessible", "companion", "restricted" } do
            if part[flag] then
                for i = part_start, #seats do seats[i][flag] = true end
            end
        end
    end
    row.seats, row.checked = seats, true -- `checked` means that the seat numbers are known to be unique.
    -- `joined` means that the labels have no dash between the row and the seat, as in "1A".
    row.joined = first_run.row and first_run.letters
    return row
end

--- Appends the seats `runs`, which end before token `after`, to `parts`. Single seats between a range and a flag are a
--- part of their own, so "1-4, 5 wheelchair" has one accessible seat.
local function add_part(parts, runs, tokens, after)
    local last = #runs
    while last > 0 and not runs[last].first do last = last - 1 end
    if last > 0 and last < #runs and flag_of((peek_remark(tokens, after))) then
        parts[#parts + 1] = { runs = table.move(runs, 1, last, 1, {}) }
        runs = table.move(runs, last + 1, #runs, 1, {})
        runs[1].aisle_before = runs[1].follows_bar
    end
    parts[#parts + 1] = { runs = runs }
end

--- Parses a typed line such as "Stalls A 1-24". Returns the line's rows, and whether the line names its own section.
--- Returns nil if the line has no seats.
local function read_line(text, line, section, notes)
    local tokens = seat_numbers.tokenize(text)
    -- `runs` lists the parsed seats and ranges. They begin at the token `start`, and end before the token `after`.
    local start, runs, after = find_seats(tokens, line, notes)
    if not start then return nil end
    local own_section, names = read_name(text, tokens, start, runs[1], line, notes)
    -- `label_row` is the row that the seat labels name, such as "A" in "A1-A6". It is nil for plain numbers.
    local rows, parts, label_row = {}, {}, runs[1].row
    section = words.clean(own_section or section)
    while true do -- Each iteration reads one part: a list of seats, and the remarks that apply to them.
        add_part(parts, runs, tokens, after)
        -- `following` is the token at which more seats start, and `next_row` is set if they are in another row.
        local following, next_row = read_remarks(tokens, after, parts[#parts], line, notes)
        if following then
            runs, after = seat_numbers.scan(tokens, following)
            -- Put an aisle between this part and the next. If this part has a category or a flag, do so only if the
            -- line marks the aisle with "|".
            local part = parts[#parts]
            local is_plain = not (part.category or has_flag(part))
            if runs[1] then runs[1].aisle_before = is_plain or tokens[following - 1] == "|" end
            if #runs == 0 then reject(line, nil, LINE_HINT, "%s has no seats", quote(tokens[following])) end
            -- Seat labels can also start another row, as in "A1-A6, B1-B6".
            if not next_row and runs[1].row ~= label_row then next_row = runs[1].row end
        end
        if next_row or not following then -- The current row is complete.
            for _, name in ipairs(names) do rows[#rows + 1] = build_row(name, section, parts, line, notes) end
            if not following then return rows, own_section ~= nil end
            names, parts, label_row = { next_row }, {}, runs[1].row
        end
    end
end

--- Returns a fast parser for simple lines such as "A 1-24", with only a short row name and ranges. The parser returns
--- nil for any other line. Most lines of a large plan are simple, and the full parser could exceed the limit on Lua
--- instructions per request.
local function plain_line_reader(notes)
    -- `parts_of[seats]` parses the seat ranges and caches the result: the `parts` argument of build_row, or false.
    local parts_of = words.memo(function(seats)
        -- In "1-12 45", the last number might not be a seat. Leave such a line to the full parser.
        local runs = not seats:find "%d +%d+$" and seat_numbers.read(seats)
        return runs and { { runs = runs } } or false
    end)
    local cleaned = words.memo(words.clean)
    return function(text, line, section)
        -- Match a short row name followed by seat ranges, such as "A 1-12" or "B2: 1-6, 8-12".
        local name, seats = text:match "^(%u?%u?%d*):? (%d+%-%d[%d%-, ]*)$"
        local parts = name and name ~= "" and parts_of[seats]
        return parts and { build_row(name, cleaned[section], parts, line, notes) } or nil
    end
end

--- Returns whether a line in which no seats were found was probably meant to have some. `kind` and `name` come from
--- words.classify, and `after_rows` is true if an earlier line had seats.
local function is_unreadable_row(kind, name, text, after_rows, is_comment)
    if kind == "row" then return true end -- The line looks like a row, but its seats cannot be read.
    -- Below other rows, text that ends in a digit is more likely a mistyped row than a heading.
    if kind == "title" and after_rows and text:find "%d$" then return true end
    -- Totals, separator lines such as "-----", and comments have no seats.
    if kind == "total" or kind == "rule" or is_comment then return false end
    return name:find "[^%s,;][,;\t][^%s,;]" ~= nil -- Text such as "a,b" is probably a line of CSV.
end

--- Returns whether a line without seats names the section below it. `kind` and `name` come from words.classify, and
--- `after_rows` is true if an earlier line had seats.
local function is_heading(kind, name, after_rows)
    if kind ~= "title" then return kind == "section" end
    -- After the first row of seats, a line is a remark if it starts in lower case and has at least three words.
    local is_prose = after_rows and name:find "^%l%S*%s+%S+%s"
    return not is_prose
end

--- Reads a plan that has one row of seats per line, such as "A 1-24", and appends the rows to `rows`.
---@param lines PlanLine[] the cells of a line are joined with tabs
---@param rows PlanRows
---@param section string the section of the rows above the first heading
---@return boolean found false if no line has seats
function M.read(lines, rows, section)
    local notes, seen, found_seats = rows.notes, {}, false
    local heading -- The latest section heading. It is reset to nil when that section gets its first row.
    local failed -- The first line that looks like a row but could not be read, as { line, text }.
    local read_plain_line = plain_line_reader(notes)
    local function ignore(line, text) notes:note(line, nil, "%s has no seats and was ignored", quote(text)) end
    for _, line in ipairs(lines) do
        local text = words.trim(table.concat(line, "\t"))
        local new_rows = read_plain_line(text, line, section) -- Try the fast parser first.
        ---@type boolean?
        local has_section = false
        ---@type string?, any, any
        local kind, name, is_comment -- These are set only if the fast parser cannot read the line.
        if not new_rows then
            kind, name = words.classify(text)
            is_comment = starts_comment(text:match "^%S*") or text:find "^//"
            -- Skip a line that only states a total. A line such as "Total Arena A 1-24" is still read as a row, because
            -- it has a seat range and other words besides "Total".
            local is_total = kind == "total" and not (text:find "%d%-%d" and words.total_of(text) ~= "")
            if not is_comment and not is_total then new_rows, has_section = read_line(text, line, section, notes) end
        end
        for _, row in ipairs(new_rows or {}) do
            local key = row.section .. "\0" .. row.name
            if seen[key] and row.name ~= "" then
                notes:note(line, nil, "row %s is also at %s; the two were kept as separate blocks", quote(row.name),
                    report.where(seen[key]))
            end
            seen[key], rows.rows[#rows.rows + 1] = line, row
        end
        if has_section then -- The line names its own section, so it does not use the heading.
            found_seats = true
        elseif new_rows then
            if heading and heading.kind == "title" then
                notes:reading(heading.line, "%s was read as the section of the lines below it", quote(section))
            end
            found_seats, heading = true, nil
        elseif is_unreadable_row(kind, name, text, found_seats, is_comment) then
            failed = failed or { line, text }
        elseif is_heading(kind, name, found_seats) then
            if heading then ignore(heading.line, section) end
            section, heading = name, { line = line, kind = kind }
        elseif kind ~= "rule" then -- A drawn line such as "-----" needs no warning.
            ignore(line, text)
        end
        -- After an unreadable line, continue only to find out whether any line has seats.
        if failed and found_seats then break end
    end
    if failed then
        local line, text = failed[1], failed[2]
        if text:find "[,;\t]%S" then -- It looks like a line of CSV.
            reject(line, nil, "give a table a header such as section,row,seat, or map its columns with --columns",
                "%s is neither a known header nor a row with its seats", quote(text))
        end
        reject(line, nil, LINE_HINT, "%s does not say which seats there are", quote(text))
    end
    if heading then ignore(heading.line, section) end
    return found_seats
end

return M
