-- Describes the subcommands that the binary runs itself instead of sending them to a node. A spec runs the examples,
-- and checks that every subcommand and option in `usher --help` is described here.

---@class Subcommand
---@field name string
---@field usage string
---@field since string
---@field description string
---@field options? string[][] Pairs of an argument or option and its meaning.
---@field example string

local CONFIG = { "--config PROFILE", "The profile to use. Defaults to `default`." }
local FILE = { "--file FILE", "The configuration file. Defaults to `./config.lua`, then `/etc/usher/config.lua`, then "
    .. "three nodes on localhost." }
local DATA = { "--data DIR", "The node's data directory. Defaults to `data/PROFILE/ADDRESS`." }
local SHARED = "an [archive or Git URL](../program/plugins.md#share-a-plugin-or-a-policy)"
local PATH = { "PATH", "A Lua file, a folder with `policy.lua` and its modules, or " .. SHARED .. "." }
local PLUGIN = { "PLUGIN", "A folder with `plugin.lua`, the name of a shipped plugin, or " .. SHARED .. "." }
local PLAN = { "FILE", "The seating plan. See [Seating plans](../concepts/charts.md) for the formats." }
local HALL = { "--hall NAME", "The hall to read from a table that has several." }
local SHEET = { "--sheet NAME", "The sheets to read from a workbook, separated by commas." }
local COLUMNS = { "--columns ROLES", "The meaning of a table's columns, such as `row=Line,seat=3`." }
local CONTACTS = { "--contacts", "Include customer IDs and contact details." }
local FIELD = { "--field PLUGIN.KIND.FIELD", "Include this field of your own plugin's records. It can be repeated." }

---@type Subcommand[]
return {
    {
        name = "init", since = "0.4.0",
        usage = "init [NAME] [--join TOKEN] [--restore URL] [--copy SOURCE] [OPTION...]",
        description = "Writes a profile and its secrets, starts the node and prints a set-up link. It overwrites "
            .. "nothing but the data of a staging copy. See [Go live](../start/go-live.md).",
        options = {
            { "NAME", "The shop's host name. Without it or without root, `init` runs a trial in the current folder." },
            { "--join TOKEN", "Join the cluster that printed this token. `@FILE` reads it from a file." },
            { "--restore URL", "Rebuild a lost server from this off-site store. Without NAME, it is a trial that "
                .. "never writes to the store." },
            { "--copy SOURCE",
                "Make or refresh a [staging copy](../operate/copies.md) from a store's URL or a backup file." },
            { "--no-contacts", "Leave the customers' contact details out of the copy." },
            { "--proxy IP[,IP]", "Serve plain HTTP to this reverse proxy, which has the certificate for NAME. "
                .. "`--web` then defaults to `localhost:8000`." },
            { "--recovery-key FILE", "The file with the recovery key. Without it, `--restore` asks for the key." },
            { "--cluster ID", "The cluster to restore. Defaults to the newest, unless that is ambiguous." },
            { "--history FOLDER", "A node's folder whose history to restore, if the folders differ." },
            { "--closed", "Keep the restored events closed until `usher reopen-sales`." },
            { "--dir DIR", "Keep all files in this folder, and run the node until Ctrl-C instead of as a service. "
                .. "This needs no root." },
            { "--address HOST:PORT", "The address at which other nodes reach this one. Defaults to the machine's "
                .. "first IP address and port 6000." },
            { "--listen HOST:PORT", "Where the node listens, if `--address` is forwarded to this machine." },
            { "--web HOST:PORT", "Where the shop listens. Defaults to `*:443`, or `localhost:8000` in a trial." },
            { "--http-port N", "The port for the certificate authority's challenges. Defaults to 80." },
            { "--forwarded", "Accept a DNS record with an address that is forwarded to this machine." },
            { "--email ADDRESS", "The contact for the certificate authority." },
            { "--acme URL", "The ACME directory. Defaults to that of Let's Encrypt." },
            { "--acme-ca FILE", "The certificate to trust when connecting to that directory." },
        },
        example = "usher init tickets.example.org",
    },
    {
        name = "join-token", since = "0.4.0", usage = "join-token [--ttl DURATION]",
        description = "Prints the command with which other machines join a cluster that `init` has set up. Whoever "
            .. "has the token gets the cluster's secrets, until it expires, a new one replaces it, or the node stops.",
        options = { { "--ttl DURATION", "How long the token works. Defaults to `30m`, and is at most a day." } },
        example = "usher join-token",
    },
    {
        name = "replace-recovery-key", since = "0.5.0", usage = "replace-recovery-key [--recovery-key FILE]",
        description = "Prints a new recovery key, replaces the file of the profile's `master_key`, reloads the nodes, "
            .. "and runs `encrypt-again`. See [the guide](../operate/backup.md#replace-the-recovery-key).",
        options = { { "--recovery-key FILE", "Use the recovery key in this file instead of a new one." } },
        example = "usher replace-recovery-key",
    },
    {
        name = "promote", since = "0.7.0", usage = "promote [--force]",
        description = "Makes a copy the live cluster, and pauses its jobs. See "
            .. "[the guide](../operate/copies.md#promote-a-copy).",
        options = { { "--force", "Promote it although the original still runs, or the store cannot be asked." } },
        example = "usher promote",
    },
    {
        name = "node", since = "0.1.0",
        usage = "node --id N [--config PROFILE] [--file FILE] [--data DIR] [--no-console] [--user NAME] [--found] "
            .. "[--rebuild] [--copy] [--raise-level] [--shift-ports N]",
        description = "Runs one node of a profile until it receives SIGTERM or Ctrl-C. In a terminal it also opens a "
            .. "console, where Ctrl-C must be pressed twice at an empty prompt. The word `node` may be left out, as in "
            .. "`usher --id 0`. SIGHUP runs `reload` and `scripts reload`, and reloads the TLS certificate.",
        options = {
            { "--id N", "The position of the node's address in the profile's `nodes`, starting at 0. If that address "
                .. "is not this machine's, and the machine has the data of one other node, that node starts." },
            CONFIG, FILE, DATA,
            { "--no-console", "Do not open a console." },
            { "--user NAME", "The user for the console and for `--rebuild`, if the profile has users." },
            { "--found", "Bootstrap a new cluster with only a majority of the profile's nodes. Add the others later. "
                .. "A single node needs it if its data folder or archive holds another cluster." },
            { "--rebuild", "Move a damaged data directory aside, and get the data from the other nodes." },
            { "--copy", "Make the node a [copy](../operate/copies.md), until `usher promote`." },
            { "--raise-level", "Open data whose feature level is held below 5, and raise it to 5." },
            { "--shift-ports N", "Add N to every port in the profile." },
        },
        example = "usher node --id 0",
    },
    {
        name = "demo", since = "0.1.0", usage = "demo [--config PROFILE] [--file FILE] [--no-console] [--no-nodes]",
        description = "Starts the nodes of a profile on this machine, loads a sample theater and a cinema, and "
            .. "opens a console. The nodes stop when you leave the console. If a port is in use, all ports are "
            .. "shifted by ten.",
        options = { CONFIG, FILE, { "--no-console", "Run until Ctrl-C." },
            { "--no-nodes", "Only load the samples into running nodes. It needs `USHER_DEMO_NODE=1`." } },
        example = "echo events | usher demo",
    },
    {
        name = "console", since = "0.1.0",
        usage = "console [ADDR] [-c COMMAND]... [--stop-on-error] [--read-only] [-w FORMAT]",
        description = "Opens an interactive [console](../program/console.md#use-the-console) that accepts commands and "
            .. "Lua.",
        options = {
            { "ADDR", "The nodes to connect to, as for `--at`." },
            { "-c COMMAND", "Run this line and exit instead of prompting. May be repeated." },
            { "--stop-on-error", "Stop at the first piped line that fails." },
            { "--read-only", "Refuse every write, also from Lua." },
            { "-w FORMAT", "The output format: `table`, `json`, `lua` or `csv`." },
        },
        example = "usher console -c events -c '= #usher.events()'",
    },
    {
        name = "run", since = "0.1.0", usage = "run [OPTION...] SCRIPT.lua [ARG...] [-- ARG...]",
        description = "Sends a Lua [script](../program/scripts.md) to a node and runs it there with your "
            .. "access level. The scripts in `lua/scripts` are compiled in, so their paths work in any folder.",
        options = {
            { "--dry-run", "Run it on a copy of the state, and list what it would change." },
            { "--review", "Sum up a dry run and ask. The real run stops before it does more than that." },
            { "--yes", "Agree to the summary of `--review` without a question." },
            { "--max-writes N", "Stop before the run makes more writes than this." },
            { "--max-money AMOUNT", "Stop before the run moves more money than this, in minor units." },
            { "--resume RUN", "Finish an [interrupted run](../program/scripts.md#finish-an-interrupted-run)." },
            { "--element WHICH", "With `--resume` and corrected input, give the interrupted unit its `old` or its "
                .. "`new` element." },
            { "--again", "Start from the beginning, although an earlier run has done the same work." },
            { "SCRIPT.lua", "The script's path on your machine." },
            { "ARG", "An argument for the script. `@FILE` passes the file's text. Arguments after `--` are passed on "
                .. "even if they look like options." },
        },
        example = "usher run lua/scripts/seat-map.lua 1",
    },
    {
        name = "language template", since = "0.6.0", usage = "language template [FILE]",
        description = "Prints a gettext PO file with all texts of the pages, mails and PDF files. It needs no cluster.",
        options = { { "FILE", "An earlier translation, whose header and texts are kept." } },
        example = "usher language template > template.po",
    },
    {
        name = "language check", since = "0.6.0", usage = "language check FILE",
        description = "Checks a translation's syntax, placeholders and plural forms, and counts the texts that stay "
            .. "in English. It needs no cluster.",
        options = { { "FILE", "A PO file in UTF-8." } },
        example = "usher language check fi.po",
    },
    {
        name = "language add", since = "0.6.0", usage = "language add FILE",
        description = "Checks a translation, and adds or replaces its language in a running cluster.",
        options = { { "FILE", "A PO file in UTF-8." } },
        example = "usher language add fi.po",
    },
    {
        name = "plan check", since = "0.2.0", usage = "plan check FILE [--hall NAME] [--sheet NAME] [--columns ROLES]",
        description = "Reads a seating plan on your machine, draws it, and prints the number of seats, rows and "
            .. "sections and a list of warnings. It needs no cluster.",
        options = { PLAN, HALL, SHEET, COLUMNS },
        example = "usher plan check studio.txt",
    },
    {
        name = "plan import", since = "0.2.0",
        usage = "plan import ID FILE [--hall NAME] [--sheet NAME] [--columns ROLES]",
        description = "Reads a seating plan on your machine and adds it as a chart. Use it instead of `add-chart` for "
            .. "a plan that is too large for the leader to read.",
        options = { { "ID", "The new chart's ID." }, PLAN, HALL, SHEET, COLUMNS },
        example = "usher plan import studio studio.txt",
    },
    {
        name = "policy new", since = "0.3.0", usage = "policy new FOLDER [--from NAME]",
        description = "Creates a folder with a small working policy, its tests and the [types for editors]"
            .. "(../program/write-policy.md#set-up-your-editor). It needs no cluster.",
        options = { { "FOLDER", "The folder to create." },
            { "--from NAME", "Copy this [example](../program/write-policy.md#example-policies) instead." } },
        example = "usher policy new autumn",
    },
    {
        name = "policy types", since = "0.3.0", usage = "policy types FOLDER",
        description = "Updates the editor's type definitions in `FOLDER/.usher` to this version of Usher, and adds "
            .. "`.luarc.json` if it is missing. `plugin types` and `script types` do the same for plugins and "
            .. "scripts.",
        options = { { "FOLDER", "An existing folder." } },
        example = "usher policy types autumn",
    },
    {
        name = "policy test", since = "0.1.0", usage = "policy test PATH [--customers N] [--seed N] [BUSTED-OPTION...]",
        description = "Runs a policy's `*_spec.lua` files with busted. It needs no cluster. The other verbs are "
            .. "described under [`policy`](#policy).",
        options = {
            PATH,
            { "--customers N", "The number of random customers for each property test." },
            { "--seed N", "The random seed for the property tests." },
            { "BUSTED-OPTION", "An option that is passed on to busted." },
        },
        example = "usher policy test mine",
    },
    {
        name = "policy explore", since = "0.5.0",
        usage = "policy explore PATH [--with PLUGIN]... [--setup FILE] [--depth N] [--walks N] [--seed N] [--cluster] "
            .. "[--price-list ID]...",
        description = "[Searches for loopholes](../program/test-policy.md#search-for-loopholes), and exits with 1 if "
            .. "it finds one. It needs a cluster only for the last two options. `plugin explore` "
            .. "does the same for a plugin.",
        options = {
            PATH,
            { "--with PLUGIN", "Also install this plugin." },
            { "--setup FILE", "A Lua file that describes the venue." },
            { "--depth N", "Try all sequences of this many moves. The default is 3." },
            { "--walks N", "The number of longer, random sequences. The default is 60." },
            { "--seed N", "The random seed for those." },
            { "--cluster", "Install the cluster's plugins, and also search each of its price lists." },
            { "--price-list ID", "Install the cluster's plugins, and search only this price list." },
        },
        example = "usher policy explore mine --depth 1 --walks 10",
    },
    {
        name = "policy check", since = "0.1.0", usage = "policy check PATH",
        description = "Loads a policy on your machine and reports any error with its file and line. It needs no "
            .. "cluster.",
        options = { PATH },
        example = "usher policy check mine",
    },
    {
        name = "policy requests", since = "0.3.0",
        usage = "policy requests [TEXT...] [--rejected] [--since TIME] [--until TIME] [--last N] [--replay]",
        description = "Lists recent requests, so that you can [debug](../program/test-policy.md#debug-a-request) one "
            .. "of them.",
        options = {
            { "TEXT", "List only requests that contain this text." },
            { "--rejected", "List only rejected requests." },
            { "--since TIME", "The start of the period, as an age such as `15m` or a time in UTC." },
            { "--until TIME", "The end of the period, in the same form." },
            { "--last N", "The most requests to list." },
            { "--replay", "Also replay each request, and show whether it is reproduced." },
        },
        example = "usher policy requests --rejected --since 2d",
    },
    {
        name = "policy debug", since = "0.3.0", usage = "policy debug REQUEST | ORDER | COMMAND... | PATH | --dap",
        description = "Replays a request on a copy of the state, in a "
            .. "[debugger](../program/test-policy.md#debug-a-request) that reads its commands from standard input.",
        options = {
            { "REQUEST", "A request as `policy requests` lists it." },
            { "ORDER", "An order, whose request is replayed." },
            { "COMMAND", "A command line to run against the current state." },
            { "PATH", "A policy with a failing spec." },
            { "--dap", "Serve the Debug Adapter Protocol for an editor instead." },
        },
        example = "usher policy debug book 1 ann C1 </dev/null",
    },
    {
        name = "plugin new", since = "0.3.0", usage = "plugin new FOLDER [--from NAME]",
        description = "Creates a folder with a small working plugin, its tests, and type definitions for code "
            .. "editors. It needs no "
            .. "cluster.",
        options = { { "FOLDER", "The folder to create. Its name becomes the plugin's name." },
            { "--from NAME", "Copy this shipped plugin instead. The copy keeps the name NAME." } },
        example = "usher plugin new thanks",
    },
    {
        name = "plugin test", since = "0.3.0", usage = "plugin test PLUGIN [BUSTED-OPTION...]",
        description = "Loads a plugin and runs its `*_spec.lua` files, without a cluster. `plugin install` does the "
            .. "same first for a folder, unless you pass `--no-test`.",
        options = { PLUGIN },
        example = "usher plugin test sales-report",
    },
    {
        name = "plugin check", since = "0.3.0", usage = "plugin check PLUGIN",
        description = "Loads a plugin on your machine and shows the permissions that it requests, or reports an "
            .. "error with its file and line. It needs no cluster. "
            .. "The other verbs are described under [`plugin`](#plugin).",
        options = { PLUGIN },
        example = "usher plugin check blocklist",
    },
    {
        name = "plugin pack", since = "0.4.0", usage = "plugin pack PLUGIN [FILE]",
        description = "Checks a plugin and writes it as an archive. It needs no cluster.",
        options = { PLUGIN, { "FILE", "The archive to create. The default is `NAME-VERSION.tar.gz`." } },
        example = "usher plugin pack thanks",
    },
    {
        name = "plugin diff", since = "0.4.0", usage = "plugin diff PLUGIN",
        description = "Shows the lines in which a plugin differs from its installed revision.",
        options = { PLUGIN },
        example = "usher plugin diff thanks",
    },
    {
        name = "script new", since = "0.3.0", usage = "script new FOLDER",
        description = "Creates a folder with a small script for `usher run`, its tests, and type definitions for "
            .. "code editors. It "
            .. "needs no cluster.",
        options = { { "FOLDER", "The folder to create." } },
        example = "usher script new cleanup",
    },
    {
        name = "script test", since = "0.3.0", usage = "script test FOLDER [BUSTED-OPTION...]",
        description = "Runs the `*_spec.lua` files in a folder of scripts. It needs no cluster.",
        options = { { "FOLDER", "The folder." } },
        example = "usher script test cleanup",
    },
    {
        name = "script check", since = "0.6.0", usage = "script check FILE",
        description = "Looks for [mistakes](../program/lua.md#check-a-script) in a script and its modules, and runs "
            .. "nothing. If it can reach the cluster, it also knows the commands of the policy, the plugins and the "
            .. "node scripts. The exit status is 1 if it finds an error.",
        options = { { "FILE", "The script." } },
        example = "usher script check cleanup/script.lua",
    },
    {
        name = "config check", since = "0.1.0", usage = "config check [PROFILE] [--file FILE]",
        description = "Validates the [configuration](configuration.md) without starting a node, and "
            .. "[checks](../program/lua.md#check-a-script) its node scripts.",
        options = { { "PROFILE", "The profile to check." }, FILE },
        example = "usher config check",
    },
    {
        name = "config show", since = "0.1.0", usage = "config show [PROFILE] [--file FILE]",
        description = "Prints a profile with its default values filled in and without its secrets.",
        options = { { "PROFILE", "The profile to print. Defaults to `default`." }, FILE },
        example = "usher config show",
    },
    {
        name = "config password", since = "0.1.0", usage = "config password",
        description = "Reads a password from the terminal or from standard input, and prints its hash for the "
            .. "profile's `users`.",
        example = "echo 'correct horse battery' | usher config password",
    },
    {
        name = "config recovery-key", since = "0.4.0", usage = "config recovery-key [FILE]",
        description = "Prints the `master_key` of a new recovery key, or of the one in FILE.",
        example = "usher config recovery-key",
    },
    {
        name = "tls ca", since = "0.2.0", usage = "tls ca [--config PROFILE] [--file FILE]",
        description = "Prints the certificate of the cluster's own certificate authority, for clients to trust. It "
            .. 'needs a profile with `tls = "auto"`, but no running node.',
        options = { CONFIG, FILE },
        example = "usher tls ca --config secure",
    },
    {
        name = "restore", since = "0.1.0",
        usage = "restore [FILE] [--until POINT] [--archive DIR] [--cluster ID] [--history FOLDER] [--find WORDS] "
            .. "[--closed] [--dry-run] "
            .. "[--copy] "
            .. "[--offsite URL] [--id N] [--config PROFILE] [--data DIR]",
        description = "Creates the data directory of a new one-node cluster from a [backup](../operate/backup.md). "
            .. "The directory must be empty. Start the node afterwards, and add the others with `add-node`. "
            .. "The new cluster's jobs are paused until `jobs resume`.",
        options = {
            { "FILE", "The backup file. With `--until`, it defaults to a backup in the archive." },
            { "--until POINT", "Continues with the [archived log](../operate/recover.md#choose-the-point) up "
                .. "to a log index, a time with an offset, or `end`, and lists the orders and payments after that "
                .. "point." },
            { "--archive DIR", "The archive to read. It defaults to the profile's `archive`." },
            { "--offsite URL", "First downloads the archive from this S3-compatible store." },
            { "--cluster ID", "The cluster to restore, if the archive holds unrelated ones." },
            { "--history FOLDER", "A node's folder whose history to restore, if the folders differ." },
            { "--find WORDS", "Restores nothing, and lists the newest 200 archived commands that match all words." },
            { "--copy", "Makes the new cluster a [copy](../operate/copies.md), until `usher promote`." },
            { "--closed", "Closes all events until `reopen-sales`." },
            { "--dry-run", "Verifies the state and prints the result, but writes nothing." },
            { "--id N", "The position of the node's address in the profile's `nodes`." },
            CONFIG, DATA,
        },
        example = "usher restore monday.usher --id 0 --data restored",
    },
    {
        name = "recover", since = "0.1.0",
        usage = "recover DATADIR [OTHER-DATADIR...] [--offsite URL] [--archive DIR] [--yes] [--address HOST:PORT]",
        description = "Turns a surviving node, which must be stopped, into a new one-node cluster after a majority of "
            .. "the nodes is lost for good. Bookings that only the lost nodes had stored are gone. Read "
            .. "[the recovery guide](../operate/recover.md#continue-with-a-survivor) first.",
        options = {
            { "DATADIR", "The survivor's data directory." },
            { "OTHER-DATADIR", "A copy of another survivor's directory. The command fails if it has a newer log." },
            { "--offsite URL", "The cluster's off-site store. The command fails if it has later changes." },
            { "--archive DIR", "The same for a log archive that has survived." },
            { "--address HOST:PORT", "Only give a single node this address. Nothing is lost." },
            { "--yes", "Do not ask for confirmation." },
        },
        example = "usher recover data/default/localhost:6000 --yes",
    },
    {
        name = "change-addresses", since = "0.7.0",
        usage = "change-addresses OLD=NEW... [--config PROFILE] [--file FILE] [--data DIR]",
        description = "Gives the members of a stopped cluster [new addresses](../operate/cluster.md#change-addresses) "
            .. "in this machine's data. Run it with the same pairs on every machine. Nothing is lost.",
        options = { CONFIG, FILE, DATA },
        example = "usher change-addresses 10.0.0.1:6000=10.1.0.1:6000 10.0.0.2:6000=10.1.0.2:6000",
    },
    {
        name = "apply", since = "0.7.0",
        usage = "apply [SOURCE] [--dry-run] [--exit-code] [--yes] [--no-test] [--force] [--replace] "
            .. "[--require-history] [--author WHO]",
        description = "Shows how the cluster differs from an [installation](../program/apply.md), asks, and "
            .. "applies it.",
        options = {
            { "SOURCE", "A folder, or `REPOSITORY#REVISION[:FOLDER]`. The default is the working directory." },
            { "--dry-run", "Run all checks, and change nothing." },
            { "--exit-code", "With `--dry-run`, only compare, and exit with status 3 if anything differs." },
            { "--yes", "Do not ask. A remote repository's specs then run on this machine, without a sandbox." },
            { "--no-test", "Skip the specs and the rehearsal." },
            { "--replace", "Apply even if the checkout lacks the commit that was applied last." },
            { "--require-history", "Fail unless Git shows that the files include the commit that was applied last." },
            { "--force", "Apply even if the rehearsal has new errors, or undoing a migration leaves changed data." },
            { "--author WHO", "The name to record if the profile has no users." },
        },
        example = "usher apply live --dry-run",
    },
    {
        name = "apply new", since = "0.7.0", usage = "apply new FOLDER",
        description = "Starts an installation with a policy, its specs and the editor's types. "
            .. "`usher apply types FOLDER` updates the types.",
        options = { { "FOLDER", "The folder to create." } },
        example = "usher apply new site",
    },
    {
        name = "apply pull", since = "0.7.0", usage = "apply pull FOLDER",
        description = "Writes the cluster's policy, plugins, settings and charts as an installation.",
        options = { { "FOLDER", "The folder to create." } },
        example = "usher apply pull live",
    },
    {
        name = "verify-draw", since = "0.3.0",
        usage = "verify-draw FILE.json [--token TOKEN] [--commitment HASH] [--position N]",
        description = "Checks a saved list of a waiting room's [draw](draw.md) without a cluster. It exits with status "
            .. "1 if a check fails.",
        options = {
            { "FILE.json", "The list, as the shop's waiting page saves it." },
            { "--token TOKEN", "The token that a visitor received on joining." },
            { "--commitment HASH", "The commitment that was published before the opening." },
            { "--position N", "The position that the token's owner was given." },
        },
        example = "usher verify-draw draw-final.json",
    },
    {
        name = "check", since = "0.1.0", usage = "check DATADIR [-w FORMAT]",
        description = "Verifies the log, the snapshots and the state of a stopped node without changing anything. It "
            .. "exits with status 1 if it finds damage.",
        options = {
            { "DATADIR", "The node's data directory." },
            { "-w FORMAT", "The output format: `table`, `json`, `lua` or `csv`." },
        },
        example = "usher check data/default/localhost:6000",
    },
    {
        name = "bench", since = "0.1.0",
        usage = "bench [--mode MODE] [--clients N] [--pipeline N] [--batch N] [--seconds N] [--requests N] [--stages] "
            .. "[--json] [--keep]",
        description = "Generates load on a running cluster and prints the throughput and latencies. It creates its "
            .. "own events and removes them afterwards.",
        options = {
            { "--mode MODE", "`book` (the default) and `hold` take each seat once. In `hot`, all clients compete for "
                .. "ten seats. `seats` reads a seat map." },
            { "--clients N", "The number of connections. Defaults to 64." },
            { "--pipeline N", "The number of outstanding requests on each connection. Defaults to 1." },
            { "--batch N", "Send N requests in each `BATCH`." },
            { "--seconds N", "The duration. Defaults to 5." },
            { "--requests N", "The maximum number of requests. Defaults to 1,000,000." },
            { "--stages", "Also show how long each node spent in each stage of a request." },
            { "--json", "Print the result as JSON." },
            { "--keep", "Do not remove the events." },
        },
        example = "usher bench --clients 4 --requests 1000",
    },
    {
        name = "export", since = "0.4.0", usage = "export FILE [OPTION...]",
        description = "Writes the sales to a new [SQLite database](../operate/sql.md).",
        options = { { "--from BACKUP", "Read this backup file instead of the cluster." }, CONTACTS, FIELD },
        example = "usher export sales.db",
    },
    {
        name = "sql", since = "0.4.0", usage = "sql QUERY|@FILE [VALUE...] [OPTION...]",
        description = "Runs one [query](../operate/sql.md) on a fresh export. The values are bound to its parameters.",
        options = { { "--from FILE", "Read this export or backup instead of the cluster." }, CONTACTS, FIELD,
            { "--fresh", "In the console, make a new export instead of using that of an earlier query." } },
        example = "usher sql 'SELECT count(*) FROM orders WHERE status = ?' booked",
    },
    {
        name = "retire", since = "0.4.0", usage = "retire FILE --before DAY [OPTION...]",
        description = "[Moves a finished season](../operate/retire.md) to a new file, or continues to do so.",
        options = {
            { "--before DAY", "The first day that stays." },
            { "--zone ZONE", "The time zone of the days. Defaults to that of the reports." },
            { "--contacts", "Keep customer IDs and contact details in the file." },
            { "--grace DURATION", "Keep orders whose event or last change is this recent. Defaults to `90d`." },
            { "--dry-run", "Only show what would be retired." },
            { "--yes", "Do not ask." },
            { "--abandon", "First end an interrupted retirement whose file is lost." },
        },
        example = "usher retire 2020.db --before 2021-01-01 --yes",
    },
    {
        name = "retired", since = "0.4.0", usage = "retired FILE show DOCUMENT | erase [CUSTOMER|EMAIL...] | fetch",
        description = "Prints a document of a [season's file](../operate/retire.md#the-file), erases people in it, "
            .. "or downloads its off-site copy.",
        example = "usher retired 2020.db erase",
    },
    {
        name = "version", since = "0.1.0", usage = "version",
        description = "Prints the version, and the commit that the binary was built from.",
        example = "usher version",
    },
}
