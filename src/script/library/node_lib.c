/* The `node` table: the C functions on which the built-in node commands are
 * built. Only the files of those commands receive the table. User scripts must call the commands
 * instead, which check the user's access level. */
#include <string.h>

#include "cluster/core/feature.h"
#include "cluster/time_leap.h"
#include "policy/policy.h"
#include "sandbox/cpu_profile.h"
#include "sandbox/lua_codecs.h"
#include "sandbox/lua_json.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks.h"
#include "script/library/library.h"
#include "script/live_profile.h"
#include "script/output_files.h"
#include "script/plugins/plugin_host.h"
#include "script/tasks/task.h"
#include "store/ledger/ledger_growth.h"
#include "store/order_fields.h"
#include "store/time_back.h"

static void push_members(lua_State *L, const struct cluster_status *s)
{
    lua_createtable(L, (int)s->members_count, 0);
    for (size_t i = 0; i < s->members_count; i++) {
        const struct cluster_member *m = &s->members[i];
        lua_createtable(L, 0, 6);
        script_set_string(L, "address", m->address);
        script_set_hex(L, "id", m->node_id);
        script_set_string(L, "role", m->voter ? "voter" : "learner");
        script_set_integer(L, "match", m->match);
        lua_pushboolean(L, m->leader);
        lua_setfield(L, -2, "leader");
        lua_pushboolean(L, m->reachable);
        lua_setfield(L, -2, "reachable");
        lua_pushboolean(L, m->self);
        lua_setfield(L, -2, "self");
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
}

/* Implements node.status(): returns this node's view of itself and its cluster. */
static int node_status(lua_State *L)
{
    const struct scripts *scripts = script_vm(L)->scripts;
    struct cluster_status s;
    cluster_status(script_cluster(L), &s);
    lua_createtable(L, 0, 32); /* Timers call this often, and growing the table costs the most. */
    script_set_string(L, "address", s.address);
    script_set_string(L, "leader", s.leader);
    script_set_string(L, "role", cluster_role_name(s.role));
    script_set_string(L, "waiting", s.waiting);
    script_set_string(L, "version", scripts->version);
    script_set_string(L, "profile", scripts->profile);
    script_set_hex(L, "id", s.node_id);
    script_set_hex(L, "cluster", s.cluster_id);
    script_set_hex(L, "digest", s.digest);
    script_set_integer(L, "term", s.term);
    script_set_integer(L, "commit", s.commit);
    script_set_integer(L, "applied", s.applied);
    script_set_integer(L, "last", s.last);
    script_set_integer(L, "snapshot", s.snapshot_index);
    script_set_integer(L, "log_bytes", s.log_bytes);
    script_set_integer(L, "in_flight", s.entries_in_flight);
    script_set_integer(L, "feature_level", cluster_feature_level(script_cluster(L)));
    script_set_integer(L, "orders_to_migrate",
                       store_untyped_orders(cluster_store(script_cluster(L))));
    script_set_integer(L, "uptime_ms",
                       scripts->env->ops->mono_ms(scripts->env) - scripts->started_ms);
    script_set_integer(L, "time_ms", store_time_ms(cluster_store(script_cluster(L))));
    script_set_integer(L, "leader_clock_ms", cluster_leader_clock_ms(script_cluster(L)));
    script_set_integer(L, "clock_jump_ms", scripts->env->ops->clock_jump_ms(scripts->env));
    script_set_integer(L, "leap_from_ms", cluster_time_leap(script_cluster(L)).from_ms);
    script_set_integer(L, "leap_to_ms", cluster_time_leap(script_cluster(L)).to_ms);
    /* The cluster ignores a time in the future, which the saved one is if the clock went back. */
    uint64_t backup_ms = cluster_backup_ms(script_cluster(L));
    script_set_integer(L, "backup_ms", backup_ms != 0 ? backup_ms : scripts->saved_backup_ms);
    script_set_string(L, "limited_address", scripts->limited_address);
    script_set_integer(L, "limited_ms", scripts->limited_ms);
    /* The field `ready` is true if the node can serve requests. A leader must have applied its
     * whole log (s.ready). Any other node must know the leader and be up to date. */
    struct error ignored = { 0 };
    lua_pushboolean(L, s.ready || (s.role != ROLE_LEADER && s.leader[0] != 0 &&
                                   cluster_check_current(script_cluster(L), &ignored) == 0));
    lua_setfield(L, -2, "ready");
    push_members(L, &s);
    lua_setfield(L, -2, "members");
    return 1;
}

/* Implements node.current(), which checks whether this node is up to date. Returns true if it is.
 * If the node is lagging or partitioned, returns nil, message, code. */
static int node_current(lua_State *L)
{
    struct error e;
    if (cluster_check_current(script_cluster(L), &e) == 0) {
        lua_pushboolean(L, true);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e.message);
    lua_pushstring(L, error_wire(e.code));
    return 3;
}

/* Implements node.policy(): returns { version, name, hash, author, time } for the active policy.
 * For the built-in policy, the version is 0, the hash is empty, and there is no author or time. */
static int node_policy(lua_State *L)
{
    struct policy_record record;
    lua_newtable(L);
    const struct policy *rules = script_vm(L)->scripts->rules;
    /* The version of the policy that this node has loaded. */
    uint32_t active_version = script_vm(L)->scripts->policy;
    script_set_string(L, "name", rules != NULL ? policy_name(rules) : "");
    if (active_version == 0 ||
        !store_policy(cluster_store(script_cluster(L)), active_version, &record)) {
        script_set_integer(L, "version", 0);
        script_set_string(L, "hash", "");
        return 1;
    }
    script_set_integer(L, "version", record.version);
    script_set_integer(L, "time", record.time_ms);
    lua_pushlstring(L, record.sha256.data, record.sha256.len);
    lua_setfield(L, -2, "hash");
    lua_pushlstring(L, record.author.data, record.author.len);
    lua_setfield(L, -2, "author");
    return 1;
}

/* Implements node.policy_bundle(version), which returns a stored policy's packed files, or nothing.
 */
static int node_policy_bundle(lua_State *L)
{
    struct policy_record record;
    uint32_t version = (uint32_t)luaL_checkinteger(L, 1);
    if (!store_policy(cluster_store(script_cluster(L)), version, &record)) {
        return 0;
    }
    lua_pushlstring(L, record.bundle.data, record.bundle.len);
    return 1;
}

/* Implements node.counts(): returns the numbers of objects in the store, and its size. */
static int node_counts(lua_State *L)
{
    struct store_stats s;
    store_stats(cluster_store(script_cluster(L)), &s);
    lua_newtable(L);
    script_set_integer(L, "charts", s.charts);
    script_set_integer(L, "events", s.events);
    script_set_integer(L, "seats", s.seats);
    script_set_integer(L, "orders_live", s.orders_live);
    script_set_integer(L, "orders_ended", s.orders_ended);
    script_set_integer(L, "kv", s.kv);
    script_set_integer(L, "results", s.results);
    script_set_integer(L, "bytes", s.bytes);
    return 1;
}

/* Implements node.recent_share(ms), which estimates the share of the sales from the last `ms`. */
static int node_recent_share(lua_State *L)
{
    struct env *env = script_vm(L)->scripts->env;
    uint64_t since_ms = env->ops->wall_ms(env) - (uint64_t)luaL_checkinteger(L, 1);
    lua_pushnumber(L, ledger_share_since(cluster_store(script_cluster(L)), since_ms));
    return 1;
}

/* Implements node.settings(), which returns the rows of the command `settings`, and whether this
 * node has yet to apply a change. */
static int node_settings(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    lua_json_decode(L, span_of(s->live != NULL ? s->live->config.stored : "[]"));
    lua_pushboolean(L, live_profile_is_outdated(s, cluster_store(script_cluster(L))));
    return 2;
}

/* Implements node.kept_files(), which returns the paths of the files that this node did not delete
 * during its last purge of erased personal data. */
static int node_kept_files(lua_State *L)
{
    const char *list = script_vm(L)->scripts->kept_files;
    lua_json_decode(L, span_of(list != NULL ? list : "[]"));
    return 1;
}

/* Implements node.use_certificate(pem), which returns true, or false and a message. */
static int node_use_certificate(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    struct error e = { 0 };
    struct span pem = span_of(luaL_checkstring(L, 1));
    luaL_argcheck(L, s->use_certificate != NULL, 1, "this node has no TLS");
    lua_pushboolean(L, s->use_certificate(s->apply_arg, pem, &e) == 0);
    lua_pushstring(L, e.message);
    return 2;
}

/* Implements node.certificate_expiry(), which returns a time in ms, or nothing without TLS. */
static int node_certificate_expiry(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    if (s->certificate_expiry_s == NULL) {
        return 0;
    }
    lua_pushinteger(L, s->certificate_expiry_s(s->apply_arg) * 1000);
    return 1;
}

/* Implements node.serves_host(host), which returns whether the certificate in use has that name,
 * and whether it is self-signed. */
static int node_serves_host(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    const char *host = luaL_checkstring(L, 1);
    bool self_signed = false;
    lua_pushboolean(L, s->serves_host != NULL && s->serves_host(s->apply_arg, host, &self_signed));
    lua_pushboolean(L, self_signed);
    return 2;
}

/* Implements node.renew_certificate(start). Returns how often the certificate has changed, and
 * false while a renewal runs, true after its success, or the reason for its failure. */
static int node_renew_certificate(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    struct error e = { 0 };
    uint64_t changes = 0;
    luaL_argcheck(L, s->renew_certificate != NULL, 1, "this node has no TLS");
    int code = s->renew_certificate(s->apply_arg, lua_toboolean(L, 1), &changes, &e);
    lua_pushinteger(L, (lua_Integer)changes);
    if (code == 0 || code == ERR_BUSY) {
        lua_pushboolean(L, code == 0);
    } else {
        lua_pushstring(L, e.message);
    }
    return 2;
}

/* Implements node.try_start(wanted), which returns the members of struct start_trials in order. */
static int node_try_start(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    if (s->try_start == NULL) {
        return 0;
    }
    const struct start_trials trials =
        s->try_start(s->apply_arg, (uint64_t)luaL_checkinteger(L, 1));
    lua_pushinteger(L, (lua_Integer)trials.finished);
    lua_pushboolean(L, trials.is_running);
    lua_json_decode(L, trials.rows);
    return 3;
}

/* Implements node.tasks(): returns the running scripts and console statements. */
static int node_tasks(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    uint64_t now = s->env->ops->mono_ms(s->env);
    lua_newtable(L);
    lua_Integer n = 0;
    for (const struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t == s->running || (t->handler != NULL && t->state == TASK_BLOCKED)) {
            /* Omit the calling task, and tasks that only wait for their next hook or timer
             * event. */
            continue;
        }
        lua_createtable(L, 0, 7);
        script_set_integer(L, "id", t->id);
        script_set_string(L, "name", t->name);
        script_set_string(L, "state", task_state_name(t->state));
        script_set_integer(L, "age_ms", now - t->started_ms);
        script_set_integer(L, "instructions", t->used);
        script_set_integer(L, "memory", t->vm->sandbox.memory_bytes);
        lua_pushlstring(L, t->user.name.data != NULL ? t->user.name.data : "", t->user.name.len);
        lua_setfield(L, -2, "user");
        lua_rawseti(L, -2, ++n);
    }
    lua_json_mark_list(L);
    return 1;
}

/* Implements node.runs(), which lists the `run` and `token` of each task that makes a run. */
static int node_runs(lua_State *L)
{
    lua_Integer n = 0;
    lua_newtable(L);
    for (const struct task *t = script_vm(L)->scripts->tasks; t != NULL; t = t->next) {
        if (t->run_id != 0) {
            lua_createtable(L, 0, 2);
            script_set_integer(L, "run", (uint64_t)t->run_id);
            script_set_integer(L, "token", (uint64_t)t->run_token);
            lua_rawseti(L, -2, ++n);
        }
    }
    return 1;
}

/* Implements node.kill(id): kills a task and returns true. Returns false if there is no such task,
 * or if it is the calling task. */
static int node_kill(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    uint64_t id = (uint64_t)luaL_checkinteger(L, 1);
    for (struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t->id == id && t != s->running) {
            task_kill(t, "killed by an operator");
            lua_pushboolean(L, 1);
            return 1;
        }
    }
    lua_pushboolean(L, 0);
    return 1;
}

/* ---- Asynchronous cluster operations --------------------------------------------- */

/* Resumes the waiting task with the status of a cluster operation that has finished. */
static void on_cluster(void *arg, int status)
{
    struct await *a = arg;
    a->code = status;
    await_ready(a);
}

/* Resumes the task after a cluster operation. Returns true to Lua, or nil, message, code. */
static int cluster_done(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return await_true(L, await_end(L));
}

/* Creates a struct await, which the current task uses to wait for a cluster operation. Raises an
 * error if memory runs out. */
static struct await *cluster_await(lua_State *L)
{
    struct await *a = await_new(task_current(L));
    if (a == NULL) {
        luaL_error(L, "out of memory");
    }
    return a;
}

/* Implements node.transfer(address): transfers leadership to that node. If the address is empty,
 * the most up-to-date node is chosen. */
static int node_transfer(lua_State *L)
{
    struct cluster *c = script_cluster(L);
    const char *address = luaL_optstring(L, 1, "");
    struct await *a = cluster_await(L);
    cluster_transfer(c, address, on_cluster, a);
    return await_yield(L, a, cluster_done);
}

static void on_read_index(void *arg, int status, uint64_t index)
{
    (void)index;
    on_cluster(arg, status);
}

/* Implements node.read(): waits until this node, in any role, has every acknowledged write. */
static int node_read(lua_State *L)
{
    struct cluster *c = script_cluster(L);
    struct await *a = cluster_await(L);
    cluster_read_index(c, on_read_index, a);
    return await_yield(L, a, cluster_done);
}

int script_push_node(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "status", node_status },
        { "current", node_current },
        { "policy", node_policy },
        { "rehearse", node_rehearse },
        { "trial", node_trial },
        { "try_job", node_try_job },
        { "try_restore", node_try_restore },
        { "has_sales", node_has_sales },
        { "try_start", node_try_start },
        { "try_addresses", node_try_addresses },
        { "query_txt", node_query_txt },
        { "committed", node_committed },
        { "certificate_expiry", node_certificate_expiry },
        { "serves_host", node_serves_host },
        { "renew_certificate", node_renew_certificate },
        { "mail", host_mail },
        { "on_worker", node_on_worker },
        { "explore", node_explore },
        { "policy_bundle", node_policy_bundle },
        { "webhooks", node_webhooks },
        { "jobs", node_jobs },
        { "schedules", node_schedules },
        { "handler_problems", node_handler_problems },
        { "clear_lost_commits", node_clear_lost_commits },
        { "sign_webhook", node_sign_webhook },
        { "counts", node_counts },
        { "recent_share", node_recent_share },
        { "settings", node_settings },
        { "seal", node_seal },
        { "unseal", node_unseal },
        { "master_key", node_master_key },
        { "kept_files", node_kept_files },
        { "tasks", node_tasks },
        { "runs", node_runs },
        { "kill", node_kill },
        { "cpu_profile", cpu_profile_start },
        { "snapshot", node_snapshot },
        { "snapshot_bytes", node_snapshot_bytes },
        { "archive", node_archive },
        { "every", node_every },
        { "hold_writes", node_hold_writes },
        { "gate", node_gate },
        { "machine", node_machine },
        { "last_change", node_last_change },
        { "origin", node_origin },
        { "saved_text", node_saved_text },
        { "gauge", node_gauge },
        { "use_certificate", node_use_certificate },
        { "offsite", node_offsite },
        { "acme_secret", node_acme_secret },
        { "read_archive", node_read_archive },
        { "write_download", node_write_download },
        { "drop_download", node_drop_download },
        { "compare_download", node_compare_download },
        { "before_halt", node_before_halt },
        { "replace_file", node_replace_file },
        { "saved_number", node_saved_number },
        { "compare_folders", node_compare_folders },
        { "later_changes", node_later_changes },
        { "backup", node_backup },
        { "transfer", node_transfer },
        { "read", node_read },
        { "scripts", node_scripts },
        { "reload", node_reload },
        { "plugin_problems", node_plugin_problems },
        { "checks", node_checks },
        { "complete", node_complete },
        { NULL, NULL },
    };
    script_push_node_reads(L);
    luaL_setfuncs(L, functions, 0);
    /* Set node.distance to the edit distance function of the `codecs` library. The `help` command
     * uses it to suggest a topic for a misspelled name. */
    lua_codecs_open(L);
    lua_getfield(L, -1, "distance");
    lua_setfield(L, -3, "distance");
    lua_pop(L, 1);
    lua_pushliteral(L, LUA_RELEASE);
    lua_setfield(L, -2, "lua_release");
    node_push_replay(L);
    lua_setfield(L, -2, "replay");
    script_add_node_member(L);
    feed_open_lib(L);
    log_open_lib(L);
    return 1;
}
