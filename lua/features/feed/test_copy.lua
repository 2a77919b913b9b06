--- A copy that follows the feed as docs/connect/feed.md says, for seasons, disasters and specs. It requires nothing.

---@class FeedCopy
---@field orders table<string, table>
---@field events table<string, table>
---@field cursor? string
---@field index? integer The log index of the last page.
---@field resets integer How often the feed has said to start again.
local Copy = {}
Copy.__index = Copy

--- Runs a command with these words, and returns its response.
---@alias CopyReader fun(...: string): any

---@return FeedCopy
function Copy.new() return setmetatable({ orders = {}, events = {}, resets = 0 }, Copy) end

--- Stores one page, and returns it.
---@param read CopyReader
---@param limit? integer
---@return table
function Copy:read_page(read, limit)
    local page = read("feed", "--limit=" .. (limit or 1000), self.cursor or "")
    if page.reset then self.orders, self.events, self.resets = {}, {}, self.resets + 1 end
    for _, order in ipairs(page.orders) do self.orders[order.order] = order end
    for _, event in ipairs(page.events) do self.events[event.event] = event end
    for _, gone in ipairs(page.removed) do
        if gone.order then self.orders[gone.order] = nil else self.events[gone.event] = nil end
    end
    self.cursor, self.index = page.cursor, page.index
    return page
end

--- Reads until the copy is complete. Returns the IDs of the orders that the feed has listed or removed.
---@param read CopyReader
---@param limit? integer
---@return string[]
function Copy:follow(read, limit)
    local ids = {}
    repeat
        local page = self:read_page(read, limit)
        for _, order in ipairs(page.orders) do ids[#ids + 1] = order.order end
        for _, gone in ipairs(page.removed) do ids[#ids + 1] = gone.order end
    until not page.more
    return ids
end

--- Returns the path at which two values first differ, with both values.
---@param path string
---@return string?
function Copy.compare(copied, real, path)
    if type(copied) ~= "table" or type(real) ~= "table" then
        if copied == real then return nil end
        local function shown(value) return type(value) == "table" and "present" or tostring(value) end
        return ("%s is %s in the copy, but %s in the cluster"):format(path, shown(copied), shown(real))
    end
    for _, side in ipairs { copied, real } do
        for key in pairs(side) do
            local found = Copy.compare(rawget(copied, key), rawget(real, key), path .. "/" .. key)
            if found then return found end
        end
    end
end

--- Returns all rows of the command `orders` or `events`, by their field `key`.
local function listed(read, key)
    local rows, after = {}, nil
    repeat
        local page = read(key .. "s", "--linearizable", table.unpack { after and "--after=" .. after })
        for _, row in ipairs(page) do
            if not row.more then rows[row[key]], after = row, row[key] end
        end
    until not (page[1] and page[#page].more)
    return rows
end

--- Compares every field with what `orders` and `events` list. Returns the first difference, or nil.
---@param read CopyReader
---@return string?
function Copy:difference(read)
    return Copy.compare(self.orders, listed(read, "order"), "orders")
        or Copy.compare(self.events, listed(read, "event"), "events")
end

return Copy
