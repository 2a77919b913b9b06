--- Every key of a configuration profile: those of the node itself, and those in each feature's config.lua. Validation,
--- defaults, `config show` and the configuration reference are derived from this list. A key that C code reads also
--- needs a row in src/script/config_fields.c. That is why the shop's keys in `web` are here.
local feature_files = require "base.feature_files"
local types = require "node.config.types"

---@class FeatureConfig What a feature's config.lua returns. A node command reads the values with `node.config()`.
---@field [integer] ConfigKey Top-level keys of a profile.
---@field order? number The place of these keys among the others. The default is the end.
---@field store? table<string, fun(tx: Tx, record?: StoredSetting, old?: StoredSetting): StoredSetting?> By a setting's
--- name, returns the record to store when `settings-set` changes or removes it. It runs in the policy VM.
---@field for_demo? fun(profile: table): function? Changes a validated profile for `usher demo`. A function that it
--- returns is called once the stored settings have been added.

local fail = types.fail

local address = types.text("address", types.is_address, "write host:port, for example localhost:6000")

local listen_address = {
    name = address.name,
    check = function(path, value)
        address.check(path, (types.expect(path, value, "string"):gsub("^%*:", "0.0.0.0:")))
        return value
    end,
}

local origin = types.text("origin", "^https?://[%w%.%-_%[%]:]+$",
    "write https://shop.example, without a trailing slash")

local public_url = types.with_short_form("URL",
    types.text("public URL", function(text)
        local path = text:match "^https?://[%w%.%-_%[%]:]+(.*)$"
        return path and path:gsub("/[%w%-_~%%][%w%.%-_~%%]*", "") == ""
    end, "write https://tickets.example or https://theatre.example/tickets"), types.without_slash)

local ip_range = types.text("IP address or range", function(text)
    local ip, bits = text:match "^(.*)/(%d%d?%d?)$"
    ip, bits = ip or text, tonumber(bits or 0)
    local is_ipv4 = ip:find "^%d+%.%d+%.%d+%.%d+$" and bits <= 32
    local is_ipv6 = ip:find "^%x*:[%x:%.]+$" and bits <= 128
    return is_ipv4 or is_ipv6
end, "write 10.0.0.7 or 10.0.0.0/24")

-- The path or data URL of an image. An http or https URL is not accepted, because the shop page's content security
-- policy blocks images from other hosts.
local image = types.text("image path", function(text) return text:find "^/[^/]" or text:find "^data:image/" end,
    "write /page/logo.svg and put the file into the `web.files` folder")

local resend_window = {
    name = "duration, 1 ms to 60 s",
    check = function(path, value)
        local number, unit = types.expect(path, value, "string"):match "^(%d+)(m?s)$"
        local ms = tonumber(number or 0) * (unit == "s" and 1000.0 or 1.0)
        if ms < 1 or ms > 60000 then
            fail(path, "must be a duration of up to one minute, such as \"10s\", not \"%s\"", value)
        end
        return math.tointeger(ms)
    end,
}

-- The type of a secret or password: one string, or a list of two while an old value is being replaced. Error messages
-- must not reveal the values.
local rotating = types.with_short_form("string, or list of two", types.list(types.string, { nonempty = true }),
    function(path, value)
        if type(value) ~= "table" then return { types.string.check(path, value) } end
        if #value > 2 then fail(path, "has at most two entries: the old and the new value") end
        return value
    end)

local link = types.text("URL", "^https?://[^%s/]+%S*$", "write https://theatre.example/terms")

local colour = types.text("colour", "^#%x%x%x%x%x%x$", "write #8a1538")

local shop = types.with_short_form("boolean or table", types.record {
    { "name", types.string, example = '"The Playhouse"', help = "The venue's name, shown at the top of the shop." },
    { "address", types.string, example = '"1 High Street, Bath"',
        help = "The venue's postal address, shown at the foot of the shop." },
    { "contact", types.string, example = '"01225 555 010, tickets@theatre.example"',
        help = "How buyers reach the box office, shown at the foot of the shop and of mails." },
    { "logo", image, example = '"/page/logo.svg"',
        help = "The logo, as a path on this host (`\"/page/logo.svg\"`) or a `data:image/` URL." },
    { "colour", colour, example = '"#8a1538"', help = "The colour of the buttons in the shop and in mails." },
    { "background", colour, example = '"#fbf6ec"', default_text = "light or dark, as the visitor's device prefers",
        help = "The background of the shop and of mails. The colours of text and seats adapt to it." },
    { "header", colour, example = '"#2b0a14"', help = "The background of the header of pages, tickets and mails." },
    { "font", types.choice("font", { "humanist", "geometric", "serif", "classical" }), example = '"serif"',
        default_text = "the device's own font", help = "The kind of font of the shop, tickets, mails and documents." },
    { "picture", image, example = '"/page/header.jpg"',
        help = "The picture at the top of the shop's home page and of mails, given like `logo`." },
    { "programme", types.choice("layout", { "list", "days" }), example = '"days"', default_text = '`"list"`',
        help = "The shop's first page: a `list` of all dates, or a row of `days` with each film's times." },
    { "imprint", types.string, example = '"https://theatre.example/imprint"',
        help = "The URL of the venue's legal notice, linked from the shop." },
    { "terms", link, example = '"https://theatre.example/terms"',
        help = "The URL of the venue's terms of sale, linked from the shop." },
    { "privacy", link, example = '"https://theatre.example/privacy"',
        help = "The URL of the venue's privacy notice, linked from the shop." },
    { "accessibility", link, example = '"https://theatre.example/accessibility"',
        help = "The URL of the venue's accessibility statement, linked from the shop." },
    { "currency", types.text("currency", "^%u%u%u$", "write an ISO 4217 code such as EUR"), default_text = '`"EUR"`',
        help = "The currency that the staff page proposes for the first prices." },
    { "time_zone", types.string, example = '"Europe/London"',
        help = "The IANA time zone in which events without a `zone` attribute are shown. It "
        .. "does not change how their `start` is read." },
    { "languages", types.list(types.text("language tag", "^%l%l%l?[%w-]*$", "write en or pt-BR")),
        default_text = "all that `languages` lists", example = '{ "en", "de" }',
        help = "The languages that the shop offers." },
}, function(path, value)
    value = types.as_boolean(value)
    if type(value) == "boolean" then return value and {} end
    if type(value) ~= "table" then fail(path, "must be true, false or a table, not a %s", type(value)) end
    return value
end)

-- The shop's limits per IP address. All guests at an address share these limits. One IPv4 address can serve a whole
-- company or part of a mobile network, so the defaults are high enough for about ten buyers per address.
local guest_limits = types.record {
    { "holds", types.integer(1, 1000), default = 40,
        help = "The maximum number of holds and waiting list entries that the guests at one IP address may have." },
    { "seats", types.integer(1, 1000000), default = 200,
        help = "The maximum number of seats that the guests at one IP address may hold or wait for." },
    { "booked", types.integer(1, 1000000), default = 200,
        help = "The maximum number of seats per hour that the guests at one IP address may book, "
            .. "if `web.checkout` is not set." },
    { "mails", types.integer(1, 1000000), default = 100,
        help = "The maximum number of requests per hour with which the guests at one IP address may cause mail, apart "
            .. "from booking and ending an order." },
    { "changes", types.integer(1, 1000000), default = 600,
        help = "The maximum number of write requests per minute that the guests at one IP address may send." },
    { "codes", types.integer(1, 1000), default = 40,
        help = "The number of different codes, such as vouchers, that guests may try in ten minutes." },
    { "streams", types.integer(1, 1000000), default = 200,
        help = "The maximum number of streams that the guests at one IP address may have open." },
}

local capacity = types.record {
    { "connections", types.integer(10, 1000000), default = 12000,
        help = "The maximum number of HTTP connections. When 90% are in use, newcomers get the waiting "
            .. "page. Idle connections do not count, because the node closes them when it needs room." },
    { "requests", types.integer(1, 8000), default = 4000,
        help = "The node rejects newcomers once this many requests are pending." },
    { "lag_ms", types.integer(1, 60000), default = 250,
        help = "The node rejects newcomers if its event loop has been this many milliseconds late for two seconds." },
}

local fraction = {
    name = "number, 0.001 to 1",
    check = function(path, value)
        value = types.as_number(value)
        if not (types.expect(path, value, "number") >= 0.001 and value <= 1) then
            fail(path, "must be between 0.001 and 1, such as 0.25 for a quarter, not %s", value)
        end
        return value
    end,
}

local guests = types.record {
    { "share", fraction, default = 0.25, show_default = true,
        help = "The fraction of an event's places that one IP address may have in holds, unpaid bookings and the "
            .. "waiting list. With 1, it may have them all." },
    { "seats", types.integer(1, 1000000), default = 12, show_default = true,
        help = "The guests at one IP address may always have this many unpaid seats, even if `share` allows fewer." },
}

local web = types.record {
    { "listen", listen_address, per_node = true, required = '"localhost:8000"',
        help = "The address of the HTTP listener, where the host `*` means all addresses. Nodes on the same machine "
            .. "use consecutive ports." },
    { "url", public_url, example = '"https://tickets.example"',
        help = "The URL at which buyers reach the shop, including any sub-path. QR codes and links use it." },
    { "names", types.list(types.text("host name", "^[%w%.%-_]+$", "write tickets.example, without a port")),
        per_node = true, example = '{ "tickets.example" }',
        help = "Host names accepted in the `Host` header, in addition to IP addresses, `localhost` and the hosts "
            .. "in `nodes`. Other names get status 421." },
    { "origins", types.list(origin), example = '{ "https://theatre.example" }',
        help = "Other sites whose pages may call the API. Responses to those sites have CORS headers." },
    { "files", types.path, per_node = true, example = '"/etc/usher/page"',
        help = "A folder whose files override or add to the built-in files under `/page/`.",
        reload = "An edited file is served at the next page load." },
    { "embed", types.list(origin), example = '{ "https://theatre.example" }',
        help = "Sites that may show the shop in a frame. No site may frame the staff page." },
    { "shop", shop, storable = { order = 10 }, default_text = "open only if the profile has no `users`",
        help = "`true` opens the shop to guests and `false` closes it. A table opens it and sets its appearance." },
    { "guest_limits", guest_limits, reloaded = true, default = {}, default_text = "the defaults of its keys",
        help = "The limits for all guests of the shop at one IP address. Each node keeps its own counts." },
    { "capacity", capacity, per_node = true, default = {}, default_text = "the defaults of its keys",
        help = "The load at which a node is [full](../sell/high-demand.md#when-a-node-is-full). It then serves buyers "
            .. "and staff, and rejects newcomers." },
    { "guests", guests, reloaded = true, default_text = "the defaults of its keys",
        help = "The [limits against hoarding](../sell/high-demand.md#limit-hoarding), which are counted across all "
            .. "nodes." },
    { "checkout", types.text("URL", "^https?://[%w%.%-_%[%]:]+[%w/%.%-_~?&=%%+]*$", "write https://shop.example/pay"),
        example = '"https://shop.example/pay"',
        help = "The page of your own server where buyers pay. Guests can then only hold seats, and your server "
            .. "confirms the order." },
    { "proxies", types.list(ip_range), per_node = true, example = '{ "10.0.0.0/24" }',
        help = "The reverse proxies whose `X-Forwarded-*` headers are trusted, as addresses or CIDR ranges." },
    { "hsts_seconds", types.integer(0, 730 * 86400), default = 365 * 86400, per_node = true,
        help = "How long a browser that has come over HTTPS refuses plain HTTP for this host, but not for its "
            .. "subdomains. Use 0 if your proxy sets `Strict-Transport-Security`." },
}

local tls = types.with_short_form("`\"auto\"` or table", types.record {
    { "certificate", types.path, default_text = "generated by the cluster", example = '"/etc/usher/chain.pem"',
        help = "A PEM file with your certificate, followed by any intermediate certificates." },
    { "key", types.path, default_text = "the `certificate` file", example = '"/etc/usher/key.pem"',
        help = "A PEM file with the private key." },
    { "authority", types.path, default_text = "the system's certificate authorities", example = '"/etc/usher/ca.pem"',
        help = "A PEM file that the `usher` client uses to verify your certificate." },
    { "plain", types.choice("setting", { "here", "all", "nobody" }), default = "here", show_default = true,
        help = "Which clients may connect without TLS. `\"here\"` means those on the node's machine." },
}, function(path, value)
    if value == "auto" then return {} end
    if type(value) ~= "table" then fail(path, 'must be "auto" or { certificate = "FILE", key = "FILE" }') end
    if value.key and not value.certificate then fail(path .. ".certificate", "is missing; `key` requires it") end
    local long = { key = value.certificate }
    for name, item in pairs(value) do long[name] = item end
    return long
end)

--- Adds `access` to a configured user who has a `staff_role`: "client" for door staff, and "operator" for the other
--- roles.
local function expand_staff_role(path, value)
    if type(value) ~= "table" or value.staff_role == nil then return value end
    if value.access ~= nil then fail(path, "has both `access` and `staff_role`; remove one of them") end
    local user = { access = value.staff_role == "door" and "client" or "operator" }
    for name, item in pairs(value) do user[name] = item end
    return user
end

local user = types.with_short_form("table", types.record {
    { "password", rotating, rotates = true, required = 'env "SOME_VARIABLE"', show = false,
        help = "The password as plain text, or the hash that `usher config password` prints. With a list "
            .. "of two passwords, both work, so that you can "
            .. "[rotate them](../operate/configure.md#rotate-a-password)." },
    { "access", types.choice("access level", { "public", "client", "operator", "admin" }), default = "client",
        show_default = true, help = "The user's access level. Each level includes the ones before it." },
    { "staff_role", types.choice("staff role", { "door", "cashier", "manager" }), example = '"cashier"',
        help = "The user's role in the box office. It is used instead of `access`." },
    { "roles", types.list(types.string), example = '{ "box-office" }',
        help = "Role names that a policy's rules can check." },
    { "resends", resend_window, shown_as = "resends_ms", example = '"10s"',
        help = "Set this for Redis libraries that resend a command after reconnecting. An identical command on a "
            .. "new connection within this time, such as `\"10s\"`, counts as the same request." },
}, expand_staff_role)

local outgoing = types.with_short_form("URL or table", types.record {
    { "url", types.url, required = '"https://hooks.example"', help = "An origin or a URL prefix." },
    types.CA,
}, function(path, value) return type(value) == "string" and { url = types.url.check(path, value) } or value end)

local mail = types.record {
    { "relay", types.text("relay", "^smtps?://[%w%.%-_%[%]:]+/?[%w.-]*%f[/\0]$", "write smtp://mail.example:587"),
        required = '"smtp://mail.example:587"',
        help = "The SMTP server. `smtp://` uses STARTTLS, and `smtps://` uses TLS from the start. A path, as in "
            .. "`smtp://mail.example:587/tickets.venue.example`, is the name with which the node greets the server. "
            .. "The default name is the sender's domain." },
    { "from", types.text("sender", "^[^@]*[^@%s]@[^@%s]+$", "write Name <tickets@venue.example>"),
        required = '"Name <tickets@venue.example>"', help = "The default sender." },
    { "user", types.string, example = '"tickets"', help = "The user name for the relay." },
    { "password", types.string, show = false, example = 'env "SOME_VARIABLE"', help = "The password for the relay." },
    { "tls", types.choice("setting", { "required", "none" }), default = "required", show_default = true,
        help = "`\"none\"` sends without encryption. Use it only for a relay on the same machine." },
    types.CA,
}

local CLUSTER = {
    order = 10,
    { "extends", types.string, per_node = true, show = false, example = '"base"',
        help = "The name of another profile. This profile inherits every top-level key that it does not set." },
    { "merge", require("base.shapes").of "boolean", per_node = true, show = false, example = 'true, extends = "base"',
        help = "With `true`, a table such as `web` also inherits the keys that it does not set, at any depth. Lists "
            .. "are still replaced, and the value `false` removes an inherited key. "
            .. "With `false`, tables are replaced. The key is required if that would lose inherited keys." },
    { "nodes", types.list(address, { nonempty = true, unique = true, numbered = true }),
        required = '{ "localhost:6000" }',
        per_node = true,
        help = "The nodes, as `\"host:port\"` or `\"[IPv6]:port\"`. `--id N` selects a node from this list, "
            .. "counting from 0. The first node bootstraps a new cluster.",
        reload = "The list defines the members only at the first start. Use `add-node` and `remove-node` after that." },
    { "peers_file", types.text("full path", function(text) return text:find "^/" and #text <= 1000 end,
        "write /etc/usher/peers/list"), per_node = true, example = '"/etc/usher/peers/list"',
        help = "A file in which the node lists the other members. Those that `nodes` lacks are appended to it. "
            .. "The node must be able to write to the file's folder." },
    { "listen", listen_address, per_node = true, default_text = "the node's address in `nodes`", example = '"*:6000"',
        help = "Where the node listens if its address is forwarded to it, such as `\"*:6000\"`." },
    { "login", types.string, per_node = true, example = '"admin"',
        help = "The user as whom `usher` logs in at the addresses in `nodes` without `--user`. The profile must have "
            .. "this user's password as plain text." },
    { "data", types.data_path, per_node = true, default_text = "`\"data\"`",
        help = "The folder that contains the data directories. A node stores its data in `DATA/PROFILE/ADDRESS`." },
    { "web", web, help = "Enables HTTP: the API, the shop and the staff page." },
    { "tls", tls, per_node = true,
        help = "Enables TLS for clients. With `\"auto\"`, the cluster derives its own certificate "
        .. "authority from `secret`, which must then have at least 24 characters. A profile that accepts logins from "
        .. "other machines needs `tls` or `acme`, or must say `tls = false`." },
}

local POLICY_AND_LOG = {
    order = 30,
    { "policy", types.code_path, default_text = "the default policy", example = '"lua/policy/cinema"',
        help = "The first policy of a new cluster: a Lua file, or a folder with `policy.lua`.",
        reload = "Use `usher policy deploy` to change the policy of an existing cluster." },
    { "lua", types.path, example = '"/etc/usher/lua"',
        help = "A folder laid out like the project's `lua/`. Its files replace the built-in rules, `usher.*` modules "
            .. "and transaction commands. Its file `VERSION` must name this version of Usher, as `usher --version` "
            .. "prints it, because those files change with every version. "
            .. "Setting this key disables the C fast paths of `book` and `hold`." },
    { "scripts", types.list(types.code_path), example = '{ "lua/hooks/mirror.lua" }',
        help = "Lua files with hooks, timers and node commands.",
        reload = "`scripts reload` or SIGHUP reloads the list and the files." },
    { "election_timeout_ms", types.integer(50, 60000), default = 500, show_default = true,
        help = "How long a follower waits for the leader before it starts an election. The heartbeat interval is a "
            .. "tenth of this timeout." },
    { "snapshot_bytes", types.integer(1 << 16, 1 << 40),
        default_text = "64 MiB or the size of the last snapshot, whichever is larger", example = '256 << 20',
        help = "A node writes a snapshot each time its log has grown by this many bytes." },
    { "replay_window", types.retention, shown_as = "replay_window_ms", default = 2 * 86400000, default_text = '`"2d"`',
        per_node = true,
        help = "How long a node keeps past requests for the debugger and for rehearsals. "
            .. "A node also writes a snapshot at this interval." },
    { "replay_bytes", types.integer(1 << 16, 1 << 34), per_node = true,
        default_text = "32 MiB, or an eighth of `snapshot_bytes` if that is set", example = '64 << 20',
        help = "The memory limit for the log entries that a node keeps only so that requests can be replayed." },
}

local SECRETS_AND_LIMITS = {
    order = 50,
    { "master_key", types.long_key, show = function(key) return key and true end, example = 'env "SOME_VARIABLE"',
        help = "The key that encrypts the secrets which the cluster stores. It also counts as the last `backup_key`. "
            .. "`usher config recovery-key` derives it from a recovery key.",
        reload = "`reload` applies a change if the old key is among `former_master_keys`." },
    { "former_master_keys", types.list(types.long_key), show = false, per_node = true,
        example = '{ env "SOME_VARIABLE" }',
        help = "Master keys that were [replaced](../operate/backup.md#replace-the-recovery-key). They open secrets and "
            .. "backups, but encrypt nothing. If `master_key` is read from `FILE`, `FILE.former` adds its lines." },
    { "script_memory_bytes", types.integer(1 << 20, 1 << 30), default = 128 << 20, reloaded = true,
        default_text = "128 MiB", help = "The memory limit of one script." },
    { "script_instructions", types.integer(1000000, 1 << 50), default = 2000000000, reloaded = true,
        help = "The limit on Lua instructions for one script. The default allows about half a minute of computing." },
    { "script_file_bytes", types.integer(4096, 1 << 40), default = 64 << 20, default_text = "64 MiB",
        reloaded = true, help = "The file size at which the script function `append` rotates a file." },
    { "secret", rotating, reloaded = true, show = function(list) return #list > 0 end,
        example = 'env "SOME_VARIABLE"',
        help = "The shared secret with which nodes authenticate each other and encrypt their traffic. Unless both "
            .. "`secret` and `users` are set, a node accepts connections from its own machine only. During a "
            .. "[rotation](../operate/configure.md#rotate-the-cluster-secret), a node uses the first secret of the "
            .. "list and accepts both. On several machines, a secret needs at least 24 characters." },
    { "users", types.map(user, function() return true end, "a user needs a name: write name = { ... }"),
        reloaded = true, show = function(value) return value or {} end,
        help = "The users who can log in. Without users, local clients have `admin` access." },
    { "outgoing", types.list(outgoing), help = "The URLs that scripts may request with `http{}`.",
        show = function(list)
            local urls = {}
            for i, entry in ipairs(list or {}) do urls[i] = entry.url end
            return types.unless_empty(urls)
        end },
    { "mail", mail, storable = { order = 20, host = { "relay", "tls" } },
        help = "The relay through which scripts and plugins send e-mail with `mail{}`." },
}

local keys = {}
local declarations = { CLUSTER, POLICY_AND_LOG, SECRETS_AND_LIMITS, table.unpack(feature_files.load "config") }
for _, declaration in ipairs(feature_files.in_order(declarations)) do
    table.move(declaration, 1, #declaration, #keys + 1, keys)
end

---@type ConfigKey[]
return keys
