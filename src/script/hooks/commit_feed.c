/* A commit's payload can be built only while its entry is applied, so the feed writes it to a
 * backlog in the folder `commits`. A handler that keeps up gets the payloads from memory. One whose
 * queue is full is "behind", and reads them from the backlog until it has caught up.
 *
 * Nothing here waits for a handler or the disk. What the backlog lacks is a gap, which is reported
 * once the handler has finished everything before it. */
#define LOG_MODULE "script"
#include "script/hooks/commit_feed.h"

#include <stdio.h>
#include <string.h>

#include "base/backlog/backlog_purge.h"
#include "base/backlog/backlog_read.h"
#include "base/json_find.h"
#include "base/mem.h"

#define FOLDER "commits"

/* The kinds of messages in the backlog. They are stored. */
enum { PROPOSED_ELSEWHERE, PROPOSED_HERE };

struct commit_reader {
    struct commit_reader *next;
    struct commit_feed *feed;
    struct handler *handler;
    uint64_t offered; /* Every entry up to this one was queued, reported as lost, or not wanted. */
    uint64_t gap_end; /* The entries after `offered` up to this one are lost, or it is 0. */
    uint64_t missed_after; /* Where the entries begin that the handler's `missed_now` counts. */
    bool is_behind;
    bool must_seek; /* The cursor is not at `offered`, so what it reads is ignored. */
    struct backlog_cursor cursor;
    struct backlog_reading *reading;
};

static uint64_t lesser(uint64_t a, uint64_t b) { return a < b ? a : b; }

static uint64_t greater(uint64_t a, uint64_t b) { return a > b ? a : b; }

/* ---- One handler ---- */

static uint64_t queued_up_to(const struct commit_reader *r)
{
    return r->handler->missed_now > 0 ? r->missed_after : r->offered;
}

static void offer(struct commit_reader *r, struct hook_payload *p)
{
    handler_push(r->handler, p, r->handler->missed_now > 0 ? r->missed_after : p->index - 1);
    r->offered = p->index;
}

static void fall_behind(struct commit_reader *r) { r->is_behind = r->must_seek = true; }

/* Notes that the entries between the cursor and `offered` have nothing for the handler. After a
 * start, the backlog is ahead of the state, and the handler must not be. */
static void follow_cursor(struct commit_reader *r)
{
    if (r->gap_end == 0 && !r->must_seek) {
        r->offered =
            greater(r->offered, lesser(backlog_cursor_index(&r->cursor), r->feed->applied));
    }
}

static bool is_purged(struct span body) { return body.len == 0 || body.data[0] == ' '; }

static void on_message(void *arg, const struct backlog_message *m, bool missed)
{
    struct commit_reader *r = arg;
    const uint64_t index = lesser(m->index, r->feed->applied);
    follow_cursor(r);
    if (r->must_seek || (!missed && r->handler->leader_only && m->kind != PROPOSED_HERE)) {
        return;
    }
    if (index > r->offered && (missed || (index == m->index && is_purged(m->body)))) {
        r->gap_end = index;
        r->must_seek = index < m->index;
    } else if (r->gap_end != 0 || index < m->index) {
        r->must_seek = true;
    } else if (index > r->offered) {
        struct hook_payload *p = hook_payload_new(m->body, index);
        r->must_seek = p == NULL;
        if (p != NULL) {
            offer(r, p);
        }
        hook_payload_unref(p);
    }
}

static void on_read(void *arg)
{
    struct commit_reader *r = arg;
    r->reading = NULL;
    commit_reader_continue(r->handler);
}

static const struct backlog_handlers read_handlers = { .message = on_message, .done = on_read };

static void report_gap(struct commit_reader *r)
{
    struct handler *h = r->handler;
    const uint64_t after = r->offered, index = r->gap_end;
    r->missed_after = queued_up_to(r);
    r->offered = index;
    r->gap_end = 0;
    r->must_seek = true;
    h->missed += index - after;
    if (!r->feed->on_gap(r->feed->arg, h, after, index)) {
        h->missed_now += index - after;
    }
}

static void read_more(struct commit_reader *r)
{
    if (r->must_seek) {
        backlog_cursor_init(&r->cursor, r->offered);
        r->must_seek = false;
    }
    r->reading = backlog_read(r->feed->backlog, &r->cursor, &read_handlers, r);
}

void commit_reader_continue(struct handler *h)
{
    struct commit_reader *r = h->reader;
    if (r == NULL || !r->is_behind || r->reading != NULL || h->vm->scripts->halting) {
        return;
    }
    const struct commit_feed *f = r->feed;
    follow_cursor(r);
    if (f->backlog == NULL && r->offered < f->newest) {
        r->gap_end = f->newest;
    }
    if (r->gap_end != 0 &&
        (r->must_seek || greater(r->gap_end, backlog_cursor_index(&r->cursor)) >= f->newest)) {
        r->must_seek = true;
        if (!handler_idle(h)) {
            return;
        }
        report_gap(r);
    }
    if (r->offered >= f->newest) {
        r->offered = greater(r->offered, f->applied);
        r->is_behind = false;
    } else if (h->queued < HOOK_QUEUE_MAX / 2 && h->queued_bytes < HOOK_QUEUE_BYTES_MAX / 2) {
        read_more(r);
    }
    handlers_resume(h->vm);
}

void commit_reader_start(struct commit_feed *f, struct handler *h, uint64_t after, uint64_t gap_end)
{
    struct commit_reader *r = mem_must_alloc(sizeof *r);
    *r = (struct commit_reader){ .next = f->readers, .feed = f, .handler = h, .offered = after };
    r->gap_end = gap_end > after ? gap_end : 0;
    f->readers = h->reader = r;
    commit_feed_keep(f);
    fall_behind(r);
    commit_reader_continue(h);
}

void commit_reader_stop(struct handler *h)
{
    struct commit_reader *r = h->reader;
    if (r == NULL) {
        return;
    }
    struct commit_reader **at = &r->feed->readers;
    while (*at != r) {
        at = &(*at)->next;
    }
    *at = r->next;
    backlog_cancel_read(r->reading);
    mem_free(r);
    h->reader = NULL;
}

uint64_t commit_reader_begun(const struct handler *h)
{
    return h->events.first != NULL ? h->events.first->after : queued_up_to(h->reader);
}

uint64_t commit_reader_finished(const struct handler *h)
{
    return h->working != NULL ? h->working->after : commit_reader_begun(h);
}

uint64_t commit_reader_lag(const struct handler *h)
{
    const struct hook_item *oldest = h->working != NULL ? h->working : h->events.first;
    const uint64_t at = oldest != NULL ? oldest->payload->index - 1 : h->reader->offered;
    return greater(h->reader->feed->applied, at) - at;
}

bool commit_reader_is_late(const struct handler *h)
{
    const struct hook_item *oldest = h->working != NULL ? h->working : h->events.first;
    if (oldest == NULL) {
        return commit_reader_lag(h) >= HOOK_QUEUE_MAX;
    }
    struct env *env = h->vm->scripts->env;
    const struct span json = span_make(oldest->payload->text, oldest->payload->len);
    const uint64_t since_ms = (uint64_t)json_find_int(json, "time", 0);
    return commit_reader_lag(h) >= HOOK_QUEUE_MAX ||
           since_ms + HOOK_LATE_MS <= env->ops->wall_ms(env);
}

/* ---- All handlers ---- */

static void continue_all(void *feed)
{
    const struct commit_feed *f = feed;
    for (struct commit_reader *r = f->readers; r != NULL; r = r->next) {
        commit_reader_continue(r->handler);
    }
}

void commit_feed_keep(struct commit_feed *f)
{
    struct error e;
    if (f->backlog != NULL) {
        return;
    }
    if (backlog_open(f->scripts->env, f->scripts->dir, FOLDER, /*applied=*/0, continue_all, f,
                     &f->backlog, &e) != 0) {
        log_error("%s; a commit handler that falls behind will miss entries", e.message);
        return;
    }
    backlog_skip(f->backlog, f->applied);
}

static void ignore_name(void *arg, const char *name) { (void)arg, (void)name; }

void commit_feed_open(struct commit_feed *f, struct scripts *s, uint64_t applied,
                      commit_gap_cb *on_gap, void *arg)
{
    char path[4400];
    struct error e;
    *f = (struct commit_feed){
        .scripts = s, .on_gap = on_gap, .arg = arg, .applied = applied, .newest = applied
    };
    (void)snprintf(path, sizeof path, "%s/" FOLDER, s->dir);
    if (s->env->ops->list_dir(s->env, path, ignore_name, NULL, &e) == 0) {
        commit_feed_keep(f); /* A purge must reach the files, even if no handler is left. */
    }
}

void commit_feed_free(struct commit_feed *f)
{
    backlog_purge_free(f->purge);
    backlog_free(f->backlog);
}

static void write_entry(struct backlog *b, uint64_t index, const struct hook_payload *p, bool mine)
{
    if (p != NULL && p->len > BACKLOG_RECORD_BYTES_MAX - BACKLOG_READ_BYTES) {
        backlog_skip(b, index);
        return;
    }
    if (p != NULL) {
        backlog_put(b, &(struct backlog_message){ .index = index,
                                                  .kind = mine ? PROPOSED_HERE : PROPOSED_ELSEWHERE,
                                                  .body = span_make(p->text, p->len) });
    }
    backlog_finish_entry(b, index);
}

void commit_feed_put(struct commit_feed *f, uint64_t index, struct hook_payload *p, bool mine)
{
    f->applied = index;
    f->newest = p != NULL ? index : f->newest;
    if (f->backlog != NULL && backlog_needs_entry(f->backlog, index)) {
        write_entry(f->backlog, index, p, mine);
    }
    for (struct commit_reader *r = f->readers; r != NULL; r = r->next) {
        if (r->is_behind || index <= r->offered) {
            continue;
        }
        if (p == NULL || (r->handler->leader_only && !mine)) {
            r->offered = index;
        } else if (handler_has_room(r->handler)) {
            offer(r, p);
        } else {
            fall_behind(r);
        }
    }
}

void commit_feed_skip(struct commit_feed *f, uint64_t index)
{
    f->applied = f->newest = index;
    if (f->backlog != NULL) {
        backlog_skip(f->backlog, index);
    }
    for (struct commit_reader *r = f->readers; r != NULL; r = r->next) {
        if (r->is_behind || index <= r->offered) {
            continue;
        }
        if (r->handler->leader_only) { /* A node installs no snapshot of its own entries. */
            r->offered = index;
        } else {
            fall_behind(r);
            r->gap_end = index;
        }
    }
    continue_all(f);
}

void commit_feed_restart(struct commit_feed *f, uint64_t index)
{
    f->applied = f->newest = index;
    for (struct commit_reader *r = f->readers; r != NULL; r = r->next) {
        backlog_cancel_read(r->reading);
        r->reading = NULL;
        r->offered = lesser(r->offered, index - 1);
        r->missed_after = lesser(r->missed_after, r->offered);
        r->gap_end = index;
        fall_behind(r);
    }
    if (f->backlog != NULL) {
        backlog_restart(f->backlog, index);
    }
    continue_all(f);
}

void commit_feed_tick(struct commit_feed *f, uint64_t finished)
{
    if (f->backlog == NULL) {
        return;
    }
    for (const struct commit_reader *r = f->readers; r != NULL; r = r->next) {
        finished = lesser(finished, commit_reader_finished(r->handler));
    }
    backlog_drop(f->backlog, finished);
    backlog_tick(f->backlog);
    continue_all(f);
}

/* A payload may have personal data anywhere, such as in what a policy emits. So it goes as a whole,
 * like its log entry. */
static bool blank_payload(const void *purged_index, uint64_t index, char *body, size_t len)
{
    const bool must_go =
        index <= *(const uint64_t *)purged_index && !is_purged(span_make(body, len));
    if (must_go) {
        memset(body, ' ', len);
    }
    return must_go;
}

bool commit_feed_purge(struct commit_feed *f, uint64_t index)
{
    if (f->backlog == NULL) {
        return true;
    }
    f->purge = f->purge != NULL ? f->purge : backlog_purge_new(f->backlog);
    return f->purge != NULL && backlog_purge_step(f->purge, index, blank_payload, &index);
}
