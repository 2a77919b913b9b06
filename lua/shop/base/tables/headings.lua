--- Compares the headings of a file with those of fields.
local amounts = require "base.cells.amounts"
local vocabulary = require "base.tables.vocabulary"
local words = require "base.cells.words"

local M = {}

local HEADING_BYTES_MAX, WORDS_MAX, STEM_BYTES_MIN = 100, 10, 5

local PARTICLES = words.set "of the de la du d l del da do di der"

--- How well a heading names a field: it is one of the field's, it has one with neutral words, or with other words.
M.EXACT, M.QUALIFIED, M.PARTIAL = 3, 2, 1

local function bare_word(word) return PARTICLES[word:sub(1, -2)] and "" or word end

--- For a list of entries with commas between them, the position of each entry by its key. An entry that ends in `?`
--- has a negative one.
---@type table<string, table<string, integer>>
M.ranks = words.memo(function(list)
    local ranks, count = {}, 0
    for entry in list:gmatch "[^,]+" do
        local key = words.key(entry)
        count = count + 1
        for _, form in ipairs { key, words.key((entry:gsub("%f[%w\128-\255]%l+[ ']", bare_word))) } do
            if form ~= "" then ranks[form] = ranks[form] or entry:find "%?%s*$" and -count or count end
        end
    end
    return ranks
end)

---@class Heading
---@field key string Its letters and digits, without a currency.
---@field bare string The same without words such as "of".
---@field words string[]
---@field currency? string The currency that it names, as in "Amount (EUR)".
---@field is_utc boolean Whether it ends as "Created (UTC)" does.
---@field is_percent boolean Whether it has a percent sign.

---@param cell string
---@return Heading
function M.parse(cell)
    local list, currency = {}, nil
    cell = #cell <= HEADING_BYTES_MAX and words.normalize(cell) or ""
    cell = cell:gsub("’", " "):gsub("°", " "):gsub("€", " EUR "):gsub("£", " GBP "):gsub("(%l)(%u)", "%1 %2")
    for word in cell:gmatch "[%w\128-\255]+" do
        local code = list[1] and amounts.currency(word)
        if code and (list[#list] == "in" or list[#list] == "en") and list[2] then list[#list] = nil end
        if code then currency = code elseif #list < WORDS_MAX then list[#list + 1] = words.fold(word) end
    end
    local bare = {}
    for _, word in ipairs(list) do bare[#bare + 1] = not PARTICLES[word] and word or nil end
    return { key = table.concat(list), bare = table.concat(bare), words = list, currency = currency,
        is_utc = list[#list] == "utc" or list[#list] == "gmt", is_percent = cell:find "%%" ~= nil }
end

--- Returns whether a heading has one of the words in a list, also as the start or the end of a compound word.
---@param heading Heading|{ words: string[] }
---@param list? string
---@return boolean
function M.mentions(heading, list)
    local ranks = M.ranks[list or ""]
    for _, word in ipairs(heading.words) do
        if ranks[word] then return true end
        for length = STEM_BYTES_MIN, #word - 1 do
            if (ranks[word:sub(1, length)] or 0) > 0 or (ranks[word:sub(-length)] or 0) > 0 then return true end
        end
    end
    return false
end

local function is_neutral(list, first, last)
    for i, word in ipairs(list) do
        if (i < first or i > last) and not M.ranks[vocabulary.NEUTRAL][word] then return false end
    end
    return true
end

--- Returns the best rank of a heading that starts with a word, which may be cut short, and ends in a word for "number".
local function numbered(ranks, start)
    local best
    for key, rank in pairs(#start >= 3 and ranks or {}) do
        if rank > 0 and key:sub(1, #start) == start and key:find "num[bm]er$" then
            best = math.min(best or rank, rank)
        end
    end
    return best
end

--- Returns how well a heading names a field, or nil, and the rank of the field's heading that it has.
---@param heading Heading
---@param field table
---@return integer? level
---@return integer rank Negative if the cells must fit too.
function M.match(heading, field)
    local ranks, list = M.ranks[field.headings], heading.words
    if ranks[heading.key] then return M.EXACT, ranks[heading.key] end
    if ranks[heading.bare] then return M.EXACT, ranks[heading.bare] end
    if M.mentions(heading, field.never) then return nil, 0 end
    if (field.type == "code" or field.concept == "event") and #list == 2 then
        for i, word in ipairs(list) do
            local rank = M.ranks[vocabulary.NUMBERED][word] and (ranks[list[3 - i]] or numbered(ranks, list[3 - i]))
            if rank then return M.QUALIFIED, rank end
        end
    end
    local level, best = nil, 0
    for first = 1, #list do
        for last = first, #list do
            local rank = ranks[table.concat(list, "", first, last)]
            local own = rank and (is_neutral(list, first, last) and M.QUALIFIED or M.PARTIAL)
            if own and (own > (level or 0) or own == level and math.abs(rank) < math.abs(best)) then
                level, best = own, rank
            end
        end
    end
    if level then return level, best end
    return M.mentions(heading, field.headings) and M.PARTIAL or nil, 99
end

--- Returns whether a heading that has a word for "status" also names something that the rows are not.
---@param heading Heading
---@param field table The status.
---@return boolean
function M.names_other(heading, field)
    local own = vocabulary.OWN_STATUS .. "," .. (field.subject or "")
    for _, word in ipairs(heading.words) do
        local rest = word:gsub("status$", "") -- Of a compound word.
        local is_plain = rest == "" or PARTICLES[word] or word:find "^%d+$" or M.ranks[field.headings][word]
        if not (is_plain or M.mentions({ words = { rest } }, own)) then return true end
    end
    return false
end

--- Returns whether a heading has one of a field's `telling` words, also if a space or a hyphen divides it.
---@param heading Heading
---@param field table
---@return boolean
function M.tells(heading, field)
    for i, word in ipairs(field.telling and heading.words or {}) do
        if M.ranks[field.telling][word .. (heading.words[i + 1] or "")] then return true end
    end
    return M.mentions(heading, field.telling)
end

--- Returns whether a heading is exactly that of another known field, or of a column that does not matter.
---@param heading Heading
---@param except? string The name of a known field.
---@param suits? fun(field: table): boolean Whether the cells suit a known field. Otherwise its heading does not count.
---@return boolean
function M.is_known(heading, except, suits)
    for name, field in pairs(vocabulary.FIELDS) do
        local ranks = M.ranks[field.headings]
        if name ~= except and (ranks[heading.key] or ranks[heading.bare] or 0) > 0 and (not suits or suits(field)) then
            return true
        end
    end
    return M.ranks[vocabulary.HARMLESS][heading.key] ~= nil
end

--- Returns "ended" for a heading such as "Refunded at", and "valid" for one such as "Paid".
---@param heading Heading
---@return "ended"|"valid"|nil
function M.flag(heading)
    for _, stem in ipairs(vocabulary.ENDED_STEMS) do
        if heading.key:find(stem, 1, true) then return "ended" end
    end
    return M.ranks[vocabulary.VALID_HEADINGS][heading.key:gsub("^is", "")] and "valid" or nil
end

--- Like `flag`, but returns nil unless the heading also tells what a "yes" means.
---@param heading Heading
---@return "ended"|"valid"|nil
function M.direction(heading)
    for _, word in ipairs(heading.words) do
        for _, ending in ipairs(vocabulary.ABILITIES) do
            if word:find(ending) then return nil end
        end
    end
    return not M.mentions(heading, vocabulary.NEGATIONS) and M.flag(heading) or nil
end

return M
