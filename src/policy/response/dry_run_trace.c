/* Reports the result of each rule that was evaluated during a dry run. */
#include "policy/response/response.h"

#include <string.h>

#include "base/json.h"
#include "policy/response/response_json.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

int trace_begin(lua_State *L)
{
    struct policy *p = vm_of(L);
    lua_newtable(L);
    lua_json_mark_list(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &p->trace);
    return 0;
}

/* Pushes the list of the rules' results. It is empty for a command whose dry run is open to guests,
 * who must not learn the venue's rules. [-0, +1] */
static void push_trace(lua_State *L)
{
    struct policy *p = vm_of(L);
    const struct guest_def *guest = p->call->def->guest;
    if (p->user != NULL && p->user->guest != NULL && guest != NULL &&
        guest_may_pass(guest, span_of("dry-run"))) {
        lua_newtable(L);
        lua_json_mark_list(L);
    } else {
        lua_rawgetp(L, LUA_REGISTRYINDEX, &p->trace);
    }
}

void trace_put(lua_State *L, struct buf *out)
{
    struct policy *p = vm_of(L);
    json_field_bool(out, "dry_run", true);
    json_put_key(out, "rules");
    push_trace(L);
    lua_json_encode_response(L, -1, out, render_object);
    lua_pop(L, 1);
    diagnostics_put(p, out);
}

/* Appends as much of `text` as fits to the string `out`, which has length `n` and a capacity of
 * `cap` bytes. Returns the new length. */
static size_t append_text(char *out, size_t cap, size_t n, struct span text)
{
    size_t len = text.len < cap - 1 - n ? text.len : cap - 1 - n;
    memcpy(out + n, text.data, len);
    out[n + len] = 0;
    return n + len;
}

size_t trace_text(lua_State *L, char *out, size_t cap)
{
    size_t n = 0;
    out[0] = 0;
    push_trace(L);
    lua_Integer count = (lua_Integer)lua_rawlen(L, -1);
    for (lua_Integer i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, i);
        lua_getfield(L, -1, "rule");
        lua_getfield(L, -2, "ok");
        /* `exempt` is set if the rule was skipped because of a role that the user has. */
        bool exempt = lua_getfield(L, -3, "exempt") != LUA_TNIL;
        lua_pop(L, 1);
        /* The rule's name is now at stack index -2, and its result is at -1. */
        const char *verdict = lua_toboolean(L, -1) ? " ok" : " no";
        n = append_text(out, cap, n, span_of(i == 1 ? "dry run: " : ", "));
        n = append_text(out, cap, n, vm_to_span(L, -2));
        n = append_text(out, cap, n, span_of(exempt ? " exempt" : verdict));
        lua_pop(L, 3);
    }
    lua_pop(L, 1);
    return n;
}
