/* Defines single (orphan) seats for the orphan rule, tx:near and tx:best.
 *
 * A free seat is single if it has no free neighbor: on each side there is an unavailable seat, an
 * aisle or the end of the row. A single seat between two other seats is considered worse than one
 * at an aisle or row end. Some venues allow only the second kind.
 *
 * Wheelchair spaces and companion seats are never single, because they are sold one by one. */
#ifndef USHER_POLICY_LONE_SEATS_H
#define USHER_POLICY_LONE_SEATS_H

#include "store/charts/chart.h"

enum single { SINGLE_NOT, SINGLE_AT_END, SINGLE_INSIDE };

/* Returns whether the seat would be free after the request is granted. */
typedef bool (*seat_is_open_cb)(const void *arg, uint32_t seat);

static inline bool has_aisle_after(const struct chart *c, uint32_t left)
{
    return (chart_seat_flags(c, left) & CHART_AISLE_AFTER) != 0;
}

static inline bool may_be_single(const struct chart *c, uint32_t seat)
{
    return (chart_seat_flags(c, seat) & (CHART_ACCESSIBLE | CHART_COMPANION)) == 0;
}

/* Classifies a free seat. Returns SINGLE_NOT if it has a free neighbor. Otherwise returns
 * SINGLE_AT_END if it is at an aisle or row end, and SINGLE_INSIDE if it is between two unavailable
 * seats. */
static inline enum single classify_single(const struct chart *c, const struct chart_row *row,
                                          uint32_t seat, seat_is_open_cb open, const void *arg)
{
    bool first = seat == row->first || has_aisle_after(c, seat - 1);
    bool last = seat + 1 == row->first + row->count || has_aisle_after(c, seat);
    if ((!first && open(arg, seat - 1)) || (!last && open(arg, seat + 1)) ||
        !may_be_single(c, seat)) {
        return SINGLE_NOT;
    }
    return first || last ? SINGLE_AT_END : SINGLE_INSIDE;
}

static inline enum single single_unless(bool has_company)
{
    return has_company ? SINGLE_NOT : SINGLE_INSIDE;
}

/* Returns the kind of isolated free seat that taking the seats [a, b) would leave next to them, or
 * SINGLE_NOT if there would be none. If there is such a seat on both sides, a seat in the middle of
 * the row is reported in preference to a seat at an aisle or row end. */
static inline enum single single_left_by_block(const struct chart *c, const struct chart_row *row,
                                               uint32_t a, uint32_t b, seat_is_open_cb open,
                                               const void *arg)
{
    uint32_t end = row->first + row->count;
    enum single worst = SINGLE_NOT;
    if (a > row->first && !has_aisle_after(c, a - 1) && open(arg, a - 1) &&
        may_be_single(c, a - 1)) {
        bool edge = a - 1 == row->first || has_aisle_after(c, a - 2);
        worst = edge ? SINGLE_AT_END : single_unless(open(arg, a - 2));
    }
    if (b < end && !has_aisle_after(c, b - 1) && open(arg, b) && may_be_single(c, b)) {
        bool edge = b + 1 == end || has_aisle_after(c, b);
        enum single right = edge ? SINGLE_AT_END : single_unless(open(arg, b + 1));
        worst = right > worst ? right : worst;
    }
    return worst;
}

#endif
