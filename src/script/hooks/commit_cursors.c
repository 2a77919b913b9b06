/* Keeps a cursor for each script that handles commits on every node, and for each script that has
 * failed to load, because that may have such a handler.
 *
 * A cursor passes an entry only when all handlers of its script have finished it, and a gap only
 * when the script has been told. A restart therefore repeats whatever was open.
 *
 * The file `hooks` has the lowest cursor on its first line, which is all that versions up to 0.6.0
 * write and read. Each further line is "INDEX PATH", "gap AFTER INDEX PATH" for `doctor`, or
 * "waiting AFTER PATH". The last says that a handler on the leader has entries to finish. Such a
 * handler has no cursor, so the next start finds a gap there. A damaged line counts as a missing
 * one. */
#define LOG_MODULE "script"
#include "script/hooks/commit_cursors.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "script/output_files.h"

#define CURSOR_FILE "hooks"
#define NO_INDEX    UINT64_MAX

struct commit_cursor {
    struct commit_cursor *next;
    char *path;
    uint64_t start;    /* Where its handlers began. Afterwards they know their positions. */
    bool is_waiting;   /* The script has failed to load. */
    uint64_t restored; /* The index in the newest `restore` that it was given. */
    /* The cursor stays here until the script has finished `restore`, unless this is NO_INDEX. */
    uint64_t restoring_after;
};

/* The latest gap of a script: the entries after `after`, up to `index`. */
struct commit_gap {
    struct commit_gap *next;
    uint64_t after, index; /* `index` is 0 after a reload. */
    char *path;
};

static struct commit_gap *find_gap(const struct commit_cursors *all, struct span path)
{
    struct commit_gap *g = all->gaps;
    while (g != NULL && !span_is(path, g->path)) {
        g = g->next;
    }
    return g;
}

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
    while (all->gaps != NULL) {
        struct commit_gap *g = all->gaps;
        all->gaps = g->next;
        mem_free(g->path);
        mem_free(g);
    }
    buf_free(&all->saved);
    commit_feed_free(&all->feed);
}

/* ---- Gaps ---- */

static void set_gap(struct commit_cursors *all, struct span path, uint64_t after, uint64_t index)
{
    struct commit_gap *g = find_gap(all, path);
    if (g == NULL) {
        g = mem_must_alloc(sizeof *g);
        *g =
            (struct commit_gap){ .next = all->gaps, .path = mem_must_strndup(path.data, path.len) };
        all->gaps = g;
    }
    g->after = after;
    g->index = index;
}

static void fire_restore(struct handler *h, uint64_t index)
{
    char json[48];
    (void)snprintf(json, sizeof json, "{\"index\":%llu}", (unsigned long long)index);
    struct hook_payload *p = hook_payload_new(span_of(json), 0);
    for (; h != NULL && p != NULL; h = next_for(h->next, "restore")) {
        handler_enqueue(h, p);
    }
    hook_payload_unref(p);
}

static bool on_gap(void *arg, const struct handler *h, uint64_t after, uint64_t index)
{
    struct commit_cursor *c = find_cursor(arg, span_of(h->vm->name));
    struct handler *restore = next_for(h->vm->handlers, "restore");
    log_warn("%s: this node no longer has the log entries %llu to %llu for the commit handler",
             h->where, (unsigned long long)after + 1, (unsigned long long)index);
    if (after > 0) { /* A new member has lost nothing by starting from a snapshot. */
        set_gap(arg, span_of(h->vm->name), after, index);
    }
    if (c == NULL || h->leader_only || restore == NULL) {
        return false;
    }
    c->restoring_after = after < c->restoring_after ? after : c->restoring_after;
    if (c->restored != index) {
        c->restored = index;
        fire_restore(restore, index);
    }
    return true;
}

bool commit_cursors_gap(const struct commit_cursors *all, const char *path, uint64_t *after,
                        uint64_t *index)
{
    const struct commit_gap *g = find_gap(all, span_of(path));
    *after = g != NULL ? g->after : 0;
    *index = g != NULL ? g->index : 0;
    return *index != 0;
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

/* Returns whether the script runs, or has failed to load. */
static bool has_script(const struct commit_cursors *all, struct span path)
{
    const struct vm *vm = all->feed.scripts->vms;
    while (vm != NULL && !(is_running_script(vm) && span_is(path, vm->name))) {
        vm = vm->next;
    }
    return vm != NULL || find_cursor(all, path) != NULL;
}

static void read_gap(struct commit_cursors *all, struct span line)
{
    const uint64_t after = index_in(take_until(&line, ' '));
    const uint64_t index = index_in(take_until(&line, ' '));
    if (after < index && index != NO_INDEX && has_script(all, line)) {
        set_gap(all, line, after, index);
    }
}

static void read_waiting(struct commit_cursors *all, struct span line, uint64_t last_index)
{
    const uint64_t after = index_in(take_until(&line, ' '));
    if (after < last_index && has_script(all, line)) {
        log_warn("%.*s: the node stopped before the commit handler on the leader had finished the "
                 "log entries %llu to %llu",
                 (int)line.len, line.data, (unsigned long long)after + 1,
                 (unsigned long long)last_index);
        set_gap(all, line, after, last_index);
    }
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
        if (span_is(word, "gap")) {
            read_gap(all, line);
            continue;
        }
        if (span_is(word, "waiting")) {
            read_waiting(all, line, last_index);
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

/* Starts the handlers that get no commits yet. Without a cursor, they start after `index`. */
static void start_readers(struct commit_cursors *all, uint64_t index)
{
    for (struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        const struct commit_cursor *c =
            is_running_script(vm) ? find_cursor(all, span_of(vm->name)) : NULL;
        /* What an earlier process has proposed may have been delivered. */
        const bool has_waited = c != NULL && c->is_waiting && all->first_mine != 0;
        const uint64_t on_leader = has_waited ? all->first_mine - 1 : all->feed.applied;
        const uint64_t on_each = c != NULL ? c->start : index;
        for (struct handler *h = vm->handlers; h != NULL && is_running_script(vm); h = h->next) {
            if (h->reader == NULL && strcmp(h->name, "commit") == 0) {
                commit_reader_start(&all->feed, h, h->leader_only ? on_leader : on_each);
            }
        }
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
    commit_cursors_save(all); /* After a crash, a new script must not count as new again. */
    return all->first != NULL ? highest : last_index;
}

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

static void put_losses(const struct commit_cursors *all, struct buf *text)
{
    for (const struct commit_gap *g = all->gaps; g != NULL; g = g->next) {
        if (g->index != 0) {
            buf_printf(text, "gap %llu %llu %s\n", (unsigned long long)g->after,
                       (unsigned long long)g->index, g->path);
        }
    }
    for (const struct vm *vm = all->feed.scripts->vms; vm != NULL; vm = vm->next) {
        const uint64_t index = position_on_leader(vm);
        if (index < all->overdue_mine) {
            buf_printf(text, "waiting %llu %s\n", (unsigned long long)index, vm->name);
        }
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
    if (text->len == 1) { /* A node without such scripts needs no file. */
        buf_clear(text);
    }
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

void commit_cursors_skip(struct commit_cursors *all, uint64_t index, bool is_announced)
{
    if (all->feed.scripts == NULL) {
        return;
    }
    for (struct commit_cursor *c = all->first; c != NULL && is_announced; c = c->next) {
        c->restored = index;
    }
    commit_feed_skip(&all->feed, index);
    /* A handler that comes to the gap later has worked on older entries since the announcement. */
    for (struct commit_cursor *c = all->first; c != NULL; c = c->next) {
        c->restored = 0;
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

/* Handlers have no names, so the nth succeeds the nth. If their number has changed, any may succeed
 * any. They then start where that loses nothing on each node, and repeats nothing on the leader. */
static void move_readers(struct commit_feed *feed, struct vm *old, struct vm *new_vm,
                         bool leader_only)
{
    struct handler *from = next_of(old->handlers, "commit", leader_only);
    if (from == NULL) {
        return;
    }
    const bool is_paired =
        count_commit_handlers(old, leader_only) == count_commit_handlers(new_vm, leader_only);
    uint64_t safe = resumes_after(from);
    for (struct handler *h = from; h != NULL; h = next_of(h->next, "commit", leader_only)) {
        const uint64_t index = resumes_after(h);
        safe = (leader_only ? index > safe : index < safe) ? index : safe;
    }
    for (struct handler *to = next_of(new_vm->handlers, "commit", leader_only); to != NULL;
         to = next_of(to->next, "commit", leader_only)) {
        commit_reader_start(feed, to, is_paired && from != NULL ? resumes_after(from) : safe);
        from = from != NULL ? next_of(from->next, "commit", leader_only) : NULL;
    }
}

void commit_cursors_move(struct commit_cursors *all, struct vm *old, struct vm *new_vm)
{
    struct commit_gap *g = find_gap(all, span_of(old->name));
    if (g != NULL) {
        g->index = 0;
    }
    if (all->feed.scripts != NULL && new_vm != NULL) {
        move_readers(&all->feed, old, new_vm, /*leader_only=*/false);
        move_readers(&all->feed, old, new_vm, /*leader_only=*/true);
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
    add_running_scripts(all, s, index);
    start_readers(all, index);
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
