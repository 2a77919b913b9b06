/* Support for test_model.c: the model's string pools, and functions that compare the store with the
 * model. */
#ifndef USHER_TESTS_UNIT_STORE_MODEL_COMPARE_H
#define USHER_TESTS_UNIT_STORE_MODEL_COMPARE_H

#include <stdio.h>
#include <string.h>

#include "lib/store_model.h"
#include "store/order_fields.h"

/* Fails the test with a message that includes the seed. */
void fail_with_seed(const char *fmt, ...) __attribute__((format(printf, 1, 2), noreturn));

#define SAME(cond, ...)                                                                            \
    do {                                                                                           \
        if (!(cond)) {                                                                             \
            fail_with_seed(__VA_ARGS__);                                                           \
        }                                                                                          \
    } while (0)

/* ---- String pools ---- */

struct span pick(const char *const *pool, unsigned i);
extern const char *const customers[M_CUSTOMERS];
extern const char *const events[M_EVENTS];
extern const char *const charts[M_CHARTS];
extern const char *const texts[M_TEXTS];
extern const char *const types[M_TYPES];
extern const char *const rulesets[3];
extern const char *const currencies[3];
extern const char *const keys[M_KEYS];
extern const char *const users[M_USERS];
extern const char *const requests[M_REQUESTS];
extern const char *const records[M_RECORDS];
extern const char *const labels[M_LABELS];
extern const char *const area_names[M_AREAS];

struct span order_text(unsigned i);
/* The tag of each enum m_field, and the column that holds its text. */
extern const struct modeled_field {
    enum order_field tag;
    unsigned column;
} modeled_fields[M_FIELDS];

/* ---- Comparing ---- */

/* The orders that store_orders() returned, as the model's order numbers. */
struct listed {
    unsigned ids[M_ORDERS];
    unsigned count, limit;
};

/* Compares the result of store_orders() with the model. `customer` and `after` are pool indexes, or
 * -1 for no such filter. */
void compare_list(const struct store *s, const struct model *m, struct order_filter f, int customer,
                  int after, unsigned limit);

struct listed_keys {
    const struct model *m;
    unsigned next;
};

void compare_all(const struct store *s, const struct model *m);

#endif
