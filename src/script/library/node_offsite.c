/* What the uploader of off-site backups needs (lua/features/backups/node/uploader.lua): its
 * settings, and the files of this node's archive, which a worker thread reads. */
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "cluster/recovery/archive_files.h"
#include "cluster/recovery/archiver.h"
#include "script/hooks/hooks.h"
#include "script/library/library.h"
#include "script/live_profile.h"
#include "script/tasks/task.h"

#define READ_BYTES_MAX (4 << 20)

/* Owns copies of its texts, because the node may stop while the worker runs. */
struct archive_job {
    struct env_job job;
    struct env *env;
    struct await *await;
    char folder[ARCHIVE_PATH_BYTES];
    struct archive_file file;
    uint64_t offset;
    size_t len;
    struct buf out;
    struct error error;
};

int node_offsite(lua_State *L)
{
    const struct config *live = live_config(script_vm(L)->scripts);
    if (live == NULL || live->offsite.url == NULL) {
        return 0;
    }
    lua_newtable(L);
    script_set_string(L, "url", live->offsite.url);
    script_set_string(L, "region", live->offsite.region);
    script_set_string(L, "key_id", live->offsite.key_id);
    script_set_string(L, "secret", live->offsite.secret);
    return 1;
}

static int open_file(struct archive_job *j, const struct archive_file *f, struct env_file **out)
{
    char path[ARCHIVE_PATH_BYTES];
    archive_path(f, path);
    return j->env->ops->file_open(j->env, path, ENV_READ, out, &j->error);
}

static void list_files(struct env_job *job)
{
    struct archive_job *j = job->arg;
    struct archive_list list = { 0 };
    int rc = archive_list_folder(j->env, j->folder, &list, &j->error);
    for (size_t i = 0; rc == 0 && i < list.count; i++) {
        char name[ARCHIVE_NAME_BYTES];
        struct env_file *file = NULL;
        uint64_t bytes = 0;
        rc = open_file(j, &list.files[i], &file);
        if (rc == 0) {
            rc = j->env->ops->file_size(file, &bytes, &j->error);
            j->env->ops->file_close(file);
            archive_name(&list.files[i], name);
            buf_printf(&j->out, "%s %" PRIu64 "\n", name, bytes);
        }
        rc = rc == ERR_NOTFOUND ? 0 : rc; /* The archiver has just deleted an expired file. */
    }
    mem_free(list.files);
    j->error.code = rc;
}

static void read_part(struct env_job *job)
{
    struct archive_job *j = job->arg;
    struct env_file *file = NULL;
    int rc = buf_reserve(&j->out, j->len) ? open_file(j, &j->file, &file) : 0;
    if (file != NULL) {
        rc = j->env->ops->file_read(file, j->offset, j->out.data, j->len, &j->out.len, &j->error);
        j->env->ops->file_close(file);
    }
    j->error.code = rc;
}

static void on_read(struct env_job *job)
{
    struct archive_job *j = job->arg;
    struct await *a = j->await;
    a->error = j->error;
    a->code = j->out.failed ? error_set(&a->error, ERR_NOMEM, "out of memory") : j->error.code;
    buf_free(&a->json);
    a->json = j->out;
    mem_free(j);
    await_ready(a);
}

static int return_bytes(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    if (a->code != 0) {
        return await_error(L, await_end(L));
    }
    /* The task owns `a` until nothing can raise any more. */
    lua_pushlstring(L, (const char *)a->json.data, a->json.len);
    t->await = NULL;
    await_free(a);
    return 1;
}

int node_read_archive(lua_State *L)
{
    struct archive_status archive;
    struct archive_file file = { 0 };
    const char *name = luaL_optstring(L, 1, NULL);
    lua_Integer offset = luaL_optinteger(L, 2, 0), len = luaL_optinteger(L, 3, 1);
    luaL_argcheck(L, name == NULL || archive_name_parse(span_of(name), &file), 1, "unknown file");
    luaL_argcheck(L, offset >= 0 && len > 0 && len <= READ_BYTES_MAX, 3, "out of range");
    cluster_archive_status(script_cluster(L), &archive);
    struct await *a = archive.folder != NULL ? await_new(task_current(L)) : NULL;
    if (a == NULL) {
        return luaL_error(L, "this node has no archive, or no memory");
    }
    struct archive_job *j = mem_must_alloc(sizeof *j);
    *j = (struct archive_job){
        .job = { .run = name != NULL ? read_part : list_files, .done = on_read, .arg = j },
        .env = script_vm(L)->scripts->env,
        .await = a,
        .file = file,
        .offset = (uint64_t)offset,
        .len = (size_t)len,
    };
    (void)snprintf(j->folder, sizeof j->folder, "%s", archive.folder);
    j->file.folder = j->folder;
    a->pending = true;
    j->env->ops->job(j->env, &j->job);
    return await_yield(L, a, return_bytes);
}

int node_every(lua_State *L)
{
    struct vm *vm = script_vm(L);
    const bool was_loading = vm->loading;
    vm->loading = true;
    (void)host_every(L);
    vm->loading = was_loading;
    return 0;
}

int node_hold_writes(lua_State *L)
{
    const struct request_sink *sink = &script_vm(L)->scripts->sink;
    lua_Integer ms = luaL_checkinteger(L, 1);
    luaL_argcheck(L, ms >= 0, 1, "out of range");
    if (sink->hold_writes != NULL) {
        sink->hold_writes(sink->service, &task_current(L)->seen_index, (uint64_t)ms);
    }
    return 0;
}
