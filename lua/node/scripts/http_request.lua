--- Implements http{...} for scripts (docs/program/node-scripts.md) on top of host.http.
local is_secret = require("base.codecs").crypto.is_secret
local shapes = require "base.shapes"

--- Converts a value to a string. A Secret object is returned unchanged, because only C code can read its text.
local function text_or_secret(value) return is_secret(value) and value or tostring(value) end

--- Returns the request's headers as a list of "Name: value", sorted by name. If `is_json` is true and the request has
--- no Content-Type header, "Content-Type: application/json" is appended.
local function headers_of(request, is_json)
    local list, has_content_type = {}, false
    for name in pairs(request.headers or {}) do
        if type(name) ~= "string" then error('http: headers need names: headers = { ["X-Shop"] = "7" }', 3) end
        has_content_type = has_content_type or name:lower() == "content-type"
        list[#list + 1] = name
    end
    table.sort(list)
    -- Replace each name with its complete header line.
    for i, name in ipairs(list) do list[i] = name .. ": " .. text_or_secret(request.headers[name]) end
    if is_json and not has_content_type then list[#list + 1] = "Content-Type: application/json" end
    return list
end

--- Parses "name: value\n" lines into a table. The values of a repeated header are joined with commas.
local function read_head(text)
    local headers = {}
    for name, value in text:gmatch "([^:\n]+): ([^\n]*)\n" do
        headers[name] = headers[name] and headers[name] .. ", " .. value or value
    end
    return headers
end

--- Converts the results of host.http to the response table of http{}. On failure, it passes on nil and the error.
local function to_response(status, ...)
    if status == nil then return nil, ... end
    if type(status) == "table" then return status end -- It stands in for the response in a preview.
    local head, body = ...
    return { status = status, headers = read_head(head), body = body }
end

local REQUEST = shapes.record { url = true, method = shapes.of "string", headers = shapes.of "table", body = true,
    timeout = true }

--- Raises an error if the table given to http{...} lacks a URL, or has an unknown field or one of the wrong type.
--- The error level, 3, makes the message point to the caller of http{...}.
local function check(request)
    if type(request) ~= "table" or type(request.url) ~= "string" then
        error('http expects a table: http{ url = "https://hooks.example/new", body = { ... } }', 3)
    end
    shapes.need(REQUEST, "http:", request, 3)
end

---@param host table
---@param milliseconds fun(duration: number|string, what: string, level: integer): integer
return function(host, milliseconds)
    --- Sends a request to an address that the profile lists in `outgoing`, and waits for the response.
    ---@param request { url: string, method?: string, body?: string|table, headers?: table, timeout?: number|string }
    ---@return { status: integer, headers: table<string, string>, body: string }|nil response Any status counts.
    ---@return string? message
    ---@return string? code
    ---@return string? hint
    ---@return integer? status The status of a response that was truncated or too large.
    return function(request)
        check(request)
        local body, is_json = request.body, type(request.body) == "table"
        if is_json then body = json.encode(body) end
        if body ~= nil then body = text_or_secret(body) end
        local timeout = request.timeout and milliseconds(request.timeout, "http: timeout", 2)
        timeout = timeout and math.min(math.max(timeout, 1), 1 << 31) or 0 -- 0 selects the default
        return to_response(host.http(request.method or (body and "POST" or "GET"), request.url, timeout, body,
            table.unpack(headers_of(request, is_json))))
    end
end
