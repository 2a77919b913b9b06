/* Fails requests that have waited too long.
 *
 * Requests wait while there is no leader. After LEADERLESS_MS, those that cannot be in any log get
 * NOQUORUM. The others wait until their deadline and then get UNKNOWN. */
#include "service/requests/deadlines.h"

#include <stdio.h>
#include <string.h>

#include "service/requests/forwarding/no_leader.h"
#include "service/requests/pending.h"
#include "service/requests/read_window.h"
#include "service/requests/transaction.h"

static void refuse_expired(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    bool sent = p->state == PENDING_FORWARDED && p->sent && !p->is_read;
    if (p->state == PENDING_INDEX) {
        refuse_late_index(p);
    } else if (p->maybe || sent || (p->state == PENDING_FLIGHT && p->wrote)) {
        pending_answer_unknown(p, sent ? "the leader did not answer in time"
                                       : "the deadline passed before a majority had it");
    } else if (s->leader[0] != 0 && p->state == PENDING_QUEUED) {
        (void)error_set(&e, ERR_BUSY, "the request waited until its deadline; nothing was done");
        error_hint(&e, "slow down and try again");
        pending_refuse(p, &e);
    } else {
        (void)error_set(&e, ERR_NOQUORUM, "no majority answered in time; nothing was done");
        error_hint(&e, "`status` shows who is reachable; then try again");
        pending_refuse(p, &e);
    }
}

/* Fails a forwarded request during a one-way partition: this node receives the leader's messages,
 * but the leader does not receive this node's, so waiting would not help. */
static void refuse_deaf_leader(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    char why[ADDRESS_BYTES_MAX + 64];
    (void)snprintf(why, sizeof why, "the leader, %s, does not hear this node", s->leader);
    if (p->maybe || (p->sent && !p->is_read)) {
        pending_answer_unknown(p, why);
    } else {
        (void)error_set(&e, ERR_NOQUORUM, "%s; nothing was done", why);
        error_hint(&e, "ask another node; look at the network from here to there");
        pending_refuse(p, &e);
    }
}

/* Rejects a request because there is no leader. A malformed request gets its parse error
 * instead. */
static void refuse_no_leader(struct pending *p)
{
    struct error e;
    error_clear(&e);
    if (pending_is_transaction(p) || pending_parse(p, &e) == 0) {
        error_no_leader(p->service, &e);
    }
    pending_refuse(p, &e);
}

struct sweep {
    uint64_t now;
    bool leaderless; /* There has been no leader for LEADERLESS_MS. */
    bool deaf;       /* The leader does not receive this node's messages. */
};

static bool must_be_refused(const struct sweep *w, const struct pending *p)
{
    if (p->answered || p->state == PENDING_NODE) {
        return false;
    }
    bool undecided = (p->state == PENDING_QUEUED && !p->maybe) || p->state == PENDING_INDEX;
    return w->now >= p->deadline_ms || (w->leaderless && undecided) ||
           (w->deaf && p->state == PENDING_FORWARDED);
}

static void refuse_one(const struct sweep *w, struct pending *p)
{
    if (p->answered) {
        return; /* The callback of another request already responded to it. */
    }
    if (w->now >= p->deadline_ms) {
        refuse_expired(p);
    } else if (p->state == PENDING_FORWARDED) {
        refuse_deaf_leader(p);
    } else {
        refuse_no_leader(p);
    }
}

/* A response callback may finish node commands and thereby free their requests. The overdue
 * requests are therefore collected first, and node commands are never among them. */
void deadlines_check(struct service *s)
{
    struct sweep w = { .now = service_now(s) };
    struct buf found = BUF_INIT;
    w.leaderless = s->leader[0] == 0 && w.now >= s->leaderless_ms + LEADERLESS_MS;
    w.deaf = s->cluster != NULL && cluster_leader_deaf(s->cluster);
    for (struct pending *p = pending_first(s); p != NULL; p = p->all_next) {
        if (must_be_refused(&w, p)) {
            buf_put(&found, &p, sizeof p);
        }
    }
    for (size_t at = 0; at < found.len; at += sizeof(struct pending *)) {
        struct pending *p;
        memcpy(&p, found.data + at, sizeof p);
        refuse_one(&w, p);
    }
    buf_free(&found);
}
