--- Hides erased customers in recorded requests, which the nodes keep until the next purge.
local hash = require("features.erasures.erasures").hash
local names_customer = require "features.erasures.names_customer"

--- Returns the time of each customer's erasure, by the hash of the ID.
local function download(call)
    local times, page = {}, call "usher:erasures"
    while true do
        for _, erasure in ipairs(page) do
            if erasure.kind == "customer" then times[erasure.hash] = erasure.time end
        end
        if not (page[1] and page[#page].more) then return times end
        page = call("usher:erasures", "--after", page[#page].next:match "%S+$")
    end
end

--- Returns a function that gives a request's words, with `***` for each that names someone who was erased since.
---@param call fun(...: string): table Runs a command on the cluster.
---@return fun(request: RecordedRequest): string[]
return function(call)
    local times = download(call)
    return function(request)
        if not next(times) then return request.words end
        local function is_erased(customer) return (times[hash(customer)] or -1) >= request.time end
        local words = {}
        for i, word in ipairs(request.words) do
            words[i] = i > 1 and names_customer(word, is_erased) and "***" or word
        end
        return words
    end
end
