/* The shared fixture of the store's tests: a store with a small chart, and helpers that apply an
 * effect in one line. */
#ifndef USHER_TEST_STORE_KIT_H
#define USHER_TEST_STORE_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"
#include "store/store.h"

#define T0 1000000u /* Time of the first group. */

struct kit {
    struct store *s;
    uint64_t time_ms, index;
    struct error e;
};

/* Returns an encoded chart with rows A, B, ... of `per_row` seats, and the areas FLOOR (capacity
 * 10) and LAWN (capacity 5). */
struct buf kit_chart(uint32_t rows, uint32_t per_row);
void kit_group(struct kit *k);
void kit_commit(struct kit *k);

/* Applies one effect in its own group, which is committed on success and canceled on error. */
int kit_do(struct kit *k, struct effect f);
struct span sp(const char *text);
uint32_t kit_event(const struct kit *k, const char *id);

/* Parses a list of places such as "A1 B2 FLOOR*3" into `out` and returns its length. "2:A1" names a
 * seat of another event. */
uint32_t kit_places(const struct kit *k, const char *event, const char *words, struct place *out);

/* Creates an order that is held until `until`, or booked if that is 0. */
int kit_take(struct kit *k, const char *id, const char *customer, const char *event,
             const char *words, uint64_t until);
int kit_places_effect(struct kit *k, enum effect_kind kind, const char *id, int code,
                      const char *event, const char *words);
void kit_add_event(struct kit *k, const char *id, const char *chart);
void kit_add_chart(struct kit *k, const char *id, uint32_t rows, uint32_t per_row);

/* Creates a store with the chart "hall" (3 rows of 6 seats) and the events "1" and "2". */
int kit_setup(void **state);
int kit_teardown(void **state);
enum seat_status kit_seat(const struct kit *k, const char *event, const char *label);

#define assert_rejected(k, call, code_, text_)                                                     \
    do {                                                                                           \
        uint64_t before_ = store_digest((k)->s);                                                   \
        assert_int_equal(call, code_);                                                             \
        assert_string_equal((k)->e.message, text_);                                                \
        assert_true(store_digest((k)->s) == before_);                                              \
    } while (0)

#endif
