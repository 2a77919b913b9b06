---@meta
--- LuaCATS annotations for the globals of scripts. Editors read them, and docs/reference/script-api.md is generated
--- from them. This file contains no code: runtime.lua implements the globals, and tools.lua `usher.script`.
-- luacheck: ignore 11. 12. 14. 21. 24.

usher, log = {}, {}

-- ---- Calling commands ----

--- Every command is a function in the table `usher`, with underscores in place of hyphens. You can pass a command's
--- arguments as ordinary Lua arguments, or in a single table. The table can mix positional and named values:
---
---     assert(usher.hold("1", "ann", "A1"))
---     assert(usher.add_event { "2", "main-hall", currency = "EUR" })
---
--- The table may also contain the common options `request`, `dry_run`, `min_index`, `local` and `linearizable`. If a
--- command returns its list in pages, the function fetches all pages, unless you pass a `limit`. An unknown command
--- name raises an error. For a list that is a field of the response, use `usher.each`.
---
--- A `nil` at the end is an omitted argument, unless it would leave a write without its list, such as the seats of
--- `cancel`. Any other `nil` is an error. `usher.set` stores a value as it is, so "4711" stays a string.
---@param ... any The command's arguments.
---@return any response The decoded response, or nil if the command failed.
---@return string? message The error message.
---@return string? code The error code.
---@return string? hint Advice on how to fix the error.
function usher.COMMAND(...) end

--- Runs the command called `name`. If there is no such command, it returns the error `NOTFOUND`. It fetches only one
--- page of a list. If there are more pages, the list ends with a row that has the fields `more` and `next`.
---
---     show(usher.call("events"))
---@param name string The command's name.
---@param ... any The command's arguments, in order or in one table.
---@return any response The decoded response, or nil if the command failed.
---@return string? message The error message.
---@return string? code The error code.
---@return string? hint Advice on how to fix the error.
function usher.call(name, ...) end

--- Iterates over a list of any length, and raises an error if a page fails. The loop may change, move or remove rows:
--- before its first write, the rest of the list is [read ahead](limits.md#scripts).
---
---     for order in usher.each("orders", { event = "1", status = "booked" }) do print(order.id) end
---@param name string A command that returns a list, such as `orders`, `events`, `log` or `broken-rules`.
---@param arguments? table The command's arguments. `limit` stops the iteration after that many rows.
---@return fun(): any iterator Returns the next row.
function usher.each(name, arguments) end

-- ---- Hooks, timers and checks ----

--- Registers a handler for a hook. The handler receives one event at a time. Commits
--- [wait for it](../program/node-scripts.md#delivery-guarantees-for-commits). Of other events, its queue holds 1,000 or
--- 8 MiB. Further ones are dropped, and the next event that it receives has their number in the field `missed`.
---
--- | Hook | Runs when | Payload |
--- |---|---|---|
--- | `commit` | This node has applied a committed log entry. | [Commit](#commit) |
--- | `leader` | This node sees a new leader or term. | `leader` (the address), `term`, `self` |
--- | `member` | The cluster's members have changed. | `address`, `change`, `voters` |
--- | `reachability` | A member has been unreachable, or back, for three seconds. | `address`, `reachable` |
--- | `start` | This node starts serving. | `address`, `profile`, `version` |
--- | `stop` | This node is stopping. Handlers have 1.5 seconds. | None |
--- | `snapshot` | This node has written a snapshot. | `index`, `log_bytes` |
--- | `restore` | `commit` has a gap that ends at `index`, as after a snapshot or a restore. | `index` |
--- | `policy` | The node starts, or another policy becomes active. | `version`, `previous`, `hash`, `author`, `time` |
---
---     on("leader", function(event) log.info("the leader is", event.leader) end)
---@param name string The hook's name.
---@param f? fun(payload: table) The handler. If it is omitted, `on` lists the hook's handlers and their counters.
---@param options? HandlerOptions The nodes on which the handler runs.
function on(name, f, options) end

--- Registers the handler for the [durable jobs](../program/routes.md#run-durable-jobs) that the policy or a script
--- enqueues with this name.
--- The leader calls the handler at least once for each job, for up to 8 jobs at a time. If the handler raises an error,
--- returns `nil, message` or runs for 60 seconds (12 minutes if it sends mail), the job is attempted again later.
--- The time of a scheduled job counts from its last write or unit.
---
---     on_job("remind", function(job) log.info("reminding", job.data.customer) end)
---@param name string The job's name, as passed to `tx:enqueue`.
---@param f fun(job: RunningJob) The handler.
---@param options? JobHandlerOptions The nodes on which the handler runs.
function on_job(name, f, options) end

--- The options of `on_job`.
---@class JobHandlerOptions: Closed
---@field where? "any"|"leader" `"any"` lets [followers run the job](../program/routes.md#run-jobs-on-followers). The
--- default is `"leader"`.
---@field schedule? string When the leader [adds the job](../program/node-scripts.md#schedule-nightly-work), such as
--- `"03:00"` or `"Mon-Fri 07:30 Europe/Berlin"`.

--- The `data` of a job that has a `schedule`.
---@class ScheduledJobData
---@field date string The local date for which the job was scheduled, such as `2026-05-01`.
---@field time integer The moment for which it was scheduled.
---@field missed integer How many earlier times, up to 366, have passed without a job since the previous one.

--- The job that a handler receives.
---@class RunningJob
---@field id string The job's ID, which is the same in every attempt. Use it as an idempotency key.
---@field name string The job's name.
---@field queue string The job's owner and name, such as `policy/remind`.
---@field data any The data that was enqueued.
---@field attempt integer The number of recorded failures plus 1.
local RunningJob = {}

--- Marks the job as dead when the handler returns, so that it is not retried. Call this method if you know that
--- retrying the job cannot succeed.
---@param reason? string The error that `jobs` shows.
function RunningJob:give_up(reason) end

--- Fails the attempt with an error of `mail`. The job is dead after `DENIED`, `BADARG` or `TOOBIG`, and is otherwise
--- retried.
---@param message? string The error that `jobs` shows, from which e-mail addresses are removed.
---@param code? string The error code.
---@param options? { discard: boolean } `discard` deletes a job that would be dead. Use it if anyone can cause the mail.
function RunningJob:mail_failed(message, code, options) end

--- Schedules the job to run again after a delay, if the handler succeeds. The new job has the same data and key, and a
--- new ID.
---@param delay string A duration such as `"30s"`.
function RunningJob:repeat_after(delay) end

--- Calls a function periodically. If the previous call is still running, the next one is skipped.
---
---     every("10m", function() log.info(#usher.events(), "events") end, { where = "leader" })
---@param duration number|string The period, from 10 ms to 7 days, in seconds or as a duration such as `"30s"`. For a
--- time of day, use `"24h at 03:00"` (UTC) or `"24h at 03:00 Europe/Berlin"`.
---@param f fun() The function to call.
---@param options? HandlerOptions The nodes on which the function runs.
function every(duration, f, options) end

--- Adds a check to the `doctor` command. A check that raises an error or takes over 5 seconds is reported as an error.
---
---     check("events", function() return usher.events()[1] and "ok" or "warn", "events on sale" end)
---@param name string The name that `doctor` shows.
---@param f fun(): string, string?, string? Returns the status (`"ok"`, `"warn"` or `"error"`), a description and
--- advice.
function check(name, f) end

--- The options of `on` and `every`.
---@class HandlerOptions: Closed
---@field where? "each"|"leader" `"each"`, the default, runs the handler on every node, and delivers each commit at
--- least once. `"leader"` runs it only on the leader, and delivers each commit at most once in the cluster.

--- The payload of the hook `commit`.
---@class Commit
---@field index integer The entry's log index. Use it to detect a repeated delivery.
---@field term integer The entry's Raft term.
---@field time integer The entry's time.
---@field transactions Transaction[] The commands in the entry.
---@field changes Change[] The seats and standing tickets that changed.
---@field orders string[] The IDs of the orders that it has changed in any way.
---@field removed_orders? string[] The IDs of the orders that it has deleted.
---@field events string[] The IDs of the events that it has added or whose settings it has changed. One may be repeated.
---@field removed_events? string[] The IDs of the events that it has removed. `changes` does not free their seats.
---@field missed? integer There is a gap of up to so many earlier entries, which the node no longer had or for which
--- the handler failed.

--- One command in a committed log entry.
---@class Transaction
---@field command string The command's name.
---@field user string The name of the user who sent it.
---@field request? string The request ID.
---@field policy integer The version of the policy that evaluated it.
---@field code? string The error code, if the request was rejected and its result was stored.
---@field emits { name: string, data: any }[] The notifications that the policy sent with `tx:emit`.

--- A status change of one seat, or of a number of tickets in a standing area.
---@class Change
---@field event string The event's ID.
---@field seat? string The seat's label.
---@field area? string The area's name.
---@field count? integer The number of standing tickets.
---@field from "free"|"held"|"booked"|"blocked" The previous status.
---@field to "free"|"held"|"booked"|"blocked" The new status.
---@field order? string The order's ID.
---@field customer? string The customer's ID.
---@field reason? string `released`, `cancelled`, `expired`, the reason given for a block, or `moved`. A move, a swap or
--- a split has that reason both where it frees tickets and where it takes them.

-- ---- Defining commands ----

--- Creates a command. To register it, a node script returns the command or a list of commands.
---
---     return command { name = "hello", summary = "Print a greeting", run = function() return "hello" end }
---@param spec NodeCommandSpec The command's definition.
---@return table command The command.
function command(spec) end

--- The definition of a node command. Apart from `run`, it has the fields of a [CommandSpec](lua-api.md#commandspec).
--- It counts as a write even if it has `read`.
---@class NodeCommandSpec: CommandSpec
---@field run fun(ctx: Context, req: Request): any, ... Runs the command. On success, it returns the response,
--- optionally followed by `{ columns = { ... } }`. On failure, it returns `nil, message, code, hint`.

--- The context that a node script's command receives as `ctx`.
---@class Context
---@field user { name: string, access: string, staff_role?: string, roles: string[] } The user who called the command.
---@field request? string The request ID that the client gave with `--request`.
---@field streams boolean Whether the client receives rows while the command is still running.
local Context = {}

--- Adds a line to the command's output. The output becomes the response if the command returns nothing.
---@param ... any The values to print, which are separated by tabs.
function Context:print(...) end

--- Shows a progress line that replaces the previous one.
---@param text string The text. If it ends with a newline, it stays on the screen.
function Context:progress(text) end

--- Sends one row to the client immediately. Call this method only if `ctx.streams` is true.
---@param value table The row.
function Context:row(value) end

--- Sets the columns of the table in which the client shows rows.
---@param names string[] The field names, in display order.
function Context:columns(names) end

-- ---- Output ----

--- Prints a line to the client that runs the script. In a handler, it writes to the node's log.
---
---     print("free:", usher.event("1").counts.free)
---@param ... any The values to print, which are separated by tabs.
function print(...) end

--- Displays a value in the same way as the console displays a response.
---
---     show(usher.events(), { columns = { "event", "status" } })
---@param value any The value. If JSON cannot represent it, it is printed in Lua's syntax.
---@param options? { columns: string[] } The columns of a table, in display order.
function show(value, options) end

--- Writes a line to the node's log at the level `debug`.
---
---     log.debug("checked", 3, "orders")
---@param ... any The values to log, which are separated by spaces.
function log.debug(...) end

--- Writes a line to the node's log at the level `info`.
---
---     log.info("imported", 3, "orders")
---@param ... any The values to log, which are separated by spaces.
function log.info(...) end

--- Writes a line to the node's log at the level `warn`.
---
---     log.warn("skipped", 3, "orders")
---@param ... any The values to log, which are separated by spaces.
function log.warn(...) end

--- Writes a line to the node's log at the level `error`.
---
---     log.error("the import has failed")
---@param ... any The values to log, which are separated by spaces.
function log.error(...) end

-- ---- Files and HTTP ----

--- Appends text to a file in the folder `files/` of the node's data directory. The file is rotated when it reaches
--- `script_file_bytes`. The file is not synced to disk, so the text may be lost in a power failure.
---
---     append("notes.txt", "doors opened\n")
---@param file string The file's name, which consists of letters, digits, `.`, `_` and `-`.
---@param text string The text to append.
---@return true|nil done True once the text is written, or nil on failure.
---@return string? message The error message.
---@return string? code The error code. After `NOSPACE`, none of the text was written.
function append(file, text) end

--- Sends an HTTP request and waits for the response. Redirects are not followed.
---
--- | Error code | Meaning |
--- |---|---|
--- | `NOTREADY` | Nothing was sent: the host is unknown, the connection failed, or the certificate is not trusted. |
--- | `UNKNOWN` | The request was sent, but no complete response arrived. The server may have acted on it. |
--- | `NOPERM` | The configuration key `outgoing` does not allow the URL. |
--- | `BADARG` | The URL, a header or the method is invalid. |
--- | `TOOBIG` | The request body exceeds 16 MiB, or the response body exceeds 4 MiB. |
--- | `BUSY` | Scripts on this node already have 32 open requests. |
---
---     print(http { url = "https://hooks.example/sales", body = { sold = 3 } })
---@param request HttpRequest The request.
---@return HttpResponse|nil response The response, whatever its status, or nil if no complete response arrived.
---@return string? message The error message.
---@return string? code The error code.
---@return string? hint Advice on how to fix the error.
---@return integer? status The HTTP status, if it arrived before the failure.
function http(request) end

--- The argument of `http`.
---@class HttpRequest: Closed
---@field url string An `http` or `https` URL that the configuration key `outgoing` allows.
---@field method? string The HTTP method. The default is `POST` if there is a body, and `GET` otherwise.
---@field headers? table<string, string> The request headers, such as `{ ["X-Shop"] = "7" }`.
---@field body? string|table The request body. A table is sent as JSON.
---@field timeout? number|string The time limit for the whole request, in seconds or as a duration such as `"5s"`. The
--- default is 20 seconds, and the maximum is 5 minutes.

--- The result of `http`.
---@class HttpResponse
---@field status integer The HTTP status code.
---@field headers table<string, string> The headers, with lower-case names. Repeated headers are joined with commas.
---@field body string The response body.

-- ---- Mail ----

--- Submits an e-mail to the relay in the configuration key `mail`, and waits up to ten minutes for its reply.
---
--- | Error code | Meaning |
--- |---|---|
--- | `NOTREADY` | Nothing was sent, but a retry may work: no connection, a 4xx reply, or a relay that accepts nobody. |
--- | `DENIED` | The relay rejected the message or one of its recipients permanently. Nothing was sent. |
--- | `UNKNOWN` | The relay did not reply to the message. It may still deliver it. |
--- | `NOPERM` | The profile has no relay. |
--- | `BADARG` | An address is invalid, or there are more than 50 recipients. |
--- | `TOOBIG` | The encoded message exceeds 16 MiB. |
--- | `BUSY` | This node is already sending 16 messages. |
---
---     print(mail { to = "ann@example.org", subject = "Sold out", text = "No seats are left." })
---@param message MailMessage The message.
---@return true|nil sent True if the relay accepted the message, or nil on failure.
---@return string? message The error message.
---@return string? code The error code.
---@return string? hint Advice on how to fix the error.
function mail(message) end

--- The argument of `mail`. An address is `"ann@example.org"`, `"Ann <ann@example.org>"` or a `MailAddress`.
---@class MailMessage: Closed
---@field to string|MailAddress|table An address, or a list of addresses.
---@field subject string The subject. Line breaks become spaces.
---@field text? string The body as plain text. A message needs `text`, `html` or both.
---@field html? string The body as HTML.
---@field button? string In a plugin's mail without `html`, the label for the last line that is an address in the shop.
---@field language? string The language of such a mail, such as "de".
---@field plain? boolean Whether such a mail stays plain text. Otherwise it also gets HTML in the venue's design.
---@field attachments? MailAttachment[] Files, and images for the HTML body.
---@field from? string|MailAddress The sender. The default is `mail.from` in the profile.
---@field cc? string|MailAddress|table Further recipients.
---@field bcc? string|MailAddress|table Recipients that the message does not name.
---@field reply_to? string|MailAddress|table Where replies should go.
---@field id? string Text from which the `Message-ID` is derived, such as a job's ID, so that a repeat has the same one.
---@field user? string|Secret Replaces the profile's user name for the relay.
---@field password? string|Secret Replaces the profile's password for the relay.

--- An e-mail address with a person's name. Use this table instead of a string if the name comes from a buyer, because
--- the field `name` accepts any text.
---@class MailAddress
---@field address string The e-mail address.
---@field name? string The person's name.

--- A file in an e-mail.
---@class MailAttachment
---@field name string The file's name.
---@field body string The file's contents.
---@field type? string The media type. The default is `application/octet-stream`.
---@field id? string Makes the file an inline image, which the HTML body shows with `<img src="cid:ID">`. An
--- ID without `@` is replaced in both places by one that no other mail has.

-- ---- Time ----

--- Returns the current time.
---
---     print(now())
---@return integer ms Milliseconds since 1970.
function now() end

--- Pauses the script. The node and other scripts keep running.
---
---     sleep "100ms"
---@param duration number|string Seconds, or a duration such as `"500ms"` or `"15m"`.
function sleep(duration) end

--- Converts a date and time to a timestamp. Fields that are out of range carry over, so day 32 of May is June 1. A
--- time that daylight saving skips is an error, and a time that occurs twice means the first occurrence.
---
---     print(time("2026-05-01 10:00", "Europe/Berlin"))
---@param date string|Date Text such as `"2026-05-01 10:00"`, or a table like the result of the function `date()`.
--- The text may end with a UTC offset or the name of a time zone.
---@param zone? string A time zone, such as `"Europe/Helsinki"`. The default is UTC.
---@return integer ms Milliseconds since 1970.
function time(date, zone) end

--- Converts a timestamp to a local date and time.
---
---     show(date(now(), "Europe/Berlin"))
---@param ms? integer Milliseconds since 1970. The default is the current time.
---@param zone? string A time zone, such as `"Europe/Helsinki"`. The default is UTC.
---@return Date date The date and time in that zone.
function date(ms, zone) end

-- ---- Arguments, modules and exit status ----

--- The arguments of `usher run SCRIPT ARG...`, starting at `arg[1]`. An argument `@FILE` is replaced by the file's
--- text, converted to UTF-8 with `\n` line endings.
---@type string[]
arg = {}

--- Encodes and decodes JSON, in the same way as in a policy.
---@type Json
json = nil

--- Loads a built-in module, a file in the script's folder, or a module of its
--- [libraries](../program/lua.md#share-libraries). A client script also has `usher.script` (see `ScriptModule`), and a
--- scheduled job has its `units`, `limit` and `started_at`.
---
---     print(require("usher.money").decimal(1250, "EUR"))
---@param name string `cjson` or `cjson.safe`, which have the interface of lua-cjson 2.1.0, or one of the
--- [libraries](libraries.md): `usher.crypto`, `usher.csv`, `usher.email`, `usher.html`, `usher.money`, `usher.qr`,
--- `usher.tables`, `usher.time` or `usher.url`.
---@return table module The module.
function require(name) end

--- Ends the script.
---
---     if not usher.event "1" then exit(1) end
---@param status? integer The exit status of `usher run`. The default is 0.
function exit(status) end

-- ---- Tools for client scripts ----

--- One argument or option of a script, such as `{ "limit", "int", default = 10 }`. The first element is its name. The
--- second is its type: `string`, `int`, `bool` or `file`. A `bool` option takes no value. A `file` argument is written
--- as `@FILE` on the command line, and the script receives the file's text.
---@class ScriptArgument
---@field help? string The description that `--help` shows.
---@field meta? string The placeholder that `--help` shows. The default is the name in capitals.
---@field default? any The value if the argument is omitted.
---@field optional? boolean Whether a positional argument may be omitted.

--- The arguments of a script.
---@class ScriptDeclaration
---@field summary? string What the script does.
---@field args? ScriptArgument[] The positional arguments.
---@field options? ScriptArgument[] The options.

--- Describes one rejected command within a batch.
---@class BatchFailure
---@field position integer The command's position in the batch.
---@field code string The error code.
---@field message string The error message.
---@field hint? string Advice for the user.

--- A file or a standard stream of the client. A `<close>` variable can hold it. A failure raises an error.
---@class ScriptFileHandle
local ScriptFileHandle = {}

--- Reads from the file.
---
---     local everything = script.stdin:read "a"
---@param format? "l"|"L"|"a"|integer The next line (the default), the line with its ending, all that is left, or a
--- number of bytes. A line may end with `\n` or `\r\n`.
---@return string|nil text The bytes as they are, or nil at the end of the file. With `"a"`, the result is never nil.
function ScriptFileHandle:read(format) end

--- Iterates over the results of `read`.
---
---     for line in script.stdin:lines() do print(line) end
---@param format? "l"|"L"|integer As for `read`.
---@return fun(): string|nil iterator Returns the next line.
function ScriptFileHandle:lines(format) end

--- Writes to the file. If that fails, `close` or the end of the script reports it.
---
---     script.stderr:write("skipped ", 3, " rows\n")
---@param ... string|number The texts, between which nothing is added.
---@return ScriptFileHandle file The same file.
function ScriptFileHandle:write(...) end

--- Closes the file. The end of the script closes all files.
---
---     script.stdin:close()
function ScriptFileHandle:close() end

--- The module `usher.script`.
---@class ScriptModule
---@field dry_run boolean Whether the script was started with `usher run --dry-run`. It is false in a preview.
---@field started_at integer When the run started, in milliseconds since 1970. Unlike `now()`, it is the same in the
--- preview and in every attempt.
---@field stdin ScriptFileHandle The standard input of `usher run`. It is empty for the console's `run`.
---@field stdout ScriptFileHandle The standard output, to which `print` writes too.
---@field stderr ScriptFileHandle The standard error.
local script = {}

--- Opens a file on the client. A dry run writes no files. A file changes only once the script
--- may make its first write, or has ended without one.
---
---     if arg[1] then assert(script.open(arg[1], "w")):write("done\n") end
---@param path string One of the script's arguments, or the value in `--NAME=VALUE`. Any other path gives `NOPERM`.
---@param mode? "r"|"w"|"a"|"rb"|"wb"|"ab" Whether to read (the default), replace or append to the file. A `b` has no
--- effect.
---@return ScriptFileHandle|nil file The file, or nil on failure.
---@return string? message The error message.
---@return string? code The error code.
function script.open(path, mode) end

--- Validates `arg`, and ends the script with `BADARG` if it is invalid. For `--help`, it prints the usage and exits.
---
---     local request = script.arguments { options = { { "limit", "int", default = 10 } } }
---@param declaration ScriptDeclaration The script's arguments.
---@return table<string, any> values The values by name, with `_` in place of `-`.
function script.arguments(declaration) end

--- Runs commands in order, and sends consecutive writes together. Each command succeeds or fails separately.
---
---     local failures = script.batch { { "block", "1", "B1" }, { "unblock", "1", "B1" } }
---     print(#failures .. " have failed")
---@param commands any[][] The commands, each as a list such as `{ "cancel", id }`. A table in it is sent as JSON.
---@param on_result? fun(position: integer, response: any, message?: string, code?: string, hint?: string) Is called for
--- each command, in order.
---@return BatchFailure[] failures The commands that were rejected.
function script.batch(commands, on_result) end

--- Loops over units of work. A resumed run skips the finished units, and first completes the interrupted one with the
--- item and the responses that it had.
---
---     for order in script.units("release", usher.each("orders", { status = "held" })) do
---         assert(usher.release { order.id })
---     end
---@generic T
---@param name string What the loop does. Under one name, a run does each key once.
---@param items T[]|fun(): T A list or an iterator of plain data.
---@param key? string|integer|fun(item: T): any The field or function that gives an item's key. The default is the field
--- `id`, or the item itself if it is a string or a number.
---@return fun(): T units The iterator.
function script.units(name, items, key) end

--- Stops the run before it exceeds a number of writes, or an amount of money in minor units. Call it before the first
--- write, and `run` does not ask.
---
---     script.limit { writes = 500, money = 100000 }
---@param limits { writes?: integer, money?: integer } The limits for the whole run.
function script.limit(limits) end

--- Declares that starting the script again does no harm, for example because it skips what exists. `run` then neither
--- asks nor refuses because of an earlier run. Call it before the first write.
---
---     script.repeatable()
function script.repeatable() end

--- Runs a query as `usher sql` does, and raises an error if it fails. Queries with the same options share one export.
---
---     show(script.sql "SELECT count(*) AS orders FROM orders")
---@param query string|table The query, or a list of it and its values, with the options `from`, `contacts` and
--- `fields`.
---@return table<string, any>[] rows The rows, by column name, with nil for `NULL`. They can have 8 MiB as JSON.
function script.sql(query) end

--- Shows a progress bar on standard error. The bar is redrawn only when it grows, so you can call this function for
--- every row.
---
---     for done = 1, 50 do script.progress(done, 50, "orders") end
---@param done number The amount of work that is done.
---@param total number The whole amount.
---@param text? string The text after the numbers.
function script.progress(done, total, text) end

--- Parses a CSV file or a workbook (.xlsx or .ods), skipping any title lines above the header row. The function ends
--- the script with `BADARG` if the file is malformed, or if a required cell is missing.
---
---     show(script.rows("event,seats\n1,A1\n", { "event" }))
---@param text string The contents of the file.
---@param required string[] The columns that every row must fill in.
---@param options? table Any of `columns` (a user's own names, such as `"start=When,event=2"`), `synonyms` (for a
--- name, a list of other names to try), `optional` (a list of further columns that the script uses) and `sheet`.
---@return table<string, string>[] rows One table per row, which maps column names to cells. The column names are in
--- lower case, with `_` in place of spaces and hyphens. Empty cells and empty rows are left out.
---@return string[] others The columns that are neither required nor optional.
function script.rows(text, required, options) end

--- Converts a date as people write it, such as `1.5.2027 19:30`, `11/29/24 7:30 PM` or `Sat 1 May 2027`, to the form
--- that `time` and commands accept. A year of two digits is in this century.
---
---     print(script.iso_date "1.5.2027 19:30")
---@param text string A date, and optionally a time of day.
---@param order? "dmy"|"mdy"|"ymd" The order of day, month and year. Without it, a date with dots starts with the day,
--- and another date must have only one reading.
---@return string|nil date Text such as `"2027-05-01 19:30"`, or nil if the date is unknown, impossible or ambiguous.
---@return string? message The error message.
function script.iso_date(text, order) end

--- Finds the order of the dates in a column, for `iso_date`. For example, `13/05/2027` settles how to read the others.
---
---     print(script.date_order({ { day = "13/05/2027" } }, "day"))
---@param rows table<string, string>[] The result of `rows`.
---@param column string The column's name.
---@return "dmy"|"mdy"|"ymd"|nil order The only order that fits all dates, or nil.
function script.date_order(rows, column) end

--- Converts a time of day, such as `7:30 PM` or `19.30`, to the form `19:30`.
---
---     print(script.clock "7:30 PM")
---@param text string The time.
---@return string|nil time Nil if the text is not a time of day.
function script.clock(text) end

--- Converts an amount as spreadsheets show it, such as `$1,235.50` or `1.235,50 €`, to minor units. `1,235` is
--- ambiguous, and is rejected unless the currency has no decimal places.
---
---     print(script.amount("1.235,50", "EUR"))
---@param text string The amount.
---@param currency? string The ISO 4217 code, which any sign in the text must match.
---@return integer|nil amount The amount, or nil.
---@return string? message The error message.
function script.amount(text, currency) end

--- Classifies the status of a booking in another system's export, in English, German, French or Spanish.
---
---     print(script.status "Refunded")
---@param text string A status such as `Paid` or `Refunded`.
---@return "valid"|"ended"|nil status Nil if the word is unknown.
function script.status(text) end
