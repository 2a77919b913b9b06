/* A deliberately naive model of the store, with plain arrays, linear searches, and undo by copying.
 * tests/unit/store/test_model.c compares the real store with it.
 *
 * The model is small, so that conflicts are frequent. Strings are represented by their index in a
 * fixed pool (see model_compare.c). Index 0 is the empty string wherever that is a valid value. */
#ifndef USHER_TESTS_LIB_STORE_MODEL_H
#define USHER_TESTS_LIB_STORE_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "store/effects/effect.h"
#include "store/store.h"

enum {
    M_ORDERS = 40,   /* Order IDs, and thus the maximum number of orders. */
    M_EVENTS = 4,    /* Event IDs. */
    M_CHARTS = 3,    /* Chart IDs. */
    M_LAYOUTS = 5,   /* Different chart layouts. */
    M_LABELS = 12,   /* Seat labels in all layouts. */
    M_AREAS = 2,     /* Area names in all layouts. */
    M_CUSTOMERS = 6, /* Customer IDs. */
    M_TEXTS = 7,     /* JSON texts for attributes, metadata and values. 0 is empty. */
    M_TYPES = 4,     /* Ticket types and block reasons. 0 is none. */
    M_KEYS = 8,
    M_USERS = 3,
    M_REQUESTS = 16,
    M_RESULTS = 64, /* Stored results. The test never exceeds this number. */
    M_RECORDS = 3,
    M_POLICIES = 16,
    M_PAYMENTS = 4, /* Payments per order. The test never exceeds this number. */
    M_PLACES = 8,   /* Places per order. */
};

/* A chart layout. It maps seat and area numbers to indexes in the pools of names. */
struct m_layout {
    uint8_t seats, areas;
    uint8_t label[M_LABELS];
    uint8_t area[M_AREAS];
    uint8_t capacity[M_AREAS];
};
extern const struct m_layout m_layouts[M_LAYOUTS];
/* Returns the category of a seat or area. A label has the same category in every layout. */
int m_category(const struct m_layout *l, uint32_t number);

struct m_place {
    uint32_t event, number, count;
    int32_t price;
    uint32_t type;
};

/* The optional fields of orders that the model covers. Each holds an index into the pool of JSON
 * texts, or 0 if the order lacks it. All tickets get the same data. */
enum m_field { M_CODES, M_REFUNDS, M_CONTACT, M_TICKET_DATA, M_FIELDS };

/* What an order remembers about a place whose event was removed. */
struct m_removed {
    uint8_t event; /* The event's ID + 1, or 0 if the order remembers nothing. */
    uint8_t name;  /* The seat's label or the area's name. */
    uint8_t currency;
};

struct m_order {
    bool typed;
    uint8_t fields[M_FIELDS];
    uint64_t booked;
    bool used, unjudged, overbook;
    uint8_t status, customer, metadata, places_count;
    uint32_t policy;
    uint64_t expires, first_held, changed, index, serial;
    int64_t price;
    struct m_place places[M_PLACES];
    struct m_removed removed[M_PLACES];
};

struct m_event {
    bool used, open;
    uint8_t chart, layout, attributes, ruleset, currency;
    bool sold;                 /* The event has had an order. */
    uint8_t blocked[M_LABELS]; /* For each seat, the block reason + 1, or 0 if it is not blocked. */
    uint8_t blocked_places[M_AREAS];
    uint32_t number;
    uint64_t index;
};

struct m_result {
    uint8_t user, request, order, order2; /* Orders are stored as ID + 1, or 0 for none. */
    uint16_t code;
    /* The serials are those that the orders had when the result was stored. */
    uint64_t args, index, time, serial, serial2;
};

struct m_policy {
    uint32_t version;
    uint8_t author, bundle;
    uint64_t time;
};

/* The money of one order. All members have 64 bits, so that there is no padding to compare. */
struct m_money {
    uint64_t order_serial, currency; /* The serial is 0 if the order has no ledger entries. */
    int64_t refunded;
    struct m_share {
        uint64_t payment;
        int64_t paid, owed;
    } shares[M_PAYMENTS];
};

struct model {
    uint64_t time, index, next_serial;
    uint32_t next_event;
    struct m_order orders[M_ORDERS];
    struct m_money money[M_ORDERS]; /* Read it with model_money(). */
    struct m_event events[M_EVENTS];
    uint8_t charts[M_CHARTS]; /* Layout + 1, or 0 if the chart does not exist. */
    uint8_t kv[M_KEYS], records[M_RECORDS];
    struct m_result results[M_RESULTS]; /* Oldest first. */
    uint32_t results_count, policies_count;
    struct m_policy policies[M_POLICIES]; /* Oldest first. */
};

/* An effect, with pool indexes instead of strings. */
struct m_op {
    enum effect_kind kind;
    unsigned set;
    uint8_t order, order2, customer, customer2, event, chart, layout, text, ruleset, currency;
    uint8_t key, user, request, record;
    bool open, unjudged, overbook, late;
    bool typed;
    unsigned patched; /* Bit i is set if the effect replaces field i with the value `field`. */
    uint8_t field;
    bool exchange; /* For reseat: exchange seats with order2. */
    /* For rechart: each old seat's new number + 1, or 0 for none. With `maps_areas`, those of the
     * old areas follow. */
    uint8_t mapping[M_LABELS + M_AREAS];
    bool maps_areas;
    int code;
    uint32_t number, version, places_count;
    uint64_t until, args, time;
    int64_t price;
    struct m_place places[M_PLACES];
};

/* Applies an effect to the model and returns 0. If the effect must be rejected, it changes nothing
 * and returns a mask with the bit (1 << code) for every applicable error. The store may report any
 * one of them. */
uint64_t model_do(struct model *m, const struct m_op *op);

/* Returns the status of a seat, derived from the orders and blocks. Sets *order to the live order
 * that has the seat, or to -1. */
enum seat_status model_seat(const struct model *m, const struct m_event *ev, uint32_t seat,
                            int *order);
struct area_use model_area(const struct model *m, const struct m_event *ev, uint32_t area);
/* Returns NULL if there is no such event. */
const struct m_event *model_event(const struct model *m, uint32_t number);
struct m_money model_money(const struct model *m, unsigned order);
static inline bool model_live(const struct m_order *o)
{
    return o->used && o->status <= ORDER_BOOKED;
}

/* ---- Shared by store_model.c and store_model_orders.c ---- */

#define ERROR_BIT(code) (1ull << (code))

struct m_event *model_event_of(struct model *m, uint32_t number);
/* Like model_seat() and model_area(), but these ignore the order `skip` (-1 for none). */
enum seat_status model_seat_without(const struct model *m, const struct m_event *ev, uint32_t seat,
                                    int skip, int *order);
struct area_use model_area_without(const struct model *m, const struct m_event *ev, uint32_t area,
                                   int skip);
/* Marks the events of these places as changed at the current index. */
void model_touch(struct model *m, const struct m_place *places, uint32_t count, bool sold);
void model_set_places(struct m_order *o, const struct m_place *places, uint32_t count);

uint64_t model_order_put(struct model *m, const struct m_op *op);
uint64_t model_take(struct model *m, const struct m_op *op);
uint64_t model_confirm_or_extend(struct model *m, const struct m_op *op);
uint64_t model_finish(struct model *m, const struct m_op *op);
uint64_t model_reseat(struct model *m, const struct m_op *op);
uint64_t model_split(struct model *m, const struct m_op *op);
uint64_t model_amend_or_drop(struct model *m, const struct m_op *op);
/* Both orders must exist. For a payment, op->number is the serial that the entry will get. */
uint64_t model_ledger(struct model *m, const struct m_op *op);
uint64_t model_order_fields(struct model *m, const struct m_op *op);
uint64_t model_reinstate(struct model *m, const struct m_op *op);
uint64_t model_give(struct model *m, const struct m_op *op);
uint64_t model_forget(struct model *m, const struct m_op *op);
uint64_t model_forget_order(struct model *m, const struct m_op *op);

#endif
