/* Evaluates queued requests and adds their transactions to the open log entry.
 *
 * A request whose ID is already known gets its earlier result. Any other request is evaluated by
 * the policy, its result is stored under its ID, and its state changes are added to the entry. */
#include <string.h>

#include "base/text.h"
#include "command/answer_facts.h"
#include "command/command_secret.h"
#include "policy/runs/run_guard.h"
#include "raftio/stages.h"
#include "service/requests/lost_options.h"
#include "service/requests/requests.h"
#include "service/requests/resend.h"
#include "service/requests/transaction.h"
#include "service/upkeep/upkeep.h"
#include "store/ledger/ledger.h"

/* Upper bound on the bytes that encoding a transaction adds to the size of its fields. It leaves
 * room for the transaction that ends a leader's first entry (cluster/core/leader_number.h). */
#define TX_OVERHEAD_BYTES 4096

static void set_rejection(struct policy_response *response, int code, const char *message,
                          const char *hint)
{
    response->code = error_set(&response->error, code, "%s", message);
    error_hint(&response->error, "%s", hint);
    buf_clear(&response->fields);
    buf_clear(&response->facts);
    response->wrote = false;
}

/* Returns whether a result with this code is final and may be replayed to a retry. A transient
 * failure is not final. */
static bool is_final_result(int code)
{
    switch (code) {
    case ERR_BUSY:
    case ERR_NOTREADY:
    case ERR_NOTLEADER:
    case ERR_NOQUORUM:
    case ERR_UNKNOWN:
    case ERR_CANCELED:
    case ERR_NOSPACE:
    case ERR_NOMEM: return false;
    default: return true;
    }
}

/* Returns the rule that has rejected the request, or an empty span. */
static struct span rule_of(const struct policy_response *response)
{
    return text_beginning(facts_read(buf_span(&response->facts)).rule, ID_BYTES_MAX);
}

/* Stores a request's outcome under the request ID `id`, so that a retry gets the same result. */
static int store_request_result(struct service *s, const struct batch *b, const struct pending *p,
                                struct span id, bool has_sold, struct error *e)
{
    const struct policy_response *response = b->response;
    struct store *store = cluster_store(s->cluster);
    uint64_t args = call_digest(&p->call);
    struct effect f = {
        .kind = EFFECT_RESULT,
        .user = p->user.name,
        .request = id,
        .args_digest = response->code == 0 ? store_result_digest(args, response->entries) : args,
        .code = response->code,
        /* The orders that a successful request affected. */
        .id2 = response->code == 0 ? response->order : (struct span){ "", 0 },
        .id3 = response->code == 0 ? response->order2 : (struct span){ "", 0 },
    };
    struct resend r;
    char derived_id_text[RESEND_ID_BYTES];
    int rc = store_do(store, &f, e);
    /* resend_read() returns true if a node generated `id` for a client that retries without IDs
     * (see resend.h). A retry will then have a different ID. So that the retry finds a successful
     * result, also store the result under an ID derived from the request's arguments. */
    if (rc == 0 && response->code == 0 && resend_read(id, &r) &&
        (r.mode == RESEND_REPLAY || (r.mode == RESEND_REFUSE && has_sold))) {
        f.request = resend_next(store, f.user, &r, args, b->time_ms, derived_id_text);
        rc = store_do(store, &f, e);
    }
    return rc;
}

/* Rebuilds the error response for a retry of a request that was rejected. The stored result
 * (`known`) has the error code but no message. To get the message, the request is evaluated again
 * and any changes are undone. If that evaluation gives a different code, the response is built from
 * the stored code alone. */
static void rebuild_rejection(struct service *s, const struct batch *b, struct pending *p,
                              const struct result *known)
{
    struct store *store = cluster_store(s->cluster);
    store_tx_begin(store);
    bool is_evaluated = computations_evaluate(s, b, p);
    store_tx_undo(store);
    if (is_evaluated && b->response->code != known->code) {
        policy_repeat_response(s->policy, store, &p->call, known, b->index, b->response);
    }
}

/* Puts the earlier result of request `id` into b->response, or a CONFLICT error if the earlier
 * request had other arguments. Returns false if the ID is unknown. */
static bool replay_known_result(struct service *s, const struct batch *b, struct pending *p,
                                struct span id)
{
    struct store *store = cluster_store(s->cluster);
    struct result known;
    if (id.len == 0 || !store_result(store, p->user.name, id, &known)) {
        return false;
    }
    s->counters.duplicates++;
    bool same = store_result_match(store, &known, call_digest(&p->call));
    if (same && known.code != 0) {
        rebuild_rejection(s, b, p, &known);
    } else if (same) {
        policy_repeat_response_to(s->policy, store, &p->call, &p->user, &known, b->index,
                                  b->response);
    } else {
        set_rejection(b->response, ERR_CONFLICT,
                      "this request ID was already used with different arguments; nothing was done",
                      "use a new ID for a new request");
        b->response->error.reason = REASON_REQUEST_ID_REUSED;
    }
    return true;
}

/* Detects a write that a client library retried automatically, and puts the earlier result into
 * b->response. Returns false if the write is new. `id` is the request ID that the receiving node
 * generated for the write (see resend.h). */
static bool replay_resent_result(struct service *s, const struct batch *b, struct pending *p,
                                 struct span id)
{
    struct resend r;
    char earlier_id_text[RESEND_ID_BYTES];
    if (!resend_read(id, &r) || r.mode != RESEND_REPLAY) {
        return false;
    }
    struct span earlier_id = resend_of(cluster_store(s->cluster), p->user.name, &r,
                                       call_digest(&p->call), b->time_ms, earlier_id_text);
    return replay_known_result(s, b, p, earlier_id);
}

/* Responds to a request that cannot be parsed with the error `e`, or with its earlier result. */
static void respond_unparsed(struct service *s, struct batch *b, struct pending *p,
                             const struct error *e)
{
    struct store *store = cluster_store(s->cluster);
    struct call call = { 0 };
    struct result known;
    if (e->code == ERR_BADARG &&
        lost_options_match(s->registry, store, p->user.name, p->argv, p->argc, &call, &known)) {
        s->counters.duplicates++;
        policy_repeat_response_to(s->policy, store, &call, &p->user, &known, b->index, b->response);
        response_group_add(b->evaluated, p, b->response);
    } else {
        response_group_reject(b->immediate, p, e);
    }
    call_free(&call);
}

/* Ends the store's open transaction and adds its changes, if any, to the log entry that is being
 * built. If the changes do not fit, the transaction is undone instead:
 *
 * - If the entry already has transactions, the function returns false, and the request must wait
 *   for the next entry.
 * - If the entry has none, the request can never fit, so its response becomes the error TOOBIG.
 *
 * The function returns true unless the request must wait. */
static bool add_transaction(struct service *s, struct batch *b, struct pending *p, struct span id)
{
    struct store *store = cluster_store(s->cluster);
    struct span effects = store_tx_effects(store);
    size_t bytes = effects.len + p->call.argv.len + id.len + p->user.name.len + TX_OVERHEAD_BYTES;
    if (effects.len == 0) {
        store_tx_end(store);
        return true;
    }
    if (b->entry->len + bytes > ENTRY_BYTES_MAX) {
        store_tx_undo(store);
        if (b->transactions > 0) {
            return false;
        }
        set_rejection(b->response, ERR_TOOBIG, "the request is too large for one log entry",
                      "split it into smaller requests");
        return true;
    }
    if (bytes >= BATCH_BYTES_SOFT) {
        cluster_still_busy(s->cluster);
    }
    struct buf scratch = BUF_INIT;
    struct entry_tx tx = {
        .user = p->user.name,
        .command = span_of(p->call.def->name),
        .args = call_storable_argv(&p->call, &scratch),
        .request = id,
        .code = b->response->code,
        .effects = effects,
        .sender = p->user.is_node ? SENDER_NODE : SENDER_CLIENT,
    };
    entry_add(b->entry, &tx);
    buf_free(&scratch);
    store_tx_end(store);
    p->wrote = true;
    b->transactions++;
    return true;
}

/* Saves a rejected request that is not stored in the Raft log. The request can then be replayed
 * when a new policy is tested against past requests. */
static void record_rejection(struct service *s, const struct batch *b, const struct pending *p,
                             bool is_logged)
{
    /* Record only writes that are not dry runs and whose failure was not transient. READ_NONE means
     * that the command writes. */
    if (s->recorder != NULL && !p->call.dry_run && p->call.def->read == READ_NONE &&
        is_final_result(b->response->code)) {
        struct buf scratch = BUF_INIT;
        struct rejection_record r = {
            .index = b->index,
            .position = b->transactions,
            .time_ms = b->time_ms,
            .digest = store_digest(cluster_store(s->cluster)),
            .code = b->response->code,
            .user = p->user.name,
            .argv = is_logged ? SPAN_EMPTY : call_storable_argv(&p->call, &scratch),
            .rule = rule_of(b->response),
        };
        recorder_add(s->recorder, &r);
        buf_free(&scratch);
    }
}

void batch_stop_sales(struct service *s, bool is_stopped) { s->is_stopped = is_stopped; }

static bool gives_out_seats(struct span effects)
{
    struct reader r;
    struct effect f;
    struct buf scratch = BUF_INIT;
    bool gives = false;
    reader_init(&r, effects.len > 0 ? effects.data : "", effects.len);
    while (!gives && reader_left(&r) > 0) {
        gives = effect_decode(&r, &f, &scratch, NULL) != 0 || f.kind == EFFECT_TAKE ||
                f.kind == EFFECT_CONFIRM || f.kind == EFFECT_RESEAT || f.kind == EFFECT_REINSTATE ||
                f.kind == EFFECT_ORDER_PUT;
    }
    buf_free(&scratch);
    return gives;
}

/* Returns true if the open transaction gives out seats or moves money. `entries` is the length of
 * the ledger before it. */
static bool sells(struct store *store, uint32_t entries)
{
    return ledger_count(store) > entries || gives_out_seats(store_tx_effects(store));
}

/* Returns true if the write with the generated ID `r` may repeat a sale that still stands. */
static bool may_repeat_sale(struct store *store, const struct batch *b, const struct pending *p,
                            const struct resend *r)
{
    char text[RESEND_ID_BYTES];
    struct result known;
    if (r->mode == RESEND_LOST) {
        return true;
    }
    struct span id = resend_of(store, p->user.name, r, call_digest(&p->call), b->time_ms, text);
    if (id.len == 0 || !store_result(store, p->user.name, id, &known)) {
        return false;
    }
    const struct order *order = known.order.len > 0 ? store_order(store, known.order) : NULL;
    bool has_ended = order != NULL && order->status != ORDER_HELD && order->status != ORDER_BOOKED;
    return !has_ended || !gives_out_seats(store_tx_effects(store));
}

/* Like computations_evaluate(), in a new transaction of the store, which it leaves open. `id` is
 * the request's ID. Sets `has_sold` if a later write must be refused for repeating this one. */
static bool begin_and_evaluate(struct service *s, const struct batch *b, struct pending *p,
                               struct span id, bool *has_sold)
{
    struct store *store = cluster_store(s->cluster);
    const uint32_t entries = ledger_count(store);
    store_tx_begin(store);
    bool is_evaluated = computations_evaluate(s, b, p);
    struct resend r;
    *has_sold =
        is_evaluated && resend_read(id, &r) && r.mode != RESEND_REPLAY && sells(store, entries);
    if (s->is_stopped && sells(store, entries)) {
        store_tx_undo(store);
        store_tx_begin(store);
        set_rejection(b->response, ERR_NOTREADY,
                      "this cluster was put back from an image or replaced, so it sells nothing "
                      "and moves no money",
                      "follow the advice of `doctor`");
    } else if (*has_sold && may_repeat_sale(store, b, p, &r)) {
        store_tx_undo(store);
        store_tx_begin(store);
        set_rejection(
            b->response, ERR_CONFLICT,
            "another connection has just sent this same write, so it was not run again",
            "check whether the first one took effect, and add --request ID to every write");
    }
    return is_evaluated;
}

/* Evaluates one request in the open batch, and adds the request with its response to one of the
 * batch's response groups, unless it has to wait for a computation. A retry gets its stored result
 * instead of being evaluated. Returns false if the request does not fit into the log entry and must
 * wait for the next batch. */
static bool evaluate_request(struct service *s, struct batch *b, struct pending *p)
{
    struct store *store = cluster_store(s->cluster);
    struct error e;
    error_clear(&e);
    /* A client transaction (MULTI ... EXEC) is a list of commands. transaction_evaluate() puts
     * those commands at the front of the queue. */
    if (pending_is_transaction(p)) {
        transaction_evaluate(s, b, p);
        return true;
    }
    if (pending_parse(p, &e) != 0) {
        respond_unparsed(s, b, p, &e);
        return true;
    }
    struct span id = p->call.request.len > 0 ? p->call.request : p->id;
    /* A read can get here as one of the commands of a client transaction (MULTI ... EXEC). */
    if (p->call.dry_run || p->call.def->read != READ_NONE) {
        /* Dry runs and reads change nothing, so their results are not stored. */
        id = (struct span){ "", 0 };
    }
    /* If the request is a retry, one of these two calls puts the earlier result in b->response. */
    bool is_retry = replay_known_result(s, b, p, id) || replay_resent_result(s, b, p, id);
    if (p->state == PENDING_QUEUED) {
        return true; /* Rebuilding its rejection needs a computation. */
    }
    struct run_guard run;
    if (!is_retry && run_admit(&run, s->policy, store, &p->call, &p->user, b->response)) {
        if (active_policy_is_blocked(s) && p->call.def->read == READ_NONE &&
            strcmp(p->call.def->group, "policy") != 0) {
            active_policy_explain_block(s, &e);
            response_group_reject(b->immediate, p, &e);
            return true;
        }
        bool has_sold;
        if (!begin_and_evaluate(s, b, p, id, &has_sold)) {
            store_tx_undo(store);
            return true;
        }
        if (policy_response_is_failure(b->response)) {
            active_policy_report_error(s, &b->response->error, /*is_in_response=*/true);
        } else if (policy_failed(s->policy, &e)) { /* A hook that could not reject the request. */
            active_policy_report_error(s, &e, /*is_in_response=*/false);
        }
        sale_outcomes_add(s, &p->call, &p->user, b->response);
        if (b->response->code != 0 && !p->call.dry_run) {
            policy_count_rejection(s->policy, b->response);
        }
        /* A rejected request without an ID is not written to the Raft log. Save the request outside
         * the log, so that it can be replayed later to test a new policy. For one with an ID,
         * save only the rule, which the log lacks. */
        if (b->response->code != 0 && (id.len == 0 || rule_of(b->response).len > 0)) {
            record_rejection(s, b, p, /*is_logged=*/id.len > 0);
        }
        if (!run_record(&run, b->response)) {
            store_tx_undo(store);
        } else if (id.len > 0 && is_final_result(b->response->code) &&
                   store_request_result(s, b, p, id, has_sold, &e) != 0) {
            store_tx_undo(store);
            set_rejection(b->response, ERR_INTERNAL, e.message,
                          "nothing was done; report this to the operator");
        } else if (!add_transaction(s, b, p, id)) {
            return false;
        }
    }
    if (b->response->code == ERR_INTERNAL) {
        /* ERR_INTERNAL indicates a bug in the policy, such as an endless loop. Send this error
         * without a leadership check. A failed check would retry the request on the next leader,
         * and the bug could stall that node too. Skipping the check is safe, because the error
         * reports no stored data. */
        response_group_reject(b->immediate, p, &b->response->error);
        return true;
    }
    response_group_add(b->evaluated, p, b->response);
    return true;
}

/* Returns true if the batch has reached its limit of requests, bytes or time. It also ends when a
 * request has set the cluster's time back, because all its requests share one time. */
static bool is_full(struct service *s, const struct batch *b)
{
    return b->requests >= BATCH_REQUESTS_MAX || b->entry->len >= BATCH_BYTES_SOFT ||
           s->env->ops->mono_ns(s->env) >= b->stop_ns ||
           store_time_ms(cluster_store(s->cluster)) != b->time_ms;
}

/* Passes the next queued requests to the policy, so that it can prefetch the data for those
 * requests. */
static void look_ahead(struct service *s)
{
    const struct call *calls[POLICY_LOOK_AHEAD];
    struct pending *p = s->queue.first;
    size_t count = 0;
    for (size_t i = 0; p != NULL && i < POLICY_LOOK_AHEAD; i++, p = p->next) {
        p->prefetched = true;
        if (p->parsed != 0) { /* p->call is valid only after the request has been parsed. */
            calls[count++] = &p->call;
        }
    }
    policy_look_ahead(s->policy, cluster_store(s->cluster), calls, count);
}

void batch_fill(struct service *s, struct batch *b)
{
    while (s->queue.first != NULL && !is_full(s, b)) {
        if (!s->queue.first->prefetched) {
            look_ahead(s);
        }
        struct pending *p = pending_pop(&s->queue);
        if (p->responded) { /* The request timed out or was cancelled. */
            pending_free(p);
        } else if (p->is_read) {
            pending_set_state(p, PENDING_READ);
            pending_push(&s->reads, p);
        } else if (!computations_hold_back(s, p)) {
            pending_set_state(p, PENDING_FLIGHT);
            if (stages_measured && p->begun_ns != 0) {
                stage_waited(WAIT_TURN, s->env->ops->mono_ns(s->env) - p->begun_ns, 1);
            }
            if (!evaluate_request(s, b, p)) {
                pending_set_state(p, PENDING_QUEUED);
                pending_push_front(&s->queue, p);
                return;
            }
            b->requests++;
            if (active_policy_is_pending(s)) {
                return; /* The next request must run under the new policy or plugins. */
            }
        }
    }
}
