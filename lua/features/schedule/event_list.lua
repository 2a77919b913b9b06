--- Implements the command `events`.
local days = require "base.days"
local helpers = require "engine.order_helpers"

local M = {}

--- Converts the words NAME=VALUE to a table, or to nil if there are none.
local function attributes_of(words)
    local wanted = {}
    for _, word in ipairs(words or {}) do
        local name, value = word:match "^([^=]+)=(.*)$"
        if not name then
            deny { code = "BADARG", message = "--where must have the form NAME=VALUE",
                hint = "for example, --where route=r7" }
        elseif wanted[name] then
            deny { code = "BADARG", message = ("--where names the attribute '%s' twice"):format(name),
                hint = "an event must match every --where, so list each value with a request of its own" }
        end
        wanted[name] = value
    end
    return next(wanted) and wanted or nil
end

--- Returns the request's filter for tx:events_by_start, or nil if it asks for all events.
local function filter_of(tx, req)
    if tx.user and tx.user.guest then return { status = "open", ends_after = tx.now } end
    if req.from and req.to and req.to <= req.from then
        deny { code = "BADARG", message = "--to must be later than --from",
            hint = "--to is not included, so use --day to list one day" }
    end
    -- Events without a start come last, so any `to` keeps them out of a period.
    local filter = { from = req.from, to = req.to or req.from and math.maxinteger, status = req.status,
        ends_after = req.upcoming and tx.now or nil, where = attributes_of(req.where) }
    return next(filter) and filter or nil
end

local function next_command(req, last)
    local words = { req.upcoming and "events --upcoming" or "events" }
    for _, name in ipairs { "from", "to", "status", "limit" } do
        if req[name] then words[#words + 1] = ("--%s %s"):format(name, req[name]) end
    end
    for _, word in ipairs(req.where or {}) do
        words[#words + 1] = ('--where "%s"'):format((word:gsub('[\\"]', "\\%0")))
    end
    return table.concat(words, " ") .. " --after " .. last.id
end

--- Returns one page of events.
---@param tx Tx
---@param req table
---@return table
function M.page(tx, req)
    days.resolve(tx, req)
    local limit, filter = req.limit or helpers.LIST_MAX, filter_of(tx, req)
    if limit < 1 or limit > helpers.LIST_MAX then
        deny { code = "BADARG", message = ("--limit must be between 1 and %d"):format(helpers.LIST_MAX) }
    end
    local function read(after, count)
        if not filter then return tx:events(after, count) end
        filter.after, filter.limit = after, count
        return tx:events_by_start(filter)
    end
    local cursor = req.from and req.after and tx:event(req.after)
    local is_before_period = cursor and (cursor.starts_at or req.from) < req.from
    local list = read(not is_before_period and req.after or nil, limit)
    local more = #list == limit and #read(list[limit], 1) > 0
    return helpers.list(list, more, more and next_command(req, list[limit]))
end

return M
