/* Requests that this node sends to the leader, and the leader's answers.
 *
 * All requests that leave in one turn of the loop are one frame, and so are all answers. A request
 * is filed here under a number until its answer has come.
 *
 *   frame    = u8 kind, record ...
 *   REQUESTS   number user access roles left_ms id argc arg...     (varints, bytes, u8)
 *   ANSWERS    number verdict ...
 *              ANSWERED json | REFUSED code message hint fields | BACK
 *
 * The leader puts the facts of each response (command/answer_facts.h) in front of it, as an
 * ANSWERED record for FACTS_NUMBER. An old follower ignores that record, because it has no such
 * request. A response without that record is from an old leader: see released_leader.h.
 *
 * How it fails. The link is down: the frame is dropped, and the tick sends its requests again. No
 * answer comes: they are sent again to the same leader, at growing intervals, until the deadline.
 * The leader changes: everything is taken back and sent to the new one. BACK (that node does not
 * lead): sent again by the tick or when the leader changes. UNKNOWN from a leader that lost its
 * office: sent again, since the request id settles what became of it.
 *
 * Always true: a write is forwarded only under a request id, and always under the same one. An
 * answer counts only for the number that it names, and only once. */
#include "service/requests/forwarding/forward.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "service/requests/forwarding/released_leader.h"

#define SLOT_BITS 17 /* more slots than QUEUE_REQUESTS_MAX */
#define SLOTS_MAX (1u << SLOT_BITS)
#define SLOT_MASK (SLOTS_MAX - 1)

struct forwarding {
    struct pending **slots; /* by the low bits of their number */
    uint32_t slots_count, slots_hint, slots_used;
    uint64_t generation; /* high bits of the newest number */
    struct buf out;      /* requests to the leader, sent at the end of the turn */
    uint64_t frame;      /* number of the frame that `out` becomes */
};

struct forwarding *forwarding_new(struct env *env)
{
    struct forwarding *f = mem_zalloc(sizeof *f);
    if (f != NULL) {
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

static bool take_slot(struct forwarding *f, struct pending *p)
{
    if (f->slots_used * 2 >= f->slots_count) {
        uint32_t more = f->slots_count == 0 ? 1024 : f->slots_count * 2;
        struct pending **slots =
            more > SLOTS_MAX ? NULL : mem_realloc(f->slots, more * sizeof *slots);
        if (slots == NULL && f->slots_used == f->slots_count) {
            return false;
        }
        if (slots != NULL) {
            memset(slots + f->slots_count, 0, (more - f->slots_count) * sizeof *slots);
            f->slots = slots;
            f->slots_count = more;
        }
    }
    uint32_t at = f->slots_hint;
    while (f->slots[at & (f->slots_count - 1)] != NULL) {
        at++;
    }
    at &= f->slots_count - 1;
    f->slots_hint = at + 1;
    f->slots[at] = p;
    f->slots_used++;
    do {
        p->number = (++f->generation << SLOT_BITS) | at;
    } while (p->number == FACTS_NUMBER);
    return true;
}

static void leave_slot(struct pending *p)
{
    struct forwarding *f = p->service->forwarding;
    uint32_t at = (uint32_t)(p->number & SLOT_MASK);
    ASSERT(at < f->slots_count && f->slots[at] == p);
    f->slots[at] = NULL;
    f->slots_used--;
}

static struct pending *find_slot(const struct forwarding *f, uint64_t number)
{
    uint32_t at = (uint32_t)(number & SLOT_MASK);
    struct pending *p = at < f->slots_count ? f->slots[at] : NULL;
    return p != NULL && p->number == number ? p : NULL;
}

/* ---- Sending requests ---------------------------------------------------------- */

static void put_user(struct buf *b, const struct policy_user *user)
{
    size_t roles = 0;
    while (user->roles != NULL && user->roles[roles] != NULL && roles < FORWARD_ROLES_MAX) {
        roles++;
    }
    buf_put_span(b, user->name);
    buf_put_u8(b, (uint8_t)user->access);
    buf_put_varint(b, roles);
    for (size_t i = 0; i < roles; i++) {
        buf_put_bytes(b, user->roles[i], strlen(user->roles[i]) + 1);
    }
}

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
    buf_put_varint(b, p->deadline_ms > now ? p->deadline_ms - now : 1);
    buf_put_span(b, p->id);
    buf_put_varint(b, p->argc);
    for (size_t i = 0; i < p->argc; i++) {
        buf_put_span(b, p->argv[i]);
    }
    p->frame = f->frame;
    p->sent = true;
    p->resend_ms = now + ((uint64_t)RESEND_MS << (p->resends < 4 ? p->resends : 4));
    if (b->len >= FORWARD_BYTES_SOFT) {
        forward_flush(p->service);
    }
}

void forward_send(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    if (!p->is_read) {
        pending_make_id(p);
    }
    pending_move(p, PENDING_FORWARDED);
    p->resends = 0;
    p->sent = false;
    if (!take_slot(s->forwarding, p)) {
        (void)error_set(&e, ERR_BUSY, "too many requests wait for the leader; nothing was done");
        pending_refuse(p, &e);
        pending_free(p);
        return;
    }
    s->counters.forwarded++;
    put_request(s->forwarding, p);
}

void forward_flush(struct service *s)
{
    struct forwarding *f = s->forwarding;
    if (f->out.len == 0) {
        return;
    }
    bool ok = !f->out.failed && s->leader[0] != 0 && cluster_send(s->cluster, s->leader, &f->out);
    buf_clear(&f->out);
    f->out.failed = false;
    for (uint32_t i = 0; !ok && i < f->slots_count; i++) {
        if (f->slots[i] != NULL && f->slots[i]->frame == f->frame) {
            f->slots[i]->sent = false;
        }
    }
}

/* Its outcome may be in a log once a frame has left with it. */
static void note_sent(struct pending *p) { p->maybe = p->maybe || (p->sent && !p->is_read); }

void forward_take_back(struct service *s)
{
    struct forwarding *f = s->forwarding;
    for (uint32_t i = 0; i < f->slots_count && f->slots_used > 0; i++) {
        struct pending *p = f->slots[i];
        if (p == NULL) {
            continue;
        }
        leave_slot(p);
        if (p->answered) {
            pending_free(p);
            continue;
        }
        note_sent(p);
        pending_move(p, PENDING_QUEUED);
        pending_push(&s->queue, p);
    }
    buf_clear(&f->out);
}

void forward_resend(struct service *s, uint64_t now)
{
    struct forwarding *f = s->forwarding;
    uint32_t left = f->slots_used;
    for (uint32_t i = 0; i < f->slots_count && left > 0; i++) {
        struct pending *p = f->slots[i];
        if (p == NULL) {
            continue;
        }
        left--;
        if (p->answered) {
            leave_slot(p);
            pending_free(p);
        } else if (s->leader[0] != 0 && (!p->sent || now >= p->resend_ms)) {
            note_sent(p);
            p->resends = p->sent && p->resends < 4 ? (uint8_t)(p->resends + 1) : p->resends;
            put_request(f, p);
        }
    }
}

/* ---- Answers of the leader -------------------------------------------------------- */

static void copy_text(char *out, size_t cap, struct span text)
{
    size_t n = text.len < cap - 1 ? text.len : cap - 1;
    memcpy(out, text.data, n);
    out[n] = 0;
}

struct leader_answer {
    uint64_t number;
    unsigned verdict;
    struct span json, code, message, hint, fields;
    struct span facts; /* of the preceding record; data is NULL if there was none */
};

static bool read_answer(struct reader *r, struct leader_answer *a)
{
    a->number = reader_varint(r);
    a->verdict = reader_u8(r);
    switch (a->verdict) {
    case ANSWERED: a->json = reader_bytes(r); break;
    case REFUSED:
        a->code = reader_bytes(r);
        a->message = reader_bytes(r);
        a->hint = reader_bytes(r);
        a->fields = reader_bytes(r);
        break;
    case BACK: break;
    default: return false;
    }
    return !r->failed;
}

static void deliver_answer(struct pending *p, const struct leader_answer *a, int code)
{
    struct buf recovered = BUF_INIT;
    struct span encoded = a->facts;
    struct error e;
    if (encoded.data == NULL) {
        if (a->verdict == ANSWERED) {
            released_leader_result(&recovered, a->json);
        } else {
            released_leader_error(&recovered, code, a->message, a->hint, a->fields);
        }
        encoded = buf_span(&recovered);
    }
    struct answer_facts facts = facts_read(encoded);
    if (recovered.failed) {
        pending_answer_unknown(p, "out of memory for the response");
    } else if (a->verdict == ANSWERED) {
        pending_answer(p,
                       &(struct answer){ .json = a->json, .index = facts.index, .facts = encoded });
    } else {
        e.code = code != 0 ? code : ERR_INTERNAL;
        e.reason = (int)facts.reason;
        copy_text(e.message, sizeof e.message, facts.message);
        copy_text(e.hint, sizeof e.hint, a->hint);
        pending_answer(p,
                       &(struct answer){
                           .code = e.code, .error = &e, .fields = facts.fields, .facts = encoded });
    }
    buf_free(&recovered);
}

static void take_answer(struct service *s, const struct leader_answer *a)
{
    struct pending *p = find_slot(s->forwarding, a->number);
    if (p == NULL) {
        return; /* answered already, canceled, or of an earlier life of this node */
    }
    int code = a->verdict == REFUSED ? error_from_wire(a->code.data, a->code.len) : 0;
    if (!p->answered && (a->verdict == BACK || code == ERR_UNKNOWN)) {
        p->maybe = p->maybe || (code == ERR_UNKNOWN && !p->is_read);
        p->sent = false; /* the tick or a new leader sends it again */
        return;
    }
    leave_slot(p);
    if (!p->answered) {
        deliver_answer(p, a, code);
    }
    pending_free(p);
}

bool forward_take_answers(struct service *s, const uint8_t *data, size_t len)
{
    struct reader r;
    reader_init(&r, data, len);
    struct span facts = { NULL, 0 };
    while (reader_left(&r) > 0) {
        struct leader_answer a = { .facts = facts };
        if (!read_answer(&r, &a)) {
            return false;
        }
        if (a.number == FACTS_NUMBER) {
            facts = a.json;
        } else {
            take_answer(s, &a);
            facts = span_make(NULL, 0);
        }
    }
    return true;
}
