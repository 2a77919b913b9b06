---@meta
--- LuaCATS annotations for the routes, jobs, timers and node commands of plugins. Editors read them, and they are part
--- of docs/reference/script-api.md. This file contains no code: see host.lua and http.lua in features/plugins/node.
-- luacheck: ignore 11. 12. 14. 21. 24.

-- ---- Plugins ----

--- Creates a plugin. The file `plugin.lua` must return the result.
---@param spec PluginSpec The plugin's definition.
---@return table plugin The plugin.
function plugin(spec) end

--- The handler of a plugin's job. If it raises an error or returns `nil, message`, the job is attempted again later.
---@alias JobHandler fun(ctx: PluginContext, job: RunningJob): any, ...

--- A plugin's job that says when or on which nodes it runs.
---@class JobSpec: Closed
---@field run JobHandler The handler.
---@field schedule? string When the leader [adds the job](../program/node-scripts.md#schedule-nightly-work).
---@field where? "any"|"leader" `"any"` lets [followers run the job](../program/routes.md#run-jobs-on-followers).

-- A plugin uses the function `command` for two kinds of commands. The `run` function of a transaction command receives
-- a Tx, and that of a node command receives a Context. An editor cannot tell which kind is being defined, so Context
-- is declared here with the members of Tx too.
---@class (partial) Context: PluginContext, Tx

--- The venue's design. Each field is the setting of that name in `web.shop`.
---@class Design
---@field name? string The venue's name.
---@field address? string Its postal address.
---@field contact? string How buyers reach its box office.
---@field logo? string A path or a `data:` URL.
---@field picture? string The header picture, likewise.
---@field colour? string The colour of buttons, such as "#8a1538".
---@field background? string The colour of the page.
---@field header? string The colour of the header.
---@field font? string The kind of font.

--- The context that a plugin's routes, jobs, timers and node commands receive as `ctx`. Each method call runs one
--- transaction, and raises an error if the transaction fails. A node command's `ctx` is also a [Context](#context).
---@class PluginContext
---@field name string The plugin's name.
---@field settings table The plugin's settings, with their defaults.
---@field secrets table<string, Secret> The declared secrets. Reading a missing required secret raises an error.
---@field log table The functions `debug`, `info`, `warn` and `error`, which write to the node's log.
---@field site? string The profile's `web.url`.
---@field venue? string The setting `web.shop.name`.
---@field venue_address? string The setting `web.shop.address`.
---@field venue_logo? string The setting `web.shop.logo`.
---@field design Design The venue's design, for `usher.design` and `usher.pdf`.
---@field usher table The plugin's `usher` table, for built-in libraries, which do not see the plugin's globals.
---@field now fun(): integer The plugin's `now` function, for the same purpose.
---@field sleep fun(duration: number|string) The plugin's `sleep` function, for the same purpose.
---@field watch_http fun(watcher: function) Lets a built-in library see each request, response and error code of `http`.
local PluginContext = {}

--- Adds a job to the plugin's own queue.
---@param name string The job's name in the plugin's `jobs`.
---@param data? any What the handler receives as `job.data`.
---@param options? JobOptions When the job runs, and how often.
---@return string id The job's ID, or that of the existing job with the same key.
---@return boolean new False if a job with the same key exists.
function PluginContext:enqueue(name, data, options) end

--- Returns the plugin's records of one kind. Each call of their methods is a transaction of its own.
---@param kind string A key of the plugin's `records`.
---@return RecordSet records The records.
function PluginContext:records(kind) end

--- Reads a value from the plugin's key-value data, which is the same data that the plugin's `tx:get` reads. The read is
--- linearizable.
---@param key string A key of up to 400 bytes.
---@return any value The value, or nil.
function PluginContext:get(key) end

--- Writes a value to the plugin's key-value data.
---@param key string A key of up to 400 bytes.
---@param value any A value that can be encoded as JSON, or nil to delete the key.
function PluginContext:set(key, value) end

--- Returns a sorted list of up to 1,000 keys from the plugin's key-value data.
---@param prefix? string List only keys that start with this text.
---@param after? string Continue after this key.
---@return string[] keys The keys.
function PluginContext:keys(prefix, after) end

--- An entry of a plugin's `routes`. Its first two elements are the method and the path, as in
--- `{ "GET", "/orders/:id", run = ... }`.
---@class Route: Closed
---@field run fun(ctx: PluginContext, req: RouteRequest): RouteResponse|nil Serves a request. Returning nothing sends
--- 204.
---@field access? string `public`, `guest`, `client`, `operator` or `admin`. The default is `operator`.
---@field staff_role? "door"|"cashier"|"manager"|"none" The lowest staff role that may use the route.
---@field timeout? string How long the route may take, or how long its stream may be silent. The default is `"30s"`.
---@field max_body? integer The largest request body in bytes, at most 1 MiB. The default is 64 KiB if `access` is
--- `public` or `guest`, and otherwise 1 MiB.
---@field rate? integer The maximum number of requests per minute from one IP address. The default is 600 if `access`
--- is `public` or `guest`. Other routes have no limit by default.
---@field priority? boolean Whether an [overloaded node](../sell/high-demand.md#when-a-node-is-full) serves the route to
--- everyone, and not only to buyers and staff. The default is false, except in a payment plugin.

--- A request to a route.
---@class RouteRequest
---@field method string The method. A `GET` route also receives `HEAD`.
---@field path string The path after `/x/NAME`, still percent-encoded.
---@field params table<string, string> The decoded parameters of the path.
---@field query table<string, string> The first value of each name in the query.
---@field query_all table<string, string[]> All values of each name in the query.
---@field raw_query string The text after `?`.
---@field headers table<string, string> The headers by lowercase name. The values of a repeated header are joined into
--- one string. The shop's cookies are left out. The `Authorization` header is left out if the route needs a login, or
--- if the header is a Basic login from a browser.
---@field body string The exact bytes of the body.
---@field json? any The decoded body, or nil if it is not JSON.
---@field form table<string, any> The first value of each field of a URL-encoded or multipart form. A file is a table
--- with `filename`, `type` and `body`.
---@field form_all table<string, any[]> All values of each field.
---@field user? User The caller of a route that needs a login.
---@field guest? string The customer ID of the caller of a `guest` route.
---@field guests? table<string, true> The customers whose orders that caller may use: `guest`, and those whose personal
--- links the browser has opened.
---@field address string The client's IP address.
---@field site string The node's public URL, without a trailing slash.

--- The response of a route. It may have only one of `body`, `html` and `stream`.
---@class RouteResponse: Closed
---@field status? integer From 200 to 599. The default is 200, or 303 with `redirect`.
---@field headers? table<string, any> The headers. A list sends a header several times.
---@field body? string|table A string is sent as plain text, and a table as JSON.
---@field html? any A page. It is converted with `tostring`.
---@field redirect? string The URL for the `Location` header.
---@field stream? fun(write: function) Produces the body by calling `write(text)`, which waits while the client is slow.

--- Handles one of the cluster's hooks in a plugin. `event` is the payload that the global `on` describes.
---@alias ClusterHandler fun(ctx: PluginContext, event: table)

--- A handler in a plugin's `on` that says on which nodes it runs.
---@class ClusterHookSpec: Closed
---@field run ClusterHandler The handler.
---@field where? "each"|"leader" The default is `"each"`.

--- A plugin's section `on`. It needs `cluster = true` in `needs`.
---@class ClusterHooks: Closed
---@field leader? ClusterHandler|ClusterHookSpec There is a new leader, or the plugin has started on this node.
---@field member? ClusterHandler|ClusterHookSpec The cluster's members have changed.
---@field reachability? ClusterHandler|ClusterHookSpec A member has become unreachable, or is back.
---@field snapshot? ClusterHandler|ClusterHookSpec This node has written a snapshot.

--- An entry of a plugin's `timers`.
---@class PluginTimer: Closed
---@field every string An interval such as `"5m"`, or a time of day such as `"24h at 03:00 Europe/Berlin"`.
---@field at_start? boolean Whether a node also runs it as soon as it has loaded the plugin and is the leader.
---@field run fun(ctx: PluginContext) Runs on the leader. Runs never overlap on one node.
