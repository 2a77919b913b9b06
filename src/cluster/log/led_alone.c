/* A node whose image is from the time when it was the only voter can lead alone, and commit entries
 * that its cluster never had. Both histories may use the same term, so Raft cannot tell them apart,
 * and the node's log is the only copy of what it has sold. Its quarantine therefore outlasts
 * restarts, until `usher node --rebuild` moves its files aside.
 *
 * Each of these proves that the node has led alone:
 *
 * - It is the only voter of its membership, has heard of a newer one, and leads, or has committed
 *   entries that do not fit the cluster's.
 * - The state that it has written alone differs from the majority's.
 * - It has written alone after the time at which its cluster grew. The leader records that time,
 *   because a snapshot would replace the node's entries without any comparison.
 *
 * A failure to store the quarantine is logged, and the write is repeated. */
#define LOG_MODULE "cluster"

#include "cluster/log/led_alone.h"

#include <string.h>

#include "base/log.h"
#include "base/whole_file.h"
#include "cluster/core/led_alone_files.h"
#include "cluster/log/cluster_log.h"
#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"

/* The index of a membership with several voters, and a time that no earlier entry exceeds. */
#define GROWN_RECORD "grown"
#define RETRY_MS     5000

/* ---- Which entries the only voter has written ------------------------------------------------ */

/* Returns the ID of the only voter of an encoded configuration, or 0. */
static uint64_t sole_voter_of(const void *data, size_t len)
{
    struct raft_buffer encoded = { (void *)(uintptr_t)data, len };
    struct raft_configuration conf;
    if (len == 0 || raft_configuration_decode(&encoded, &conf) != 0) {
        return 0;
    }
    uint64_t id = 0;
    unsigned voters = 0;
    for (unsigned i = 0; i < conf.n; i++) {
        if (conf.servers[i].role == RAFT_VOTER) {
            id = conf.servers[i].id;
            voters++;
        }
    }
    raft_configuration_close(&conf);
    return voters == 1 ? id : 0;
}

void led_alone_on_conf(struct cluster *c, bool is_from_snapshot)
{
    struct led_alone *state = &c->log_state->alone;
    state->sole_voter = sole_voter_of(c->conf.data, c->conf.len);
    if (state->sole_voter != 0) {
        state->conf_index = c->conf_index;
    }
    if (is_from_snapshot) {
        led_alone_on_write(c);
    }
}

void led_alone_on_write(struct cluster *c)
{
    c->log_state->alone.writer = c->log_state->alone.sole_voter;
}

bool was_written_alone(const struct cluster *c, uint64_t index)
{
    const struct led_alone *state = &c->log_state->alone;
    if (index <= c->applied) {
        return state->writer == c->raft.id;
    }
    if (newest_conf_index(c) < index) {
        return is_sole_voter(c);
    }
    for (const struct log_entry *e; index > c->applied; index--) {
        if ((e = log_cache_get(&c->log, index)) != NULL && e->type == RAFT_CHANGE) {
            return sole_voter_of(e->data, e->len) == c->raft.id;
        }
    }
    return state->sole_voter == c->raft.id;
}

/* ---- The time at which the cluster grew ------------------------------------------------------ */

struct moment {
    uint64_t conf_index, time_ms;
};

/* Returns zeros without a record. */
static struct moment growth_of(const struct store *s)
{
    const struct span record = store_record(s, span_of(GROWN_RECORD));
    struct moment growth = { 0 };
    struct reader r;
    if (record.len > 0) {
        reader_init(&r, record.data, record.len);
        growth.conf_index = reader_u64(&r);
        growth.time_ms = reader_u64(&r);
    }
    return growth;
}

static void record_growth(struct cluster *c)
{
    const struct led_alone *state = &c->log_state->alone;
    const bool has_grown = state->conf_index != 0 && state->sole_voter == 0;
    if (!has_grown || !cluster_is_leader(c) || !c->ready || batch_is_open(c) ||
        growth_of(c->store).conf_index > state->conf_index) {
        return;
    }
    struct buf record = BUF_INIT;
    struct error e = { 0 };
    buf_put_u64(&record, c->conf_index);
    buf_put_u64(&record, store_time_ms(c->store));
    if (!record.failed) { /* After a failure, the next pass of the work loop tries again. */
        (void)record_save(c, GROWN_RECORD, buf_span(&record), NULL, &e);
    }
    buf_free(&record);
}

/* Returns the membership and the time of the latest write that this node has made as the only
 * voter, or zeros. After a restart, that write is not applied, and the cluster's entries may follow
 * it. */
static struct moment last_lone_write(const struct cluster *c)
{
    const struct led_alone *state = &c->log_state->alone;
    struct moment last = { 0 };
    uint64_t sole_voter = state->sole_voter, conf_index = state->conf_index;
    if (state->writer == c->raft.id) {
        last = (struct moment){ conf_index, store_time_ms(c->store) };
    }
    const struct log_entry *e;
    for (uint64_t index = c->applied + 1; (e = log_cache_get(&c->log, index)) != NULL; index++) {
        if (e->type == RAFT_CHANGE) {
            sole_voter = sole_voter_of(e->data, e->len);
            conf_index = index;
        } else if (sole_voter == c->raft.id && write_time_ms(c, index) > last.time_ms) {
            last = (struct moment){ conf_index, write_time_ms(c, index) };
        }
    }
    return last;
}

void led_alone_check_snapshot(struct cluster *c, const struct store *received)
{
    const struct moment own = last_lone_write(c), growth = growth_of(received);
    if (growth.conf_index > own.conf_index && own.time_ms > growth.time_ms) {
        c->has_led_alone = true;
        led_alone_run(c);
    }
}

/* ---- The stored quarantine ------------------------------------------------------------------- */

static void run_store(struct env_job *job)
{
    struct cluster *c = job->arg;
    struct led_alone *state = &c->log_state->alone;
    state->status = replace_whole_file(c->env, c->o.dir, LED_ALONE_FILE, buf_span(&state->heard),
                                       &state->error);
}

static void on_stored(struct env_job *job)
{
    struct cluster *c = job->arg;
    struct led_alone *state = &c->log_state->alone;
    c->jobs--;
    state->is_storing = false;
    state->is_stored = state->status == 0;
    if (!state->is_stored) {
        log_warn("cannot store the quarantine, and will keep trying: %s", state->error.message);
        state->retry_ms = now_ms(c) + RETRY_MS;
    }
    cluster_wake(c);
}

static bool is_listed(struct span list, const char *address)
{
    for (struct span next; (next = address_file_next(&list)).len > 0;) {
        if (span_is(next, address)) {
            return true;
        }
    }
    return false;
}

static void store_quarantine(struct cluster *c)
{
    struct led_alone *state = &c->log_state->alone;
    if (state->is_storing || now_ms(c) < state->retry_ms) {
        return;
    }
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        const bool is_of_cluster = p->member || p->has_told_membership;
        if (is_of_cluster && !is_listed(buf_span(&state->heard), p->address)) {
            buf_printf(&state->heard, "%s\n", p->address);
            state->is_stored = false;
        }
    }
    if (!state->is_stored) {
        state->is_storing = true;
        state->job = (struct env_job){ .run = run_store, .done = on_stored, .arg = c };
        c->jobs++;
        c->env->ops->job(c->env, &state->job);
    }
}

int led_alone_load(struct cluster *c, struct error *e)
{
    struct led_alone *state = &c->log_state->alone;
    const int rc = address_file_read(c->env, c->o.dir, LED_ALONE_FILE, &state->heard, e);
    if (rc == ERR_NOTFOUND) {
        error_clear(e);
        return 0;
    }
    if (rc == 0 && log_cache_last(&c->log) == 0) { /* The data that it was about is gone. */
        buf_clear(&state->heard);
        return led_alone_forget(c->env, c->o.dir, e);
    }
    c->has_led_alone = state->is_stored = rc == 0;
    return rc;
}

static bool has_proof(const struct cluster *c)
{
    if (sole_voter_is_outdated(c)) {
        return is_quarantined(c) || sole_voter_has_parted(c);
    }
    return is_quarantined(c) && c->mismatch_index != 0 && was_written_alone(c, c->applied);
}

void led_alone_run(struct cluster *c)
{
    if (!has_cluster(c) || is_halted(c)) {
        return;
    }
    c->has_led_alone = c->has_led_alone || has_proof(c);
    if (c->has_led_alone) {
        quarantine_led_alone(c);
        store_quarantine(c);
    } else {
        record_growth(c);
    }
}
