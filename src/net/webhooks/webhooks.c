/* Manages the configured webhooks. Once a second, the Raft leader checks each webhook: it starts
 * sending if necessary, handles a retry request and saves the delivery progress (a "checkpoint").
 * Any node can request a retry by setting the key `webhooks/NAME/retry`.
 *
 * A leader that is cut off from the cluster keeps sending committed messages until it steps down,
 * and the new leader sends them too. The receiver then sees some message IDs twice. */
#define LOG_MODULE "webhooks"
#include "net/webhooks/webhooks.h"

#include <stdio.h>
#include <string.h>

#include "base/backlog/backlog.h"
#include "base/backlog/backlog_purge.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/recovery/first_snapshot.h"
#include "net/webhooks/change_messages.h"
#include "net/webhooks/message_redact.h"
#include "net/webhooks/webhook_checkpoint.h"
#include "policy/policy.h"

#define TICK_MS 1000
#define SOON_MS 20 /* How often a newly elected leader checks whether it is ready to serve. */

struct webhooks {
    struct webhooks_options o;
    struct backlog *backlog;
    struct backlog_purge *purge; /* NULL before the first purge. */
    struct tracked_webhook *list;
    size_t count;
    unsigned kinds;
    int role;
    /* A webhook that has no saved progress starts with the messages after this log index. */
    uint64_t first;
    bool is_restored; /* The node has started with the first state of a restored cluster. */
    struct env_timer *timer;
    bool stopped;
};

static struct store *store_of(const struct webhooks *w) { return cluster_store(w->o.cluster); }

/* ---- Sending --------------------------------------------------------------------------------- */

/* Continues where the webhook's checkpoint (its saved delivery progress) says. After a 410, the
 * messages wait until an operator has requested a retry. */
static void start_from_checkpoint(struct webhooks *w, struct tracked_webhook *x)
{
    struct webhook_checkpoint checkpoint = { .index = w->first };
    x->has_checkpoint = checkpoint_read(x, &checkpoint);
    x->retried = checkpoint_read_retry(x);
    x->ended = checkpoint.ended_ms > x->retried;
    x->ended_ms = checkpoint.ended_ms;
    x->saved_missed_ms = checkpoint.missed_ms;
    x->saved.lacking = checkpoint.lacking;
    x->missed_ms = checkpoint.missed_ms > x->retried ? checkpoint.missed_ms : 0;
    x->checkpoint_failing = false;
    x->checkpoint_ended = checkpoint.ended_ms != 0;
    x->checkpoint_index = checkpoint.index;
    webhook_begin(x->webhook, checkpoint.index, checkpoint.ahead);
    if (x->ended) {
        webhook_suspend(x->webhook);
    }
    if (!x->has_checkpoint) {
        /* The receiver may know what a restore has taken back, or have had another name. */
        webhook_begin_with_gap(x->webhook, w->is_restored ? 0 : checkpoint_lowest_left(&w->o));
    }
    checkpoint_begin(x);
}

/* Handles a `webhooks --retry` that an operator has run since the last check. */
static void handle_retry_request(struct tracked_webhook *x)
{
    uint64_t requested_ms = checkpoint_read_retry(x);
    if (requested_ms > x->retried) {
        x->retried = requested_ms;
        log_info("%s: a retry was requested", x->config->name);
        x->ended = false;
        x->missed_ms = 0;
        webhook_retry(x->webhook);
    }
}

/* Performs the leader's periodic check of one webhook. Starts sending if it has not begun, handles
 * an operator's `webhooks --retry`, and saves the delivery progress if a checkpoint is due. */
static void check_webhook(struct webhooks *w, struct tracked_webhook *x)
{
    struct webhook_state s;
    webhook_state(x->webhook, &s);
    if (!s.sending) {
        start_from_checkpoint(w, x);
    } else {
        handle_retry_request(x);
    }
    webhook_state(x->webhook, &s);
    if (s.ended && !x->ended) {
        x->ended = true;
        x->ended_ms = w->o.env->ops->wall_ms(w->o.env);
    }
    if (s.missed != x->missed) {
        x->missed = s.missed;
        x->missed_ms = w->o.env->ops->wall_ms(w->o.env);
    }
    checkpoint_save_if_stale(x, &s);
}

/* Removes from the backlog the messages that every receiver has accepted. Nothing is removed while
 * a webhook has no checkpoint (saved delivery progress).
 *
 * Only committed checkpoints may be used for this decision. A follower reads them from its store.
 * The leader's store may also contain uncommitted checkpoints, so the leader uses the copy of the
 * last committed checkpoint in struct tracked_webhook. */
static void drop_delivered(struct webhooks *w)
{
    uint64_t lowest_index = UINT64_MAX;
    for (size_t i = 0; i < w->count; i++) {
        const struct tracked_webhook *x = &w->list[i];
        struct webhook_checkpoint checkpoint = { 0 };
        bool has_checkpoint =
            w->role == ROLE_LEADER ? x->has_checkpoint : checkpoint_read(x, &checkpoint);
        uint64_t index = w->role == ROLE_LEADER ? x->checkpoint_index : checkpoint.index;
        /* Find the lowest checkpoint index. A missing checkpoint counts as 0. */
        if (!has_checkpoint || index < lowest_index) {
            lowest_index = has_checkpoint ? index : 0;
        }
    }
    if (lowest_index != UINT64_MAX) {
        backlog_drop(w->backlog, lowest_index);
    }
}

/* Runs periodically on every node. Writes the last applied log index to the webhook backlog, syncs
 * the backlog to disk, and removes the delivered messages. The leader also starts idle webhooks and
 * saves their delivery progress. */
static void on_tick(void *arg)
{
    struct webhooks *w = arg;
    struct cluster_status st;
    cluster_status(w->o.cluster, &st);
    bool leader_not_ready = w->role == ROLE_LEADER && !st.ready;
    for (size_t i = 0; i < w->count && w->role == ROLE_LEADER && st.ready; i++) {
        check_webhook(w, &w->list[i]);
    }
    backlog_finish_entry(w->backlog, st.applied);
    backlog_tick(w->backlog);
    drop_delivered(w);
    w->o.env->ops->timer_start(w->timer, leader_not_ready ? SOON_MS : TICK_MS);
}

void webhooks_role(struct webhooks *w, int role)
{
    bool was_leader = w->role == ROLE_LEADER;
    w->role = role;
    if (role == ROLE_LEADER && !was_leader && !w->stopped) {
        w->o.env->ops->timer_start(w->timer, SOON_MS);
    }
    for (size_t i = 0; i < w->count && was_leader && role != ROLE_LEADER; i++) {
        webhook_end(w->list[i].webhook);
        w->list[i].ended = false; /* This flag means that the receiver responded with HTTP 410. */
    }
}

static void on_grown(void *arg)
{
    struct webhooks *w = arg;
    for (size_t i = 0; i < w->count; i++) {
        webhook_wake(w->list[i].webhook);
    }
}

/* ---- Cluster events -------------------------------------------------------------------------- */

static void on_message(void *arg, const struct backlog_message *m) { backlog_put(arg, m); }

/* If the entry's messages do not describe all of its changes, the backlog records a gap. */
void webhooks_committed(struct webhooks *w, uint64_t index, struct span entry)
{
    if (!backlog_needs_entry(w->backlog, index)) {
        return;
    }
    const char *zone = policy_venue_zone(service_policy(w->o.service));
    if (entry.len > 0 &&
        !change_messages(store_of(w), index, entry, w->kinds, zone, on_message, w->backlog)) {
        backlog_skip(w->backlog, index);
        return;
    }
    backlog_finish_entry(w->backlog, index);
}

void webhooks_restored(struct webhooks *w, const struct store *store)
{
    /* A webhook with no saved progress starts at the log index w->first. Raise w->first to at least
     * the restored store's log index, because earlier messages might be missing. */
    w->first = store_index(store) > w->first ? store_index(store) : w->first;
    backlog_skip(w->backlog, store_index(store));
}

bool webhooks_purge(struct webhooks *w, uint64_t index)
{
    w->purge = w->purge != NULL ? w->purge : backlog_purge_new(w->backlog);
    return w->purge != NULL && backlog_purge_step(w->purge, index, message_purge, store_of(w));
}

/* ---- Status and metrics ---------------------------------------------------------------------- */

void webhooks_json(const struct webhooks *w, struct buf *out)
{
    buf_put_u8(out, '[');
    for (size_t i = 0; i < w->count; i++) {
        const struct tracked_webhook *x = &w->list[i];
        struct span stored = span_of("null");
        struct webhook_state s;
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_string(out, "webhook", span_of(x->config->name));
        json_field_string(out, "url", span_of(x->config->url));
        json_put_key(out, "here");
        webhook_state(x->webhook, &s);
        if (s.sending) {
            checkpoint_put(out, x, &s);
        } else {
            buf_put_str(out, "null");
        }
        (void)store_kv(store_of(w), span_of(x->key), &stored);
        json_put_key(out, "noted");
        buf_put(out, stored.data, stored.len);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}

void webhooks_metrics(const struct webhooks *w, struct buf *out)
{
    struct webhook_state s;
    buf_put_str(out,
                "# HELP usher_webhook_attempts_total Messages sent to a webhook by this node, by "
                "outcome.\n# TYPE usher_webhook_attempts_total counter\n");
    for (size_t i = 0; i < w->count; i++) {
        const char *name = w->list[i].config->name;
        webhook_state(w->list[i].webhook, &s);
        buf_printf(out, "usher_webhook_attempts_total{webhook=\"%s\",outcome=\"taken\"} %llu\n",
                   name, (unsigned long long)s.sent);
        buf_printf(out, "usher_webhook_attempts_total{webhook=\"%s\",outcome=\"refused\"} %llu\n",
                   name, (unsigned long long)s.failed);
    }
    buf_put_str(out, "# HELP usher_webhook_waiting Undelivered messages of a webhook; reported by "
                     "the leader only.\n# TYPE usher_webhook_waiting gauge\n");
    for (size_t i = 0; i < w->count; i++) {
        webhook_state(w->list[i].webhook, &s);
        if (s.sending) {
            buf_printf(out, "usher_webhook_waiting{webhook=\"%s\"} %llu\n", w->list[i].config->name,
                       (unsigned long long)s.waiting);
        }
    }
    buf_put_str(out, "# HELP usher_webhook_stuck 1 if a webhook's receiver keeps failing or has "
                     "stopped it, else 0; reported by the leader only.\n"
                     "# TYPE usher_webhook_stuck gauge\n");
    for (size_t i = 0; i < w->count; i++) {
        webhook_state(w->list[i].webhook, &s);
        if (s.sending) {
            buf_printf(out, "usher_webhook_stuck{webhook=\"%s\"} %d\n", w->list[i].config->name,
                       s.failing || s.ended);
        }
    }
}

/* ---- Lifecycle ------------------------------------------------------------------------------- */

/* Creates one configured webhook, and builds the two key-value store keys under which its delivery
 * progress and `webhooks --retry` requests are saved. */
static int add_webhook(struct webhooks *w, const struct config_webhook *config, struct error *e)
{
    struct tracked_webhook *x = &w->list[w->count];
    const struct webhook_options options = { .env = w->o.env,
                                             .config = config,
                                             .client = w->o.client,
                                             .backlog = w->backlog,
                                             .is_held = w->o.is_held,
                                             .cluster = w->o.cluster };
    x->o = &w->o;
    x->config = config;
    (void)snprintf(x->key, sizeof x->key, WEBHOOK_KEY_PREFIX "%s", config->name);
    (void)snprintf(x->retry_key, sizeof x->retry_key, WEBHOOK_KEY_PREFIX "%s/retry", config->name);
    x->webhook = webhook_new(&options);
    if (x->webhook == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    w->kinds |= webhook_kinds(x->webhook);
    w->count++;
    return 0;
}

static int set_up(struct webhooks *w, struct error *e)
{
    const struct config_outgoing *config = w->o.config;
    struct cluster_status st;
    cluster_status(w->o.cluster, &st);
    w->first = st.last; /* A new webhook starts after the last entry that is now in the log. */
    w->is_restored = first_snapshot_is_current(store_of(w));
    w->timer = w->o.env->ops->timer_new(w->o.env, on_tick, w);
    w->list = mem_zalloc(config->webhooks_count * sizeof *w->list);
    if (w->timer == NULL || w->list == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int code =
        backlog_open(w->o.env, w->o.dir, "webhooks", st.applied, on_grown, w, &w->backlog, e);
    for (size_t i = 0; code == 0 && i < config->webhooks_count; i++) {
        code = add_webhook(w, &config->webhooks[i], e);
    }
    return code;
}

int webhooks_new(const struct webhooks_options *o, struct webhooks **out, struct error *e)
{
    struct webhooks *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    w->o = *o;
    int code = set_up(w, e);
    if (code != 0) {
        webhooks_free(w);
        return code;
    }
    w->o.env->ops->timer_start(w->timer, TICK_MS);
    *out = w;
    return 0;
}

void webhooks_stop(struct webhooks *w)
{
    w->stopped = true;
    w->o.env->ops->timer_stop(w->timer);
    for (size_t i = 0; i < w->count; i++) {
        webhook_end(w->list[i].webhook);
    }
    backlog_tick(w->backlog);
}

void webhooks_free(struct webhooks *w)
{
    for (size_t i = 0; i < w->count; i++) {
        service_cancel(w->o.service, &w->list[i].request);
        webhook_free(w->list[i].webhook);
        buf_free(&w->list[i].text);
    }
    if (w->timer != NULL) {
        w->o.env->ops->timer_free(w->timer);
    }
    backlog_purge_free(w->purge);
    backlog_free(w->backlog);
    mem_free(w->list);
    mem_free(w);
}
