/* The record lists the leaders, oldest first. Each has a u64 with its number, and a varint with the
 * store's index before its first entry. */
#include "store/history.h"

#include "store/undo.h"

struct reign {
    uint64_t leader, after;
};

static void open_record(const struct store *s, struct reader *r)
{
    const struct span record = store_record(s, span_of(HISTORY_RECORD));
    reader_init(r, record.len > 0 ? record.data : "", record.len);
}

static bool next_reign(struct reader *r, struct reign *out)
{
    out->leader = reader_u64(r);
    out->after = reader_varint(r);
    return !r->failed;
}

uint64_t store_history_leader(const struct store *s, uint64_t index)
{
    struct reader r;
    uint64_t leader = 0;
    open_record(s, &r);
    for (struct reign next; next_reign(&r, &next) && next.after < index;) {
        leader = next.leader;
    }
    return leader;
}

bool store_history_has(const struct store *s, uint64_t leader, uint64_t index)
{
    if (leader == 0 && store_record(s, span_of(HISTORY_RECORD)).len > 0) {
        return false;
    }
    return index <= s->index && store_history_leader(s, index) == leader;
}

static int append_reign(struct store *s, struct span earlier, uint64_t leader, struct error *e)
{
    ASSERT(leader != 0);
    struct buf record = BUF_INIT;
    buf_put(&record, earlier.data, earlier.len);
    buf_put_u64(&record, leader);
    buf_put_varint(&record, group_newest(s)->index_before);
    const struct effect f = { .kind = EFFECT_RECORD_SET,
                              .id = span_of(HISTORY_RECORD),
                              .text = buf_span(&record) };
    int rc = record.failed ? no_memory(e) : store_do(s, &f, e);
    buf_free(&record);
    return rc;
}

int store_history_continue(struct store *s, uint64_t leader, struct error *e)
{
    struct reader r;
    struct reign reign;
    unsigned count = 0;
    for (open_record(s, &r); next_reign(&r, &reign);) {
        count++;
    }
    for (open_record(s, &r); count >= HISTORY_LEADERS_KEPT; count--) {
        (void)next_reign(&r, &reign);
    }
    return append_reign(s, span_make((const char *)r.p, reader_left(&r)), leader, e);
}

int store_history_restart(struct store *s, uint64_t leader, struct error *e)
{
    return append_reign(s, SPAN_EMPTY, leader, e);
}
