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
--- `run` runs the request that `next` last returned, and then undoes the state changes. The first result is true if
--- the outcome equals the recorded one. The other results are those of `store:run` (src/policy/trial/house.h).
---@field run fun(self: Replay, user: table): boolean, ...
--- The method `run_new` runs a command that was not recorded. The command sees the state left by the last request.
---@field run_new fun(self: Replay, words: string[], user: table, now_ms: integer): ...
--- The method `policy` returns the policy's version, the policy's files, the plugins, and the load error if any.
---@field policy fun(self: Replay): integer, string, table[], string?

--- The debugger's functions that are implemented in C.
---@class DebuggerNative
--- `replay` opens a cursor over recorded requests. The cursor can run the requests only if `snapshot` is given.
--- `snapshot` is the state to start from, or "" for an empty store.
---@field replay fun(log: string, rejections: string, snapshot?: string, zone?: string): Replay
--- `trace` records which Lua lines the next request executes. `owner` is the `Replay` or the test's Lua VM that will
--- run the request. Call `finish` on the returned object to get the `Trace` as JSON.
---@field trace fun(owner: any, builtins?: boolean, stop?: integer, query?: string): { finish: fun(self): string }
---@field files fun(bundle?: string): table<string, string>
--- `masks` returns, for the position of each secret word of a request, how many of its first bytes may be shown.
--- `definition` is a table as for `command`, or nil if the command is unknown.
---@field masks fun(words: string[], definition?: table): table<integer, integer>
--- `call` runs a command on the cluster, and returns the JSON response and any downloaded bytes. On failure, it returns
--- nil, an error code, a message and a hint.
---@field call fun(words: string[]): string?, string, string?, string?
--- `in_child` calls `f` in a forked process. If `f` calls `reply(text)`, `in_child` returns that text.
---@field in_child fun(f: fun()): string?
---@field reply fun(text: string)
---@field read_line fun(prompt: string): string?
--- `take_output` returns a file that writes to standard output. All other output then goes to standard error.
---@field take_output fun(): file*
--- `print_table` prints rows in the user's output format. If that format is invalid, it returns a message and a hint.
---@field print_table fun(rows_json: string, columns_json: string): string?, string?
---@field absolute_path fun(path: string): string? Returns nil if the file does not exist.
---@field on_terminal boolean

---@type DebuggerNative
local native = package.loaded["usher.debugger"]
return native
