/* Replays recorded requests against a candidate policy or plugin.
 *
 * The candidate evaluates each request against the state in which the request originally ran
 * (request_log.h). The state changes that the candidate makes are always undone. If the original
 * state cannot be rebuilt for a request that was rejected, the request is counted as
 * `not_rebuilt`. */
#include "policy/trial/rehearse.h"

#include <string.h>

#include "base/mem.h"
#include "command/answer_facts.h"
#include "command/command_secret.h"
#include "policy/trial/recorded_user.h"
#include "policy/trial/rehearse_plugin.h"
#include "policy/trial/rehearse_report.h"
#include "policy/trial/request_log.h"
#include "policy/trial/state_copy.h"

struct rehearsal {
    const struct rehearse_options *o;
    struct state_copy copy; /* It borrows the store. */
    struct plugin_candidate plugin;
    struct outcome_reader reader;
    struct span *arguments;
    size_t arguments_count;
    uint64_t skip; /* Number of requests still to skip for --last. */
    struct report report;
    struct line_profile
        *profile; /* The instruction counts per source line, or NULL unless they were requested. */
};

/* ---- Requests ------------------------------------------------------------------------ */

/* Decodes a recorded request into h->arguments, and returns whether it is replayed. Reads, commands
 * with a token and those that manage policies and plugins are not. A command that the candidate
 * lacks is. */
static bool is_replayable(struct rehearsal *h, const struct recorded_request *r)
{
    h->arguments_count = recorded_arguments(r, h->arguments);
    if (h->arguments_count == 0) {
        return false;
    }
    const struct command_def *def = registry_find(h->copy.registry, h->arguments[0]);
    return def == NULL ||
           (def->read == READ_NONE && strcmp(def->group, "policy") != 0 && !command_has_token(def));
}

/* Evaluates the request with the candidate, and undoes it. Returns false if the candidate is a
 * plugin that could not have been installed at that time. */
static bool try_request(struct rehearsal *h, const struct recorded_request *r, bool migrates)
{
    struct state_copy *c = &h->copy;
    struct policy_user user = recorded_user(h->o, c->store, r->user);
    store_tx_begin(c->store);
    bool is_ready = h->o->plugin.len == 0 || plugin_candidate_enter(&h->plugin, migrates);
    buf_clear(&c->response.facts);
    if (is_ready && state_copy_parse(c, h->arguments, h->arguments_count)) {
        state_copy_evaluate(c, &user, r->time_ms, r->index);
    }
    store_tx_undo(c->store);
    return is_ready;
}

/* Evaluates the request with the candidate, and reports how the outcome compares with the
 * recorded one. */
static void rehearse_one(struct rehearsal *h, const struct recorded_request *r)
{
    struct state_copy *c = &h->copy;
    struct outcome recorded = { .code = r->code }, replayed = { 0 };
    if (!try_request(h, r, false)) {
        h->report.not_rebuilt++;
        return;
    }
    /* A migration that ends in its first step delays nobody. */
    if (c->response.code == ERR_BUSY && h->o->plugin.len > 0) {
        (void)try_request(h, r, true);
    }
    if (r->code == 0) {
        outcome_add(&h->reader, r->effects, &recorded);
    }
    struct span rule = facts_read(buf_span(&c->response.facts)).rule;
    if (c->response.code == 0) {
        outcome_add(&h->reader, buf_span(&c->effects), &replayed);
        h->reader.no_memory |= c->effects.failed;
    } else {
        outcome_set_rejection(&replayed, c->response.code, c->response.error.message, rule);
    }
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
    if (h->plugin.record.len == 0) { /* Otherwise plugin_candidate_enter() loads them. */
        (void)policy_load_plugins(h->copy.policy, h->copy.store, false);
    }
}

/* Replays the recorded write requests that were made at or after the time h->o->since_ms. If
 * `count` is not NULL, this function replays nothing, and adds the number of such requests to
 * *count instead. */
static int visit_requests(struct rehearsal *h, struct span entries, uint64_t *count,
                          struct error *e)
{
    /* If `count` is set, the requests are only counted, so no store is needed. */
    const struct request_log_options o = { .store = count == NULL ? h->copy.store : NULL,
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
        if (r.time_ms < h->o->since_ms || !is_replayable(h, &r)) {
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
    if (h->arguments == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int rc = state_copy_open(&h->copy, &o, e);
    h->report.registry = h->copy.registry;
    if (rc == 0) {
        reload_plugins(h);
    }
    if (rc != 0 || h->o->plugin.len > 0) {
        return rc;
    }
    /* The candidate policy is not deployed and has no version number, so UINT32_MAX is used as a
     * placeholder. */
    return policy_load(h->copy.policy, UINT32_MAX, h->o->bundle, e);
}

static bool ran_out_of_memory(const struct rehearsal *h, const struct buf *json)
{
    return json->failed || h->report.examples.failed || h->reader.no_memory ||
           h->plugin.record.failed;
}

/* Adds the profile or the plugin's migration to the report in `json`. */
static int add_members(struct rehearsal *h, struct buf *json, struct error *e)
{
    json->len--; /* Remove the closing brace. */
    if (h->profile != NULL) {
        line_profile_put(h->profile, json);
    }
    int rc = h->o->plugin.len > 0 ? plugin_candidate_migrate(&h->plugin, json, e) : 0;
    buf_put_u8(json, '}');
    return rc;
}

int rehearse(struct store *s, struct span entries, const struct rehearse_options *o,
             struct buf *json, struct error *e)
{
    struct rehearsal rehearsal = { .o = o, .copy = { .store = s }, .reader = { .s = s } };
    rehearsal.plugin = (struct plugin_candidate){ .o = o, .copy = &rehearsal.copy };
    int rc = open_candidate(&rehearsal, e);
    if (rc == 0 && o->last > 0) {
        uint64_t request_count = 0;
        rc = visit_requests(&rehearsal, entries, &request_count, e);
        rehearsal.skip = request_count > o->last ? request_count - o->last : 0;
    }
    if (rc == 0 && o->profile) {
        rehearsal.profile = line_profile_start(rehearsal.copy.policy);
        if (rehearsal.profile == NULL) {
            rc = error_set(e, ERR_NOMEM, "out of memory");
        }
    }
    if (rc == 0) {
        rc = visit_requests(&rehearsal, entries, NULL, e);
    }
    if (rc == 0) {
        report_put(&rehearsal.report, json);
        rc = json->failed ? 0 : add_members(&rehearsal, json, e);
    }
    if (rc == 0 && ran_out_of_memory(&rehearsal, json)) {
        rc = error_set(e, ERR_NOMEM, "out of memory");
    }
    buf_free(&rehearsal.plugin.record);
    outcome_reader_free(&rehearsal.reader);
    report_free(&rehearsal.report);
    mem_free(rehearsal.arguments);
    rehearsal.copy.store = NULL;
    state_copy_close(&rehearsal.copy);
    mem_free(rehearsal.profile);
    return rc;
}
