/* Reads and saves webhook checkpoints. A checkpoint may lag behind the deliveries, but it is never
 * ahead of them. */
#define LOG_MODULE "webhooks"
#include "net/webhooks/webhook_checkpoint.h"

#include <string.h>

#include "base/json.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/log.h"

/* Returns a positive integer field of a stored JSON object, or 0 if there is none. */
static uint64_t read_member(struct span json, const char *name)
{
    struct json_scan s;
    uint64_t value = 0;
    bool follows_key = false;
    json_scan_init(&s, json);
    for (enum json_token t; (t = json_next(&s)) != JSON_DONE && t != JSON_FAILED;) {
        if (t == JSON_INT && follows_key && s.integer > 0) {
            value = (uint64_t)s.integer;
        }
        follows_key = t == JSON_KEY && s.depth == 1 && span_is(s.text, name);
    }
    json_scan_free(&s);
    return value;
}

/* Sets *json to the value of `key` in the replicated store. Returns false if the key is missing. */
static bool read_key(const struct tracked_webhook *x, const char *key, struct span *json)
{
    return store_kv(cluster_store(x->o->cluster), span_of(key), json);
}

bool checkpoint_read(const struct tracked_webhook *x, struct webhook_checkpoint *out)
{
    struct span json;
    if (!read_key(x, x->key, &json)) {
        return false;
    }
    out->index = read_member(json, "index");
    out->ended_ms = read_member(json, "ended");
    out->missed_ms = read_member(json, "missed_at");
    out->lacking = read_member(json, "lacking") != 0;
    (void)json_find(json, "ahead", &out->ahead);
    return true;
}

struct left_checkpoints {
    const struct config_outgoing *config;
    uint64_t lowest;
};

static bool consider_left(void *arg, const struct kv *kv)
{
    struct left_checkpoints *left = arg;
    const size_t skipped = strlen(WEBHOOK_KEY_PREFIX);
    const struct span name = span_make(kv->key.data + skipped, kv->key.len - skipped);
    struct span state;
    for (size_t i = 0; i < left->config->webhooks_count; i++) {
        if (span_is(name, left->config->webhooks[i].name)) {
            return true;
        }
    }
    /* A user may have chosen such a key too. */
    const int64_t index = json_find_int(kv->value, "index", -1);
    if (index >= 0 && json_find(kv->value, "state", &state) && (uint64_t)index < left->lowest) {
        left->lowest = (uint64_t)index;
    }
    return true;
}

uint64_t checkpoint_lowest_left(const struct webhooks_options *o)
{
    struct left_checkpoints left = { o->config, UINT64_MAX };
    store_keys(cluster_store(o->cluster), span_of(WEBHOOK_KEY_PREFIX), SPAN_EMPTY, consider_left,
               &left);
    return left.lowest;
}

uint64_t checkpoint_read_retry(const struct tracked_webhook *x)
{
    struct span json;
    struct json_scan s;
    uint64_t value = 0;
    if (read_key(x, x->retry_key, &json)) {
        json_scan_init(&s, json);
        value = json_next(&s) == JSON_INT && s.integer > 0 ? (uint64_t)s.integer : 0;
        json_scan_free(&s);
    }
    return value;
}

/* Returns the webhook's status as it is stored in the checkpoint: "ended" if the receiver has
 * stopped the webhook with HTTP 410, and otherwise "failing" or "sending". */
static const char *state_name(const struct tracked_webhook *x, const struct webhook_state *s)
{
    if (x->ended) {
        return "ended";
    }
    return s->failing ? "failing" : "sending";
}

static void field_time(struct buf *b, const char *key, uint64_t ms)
{
    if (ms != 0) {
        json_field_int(b, key, (int64_t)ms);
    }
}

void checkpoint_put(struct buf *b, const struct tracked_webhook *x, const struct webhook_state *s)
{
    buf_put_u8(b, '{');
    json_field_int(b, "index", (int64_t)s->delivered);
    json_field_string(b, "state", span_of(state_name(x, s)));
    json_field_int(b, "waiting", (int64_t)s->waiting);
    field_time(b, "since", s->since_ms);
    /* `last` is the HTTP status or the error of the most recent delivery attempt. */
    if (s->last_ms != 0) {
        json_field_string(b, "last", span_of(s->last));
        field_time(b, "last_at", s->last_ms);
    }
    field_time(b, "next", s->next_ms);
    field_time(b, "ended", x->ended ? x->ended_ms : 0);
    field_time(b, "missed_at", x->missed_ms);
    if (s->lacking) {
        json_field_int(b, "lacking", 1);
    }
    /* Without this, the next leader would repeat all that was sent past a rejected message. */
    if (s->waiting > 0) {
        json_put_key(b, "ahead");
        webhook_put_ahead(x->webhook, b);
    }
    buf_put_u8(b, '}');
}

/* Returns a counter that grows whenever a message is read from the backlog or delivered. */
static uint64_t progress(const struct webhook_state *s) { return s->sent + s->messages; }

/* Handles the result of saving a checkpoint. On success, remembers the saved values. A failure is
 * logged, unless the save was canceled or the previous save failed too. */
static void on_saved(struct request *r, const struct answer *a)
{
    struct tracked_webhook *x = r->arg;
    x->saving = false;
    x->checkpoint_ms = x->o->env->ops->mono_ms(x->o->env);
    if (a->code == 0) {
        x->has_checkpoint = true;
        x->failed = false;
        x->checkpoint_index = x->saved_index; /* Messages were delivered up to this log index. */
        x->checkpoint_entry = a->index;       /* The log entry that contains the checkpoint. */
        x->checkpoint_progress = progress(&x->saved);
        x->checkpoint_failing = x->saved.failing;
        x->checkpoint_ended = x->saved.ended;
    } else if (!x->failed && a->code != ERR_CANCELED) {
        x->failed = true;
        log_warn("cannot save the progress of %s: %s", x->config->name, a->error->message);
    }
}

/* Submits a `set` command that stores the webhook's progress in the replicated state. */
static void save(struct tracked_webhook *x, const struct webhook_state *s)
{
    buf_clear(&x->text);
    checkpoint_put(&x->text, x, s);
    if (x->text.failed) {
        buf_free(&x->text);
        return;
    }
    x->saving = true;
    x->saved = *s;
    x->saved.ended = x->ended;
    x->saved_index = s->delivered;
    x->saved_missed_ms = x->missed_ms;
    x->argv[0] = span_of("set");
    x->argv[1] = span_of(x->key);
    x->argv[2] = buf_span(&x->text);
    x->request = (struct request){
        .argv = x->argv,
        .argc = 3,
        .user = { .name = span_of("webhooks"), .access = ACCESS_ADMIN, .is_node = true },
        .cb = on_saved,
        .arg = x
    };
    service_submit(x->o->service, &x->request);
}

/* Returns whether to save a checkpoint now. `age_ms` is the time since the last save. A change of
 * the webhook's status (sending, failing or ended) is saved immediately, because a new leader must
 * know it. Delivery progress is saved only periodically. */
static bool should_save(const struct tracked_webhook *x, const struct webhook_state *s,
                        uint64_t age_ms)
{
    uint64_t index = s->delivered;
    if (x->failed && age_ms < WEBHOOK_SAVE_MS) {
        return false;
    }
    if (!x->has_checkpoint || x->ended != x->checkpoint_ended ||
        s->failing != x->checkpoint_failing || x->missed_ms != x->saved_missed_ms ||
        s->lacking != x->saved.lacking) {
        return true;
    }
    /* If messages have been processed since the last checkpoint, save at the short interval.
     * `index` alone does not show that, because log entries without messages also advance it, and a
     * rejected message stops it. */
    if ((index != x->checkpoint_index && progress(s) != x->checkpoint_progress) ||
        s->sent != x->saved.sent) {
        return age_ms >= WEBHOOK_SAVE_MS;
    }
    if (s->failing) {
        /* Save again once the time of the next retry is known. The last checkpoint lacks that time
         * if it was saved while a delivery attempt was running. */
        bool lacks_next = x->saved.next_ms == 0 && s->next_ms != 0;
        /* Also save every WEBHOOK_TELL_MS, so that other nodes can report the current status. */
        return lacks_next || age_ms >= WEBHOOK_TELL_MS;
    }
    /* The webhook is idle. Each checkpoint adds a log entry of its own. To avoid saving forever,
     * save again only if `index` is past the last checkpoint's log entry. */
    return index > x->checkpoint_entry && age_ms >= WEBHOOK_IDLE_SAVE_MS;
}

void checkpoint_save_if_stale(struct tracked_webhook *x, const struct webhook_state *s)
{
    uint64_t age_ms = x->o->env->ops->mono_ms(x->o->env) - x->checkpoint_ms;
    if (!x->saving && should_save(x, s, age_ms)) {
        save(x, s);
    }
}

void checkpoint_begin(struct tracked_webhook *x)
{
    struct webhook_state s;
    webhook_state(x->webhook, &s);
    x->checkpoint_progress = progress(&s);
    x->saved.sent = s.sent;
    x->missed = s.missed;
    x->checkpoint_ms = x->o->env->ops->mono_ms(x->o->env);
}
