/* Replays recorded requests against a candidate policy.
 *
 * Before each transaction in the log, the candidate evaluates the rejected requests that saw this
 * state, and then the transaction's own request. Its effects are always undone and the recorded
 * effects applied instead, so every request sees the state that it originally saw.
 *
 * Rejections come from the log if they had a request ID, and otherwise from the leader's file. One
 * from the file is evaluated only if the state's digest matches the recorded one. Otherwise it is
 * counted as `not_rebuilt`.
 *
 * R1: After each entry, the digest equals the one that the next entry expects.
 * R2: Evaluating a request does not change the digest. */
#include "policy/trial/rehearse.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "command/answer_facts.h"
#include "policy/trial/rehearse_report.h"
#include "policy/trial/rejection_record.h"
#include "store/effects/effect.h"

#define ARGUMENTS_MAX 4096

struct rehearsal {
    const struct rehearse_options *o;
    struct store *s;
    struct policy *p;
    struct registry *registry;
    struct call call;
    struct policy_response response;
    struct outcome_reader reader;
    struct buf effects; /* The effects of the request that was just evaluated. */
    struct buf scratch;
    struct span *arguments;
    struct rejection_record *rejections; /* Sorted by log index and position. */
    size_t rejections_count, next_rejection;
    /* The error from parsing the request with the candidate's commands, or code 0. */
    struct error parse_error;
    uint64_t skip; /* Number of requests still to skip for --last. */
    struct report report;
    struct line_profile *profile; /* NULL unless a profile was requested. */
};

/* ---- Requests ------------------------------------------------------------------------ */

/* Decodes an encoded argument list into the rehearsal's array and returns its length. Returns 0 for
 * a malformed list or an internal transaction without arguments. */
static size_t decode_arguments(struct rehearsal *h, struct span argv)
{
    struct reader r;
    reader_init(&r, argv.data, argv.len);
    uint64_t n = reader_varint(&r);
    if (r.failed || n > ARGUMENTS_MAX) {
        return 0;
    }
    for (uint64_t i = 0; i < n; i++) {
        h->arguments[i] = reader_bytes(&r);
    }
    return r.failed ? 0 : (size_t)n;
}

/* Returns whether the logged arguments `argv` are a write request that should be replayed, and if
 * so parses them into h->call. If the candidate policy cannot parse them, this still returns true
 * and stores the error in h->parse_error. */
static bool is_request(struct rehearsal *h, struct span argv)
{
    error_clear(&h->parse_error);
    size_t n = decode_arguments(h, argv);
    if (n == 0) {
        return false;
    }
    const struct command_def *def = registry_find(h->registry, h->arguments[0]);
    if (def == NULL) {
        (void)error_set(&h->parse_error, ERR_NOTFOUND, "there is no command '%.*s'",
                        (int)(h->arguments[0].len < 64 ? h->arguments[0].len : 64),
                        h->arguments[0].data);
        return true;
    }
    if (def->read != READ_NONE || strcmp(def->group, "policy") == 0) {
        return false;
    }
    (void)call_parse(h->registry, n, h->arguments, &h->call, &h->parse_error);
    return true;
}

/* Returns the user that a recorded request is replayed as. A name that the profile does not list
 * gets the default access level. */
static struct policy_user find_user(const struct rehearsal *h, struct span name)
{
    struct policy_user user = { .name = name, .access = h->o->other_access };
    user.guest = span_is(name, GUEST_USER) ? "" : NULL;
    for (size_t i = 0; i < h->o->users_count; i++) {
        if (span_eq(h->o->users[i].name, name)) {
            user.access = h->o->users[i].access;
            user.roles = h->o->users[i].roles;
            user.guest = NULL;
        }
    }
    return user;
}

/* Evaluates h->call under the candidate policy and then undoes its effects (R2). */
static void evaluate_call(struct rehearsal *h, const struct policy_user *user, uint64_t time_ms,
                          uint64_t index, struct outcome *out)
{
    memset(out, 0, sizeof *out);
    if (h->parse_error.code != 0) {
        out->code = h->parse_error.code;
        (void)memcpy(out->message, h->parse_error.message, sizeof out->message);
        return;
    }
    store_tx_begin(h->s);
    policy_evaluate(h->p, h->s, &h->call, user, time_ms, index, &h->response);
    out->code = h->response.code;
    buf_clear(&h->effects);
    if (out->code == 0) {
        struct span effects = store_tx_effects(h->s);
        buf_put(&h->effects, effects.data, effects.len);
    } else {
        outcome_set_rejection(out, h->response.code, h->response.error.message,
                              facts_read(buf_span(&h->response.facts)).rule);
    }
    store_tx_undo(h->s);
    if (out->code == 0) {
        outcome_add(&h->reader, span_make((const char *)h->effects.data, h->effects.len), out);
        h->reader.no_memory |= h->effects.failed;
    }
}

/* Evaluates the parsed request with the candidate policy, and reports how the outcome compares with
 * the recorded one, `was`. */
static void rehearse_one(struct rehearsal *h, struct span argv, struct span user_name,
                         uint64_t time_ms, uint64_t index, const struct outcome *was)
{
    struct outcome now;
    struct policy_user user = find_user(h, user_name);
    evaluate_call(h, &user, time_ms, index, &now);
    report_decision(&h->report, argv, time_ms, index, was, &now);
}

/* ---- Rejections from the leaders' files ------------------------------------------------------ */

static int compare_rejections(const void *a, const void *b)
{
    const struct rejection_record *x = a, *y = b;
    if (x->index != y->index) {
        return x->index < y->index ? -1 : 1;
    }
    if (x->position != y->position) {
        return x->position < y->position ? -1 : 1;
    }
    return 0;
}

/* Decodes the recorded rejections, and sorts them by their position in the log. */
static int read_rejections(struct rehearsal *h, struct error *e)
{
    struct reader r;
    struct rejection_record one;
    size_t cap = 0;
    reader_init(&r, h->o->refusals.data, h->o->refusals.len);
    while (rejection_record_next(&r, &one)) {
        if (h->rejections_count == cap) {
            cap = cap == 0 ? 1024 : 2 * cap;
            struct rejection_record *more = mem_realloc(h->rejections, cap * sizeof *more);
            if (more == NULL) {
                return error_set(e, ERR_NOMEM, "out of memory");
            }
            h->rejections = more;
        }
        h->rejections[h->rejections_count++] = one;
    }
    if (h->rejections_count > 0) {
        qsort(h->rejections, h->rejections_count, sizeof one, compare_rejections);
    }
    return 0;
}

/* Lets the caller pause the rehearsal, so that it does not slow the node down. */
static void throttle(const struct rehearsal *h)
{
    if (h->o->pace != NULL) {
        h->o->pace(h->o->arg);
    }
}

/* Returns whether a request at this time should be replayed. It returns false before `since_ms`,
 * and for the first h->skip requests after that, which it counts down. */
static bool passes_filter(struct rehearsal *h, uint64_t time_ms)
{
    if (time_ms < h->o->since_ms) {
        return false;
    }
    if (h->skip > 0) {
        h->skip--;
        return false;
    }
    return true;
}

/* Rehearses a recorded rejection, provided that the store is in the state that the request
 * originally saw. */
static void replay_rejection(struct rehearsal *h, const struct rejection_record *r)
{
    struct outcome was = { .code = r->code };
    throttle(h);
    if (!is_request(h, r->argv) || !passes_filter(h, r->time_ms)) {
        return;
    }
    if (store_digest(h->s) != r->digest) {
        h->report.not_rebuilt++;
        return;
    }
    rehearse_one(h, r->argv, r->user, r->time_ms, r->index, &was);
}

/* Returns true if a rejection happened before transaction number `position` of log entry
 * `index`. */
static bool comes_before(const struct rejection_record *r, uint64_t index, uint32_t position)
{
    return r->index < index || (r->index == index && r->position <= position);
}

/* Replays the rejections that saw the state before transaction `position` of log entry `index`. The
 * entry's group must be open. */
static void replay_rejections_in_entry(struct rehearsal *h, uint64_t index, uint32_t position)
{
    while (h->next_rejection < h->rejections_count &&
           comes_before(&h->rejections[h->next_rejection], index, position)) {
        replay_rejection(h, &h->rejections[h->next_rejection++]);
    }
}

/* Replays the rejections that precede log entry `index`. No group may be open. */
static void replay_rejections_before_entry(struct rehearsal *h, uint64_t index)
{
    while (h->next_rejection < h->rejections_count &&
           h->rejections[h->next_rejection].index < index) {
        const struct rejection_record *r = &h->rejections[h->next_rejection++];
        store_group_begin(h->s, r->time_ms, r->index);
        replay_rejection(h, r);
        store_group_cancel(h->s);
    }
}

/* ---- Entries ------------------------------------------------------------------------- */

/* Applies a logged transaction's recorded effects to the rehearsal's store. */
static int apply_transaction(struct rehearsal *h, const struct entry_tx *tx, struct error *e)
{
    struct reader r;
    struct effect f;
    int rc = 0;
    reader_init(&r, tx->effects.data, tx->effects.len);
    store_tx_begin(h->s);
    while (rc == 0 && reader_left(&r) > 0) {
        rc = effect_decode(&r, &f, &h->scratch, e);
        if (rc == 0) {
            rc = store_do(h->s, &f, e);
        }
    }
    if (rc == 0) {
        store_tx_end(h->s);
    } else {
        store_tx_undo(h->s);
    }
    return rc;
}

/* Rehearses a logged request with the candidate policy, and then applies its recorded effects. */
static int rehearse_transaction(struct rehearsal *h, const struct entry_tx *tx, uint64_t time_ms,
                                uint64_t index, struct error *e)
{
    throttle(h);
    if (is_request(h, tx->args) && passes_filter(h, time_ms)) {
        struct outcome was = { .code = tx->code };
        if (tx->code == 0) {
            outcome_add(&h->reader, tx->effects, &was);
        }
        rehearse_one(h, tx->args, tx->user, time_ms, index, &was);
    }
    return apply_transaction(h, tx, e);
}

/* Rehearses the transactions of one log entry, with the rejections that happened before and between
 * them. */
static int rehearse_entry(struct rehearsal *h, uint64_t index, struct span bytes, struct error *e)
{
    struct reader r;
    struct entry_head head;
    struct entry_tx tx;
    int rc = entry_open(&r, bytes.data, bytes.len, &head, e);
    if (rc != 0) {
        return rc;
    }
    replay_rejections_before_entry(h, index);
    if (head.digest_before != store_digest(h->s)) { /* R1 */
        return error_set(e, ERR_CORRUPT, "entry %llu does not match the preceding state",
                         (unsigned long long)index);
    }
    store_group_begin(h->s, head.time_ms, index);
    for (uint32_t i = 0; rc == 0 && i < head.transactions; i++) {
        replay_rejections_in_entry(h, index, i);
        rc = entry_next(&r, &tx, e);
        if (rc == 0) {
            rc = rehearse_transaction(h, &tx, head.time_ms, index, e);
        }
    }
    if (rc != 0) {
        store_group_cancel(h->s);
        return rc;
    }
    replay_rejections_in_entry(h, index, UINT32_MAX);
    store_group_seal(h->s);
    store_group_commit(h->s);
    (void)policy_load_plugins(h->p, h->s, false); /* The entry may have changed them. */
    return 0;
}

/* Counts the requests to replay, so that --last can compute how many to skip. */
static uint64_t count_requests(struct rehearsal *h, struct span entries)
{
    struct reader all, r;
    struct entry_head head;
    struct entry_tx tx;
    struct error e;
    uint64_t n = 0;
    error_clear(&e);
    reader_init(&all, entries.data, entries.len);
    while (reader_left(&all) > 0) {
        (void)reader_varint(&all);
        struct span bytes = reader_bytes(&all);
        if (all.failed || entry_open(&r, bytes.data, bytes.len, &head, &e) != 0) {
            break;
        }
        throttle(h);
        for (uint32_t i = 0; i < head.transactions && entry_next(&r, &tx, &e) == 0; i++) {
            n += head.time_ms >= h->o->since_ms && is_request(h, tx.args) ? 1 : 0;
        }
    }
    for (size_t i = 0; i < h->rejections_count; i++) {
        const struct rejection_record *f = &h->rejections[i];
        n += f->time_ms >= h->o->since_ms && is_request(h, f->argv) ? 1 : 0;
    }
    return n;
}

/* Rehearses all copied log entries in order, and then the remaining rejections. */
static int rehearse_entries(struct rehearsal *h, struct span entries, struct error *e)
{
    struct reader r;
    int rc = 0;
    uint64_t from = store_index(h->s);
    reader_init(&r, entries.data, entries.len);
    /* The state for rejections that precede the starting state cannot be rebuilt. */
    while (h->next_rejection < h->rejections_count &&
           h->rejections[h->next_rejection].index <= from) {
        const struct rejection_record *f = &h->rejections[h->next_rejection++];
        h->report.not_rebuilt += is_request(h, f->argv) && passes_filter(h, f->time_ms) ? 1 : 0;
    }
    while (rc == 0 && reader_left(&r) > 0) {
        uint64_t index = reader_varint(&r);
        struct span bytes = reader_bytes(&r);
        if (h->o->stop != NULL && atomic_load(h->o->stop)) {
            return error_set(e, ERR_CANCELED, "the rehearsal was stopped");
        }
        rc = r.failed ? error_set(e, ERR_CORRUPT, "the copied log is truncated")
                      : rehearse_entry(h, index, bytes, e);
    }
    if (rc == 0) {
        replay_rejections_before_entry(h, UINT64_MAX);
    }
    return rc;
}

/* ---- Running a rehearsal --------------------------------------------------------------------- */

/* Creates a policy VM, and loads the installed plugins and the candidate policy into it. */
static int open_candidate(struct rehearsal *h, struct error *e)
{
    struct policy_options o = { .seed = { 1, 2 }, .venue_zone = h->o->venue_zone };
    h->arguments = mem_alloc(ARGUMENTS_MAX * sizeof *h->arguments);
    h->registry = registry_new();
    if (h->arguments == NULL || h->registry == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int rc = policy_new(&o, h->registry, &h->p, e);
    if (rc == 0) {
        (void)policy_load_plugins(h->p, h->s, false);
    }
    return rc != 0 ? rc : policy_load(h->p, UINT32_MAX, h->o->bundle, e);
}

static bool ran_out_of_memory(const struct rehearsal *h, const struct buf *json)
{
    return json->failed || h->report.examples.failed || h->reader.no_memory;
}

int rehearse(struct store *s, struct span entries, const struct rehearse_options *o,
             struct buf *json, struct error *e)
{
    struct rehearsal h = { .o = o, .s = s, .reader = { .s = s } };
    int rc = open_candidate(&h, e);
    if (rc == 0) {
        rc = read_rejections(&h, e);
    }
    if (rc == 0 && o->profile && (h.profile = line_profile_start(h.p)) == NULL) {
        rc = error_set(e, ERR_NOMEM, "out of memory");
    }
    if (rc == 0) {
        uint64_t n = o->last > 0 ? count_requests(&h, entries) : 0;
        h.skip = n > o->last ? n - o->last : 0;
        rc = rehearse_entries(&h, entries, e);
    }
    if (rc == 0) {
        report_put(&h.report, json);
        if (h.profile != NULL && !json->failed) {
            json->len--; /* Reopen the object. */
            line_profile_put(h.profile, json);
            buf_put_u8(json, '}');
        }
        rc = ran_out_of_memory(&h, json) ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    }
    call_free(&h.call);
    policy_response_free(&h.response);
    outcome_reader_free(&h.reader);
    report_free(&h.report);
    buf_free(&h.scratch);
    buf_free(&h.effects);
    mem_free(h.rejections);
    mem_free(h.arguments);
    policy_free(h.p);
    mem_free(h.profile);
    registry_free(h.registry);
    return rc;
}
