/* The chosen things are kept as hashes. Choosing too much costs only time, and so does a lack of
 * memory, after which the walk skips nothing. */
#include "policy/past/past_focus.h"

#include <string.h>

#include "base/hash.h"
#include "store/ledger/ledger.h"
#include "store/order_items.h"

#define PASSES_MAX      4 /* A further pass skips nothing. */
#define LINK_ROUNDS_MAX 16

/* ---- What is chosen ---- */

/* Choosing a customer or an event chooses all its orders. */
enum thing { AN_ORDER = 1, A_CUSTOMER, AN_EVENT, AN_EVENT_NUMBER, A_KEY, A_NAME };

static uint64_t hash_of(enum thing thing, struct span id)
{
    return hash64(id.len > 0 ? id.data : "", id.len) + thing;
}

static bool has(const struct past_focus *f, uint64_t hash)
{
    return number_map_get(&f->chosen, hash) != 0;
}

static void give_up(struct past_focus *f)
{
    f->has_missed = true;
    f->passes = PASSES_MAX;
}

void past_focus_fail(struct past_focus *f)
{
    f->has_widened = true; /* The seat's number may be wrong from here on. */
    if (!f->has_missed) {
        give_up(f);
    }
}

/* Returns whether it is new. */
static bool choose(struct past_focus *f, uint64_t hash)
{
    const bool is_new = !has(f, hash);
    if (is_new && !number_map_add(&f->chosen, hash, 1)) {
        give_up(f);
    }
    return is_new;
}

static void choose_late(struct past_focus *f, uint64_t hash)
{
    if (choose(f, hash)) {
        f->has_missed = f->has_widened = true;
    }
}

static void choose_order(struct past_focus *f, struct span id)
{
    if (choose(f, hash_of(AN_ORDER, id)) && !span_eq(id, f->new_order)) {
        f->has_missed = true;
    }
}

static inline bool has_prefix(struct span key, const char *prefix)
{
    return key.len >= strlen(prefix) && memcmp(key.data, prefix, strlen(prefix)) == 0;
}

bool key_is_progress(struct span key)
{
    return has_prefix(key, "\1run-step:") || has_prefix(key, "\1run-subject:") ||
           has_prefix(key, "\1run-unit:") || has_prefix(key, "\1run-note:");
}

static bool needs_orders(const struct past_focus *f)
{
    return f->subject.kind != SUBJECT_KEY && f->subject.kind != SUBJECT_EVENT;
}

static bool needs_key(void *arg, struct span key)
{
    const struct past_focus *f = arg;
    /* The store itself reads these when it changes an order. */
    return has_prefix(key, ITEM_STOCK_PREFIX) || has_prefix(key, ORDER_NOTE_PREFIX) ||
           has(f, hash_of(A_KEY, key));
}

/* ---- Orders ---- */

/* After a miss, the store learns no more names. */
static bool is_new_name(struct past_focus *f, struct span name)
{
    if (store_has_name(f->store, name)) {
        return false;
    }
    f->needs_reading = true;
    return !f->has_missed || choose(f, hash_of(A_NAME, name));
}

/* The store numbers ticket types and items as they first appear, and later effects use the
 * numbers. */
static bool has_new_name(struct past_focus *f, const struct effect *effect)
{
    bool is_new = false;
    for (uint32_t i = 0; effect->types != NULL && i < effect->places_count; i++) {
        is_new |= is_new_name(f, effect->types[i]);
    }
    if (effect->kind != EFFECT_LEDGER && effect->fields.len > 0) {
        struct span items = order_fields_find(effect->fields, ORDER_ITEMS);
        for (struct sold_item item; items.len > 0 && sold_item_next(&items, &item);) {
            is_new |= is_new_name(f, item.id);
        }
    }
    return is_new;
}

static bool is_seat_in(const struct past_focus *f, struct span event)
{
    return f->subject.kind == SUBJECT_SEAT && span_eq(f->subject.id, event);
}

/* Returns whether the effect makes its order matter. */
static bool attracts(struct past_focus *f, const struct effect *effect)
{
    bool matters = has_new_name(f, effect);
    for (uint32_t i = 0; i < effect->places_count; i++) {
        const struct place *p = &effect->places[i];
        matters |= place_is(p, &f->place) || p->event == f->new_event ||
                   (f->has_events && has(f, hash_mix(p->event, AN_EVENT_NUMBER)));
    }
    if (effect->kind == EFFECT_REINSTATE) {
        return is_seat_in(f, effect->id2) || has(f, hash_of(AN_EVENT, effect->id2));
    }
    return matters || (f->has_customers && effect->customer.len > 0 &&
                       has(f, hash_of(A_CUSTOMER, effect->customer)));
}

static bool note_order(struct past_focus *f, const struct effect *effect, bool is_shown)
{
    const bool has_two = effect->id2.len > 0 && effect->kind != EFFECT_REINSTATE;
    const uint64_t pair[] = { hash_of(AN_ORDER, effect->id),
                              has_two ? hash_of(AN_ORDER, effect->id2) : 0 };
    f->needs_reading |= has_two || (f->only_order != 0 && f->only_order != pair[0]);
    f->only_order = pair[0];
    if (effect->kind == EFFECT_TAKE && !effect->late) {
        f->new_order = effect->id;
    }
    if (!attracts(f, effect) && !is_shown && !has(f, pair[0]) && !(has_two && has(f, pair[1]))) {
        if (has_two) {
            buf_put(&f->links, pair, sizeof pair);
            f->new_order = SPAN_EMPTY; /* It now depends on another order. */
        }
        return false;
    }
    choose_order(f, effect->id);
    if (effect->kind == EFFECT_SPLIT) {
        (void)choose(f, pair[1]);
    } else if (has_two) {
        choose_order(f, effect->id2);
    }
    return true;
}

/* Chooses the orders that the chosen ones have dealt with, which saves further passes. */
static void follow_links(struct past_focus *f)
{
    const uint64_t *ends = (const uint64_t *)(void *)f->links.data;
    bool has_grown = true;
    for (int round = 0; has_grown && round < LINK_ROUNDS_MAX; round++) {
        has_grown = false;
        for (size_t i = f->links.len / sizeof *ends; i-- > 0;) {
            has_grown |= has(f, ends[i]) && choose(f, ends[i ^ 1]);
        }
    }
    buf_free(&f->links);
}

/* ---- Effects ---- */

enum scope { OF_NOTHING, OF_CLUSTER, OF_EVENT, OF_BLOCKS, OF_KEY, OF_ORDER, OF_MANY_ORDERS };

/* It has no default, so that the compiler asks about a new kind of effect. */
static enum scope scope_of(const struct past_focus *f, enum effect_kind kind)
{
    switch (kind) {
    case EFFECT_RESULT:
    case EFFECT_RESULT_DROP:
    case EFFECT_EMIT:
    case EFFECT_STAMP:
    case EFFECT_JOB: break;
    case EFFECT_POLICY_PUT:
    case EFFECT_RECORD_SET:
    case EFFECT_TIME_BACK: return OF_CLUSTER;
    case EFFECT_KV_SET: return OF_KEY;
    case EFFECT_CHART_PUT:
    case EFFECT_CHART_REMOVE:
    case EFFECT_EVENT_PUT:
    case EFFECT_EVENT_SET:
    case EFFECT_EVENT_REMOVE:
    case EFFECT_EVENT_RECHART: return f->subject.kind != SUBJECT_KEY ? OF_EVENT : OF_NOTHING;
    case EFFECT_BLOCK:
    case EFFECT_UNBLOCK: return f->subject.kind != SUBJECT_KEY ? OF_BLOCKS : OF_NOTHING;
    case EFFECT_FORGET:
    case EFFECT_RETIRE: return needs_orders(f) ? OF_MANY_ORDERS : OF_NOTHING;
    case EFFECT_TAKE:
    case EFFECT_CONFIRM:
    case EFFECT_EXTEND:
    case EFFECT_FINISH:
    case EFFECT_RESEAT:
    case EFFECT_SPLIT:
    case EFFECT_AMEND:
    case EFFECT_ORDER_DROP:
    case EFFECT_GIVE:
    case EFFECT_ORDER_FIELDS:
    case EFFECT_ORDER_MIGRATE:
    case EFFECT_LEDGER:
    case EFFECT_REINSTATE:
    case EFFECT_FORGET_ORDER:
    case EFFECT_ORDER_PUT:
    case EFFECT_LEDGER_COPY: return needs_orders(f) ? OF_ORDER : OF_NOTHING;
    }
    return OF_NOTHING;
}

/* A new chart changes all orders of the event, and can give any of them the subject's seat. */
static void note_event(struct past_focus *f, const struct effect *effect, bool is_shown)
{
    const bool has_seat = is_seat_in(f, effect->id);
    const bool changes_chart = effect->kind == EFFECT_EVENT_RECHART ||
                               (effect->kind == EFFECT_EVENT_SET && (effect->set & SET_CHART));
    const bool needs_all =
        changes_chart ? has_seat || is_shown : is_shown && effect->kind == EFFECT_EVENT_REMOVE;
    const struct event *ev = needs_all ? store_event(f->store, effect->id) : NULL;
    if (ev != NULL) {
        f->has_events = true;
        choose_late(f, hash_of(AN_EVENT, ev->id));
        choose_late(f, hash_mix(ev->number, AN_EVENT_NUMBER));
    } else if (has_seat && effect->kind == EFFECT_EVENT_PUT) {
        f->new_event = effect->number; /* The seat's number is not known yet. */
    }
}

static void note_many_orders(struct past_focus *f, const struct effect *effect, bool is_shown)
{
    if (effect->kind == EFFECT_FORGET && (is_shown || has(f, hash_of(A_CUSTOMER, effect->id2)))) {
        f->has_customers = true;
        choose_late(f, hash_of(A_CUSTOMER, effect->id));
    } else if (effect->kind == EFFECT_RETIRE && is_shown) {
        struct reader ids;
        reader_init(&ids, effect->text.data, effect->text.len);
        while (!ids.failed && reader_left(&ids) > 0) {
            choose_order(f, reader_bytes(&ids));
        }
    }
}

void past_focus_begin(struct past_focus *f)
{
    f->new_order = SPAN_EMPTY;
    f->new_event = 0;
    f->only_order = 0;
    f->needs_reading = false;
}

bool past_focus_note(struct past_focus *f, const struct effect *effect, bool is_shown)
{
    if (f->is_whole) {
        return true;
    }
    switch (scope_of(f, effect->kind)) {
    case OF_NOTHING: return false;
    case OF_ORDER: return note_order(f, effect, is_shown);
    case OF_KEY:
        if (is_shown && !key_is_progress(effect->id)) {
            choose_late(f, hash_of(A_KEY, effect->id));
        }
        return needs_key(f, effect->id);
    case OF_EVENT: note_event(f, effect, is_shown); break;
    case OF_MANY_ORDERS: note_many_orders(f, effect, is_shown); break;
    default:
        if (is_shown && effect->kind == EFFECT_TIME_BACK) { /* It can change any hold. */
            give_up(f);
        }
    }
    return true;
}

/* The log names a payment by its serial number in the whole ledger. An order's totals depend only
 * on which entries name the same payment, so each gets a number that the excerpt can store. */
static void renumber_payment(struct past_focus *f, struct effect *effect)
{
    effect->undoes = 0;
    effect->set &= ~(unsigned)SET_OVERDRAW;
    if (effect->payment > f->loaded_entries) {
        const uint32_t known = number_map_get(&f->payments, effect->payment);
        const uint32_t next = f->loaded_entries + (uint32_t)f->payments.count + 1;
        if (known == 0 && (next > ledger_count(f->store) ||
                           !number_map_add(&f->payments, effect->payment, next))) {
            give_up(f);
        }
        effect->payment = known != 0 ? known : next;
    }
}

static bool narrow_retirement(struct past_focus *f, struct effect *effect, struct buf *scratch)
{
    struct reader ids;
    buf_clear(scratch);
    reader_init(&ids, effect->text.data, effect->text.len);
    while (!ids.failed && reader_left(&ids) > 0) {
        const struct span id = reader_bytes(&ids);
        if (has(f, hash_of(AN_ORDER, id))) {
            buf_put_span(scratch, id);
        }
    }
    if (scratch->failed) {
        give_up(f);
    }
    effect->text = buf_span(scratch);
    return effect->text.len > 0;
}

static bool note_found(void *arg, const struct order *o)
{
    (void)o;
    *(bool *)arg = true;
    return false;
}

static bool has_orders(const struct store *s, struct span customer)
{
    bool is_found = false;
    store_orders(s, &(struct order_filter){ .status = -1, .customer = customer }, note_found,
                 &is_found);
    return is_found;
}

bool past_focus_admit(struct past_focus *f, struct effect *effect, struct buf *scratch)
{
    const enum scope scope = scope_of(f, effect->kind);
    if (f->is_whole || f->has_missed) { /* Choosing needs only the events and the time. */
        return f->is_whole || scope == OF_EVENT || scope == OF_CLUSTER;
    }
    switch (scope) {
    case OF_KEY: return needs_key(f, effect->id);
    case OF_MANY_ORDERS:
        return effect->kind == EFFECT_RETIRE ? narrow_retirement(f, effect, scratch)
                                             : has_orders(f->store, effect->id);
    case OF_ORDER:
        if (!has(f, hash_of(AN_ORDER, effect->id))) {
            return false;
        }
        if (effect->kind == EFFECT_LEDGER || effect->kind == EFFECT_LEDGER_COPY) {
            renumber_payment(f, effect);
        }
        return !f->has_missed;
    default: return scope != OF_NOTHING;
    }
}

/* ---- Passes ---- */

struct skipped_transaction {
    uint64_t position, order;
};

void past_focus_skip(struct past_focus *f, uint64_t position)
{
    const struct skipped_transaction skipped = { position, f->only_order };
    if (f->passes == 0 && !f->needs_reading && !f->has_widened && needs_orders(f)) {
        buf_put(&f->skipped, &skipped, sizeof skipped);
    }
}

bool past_focus_still_skips(struct past_focus *f, uint64_t position)
{
    if (f->passes == 0 || f->has_widened || f->is_whole) {
        return false;
    }
    const struct skipped_transaction *list = (const void *)f->skipped.data;
    const size_t count = f->skipped.len / sizeof *list;
    while (f->skipped_read < count && list[f->skipped_read].position < position) {
        f->skipped_read++;
    }
    return f->skipped_read < count && list[f->skipped_read].position == position &&
           !has(f, list[f->skipped_read].order);
}

bool past_focus_only_chooses(const struct past_focus *f)
{
    return f->subject.kind == SUBJECT_RUN && f->passes == 0 && !f->is_whole;
}

static void choose_subject(struct past_focus *f, const struct subject *subject)
{
    static const enum thing things[SUBJECT_KINDS] = {
        [SUBJECT_ORDER] = AN_ORDER, [SUBJECT_CUSTOMER] = A_CUSTOMER, [SUBJECT_KEY] = A_KEY
    };
    f->subject = *subject;
    f->is_whole |= subject->kind == SUBJECT_NONE;
    f->has_customers |= subject->kind == SUBJECT_CUSTOMER;
    if (!f->is_whole) {
        (void)choose(f, hash_of(things[subject->kind], subject->id));
        f->has_missed |= past_focus_only_chooses(f);
    }
    past_focus_begin(f);
}

static void on_events_loaded(void *arg, const struct store *s)
{
    struct past_focus *f = arg;
    f->store = s;
    if (f->subject.kind == SUBJECT_SEAT) {
        f->place = subject_place(s, &f->subject);
    }
}

static bool keeps_order(void *arg, const struct effect *order)
{
    struct past_focus *f = arg;
    const uint64_t hash = hash_of(AN_ORDER, order->id);
    return (attracts(f, order) && choose(f, hash)) || has(f, hash);
}

const struct excerpt_filter *past_focus_filter(struct past_focus *f, const struct subject *subject)
{
    choose_subject(f, subject);
    f->filter =
        (struct excerpt_filter){ needs_key, on_events_loaded,
                                 needs_orders(f) && !f->has_missed ? keeps_order : NULL, f };
    return f->is_whole ? NULL : &f->filter;
}

void past_focus_start(struct past_focus *f, const struct subject *subject, struct store *store)
{
    choose_subject(f, subject);
    f->store = store;
    f->loaded_entries = ledger_count(store);
    number_map_clear(&f->payments);
    if (!f->is_whole) {
        store_make_excerpt(store);
    }
}

void past_focus_repeat(struct past_focus *f)
{
    follow_links(f);
    f->has_missed = false;
    f->skipped_read = 0;
    f->is_whole = ++f->passes >= PASSES_MAX;
}

void past_focus_close(struct past_focus *f)
{
    number_map_clear(&f->chosen);
    number_map_clear(&f->payments);
    buf_free(&f->skipped);
    buf_free(&f->links);
}
