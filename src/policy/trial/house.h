/* A Lua library that exposes the policy VM and the store to policy tests. lua/usher/house is built
 * on it. The library is linked into `usher policy test`. It is also built as usher_house.so, so
 * that the `busted` test runner can load it directly. A bundle is a policy's files in one string.
 *
 * Functions of `require "usher.house"`:
 * - json is the json library that policies use.
 * - bundle(path) returns a file or folder as a bundle, or nil, message, hint.
 * - bundle_of(text) returns a bundle with this text as its policy.lua.
 * - vm([zone]) returns a policy VM with the default policy. `zone` is the venue's time zone.
 * - mute(is_muted) drops what policies print, or shows it again.
 * - store([level]) returns an empty store with this feature level.
 *
 * Methods of a VM:
 * - load(bundle, version) returns true, or nil, message. A nil bundle means the default policy.
 * - seed(n) reseeds the random number generator.
 * - note_lines([set]) adds "FILE:LINE" to the table `set` for each line of the user's code that
 * runs from now on. Without a table, it stops.
 *
 * Methods of a store:
 * - run(vm, args, now_ms, user) runs a command in its own log entry. The user is {name=, access=,
 *   roles={...}}. It returns true, json, order, order2 or false, code, message, hint, fields.
 *   A repeated request ID runs again, unless the user has `remembers_requests`.
 * - expire(vm, now_ms[, as_one_write]) expires the holds that are due and returns their number.
 *   With `as_one_write`, emits(), written() and effects() then describe all that it has done.
 * - record(bundle, version, now_ms, author, sha256) stores a policy as `policy deploy` does.
 * - emits() returns the list of {name=, json=} that the last command emitted.
 * - written() returns the JSON text, or "", by each key that the last command set or deleted.
 *   Its second result is whether that command changed anything.
 * - effects() returns the encoded effects of the last write.
 * - commands(vm) returns the definitions of all transaction commands, each as JSON.
 * - findings(vm) loads the stored policy and plugins, and returns the upgrade check's rows as JSON.
 * - mark() returns a savepoint, and undo(savepoint) undoes everything that has happened since.
 * - changed_events() returns the set of the IDs of the events that have changed since the first
 *   savepoint, or were added or removed.
 * - value(key) returns the JSON text under any key, including an internal one, or nothing.
 * - scan(visitor, prefix...) passes everything to the visitor, as for an export (state_scan.h).
 * - plan(event_id) returns the event's number, rows and areas, or nothing.
 * - status(event, seat) returns "free", "held" and so on. Both arguments are numbers from plan().
 * - owner(event, seat) returns the order and customer.
 * - area(event, area) returns the numbers of held and booked standing tickets.
 * - check() verifies the store's invariants and returns true, or nil, message. */
#ifndef USHER_POLICY_HOUSE_H
#define USHER_POLICY_HOUSE_H

#include <lauxlib.h>

#include "policy/policy.h"

struct state_copy;

/* Pushes the library, to which script/trial/spec_host.h adds. [-0, +1] MAY_RAISE */
void house_open(lua_State *L);

/* ---- Shared with the debugger and the script host. All of these MAY_RAISE. ---- */

void house_push_span(lua_State *L, struct span s); /* s.data may be NULL. */
/* Returns the struct policy of the Lua VM object at stack index `index`. */
struct policy *house_check_policy(lua_State *L, int index);
/* Returns the store object at stack index `store`, for work that needs no VM. */
struct state_copy *house_check_store(lua_State *L, int store);
/* Returns the store object at stack index `store`, set to use the VM object at index `vm`. */
struct state_copy *house_check_copy(lua_State *L, int store, int vm);
/* Converts the list of strings at stack index `index` to an array of spans, and sets *count to
 * their number. Pushes the userdata that owns the array. The spans stay valid as long as the Lua
 * list exists. [-0, +1] */
struct span *house_check_words(lua_State *L, int index, size_t *count);
/* Converts the user table at stack index `index` to a struct, or returns an admin if the value is
 * nil. Pushes the userdata that owns the struct. The strings stay valid as long as the table
 * exists. [-0, +1] */
struct policy_user *house_check_user(lua_State *L, int index);
/* Pushes a command's outcome and returns the number of values. A success has four values: true, the
 * JSON response, and the IDs of the first two orders in the response ("" for a missing order). A
 * rejection has six: false, the code, the message, the hint, the extra JSON fields, and whether the
 * command is unknown. */
int house_push_response(lua_State *L, const struct policy_response *a);
/* Pushes a Lua store object, and returns where to put the store that it will own. The library must
 * be open. [-0, +1] */
struct store **house_push_store(lua_State *L);
/* Registers a metatable that has these methods and is its own __index. */
void house_new_class(lua_State *L, const char *name, const luaL_Reg *methods);

#endif
