/* Implements Redis's MULTI, EXEC, DISCARD and WATCH. Many client libraries wrap their pipelines in
 * MULTI and EXEC.
 *
 *   MULTI -> +OK; each request -> +QUEUED or an error; EXEC -> an array of their responses
 *
 * EXEC runs the requests in order, and each has its own result. Without WATCH, other clients'
 * requests may run between them. If any request could not be queued, none is run (EXECABORT). That
 * includes exceeding MULTI_REQUESTS_MAX or REQUEST_BYTES_MAX.
 *
 * WATCH asks the leader for its log index. EXEC then sends the cluster commands to the leader as
 * one transaction (service/requests/transaction.h), and returns null if an event has changed since
 * that index. Verbs and node commands run afterwards, on this node. The connection parses nothing
 * while WATCH or EXEC waits for the leader. If the leader is too old for transactions, this node
 * checks the events against its own state. */
#include <string.h>

#include "base/mem.h"
#include "net/resp/verbs.h"
#include "service/watching/request_feed.h"

static void exec_watched(struct resp_conn *c, struct resp_request *x);

static void unwatch(struct resp_conn *c)
{
    while (c->multi.guards != NULL) {
        struct guard *g = c->multi.guards;
        c->multi.guards = g->next;
        mem_free(g);
    }
}

/* Resets the MULTI and WATCH state and returns the queued requests. The caller must run or free
 * them. */
static struct resp_request *take_queue(struct resp_conn *c)
{
    struct resp_request *list = c->multi.first;
    unwatch(c);
    c->multi = (struct multi){ 0 };
    return list;
}

void multi_free(struct resp_conn *c) { requests_free(c->server, take_queue(c)); }

void multi_begin(struct resp_conn *c, struct resp_request *x)
{
    if (c->multi.open) {
        verb_fail(x, ERR_BADARG, "EXEC or DISCARD first", "MULTI calls can not be nested");
        return;
    }
    c->multi.open = true;
    verb_ok(x);
}

void multi_discard(struct resp_conn *c, struct resp_request *x)
{
    if (!c->multi.open) {
        verb_fail(x, ERR_BADARG, "MULTI begins one", "DISCARD without MULTI");
        return;
    }
    multi_free(c);
    verb_ok(x);
}

void multi_exec(struct resp_conn *c, struct resp_request *x)
{
    if (!c->multi.open) {
        verb_fail(x, ERR_BADARG, "MULTI begins one", "EXEC without MULTI");
    } else if (c->multi.failed) {
        multi_free(c);
        buf_put_str(answer_out(x), "-EXECABORT Transaction discarded because of previous errors; "
                                   "nothing was done\r\n");
        answer_done(x);
    } else if (c->multi.guards != NULL) {
        exec_watched(c, x);
    } else {
        size_t count = c->multi.count;
        parts_begin(c, x, take_queue(c), count);
    }
}

/* ---- Queueing ----------------------------------------------------------------------- */

static int check_command(struct resp_conn *c, const struct resp_request *x, struct error *e)
{
    const struct registry *r = service_registry(c->server->o.service);
    struct call call;
    memset(&call, 0, sizeof call);
    int rc = call_parse(r, x->argc, x->argv, &call, e);
    if (rc == 0) {
        rc = verb_check_access(c, call.def->name, call.def->access, e);
    }
    call_free(&call);
    return rc;
}

static int check(struct resp_conn *c, const struct resp_request *x, const struct resp_verb *v,
                 struct error *e)
{
    const struct multi *m = &c->multi;
    error_clear(e);
    if (m->count >= MULTI_REQUESTS_MAX || m->bytes + x->words.len > REQUEST_BYTES_MAX) {
        (void)error_set(e, ERR_TOOBIG, "more than fits between MULTI and EXEC: %d requests, 16 MiB",
                        MULTI_REQUESTS_MAX);
        error_hint(e, "send less at once, or without MULTI");
        return e->code;
    }
    if (v == NULL) {
        return check_command(c, x, e);
    }
    if ((v->flags & VERB_QUEUED) == 0) {
        (void)error_set(e, ERR_BADARG, "%s is not allowed between MULTI and EXEC", v->name);
        error_hint(e, "send it before MULTI");
        return e->code;
    }
    return verb_check(c, v, x, e);
}

void multi_queue(struct resp_conn *c, struct resp_request *x, const struct resp_verb *v)
{
    struct multi *m = &c->multi;
    struct error e;
    struct resp_request *kept = NULL;
    if (check(c, x, v, &e) != 0 || (kept = request_new(c->server)) == NULL) {
        if (e.code == 0) {
            (void)error_set(&e, ERR_NOMEM, "out of memory");
        }
        m->failed = true;
        verb_error(x, &e);
        return;
    }
    request_swap_words(kept, x);
    if (m->first == NULL) {
        m->first = kept;
    } else {
        *m->end = kept;
    }
    m->end = &kept->next;
    m->count++;
    m->bytes += kept->words.len;
    put_simple(answer_out(x), "QUEUED");
    answer_done(x);
}

/* ---- WATCH --------------------------------------------------------------------------- */

static struct span event_of(const struct guard *g) { return span_make(g->event, g->event_len); }

static const struct store *local_store(const struct resp_conn *c)
{
    return cluster_store(service_cluster(c->server->o.service));
}

/* Replaces the arguments of `x` with the encoded transaction and submits it. Frees `encoded`. */
static void submit(struct resp_conn *c, struct resp_request *x, struct buf *encoded, request_cb cb)
{
    x->argc = 0;
    buf_clear(&x->words);
    bool made = !encoded->failed && request_add_word(x, span_of(TRANSACTION_COMMAND)) &&
                request_add_word(x, buf_span(encoded));
    buf_free(encoded);
    if (!made) {
        resp_conn_kill(c);
        return;
    }
    request_words(x);
    verb_prepare(c, x, 0);
    x->request.cb = cb;
    c->multi.waiting = true;
    service_submit_transaction(c->server->o.service, &x->request);
}

/* Handles the leader's response to WATCH. The guards that this WATCH added are first in the list.
 * After an error they stay in a failing state, so a client that ignores the error cannot run its
 * transaction unguarded. */
static void on_watched(struct request *r, const struct answer *a)
{
    struct resp_request *x = r->arg;
    struct resp_conn *c = x->conn;
    bool old_leader = transaction_is_unsupported(a->code);
    size_t at = 1;
    for (struct guard *g = c->multi.guards; g != NULL && g->fresh; g = g->next, at++) {
        g->fresh = false;
        if (old_leader) {
            uint64_t index = store_index(local_store(c));
            g->known.index = index > c->seen_index ? index : c->seen_index;
            g->known.exists = store_event(local_store(c), event_of(g)) != NULL;
        } else if (a->code == 0 && at < a->json.len) {
            g->known = (struct event_guard){ a->index, a->json.data[at] != 0 };
        }
    }
    c->multi.waiting = false;
    if (a->code == 0 || old_leader) {
        verb_ok(x);
    } else {
        verb_error(x, a->error);
    }
}

static bool add_guard(struct resp_conn *c, struct span event)
{
    struct guard *g = mem_alloc(sizeof *g + event.len);
    if (g == NULL) {
        return false;
    }
    *g = (struct guard){ .next = c->multi.guards,
                         .known = { .index = 0, .exists = true },
                         .fresh = true,
                         .event_len = event.len };
    memcpy(g->event, event.data, event.len);
    c->multi.guards = g;
    return true;
}

void multi_watch(struct resp_conn *c, struct resp_request *x)
{
    struct buf encoded = BUF_INIT;
    struct span event;
    size_t count = 0;
    if (c->multi.open) {
        verb_fail(x, ERR_BADARG, "send it before MULTI", "WATCH inside MULTI is not allowed");
        return;
    }
    for (const struct guard *g = c->multi.guards; g != NULL; g = g->next) {
        count++;
    }
    if (count + x->argc - 1 > SUBSCRIPTIONS_MAX) {
        verb_fail(x, ERR_LIMIT, "UNWATCH first", "at most %d events are watched",
                  SUBSCRIPTIONS_MAX);
        return;
    }
    for (size_t i = 1; i < x->argc; i++) {
        if (!push_event(x->argv[i], &event)) {
            verb_fail(x, ERR_BADARG, "usage: WATCH event:ID...",
                      "what can be watched is called event:ID");
            return;
        }
    }
    for (size_t i = 1; i < x->argc; i++) {
        (void)push_event(x->argv[i], &event);
        encoded.failed = encoded.failed || !add_guard(c, event);
    }
    for (const struct guard *g = c->multi.guards; g != NULL && g->fresh; g = g->next) {
        transaction_put_guard(&encoded, event_of(g), EVENT_GUARD_NONE);
    }
    submit(c, x, &encoded, on_watched);
}

void multi_unwatch(struct resp_conn *c, struct resp_request *x)
{
    unwatch(c);
    verb_ok(x);
}

/* ---- EXEC after WATCH ---------------------------------------------------------------- */

static bool guards_hold_here(const struct resp_conn *c)
{
    const struct guard *g = c->multi.guards;
    while (g != NULL && event_guard_holds(g->known, local_store(c), event_of(g))) {
        g = g->next;
    }
    return g == NULL;
}

/* Copies the leader's results into the responses of the parts that it ran. */
static void take_results(struct resp_request *x, struct span results)
{
    struct reader r;
    reader_init(&r, results.data + 1, results.len - 1);
    for (struct resp_request *part = x->next; part != NULL; part = part->next) {
        if (!part->part || !part->at_leader) {
            continue;
        }
        bool ok = reader_u8(&r) != 0;
        struct span text = reader_bytes(&r);
        if (ok) {
            put_bulk(&part->answer, text);
        } else {
            buf_printf(&part->answer, "-%.*s\r\n", SPAN_ARG(text));
        }
        part->state = REQUEST_DONE;
        x->conn->repeats.settled = x->conn->repeats.settled || part->write;
    }
}

/* Handles the leader's response to a watched EXEC. All parts queued after the EXEC belong to it,
 * because parsing was paused while it waited. */
static void on_executed(struct request *r, const struct answer *a)
{
    struct resp_request *x = r->arg;
    struct resp_conn *c = x->conn;
    bool old_leader = transaction_is_unsupported(a->code);
    int outcome = a->code == 0 && a->json.len > 0 ? a->json.data[0] : TRANSACTION_BROKEN;
    bool runs = old_leader ? guards_hold_here(c) : outcome != TRANSACTION_BROKEN;
    size_t count = 0;
    multi_free(c);
    if (outcome == TRANSACTION_RAN) {
        take_results(x, a->json);
    }
    for (struct resp_request *part = x->next; part != NULL; part = part->next) {
        count += part->part;
        if (part->part && !runs) {
            part->state = REQUEST_DONE; /* The part is dropped without a response. */
        } else if (part->state == REQUEST_HELD && c->held == NULL) {
            c->held = part;
        }
    }
    if (runs) {
        put_array(answer_out(x), count);
    } else if (a->code == 0 || old_leader) {
        buf_put_str(answer_out(x), c->resp3 ? "_\r\n" : "*-1\r\n");
    } else {
        put_error(answer_out(x), a->error);
    }
    answer_done(x);
}

/* Adds a part to the transaction if it is a command that the leader can run. */
static void encode_part(struct resp_conn *c, struct resp_request *part, struct buf *encoded)
{
    const struct resp_verb *v = verb_find(c, part);
    size_t skip = v != NULL && v->run == console_call ? 1 : 0;
    const struct command_def *def =
        v == NULL || skip > 0
            ? registry_find(service_registry(c->server->o.service), part->argv[skip])
            : NULL;
    part->at_leader = def != NULL && def->kind == COMMAND_TRANSACTION;
    if (part->at_leader) {
        verb_prepare(c, part, skip);
        request_feed_tell(c->server->o.service, &part->request);
        transaction_put_command(encoded, part->request.argv, part->request.argc);
    }
}

static void exec_watched(struct resp_conn *c, struct resp_request *x)
{
    struct buf encoded = BUF_INIT;
    for (const struct guard *g = c->multi.guards; g != NULL; g = g->next) {
        transaction_put_guard(&encoded, event_of(g), g->known);
    }
    while (c->multi.first != NULL) {
        struct resp_request *part = c->multi.first;
        c->multi.first = part->next;
        request_append(c, part);
        encode_part(c, part, &encoded);
        part->part = true;
        part->state = REQUEST_HELD;
    }
    submit(c, x, &encoded, on_executed);
}
