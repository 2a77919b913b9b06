#include "cluster/recovery/restore_marks.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/ticket_cipher.h"
#include "cluster/core/feature.h"
#include "cluster/core/level_hold.h"
#include "store/jobs.h"
#include "store/ledger/ledger_redact.h"

#define SOURCE_KEY    "\1restore"
#define CLOSED_PREFIX "\1restore-closed:"

/* Stores `value`, and frees both buffers. */
static int set_key(struct store *store, struct buf *key, struct buf *value, struct error *e)
{
    const struct effect f = { .kind = EFFECT_KV_SET, .id = buf_span(key), .text = buf_span(value) };
    int rc = key->failed || value->failed ? error_set(e, ERR_NOMEM, "out of memory")
                                          : store_do(store, &f, e);
    buf_free(key);
    buf_free(value);
    return rc;
}

static int close_event(struct store *store, const struct event *ev, struct error *e)
{
    const struct effect f = { .kind = EFFECT_EVENT_SET, .id = ev->id, .set = SET_OPEN };
    struct buf key = BUF_INIT, value = BUF_INIT;
    buf_printf(&key, CLOSED_PREFIX "%.*s", SPAN_ARG(ev->id));
    buf_put_str(&value, "true");
    int rc = set_key(store, &key, &value, e);
    return rc != 0 ? rc : store_do(store, &f, e);
}

static int put_source(struct store *store, const struct restore_marks *marks,
                      const struct backup_head *head, struct error *e)
{
    struct buf key = BUF_INIT, value = BUF_INIT;
    buf_put_str(&key, SOURCE_KEY);
    buf_printf(&value, "{\"cluster\":\"%016" PRIx64 "\"", head->cluster_id);
    json_field_int(&value, "restored_index", (int64_t)head->index);
    buf_printf(&value, ",\"digest\":\"%016" PRIx64 "\"", head->digest);
    json_field_int(&value, "restored_at", (int64_t)marks->now_ms);
    json_field_string(&value, "archive", span_of(marks->archive));
    if (marks->file != NULL) {
        json_field_string(&value, "backup", span_of(marks->file));
    }
    if (marks->members != NULL && marks->members[0] != '\0') {
        buf_printf(&value, ",%s", marks->members);
    }
    buf_put_u8(&value, '}');
    return set_key(store, &key, &value, e);
}

int restore_marks_put(struct store *store, const struct restore_marks *marks,
                      struct restore_result *result, struct error *e)
{
    /* Its empty IDs select all queues. */
    const struct effect pause = { .kind = EFFECT_JOB,
                                  .job_action = JOB_PAUSE,
                                  .id = SPAN_EMPTY,
                                  .id2 = SPAN_EMPTY,
                                  .id3 = SPAN_EMPTY };
    /* An older state has neither jobs nor a ledger that later entries could continue. */
    result->jobs_paused = store_feature_level(store) >= LEVEL_ORDERS_AND_PLUGINS;
    result->can_carry_over = result->jobs_paused && marks->archive != NULL;
    result->is_held_too_low =
        store_feature_level(store) < FEATURE_LEVEL_MIN && level_hold_is_set(store);
    if (marks->redact_ledger) {
        ledger_redact_addresses(store);
    }
    store_group_begin(store, store_time_ms(store), result->head.index + 1);
    store_tx_begin(store);
    int rc = result->jobs_paused ? store_do(store, &pause, e) : 0;
    if (rc == 0 && result->jobs_paused && marks->ticket_key != NULL) {
        const struct effect f = { .kind = EFFECT_RECORD_SET,
                                  .id = span_of(TICKET_KEY_RECORD),
                                  .text = span_make(marks->ticket_key, TICKET_KEY_BYTES) };
        rc = store_do(store, &f, e);
    }
    if (rc == 0 && result->can_carry_over) {
        rc = put_source(store, marks, &result->head, e);
    }
    for (const struct event *ev = store_event_next(store, NULL);
         rc == 0 && marks->close_sales && ev != NULL; ev = store_event_next(store, ev)) {
        if (ev->open) {
            result->events_closed++;
            rc = close_event(store, ev, e);
        }
    }
    store_tx_end(store);
    store_group_seal(store);
    store_group_commit(store);
    return rc;
}
