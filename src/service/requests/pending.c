/* Manages pending requests: their pool, their state transitions, parsing and responding.
 *
 * Requests are allocated in blocks that are kept until shutdown, because QUEUE_REQUESTS_MAX bounds
 * their number and a busy node will need them again. A table lists the valid state transitions, and
 * any other transition fails an assertion.
 *
 * If the pool cannot grow, the client gets BUSY. */
#include "service/requests/pending.h"

#include <string.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/mem.h"
#include "command/permission.h"
#include "policy/plugins/plugin_access.h"
#include "service/service_impl.h"

#define POOL_REQUESTS 256 /* Number of requests allocated in one block. */

#define TICK_MS      100
/* The timer that checks deadlines scans all requests, so it uses this longer interval when more
 * than TICK_MANY are pending. */
#define TICK_LONG_MS 500
#define TICK_MANY    8192

/* A freed request keeps the buffers of its parsed call, because the next request is probably
 * similar. The buffers are not kept if they are larger than CALL_BYTES_KEPT, or if more than
 * CALLS_KEPT requests are pending. */
#define CALL_BYTES_KEPT 4096
#define CALLS_KEPT      4096

struct pending_block {
    struct pending_block *next;
    struct pending requests[POOL_REQUESTS];
};

struct pending_pool {
    struct pending *free;
    struct pending_block *blocks;
    DEQUE(struct pending) all;
    size_t count;                   /* Number of requests in `all`. */
    uint64_t id_prefix, id_counter; /* Random prefix and counter for generated request IDs. */
    struct permitted_calls permitted;
};

#define TO(state) (1u << (state))

static const unsigned transitions[PENDING_STATES] = {
    /* A new request starts in PENDING_FREE and can be freed straight from that state. This happens
     * if the request was forwarded to this node after the node stopped being the leader. */
    [PENDING_FREE] = TO(PENDING_QUEUED) | TO(PENDING_READ) | TO(PENDING_NODE) | TO(PENDING_FREE),
    [PENDING_QUEUED] =
        TO(PENDING_FREE) | TO(PENDING_FLIGHT) | TO(PENDING_FORWARDED) | TO(PENDING_READ),
    [PENDING_FLIGHT] = TO(PENDING_FREE) | TO(PENDING_QUEUED),
    [PENDING_FORWARDED] = TO(PENDING_FREE) | TO(PENDING_QUEUED) | TO(PENDING_READ),
    [PENDING_READ] = TO(PENDING_FREE) | TO(PENDING_FLIGHT) | TO(PENDING_CONFIRMING) |
                     TO(PENDING_INDEX) | TO(PENDING_FORWARDED) | TO(PENDING_QUEUED),
    [PENDING_CONFIRMING] =
        TO(PENDING_FREE) | TO(PENDING_READ) | TO(PENDING_QUEUED) | TO(PENDING_FORWARDED),
    [PENDING_INDEX] = TO(PENDING_FREE) | TO(PENDING_READ),
    [PENDING_NODE] = TO(PENDING_FREE),
};

void pending_set_state(struct pending *p, enum pending_state to)
{
    ASSERT((transitions[p->state] & TO(to)) != 0);
    p->state = (uint8_t)to;
}

/* ---- The pool ------------------------------------------------------------------- */

struct pending_pool *pending_pool_new(struct env *env)
{
    struct pending_pool *pool = mem_zalloc(sizeof *pool);
    if (pool != NULL) {
        env->ops->random(env, &pool->id_prefix, sizeof pool->id_prefix);
    }
    return pool;
}

void pending_pool_free(struct pending_pool *pool)
{
    if (pool == NULL) {
        return;
    }
    while (pool->blocks != NULL) {
        struct pending_block *block = pool->blocks;
        pool->blocks = block->next;
        for (size_t i = 0; i < POOL_REQUESTS; i++) {
            call_free(&block->requests[i].call);
        }
        mem_free(block);
    }
    mem_free(pool);
}

size_t pending_count(const struct service *s) { return s->pool->count; }

struct pending *pending_newest(const struct service *s) { return s->pool->all.last; }

struct pending *pending_oldest(const struct service *s) { return s->pool->all.first; }

void pending_restore_order(struct service *s)
{
    for (struct pending *p; (p = pending_pop(&s->queue)) != NULL;) {
        p->is_sorted = true;
    }
    for (struct pending *p = pending_oldest(s); p != NULL; p = p->newer) {
        if (p->is_sorted) {
            p->is_sorted = false;
            pending_push(&s->queue, p);
        }
    }
}

/* Adds POOL_REQUESTS free requests to the pool. Returns false if memory runs out. */
static bool add_block(struct pending_pool *pool)
{
    struct pending_block *block = mem_zalloc(sizeof *block);
    if (block == NULL) {
        return false;
    }
    block->next = pool->blocks;
    pool->blocks = block;
    for (size_t i = POOL_REQUESTS; i-- > 0;) {
        block->requests[i].next = pool->free;
        pool->free = &block->requests[i];
    }
    return true;
}

struct pending *pending_new(struct service *s, const struct pending_origin *origin)
{
    struct pending_pool *pool = s->pool;
    if (pool->free == NULL && !add_block(pool)) {
        return NULL;
    }
    struct pending *p = pool->free;
    pool->free = p->next;
    /* Clear everything except the last members, `id_text` and `call`, whose buffers are reused. */
    memset(p, 0, offsetof(struct pending, id_text));
    p->service = s;
    p->origin = origin;
    DEQUE_APPEND(&pool->all, p);
    pool->count++;
    return p;
}

void pending_free(struct pending *p)
{
    struct pending_pool *pool = p->service->pool;
    pending_set_state(p, PENDING_FREE);
    /* Keep the argument buffers for reuse, unless they are large or many requests are pending. */
    if (p->call.arena.cap + p->call.argv.cap > CALL_BYTES_KEPT || pool->count > CALLS_KEPT) {
        call_free(&p->call);
    }
    if (p->r != NULL) {
        p->r->impl = NULL;
    }
    if (p->args != NULL) {
        shared_args_unref(p->args);
    }
    DEQUE_UNLINK(&pool->all, p);
    pool->count--;
    p->next = pool->free;
    pool->free = p;
}

/* ---- Lists ----------------------------------------------------------------------- */

void pending_push(struct pending_list *l, struct pending *p) { QUEUE_PUSH(l, p, next); }

void pending_push_front(struct pending_list *l, struct pending *p)
{
    p->next = l->first;
    l->first = p;
    if (l->last == NULL) {
        l->last = p;
    }
}

void pending_move_to_front(struct pending_list *to, struct pending_list *from)
{
    if (from->first != NULL) {
        from->last->next = to->first;
        to->last = to->first != NULL ? to->last : from->last;
        to->first = from->first;
        *from = (struct pending_list){ 0 };
    }
}

struct pending *pending_pop(struct pending_list *l)
{
    struct pending *p = l->first;
    if (p != NULL) {
        QUEUE_POP(l, next);
        p->next = NULL;
    }
    return p;
}

void service_start_tick(struct service *s)
{
    if (!s->ticking) {
        s->ticking = true;
        s->env->ops->timer_start(s->tick, pending_count(s) > TICK_MANY ? TICK_LONG_MS : TICK_MS);
    }
}

bool pending_reject_if_forwarded(struct pending *p)
{
    if (p->origin->reject_as_not_leader == NULL) {
        return false;
    }
    if (!p->responded) {
        p->responded = true;
        p->origin->reject_as_not_leader(p);
    }
    pending_free(p);
    return true;
}

void pending_route(struct pending *p)
{
    struct service *s = p->service;
    if (!service_leads(s) && pending_reject_if_forwarded(p)) {
        return;
    }
    if (p->is_read) {
        pending_set_state(p, PENDING_READ);
        pending_push(&s->reads, p);
    } else {
        pending_set_state(p, PENDING_QUEUED);
        pending_push(&s->queue, p);
    }
    service_start_tick(s);
    service_wake(s);
}

/* ---- Parsing ---------------------------------------------------------------------- */

/* Returns 0 if the request's user or plugin may run the command, and an error otherwise. */
static int check_access(const struct pending *p, const struct command_def *def, struct error *e)
{
    const struct policy_user *user = &p->user;
    if (user_is_plugin(user)) {
        struct service *s = p->service;
        return plugin_check_repeated_call(&s->pool->permitted, cluster_store(s->cluster),
                                          s->registry, user, def, e);
    }
    return user_check_command(user, def, e);
}

int pending_parse(struct pending *p, struct error *e)
{
    const struct registry *r = p->service->registry;
    /* Skip the work if the request was already parsed and the command registry has not changed
     * since then. p->parsed is 0 if the request has not been parsed successfully. */
    if (p->parsed != 0 && p->parsed == registry_changes(r)) {
        return 0;
    }
    p->parsed = 0;
    int rc = call_parse(r, p->argc, p->argv, &p->call, e);
    if (rc == 0) {
        rc = check_access(p, p->call.def, e);
    }
    if (rc == 0) {
        /* A run stores responses as JSON. */
        p->call.wants_values = p->r != NULL && p->r->wants_values && p->call.run.len == 0;
        p->parsed = registry_changes(r);
    }
    return rc;
}

const struct command_def *pending_find_command(struct pending *p, struct error *e)
{
    if (pending_parse(p, e) == 0) {
        return p->call.def;
    }
    /* pending_parse() has set `e`. Look up the command by its name alone. */
    const struct command_def *def =
        p->argc > 0 ? registry_find(p->service->registry, p->argv[0]) : NULL;
    return def != NULL && check_access(p, def, e) == 0 ? def : NULL;
}

/* ---- Responses -------------------------------------------------------------------- */

void pending_respond(struct pending *p, const struct answer *a)
{
    struct service *s = p->service;
    if (p->responded) {
        return;
    }
    p->responded = true;
    if (a->code == 0) {
        s->counters.granted++;
    } else if (a->code == ERR_UNKNOWN) {
        s->counters.unknown++;
    } else {
        s->counters.refused++;
    }
    /* Report the latency if the request came from a local client. While a group of responses is
     * being sent, s->responding_ns holds the current time, which saves reading the clock for each
     * one. */
    if (p->r != NULL && !p->r->unlisted) {
        uint64_t now = s->responding_ns != 0 ? s->responding_ns : s->env->ops->mono_ns(s->env);
        const char *command = p->parsed != 0 ? p->call.def->name : "";
        uint64_t latency_ns = now > p->begun_ns ? now - p->begun_ns : 0;
        notify_answered(s, command, a->code, latency_ns);
    }
    if (a->code == ERR_INTERNAL && p->user.guest != NULL) {
        /* The message quotes the venue's code, and the hint is for its operator. */
        struct error e;
        (void)error_set(&e, ERR_INTERNAL, "the request failed");
        error_hint(&e, "try again later, or contact the box office");
        p->origin->respond(p, &(struct answer){ .code = e.code, .error = &e });
        return;
    }
    p->origin->respond(p, a);
}

void pending_reject(struct pending *p, const struct error *e)
{
    pending_respond(p, &(struct answer){ .code = e->code, .error = e });
}

void pending_respond_unknown(struct pending *p, const char *why)
{
    struct error e;
    (void)error_set(&e, ERR_UNKNOWN, "%s: the outcome is unknown", why);
    error_hint(
        &e,
        "retry with the same --request ID (it takes effect at most once), or check with `orders`");
    pending_reject(p, &e);
}

void pending_make_id(struct pending *p)
{
    static const char digits[] = "0123456789abcdefghjkmnpqrstvwxyz";
    struct pending_pool *pool = p->service->pool;
    if (p->id.len > 0) {
        return;
    }
    size_t n = 0;
    /* The 64-bit prefix needs 13 digits of 5 bits. The lowest digit is written first. */
    for (uint64_t v = pool->id_prefix; n < 13; v >>= 5) {
        p->id_text[n++] = digits[v & 31];
    }
    p->id_text[n++] = '.';
    uint64_t v = ++pool->id_counter;
    do {
        p->id_text[n++] = digits[v & 31];
        v >>= 5;
    } while (v != 0);
    p->id = span_make(p->id_text, n);
}

/* ---- Copied arguments ----------------------------------------------------------------- */

struct shared_args *shared_args_new(const uint8_t *data, size_t len, size_t spans, size_t roles)
{
    struct shared_args *args = mem_zalloc(sizeof *args);
    if (args == NULL) {
        return NULL;
    }
    args->refs = 1;
    /* The extra element avoids an allocation of zero bytes. */
    args->spans = mem_alloc((spans + 1) * sizeof *args->spans);
    args->roles = mem_alloc((roles + 1) * sizeof *args->roles);
    buf_put(&args->bytes, data, len);
    if (args->spans == NULL || args->roles == NULL || args->bytes.failed) {
        shared_args_unref(args);
        return NULL;
    }
    return args;
}

void shared_args_unref(struct shared_args *args)
{
    if (--args->refs == 0) {
        buf_free(&args->bytes);
        mem_free(args->spans);
        mem_free(args->roles);
        mem_free(args);
    }
}
