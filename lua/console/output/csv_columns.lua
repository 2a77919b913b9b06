--- The CSV columns of the built-in commands. The columns are fixed, so that the header does not depend on which fields
--- the rows have. Programs read columns by position, so add new columns at the end.
---
--- A new command needs no entry: its columns are the fields of its response type. LAYOUTS has the commands whose
--- columns differ from those. A feature's console.lua can do the same.
local declarations = require "base.console_declarations"

local M = {}

local ORDER_NAMES = "order event status customer seats expires_at price currency lines metadata booked_at refunds"
local LATER_ORDER_NAMES = " price_decimal contact answers ticket_answers paid balance refund_owed"

--- Builds a CSV layout from `names`, a string of space-separated column names. The layout applies to a response whose
--- first row has the field that `identifying_field` names. The default for that field is the first column.
local function layout(names, identifying_field)
    local columns = {}
    for name in names:gmatch "%S+" do columns[#columns + 1] = name end
    return { columns = columns, key = identifying_field or columns[1],
        is_order = names:find(LATER_ORDER_NAMES, 1, true) ~= nil }
end

local EVENT_NAMES = "event status chart area_counts attributes currency ruleset counts starts_at time_zone"
    .. " utc_offset_ms"
local CHART_NAMES = "chart seats areas categories rows"
local WAIT_NAMES = "event customer count place since category tickets"

local ORDERS, EVENTS = layout(ORDER_NAMES .. LATER_ORDER_NAMES .. " items"), layout(EVENT_NAMES, "counts")
local ORDER = layout(ORDER_NAMES .. " index already" .. LATER_ORDER_NAMES .. " codes_applied codes_ignored items")
local EVENT = layout(EVENT_NAMES .. " index notes", "counts")
local POLICY_VERSION = layout("version already author before index restored sha256 time warnings origin commit errors",
    "index")
local PLUGIN_CHANGE = layout("name version revision enabled before already removed purged data_left permissions adds"
    .. " sha256 index grants origin commit changes", "index")
local PLUGIN_DETAILS = layout("name version enabled revision author time summary sha256 permissions settings secrets"
    .. " jobs revisions files index data_bytes grants origin commit quota_bytes", "revisions")

--- The CSV layouts of each command. A layout matches if the response's first row has the field that the layout's `key`
--- names. The first matching layout is used. A response without rows uses the command's first layout.
local LAYOUTS = {
    orders = { ORDERS }, ["my-orders"] = { ORDERS }, swap = { ORDERS }, split = { ORDERS },
    ledger = { layout("entry kind at order event amount currency method reference user payment payment_reference"
        .. " other_order sold lines paid refund_owed recorded_at amount_decimal sold_decimal chargeback") },
    events = { EVENTS },
    event = { layout(EVENT_NAMES .. " index seats categories areas waiting_room", "counts") },
    ["removed-events"] = { layout "event title start removed_at restorable_until cancelled production" },
    ["restore-event"] = { layout "event restored orders failed unpaid next index" },
    ["remove-event"] = {
        layout("event index removed cancelled next preview total after total_settlement incomplete", "removed") },
    charts = { layout(CHART_NAMES .. " front") },
    arrangement = { layout "chart sections levels coordinates index" },
    ["arrange-chart"] = { layout "chart sections levels coordinates index" },
    ["seat-names"] = { layout "seat section row number table" },
    ["add-chart"] = { layout(CHART_NAMES .. " index notes plan readings front") },
    waits = { layout(WAIT_NAMES .. " contact passed_over") },
    wait = { layout(WAIT_NAMES .. " waiting already index order status seats expires_at price currency lines metadata"
        .. " booked_at refunds" .. LATER_ORDER_NAMES .. " items passed_over", "customer") },
    unwait = { layout(WAIT_NAMES .. " waiting already index contact") },
    ["retire-plan"] = { layout "number id at before zone events groups kept after index" },
    erasures = { layout "kind hash time" },
    ["apply-erasures"] = { layout "orders waiting values jobs keys message" },
    ["forget-email"] = { layout "orders waiting values jobs keys message" },
    settings = { layout "name value set secret locked problem" },
    ["settings-set"] = { layout "changed already index warnings" },
    ["store-settings"] = { layout "changed already index" },
    ["drop-contacts-step"] = { layout "after already index" },
    ["promote-step"] = { layout "changed copy" },
    ["erase-step"] = { layout "orders waiting values jobs keys after purge already index" },
    forget = { layout("customer forgotten index", "forgotten"),
        layout("orders waiting values jobs keys message", "orders") },
    purge = { layout "complete nodes kept message" },
    ["house-seats"] = { layout "seat release_ms release_at count" },
    explain = { layout("order status price currency changed_at changed_index changed_policy current_policy"
        .. " current_rules first_held_at index judged policy") },
    key = { layout("name access created staff_role created_by", "created"),
        layout("name access index key staff_role", "access") },
    invite = { layout "name email access staff_role status one_time_code created created_by link expires_at index" },
    people = { layout("name email access staff_role status one_time_code created created_by expires_at", "status") },
    policies = { layout "version name active author bytes files restored sha256 time index origin commit" },
    ["plugins outdated-plugins"] = { layout "name version enabled revision author time summary sha256 origin commit" },
    plugin = { PLUGIN_DETAILS, PLUGIN_CHANGE },
    policy = { POLICY_VERSION, layout "right already warnings" },
    status = { layout("id address role leader applied cluster commit digest feature_level last log_bytes policy ready"
        .. " snapshot term uptime_ms version waiting draining orders_to_migrate archive copy") },
    ["transfer-leader"] = { layout("leader from message transferred", "transferred") },
    drain = { layout("leader draining message node", "draining") },
    webhooks = { layout("webhook url state waiting since last last_at next", "state") },
    jobs = { layout("queue state waiting failing dead due_at bytes error", "waiting"),
        layout("id queue name state due_at failed_at failures attempts error key data index"),
        layout "action changed next already index" },
    enqueue = { layout("id queue already index", "queue") },
    ["restore-status"] = { layout("events_closed cluster restored_index restored_at archive backup conflicts index"
        .. " missing") },
    ["put-back-step"] = { layout "cluster index serves is_behind first files data" },
    ["reopen-sales"] = { layout "opened next already index" },
    ["carry-over"] = { layout "carried left_out conflicts erasures finished_jobs archive_index archive_time message" },
    whoami = { layout "name access roles staff_role" },
    audit = { layout "number time user kind action subject details title starts_at" },
    commands = { layout("name access aliases args example group kind read summary usage description response errors"
        .. " since console_only guest staff_role plugin about_node part read_only") },
}
for names, shared in pairs {
    ["order hold book best extend confirm release cancel cancel-seat move set-seats give set-order"] = ORDER,
    ["pay refund correct-method"] = ORDER,
    ["move-free change-type set-price goodwill waive-price waive-fee waive-refund correct-tax uncancel"] = ORDER,
    ["keep-house-seats release-house-seats"] = layout("dates count skipped already index", "index"),
    ["add-event set-event open-event close-event"] = EVENT,
    ["block unblock"] = layout "event status seats index reason",
    ["get set"] = layout("index key value", "key"),
    ["install-plugin change-plugin"] = PLUGIN_CHANGE,
    ["deploy-policy rollback-policy"] = POLICY_VERSION,
} do
    for name in names:gmatch "%S+" do LAYOUTS[name] = { shared } end
end

--- Returns a layout's columns. Those of an order end with the fields that the type Order declares after `waiting`.
local function columns_of(chosen)
    if not chosen.is_order then return chosen.columns end
    local columns, is_newer = { table.unpack(chosen.columns) }, false
    for _, declaration in ipairs(require "node.api.types") do
        for _, field in ipairs(declaration.name == "Order" and declaration.fields or {}) do
            if is_newer then columns[#columns + 1] = field[1]:gsub("%?$", "") end
            is_newer = is_newer or field[1] == "waiting?"
        end
    end
    return columns
end

--- Appends a layout for each object type that a type expression names.
local function add_layouts(layouts, expression, declared)
    for name in expression:gmatch "%f[%w']%u%w*" do
        local declaration = name ~= "More" and declared[name]
        if name == "Order" or name == "Event" then
            layouts[#layouts + 1] = name == "Order" and ORDER or EVENT
        elseif declaration and declaration.is then
            add_layouts(layouts, declaration.is, declared)
        elseif declaration then
            local columns, required = {}, nil
            for _, field in ipairs(require("node.api.schema").fields(declaration)) do
                local column, mark = field[1]:match "^(.-)([?*]?)$"
                columns[#columns + 1] = mark ~= "*" and column ~= "settlement" and column or nil
                required = required or mark == "" and column or nil
            end
            layouts[#layouts + 1] = { columns = columns, key = required or columns[1] }
        end
    end
    return layouts
end

--- Returns the layouts that a feature's console.lua gives a command, or nil.
local function feature_layouts(command)
    local own = declarations.command(command)
    return own.csv and { ({ Order = ORDER, Event = EVENT })[own.csv] or layout(own.csv, own.csv_key) }
end

--- Returns the layouts of a command, as its declaration or its feature gives them.
---@param definition? { name?: string, since: string, response: string }
---@return table[]
function M.declared(definition)
    if not definition or definition.since:find "^0%.[1-4]%." then return {} end
    local own = definition.name and feature_layouts(definition.name)
    if own then return own end
    local declared = {}
    for _, declaration in ipairs(require "node.api.types") do declared[declaration.name] = declaration end
    return add_layouts({}, definition.response, declared)
end

local definitions

local function layouts_of(command)
    local own = feature_layouts(command)
    if own then return own end
    if LAYOUTS[command] or not command:find "^[%l:-]+$" then return LAYOUTS[command] or {} end
    if not definitions then
        definitions = {}
        -- Without the binary, as in a unit spec, there are no definitions.
        local has_binary = require("console.native").draft ~= nil
        for _, definition in ipairs(has_binary and require("console.help.offline").commands() or {}) do
            definitions[definition.name] = definition
        end
    end
    return M.declared(definitions[command:gsub("^usher:", "")])
end

--- Returns the fixed CSV columns for a response, or nil if there are none. It looks up the layouts by the command's
--- name. The first row must also match the layout, because a policy may define a different command with the same name.
--- If no layout matches, a row that looks like an order or an event gets the standard columns for orders or events.
---@param command string? The first word of the command line.
---@param row any The first row, or nil if there is none.
---@return string[]?
function M.of(command, row)
    for _, candidate in ipairs(layouts_of((command or ""):lower())) do
        if row == nil or type(row) == "table" and row[candidate.key] ~= nil then return columns_of(candidate) end
    end
    if type(row) ~= "table" then return nil end
    if row.order and row.seats then return columns_of(ORDERS) end
    if row.event and row.chart and row.counts then return EVENTS.columns end
    return nil
end

return M
