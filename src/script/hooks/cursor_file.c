/* Reads and saves the scripts' cursors for commits.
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
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "script/hooks/commit_cursors_impl.h"
#include "script/output_files.h"

#define CURSOR_FILE   "hooks"
#define UNHANDLED_MAX (UINT64_C(1) << 48) /* The store has no higher index. */

/* ---- Reading ---- */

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

uint64_t commit_cursors_read(struct commit_cursors *all, uint64_t last_index)
{
    file_queue_read(all->feed.scripts->out, CURSOR_FILE, &all->saved);
    struct span text = buf_span(&all->saved);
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
