/* The leader's background work: expiring holds, admitting customers from waiting rooms, deleting
 * old orders and stored responses, converting legacy orders to the current format, and deploying
 * the first policy of a new cluster.
 *
 * The leader collects transactions in batches, one per log entry. Each background action is a
 * transaction at the start of a batch, so holds expire before the batch's requests are evaluated.
 * If no requests arrive, a timer starts a batch. The work per batch is limited, so a request may
 * still see an overdue hold. If work is left over, the next batch starts immediately.
 *
 * The policy's work begins a transaction only while the entry has room for the largest one. If it
 * has filled an entry, the next one goes to the waiting requests, so that no hook can keep
 * `policy rollback` from running. It also begins none once the batch's time is used up. A
 * transaction cannot pause, however, and a request needs several event loop iterations. After a
 * long one, the remaining work therefore rests for as long as it has run.
 *
 * If the store rejects an action, the error is logged and the next attempt is delayed. */
#include <string.h>

#include "base/mem.h"
#include "cluster/time_leap.h"
#include "service/upkeep/upkeep.h"
#include "store/order_fields.h"
#include "store/removals.h"
#include "store/time_back.h"

#define LOG_MODULE "service"
#include "base/log.h"

/* One call of drop_results() deletes only the request results that were stored within this many
 * milliseconds of the oldest result. The limit keeps each event loop iteration short. */
#define RESULT_SLICE_MS    50
/* The housekeeping timer fires at least this often on the leader. */
#define LOOK_AHEAD_MS      60000
/* The delay before failed background work is retried. It prevents a busy loop. */
#define PAUSE_MS           5000
/* The policy's work rests if it has taken LONG_WORK_NS, a tenth of the default election timeout.
 * The rest has a limit, because the process may have been suspended meanwhile. */
#define LONG_WORK_NS       (50ull * 1000 * 1000)
#define REST_NS_MAX        (2000ull * 1000 * 1000)
/* Limits on how much one batch migrates from the legacy order format: the number of orders, and the
 * size of the encoded state changes. */
#define MIGRATE_ORDERS_MAX 256
#define MIGRATE_BYTES_MAX  (128 * 1024)

struct housekeeping {
    struct service *service;
    struct env_timer *timer;
    /* How long a released, cancelled or expired order is kept after its last change. */
    uint64_t keep_ended_ms;
    bool due;          /* Housekeeping should run in the next batch of transactions. */
    bool failed;       /* An action failed, so the next attempt is delayed. */
    bool filled_entry; /* The last entry had no room left for requests. */
    struct buf *entry; /* The log entry that is being built. */
    uint32_t added;    /* Number of transactions that housekeeping added to `entry`. */
    /* Monotonic time at which the background work of this batch must stop. */
    uint64_t stop_ns;
    uint64_t rested_ns; /* Monotonic time before which the policy's work does not continue. */
    size_t first_kind;  /* The kind of the policy's work with which the next batch begins. */
    uint64_t tick;      /* When policy_tick() last ran, in minutes of cluster time. */
    bool ticking;       /* policy_tick() ran out of time and must continue. */
    uint32_t migration_cursor; /* Where the search for orders to migrate continues. */
};

/* Marks the leader's background work as due, and wakes the service so that it starts a batch for
 * that work. */
static void on_timer(void *arg)
{
    struct housekeeping *h = arg;
    h->due = true;
    service_wake(h->service);
}

struct housekeeping *housekeeping_new(struct service *s, uint64_t keep_ended_ms)
{
    struct housekeeping *h = mem_zalloc(sizeof *h);
    if (h != NULL) {
        h->service = s;
        h->keep_ended_ms = keep_ended_ms != 0 ? keep_ended_ms : ENDED_KEEP_MS;
        h->timer = s->env->ops->timer_new(s->env, on_timer, h);
        if (h->timer == NULL) {
            mem_free(h);
            h = NULL;
        }
    }
    return h;
}

void housekeeping_free(struct housekeeping *h)
{
    if (h != NULL) {
        h->service->env->ops->timer_free(h->timer);
        mem_free(h);
    }
}

void housekeeping_stop(struct service *s)
{
    s->env->ops->timer_stop(s->housekeeping->timer);
    s->housekeeping->due = false;
}

bool housekeeping_is_due(const struct service *s) { return s->housekeeping->due; }

/* ---- Transactions of the open batch ------------------------------------------------------ */

static const struct span no_args = { "\0", 1 }; /* An encoded empty argument list. */

/* Adds encoded state changes (`effects`) to the open log entry, as a transaction that has no user
 * and no request ID. */
static void add_transaction(struct housekeeping *h, const char *command, struct span effects)
{
    struct entry_tx tx = {
        .user = { "", 0 },
        .command = span_of(command),
        .args = no_args,
        .request = { "", 0 },
        .effects = effects,
    };
    entry_add(h->entry, &tx);
    h->added++;
}

static bool has_room(const struct housekeeping *h) { return h->entry->len < BATCH_BYTES_SOFT; }

static uint64_t clock_ns(const struct service *s) { return s->env->ops->mono_ns(s->env); }

static bool may_continue(const struct housekeeping *h)
{
    return has_room(h) && clock_ns(h->service) < h->stop_ns;
}

/* Applies the state change `f` to the store, and adds it to the open log entry as a transaction. If
 * the store rejects the change, the function logs the error, delays the next attempt and returns
 * false. */
static bool add_effect(struct service *s, const char *command, const struct effect *f)
{
    struct store *store = cluster_store(s->cluster);
    struct error e;
    error_clear(&e);
    store_tx_begin(store);
    if (store_do(store, f, &e) != 0) {
        store_tx_undo(store);
        log_error("the state rejected %s: %s", command, e.message);
        s->housekeeping->failed = true;
        return false;
    }
    add_transaction(s->housekeeping, command, store_tx_effects(store));
    store_tx_end(store);
    return true;
}

static bool expiry_due(const struct store *store, uint64_t time_ms)
{
    const struct order *o = store_next_expiry(store);
    return o != NULL && o->expires_ms <= time_ms;
}

static void record_leap(struct service *s, struct time_leap leap)
{
    uint8_t bytes[sizeof leap];
    struct buf value = { .data = bytes, .cap = sizeof bytes };
    buf_put_u64(&value, leap.from_ms);
    buf_put_u64(&value, leap.to_ms);
    const struct effect f = { .kind = EFFECT_RECORD_SET,
                              .id = span_of(TIME_LEAP_RECORD),
                              .text = buf_span(&value) };
    (void)add_effect(s, "time-leap", &f);
    log_warn("the cluster's time has leapt %llu days, so timed work waits; check `date`, and run "
             "`cluster-time accept` if it is right",
             (unsigned long long)((leap.to_ms - leap.from_ms) / LEAP_DAY_MS));
}

/* A venue may be shut down for some weeks, and must then go on without an admin. So a leap of up to
 * a month counts as accepted after a day. */
static bool leap_has_lapsed(const struct store *store, uint64_t time_ms)
{
    struct time_leap leap = store_time_leap(store);
    return leap.to_ms != 0 && leap.to_ms - leap.from_ms <= 31 * LEAP_DAY_MS &&
           time_ms >= leap.to_ms + LEAP_DAY_MS;
}

static bool is_outdated(const struct store *store, uint64_t until_ms, uint64_t time_ms)
{
    return until_ms < time_ms && store_time_leap(store).to_ms == 0;
}

/* Returns true if there are too many stored request results, or the oldest one is past its
 * retention time. */
static bool results_due(const struct store *store, uint64_t time_ms)
{
    uint64_t oldest = store_oldest_result_ms(store);
    if (oldest != UINT64_MAX && oldest > store_time_ms(store)) {
        oldest = store_time_back(store).to_ms; /* It was stored before the time was set back. */
    }
    return store_results_total(store) > RESULTS_MAX ||
           (oldest != UINT64_MAX && is_outdated(store, oldest + RESULTS_KEEP_MS, time_ms));
}

/* Returns true if the oldest released, cancelled or expired order is past its retention time. */
static bool ended_orders_due(const struct service *s, const struct store *store, uint64_t time_ms)
{
    const struct order *o = store_oldest_ended(store);
    return o != NULL && is_outdated(store, o->changed_ms + s->housekeeping->keep_ended_ms, time_ms);
}

/* Deploys the policy from this node's configuration as the cluster's first policy, by adding the
 * deployment to the open log entry. Does nothing if that policy does not compile. */
static void put_first_policy(struct service *s)
{
    struct effect f;
    char sha[SHA256_HEX_BYTES];
    if (first_policy_effect(s, &f, sha)) {
        (void)add_effect(s, "policy", &f);
    }
}

/* Deletes the oldest stored request results. One call deletes only results that were stored within
 * RESULT_SLICE_MS of the oldest. */
static void drop_results(struct service *s, struct store *store, uint64_t time_ms)
{
    uint64_t oldest_ms = store_oldest_result_ms(store);
    /* The results that were stored before `cutoff_ms` are deleted. If there are too many results,
     * delete the oldest ones regardless of their age. Otherwise delete the results that are older
     * than RESULTS_KEEP_MS. */
    uint64_t cutoff_ms =
        store_results_total(store) > RESULTS_MAX ? oldest_ms + 1 : time_ms - RESULTS_KEEP_MS;
    if (cutoff_ms > oldest_ms + RESULT_SLICE_MS) {
        cutoff_ms = oldest_ms + RESULT_SLICE_MS;
    }
    struct effect f = { .kind = EFFECT_RESULT_DROP, .time_ms = cutoff_ms };
    if (oldest_ms > time_ms) { /* The time was set back. Spare the results since then. */
        f.since_ms = oldest_ms;
        f.time_ms = oldest_ms + RESULT_SLICE_MS;
    }
    (void)add_effect(s, "drop-results", &f);
}

/* Deletes up to BATCH_EXPIRE_MAX released, cancelled or expired orders that are past their
 * retention time. If an order has a legacy note, the note is deleted too. A note is the key-value
 * record in which older versions stored an order's extra data. */
static void drop_ended_orders(struct service *s, struct store *store, uint64_t time_ms)
{
    for (uint32_t n = 0; n < BATCH_EXPIRE_MAX && ended_orders_due(s, store, time_ms); n++) {
        const struct order *o = store_oldest_ended(store);
        char key[ORDER_NOTE_KEY_BYTES];
        struct span note_text;
        /* Setting a key to an empty value deletes the key. */
        struct effect drop_note = { .kind = EFFECT_KV_SET, .id = order_note_key(order_id(o), key) };
        struct effect drop_order = { .kind = EFFECT_ORDER_DROP, .id = order_id(o) };
        bool has_note = store_kv(store, drop_note.id, &note_text);
        if (!add_effect(s, "drop-order", &drop_order) ||
            (has_note && !add_effect(s, "drop-order", &drop_note))) {
            return;
        }
    }
}

static bool removals_due(const struct service *s, const struct store *store, uint64_t time_ms)
{
    uint64_t removed_ms = store_oldest_removals_ms(store);
    return removed_ms != UINT64_MAX &&
           is_outdated(store, removed_ms + s->housekeeping->keep_ended_ms, time_ms);
}

/* Forgets which orders and events were deleted long ago. */
static void drop_removals(struct service *s, struct store *store, uint64_t time_ms)
{
    struct housekeeping *h = s->housekeeping;
    struct error e;
    error_clear(&e);
    for (uint32_t n = 0; n < BATCH_EXPIRE_MAX && removals_due(s, store, time_ms); n++) {
        store_tx_begin(store);
        if (store_drop_oldest_removals(store, &e) != 0) {
            store_tx_undo(store);
            log_error("the state rejected drop-removals: %s", e.message);
            h->failed = true;
            return;
        }
        add_transaction(h, "drop-removals", store_tx_effects(store));
        store_tx_end(store);
    }
}

static bool migration_due(const struct store *store) { return store_untyped_orders(store) > 0; }

/* Converts some of the remaining legacy orders to the current format, in one transaction. A legacy
 * order is one that was created while the cluster's feature level was below 3. Each order records
 * whether it has been converted, so a new leader can continue the migration without any other
 * state. */
static void migrate_orders(struct housekeeping *h, struct store *store)
{
    struct error e;
    error_clear(&e);
    store_tx_begin(store);
    for (int n = 0; n < MIGRATE_ORDERS_MAX && store_tx_effects(store).len < MIGRATE_BYTES_MAX;
         n++) {
        const struct order *o = store_next_untyped(store, &h->migration_cursor);
        if (o == NULL) {
            break;
        }
        if (store_migrate_order(store, o, &e) != 0) {
            log_error("cannot migrate an order: %s", e.message);
            h->failed = true;
            break;
        }
    }
    if (store_tx_effects(store).len > 0) {
        add_transaction(h, "migrate-orders", store_tx_effects(store));
    }
    store_tx_end(store);
}

/* Adds a transaction to the log entry that is being built. The transaction comes from expiring
 * holds or from the policy's periodic work. Returns true if this batch has time and room for more.
 * The time limit keeps slow hooks and long waiting lists from delaying heartbeats. */
static bool on_policy_transaction(void *arg, const char *command, struct span effects)
{
    struct service *s = arg;
    if (effects.len > 0) {
        s->counters.expired += strcmp(command, POLICY_EXPIRE) == 0;
        add_transaction(s->housekeeping, command, effects);
    }
    return may_continue(s->housekeeping);
}

/* Expires the holds that are due and offers free seats to customers on waiting lists. The resulting
 * transactions are added to the log entry that is being built. If the work cannot be done now, sets
 * s->housekeeping->failed. */
static bool expire_holds(struct service *s, struct store *store, uint64_t index, uint64_t time_ms)
{
    struct housekeeping *h = s->housekeeping;
    if (active_policy_is_blocked(s)) {
        /* The policy is not loaded, so try again later. Continuing now would offer seats to waiting
         * customers without checking the venue's rules. */
        h->failed = true;
        return false;
    }
    if (!expiry_due(store, time_ms) && !policy_waiting_due(store)) {
        return false;
    }
    /* policy_expire() returns the number of transactions that it added. Work is due at this point,
     * so it returns 0 only if memory ran out. */
    h->failed |= policy_expire(s->policy, store, time_ms, index, BATCH_EXPIRE_MAX,
                               on_policy_transaction, s) == 0;
    return true;
}

/* A stopped cluster runs no timed work of the policy or the features, because that may open events,
 * cancel orders and move money. */
static bool wants_tick(const struct service *s, const struct store *store)
{
    return !s->is_stopped && policy_wants_tick(s->policy, store);
}

static uint64_t features_due_ms(const struct service *s, const struct store *store)
{
    return s->is_stopped ? UINT64_MAX : policy_work_due_ms(s->policy, store);
}

/* Returns true if policy_tick(), the policy's once-a-minute work, must run now. That is the case if
 * its previous run is unfinished, or if a new minute has begun and there is work to do. */
static bool tick_due(const struct service *s, const struct store *store, uint64_t time_ms)
{
    const struct housekeeping *h = s->housekeeping;
    if (h->ticking) {
        return !s->is_stopped;
    }
    return time_ms / POLICY_TICK_MS > h->tick && wants_tick(s, store);
}

/* Starts or continues the policy's once-a-minute work (policy_tick()), if that work is due. The
 * resulting transactions are added to the open log entry. */
static bool run_tick(struct service *s, struct store *store, uint64_t index, uint64_t time_ms)
{
    struct housekeeping *h = s->housekeeping;
    if (!tick_due(s, store, time_ms)) {
        return false;
    }
    h->tick = time_ms / POLICY_TICK_MS;
    if (active_policy_is_blocked(s)) {
        /* The policy is not loaded, so skip this minute's work. Otherwise policy_tick() would offer
         * seats to waiting customers without checking the venue's rules. */
        h->ticking = false;
        return false;
    }
    bool begin = !h->ticking; /* h->ticking is true if the previous call left work unfinished. */
    bool finished = policy_tick(s->policy, store, time_ms, index, begin, on_policy_transaction, s);
    h->ticking = !finished;
    return true;
}

/* Runs the features' work that is due, such as admitting customers from waiting rooms. Adds the
 * changes to the open log entry. If the policy is not loaded or nothing changes, sets h->failed,
 * which delays the next attempt. */
static bool run_due_work(struct service *s, struct store *store, uint64_t index, uint64_t time_ms)
{
    struct housekeeping *h = s->housekeeping;
    if (features_due_ms(s, store) > time_ms) {
        return false;
    }
    if (active_policy_is_blocked(s) ||
        !policy_run_due_work(s->policy, store, time_ms, index, on_policy_transaction, s)) {
        h->failed = true;
    }
    return true;
}

static bool policy_work_is_due(const struct service *s, const struct store *store, uint64_t time_ms)
{
    return expiry_due(store, time_ms) || policy_waiting_due(store) || tick_due(s, store, time_ms) ||
           features_due_ms(s, store) <= time_ms;
}

static uint64_t rest_ns(uint64_t worked_ns)
{
    if (worked_ns < LONG_WORK_NS) {
        return 0;
    }
    return worked_ns < REST_NS_MAX ? worked_ns : REST_NS_MAX;
}

/* Runs the kinds of work in turn. If one uses up the batch, the next batch begins with the
 * following kind, so that none starves. */
static void run_policy_work(struct service *s, struct store *store, uint64_t index,
                            uint64_t time_ms)
{
    /* Each returns false if it had nothing to run. */
    static bool (*const kinds[])(struct service *, struct store *, uint64_t,
                                 uint64_t) = { expire_holds, run_tick, run_due_work };
    const size_t count = sizeof kinds / sizeof kinds[0];
    struct housekeeping *h = s->housekeeping;
    const size_t first = h->first_kind;
    const uint64_t began_ns = clock_ns(s);
    if (began_ns < h->rested_ns) {
        return;
    }
    h->stop_ns = began_ns + BATCH_TIME_NS;
    h->first_kind = 0;
    for (size_t i = first; i < first + count; i++) {
        struct error e;
        bool has_run = kinds[i % count](s, store, index, time_ms);
        if (policy_failed(s->policy, &e)) {
            active_policy_report_error(s, &e, /*is_in_response=*/false);
        }
        if (has_run && !may_continue(h)) {
            const uint64_t now_ns = clock_ns(s), took_ns = now_ns - began_ns;
            if (policy_work_is_due(s, store, time_ms)) {
                h->first_kind = (i + 1) % count;
                h->rested_ns = now_ns + rest_ns(took_ns);
            }
            return;
        }
    }
}

uint32_t housekeeping_run(struct service *s, struct buf *entry, uint64_t index, uint64_t time_ms,
                          struct time_leap leap)
{
    struct housekeeping *h = s->housekeeping;
    struct store *store = cluster_store(s->cluster);
    h->due = false;
    h->failed = false;
    h->entry = entry;
    h->added = 0;
    if (leap.to_ms != 0) {
        record_leap(s, leap);
    } else if (leap_has_lapsed(store, time_ms)) {
        struct effect f = { .kind = EFFECT_RECORD_SET,
                            .id = span_of(TIME_LEAP_RECORD),
                            .text = SPAN_EMPTY };
        (void)add_effect(s, "time-leap", &f);
    }
    if (h->tick > time_ms / POLICY_TICK_MS) { /* The time was set back. */
        h->tick = 0;
    }
    if (h->filled_entry && s->queue.first != NULL) {
        h->filled_entry = false;
        return h->added;
    }
    run_policy_work(s, store, index, time_ms);
    if (results_due(store, time_ms)) {
        drop_results(s, store, time_ms);
    }
    drop_ended_orders(s, store, time_ms);
    drop_removals(s, store, time_ms);
    if (migration_due(store) && has_room(h)) {
        migrate_orders(h, store);
    }
    if (first_policy_is_due(s, store) && has_room(h)) {
        put_first_policy(s);
    }
    h->filled_entry = !has_room(h);
    return h->added;
}

static bool upkeep_due(const struct service *s, const struct store *store, uint64_t time_ms)
{
    return expiry_due(store, time_ms) || policy_waiting_due(store) || results_due(store, time_ms) ||
           ended_orders_due(s, store, time_ms) || removals_due(s, store, time_ms) ||
           first_policy_is_due(s, store) || tick_due(s, store, time_ms) || migration_due(store) ||
           cluster_new_leap(s->cluster).to_ms != 0 || leap_has_lapsed(store, time_ms);
}

void housekeeping_schedule(struct service *s)
{
    struct housekeeping *h = s->housekeeping;
    if (!service_leads(s) || s->cluster == NULL) {
        housekeeping_stop(s);
        return;
    }
    const struct store *store = cluster_store(s->cluster);
    uint64_t now = s->env->ops->wall_ms(s->env);
    uint64_t work_due_ms = features_due_ms(s, store);
    if (work_due_ms <= now || upkeep_due(s, store, now)) {
        /* Run the work 1 ms after its rest. If the previous attempt failed, pause first to avoid a
         * busy loop. */
        const uint64_t now_ns = clock_ns(s);
        const uint64_t rest_ms = h->rested_ns > now_ns ? (h->rested_ns - now_ns) / 1000000 : 0;
        s->env->ops->timer_start(h->timer, h->failed ? PAUSE_MS : rest_ms + 1);
        return;
    }
    /* Wait for the earliest of these: the expiry of a hold, the scheduled update of a waiting room,
     * and the policy's once-a-minute work. Never wait longer than LOOK_AHEAD_MS. */
    const struct order *o = store_next_expiry(store);
    uint64_t wait_ms = LOOK_AHEAD_MS;
    if (o != NULL && o->expires_ms - now < wait_ms) {
        wait_ms = o->expires_ms - now;
    }
    uint64_t until_work_ms = work_due_ms - now;
    if (until_work_ms < wait_ms) {
        wait_ms = until_work_ms;
    }
    uint64_t until_tick_ms = POLICY_TICK_MS - now % POLICY_TICK_MS;
    /* Unless this minute's work has run, upkeep_due() has just found that there is none. */
    bool has_ticked = h->tick >= now / POLICY_TICK_MS;
    if (has_ticked && until_tick_ms < wait_ms && wants_tick(s, store)) {
        wait_ms = until_tick_ms;
    }
    s->env->ops->timer_start(h->timer, wait_ms);
}
