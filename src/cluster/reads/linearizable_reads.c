/* Serves linearizable reads without writing to the log (see "Processing read-only queries more
 * efficiently" in Ongaro's dissertation).
 *
 * A read records the commit index when it arrives. It then waits until that index is applied, and
 * until one of two events confirms that this node is still the leader:
 *
 * - A majority of the voters echoes a round number that was sent after the read arrived.
 * - An entry of this term that was appended after the read arrived commits.
 *
 * A read that arrives during a round waits for the next one, because echoes that are already in
 * flight prove nothing for it. One round serves all waiting reads.
 *
 * Invariants:
 * RD1: A round confirms only reads that arrived before it started.
 * RD2: A round counts only echoes from its own term, and confirms only reads from that term. */
#define LOG_MODULE "cluster"

#include "cluster/reads/linearizable_reads.h"

#include <string.h>

#include "base/mem.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/log/quarantine.h"
#include "cluster/raft/caught_up.h"
#include "cluster/reads/index_wait.h"
#include "cluster/reads/read_index.h"
#include "cluster/reads/reads_room.h"

static void send_round(struct cluster *c)
{
    struct reads_room *room = c->reads_room;
    room->round_sent_ms = now_ms(c);
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->member && is_voter(c, p->node_id) && p->echoed < room->round) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_ROUND, 2, c->raft.current_term, room->round, 0);
            peer_send(c, p, &b);
        }
    }
}

static void open_round(struct cluster *c)
{
    c->reads_room->round++;
    c->reads_room->round_open = true;
    send_round(c);
}

static bool round_proved(const struct cluster *c)
{
    unsigned n = is_voter(c, c->raft.id) ? 1 : 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        n += p->echoed >= c->reads_room->round && is_voter(c, p->node_id);
    }
    return n > voters_count(c) / 2;
}

void reads_on_round(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round)
{
    if (!raft_runs(c) || term != c->raft.current_term) {
        return; /* A node in another term must not confirm the leader (invariant RD2). */
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_ECHO, 2, term, round, 0);
    peer_send(c, p, &b);
}

void reads_on_echo(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round)
{
    if (cluster_leads(c) && term == c->raft.current_term && round <= c->reads_room->round &&
        round > p->echoed) {
        p->echoed = round;
    }
}

static struct reader_wait *take_first(struct cluster *c)
{
    struct reads_room *room = c->reads_room;
    struct reader_wait *w = room->reads.first;
    QUEUE_POP(&room->reads, next);
    return w;
}

void reads_end_round(struct cluster *c) { c->reads_room->round_open = false; }

/* Fails all pending linearizable reads with `status`. */
static void reads_fail(struct cluster *c, int status)
{
    c->reads_room->round_open = false;
    while (c->reads_room->reads.first != NULL) {
        struct reader_wait *w = take_first(c);
        cluster_later(c, w->cb, w->arg, status);
        mem_free(w);
    }
}

static void mark_proved(struct cluster *c)
{
    struct reads_room *room = c->reads_room;
    bool proved = room->round_open && round_proved(c);
    if (proved) {
        room->round_open = false;
    }
    bool entry = log_cache_term(&c->log, c->commit) == c->raft.current_term;
    for (struct reader_wait *w = room->reads.first; w != NULL; w = w->next) {
        if ((proved && w->round <= room->round) || (entry && c->commit > w->last_index)) {
            w->proved = true;
        }
    }
}

void reads_run(struct cluster *c)
{
    struct reads_room *room = c->reads_room;
    index_waits_run(c);
    if (room->reads.first == NULL) {
        return;
    }
    if (!cluster_leads(c) || room->reads.first->term != c->raft.current_term) {
        reads_fail(c, ERR_NOTLEADER);
        return;
    }
    if (!c->ready) {
        return; /* A leader that is not ready may not know the newest commit index. */
    }
    mark_proved(c);
    while (room->reads.first != NULL && room->reads.first->proved &&
           c->applied >= room->reads.first->index) {
        struct reader_wait *w = take_first(c);
        cluster_later(c, w->cb, w->arg, 0);
        mem_free(w);
    }
    if (!room->round_open && room->reads.first != NULL && !room->reads.last->proved) {
        open_round(c);
        if (round_proved(c)) { /* A sole voter confirms the round without any echo. */
            c->again = true;
        }
    }
}

void reads_tick(struct cluster *c)
{
    struct reads_room *room = c->reads_room;
    uint64_t now = now_ms(c);
    read_index_tick(c);
    while (room->reads.first != NULL && now >= room->reads.first->deadline_ms) {
        struct reader_wait *w = take_first(c);
        cluster_later(c, w->cb, w->arg, ERR_NOQUORUM);
        mem_free(w);
    }
    if (room->round_open && cluster_leads(c) && now - room->round_sent_ms >= c->heartbeat_ms) {
        send_round(c); /* Resend the round, because a frame may have been lost in a reconnect. */
    }
    index_waits_expire(c, now);
}

void reads_cancel(struct cluster *c)
{
    reads_fail(c, ERR_CANCELED);
    read_index_cancel(c);
    index_waits_cancel(c);
}

void cluster_read(struct cluster *c, cluster_read_cb cb, void *arg)
{
    struct reads_room *room = c->reads_room;
    cluster_kick(c);
    if (!cluster_leads(c)) {
        cluster_later(c, cb, arg, ERR_NOTLEADER);
        return;
    }
    struct reader_wait *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        cluster_later(c, cb, arg, ERR_NOMEM);
        return;
    }
    w->cb = cb;
    w->arg = arg;
    w->term = c->raft.current_term;
    /* The current round started before this read arrived (invariant RD1). */
    w->round = room->round + 1;
    w->last_index = log_cache_last(&c->log);
    /* A leader that is not ready may not know the newest commit index, so the read waits for its
     * whole log. */
    w->index = c->ready ? c->commit : w->last_index;
    w->deadline_ms = now_ms(c) + 4u * c->election_ms;
    QUEUE_PUSH(&room->reads, w, next);
}

/* Returns ERR_NOTREADY and explains in `e` that the node was removed, is stopping or has no cluster
 * yet. */
static int say_not_serving(const struct cluster *c, struct error *e)
{
    if (is_removed(c)) {
        (void)error_set(e, ERR_NOTREADY,
                        "this node serves nothing: it was removed from the cluster");
        error_hint(e, "ask a member; stop this node, or add it again: add-node %s", c->o.address);
    } else if (is_dead(c)) {
        (void)error_set(e, ERR_NOTREADY, "this node serves nothing: it is stopping");
        error_hint(e, "ask another node");
    } else {
        (void)error_set(e, ERR_NOTREADY, "this node serves nothing: it has no cluster yet");
        error_hint(e, "`status` says whom it waits for");
    }
    return ERR_NOTREADY;
}

int cluster_local_ready(const struct cluster *c, struct error *e)
{
    if (is_quarantined(c)) {
        return error_set(e, ERR_NOTREADY, "%s", quarantine_text(c));
    }
    if (!is_serving(c)) {
        return say_not_serving(c, e);
    }
    if (cluster_leads(c) && c->ready) {
        return 0;
    }
    if (!has_caught_up(c)) {
        (void)error_set(e, ERR_NOTREADY, "this node has not caught up since its start");
        error_hint(e, "ask another node, or this one again in a moment");
        return ERR_NOTREADY;
    }
    return 0;
}

int reads_room_open(struct cluster *c)
{
    c->reads_room = mem_zalloc(sizeof *c->reads_room);
    return c->reads_room != NULL ? 0 : ERR_NOMEM;
}

void reads_room_close(struct cluster *c) { mem_free(c->reads_room); }
