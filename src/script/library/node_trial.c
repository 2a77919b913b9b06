/* Runs commands on the node's own store and undoes them, for the trial sale. Unlike a dry run, a
 * trial can have several steps, and unlike a copy of the state, its cost does not grow with the
 * state.
 *
 * The commands run in a second policy VM, so they change no Lua variable that real requests see.
 * They bypass the service, so no log, metric, hook or job learns of them.
 *
 * Invariant: a trial begins in a task that the scheduler has resumed, and ends before that task
 * yields. The store therefore has no other open group, and nobody else sees the changes. */
#include <string.h>

#include "base/mem.h"
#include "command/permission.h"
#include "policy/trial/state_copy.h"
#include "sandbox/lua_json.h"
#include "script/config.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define WORDS_MAX 128

/* ---- One command ---- */

/* [-0, +1] Returns a text field of the table at index 1, or NULL. MAY_RAISE */
static const char *push_user_field(lua_State *L, const char *name)
{
    return lua_getfield(L, 1, name) == LUA_TSTRING ? lua_tostring(L, -1) : NULL;
}

/* [-0, +5] MAY_RAISE */
static int push_rejection(lua_State *L, const struct policy_response *r)
{
    lua_pushnil(L);
    lua_pushstring(L, r->error.message);
    lua_pushstring(L, error_wire(r->code == ERR_NOMEM ? ERR_INTERNAL : r->code));
    lua_pushstring(L, r->error.hint);
    struct buf *text = &script_vm(L)->scratch;
    buf_clear(text);
    buf_put_u8(text, '{');
    buf_put(text, r->fields.data, r->fields.len);
    buf_put_u8(text, '}');
    lua_json_decode(L, buf_span(text));
    script_set_bool(L, "failed", r->code == ERR_NOMEM || policy_response_is_failure(r));
    if (error_reason_name(&r->error) != NULL) {
        script_set_string(L, "reason", error_reason_name(&r->error));
    }
    return 5;
}

static int run_command(lua_State *L)
{
    struct state_copy *c = script_vm(L)->scripts->trial;
    struct span words[WORDS_MAX];
    const int count = lua_gettop(L) - 1;
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_argcheck(L, count >= 1 && count <= WORDS_MAX, 2, "too few or too many words");
    for (int i = 0; i < count; i++) {
        words[i].data = luaL_checklstring(L, i + 2, &words[i].len);
    }
    const char *name = push_user_field(L, "name"), *access = push_user_field(L, "access");
    const char *roles[] = { push_user_field(L, "role"), NULL };
    const char *guest = push_user_field(L, "guest");
    if (c->store == NULL || name == NULL || access == NULL) {
        return luaL_error(L, "the trial has ended, or its user is incomplete");
    }
    const struct policy_user user = { .name = span_of(name),
                                      .access = access_parse(span_of(access)),
                                      .roles = roles,
                                      .guest = guest };
    if (state_copy_parse(c, words, (size_t)count)) {
        store_tx_begin(c->store);
        policy_evaluate(c->policy, c->store, &c->call, &user, store_time_ms(c->store),
                        store_index(c->store), &c->response);
        store_tx_end(c->store);
    }
    if (c->response.code != 0) {
        return push_rejection(L, &c->response);
    }
    lua_json_decode(L, c->response.json.len > 0 ? buf_span(&c->response.json) : span_of("true"));
    return 1;
}

/* ---- One trial ---- */

/* Gives the trial's VM the policy that the node runs, and the store's plugins. */
static int load_code(const struct scripts *s, struct state_copy *c, struct error *e)
{
    struct policy_record active;
    const uint32_t version = policy_version(s->rules);
    const bool is_exhausted = policy_exhausted(c->policy);
    int rc = 0;
    policy_set_venue_zone(c->policy, policy_venue_zone(s->rules));
    if ((is_exhausted || version != policy_version(c->policy)) && version != 0 &&
        store_policy(c->store, version, &active)) {
        rc = policy_load(c->policy, version, active.bundle, e);
    }
    (void)policy_load_plugins(c->policy, c->store, is_exhausted);
    return rc;
}

static int run_trial(lua_State *L, int status, lua_KContext context)
{
    struct scripts *s = script_vm(L)->scripts;
    struct state_copy *c = s->trial;
    struct error e = { 0 };
    (void)status, (void)context;
    lua_settop(L, 1);
    lua_pushcfunction(L, run_command);
    c->store = cluster_store(s->cluster);
    policy_when_busy(c->policy, scripts_still_busy, s);
    int result = LUA_OK, rc = load_code(s, c, &e);
    if (rc == 0) {
        store_group_begin(c->store, s->env->ops->wall_ms(s->env), store_index(c->store) + 1);
        result = lua_pcall(L, 1, 1, 0);
        store_group_cancel(c->store);
    }
    c->store = NULL;
    if (rc != 0) {
        return luaL_error(L, "the policy does not load: %s", e.message);
    }
    return result == LUA_OK ? 1 : lua_error(L);
}

/* ---- Creating the VM, which takes too long for the event loop ---- */

struct creation {
    struct env_job job;
    struct scripts *s;
    struct await *await;
    struct policy_options options;
    struct state_copy *copy;
    struct error error;
};

static void create_vm(struct env_job *job)
{
    struct creation *c = job->arg;
    c->error.code = state_copy_open(c->copy, &c->options, &c->error);
}

static void on_created(struct env_job *job)
{
    struct creation *c = job->arg;
    c->await->code = c->error.code;
    c->await->error = c->error;
    if (c->error.code == 0 && c->s->trial == NULL) {
        policy_explain_quotas(c->copy->policy);
        c->s->trial = c->copy;
    } else {
        state_copy_close(c->copy);
        mem_free(c->copy);
    }
    await_ready(c->await);
    mem_free(c);
}

static int run_first_trial(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    const struct error e = t->await->error;
    await_free(t->await);
    t->await = NULL;
    return e.code == 0 ? run_trial(L, status, context) : luaL_error(L, "%s", e.message);
}

int node_trial(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    luaL_checktype(L, 1, LUA_TFUNCTION);
    (void)script_cluster(L); /* Raises an error if the node is still starting. */
    luaL_argcheck(L, s->rules != NULL && lua_isyieldable(L), 1, "no trial is possible here");
    if (s->trial != NULL) {
        return await_next_iteration(L, 0, run_trial);
    }
    struct await *a = await_begin(L);
    struct creation *c = mem_must_alloc(sizeof *c);
    *c = (struct creation){ .job = { .run = create_vm, .done = on_created, .arg = c },
                            .s = s,
                            .await = a,
                            .copy = mem_must_alloc(sizeof *c->copy) };
    memset(c->copy, 0, sizeof *c->copy);
    if (s->config != NULL) {
        c->options.lua_dir = s->config->lua;
        c->options.keep_contacts_ms = s->config->keep_contacts_ms;
    }
    s->env->ops->random(s->env, c->options.seed, sizeof c->options.seed);
    s->env->ops->job(s->env, &c->job);
    return await_yield(L, a, run_first_trial);
}
