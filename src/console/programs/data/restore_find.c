#include "console/programs/data/restore_find.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/json.h"

#define ROWS_MAX 200

struct transaction_search {
    const char *words;
    struct restore_point until;
    uint64_t cluster_id, found;
    struct buf scratch;
    struct buf rows[ROWS_MAX]; /* A ring of the newest rows. */
};

/* Returns the ID of the first order, event or chart that the transaction changed and that equals
 * `wanted`, or an empty span. An empty `wanted` equals any. */
static struct span changed_id(struct transaction_search *s, const struct entry_tx *tx,
                              struct span wanted)
{
    struct reader r;
    struct effect f;
    struct error e;
    reader_init(&r, tx->effects.len > 0 ? tx->effects.data : "", tx->effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &s->scratch, &e) == 0) {
        bool is_listed = f.kind <= EFFECT_AMEND || f.kind == EFFECT_GIVE ||
                         f.kind == EFFECT_ORDER_FIELDS || f.kind == EFFECT_LEDGER ||
                         f.kind == EFFECT_CHART_REMOVE || f.kind == EFFECT_EVENT_RECHART;
        if (is_listed && (wanted.len == 0 || span_eq(f.id, wanted))) {
            return f.id;
        }
    }
    return span_of("");
}

static bool has_word(struct transaction_search *s, const struct entry_tx *tx, struct span word)
{
    struct reader args;
    bool found = span_eq(tx->user, word) ||
                 memmem(tx->command.data, tx->command.len, word.data, word.len) != NULL;
    reader_init(&args, tx->args.data, tx->args.len);
    for (uint64_t left = reader_varint(&args); !found && left > 0 && !args.failed; left--) {
        found = span_eq(reader_bytes(&args), word);
    }
    return found || changed_id(s, tx, word).len > 0;
}

static bool has_all_words(struct transaction_search *s, const struct entry_tx *tx)
{
    for (const char *at = s->words + strspn(s->words, " "); *at != '\0'; at += strspn(at, " ")) {
        struct span word = span_make(at, strcspn(at, " "));
        if (!has_word(s, tx, word)) {
            return false;
        }
        at += word.len;
    }
    return true;
}

/* The row has no arguments, because they may be secret or personal. */
static void put_row(struct transaction_search *s, uint64_t index, uint64_t time_ms,
                    const struct entry_tx *tx)
{
    struct buf *row = &s->rows[s->found++ % ROWS_MAX];
    buf_clear(row);
    buf_printf(row, "{\"index\":%" PRIu64, index);
    json_field_int(row, "time", (int64_t)time_ms);
    json_field_string(row, "user", tx->user);
    json_field_string(row, "command", tx->command);
    json_field_string(row, "changed", changed_id(s, tx, SPAN_EMPTY));
    buf_printf(row, ",\"cluster\":\"%016" PRIx64 "\"}", s->cluster_id);
}

static int search_entry(void *arg, const struct archive_entry *entry, struct error *e)
{
    struct transaction_search *s = arg;
    struct entry_head head = { 0 };
    struct reader r;
    int rc = entry->data.len > 0 ? entry_open(&r, entry->data.data, entry->data.len, &head, e) : 0;
    if (entry->index > s->until.index || head.time_ms > s->until.time_ms) {
        return rc;
    }
    for (uint32_t i = 0; rc == 0 && i < head.transactions; i++) {
        struct entry_tx tx;
        rc = entry_next(&r, &tx, e);
        if (rc == 0 && tx.code == 0 && tx.command.len > 0 && has_all_words(s, &tx)) {
            put_row(s, entry->index, head.time_ms, &tx);
        }
    }
    return rc;
}

/* Advances *cluster to the one that began next. */
static bool next_by_age(const struct archive *archive, struct archived_cluster *cluster)
{
    const struct archived_cluster last = *cluster;
    bool found = false;
    for (struct archived_cluster c = { 0 }; archive_next_cluster(archive, &c);) {
        bool is_later = c.first_ms != last.first_ms ? c.first_ms > last.first_ms : c.id > last.id;
        if (is_later && (!found || c.first_ms < cluster->first_ms)) {
            *cluster = c;
            found = true;
        }
    }
    return found;
}

void restore_find(struct archive *archive, const char *words, struct restore_point until,
                  struct buf *json)
{
    struct transaction_search s = { .words = words, .until = until };
    for (struct archived_cluster c = { 0 }; next_by_age(archive, &c);) {
        struct error e = { 0 };
        s.cluster_id = c.id;
        if ((until.cluster_id == 0 || until.cluster_id == c.id) &&
            archive_each_entry(archive, c.id, search_entry, &s, &e) != 0) {
            (void)fprintf(stderr, "Some entries were not searched: %s\n", e.message);
        }
    }
    buf_free(&s.scratch);
    buf_put_u8(json, '[');
    for (uint64_t i = s.found > ROWS_MAX ? s.found - ROWS_MAX : 0; i < s.found; i++) {
        struct buf *row = &s.rows[i % ROWS_MAX];
        json_put_comma(json);
        buf_put(json, row->data, row->len);
        buf_free(row);
    }
    buf_put_u8(json, ']');
    if (s.found > ROWS_MAX) {
        (void)fprintf(stderr,
                      "These are the newest %d of %" PRIu64 ". Add more words, or --until.\n",
                      ROWS_MAX, s.found);
    }
}
