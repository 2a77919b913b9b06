/* Collects what helps the author of a policy: the output of `print`, tracebacks, and the cost of
 * each rule. Printed text and tracebacks can reveal a policy's internals, so they are collected
 * only in specs (Lua tests), in an operator's dry runs and in the debugger. */
#ifndef USHER_POLICY_DIAGNOSTICS_H
#define USHER_POLICY_DIAGNOSTICS_H

#include "policy/vm/vm.h"

/* Decides what to collect for the call that is about to be evaluated. */
void diagnostics_begin(struct policy *p, bool is_plugin);
/* Stops collecting printed text, tracebacks and rule costs for the current request. Some requests
 * are sampled for the metrics. For such a request, adds each rule's cost (its number of Lua
 * instructions) to the metrics. */
void diagnostics_end(struct policy *p);
void diagnostics_free(struct policy *p);

/* Returns whether printed text and tracebacks are being collected or shown for the current call. */
static inline bool diagnostics_wanted(const struct policy *p)
{
    return p->diagnostics.in_response || p->diagnostics.in_spec || p->diagnostics.is_traced;
}
/* Records one line of text that a policy has printed with `print`. In a test without the debugger,
 * the line goes to standard output. In a dry run or in the debugger, the line is appended to the
 * buffer `printed`, which is limited to about PRINTED_BYTES_MAX bytes. */
void diagnostics_print(struct policy *p, struct span line);
/* Keeps all VMs of this thread from writing to standard output, or lets them write again. */
void diagnostics_mute_specs(bool is_muted);

/* Implements warn(text) of engine/rule_runner.lua. It prints each new text, and keeps it for
 * policy_warning(). */
int diagnostics_warn(lua_State *L);

/* If the error at `index` is the rejection of a `tx` method that a hook has called wrongly, returns
 * the FILE:LINE of the call, and otherwise NULL. [-0, +0] */
const char *diagnostics_wrong_call(lua_State *L, int index);

/* A Lua message handler that applies blame_author(), and records the traceback if it is wanted. */
int diagnostics_on_error(lua_State *L);
/* Works like lua_pcall() with that message handler. */
int diagnostics_pcall(lua_State *L, int args, int results);
/* The same, but the message handler stays below the results, for a caller that can reuse its slot.
 * The stack must have room for it. */
int diagnostics_pcall_above_handler(lua_State *L, int args, int results);

/* Appends the JSON members `printed` and `costs` of a dry run, unless they are empty. "printed"
 * lists the lines that the policy printed, and "costs" lists how many Lua instructions each rule
 * used. */
void diagnostics_put(const struct policy *p, struct buf *out);
/* Adds the JSON member `traceback` to a failed response. In a dry run, it also appends the
 * traceback and the printed text to the error's hint text, as far as they fit. The reason is that
 * clients of the Redis protocol (RESP) do not receive an error's JSON members. */
void diagnostics_explain(const struct policy *p, struct policy_response *out);

#endif
