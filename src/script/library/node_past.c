/* Each long step of a reader is a background job, during which only that job uses the walk. If the
 * reader is closed meanwhile, the job ends early and frees it. */
#include "script/library/node_past.h"

#include <stdatomic.h>
#include <string.h>

#include "base/json.h"
#include "cluster/recovery/archive_files.h"
#include "cluster/recovery/archiver.h"
#include "cluster/recovery/replay.h"
#include "cluster/recovery/restore.h"
#include "command/command_secret.h"
#include "policy/trial/house.h"
#include "policy/trial/past_lib.h"
#include "policy/trial/state_copy.h"
#include "sandbox/lua_fields.h"
#include "script/config.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define READER_TYPE "usher.script.past_reader"
#define PART_BYTES  (64 * 1024)
#define WORDS_MAX   8
#define WATCH_MS    10
#define QUIET_MS    100  /* If the last write is older, the reader has no sales to yield to. */
#define REST_BYTES  4096 /* So much of a log or snapshot takes a few dozen microseconds. */

struct past_reader {
    struct env_job job;
    struct env *env;
    struct await *await; /* Not NULL during a step. */
    /* A killed task closes nothing, so the timer `watch` looks for the reader's task. */
    struct env_timer *watch;
    const struct scripts *scripts;
    uint64_t task;
    struct past_reader **box; /* The Lua object. */
    int (*step)(struct past_reader *r);
    struct error error;
    atomic_bool is_closed, is_quiet;
    bool has_turn;
    struct past_walk walk;
    char *id, *seat, *folder, **keys;
    struct archive_file file;
    uint64_t copy_bytes;
    uint64_t index; /* Of the snapshot that is loading, or of the last entry in `entries`. */
    struct buf entries, snapshot;
    size_t lines_read, snapshot_read, unrested_bytes;
    /* These run commands on the walk's store, which `copy` only borrows. */
    struct state_copy copy;
    struct policy_options options;
    char *zone;
    struct buf words;
    uint64_t now_ms;
};

static atomic_flag turn = ATOMIC_FLAG_INIT;

static void end_turn(struct past_reader *r)
{
    if (r->has_turn) {
        r->has_turn = false;
        atomic_flag_clear(&turn);
    }
}

static void close_copy(struct past_reader *r)
{
    r->copy.store = NULL;
    state_copy_close(&r->copy);
    r->copy = (struct state_copy){ 0 };
}

static void reader_free(struct past_reader *r)
{
    close_copy(r);
    past_walk_close(&r->walk);
    end_turn(r);
    buf_free(&r->entries);
    buf_free(&r->snapshot);
    script_free_keys(r->keys);
    buf_free(&r->words);
    mem_free(r->zone);
    mem_free(r->id);
    mem_free(r->seat);
    mem_free(r->folder);
    mem_free(r);
}

/* ---- On the background thread ---- */

static int rest(struct past_reader *r, size_t bytes)
{
    r->unrested_bytes += bytes;
    if (r->unrested_bytes >= REST_BYTES && !atomic_load(&r->is_quiet)) {
        r->unrested_bytes = 0;
        r->env->ops->rest(r->env, &r->job);
    }
    return atomic_load(&r->is_closed) ? error_set(&r->error, ERR_CONFLICT, "it was stopped") : 0;
}

static int read_backup(void *arg)
{
    struct past_reader *r = arg;
    char path[ARCHIVE_PATH_BYTES];
    struct restore_result result;
    struct store *store = NULL;
    const struct excerpt_filter *filter = past_focus_filter(&r->walk.focus, &r->walk.subject);
    if (past_focus_only_chooses(&r->walk.focus) && (store = store_new()) != NULL) {
        past_walk_start(&r->walk, store, r->file.index);
        return 0;
    }
    archive_path(&r->file, path);
    int rc = restore_load_excerpt(r->env, path, (const char *const *)r->keys, filter, &result,
                                  &store, &r->error);
    if (rc == 0) {
        past_walk_start(&r->walk, store, result.head.index);
    } else {
        store_free(store);
    }
    return rc;
}

static int load_backup(struct past_reader *r)
{
    return cluster_load_copy(r->copy_bytes, read_backup, r, &r->error);
}

static int on_archived_entry(void *arg, const struct archive_entry *entry, struct error *e)
{
    struct past_reader *r = arg;
    int rc = past_walk_entry(&r->walk, entry->index, entry->data, e);
    return rc != 0 ? rc : rest(r, entry->data.len);
}

static int read_log_file(struct past_reader *r)
{
    return archive_read_log(r->env, &r->file, (const char *const *)r->keys, on_archived_entry, r,
                            NULL, &r->error);
}

static int read_entries(struct past_reader *r)
{
    struct reader entries;
    int rc = r->entries.failed ? error_set(&r->error, ERR_NOMEM, "out of memory") : 0;
    reader_init(&entries, r->entries.len > 0 ? (const void *)r->entries.data : "", r->entries.len);
    for (size_t left; rc == 0 && (left = reader_left(&entries)) > 0;) {
        rc = past_walk_next(&r->walk, &entries, &r->error);
        rc = rc != 0 ? rc : rest(r, left - reader_left(&entries));
    }
    buf_clear(&r->entries);
    /* The copy lacks the entries without transactions. */
    return rc != 0 ? rc : past_walk_entry(&r->walk, r->index, SPAN_EMPTY, &r->error);
}

static int run_command(struct past_reader *r)
{
    const struct policy_user admin = { .name = span_of("scratch"), .access = ACCESS_ADMIN };
    struct span words[WORDS_MAX];
    size_t count = 0;
    struct reader packed;
    if (r->words.failed) {
        return error_set(&r->error, ERR_NOMEM, "out of memory");
    }
    int rc = r->copy.policy != NULL ? 0 : state_copy_open(&r->copy, &r->options, &r->error);
    rc = rc != 0 ? rc : state_copy_load_policy(&r->copy, &r->error);
    if (rc != 0) {
        close_copy(r);
        return rc;
    }
    reader_init(&packed, r->words.data, r->words.len);
    while (count < WORDS_MAX && reader_left(&packed) > 0) {
        words[count++] = reader_bytes(&packed);
    }
    state_copy_execute(&r->copy, words, count, &admin, r->now_ms);
    r->error = r->copy.response.error;
    return r->copy.response.code != 0 ? r->copy.response.code : rest(r, REST_BYTES);
}

static int save_state(struct past_reader *r)
{
    struct snapshot *snapshot = NULL;
    int rc = store_snapshot_begin(r->walk.store, &snapshot, &r->error);
    for (bool is_done = false; rc == 0 && !is_done;) {
        rc = store_snapshot_next(snapshot, PART_BYTES, &r->snapshot, &is_done, &r->error);
        rc = rc != 0 ? rc : rest(r, REST_BYTES);
    }
    if (snapshot != NULL) {
        store_snapshot_end(snapshot);
    }
    return rc;
}

static int drop_state(struct past_reader *r)
{
    close_copy(r);
    store_free(past_walk_end(&r->walk));
    return 0;
}

static void run_step(struct env_job *job)
{
    struct past_reader *r = job->arg;
    r->error.code = r->step(r);
    if (atomic_load(&r->is_closed)) {
        close_copy(r);
        past_walk_close(&r->walk);
    }
}

/* ---- On the event loop ---- */

static void put_position(struct buf *out, const struct past_reader *r)
{
    const struct past_walk *w = &r->walk;
    buf_put_u8(out, '{');
    json_field_int(out, "index", (int64_t)w->index);
    json_field_bool(out, "has_stopped", w->has_stopped);
    json_field_bool(out, "has_more", w->has_more);
    json_field_bool(out, "has_existed", w->has_existed);
    if (w->store != NULL) {
        json_field_int(out, "state_index", (int64_t)store_index(w->store));
        json_field_int(out, "time", (int64_t)store_time_ms(w->store));
        json_field_int(out, "next_event", store_next_event(w->store));
    }
    if (r->error.code != 0) {
        json_field_string(out, "problem", span_of(r->error.message));
    } else if (r->step == run_command && r->copy.response.json.len > 0) {
        json_put_key(out, "response");
        buf_put(out, r->copy.response.json.data, r->copy.response.json.len);
    }
    buf_put_u8(out, '}');
}

static void end_step(struct env_job *job)
{
    struct past_reader *r = job->arg;
    struct await *a = r->await;
    r->await = NULL;
    if (r->error.code == ERR_NOMEM || r->walk.lines.failed || r->snapshot.failed) {
        a->code = error_set(&a->error, ERR_NOMEM, "out of memory");
    } else if (r->error.code == ERR_LIMIT &&
               r->walk.store == NULL) { /* No other start would fit. */
        a->code = ERR_LIMIT;
        a->error = r->error;
    }
    put_position(&a->json, r);
    if (atomic_load(&r->is_closed)) {
        reader_free(r);
    }
    await_ready(a);
}

static struct past_reader *check_reader(lua_State *L)
{
    struct past_reader *r = *(struct past_reader **)luaL_checkudata(L, 1, READER_TYPE);
    luaL_argcheck(L, r != NULL && r->await == NULL, 1, "the reader is closed or busy");
    return r;
}

static int start_step(lua_State *L, struct past_reader *r, int (*step)(struct past_reader *r))
{
    r->await = await_begin(L);
    r->step = step;
    error_clear(&r->error);
    r->job = (struct env_job){ .run = run_step, .done = end_step, .arg = r, .background = true };
    r->env->ops->job(r->env, &r->job);
    return await_yield(L, r->await, await_resume_json);
}

static int reader_file(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    bool is_known = r->folder != NULL && archive_name_parse(fields_check_span(L, 2), &r->file);
    luaL_argcheck(L, is_known, 2, "unknown file");
    luaL_argcheck(L, !r->file.base || r->walk.store == NULL, 1, "the reader has a state");
    r->file.folder = r->folder;
    r->copy_bytes = cluster_copy_bytes(script_cluster(L));
    return start_step(L, r, r->file.base ? load_backup : read_log_file);
}

static void on_snapshot(void *arg, int status, struct store *store, const struct error *e)
{
    struct past_reader *r = arg;
    r->error = *e;
    r->error.code = status;
    if (status == 0) {
        past_walk_start(&r->walk, store, r->index);
    }
    end_step(&r->job);
}

static int reader_snapshot(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    struct cluster_replay from;
    luaL_argcheck(L, r->walk.store == NULL, 1, "the reader has a state");
    r->index = (uint64_t)luaL_checkinteger(L, 2);
    cluster_replay_begin(script_cluster(L), r->index, &from);
    from.filter = past_focus_filter(&r->walk.focus, &r->walk.subject);
    /* If the snapshot is gone, fail instead of taking another. */
    from.snapshot_index = past_focus_only_chooses(&r->walk.focus) ? 0 : r->index;
    r->await = await_begin(L);
    cluster_replay_state(script_cluster(L), &from, on_snapshot, r);
    return await_yield(L, r->await, await_resume_json);
}

static int reader_add(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    const struct span entries = fields_check_span(L, 2);
    r->index = (uint64_t)luaL_checkinteger(L, 3);
    buf_put(&r->entries, entries.data, entries.len);
    return 0;
}

static int reader_apply(lua_State *L) { return start_step(L, check_reader(L), read_entries); }
static int reader_drop(lua_State *L) { return start_step(L, check_reader(L), drop_state); }

static int reader_repeats(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    luaL_argcheck(L, r->walk.store == NULL && r->lines_read == 0, 1, "the reader has a state");
    lua_pushboolean(L, past_walk_repeats(&r->walk));
    return 1;
}

static struct past_reader *check_state(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    luaL_argcheck(L, r->walk.store != NULL, 1, "the reader has no state");
    r->copy.store = r->walk.store;
    return r;
}

static int reader_save(lua_State *L) { return start_step(L, check_state(L), save_state); }

static int reader_run(lua_State *L)
{
    struct past_reader *r = check_state(L);
    size_t count;
    r->now_ms = (uint64_t)luaL_checkinteger(L, 3);
    const struct span *words = house_check_words(L, 2, &count);
    luaL_argcheck(L, count > 0 && count <= WORDS_MAX, 2, "too few or too many words");
    buf_clear(&r->words);
    for (size_t i = 0; i < count; i++) {
        buf_put_span(&r->words, words[i]);
    }
    return start_step(L, r, run_command);
}

/* It needs no job, because it takes as long as it did when the node applied the original. */
static int reader_erase(lua_State *L)
{
    static const char *const names[] = { "customer", "order", "key", NULL };
    static const enum effect_kind kinds[] = { EFFECT_FORGET, EFFECT_FORGET_ORDER, EFFECT_KV_SET };
    struct state_copy *c = &check_state(L)->copy;
    struct effect f = { .kind = kinds[luaL_checkoption(L, 2, NULL, names)],
                        .id = fields_check_span(L, 3) };
    struct error e = { 0 };
    f.id2 = f.customer = f.text = fields_check_span(L, 4); /* Each kind reads one of them. */
    int rc = state_copy_apply(c, &f, 1, store_time_ms(c->store), &e);
    return rc == 0 || rc == ERR_NOTFOUND ? 0 : luaL_error(L, "%s", e.message);
}

static int reader_value(lua_State *L)
{
    struct span value;
    if (!store_kv(check_state(L)->walk.store, fields_check_span(L, 2), &value)) {
        return 0;
    }
    house_push_span(L, value);
    return 1;
}

static int reader_customer(lua_State *L)
{
    const struct order *o = store_order(check_state(L)->walk.store, fields_check_span(L, 2));
    if (o == NULL) {
        return 0;
    }
    house_push_span(L, order_customer(o));
    return 1;
}

static int reader_line(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    const struct span lines = buf_span(&r->walk.lines);
    const size_t left = lines.len - r->lines_read;
    const char *end = left > 0 ? memchr(lines.data + r->lines_read, '\n', left) : NULL;
    if (end == NULL) {
        return 0;
    }
    lua_pushlstring(L, lines.data + r->lines_read, (size_t)(end - lines.data) - r->lines_read);
    r->lines_read = (size_t)(end - lines.data) + 1;
    return 1;
}

static int reader_part(lua_State *L)
{
    struct past_reader *r = check_reader(L);
    const size_t left = r->snapshot.len - r->snapshot_read;
    const size_t bytes = left < PART_BYTES ? left : PART_BYTES;
    if (r->walk.store == NULL) {
        end_turn(r); /* A slow download need not keep others waiting. */
    }
    if (bytes == 0) {
        return 0;
    }
    lua_pushlstring(L, (const char *)r->snapshot.data + r->snapshot_read, bytes);
    r->snapshot_read += bytes;
    return 1;
}

static void on_freed(struct env_job *job) { reader_free(job->arg); }

static void close_reader(struct past_reader *r, bool may_start_job)
{
    *r->box = NULL;
    r->env->ops->timer_free(r->watch);
    atomic_store(&r->is_closed, true);
    if (r->await == NULL && r->walk.store != NULL && may_start_job) {
        r->step = drop_state;
        r->job = (struct env_job){ .run = run_step, .done = on_freed, .arg = r };
        r->env->ops->job(r->env, &r->job);
    } else if (r->await == NULL) {
        reader_free(r);
    }
}

static int close_object(lua_State *L, bool may_start_job)
{
    struct past_reader *r = *(struct past_reader **)luaL_checkudata(L, 1, READER_TYPE);
    if (r != NULL) {
        close_reader(r, may_start_job);
    }
    return 0;
}

static int reader_close(lua_State *L) { return close_object(L, /*may_start_job=*/true); }
/* The node may be stopping. */
static int reader_collect(lua_State *L) { return close_object(L, /*may_start_job=*/false); }

static void watch_task(void *arg)
{
    struct past_reader *r = arg;
    for (const struct task *t = r->scripts->tasks; t != NULL; t = t->next) {
        if (t->id == r->task) {
            const uint64_t written_ms = store_time_ms(cluster_store(r->scripts->cluster));
            atomic_store(&r->is_quiet, written_ms + QUIET_MS < r->env->ops->wall_ms(r->env));
            r->env->ops->timer_start(r->watch, WATCH_MS);
            return;
        }
    }
    close_reader(r, /*may_start_job=*/true);
}

/* Makes `text` point to a copy, which it returns. */
static char *own_text(struct span *text)
{
    char *copy = memcpy(mem_must_alloc(text->len + 1), text->data, text->len);
    text->data = copy;
    return copy;
}

int node_past_reader(lua_State *L)
{
    static const luaL_Reg methods[] = {
        { "file", reader_file },       { "snapshot", reader_snapshot },
        { "add", reader_add },         { "apply", reader_apply },
        { "drop", reader_drop },       { "save", reader_save },
        { "run", reader_run },         { "erase", reader_erase },
        { "value", reader_value },     { "customer", reader_customer },
        { "line", reader_line },       { "part", reader_part },
        { "repeats", reader_repeats }, { "__close", reader_close },
        { "__gc", reader_collect },    { NULL, NULL }
    };
    const struct scripts *s = script_vm(L)->scripts;
    const struct past_walk walk = past_check_query(L, 1);
    const uint64_t task = task_current(L)->id;
    struct archive_status archive;
    cluster_archive_status(script_cluster(L), &archive);
    house_new_class(L, READER_TYPE, methods);
    struct past_reader **box = lua_newuserdatauv(L, sizeof(struct past_reader *), 0);
    *box = NULL;
    luaL_setmetatable(L, READER_TYPE);
    if (atomic_flag_test_and_set(&turn)) {
        return 0;
    }
    struct past_reader *r = *box = mem_must_alloc(sizeof *r);
    *r = (struct past_reader){ .job.arg = r,
                               .env = s->env,
                               .has_turn = true,
                               .walk = walk,
                               .watch = s->env->ops->timer_new(s->env, watch_task, r),
                               .scripts = s,
                               .task = task,
                               .box = box };
    s->env->ops->timer_start(r->watch, 0);
    r->id = own_text(&r->walk.subject.id);
    r->seat = own_text(&r->walk.subject.seat);
    const char *zone = s->rules != NULL ? policy_venue_zone(s->rules) : NULL;
    r->options.venue_zone = r->zone = zone != NULL ? mem_must_strndup(zone, strlen(zone)) : NULL;
    s->env->ops->random(s->env, r->options.seed, sizeof r->options.seed);
    if (archive.folder != NULL && s->config != NULL) {
        r->folder = mem_must_strndup(archive.folder, strlen(archive.folder));
        r->keys = script_copy_keys(scripts_profile(s)->backup_keys, SIZE_MAX);
    }
    return 1;
}

int node_masked_words(lua_State *L)
{
    struct masker masker;
    size_t count;
    const struct span *words = house_check_words(L, 1, &count);
    masker_init(&masker, script_vm(L)->scripts->registry, count > 0 ? words[0] : span_of(""));
    lua_newtable(L);
    for (size_t i = 1; i < count; i++) {
        size_t shown;
        const bool is_hidden = masker_hides(&masker, words[i], &shown);
        lua_pushlstring(L, words[i].data, is_hidden ? shown : words[i].len);
        lua_pushstring(L, is_hidden ? "***" : "");
        lua_concat(L, 2);
        lua_rawseti(L, -2, (lua_Integer)i);
    }
    return 1;
}
