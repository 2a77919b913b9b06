/* Runs the upgrade check, which is written in Lua (lua/features/policies/findings.lua), as a read
 * without a request. */
#include <lauxlib.h>

#include "policy/engine/engine.h"
#include "policy/response/response.h"
#include "policy/vm/vm_values.h"

/* It searches the text of the policy and of all plugins, each of which may have 1 MiB. */
#define EXAMINE_INSTRUCTIONS (100 * (uint64_t)POLICY_INSTRUCTIONS)

static int call_findings(lua_State *L, const char *name)
{
    vm_push_builtin_function(L, "features.policies.findings", name);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    lua_call(L, 1, 1);
    response_put(L, -1, SPAN_EMPTY);
    return 0;
}

static int list_rows(lua_State *L) { return call_findings(L, "of_cluster"); }

static int reject_findings(lua_State *L) { return call_findings(L, "reject_any"); }

static int list_entry(lua_State *L) { return engine_catch_errors(L, list_rows); }

static int reject_entry(lua_State *L) { return engine_catch_errors(L, reject_findings); }

static void examine(struct policy *p, struct store *s, lua_CFunction entry,
                    struct policy_response *out)
{
    struct error e = { 0 };
    engine_begin(p, s, NULL, NULL, store_time_ms(s), store_index(s), out);
    p->read_only = engine_of(p)->is_examining = true;
    const int rc = engine_run(p, entry, EXAMINE_INSTRUCTIONS, &e);
    engine_of(p)->is_examining = false;
    engine_end(p);
    if (rc != 0) {
        out->code = rc;
        out->error = e;
    }
}

void policy_list_findings(struct policy *p, struct store *s, struct policy_response *out)
{
    examine(p, s, list_entry, out);
}

int policy_check_findings(struct policy *p, struct store *s, struct error *e)
{
    struct policy_response out = { 0 };
    examine(p, s, reject_entry, &out);
    *e = out.error;
    policy_response_free(&out);
    return e->code;
}
