/* Requests a membership change from any node, and tracks its progress.
 *
 * The caller polls cluster_change_poll() with the same ID. The leader evaluates each poll directly.
 * A follower periodically sends the request to the leader and returns the latest response. The ID
 * lets a new leader recognize whether the change has started or finished.
 *
 * A request can also end locally:
 *
 * - If the change is not logged and no leader responds, it fails with NOQUORUM.
 * - If the change is not logged by the caller's deadline, it fails with the reason.
 * - A logged change is ended by the leader at its deadline. If no result arrives within GRACE_MS
 *   after that, it fails with UNKNOWN.
 * - If the caller stops polling for GONE_MS, the change is cancelled. */
#define LOG_MODULE "member"

#include "cluster/members/members.h"

#include <stdio.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/members/members_state.h"

#define SEND_EVERY_MS       100
#define GONE_MS             2000
#define GRACE_MS            10000
/* A request fails if a known leader does not respond for this long. */
#define LEADER_SILENT_MS    3000
/* Limit on concurrent requests on one node. They come from operators, so there are few. */
#define CHANGE_REQUESTS_MAX 64

struct change_request {
    struct change_request *next, *prev;
    struct wire_change change;
    char address[ADDRESS_BYTES_MAX + 1], other[ADDRESS_BYTES_MAX + 1];
    /* For CHANGE_TRANSFER, the address of the leader that is giving up leadership. */
    char old_leader[ADDRESS_BYTES_MAX + 1];
    uint64_t polled_ms, sent_ms, deadline_ms;
    /* Time of the leader's last response, or of the first poll if there has been none. */
    uint64_t response_ms;
    bool logged; /* The change may already be in the log. */
    struct cluster_change_state state;
};

static struct change_request *find_request(struct cluster *c, uint64_t id)
{
    struct change_request *a = c->members_state->requests;
    while (a != NULL && a->change.id != id) {
        a = a->next;
    }
    return a;
}

/* Returns the request that tracks `change`, creating it on the first poll. Returns NULL if there
 * are too many requests or memory runs out. */
static struct change_request *find_or_create_request(struct cluster *c,
                                                     const struct cluster_change *change)
{
    struct members_state *state = c->members_state;
    struct change_request *a = find_request(c, change->id);
    unsigned n = 0;
    for (const struct change_request *other = state->requests; other != NULL; other = other->next) {
        n++;
    }
    if (a != NULL || n >= CHANGE_REQUESTS_MAX || (a = mem_zalloc(sizeof *a)) == NULL) {
        return a;
    }
    uint64_t now = now_ms(c);
    (void)snprintf(a->address, sizeof a->address, "%s", change->address);
    (void)snprintf(a->other, sizeof a->other, "%s", change->other);
    a->change = (struct wire_change){ .id = change->id,
                                      .kind = (uint8_t)change->kind,
                                      .force = change->force,
                                      .address = span_of(a->address),
                                      .other = span_of(a->other) };
    a->deadline_ms = now + change->timeout_ms;
    a->response_ms = now;
    LIST_PUSH(&state->requests, a);
    return a;
}

/* Stores `by` as the address of the old leader if `stage` shows that it has started a leadership
 * transfer. The address is saved now because that node stops reporting itself as the leader during
 * the transfer. */
static void remember_old_leader(struct change_request *a, int stage, const char *by)
{
    if (stage == STAGE_HANDING && a->old_leader[0] == '\0') {
        (void)snprintf(a->old_leader, sizeof a->old_leader, "%s", by);
    }
}

/* Stores the leader's latest response in the request, unless the request has finished. */
static void update_request_state(struct cluster *c, struct change_request *a,
                                 const struct cluster_change_state *st)
{
    if (a->state.stage == STAGE_DONE) {
        return;
    }
    /* STAGE_ASKING does not count as a response, because it means that the leader is not ready. */
    if (st->stage != STAGE_ASKING) {
        a->response_ms = now_ms(c);
    }
    /* Only the kinds before CHANGE_TRANSFER (add, remove and replace) are stored in the log. */
    a->logged = a->logged || (st->stage >= STAGE_LOGGING && a->change.kind < CHANGE_TRANSFER);
    a->state = *st;
}

/* Sends the change request to the leader, at most every SEND_EVERY_MS. A cancellation is sent
 * immediately. */
static void send_to_leader(struct cluster *c, struct change_request *a, bool cancel)
{
    struct cluster_peer *p = peer_find(c, leader_address(c));
    uint64_t now = now_ms(c);
    if (p == NULL || (!cancel && a->sent_ms != 0 && now - a->sent_ms < SEND_EVERY_MS)) {
        return;
    }
    a->sent_ms = now;
    a->change.timeout_ms = a->deadline_ms > now ? a->deadline_ms - now : 0;
    a->change.cancel = cancel;
    struct buf b = BUF_INIT;
    wire_put_change(&b, &a->change);
    peer_send(c, p, &b);
}

/* Evaluates or cancels a change request on this node, which is the leader. */
static void evaluate_locally(struct cluster *c, struct change_request *a, bool cancel)
{
    struct cluster_change_state st;
    uint64_t now = now_ms(c);
    a->change.timeout_ms = a->deadline_ms > now ? a->deadline_ms - now : 0;
    a->change.cancel = cancel;
    member_respond(c, &a->change, &st);
    remember_old_leader(a, st.stage, c->o.address);
    update_request_state(c, a, &st);
}

/* ---- Ending a request locally ---------------------------------------------------------------- */

/* Fails a membership change request with ERR_NOQUORUM because no leader responds. The message says
 * whether the change has already started. */
static void fail_without_leader(struct change_request *a)
{
    if (a->logged) {
        change_fail(&a->state, ERR_NOQUORUM,
                    "the change is completed or undone automatically once a majority is reachable; "
                    "`nodes` shows the result",
                    "the change has started, but no majority of the voters is reachable any more");
    } else {
        change_fail(&a->state, ERR_NOQUORUM,
                    "start the nodes that `nodes` shows as unreachable, then try again",
                    "no leader: no majority of the voters is reachable; nothing was changed");
    }
}

/* Fails a request that has timed out, with an error that depends on how far it got. */
static void fail_after_deadline(struct change_request *a)
{
    char why[ERROR_MESSAGE_BYTES];
    (void)snprintf(why, sizeof why, "%s", a->state.text);
    if (a->logged) {
        change_fail(&a->state, ERR_UNKNOWN, "`nodes` shows the result",
                    "the leader did not report the result of the change in time");
    } else if (a->change.kind == CHANGE_TRANSFER) {
        change_fail(&a->state, ERR_LIMIT,
                    "check with `nodes` which nodes are behind, then try again",
                    "leadership was not transferred in time");
    } else if (a->state.stage == STAGE_REACHING) {
        change_fail(&a->state, ERR_NOTFOUND,
                    "check the address, start the node there (usher node --id N), and try again",
                    "%s was not reached in time (%s); nothing was changed",
                    a->change.kind == CHANGE_REPLACE ? a->other : a->address, why);
    } else if (a->state.stage == STAGE_WAITING) {
        change_fail(&a->state, ERR_CONFLICT, "wait for it to finish, then try again",
                    "%s; nothing was changed", why);
    } else {
        fail_without_leader(a);
    }
}

/* Returns true if the change request is finished. In two cases, this node sees the outcome without
 * a response from the leader and marks the request as finished itself: leadership has moved as
 * requested, or this node has been removed as requested. */
static bool check_done_locally(struct cluster *c, struct change_request *a)
{
    const char *leader = leader_address(c);
    bool moved = a->address[0] == '\0' ? leader[0] != '\0' && a->old_leader[0] != '\0' &&
                                             strcmp(leader, a->old_leader) != 0
                                       : strcmp(leader, a->address) == 0;
    bool out = is_removed(c) && a->logged && a->change.kind != CHANGE_ADD &&
               strcmp(a->address, c->o.address) == 0;
    if (a->state.stage != STAGE_DONE && (a->change.kind == CHANGE_TRANSFER ? moved : out)) {
        memset(&a->state, 0, sizeof a->state);
        a->state.stage = STAGE_DONE;
    }
    return a->state.stage == STAGE_DONE;
}

/* Fails a request if its deadline has passed or no leader has responded for too long. */
static void check_deadlines(struct cluster *c, struct change_request *a)
{
    uint64_t now = now_ms(c);
    bool has_leader = leader_address(c)[0] != '\0';
    uint64_t silent = now - a->response_ms;
    if (now >= a->deadline_ms + (a->logged ? GRACE_MS : 0)) {
        fail_after_deadline(a);
    } else if (silent >= (has_leader ? LEADER_SILENT_MS : LEADERLESS_MS) &&
               (!a->logged || now >= a->deadline_ms)) {
        fail_without_leader(a);
    }
}

/* If this node is not serving requests, sets `st` to a failure and returns true. */
static bool reject_if_not_serving(struct cluster *c, struct cluster_change_state *st)
{
    struct error e = { 0 };
    if (is_serving(c)) {
        return false;
    }
    (void)cluster_local_ready(c, &e);
    change_fail(st, ERR_NOTREADY, "use another node", "%s; nothing was changed",
                e.message[0] != '\0' ? e.message : "this node is not ready");
    return true;
}

/* Starts a membership change, or reports its progress in *out. The leader evaluates the request
 * directly, and any other node forwards it to the leader. */
void cluster_change_poll(struct cluster *c, const struct cluster_change *change,
                         struct cluster_change_state *out)
{
    memset(out, 0, sizeof *out);
    cluster_schedule(c);
    struct change_request *a = find_request(c, change->id);
    if (a != NULL && check_done_locally(c, a)) {
        a->polled_ms = now_ms(c);
        *out = a->state;
        return;
    }
    if (reject_if_not_serving(c, out)) {
        return;
    }
    a = find_or_create_request(c, change);
    if (a == NULL) {
        change_fail(out, ERR_BUSY, "wait for them to finish",
                    "too many cluster changes are pending on this node");
        return;
    }
    a->polled_ms = now_ms(c);
    if (a->state.stage != STAGE_DONE) {
        if (cluster_is_leader(c)) {
            evaluate_locally(c, a, false);
        } else {
            send_to_leader(c, a, false);
        }
    }
    if (a->state.stage != STAGE_DONE) {
        check_deadlines(c, a);
    }
    *out = a->state;
}

/* ---- Frames and periodic work ---------------------------------------------------------------- */

/* Handles a membership change request that another member has forwarded, and sends back its
 * progress. */
void member_on_request(struct cluster *c, struct cluster_peer *p, const struct wire_change *a)
{
    struct cluster_change_state st;
    if (!has_cluster(c) || is_halted(c) || !p->member) {
        return;
    }
    member_respond(c, a, &st);
    if (st.stage == STAGE_ASKING) {
        return; /* This node is not a ready leader, so it sends no response. */
    }
    struct wire_change_state w = { .id = a->id,
                                   .match = st.match,
                                   .last = st.last,
                                   .sent = st.sent,
                                   .total = st.total,
                                   .stage = (uint8_t)st.stage,
                                   .code = (uint8_t)st.code,
                                   .text = span_of(st.text),
                                   .hint = span_of(st.hint) };
    struct buf b = BUF_INIT;
    wire_put_change_state(&b, &w);
    peer_send(c, p, &b);
}

/* Handles the leader's progress report for a membership change that this node has requested. */
void member_on_state(struct cluster *c, struct cluster_peer *p, const struct wire_change_state *s)
{
    struct change_request *a = find_request(c, s->id);
    if (a != NULL) {
        remember_old_leader(a, s->stage, p->address);
    }
    if (a == NULL || strcmp(leader_address(c), p->address) != 0 || s->stage > STAGE_DONE ||
        s->code >= ERR_COUNT_) {
        return;
    }
    struct cluster_change_state st = { .stage = s->stage,
                                       .code = s->code,
                                       .match = s->match,
                                       .last = s->last,
                                       .sent = s->sent,
                                       .total = s->total };
    (void)snprintf(st.text, sizeof st.text, "%.*s", (int)s->text.len, s->text.data);
    (void)snprintf(st.hint, sizeof st.hint, "%.*s", (int)s->hint.len, s->hint.data);
    update_request_state(c, a, &st);
}

/* Cancels and frees the requests whose callers have stopped polling. */
void member_tick(struct cluster *c)
{
    uint64_t now = now_ms(c);
    c->members_state->due = true;
    for (struct change_request *a = c->members_state->requests, *next; a != NULL; a = next) {
        next = a->next;
        uint64_t silent = now - a->polled_ms;
        if (silent < GONE_MS) {
            continue;
        }
        bool over = a->state.stage == STAGE_DONE || !a->logged || silent >= 2 * GONE_MS;
        if (!over && cluster_is_leader(c)) {
            evaluate_locally(c, a, true);
        } else if (!over) {
            /* The cancellation is sent on several ticks, because a frame may be lost. */
            send_to_leader(c, a, true);
        }
        if (over) {
            LIST_UNLINK(&c->members_state->requests, a);
            mem_free(a);
        }
    }
}

/* Allocates the private state of the membership submodule. Returns 0 or ERR_NOMEM. */
int members_state_open(struct cluster *c)
{
    c->members_state = mem_zalloc(sizeof *c->members_state);
    return c->members_state != NULL ? 0 : ERR_NOMEM;
}

/* Frees the membership submodule's state. Pending requests are freed without a callback. */
void members_state_close(struct cluster *c)
{
    struct members_state *state = c->members_state;
    if (state == NULL) {
        return;
    }
    while (state->requests != NULL) {
        struct change_request *a = state->requests;
        state->requests = a->next;
        mem_free(a);
    }
    mem_free(state);
}
