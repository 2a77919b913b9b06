--- The debugger's C functions, from src/policy/trial/replay_lib.c and src/console/programs/venue/policy_debug.c.

--- A request from the log or from a leader's file of rejections.
---@class RecordedRequest
---@field id string `INDEX.N` for the Nth request of a log entry, or `INDEX.rN` for a rejection outside the log.
---@field index integer
---@field time integer Milliseconds since 1970.
---@field user string
---@field words string[] The command and its arguments.
---@field code? string The error code, if the request was rejected.
---@field orders string[] The orders that it created.
---@field rebuilt boolean Whether the replay has rebuilt the state that the request originally saw.

--- Iterates over recorded requests. `run` evaluates the current one and undoes its effects. It returns whether the
--- decision is the recorded one, and then the results of `store:run` (src/policy/trial/house.h). `run_new` runs a
--- command after the last request. `policy` returns the active version, its bundle, the plugins and any load error.
--- `values` returns the JSON text of each stored value whose key has a prefix.
---@class Replay
---@field values fun(self: Replay, prefix: string): string[]
---@field next fun(self: Replay): RecordedRequest?
---@field run fun(self: Replay, user: table): boolean, ...
---@field run_new fun(self: Replay, words: string[], user: table, now_ms: integer): ...
---@field policy fun(self: Replay): integer, string, table[], string?

--- `replay` only lists the requests unless it gets a snapshot, which is "" for the empty state. `trace` traces the next
--- request of a replay or of a spec's VM, and the result's `finish` returns a `Trace` as JSON.
---
--- `call` runs a command on the cluster. It returns the JSON response and the downloaded bytes, or nil, code, message
--- and hint. `in_child` calls a function in a forked process and returns the text that it passes to `reply`, or nothing
--- if it ends without a reply. `take_output` returns standard output as a file, and redirects later prints to stderr.
---@class DebuggerNative
---@field replay fun(log: string, rejections: string, snapshot?: string, zone?: string): Replay
---@field trace fun(owner: any, builtins?: boolean, stop?: integer, query?: string): { finish: fun(self): string }
---@field files fun(bundle?: string): table<string, string>
---@field call fun(words: string[]): string?, string, string?, string?
---@field in_child fun(f: fun()): string?
---@field reply fun(text: string)
---@field read_line fun(prompt: string): string?
---@field take_output fun(): file*
---@field print_table fun(rows_json: string, columns_json: string): string?, string? Returns an error about -w.
---@field absolute_path fun(path: string): string? Returns nil if the file does not exist.
---@field on_terminal boolean

---@type DebuggerNative
local native = package.loaded["usher.debugger"]
return native
