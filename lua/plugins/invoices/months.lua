-- Downloads the documents of a month as one ZIP archive.
local budget = require "usher.budget"
local delivery = require "delivery"
local documents = require "documents"
local numbers = require "numbers"
local words = require "words"
local zip = require "usher.zip"

local M = {}

---@class (partial) usher.Functions
---@field invoices_in_month function

local FOUND_MAX, READ_MAX, MONTHS_MAX = 20, 300, 120

--- It reads all documents, because their dates need not follow their numbers after the time was set back.
local function page(tx, req)
    local found, read = json.list {}, 0
    for one in tx:records "document":after(documents.id(req.after or 0)) do
        found[#found + 1], read = one.date:sub(1, 7) == req.month and one or nil, read + 1
        if #found == FOUND_MAX or read == READ_MAX or budget.is_spent(tx, "page") then
            return { documents = found, after = tonumber(one.id) }
        end
    end
    return { documents = found }
end

---@param ctx PluginContext
---@param req RouteRequest
function M.download(ctx, req)
    local month = req.params.file:match "^(%d%d%d%d%-%d%d)%.zip$"
    if not month or month:sub(6) < "01" or month:sub(6) > "12" then
        return { status = 404, body = "Name the month as in 2027-01.zip." }
    end
    local function stream(write)
        local archive, sellers, after = zip.writer(write), {}, 0
        repeat
            local found = assert(usher.invoices_in_month { month, after = after })
            for _, one in ipairs(found.documents) do
                sellers[one.seller] = sellers[one.seller] or ctx:get(one.seller)
                for _, file in ipairs(delivery.draw(ctx, delivery.attach(one, sellers[one.seller], {}))) do
                    archive.add(file.name, file.body, one.date)
                end
            end
            after = found.after
        until not after
        archive.close()
    end
    return { stream = stream, headers = { ["Content-Type"] = "application/zip",
        ["Content-Disposition"] = ('attachment; filename="invoices-%s.zip"'):format(month) } }
end

--- Returns the blocks with which staff choose a month and download it.
---@param tx Tx
---@param chosen? string
---@return table|false form, table|false link
function M.blocks(tx, chosen)
    local first, newest = tx:records "document":find({}, { limit = 1 })[1], numbers.latest(tx, nil, 1)[1]
    local last, months = newest and tx:records "document":get(documents.id(newest)), {}
    if not (first and last) then return false, false end
    local count = tonumber(last.date:sub(1, 4)) * 12 + tonumber(last.date:sub(6, 7)) - 1
    repeat
        months[#months + 1], count = ("%04d-%02d"):format(count // 12, count % 12 + 1), count - 1
    until months[#months] <= first.date:sub(1, 7) or #months == MONTHS_MAX
    local month, text = months[1], {}
    for _, one in ipairs(months) do month = one == chosen and one or month end
    for language in pairs(words.month_archive) do
        text[language] = words.say(language, "month_archive", { month = month })
    end
    return months[2] ~= nil and { "form", button = words.choose_month,
        fields = { { "month", months, label = words.month, default = month, required = true } } },
        { "link", text = text, route = ("/month/%s.zip"):format(month) }
end

M.commands = {
    command { name = "invoices-in-month", group = "orders", access = "operator", staff_role = "none",
        audience = "usher", read = "linearizable", run = page,
        summary = "Read some of a month's documents; the plugin's route runs this",
        args = { { "month", "string", means = "month", help = "the month, such as 2027-01" } },
        options = { { "after", "int", help = "continue after this serial" } } },
}

return M
