/* Watches, on the leader, whether the policy and the plugins raise errors in the steps of real
 * sales. lua/features/cluster/node/sales_checks.lua combines the result with its other checks.
 *
 * A rejection is neither a failure nor a success, except that a full quota is a failure. Those of
 * rules are counted separately. What was seen is forgotten when the policy, a plugin or the leader
 * changes. */
#include <string.h>

#include "base/hash.h"
#include "base/program.h"
#include "command/answer_facts.h"
#include "policy/plugins/plugin_access.h"
#include "service/upkeep/upkeep.h"

static const struct sale_command own_commands[] = {
    { "book", SALE_BOOK }, { "hold", SALE_HOLD },         { "confirm", SALE_BOOK },
    { "best", SALE_HOLD }, { "set-order", SALE_DETAILS }, { 0 },
};

/* Returns SALE_STEPS if `list`, which may be NULL, lacks the command. */
static enum sale_step step_in(const struct sale_command *list, const char *name)
{
    for (; list != NULL && list->name != NULL; list++) {
        if (strcmp(list->name, name) == 0) {
            return list->step;
        }
    }
    return SALE_STEPS;
}

/* Returns SALE_STEPS if the command is no step of a sale. */
static enum sale_step step_of(const struct call *call)
{
    enum sale_step step = step_in(own_commands, call->def->name);
    return step != SALE_STEPS ? step : step_in(this_program.sale_commands, call->def->name);
}

/* Returns a hash of the request's customer, or of the whole request if it names none. */
static uint64_t buyer_of(const struct store *store, const struct call *call)
{
    for (size_t i = 0; i < call->values_count; i++) {
        const struct call_value *v = &call->values[i];
        const struct order *o = v->def->type == ARG_ORDER ? store_order(store, v->text) : NULL;
        if (o != NULL) {
            return hash64(o->customer, o->customer_len);
        }
        if (v->def->type == ARG_CUSTOMER) {
            return hash64(v->text.data, v->text.len);
        }
    }
    return call_digest(call);
}

/* Returns a number that changes whenever the policy or a plugin does. */
static uint64_t code_version(const struct service *s)
{
    return hash_mix(policy_version(s->policy), policy_plugins_generation(s->policy));
}

static bool is_rejected_by_rule(const struct policy_response *response)
{
    return facts_read(buf_span(&response->facts)).rule.len > 0;
}

static bool is_quota_full(const struct policy_response *response)
{
    return response->code == ERR_LIMIT &&
           span_is(facts_read(buf_span(&response->facts)).reason_name, "storage_full");
}

static void add_rejected(struct rejected_buyers *r, uint64_t buyer, uint64_t now_ms)
{
    if (now_ms - r->last_ms >= FAILURE_STREAK_GAP_MS) {
        r->count = 0;
    }
    r->last_ms = now_ms;
    for (unsigned i = 0; i < r->count; i++) {
        if (r->hashes[i] == buyer) {
            return;
        }
    }
    if (r->count < REJECTED_BUYERS) {
        r->hashes[r->count++] = buyer;
    }
}

void sale_outcomes_add(struct service *s, const struct call *call, const struct policy_user *user,
                       const struct policy_response *response)
{
    struct sale_outcomes *o = s->sales;
    const int code = response->code;
    bool is_rejection = code != 0 && !policy_response_is_failure(response) && code != ERR_NOMEM &&
                        !is_quota_full(response);
    /* A payment plugin may try `confirm` in a dry run for a buyer. Other dry runs have none. */
    if ((is_rejection && !is_rejected_by_rule(response)) ||
        (call->dry_run && !user_is_plugin(user))) {
        return;
    }
    enum sale_step step = step_of(call);
    if (step == SALE_STEPS) {
        return;
    }
    if (o->code_version != code_version(s)) {
        *o = (struct sale_outcomes){ .code_version = code_version(s) };
    }
    if (code == 0) {
        o->streaks[step] = (struct failure_streak){ 0 };
        o->rejected[step].count = 0;
        o->sold = o->sold || step == SALE_BOOK || step == SALE_SETTLE;
    } else if (is_rejection) {
        add_rejected(&o->rejected[step], buyer_of(cluster_store(s->cluster), call), service_now(s));
    } else {
        failure_streak_add(&o->streaks[step], buyer_of(cluster_store(s->cluster), call),
                           service_now(s));
        o->sold = false;
    }
}

uint64_t sale_outcomes_flags(const struct service *s)
{
    const struct sale_outcomes *o = s->sales;
    if (o->code_version != code_version(s)) {
        return 0;
    }
    uint64_t flags = o->sold ? SALES_SUCCEED : 0;
    for (int step = 0; step < SALE_STEPS; step++) {
        flags |= failure_streak_counts(&o->streaks[step], service_now(s)) ? SALES_FAIL : 0;
        const struct rejected_buyers *r = &o->rejected[step];
        if (r->count == REJECTED_BUYERS && service_now(s) - r->last_ms < FAILURE_STREAK_GAP_MS) {
            flags |= SALES_REJECTED;
        }
    }
    return flags;
}
