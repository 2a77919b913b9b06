/* Runs a node's script host inside a spec's process (lua/usher/house/script_side.lua). Plugins and
 * scripts get the VMs, tasks, limits and library that they have on a node. Their commands go to the
 * store of a test fixture, and the spec supplies the clock and the network.
 *
 * The host never calls the spec's Lua state. The spec starts some work, and then calls step() for
 * the messages of that work until there are none. A fake can therefore use the fixture freely.
 *
 * trace_scripts(builtins, stop, query, until_true) traces all hosts for the rest of the process,
 * with the options of policy/engine/line_trace.h. The result's finish() returns the JSON.
 *
 * note_script_lines(set) adds "FILE:LINE" to `set` for each line that any host runs from then on.
 *
 * work() returns the count of base/work.h.
 *
 * script_host(options) returns a host. The options are `site`, `sender`, `seed`, `memory_bytes` and
 * `instructions`. Its methods:
 * - use(store, vm, now_ms) selects the store and the policy VM of policy/trial/house.h, and sets
 *   the clock. Call it before the other methods, and whenever the spec's own code has run.
 * - configure(plugin, secrets) sets a plugin's secrets, and makes sync() load the plugin again.
 * - sync() loads and stops plugins as the store says. It returns the error of one that failed.
 * - modules(path, text) returns the bundle of a script's modules, or nil and an error.
 * - load(name, text, modules) loads a node script. It returns nothing, or the error.
 * - start_newest() fires the hook `start` of that script.
 * - follow_commits(on) sets whether the store's next writes fire the hook `commit`.
 * - take_commits() returns the payloads for `commit` since its last call, and keeps the next ones.
 * - answer(id, json) answers the output with which a client script has asked its client.
 * - add_built_in() adds the built-in node commands. Those that need a cluster raise an error.
 * - commands() returns the definitions of all transaction and node commands, each as JSON.
 * - fake(lines) names the commands that send the message "command" instead of running.
 * - timer_due() returns when the next timer of every() is due, or nothing.
 * - step() returns the next message, or nothing once all work is done or waits for reply().
 * - reply(id, code or nil, text, status, head) answers a message. With a code, `text` is the error.
 *
 * These methods start work. Those that return an ID return nothing if there is no such handler.
 * - route(request, user or nil) returns an ID, or nil, a status and the allowed methods.
 * - job(owner, name, job_id), check(name), command(name, request_json, user) and
 *   script(path, text, arguments, user, modules, dry_run) return an ID, or for script() nil and an
 *   error.
 * - call(words, user) is like command(), but parses a command line.
 * - fire(hook, json) and timer(limit_ms) return whether there was a handler, or a timer that is
 *   due by `limit_ms`.
 *
 * The messages:
 * - "http", id, method, url, body, header... and "mail", id, message, sender, recipient... and
 *   "command", id, name, argument... wait for reply().
 * - "run", id, words, user waits for store:run(), and then for ran(id), or for reply() with a code.
 * - "sleep", due_ms waits for the clock. "busy" interrupts a long computation.
 * - "output", id, kind, text, columns is a part of a result, and "head", id, status, type,
 *   header_lines begins an HTTP response.
 * - "traced" says that the trace is complete. The process must then end.
 * - "done", id, outcome ends the work with this ID.
 * - "failed", label, error reports a timer or a hook. "append", path, text writes to a file.
 * - Any other message comes from lua/usher/house/script_vm.lua. */
#ifndef USHER_SCRIPT_SPEC_HOST_H
#define USHER_SCRIPT_SPEC_HOST_H

#include <lua.h>

/* Opens the module "usher.house": the library of policy/trial/house.h, and script_host(). */
__attribute__((visibility("default"))) int luaopen_usher_house(lua_State *L);

#endif
