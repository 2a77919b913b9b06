--- The debugger's C functions, from src/policy/trial/replay_lib.c and src/console/programs/venue/policy_debug.c.

--- A past request that can be replayed. It comes from the Raft log, or from the file in which a leader records the
--- requests that it rejected.
---@class RecordedRequest
---@field id string `INDEX.N` for the Nth request of a log entry, or `INDEX.rN` for a rejection outside the log.
---@field index integer
---@field time integer Milliseconds since 1970.
---@field user string
---@field words string[] The command and its arguments.
---@field code? string The error code, if the request was rejected.
---@field orders string[] The orders that it created.
---@field rebuilt boolean Whether the replay has rebuilt the state that the request originally saw.

--- A cursor over recorded requests, which can run them again.
---@class Replay
---@field next fun(self: Replay): RecordedRequest?
--- `values` returns the JSON text of each stored value whose key starts with `prefix`.
---@field values fun(self: Replay, prefix: string): string[]
--- `run` runs the current request and undoes its state changes. It returns whether the outcome equals the recorded one,
--- followed by the results of `store:run` (src/policy/trial/house.h).
---@field run fun(self: Replay, user: table): boolean, ...
--- `run_new` runs a new command on the state after the last request.
---@field run_new fun(self: Replay, words: string[], user: table, now_ms: integer): ...
--- `policy` returns the active policy's version, its bundle of files, the plugins, and any error from loading a policy.
---@field policy fun(self: Replay): integer, string, table[], string?

--- The debugger's functions that are implemented in C.
---@class DebuggerNative
--- `replay` opens a cursor over recorded requests. Running them requires `snapshot`, which is "" for the empty state.
---@field replay fun(log: string, rejections: string, snapshot?: string, zone?: string): Replay
--- `trace` records the Lua lines that the next request runs in `owner`, which is a replay or a spec's Lua VM. The
--- result's method `finish` returns the `Trace` as JSON.
---@field trace fun(owner: any, builtins?: boolean, stop?: integer, query?: string): { finish: fun(self): string }
---@field files fun(bundle?: string): table<string, string>
--- `call` runs a command on the cluster, and returns the JSON response and any downloaded bytes. On failure, it returns
--- nil, an error code, a message and a hint.
---@field call fun(words: string[]): string?, string, string?, string?
--- `in_child` calls `f` in a forked process. It returns the text that `f` passes to `reply`, or else nothing.
---@field in_child fun(f: fun()): string?
---@field reply fun(text: string)
---@field read_line fun(prompt: string): string?
--- `take_output` returns a file that writes to standard output. All other output then goes to standard error.
---@field take_output fun(): file*
---@field print_table fun(rows_json: string, columns_json: string): string?, string? Returns an error about -w.
---@field absolute_path fun(path: string): string? Returns nil if the file does not exist.
---@field on_terminal boolean

---@type DebuggerNative
local native = package.loaded["usher.debugger"]
return native
