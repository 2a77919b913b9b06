--- Keeps erased data out of `policy download`. Log entries and snapshots leave the node only from the last erasure on.
--- Of the earlier requests, a client gets masked descriptions.
-- luacheck: read globals json now sleep
local errors = require "base.errors"
local unpurged = require "features.erasures.unpurged"
local word_masker = require "features.erasures.word_masker"

local must, reject = errors.must, errors.reject

local M = {}

local TURN_WAIT_MS, REQUESTS_PER_FRAME = 60000, 100

--- Like `node.replay.window`, but `start` is not before the last erasure.
---@param node table
---@param index integer
---@return table
function M.window(node, index)
    local window = node.replay.window(index)
    local erasure = unpurged(node, window.start)
    if not erasure then return window end
    -- For the present state, a snapshot needs less memory than rebuilding the state of the erasure.
    if index > window.commit and node.snapshot() then window = node.replay.window(index) end
    if erasure > window.start then window.start, window.masked_after = erasure, window.start end
    return window
end

--- Rejects the request if the state after the entry `index` has data that was erased since.
---@param node table
---@param index integer
function M.check(node, index)
    node.read()
    local erasure = unpurged(node, index)
    if erasure then
        reject("NOTFOUND", ("entry %d has erased personal data, so nothing earlier can be downloaded"):format(erasure),
            "try again")
    end
end

local function wait_for_reader(node, index)
    local deadline = now() + TURN_WAIT_MS
    repeat
        local reader = node.replay.reader { until_index = index }
        if reader then return reader end
        sleep "100ms"
    until now() > deadline
    error({ code = "BUSY", message = "other requests are reading this node's history", hint = "try again" }, 0)
end

local function completed(...)
    local problem = must(...).problem
    if problem then reject("NOTFOUND", "the state cannot be rebuilt: " .. problem, "try again") end
end

--- Sends a snapshot of the state after the committed entry `index`, for which the node has no file.
---@param node table
---@param send fun(bytes: string)
---@param index integer
function M.send_rebuilt(node, send, index)
    local reader <close> = wait_for_reader(node, index)
    local at = math.min(node.replay.window(index).start, index)
    completed(reader:snapshot(at))
    while at < index do
        local entries, last, code, hint = node.replay.log(at, index)
        reader:add(must(entries, last, code, hint), last)
        completed(reader:apply())
        at = last
    end
    completed(reader:save())
    completed(reader:drop())
    for part in reader.part, reader do send(part) end
end

local function index_of(record)
    local index = 0
    for position = 0, 9 do
        local byte = record:byte(9 + position) or 0 -- A varint follows the checksum.
        index = index | (byte & 127) << 7 * position
        if byte < 128 then break end
    end
    return index
end

--- Returns the records of rejected requests (src/policy/trial/rejection_record.h) that a client may have.
---@param node table
---@param records string
---@return string
function M.later_rejections(node, records)
    node.read()
    local start, kept, at = M.window(node, 0).start, {}, 1
    while at + 3 <= #records do
        local next_at = at + 4 + string.unpack("<I4", records, at)
        if index_of(records:sub(at + 4, at + 21)) > start then kept[#kept + 1] = records:sub(at, next_at - 1) end
        at = next_at
    end
    return table.concat(kept)
end

local function describe(node, masker, request)
    local words = masker:arguments(node.replay.masked(request.words), request.index)
    table.insert(words, 1, request.words[1])
    request.has_hidden_words = table.concat(words, "\0") ~= table.concat(request.words, "\0")
    for i, word in ipairs(words) do
        if not utf8.len(word) then words[i], request.has_hidden_words = "***", true end
    end
    request.words = words
    for _, field in ipairs { "request_id", "rule" } do
        local text = request[field]
        local is_safe = text and utf8.len(text) and not request.has_hidden_words
        request[field] = is_safe and masker:word(text, request.index) or nil
    end
    return json.encode(request) .. "\n"
end

--- Sends a line of JSON for each request after the entry `after` and up to `last`, the rejected ones first.
---@param node table
---@param send fun(bytes: string)
---@param after integer
---@param last integer
function M.send_requests(node, send, after, last)
    node.read()
    local masker, lines = word_masker(node, after), {}
    local function add(requests)
        for request in requests.next, requests do
            local is_wanted = request.index > after and request.index <= last
            lines[#lines + 1] = is_wanted and describe(node, masker, request) or nil
            if #lines == REQUESTS_PER_FRAME then
                send(table.concat(lines))
                lines, masker.customers = {}, {}
            end
        end
    end
    add(node.replay.requests("", (must(node.replay.rejections()))))
    local at, commit = after, node.replay.window(0).commit
    while at < math.min(last, commit) do
        local entries, copied, code, hint = node.replay.log(at, last)
        add(node.replay.requests(must(entries, copied, code, hint), ""))
        at = copied
    end
    send(table.concat(lines))
end

return M
