--- The functions with which features declare their response types and HTTP routes.

---@class ApiType
---@field name string
---@field section string The heading under which the manual lists the type.
---@field description string
---@field is? string For an alias, the type expression that it stands for. See schema.lua for the syntax.
---@field extends? string An earlier object type whose fields this one also has.
---@field paging? Paging How the pages of an object are joined.
---@field keeps_order? boolean No change moves a row of this type to another place in a list.
---@field steps? Stepping How the steps of a write are joined.
---@field report? string The report command whose rows have this type.
---@field zone? string The field that names the time zone in which a terminal shows the times of an object.
---@field fields? ApiField[] The fields of an object type.

--- A field, as { name, type expression, description }. A name that ends in "?" marks an optional field. A name that
--- ends in "*" stands for all fields with that prefix.
---@class ApiField
---@field [integer] string
---@field is_stored? boolean The field holds a user's own data, which the client shows in full.

local M = {}

---@type table<string, { heading: string, order: number?, [integer]: ApiType }>
local sections = {}
local section ---@type table The one that a types.lua is declaring.
local is_declared = {}

--- Sets the heading under which the manual lists the types that follow. Several files may use one heading.
---@param heading string
---@param order? number Puts the section before those without a number, which are in alphabetical order.
function M.section(heading, order)
    section = sections[heading] or { heading = heading }
    sections[heading], section.order = section, order or section.order
end

--- Returns the types that have been declared, in the order of the manual.
---@return ApiType[]
function M.by_section()
    local sorted, types = {}, {}
    for _, one in pairs(sections) do sorted[#sorted + 1] = one end
    table.sort(sorted, function(a, b) return a.heading < b.heading end)
    for _, one in ipairs(require("base.feature_files").in_order(sorted)) do
        table.move(one, 1, #one, #types + 1, types)
    end
    return types
end

local function add(declaration)
    assert(not is_declared[declaration.name], "two response types are named " .. declaration.name)
    is_declared[declaration.name], declaration.section = true, section.heading
    section[#section + 1] = declaration
end

--- Declares a response type that is an alias for a type expression, such as "Order|More".
function M.alias(name, expression, description)
    add { name = name, description = description, is = expression }
end

--- Declares an object type. `fields` lists its fields, each as { name, type expression, description }. The optional
--- `fields.extends` is the name of another object type, whose fields this type inherits.
function M.object(name, description, fields)
    add { name = name, description = description, fields = fields, extends = fields.extends, report = fields.report,
        paging = fields.paging, steps = fields.steps, keeps_order = fields.keeps_order, zone = fields.zone }
end

---@type ApiRoute[], (fun(command: table): ApiRoute?)[]
M.features_routes, M.route_makers = {}, {}

---@type string[][]
M.webhooks = {}

--- Describes a webhook message that a feature causes.
---@param name string The message's type.
---@param data string The name of the type of its `data`.
---@param occasion string When it is sent.
function M.webhook(name, data, occasion) M.webhooks[#M.webhooks + 1] = { name, data, occasion } end

--- Describes HTTP routes that a feature serves, for the OpenAPI document.
---@param routes ApiRoute[]
---@param derive? fun(command: table): ApiRoute? Returns a further route of a command, given its definition. An entry of
--- `routes` with the same method and path takes precedence.
function M.routes(routes, derive)
    table.move(routes, 1, #routes, #M.features_routes + 1, M.features_routes)
    M.route_makers[#M.route_makers + 1] = derive
end

M.STREAM = "Sends the current state as `Seats`, and then each committed change as `Changes`. The ID of each "
    .. "message is its log index, so a client can resume at any node."
M.MAP_STREAM = "Sends the current state as `SeatMap`. It then sends at most five messages per second, each of "
    .. "which is `SeatMapChanges` or a new `SeatMap`. If the event is removed, the last message is `Changes`."

-- These fields occur in many types.
M.INDEX = { "index?", "integer", "The log index of the state that the response shows. Omitted inside lists." }
M.EVENT = { "event", "string", "The event's ID." }
M.CHART = { "chart", "string", "The chart's ID." }
M.CUSTOMER = { "customer", "string", "The customer's ID." }
M.CATEGORY = { "category", "string", "The price category." }
M.SETTLEMENT = { "settlement?", "Settlement", "What to collect and to hand back, if the command changed money." }
M.NODE = { "node", "string", "The address of the node that has run the command." }
M.MESSAGE = { "message", "string", "A summary for the operator, including any next step." }

return M
