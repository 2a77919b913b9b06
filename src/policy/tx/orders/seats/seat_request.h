/* The steps that tx:hold, tx:book, tx:confirm and tx:move share.
 *
 * Each method first reads the requested seats and standing tickets. If the seats are all free,
 * it runs the rules of every event involved, and then the price function. Next it applies the
 * change to the store, which may still reject it (TAKEN, EXPIRED and so on). Finally it runs the
 * policy's hooks. The default policy has rules, prices and hooks only for events that belong to a
 * production (a show with several dates), so no Lua code runs here for other events.
 *
 * A taken seat is reported before any rule runs, because "B4 is booked" is more helpful than "B5
 * would be left as a single free seat".
 *
 * If an error is raised, all changes made during the method are undone, including those of hooks,
 * even if the script catches the error. */
#ifndef USHER_POLICY_SEAT_REQUEST_H
#define USHER_POLICY_SEAT_REQUEST_H

#include "policy/rules/rules.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/tx.h"

/* The state of one request while it is evaluated, priced and applied. */
struct seat_request {
    struct effect f;
    struct ask ask;
    struct places *places;
    struct payment_details payment;
    bool rules, priced;
    bool is_correction; /* See struct move. */
    bool skips_fee;     /* The option `fee` is false. */
    bool has_prices;    /* The option `correction` is a table of prices. */
    bool has_price;     /* The caller supplied the total price, e.g. for an imported order. */
    int64_t price;
    int saved_terms; /* The stack index of the option `terms`, or 0. */
    int origins;     /* Likewise. */
    /* For a new order: the fields ORDER_ITEMS and ORDER_ORIGIN that the order gets or has. */
    struct span items;
    char id[ORDER_ID_BYTES], old_id[ID_BYTES_MAX];
    struct places_storage storage;
    struct terms terms; /* Valid only if `priced`. */
};

void request_init(struct seat_request *t, enum effect_kind kind);
/* Returns whether every numbered seat is free or belongs to the order `own`, which may be NULL. */
bool request_seats_free(lua_State *L, const struct places *seats, const struct order *own);
/* Evaluates the rules and prices the request, setting t->f.price. Raises any rejection. It may
 * leave the memory of t->terms on the stack. */
void request_evaluate(lua_State *L, struct seat_request *t);
/* Creates the order in the store, or moves it to other seats. Also stores its charges, its discount
 * codes and the custom data of its tickets. */
void request_apply(lua_State *L, struct seat_request *t);
/* Copies the request's tickets and their types to t->f, the pending change to the store. If the
 * rules allow overbooking, it also lets that change exceed the capacity of standing areas. */
void request_set_places(lua_State *L, struct seat_request *t);
/* Runs the hooks of an order that was just created or confirmed, and records the payment of a
 * booking. */
void request_complete(lua_State *L, const struct seat_request *t, enum hook hook);
/* Reads the optional last argument {rules=, metadata=, overbook=}, and for a confirmation also
 * {method=, reference=, unpaid=} and for a move {terms=, correction=, origins=, fee=}. Pushes three
 * values: the metadata, the method or the terms, and the reference or the origins, each nil if
 * missing. On the stack, they stay alive even if a rule clears the options table. [-0, +3] */
void request_read_options(lua_State *L, int index, struct seat_request *t, const char *what);
/* Copies the order's ID into the request, because a write to the store can move the order in
 * memory. */
void request_set_order(struct seat_request *t, const struct order *o);

int tx_confirm(lua_State *L);
int tx_confirm_free(lua_State *L);
int tx_move(lua_State *L);

#endif
