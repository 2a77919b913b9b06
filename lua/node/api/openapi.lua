--- Builds a node's OpenAPI document from its command definitions, including those of its policy and its scripts.
local example = require "node.api.example"
local feature_files = require "base.feature_files"
local http = require "node.api.routes"
local kinds = require "base.argument_kinds"
local schema = require "node.api.schema"

---@class OpenApiInput
---@field commands table[] The definitions, as `commands` returns them.
---@field errors { code: string, status: integer }[] The error codes with their HTTP status.
---@field version string The version of Usher.
---@field server string The node's public URL, or "/".
---@field streams boolean Whether to write OpenAPI 3.2, the first version that can describe event streams.

local function ref(kind, name) return { ["$ref"] = ("#/components/%s/%s"):format(kind, name) } end

local function content(media, body_schema) return { [media] = { schema = body_schema } } end

local function sentence(text) return (text:gsub("^%l", string.upper):gsub("[^.]$", "%0.")) end

-- ---- Arguments ---------------------------------------------------------------------------------

local ARGUMENT_TYPES = { int = "integer", money = "integer", bool = "boolean", json = "any" }

-- Arguments that many commands accept although the command definitions do not list them.
local COMMON_ARGUMENTS = {
    dry_run = { name = "dry_run", type = "bool",
        help = "evaluate the request without changing anything; the response gains the fields of `DryRun`" },
    min_index = { name = "min_index", type = "int", help = "wait until the node has applied this log index" },
    linearizable = { name = "linearizable", type = "bool", help = "check with the leader that the data is current" },
    ["local"] = { name = "local", type = "bool", help = "use this node's data without waiting, even if it is stale" },
    contact = { name = "contact", schema = "Contact", required = true, help = "the buyer's contact details" },
}

--- Returns the JSON Schema of a seat argument, which is a string or an object.
local function seat_schema()
    return { anyOf = { { type = "string" }, schema.object {
        { "seat", "string", "The label of the seat or area." },
        { "event?", "string", "The event, if it differs from the request's." },
        { "type?", "string", "The ticket type." },
        { "count?", "integer", "The number of places in an area." },
        { "data?", "any", "Data for the policy's rules and prices." },
    } } }
end

-- Returns whether an argument is a comma-separated list in one string. Its placeholder in the help text,
-- `argument.value`, then has the form "NAME[,NAME...]". For such an argument, the server also accepts a JSON list.
local function is_comma_separated(argument)
    return argument.type == "string" and not argument.many and argument.value:find("[,", 1, true) ~= nil
end

--- Returns the type expression that an argument's kind declares, or nil. JSON can also be sent as its text.
local function shape_of(argument)
    local shape = kinds.shape(argument)
    if not shape or shape == "any" or shape:find "^string|" then return shape end
    return shape .. "|string"
end

--- Returns the JSON Schema of one argument of a command.
local function argument_schema(argument)
    -- `type_override` is a type expression that replaces the argument's declared type, or nil.
    local type_override = argument.schema or not argument.many and shape_of(argument)
    if not type_override and is_comma_separated(argument) then type_override = "string|string[]" end
    local item
    if argument.type == "seat" then
        item = seat_schema()
    else
        item = schema.of(type_override or ARGUMENT_TYPES[argument.type] or "string")
    end
    item.enum = argument.choices and argument.choices[1] and argument.choices -- An empty list sets no `enum`.
    -- An argument with the flag `many` needs an array schema. If `type_override` is set, `item` already is that schema.
    local needs_array = argument.many and not type_override
    local result = needs_array and { type = "array", items = item } or item
    result.minItems = argument.empty_is_all and 1 or nil
    result.description = argument.help and sentence(argument.help)
    result["x-usher-kind"] = argument.type and kinds.of(argument)
    return result
end

-- Returns the definitions of the command's arguments whose names are in the space-separated string `names`. It skips
-- names that the command lacks, because a policy may have replaced the command with one that has fewer arguments.
local function select_arguments(command, names)
    local by_name, selected = {}, {}
    for _, argument in ipairs(command.args) do by_name[argument.name] = argument end
    for name in names:gmatch "%S+" do selected[#selected + 1] = by_name[name] or COMMON_ARGUMENTS[name] end
    return selected
end

--- Returns the OpenAPI request body that has these arguments as the members of a JSON object.
local function request_body(arguments)
    local properties, required = {}, json.list()
    for _, argument in ipairs(arguments) do
        properties[argument.name] = argument_schema(argument)
        if argument.required then required[#required + 1] = argument.name end
    end
    local body = { type = "object", properties = properties, required = required }
    return { required = true, content = content("application/json", body) }
end

-- ---- Responses ---------------------------------------------------------------------------------

-- Returns the error responses of a command. Codes that share an HTTP status share a response.
local function error_responses(input, command)
    local responses = { default = ref("responses", "Problem") }
    for _, error_type in ipairs(input.errors) do
        -- `explanation` is set only if the command documents this error code.
        local explanation, status = command and command.errors[error_type.code], tostring(error_type.status)
        if explanation then
            local earlier = responses[status] and responses[status].description .. "\n\n" or ""
            responses[status] = { description = ("%s`%s`: %s"):format(earlier, error_type.code, explanation),
                content = content("application/problem+json", schema.of "Problem") }
        end
    end
    return responses
end

-- Returns the OpenAPI response for a successful command. If the command declares no response type, any JSON value is
-- allowed. The same applies if the declared type is invalid, and the description then gives the reason. This keeps a
-- mistake in a user-defined command from breaking the whole document.
local function command_response(command)
    local ok, result = pcall(schema.of, command.response or "any")
    return { description = ok and "The command succeeded." or ("The response is untyped: %s."):format(result),
        content = content("application/json", ok and result or {}) }
end

--- Returns the OpenAPI content of a stream of server-sent events. `messages` is the type of the stream's messages.
--- Describing the messages needs OpenAPI 3.2, which `input.streams` selects. Otherwise the stream is just a string.
local function stream_content(input, messages)
    if not input.streams then return content("text/event-stream", { type = "string" }) end
    return { ["text/event-stream"] = { itemSchema = { type = "object", required = { "data" }, properties = {
        id = { type = "string", description = "The log index." },
        retry = { type = "integer", description = "How long to wait before reconnecting, in milliseconds." },
        data = { type = "string", contentMediaType = "application/json", contentSchema = schema.of(messages) },
    } } } }
end

--- Returns the OpenAPI responses of a route, by HTTP status.
local function route_responses(input, route, command)
    local responses, success = error_responses(input, command), { description = "The request succeeded." }
    if route.stream then
        success.content = stream_content(input, route.stream)
    else
        success.content = content(route.media or "application/json", schema.of(route.response or "string"))
    end
    if route.paged then
        success.headers = { Link = ref("headers", "Link"), ["Usher-Changed-Since"] = ref("headers", "ChangedSince") }
    end
    responses["200"] = success
    responses["304"] = route.cached and { description = "The client's cached response is still current." } or nil
    -- `unready` marks a route that responds with status 503 and its usual body while the node is not ready.
    if route.unready then responses["503"] = { description = "The node is not ready.", content = success.content } end
    return responses
end

-- ---- Operations --------------------------------------------------------------------------------

--- Returns the OpenAPI operation for POST /v1/COMMAND.
local function command_operation(input, command)
    local writes = command.kind == "transaction" and not command.read
    local common = {}
    if writes then
        common = { "dry_run" }
    elseif command.read then
        common = { "min_index", "local", "linearizable" }
    end
    local arguments = table.move(command.args, 1, #command.args, 1, {})
    for _, name in ipairs(common) do arguments[#arguments + 1] = COMMON_ARGUMENTS[name] end
    local introduction = command.description and command.description .. "\n\n" or ""
    local operation = {
        operationId = command.name, tags = { command.group }, summary = command.summary,
        description = ("%sNeeds access `%s`."):format(introduction, command.access),
        parameters = writes and { ref("parameters", "Key") } or nil,
        requestBody = request_body(arguments),
        responses = error_responses(input, command),
        ["x-usher-part"] = feature_files.part_of_command(command),
    }
    operation.responses["200"] = command_response(command)
    local body = example.body(command)
    operation.requestBody.content["application/json"].example = body and json.decode(body) or nil
    return operation
end

--- Returns the OpenAPI path, query and header parameters of a route.
local function route_parameters(route, arguments)
    local parameters = json.list()
    local function add(parameter) parameters[#parameters + 1] = parameter end
    local method, path = route[1], route[2]
    for name in path:gmatch "{(%w+)}" do
        add { name = name, ["in"] = "path", required = true, schema = { type = "string" },
            description = ("The %s's ID."):format(name) }
    end
    for _, argument in ipairs(method == "GET" and arguments or {}) do
        local value = argument_schema(argument)
        add { name = argument.name, ["in"] = "query", schema = value, description = value.description,
            required = argument.required or nil }
    end
    if route.cached then add(ref("parameters", "IfNoneMatch")) end
    if route.stream then
        add(ref("parameters", "After"))
        add(ref("parameters", "LastEventId"))
    end
    -- "Key" is the Idempotency-Key header. A route that takes a guest's key only sets a cookie, and does not need it.
    if method == "POST" and route.body ~= "GuestKey" then add(ref("parameters", "Key")) end
    return parameters
end

-- Returns the names of the arguments that a route accepts, separated by spaces.
local function argument_names(route, command)
    if route.arguments then return route.arguments end
    -- By default, a shop route accepts the arguments that its command allows for shop visitors (`command.guest`).
    local path = route[2]
    local guest = path:find "^/shop/" and command.guest
    if not guest then return "" end
    return table.concat(guest.args, " ") .. (guest.contact and " contact" or "")
end

--- Returns the OpenAPI tag (the group in the documentation) of a route whose path does not start with /shop/. Under
--- /v1/, GET routes are in the group "reads", and other routes, such as POST /v1/batch, are in "orders".
local function route_tag(method, path)
    if not path:find "^/v1/" then return "monitoring" end
    return method == "GET" and "reads" or "orders"
end

--- Returns the OpenAPI operation of a route. `command` is the command that it runs, if any.
local function route_operation(input, route, command)
    local arguments = command and select_arguments(command, argument_names(route, command)) or {}
    local method, path, operation_id = route[1], route[2], route[3]
    local operation = {
        operationId = operation_id, summary = route.summary, description = route.description,
        parameters = route_parameters(route, arguments),
        responses = route_responses(input, route, command),
    }
    if route.body then
        operation.requestBody = { required = true, content = content("application/json", schema.of(route.body)) }
    elseif method == "POST" then
        operation.requestBody = request_body(arguments)
    end
    -- In OpenAPI, an empty entry in `security` means that credentials are optional.
    if path:find "^/shop/" then
        operation.tags, operation.security = { "shop" }, { {}, { guest = json.list() } }
    else
        operation.tags = { route_tag(method, path) }
        operation.security = route.open and { {} } or nil -- An `open` route needs no credentials.
    end
    return operation
end

--- Returns the OpenAPI paths for all commands, guest routes and fixed routes.
local function paths_of(input)
    local paths, commands = {}, {}
    for _, command in ipairs(input.commands) do
        commands[command.name] = command
        for _, route in ipairs(http.routes_of(command)) do
            paths[route[2]] = { [route[1]:lower()] = route_operation(input, route, command) }
        end
        if not command.console_only then
            paths["/v1/" .. command.name] = { post = command_operation(input, command) }
        end
    end
    for _, route in ipairs(http.routes) do -- As in the server, a route takes precedence over a command.
        -- If the route's command is not defined on this node, use a stand-in without arguments or errors.
        local command = route.command and (commands[route.command] or { name = route.command, args = {}, errors = {} })
        local method, path = route[1], route[2]
        paths[path] = paths[path] or {}
        paths[path][method:lower()] = route_operation(input, route, command)
    end
    return paths
end

--- Returns the OpenAPI description of each kind of webhook message.
local function webhooks()
    local all = {}
    for _, message in ipairs(http.webhooks) do
        local name, data, summary = table.unpack(message)
        -- In OpenAPI, `security = { {} }` means that the request has no credentials.
        all[name] = { post = {
            operationId = "webhook." .. name, tags = { "webhooks" }, summary = summary, security = { {} },
            parameters = { ref("parameters", "WebhookId"), ref("parameters", "WebhookTimestamp"),
                ref("parameters", "WebhookSignature") },
            requestBody = { required = true, content = content("application/json", schema.object {
                { "type", ("'%s'"):format(name), "The type of the message." },
                { "timestamp", "string", "When it happened, in ISO 8601." },
                { "data", data, "The subject of the message." },
            }) },
            responses = {
                ["2XX"] = { description = "The receiver accepts the message." },
                ["410"] = { description = "Usher stops this webhook until an operator runs `webhooks --retry`." },
                default = { description = "Usher sends the message again later." },
            },
        } }
    end
    return all
end

-- ---- The document ------------------------------------------------------------------------------

--- Returns an OpenAPI header parameter.
local function header(name, type, description, required)
    return { name = name, ["in"] = "header", schema = { type = type }, description = description, required = required }
end

--- Returns the OpenAPI components: the shared schemas, security schemes, parameters, headers and responses.
local function components(input)
    local codes = {}
    for i, kind in ipairs(input.errors) do codes[i] = kind.code end
    local key = header("Idempotency-Key", "string", "An ID that makes retries safe. Requests with the same key and "
        .. "arguments have one effect and the same response, at any node.")
    key.schema.maxLength = 128
    return {
        schemas = schema.all(codes),
        securitySchemes = {
            user = { type = "http", scheme = "basic", description = "A user from the profile." },
            key = { type = "http", scheme = "bearer", description = "An API key from `key create`." },
            guest = { type = "apiKey", ["in"] = "cookie", name = "usher_guest",
                description = "Identifies a guest of the shop. The node sets the cookie if a request lacks it." },
        },
        parameters = {
            Key = key,
            IfNoneMatch = header("If-None-Match", "string", "The ETag of the response that the client has cached."),
            After = { name = "after", ["in"] = "query", schema = { type = "integer" },
                description = "Send only the changes after this log index." },
            LastEventId = header("Last-Event-ID", "integer", "The ID of the last message received. Overrides `after`."),
            WebhookId = header("webhook-id", "string", "The message's ID. A repeated message has the same ID.", true),
            WebhookTimestamp = header("webhook-timestamp", "integer", "When it was sent, in seconds since 1970.", true),
            WebhookSignature = header("webhook-signature", "string", "The Standard Webhooks signatures.", true),
        },
        headers = {
            Link = { schema = { type = "string" }, description = 'The URL of the next page, with rel="next".' },
            ChangedSince = { schema = { type = "integer" },
                description = "The log index of the first page. Only sent if this page shows a newer state." },
        },
        responses = {
            Problem = { description = "The request failed, or its outcome is unknown.",
                content = content("application/problem+json", schema.of "Problem") },
        },
    }
end

--- Returns the OpenAPI document as a table for json.encode.
---@param input OpenApiInput
---@return table
return function(input)
    return {
        openapi = input.streams and "3.2.0" or "3.1.0",
        info = { title = "Usher", version = input.version,
            description = "Hold, book and release seats. Any node accepts any request, and no seat is sold twice." },
        servers = { { url = input.server } },
        security = { {}, { user = json.list() }, { key = json.list() } },
        paths = paths_of(input),
        webhooks = webhooks(),
        components = components(input),
    }
end
