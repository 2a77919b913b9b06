/* Replays recorded requests against a candidate policy.
 *
 * The candidate policy evaluates each request against the state in which the request originally ran
 * (request_log.h). The state changes that the candidate makes are always undone. If the original
 * state cannot be rebuilt for a request that was rejected, the request is counted as
 * `not_rebuilt`. */
#include "policy/trial/rehearse.h"

#include <string.h>

#include "base/mem.h"
#include "command/answer_facts.h"
#include "policy/trial/recorded_user.h"
#include "policy/trial/rehearse_report.h"
#include "policy/trial/request_log.h"

struct rehearsal {
    const struct rehearse_options *o;
    struct store *s;
    struct policy *p;
    struct registry *registry;
    struct call call;
    struct policy_response response;
    struct outcome_reader reader;
    struct buf effects; /* The encoded state changes of the request that was just evaluated. */
    struct span *arguments;
    /* The error from parsing the request against the commands of the candidate policy. Its code is
     * 0 if parsing succeeded. */
    struct error parse_error;
    uint64_t skip; /* Number of requests still to skip for --last. */
    struct report report;
    struct line_profile
        *profile; /* The instruction counts per source line, or NULL unless they were requested. */
};

/* ---- Requests ------------------------------------------------------------------------ */

/* Returns whether a recorded request is a write that should be replayed, and if so, parses it into
 * h->call. If the candidate policy cannot parse the request, the result is still true, and the
 * error is stored in h->parse_error. */
static bool parse_if_replayable(struct rehearsal *h, const struct recorded_request *r)
{
    error_clear(&h->parse_error);
    size_t n = recorded_arguments(r, h->arguments);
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
    /* Skip read-only commands, and the commands that manage policies and plugins. */
    if (def->read != READ_NONE || strcmp(def->group, "policy") == 0) {
        return false;
    }
    (void)call_parse(h->registry, n, h->arguments, &h->call, &h->parse_error);
    return true;
}

/* Evaluates the recorded command h->call under the candidate policy, summarizes the result in
 * `out`, and undoes the command's state changes. If the command could not be parsed, `out` gets the
 * parse error instead. */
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
    /* Summarize the state changes only after they have been undone, because outcome_add() needs the
     * store as it was before the command. */
    if (out->code == 0) {
        outcome_add(&h->reader, span_make((const char *)h->effects.data, h->effects.len), out);
        h->reader.no_memory |= h->effects.failed;
    }
}

/* Evaluates the parsed request with the candidate policy, and reports how the outcome compares with
 * the recorded one. */
static void rehearse_one(struct rehearsal *h, const struct recorded_request *r)
{
    struct outcome recorded = { .code = r->code }, replayed;
    struct policy_user user = recorded_user(h->o, h->s, r->user);
    if (r->code == 0) {
        outcome_add(&h->reader, r->effects, &recorded);
    }
    evaluate_call(h, &user, r->time_ms, r->index, &replayed);
    report_decision(&h->report, r->argv, r->time_ms, r->index, &recorded, &replayed);
}

/* Replays one recorded request under the candidate policy. The request is skipped if it is not
 * among the newest N that the option `--last N` selects. It is also skipped if the store could not
 * be rebuilt as it was when the request originally ran. */
static void rehearse_unless_skipped(struct rehearsal *h, const struct recorded_request *r)
{
    if (h->skip > 0) {
        h->skip--;
    } else if (r->rebuilt) {
        rehearse_one(h, r);
    } else {
        h->report.not_rebuilt++;
    }
}

static void reload_plugins(void *arg)
{
    struct rehearsal *h = arg;
    (void)policy_load_plugins(h->p, h->s, false);
}

/* Replays the recorded write requests that were made at or after the time h->o->since_ms. If
 * `count` is not NULL, this function replays nothing, and adds the number of such requests to
 * *count instead. */
static int visit_requests(struct rehearsal *h, struct span entries, uint64_t *count,
                          struct error *e)
{
    /* If `count` is set, the requests are only counted, so no store is needed. */
    const struct request_log_options o = { .store = count == NULL ? h->s : NULL,
                                           .entries = entries,
                                           .rejections = h->o->refusals,
                                           .entry_applied = count == NULL ? reload_plugins : NULL,
                                           .arg = h };
    struct request_log *log = request_log_open(&o);
    struct recorded_request r;
    if (log == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    error_clear(e);
    while (request_log_next(log, &r, e)) {
        if (h->o->stop != NULL && atomic_load(h->o->stop)) {
            (void)error_set(e, ERR_CANCELED, "the rehearsal was stopped");
            break;
        }
        if (h->o->pace != NULL) {
            h->o->pace(h->o->arg); /* This callback may sleep to slow the replay down. */
        }
        if (r.time_ms < h->o->since_ms || !parse_if_replayable(h, &r)) {
            continue;
        }
        if (count != NULL) {
            ++*count;
        } else {
            rehearse_unless_skipped(h, &r);
        }
    }
    request_log_close(log);
    return e->code;
}

/* ---- Running a rehearsal --------------------------------------------------------------------- */

static int open_candidate(struct rehearsal *h, struct error *e)
{
    /* The random seed is arbitrary but fixed, so that a replay is repeatable. */
    struct policy_options o = { .seed = { 1, 2 }, .venue_zone = h->o->venue_zone };
    h->arguments = mem_alloc(RECORDED_ARGUMENTS_MAX * sizeof *h->arguments);
    h->report.registry = h->registry = registry_new();
    if (h->arguments == NULL || h->registry == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int rc = policy_new(&o, h->registry, &h->p, e);
    if (rc == 0) {
        (void)policy_load_plugins(h->p, h->s, false);
    }
    /* The candidate policy is not deployed and has no version number, so UINT32_MAX is used as a
     * placeholder. */
    return rc != 0 ? rc : policy_load(h->p, UINT32_MAX, h->o->bundle, e);
}

static bool ran_out_of_memory(const struct rehearsal *h, const struct buf *json)
{
    return json->failed || h->report.examples.failed || h->reader.no_memory;
}

int rehearse(struct store *s, struct span entries, const struct rehearse_options *o,
             struct buf *json, struct error *e)
{
    struct rehearsal rehearsal = { .o = o, .s = s, .reader = { .s = s } };
    int rc = open_candidate(&rehearsal, e);
    if (rc == 0 && o->last > 0) {
        uint64_t request_count = 0;
        rc = visit_requests(&rehearsal, entries, &request_count, e);
        rehearsal.skip = request_count > o->last ? request_count - o->last : 0;
    }
    if (rc == 0 && o->profile) {
        rehearsal.profile = line_profile_start(rehearsal.p);
        if (rehearsal.profile == NULL) {
            rc = error_set(e, ERR_NOMEM, "out of memory");
        }
    }
    if (rc == 0) {
        rc = visit_requests(&rehearsal, entries, NULL, e);
    }
    if (rc == 0) {
        report_put(&rehearsal.report, json);
        if (rehearsal.profile != NULL && !json->failed) {
            json->len--; /* Remove the report's closing brace, to add the profile. */
            line_profile_put(rehearsal.profile, json);
            buf_put_u8(json, '}');
        }
        rc = ran_out_of_memory(&rehearsal, json) ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    }
    call_free(&rehearsal.call);
    policy_response_free(&rehearsal.response);
    outcome_reader_free(&rehearsal.reader);
    report_free(&rehearsal.report);
    buf_free(&rehearsal.effects);
    mem_free(rehearsal.arguments);
    policy_free(rehearsal.p);
    mem_free(rehearsal.profile);
    registry_free(rehearsal.registry);
    return rc;
}
