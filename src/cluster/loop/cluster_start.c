/* Starts a cluster node from its data directory.
 *
 * It copies the options, opens the journal, checks that the directory belongs to this node, loads
 * the newest snapshot and the log, and creates the transport. It then starts libraft. A node that
 * has no cluster yet starts bootstrapping instead.
 *
 * All steps block, and they finish before anything is served. The first failing step returns an
 * error for the operator, and anything already opened is closed asynchronously on the event
 * loop. */
#define LOG_MODULE "cluster"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/core/led_alone_files.h"
#include "cluster/core/level_hold.h"
#include "cluster/log/led_alone.h"
#include "cluster/loop/loop_state.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"
#include "cluster/recovery/archiver.h"
#include "cluster/recovery/earlier_cluster.h"
#include "cluster/snapshot/cluster_snapshot.h"
#include "cluster/wire/new_addresses.h"
#include "cluster/wire/raft_message.h"

#define ELECTION_MS     500
#define ELECTION_MS_MIN 50
/* The intervals of the periodic tick and of status reports equal the heartbeat interval, clamped to
 * these bounds. A cluster with a long heartbeat interval thus uses less CPU when idle. */
#define TICK_MS_MIN     50
#define TICK_MS_MAX     1000
#define REPORT_MS_MIN   1000
#define REPORT_MS_MAX   3000

static unsigned clamp_ms(unsigned least, unsigned ms, unsigned most)
{
    if (ms < least) {
        return least;
    }
    return ms < most ? ms : most;
}

/* Appends an address to the node's own list, which stays terminated by NULL. */
static int add_node(struct cluster *c, struct span address)
{
    struct loop_state *state = c->loop_state;
    char **nodes = mem_realloc(state->nodes, (c->nodes_count + 2) * sizeof *nodes);
    if (nodes == NULL) {
        return ERR_NOMEM;
    }
    state->nodes = nodes;
    c->o.nodes = (const char *const *)nodes;
    nodes[c->nodes_count + 1] = NULL;
    nodes[c->nodes_count] = mem_strndup(address.data, address.len);
    return nodes[c->nodes_count++] != NULL ? 0 : ERR_NOMEM;
}

/* A rebuilt node whose profile has only itself must look for its cluster, and not found one. */
static int add_rejoined_nodes(struct cluster *c, struct error *e)
{
    struct buf file = BUF_INIT;
    int rv = c->nodes_count == 1 ? address_file_read(c->env, c->o.dir, REJOIN_FILE, &file, e) : 0;
    struct span rest = buf_span(&file), address;
    while (rv == 0 && c->nodes_count < CLUSTER_MEMBERS_MAX &&
           (address = address_file_next(&rest)).len > 0) {
        rv = add_node(c, address) == 0 ? 0 : error_set(e, ERR_NOMEM, "out of memory");
    }
    buf_free(&file);
    if (rv == ERR_NOTFOUND) {
        error_clear(e);
        return 0;
    }
    return rv;
}

/* Copies the options, and duplicates the strings in `dir`, `address` and `nodes`. Also derives the
 * timer intervals from the election timeout. */
static int copy_options(struct cluster *c, const struct cluster_options *o)
{
    struct loop_state *state = c->loop_state;
    state->dir = mem_strndup(o->dir, strlen(o->dir));
    state->address = mem_strndup(o->address, strlen(o->address));
    state->nodes = mem_zalloc(sizeof *state->nodes);
    if (state->dir == NULL || state->address == NULL || state->nodes == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; o->nodes != NULL && o->nodes[i] != NULL; i++) {
        if (add_node(c, span_of(o->nodes[i])) != 0) {
            return ERR_NOMEM;
        }
    }
    c->o = *o;
    c->o.dir = state->dir;
    c->o.address = state->address;
    c->o.nodes = (const char *const *)state->nodes;
    const unsigned timeout_ms = (unsigned)o->settings.election_timeout_ms;
    c->election_ms = timeout_ms != 0 ? timeout_ms : ELECTION_MS;
    if (c->election_ms < ELECTION_MS_MIN) {
        c->election_ms = ELECTION_MS_MIN;
    }
    c->heartbeat_ms = c->election_ms / 10;
    c->loop_state->tick_ms = clamp_ms(TICK_MS_MIN, c->heartbeat_ms, TICK_MS_MAX);
    c->report_interval_ms = clamp_ms(REPORT_MS_MIN, c->heartbeat_ms, REPORT_MS_MAX);
    return 0;
}

/* The entries that the journal recovered are ignored if
 * they end before the snapshot's index, or if the entry at that index has a different term than the
 * snapshot. That happens if the node crashed after it installed a snapshot but before it discarded
 * its old log. */
static bool is_log_usable(const struct journal_recovery *rec)
{
    uint64_t last = rec->first_index + rec->entries_count - 1, index = rec->snapshot_index;
    return rec->entries_count > 0 && rec->first_index <= index + 1 && last >= index &&
           (index < rec->first_index ||
            rec->entries[index - rec->first_index].term == rec->snapshot_term);
}

/* Copies the recovered entries into the in-memory log. */
static int load_log(struct cluster *c, const struct journal_recovery *rec, struct error *e)
{
    uint64_t snapshot_index = rec->snapshot_index;
    if (rec->entries_count > 0 && rec->first_index > snapshot_index + 1) {
        return error_set(e, ERR_CORRUPT,
                         "the log begins at entry %llu but the newest snapshot "
                         "ends at %llu: entries are missing",
                         (unsigned long long)rec->first_index, (unsigned long long)snapshot_index);
    }
    if (snapshot_index != 0) {
        log_cache_restart(&c->log, snapshot_index, rec->snapshot_term);
    }
    c->commit = c->applied = snapshot_index;
    if (!is_log_usable(rec)) {
        return 0;
    }
    log_cache_begin(&c->log, rec->first_index + rec->skipped);
    for (size_t i = rec->skipped; i < rec->entries_count; i++) {
        const struct journal_entry *j = &rec->entries[i];
        journal_release_before(c->journal, j);
        if (j->type == RAFT_CHANGE && message_check_configuration(j->data, j->len, e) != 0) {
            error_prefix(e, "entry %llu", (unsigned long long)(rec->first_index + i));
            return ERR_CORRUPT;
        }
        if (j->type == RAFT_COMMAND &&
            feature_check_entry(c, rec->first_index + i, j->data, j->len, e) != 0) {
            return ERR_CONFLICT;
        }
        /* An exactly sized copy, because the log keeps it for a long time. */
        struct buf b =
            buf_copy(&(struct buf){ .data = (uint8_t *)(uintptr_t)j->data, .len = j->len });
        if (b.failed) {
            return error_set(e, ERR_NOMEM, "out of memory");
        }
        const int rc = j->type == RAFT_CHANGE ? new_addresses_apply(c->env, c->o.dir, &b, e) : 0;
        if (rc != 0) {
            buf_free(&b);
            return rc;
        }
        const void *data = b.data;
        const size_t len = b.len;
        struct log_entry entry = { .term = j->term,
                                   .data = data,
                                   .len = len,
                                   .payload = payload_of_buf(&b),
                                   .type = j->type };
        log_cache_append(&c->log, &entry);
    }
    if (snapshot_index == 0 && rec->entries[0].type != RAFT_CHANGE) {
        return error_set(e, ERR_CORRUPT, "the first entry of the log is not a configuration");
    }
    return 0;
}

/* Checks that the data directory belongs to this node's address. A new directory is assigned that
 * address. */
static int check_identity(struct cluster *c, const struct journal_recovery *rec, struct error *e)
{
    c->identity = rec->identity;
    if (c->identity.address[0] != '\0' && strcmp(c->identity.address, c->o.address) != 0) {
        error_set(e, ERR_CONFLICT, "the data directory %s belongs to the node %s, not to %s",
                  c->o.dir, c->identity.address, c->o.address);
        error_hint(e, "check --id and --data; if the node has moved, run `usher change-addresses`");
        return ERR_CONFLICT;
    }
    if (c->identity.address[0] != '\0') {
        return 0;
    }
    snprintf(c->identity.address, sizeof c->identity.address, "%s", c->o.address);
    return journal_set_identity(c->journal, &c->identity, e);
}

static void on_journal_fatal(void *arg, const struct error *e)
{
    struct cluster *c = arg;
    cluster_fail(c, /*stop_process=*/true, e->code, "%s", e->message);
}

/* Loads the newest snapshot, and refuses the data while it is still unchanged. */
static int on_journal_read(void *arg, struct journal *j, const struct journal_recovery *rec,
                           const struct journal_entry *entries, size_t count, struct error *e)
{
    struct cluster *c = arg;
    int rv = 0;
    if (rec->snapshot_index != 0) {
        rv = snapshot_restore(c, j, rec->snapshot_index, rec->snapshot_term, e);
    }
    rv = rv != 0 ? rv : feature_check_store(c, c->store, e);
    return rv != 0 ? rv : level_hold_check_log(c, entries, count, e);
}

/* Opens the journal, loads the newest snapshot and the log, and returns the stored Raft term and
 * vote. */
static int recover_state(struct cluster *c, uint64_t *term, uint64_t *vote, struct error *e)
{
    struct journal_recovery rec;
    struct journal_options jo = { .segment_bytes = c->o.segment_bytes,
                                  .reserve_bytes = c->o.reserve_bytes,
                                  .covered_bytes = snapshot_trailing_bytes(c),
                                  /* Record headers do not count toward a replay's limit. */
                                  .whole_log_bytes = c->o.settings.replay_window_ms != 0
                                                         ? cluster_replay_bytes(c) / 4 * 5
                                                         : 0,
                                  .verifies_files = c->o.verifies_files,
                                  .accept = on_journal_read,
                                  .fatal = on_journal_fatal,
                                  .arg = c };
    int rv = journal_open(c->env, c->o.dir, &jo, &c->journal, &rec, e);
    if (rv != 0) {
        return rv;
    }
    *term = rec.term;
    *vote = rec.vote;
    rv = check_identity(c, &rec, e);
    if (rv == 0 && c->o.is_core_alone && !core_mark_permits(c->store)) {
        rv = core_mark_refuse(c->o.dir, e);
    }
    if (rv == 0) {
        rv = load_log(c, &rec, e);
    }
    if (rv == 0) {
        replay_window_open(c, &rec);
    }
    if (rv == 0 && rec.cut_bytes > 0) {
        log_info("discarded an incomplete write of %llu bytes at the end of the log",
                 (unsigned long long)rec.cut_bytes);
    }
    /* If the journal has entries but none were loaded into memory, load_log() has ignored them
     * because the snapshot replaces them. */
    bool log_is_obsolete =
        rv == 0 && rec.snapshot_index != 0 && rec.entries_count > 0 && c->log.count == 0;
    journal_release_recovery(c->journal, &rec);
    if (log_is_obsolete) {
        /* Discard the log that the snapshot replaces. An error is reported to
         * on_journal_fatal(). */
        journal_restart(c->journal, c->log.snapshot_index, NULL, NULL);
    }
    return rv;
}

/* Starts libraft if this node already belongs to a cluster, and starts bootstrapping otherwise. */
static int start_raft_or_bootstrap(struct cluster *c, uint64_t term, uint64_t vote, struct error *e)
{
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct cluster_peer *p = peer_get(c, c->o.nodes[i]);
        if (p != NULL) {
            p->listed = true;
        }
    }
    bool has_log = c->log.count > 0 || c->log.snapshot_index != 0;
    /* A vote with term 0 is not a Raft vote. It means that the node has only promised to join a
     * cluster that is still being created. */
    bool only_promised = term == 0 && vote != 0;
    bool joined = c->identity.cluster_id != 0 && !only_promised;
    int rv = 0;
    if (has_log || joined) {
        bootstrap_skip(c);
        /* Creating a cluster writes the first log entry and then stores term 1. If there is a log
         * but the stored term is 0, the node crashed between those two writes. */
        if (has_log && term == 0) {
            term = 1;
            vote = 0;
            rv = journal_set_vote_now(c->journal, /*term=*/1, /*vote=*/0, e);
        }
        if (rv == 0) {
            rv = driver_start(c, term, vote, e);
        }
    } else {
        bootstrap_begin(c, term, vote);
    }
    for (struct cluster_peer *p = c->peers; p != NULL && rv == 0; p = p->next) {
        /* Connect to the members, or to all nodes in the `nodes` option if the members are not
         * known yet. */
        if (!has_cluster(c) || p->member || c->raft.configuration.n == 0) {
            transport_connect(c->transport, p->address);
        }
    }
    return rv;
}

/* A single node would found a cluster at once, so it fails before it creates any file. One of
 * several may be about to join an existing cluster, so it fails only when the others are empty too.
 */
static int check_founding(struct cluster *c, struct error *e)
{
    struct error reason;
    bool alone = c->nodes_count == 1;
    if (earlier_cluster_check(c->env, &c->o, bootstrap_is_founder(c), &reason) == 0) {
        return 0;
    }
    if (!alone) {
        bootstrap_forbid_founding(c, &reason);
        return 0;
    }
    *e = reason;
    return e->code;
}

static void closed_after_error(void *arg)
{
    struct cluster *c = arg;
    c->transport = NULL;
    stop_finish(c);
}

int cluster_start(struct env *env, const struct cluster_options *o, struct cluster **out,
                  struct error *e)
{
    uint64_t term = 0, vote = 0;
    struct cluster *c = mem_zalloc(sizeof *c);
    *out = NULL;
    if (c == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    c->env = env;
    if (submodules_open(c) != 0) {
        submodules_close(c);
        mem_free(c);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    log_cache_init(&c->log);
    c->store = store_new();
    int rv =
        copy_options(c, o) == 0 && c->store != NULL ? 0 : error_set(e, ERR_NOMEM, "out of memory");
    rv = rv != 0 ? rv : add_rejoined_nodes(c, e);
    rv = rv != 0 ? rv : check_founding(c, e);
    rv = rv != 0 ? rv : recover_state(c, &term, &vote, e);
    rv = rv != 0 ? rv : led_alone_load(c, e);
    rv = rv != 0 ? rv : archiver_open(c, e);
    rv = rv != 0 ? rv : driver_open(c, e);
    if (rv == 0) {
        busy_watch_store(c);
    }
    rv = rv != 0 ? rv : dispatch_open(c, e);
    rv = rv != 0 ? rv : start_raft_or_bootstrap(c, term, vote, e);
    if (rv != 0) {
        set_lifecycle(c, LIFECYCLE_STOPPING);
        /* Clear the callbacks that the caller passed in the options, so that the error is reported
         * through the return value only. */
        memset(&c->o.on, 0, sizeof c->o.on);
        /* stop_finish() closes the journal and frees the cluster. If there is a transport, it must
         * be closed first. */
        if (c->transport != NULL) {
            transport_close(c->transport, closed_after_error, c);
        } else {
            stop_finish(c);
        }
        return rv;
    }
    led_alone_run(c);
    work_loop_start(c);
    *out = c;
    return 0;
}

struct store *cluster_store(struct cluster *c) { return c->store; }
