/* Initializes, starts and closes libraft.
 *
 * The RAFT_START event takes ownership of the snapshot's configuration, but not of the entries or
 * their array. */
#define LOG_MODULE "cluster"

#include "cluster/raft/driver.h"

#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/raft/raft_state.h"

int driver_state_open(struct cluster *c)
{
    c->driver_state = mem_zalloc(sizeof *c->driver_state);
    if (c->driver_state == NULL || notice_open(c) != 0) {
        return ERR_NOMEM;
    }
    return pacing_open(c);
}

int driver_open(struct cluster *c, struct error *e)
{
    struct driver_state *state = c->driver_state;
    if (raft_init(&c->raft, NULL, NULL, c->identity.node_id, c->o.address) != 0) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    c->raft.tracer = NULL; /* The default tracer wastes time formatting every message. */
    state->opened = true;
    unsigned seed;
    c->env->ops->random(c->env, &seed, sizeof seed);
    raft_seed(&c->raft, seed);
    raft_set_election_timeout(&c->raft, c->election_ms);
    raft_set_heartbeat_timeout(&c->raft, c->heartbeat_ms);
    /* Give libraft a long timeout for snapshot transfers, because snapshot_send.c has its own
     * timeouts. By default, libraft would restart a transfer after 30 seconds. */
    raft_set_install_snapshot_timeout(&c->raft, 10 * 60 * 1000);
    raft_set_pre_vote(&c->raft, true);
    raft_set_capacity_threshold(&c->raft, 0); /* log/propose.c checks for a full disk instead. */
    return timer_open(c) == 0 ? 0 : error_set(e, ERR_NOMEM, "out of memory");
}

/* Fills a RAFT_START event with the entries of the in-memory log.
 *
 * If libraft fails to start, it frees the event's entry array and the memory that each entry's
 * `batch` field points to. It must not free the log's own memory. The event therefore gets a newly
 * allocated array, in which every `batch` points to one dummy allocation. After a successful start,
 * libraft keeps no pointer to the array or the dummy. */
static int fill_start_entries(const struct cluster *c, struct raft_event *event)
{
    size_t n = c->log.count;
    event->start.start_index = c->log.first;
    event->start.n_entries = (unsigned)n;
    if (n == 0) {
        return 0;
    }
    struct raft_entry *entries = raft_malloc(n * sizeof *entries);
    void *dummy = raft_malloc(8); /* The size is arbitrary. */
    if (entries == NULL || dummy == NULL) {
        raft_free(entries);
        raft_free(dummy);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        const struct log_entry *l = log_cache_get(&c->log, c->log.first + i);
        entries[i] = (struct raft_entry){ .term = l->term,
                                          .type = (enum raft_entry_type)l->type,
                                          .buf = { (void *)(uintptr_t)l->data, l->len },
                                          .batch = dummy };
    }
    event->start.entries = entries;
    return 0;
}

int driver_start(struct cluster *c, uint64_t term, uint64_t vote, struct error *e)
{
    struct raft_event event = { .type = RAFT_START };
    event.start.term = term;
    /* In term 0, the stored vote is not a Raft vote. It names the node whose new cluster this node
     * has agreed to join. */
    event.start.voted_for = term == 0 ? 0 : vote;
    struct raft_snapshot_metadata meta = { 0 };
    if (c->log.snapshot_index != 0) {
        struct raft_buffer b = { c->conf.data, c->conf.len };
        meta.index = c->log.snapshot_index;
        meta.term = c->log.snapshot_term;
        meta.configuration_index = c->conf_index;
        if (raft_configuration_decode(&b, &meta.configuration) != 0) {
            return error_set(e, ERR_CORRUPT, "the snapshot's configuration cannot be read");
        }
        event.start.metadata = &meta;
    }
    if (fill_start_entries(c, &event) != 0) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    struct raft_entry *entries = event.start.entries;
    /* The `batch` fields of all entries point to one dummy allocation. If the start fails, libraft
     * frees both `dummy` and `entries`. If it succeeds, this function frees them. */
    void *dummy = entries != NULL ? entries[0].batch : NULL;
    int rv = driver_step(c, &event);
    if (rv != 0) {
        return error_set(e, ERR_CORRUPT, "libraft rejected the stored log: %s", raft_strerror(rv));
    }
    raft_free(entries);
    raft_free(dummy);
    c->driver_state->started_last = log_cache_last(&c->log);
    set_membership(c, MEMBERSHIP_MEMBER);
    peers_sync(c);
    sole_voter_start(c);
    cluster_schedule(c);
    return 0;
}

bool driver_had_entry_at_start(const struct cluster *c, uint64_t index)
{
    return index <= c->driver_state->started_last;
}

void driver_state_close(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    if (state == NULL) {
        return;
    }
    for (struct outbound *o; (o = state->outbox.first) != NULL;) {
        QUEUE_POP(&state->outbox, next);
        buf_free(&o->frame);
        mem_free(o);
    }
    notice_close(c);
    pacing_close(c);
    timer_close(c);
    if (state->opened) {
        raft_close(&c->raft, NULL);
    }
    mem_free(state);
}
