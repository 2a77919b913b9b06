/* The folders into which a node downloads files of the off-site store, for
 * lua/features/backups/node/downloads.lua. They lie two levels below the node's folder in the
 * archive, where a restore does not look. A worker thread does the I/O. */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "cluster/recovery/archive_compare.h"
#include "cluster/recovery/archiver.h"
#include "script/config.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define RELATIVE_BYTES_MAX 512

/* Owns copies of all its texts, because the node may stop or reload while the worker runs. */
struct download_job {
    struct env_job job;
    struct env *env;
    struct await *await;
    char path[ARCHIVE_PATH_BYTES], other_path[ARCHIVE_PATH_BYTES], **keys;
    uint64_t offset, cluster_id;
    struct buf bytes, json;
    struct error error;
};

/* Writes the path of the download in argument `arg`, or of the node's own files if that is nil. */
static void check_path(lua_State *L, int arg, char path[ARCHIVE_PATH_BYTES])
{
    struct archive_status archive;
    const char *name = luaL_optstring(L, arg, NULL);
    cluster_archive_status(script_cluster(L), &archive);
    luaL_argcheck(L, archive.folder != NULL, arg, "this node has no archive");
    luaL_argcheck(L, name == NULL || (strlen(name) < RELATIVE_BYTES_MAX && !strstr(name, "../")),
                  arg, "not a download");
    int len = snprintf(path, ARCHIVE_PATH_BYTES, "%s%s%s", archive.folder,
                       name != NULL ? "/downloads/" : "", name != NULL ? name : "");
    luaL_argcheck(L, len > 0 && len < ARCHIVE_PATH_BYTES, arg, "the path is too long");
}

static void on_done(struct env_job *job)
{
    struct download_job *j = job->arg;
    struct await *a = j->await;
    a->code = j->error.code;
    a->error = j->error;
    buf_put_str(&j->json, j->json.len == 0 ? "true" : "");
    buf_free(&a->json);
    a->json = j->json;
    buf_free(&j->bytes);
    script_free_keys(j->keys);
    mem_free(j);
    await_ready(a);
}

/* Creates a job for the download in argument 1. Nothing may raise an error afterward. */
static struct download_job *job_new(lua_State *L, void (*run)(struct env_job *))
{
    char path[ARCHIVE_PATH_BYTES];
    luaL_checkstring(L, 1);
    check_path(L, 1, path);
    struct await *a = await_begin(L);
    struct download_job *j = mem_must_alloc(sizeof *j);
    *j = (struct download_job){ .job = { .run = run, .done = on_done, .arg = j },
                                .env = script_vm(L)->scripts->env,
                                .await = a };
    memcpy(j->path, path, sizeof path);
    return j;
}

static int job_await(lua_State *L, struct download_job *j)
{
    struct await *a = j->await;
    j->env->ops->job(j->env, &j->job);
    return await_yield(L, a, await_resume_json);
}

static void write_part(struct env_job *job)
{
    struct download_job *j = job->arg;
    const struct env_ops *ops = j->env->ops;
    struct env_file *file = NULL;
    char *slash = strrchr(j->path, '/');
    *slash = '\0';
    int rc = j->bytes.failed ? error_set(&j->error, ERR_NOMEM, "out of memory")
                             : ops->make_dir(j->env, j->path, &j->error);
    *slash = '/';
    rc = rc != 0 ? rc : ops->file_open(j->env, j->path, ENV_WRITE | ENV_CREATE, &file, &j->error);
    if (rc == 0) {
        rc = ops->file_write(file, j->offset, j->bytes.data, j->bytes.len, &j->error);
        ops->file_close(file);
    }
    j->error.code = rc;
}

int node_write_download(lua_State *L)
{
    size_t len = 0;
    const uint64_t offset = (uint64_t)luaL_checkinteger(L, 2);
    const char *bytes = luaL_checklstring(L, 3, &len);
    struct download_job *j = job_new(L, write_part);
    j->offset = offset;
    buf_put(&j->bytes, bytes, len);
    return job_await(L, j);
}

struct folder {
    struct env *env;
    const char *path;
};

static void remove_tree(struct env *env, const char *path);

static void remove_member(void *arg, const char *name)
{
    const struct folder *folder = arg;
    char path[ARCHIVE_PATH_BYTES];
    if (snprintf(path, sizeof path, "%s/%s", folder->path, name) < (int)sizeof path) {
        remove_tree(folder->env, path);
    }
}

/* Tries to remove `path` first, so that a symbolic link is not followed. */
static void remove_tree(struct env *env, const char *path)
{
    struct error e = { 0 };
    if (env->ops->remove(env, path, &e) != 0) {
        (void)env->ops->list_dir(env, path, remove_member, &(struct folder){ env, path }, &e);
        (void)env->ops->remove(env, path, &e);
    }
}

static void drop(struct env_job *job)
{
    const struct download_job *j = job->arg;
    remove_tree(j->env, j->path);
}

int node_drop_download(lua_State *L) { return job_await(L, job_new(L, drop)); }

static void compare(struct env_job *job)
{
    struct download_job *j = job->arg;
    const char *const *keys = (const char *const *)j->keys;
    struct archive *theirs = NULL, *ours = NULL;
    int rc = archive_open(j->env, j->path, keys, &theirs, &j->error);
    rc = rc != 0 ? rc : archive_open(j->env, j->other_path, keys, &ours, &j->error);
    if (rc == 0) {
        const struct archive_comparison found = archive_compare(ours, theirs, j->cluster_id);
        buf_put_u8(&j->json, '{');
        json_field_int(&j->json, "last", (int64_t)found.last);
        json_field_int(&j->json, "differing", (int64_t)found.differing);
        json_field_int(&j->json, "common", (int64_t)found.common);
        json_field_int(&j->json, "changed", (int64_t)found.changed);
        json_field_bool(&j->json, "is_damaged", found.is_damaged);
        buf_put_u8(&j->json, '}');
    }
    j->error.code = rc;
    archive_free(ours);
    archive_free(theirs);
}

int node_compare_download(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    const uint64_t cluster_id = (uint64_t)luaL_checkinteger(L, 2);
    char other_path[ARCHIVE_PATH_BYTES];
    check_path(L, 3, other_path);
    struct download_job *j = job_new(L, compare);
    memcpy(j->other_path, other_path, sizeof other_path);
    j->cluster_id = cluster_id;
    j->keys =
        script_copy_keys(s->config != NULL ? scripts_profile(s)->backup_keys : NULL, SIZE_MAX);
    return job_await(L, j);
}
