/* Implements the functions with which a node proves a backup: it loads the backup and the archived
 * log into a second store on a worker thread, and frees that store again. */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "cluster/recovery/archive_restore.h"
#include "cluster/recovery/last_sales.h"
#include "cluster/recovery/replay.h"
#include "script/config.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

/* Owns copies of all its texts, because the node may reload while the worker runs. */
struct restore_job {
    struct env_job job;
    struct env *env;
    struct await *await;
    char folder[ARCHIVE_PATH_BYTES], base[ARCHIVE_PATH_BYTES], **keys;
    uint64_t index, cluster_id, copy_bytes;
    struct restore_result result;
    struct last_sales last;
    struct error error;
};

static size_t count_keys(char *const *keys)
{
    size_t count = 0;
    while (keys != NULL && keys[count] != NULL) {
        count++;
    }
    return count;
}

char **script_copy_keys(char *const *keys, size_t count_max)
{
    const size_t count = count_keys(keys) < count_max ? count_keys(keys) : count_max;
    char **copy = mem_must_alloc((count + 1) * sizeof *copy);
    for (size_t i = 0; keys != NULL && i < count; i++) {
        copy[i] = mem_must_strndup(keys[i], strlen(keys[i]));
    }
    copy[count] = NULL;
    return copy;
}

void script_free_keys(char **keys)
{
    for (char **key = keys; key != NULL && *key != NULL; key++) {
        mem_free(*key);
    }
    mem_free(keys);
}

/* Copies the keys that an operator has after a loss: the profile's `backup_key`, or else the master
 * key that the recovery key gives. The former master keys are left out. */
static char **copy_operators_keys(const struct config *profile)
{
    const size_t own = count_keys(profile->backup_keys) - count_keys(profile->master_keys);
    return script_copy_keys(profile->backup_keys,
                            own == 0 && profile->master_key != NULL ? 1 : own);
}

static int load(void *arg)
{
    struct restore_job *j = arg;
    const struct restore_point until = { .index = j->index,
                                         .time_ms = UINT64_MAX,
                                         .cluster_id = j->cluster_id };
    const char *base = j->base[0] != '\0' ? j->base : NULL;
    struct restore_result end = { 0 };
    struct archive *archive = NULL;
    struct store *store = NULL;
    int rc = archive_open(j->env, j->folder, (const char *const *)j->keys, &archive, &j->error);
    rc = rc != 0 ? rc : archive_load(archive, base, until, &j->result, &store, &j->error);
    if (rc == 0) {
        j->last = last_sales_of(store);
    }
    if (rc == 0 && base == NULL && j->cluster_id == 0) {
        store_free(store);
        store = NULL;
        rc = archive_load_newest(archive, NULL, &j->result.head, &end, &store, &j->error);
        memcpy(j->result.passed_over, end.passed_over, sizeof end.passed_over);
    }
    store_free(store);
    archive_free(archive);
    return rc;
}

/* A proof can be left out. The comparison with another history decides whether the node may sell,
 * and the size of that history is unknown. */
static void restore(struct env_job *job)
{
    struct restore_job *j = job->arg;
    j->error.code =
        j->cluster_id == 0 ? cluster_load_copy(j->copy_bytes, load, j, &j->error) : load(j);
}

static void on_restored(struct env_job *job)
{
    struct restore_job *j = job->arg;
    struct await *a = j->await;
    a->code = j->error.code;
    a->error = j->error;
    buf_printf(&a->json, "{\"digest\":\"%016llx\"", (unsigned long long)j->result.head.digest);
    json_field_string(&a->json, "passed_over", span_of(j->result.passed_over));
    json_field_int(&a->json, "time", (int64_t)j->result.head.time_ms);
    json_field_int(&a->json, "orders_live", (int64_t)j->result.stats.orders_live);
    json_field_int(&a->json, "orders_ended", (int64_t)j->result.stats.orders_ended);
    json_field_int(&a->json, "ledger_serial", j->last.ledger_serial);
    json_field_int(&a->json, "ledger_hash", j->last.ledger_hash);
    json_field_string(&a->json, "last_order", span_of(j->last.order));
    json_field_int(&a->json, "last_order_ms", (int64_t)j->last.order_ms);
    buf_put_u8(&a->json, '}');
    script_free_keys(j->keys);
    mem_free(j);
    await_ready(a);
}

int node_try_restore(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    const char *folder = luaL_checkstring(L, 1), *name = luaL_optstring(L, 3, NULL);
    const uint64_t index = (uint64_t)luaL_checkinteger(L, 2);
    const uint64_t cluster_id = (uint64_t)luaL_optinteger(L, 4, 0);
    struct archive_file base = { 0 };
    luaL_argcheck(L, s->config != NULL, 1, "this node has no profile");
    luaL_argcheck(L, name == NULL || archive_name_parse(span_of(name), &base), 3, "unknown file");
    const uint64_t copy_bytes = cluster_id == 0 ? cluster_copy_bytes(script_cluster(L)) : 0;
    struct await *a = await_begin(L);
    struct restore_job *j = mem_must_alloc(sizeof *j);
    *j = (struct restore_job){
        .job = { .run = restore, .done = on_restored, .arg = j, .background = true },
        .env = s->env,
        .await = a,
        .keys = copy_operators_keys(scripts_profile(s)),
        .index = index,
        .cluster_id = cluster_id,
        .copy_bytes = copy_bytes,
    };
    (void)snprintf(j->folder, sizeof j->folder, "%s", folder);
    if (name != NULL) {
        base.folder = j->folder;
        archive_path(&base, j->base);
    }
    s->env->ops->job(s->env, &j->job);
    return await_yield(L, a, await_resume_json);
}

int node_has_sales(lua_State *L)
{
    struct last_sales last = { .ledger_serial = (uint32_t)luaL_checkinteger(L, 1),
                               .ledger_hash = (uint32_t)luaL_checkinteger(L, 2),
                               .order_ms = (uint64_t)luaL_checkinteger(L, 4) };
    (void)snprintf(last.order, sizeof last.order, "%s", luaL_checkstring(L, 3));
    lua_pushboolean(L, last_sales_are_in(&last, cluster_store(script_cluster(L))));
    return 1;
}

static int push_digest(lua_State *L, int status, lua_KContext context)
{
    struct cluster *c = script_cluster(L);
    struct cluster_status now;
    (void)status, (void)context;
    store_rewind(cluster_store(c));
    cluster_status(c, &now);
    store_replay(cluster_store(c));
    lua_newtable(L);
    script_set_integer(L, "index", now.applied);
    script_set_hex(L, "digest", now.digest);
    return 1;
}

/* The scheduler resumes the task at a moment when nothing else has rewound the store. */
int node_committed(lua_State *L) { return await_next_iteration(L, 0, push_digest); }
