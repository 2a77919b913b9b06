/* A transaction is applied as far as the focus needs it. If it has touched the subject, it is also
 * rewound, to describe the earlier states. An entry that fails leaves neither changes nor lines. */
#include "policy/past/past_walk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "store/changed_orders.h"

/* ---- What a transaction has touched ---- */

static void touch(struct past_walk *w, struct subject subject)
{
    buf_put(&w->touched, &subject, sizeof subject);
}

static bool is_subject(const struct past_walk *w, enum subject_kind kind, struct span id)
{
    return w->subject.kind == SUBJECT_RUN ||
           (w->subject.kind == kind && span_eq(w->subject.id, id));
}

static bool is_of_subject(const struct past_walk *w, const struct order *o,
                          const struct place *seat)
{
    if (o == NULL) {
        return false;
    }
    for (uint32_t i = 0; seat->count > 0 && order_live(o) && i < o->places_count; i++) {
        if (place_is(&o->places[i], seat)) {
            return true;
        }
    }
    return is_subject(w, SUBJECT_ORDER, order_id(o)) ||
           is_subject(w, SUBJECT_CUSTOMER, order_customer(o));
}

static void touch_order(void *arg, const struct order *before, const struct order *after)
{
    struct past_walk *w = arg;
    const struct order *o = after != NULL ? after : before;
    if (o == NULL) {
        return;
    }
    if (is_of_subject(w, before, &w->place_before) || is_of_subject(w, after, &w->focus.place)) {
        touch(w, (struct subject){ .kind = SUBJECT_ORDER, .id = order_id(o) });
    }
}

static void touch_if_subject(struct past_walk *w, enum subject_kind kind, struct span id)
{
    if (is_subject(w, kind, id)) {
        touch(w, (struct subject){ .kind = kind, .id = id });
    }
}

static void find_seat(struct past_walk *w)
{
    w->focus.place = subject_place(w->store, &w->subject);
    w->has_existed |= w->focus.place.count > 0;
}

static void touch_event(struct past_walk *w, const struct effect *f)
{
    touch_if_subject(w, SUBJECT_EVENT, f->id);
    if (w->subject.kind == SUBJECT_SEAT && span_eq(w->subject.id, f->id)) {
        find_seat(w);
        touch(w, w->subject);
        if (w->focus.place.count != w->place_before.count) {
            touch(w, (struct subject){ .kind = SUBJECT_EVENT, .id = f->id });
        }
    }
}

static void touch_blocks(struct past_walk *w, const struct effect *f)
{
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct subject seat = subject_of_place(w->store, &f->places[i]);
        if (is_subject(w, SUBJECT_EVENT, seat.id) || place_is(&f->places[i], &w->focus.place)) {
            touch(w, seat);
        }
    }
}

/* Notes what an applied effect has changed, apart from the versions of orders. */
static void touch_by_effect(struct past_walk *w, const struct effect *f)
{
    switch (f->kind) {
    case EFFECT_KV_SET:
        if (!key_is_progress(f->id)) {
            touch_if_subject(w, SUBJECT_KEY, f->id);
        }
        break;
    case EFFECT_POLICY_PUT: touch_if_subject(w, SUBJECT_POLICY, SPAN_EMPTY); break;
    case EFFECT_CHART_PUT:
    case EFFECT_CHART_REMOVE: touch_if_subject(w, SUBJECT_CHART, f->id); break;
    case EFFECT_EVENT_PUT:
    case EFFECT_EVENT_SET:
    case EFFECT_EVENT_REMOVE:
    case EFFECT_EVENT_RECHART: touch_event(w, f); break;
    case EFFECT_BLOCK:
    case EFFECT_UNBLOCK: touch_blocks(w, f); break;
    case EFFECT_LEDGER:
    case EFFECT_LEDGER_COPY:
        touch_order(w, NULL, store_order(w->store, f->id));
        touch_order(w, NULL, f->id2.len > 0 ? store_order(w->store, f->id2) : NULL);
        break;
    default: break;
    }
}

/* ---- Listing ---- */

/* Shorter names come first, so that A9 precedes A10. */
static int compare_names(struct span a, struct span b)
{
    if (a.len != b.len) {
        return a.len < b.len ? -1 : 1;
    }
    return a.len > 0 ? memcmp(a.data, b.data, a.len) : 0;
}

static int compare_subjects(const void *a, const void *b)
{
    const struct subject *x = a, *y = b;
    int order = x->kind != y->kind ? (int)x->kind - (int)y->kind : compare_names(x->id, y->id);
    return order != 0 ? order : compare_names(x->seat, y->seat);
}

/* The result is valid until the next call. */
static struct span state_of(struct past_walk *w, const struct subject *subject)
{
    buf_clear(&w->new_state);
    subject_put_state(&w->new_state, w->store, subject);
    w->lines.failed |= w->new_state.failed;
    return buf_span(&w->new_state);
}

static void list_changes(struct past_walk *w)
{
    struct subject *touched = (struct subject *)(void *)w->touched.data;
    const size_t count = w->touched.len / sizeof *touched;
    struct policy_record policy;
    struct reader old_states;
    uint64_t shown = 0;
    qsort(touched, count, sizeof *touched, compare_subjects);
    buf_clear(&w->old_states);
    store_tx_rewind_to(w->store, 0);
    w->current.policy = store_policy(w->store, 0, &policy) ? policy.version : 0;
    for (size_t i = 0; i < count; i++) {
        buf_put_span(&w->old_states, state_of(w, &touched[i]));
    }
    store_tx_replay_from(w->store, 0);
    w->lines.failed |= w->old_states.failed || w->touched.failed;
    past_put_transaction(&w->lines, &w->current);
    reader_init(&old_states, w->old_states.data, w->old_states.len);
    for (size_t i = 0; i < count; i++) {
        const struct span before = reader_bytes(&old_states), after = state_of(w, &touched[i]);
        bool is_repeated = i > 0 && compare_subjects(&touched[i - 1], &touched[i]) == 0;
        if (!is_repeated && !span_eq(before, after)) {
            subject_put_change(&w->lines, &touched[i], before, after);
            shown += !key_is_internal(touched[i].id);
        }
    }
    w->changes += shown > 0 ? shown : 1;
}

static void list_state(struct past_walk *w, struct subject subject)
{
    const struct span state = state_of(w, &subject);
    if (!span_is(state, "null")) {
        subject_put_change(&w->lines, &subject, span_of("null"), state);
    }
}

#define OPENING_ORDERS_MAX 100

struct opening_orders {
    struct past_walk *walk;
    int64_t count;
};

static bool list_order(void *arg, const struct order *o)
{
    struct opening_orders *found = arg;
    if (is_of_subject(found->walk, o, &found->walk->focus.place) &&
        ++found->count <= OPENING_ORDERS_MAX) {
        list_state(found->walk, (struct subject){ .kind = SUBJECT_ORDER, .id = order_id(o) });
    }
    return true;
}

/* Lists the subject's state before the first change that may be listed. */
static void open_listing(struct past_walk *w)
{
    struct opening_orders found = { .walk = w };
    struct order_filter filter = { .status = -1 };
    w->has_opened = true;
    w->openings++;
    buf_put_str(&w->lines, "{\"line\":\"opening\"");
    json_field_int(&w->lines, "index", (int64_t)store_index(w->store));
    json_field_int(&w->lines, "time", (int64_t)store_time_ms(w->store));
    buf_put_str(&w->lines, "}\n");
    list_state(w, w->subject);
    if (w->subject.kind == SUBJECT_CUSTOMER) {
        filter.customer = w->subject.id;
        store_orders(w->store, &filter, list_order, &found);
    } else if (w->focus.place.count > 0) {
        filter.event = store_event_number(w->store, w->focus.place.event);
        store_orders(w->store, &filter, list_order, &found);
    }
    if (found.count > OPENING_ORDERS_MAX) {
        buf_printf(&w->lines, "{\"line\":\"omission\",\"orders\":%" PRId64 "}\n",
                   found.count - OPENING_ORDERS_MAX);
    }
}

static bool is_listed(const struct past_walk *w)
{
    const struct past_transaction *t = &w->current;
    bool follows_cursor =
        t->index > w->after_index || (t->index == w->after_index && t->number > w->after_number);
    return w->touched.len > 0 && w->has_opened && !w->focus.has_missed && follows_cursor &&
           (w->subject.kind != SUBJECT_RUN || t->run == w->run);
}

/* ---- Entries ---- */

/* Large values end a page early. */
#define LINES_BYTES_MAX (4 << 20)

/* Reads the transaction without applying it. Sets *is_needed if the focus needs a part of it. */
static int note_effects(struct past_walk *w, bool is_shown, bool *is_needed, struct error *e)
{
    struct reader r;
    struct effect f;
    past_focus_begin(&w->focus);
    reader_init(&r, w->current.tx.effects.data, w->current.tx.effects.len);
    while (r.p < r.end) {
        if (effect_decode(&r, &f, &w->scratch, e) != 0) {
            return e->code;
        }
        if (!is_shown) { /* Otherwise it is read for the second time. */
            past_note_effect(&w->current, &f);
        }
        *is_needed |= !w->has_stopped && past_focus_note(&w->focus, &f, is_shown);
    }
    return 0;
}

static int apply_effects(struct past_walk *w, struct error *e)
{
    struct reader r;
    struct effect f;
    reader_init(&r, w->current.tx.effects.data, w->current.tx.effects.len);
    while (reader_left(&r) > 0) {
        if (effect_decode(&r, &f, &w->scratch, e) != 0) {
            return e->code;
        }
        if (past_focus_admit(&w->focus, &f, &w->scratch)) {
            if (effect_replay(w->store, &f, e) != 0) {
                return e->code;
            }
            touch_by_effect(w, &f);
        }
    }
    return 0;
}

/* Returns whether an argument is the subject's ID, or that of one of its orders. */
static bool names_subject(const struct past_walk *w)
{
    struct reader args;
    reader_init(&args, w->current.tx.args.data, w->current.tx.args.len);
    for (uint64_t left = reader_varint(&args); left > 0 && !args.failed; left--) {
        const struct span word = reader_bytes(&args);
        if (span_eq(word, w->subject.id) ||
            (word.len > 0 && is_of_subject(w, store_order(w->store, word), &w->focus.place))) {
            return true;
        }
    }
    return false;
}

/* To users, what a plugin stores about an order or a customer, such as an invoice, is a part of
 * it. So are the later steps of an event's cancellation. None of these changes the subject's state.
 */
static bool is_about_subject(const struct past_walk *w)
{
    const struct past_transaction *t = &w->current;
    if (w->has_stopped) {
        return false;
    }
    if (w->subject.kind == SUBJECT_EVENT) {
        return t->orders_ended + t->orders_restored > 0 && t->stepped_event.len > 0 &&
               span_eq(t->stepped_event, w->subject.id);
    }
    return (w->subject.kind == SUBJECT_ORDER || w->subject.kind == SUBJECT_CUSTOMER) &&
           t->sets_plugin_data && names_subject(w);
}

static int fail_transaction(struct past_walk *w, struct error *e)
{
    store_tx_undo(w->store);
    if (w->focus.is_whole || e->code == ERR_NOMEM) {
        return e->code;
    }
    past_focus_fail(&w->focus);
    error_clear(e);
    return 0;
}

/* Returns whether another transaction can be listed, on this page or on a new one. */
static bool find_room(struct past_walk *w)
{
    bool is_full = w->changes >= w->changes_max ||
                   (w->changes > 0 && w->lines.len > w->page_start + LINES_BYTES_MAX);
    if (!is_full || w->lines.len >= w->ahead_bytes || w->openings > 1) {
        return !is_full;
    }
    buf_put_str(&w->lines, "{\"line\":\"page\"}\n");
    w->page_start = w->lines.len;
    w->changes = 0;
    return true;
}

static int apply_transaction(struct past_walk *w, struct error *e)
{
    buf_clear(&w->touched);
    w->place_before = w->focus.place;
    store_tx_begin(w->store);
    if (apply_effects(w, e) != 0) {
        return fail_transaction(w, e);
    }
    store_tx_changed_orders(w->store, touch_order, w);
    if (is_about_subject(w) &&
        (w->subject.kind != SUBJECT_ORDER || store_order(w->store, w->subject.id) != NULL)) {
        touch(w, w->subject);
    }
    if (is_listed(w)) {
        w->has_stopped = w->has_more = !find_room(w);
        if (!w->has_more) {
            list_changes(w);
        }
    }
    store_tx_end(w->store);
    return 0;
}

static int read_transaction(struct past_walk *w, struct error *e)
{
    const uint64_t position = w->current.index << 32 | w->current.number;
    if (past_focus_still_skips(&w->focus, position)) {
        return 0;
    }
    bool is_needed = false;
    int rc = note_effects(w, /*is_shown=*/false, &is_needed, e);
    /* Only its effects tell to which run a transaction belongs. */
    if (rc == 0 && w->subject.kind == SUBJECT_RUN && w->current.run == w->run) {
        rc = note_effects(w, /*is_shown=*/true, &is_needed, e);
    }
    is_needed |= is_about_subject(w);
    /* A later pass may know more of the customer's orders. */
    const bool may_name_order = w->subject.kind == SUBJECT_CUSTOMER && w->current.sets_plugin_data;
    if (past_put_erasures(&w->lines, &w->current, &w->scratch)) {
        w->erasure_index = w->current.index;
    } else if (rc == 0 && !is_needed && !w->has_stopped && !may_name_order) {
        past_focus_skip(&w->focus, position);
    }
    return rc == 0 && is_needed ? apply_transaction(w, e) : rc;
}

static int read_transactions(struct past_walk *w, uint64_t index, const struct entry_head *head,
                             struct reader *r, struct error *e)
{
    int rc = 0;
    for (uint32_t number = 1; rc == 0 && number <= head->transactions; number++) {
        w->current =
            (struct past_transaction){ .index = index, .number = number, .time_ms = head->time_ms };
        rc = entry_next(r, &w->current.tx, e);
        if (rc == 0) {
            rc = read_transaction(w, e);
        }
    }
    return rc;
}

static int apply_entry(struct past_walk *w, uint64_t index, const struct entry_head *head,
                       struct reader *r, struct error *e)
{
    if (w->store == NULL || (w->focus.is_whole && head->digest_before != store_digest(w->store))) {
        return error_set(e, ERR_CORRUPT, "entry %" PRIu64 " does not match the preceding state",
                         index);
    }
    if (!w->has_opened && head->time_ms >= w->since_ms) {
        open_listing(w);
    }
    const size_t lines_before = w->lines.len;
    store_group_begin(w->store, head->time_ms, index);
    if (read_transactions(w, index, head, r, e) != 0) {
        store_group_cancel(w->store);
        w->lines.len = lines_before;
        return e->code == ERR_NOMEM
                   ? ERR_NOMEM
                   : error_set(e, ERR_CORRUPT, "entry %" PRIu64 " cannot be applied", index);
    }
    store_group_seal(w->store);
    store_group_commit(w->store);
    return 0;
}

int past_walk_entry(struct past_walk *w, uint64_t index, struct span data, struct error *e)
{
    struct entry_head head = { 0 };
    struct reader r;
    if (index <= w->index) {
        return 0;
    }
    int rc = data.len > 0 ? entry_open(&r, data.data, data.len, &head, e) : 0;
    w->has_stopped |= rc == 0 && (index > w->until_index || head.time_ms > w->until_ms);
    if (rc == 0 && data.len > 0) {
        rc = w->has_stopped ? read_transactions(w, index, &head, &r, e)
                            : apply_entry(w, index, &head, &r, e);
    }
    w->index = rc == 0 ? index : w->index;
    w->has_stopped |= w->index >= w->until_index;
    return rc;
}

int past_walk_next(struct past_walk *w, struct reader *entries, struct error *e)
{
    const uint64_t index = reader_varint(entries);
    const struct span data = reader_bytes(entries);
    return entries->failed ? error_set(e, ERR_CORRUPT, "the copied log is truncated")
                           : past_walk_entry(w, index, data, e);
}

void past_walk_start(struct past_walk *w, struct store *store, uint64_t index)
{
    w->store = store;
    w->index = index;
    w->has_opened = false;
    past_focus_start(&w->focus, &w->subject, store);
    w->has_stopped = index >= w->until_index;
    if (w->subject.kind == SUBJECT_SEAT) {
        find_seat(w);
    }
}

struct store *past_walk_end(struct past_walk *w)
{
    struct store *store = w->store;
    if (store != NULL && !w->has_opened) {
        open_listing(w);
    }
    w->store = NULL;
    return store;
}

bool past_walk_repeats(struct past_walk *w)
{
    if (!w->focus.has_missed) {
        return false;
    }
    past_focus_repeat(&w->focus);
    buf_clear(&w->lines);
    w->changes = w->page_start = w->openings = 0;
    w->has_more = w->has_existed = false;
    return true;
}

void past_put_open_transaction(struct buf *out, struct store *store, size_t subjects_max)
{
    const struct entry_tx unnamed = { .user = span_of(""),
                                      .command = span_of(""),
                                      .args = span_make("\0", 1) };
    struct past_walk w = { .subject.kind = SUBJECT_RUN, .store = store, .current.tx = unnamed };
    const struct span effects = store_tx_effects(store);
    const size_t bytes_max = subjects_max * sizeof(struct subject);
    struct reader r;
    struct effect f;
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &w.scratch, NULL) == 0) {
        if (f.kind != EFFECT_KV_SET || !key_is_internal(f.id)) {
            touch_by_effect(&w, &f);
        }
    }
    store_tx_changed_orders(store, touch_order, &w);
    w.touched.len = w.touched.len < bytes_max ? w.touched.len : bytes_max;
    if (w.touched.len > 0) {
        list_changes(&w);
        buf_put(out, w.lines.data, w.lines.len);
    }
    out->failed |= w.lines.failed;
    w.store = NULL;
    past_walk_close(&w);
}

void past_walk_close(struct past_walk *w)
{
    past_focus_close(&w->focus);
    store_free(w->store);
    buf_free(&w->lines);
    buf_free(&w->touched);
    buf_free(&w->old_states);
    buf_free(&w->new_state);
    buf_free(&w->scratch);
    *w = (struct past_walk){ 0 };
}
