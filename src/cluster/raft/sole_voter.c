/* Keeps a node from leading alone if its data is older than the cluster's growth.
 *
 * The only voter needs nobody's vote, so Raft cannot notice that its data was put back from an
 * image and that the cluster has other voters by now. Such a node therefore asks for the membership
 * of the nodes in its profile before it elects itself, and later that of every node that connects.
 *
 * Every membership that follows one with a single voter needs that voter's disk to commit. A newer
 * committed one thus proves that this node has lost entries. It then stays a follower, and catches
 * up. If it has already led, log/led_alone.c quarantines it.
 *
 * A node that cannot be reached, is empty, or belongs to another cluster proves nothing, so the
 * wait for answers is short. */
#define LOG_MODULE "cluster"

#include "cluster/raft/driver.h"

#include "base/log.h"
#include "cluster/raft/raft_state.h"

/* The longest wait for answers after the start, in election timeouts. */
#define ASK_ELECTIONS 6u

bool is_sole_voter(const struct cluster *c)
{
    return voters_count(c) == 1 && is_voter(c, c->raft.id);
}

bool sole_voter_is_outdated(const struct cluster *c)
{
    return is_sole_voter(c) && !c->installing &&
           c->driver_state->heard_conf_index > newest_conf_index(c);
}

bool sole_voter_has_parted(const struct cluster *c)
{
    return c->raft.state == RAFT_LEADER ||
           log_cache_last(&c->log) >= c->driver_state->heard_conf_index;
}

bool sole_voter_must_wait(const struct cluster *c)
{
    const bool is_asking = c->driver_state->asking_until_ms != 0;
    return is_sole_voter(c) && (is_asking || c->installing || sole_voter_is_outdated(c));
}

/* A learner of the old membership may be a voter by now. It would take this node's entries for
 * proof that its own log is wrong. */
bool sole_voter_must_not_lead(const struct cluster *c, const char *address)
{
    if (c->raft.state != RAFT_LEADER || !is_sole_voter(c)) {
        return false;
    }
    const struct cluster_peer *p = peer_find(c, address);
    return p != NULL && p->owes_membership;
}

/* After a start, a node applies nothing until it has a leader, so the noted commit counts too. */
static uint64_t committed_conf_index(const struct cluster *c)
{
    const uint64_t noted = journal_noted_commit(c->journal), newest = newest_conf_index(c);
    for (uint64_t index = noted < newest ? noted : newest; index > c->applied; index--) {
        const struct log_entry *e = log_cache_get(&c->log, index);
        if (e != NULL && e->type == RAFT_CHANGE) {
            return index;
        }
    }
    return c->conf_index;
}

static void send_membership(struct cluster *c, const struct cluster_peer *p, bool is_question)
{
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_MEMBERSHIP, /*n=*/2, committed_conf_index(c), is_question, 0);
    peer_send(c, p, &b);
}

static bool awaits_answer(const struct cluster *c)
{
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        const bool is_connecting = !p->up && p->down_code == 0;
        if (p->up ? p->owes_membership : is_connecting) {
            return true;
        }
    }
    return false;
}

static void elect_now(struct cluster *c)
{
    struct raft_event event = { .type = RAFT_TIMEOUT };
    c->raft.election_timer_start = now_ms(c) - 2 * (uint64_t)c->election_ms;
    driver_must_step(c, &event, "timeout");
}

void sole_voter_run(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    if (!has_cluster(c) || !is_sole_voter(c)) {
        state->asking_until_ms = 0;
        return;
    }
    /* An answer needs the peer's own connection to this node, which may come later. */
    if (c->peers != NULL && now_ms(c) - state->asked_ms >= c->heartbeat_ms) {
        state->asked_ms = now_ms(c);
        for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
            if (p->up && p->owes_membership) {
                send_membership(c, p, /*is_question=*/true);
            }
        }
    }
    if (state->asking_until_ms == 0 || (awaits_answer(c) && now_ms(c) < state->asking_until_ms)) {
        return;
    }
    state->asking_until_ms = 0;
    if (is_serving(c) && !c->has_led_alone && may_campaign(c)) {
        elect_now(c);
    }
}

void sole_voter_start(struct cluster *c)
{
    if (!is_sole_voter(c)) {
        return;
    }
    /* It has committed whatever it has stored, also in the second before that was noted. */
    journal_note_commit(c->journal, c->raft.last_stored);
    c->driver_state->asking_until_ms = now_ms(c) + ASK_ELECTIONS * (uint64_t)c->election_ms;
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        p->needed_until_ms = c->driver_state->asking_until_ms;
        transport_connect(c->transport, p->address);
    }
    sole_voter_run(c);
}

void sole_voter_on_link(struct cluster *c, struct cluster_peer *p,
                        const struct transport_peer *handshake)
{
    p->owes_membership = handshake != NULL && handshake->cluster_id != 0;
    c->driver_state->asked_ms = 0;
}

void sole_voter_on_frame(struct cluster *c, struct cluster_peer *p, uint64_t conf_index,
                         uint64_t is_question)
{
    if (is_question) {
        send_membership(c, p, /*is_question=*/false);
    }
    p->owes_membership = false;
    p->has_told_membership = true;
    if (!is_sole_voter(c) || conf_index <= c->driver_state->heard_conf_index) {
        return;
    }
    c->driver_state->heard_conf_index = conf_index;
    if (sole_voter_is_outdated(c) && is_serving(c) && !sole_voter_has_parted(c)) {
        log_warn("%s has a newer membership, as if this node's data was put back from an image; "
                 "this node does not lead alone, and waits for the leader",
                 p->address);
    }
}
