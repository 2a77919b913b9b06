/* Builds webhook messages from a committed log entry. store_order_changes() calls back once for
 * each changed seat, and passes the seat's order as it was after the change. Consecutive
 * callbacks for the same version of an order become one message.
 *
 * A leader's store may already contain the changes of a few later, uncommitted log entries. A
 * message still shows each order as it was at the committed entry, with the seat labels of that
 * time.
 *
 * A new leader continues the messages by their numbers, and stored progress refers to them, so an
 * entry must always yield the same messages. Those that came with feature level 9 therefore exist
 * only for entries whose leader has a number. */
#include "net/webhooks/change_messages.h"

#include <string.h>
#include <time.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_find.h"
#include "net/webhooks/named_set.h"
#include "net/webhooks/order_acts.h"
#include "policy/response/response_json.h"
#include "store/changed_orders.h"
#include "store/changes.h"
#include "store/history.h"
#include "store/ledger/ledger.h"

/* An entry below this feature level has no message for the seats that a new chart renames. */
#define RENAMES_LEVEL     6
/* The transaction in which the leader drops an order after `keep_ended`. */
#define AGEING_COMMAND    "drop-order"
/* The one in which it converts the orders of old versions. It precedes the entry's requests. */
#define MIGRATING_COMMAND "migrate-orders"

static const char *const words[] = {
#define X(name, word, type) word,
    MESSAGE_MAP(X)
#undef X
};

static const char *const types[] = {
#define X(name, word, type) type,
    MESSAGE_MAP(X)
#undef X
};

int message_kind_parse(struct span word)
{
    for (int i = 0; i < MESSAGE_KINDS; i++) {
        if (span_is(word, words[i])) {
            return i;
        }
    }
    return -1;
}

uint32_t message_topic(struct span event_id)
{
    const uint32_t hash = (uint32_t)hash64(event_id.data, event_id.len);
    return hash != 0 ? hash : 1;
}

/* Appends the start of a webhook's JSON body: the type, the timestamp and the key "data". The
 * caller appends the value of "data" and the closing brace. */
static void put_head(struct buf *b, const char *type, uint64_t time_ms)
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm t;
    (void)gmtime_r(&seconds, &t);
    buf_printf(
        b, "{\"type\":\"%s\",\"timestamp\":\"%04d-%02d-%02dT%02d:%02d:%02d.%03uZ\",\"data\":", type,
        t.tm_year + 1900, t.tm_mon + 1, t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec,
        (unsigned)(time_ms % 1000));
}

/* The seat changes that one operation made to one order. They become one webhook message. */
struct order_change {
    const struct order *order; /* NULL if no change has been collected. */
    uint32_t event;   /* The numeric ID of the seats' event, or 0 if they are in several events. */
    bool same_seats;  /* The order's seats did not change. */
    bool renamed;     /* A new chart has changed its seats, and no effect on the order. */
    bool has_more;    /* It has gained tickets, apart from those that replace others. */
    bool is_gone;     /* The entry has deleted it. */
    struct buf freed; /* Released seats and standing tickets, as comma-separated JSON objects. */
};

struct message_builder {
    struct store *store;
    uint64_t index, time_ms, leader;
    unsigned kinds;
    const char *venue_zone;
    uint32_t number;
    /* The range of ledger entries, such as payments and refunds, that this log entry adds. */
    uint32_t ledger_first, ledger_count;
    /* The length-prefixed IDs of removed events. Their messages are emitted after all other
     * messages of the log entry. */
    struct buf removed;
    struct buf offers; /* The length-prefixed IDs of the holds that a waiting list offered. */
    /* The check-ins as length-prefixed JSON objects. Their messages are emitted after the order
     * messages. */
    struct buf check_ins;
    struct buf blocked; /* The length-prefixed IDs of events with a blocked or unblocked place. */
    struct named_set named_orders, named_events, dropped_orders;
    struct named_set migrated_orders, changed_after_migration;
    bool erases_customer;
    struct order_acts acts;
    struct order_change change;
    struct buf body;
    /* The events that the next message is about. A count beyond the array means all events. */
    uint32_t topics[BACKLOG_TOPICS_MAX];
    size_t topics_count;
    void (*cb)(void *arg, const struct backlog_message *m);
    void *arg;
    bool is_incomplete; /* The entry has changes that no message describes. */
};

static void add_topic(struct message_builder *t, struct span event_id)
{
    const uint32_t topic = message_topic(event_id);
    for (size_t i = 0; i < t->topics_count && i < BACKLOG_TOPICS_MAX; i++) {
        if (t->topics[i] == topic) {
            return;
        }
    }
    if (t->topics_count < BACKLOG_TOPICS_MAX) {
        t->topics[t->topics_count] = topic;
    }
    t->topics_count++;
}

static void emit_message(struct message_builder *t, int kind, uint32_t event)
{
    struct backlog_message m = { .index = t->index,
                                 .time_ms = t->time_ms,
                                 .leader = t->leader,
                                 .number = t->number,
                                 .event = event,
                                 .topics = t->topics,
                                 .topics_count =
                                     t->topics_count <= BACKLOG_TOPICS_MAX ? t->topics_count : 0,
                                 .kind = (uint8_t)kind,
                                 .body = buf_span(&t->body) };
    t->is_incomplete = t->is_incomplete || t->body.failed;
    if (!t->body.failed) {
        t->cb(t->arg, &m);
    }
}

static void emit_about_event(struct message_builder *t, int kind, struct span event_id)
{
    const struct event *ev = store_event(t->store, event_id);
    t->topics_count = 0;
    add_topic(t, event_id);
    emit_message(t, kind, ev != NULL ? ev->number : 0);
}

static bool is_wanted(const struct message_builder *t, int kind)
{
    return (t->kinds & (1u << kind)) != 0;
}

/* ---- Orders ---------------------------------------------------------------------------------- */

/* Appends the top-level member "order" of the JSON `payload` to t->offers. `payload` is a `wait`
 * notification from the waiting list (lua/features/waiting_list/queue.lua). Its member "order" is
 * the ID of the hold that was offered to a customer. */
static void add_offer(struct message_builder *t, struct span payload)
{
    struct json_scan s;
    bool follows_order_key = false;
    json_scan_init(&s, payload);
    for (enum json_token token; (token = json_next(&s)) != JSON_DONE && token != JSON_FAILED;) {
        if (follows_order_key && token == JSON_STRING) {
            buf_put_span(&t->offers, s.text);
        }
        follows_order_key = token == JSON_KEY && s.depth == 1 && span_is(s.text, "order");
    }
    json_scan_free(&s);
}

static bool is_offer(const struct message_builder *t, const struct order *o)
{
    struct reader r;
    reader_init(&r, t->offers.data, t->offers.len);
    while (reader_left(&r) > 0 && !r.failed) {
        if (span_eq(reader_bytes(&r), order_id(o))) {
            return true;
        }
    }
    return false;
}

/* Returns the kind of webhook message for a changed order. `effect` is the type of the state change
 * in the log (enum effect_kind), and `o` is the order after the change. */
static int kind_of(const struct message_builder *t, int effect, const struct order *o)
{
    switch (effect) {
    case EFFECT_TAKE:
        if (o->status == ORDER_HELD) {
            return is_offer(t, o) ? MESSAGE_SERVED : MESSAGE_HELD;
        }
        return MESSAGE_BOOKED;
    case EFFECT_CONFIRM: return MESSAGE_BOOKED;
    case EFFECT_FINISH:
        if (o->status == ORDER_EXPIRED) {
            return MESSAGE_EXPIRED;
        }
        /* Freeing held seats is a release, and freeing booked seats is a cancellation. If only some
         * of the seats were freed, the order's status is still held or booked. */
        return o->status == ORDER_HELD || o->status == ORDER_RELEASED ? MESSAGE_RELEASED
                                                                      : MESSAGE_CANCELLED;
    default: return MESSAGE_MOVED; /* A move, a swap, a split or a new chart. */
    }
}

/* Builds the body of a webhook message about an order, in t->body. If some seats were released but
 * the order is still held or booked, the body lists those seats under "freed". An order.moved
 * message never has that list. */
static void write_order(struct message_builder *t, int kind, const struct order *o)
{
    struct buf *b = &t->body, *freed = &t->change.freed;
    buf_clear(b);
    put_head(b, types[kind], t->time_ms);
    /* Show the amounts paid and owed as of this log entry, ignoring any later ledger entries. */
    uint32_t last_ledger_entry = t->ledger_first + t->ledger_count - 1;
    render_order_as_of(b, t->store, o, t->index, last_ledger_entry); /* Leaves the object open. */
    if (order_live(o) && kind != MESSAGE_MOVED && freed->len > 0) {
        buf_put_str(b, ",\"freed\":[");
        buf_put(b, freed->data, freed->len);
        buf_put_u8(b, ']');
    }
    if (t->change.is_gone) {
        buf_put_str(b, ",\"removed\":true");
    }
    buf_put_str(b, "}}");
    t->is_incomplete = t->is_incomplete || freed->failed;
}

static void emit_order(struct message_builder *t, int kind, const struct order *o)
{
    named_set_add(&t->named_orders, order_id(o));
    if (is_wanted(t, kind)) {
        write_order(t, kind, o);
        emit_message(t, kind, t->change.event);
    }
    t->number++; /* Advance the message sequence number, even if no webhook wanted this message. */
}

/* Emits the webhook message for the order whose seat changes have been collected in t->change. Does
 * nothing if no changes were collected, or if the changes are only an intermediate step, such as
 * the first half of a seat swap. */
static void flush_order_message(struct message_builder *t)
{
    const struct order *o = t->change.order;
    t->change.order = NULL;
    if (o == NULL) {
        return;
    }
    /* Find out which kind of state change produced this version of the order. The result ACT_STEP
     * means that no message is needed. If the transaction later changed the order's metadata, price
     * or fields, the call also points `o` to a copy with those changes. */
    int effect = t->change.renamed ? EFFECT_EVENT_RECHART
                                   : acts_find_cause(&t->acts, t->change.same_seats, &o);
    if (effect == ACT_STEP) {
        return;
    }
    int kind = t->change.same_seats ? MESSAGE_CHANGED : kind_of(t, effect, o);
    emit_order(t, kind, o);
    if (kind != MESSAGE_MOVED || t->leader == 0) {
        return;
    }
    if (t->change.has_more) {
        emit_order(t, kind_of(t, EFFECT_TAKE, o), o);
    } else if (t->change.freed.len > 0) {
        emit_order(t, kind_of(t, EFFECT_FINISH, o), o);
    }
}

/* Appends a released seat or standing tickets to a comma-separated list of JSON objects. */
static void put_freed(struct buf *b, const struct change *c)
{
    if (c->event == NULL) {
        return;
    }
    if (b->len > 0) {
        buf_put_u8(b, ',');
    }
    buf_put_u8(b, '{');
    json_field_string(b, "event", c->event->id);
    json_field_string(b, "seat", chart_place_name(c->event->chart, c->number));
    if (c->number & PLACE_AREA) {
        json_field_int(b, "count", c->count);
    }
    buf_put_u8(b, '}');
}

/* Adds one seat change to t->change, which collects the changes of one order. If the change belongs
 * to a different order, the message for the previous order is emitted first. */
static void on_change(void *arg, const struct change *c)
{
    struct message_builder *t = arg;
    struct order_change *pending = &t->change;
    uint32_t event = c->event != NULL ? c->event->number : 0;
    if (c->renamed && store_feature_level(t->store) < RENAMES_LEVEL) {
        return;
    }
    if (c->order != pending->order || c->renamed != pending->renamed) {
        flush_order_message(t);
        /* c->order is NULL for a blocked or unblocked seat, and before a chart changes. */
        pending->order = c->order;
        pending->event = event;
        pending->same_seats = c->count == 0;
        pending->renamed = c->renamed;
        pending->has_more = false;
        buf_clear(&pending->freed);
        t->topics_count = 0;
    }
    if (c->event != NULL) {
        add_topic(t, c->event->id);
    }
    /* An order whose changes span several events gets the event number 0. */
    pending->event = pending->event == event ? event : 0;
    if (c->count == 0 || c->moved) {
        return;
    }
    if (c->order == NULL && c->event != NULL) {
        buf_put_span(&t->blocked, c->event->id);
    } else if (c->order != NULL && order_live(c->order) && c->to == SEAT_FREE) {
        put_freed(&pending->freed, c);
    } else if (c->from == SEAT_FREE) {
        pending->has_more = true;
    }
}

static void note_migration(struct message_builder *t, const struct entry_tx *tx,
                           const struct effect *f)
{
    if (f->kind == EFFECT_ORDER_MIGRATE && span_is(tx->command, MIGRATING_COMMAND)) {
        named_set_add(&t->migrated_orders, f->id);
    } else if (f->kind == EFFECT_FORGET) { /* It does not name its orders. */
        t->erases_customer = true;
    } else if (named_set_has(&t->migrated_orders, f->id) &&
               !span_is(tx->command, MIGRATING_COMMAND)) {
        named_set_add(&t->changed_after_migration, f->id);
    }
}

static bool needs_message(const struct message_builder *t, struct span id, bool gone)
{
    if (gone) {
        return named_set_has(&t->dropped_orders, id);
    }
    if (named_set_has(&t->named_orders, id)) {
        return false;
    }
    return !named_set_has(&t->migrated_orders, id) || t->erases_customer ||
           named_set_has(&t->changed_after_migration, id);
}

/* Emits order.changed for a changed order that no message has named, such as a reissued one, and
 * for one that a command has deleted. Ageing, retiring and migrating are no news for a receiver. */
static void emit_unnamed_order(void *arg, const struct order *o, bool gone)
{
    struct message_builder *t = arg;
    if (!needs_message(t, order_id(o), gone)) {
        return;
    }
    t->change.is_gone = gone;
    t->topics_count = 0;
    t->change.event = 0;
    buf_clear(&t->change.freed);
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct event *ev = store_event_number(t->store, o->places[i].event);
        if (ev != NULL) {
            add_topic(t, ev->id);
        }
    }
    emit_order(t, MESSAGE_CHANGED, o);
}

static void emit_unnamed_orders(void *arg)
{
    struct message_builder *t = arg;
    store_changed_orders(t->store, emit_unnamed_order, t);
}

/* ---- Payments and refunds -------------------------------------------------------------------- */

/* Emits a webhook message for the ledger entry with the serial number `serial`, if that entry is a
 * payment or refund. A backdated payment gets no message, because it is not new: it comes from an
 * import, or from an order that an older version of Usher created. */
static void emit_ledger_entry(struct message_builder *t, uint32_t serial)
{
    struct ledger_entry entry;
    ledger_read(t->store, serial, &entry);
    int kind = entry.kind == LEDGER_PAYMENT       ? MESSAGE_PAYMENT
               : entry.kind == LEDGER_REFUND_OWED ? MESSAGE_REFUND_OWED
               : entry.kind == LEDGER_REFUND      ? MESSAGE_REFUND
                                                  : -1;
    /* Skip a backdated entry, whose payment time (`time_ms`) differs from the time at which it was
     * written to the ledger (`recorded_ms`). */
    const bool has_message = kind >= 0 && entry.time_ms == entry.recorded_ms;
    if (has_message) {
        named_set_add(&t->named_orders, entry.order);
    }
    if (has_message && is_wanted(t, kind)) {
        buf_clear(&t->body);
        put_head(&t->body, types[kind], t->time_ms);
        render_ledger_entry(&t->body, t->store, serial);
        buf_put_u8(&t->body, '}');
        emit_about_event(t, kind, entry.event);
    }
    t->number++; /* Advance the message sequence number, even if no message was emitted. */
}

/* ---- Events ---------------------------------------------------------------------------------- */

/* Emits an event.changed message for an event that was created, changed or removed. If the entry
 * removes the event, only the message for which `is_removal` is true is sent. */
static void emit_event(struct message_builder *t, struct span id, bool is_removal)
{
    const struct event *ev = store_event_after_entry(t->store, id);
    named_set_add(&t->named_events, id);
    if (is_wanted(t, MESSAGE_EVENT) && (ev != NULL || is_removal)) {
        buf_clear(&t->body);
        put_head(&t->body, types[MESSAGE_EVENT], t->time_ms);
        if (ev != NULL) {
            render_event(&t->body, t->store, ev, t->venue_zone, t->index);
        } else {
            buf_put_u8(&t->body, '{');
            json_field_string(&t->body, "event", id);
            json_field_bool(&t->body, "removed", true);
            json_field_int(&t->body, "index", (int64_t)t->index);
            buf_put_u8(&t->body, '}');
        }
        buf_put_u8(&t->body, '}');
        emit_about_event(t, MESSAGE_EVENT, id);
    }
    t->number++; /* Advance the message sequence number, even if no webhook wanted this message. */
}

/* Blocks change an event's counts, and no order's message tells of them. */
static void emit_blocked_events(struct message_builder *t)
{
    struct reader r;
    reader_init(&r, t->blocked.data, t->blocked.len);
    while (reader_left(&r) > 0 && !r.failed) {
        const struct span id = reader_bytes(&r);
        if (!named_set_has(&t->named_events, id)) {
            emit_event(t, id, /*is_removal=*/false);
        }
    }
}

/* Emits a ticket.admitted message. `data` is the JSON that
 * the transaction has written to the log for the check-in. */
static void emit_check_in(struct message_builder *t, struct span data)
{
    char id[ID_BYTES_MAX + 1] = "", order[ID_BYTES_MAX + 1];
    if (json_find_string(data, "order", order, sizeof order)) {
        named_set_add(&t->named_orders, span_of(order));
    }
    if (is_wanted(t, MESSAGE_ADMITTED)) {
        (void)json_find_string(data, "event", id, sizeof id);
        buf_clear(&t->body);
        put_head(&t->body, types[MESSAGE_ADMITTED], t->time_ms);
        buf_put(&t->body, data.data, data.len);
        buf_put_u8(&t->body, '}');
        emit_about_event(t, MESSAGE_ADMITTED, span_of(id));
    }
    t->number++; /* Advance the message sequence number, even if no webhook wanted this message. */
}

/* Returns by how much an effect changes the number of orders and payments that its transaction has
 * copied from another cluster. They get no messages, which would repeat that cluster's. The undo of
 * a removal copies an order too, but then reinstates it. */
static int count_copied(const struct effect *f)
{
    switch (f->kind) {
    case EFFECT_LEDGER_COPY: return 1;
    case EFFECT_ORDER_PUT: return f->like_new ? -1 : 1;
    case EFFECT_REINSTATE: return -1;
    default: return 0;
    }
}

/* Decodes one transaction's effects, which are the state changes recorded in the log. It emits a
 * message immediately for each created or changed event. It records removed events, waiting list
 * offers, check-ins and changes to orders in `t`, for messages that are emitted later. */
static void read_effects(struct message_builder *t, const struct entry_tx *tx, struct buf *scratch)
{
    struct reader r;
    struct effect f;
    struct error e;
    int64_t copied = 0;
    acts_begin(&t->acts);
    reader_init(&r, tx->effects.data, tx->effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, scratch, &e) == 0) {
        copied += count_copied(&f);
        note_migration(t, tx, &f);
        switch (f.kind) {
        case EFFECT_EVENT_PUT:
        case EFFECT_EVENT_SET:
        case EFFECT_EVENT_RECHART: emit_event(t, f.id, /*is_removal=*/false); break;
        case EFFECT_EVENT_REMOVE: buf_put_span(&t->removed, f.id); break;
        case EFFECT_ORDER_DROP:
            if (!span_is(tx->command, AGEING_COMMAND)) {
                named_set_add(&t->dropped_orders, f.id);
            }
            break;
        case EFFECT_EMIT:
            /* Policy code emits "wait" for a waiting list offer, and "usher:admitted" for a
             * check-in. */
            if (span_is(f.id, "wait")) {
                add_offer(t, f.text);
            } else if (span_is(f.id, "usher:admitted")) {
                buf_put_span(&t->check_ins, f.text);
            }
            break;
        default: acts_put(&t->acts, &f);
        }
    }
    t->is_incomplete = t->is_incomplete || copied > 0;
}

bool change_messages(struct store *s, uint64_t index, struct span entry, unsigned kinds,
                     const char *venue_zone, void (*cb)(void *arg, const struct backlog_message *m),
                     void *arg)
{
    struct message_builder t = {
        .store = s, .index = index, .kinds = kinds, .venue_zone = venue_zone, .cb = cb, .arg = arg
    };
    struct buf scratch = BUF_INIT;
    struct reader r;
    struct entry_head head;
    struct entry_tx tx;
    struct error e;
    if (entry_open(&r, entry.data, entry.len, &head, &e) != 0) {
        return true; /* This log entry has no transactions for the store. */
    }
    t.time_ms = head.time_ms;
    t.leader = store_history_leader(s, index);
    t.ledger_first = ledger_committing(s, &t.ledger_count);
    for (uint32_t i = 0; i < head.transactions && entry_next(&r, &tx, &e) == 0; i++) {
        read_effects(&t, &tx, &scratch);
    }
    store_order_changes(s, on_change, &t);
    flush_order_message(&t);
    reader_init(&r, t.check_ins.data, t.check_ins.len);
    while (reader_left(&r) > 0) {
        emit_check_in(&t, reader_bytes(&r));
    }
    for (uint32_t i = 0; i < t.ledger_count; i++) {
        emit_ledger_entry(&t, t.ledger_first + i);
    }
    if (t.leader != 0) {
        store_with_charts_after_entry(s, emit_unnamed_orders, &t);
        emit_blocked_events(&t);
    }
    reader_init(&r, t.removed.data, t.removed.len);
    while (reader_left(&r) > 0) {
        emit_event(&t, reader_bytes(&r), /*is_removal=*/true);
    }
    bool acts_complete = acts_free(&t.acts);
    const bool failed = t.removed.failed || t.offers.failed || t.check_ins.failed ||
                        t.blocked.failed || scratch.failed || !acts_complete;
    named_set_free(&t.named_orders);
    named_set_free(&t.named_events);
    named_set_free(&t.dropped_orders);
    named_set_free(&t.migrated_orders);
    named_set_free(&t.changed_after_migration);
    buf_free(&t.blocked);
    buf_free(&t.removed);
    buf_free(&t.offers);
    buf_free(&t.check_ins);
    buf_free(&scratch);
    buf_free(&t.body);
    buf_free(&t.change.freed);
    return !failed && !t.is_incomplete;
}

void message_put_missed(struct buf *b, const struct store *s, uint64_t after, uint64_t index)
{
    put_head(b, "missed", store_time_ms(s));
    buf_put_u8(b, '{');
    json_field_int(b, "after", (int64_t)after);
    json_field_int(b, "index", (int64_t)index);
    buf_put_str(b, ",\"events\":null}}");
}
