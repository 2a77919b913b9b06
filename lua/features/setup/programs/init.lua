--- Implements `usher init`. Its work is in features/setup/steps.lua, which `usher --help` need not load.
local additions = require "features.setup.additions"
local native = require "console.native"
local program = require "console.program"

local BUILT_IN_FILE = "(built in)" -- The same as CONFIG_BUILT_IN in src/script/config.h.

local OPTIONS = { ["--join"] = "join", ["--restore"] = "restore", ["--recovery-key"] = "recovery_key",
    ["--cluster"] = "cluster", ["--dir"] = "dir", ["--address"] = "address", ["--listen"] = "listen", ["--web"] = "web",
    ["--http-port"] = "http_port", ["--forwarded"] = "forwarded?", ["--email"] = "email", ["--acme"] = "acme",
    ["--acme-ca"] = "acme_ca", ["--closed"] = "closed?", ["--dry-run"] = "dry_run?", ["--copy"] = "copy",
    ["--no-contacts"] = "no_contacts?", ["--proxy"] = "proxy", ["--history"] = "history" }

local USAGE = ([[
usher init [NAME] [--email ADDRESS] [--forwarded]   set up the %s https://NAME, or a local trial
usher init [NAME] --restore URL [--recovery-key FILE]   rebuild a lost server from its store, or try that
usher init [NAME] --copy URL|FILE [--no-contacts]   make or refresh a staging copy from that store or a backup
usher init --join TOKEN   add this machine to a cluster
]]):format(additions.site())

local HELP = USAGE .. ([[

--dir DIR             keep all files in DIR, and run the node until Ctrl-C instead of as a service
--address HOST:PORT   where other nodes reach this one (default: the first IP address, port 6000)
--listen HOST:PORT    where the node listens, if --address is forwarded to this machine
--web HOST:PORT       where the %s listens (default: *:443, or localhost:8000 in a trial)
--proxy IP[,IP]       serve plain HTTP to this reverse proxy, which has the certificate for NAME
--http-port N         the port for the certificate authority's challenges (default: 80)
--forwarded           accept a DNS record with an address that is forwarded to this machine
--email ADDRESS       the contact for the certificate authority
--acme URL            the ACME directory (default: Let's Encrypt)
--acme-ca FILE        the certificate to trust when connecting to that directory
--cluster ID          the cluster to restore (default: the newest, unless that is ambiguous)
--history FOLDER      the history to restore, if nodes that were put back from a copy have stored several
--closed              keep the restored events closed until `usher reopen-sales`
--no-contacts         leave the customers' contact details out of the copy
--dry-run             only check that the store and the recovery key restore the data
]]):format(additions.site())

local function reject_options(o, why, ...)
    for _, option in ipairs { ... } do
        local field = (OPTIONS[option] or program.CLIENT_OPTIONS[option]):match "[%w_]+"
        if o[field] then program.usage_error(o, option .. " " .. why) end
    end
end

local function run(o)
    program.parse_options(o, o.args, OPTIONS)
    for position, word in ipairs(o.args) do
        if position > 1 or o.join or word:find "^%-" then program.usage_error(o, "init does not accept " .. word) end
    end
    reject_options(o, "is not an option of init; --dir chooses the folder", "--file", "--config", "--at")
    if o.dir == "" then program.usage_error(o, "--dir needs a value") end
    if o.copy then
        reject_options(o, "cannot be combined with --copy", "--restore", "--join")
        o.restore, o.backup = o.copy, not o.copy:find "^%a+://" and o.copy or nil
        if o.backup then reject_options(o, "needs a store, not a file", "--cluster", "--history") end
    else
        reject_options(o, "needs --copy", "--no-contacts")
    end
    if o.proxy then
        reject_options(o, "cannot be combined with --proxy", "--http-port", "--email", "--acme", "--acme-ca")
    end
    if not o.restore then
        reject_options(o, "needs --restore", "--recovery-key", "--cluster", "--history", "--closed", "--dry-run")
    end
    if o.join then reject_options(o, "cannot be combined with --join", "--restore") end
    if not o.args[1] then
        local why = o.join and "cannot be combined with --join" or ("needs the %s's host name"):format(additions.site())
        reject_options(o, why, "--http-port", "--forwarded", "--email", "--acme", "--acme-ca", "--proxy")
    end
    if not (o.dir or o.dry_run) and native.user_name() ~= "root" then
        reject_options(o, "needs sudo, or --dir FOLDER", "--join", "--proxy",
            o.args[1] and (o.copy and "--copy" or "--restore"))
        local name = table.remove(o.args)
        if name then program.note(("This is only a local trial. To serve %s, use sudo."):format(name)) end
    end
    require "features.setup.steps"(o)
end

---@type Program
return {
    position = 55,
    usage = USAGE,
    help = HELP,
    takes = function() return true end,
    run = function(o)
        local profile = program.try(native.load_profile)
        return require("console.command").unless_defined(o, run, profile and profile.file ~= BUILT_IN_FILE)
    end,
}
