--- Reads the further pages of a list for `usher.each`. A loop that only reads gets each page when it needs it. A loop
--- that writes could move or delete the row at which the next page begins, so the list is read before the first write.
local M = {}

--- How much JSON text one loop keeps. A longer list is read this far ahead of the loop.
local AHEAD_BYTES = 16 << 20

---@class PageSource
---@field command string
---@field fetch fun(marker: table): any, string?, string?, string? Runs the command for the page after a marker row.
--- Takes the results of `fetch`, and returns the page's rows and any marker row, or raises the rejection.
---@field split fun(page: any, ...: string?): table, table?

---@class PageReader
---@field source PageSource
---@field marker? table Of the last page that was fetched, if another follows.
---@field wanted number How many more rows to fetch.
---@field texts string[] The pages that were read ahead.
---@field bytes integer Their size.
---@field rows? table Takes their place if only one page is read ahead.
---@field bytes_max? integer It is set once the loop has written.
local Reader = {}
Reader.__index = Reader

--- For each reader whose loop has not written yet, its task.
---@type table<PageReader, integer>
local unwritten = setmetatable({}, { __mode = "k" })
local host

---@param functions { define: (fun(name: string): table?), task: fun(): integer }
function M.open(functions) host = functions end

--- Takes the results of `fetch`, and returns the rows.
function Reader:advance(...)
    local rows, marker = self.source.split(...)
    self.wanted = self.wanted - #rows
    self.marker = self.wanted > 0 and marker or nil
    return rows
end

--- A failure is left to the loop, which tries again when it needs the page.
function Reader:read_ahead()
    while self.marker and not self.rows and (not self.texts[1] or self.bytes < self.bytes_max) do
        local page = self.source.fetch(self.marker)
        if page == nil then return end
        if self.bytes_max == 0 then
            self.rows = self:advance(page)
        else
            local text = json.encode(page)
            self.texts[#self.texts + 1], self.bytes = text, self.bytes + #text
            self:advance(page)
        end
    end
end

--- Returns the rows of the next page, without a marker row, or nil after the last page.
---@return table?
function Reader:next()
    local text, rows = table.remove(self.texts, 1), self.rows
    self.rows = nil
    if text then
        self.bytes, rows = self.bytes - #text, self.source.split(json.decode(text))
    elseif self.marker and not rows then
        rows = self:advance(self.source.fetch(self.marker))
    end
    if self.bytes_max then self:read_ahead() end
    return rows
end

function Reader:__close() unwritten[self] = nil end

--- Returns a reader for the pages after `marker`. A `for` loop that ends early should close it.
---@param source PageSource
---@param marker table
---@param wanted number The most rows that the loop takes from these pages.
---@return PageReader
function M.new(source, marker, wanted)
    local reader = setmetatable({ source = source, marker = marker, wanted = wanted, texts = {}, bytes = 0 }, Reader)
    unwritten[reader] = host.task()
    return reader
end

--- Rows that keep their order need only one page of distance from the loop, and so stay up to date.
local function keeps_order(command)
    local types = {}
    for _, declared in ipairs(require "node.api.types") do types[declared.name] = declared end
    local response = (host.define(command) or {}).response or ""
    local row = types[(types[response] and types[response].is or response):match "^%((%w+)|More%)%[%]$" or ""]
    return row and row.keeps_order
end

--- Must be called before a script sends a command.
---@param name string
function M.before_command(name)
    if not next(unwritten) then return end
    local definition = host.define(name)
    if not definition or definition.read or definition.read_only then return end
    for reader, task in pairs(unwritten) do
        if task == host.task() then
            unwritten[reader], reader.bytes_max = nil, keeps_order(reader.source.command) and 0 or AHEAD_BYTES
            reader:read_ahead()
        end
    end
end

return M
