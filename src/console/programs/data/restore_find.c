#include "console/programs/data/restore_find.h"

#include "cluster/core/client_changes.h"
#include "sandbox/lua_fields.h"

struct transaction_search {
    const char *words;
    struct restore_point until;
    lua_State *L;
    struct buf scratch;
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
                         f.kind == EFFECT_LEDGER_COPY || f.kind == EFFECT_CHART_REMOVE ||
                         f.kind == EFFECT_EVENT_RECHART;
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
    lua_pushvalue(s->L, -1);
    lua_newtable(s->L);
    fields_set_integer(s->L, "index", (lua_Integer)index);
    fields_set_integer(s->L, "time", (lua_Integer)time_ms);
    fields_set_span(s->L, "user", tx->user);
    fields_set_span(s->L, "command", tx->command);
    fields_set_span(s->L, "changed", changed_id(s, tx, SPAN_EMPTY));
    fields_set_bool(s->L, "is_from_client", is_client_change(tx));
    lua_call(s->L, 1, 0);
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

int restore_find(const struct archive *archive, const char *words, struct restore_point until,
                 lua_State *L, struct error *e)
{
    struct transaction_search s = { .words = words, .until = until, .L = L };
    const struct archive_walk walk = { .cluster_id = until.cluster_id,
                                       .cb = search_entry,
                                       .arg = &s };
    int code = archive_walk(archive, &walk, e);
    buf_free(&s.scratch);
    return code;
}
