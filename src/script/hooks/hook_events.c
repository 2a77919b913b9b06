/* Turns node events (commits, leader changes, policies, snapshots, start and stop) into payloads
 * for hook handlers (hooks.c).
 *
 * An event without handlers costs only a scan of a few short lists. */
#define LOG_MODULE "script"
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "sandbox/lua_fields.h"
#include "script/hooks/commit_cursors.h"
#include "script/hooks/hooks_impl.h"
#include "script/hooks/reachability.h"
#include "script/jobs/job_runner.h"
#include "script/last_backup.h"
#include "script/output_files.h"

/* The number of timer ticks between two saves of the commit cursor. Five ticks take one second. */
#define CURSOR_TICKS 5
/* How often a stopping node checks whether its handlers have finished. */
#define STOP_POLL_MS 5

struct hook_state {
    struct script_tap tap;   /* Callbacks of a program that embeds the node, or all zero. */
    struct job_runner *jobs; /* NULL before scripts_begin() and after scripts_halt(). */
    uint64_t reported_term;
    bool reported_self;
    /* This node is the leader, but delays the `leader` hook until it has applied the entries of
     * earlier terms. */
    bool leader_hook_pending;
    char reported_leader[ADDRESS_BYTES_MAX + 1];
    bool policy_reported, profile_has_policy;
    /* The `snapshot` hook fires only for snapshots with a higher log index than this. */
    uint64_t snapshot_seen;
    struct commit_cursors cursors;
    uint64_t
        seen; /* Index of the newest commit that was delivered or skipped, also before a restart. */
    struct buf known_members; /* For reachability_poll(). */
    unsigned ticks;
    void (*stopped)(void *arg); /* The pending callback of scripts_stop(), or NULL. */
    void *stopped_arg;
    uint64_t stop_deadline_ms;
    bool is_finishing; /* `stopped` is the callback of scripts_finish(). */
};

struct hook_state *hook_state_new(bool profile_has_policy)
{
    struct hook_state *x = mem_zalloc(sizeof *x);
    if (x != NULL) {
        x->profile_has_policy = profile_has_policy;
    }
    return x;
}

void hook_state_free(struct hook_state *x)
{
    if (x != NULL) {
        commit_cursors_free(&x->cursors);
        buf_free(&x->known_members);
        mem_free(x);
    }
}

/* Selects the handlers that receive an event. */
enum audience {
    EVERY_HANDLER,
    /* Skips the handlers that run only on the leader. This applies if this node is not the leader,
     * or if another node proposed the commit. */
    ALL_BUT_LEADER_ONLY,
    LEADER_ONLY_HANDLERS
};

/* Returns true if the handler is registered for `hook` and passes the filter `to`. The filter can
 * exclude the handlers that run only on the leader, or the handlers that run on every node. */
static bool handler_matches(enum audience to, const struct handler *h, const char *hook)
{
    if (strcmp(h->name, hook) != 0) {
        return false;
    }
    return h->leader_only ? to != ALL_BUT_LEADER_ONLY : to != LEADER_ONLY_HANDLERS;
}

/* Returns which handlers get an event now. Leader-only handlers are included only on the leader. */
static enum audience audience_of_event(const struct scripts *s)
{
    return s->role == ROLE_LEADER ? EVERY_HANDLER : ALL_BUT_LEADER_ONLY;
}

void scripts_tap(struct scripts *s, const struct script_tap *tap) { s->hooks->tap = *tap; }

static bool tap_wants(const struct scripts *s, const char *hook)
{
    const struct script_tap *tap = &s->hooks->tap;
    return tap->wants != NULL && tap->wants(tap->arg, hook);
}

/* Returns true if `hook` has a listener: either the program that embeds this node, or one of the
 * script handlers that `to` selects. */
static bool has_subscriber(const struct scripts *s, const char *hook, enum audience to)
{
    /* A program that embeds this node can also subscribe to hooks. That program does not count as a
     * leader-only handler. */
    if (to != LEADER_ONLY_HANDLERS && tap_wants(s, hook)) {
        return true;
    }
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
            if (!vm->retired && !vm->loading && handler_matches(to, h, hook)) {
                return true;
            }
        }
    }
    return false;
}

/* Passes an event to the embedding program, and queues it for each matching handler. If the payload
 * cannot be allocated, only the embedding program gets the event. */
static void deliver_event(struct scripts *s, const char *hook, struct span json, enum audience to)
{
    struct hook_payload *p = hook_payload_new(json, /*index=*/0);
    if (to != LEADER_ONLY_HANDLERS && tap_wants(s, hook)) {
        s->hooks->tap.event(s->hooks->tap.arg, hook, json);
    }
    for (struct vm *vm = s->vms; vm != NULL && p != NULL; vm = vm->next) {
        for (struct handler *h = vm->handlers; h != NULL; h = h->next) {
            if (!vm->retired && !vm->loading && handler_matches(to, h, hook)) {
                handler_enqueue(h, p);
            }
        }
    }
    hook_payload_unref(p);
}

void scripts_event(struct scripts *s, const char *hook, struct span json)
{
    enum audience to = audience_of_event(s);
    if (has_subscriber(s, hook, to)) {
        deliver_event(s, hook, json, to);
    }
}

/* Fires `hook` with the payload `json`, and frees `json`. The hook is not fired if memory ran out
 * while the payload was built. */
static void deliver_json(struct scripts *s, const char *hook, struct buf *json)
{
    if (!json->failed) {
        scripts_event(s, hook, span_make((const char *)json->data, json->len));
    }
    buf_free(json);
}

static void put_leader(const struct hook_state *x, struct buf *json)
{
    buf_put_u8(json, '{');
    json_field_string(json, "leader", span_of(x->reported_leader));
    json_field_int(json, "term", (int64_t)x->reported_term);
    json_field_bool(json, "self", x->reported_self);
    buf_put_u8(json, '}');
}

static void announce_leader(struct scripts *s)
{
    struct buf json = BUF_INIT;
    s->hooks->leader_hook_pending = false;
    put_leader(s->hooks, &json);
    deliver_json(s, "leader", &json);
}

void hooks_tell_leader(struct vm *vm)
{
    const struct hook_state *x = vm->scripts->hooks;
    const bool is_outdated = x->reported_self != (vm->scripts->role == ROLE_LEADER);
    struct buf json = BUF_INIT;
    if (x->reported_leader[0] == 0 || x->leader_hook_pending || is_outdated) {
        return;
    }
    put_leader(x, &json);
    struct hook_payload *p = json.failed ? NULL : hook_payload_new(buf_span(&json), /*index=*/0);
    for (struct handler *h = vm->handlers; h != NULL && p != NULL; h = h->next) {
        if (handler_matches(audience_of_event(vm->scripts), h, "leader")) {
            handler_enqueue(h, p);
        }
    }
    hook_payload_unref(p);
    buf_free(&json);
}

/* ---- Commits -------------------------------------------------------------------------------- */

/* Returns NULL if memory runs out. */
static struct hook_payload *build_payload(struct scripts *s, uint64_t index, uint64_t term,
                                          struct span entry)
{
    struct buf json = BUF_INIT;
    hook_commit_json(cluster_store(s->cluster), index, term, entry, &json);
    struct hook_payload *p =
        json.failed || json.len == 0 ? NULL : hook_payload_new(buf_span(&json), index);
    buf_free(&json);
    return p;
}

/* Fires `restore` for all listeners that do not get it in order with their commits. */
static void announce_restore(struct scripts *s, uint64_t index)
{
    char json[48];
    (void)snprintf(json, sizeof json, "{\"index\":%llu}", (unsigned long long)index);
    if (tap_wants(s, "restore")) {
        s->hooks->tap.event(s->hooks->tap.arg, "restore", span_of(json));
    }
    struct hook_payload *p = hook_payload_new(span_of(json), index);
    for (struct vm *vm = s->vms; vm != NULL && p != NULL; vm = vm->next) {
        const bool is_told = vm->retired || vm->loading || commit_cursors_tell_gaps(vm);
        for (struct handler *h = vm->handlers; h != NULL && !is_told; h = h->next) {
            if (handler_matches(audience_of_event(s), h, "restore")) {
                handler_enqueue(h, p);
            }
        }
    }
    hook_payload_unref(p);
}

void scripts_committed(struct scripts *s, uint64_t index, uint64_t term, struct span entry,
                       bool mine)
{
    struct hook_state *x = s->hooks;
    if (x->jobs != NULL) {
        job_runner_committed(x->jobs);
    }
    if (x->leader_hook_pending &&
        term == x->reported_term) { /* The first entry of this leader's term has committed. */
        announce_leader(s);
    }
    if (entry.len > 0 && commit_cursors_follow(&x->cursors, index, mine)) {
        x->seen = index - 1;
        announce_restore(s, index - 1);
    }
    /* An empty log entry contains no command, so it fires no hook. */
    const bool is_for_tap = entry.len > 0 && index > x->seen && tap_wants(s, "commit");
    const bool is_for_scripts = entry.len > 0 && commit_cursors_want(&x->cursors, mine);
    struct hook_payload *p =
        is_for_tap || is_for_scripts ? build_payload(s, index, term, entry) : NULL;
    if (is_for_tap && p != NULL) {
        x->tap.event(x->tap.arg, "commit", span_make(p->text, p->len));
    }
    x->seen = index > x->seen ? index : x->seen;
    if (is_for_scripts && p == NULL) {
        commit_cursors_skip(&x->cursors, index);
    } else {
        commit_cursors_put(&x->cursors, index, is_for_scripts ? p : NULL, mine);
    }
    hook_payload_unref(p);
}

bool scripts_purge(struct scripts *s, uint64_t index)
{
    return commit_feed_purge(&s->hooks->cursors.feed, index);
}

/* ---- Problems ---- */

static bool is_looping(const struct handler *h)
{
    struct env *env = h->vm->scripts->env;
    return !h->vm->retired && trigger_loop_is_running(&h->loop, env->ops->mono_ms(env));
}

uint64_t scripts_commit_flags(const struct scripts *s)
{
    uint64_t flags = s->hooks->cursors.losses != NULL ? COMMITS_MISSED : 0;
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        flags |= vm->kind == VM_SCRIPT && !vm->retired && vm->errors > 0 ? SCRIPT_FAILED : 0;
        for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
            flags |= h->reader != NULL && commit_reader_is_late(h) ? COMMITS_LATE : 0;
            flags |= is_looping(h) ? HANDLER_LOOPS : 0;
        }
    }
    return flags;
}

static void push_range(lua_State *L, const struct commit_loss *loss)
{
    lua_newtable(L);
    fields_set_integer(L, "first", (lua_Integer)loss->after + 1);
    fields_set_integer(L, "last", (lua_Integer)loss->index);
}

void hooks_set_gap(lua_State *L, const struct vm *vm)
{
    const struct commit_loss *gap =
        losses_find(vm->scripts->hooks->cursors.losses, LOSS_GAP, span_of(vm->name));
    if (gap != NULL) {
        push_range(L, gap);
        lua_setfield(L, -2, "gap");
    }
}

static void add_problem(lua_State *L, const char *kind, const char *script)
{
    fields_set_string(L, "kind", kind);
    fields_set_string(L, "script", script);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

int node_handler_problems(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    lua_newtable(L);
    for (const struct commit_loss *loss = s->hooks->cursors.losses; loss != NULL;
         loss = loss->next) {
        push_range(L, loss);
        add_problem(L, loss_kind_name(loss->kind), loss->path);
    }
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
            if (is_looping(h)) {
                lua_newtable(L);
                fields_set_string(L, "at", h->where);
                fields_set_string(L, "job", h->job);
                fields_set_integer(L, "calls", (lua_Integer)h->loop.calls);
                add_problem(L, "loop", vm->name);
            }
        }
    }
    return 1;
}

int node_clear_lost_commits(lua_State *L)
{
    losses_clear(&script_vm(L)->scripts->hooks->cursors.losses, (uint64_t)luaL_checkinteger(L, 1));
    return 0;
}

void hooks_note_failed_call(struct handler *h)
{
    commit_cursors_note_failure(&h->vm->scripts->hooks->cursors, h);
}

/* ---- Reloads ---- */

void hooks_move(struct vm *old, struct vm *new_vm)
{
    if (new_vm != NULL) {
        handlers_move(old, new_vm);
    }
    commit_cursors_move(&old->scripts->hooks->cursors, old, new_vm);
}

void hooks_script_failed(struct scripts *s, const char *path)
{
    commit_cursors_wait_for(&s->hooks->cursors, path);
}

void hooks_reloaded(struct scripts *s)
{
    commit_cursors_reloaded(&s->hooks->cursors, s->hooks->seen);
}

static void save_cursors(struct scripts *s) { commit_cursors_save(&s->hooks->cursors); }

/* ---- Other events ---------------------------------------------------------------------------- */

void scripts_role(struct scripts *s, int role, const char *leader, uint64_t term)
{
    struct hook_state *x = s->hooks;
    bool is_leader = role == ROLE_LEADER;
    s->role = role;
    if (x->jobs != NULL) {
        job_runner_role(x->jobs, role);
    }
    /* A node that is no longer the leader drops its delayed `leader` hook. */
    x->leader_hook_pending = x->leader_hook_pending && is_leader;
    if (leader[0] == 0 || (term == x->reported_term && is_leader == x->reported_self &&
                           strcmp(leader, x->reported_leader) == 0)) {
        return;
    }
    x->reported_term = term;
    x->reported_self = is_leader;
    (void)snprintf(x->reported_leader, sizeof x->reported_leader, "%s", leader);
    x->leader_hook_pending = is_leader;
    if (!is_leader) {
        announce_leader(s);
    }
}

void scripts_job_frame(struct scripts *s, const char *address, struct span body)
{
    if (s->hooks->jobs != NULL) {
        job_runner_frame(s->hooks->jobs, address, body);
    }
}

void scripts_restored(struct scripts *s, const struct store *store)
{
    struct cluster_status st;
    /* This node did not write the snapshot. Mark it as seen, so that the `snapshot` hook does not
     * fire for it. */
    if (s->cluster != NULL) {
        cluster_status(s->cluster, &st);
        s->hooks->snapshot_seen = st.snapshot_index;
    }
    /* Mark the log entries that the snapshot covers as seen. No hook receives those entries. */
    s->hooks->seen = store_index(store) > s->hooks->seen ? store_index(store) : s->hooks->seen;
    if (commit_cursors_install(&s->hooks->cursors, store_index(store))) {
        s->hooks->seen = store_index(store);
    }
    announce_restore(s, store_index(store));
}

void scripts_policy(struct scripts *s, uint32_t version)
{
    struct buf json = BUF_INIT;
    struct policy_record p;
    buf_put_u8(&json, '{');
    json_field_int(&json, "version", version);
    json_field_int(&json, "previous", s->policy);
    if (s->cluster != NULL && store_policy(cluster_store(s->cluster), version, &p)) {
        json_field_string(&json, "hash", p.sha256);
        json_field_string(&json, "author", p.author);
        json_field_int(&json, "time", (int64_t)p.time_ms);
    }
    buf_put_u8(&json, '}');
    s->policy = version;
    s->hooks->policy_reported = true;
    deliver_json(s, "policy", &json);
}

/* Nothing loads the default policy, so nothing calls scripts_policy() for it. Only a node that has
 * caught up knows that the cluster has no other. A new cluster is about to get the profile's. */
static void poll_for_default_policy(struct scripts *s)
{
    struct policy_record newest;
    struct error e = { 0 };
    if (s->hooks->policy_reported || s->cluster == NULL ||
        cluster_local_ready(s->cluster, &e) != 0) {
        return;
    }
    const struct store *store = cluster_store(s->cluster);
    bool profile_policy_is_due = s->hooks->profile_has_policy && store_event_total(store) == 0;
    if (!profile_policy_is_due && !store_policy(store, /*version=*/0, &newest)) {
        scripts_policy(s, /*version=*/0);
    }
}

static void poll_for_snapshot(struct scripts *s)
{
    struct cluster_status st;
    if (s->cluster == NULL || !has_subscriber(s, "snapshot", EVERY_HANDLER)) {
        return;
    }
    cluster_status(s->cluster, &st);
    if (st.snapshot_index > s->hooks->snapshot_seen) {
        struct buf json = BUF_INIT;
        s->hooks->snapshot_seen = st.snapshot_index;
        buf_put_u8(&json, '{');
        json_field_int(&json, "index", (int64_t)st.snapshot_index);
        json_field_int(&json, "log_bytes", (int64_t)st.log_bytes);
        buf_put_u8(&json, '}');
        deliver_json(s, "snapshot", &json);
    }
}

static void on_reachability(void *scripts, struct span json, bool is_for_leader)
{
    deliver_event(scripts, "reachability", json,
                  is_for_leader ? LEADER_ONLY_HANDLERS : ALL_BUT_LEADER_ONLY);
}

static void poll_for_reachability(struct scripts *s)
{
    struct cluster_status st;
    if (s->cluster == NULL || !has_subscriber(s, "reachability", EVERY_HANDLER)) {
        buf_clear(&s->hooks->known_members);
        return;
    }
    cluster_status(s->cluster, &st);
    reachability_poll(&s->hooks->known_members, &st, s->env->ops->mono_ms(s->env), on_reachability,
                      s);
}

void scripts_start_timers(struct scripts *s)
{
    for (struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        if (!vm->loading && !vm->retired) {
            hooks_activate(vm);
        }
    }
}

static bool write_is_waiting(const struct scripts *s)
{
    struct cluster_status status;
    if (s->hooks->jobs == NULL) {
        return false;
    }
    cluster_status(s->cluster, &status);
    return store_index(cluster_store(s->cluster)) >
           status.applied + job_runner_is_recording(s->hooks->jobs);
}

void scripts_begin(struct scripts *s)
{
    struct buf json = BUF_INIT;
    struct cluster_status st;
    cluster_status(s->cluster, &st);
    s->hooks->snapshot_seen = st.snapshot_index;
    s->hooks->jobs = job_handlers_start(s);
    s->write_is_waiting = write_is_waiting;
    job_runner_role(s->hooks->jobs, s->role);
    s->env->ops->timer_start(s->tick, SCRIPTS_TICK_MS);
    scripts_start_timers(s);
    buf_put_u8(&json, '{');
    json_field_string(&json, "address", span_of(st.address));
    json_field_string(&json, "profile", span_of(s->profile));
    json_field_string(&json, "version", span_of(s->version));
    buf_put_u8(&json, '}');
    deliver_json(s, "start", &json);
    const uint64_t applied = store_index(cluster_store(s->cluster));
    const uint64_t highest = commit_cursors_open(&s->hooks->cursors, s, applied, st.last);
    s->hooks->seen = highest > applied ? highest : applied;
    if (s->hooks->cursors.is_restored) {
        announce_restore(s, applied);
    } else if (highest < applied && tap_wants(s, "restore")) {
        char text[48];
        (void)snprintf(text, sizeof text, "{\"index\":%llu}", (unsigned long long)applied);
        s->hooks->tap.event(s->hooks->tap.arg, "restore", span_of(text));
    }
}

/* Returns true if no handler of `hook` has work left, or no event handler at all if `hook` is NULL.
 * Ignores VMs that are still loading or are about to be closed (`retired`). */
static bool all_idle(const struct scripts *s, const char *hook)
{
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
            bool counts = hook != NULL ? strcmp(h->name, hook) == 0 : h->period_ms == 0;
            if (!vm->retired && !vm->loading && counts && !handler_idle(h)) {
                return false;
            }
        }
    }
    return true;
}

/* Completes the shutdown of the hooks once the handlers and file writes have finished, or the
 * deadline has passed. */
static void stop_if_idle(struct scripts *s)
{
    bool past_deadline = s->env->ops->mono_ms(s->env) >= s->hooks->stop_deadline_ms;
    if (s->hooks->is_finishing ? !all_idle(s, BEFORE_HALT_HOOK)
                               : !past_deadline && !all_idle(s, NULL)) {
        return;
    }
    /* Save the log index up to which commits have been handled. This can queue a file write. */
    save_cursors(s);
    if (past_deadline || file_queue_idle(s->out)) {
        void (*cb)(void *arg) = s->hooks->stopped;
        s->hooks->stopped = NULL;
        if (cb != NULL) {
            cb(s->hooks->stopped_arg);
        }
    }
}

void scripts_stop(struct scripts *s, void (*cb)(void *arg), void *arg)
{
    last_backup_save(s);
    scripts_event(s, "stop", span_of("{}"));
    s->hooks->stopped = cb;
    s->hooks->stopped_arg = arg;
    s->hooks->stop_deadline_ms = s->env->ops->mono_ms(s->env) + HOOK_STOP_MS;
    stop_if_idle(s);
    /* If the callback `stopped` is still pending, start the timer that checks again later. */
    if (s->hooks->stopped != NULL) {
        s->env->ops->timer_start(s->tick, STOP_POLL_MS);
    }
}

void scripts_finish(struct scripts *s, void (*cb)(void *arg), void *arg)
{
    deliver_event(s, BEFORE_HALT_HOOK, span_of(""), EVERY_HANDLER);
    s->hooks->is_finishing = true;
    s->hooks->stopped = cb;
    s->hooks->stopped_arg = arg;
    s->env->ops->timer_start(s->tick, STOP_POLL_MS);
}

void scripts_halt(struct scripts *s, void (*cb)(void *arg), void *arg)
{
    commit_cursors_save_last(&s->hooks->cursors);
    s->env->ops->timer_stop(s->tick);
    job_runner_free(s->hooks->jobs);
    s->hooks->jobs = NULL;
    s->halting = true;
    s->halted = cb;
    s->halted_arg = arg;
    tasks_kill_all(s);
}

void scripts_metrics(const struct scripts *s, struct buf *out)
{
    if (s->hooks->jobs != NULL) {
        job_runner_metrics(s->hooks->jobs, out);
    }
}

static void retry_starts(struct scripts *s)
{
    for (struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (struct handler *h = vm->handlers; h != NULL && !vm->retired; h = h->next) {
            handler_retry_start(h);
        }
        handlers_resume(vm);
    }
}

void hooks_tick(struct scripts *s)
{
    if (s->hooks->stopped != NULL) {
        s->env->ops->timer_start(s->tick, STOP_POLL_MS);
        stop_if_idle(s);
        return;
    }
    poll_for_default_policy(s);
    poll_for_snapshot(s);
    poll_for_reachability(s);
    if (++s->hooks->ticks % CURSOR_TICKS == 0) {
        retry_starts(s);
        save_cursors(s);
    }
}
