--- Draws hosts, names, titles and file names for the end-to-end specs, so that no fault can hide behind "Ann" and
--- "tickets.example". USHER_DATA_SEED selects other values. A value depends only on the seed and on its `key`, so a
--- test gets the same one when it runs alone.
local M = {}

local SEED = os.getenv "USHER_DATA_SEED" or "1"
local LETTERS = "abcdefghijklmnopqrstuvwxyz"
-- Accented Latin, Greek, Cyrillic, Hebrew, Arabic, Devanagari, Hangul and Han. The last letter takes four bytes.
local SCRIPTS = { "àåçéğıłñőßøžþ", "αβγδεζηθλξπσω", "абвгджзилфцщя", "אבגדהוזחטלמשת", "ابتجدرسشعفقلم", "कखगचजटडतदनपबम",
    "김이박최정강조윤장임한", "王李张陈山田中村𠮷" }

local is_seed_shown = false

--- Returns a function that shuffles a list in place. It leaves math.random to the specs.
local function shuffler(kind, key)
    if not is_seed_shown then print("# USHER_DATA_SEED=" .. SEED) end -- ctest shows this if the spec fails.
    is_seed_shown = true
    local state = 0
    for _, byte in ipairs { ("%s %s %s"):format(SEED, kind, key):byte(1, -1) } do state = state * 1000003 ~ byte end
    return function(list)
        for i = #list, 2, -1 do
            state = state * 6364136223846793005 + 1442695040888963407
            local k = (state >> 33) % i + 1
            list[i], list[k] = list[k], list[i]
        end
        return list
    end
end

local function word(shuffle, alphabet, length)
    local letters = {}
    for letter in alphabet:gmatch(utf8.charpattern) do letters[#letters + 1] = letter end
    return table.concat(shuffle(letters), "", 1, length)
end

local function foreign_words(shuffle, count)
    local words = shuffle { table.unpack(SCRIPTS) }
    for i, script in ipairs(words) do words[i] = word(shuffle, script, 3) end
    return table.unpack(words, 1, count)
end

--- Returns a host name that has every letter from a to z, a digit and a hyphen.
---@param key? any
---@param domain? string The default is "example". Browsers reach every name below "localhost".
---@return string
function M.host(key, domain)
    local shuffle = shuffler("host", key)
    local all, digit = word(shuffle, LETTERS), word(shuffle, "0123456789", 1)
    return ("%s.%s-%s%s.%s"):format(all:sub(1, 9), all:sub(10, 17), all:sub(18), digit, domain or "example")
end

--- Returns an email address in ASCII.
---@param key? any
---@return string
function M.email(key)
    local all = word(shuffler("email", key), LETTERS)
    return ("%s.%s+%s@%s"):format(all:sub(1, 4), all:sub(5, 10), all:sub(11, 13), M.host(key))
end

--- Returns the name of a person, a company or a place, with four scripts and at most 60 bytes.
---@param key? any
---@return string
function M.name(key)
    local shuffle = shuffler("name", key)
    local all = word(shuffle, LETTERS)
    return ("%s'%s%s %s-%s %s"):format(all:sub(1, 1):upper(), all:sub(2, 2):upper(), all:sub(3, 14),
        foreign_words(shuffle, 3))
end

--- Returns a title that has every letter from a to z, every script, and signs that mean something in other formats.
---@param key? any
---@return string
function M.title(key)
    local shuffle = shuffler("title", key)
    local all = word(shuffle, LETTERS)
    return ('%s: 100%% %s & "%s", %s (%s) %s; %s <%s> %s / %s 🎭'):format(all:sub(1, 13):upper(), all:sub(14),
        foreign_words(shuffle, #SCRIPTS))
end

--- Returns a file name without an extension or a space, with every letter from a to z and three more scripts.
---@param key? any
---@return string
function M.file_name(key)
    local shuffle = shuffler("file", key)
    return ("%s_%s%%s&%s'(%s)"):format(word(shuffle, LETTERS), foreign_words(shuffle, 3))
end

return M
