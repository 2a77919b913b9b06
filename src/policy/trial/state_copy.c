/* Runs commands and the leader's background work on a private store. */
#include "policy/trial/state_copy.h"

#include <string.h>

#include "command/permission.h"
#include "policy/past/past_walk.h"
#include "policy/plugins/plugin_access.h"
#include "policy/runs/run_amounts.h"
#include "policy/runs/run_guard.h"
#include "store/changes.h"
#include "store/ledger/ledger.h"

#define EXPIRE_BATCH 256

int state_copy_open(struct state_copy *c, const struct policy_options *o, struct error *e)
{
    c->registry = registry_new();
    return c->registry != NULL ? policy_new(o, c->registry, &c->policy, e)
                               : error_set(e, ERR_NOMEM, "out of memory");
}

void state_copy_close(struct state_copy *c)
{
    call_free(&c->call);
    policy_response_free(&c->response);
    buf_free(&c->effects);
    buf_free(&c->changes);
    buf_free(&c->amounts);
    buf_free(&c->lines);
    buf_free(&c->described);
    buf_free(&c->entry);
    buf_free(&c->log);
    policy_free(c->policy);
    registry_free(c->registry);
    store_free(c->store);
}

void state_copy_load_plugins(struct state_copy *c)
{
    (void)policy_load_plugins(c->policy, c->store, policy_exhausted(c->policy));
}

int state_copy_load_policy(struct state_copy *c, struct error *e)
{
    struct policy_record newest;
    /* If the VM has hit its memory limit, reload the policy and the plugins even if they are
     * unchanged. This frees the memory that they have accumulated. */
    bool exhausted = policy_exhausted(c->policy);
    state_copy_load_plugins(c);
    if (store_policy(c->store, 0, &newest) && /* Version 0 selects the newest. */
        (exhausted || newest.version != policy_version(c->policy))) {
        return policy_load(c->policy, newest.version, newest.bundle, e);
    }
    return 0;
}

/* ---- Describing the changed seats ---- */

struct description {
    struct buf *out;
    /* Consecutive seats with the same status change are listed as one group. These are the old and
     * new status of the current group, or -1 before the first group. */
    int from, to;
};

/* Appends the old and new status of the seats that were just listed, such as "booked -> free". */
static void put_statuses(const struct description *d)
{
    if (d->from >= 0) {
        buf_printf(d->out, "%s -> %s", seat_status_name(d->from), seat_status_name(d->to));
    }
}

/* Appends one changed seat or standing area to the description in `arg`. Consecutive ones
 * with the same old and new status form one group, as in "gala:A1 gala:A2 free -> held". An area is
 * followed by its number of tickets, as in "gala:pit*2". */
static void put_change(void *arg, const struct change *change)
{
    struct description *d = arg;
    if (change->event == NULL) {
        return;
    }
    /* The statuses differ from those of the current group, so finish it and start a new one. */
    if (d->from != change->from || d->to != change->to) {
        put_statuses(d);
        buf_put_str(d->out, d->from >= 0 ? ", " : "");
        d->from = change->from;
        d->to = change->to;
    }
    struct span label = chart_place_name(change->event->chart, change->number);
    buf_printf(d->out, "%.*s:%.*s", SPAN_ARG(change->event->id), SPAN_ARG(label));
    if (change->number & PLACE_AREA) {
        buf_printf(d->out, "*%u", change->count);
    }
    buf_put_u8(d->out, ' ');
}

/* ---- Log entries without a command ---- */

/* Returns the new entry's index. */
static uint64_t begin_entry(struct state_copy *c, uint64_t now_ms)
{
    if (!c->joins_effects) {
        buf_clear(&c->effects);
    }
    c->digest_before = store_digest(c->store);
    store_group_begin(c->store, now_ms, store_index(c->store) + 1);
    return store_index(c->store);
}

/* Adds a transaction to the entry for c->describe and c->log, without its arguments. */
static void note_transaction(struct state_copy *c, struct entry_tx tx)
{
    if ((c->describe == NULL && !c->keeps_log) || tx.effects.len == 0) {
        return;
    }
    if (c->transactions++ == 0) {
        buf_clear(&c->entry);
        entry_begin(&c->entry, store_time_ms(c->store), c->digest_before, /*feature_level=*/1);
    }
    tx.args = span_make("\0", 1);
    entry_add(&c->entry, &tx);
}

static void seal_entry(struct state_copy *c)
{
    store_group_seal(c->store);
    if (c->transactions == 0) {
        return;
    }
    entry_end(&c->entry, c->transactions);
    c->transactions = 0;
    if (c->keeps_log) {
        buf_put_varint(&c->log, store_index(c->store));
        buf_put_span(&c->log, buf_span(&c->entry));
    }
    if (c->describe != NULL) {
        c->describe(c->store, store_index(c->store), /*term=*/0, buf_span(&c->entry),
                    &c->described);
        buf_put_u8(&c->described, 0);
    }
}

static void commit_entry(struct state_copy *c)
{
    seal_entry(c);
    if (!c->keeps_undo) {
        store_group_commit(c->store);
    }
}

int state_copy_apply(struct state_copy *c, const struct effect *effects, size_t count,
                     uint64_t now_ms, struct error *e)
{
    (void)begin_entry(c, now_ms);
    store_tx_begin(c->store);
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = store_do(c->store, &effects[i], e);
    }
    if (rc != 0) {
        store_tx_undo(c->store);
    } else {
        if (c->keeps_log) {
            note_transaction(c, (struct entry_tx){ .effects = store_tx_effects(c->store) });
        }
        store_tx_end(c->store);
    }
    commit_entry(c);
    return rc;
}

static bool record_transaction(void *arg, const char *command, struct span effects)
{
    struct state_copy *c = arg;
    if (effects.len == 0) {
        return true;
    }
    c->expired += strcmp(command, POLICY_EXPIRE) == 0;
    buf_put(&c->effects, effects.data, effects.len);
    note_transaction(c, (struct entry_tx){ .command = span_of(command), .effects = effects });
    return true;
}

static void expire_holds(struct state_copy *c, uint64_t now_ms)
{
    /* A hook may create holds that have already expired. */
    for (bool more = true; more; commit_entry(c)) {
        more = policy_expire(c->policy, c->store, now_ms, begin_entry(c, now_ms), EXPIRE_BATCH,
                             record_transaction, c) > 0;
    }
}

void state_copy_pass_time(struct state_copy *c, uint64_t now_ms)
{
    bool ticked = now_ms / POLICY_TICK_MS == store_time_ms(c->store) / POLICY_TICK_MS;
    (void)policy_load_plugins(c->policy, c->store, /*reload=*/false);
    expire_holds(c, now_ms);
    for (bool first = true; !ticked; first = false) {
        ticked = policy_tick(c->policy, c->store, now_ms, begin_entry(c, now_ms), first,
                             record_transaction, c);
        commit_entry(c);
    }
    for (bool more = true; more && policy_work_due_ms(c->policy, c->store) <= now_ms;
         commit_entry(c)) {
        more = policy_run_due_work(c->policy, c->store, now_ms, begin_entry(c, now_ms),
                                   record_transaction, c);
    }
}

/* ---- Running a command ---- */

static void clear_response(struct state_copy *c)
{
    c->response.is_overflow = c->response.is_wrong_call = false;
    error_clear(&c->response.error);
    buf_clear(&c->response.fields);
    buf_clear(&c->changes);
    buf_clear(&c->amounts);
    buf_clear(&c->lines);
    c->wrote = false;
}

bool state_copy_parse(struct state_copy *c, const struct span *argv, size_t argc)
{
    clear_response(c);
    c->response.code = call_parse(c->registry, argc, argv, &c->call, &c->response.error);
    return c->response.code == 0;
}

void state_copy_evaluate(struct state_copy *c, const struct policy_user *user, uint64_t now_ms,
                         uint64_t index)
{
    policy_evaluate(c->policy, c->store, &c->call, user, now_ms, index, &c->response);
    struct span effects = store_tx_effects(c->store);
    buf_clear(&c->effects);
    buf_put(&c->effects, effects.data, effects.len);
    c->wrote = effects.len > 0;
}

void state_copy_try(struct state_copy *c, const struct policy_user *user, uint64_t now_ms,
                    uint64_t index)
{
    store_tx_begin(c->store);
    state_copy_evaluate(c, user, now_ms, index);
    store_tx_undo(c->store);
}

/* Returns true if the user has sent the current request ID before. In that case, c->response
 * receives the earlier request's outcome. If the two requests have different arguments, c->response
 * receives a CONFLICT error instead. */
static bool repeat_result(struct state_copy *c, const struct policy_user *user, uint64_t index)
{
    struct result known;
    struct policy_response *response = &c->response;
    if (!store_result(c->store, user->name, c->call.request, &known)) {
        return false;
    }
    if (!store_result_match(c->store, &known, call_digest(&c->call))) {
        response->code = error_set(&response->error, ERR_CONFLICT,
                                   "this request ID was already used with different arguments");
    } else if (known.code != 0) {
        response->code = error_set(&response->error, known.code,
                                   "the request with this ID was rejected earlier");
    } else {
        policy_repeat_response_to(c->policy, c->store, &c->call, user, &known, index, response);
    }
    return true;
}

/* Stores the current call's outcome under its request ID, so that a retry gets the same outcome.
 * The outcome consists of the error code and, on success, up to two order IDs. */
static void store_call_result(struct state_copy *c, const struct policy_user *user)
{
    struct policy_response *response = &c->response;
    /* In this kind of state change, `id2` and `id3` hold the two order IDs. */
    struct effect f = { .kind = EFFECT_RESULT,
                        .user = user->name,
                        .request = c->call.request,
                        .args_digest =
                            store_result_digest(call_digest(&c->call), response->entries),
                        .code = response->code,
                        .id2 = response->code == 0 ? response->order : span_of(""),
                        .id3 = response->code == 0 ? response->order2 : span_of("") };
    struct error e;
    if (store_do(c->store, &f, &e) != 0) {
        response->code = e.code;
        response->error = e;
    }
}

/* Runs the current call as a log entry of its own. Writes a text that lists the changed seats to
 * c->changes. */
static void run_write(struct state_copy *c, const struct policy_user *user, uint64_t now_ms)
{
    uint64_t index = begin_entry(c, now_ms);
    bool has_id = c->call.request.len > 0 && !c->call.dry_run && !c->ignores_request_ids;
    struct description changes = { .out = &c->changes, .from = -1, .to = -1 };
    store_tx_begin(c->store);
    /* A request ID that was seen before gets its stored result, and the command does not run. */
    bool is_retry = has_id && repeat_result(c, user, index);
    struct run_guard run;
    if (!is_retry && run_admit(&run, c->policy, c->store, &c->call, user, &c->response)) {
        size_t start = store_tx_mark(c->store);
        uint32_t ledger_before = ledger_count(c->store);
        state_copy_evaluate(c, user, now_ms, index);
        if (c->measures && c->response.code == 0 && !c->call.dry_run) {
            run_amounts(c->store, c->call.def->name, ledger_before, run.counts_all, &c->amounts);
            if (c->subjects_max > 0 && c->wrote) {
                past_put_open_transaction(&c->lines, c->store, c->subjects_max);
            }
        }
        if (!run_record(&run, &c->response)) {
            store_tx_undo_to(c->store, start);
            buf_clear(&c->effects);
            c->wrote = false;
        } else if (has_id) {
            store_call_result(c, user);
        }
    }
    note_transaction(c, (struct entry_tx){ .user = user->name,
                                           .command = span_of(c->call.def->name),
                                           .request = c->call.request,
                                           .code = c->response.code,
                                           .effects = store_tx_effects(c->store) });
    store_tx_end(c->store);
    seal_entry(c);
    if (!c->keeps_undo) {
        store_changes(c->store, put_change, &changes);
        store_group_commit(c->store);
    } else if (c->measures) {
        store_newest_changes(c->store, put_change, &changes);
    }
    put_statuses(&changes);
}

/* A plugin's permissions take the place of an access level. */
static int check_access(struct state_copy *c, const struct policy_user *user, struct error *e)
{
    const struct command_def *def = c->call.def;
    if (user_is_plugin(user)) {
        return plugin_check_call(c->store, c->registry, user, def, e);
    }
    return user_may_run(user, def) ? 0
                                   : error_set(e, ERR_NOPERM, "`%s` needs the access level %s",
                                               def->name, access_name(def->access));
}

void state_copy_execute(struct state_copy *c, const struct span *argv, size_t argc,
                        const struct policy_user *user, uint64_t now_ms)
{
    struct policy_response *response = &c->response;
    if (state_copy_parse(c, argv, argc)) {
        response->code = check_access(c, user, &response->error);
    }
    if (response->code != 0) {
        return;
    }
    if (c->call.def->read != READ_NONE) { /* A read-only command needs no log entry. */
        policy_evaluate(c->policy, c->store, &c->call, user, now_ms, store_index(c->store),
                        response);
    } else {
        run_write(c, user, now_ms);
    }
}

void state_copy_run(struct state_copy *c, const struct span *argv, size_t argc,
                    const struct policy_user *user, uint64_t now_ms)
{
    /* Time must not run backwards. */
    now_ms = now_ms > store_time_ms(c->store) ? now_ms : store_time_ms(c->store);
    clear_response(c);
    c->response.code = state_copy_load_policy(c, &c->response.error);
    if (c->response.code == 0) {
        expire_holds(c, now_ms);
        state_copy_execute(c, argv, argc, user, now_ms);
    }
}
