/* Compares two states by their contents, because some changes, such as a check-in, leave an order's
 * log index as it was. */
#include "cluster/recovery/later_changes.h"

#include <stdio.h>

#include "base/json.h"
#include "cluster/core/client_changes.h"
#include "store/jobs.h"
#include "store/ledger/ledger.h"
#include "store/order_copy.h"

/* The keys of jobs start with these texts. Their values are binary, and jobs are listed instead. */
static const char *const job_prefixes[] = { "\1job/", "\1jobs/", "\1job-pause/" };

struct two_states {
    struct buf *out;
    const struct store *before, *after;
    const char *order_prefix;
    struct buf old_copy, new_copy;
};

static void begin_line(struct buf *out, const char *item)
{
    buf_put_u8(out, '{');
    json_field_string(out, "item", span_of(item));
}

static void end_line(struct buf *out) { buf_put_str(out, "}\n"); }

static void put_unless_empty(struct buf *out, const char *key, struct span text)
{
    if (text.len > 0) {
        json_field_string(out, key, text);
    }
}

static void put_copy(struct buf *out, const char *key, const struct buf *copy)
{
    out->failed |= copy->failed;
    if (copy->len > 0) {
        json_put_key(out, key);
        buf_put(out, copy->data, copy->len);
    }
}

/* ---- Orders and the ledger ---- */

static void put_order_value(const struct two_states *t, const char *member, const struct store *s,
                            struct span id)
{
    char key[KV_KEY_BYTES_MAX];
    struct span value;
    if (t->order_prefix == NULL) {
        return;
    }
    (void)snprintf(key, sizeof key, "%s%.*s", t->order_prefix, SPAN_ARG(id));
    if (store_kv(s, span_of(key), &value)) {
        json_field_string(t->out, member, value);
    }
}

/* Lists the order `id` if its two versions differ or it has later ledger entries. */
static void compare_order(struct two_states *t, struct span id)
{
    const struct order *from = store_order(t->before, id), *to = store_order(t->after, id);
    buf_clear(&t->old_copy);
    buf_clear(&t->new_copy);
    if (from != NULL) {
        order_copy_put_json(&t->old_copy, t->before, from);
    }
    if (to != NULL) {
        order_copy_put_json(&t->new_copy, t->after, to);
    }
    if (span_eq(buf_span(&t->old_copy), buf_span(&t->new_copy)) &&
        ledger_newest(t->after, id) <= ledger_count(t->before)) {
        return;
    }
    begin_line(t->out, "order");
    json_field_string(t->out, "order", id);
    put_copy(t->out, "before", &t->old_copy);
    put_copy(t->out, "after", &t->new_copy);
    put_order_value(t, "value_before", t->before, id);
    put_order_value(t, "value_after", t->after, id);
    if (to != NULL) {
        const struct ledger_account account = order_account(t->after, to);
        json_field_int(t->out, "index", (int64_t)to->index);
        json_field_int(t->out, "changed_at", (int64_t)to->changed_ms);
        json_field_int(t->out, "balance", order_balance(to, &account));
    }
    end_line(t->out);
}

static bool visit_new_order(void *arg, const struct order *o)
{
    compare_order(arg, order_id(o));
    return true;
}

static bool visit_old_order(void *arg, const struct order *o)
{
    struct two_states *t = arg;
    if (order_live(o) && store_order(t->after, order_id(o)) == NULL) {
        compare_order(t, order_id(o));
    }
    return true;
}

/* Writes the members by which an entry is recognized in another ledger. */
static void put_entry_identity(struct buf *out, const struct ledger_entry *entry)
{
    json_field_int(out, "entry", entry->serial);
    json_field_string(out, "kind", span_of(ledger_kind_name(entry->kind)));
    json_field_int(out, "at", (int64_t)entry->time_ms);
    json_field_int(out, "amount", entry->amount);
    json_field_int(out, "sold", entry->sold);
    json_field_int(out, "payment", entry->payment);
    put_unless_empty(out, "method", entry->method);
    put_unless_empty(out, "reference", entry->reference);
    put_unless_empty(out, "other_order", entry->other_order);
}

/* Lists the entry `newest` and those of its order that precede it. */
static void put_earlier_entries(const struct two_states *t, uint32_t newest)
{
    struct ledger_entry entry;
    json_put_key(t->out, "earlier");
    buf_put_u8(t->out, '[');
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(t->after, serial, &entry);
        json_put_comma(t->out);
        buf_put_u8(t->out, '{');
        put_entry_identity(t->out, &entry);
        buf_put_u8(t->out, '}');
    }
    buf_put_u8(t->out, ']');
}

static void put_entry(struct two_states *t, uint32_t serial)
{
    struct ledger_entry entry;
    ledger_read(t->after, serial, &entry);
    begin_line(t->out, "entry");
    put_entry_identity(t->out, &entry);
    json_field_string(t->out, "order", entry.order);
    json_field_int(t->out, "recorded_at", (int64_t)entry.recorded_ms);
    json_field_int(t->out, "kept", entry.account.kept);
    json_field_bool(t->out, "elsewhere", entry.account.elsewhere);
    if (entry.undoes != 0) {
        json_field_int(t->out, "undoes", entry.undoes);
    }
    if (entry.overdraws) {
        json_field_bool(t->out, "overdraws", true);
    }
    json_field_bool(t->out, "billed", entry.account.billed);
    json_field_bool(t->out, "sells", entry.sold != 0 || entry.lines.len > 0 || entry.bill.len > 0);
    buf_clear(&t->new_copy);
    ledger_put_copy(&entry, &t->new_copy);
    t->out->failed |= t->new_copy.failed;
    json_field_hex(t->out, "copy", buf_span(&t->new_copy));
    put_unless_empty(t->out, "user", entry.user);
    if (entry.previous != 0 && entry.previous <= ledger_count(t->before)) {
        put_earlier_entries(t, entry.previous);
    }
    end_line(t->out);
}

/* ---- Events, keys and jobs ---- */

static void compare_event(const struct two_states *t, const struct event *from)
{
    const struct event *to = store_event(t->after, from->id);
    if (to == NULL || !span_eq(from->attributes, to->attributes)) {
        begin_line(t->out, "event");
        json_field_string(t->out, "event", from->id);
        json_field_bool(t->out, "removed", to == NULL);
        put_unless_empty(t->out, "before", from->attributes);
        put_unless_empty(t->out, "after", to != NULL ? to->attributes : SPAN_EMPTY);
        end_line(t->out);
    }
    if (to != NULL) { /* Even an unchanged chart may differ from the one in the restored cluster. */
        begin_line(t->out, "chart");
        json_field_string(t->out, "event", from->id);
        json_field_string(t->out, "before", from->chart_id);
        json_field_string(t->out, "after", to->chart_id);
        end_line(t->out);
    }
}

static void put_key(struct buf *out, struct span key, struct span before, struct span after)
{
    for (size_t i = 0; i < sizeof job_prefixes / sizeof job_prefixes[0]; i++) {
        size_t len = strlen(job_prefixes[i]);
        if (key.len >= len && memcmp(key.data, job_prefixes[i], len) == 0) {
            return;
        }
    }
    begin_line(out, "key");
    json_field_hex(out, "key", key);
    put_unless_empty(out, "before", before);
    put_unless_empty(out, "after", after);
    end_line(out);
}

static bool visit_new_key(void *arg, const struct kv *kv)
{
    const struct two_states *t = arg;
    struct span before;
    bool existed = store_kv(t->before, kv->key, &before);
    if (!existed || !span_eq(before, kv->value)) {
        put_key(t->out, kv->key, existed ? before : SPAN_EMPTY, kv->value);
    }
    return true;
}

static bool visit_old_key(void *arg, const struct kv *kv)
{
    const struct two_states *t = arg;
    struct span after;
    if (!store_kv(t->after, kv->key, &after)) {
        put_key(t->out, kv->key, kv->value, SPAN_EMPTY);
    }
    return true;
}

/* Lists the jobs of `q` that `has` has and `lacks` lacks, each as the member `side`. */
static void put_jobs(struct buf *out, const struct job_queue *q, const struct store *has,
                     const struct store *lacks, const char *side)
{
    struct job job, other;
    for (enum job_state state = JOB_WAITING; state < JOB_STATES; state++) {
        for (job.id = SPAN_EMPTY; jobs_next(has, q, state, job.id, &job);) {
            if (!jobs_find(lacks, q, job.id, &other)) {
                begin_line(out, "job");
                json_field_int(out, "index", (int64_t)job_id_index(job.id));
                json_put_key(out, side);
                job_put_json(&job, /* with_data= */ true, out);
                end_line(out);
            }
        }
    }
}

static bool visit_new_queue(void *arg, const struct job_queue *q)
{
    const struct two_states *t = arg;
    put_jobs(t->out, q, t->after, t->before, "after");
    return true;
}

static bool visit_old_queue(void *arg, const struct job_queue *q)
{
    const struct two_states *t = arg;
    put_jobs(t->out, q, t->before, t->after, "before");
    return true;
}

static void list_retired(const struct two_states *t)
{
    for (uint32_t serial = 1; serial <= ledger_count(t->after); serial++) {
        struct ledger_entry entry = { 0 };
        bool existed = serial <= ledger_count(t->before);
        if (ledger_is_retired(t->after, serial) &&
            !(existed && ledger_is_retired(t->before, serial))) {
            if (existed) {
                ledger_read(t->before, serial, &entry);
            }
            begin_line(t->out, "retired");
            put_unless_empty(t->out, "order", entry.order);
            end_line(t->out);
        }
    }
}

static void compare_states(struct two_states *t)
{
    const struct order_filter all = { .customer = SPAN_EMPTY, .status = -1, .after = SPAN_EMPTY };
    for (const struct event *ev = NULL; (ev = store_event_next(t->before, ev)) != NULL;) {
        compare_event(t, ev);
    }
    list_retired(t);
    store_orders(t->after, &all, visit_new_order, t);
    store_orders(t->before, &all, visit_old_order, t);
    for (uint32_t n = ledger_count(t->before); n < ledger_count(t->after); n++) {
        if (!ledger_is_retired(t->after, n + 1)) {
            put_entry(t, n + 1);
        }
    }
    store_keys(t->after, SPAN_EMPTY, SPAN_EMPTY, visit_new_key, t);
    store_keys(t->before, SPAN_EMPTY, SPAN_EMPTY, visit_old_key, t);
    jobs_each_queue(t->after, SPAN_EMPTY, visit_new_queue, t);
    jobs_each_queue(t->before, SPAN_EMPTY, visit_old_queue, t);
    buf_free(&t->old_copy);
    buf_free(&t->new_copy);
}

/* ---- Commands ---- */

static bool is_about_event(enum effect_kind kind)
{
    return kind <= EFFECT_EVENT_REMOVE || kind == EFFECT_BLOCK || kind == EFFECT_UNBLOCK ||
           kind == EFFECT_CHART_REMOVE || kind == EFFECT_EVENT_RECHART;
}

/* The states' orders and ledgers show what the other kinds have done. */
static bool is_about_values(enum effect_kind kind)
{
    return kind == EFFECT_KV_SET || kind == EFFECT_POLICY_PUT || kind == EFFECT_RECORD_SET ||
           kind == EFFECT_JOB || kind == EFFECT_RESULT || kind == EFFECT_EMIT ||
           kind == EFFECT_STAMP;
}

/* Lists a client's command that has changed an event or a chart, or has touched no order. */
static void put_command(struct buf *out, uint64_t index, const struct entry_tx *tx)
{
    struct reader r;
    struct effect f;
    struct error e;
    struct buf scratch = BUF_INIT;
    bool has_event = false, has_order = false;
    reader_init(&r, tx->effects.data, tx->effects.len);
    while (!has_event && reader_left(&r) > 0 && effect_decode(&r, &f, &scratch, &e) == 0) {
        has_event = is_about_event(f.kind);
        has_order = has_order || !is_about_values(f.kind);
    }
    if (has_event || !has_order) {
        begin_line(out, "command");
        json_field_int(out, "index", (int64_t)index);
        json_field_string(out, "command", tx->command);
        json_field_string(out, "user", tx->user);
        put_unless_empty(out, "changed", has_event ? f.id : SPAN_EMPTY);
        end_line(out);
    }
    buf_free(&scratch);
}

static int put_commands(void *out, const struct archive_entry *entry, struct error *e)
{
    struct entry_head head = { 0 };
    struct entry_tx tx;
    struct reader r;
    int rc = entry->data.len > 0 ? entry_open(&r, entry->data.data, entry->data.len, &head, e) : 0;
    for (uint32_t i = 0; rc == 0 && i < head.transactions; i++) {
        rc = entry_next(&r, &tx, e);
        if (rc == 0 && tx.code == 0 && is_client_change(&tx)) {
            put_command(out, entry->index, &tx);
        }
    }
    return rc;
}

/* ---- Loading ---- */

/* Loads the state at the restore point, and sets *file to from->file if it needed that backup. */
static int load_point(struct archive *a, const struct later_source *from, const char **file,
                      struct restore_result *result, struct store **store, struct error *e)
{
    const struct restore_point point = { from->index, UINT64_MAX, from->cluster_id };
    int rc = archive_load(a, NULL, point, result, store, e);
    if (rc != 0 && from->file != NULL) {
        store_free(*store);
        *store = NULL;
        *file = from->file;
        error_clear(e);
        rc = archive_load(a, from->file, point, result, store, e);
    }
    return rc;
}

int later_changes_read(struct env *env, const struct later_source *from, struct buf *out,
                       struct error *e)
{
    struct archive *a = NULL;
    struct store *before = NULL, *after = NULL;
    struct restore_result point, end;
    struct error problem = { 0 };
    const char *file = NULL;
    int rc = archive_open(env, from->archive, from->keys, &a, e);
    if (from->folders != NULL) {
        archive_keep_folders(a, from->cluster_id, from->folders);
    }
    rc = rc != 0 ? rc : load_point(a, from, &file, &point, &before, e);
    if (rc == 0 && archive_load_newest(a, file, &point.head, &end, &after, &problem) != 0 &&
        (after == NULL || end.head.index < point.head.index)) {
        *e = problem;
        rc = e->code;
    }
    if (rc == 0) {
        begin_line(out, "archive");
        json_field_int(out, "index", (int64_t)end.head.index);
        json_field_int(out, "time", (int64_t)end.head.time_ms);
        buf_printf(out, ",\"digest_before\":\"%016llx\"", (unsigned long long)point.head.digest);
        json_field_int(out, "entries_before", ledger_count(before));
        put_unless_empty(out, "incomplete", span_of(problem.code != 0 ? problem.message : ""));
        end_line(out);
        compare_states(
            &(struct two_states){ out, before, after, from->order_prefix, BUF_INIT, BUF_INIT });
        const struct archive_walk later = { .cluster_id = from->cluster_id,
                                            .first = point.head.index + 1,
                                            .cb = put_commands,
                                            .arg = out };
        (void)archive_walk(a, &later, &problem); /* `incomplete` has reported any damage. */
        rc = out->failed ? error_set(e, ERR_NOMEM, "out of memory for the later changes") : 0;
    }
    store_free(before);
    store_free(after);
    archive_free(a);
    return rc;
}
