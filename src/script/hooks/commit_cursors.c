/* Keeps a cursor for each script that handles commits on every node, and for each script that has
 * failed to load, because that may have such a handler.
 *
 * A cursor passes an entry only when all handlers of its script have finished it, and a gap only
 * when the script has been told. A restart therefore repeats whatever was open. */
#define LOG_MODULE "script"
#include "script/hooks/commit_cursors.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster/recovery/first_snapshot.h"
#include "script/hooks/commit_cursors_impl.h"
#include "store/history.h"

static void add_cursor(struct commit_cursors *all, const char *path, uint64_t start,
                       bool is_waiting)
{
    if (find_cursor(all, span_of(path)) == NULL) {
        struct commit_cursor *c = mem_must_alloc(sizeof *c);
        *c = (struct commit_cursor){ .next = all->first,
                                     .path = mem_must_strndup(path, strlen(path)),
                                     .start = start,
                                     .restoring_after = NO_INDEX,
                                     .is_waiting = is_waiting };
        all->first = c;
    }
}

static void add_running_scripts(struct commit_cursors *all, const struct scripts *s, uint64_t start)
{
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        if (is_running_script(vm) && next_for(vm->handlers, "commit") != NULL) {
            add_cursor(all, vm->name, start, /*is_waiting=*/false);
        }
    }
}

static void remove_cursor(struct commit_cursor **at)
{
    struct commit_cursor *c = *at;
    *at = c->next;
    mem_free(c->path);
    mem_free(c);
}

void commit_cursors_free(struct commit_cursors *all)
{
    while (all->first != NULL) {
        remove_cursor(&all->first);
    }
    losses_clear(&all->losses, UINT64_MAX);
    buf_free(&all->saved);
    commit_feed_free(&all->feed);
}

/* ---- Gaps ---- */

static void fire_restore(struct handler *h, uint64_t index)
{
    char json[48];
    (void)snprintf(json, sizeof json, "{\"index\":%llu}", (unsigned long long)index);
    struct hook_payload *p = hook_payload_new(span_of(json), index);
    for (; h != NULL && p != NULL; h = next_for(h->next, "restore")) {
        handler_enqueue(h, p);
    }
    hook_payload_unref(p);
}

static bool on_gap(void *arg, const struct handler *h, uint64_t after, uint64_t index)
{
    struct commit_cursors *all = arg;
    struct commit_cursor *c = find_cursor(all, span_of(h->vm->name));
    struct handler *restore = next_for(h->vm->handlers, "restore");
    log_warn("%s: this node no longer has the log entries %llu to %llu for the commit handler",
             h->where, (unsigned long long)after + 1, (unsigned long long)index);
    if (after > 0) { /* A new member has lost nothing by starting from a snapshot. */
        losses_add(&all->losses, LOSS_GAP, span_of(h->vm->name), after, index);
    }
    if (c == NULL || h->leader_only || restore == NULL) {
        return false;
    }
    c->restoring_after = after < c->restoring_after ? after : c->restoring_after;
    if (c->restored < index) {
        c->restored = index;
        fire_restore(restore, index);
    }
    return true;
}

bool commit_cursors_tell_gaps(const struct vm *vm)
{
    const struct handler *h = next_for(vm->handlers, "commit");
    return h != NULL && h->reader != NULL;
}

void commit_cursors_note_failure(struct commit_cursors *all, struct handler *h)
{
    const uint64_t index = h->working->payload->index;
    if (strcmp(h->name, "commit") == 0) {
        h->unhandled += h->working->missed + 1;
    } else if (strcmp(h->name, "restore") == 0) {
        add_unhandled(h->vm->handlers, /*leader_only=*/false, 1);
    } else {
        return;
    }
    if (index > 0) {
        losses_add(&all->losses, LOSS_FAILED, span_of(h->vm->name), index - 1, index);
    }
}

void commit_cursors_wait_for(struct commit_cursors *all, const char *path)
{
    add_cursor(all, path, NO_INDEX, /*is_waiting=*/true);
}

/* Starts a handler that has no predecessor. Without a cursor, it starts after `index`. */
static void start_reader(struct commit_cursors *all, struct handler *h, uint64_t index)
{
    const struct commit_cursor *c = find_cursor(all, span_of(h->vm->name));
    const bool has_waited = c != NULL && c->is_waiting;
    uint64_t after = c != NULL ? c->start : index;
    if (h->leader_only) {
        /* What an earlier process has proposed may have been delivered. */
        after = has_waited && all->first_mine != 0 ? all->first_mine - 1 : all->feed.applied;
    }
    h->unhandled += has_waited ? c->unhandled : all->left_unhandled;
    if (all->has_left && !has_waited) {
        commit_reader_start(&all->feed, h, all->left_after, all->feed.applied);
    } else {
        commit_reader_start(&all->feed, h, after, /*gap_end=*/0);
    }
}

static void start_readers(struct commit_cursors *all, uint64_t index)
{
    for (struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        for (struct handler *h = vm->handlers; h != NULL && is_running_script(vm); h = h->next) {
            if (h->reader == NULL && strcmp(h->name, "commit") == 0) {
                start_reader(all, h, index);
            }
        }
    }
}

/* ---- The cursors' history ---- */

static const struct store *store_of(const struct commit_cursors *all)
{
    return cluster_store(all->feed.scripts->cluster);
}

/* Returns whether the saved point is foreign to the history, as far as the entry `index` shows. */
static bool is_foreign(const struct commit_cursors *all, uint64_t index)
{
    if (index >= all->point.index) {
        return !store_history_has(store_of(all), all->point.leader, all->point.index);
    }
    /* The log ended before the point. It may have lost entries that the same leader sends again. */
    return index > all->last_at_open &&
           store_history_leader(store_of(all), index) != all->point.leader;
}

/* Gives every script a gap that ends at `index`. */
static void leave_history(struct commit_cursors *all, uint64_t index)
{
    log_warn("the scripts have handled log entries that the cluster no longer has");
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        c->start = c->restored = 0;
    }
    for (struct commit_loss *loss = all->losses; loss != NULL; loss = loss->next) {
        loss->index = loss->index < index ? loss->index : index; /* Or nobody could clear it. */
        loss->after = loss->after < loss->index ? loss->after : loss->index - 1;
    }
    commit_feed_restart(&all->feed, index);
}

/* Follows the state to the entry `index`. Returns whether that has left the cursors' history, in
 * which case the gap ends at `gap_end`. */
static bool follow(struct commit_cursors *all, uint64_t index, uint64_t gap_end)
{
    const bool has_forked = all->is_unchecked && is_foreign(all, index);
    if (has_forked) {
        leave_history(all, gap_end);
    }
    if (has_forked || index >= all->point.index) {
        all->point = (struct history_point){ store_history_leader(store_of(all), index), index };
        all->is_unchecked = false;
    }
    return has_forked;
}

bool commit_cursors_follow(struct commit_cursors *all, uint64_t index, bool mine)
{
    const struct scripts *s = all->feed.scripts;
    if (s == NULL) {
        return false;
    }
    /* The entry's own leader may have ended before it could run its handlers. */
    const bool is_inherited = s->role == ROLE_LEADER && !mine && index > all->last_at_open;
    for (const struct vm *vm = s->vms; vm != NULL && is_inherited; vm = vm->next) {
        add_unhandled(vm->handlers, /*leader_only=*/true, 1);
    }
    return follow(all, index, index - 1);
}

bool commit_cursors_install(struct commit_cursors *all, uint64_t index)
{
    const bool has_forked = all->feed.scripts != NULL && follow(all, index, index);
    commit_cursors_skip(all, index);
    return has_forked;
}

/* After a restore the log indices jump, so each cursor comes to a gap. A script without one may
 * have had it in the old data directory, and handlers on the leader never have one. */
static void begin_restored(struct commit_cursors *all)
{
    for (const struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        add_unhandled(vm->handlers, /*leader_only=*/true, 1);
    }
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        c->start = c->start < all->feed.applied ? c->start : 0;
    }
}

uint64_t commit_cursors_open(struct commit_cursors *all, struct scripts *s, uint64_t applied,
                             uint64_t last_index)
{
    uint64_t highest = 0;
    commit_feed_open(&all->feed, s, applied, on_gap, all);
    add_running_scripts(all, s, NO_INDEX);
    const uint64_t inherited = commit_cursors_read(all, last_index);
    all->last_at_open = last_index;
    all->is_restored = first_snapshot_is_current(store_of(all)) && all->point.index < applied;
    all->is_unchecked = all->point.leader != 0 && !all->is_restored;
    if (all->is_restored) {
        begin_restored(all);
    }
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        if (c->start == NO_INDEX) {
            c->start = inherited != NO_INDEX ? inherited : last_index;
        }
        highest = c->start > highest ? c->start : highest;
    }
    if (all->first != NULL) {
        commit_feed_keep(&all->feed);
    }
    start_readers(all, last_index);
    const bool has_forked = follow(all, applied, applied);
    commit_cursors_save(all); /* After a crash, a new script must not count as new again. */
    if (has_forked || all->is_restored) {
        return 0;
    }
    return all->first != NULL ? highest : last_index;
}

/* ---- Following the log ---- */

bool commit_cursors_want(const struct commit_cursors *all, bool mine)
{
    return all->first != NULL || (mine && all->feed.readers != NULL);
}

void commit_cursors_put(struct commit_cursors *all, uint64_t index, struct hook_payload *p,
                        bool mine)
{
    all->first_mine = all->first_mine == 0 && mine ? index : all->first_mine;
    all->newest_mine = mine && p != NULL ? index : all->newest_mine;
    commit_feed_put(&all->feed, index, p, mine);
}

void commit_cursors_skip(struct commit_cursors *all, uint64_t index)
{
    if (all->feed.scripts != NULL) {
        commit_feed_skip(&all->feed, index);
    }
}

/* ---- Reloads ---- */

static size_t count_commit_handlers(const struct vm *vm, bool leader_only)
{
    size_t count = 0;
    for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
        count += h->leader_only == leader_only && strcmp(h->name, "commit") == 0;
    }
    return count;
}

/* An interrupted call is repeated on each node, but not on the leader. */
static uint64_t resumes_after(const struct handler *h)
{
    return h->leader_only ? commit_reader_begun(h) : commit_reader_finished(h);
}

static uint64_t unhandled_after_reload(const struct handler *h)
{
    const bool is_lost = h->leader_only && h->working != NULL && !h->failed_now;
    return h->unhandled + (is_lost ? h->working->missed + 1 : 0);
}

/* Notes that the entries after `after` will not reach their script. It may run under another path
 * now, so they are a gap for each new script. */
static void leave_entries(struct commit_cursors *all, const char *path, uint64_t after)
{
    if (after >= all->feed.newest) {
        return;
    }
    log_warn("%s: the log entries %llu to %llu still waited for this script", path,
             (unsigned long long)after + 1, (unsigned long long)all->feed.newest);
    losses_add(&all->losses, LOSS_LEFT, span_of(path), after, all->feed.newest);
    all->left_after = all->has_left && all->left_after < after ? all->left_after : after;
    all->has_left = true;
}

/* Handlers have no names, so the nth succeeds the nth. If their number has changed, any may succeed
 * any. They then start where that loses nothing on each node, and repeats nothing on the leader. */
static void move_readers(struct commit_cursors *all, struct vm *old, struct vm *new_vm,
                         bool leader_only)
{
    struct handler *from = next_of(old->handlers, "commit", leader_only);
    if (from == NULL) {
        return;
    }
    const size_t successors = new_vm != NULL ? count_commit_handlers(new_vm, leader_only) : 0;
    const bool is_paired = count_commit_handlers(old, leader_only) == successors;
    uint64_t safe = resumes_after(from), finished = NO_INDEX, unhandled = 0;
    for (struct handler *h = from; h != NULL; h = next_of(h->next, "commit", leader_only)) {
        const uint64_t index = resumes_after(h);
        safe = (leader_only ? index > safe : index < safe) ? index : safe;
        finished = commit_reader_finished(h) < finished ? commit_reader_finished(h) : finished;
        unhandled = unhandled_after_reload(h) > unhandled ? unhandled_after_reload(h) : unhandled;
    }
    if (successors == 0) {
        leave_entries(all, old->name, finished);
        all->left_unhandled += most_unhandled(old->handlers);
        return;
    }
    for (struct handler *to = next_of(new_vm->handlers, "commit", leader_only); to != NULL;
         to = next_of(to->next, "commit", leader_only)) {
        const bool has_predecessor = is_paired && from != NULL;
        to->unhandled = has_predecessor ? unhandled_after_reload(from) : unhandled;
        commit_reader_start(&all->feed, to, has_predecessor ? resumes_after(from) : safe,
                            /*gap_end=*/0);
        from = from != NULL ? next_of(from->next, "commit", leader_only) : NULL;
    }
}

void commit_cursors_move(struct commit_cursors *all, struct vm *old, struct vm *new_vm)
{
    losses_remove(&all->losses, losses_find(all->losses, LOSS_GAP, span_of(old->name)));
    if (all->feed.scripts != NULL) {
        move_readers(all, old, new_vm, /*leader_only=*/false);
        move_readers(all, old, new_vm, /*leader_only=*/true);
    }
    for (struct handler *h = old->handlers; h != NULL; h = h->next) {
        commit_reader_stop(h);
    }
}

void commit_cursors_reloaded(struct commit_cursors *all, uint64_t index)
{
    struct scripts *s = all->feed.scripts;
    if (s == NULL) {
        return;
    }
    for (const struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        if (c->is_waiting && !is_running(s, span_of(c->path))) {
            leave_entries(all, c->path, c->start);
            all->left_unhandled += c->unhandled;
        }
    }
    add_running_scripts(all, s, index);
    start_readers(all, index);
    all->has_left = false;
    all->left_unhandled = 0;
    for (struct commit_cursor **at = &all->first; *at != NULL;) {
        (*at)->is_waiting = false;
        if (next_for(handlers_of(s, (*at)->path), "commit") == NULL) {
            remove_cursor(at);
        } else {
            at = &(*at)->next;
        }
    }
    commit_cursors_save(all);
}
