/* Writes cluster records, which are small named values in the store. To set a record, the leader
 * proposes a log entry with a single transaction, and uses the record's name as that transaction's
 * command name (see docs/internals/storage-formats.md). */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/core/feature.h"

/* Adds a transaction that sets `count` cluster records (small named values in the store) to the
 * open batch. Then encodes the batch into `entry`. With `marks`, it also sets the mark of
 * usher-core. */
static int fill_batch(struct cluster *c, const struct kv *records, size_t count, bool marks,
                      uint64_t time_ms, struct buf *entry, struct error *e)
{
    entry_begin(entry, time_ms, cluster_batch_digest(c), cluster_feature_level(c));
    store_tx_begin(c->store);
    const struct effect mark = { .kind = EFFECT_RECORD_SET,
                                 .id = span_of(CORE_MARK_RECORD),
                                 .text = span_of("1") };
    int rv = marks ? store_do(c->store, &mark, e) : 0;
    for (size_t i = 0; i < count && rv == 0; i++) {
        struct effect set_record = { .kind = EFFECT_RECORD_SET,
                                     .id = records[i].key,
                                     .text = records[i].value };
        rv = store_do(c->store, &set_record, e);
    }
    if (rv != 0) {
        store_tx_undo(c->store);
        return rv;
    }
    struct entry_tx tx = { .user = span_of(""),
                           .command = records[0].key,
                           /* The single zero byte encodes an argument count of 0. */
                           .args = span_make("\0", 1),
                           .request = span_of(""),
                           .effects = store_tx_effects(c->store) };
    entry_add(entry, &tx);
    store_tx_end(c->store);
    entry_end(entry, 1);
    return 0;
}

int records_save(struct cluster *c, const struct kv *records, size_t count, uint64_t *index,
                 struct error *e)
{
    uint64_t entry_index = 0, time_ms = 0;
    struct buf entry = BUF_INIT;
    /* A cluster's first entry raises the feature level, so it always passes here. */
    bool marks = store_time_ms(c->store) == 0 && core_mark_is_wanted(c);
    int rv = batch_open_internal(c, &entry_index, &time_ms, e);
    if (rv != 0) {
        return rv;
    }
    rv = fill_batch(c, records, count, marks, time_ms, &entry, e);
    if (rv != 0) {
        buf_free(&entry);
        cluster_batch_abandon(c);
        log_error("the state rejected the cluster record %.*s: %s", SPAN_ARG(records[0].key),
                  e->message);
        return rv;
    }
    rv = propose_internal(c, &entry, e);
    if (rv == 0 && index != NULL) {
        *index = entry_index;
    }
    return rv;
}

int record_save(struct cluster *c, const char *name, struct span bytes, uint64_t *index,
                struct error *e)
{
    struct kv record = { span_of(name), bytes };
    int rv = check_writable_level(c, e);
    return rv != 0 ? rv : records_save(c, &record, 1, index, e);
}
