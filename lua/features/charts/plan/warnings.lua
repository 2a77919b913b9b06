--- Checks a finished plan for things that are allowed but are usually mistakes, and for unusable aliases.
local report = require "base.cells.report"
local words = require "base.cells.words"

--- Returns the seats of a row, or none if the row only has a count of seats.
---@return PlanSeat[]
local function listed_seats(row) return type(row.seats) == "table" and row.seats or {} end

local M = {}

local quote = report.quote

local ALIAS_BYTES_MAX = 128
local TYPO_NAMES_MAX = 500 -- Only this many names are checked for typos, because that check is expensive.

--- Returns the variants of a name, for finding typos. One variant is the name in lower case without accents. Each other
--- variant also has one letter deleted from a word of four or more letters. Two names that differ by one typo share a
--- variant. Shorter words are not varied, because "Block A" and "Block B" differ on purpose.
local function variants_of(name)
    local text = words.fold(name)
    local variants = { text }
    for from, to in text:gmatch "()%a%a%a%a+()" do
        for i = from, to - 1 do variants[#variants + 1] = text:sub(1, i - 1) .. text:sub(i + 1) end
    end
    return variants
end

--- Adds warnings about section or category names that are probably misspelled: names that differ only in case, accents,
--- dots or spaces, and names used by a single row that are one typo from another name. It also warns about HTML in a
--- name. `uses` lists each name with its number of rows, and `kind` is "sections" or "categories".
local function note_spellings(uses, kind, notes)
    local by_key, by_variant = {}, {}
    for i, use in ipairs(uses) do
        -- "Upper Circle", "upper_circle" and "Upper circle." all get the key "uppercircle".
        local key = words.fold(use.name):gsub("%.$", ""):gsub("(%a)[%s_%.]+", "%1")
        local other = by_key[key] -- An earlier name that resembles this one.
        by_key[key] = other or use
        -- A variant is the name with at most one letter deleted. Two names that differ by one typo share a variant.
        for _, variant in ipairs(i <= TYPO_NAMES_MAX and variants_of(use.name) or {}) do
            local first = by_variant[variant] or use -- The first name that had this variant.
            if first ~= use and (first.rows == 1 or use.rows == 1) then other = other or first end
            by_variant[variant] = first
        end
        if use.name:find "<%a+>" or use.name:find "&%a+;" then
            notes:note(use.where, nil, "the name %s contains HTML and was kept as it is", quote(use.name))
        end
        if other then
            -- Point to the name that fewer rows use, because it is more likely the misspelled one.
            notes:note((other.rows < use.rows and other or use).where, nil,
                "%s and %s are two %s; if they are the same, spell them alike", quote(other.name), quote(use.name),
                kind)
        end
    end
end

--- Counts how many rows use each name. Returns an empty list, and a function(name, row) that records one use. The
--- function keeps one list entry per name, with the `name`, the number of `rows`, and `where` the name was first used.
local function use_counter()
    local uses, by_name = {}, {}
    return uses, function(name, row)
        local use = by_name[name]
        if not use then
            use = { name = name, rows = 0, where = row.where }
            uses[#uses + 1], by_name[name] = use, use
        end
        if use.last ~= row then use.rows, use.last = use.rows + 1, row end -- Count each row only once.
    end
end

--- Adds warnings about rows with unusual names, and about row names in a section that differ only in case.
local function note_row_names(rows, notes)
    local unusual, seen = {}, {}
    for _, row in ipairs(rows) do
        -- A usual name is a number, or has at most two characters and no punctuation. utf8.len returns nil for invalid
        -- UTF-8, and `or 3` makes such a name unusual.
        local is_usual = row.name:find "^%d+$" or (utf8.len(row.name) or 3) <= 2 and not row.name:find "%p"
        if not is_usual then unusual[#unusual + 1] = row end
        local key = row.section .. "\0" .. row.name:lower()
        if seen[key] and seen[key] ~= row.name then
            notes:note(row.where, nil, "%s and %s are two rows; if they are the same, spell them alike",
                quote(seen[key]), quote(row.name))
        end
        seen[key] = row.name
    end
    if 3 * #unusual > #rows then return end -- Do not warn if more than a third of the row names are unusual.
    for _, row in ipairs(unusual) do
        notes:note(row.where, nil, "%s is an unusual name for a row of this plan and was kept as it is",
            quote(row.name))
    end
end

--- Adds notes about likely mistakes in a plan: similar names, unusual row names, and seats without coordinates.
---@param plan Plan its seats have labels
---@param notes PlanReport
function M.note(plan, notes)
    local sections, use_section = use_counter()
    local categories, use_category = use_counter()
    local any_has_position = false
    local unplaced, unplaced_row -- The first seat without coordinates, and its row.
    for _, row in ipairs(plan.rows) do
        use_section(row.section, row)
        local category = row.category
        if category then use_category(category, row) end
        for _, seat in ipairs(listed_seats(row)) do
            if seat.category ~= category then
                category = seat.category
                use_category(category, row)
            end
            if seat.x and seat.y then
                any_has_position = true
            elseif not unplaced then
                unplaced, unplaced_row = seat, row
            end
        end
    end
    note_spellings(sections, "sections", notes)
    note_spellings(categories, "categories", notes)
    note_row_names(plan.rows, notes)
    if any_has_position and unplaced and unplaced_row then
        notes:note(unplaced_row.where, nil, "seats without x or y are drawn at 0; the first is %s",
            quote(unplaced.label))
    end
end

--- Removes a seat's alias, with a warning, if the alias is malformed, belongs to several seats, or is the label of
--- another seat or area.
---@param plan Plan its seats have labels
---@param notes PlanReport
function M.drop_bad_aliases(plan, notes)
    -- `uses` counts the seats that have each alias. `owners` maps each label to its seat or area.
    local uses, owners = {}, {}
    local function each_seat(f)
        for _, row in ipairs(plan.rows) do
            for _, seat in ipairs(listed_seats(row)) do f(seat, row) end
        end
    end
    each_seat(function(seat)
        if seat.alias then uses[seat.alias] = (uses[seat.alias] or 0) + 1 end
    end)
    if not next(uses) then return end
    each_seat(function(seat) owners[seat.label] = seat end)
    for _, area in ipairs(plan.areas) do owners[area.name] = area end
    each_seat(function(seat, row)
        local alias = seat.alias
        local reason
        if not alias then
            return
        elseif #alias > ALIAS_BYTES_MAX or alias:find "[%s%c:%*=/,]" or alias:find "^%-" or not utf8.len(alias) then
            reason = "an ID has at most 128 bytes, without spaces or : * = / ,"
        elseif uses[alias] > 1 then
            reason = "several seats have it"
        elseif owners[alias] and owners[alias] ~= seat then
            reason = "it is the label of another seat"
        end
        if reason then
            seat.alias = nil
            notes:note(row.where, nil, "the ID %s of seat %s was left out, because %s",
                quote(utf8.len(alias) and alias or "?"), quote(seat.label), reason)
        end
    end)
end

return M
