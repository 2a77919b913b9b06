--- Sorts and filters a list in the client, page by page. With a limit, it keeps a bounded number of rows. It shows its
--- progress, and raises CANCELED after a Ctrl-C that the program catches.
local comparing = require "console.lists.comparing"
local declared_types = require "console.output.declared_types"
local json = require("base.host").json
local named_columns = require "console.output.named_columns"
local native = require "console.native"
local paging = require "console.lists.paging"
local program = require "console.program"
local progress_line = require "console.output.progress_line"

local COMPARISONS_PER_UPDATE = 10000
local EXAMPLES_MAX = 100 -- The rows whose columns an error lists.

---@class SelectedRow
---@field text string As JSON.
---@field key? number|string
---@field place integer In the node's order.

--- Returns the member that has the rows, or nil if the response is itself the list. Raises a Problem if there is none.
local function rows_field(query, first)
    if type(first) == "table" and json.is_list(first) then return nil end
    local name, response, found = query.definition.name, query.definition.response, {}
    found[1] = response and select(2, declared_types.rows_of(response))
    for key, member in pairs(not response and type(first) == "table" and first or {}) do
        if type(member) == "table" and json.is_list(member) then table.insert(found, key) end
    end
    if #found == 1 and type(first) == "table" and first[found[1]] then return found[1] end
    return program.fail("BADARG", ("this `%s` does not show a list, so it cannot be sorted or filtered"):format(name))
end

--- An empty cell comes last in both directions, and equal rows keep the node's order.
local function order_of(query, progress)
    local count = 0
    return function(a, b)
        count = count + 1
        if count % COMPARISONS_PER_UPDATE == 0 then progress:update() end
        if a.key == b.key then return a.place < b.place end
        if a.key == nil or b.key == nil then return b.key == nil end
        if type(a.key) ~= type(b.key) then return type(a.key) == "number" end
        return (a.key < b.key) ~= query.is_descending
    end
end

local function keep_first(kept, query, order)
    if query.sort then table.sort(kept, order) end
    for i = #kept, (query.limit or #kept) + 1, -1 do kept[i] = nil end
end

local function passes(tests, row)
    for _, test in ipairs(tests) do
        if not test(row) then return false end
    end
    return true
end

--- Returns the columns that the rows' type does not declare, such as attributes, as a set.
local function undeclared_columns(query, row_type)
    local columns = {}
    for _, column in ipairs(query.columns) do
        columns[column] = not (row_type and declared_types.column_type(row_type, column)) or nil
    end
    return columns
end

--- A mistyped column would otherwise look like an answer.
local function refuse_column(column, rows)
    local names = named_columns.available(rows)
    program.fail("BADARG", ("no row has `%s`"):format(column), "the columns are " .. table.concat(names, " "))
end

--- Returns the chosen rows, the number that have passed the filters, and whether the list was read to its end.
local function select_rows(query, request, field, facts)
    local tests, unseen, kept, matches, examples = {}, undeclared_columns(query, facts.row_type), {}, 0, {}
    for i, filter in ipairs(query.filters) do tests[i] = comparing.test_of(filter, facts) end
    local progress <close> = progress_line.start "reading rows"
    local order, count = order_of(query, progress), 0
    for texts, has_more in paging.each(request, field) do
        for _, text in ipairs(texts) do
            local row = json.decode(text)
            if type(row) ~= "table" or row[1] ~= nil then program.fail("BADARG", "this list has no columns") end
            count = count + 1
            if count <= EXAMPLES_MAX then examples[count] = row end
            for column in pairs(unseen) do
                if comparing.value_of(row, column) ~= nil then unseen[column] = nil end
            end
            if passes(tests, row) then
                matches = matches + 1
                local key = query.sort and comparing.sort_key(comparing.value_of(row, query.sort))
                table.insert(kept, { text = text, key = key, place = matches })
            end
        end
        progress:update(count)
        if query.limit and #kept // 2 >= query.limit then keep_first(kept, query, order) end
        local has_enough = not query.sort and matches > (query.limit or matches) and not next(unseen)
        if has_enough and has_more then
            keep_first(kept, query, order)
            return kept, matches, false
        end
    end
    if next(unseen) and examples[1] then refuse_column(next(unseen), examples) end
    progress:stage "sorting rows"
    keep_first(kept, query, order)
    return kept, matches, true
end

--- Returns the first page with other rows, and without its cursor.
local function with_rows(first, field, rows)
    first[field], first.after, first.next, first.more = json.list(), nil, nil, nil
    local text = json.encode(first)
    local from, to = native.json_member(text, field)
    return text:sub(1, from - 1) .. rows .. text:sub(to + 1)
end

--- Returns the response with the chosen rows, and the notes that follow it, such as what the limit has left out.
---@param query ListQuery
---@param request ListRequest
---@param connection Connection
---@return string json, string? note
return function(query, request, connection)
    local first, response = json.decode(request.first), query.definition.response
    local field = rows_field(query, first)
    local facts = { command = query.definition.name, row_type = response and declared_types.rows_of(response),
        currency = field and first.currency, notes = {} }
    function facts.day(word) return require("console.venue_day").period(connection, word) end
    local kept, matches, is_counted = select_rows(query, request, field, facts)
    local texts = {}
    for i, row in ipairs(kept) do texts[i] = row.text end
    local rows = "[" .. table.concat(texts, ",") .. "]"
    local total = is_counted and ("%d"):format(matches) or ("at least %d"):format(matches)
    local notes = native.is_terminal(io.stderr) and facts.notes or {}
    if #kept < matches then table.insert(notes, ("more: --limit has kept %d of %s rows"):format(#kept, total)) end
    return field and with_rows(first, field, rows) or rows, notes[1] and table.concat(notes, "\n")
end
