/* The implementations of the effects and their shared helpers. Private to src/store/effects. */
#ifndef USHER_STORE_EFFECTS_IMPL_H
#define USHER_STORE_EFFECTS_IMPL_H

#include "store/effects/effect.h"
#include "store/records/records.h"
#include "store/undo.h"

/* Each of these functions validates and applies one kind of effect. On error it may leave partial
 * changes, which the caller undoes. */
int do_take(struct store *s, const struct effect *f, struct error *e);
int do_confirm(struct store *s, const struct effect *f, struct error *e);
int do_extend(struct store *s, const struct effect *f, struct error *e);
int do_finish(struct store *s, const struct effect *f, struct error *e);
int do_reseat(struct store *s, const struct effect *f, struct error *e);
int do_split(struct store *s, const struct effect *f, struct error *e);
int do_amend(struct store *s, const struct effect *f, struct error *e);
int do_order_drop(struct store *s, const struct effect *f, struct error *e);
int do_give(struct store *s, const struct effect *f, struct error *e);
int do_ledger(struct store *s, const struct effect *f, struct error *e);
int do_reinstate(struct store *s, const struct effect *f, struct error *e);
int do_order_put(struct store *s, const struct effect *f, struct error *e);
int do_forget(struct store *s, const struct effect *f, struct error *e);
int do_forget_order(struct store *s, const struct effect *f, struct error *e);
int do_order_fields(struct store *s, const struct effect *f, struct error *e);
int do_chart_put(struct store *s, const struct effect *f, struct error *e);
int do_event_put(struct store *s, const struct effect *f, struct error *e);
int do_event_set(struct store *s, const struct effect *f, struct error *e);
int do_chart_remove(struct store *s, const struct effect *f, struct error *e);
int do_event_rechart(struct store *s, const struct effect *f, struct error *e);
int do_event_remove(struct store *s, const struct effect *f, struct error *e);
int do_block(struct store *s, const struct effect *f, struct error *e);
int do_unblock(struct store *s, const struct effect *f, struct error *e);
int do_kv_set(struct store *s, const struct effect *f, struct error *e);
int do_job(struct store *s, const struct effect *f, struct error *e);
int do_result(struct store *s, const struct effect *f, struct error *e);
int do_result_drop(struct store *s, const struct effect *f, struct error *e);
int do_policy_put(struct store *s, const struct effect *f, struct error *e);
int do_record_set(struct store *s, const struct effect *f, struct error *e);
/* Installs `to` as the new version of the order in `slot`, or deletes the order if `to` is NULL.
 * Marks the affected events as changed. The function takes ownership of `to`, even on error. */
int change_order(struct store *s, uint32_t slot, struct order *to, struct error *e);
int mark_event_changed(struct store *s, struct event_object *ev, bool sold, struct error *e);
/* Sets the value of a key, or deletes the key if the value is empty. The caller must have validated
 * the key. `old` is the key's current node, or NULL. */
int change_kv(struct store *s, struct kv_node *old, struct span key, struct span value,
              struct error *e);
int intern_name(struct store *s, struct span text, uint32_t *id, struct error *e);

/* The seats and standing tickets of a state change (struct effect). Each ticket type is a numeric
 * ID. `places` points to the effect's own array, or to a converted copy if the effect has the
 * ticket types as text. */
struct effect_places {
    const struct place *places;
    uint32_t count;
    struct place *own;
};
int effect_places_init(struct store *s, const struct effect *f, struct effect_places *p,
                       struct error *e);
void effect_places_free(struct store *s, struct effect_places *p);

/* An order's seats and standing tickets, divided into two arrays. `taken` has the ones that a state
 * change, such as a split, removes from the order. `kept` has the rest. */
struct parts {
    struct place *kept, *taken;
    uint32_t kept_count, taken_count;
    int64_t taken_price; /* Total price of the tickets in `taken`. */
    size_t bytes;        /* Size of the allocation that holds both arrays. */
};
int divide_places(struct store *s, const struct order *o, const struct effect *f, struct parts *p,
                  struct error *e);
void parts_free(struct store *s, struct parts *p);

static inline void set_changed_now(const struct store *s, struct order *o)
{
    o->changed_ms = s->time_ms;
    o->index = s->index;
}

/* Applies an EFFECT_RESEAT that exchanges seats with a second order (effect_exchange.c). */
int do_exchange(struct store *s, const struct effect *f, struct error *e);

/* These functions update the optional fields of a draft, which is an order version that is not in
 * the store yet (effect_fields.c). Each returns the same draft, or frees it and returns a new one.
 * They return NULL if out of memory or if the draft is NULL. */
struct order *draft_patch(struct store *s, struct order *draft, struct span patch);
/* Deletes from the order version `draft` each optional field whose definition has `flag`, such as
 * ERASED_BY_FORGET. */
struct order *draft_erase(struct store *s, struct order *draft, unsigned flag);
/* Copies the per-ticket data of the order version `from` to the matching tickets of its next
 * version, `draft`.
 *
 * A seat that is new in `draft` inherits the data of a seat that the order gave up. If `from` has
 * several identical tickets and `draft` has fewer, the data of the first ones is kept. If
 * `keeps_last` is true, the data of the last ones is kept instead. */
struct order *draft_follow_tickets(struct store *s, struct order *draft, const struct order *from,
                                   bool keeps_last);
/* Copies the per-ticket data of the order version `from` to its next version, `draft`. If
 * dropped[i] is true, the tickets of the item from->places[i] are skipped. */
struct order *draft_drop_tickets(struct store *s, struct order *draft, const struct order *from,
                                 const bool *dropped);
/* Copies the seat and area names of the event `ev` into the order in `slot`, so that the order can
 * still show them after the event is removed. */
int save_place_names(struct store *s, uint32_t slot, const struct event *ev, struct error *e);
int check_patch(struct span patch, struct error *e);

int fail_no_order(struct span id, struct error *e);
int check_id(struct span id, const char *what, struct error *e);
int check_json(struct span text, const char *what, struct error *e);
int check_price(int64_t price, struct error *e);
int check_new_order_id(const struct store *s, struct span id, struct error *e);
/* Checks the events that the seats and standing tickets in `places` are for. The events must exist
 * and use the same currency. If `must_be_open` is true, they must also be open for sale. */
int check_events(const struct store *s, const struct place *places, uint32_t count,
                 bool must_be_open, struct error *e);
int check_expiry_time(const struct store *s, uint64_t until_ms, struct error *e);
int check_live(const struct store *s, const struct order *o, struct error *e);

#endif
