/* Stores the identity of each ticket (its issuing order and serial number), from which its code is
 * derived.
 *
 * These invariants hold:
 * T1: Each ticket of a booked order has exactly one identity, and no other ticket has it.
 * T2: Once an identity is removed from a ticket, it is never used again.
 * T3: If a booked order holds a ticket that another order issued, a key with the prefix
 * TICKET_HOLDER_PREFIX links the two orders. */
#include "policy/rules/ticket_changes.h"

#include "policy/objects/orders/order_tickets.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

/* An upper bound for the encoded size of one ticket or of the order's ticket state. It excludes the
 * name of the door at which a ticket was scanned. */
#define ROW_BYTES_MAX 64

static const struct order *booked_order(const struct store *s, struct span id)
{
    const struct order *o = id.len > 0 ? store_order(s, id) : NULL;
    return o != NULL && o->status == ORDER_BOOKED && tickets_enabled(s, o) ? o : NULL;
}

bool tickets_affected_by(const struct store *s, const struct effect *f)
{
    bool changes_orders = f->kind == EFFECT_RESEAT || f->kind == EFFECT_FINISH ||
                          f->kind == EFFECT_SPLIT || f->kind == EFFECT_GIVE;
    /* Reinstating an order makes it booked again. The other kinds of change matter only if f->id or
     * f->id2 names a booked order with ticket codes. booked_order() tests both conditions. */
    return f->kind == EFFECT_REINSTATE || (f->kind == EFFECT_ORDER_PUT && f->like_new) ||
           (changes_orders && (booked_order(s, f->id) != NULL || booked_order(s, f->id2) != NULL));
}

/* Returns a buffer that Lua owns. The caller must not exceed its capacity. [-0, +1] */
static struct buf push_buffer(lua_State *L, size_t capacity)
{
    return (struct buf){ .data = lua_newuserdatauv(L, capacity, 0), .cap = capacity };
}

/* Saves a list of tickets to the order with the ID `id`. Each saved ticket has a serial number, the
 * ID of the order that issued it, and its check-in time and door. [-0, +0] */
static void save_tickets(lua_State *L, struct span id, const struct tickets *all)
{
    size_t capacity = ROW_BYTES_MAX;
    for (uint32_t i = 0; i < all->count; i++) {
        capacity += ROW_BYTES_MAX + all->ticket[i].door.len;
    }
    struct buf encoded = push_buffer(L, capacity), patch = push_buffer(L, capacity);
    struct span *rows = lua_newuserdatauv(L, all->count * sizeof *rows, 0);
    for (uint32_t i = 0; i < all->count; i++) {
        const struct ticket *t = &all->ticket[i];
        struct order_row row = {
            .number = { [TICKET_SERIAL] = t->id.serial, [TICKET_SCANNED_AT] = t->scanned_ms },
            .text = { [TICKET_ISSUER] = span_make(t->id.order, ORDER_ID_BYTES),
                      [TICKET_DOOR] = t->door }
        };
        size_t start = encoded.len;
        order_row_put(&encoded, ORDER_TICKETS, &row);
        rows[i] = span_make((const char *)encoded.data + start, encoded.len - start);
    }
    /* Also save two values for the whole order: the highest serial number issued so far, and
     * whether the order's ID can be scanned as a ticket. */
    struct order_row state = { .number = { [TICKET_STATE_SERIAL] = all->last_serial,
                                           [TICKET_STATE_ID_ADMITS] = all->id_admits } };
    size_t start = order_field_begin(&patch, ORDER_TICKET_STATE);
    order_row_put(&patch, ORDER_TICKET_STATE, &state);
    order_field_end(&patch, start);
    start = order_field_begin(&patch, ORDER_TICKETS);
    order_tickets_put(&patch, rows, all->count);
    order_field_end(&patch, start);
    struct effect f = { .kind = EFFECT_ORDER_FIELDS, .id = id, .fields = buf_span(&patch) };
    do_effect(L, &f);
    lua_pop(L, 3);
}

/* Creates index keys that lead from a ticket's original order to the order `id`, which now has the
 * ticket. The keys are used to find a ticket by its code. If `present` is false, deletes the keys
 * instead. Does nothing if the order is not booked. [-0, +0] */
static void set_holder_keys(lua_State *L, struct span id, bool present)
{
    const struct order *o = booked_order(vm_store(L), id);
    if (o == NULL || store_order_field(vm_store(L), o, ORDER_TICKETS).len == 0) {
        return;
    }
    const struct tickets *all = tickets_read(L, o); /* Pushes one value, which is popped below. */
    const size_t prefix_len = sizeof TICKET_HOLDER_PREFIX - 1;
    /* A key has three parts: the prefix, the ID of the ticket's original order, and `id`. */
    char key[sizeof TICKET_HOLDER_PREFIX - 1 + ORDER_ID_BYTES + ORDER_ID_BYTES];
    memcpy(key, TICKET_HOLDER_PREFIX, prefix_len);
    memcpy(key + prefix_len + ORDER_ID_BYTES, id.data, ORDER_ID_BYTES);
    for (uint32_t i = 0; i < all->count; i++) {
        const char *issuer = all->ticket[i].id.order;
        memcpy(key + prefix_len, issuer, ORDER_ID_BYTES);
        struct effect f = { .kind = EFFECT_KV_SET,
                            .id = span_make(key, sizeof key),
                            .text = present ? span_of("true") : SPAN_EMPTY };
        struct span value;
        bool from_other_order = memcmp(issuer, id.data, ORDER_ID_BYTES) != 0;
        /* `present` says whether the key should exist. Skip the write if the store already
         * matches. */
        if (from_other_order && store_kv(vm_store(L), f.id, &value) != present) {
            do_effect(L, &f);
        }
    }
    lua_pop(L, 1);
}

/* Prepares the order `id` for the state change `f`, which alters the order's tickets. Deletes the
 * index keys that are used to find those tickets by their codes. The caller must create the keys
 * again after the change. Does nothing unless the order is booked. [-0, +0] */
static void prepare_order(lua_State *L, struct span id, const struct effect *f)
{
    const struct order *o = booked_order(vm_store(L), id);
    bool ends_whole_order = f->kind == EFFECT_FINISH && f->places_count == 0;
    if (o == NULL) {
        return;
    }
    /* A ticket's code is based on an order ID and a serial number. Store both for each ticket, so
     * that the code stays valid when the order's seats change. Skip this if the whole order is
     * canceled or transferred to another customer, because all its codes then become void. */
    if (!ends_whole_order && f->kind != EFFECT_GIVE) {
        const struct tickets *all = tickets_read(L, o);
        if (!all->stored) {
            save_tickets(L, id, all);
        }
        lua_pop(L, 1);
    }
    set_holder_keys(L, id, /*present=*/false);
}

/* Gives all tickets of a booked order new codes, which voids the old ones. Tickets that were
 * already scanned remain marked as scanned. */
static void reissue(lua_State *L, struct span id)
{
    struct tickets *all = tickets_read(L, vm_order(L, id));
    /* Reject the request once half of all serial numbers are used, so that they cannot overflow. */
    if (all->last_serial > TICKET_SERIAL_MAX / 2) {
        vm_rejectf(L, ERR_LIMIT, "the order's tickets have been reissued too often");
    }
    for (uint32_t i = 0; i < all->count; i++) {
        memcpy(all->ticket[i].id.order, id.data, ORDER_ID_BYTES);
        all->ticket[i].id.serial = ++all->last_serial;
    }
    all->id_admits = false; /* The order's ID no longer works as a ticket either. */
    save_tickets(L, id, all);
    lua_pop(L, 1);
}

struct ticket_change {
    const struct effect *f;
    /* The function that applies the effect, or NULL if the tickets only get new codes. */
    void (*apply)(lua_State *L, const struct effect *f);
};

/* Applies a state change and updates the tickets of the one or two orders involved. It runs under
 * lua_pcall(), and its only argument is a pointer to a struct ticket_change. */
static int run_ticket_change(lua_State *L)
{
    const struct ticket_change *change = lua_touserdata(L, 1);
    const struct effect *f = change->f;
    /* Copy the IDs, because a change to the store can move orders in memory. */
    vm_push_span(L, f->id);
    /* For EFFECT_REINSTATE, f->id2 is the ID of an event and not of an order. */
    vm_push_span(L, f->kind != EFFECT_REINSTATE ? f->id2 : SPAN_EMPTY);
    struct span id = vm_to_span(L, 2), id2 = vm_to_span(L, 3);
    prepare_order(L, id, f);
    prepare_order(L, id2, f);
    if (change->apply != NULL) {
        change->apply(L, f);
    }
    if (f->kind == EFFECT_GIVE) {
        reissue(L, id);
    }
    set_holder_keys(L, id, true);
    set_holder_keys(L, id2, true);
    return 0;
}

void tickets_apply_effect(lua_State *L, const struct effect *f,
                          void (*apply)(lua_State *L, const struct effect *f))
{
    struct ticket_change change = { f, apply };
    size_t mark = store_tx_mark(vm_store(L));
    lua_pushcfunction(L, run_ticket_change);
    lua_pushlightuserdata(L, &change);
    if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
        store_tx_undo_to(vm_store(L), mark);
        lua_error(L);
    }
}

int tx_reissue(lua_State *L)
{
    object_check_tx(L);
    const struct order *o = object_order(L, 2);
    if (!tickets_enabled(vm_store(L), o)) {
        vm_rejectf(L, ERR_CONFLICT, "this order has no ticket codes");
    }
    if (o->status != ORDER_BOOKED) {
        vm_rejectf(L, ERR_CONFLICT, "the order is %s, and only a booked order has tickets",
                   order_status_name(o->status));
    }
    vm_push_span(L, order_id(o));
    /* A transfer to another customer (EFFECT_GIVE) replaces the ticket codes. Run only that step,
     * without transferring the order. */
    struct effect f = { .kind = EFFECT_GIVE, .id = vm_to_span(L, -1) };
    tickets_apply_effect(L, &f, NULL);
    object_push_order(L, f.id);
    return 1;
}

int tx_pin_tickets(lua_State *L)
{
    object_check_tx(L);
    vm_push_span(L, order_id(object_order(L, 2)));
    /* Take the steps that surround a change of seats, without the change. */
    const struct effect f = { .kind = EFFECT_RESEAT, .id = vm_to_span(L, -1) };
    tickets_apply_effect(L, &f, NULL);
    return 0;
}
