--- Fetches the further pages of a list (node/api/pages.lua). Rows stay JSON text, which keeps the node's order of
--- members and its nulls.
local json = require("base.host").json
local native = require "console.native"
local pages = require "node.api.pages"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local request_words = require "base.request_words"

local M = {}

--- A command whose first page has arrived.
---@class ListRequest
---@field words string[]
---@field first string That page.
---@field fetch fun(words: string[]): string Runs a command that only reads, or raises a Problem.
---@field definition fun(): table? Returns the command, as `commands` lists it.

local AFTER, LIMIT = { ["--after"] = request_words.WITH_VALUE }, { ["--limit"] = request_words.WITH_VALUE }

local function with_cursor(words, cursor)
    return program.join({ words[1], "--after", cursor }, program.from(request_words.without(words, AFTER), 2))
end

--- Removes what says that `rows` go on, and returns the command for the next page if they do.
local function take_continuation(words, rows)
    local last = rows[1] and json.decode(rows[#rows])
    local cursor = pages.take_row_cursor(last)
    if cursor then
        rows[#rows] = json.encode(last)
        return with_cursor(words, cursor)
    end
    if type(last) ~= "table" or last.more ~= true or not last.next then return nil end
    rows[#rows] = nil
    local line_help = require "console.prompt.line_help"
    local line, after = line_help.list_rest(last)
    if after and after ~= "" then return with_cursor(words, after) end
    return (line_help.words(line))
end

local function rows_in(page, field)
    if not field then return native.json_elements(page) end
    local from, to = native.json_member(page, field)
    return from and native.json_elements(page:sub(from, to)) or {}
end

local function paging_of(request, page)
    return pages.cursor(page) and pages.of(request.definition(), page, json.is_list) or nil
end

--- Iterates over the pages, and fetches each only when it is needed. A step returns the rows, and whether more may
--- follow.
---@param request ListRequest
---@param field? string The member that has the rows, if the response is an object.
---@return fun(): string[]?, boolean?
function M.each(request, field)
    local page, following, cursor = request.first, nil, nil ---@type string?, string[]?, string?
    local has_pages = field and paging_of(request, json.decode(request.first))
    return function()
        if following then page = request.fetch(following) end
        if not page then return nil end
        local rows = rows_in(page, field) or program.fail("INTERNAL", "a further page of the list is no list")
        if field then
            local earlier = cursor
            cursor = has_pages and pages.cursor(json.decode(page))
            following = cursor and cursor ~= earlier and with_cursor(request.words, cursor) or nil
        else
            following = take_continuation(request.words, rows)
        end
        page = nil
        return rows, following ~= nil
    end
end

local function whole_object(request, progress)
    local whole = json.decode(request.first)
    local paging = paging_of(request, whole)
    if not paging then return request.first end
    repeat
        local cursor = assert(pages.cursor(whole))
        progress:update(paging.rows and #whole[paging.rows])
        pages.join(paging, whole, json.decode(request.fetch(with_cursor(request.words, cursor))))
    until (pages.cursor(whole) or cursor) == cursor
    return json.encode(whole)
end

--- Returns the response with all its pages, unless the user has passed --limit.
---@param request ListRequest
---@return string
function M.whole(request)
    if #request_words.without(request.words, LIMIT) < #request.words then return request.first end
    local progress <close> = progress_line.start "reading rows"
    if request.first:find "^{" then return whole_object(request, progress) end
    if not request.first:find "^%[" then return request.first end
    local parts, count = {}, 0
    for rows, has_more in M.each(request) do
        if rows[1] then table.insert(parts, table.concat(rows, ",")) end
        count = count + #rows
        if has_more then progress:update(count) end
    end
    return "[" .. table.concat(parts, ",") .. "]"
end

return M
