/* Delivers messages to one receiver. Messages that were read from the backlog wait in a bounded
 * queue, the "window", until the receiver accepts them. A message can be sent when the window has
 * no earlier message about the same event.
 *
 * If a response is lost, the message is sent again with the same ID. A message that is rejected
 * repeatedly blocks the later messages about its events. If those fill the window, they leave it,
 * and are read again once that message is accepted (send_ahead.h). */
#define LOG_MODULE "webhooks"
#include "net/webhooks/webhook.h"

#include <stdio.h>
#include <string.h>

#include "base/backlog/backlog_read.h"
#include "base/backoff.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/queue.h"
#include "net/webhooks/change_messages.h"
#include "net/webhooks/message_redact.h"
#include "net/webhooks/send_ahead.h"
#include "net/webhooks/webhook_signature.h"
#include "store/history.h"

/* After this many consecutive failures the receiver is considered down. */
#define FAILS_MAX 3
/* The message number that marks a "missed" notice, which tells the receiver that messages were
 * lost. */
#define MISSED    UINT32_MAX

struct webhook_post {
    struct webhook_post *next;
    struct webhook *webhook;
    struct backlog_message m; /* Its topics and body are in this allocation. */
    unsigned tries;
    bool sending;
    uint64_t call, due_ms;
    char *body;
    uint32_t topics[];
};

/* Slows down one kind of attempts while they fail. */
struct attempt_brake {
    unsigned fails;    /* The number of failures since the last success. */
    uint64_t pause_ms; /* No such attempt starts before this time. */
    size_t in_flight;
};

struct attempt_result {
    uint64_t time_ms;
    char text[ERROR_MESSAGE_BYTES]; /* The HTTP status or the error. */
};

struct webhook {
    struct webhook_options o;
    unsigned kinds;
    uint64_t cluster_id; /* The cluster's ID, which is part of every message ID. */
    bool sending, ended;
    struct backlog_cursor cursor;
    struct backlog_reading *reading;
    QUEUE(struct webhook_post) window;
    size_t count, bytes;
    struct send_ahead ahead;
    uint64_t held_back; /* The number of messages that `ahead` holds back. */
    /* A message that is rejected again and again says nothing about the receiver, so retries slow
     * down only other retries. A failed first attempt counts for both. */
    struct attempt_brake first_attempts, retries;
    struct env_timer *timer;
    uint64_t messages, sent, failed, missed;
    uint64_t gap_end; /* The log index at which the latest gap ends that this leader has found. */
    struct attempt_result last, last_failure;
};

static void resume_sending(struct webhook *w);

static uint64_t now_of(const struct webhook *w) { return w->o.env->ops->mono_ms(w->o.env); }

/* ---- The window ------------------------------------------------------------------------------ */

static struct attempt_brake *brake_of(struct webhook *w, const struct webhook_post *p)
{
    return p->tries > 0 ? &w->retries : &w->first_attempts;
}

static void add_post(struct webhook *w, const struct backlog_message *m)
{
    struct webhook_post *p =
        mem_must_alloc(sizeof *p + m->topics_count * sizeof *p->topics + m->body.len);
    *p = (struct webhook_post){ .webhook = w,
                                .m = *m,
                                .body = (char *)(p->topics + m->topics_count) };
    for (size_t i = 0; i < m->topics_count; i++) {
        p->topics[i] = m->topics[i];
    }
    memcpy(p->body, m->body.data, m->body.len);
    p->m.topics = p->topics;
    p->m.body.data = p->body;
    QUEUE_PUSH(&w->window, p, next);
    w->count++;
    w->bytes += m->body.len;
}

static void remove_post(struct webhook *w, struct webhook_post *p)
{
    QUEUE_REMOVE(&w->window, p, next);
    w->count--;
    w->bytes -= p->m.body.len;
    brake_of(w, p)->in_flight -= p->sending;
    mem_free(p);
}

static void offer(struct webhook *w, const struct backlog_message *m)
{
    const enum message_fate fate = send_ahead_judge(&w->ahead, m);
    w->held_back += fate == MESSAGE_HELD_BACK;
    if (fate == MESSAGE_DUE) {
        add_post(w, m);
    }
}

static void note_loss(struct webhook *w, uint64_t index)
{
    if (index > w->gap_end) {
        w->gap_end = index;
        log_warn("%s has lost messages up to the log entry %llu, and gets a `missed` message",
                 w->o.config->name, (unsigned long long)index);
    }
}

/* Tells the receiver that the messages of a gap are lost. */
static void offer_missed(struct webhook *w, const struct backlog_message *gap)
{
    static const char without_details[] = "{\"type\":\"missed\",\"data\":{\"events\":null}}";
    struct buf body = BUF_INIT;
    const struct store *store = cluster_store(w->o.cluster);
    note_loss(w, gap->index);
    message_put_missed(&body, store, gap->gap_first - 1, gap->index);
    offer(w, &(struct backlog_message){ .index = gap->index,
                                        .gap_first = gap->gap_first,
                                        .leader = store_history_leader(store, gap->index),
                                        .number = MISSED,
                                        .time_ms = store_time_ms(store),
                                        .body = body.failed ? span_of(without_details)
                                                            : buf_span(&body) });
    buf_free(&body);
}

static void on_message(void *arg, const struct backlog_message *m, bool missed)
{
    struct webhook *w = arg;
    w->messages++;
    if (missed) {
        offer_missed(w, m);
    } else if ((w->kinds & (1u << m->kind)) != 0) {
        /* Versions up to 0.7.0 wrote only the event's number. */
        const bool has_only_number = m->topics_count == 0 && m->event != 0;
        const struct event *ev =
            has_only_number ? store_event_number(cluster_store(w->o.cluster), m->event) : NULL;
        const uint32_t topic = ev != NULL ? message_topic(ev->id) : 0;
        struct backlog_message with_topics = *m;
        if (ev != NULL) {
            with_topics.topics = &topic;
            with_topics.topics_count = 1;
        }
        offer(w, &with_topics);
    }
}

static void on_read(void *arg)
{
    struct webhook *w = arg;
    w->reading = NULL;
    resume_sending(w);
}

static const struct backlog_handlers read_handlers = { .message = on_message, .done = on_read };

static bool waits_for_rejected(const struct webhook *w, const struct webhook_post *p)
{
    const struct webhook_post *q = w->window.first;
    while (q != p && !(q->tries > 0 && messages_overlap(&q->m, &p->m))) {
        q = q->next;
    }
    return q != p || send_ahead_holds(&w->ahead, &p->m);
}

/* Removes the messages that wait for a rejected one from the window. */
static void hold_back(struct webhook *w)
{
    for (struct webhook_post *p = w->window.first, *next; p != NULL; p = next) {
        next = p->next;
        if (p->tries == 0 && !p->sending && waits_for_rejected(w, p)) {
            send_ahead_hold(&w->ahead, &p->m);
            w->held_back++;
            remove_post(w, p);
        }
    }
}

/* Returns the log index after which the webhook still needs the backlog. */
static uint64_t needed_after(const struct webhook *w)
{
    const uint64_t held = send_ahead_first(&w->ahead), read = backlog_cursor_index(&w->cursor);
    return held < read ? held : read;
}

static void read_held_back(struct webhook *w)
{
    if (send_ahead_first(&w->ahead) != UINT64_MAX) {
        backlog_cancel_read(w->reading);
        w->reading = NULL;
        backlog_cursor_init(&w->cursor, needed_after(w));
        send_ahead_release(&w->ahead);
        w->held_back = 0;
    }
}

/* Rejected messages do not count, unless there are so many that the receiver must be at fault. */
static bool is_full(const struct webhook *w, bool *has_rejected)
{
    size_t count = w->count, bytes = w->bytes;
    for (const struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        count -= p->tries > 0;
        bytes -= p->tries > 0 ? p->m.body.len : 0;
    }
    *has_rejected = count < w->count;
    return count >= WEBHOOK_WINDOW || bytes >= WEBHOOK_WINDOW_BYTES ||
           w->count - count >= WEBHOOK_WINDOW;
}

static void fill_window(struct webhook *w)
{
    bool has_rejected = false;
    if (w->reading != NULL) {
        return;
    }
    if (is_full(w, &has_rejected) && has_rejected) {
        hold_back(w);
    }
    if (!is_full(w, &has_rejected)) {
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
    if (w->retries.fails >= FAILS_MAX) {
        log_info("%s accepts messages again", w->o.config->name);
        for (struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
            p->due_ms = 0;
        }
    }
    w->first_attempts.fails = w->retries.fails = 0;
    w->first_attempts.pause_ms = w->retries.pause_ms = 0;
}

/* Never shortens the pause, because a parallel request may have received a longer Retry-After. */
static void pause_until(struct attempt_brake *brake, uint64_t until_ms)
{
    brake->pause_ms = until_ms > brake->pause_ms ? until_ms : brake->pause_ms;
}

/* After FAILS_MAX first attempts have failed in a row, the receiver counts as down, and each
 * further failure lengthens the pause. */
static void count_failure(const struct webhook *w, struct attempt_brake *brake)
{
    brake->fails++;
    if (w->first_attempts.fails >= FAILS_MAX) {
        pause_until(brake, now_of(w) + retry_delay_ms(w, brake->fails - FAILS_MAX + 1));
    }
}

/* Schedules a retry of the failed message `p` with backoff. `requested_ms` is the delay from the
 * receiver's Retry-After header, or 0. It applies to all messages. */
static void record_failure(struct webhook *w, struct webhook_post *p, uint64_t requested_ms)
{
    const uint64_t now = now_of(w);
    if (p->tries == 0) {
        count_failure(w, &w->first_attempts);
    }
    count_failure(w, &w->retries);
    pause_until(&w->first_attempts, now + requested_ms);
    pause_until(&w->retries, now + requested_ms);
    p->due_ms = now + retry_delay_ms(w, ++p->tries);
    w->failed++;
    w->last_failure = w->last;
    if (w->retries.fails == FAILS_MAX) {
        log_warn("delivery to %s is failing: %s", w->o.config->name, w->last.text);
    }
}

/* Handles the receiver's response: 2xx completes the message, 410 stops the webhook, and anything
 * else is retried. */
static void on_reply(void *arg, const struct http_reply *r)
{
    struct webhook_post *p = arg;
    struct webhook *w = p->webhook;
    p->sending = false;
    brake_of(w, p)->in_flight--;
    w->last.time_ms = w->o.env->ops->wall_ms(w->o.env);
    /* Only the HTTP status determines the outcome. The body is never used, so a truncated or
     * oversized body is not a failure. */
    if (r->status == 0) {
        (void)snprintf(w->last.text, sizeof w->last.text, "%s",
                       r->reason != NULL ? r->reason : "no final status");
    } else {
        (void)snprintf(w->last.text, sizeof w->last.text, "%d", r->status);
    }
    if (r->status >= 200 && r->status < 300) {
        w->sent++;
        w->missed += p->m.number == MISSED;
        if (p->tries > 0) {
            read_held_back(w);
        }
        remove_post(w, p);
        record_success(w);
    } else if (r->status == 410) {
        log_warn("%s responded with 410 and is stopped; `webhooks --retry %s` restarts it",
                 w->o.config->name, w->o.config->name);
        webhook_suspend(w);
    } else {
        record_failure(w, p,
                       r->retry_after_ms < BACKOFF_MAX_MS ? r->retry_after_ms : BACKOFF_MAX_MS);
    }
    resume_sending(w);
}

/* Writes a message's ID, which is the same for every delivery attempt and on every node. A cluster
 * that was put back uses its log indices again, but under another leader's number. */
static void format_message_id(const struct webhook_post *p, char *out, size_t cap)
{
    unsigned long long origin = p->webhook->cluster_id ^ p->m.leader, index = p->m.index;
    if (p->m.number == MISSED) {
        (void)snprintf(out, cap, "msg_%016llx_%llu_missed", origin, index);
    } else {
        (void)snprintf(out, cap, "msg_%016llx_%llu_%u", origin, index, p->m.number);
    }
}

/* Signs the queued message `p` and starts an HTTP POST of it to the webhook's URL, with the headers
 * of the Standard Webhooks specification. The request does not count toward the limit on scripts'
 * open requests. Returns 0, or an error if the request could not be started. */
static int call_receiver(struct webhook *w, struct webhook_post *p, struct error *e)
{
    char id[64], id_header[96], time_header[64];
    uint64_t seconds = w->o.env->ops->wall_ms(w->o.env) / 1000;
    struct span body = p->m.body;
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
    (void)message_redact(cluster_store(w->o.cluster), p->m.index, p->body, p->m.body.len,
                         /*purging=*/false);
    if (call_receiver(w, p, &e) == 0) {
        p->sending = true;
        brake_of(w, p)->in_flight++;
    } else {
        w->last.time_ms = w->o.env->ops->wall_ms(w->o.env);
        (void)snprintf(w->last.text, sizeof w->last.text, "%s", e.message);
        record_failure(w, p, 0); /* There is no response, and so no Retry-After delay. */
    }
}

/* Returns true if the message `p` must wait for an earlier message about one of its events. */
static bool is_blocked(const struct webhook *w, const struct webhook_post *p)
{
    for (const struct webhook_post *q = w->window.first; q != p; q = q->next) {
        if (messages_overlap(&q->m, &p->m)) {
            return true;
        }
    }
    return false;
}

#define HELD_RETRY_MS 250

static uint64_t due_ms_of(const struct webhook *w, const struct webhook_post *p)
{
    const uint64_t pause_ms = p->tries > 0 ? w->retries.pause_ms : w->first_attempts.pause_ms;
    return p->due_ms > pause_ms ? p->due_ms : pause_ms;
}

static size_t calls_open(const struct webhook *w)
{
    return w->first_attempts.in_flight + w->retries.in_flight;
}

static bool may_start(struct webhook *w, const struct webhook_post *p)
{
    const struct attempt_brake *brake = brake_of(w, p);
    return !p->sending && (brake->fails == 0 || brake->in_flight == 0) && !is_blocked(w, p);
}

/* Sends the queued messages that are due. Returns the time of the next attempt, or UINT64_MAX if no
 * attempt is possible before a response or a new message arrives. */
static uint64_t send_due(struct webhook *w, uint64_t now)
{
    uint64_t next = UINT64_MAX;
    if (w->o.is_held != NULL && *w->o.is_held) {
        return w->window.first != NULL ? now + HELD_RETRY_MS : UINT64_MAX;
    }
    for (struct webhook_post *p = w->window.first; p != NULL && calls_open(w) < WEBHOOK_CALLS_MAX;
         p = p->next) {
        if (!may_start(w, p)) {
            continue;
        }
        if (due_ms_of(w, p) <= now) {
            post(w, p);
        }
        if (!p->sending && due_ms_of(w, p) < next) {
            next = due_ms_of(w, p);
        }
    }
    return next;
}

static void resume_sending(struct webhook *w)
{
    if (!w->sending) {
        return;
    }
    uint64_t now = now_of(w), next = w->ended ? UINT64_MAX : send_due(w, now);
    fill_window(w);
    if (next != UINT64_MAX) { /* UINT64_MAX means that no retry is waiting for the timer. */
        w->o.env->ops->timer_start(w->timer, next > now ? next - now : 1);
    }
}

static void on_time(void *arg) { resume_sending(arg); }

/* ---- Public functions ------------------------------------------------------------------------ */

void webhook_wake(struct webhook *w)
{
    /* While the receiver is down, the webhook does not read up to what an overflow has dropped. */
    if (w->sending && backlog_start_index(w->o.backlog) > needed_after(w)) {
        note_loss(w, backlog_start_index(w->o.backlog));
    }
    resume_sending(w);
}

void webhook_suspend(struct webhook *w) { w->ended = true; }

void webhook_begin(struct webhook *w, uint64_t index, struct span ahead)
{
    struct cluster_status st;
    webhook_end(w);
    cluster_status(w->o.cluster, &st);
    w->cluster_id = st.cluster_id;
    backlog_cursor_init(&w->cursor, index);
    w->sending = true;
    w->first_attempts = w->retries = (struct attempt_brake){ 0 };
    send_ahead_read(&w->ahead, ahead);
    resume_sending(w);
}

void webhook_begin_with_gap(struct webhook *w, uint64_t after)
{
    const uint64_t index = backlog_cursor_index(&w->cursor);
    if (after < index) {
        offer_missed(w, &(struct backlog_message){ .index = index, .gap_first = after + 1 });
        resume_sending(w);
    }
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
    send_ahead_free(&w->ahead);
    w->held_back = w->gap_end = 0;
}

void webhook_retry(struct webhook *w)
{
    for (struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        p->due_ms = 0;
    }
    w->first_attempts.pause_ms = w->retries.pause_ms = 0;
    w->ended = false;
    resume_sending(w);
}

/* Returns the log index up to which the receiver has accepted each message, or the notice of its
 * loss. */
static uint64_t delivered_index(const struct webhook *w)
{
    uint64_t index = needed_after(w);
    for (const struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        const uint64_t first = p->m.gap_first != 0 ? p->m.gap_first : p->m.index;
        index = first - 1 < index ? first - 1 : index;
    }
    return index;
}

void webhook_put_ahead(const struct webhook *w, struct buf *out)
{
    struct send_ahead undelivered = { 0 };
    send_ahead_copy(&undelivered, &w->ahead);
    for (const struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        send_ahead_hold(&undelivered, &p->m);
    }
    send_ahead_put(&undelivered, out);
    send_ahead_free(&undelivered);
}

void webhook_state(const struct webhook *w, struct webhook_state *out)
{
    uint64_t now = now_of(w), wall = w->o.env->ops->wall_ms(w->o.env), next_attempt = UINT64_MAX;
    *out = (struct webhook_state){ .sending = w->sending,
                                   .ended = w->ended,
                                   .failing = w->retries.fails >= FAILS_MAX,
                                   .delivered = delivered_index(w),
                                   .messages = w->messages,
                                   .missed = w->missed,
                                   .last_ms = w->last.time_ms,
                                   .last = w->last.text,
                                   .sent = w->sent,
                                   .failed = w->failed };
    if (!w->sending) {
        return;
    }
    out->lacking = w->gap_end > out->delivered;
    out->waiting = w->count + w->held_back + backlog_count(w->o.backlog, &w->cursor, w->kinds);
    out->since_ms = w->window.first != NULL ? w->window.first->m.time_ms : 0;
    /* Find the earliest retry time. Also report the webhook as failing if any single message has
     * been tried FAILS_MAX times. */
    for (const struct webhook_post *p = w->window.first; p != NULL; p = p->next) {
        out->failing = out->failing || p->tries >= FAILS_MAX;
        if (due_ms_of(w, p) < next_attempt && !is_blocked(w, p)) {
            next_attempt = due_ms_of(w, p);
        }
    }
    if (out->failing && !w->ended) { /* Messages about other events may have succeeded since. */
        out->last_ms = w->last_failure.time_ms;
        out->last = w->last_failure.text;
    }
    if (w->window.first != NULL && !w->ended && calls_open(w) == 0 && next_attempt > now) {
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
