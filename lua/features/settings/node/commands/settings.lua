--- The commands that show, change and try the stored settings (docs/operate/configure.md). They run on a node, so that
--- a secret is encrypted before it reaches the log.
local node = ...
local catalog = node.require "features.settings.catalog"
local current_rows = node.require "features.settings.node.current_rows"
local reject = node.require("base.errors").reject
local sender_records = node.require "features.settings.node.sender_records"
local stored = node.require "features.settings.stored"
local types = node.require "node.config.types"

local CHECK_MS = 8000

-- The reference generator loads this file without a node.
if node.every then node.every(sender_records.TICK_MS, function() sender_records.tick(node) end) end

local LOCKS = {
    profile = { "the profile sets it, and the profile wins", "change it in config.lua, or remove it there" },
    ["web.shop"] = { "`web.shop` is off in the profile", "add shop = true to `web` in config.lua" },
    archive = { "the profile has no `archive`", 'add archive = "/var/lib/usher/archive" to config.lua' },
    master_key = { "the profile has no `master_key`", "run `usher config recovery-key`, and give all nodes the key" },
}

local function list(ctx)
    local rows = json.list()
    for _, row in ipairs(current_rows(node)) do
        if ctx.user.access == "admin" or not catalog.find(row.name).group.host then rows[#rows + 1] = row end
    end
    return rows, { columns = { "name", "value", "set", "locked", "problem" } }
end

--- Returns why a setting cannot be stored. A plugin's setting has no row until it is set, but the profile's entry for
--- the plugin always has a row for `outgoing`.
local function lock_of(setting, rows)
    local row = rows[setting.name] or rows[setting.group.path .. ".outgoing"]
    return row and row.locked
end

--- Validates NAME=VALUE arguments, and returns the texts by name. An empty text removes a setting.
local function read_assignments(ctx, assignments, rows)
    local texts = {}
    for position, assignment in ipairs(assignments) do
        local name, text = assignment:match "^([%w_.-]+)=(.*)$"
        if not name then reject("BADARG", ("argument %d must have the form NAME=VALUE"):format(position)) end
        local setting = catalog.find(name)
        if not setting then
            reject("BADARG", ("there is no setting `%s`%s"):format(name, types.suggestion(name, catalog.names())))
        elseif texts[name] then
            reject("BADARG", name .. " is given twice")
        elseif setting.group.host and ctx.user.access ~= "admin" then
            reject("NOPERM", name .. " needs access `admin`")
        end
        text = text:sub(1, #text - #text:reverse():match "^[\r\n]*") -- An argument from a file ends with a line break.
        local lock, fault = LOCKS[lock_of(setting, rows)], catalog.fault(setting, text)
        if text ~= "" and lock then reject("CONFLICT", ("%s cannot be stored: %s"):format(name, lock[1]), lock[2]) end
        if text ~= "" and fault then reject("BADARG", fault) end
        texts[name] = text
    end
    return texts
end

--- Lets each plugin whose secrets have changed try them, if it has the job for that. Returns the errors, or nil.
local function warnings_of_plugins(changed)
    local warnings, is_asked = json.list(), {}
    for _, name in ipairs(changed) do
        local plugin = name:match "^plugins%.([^.]+)%.secrets%."
        if plugin and not is_asked[plugin] then
            local is_well, problem = node.try_job(plugin, "usher.check-secrets", CHECK_MS)
            warnings[#warnings + 1] = is_well == false and ("%s: %s"):format(plugin, problem) or nil
            is_asked[plugin] = true
        end
    end
    return warnings[1] and warnings or nil
end

local function set(ctx, req)
    local rows, changes = {}, {}
    for _, row in ipairs(current_rows(node)) do rows[row.name] = row end
    local texts = read_assignments(ctx, req.assignments, rows)
    local function text_of(name)
        local text = texts[name] or rows[name] and rows[name].value
        return text ~= "" and text or nil
    end
    for name, text in pairs(texts) do
        local setting = catalog.find(name)
        changes[name] = text ~= "" and { text = text }
        if text ~= "" and setting.is_secret then
            local host = catalog.host_of(setting.group, text_of)
            local sealed, message, code, hint = node.seal(catalog.purpose(name, host), text)
            if not sealed then return nil, message, code == "NOTREADY" and "CONFLICT" or code, hint end
            local old = req.check and node.stored(stored.setting.prefix .. name)
            local is_same = old and node.unseal(catalog.purpose(name, host), old.text) == text
            changes[name] = is_same and old or { text = sealed, host = host }
        end
    end
    local response, message, code, hint = usher.call("usher:store-settings",
        { json.encode(changes), dry_run = req.check or nil })
    if not response then return nil, message, code, hint end
    if req.check then return { changed = response.changed } end
    current_rows(node) -- The caller's next request to this node sees the change.
    response.warnings = warnings_of_plugins(response.changed)
    return response
end

local function test_mail(_, req)
    node.require("node.gate").need_live(node)
    current_rows(node)
    local web = node.config().web or {}
    local shop = web.shop or {}
    local sent, message, code, hint = mail(node.require("node.presentation").mail({ design = shop, site = web.url },
        { to = req.email, subject = "Test from " .. (shop.name or "Usher"), text = "The mail relay works." }))
    if sent then return { sent = true, relay = node.config().mail.relay } end
    -- The relay's failure must not look like one of this node, which clients would retry.
    return nil, message, code == "BADARG" and code or "CONFLICT", hint
end

return {
    command {
        name = "settings", kind = "node", group = "cluster", access = "operator", staff_role = "manager",
        since = "0.4.0", response = "Setting[]",
        summary = "List the settings that can be changed without a restart",
        example = "settings",
        description = [[Lists the settings of the venue, and for an admin those of the mail relay, the off-site backups
            and the plugins. Of a secret, it shows only whether it is set.]],
        run = list,
    },
    command {
        name = "settings-set", kind = "node", group = "cluster", access = "operator", staff_role = "manager",
        since = "0.4.0", response = "SettingsChanged",
        summary = "Change settings on all nodes",
        example = "settings-set web.shop.currency=CHF",
        description = [[Stores all the given settings or none, and every node applies them at once. An empty value
            removes a setting. A list is separated by commas. To keep a secret out of the shell's history, write
            `NAME=VALUE` into a file and give `@FILE`.]],
        args = { { "assignments", "string", means = "site_assignment", many = true, secret = true, meta = "NAME=VALUE",
            help = "a setting" } },
        options = { { "check", "bool", help = "store nothing, and return which settings would change" } },
        errors = {
            BADARG = "A name or value is invalid, or a required setting is missing.",
            NOPERM = "A user without access `admin` changes more than `web.shop`.",
            CONFLICT = "The profile sets the value or lacks a key for it, or a new host needs its secret again.",
        },
        run = set,
    },
    command {
        name = "settings-test-mail", kind = "node", group = "cluster", access = "admin",
        since = "0.4.0", response = "TestMail",
        summary = "Send a test mail through the relay",
        example = "settings-test-mail ann@example.org",
        description = "Sends a short mail from this node, and returns when the relay has accepted it.",
        args = { { "email", "string", personal = true, means = "email", meta = "ADDRESS", help = "the recipient" } },
        errors = { BADARG = "The address is invalid.", CONFLICT = "There is no relay, or it did not accept the mail." },
        run = test_mail,
    },
}
