/* The follower's side of forwarding: sends requests to the leader and receives its responses.
 *
 * All requests of one event loop iteration travel in one frame, and so do all responses. Each
 * request is kept in a table under a number until its response arrives. A frame is a u8 kind
 * followed by records made of varints, byte strings and u8 values:
 *
 * - FRAME_REQUESTS: number user access roles left_ms id argc arg...
 * - FRAME_RESPONSES: number, then one of
 *       OUTCOME_OK json
 *       OUTCOME_ERROR code message hint fields
 *       OUTCOME_NOT_LEADER
 *
 * Before each response, the leader sends that response's metadata (command/answer_facts.h) as an
 * OUTCOME_OK record with the request number FACTS_NUMBER. It takes the place of an error's
 * `message` and `fields`, which are empty.
 *
 * Failures:
 * - If the connection is down, the frame is dropped and service_tick() sends its requests again.
 * - If no response arrives, the request is sent again at growing intervals until its deadline.
 * - If the leader changes, all requests are requeued and sent to the new leader.
 * - After OUTCOME_NOT_LEADER, the request is sent again on the next tick or leader change.
 * - If a node that has lost leadership responds with the error UNKNOWN, the request is sent again.
 *   The request's ID keeps it from being applied twice.
 * - If the leader cannot evaluate a write that was sent before, for example because its disk is
 *   full, the client gets UNKNOWN. The earlier attempt may have taken effect.
 *
 * Invariants: a write is always forwarded with a request ID, and always with the same one. A
 * response applies only to the request number that it names, and only once. No request is sent
 * ahead of an earlier one that the leader may lack, because a client's batch must run in order. */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "service/requests/requests.h"

/* The lowest SLOT_BITS bits of a forwarded request's number select its slot in the table. SLOT_BITS
 * is chosen so that the table can have more than QUEUE_REQUESTS_MAX slots. */
#define SLOT_BITS 17
#define SLOTS_MAX (1u << SLOT_BITS)
#define SLOT_MASK (SLOTS_MAX - 1)

/* The initial size of the table of forwarded requests. It must be a power of two. A small table
 * wraps around often, so that the simulator reaches that state. */
#define SLOTS_INITIAL        16
/* How many times the delay before resending a request is doubled, at most. */
#define RESEND_DOUBLINGS_MAX 4

struct forwarding {
    struct pending **slots; /* Forwarded requests, indexed by the low bits of their number. */
    uint32_t slots_count, slots_hint, slots_used;
    /* A counter that supplies the high bits of request numbers, so that a reused slot gets a new
     * number. */
    uint64_t generation;
    /* The frame of requests that is sent at the end of this event loop iteration. */
    struct buf out;
    uint64_t frame; /* Sequence number of the frame in `out`. */
    uint64_t link;  /* The connection on which the waiting requests were sent (cluster_link()). */
    /* A request must be sent again, so new ones wait for forward_resend() too. */
    bool has_unsent;
};

struct forwarding *forwarding_new(struct env *env)
{
    struct forwarding *f = mem_zalloc(sizeof *f);
    if (f != NULL) {
        /* Start at a random number, so that a response from before a restart matches no request. */
        env->ops->random(env, &f->generation, sizeof f->generation);
    }
    return f;
}

void forwarding_free(struct forwarding *f)
{
    if (f != NULL) {
        buf_free(&f->out);
        mem_free(f->slots);
        mem_free(f);
    }
}

/* ---- Slots ----------------------------------------------------------------- */

/* Adds a request to the table of forwarded requests, and assigns it a number, which the leader
 * repeats in the response. Returns false if the table is full. */
static bool acquire_slot(struct forwarding *f, struct pending *p)
{
    /* Try to grow the table once it is half full. If that fails, any free slot is still usable. */
    if (f->slots_used * 2 >= f->slots_count) {
        uint32_t new_count = f->slots_count == 0 ? SLOTS_INITIAL : f->slots_count * 2;
        struct pending **slots =
            new_count > SLOTS_MAX ? NULL : mem_realloc(f->slots, new_count * sizeof *slots);
        if (slots == NULL && f->slots_used == f->slots_count) {
            return false;
        }
        if (slots != NULL) {
            memset(slots + f->slots_count, 0, (new_count - f->slots_count) * sizeof *slots);
            f->slots = slots;
            f->slots_count = new_count;
        }
    }
    /* Search for a free slot, starting after the one that was assigned last. The table's size is a
     * power of two, so the mask makes the search wrap around. */
    uint32_t at = f->slots_hint;
    while (f->slots[at & (f->slots_count - 1)] != NULL) {
        at++;
    }
    at &= f->slots_count - 1;
    f->slots_hint = at + 1;
    f->slots[at] = p;
    f->slots_used++;
    /* The request number has a counter in its high bits and the slot in its low bits. Skip the
     * value FACTS_NUMBER, which the protocol reserves for response metadata. */
    do {
        p->number = (++f->generation << SLOT_BITS) | at;
    } while (p->number == FACTS_NUMBER);
    return true;
}

static void release_slot(struct pending *p)
{
    struct forwarding *f = p->service->forwarding;
    uint32_t at = (uint32_t)(p->number & SLOT_MASK);
    ASSERT(at < f->slots_count && f->slots[at] == p);
    f->slots[at] = NULL;
    f->slots_used--;
}

/* Returns the forwarded request with this number, or NULL if it is no longer waiting. */
static struct pending *find_slot(const struct forwarding *f, uint64_t number)
{
    /* The low bits select the slot. Slots are reused, so the whole number must match too. */
    uint32_t at = (uint32_t)(number & SLOT_MASK);
    struct pending *p = at < f->slots_count ? f->slots[at] : NULL;
    return p != NULL && p->number == number ? p : NULL;
}

/* ---- Sending requests ---------------------------------------------------------- */

/* Encodes a guest ID or a staff role as an entry of the user's role list. The entry consists of the
 * byte `mark`, which tells it apart from ordinary roles, and the NUL-terminated `text`. */
static void put_marked_role(struct buf *b, char mark, const char *text)
{
    buf_put_varint(b, strlen(text) + 2); /* The length includes the `mark` byte and the NUL. */
    buf_put_u8(b, (uint8_t)mark);
    buf_put(b, text, strlen(text) + 1);
}

/* Encodes a user's name, access level and roles. A staff role or a guest ID is sent as an extra
 * entry of the role list. */
static void put_user(struct buf *b, const struct policy_user *user)
{
    bool send_guest = user->guest != NULL;
    /* `guest_share` holds the data for limiting unpaid seats per IP address. */
    bool send_share = send_guest && user->guest_share != NULL;
    bool send_spent = send_guest && user->guest_spent != 0;
    bool send_kind = send_guest || user->is_node || user->staff_role != STAFF_UNSET;
    size_t extra_entries = (send_kind ? 1u : 0u) + (send_share ? 1u : 0u) + (send_spent ? 1u : 0u);
    size_t role_count = 0;
    while (user->roles != NULL && user->roles[role_count] != NULL &&
           extra_entries + role_count < FORWARD_ROLES_MAX) {
        role_count++;
    }
    buf_put_span(b, user->name);
    buf_put_u8(b, (uint8_t)user->access);
    buf_put_varint(b, extra_entries + role_count);
    if (send_guest) {
        put_marked_role(b, FORWARD_GUEST_MARK, user->guest);
    } else if (user->is_node) {
        put_marked_role(b, FORWARD_NODE_MARK, "");
    } else if (extra_entries > 0) {
        put_marked_role(b, FORWARD_STAFF_MARK, staff_role_name(user->staff_role));
    }
    if (send_share) {
        put_marked_role(b, FORWARD_SHARE_MARK, user->guest_share);
    }
    if (send_spent) {
        put_marked_role(b, FORWARD_SPENT_MARK, (char[]){ (char)('0' + user->guest_spent), 0 });
    }
    for (size_t i = 0; i < role_count; i++) {
        buf_put_bytes(b, user->roles[i], strlen(user->roles[i]) + 1);
    }
}

/* Appends a request to the frame for the leader, and sets the time at which to resend the request.
 * If the frame has become large, it is sent immediately. */
static void put_request(struct forwarding *f, struct pending *p)
{
    struct buf *b = &f->out;
    uint64_t now = service_now(p->service);
    if (b->len == 0) {
        f->frame++;
        buf_put_u8(b, FRAME_REQUESTS);
    }
    buf_put_varint(b, p->number);
    put_user(b, &p->user);
    /* Send the time that is left until the deadline, but at least 1 ms. */
    buf_put_varint(b, p->deadline_ms > now ? p->deadline_ms - now : 1);
    buf_put_span(b, p->id);
    buf_put_varint(b, p->argc);
    for (size_t i = 0; i < p->argc; i++) {
        buf_put_span(b, p->argv[i]);
    }
    p->frame = f->frame;
    p->sent = true;
    /* The delay doubles with each resend, up to a limit. */
    int doublings = p->resends < RESEND_DOUBLINGS_MAX ? p->resends : RESEND_DOUBLINGS_MAX;
    p->resend_ms = now + ((uint64_t)RESEND_MS << doublings);
    if (b->len >= FORWARD_BYTES_SOFT) {
        forward_flush(p->service);
    }
}

/* Fails and frees a request that cannot be forwarded. A write whose earlier attempt may still
 * commit gets UNKNOWN instead of `e`. */
static void fail_unsent(struct pending *p, const struct error *e)
{
    if (p->may_be_in_log) {
        pending_respond_unknown(p, "the request could not be sent to the new leader");
    } else {
        pending_reject(p, e);
    }
    pending_free(p);
}

void forward_send(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    if (!p->is_read) {
        pending_make_id(p);
    }
    pending_set_state(p, PENDING_FORWARDED);
    p->resends = 0;
    p->sent = false;
    if (s->forwarding->slots_used == 0) {
        s->forwarding->link = cluster_link(s->cluster, s->leader);
        s->forwarding->has_unsent = false;
    }
    if (!acquire_slot(s->forwarding, p)) {
        (void)error_set(&e, ERR_BUSY,
                        "too many requests are waiting for the leader; nothing was done");
        fail_unsent(p, &e);
        return;
    }
    s->counters.forwarded++;
    if (!s->forwarding->has_unsent) {
        put_request(s->forwarding, p);
    }
}

/* Sets p->may_be_in_log if the request is a write that has already been sent to a leader. That
 * leader may have appended the write to its Raft log. */
static void mark_if_sent(struct pending *p)
{
    p->may_be_in_log = p->may_be_in_log || (p->sent && !p->is_read);
}

void forward_flush(struct service *s)
{
    struct forwarding *f = s->forwarding;
    if (f->out.len == 0) {
        return;
    }
    /* Earlier frames may have been lost with their connection. */
    bool is_same_link = f->link == cluster_link(s->cluster, s->leader);
    bool sent = is_same_link && !f->out.failed && cluster_send(s->cluster, s->leader, &f->out);
    buf_clear(&f->out);
    f->out.failed = false;
    for (uint32_t i = 0; !sent && i < f->slots_count; i++) {
        struct pending *p = f->slots[i];
        if (p != NULL && p->frame != f->frame && !is_same_link) {
            mark_if_sent(p);
        }
        if (p != NULL && (p->frame == f->frame || !is_same_link)) {
            p->sent = false;
            f->has_unsent = true;
        }
    }
}

void forward_requeue_all(struct service *s)
{
    struct forwarding *f = s->forwarding;
    for (uint32_t i = 0; i < f->slots_count && f->slots_used > 0; i++) {
        struct pending *p = f->slots[i];
        if (p == NULL) {
            continue;
        }
        release_slot(p);
        if (p->responded) {
            pending_free(p);
            continue;
        }
        mark_if_sent(p);
        pending_set_state(p, PENDING_QUEUED);
        pending_push(&s->queue, p);
    }
    buf_clear(&f->out);
}

void forward_resend(struct service *s, uint64_t now)
{
    struct forwarding *f = s->forwarding;
    if (f->slots_used == 0) {
        return;
    }
    const uint64_t link = cluster_link(s->cluster, s->leader);
    const bool is_new_link = link != f->link;
    f->link = link;
    f->has_unsent = link == 0;
    for (struct pending *p = pending_oldest(s), *next; p != NULL; p = next) {
        next = p->newer;
        if (p->state != PENDING_FORWARDED) {
            continue;
        }
        if (p->responded) { /* The request has failed or was cancelled. */
            release_slot(p);
            pending_free(p);
        } else if (!f->has_unsent && (is_new_link || !p->sent || now >= p->resend_ms)) {
            mark_if_sent(p); /* Remember if an earlier attempt might be in the leader's log. */
            /* Count this resend, so that put_request() doubles the delay before the next one. If
             * p->sent is false, this attempt does not count as a resend. */
            if (p->sent && p->resends < RESEND_DOUBLINGS_MAX) {
                p->resends++;
            }
            put_request(f, p);
        }
    }
}

/* ---- Responses from the leader ---------------------------------------------------- */

/* Copies `text` to `out` as a NUL-terminated string, truncated to fit into `cap` bytes. */
static void copy_text(char *out, size_t cap, struct span text)
{
    size_t n = text.len < cap - 1 ? text.len : cap - 1;
    memcpy(out, text.data, n);
    out[n] = 0;
}

struct leader_response {
    uint64_t number;
    unsigned outcome;
    struct span json, code, hint;
    struct span facts; /* The response's metadata, which the leader sends just before it. */
};

/* Decodes one response from the leader. Returns false if it is malformed. */
static bool read_response(struct reader *r, struct leader_response *a)
{
    a->number = reader_varint(r);
    a->outcome = reader_u8(r);
    switch (a->outcome) {
    case OUTCOME_OK: a->json = reader_bytes(r); break;
    case OUTCOME_ERROR:
        a->code = reader_bytes(r);
        (void)reader_bytes(r); /* The message. */
        a->hint = reader_bytes(r);
        (void)reader_bytes(r); /* The fields. */
        break;
    case OUTCOME_NOT_LEADER: break;
    default: return false;
    }
    return !r->failed;
}

/* Returns true if the error means that the leader was temporarily unable to evaluate the request.
 * In that case, the leader has not checked whether an earlier attempt succeeded. */
static bool is_temporary_failure(int code, uint64_t reason)
{
    return code == ERR_BUSY || code == ERR_NOSPACE || code == ERR_NOTREADY ||
           code == ERR_NOQUORUM || reason == REASON_OUT_OF_MEMORY;
}

/* Passes the leader's response to the client. `code` is the response's error code, or 0. */
static void deliver_response(struct pending *p, const struct leader_response *response, int code)
{
    struct error e;
    struct answer_facts facts = facts_read(response->facts);
    if (response->outcome == OUTCOME_OK) {
        pending_respond(p, &(struct answer){ .json = response->json,
                                             .index = facts.index,
                                             .facts = response->facts });
    } else if (p->may_be_in_log && is_temporary_failure(code, facts.reason)) {
        /* The retry failed, but an earlier attempt may have taken effect, so the outcome is
         * unknown. In this branch, ERR_INTERNAL always means that the leader ran out of memory. */
        char why[100];
        (void)snprintf(why, sizeof why, "the leader could not process the retry (%s)",
                       error_text(code == ERR_INTERNAL ? ERR_NOMEM : code));
        pending_respond_unknown(p, why);
    } else {
        e.code = code != 0 ? code : ERR_INTERNAL;
        e.reason = (int)facts.reason;
        e.values_count = 0;
        copy_text(e.message, sizeof e.message, facts.message);
        copy_text(e.hint, sizeof e.hint, response->hint);
        pending_respond(
            p, &(struct answer){
                   .code = e.code, .error = &e, .fields = facts.fields, .facts = response->facts });
    }
}

/* Completes the forwarded request that a response refers to. If the responding node was not the
 * leader or the outcome is unknown, the request is kept and sent again. */
static void handle_response(struct service *s, const struct leader_response *a)
{
    struct pending *p = find_slot(s->forwarding, a->number);
    if (p == NULL) {
        return; /* The request is finished, was cancelled, or predates a restart of this node. */
    }
    int code = a->outcome == OUTCOME_ERROR ? error_from_wire(a->code.data, a->code.len) : 0;
    /* p->responded is true if the client already has a response, or has cancelled the request. */
    if (!p->responded && (a->outcome == OUTCOME_NOT_LEADER || code == ERR_UNKNOWN)) {
        /* After UNKNOWN, a write may be in the old leader's log. */
        p->may_be_in_log = p->may_be_in_log || (code == ERR_UNKNOWN && !p->is_read);
        /* The request is sent again by the next service_tick(), or when the leader changes. */
        p->sent = false;
        s->forwarding->has_unsent = true;
        return;
    }
    release_slot(p);
    if (!p->responded) {
        deliver_response(p, a, code);
    }
    pending_free(p);
}

bool forward_receive_responses(struct service *s, const uint8_t *data, size_t len)
{
    struct reader r;
    reader_init(&r, data, len);
    struct span facts = { NULL, 0 };
    while (reader_left(&r) > 0) {
        struct leader_response a = { .facts = facts };
        if (!read_response(&r, &a)) {
            return false;
        }
        if (a.number == FACTS_NUMBER) {
            /* This record is not a response. It holds the next response's metadata (`facts`). */
            facts = a.json;
        } else {
            handle_response(s, &a);
            facts = span_make(NULL, 0);
        }
    }
    return true;
}
