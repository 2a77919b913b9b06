--- A client for the objects below one folder of an S3-compatible bucket. It signs each request with AWS Signature
--- Version 4. A failure raises { code, message, hint }.
local calendar = require "base.calendar"
local codecs = require "base.codecs"
local crypto = require "usher.crypto"
local url = require "usher.url"

local M = {}

---@class S3Account
---@field url string "https://HOST/BUCKET" or "https://BUCKET.HOST", optionally with a folder. It needs no escaping.
---@field region string
---@field key_id string
---@field secret string
---@field ca? string The file of the authorities that the caller trusts for `url`.

---@alias S3Request { method: string, url: string, headers: table<string, string>, body?: string }
---@alias S3Response { status: integer, body: string, headers?: table<string, string> }
---@alias S3Version { key: string, version: string, is_latest?: boolean, seconds?: integer }
---@alias S3Send fun(request: S3Request): S3Response?, string?

---@class S3Folder
---@field private account S3Account
---@field private send S3Send
---@field private now fun(): integer
---@field private origin string
---@field private path string The rest of the URL.
---@field private is_bucket_in_host boolean
---@field is_versioned? boolean Whether a response has shown that the bucket keeps replaced and deleted objects.
---@field private clock_ms? integer How far the store's clock is ahead of this machine's.
local Folder = {}
Folder.__index = Folder

local EXPLANATION_BYTES_MAX = 200
local UPLOAD_GAP_MS = 1050
local CLOCK_ERROR_MS = 2000 -- A Date header shows no smaller difference reliably.
local MONTHS = "JanFebMarAprMayJunJulAugSepOctNovDec"

local HINTS = {
    SignatureDoesNotMatch = "check the access key's secret", InvalidAccessKeyId = "check the access key's ID",
    NoSuchBucket = "create the bucket first", RequestTimeTooSkewed = "correct this machine's clock",
    AuthorizationHeaderMalformed = "check the region", PermanentRedirect = "use the address of the bucket's region",
    AccessDenied = "the key must be allowed to list, read, write and delete objects",
    NoSuchKey = "check the address",
}

local TRIES, PAUSE_MS = 5, 250 -- The pause doubles after each try.
local PASSING = { [429] = true, [500] = true, [502] = true, [503] = true, [504] = true }

--- Returns a `send` that repeats a request after a passing failure, which is routine at some stores.
---@param send S3Send
---@param sleep_ms fun(ms: integer)
---@param is_lost_repeated? boolean Whether to repeat a request without a response too, which may have taken long.
---@return S3Send
function M.patient(send, sleep_ms, is_lost_repeated)
    return function(request)
        for try = 1, TRIES - 1 do
            local response, problem = send(request)
            if not (response and PASSING[response.status] or not response and is_lost_repeated) then
                return response, problem
            end
            sleep_ms(PAUSE_MS << try - 1)
        end
        return send(request)
    end
end

--- Returns a `send` that pauses between two uploads of one object, because Backblaze may swap those of one second.
---@param send S3Send
---@param sleep_ms fun(ms: integer)
---@param now fun(): integer
---@return S3Send
function M.paced(send, sleep_ms, now)
    local uploaded = {} ---@type table<string, integer> When the recent uploads ended, by URL.
    return function(request)
        if request.method ~= "PUT" then return send(request) end
        local at_ms = now()
        for address, ended_ms in pairs(uploaded) do
            if math.abs(at_ms - ended_ms) >= UPLOAD_GAP_MS then uploaded[address] = nil end
        end
        if uploaded[request.url] then sleep_ms(uploaded[request.url] + UPLOAD_GAP_MS - at_ms) end
        local response, problem = send(request)
        uploaded[request.url] = now()
        return response, problem
    end
end

--- Returns the middle of the second that a Date header names, or nil.
local function time_of(header)
    local day, name, year, clock = (header or ""):match "(%d%d) (%u%l%l) (%d%d%d%d) ([%d:]+) GMT$"
    local position = name and MONTHS:find(name, 1, true)
    local seconds = position and codecs.date(("%s-%02d-%sT%sZ"):format(year, position // 3 + 1, day, clock))
    return seconds and seconds * 1000 + 500
end

local function sha256_hex(text) return crypto.hex(crypto.sha256(text)) end

--- Returns the headers of a request, all of which are signed.
---@param account S3Account
---@param request { method: string, host: string, path: string, query: string, body: string, headers?: table }
--- `query` is sorted, and the names in `headers` are lowercase.
---@param ms integer The current time.
---@return table<string, string>
function M.sign(account, request, ms)
    local seconds = ms // 1000
    local day = ("%04d%02d%02d"):format(calendar.date(seconds // 86400))
    local time = ("%sT%02d%02d%02dZ"):format(day, seconds // 3600 % 24, seconds // 60 % 60, seconds % 60)
    local scope, body_hash = ("%s/%s/s3/aws4_request"):format(day, account.region), sha256_hex(request.body)
    local headers, names, lines = { ["x-amz-content-sha256"] = body_hash, ["x-amz-date"] = time }, { "host" }, {}
    for name, value in pairs(request.headers or {}) do headers[name] = value end
    for name in pairs(headers) do names[#names + 1] = name end
    table.sort(names)
    for i, name in ipairs(names) do lines[i] = ("%s:%s\n"):format(name, headers[name] or request.host) end
    local signed = table.concat(names, ";")
    local canonical = table.concat({ request.method, request.path, request.query, table.concat(lines), signed,
        body_hash }, "\n")
    local key = "AWS4" .. account.secret
    for part in scope:gmatch "[^/]+" do key = crypto.hmac_sha256(key, part) end
    local signature = crypto.hmac_sha256(key, table.concat({ "AWS4-HMAC-SHA256", time, scope, sha256_hex(canonical) },
        "\n"))
    headers.Authorization = ("AWS4-HMAC-SHA256 Credential=%s/%s,SignedHeaders=%s,Signature=%s"):format(account.key_id,
        scope, signed, crypto.hex(signature))
    return headers
end

--- Calls `visit(name, text)` at the end of each element of an XML document. Returns false if it is malformed.
local function each_element(document, visit)
    local text = ""
    for step, value in codecs.xml(document) do
        if step == "error" then return false end
        if step == "close" then visit(value, text) end
        text = step == "text" and text .. value or ""
    end
    return true
end

---@return any nothing It never returns.
local function fail(message, hint, store_code)
    error({ code = "CONFLICT", message = message, hint = hint, store_code = store_code }, 0)
end

--- Returns an error response's code, and a phrase with the store's explanation. Its other elements quote the request.
local function explain(document)
    local fields, parts = {}, {}
    each_element(document, function(name, text) fields[name] = text:find "%S" and text or nil end)
    for _, name in ipairs { "Code", "Message", "Region", "Endpoint" } do
        parts[#parts + 1] = fields[name] and fields[name]:gsub("[^ -~]+", " "):sub(1, EXPLANATION_BYTES_MAX)
    end
    return fields.Code, parts[1] and (" (%s)"):format(table.concat(parts, ": ")) or ""
end

--- Sends a request, and returns the response's body.
---@private
---@param method string
---@param path string
---@param fields table<string, string|integer|nil> The query.
---@param body? string
---@return string
function Folder:request(method, path, fields, body)
    local query = url.query(fields)
    -- A bucket with Object Lock needs a checksum, and MD5 is the one that all stores know.
    local headers = M.sign(self.account, { method = method, host = self.origin:match "//(.*)", path = path,
        query = query, body = body or "", headers = body and { ["content-type"] = "application/octet-stream",
            ["content-md5"] = crypto.base64(codecs.crypto.hash("md5", body)) } }, self.now())
    local response, problem = self.send { method = method, headers = headers, body = body,
        url = self.origin .. path .. (query ~= "" and "?" .. query or "") }
    if not response then return fail(("the store %s cannot be reached: %s"):format(self.account.url, problem)) end
    if ((response.headers or {})["x-amz-version-id"] or "null") ~= "null" then self.is_versioned = true end
    local store_ms, is_listing = time_of((response.headers or {}).date), method == "GET" and query ~= ""
    if store_ms and (is_listing or store_ms > self:time() + CLOCK_ERROR_MS) then -- A cached object has an older date.
        self.clock_ms = math.abs(store_ms - self.now()) > CLOCK_ERROR_MS and store_ms - self.now() or 0
    end
    if response.status // 100 == 2 then return response.body end
    local code, explanation = explain(response.body)
    return fail(("the store %s responded to %s with status %d%s"):format(self.account.url, method, response.status,
        explanation), HINTS[code], code)
end

--- Returns the time by the store's clock, as its responses have shown it. All users of a store agree on that.
---@return integer ms
function Folder:time() return self.now() + (self.clock_ms or 0) end

--- Keys are relative to the folder, and need no escaping.
---@param key string
---@param body string
function Folder:put(key, body) self:request("PUT", self.path .. "/" .. key, {}, body) end

---@param key string
---@return string
function Folder:get(key) return self:request("GET", self.path .. "/" .. key, {}) end

--- Like `get`, but returns nil if there is no such object.
---@param key string
---@return string?
function Folder:find(key)
    local ok, result = pcall(self.get, self, key)
    if ok then return result end
    local code = type(result) == "table" and result.store_code
    -- Older Ceph denies the access to a missing object if the key may list only its own folder.
    local is_missing = code == "NoSuchKey" or code == "AccessDenied" and not self:list(key)[key]
    if not is_missing then error(result, 0) end
end

--- In a versioned bucket, this only hides the object, unless a version is given.
---@param key string
---@param version? string
function Folder:delete(key, version) self:request("DELETE", self.path .. "/" .. key, { versionId = version }) end

--- Requests one page of a listing whose root element is `root`. Calls `visit(name, key, fields)` at the end of each
--- element, and returns the last text of each.
---
--- An object has the same URL whether the host or the path names the bucket, but a listing does not. If the host names
--- it, the store takes the path's first segment for an object.
---@private
---@param start? string Lists only the keys that begin with this.
---@return table<string, string>
function Folder:page(root, query, visit, start)
    local bucket, folder = self.path:match(self.is_bucket_in_host and "^(/?)(.*)$" or "^(/[^/]*)/?(.*)$")
    local prefix, fields = folder ~= "" and folder .. "/" or "", {}
    query.prefix = (prefix ~= "" or start) and prefix .. (start or "") or nil
    local ok, body = pcall(self.request, self, "GET", bucket ~= "" and bucket or "/", query)
    if not ok and type(body) == "table" and body.store_code == "NoSuchKey" and not self.is_bucket_in_host then
        self.is_bucket_in_host = true
        local is_listed, result = pcall(self.page, self, root, query, visit, start)
        self.is_bucket_in_host = is_listed
        if not is_listed then error(result, 0) end
        return result
    end
    if not ok then error(body, 0) end
    local is_xml = each_element(body, function(name, text)
        fields[name] = text
        if fields.Key then visit(name, fields.Key:sub(#prefix + 1), fields) end
    end)
    local is_cut = fields.IsTruncated == "true" and not (fields.NextContinuationToken or fields.NextKeyMarker)
    if not (is_xml and fields[root]) or is_cut then
        fail(("%s did not respond with a list of objects"):format(self.account.url),
            "check that the address names the bucket")
    end
    return fields
end

--- Returns the size in bytes of each object, by key.
---@param start? string Lists only the keys that begin with this.
---@return table<string, integer>
function Folder:list(start)
    local sizes, token = {}, nil
    local function visit(name, key, fields)
        if name == "Contents" then sizes[key] = math.tointeger(tonumber(fields.Size)) end
    end
    repeat
        local page = self:page("ListBucketResult", { ["list-type"] = 2, ["continuation-token"] = token }, visit, start)
        token = page.IsTruncated == "true" and page.NextContinuationToken or nil
    until not token
    return sizes
end

--- Returns a page of the objects' versions and delete markers, and the cursor of the next page if there is one. A store
--- without versions has none.
---@param cursor? table
---@return S3Version[] versions
---@return table? cursor
function Folder:versions(cursor)
    local versions, query = {}, cursor or {}
    query.versions = ""
    local ok, page = pcall(self.page, self, "ListVersionsResult", query, function(name, key, fields)
        if name == "Version" or name == "DeleteMarker" then
            versions[#versions + 1] = { key = key, version = fields.VersionId,
                is_latest = fields.IsLatest ~= "false", seconds = (codecs.date(fields.LastModified or "")) }
        end
    end)
    -- Cloudflare R2 gives each upload a version's ID, but keeps no versions.
    if not ok and type(page) == "table" and page.store_code == "NotImplemented" then return versions end
    if not ok then error(page, 0) end
    return versions, page.IsTruncated == "true"
        and { ["key-marker"] = page.NextKeyMarker, ["version-id-marker"] = page.NextVersionIdMarker } or nil
end

---@param account S3Account
---@param send S3Send
---@param now fun(): integer
---@return S3Folder
function M.open(account, send, now)
    local origin, path = account.url:match "^(https?://[^/]+)(.*)$"
    -- libcurl leaves a default port out of the Host header, which is signed.
    origin = origin:match "^(https://.*):443$" or origin:match "^(http://.*):80$" or origin
    return setmetatable({ account = account, send = send, now = now, origin = origin, path = path,
        is_bucket_in_host = path == "" }, Folder)
end

return M
