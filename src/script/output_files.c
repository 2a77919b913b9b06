/* Writes files for scripts: the files that append() creates under files/ in the data directory, and
 * the small files `hooks` (how far commit handlers have progressed) and `last-backup`. Writes run
 * on a background thread, one at a time and in order.
 *
 * A file that would exceed its size limit is first renamed to NAME.1 (and NAME.1 to NAME.2, and so
 * on), and APPEND_FILES_KEPT old files are kept. A failed write is truncated away, so a full disk
 * leaves no partial line. There is no fsync, so appended text survives a process crash but not a
 * power failure.
 *
 * A name may not contain a slash or start with a dot, so it cannot escape files/. append() returns
 * only after its text is written, so each task has at most one write queued. */
#define LOG_MODULE "script"
#include "script/output_files.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "script/tasks/task.h"

struct file_op {
    struct file_op *next;
    bool replace;
    char name[1024];
    struct buf text;
    struct await *await; /* The waiting append() call, or NULL. */
    int code;
    struct error error;
};

struct file_queue {
    struct env *env;
    struct env_job job;
    /* The queued writes. While `busy` is true, the background job owns the first one. */
    QUEUE(struct file_op) ops;
    bool busy;
    /* The size limit at which a file is rotated. It is atomic because a reload may change it while
     * the background thread is writing. */
    _Atomic uint64_t rotate_bytes;
    char dir[4096]; /* The node's data directory. */
};

struct file_queue *file_queue_new(struct scripts *s, const char *dir, uint64_t rotate_bytes)
{
    struct file_queue *q = mem_zalloc(sizeof *q);
    if (q != NULL) {
        q->env = s->env;
        q->rotate_bytes = rotate_bytes;
        (void)snprintf(q->dir, sizeof q->dir, "%s", dir);
    }
    return q;
}

void file_queue_set_limit(struct file_queue *q, uint64_t rotate_bytes)
{
    q->rotate_bytes = rotate_bytes;
}

void file_queue_read(const struct file_queue *q, const char *name, struct buf *out)
{
    char path[4400];
    struct env_file *f;
    uint64_t bytes = 0;
    size_t got = 0;
    const struct env_ops *ops = q->env->ops;
    (void)snprintf(path, sizeof path, "%s/%s", q->dir, name);
    if (ops->file_open(q->env, path, ENV_READ, &f, NULL) != 0) {
        return;
    }
    if (ops->file_size(f, &bytes, NULL) == 0 && bytes > 0 && bytes <= REQUEST_BYTES_MAX &&
        buf_reserve(out, (size_t)bytes) &&
        ops->file_read(f, 0, out->data, (size_t)bytes, &got, NULL) == 0) {
        out->len = got;
    }
    ops->file_close(f);
}

bool file_queue_read_number(const struct file_queue *q, const char *name, uint64_t *out)
{
    char text[32] = "";
    struct buf file = BUF_INIT;
    int64_t n = 0;
    file_queue_read(q, name, &file);
    if (file.len > 0) {
        memcpy(text, file.data, file.len < sizeof text ? file.len : sizeof text - 1);
    }
    buf_free(&file);
    text[strcspn(text, "\n")] = 0;
    if (!text_int64(span_of(text), &n) || n < 0) {
        return false;
    }
    *out = (uint64_t)n;
    return true;
}

static void op_free(struct file_op *op)
{
    buf_free(&op->text);
    mem_free(op);
}

void file_queue_free(struct file_queue *q)
{
    ASSERT(q->ops.first == NULL);
    mem_free(q);
}

bool file_queue_idle(const struct file_queue *q) { return q->ops.first == NULL; }

/* ---- On the background thread ------------------------------------------------------- */

/* Renames PATH to PATH.1, PATH.1 to PATH.2 and so on, keeping APPEND_FILES_KEPT old files. */
static int rotate_files(const struct file_queue *q, const char *path, struct error *e)
{
    const struct env_ops *ops = q->env->ops;
    char from[5200], to[5200];
    for (int i = APPEND_FILES_KEPT; i > 0; i--) {
        (void)snprintf(to, sizeof to, "%s.%d", path, i);
        (void)snprintf(from, sizeof from, "%s.%d", path, i - 1);
        bool is_current_file = i == 1;
        int code = ops->rename(q->env, is_current_file ? path : from, to, e);
        /* Ignore a missing file, and any failure to rename a numbered file. */
        if (code != 0 && code != ERR_NOTFOUND && is_current_file) {
            return code;
        }
    }
    error_clear(e);
    return 0;
}

/* Appends an operation's text to a file, first rotating the file if it would become too large. If
 * the write fails, the file is truncated to its previous size, so that no partial text remains. */
static int write_op(const struct file_queue *q, struct file_op *op, const char *path)
{
    const struct env_ops *ops = q->env->ops;
    struct env_file *f;
    uint64_t size = 0;
    int code = ops->file_open(q->env, path, ENV_WRITE | ENV_CREATE, &f, &op->error);
    if (code != 0) {
        return code;
    }
    code = ops->file_size(f, &size, &op->error);
    if (code == 0 && size > 0 && size + op->text.len > q->rotate_bytes) {
        ops->file_close(f);
        code = rotate_files(q, path, &op->error);
        if (code != 0 ||
            (code = ops->file_open(q->env, path, ENV_WRITE | ENV_CREATE, &f, &op->error)) != 0) {
            return code;
        }
        code = ops->file_size(f, &size, &op->error);
    }
    if (code == 0) {
        code = ops->file_write(f, size, op->text.data, op->text.len, &op->error);
        if (code != 0) {
            (void)ops->file_truncate(f, size, NULL);
        }
    }
    ops->file_close(f);
    return code;
}

/* Replaces a file's contents by writing a temporary file and renaming it. */
static int replace_op(const struct file_queue *q, struct file_op *op, const char *path)
{
    const struct env_ops *ops = q->env->ops;
    struct env_file *f;
    char temp_path[5200];
    (void)snprintf(temp_path, sizeof temp_path, "%s.part", path);
    int code =
        ops->file_open(q->env, temp_path, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &f, &op->error);
    if (code != 0) {
        return code;
    }
    code = ops->file_write(f, 0, op->text.data, op->text.len, &op->error);
    ops->file_close(f);
    return code != 0 ? code : ops->rename(q->env, temp_path, path, &op->error);
}

/* Performs the oldest queued write on a background thread. The write either replaces the file
 * DIR/NAME or appends to the file DIR/files/NAME. DIR is the data directory. */
static void job_run(struct env_job *job)
{
    struct file_queue *q = job->arg;
    struct file_op *op = q->ops.first;
    char path[sizeof q->dir + sizeof "/files/" + sizeof op->name];
    error_clear(&op->error);
    if (op->replace) {
        (void)snprintf(path, sizeof path, "%s/%s", q->dir, op->name);
        op->code = replace_op(q, op, op->name[0] == '/' ? op->name : path);
        return;
    }
    (void)snprintf(path, sizeof path, "%s/files", q->dir);
    op->code = q->env->ops->make_dir(q->env, path, &op->error);
    if (op->code == 0) {
        (void)snprintf(path, sizeof path, "%s/files/%s", q->dir, op->name);
        op->code = write_op(q, op, path);
    }
}

/* ---- On the event loop ---------------------------------------------------------------- */

static void next_job(struct file_queue *q);

/* Reports the result of a write to its task, or logs its error, and starts the next write. */
static void job_done(struct env_job *job)
{
    struct file_queue *q = job->arg;
    struct file_op *op = q->ops.first;
    QUEUE_POP(&q->ops, next);
    q->busy = false;
    if (op->await != NULL) {
        op->await->code = op->code;
        op->await->error = op->error;
        await_ready(op->await);
    } else if (op->code != 0) {
        log_warn("%s: %s", op->name, op->error.message);
    }
    op_free(op);
    next_job(q);
}

/* Starts the oldest queued write, unless one is running. */
static void next_job(struct file_queue *q)
{
    if (q->ops.first != NULL && !q->busy) {
        q->busy = true;
        q->job = (struct env_job){ .run = job_run, .done = job_done, .arg = q };
        q->env->ops->job(q->env, &q->job);
    }
}

/* Queues a write that appends to or replaces the file `name`. `await`, if given, gets the result.
 * Returns false if memory runs out. */
static bool put_op(struct file_queue *q, const char *name, bool replace, struct span text,
                   struct await *await)
{
    struct file_op *op = mem_zalloc(sizeof *op);
    if (op == NULL) {
        return false;
    }
    (void)snprintf(op->name, sizeof op->name, "%s", name);
    op->replace = replace;
    op->await = await;
    buf_put(&op->text, text.data, text.len);
    if (op->text.failed) {
        op_free(op);
        return false;
    }
    QUEUE_PUSH(&q->ops, op, next);
    next_job(q);
    return true;
}

void file_queue_replace(struct file_queue *q, const char *name, struct span text)
{
    (void)put_op(q, name, /*replace=*/true, text, /*await=*/NULL);
}

int node_replace_file(lua_State *L)
{
    file_queue_replace(script_vm(L)->scripts->out, luaL_checkstring(L, 1),
                       span_of(luaL_checkstring(L, 2)));
    return 0;
}

int node_saved_text(lua_State *L)
{
    char text[16384]; /* Pushing it may raise an error, which would leak `file`. */
    struct buf file = BUF_INIT;
    file_queue_read(script_vm(L)->scripts->out, luaL_checkstring(L, 1), &file);
    (void)snprintf(text, sizeof text, "%.*s", (int)file.len,
                   file.len > 0 ? (const char *)file.data : "");
    buf_free(&file);
    lua_pushstring(L, text);
    return 1;
}

int node_saved_number(lua_State *L)
{
    uint64_t number;
    if (!file_queue_read_number(script_vm(L)->scripts->out, luaL_checkstring(L, 1), &number)) {
        return 0;
    }
    lua_pushinteger(L, (lua_Integer)number);
    return 1;
}

/* Returns true if `name` is a plain file name: up to 100 letters, digits, '.', '_' and '-', not
 * starting with a dot. */
static bool name_allowed(struct span name)
{
    if (name.len == 0 || name.len > 100 || name.data[0] == '.') {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        char c = name.data[i];
        bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        bool is_digit = c >= '0' && c <= '9';
        if (!is_letter && !is_digit && c != '.' && c != '_' && c != '-') {
            return false;
        }
    }
    return true;
}

/* Resumes the task after append() has finished writing to the file. Lua gets true on success. On
 * failure, it gets nil, an error message and an error code. */
static int append_done(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return await_true(L, await_end(L));
}

int host_append(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    struct span name, text;
    name.data = luaL_checklstring(L, 1, &name.len);
    text.data = luaL_checklstring(L, 2, &text.len);
    luaL_argcheck(L, name_allowed(name), 1,
                  "expected a plain file name (at most 100 letters, digits, dots, underscores or "
                  "hyphens, with no directory)");
    luaL_argcheck(L, text.len <= APPEND_BYTES_MAX, 2, "at most 1 MiB can be appended in one call");
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "append cannot be called from inside a sort or gsub callback");
    }
    struct await *a = await_new(task_current(L));
    if (a == NULL || !put_op(s->out, name.data, /*replace=*/false, text, a)) {
        if (a != NULL) {
            await_free(a);
        }
        return luaL_error(L, "out of memory");
    }
    return await_yield(L, a, append_done);
}
