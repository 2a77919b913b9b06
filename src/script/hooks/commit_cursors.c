/* Keeps a cursor for each script that handles commits on every node, and for each script that has
 * failed to load, because that may have such a handler.
 *
 * A cursor passes an entry only when all handlers of its script have finished it, and a gap only
 * when the script has been told. A restart therefore repeats whatever was open.
 *
 * The file `hooks` has the lowest cursor on its first line, which is all that versions up to 0.6.0
 * write and read. A damaged line counts as a missing one. The further lines are:
 *
 *   INDEX PATH             A cursor.
 *   KIND AFTER INDEX PATH  A loss, for `doctor` (commit_losses.h).
 *   waiting AFTER PATH     A handler on the leader has entries to finish. Such a handler has no
 *                          cursor, so the next start finds a gap there.
 *   unhandled COUNT PATH   What the script's next payloads have in `missed`.
 *   history LEADER INDEX   The history to which all these indices belong. */
#define LOG_MODULE "script"
#include "script/hooks/commit_cursors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "cluster/recovery/first_snapshot.h"
#include "script/output_files.h"
#include "store/history.h"

#define CURSOR_FILE   "hooks"
#define NO_INDEX      UINT64_MAX
#define UNHANDLED_MAX (UINT64_C(1) << 48) /* The store has no higher index. */

struct commit_cursor {
    struct commit_cursor *next;
    char *path;
    uint64_t start;     /* Where its handlers began. Afterwards they know their positions. */
    bool is_waiting;    /* The script has failed to load. */
    uint64_t unhandled; /* While it waits, what its handlers will start with. */
    uint64_t restored;  /* The index in the newest `restore` that it was given. */
    /* The cursor stays here until the script has finished `restore`, unless this is NO_INDEX. */
    uint64_t restoring_after;
};

static struct commit_cursor *find_cursor(const struct commit_cursors *all, struct span path)
{
    struct commit_cursor *c = all->first;
    while (c != NULL && !span_is(path, c->path)) {
        c = c->next;
    }
    return c;
}

static bool is_running_script(const struct vm *vm)
{
    return vm->kind == VM_SCRIPT && !vm->retired && !vm->loading;
}

static struct handler *handlers_of(const struct scripts *s, const char *path)
{
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        if (is_running_script(vm) && strcmp(vm->name, path) == 0) {
            return vm->handlers;
        }
    }
    return NULL;
}

/* Returns the first handler from `h` on that has this hook and this `where`, or NULL. */
static struct handler *next_of(struct handler *h, const char *hook, bool leader_only)
{
    while (h != NULL && (h->leader_only != leader_only || strcmp(h->name, hook) != 0)) {
        h = h->next;
    }
    return h;
}

static struct handler *next_for(struct handler *h, const char *hook)
{
    return next_of(h, hook, /*leader_only=*/false);
}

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

/* Adds to `missed` in the next payloads of a script's `commit` handlers with this `where`. */
static void add_unhandled(struct handler *handlers, bool leader_only, uint64_t count)
{
    for (struct handler *h = next_of(handlers, "commit", leader_only); h != NULL;
         h = next_of(h->next, "commit", leader_only)) {
        h->unhandled += count;
    }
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

/* ---- The file ---- */

/* Removes the text up to the next `separator` from `rest`, and returns it. */
static struct span take_until(struct span *rest, char separator)
{
    const char *end = rest->len > 0 ? memchr(rest->data, separator, rest->len) : NULL;
    const struct span part =
        span_make(rest->data, end != NULL ? (size_t)(end - rest->data) : rest->len);
    *rest = end != NULL ? span_make(end + 1, rest->len - part.len - 1) : SPAN_EMPTY;
    return part;
}

static uint64_t index_in(struct span text)
{
    int64_t n = 0;
    return text.len > 0 && text_int64(text, &n) && n >= 0 ? (uint64_t)n : NO_INDEX;
}

static bool is_running(const struct scripts *s, struct span path)
{
    const struct vm *vm = s->vms;
    while (vm != NULL && !(is_running_script(vm) && span_is(path, vm->name))) {
        vm = vm->next;
    }
    return vm != NULL;
}

/* Returns whether the script runs, or has failed to load. */
static bool has_script(const struct commit_cursors *all, struct span path)
{
    return is_running(all->feed.scripts, path) || find_cursor(all, path) != NULL;
}

/* Only a gap goes with its script. The other losses stay until a person clears them. */
static void read_loss(struct commit_cursors *all, enum loss_kind kind, struct span line)
{
    const uint64_t after = index_in(take_until(&line, ' '));
    const uint64_t index = index_in(take_until(&line, ' '));
    if (after < index && index != NO_INDEX && (kind != LOSS_GAP || has_script(all, line))) {
        losses_add(&all->losses, kind, line, after, index);
    }
}

/* A script that is gone may run under another path, so all scripts get its count. */
static void restore_unhandled(struct commit_cursors *all, struct span path, bool only_leader,
                              uint64_t count)
{
    struct commit_cursor *c = find_cursor(all, path);
    const bool is_gone = !has_script(all, path);
    if (c != NULL && c->is_waiting) {
        c->unhandled += count;
    }
    for (const struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        if (is_running_script(vm) && (is_gone || span_is(path, vm->name))) {
            add_unhandled(vm->handlers, /*leader_only=*/true, count);
            add_unhandled(vm->handlers, /*leader_only=*/false, only_leader ? 0 : count);
        }
    }
}

static void read_unhandled(struct commit_cursors *all, struct span line)
{
    const uint64_t count = index_in(take_until(&line, ' '));
    if (count < UNHANDLED_MAX) {
        restore_unhandled(all, line, /*only_leader=*/false, count);
    }
}

static void read_waiting(struct commit_cursors *all, struct span line, uint64_t last_index)
{
    const uint64_t after = index_in(take_until(&line, ' '));
    if (after < last_index) {
        log_warn("%.*s: the node stopped before the commit handler on the leader had finished the "
                 "log entries %llu to %llu",
                 (int)line.len, line.data, (unsigned long long)after + 1,
                 (unsigned long long)last_index);
        losses_add(&all->losses, has_script(all, line) ? LOSS_GAP : LOSS_LEFT, line, after,
                   last_index);
        restore_unhandled(all, line, /*only_leader=*/true, last_index - after);
    }
}

static void read_history(struct commit_cursors *all, struct span line)
{
    char digits[17];
    const struct span leader = take_until(&line, ' ');
    if (leader.len == sizeof digits - 1 && index_in(line) != NO_INDEX) {
        (void)snprintf(digits, sizeof digits, "%.*s", SPAN_ARG(leader));
        all->point = (struct history_point){ strtoull(digits, NULL, 16), index_in(line) };
    }
}

/* Reads the rest of a line that starts with `word`. Returns false if it may be a cursor's. */
static bool read_note(struct commit_cursors *all, struct span word, struct span line,
                      uint64_t last_index)
{
    for (enum loss_kind kind = 0; kind < LOSS_KINDS; kind++) {
        if (span_is(word, loss_kind_name(kind))) {
            read_loss(all, kind, line);
            return true;
        }
    }
    if (span_is(word, "waiting")) {
        read_waiting(all, line, last_index);
    } else if (span_is(word, "unhandled")) {
        read_unhandled(all, line);
    } else if (span_is(word, "history")) {
        read_history(all, line);
    } else {
        return false;
    }
    return true;
}

/* Sets the cursors that the file lists. Returns where the other scripts start, or NO_INDEX if they
 * are new. They may not be if the file names no script, or one that is gone, as after a rename. */
static uint64_t read_cursors(struct commit_cursors *all, struct span text, uint64_t last_index)
{
    const uint64_t lowest = index_in(take_until(&text, '\n'));
    bool names_all = text.len > 0;
    while (text.len > 0) {
        struct span line = take_until(&text, '\n');
        const struct span word = take_until(&line, ' ');
        if (read_note(all, word, line, last_index)) {
            continue;
        }
        const uint64_t index = index_in(word);
        struct commit_cursor *c = index != NO_INDEX ? find_cursor(all, line) : NULL;
        if (c != NULL) {
            c->start = index;
        }
        names_all = names_all && c != NULL;
    }
    return names_all ? NO_INDEX : lowest;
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
    file_queue_read(s->out, CURSOR_FILE, &all->saved);
    const uint64_t inherited = read_cursors(all, buf_span(&all->saved), last_index);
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

/* ---- Saving ---- */

/* Returns the index up to which all the handlers of a script have finished. */
static uint64_t position_of(const struct scripts *s, struct commit_cursor *c)
{
    struct handler *handlers = handlers_of(s, c->path), *restoring = next_for(handlers, "restore");
    while (restoring != NULL && handler_idle(restoring)) {
        restoring = next_for(restoring->next, "restore");
    }
    c->restoring_after = restoring != NULL ? c->restoring_after : NO_INDEX;
    uint64_t index = c->restoring_after;
    for (struct handler *h = next_for(handlers, "commit"); h != NULL;
         h = next_for(h->next, "commit")) {
        const uint64_t finished = commit_reader_finished(h);
        index = finished < index ? finished : index;
    }
    return index != NO_INDEX ? index : c->start;
}

static uint64_t most_unhandled(const struct handler *h)
{
    uint64_t count = 0;
    for (; h != NULL; h = h->next) {
        count = h->unhandled > count ? h->unhandled : count;
    }
    return count;
}

/* Returns the index up to which all of a script's handlers on the leader have finished, or NO_INDEX
 * if it has none. */
static uint64_t position_on_leader(const struct vm *vm)
{
    uint64_t index = NO_INDEX;
    for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
        if (h->leader_only && h->reader != NULL && commit_reader_finished(h) < index) {
            index = commit_reader_finished(h);
        }
    }
    return index;
}

static void put_unhandled(struct buf *text, uint64_t count, const char *path)
{
    if (count > 0) {
        buf_printf(text, "unhandled %llu %s\n", (unsigned long long)count, path);
    }
}

static void put_losses(const struct commit_cursors *all, struct buf *text)
{
    for (const struct commit_loss *loss = all->losses; loss != NULL; loss = loss->next) {
        buf_printf(text, "%s %llu %llu %s\n", loss_kind_name(loss->kind),
                   (unsigned long long)loss->after, (unsigned long long)loss->index, loss->path);
    }
    for (const struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        put_unhandled(text, c->is_waiting ? c->unhandled : 0, c->path);
    }
    for (const struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        const uint64_t index = position_on_leader(vm);
        if (index < all->overdue_mine) {
            buf_printf(text, "waiting %llu %s\n", (unsigned long long)index, vm->name);
        }
        put_unhandled(text, is_running_script(vm) ? most_unhandled(vm->handlers) : 0, vm->name);
    }
}

static void put_cursors(struct commit_cursors *all, struct buf *text)
{
    const struct scripts *s = all->feed.scripts;
    all->saved_lowest = NO_INDEX;
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        const uint64_t index = position_of(s, c);
        all->saved_lowest = index < all->saved_lowest ? index : all->saved_lowest;
    }
    if (all->first != NULL) {
        buf_printf(text, "%llu", (unsigned long long)all->saved_lowest);
    }
    buf_put_u8(text, '\n');
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        buf_printf(text, "%llu %s\n", (unsigned long long)position_of(s, c), c->path);
    }
    put_losses(all, text);
    if (text->len == 1 && all->feed.readers == NULL) { /* Such a node needs no file. */
        buf_clear(text);
        return;
    }
    buf_printf(text, "history %016llx %llu\n", (unsigned long long)all->point.leader,
               (unsigned long long)all->point.index);
}

void commit_cursors_save(struct commit_cursors *all)
{
    if (all->feed.scripts == NULL) {
        return;
    }
    struct buf text = BUF_INIT;
    /* Only the previous save has reached the file, so the backlog is cut at that one. */
    commit_feed_tick(&all->feed, all->saved_lowest);
    put_cursors(all, &text);
    all->overdue_mine = all->newest_mine;
    if (text.failed || span_eq(buf_span(&text), buf_span(&all->saved))) {
        buf_free(&text);
        return;
    }
    file_queue_replace(all->feed.scripts->out, CURSOR_FILE, buf_span(&text));
    buf_free(&all->saved);
    all->saved = text;
}

void commit_cursors_save_last(struct commit_cursors *all)
{
    all->overdue_mine = all->newest_mine;
    commit_cursors_save(all);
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
