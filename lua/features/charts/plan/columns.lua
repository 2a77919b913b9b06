--- Works out what the columns of a table mean, from its header or from the --columns option.
local report = require "base.cells.report"
local words = require "base.cells.words"

local M = {}

M.HEADER_LINES = 50 -- The header is sought only in this many leading non-empty lines.

--- Describes the role of each column in a table of seats, such as "row" or "category".
---@class PlanLayout
---@field at table<string, integer> the column of each role
---@field halls integer[] all columns that identify a hall
---@field blocks integer[] further columns that divide a section, such as "block" beside "stand"
---@field names string[] the header's cells; empty without a header
---@field header integer the header's index among the lines, or 0
---@field score integer the number of columns that were recognised
---@field guessed table<integer, string> the roles of columns whose names are ambiguous
---@field ignored table<integer, true> the columns that the user asked to ignore
---@field plural? boolean true if the seat column may hold a count, like "seats"
---@field plural_rows? boolean Whether the header is a plural such as "rows", so that its cells may be counts.
---@field cells? integer[] in a grid, the columns that hold one seat each
---@field ruler? table<integer, string> in a grid, the seat number above each column

-- The roles that a column can have.
local ROLES = { "hall", "level", "section", "row", "seat", "first", "last", "count", "label", "category", "x", "y",
    "accessible", "companion", "restricted", "aisle", "alias", "table", "capacity", "numbering", "first_row",
        "last_row" }

--- Inverts a map from column role to space-separated header names into a map from name to role.
local function role_by_name(lists)
    local roles = {}
    for role, names in pairs(lists) do
        for name in names:gmatch "%S+" do roles[name] = role end
    end
    return roles
end

local PLURAL_SEATS = "seats platze sitze sitzplatze sieges fauteuils asientos butacas plazas localidades seatsinrow "
local PLURAL, PLURAL_ROWS = words.set(PLURAL_SEATS .. "places"), words.set "rows reihen rangs rangees filas"

local PLAIN = role_by_name {
    hall = "hall room auditorium screen theater theatre cinema venue saal raum kino salle sala",
    level = "level floor ebene etage niveau nivel planta piso",
    section = [[section sectionname block zone sector stand bereich sektor abschnitt secteur bloc tribune seccion zona
        bloque]],
    row = "row rowname rownumber rownum rowno reihe sitzreihe rangee fila rows reihen rangs rangees filas",
    seat = PLURAL_SEATS .. [[seat seatnumber seatnum seatno platz sitz sitzplatz siege fauteuil asiento butaca localidad
        seatnumbers seatrange platznummern]],
    first = [[firstseat seatfrom fromseat startseat seatstart firstnumber startnumber seatfirst seatsfrom ersterplatz
        platzvon vonplatz premiereplace premiersiege primerasiento primerabutaca asientoinicial asientodesde]],
    last = [[lastseat seatto toseat endseat seatend lastnumber endnumber seatlast seatsto letzterplatz platzbis bisplatz
        derniereplace derniersiege ultimoasiento ultimabutaca asientofinal asientohasta]],
    count = [[count seatcount seatscount numberofseats noofseats numseats numofseats seatsperrow totalseats anzahl
        anzahlplatze anzahlsitze anzahlderplatze platzanzahl platzeproreihe nombredeplaces nombredesieges nbplaces
        nbdeplaces cantidad cantidaddeasientos numerodeasientos numerodebutacas asientosporfila]],
    first_row = "firstrow rowfrom fromrow startrow rowstart reihevon vonreihe",
    last_row = "lastrow rowto torow endrow rowend reihebis bisreihe",
    numbering = "numbering oddeven parity nummerierung numerotation numeracion",
    label = "label seatlabel",
    category = [[category categoryname categorylabel pricecategory pricezone pricezonename kategorie preiskategorie
        platzkategorie preisgruppe preisklasse preisstufe priceband pricegroup priceclass categorie categoriedeprix
        categoria categoriadeprecio]],
    x = "x xm xcoord posx xpos positionx xposition",
    y = "y ym ycoord posy ypos positiony yposition",
    accessible = [[accessible isaccessible wheelchair rollstuhl wheelchairaccessible iswheelchair rollstuhlplatz
        barrierefrei pmr fauteuilroulant accesible silladeruedas]],
    companion = "companion iscompanion companionseat begleitung begleitperson accompagnateur acompanante",
    restricted = [[restricted restrictedview hasrestrictedview obstructedview sichteinschrankung sichtbehindert
        visibilitereduite visibilidadreducida]],
    alias = "alias guid uuid seatid seatguid seatcode",
    table = "table tisch mesa",
    aisle = "aisle aisleafter",
    capacity = "capacity places kapazitat capacite capacidad aforo",
}

--- Column headers with more than one meaning, such as "area". A column with such a header gets its role only if no
--- other column has an unambiguous header for that role.
local AMBIGUOUS = role_by_name {
    section = "area",
    row = "rang",
    seat = "number no nr col column num nummer numero place plaza",
    first = "first from start von de desde",
    last = "last to end bis a hasta",
    count = "quantity qty nombre",
    alias = "id",
    category = "pricelevel pricetier tier type class band cat typ klasse pk tarif classe tipo clase tarifa tickettype",
}

local ENDINGS = { "", "name", "label", "letter", "number", "nummer", "num", "no", "nr", "code", "id" }
local PREFIXES = { "seat", "platz", "sitz", "numerodela", "numerodu", "numerode", "numero", "nomdela", "nomde",
    "nombredela", "nombrede", "node", "nde", "no", "n" }
-- French and Spanish for "of the seat", without spaces. They end headers such as "type de place".
local SUFFIXES = { "deplace", "desiege", "deasiento", "debutaca" }
local TAKES_ENDING = words.set "hall level section row seat category table"
-- A column with one of these headers normally holds the row or the category. If another column already has that role,
-- the column is read as the level (floor) instead.
local LEVEL_IF_SPARE = words.set "rang tier"
local AMBIGUOUS_RANK = 100 -- This is added to the rank of an ambiguous header (see role_of).
local OPTION_RANK = -1 -- A column named in --columns gets this rank, which beats that of any header.

--- Returns the column role (such as "row") that a normalized header suggests, and whether the header is ambiguous.
--- The tables PLAIN and AMBIGUOUS map headers to roles. A header can also match after a prefix or suffix is removed.
local function stem_role(stem)
    if PLAIN[stem] or AMBIGUOUS[stem] then return PLAIN[stem] or AMBIGUOUS[stem], not PLAIN[stem] end
    for _, prefix in ipairs(PREFIXES) do
        local rest = stem:sub(1, #prefix) == prefix and stem:sub(#prefix + 1) or ""
        -- The text after the prefix must be longer than one letter, so "x" or "a" does not match.
        if #rest > 1 and (PLAIN[rest] or AMBIGUOUS[rest]) then
            return PLAIN[rest] or AMBIGUOUS[rest], not PLAIN[rest]
        end
    end
    -- Remove a suffix such as "de place", and check whether the rest of the header means "category".
    for _, suffix in ipairs(SUFFIXES) do
        local rest = stem:sub(-#suffix) == suffix and stem:sub(1, -#suffix - 1) or ""
        if (PLAIN[rest] or AMBIGUOUS[rest]) == "category" then return "category", not PLAIN[rest] end
    end
end

--- Returns the column role (such as "row") that a header suggests, and a rank. If several columns suggest the same
--- role, the column with the lowest rank gets it.
local function role_of(name)
    if #name > 60 or not name:find "^%D*$" then return nil end -- No known header is long or has a digit.
    local key = words.key(name)
    if PLAIN[key] then return PLAIN[key], 0 end -- An exact match of a known header gets the best rank.
    -- Remove an ending such as "name" or "number" from the column header, and look up the rest. Endings that come
    -- earlier in ENDINGS are better matches. The first ending is "", which removes nothing.
    for rank, ending in ipairs(ENDINGS) do
        if #key > #ending and (ending == "" or key:sub(-#ending) == ending) then
            local role, ambiguous = stem_role(key:sub(1, #key - #ending))
            if role and (ending == "" or TAKES_ENDING[role]) then
                return role, ambiguous and rank + AMBIGUOUS_RANK or rank
            end
        end
    end
    -- Text in parentheses at the end of the header is ignored, as in "Price (EUR)".
    local without_remark = name:match "^(.-%S)%s*%b()$"
    if without_remark then return role_of(without_remark) end
end

--- Returns a PlanLayout in which no column has a role yet. `names` are the header's cells, and `header` is the index of
--- the header line, or 0 if there is no header.
local function new_layout(names, header)
    return { at = {}, halls = {}, blocks = {}, guessed = {}, ignored = {}, names = names, header = header, score = 0 }
end

--- Records in `layout` that a column has a role, such as "row" or "seat", and adds 1 to the layout's score. Only the
--- roles "hall", "section" and "ignore" can be given to several columns.
local function assign(layout, role, column)
    if role == "ignore" then
        layout.ignored[column] = true
    elseif role == "hall" then
        layout.halls[#layout.halls + 1] = column
    elseif role == "section" and layout.at.section then
        -- A second or later section column names a subdivision of the section, called a block.
        layout.blocks[#layout.blocks + 1] = column
    else
        layout.at[role] = column
    end
    layout.score = layout.score + 1
end

--- Decides which columns give the seats. `layout.at` maps each role, such as "seat" or "first", to a column. If two
--- roles conflict, the less certain role is removed. For example, columns named "start" and "end" beside a "seat"
--- column probably hold times, not seat numbers. The function also records which roles were guessed, and whether the
--- seat and row headers are plurals. `ranks` has the rank of each role that was derived from a header.
local function resolve_seat_roles(layout, ranks)
    local at = layout.at
    --- Returns the rank of a role's column. The lower the rank, the more certain the role. A column named in --columns
    --- has the lowest rank, and a role without a column has an infinite rank.
    local function rank(role)
        if not at[role] then return math.huge end
        return ranks[role] or OPTION_RANK
    end
    local function is_uncertain(role) return rank(role) > AMBIGUOUS_RANK end
    --- Returns whether to read the seats from the range columns ("first", "last", "count") instead of the "seat"
    --- column. The range columns are used in two cases:
    --- - The "seat" column's header has several possible meanings, but a range column's header has only one.
    --- - The option --columns names "first" or "last", and does not name "seat".
    local function range_beats_seat()
        local range_rank = math.min(rank "first", rank "last", rank "count")
        if is_uncertain "seat" then return range_rank < AMBIGUOUS_RANK end
        return range_rank < rank "seat" and (rank "first" == OPTION_RANK or rank "last" == OPTION_RANK)
    end
    -- Record whether the seat column's header is a plural such as "seats". Such a column may hold counts.
    layout.plural = at.seat and PLURAL[words.key(layout.names[at.seat] or "")]
    -- Ignore a column with an ambiguous header, such as "start" or "end", unless another column gives the other end or
    -- the length of the seat range.
    if not at.last and not at.count and not layout.plural and is_uncertain "first" then at.first = nil end
    if not at.first and is_uncertain "last" then at.last = nil end
    if at.seat and layout.plural and (at.first or at.last) then
        -- Another column gives each row's first or last seat, so treat the column "seats" as the number of seats.
        at.count, at.seat = at.count or at.seat, nil
    elseif at.seat and range_beats_seat() then
        at.seat = nil
    elseif at.seat then
        at.first, at.last = nil, nil
    end
    -- A range of rows needs both of its ends, and is ignored if there is a "row" column.
    if not (at.first_row and at.last_row) or at.row then at.first_row, at.last_row = nil, nil end
    for role, column in pairs(at) do
        local key = words.key(layout.names[column] or "")
        -- Record the roles that were guessed from an ambiguous header, so that the user gets a warning. Skip headers
        -- that start with "nu", "no" or "nr", which usually mean "number".
        local is_number = key:find "^n[uor]" -- The header starts with "nu", "no" or "nr".
        if (ranks[role] or 0) > AMBIGUOUS_RANK and not is_number then layout.guessed[column] = role end
    end
    layout.plural_rows = at.row and PLURAL_ROWS[words.key(layout.names[at.row] or "")]
end

--- Assigns roles, such as "row", to the columns whose headers are known names. If several columns suggest the same
--- role, the most suitable one gets it. The columns in the set `taken` are skipped.
local function assign_by_name(layout, taken)
    local found = {} -- The role that each column's header suggests.
    local best, ranks = {}, {} -- For each role, the most suitable column and its rank, where lower is better.
    local chosen_halls = #layout.halls > 0 -- Whether --columns has already named the hall columns.
    for column, name in ipairs(layout.names) do
        local role, rank = role_of(name)
        if role and not taken[column] and not layout.at[role] then
            found[column] = role
            if rank < (ranks[role] or math.huge) then best[role], ranks[role] = column, rank end
        end
    end
    for role, column in pairs(best) do
        if role ~= "hall" then assign(layout, role, column) end
    end
    for column, name in ipairs(layout.names) do
        local role = found[column]
        local is_spare = role and column ~= best[role] -- Another column suits the role better.
        -- Several columns can together identify a hall or a section. Assign all columns with the role "hall", unless
        -- --columns has already chosen them. Also assign the remaining columns with the role "section".
        if role == "hall" and not chosen_halls or role == "section" and is_spare then
            assign(layout, role, column)
        elseif is_spare and not layout.at.level and LEVEL_IF_SPARE[words.key(name)] then
            -- A header such as "tier" can also mean the level (floor). Its usual role is taken, so use it as the level.
            assign(layout, "level", column)
            layout.guessed[column] = "level"
        end
    end
    resolve_seat_roles(layout, ranks)
end

--- Returns the seat number from a column header in a grid, which is a table with one column per seat. "7" and "Seat 7"
--- give "7". A single capital letter such as "C" is returned as it is. Any other header gives nil.
---@param name string
---@return string|nil
function M.ruler_number(name)
    local word, number = name:match "^(%D*)(%d+)$"
    if number then return (word == "" or words.SEAT[words.key(word)]) and number or nil end
    return name:match "^%u$"
end

--- Reads the header cells `names` of a seating grid, which has one column per seat. Returns a map from column to seat
--- label. The labels are either numbers (at least two) or letters. Returns nil if the header has no such labels.
local function find_ruler(names)
    local numbers, letters, number_count, joined_letters = {}, {}, 0, ""
    for column, name in ipairs(names) do
        local seat = M.ruler_number(name)
        if seat and seat:find "%d" then
            numbers[column], number_count = seat, number_count + 1
        elseif seat then
            letters[column], joined_letters = seat, joined_letters .. seat
        end
    end
    if number_count >= 2 then return numbers end
    -- Single letters are treated as seats only if the first two of them are A and B.
    return joined_letters:find "^AB" and letters or nil
end

-- ---- The --columns option ----

local USAGE = "write ROLE=COLUMN pairs, such as row=Line,seat=3, or every column's role in order, such as "
    .. "section,row,seat,-,category"

--- Returns the column role that a word in --columns names, or nil if it is unknown.
local function option_role(word)
    local key = words.key(word)
    if key == "" or key == "ignore" then return "ignore" end -- A word such as "-" has an empty key.
    for _, role in ipairs(ROLES) do
        if key == words.key(role) then return role end
    end
    return key == "seats" and "seat" or nil
end

--- Parses the --columns option into entries with a role and a column's name or number. Each comma-separated part is
--- ROLE=COLUMN, COLUMN=ROLE, or only a role, which then applies to the column at the part's position.
---@param option string|nil
---@return { role: string, column: string|integer }[]
function M.parse_option(option)
    local entries, seen = {}, {}
    for part in (option and option .. "," or ""):gmatch "([^,]*)," do
        local left, right = part:match "^([^=]*)=(.*)$"
        -- Convert COLUMN=ROLE to ROLE=COLUMN, so that `left` is the role and `right` is the column.
        if left and not option_role(left) then left, right = right, left end
        local role = option_role(left or part)
        if not role then
            report.reject("--columns", nil, "the roles are " .. table.concat(ROLES, ", ") .. " and ignore",
                "%s names no role", report.quote(part))
        elseif seen[role] and role ~= "ignore" and role ~= "hall" and role ~= "section" then
            -- Only those three roles can be given to several columns.
            report.reject("--columns", nil, USAGE, "the role '%s' is given twice", role)
        end
        ---@type any
        local column = #entries + 1 -- The default column is the part's position in the option.
        if right then
            column = words.trim(right)
            -- 1 to 9999 is a column number. Anything else is a header name.
            if column:find "^[1-9]%d?%d?%d?$" then column = tonumber(column) end
        end
        entries[#entries + 1], seen[role] = { role = role, column = column }, true
    end
    return entries
end

--- Returns the number of a column that is given by number or by header. An exact header wins over a similar one.
local function find_column(names, wanted)
    if type(wanted) == "number" then return wanted end
    local key, similar = words.key(wanted), nil
    for column, name in ipairs(names) do
        if name == wanted then return column end
        if not similar and key ~= "" and words.key(name) == key then similar = column end
    end
    return similar
end

--- Interprets the cells `names` as a table's header, and returns the resulting column layout. `mapping` is the parsed
--- --columns option. If the header lacks a column that `mapping` names, the first such column is the second result.
---@param names string[]
---@param mapping { role: string, column: string|integer }[]
---@param index integer the index of the header line
---@return PlanLayout layout
---@return string|nil missing
function M.of_header(names, mapping, index)
    local layout, taken, missing = new_layout(names, index), {}, nil
    for _, entry in ipairs(mapping) do
        local column = find_column(names, entry.column)
        if column then
            assign(layout, entry.role, column)
            taken[column] = true
            -- `score` rates how much this line looks like a header, and assign() has just added 1 to it. Undo that if
            -- the user chose the column by number and the cell is not a known column name.
            local is_chosen_by_number = column == entry.column
            if is_chosen_by_number and not role_of(names[column] or "") then layout.score = layout.score - 1 end
        elseif not missing then
            missing = entry.column --[[@as string]] -- A column that is given by number is always found.
        end
    end
    -- In a grid, the header has a seat number above each column (1, 2, 3, ...). `layout.ruler` holds these numbers.
    -- A sheet that has a "seat" column is not a grid.
    layout.ruler = not layout.at.seat and find_ruler(names) or nil
    for column in pairs(layout.ruler or {}) do taken[column] = true end
    assign_by_name(layout, taken)
    if layout.ruler and (layout.at.row or layout.at.table) and not layout.at.seat then
        layout.score = layout.score + 1
    else
        layout.ruler = nil
    end
    return layout, missing
end

--- Returns a true value if the layout has enough columns to describe seats or standing areas.
--- `layout.ruler` is set if the header has a seat number above each column. `layout.halls` lists the hall columns.
local function has_seats(layout)
    local at = layout.at -- Maps each role, such as "row", to its column number.
    if at.row or at.seat or at.label or at.first or at.last or at.first_row then return true end
    local has_tables = at.table and (at.count or layout.ruler)
    local has_areas = at.capacity and (at.section or at.table)
    local has_seat_ids = at.alias and (at.section or layout.halls[1])
    return has_tables or has_areas or has_seat_ids
end

--- Finds the table's header, which is the line with the most known column names, and returns its layout or nil. In a
--- tie, the earlier line wins. The header must have at least two known names, enough columns to describe seats, and
--- every column that --columns (`mapping`) names.
---@param lines PlanLine[]
---@param mapping { role: string, column: string|integer }[]
---@return PlanLayout|nil
function M.find_header(lines, mapping)
    local best
    for index = 1, math.min(#lines, M.HEADER_LINES) do
        local layout, missing = M.of_header(lines[index], mapping, index)
        local score_to_beat = best and best.score or 1
        if not missing and has_seats(layout) and layout.score > score_to_beat then best = layout end
    end
    return best
end

--- Builds a table's layout from the parsed --columns option (`mapping`), when automatic header detection has failed.
--- Looks for a header line that matches `mapping`. If there is none, uses only the columns that are given by number.
--- Rejects the plan if a named column does not exist or no column holds the seats.
---@param lines PlanLine[]
---@param mapping { role: string, column: string|integer }[] not empty
---@return PlanLayout
function M.of_mapping(lines, mapping)
    local widest, names_a_column = lines[1], false
    for _, pair in ipairs(mapping) do names_a_column = names_a_column or type(pair.column) == "string" end
    for index = 1, math.min(#lines, M.HEADER_LINES) do
        local layout, missing = M.of_header(lines[index], mapping, index)
        -- If all columns are given by number, only a line without digits can be the header.
        local may_be_header = names_a_column or not table.concat(lines[index]):find "%d"
        if not missing and layout.score > 0 and has_seats(layout) and may_be_header then return layout end
        if #lines[index] > #widest then widest = lines[index] end
    end
    -- No line is a header, so use an empty one. Only the columns that are given by number are then found.
    local layout, missing = M.of_header({}, mapping, 0) -- `missing` is the name of a column that was not found.
    if missing then
        -- --columns refers to a column by its name, but no header line was found. Treat the line with the most cells
        -- as the header, and report a column name that this line lacks.
        missing = select(2, M.of_header(widest, mapping, 0))
        if missing then
            report.reject("--columns", nil, "the columns are " .. report.list(widest), "there is no column %s",
                report.quote(missing))
        end
    end
    if missing or not has_seats(layout) then report.reject("--columns", nil, USAGE, "no column holds the seats") end
    local column = layout.at.seat or layout.at.first or layout.at.last or layout.at.count or layout.at.label
    -- If the first line has a word (two or more characters, no digits) in the column that holds the seats, treat that
    -- line as the header.
    if column and (lines[1][column] or ""):find "^%D%D+$" then layout.header, layout.names = 1, lines[1] end
    return layout
end

--- Returns the column layout of a grid without a header. `at` maps roles, such as "row", to column numbers.
---@param at table<string, integer>
---@return PlanLayout
function M.of_roles(at)
    local layout = new_layout({}, 0)
    layout.at = at
    return layout
end

return M
