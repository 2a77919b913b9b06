/* Reads the backlog. A worker job reads a chunk of one file, and the event loop decodes it.
 *
 * After a crash, the messages of a log entry may be stored twice, so the reader skips messages that
 * its cursor has already passed. If a file is missing or damaged, the reader continues with the
 * next file, whose header record gives the log index up to which messages were lost. */
#include "base/backlog/backlog_read.h"

#include <string.h>

#include "base/backlog/backlog_files.h"
#include "base/mem.h"

struct backlog_reading {
    struct env_job job;
    struct backlog *backlog;
    struct backlog_cursor *cursor; /* NULL after backlog_cancel_read() */
    const struct backlog_handlers *on;
    void *arg;
    uint64_t file, at;
    size_t len, got;
    int code;
    char bytes[];
};

void backlog_cursor_init(struct backlog_cursor *p, uint64_t index)
{
    *p = (struct backlog_cursor){ .index = index, .number = UINT32_MAX };
}

/* The cursor is in the entry p->index, and p->number is UINT32_MAX once that entry has been read
 * completely. */
uint64_t backlog_cursor_index(const struct backlog_cursor *p)
{
    return p->number == UINT32_MAX ? p->index : p->index - 1;
}

/* Returns the position in b->files of the newest file that starts at or before the cursor. If no
 * file does, returns the position of the oldest file. */
static size_t find_file(const struct backlog *b, const struct backlog_cursor *p)
{
    size_t i = b->count;
    /* Search from the newest file backwards. Compare file IDs if the cursor is already in a file
     * (p->begun), and log indices if it is not. */
    while (i > 0 && (p->begun ? b->files[i - 1].id > p->file : b->files[i - 1].from > p->index)) {
        i--;
    }
    return i > 0 ? i - 1 : 0;
}

/* Moves the cursor to the start of a file. `jumped` is true if records before that file may have
 * been skipped. */
static void begin_file(struct backlog_cursor *p, const struct backlog_file *f, bool jumped)
{
    p->begun = true;
    p->jumped = jumped;
    p->file = f->id;
    p->at = 0;
    p->wanted = 0;
    p->time_ms = 0;
    p->topics_count = 0;
    memcpy(p->totals, f->totals, sizeof p->totals);
}

/* Moves the cursor to the first file with unread data. Returns that file, or NULL at the end. */
static const struct backlog_file *seek_unread(const struct backlog *b, struct backlog_cursor *p)
{
    if (b->count == 0) {
        return NULL;
    }
    size_t i = find_file(b, p);
    if (!p->begun || b->files[i].id != p->file) {
        /* `jumped` means that the cursor has missed records. If the cursor has already begun
         * reading, then its file has been deleted. A new cursor has missed records if the oldest
         * file starts after the cursor's log index. */
        bool jumped = p->begun || b->files[i].from > p->index;
        begin_file(p, &b->files[i], jumped);
    }
    while (p->at >= b->files[i].bytes && i + 1 < b->count) {
        begin_file(p, &b->files[++i], p->jumped);
    }
    return p->at < b->files[i].bytes ? &b->files[i] : NULL;
}

uint64_t backlog_start_index(const struct backlog *b)
{
    return b->count > 0 ? b->files[0].from : 0;
}

uint64_t backlog_count(const struct backlog *b, const struct backlog_cursor *p, unsigned kinds)
{
    /* `before` holds the number of messages of each kind that precede the cursor. */
    const uint64_t *before = p->begun ? p->totals : NULL;
    uint64_t count = 0;
    if (before == NULL && b->count > 0) {
        /* The cursor has not begun reading, so use the counts at the start of its file. */
        before = b->files[find_file(b, p)].totals;
    }
    for (int i = 0; i < BACKLOG_KINDS && before != NULL; i++) {
        count += (kinds & (1u << i)) != 0 ? b->totals[i] - before[i] : 0;
    }
    return count;
}

/* ---- Decoding a chunk ------------------------------------------------------------------------ */

/* Processes a header record, which starts a file or follows a gap of lost messages. If messages
 * between the cursor and this record are lost, reports the gap to the reader's callback and moves
 * the cursor past the gap. */
static void handle_head(struct backlog_reading *r, const struct backlog_entry *entry)
{
    struct backlog_cursor *p = r->cursor;
    /* Messages are missing if the reader has skipped records or the writer has lost messages. A
     * loss is recorded as a range of log indices: it starts at `unknown` and ends at `from`. */
    bool gap = p->jumped || entry->unknown < entry->from;
    memcpy(p->totals, entry->totals, sizeof p->totals);
    p->jumped = false;
    if (gap && backlog_cursor_index(p) < entry->from) {
        struct backlog_message m = { .index = entry->from,
                                     .gap_first = backlog_cursor_index(p) + 1 };
        r->on->message(r->arg, &m, true); /* `true` reports a gap. */
        p->index = entry->from;
        p->number = UINT32_MAX; /* After the last message of the log entry p->index. */
    }
}

/* Passes a message to the reader's callback and advances the cursor. A message that the cursor has
 * already passed is skipped. */
static void deliver_if_after_cursor(struct backlog_reading *r, const struct backlog_message *m)
{
    struct backlog_cursor *cursor = r->cursor;
    cursor->totals[m->kind]++; /* The totals count every stored message, even a skipped one. */
    if (m->index < cursor->index || (m->index == cursor->index && m->number < cursor->number)) {
        return;
    }
    cursor->index = m->index;
    cursor->number = m->number + 1;
    r->on->message(r->arg, m, false); /* `false`: this is a message, not a gap. */
}

/* Processes one backlog record: a header, a message or a progress record. A progress record gives
 * the time of the following messages. It also names a log entry, and the cursor moves past that
 * entry. */
static void handle_record(struct backlog_reading *r, const struct backlog_entry *entry)
{
    struct backlog_cursor *p = r->cursor;
    if (entry->record == RECORD_HEAD) {
        handle_head(r, entry);
    } else if (entry->record == RECORD_MESSAGE) {
        struct backlog_message m = entry->message;
        m.time_ms = p->time_ms;
        m.topics = p->topics;
        m.topics_count = p->topics_count;
        p->topics_count = 0;
        deliver_if_after_cursor(r, &m);
    } else { /* A progress record. */
        p->topics_count = entry->message.topics_count;
        memcpy(p->topics, entry->topics, p->topics_count * sizeof *p->topics);
        p->time_ms = entry->message.time_ms;
        if (entry->message.index >= p->index) {
            p->index = entry->message.index;
            p->number = UINT32_MAX; /* After the last message of the log entry p->index. */
        }
    }
}

/* Moves the cursor past the rest of a backlog file that cannot be read. If that is the newest file,
 * marks it as closed, so that the writer starts a new one. */
static void skip_file(struct backlog *b, struct backlog_cursor *p)
{
    b->closed = b->closed || (b->count > 0 && b->files[b->count - 1].id == p->file);
    p->at = UINT64_MAX; /* An offset beyond any file's end, so the file counts as fully read. */
    p->jumped = true;
}

/* Processes the complete records in a chunk that was read from a backlog file. Skips the rest of
 * the file if a record is damaged or the file is shorter than expected. */
static void decode_chunk(struct backlog_reading *r)
{
    struct backlog_cursor *p = r->cursor;
    struct backlog_entry entry;
    size_t at = 0, len;
    while ((len = record_read(span_make(r->bytes + at, r->got - at), &entry)) > 0) {
        at += len;
        p->at = r->at + at;
        handle_record(r, &entry);
    }
    /* entry.wanted is now the full size of an incomplete record, or 0 for a damaged record. If not
     * even the first record fit (`at` is 0), the next read must be large enough for that record. */
    p->wanted = at == 0 ? entry.wanted : 0;
    bool is_shorter = at == 0 && r->got < r->len; /* The file has shrunk. */
    bool is_damaged = at < r->got && entry.wanted == 0;
    if (is_shorter || is_damaged) {
        skip_file(r->backlog, p);
    }
}

/* Decodes the chunk that was read, or skips the file if the read failed. Then calls the reader's
 * `done` callback and frees the job. If the read was canceled (r->cursor is NULL), only frees the
 * job. */
static void job_done(struct env_job *job)
{
    struct backlog_reading *r = job->arg;
    if (r->cursor != NULL) {
        if (r->code == 0) {
            decode_chunk(r);
        } else {
            skip_file(r->backlog, r->cursor);
        }
        r->on->done(r->arg);
    }
    mem_free(r);
}

/* Reads a chunk of a backlog file on a background thread. */
static void job_run(struct env_job *job)
{
    struct backlog_reading *r = job->arg;
    struct env *env = r->backlog->env;
    char path[BACKLOG_PATH_BYTES];
    struct env_file *f = NULL;
    backlog_path(r->backlog->dir, r->file, path);
    r->code = env->ops->file_open(env, path, ENV_READ, &f, NULL);
    if (r->code == 0) {
        r->code = env->ops->file_read(f, r->at, r->bytes, r->len, &r->got, NULL);
        env->ops->file_close(f);
    }
}

struct backlog_reading *backlog_read(struct backlog *b, struct backlog_cursor *cursor,
                                     const struct backlog_handlers *on, void *arg)
{
    const struct backlog_file *f = seek_unread(b, cursor);
    if (f == NULL) {
        return NULL;
    }
    uint64_t left = f->bytes - cursor->at;
    /* Read more than the usual chunk if the next record is known to be larger. */
    size_t len = cursor->wanted > BACKLOG_READ_BYTES ? cursor->wanted : BACKLOG_READ_BYTES;
    len = left < len ? (size_t)left : len;
    struct backlog_reading *r = mem_alloc(sizeof *r + len);
    if (r == NULL) {
        return NULL;
    }
    *r = (struct backlog_reading){ .backlog = b,
                                   .cursor = cursor,
                                   .on = on,
                                   .arg = arg,
                                   .file = cursor->file,
                                   .at = cursor->at,
                                   .len = len };
    r->job = (struct env_job){ .run = job_run, .done = job_done, .arg = r };
    b->env->ops->job(b->env, &r->job);
    return r;
}

/* The read's job still finishes and frees `r`. */
void backlog_cancel_read(struct backlog_reading *r)
{
    if (r != NULL) {
        r->cursor = NULL;
    }
}
