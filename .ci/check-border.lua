-- Checks that the core never names the shop (docs/internals/architecture.md). No file of the core may mention one of
-- the shop's modules or files, and none may call or look up one of its commands. The linker checks the C functions when
-- it builds usher-core. The core's messages and help may not speak of the shop or send the reader to its pages, and the
-- core's pages of the manual may not use any of its terms.
-- With `--files MODULE`, this prints the shop's files that the module reaches by `require`.
local tree = dofile "lua/base/source_tree.lua"

--- These files may name the shop.
local EXEMPT = {
    ["^src/program/with_shop%.c$"] = "it assembles the program",
}

--- The texts of these files may speak of the shop, because they describe what both programs accept or store.
local DESCRIBING = {
    ["^lua/node/config/keys%.lua$"] = "configuration keys",
    ["^lua/features/[^/]+/types%.lua$"] = "the fields of responses",
    ["^lua/node/api/openapi%.lua$"] = "the field `guest` of a command",
    ["^lua/features/plugins/manifest%.lua$"] = "the sections of a plugin",
    ["^lua/features/plugins/permissions%.lua$"] = "the permissions of a plugin",
}

--- Words of the core that are also the names of the shop's commands, by file.
local HOMONYMS = {
    ["lua/features/access/commands/login_change.lua"] = "remove-code", -- A step of a login.
    ["lua/features/access/node/commands/login.lua"] = "remove-code",
    ["lua/features/bills/types.lua"] = "price-list", -- The source of a line.
    ["lua/features/plugins/permissions.lua"] = "early-access", -- A kind of permission.
    ["lua/policy/restaurant/restaurant_spec.lua"] = "reserve", -- The policy's own command.
}

local function is_shop(name) return tree.files[name].part == "shop" or name:find "^plugins/" ~= nil end

local function code_of(line) return (line:gsub("^%s*%-%-.*", ""):gsub(" %-%- .*", ""):gsub("^%s*/?%*.*", "")) end

-- ---- What the shop has ----

local function read(path)
    local file <close> = assert(io.open(path))
    return file:read "a"
end

--- Returns the pages below one entry of the manual's navigation.
local function pages_of(part)
    local pages = {}
    for page in read(".ci/mkdocs.yml"):match("\n  %- " .. part .. ":(.-)\n  %- "):gmatch "%S+%.md" do
        pages[#pages + 1] = page
    end
    return pages
end

local NAMES, shop_pages = { "shop", "staff page" }, {}
for _, page in ipairs(pages_of "The shop") do shop_pages["docs/" .. page] = true end

local modules, commands, core_commands = {}, {}, {}
for name in pairs(tree.files) do
    if tree.files[name].part == "shop" then modules[name] = true end
    for command in (name:find "^features/.*commands/" and tree.read(name) or ""):gmatch '%f[%w]name = "([%l-]+)"' do
        (is_shop(name) and commands or core_commands)[command] = true
    end
    local program = name:match "/programs/([%l_]+)$"
    if program then (is_shop(name) and commands or core_commands)[program:gsub("_", "-")] = true end
end
for command in pairs(core_commands) do commands[command] = nil end
for feature, part in pairs(tree.feature_parts()) do modules["features/" .. feature] = part == "shop" or nil end

--- Where code has the name of a command. One without a hyphen is too often an ordinary word or a field, so it counts
--- only where the code runs it, compares a command's name with it, or tells a user to type it.
local COMMAND_FORMS = { "%f[%w_-](%l+%-[%l-]*%l)%f[^%w_-]", '"usher:([%l-]+)', "`usher ([%l-]+)", "`(%l+) [%u-]",
    'words = { "(%l+)[" ]', 'command [=~]= "(%l+)"', 'call_within%([%w_]+, "(%l+)"' }
for runner in ("call must run read ask stream grants"):gmatch "%S+" do
    table.insert(COMMAND_FORMS, "%f[%w_]" .. runner .. '[ ({]+"(%l+)[" ]')
end

--- Returns what a line names of the shop, if anything.
local function named_in(line)
    for word in line:gmatch "[%a_][%w_./]*[./][%w_]+" do
        local name = word:gsub("%.lua$", ""):gsub("^lua/", ""):gsub("%.", "/")
        if word:find "^lua/shop/" or word:find "^src/shop/" then return word end
        -- `usher.codes` is also a command's call, and the manual's name for a library.
        local text = name:find "^usher/" and code_of(line) or line
        local is_of_shop = modules[name] or modules[name:match "^features/[^/]+" or ""]
        if is_of_shop and text:find(word, 1, true) then return word end
    end
    if line:find "BILL_SOURCE" or line:find "_USER " then return end -- Stored values, which may equal a command's name.
    local code = code_of(line)
    for _, pattern in ipairs(COMMAND_FORMS) do
        for name in code:gmatch(pattern) do
            if commands[name] then return "the command " .. name end
        end
    end
    for name in code:gmatch "%f[%w_.]usher%.([%l_]+) *[({]" do
        if commands[name:gsub("_", "-")] then return "the command " .. name end
    end
    return code:match '^#include "(shop/.*)"'
end

--- Returns what a text in a line of code says of the shop, if anything. Unlike a variable or a key, a name in a text
--- follows an article. The core may say that something needs the shop.
local function spoken_of(line)
    local code = code_of(line):gsub("/%* .*", ""):gsub("needs the shop", "")
    for page in code:gmatch "docs/[%w/-]+%.md" do
        if shop_pages[page] then return page end
    end
    for _, name in ipairs(NAMES) do
        for article in code:lower():gmatch("(%l+) " .. name .. "%f[^%w_-]") do
            if article == "the" or article == "a" then return "the " .. name end
        end
    end
end

-- ---- What a module reaches ----

if arg[1] == "--files" then
    local queue, seen = { arg[2] }, {}
    for _, name in ipairs(queue) do
        for module in tree.read(name):gmatch '%f[%w_]require *[(,]? *"([%w_.]+)"' do
            local required = module:gsub("%.", "/")
            if tree.files[required] and not seen[required] then seen[required], queue[#queue + 1] = true, required end
        end
    end
    local count = 0
    for _, name in ipairs(queue) do
        if is_shop(name) then
            count = count + 1
            print(name)
        end
    end
    print(("%s reaches %d files, %d of them in the shop"):format(arg[2], #queue - 1, count))
    os.exit(true)
end

-- ---- The core's files ----

local LIST = "git ls-files --cached --others --exclude-standard -- 'lua/*.lua' 'src/*.[ch]' 'src/*.lua' include "
    .. "':!lua/shop' ':!lua/plugins' ':!src/shop'"
local files, found = 0, 0
for path in assert(io.popen(LIST)):lines() do
    local file <close> = io.open(path)
    local is_checked, is_describing, number = file ~= nil, false, 0
    for pattern in pairs(EXEMPT) do is_checked = is_checked and not path:find(pattern) end
    for pattern in pairs(DESCRIBING) do is_describing = is_describing or path:find(pattern) ~= nil end
    files = files + 1
    for line in (is_checked and file:read "a" or ""):gmatch "([^\n]*)\n" do
        number = number + 1
        local named = named_in(line) or not is_describing and spoken_of(line)
        if named and named ~= "the command " .. (HOMONYMS[path] or "") then
            found = found + 1
            print(("%s:%d: the core names %s"):format(path, number, named))
        end
    end
end
if found > 0 then print "Move this code to the shop, or let the shop's feature declare it (lua/README.md)." end

-- ---- The core's part of the manual ----

local terms, plugins = {}, {}
-- A term with a remark in parentheses, such as "Pass (code)", is also an ordinary word.
for term in read("docs/sell/glossary.md"):match "|%-%-%-|(.*)":gmatch "\n| ([%a ]+) |" do
    terms[#terms + 1] = term:lower()
end
for name in pairs(tree.files) do plugins[name:match "^plugins/([^/]+)/" or ""] = true end

--- Returns what a paragraph or a block of code on a page names of the shop, if anything.
local function named_on(path, text)
    local code = text:find "^%s*```"
    for name in text:gmatch "plugin `([%l-]+)`" do
        if plugins[name] then return "the plugin " .. name end
    end
    for _, pattern in ipairs { "%$ [./]*usher[%l-]* ([%l-]+)", "@default> ([%l-]+)", "commands%.md#([%l-]+)" } do
        for name in text:gmatch(pattern) do
            if commands[name] then return "the command " .. name end
        end
    end
    -- A paragraph that begins like this may send the reader to the shop's part.
    local rest, is_pointer = text:gsub("^With the shop,", "")
    for target in (is_pointer == 0 and text or ""):gmatch "%]%(([^)#]+)" do
        local page = (path:gsub("[^/]*$", "") .. target):gsub("[^/]+/%.%./", "")
        if shop_pages[page] then return page end
    end
    rest = rest:gsub("%]%b()", "]")
    local prose = code and "" or rest:gsub("`.-`", ""):gsub("%s+", " "):lower()
    -- A term counts in code and in output too. There, a "shop" is the reader's own.
    for list, words in pairs { [NAMES] = prose, [terms] = (rest:gsub("%s+", " ")):lower() } do
        for _, term in ipairs(list) do
            if words:find("%f[%w]" .. term .. "s?%f[%W]") then return "the term " .. term end
        end
    end
    for line in rest:gmatch "[^\n]+" do
        local named = named_in(line)
        if named then return named end
    end
end

local pages, found_in_code = pages_of "The core", found
for _, page in ipairs(pages) do
    local path, number, first, lines, in_code = "docs/" .. page, 0, 1, {}, false
    for line in (read(path) .. "\n"):gmatch "([^\n]*)\n" do
        number = number + 1
        if line:find "^%s*```" then in_code = not in_code end
        if not in_code and (line == "" or line:find "^|") then
            local named = named_on(path, table.concat(lines, "\n"))
            if named then
                found = found + 1
                print(("%s:%d: the core names %s"):format(path, first, named))
            end
            lines, first = {}, line == "" and number + 1 or number
        end
        if line ~= "" then lines[#lines + 1] = line end
    end
end
if found > found_in_code then print "Move this text to the shop's part of the manual, in docs/sell." end

print(("border: %d files and %d pages of the core, %d references to the shop"):format(files, #pages, found))
os.exit(files > 0 and #pages > 0 and found == 0)
