/* Delivers messages to one receiver. Messages that were read from the backlog wait in a bounded
 * queue, the "window", until the receiver accepts them. A message can be sent when the window has
 * no earlier message about the same event.
 *
 * If a response is lost, the message is sent again with the same ID. A message that is rejected
 * repeatedly blocks the later messages about its event. Once the window is full, it also blocks the
 * messages about other events. */
#define LOG_MODULE "webhooks"
#include "net/webhooks/webhook.h"

#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/queue.h"
#include "net/webhooks/backlog_read.h"
#include "net/webhooks/message_redact.h"
#include "net/webhooks/webhook_signature.h"

/* After this many consecutive failures the receiver is considered down. */
#define FAILS_MAX 3
/* The message number that marks a "missed" notice, which tells the receiver that messages were
 * lost. */
#define MISSED    UINT32_MAX

struct webhook_post {
    struct webhook_post *next;
    struct webhook *webhook;
    uint64_t index, time_ms;
    uint32_t number, event;
    unsigned tries;
    bool sending;
    uint64_t call, due_ms;
    size_t len;
    char body[];
};

struct webhook {
    struct webhook_options o;
    unsigned kinds;
    uint64_t cluster_id; /* The cluster's ID, which is part of every message ID. */
    bool sending, ended;
    struct backlog_cursor cursor;
    struct backlog_reading *reading;
    QUEUE(struct webhook_post) window;
    uint64_t lost; /* The log index of a message that was dropped for lack of memory, or 0. */
    size_t count, bytes, in_flight;
    unsigned fails;    /* The number of consecutive failures. */
    uint64_t pause_ms; /* Nothing is sent before this time. */
    struct env_timer *timer;
    uint64_t messages, sent, failed, last_ms;
    char last_text[ERROR_MESSAGE_BYTES];
};

static void resume_sending(struct webhook *w);

static uint64_t now_of(const struct webhook *w) { return w->o.env->ops->mono_ms(w->o.env); }

/* ---- The window ------------------------------------------------------------------------------ */

/* Adds a copy of a message to the queue of undelivered messages. `number` is the message's position
 * within its log entry, or MISSED for a notice of lost messages. If memory runs out, the message is
 * dropped, and w->lost records its log index so that it is read from the backlog again. */
static void add_post(struct webhook *w, const struct change_message *m, uint32_t number)
{
    /* If an earlier message was dropped, drop this one too. Both are read from the backlog again
     * later, in their original order. */
    struct webhook_post *p = w->lost == 0 ? mem_alloc(sizeof *p + m->body.len) : NULL;
    if (p == NULL) {
        w->lost = w->lost != 0 ? w->lost : m->index;
        return;
    }
    *p = (struct webhook_post){ .webhook = w,
                                .index = m->index,
                                .time_ms = m->time_ms,
                                .number = number,
                                .event = m->event,
                                .len = m->body.len };
    memcpy(p->body, m->body.data, m->body.len);
    QUEUE_PUSH(&w->window, p, next);
    w->count++;
    w->bytes += p->len;
}

static void remove_post(struct webhook *w, struct webhook_post *p)
{
    QUEUE_REMOVE(&w->window, p, next);
    w->count--;
    w->bytes -= p->len;
    w->in_flight -= p->sending;
    mem_free(p);
}

/* Queues a message from the backlog if the webhook subscribes to its kind. If `missed` is true,
 * messages up to log entry m->index were lost, and a notice that reports the loss is queued
 * instead. */
static void on_message(void *arg, const struct change_message *m, bool missed)
{
    struct webhook *w = arg;
    w->messages++;
    if (missed) {
        struct buf body = BUF_INIT;
        const struct store *store = cluster_store(w->o.cluster);
        struct change_message notice = { .index = m->index, .time_ms = store_time_ms(store) };
        /* Notify the receiver that messages were lost, but only if an event has changed since the
         * cursor's log index. */
        if (message_put_missed(&body, store, backlog_cursor_index(&w->cursor), m->index)) {
            notice.body = buf_span(&body);
            add_post(w, &notice, MISSED);
        }
        buf_free(&body);
    } else if ((w->kinds & (1u << m->kind)) != 0) {
        add_post(w, m, m->number);
    }
}

/* Resumes sending after a read of the backlog has finished. If a message was dropped for lack of
 * memory, restarts delivery from the oldest undelivered message instead. */
static void on_read(void *arg)
{
    struct webhook *w = arg;
    w->reading = NULL;
    if (w->lost != 0) {
        /* Restart at the first queued message (w->window.first). If the queue is empty, restart at
         * the dropped message, whose log index is w->lost. Subtract 1, because webhook_begin()
         * starts after the given log index. */
        webhook_begin(w, w->window.first != NULL ? w->window.first->index - 1 : w->lost - 1);
    } else {
        resume_sending(w);
    }
}

static const struct backlog_handlers read_handlers = { .message = on_message, .done = on_read };

static void fill_window(struct webhook *w)
{
    if (w->reading == NULL && w->count < WEBHOOK_WINDOW && w->bytes < WEBHOOK_WINDOW_BYTES) {
        w->reading = backlog_read(w->o.backlog, &w->cursor, &read_handlers, w);
    }
}

/* ---- Attempts -------------------------------------------------------------------------------- */

static uint64_t retry_delay_ms(const struct webhook *w, unsigned failures)
{
    uint32_t random;
    w->o.env->ops->random(w->o.env, &random, sizeof random);
    return backoff_ms(failures, random);
}

static void record_success(struct webhook *w)
{
    /* The receiver was considered down, so retry all waiting messages immediately. */
    if (w->fails >= FAILS_MAX) {
        log_info("%s accepts messages again", w->o.config->name);
        for (struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
            p->due_ms = 0;
        }
    }
    w->fails = 0;
    w->pause_ms = 0;
}

/* Schedules a retry of the failed message `p` with backoff. `requested_ms` is the delay from the
 * receiver's Retry-After header, or 0. All other messages are paused too if the receiver requested
 * a delay, or after FAILS_MAX consecutive failures. */
static void record_failure(struct webhook *w, struct webhook_post *p, uint64_t requested_ms)
{
    uint64_t now = now_of(w), message_delay = retry_delay_ms(w, ++p->tries);
    p->due_ms = now + (message_delay > requested_ms ? message_delay : requested_ms);
    w->failed++;
    w->fails++;
    /* Pause all messages after FAILS_MAX consecutive failures. Further failures lengthen the
     * pause. */
    uint64_t pause = w->fails >= FAILS_MAX ? retry_delay_ms(w, w->fails - FAILS_MAX + 1) : 0;
    uint64_t until = now + (pause > requested_ms ? pause : requested_ms);
    /* Never shorten the pause, because a parallel request may have received a longer
     * Retry-After. */
    w->pause_ms = until > w->pause_ms ? until : w->pause_ms;
    if (w->fails == FAILS_MAX) {
        log_warn("delivery to %s is failing: %s", w->o.config->name, w->last_text);
    }
}

/* Handles the receiver's response: 2xx completes the message, 410 stops the webhook, and anything
 * else is retried. */
static void on_reply(void *arg, const struct http_reply *r)
{
    struct webhook_post *p = arg;
    struct webhook *w = p->webhook;
    p->sending = false;
    w->in_flight--;
    w->last_ms = w->o.env->ops->wall_ms(w->o.env);
    /* Only the HTTP status determines the outcome. The body is never used, so a truncated or
     * oversized body is not a failure. */
    if (r->status == 0) {
        (void)snprintf(w->last_text, sizeof w->last_text, "%s",
                       r->reason != NULL ? r->reason : "no final status");
    } else {
        (void)snprintf(w->last_text, sizeof w->last_text, "%d", r->status);
    }
    if (r->status >= 200 && r->status < 300) {
        w->sent++;
        remove_post(w, p);
        record_success(w);
    } else if (r->status == 410) {
        log_warn("%s responded with 410 and is stopped; `webhooks --retry %s` restarts it",
                 w->o.config->name, w->o.config->name);
        webhook_end(w);
        w->ended = true;
        return;
    } else {
        record_failure(w, p,
                       r->retry_after_ms < BACKOFF_MAX_MS ? r->retry_after_ms : BACKOFF_MAX_MS);
    }
    resume_sending(w);
}

/* Writes a message's ID, which is the same for every delivery attempt and on every node. */
static void format_message_id(const struct webhook_post *p, char *out, size_t cap)
{
    unsigned long long cluster = p->webhook->cluster_id, index = p->index;
    if (p->number == MISSED) {
        (void)snprintf(out, cap, "msg_%016llx_%llu_missed", cluster, index);
    } else {
        (void)snprintf(out, cap, "msg_%016llx_%llu_%u", cluster, index, p->number);
    }
}

/* Signs the queued message `p` and starts an HTTP POST of it to the webhook's URL, with the headers
 * of the Standard Webhooks specification. The request does not count toward the limit on scripts'
 * open requests. Returns 0, or an error if the request could not be started. */
static int call_receiver(struct webhook *w, struct webhook_post *p, struct error *e)
{
    char id[64], id_header[96], time_header[64];
    uint64_t seconds = w->o.env->ops->wall_ms(w->o.env) / 1000;
    struct span body = { p->body, p->len };
    struct buf signature = BUF_INIT;
    format_message_id(p, id, sizeof id);
    (void)snprintf(id_header, sizeof id_header, "webhook-id: %s", id);
    (void)snprintf(time_header, sizeof time_header, "webhook-timestamp: %llu",
                   (unsigned long long)seconds);
    buf_put_str(&signature, "webhook-signature: ");
    bool is_signed = webhook_sign(w->o.config->secrets, id, seconds, body, &signature);
    buf_put_u8(&signature, 0);
    if (!is_signed || signature.failed) {
        buf_free(&signature);
        return error_set(e, ERR_INTERNAL, "the message cannot be signed");
    }
    const char *const headers[] = { "Content-Type: application/json", id_header, time_header,
                                    (const char *)signature.data, NULL };
    const struct http_call call = { .method = "POST",
                                    .url = w->o.config->url,
                                    .headers = headers,
                                    .body = body,
                                    .has_body = true,
                                    /* Resending is safe, because the receiver can detect a
                                     * duplicate by its webhook-id header. */
                                    .deduplicated = true,
                                    .own = true, /* Exempt from the scripts' request limit. */
                                    .cb = on_reply,
                                    .arg = p };
    int code = http_client_call(w->o.client, &call, &p->call, e);
    buf_free(&signature);
    return code;
}

/* Starts one delivery attempt, or records a failure if the request cannot be made. */
static void post(struct webhook *w, struct webhook_post *p)
{
    struct error e;
    /* Remove any personal data that has been erased since the message was built. */
    (void)message_redact(cluster_store(w->o.cluster), p->index, p->body, p->len, /*purging=*/false);
    if (call_receiver(w, p, &e) == 0) {
        p->sending = true;
        w->in_flight++;
    } else {
        w->last_ms = w->o.env->ops->wall_ms(w->o.env);
        (void)snprintf(w->last_text, sizeof w->last_text, "%s", e.message);
        record_failure(w, p, 0); /* There is no response, and so no Retry-After delay. */
    }
}

/* Returns true if the message `p` must wait for an earlier message about the same event. A message
 * about several events (event 0) waits for all earlier messages, and all later messages wait for
 * it. */
static bool is_blocked(const struct webhook *w, const struct webhook_post *p)
{
    for (const struct webhook_post *q = w->window.first; q != p; q = q->next) {
        if (q->event == p->event || q->event == 0 || p->event == 0) {
            return true;
        }
    }
    return false;
}

#define HELD_RETRY_MS 250

/* Sends the queued messages that are due. Returns the time of the next attempt, or UINT64_MAX if no
 * attempt is possible before a response or a new message arrives. */
static uint64_t send_due(struct webhook *w, uint64_t now)
{
    uint64_t next = UINT64_MAX;
    size_t max_parallel = w->fails > 0 ? 1 : WEBHOOK_CALLS_MAX;
    if (w->o.is_held != NULL && *w->o.is_held) {
        return w->window.first != NULL ? now + HELD_RETRY_MS : UINT64_MAX;
    }
    /* If the webhook is paused, try again when the pause ends. An empty queue needs no timer. A
     * request in flight also needs no timer, because sending resumes when the response arrives. */
    if (w->pause_ms > now) {
        return w->window.first != NULL && w->in_flight == 0 ? w->pause_ms : UINT64_MAX;
    }
    /* The loop checks the pause again, because a failure in post() may start one. */
    for (struct webhook_post *p = w->window.first;
         p != NULL && w->in_flight < max_parallel && w->pause_ms <= now; p = p->next) {
        if (p->sending || is_blocked(w, p)) {
            continue;
        }
        if (p->due_ms <= now) {
            post(w, p);
        }
        if (!p->sending && p->due_ms < next) {
            next = p->due_ms;
        }
    }
    return next > w->pause_ms ? next : w->pause_ms;
}

static void resume_sending(struct webhook *w)
{
    if (!w->sending) {
        return;
    }
    uint64_t now = now_of(w), next = send_due(w, now);
    fill_window(w);
    if (next != UINT64_MAX) { /* UINT64_MAX means that no retry is waiting for the timer. */
        w->o.env->ops->timer_start(w->timer, next > now ? next - now : 1);
    }
}

static void on_time(void *arg) { resume_sending(arg); }

/* ---- Public functions ------------------------------------------------------------------------ */

void webhook_wake(struct webhook *w) { resume_sending(w); }

void webhook_begin(struct webhook *w, uint64_t index)
{
    struct cluster_status st;
    webhook_end(w);
    cluster_status(w->o.cluster, &st);
    w->cluster_id = st.cluster_id;
    backlog_cursor_init(&w->cursor, index);
    w->sending = true;
    w->fails = 0;
    w->pause_ms = 0;
    w->lost = 0;
    resume_sending(w);
}

void webhook_end(struct webhook *w)
{
    w->sending = w->ended = false;
    w->o.env->ops->timer_stop(w->timer);
    backlog_cancel_read(w->reading);
    w->reading = NULL;
    while (w->window.first != NULL) {
        if (w->window.first->sending) {
            http_client_cancel(w->o.client, w->window.first->call);
        }
        remove_post(w, w->window.first);
    }
}

void webhook_retry(struct webhook *w)
{
    for (struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        p->due_ms = 0;
    }
    w->pause_ms = 0;
    resume_sending(w);
}

/* Returns the log index up to which all messages have been delivered. */
static uint64_t delivered_index(const struct webhook *w)
{
    return w->window.first != NULL ? w->window.first->index - 1 : backlog_cursor_index(&w->cursor);
}

void webhook_state(const struct webhook *w, struct webhook_state *out)
{
    uint64_t now = now_of(w), wall = w->o.env->ops->wall_ms(w->o.env), next_attempt = UINT64_MAX;
    *out = (struct webhook_state){ .sending = w->sending,
                                   .ended = w->ended,
                                   .failing = w->fails >= FAILS_MAX,
                                   .delivered = delivered_index(w),
                                   .messages = w->messages,
                                   .last_ms = w->last_ms,
                                   .last = w->last_text,
                                   .sent = w->sent,
                                   .failed = w->failed };
    if (!w->sending) {
        return;
    }
    out->waiting = w->count + backlog_count(w->o.backlog, &w->cursor, w->kinds);
    out->since_ms = w->window.first != NULL ? w->window.first->time_ms : 0;
    /* Find the earliest retry time. Also report the webhook as failing if any single message has
     * been tried FAILS_MAX times. */
    for (const struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        out->failing = out->failing || p->tries >= FAILS_MAX;
        next_attempt = p->due_ms < next_attempt ? p->due_ms : next_attempt;
    }
    next_attempt = next_attempt > w->pause_ms ? next_attempt : w->pause_ms;
    if (w->window.first != NULL && w->in_flight == 0 && next_attempt > now) {
        out->next_ms = wall + (next_attempt - now); /* Convert monotonic time to wall-clock time. */
    }
}

unsigned webhook_kinds(const struct webhook *w) { return w->kinds; }

struct webhook *webhook_new(const struct webhook_options *o)
{
    struct webhook *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        return NULL;
    }
    w->o = *o;
    for (char *const *name = o->config->events; *name != NULL; name++) {
        int kind = message_kind_parse(span_of(*name));
        w->kinds |= kind >= 0 ? 1u << kind : 0;
    }
    w->timer = o->env->ops->timer_new(o->env, on_time, w);
    if (w->timer == NULL) {
        mem_free(w);
        return NULL;
    }
    return w;
}

void webhook_free(struct webhook *w)
{
    if (w != NULL) {
        webhook_end(w);
        w->o.env->ops->timer_free(w->timer);
        mem_free(w);
    }
}
