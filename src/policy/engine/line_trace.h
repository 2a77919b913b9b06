/* Records the lines that a request or a script executes, for the debugger. A trace can also stop
 * the request at one of those lines and answer a query about its variables
 * (lua/engine/debug_query.lua).
 *
 * Tracing is slow and raises the CPU time limit, so it is never enabled in a running server. */
#ifndef USHER_POLICY_LINE_TRACE_H
#define USHER_POLICY_LINE_TRACE_H

#include <lua.h>

#include "policy/policy.h"

/* The maximum number of executed Lua lines that a trace records. Later lines run without being
 * recorded. */
#define LINE_TRACE_STEPS_MAX 200000

struct line_trace_options {
    bool builtins; /* Also record the lines of the engine and of the built-in commands. */
    /* Abort the request just before the Nth traced line runs, where N is `stop` and counts from 1.
     * If `stop` is 0, the request runs to its end. */
    uint64_t stop;
    /* A JSON query about Lua variables, which is answered when the request reaches the line
     * selected by `stop`. The trace keeps its own copy of the text. */
    struct span query;
    /* For scripts: while the query's expression is false, ask again whenever that line runs. */
    bool until_true;
};

struct line_trace;
struct sandbox;

/* Starts tracing the next request that `p` evaluates. Returns NULL if memory runs out. */
struct line_trace *line_trace_start(struct policy *p, const struct line_trace_options *o);
/* Starts a trace of script VMs, which must never be freed. `push_require` pushes a VM's function
 * that loads built-in modules. Aborts if memory runs out. */
struct line_trace *line_trace_of_scripts(const struct line_trace_options *o,
                                         void (*push_require)(lua_State *L));
/* Adds a script VM to such a trace, from its next time slice on. */
void line_trace_add_script(struct line_trace *t, struct sandbox *sb);
/* Returns whether such a trace has its answer, or is full. */
bool line_trace_is_complete(const struct line_trace *t);
/* Records text that a script has printed. */
void line_trace_print(struct line_trace *t, struct span text);
/* diagnostics_mute_specs(), for the fixture of the tests. */
void line_trace_mute_specs(bool is_muted);
/* Returns the trace as a JSON object (see `Trace` in lua/console/debugger/session.lua), or an empty
 * span if memory ran out. Call it once. The text is valid until line_trace_free(). */
struct span line_trace_json(struct line_trace *t);
/* Stops tracing and frees `t`, which may be NULL. The VM must still exist. */
void line_trace_free(struct line_trace *t);

/* From now on, sets the key "FILE:LINE" for each line of a user's code that runs, in the table on
 * top of the stack of `lines`, which belongs to another Lua state. NULL stops that. */
void line_trace_note_lines(struct policy *p, lua_State *lines);
/* Does the same for a script VM, from its next time slice on. */
void line_trace_note_script_lines(struct sandbox *sb, lua_State *lines);

#endif
