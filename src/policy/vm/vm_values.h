/* Passes plain values between C and Lua: strings, numbers, durations and tables of named fields.
 *
 * The vm_check_ functions raise an error if a script passed the wrong kind of value. `what` names
 * the value in the message, for example "the label". A returned span points into a Lua string and
 * is valid as long as that string is reachable. */
#ifndef USHER_POLICY_VM_VALUES_H
#define USHER_POLICY_VM_VALUES_H

#include <lua.h>

#include "base/buf.h"
#include "base/error.h"
#include "sandbox/sandbox.h"

void vm_push_span(lua_State *L, struct span s); /* [-0, +1] */
/* Returns the string at `index`, converting a number in place. Does not raise. */
struct span vm_to_span(lua_State *L, int index);

/* Returns the string at stack index `index`. If the value has another type, raises an error, in
 * which `what` is used as the value's name. */
struct span vm_check_span(lua_State *L, int index, const char *what);
/* Raises an error unless the value at `index` has the Lua type `type`. `what` names the value. */
void vm_check_type(lua_State *L, int index, int type, const char *what);
/* Returns the integer at stack index `index`. If the value is not an integer, raises an error, in
 * which `what` is used as the value's name. */
lua_Integer vm_check_integer(lua_State *L, int index, const char *what);
/* Returns the milliseconds of a string such as "15m". A number is an error, as it has no unit. */
uint64_t vm_check_duration(lua_State *L, int index, const char *what);
/* Returns the string at `index`. Raises a rejection if the string is longer than
 * JSON_TEXT_BYTES_MAX, or if it is neither empty nor valid JSON. */
struct span vm_check_json(lua_State *L, int index, const char *what);

/* Iterates over the fields of a table argument. Returns the position of the next field's name in
 * the NULL-terminated list `names`, or -1 at the end. An unknown field raises an error that
 * suggests the closest name. Use it like lua_next():
 *
 *     lua_pushnil(L);
 *     for (int i; (i = vm_fields_next(L, table, names, what)) >= 0; lua_pop(L, 1)) {
 *         // The value of the field names[i] is on top of the stack.
 *     } */
int vm_fields_next(lua_State *L, int table, const char *const *names, const char *what);

/* Raises an error for a bug in a script. Unlike luaL_error(), it reports the location of the
 * innermost Lua function even if C functions lie in between. Never returns. */
int vm_script_error(lua_State *L, const char *fmt, ...) __attribute__((cold, format(printf, 2, 3)));
/* Writes to `where` the location of the definition of the function at `index`, such as
 * "policy.lua:5". If the function has no such line, as with a C function, writes "a built-in
 * function". [-0, +0] */
void vm_where_defined(lua_State *L, int index, char where[SANDBOX_WHERE_BYTES]);
/* Pushes a function of a compiled-in module, and loads the module if necessary. [-0, +1] */
void vm_push_builtin_function(lua_State *L, const char *module, const char *name);

/* ---- Rejections ------------------------------------------------------------------------------ */

/* The functions below reject the current request by raising a Lua error.
 *
 * Every rejection, whether from a rule, a command or the store, is a Lua table with `code`,
 * `message`, `hint` and optional details (reason, seat, rule). Scripts may catch it with
 * pcall. An uncaught rejection becomes the response.
 *
 * None of these functions returns. */

int vm_reject(lua_State *L, const struct error *e) __attribute__((cold));
int vm_rejectf(lua_State *L, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), cold));
/* Raises a rejection with a reason. See error_because(). */
int vm_reject_because(lua_State *L, int code, enum error_reason reason, const char *fmt, ...)
    __attribute__((format(printf, 4, 5), cold));
/* Raises a rejection whose response also names the seat. */
int vm_reject_seat(lua_State *L, const struct error *e, struct span seat) __attribute__((cold));

/* These read a member of the table at `table`, which counts as empty, 0 or false if it is nil. A
 * text stays valid while the table has it. */
struct span vm_text_member(lua_State *L, int table, const char *name);
int64_t vm_integer_member(lua_State *L, int table, const char *name);
uint64_t vm_unsigned_member(lua_State *L, int table, const char *name, int64_t max);
bool vm_flag_member(lua_State *L, int table, const char *name);

/* Sets a member of the table on top of the stack. [-0, +0] */
void vm_set_integer(lua_State *L, const char *name, int64_t value);

#endif
