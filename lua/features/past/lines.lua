--- Decodes the lines of JSON in which src/policy/past describes the log.
local M = {}

---@class PastQuery
---@field kind? "order"|"seat"|"event"|"customer"|"key"|"run" Without it, only the state is rebuilt.
---@field id? string For a seat, its event.
---@field seat? string
---@field run? integer
---@field since? integer
---@field after_index? integer With `after_number`, the last transaction of the previous page.
---@field after_number? integer
---@field until_time? integer
---@field until_index? integer
---@field limit? integer
---@field ahead_bytes? integer Until the lines are this long, further pages follow, each after the line `page`.

---@class PastChange
---@field kind "policy"|"chart"|"event"|"seat"|"order"|"key"
---@field id string
---@field seat? string
--- As the response type TimelineRow describes. An order also has `index`, `hashes` by the names of its fields,
--- and `movements`, which lists the kind, method and amount of its payments and refunds, newest first.
---@field before? table
---@field after? table

--- A transaction, or an *opening*: the subject's state where a stretch of the history begins, in the changes' `after`.
---@class PastStep
---@field line "transaction"|"opening"
---@field index integer
---@field time integer
---@field changes PastChange[]
---@field omitted? integer The orders that an opening leaves out.
---@field number integer The position in the log entry. Only a transaction has this field and the later ones.
---@field policy integer
---@field run? integer
---@field user string
---@field command string
---@field words string[] The request with its name, unmasked. It is empty for the leader's own work.
---@field has_more_words boolean
---@field orders_ended integer
---@field orders_restored integer
---@field sets_plugin_data boolean
---@field is_personal? boolean Its words may be about someone who has been erased since.

---@class PastErasure
---@field index integer
---@field kind "customer"|"order"|"key"
---@field id string
---@field replacement? string The new customer ID, or the new value as JSON.

--- The member `past` of usher.house.
---@class PastLibrary
---@field differences fun(before: any, after: any): string Returns a line for each difference between two stores.
---@field log fun(store: any): string Returns the store's log entries since the first call.
---@field replay fun(store: any, log: string, query: PastQuery): string Applies such entries, and returns the lines.
--- Like `replay`, but as a node does it, on an excerpt of the store. Also returns whether it has skipped nothing.
---@field timeline fun(store: any, log: string, query: PastQuery, is_whole?: boolean): string, boolean
---@field digest fun(store: any): integer, integer Returns the digest and the log index.

--- These come as text, because a store does not promise that they are valid JSON.
local NESTED = { "metadata", "attributes", "value" }

local function decode_nested(state, decode)
    if state.hashes then state.hashes.metadata = state.metadata end
    for _, name in ipairs(NESTED) do
        local value = state[name] and decode(state[name])
        if value ~= nil then state[name] = value end
    end
end

--- Completes a decoded line that is a change.
---@param change table
---@param decode fun(text: string): any
---@return PastChange
function M.change(change, decode)
    change.id = change.id or ""
    decode_nested(change.before or {}, decode)
    decode_nested(change.after or {}, decode)
    return change
end

--- The lines of a walk, sorted without decoding them.
---@class PastTexts
---@field opening string What precedes the first transaction.
---@field pages string[]
---@field erasures string

--- It takes the lines one by one, so that a script VM can pause.
---@param next_line fun(): string?
---@return PastTexts
function M.split(next_line)
    local opening, pages, erasures = {}, {}, {}
    local lines = opening
    for text in next_line do
        local kind = text:match '^{"line":"(%l+)"'
        if kind == "transaction" and lines == opening then lines = {} end
        if kind == "page" then
            pages[#pages + 1], lines = table.concat(lines, "\n"), {}
        else
            table.insert(kind == "erasure" and erasures or lines, text)
        end
    end
    pages[#pages + 1] = lines == opening and "" or table.concat(lines, "\n")
    return { opening = table.concat(opening, "\n"), pages = pages, erasures = table.concat(erasures, "\n") }
end

---@param next_line fun(): string?
---@param decode fun(text: string): any
---@return PastStep[], PastErasure[]
function M.read(next_line, decode)
    local steps, erasures = {}, {}
    for text in next_line do
        local line = assert(decode(text))
        if line.line == "erasure" then
            erasures[#erasures + 1] = line
        elseif line.line == "change" then
            table.insert(steps[#steps].changes, M.change(line, decode))
        elseif line.line == "omission" then
            steps[#steps].omitted = line.orders
        else
            line.changes, steps[#steps + 1] = {}, line
        end
    end
    return steps, erasures
end

return M
