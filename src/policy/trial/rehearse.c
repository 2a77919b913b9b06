/* Replays recorded requests against a candidate policy or plugin.
 *
 * The candidate evaluates each request against the state in which the request originally ran
 * (request_log.h). The state changes that the candidate makes are always undone.
 *
 * A recording lacks some of what a request depended on: the user's rights at that time, a guest's
 * network, random numbers. So before a difference is blamed on the candidate, a control evaluates
 * the request too. For a policy, it is the active policy. For a plugin, it is the policy and the
 * plugins of the request's time. A difference that the control also shows is counted as
 * `not_rebuilt`, like a request whose state cannot be rebuilt. The candidate's other writes are
 * compared with the control's, because recorded ones may have random values. */
#include "policy/trial/rehearse.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"
#include "command/answer_facts.h"
#include "command/command_secret.h"
#include "policy/trial/recorded_orders.h"
#include "policy/trial/recorded_user.h"
#include "policy/trial/rehearse_lines.h"
#include "policy/trial/rehearse_plugin.h"
#include "policy/trial/rehearse_report.h"
#include "policy/trial/rehearse_selection.h"
#include "policy/trial/rehearse_writes.h"
#include "policy/trial/request_log.h"
#include "policy/trial/state_copy.h"

#define UNDEPLOYED UINT32_MAX /* Stands in for the version number of a policy. */

struct rehearsal {
    const struct rehearse_options *o;
    /* Both borrow the store. The control is opened for the first difference. */
    struct state_copy copy, control;
    bool has_sale; /* A replayed request took seats. */
    struct plugin_candidate plugin;
    struct outcome_reader reader;
    struct span *arguments;
    size_t arguments_count;
    struct selection selection;
    struct lines_run lines;
    struct writes candidate_writes, other_writes;
    struct buf first_effects; /* Of the control's first evaluation, if it gets a second. */
    struct writes first_writes;
    struct report report;
    struct line_profile
        *profile; /* The instruction counts per source line, or NULL unless they were requested. */
};

/* ---- Requests ------------------------------------------------------------------------ */

/* Decodes a recorded request into h->arguments, and returns whether a rehearsal covers it. It does
 * not cover reads, nor the commands that manage policies and plugins. It covers a command that the
 * candidate lacks. */
static bool is_covered(struct rehearsal *h, const struct recorded_request *r)
{
    h->arguments_count = recorded_arguments(r, h->arguments);
    if (h->arguments_count == 0) {
        return false;
    }
    const struct command_def *def = registry_find(h->copy.registry, h->arguments[0]);
    return def == NULL || (def->read == READ_NONE && strcmp(def->group, "policy") != 0);
}

static int open_copy(const struct rehearsal *h, struct state_copy *c, struct error *e)
{
    const struct policy_options o = { .seed = { 1, 2 }, .venue_zone = h->o->venue_zone };
    return state_copy_open(c, &o, e);
}

static void read_writes(struct rehearsal *h, struct writes *w, struct span effects)
{
    h->reader.no_memory |= !writes_read(w, h->copy.store, effects);
}

/* Evaluates the request with `c` in the open transaction, and undoes the transaction. Returns false
 * if the request had a token, which is never recorded. */
static bool evaluate(struct rehearsal *h, struct state_copy *c, const struct recorded_request *r,
                     struct outcome *out)
{
    struct policy_user user = recorded_user(h->o, c->store, r->user);
    /* The candidate and the control get the same random numbers. */
    const uint64_t seed[2] = { r->index, r->number };
    policy_reseed(c->policy, seed);
    recorded_orders_preset(c, r->effects, &h->reader.scratch);
    buf_clear(&c->response.facts);
    const size_t installed = store_tx_effects(c->store).len; /* Those of a candidate plugin. */
    const bool is_candidate = c == &h->copy;
    if (is_candidate) {
        lines_run_begin(&h->lines, c->policy);
    }
    if (state_copy_parse(c, h->arguments, h->arguments_count)) {
        state_copy_evaluate(c, &user, r->time_ms, r->index);
    }
    lines_run_end(c->policy);
    store_tx_undo(c->store);
    *out = (struct outcome){ 0 };
    if (c->effects.failed) {
        h->reader.no_memory = true;
    } else if (c->response.code == 0) {
        struct span effects =
            span_make((const char *)c->effects.data + installed, c->effects.len - installed);
        outcome_add(&h->reader, effects, out);
        read_writes(h, is_candidate ? &h->candidate_writes : &h->other_writes, effects);
    } else {
        outcome_set_rejection(out, c->response.code, c->response.error.message,
                              facts_read(buf_span(&c->response.facts)).rule);
        out->is_failure = policy_response_is_failure(&c->response);
    }
    const struct command_def *def = registry_find(c->registry, h->arguments[0]);
    return def == NULL || !command_has_token(def);
}

/* Returns false if the request cannot be replayed, or if the candidate is a plugin that could not
 * have been installed at that time. */
static bool try_candidate(struct rehearsal *h, const struct recorded_request *r, bool migrates,
                          struct outcome *out)
{
    struct state_copy *c = &h->copy;
    if (h->plugin.record.len == 0) { /* Otherwise plugin_candidate_enter() loads them. */
        (void)policy_load_plugins(c->policy, c->store, false);
    }
    store_tx_begin(c->store);
    if (h->o->installation_count > 0 && !plugin_candidate_enter(&h->plugin, migrates)) {
        store_tx_undo(c->store);
        return false;
    }
    return evaluate(h, c, r, out);
}

/* If the control's policy does not load, the recorded outcome stands in for the control's. Returns
 * false if the request cannot be replayed. */
static bool try_control(struct rehearsal *h, const struct recorded_request *r,
                        const struct outcome *recorded, struct outcome *out)
{
    struct state_copy *c = &h->control;
    struct error e = { 0 };
    bool is_policy = h->o->installation_count == 0 || h->o->active.len > 0;
    if (c->registry == NULL) {
        h->reader.no_memory |= open_copy(h, c, &e) != 0;
        if (c->policy != NULL && is_policy) {
            (void)policy_load(c->policy, UNDEPLOYED, h->o->active, &e);
        }
    }
    if (c->policy == NULL || (is_policy ? policy_version(c->policy) != UNDEPLOYED
                                        : state_copy_load_policy(c, &e) != 0)) {
        *out = *recorded;
        out->is_failure = recorded->code == ERR_INTERNAL; /* Only the code is recorded. */
        return true;
    }
    state_copy_load_plugins(c);
    store_tx_begin(c->store);
    return evaluate(h, c, r, out);
}

/* Compares the other writes of a request that the candidate grants as it was granted. Returns false
 * if nothing can be said about them. */
static bool compare_writes(struct rehearsal *h, const struct recorded_request *r,
                           const struct outcome *was, struct outcome *now)
{
    struct outcome control;
    if (h->plugin.changes_format) {
        writes_ignore_plugins(&h->candidate_writes);
    }
    read_writes(h, &h->other_writes, r->effects);
    if (writes_compare(&h->other_writes, &h->candidate_writes, now->message) == DIFFERENCE_NONE) {
        return true;
    }
    if (!try_control(h, r, was, &control) || !outcome_equals(was, &control)) {
        return false;
    }
    if (writes_compare(&h->other_writes, &h->candidate_writes, now->message) == DIFFERENCE_NONE) {
        return true;
    }
    /* No seed repeats a new secret. Whatever differs between two runs of the control is random. */
    buf_clear(&h->first_effects);
    buf_put(&h->first_effects, h->control.effects.data, h->control.effects.len);
    h->reader.no_memory |= h->first_effects.failed;
    read_writes(h, &h->first_writes, buf_span(&h->first_effects));
    if (!try_control(h, r, was, &control) || !outcome_equals(was, &control)) {
        return false;
    }
    writes_ignore_unstable(&h->candidate_writes, &h->first_writes, &h->other_writes);
    now->writes = writes_compare(&h->other_writes, &h->candidate_writes, now->message);
    return true;
}

/* Tells whether the outcome `now` is the same as before, or differs because of the candidate. */
static bool is_explained(struct rehearsal *h, const struct recorded_request *r,
                         const struct outcome *was, struct outcome *now)
{
    struct outcome control;
    bool is_same = outcome_equals(was, now);
    if (h->o->is_active) {
        return is_same;
    }
    if (is_same && !now->is_failure) {
        return now->code != 0 || compare_writes(h, r, was, now);
    }
    if (!try_control(h, r, was, &control)) {
        return false;
    }
    now->is_new_failure = now->is_failure && !control.is_failure;
    return is_same || now->is_new_failure ||
           (control.code == was->code && !outcome_equals(&control, now));
}

/* A policy also decides without code, through settings such as `hold_ttl` and `charges`. */
static bool is_affected(const struct rehearsal *h, const struct outcome *was,
                        const struct outcome *now)
{
    return h->lines.has_run || was->seats > 0 || was->hold_ms > 0 || now->is_failure ||
           !outcome_equals(was, now) || now->writes != DIFFERENCE_NONE;
}

/* A candidate plugin runs with the policy of each request's time. If that policy has filled the
 * memory, this reloads it, as the leader did then. What a plugin has filled stays. */
static bool reload_leaking_policy(struct rehearsal *h)
{
    struct policy_record newest;
    struct error e;
    bool is_plugin = h->o->installation_count > 0 && h->o->active.len == 0;
    return is_plugin && policy_exhausted(h->copy.policy) &&
           store_policy(h->copy.store, 0, &newest) &&
           policy_load(h->copy.policy, newest.version, newest.bundle, &e) == 0;
}

/* Evaluates the request with the candidate, and reports how the outcome compares with the
 * recorded one. */
static void rehearse_one(struct rehearsal *h, const struct recorded_request *r)
{
    struct outcome was = { .code = r->code }, now;
    bool is_replayed = try_candidate(h, r, false, &now);
    if (is_replayed && now.is_failure && reload_leaking_policy(h)) {
        is_replayed = try_candidate(h, r, false, &now);
    }
    /* A migration that ends in its first step delays nobody. */
    if (is_replayed && now.code == ERR_BUSY && h->o->installation_count > 0) {
        is_replayed = try_candidate(h, r, true, &now);
    }
    if (r->code == 0) {
        outcome_add(&h->reader, r->effects, &was);
    }
    if (!is_replayed || !is_explained(h, r, &was, &now)) {
        h->report.not_rebuilt++;
    } else if (is_affected(h, &was, &now)) {
        h->has_sale |= was.seats > 0;
        report_decision(&h->report, r->argv, r->time_ms, r->index, &was, &now);
    } else {
        h->report.unaffected++;
    }
}

static bool has_enough_failures(const struct rehearsal *h)
{
    return h->o->failures_max > 0 && h->report.new_failures >= h->o->failures_max;
}

/* Returns the group of the request in h->arguments. */
static uint64_t group_of(const struct rehearsal *h)
{
    return h->o->shares_last ? hash64(h->arguments[0].data, h->arguments[0].len) : 0;
}

/* Replays one recorded request under the candidate policy. The request is skipped if it is not
 * among the newest N that the option `--last N` selects. It is also skipped if the store could not
 * be rebuilt as it was when the request originally ran. */
static void rehearse_unless_skipped(struct rehearsal *h, const struct recorded_request *r)
{
    if (!selection_takes(&h->selection, group_of(h))) {
        return;
    }
    if (r->rebuilt) {
        rehearse_one(h, r);
    } else {
        h->report.not_rebuilt++;
    }
}

/* Replays the recorded write requests that were made at or after the time h->o->since_ms. With
 * `counts`, it only counts them for h->selection. */
static int visit_requests(struct rehearsal *h, struct span entries, bool counts, struct error *e)
{
    const struct request_log_options o = { .store = counts ? NULL : h->copy.store,
                                           .entries = entries,
                                           .rejections = h->o->refusals };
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
        if (r.time_ms < h->o->since_ms || has_enough_failures(h) || !is_covered(h, &r)) {
            continue;
        }
        if (counts) {
            selection_count(&h->selection, group_of(h));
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
    h->arguments = mem_alloc(RECORDED_ARGUMENTS_MAX * sizeof *h->arguments);
    if (h->arguments == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int rc = open_copy(h, &h->copy, e);
    h->report.registry = h->copy.registry;
    if (rc != 0 || h->o->installation_count > 0) {
        return rc;
    }
    return policy_load(h->copy.policy, UNDEPLOYED, h->o->bundle, e);
}

static bool ran_out_of_memory(const struct rehearsal *h, const struct buf *json)
{
    return json->failed || h->reader.no_memory || h->plugin.record.failed;
}

/* Runs one command of the sample (see rehearse.h). `order` has the ID of the previous command's
 * order or "", and receives this one's. Returns false if the command fails. */
static bool run_sample_command(struct rehearsal *h, const struct span *words, size_t count,
                               char order[ID_BYTES_MAX + 1])
{
    struct state_copy *c = &h->copy;
    struct policy_user user = { .access = access_parse(words[0]) };
    char guest[ID_BYTES_MAX + 1];
    if (user.access < 0) {
        (void)snprintf(guest, sizeof guest, "%.*s", SPAN_ARG(words[0]));
        user = (struct policy_user){ .name = span_of(GUEST_USER),
                                     .access = ACCESS_CLIENT,
                                     .guest = guest };
    }
    for (size_t i = 1; i < count; i++) {
        bool is_order = span_is(words[i], "$order");
        if (is_order && order[0] == 0) {
            return true;
        }
        h->arguments[i - 1] = is_order ? span_of(order) : words[i];
    }
    uint64_t now_ms = store_time_ms(c->store);
    state_copy_execute(c, h->arguments, count - 1, &user,
                       h->o->now_ms > now_ms ? h->o->now_ms : now_ms);
    struct span id = c->response.code == 0 ? c->response.order : SPAN_EMPTY;
    (void)snprintf(order, ID_BYTES_MAX + 1, "%.*s", (int)id.len, id.len > 0 ? id.data : "");
    return c->response.code == 0;
}

/* Runs the sample purchases, up to the first failure, and appends the member `sample`. */
static void try_sample(struct rehearsal *h, struct buf *json)
{
    const struct policy_response *response = &h->copy.response;
    const struct span *words = h->o->sample;
    char order[ID_BYTES_MAX + 1] = "";
    struct error failure = { 0 };
    bool is_guest = false, is_sold = false, is_unconfirmed = false, has_failed = false;
    struct span command = SPAN_EMPTY;
    state_copy_load_plugins(&h->copy);
    for (size_t first = 0, end = 0; first < h->o->sample_count && !has_failed; first = ++end) {
        while (end < h->o->sample_count && words[end].len > 0) {
            end++;
        }
        if (end - first < 2) {
            continue;
        }
        int access = access_parse(words[first]);
        if (run_sample_command(h, words + first, end - first, order)) {
            const struct order *o = store_order(h->copy.store, span_of(order));
            is_sold |= access <= ACCESS_CLIENT && o != NULL && o->status == ORDER_BOOKED;
            continue;
        }
        is_unconfirmed |= access == ACCESS_CLIENT && span_is(words[first + 1], "confirm");
        has_failed = policy_response_is_failure(response);
        if (has_failed || (failure.code == 0 && access == ACCESS_ADMIN && !h->has_sale)) {
            failure = response->error;
            failure.code = response->code;
            is_guest = access < 0;
            command = words[first + 1];
        }
    }
    json_field_bool(json, "sample_sold", is_sold && !is_unconfirmed);
    json_put_key(json, "sample");
    buf_put_u8(json, '{');
    if (failure.code != 0) {
        json_field_string(json, "code", span_of(error_wire(failure.code)));
        json_field_string(json, "message", span_of(failure.message));
        json_field_bool(json, "failed", has_failed);
        json_field_bool(json, "guest", is_guest);
        json_field_string(json, "command", command);
    }
    buf_put_u8(json, '}');
}

/* Adds the profile, the plugin's migration and the sample to the report in `json`. */
static int add_members(struct rehearsal *h, struct buf *json, struct error *e)
{
    json->len--; /* Remove the closing brace. */
    if (has_enough_failures(h)) {
        json_field_bool(json, "stopped", true);
    }
    if (h->profile != NULL) {
        line_profile_put(h->profile, json);
    }
    if (h->o->lists_lines) {
        lines_run_put(&h->lines, json);
    }
    int rc = h->o->installation_count > 0 ? plugin_candidate_migrate(&h->plugin, json, e) : 0;
    if (rc == 0 && h->o->sample_count > 0) {
        try_sample(h, json);
    }
    if (policy_warning(h->copy.policy)[0] != 0) {
        json_field_string(json, "warning", span_of(policy_warning(h->copy.policy)));
    }
    buf_put_u8(json, '}');
    return rc;
}

int rehearse(struct store *s, struct span entries, const struct rehearse_options *o,
             struct buf *json, struct error *e)
{
    struct rehearsal rehearsal = {
        .o = o, .copy = { .store = s }, .control = { .store = s }, .reader = { .s = s }
    };
    rehearsal.plugin = (struct plugin_candidate){ .o = o, .copy = &rehearsal.copy };
    rehearsal.lines.lists = o->lists_lines;
    int rc = open_candidate(&rehearsal, e);
    if (rc == 0 && o->last > 0) {
        rc = visit_requests(&rehearsal, entries, /*counts=*/true, e);
        selection_limit(&rehearsal.selection, o->last);
    }
    if (rc == 0 && o->profile) {
        rehearsal.profile = line_profile_start(rehearsal.copy.policy);
        if (rehearsal.profile == NULL) {
            rc = error_set(e, ERR_NOMEM, "out of memory");
        }
    }
    if (rc == 0) {
        rc = visit_requests(&rehearsal, entries, /*counts=*/false, e);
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
    lines_run_free(&rehearsal.lines);
    writes_free(&rehearsal.candidate_writes);
    writes_free(&rehearsal.other_writes);
    writes_free(&rehearsal.first_writes);
    buf_free(&rehearsal.first_effects);
    mem_free(rehearsal.arguments);
    rehearsal.copy.store = rehearsal.control.store = NULL;
    state_copy_close(&rehearsal.control);
    state_copy_close(&rehearsal.copy);
    mem_free(rehearsal.profile);
    return rc;
}
