/* Enumerates the candidate blocks of tx:best, tier by tier. See best.c for an overview. */
#include "policy/rules/rules.h"
#include "policy/search/best.h"
#include "policy/search/lone_seats.h"

/* ---- Eligible seats -------------------------------------------------------------------------- */

/* Returns true if seat `i` may be part of a block. It records when an accessible seat had to be
 * skipped. */
static bool is_usable(struct search *s, uint32_t i)
{
    if (!(s->seat[i] & SEAT_OK)) {
        return false;
    }
    if (!s->use_accessible &&
        (chart_seat_flags(s->chart, i) & (CHART_ACCESSIBLE | CHART_COMPANION))) {
        s->accessible_seen = true;
        return false;
    }
    return true;
}

/* Evaluates the `seat` rules for the seats [first, end) that have not been checked yet. Returns
 * true if all of them are allowed. */
static bool check_seat_rules(struct search *s, uint32_t first, uint32_t end)
{
    lua_State *L = s->L;
    bool all = true;
    for (uint32_t i = first; i < end; i++) {
        if (s->seat[i] & SEAT_CHECKED) {
            continue;
        }
        s->seat[i] |= SEAT_CHECKED;
        if (s->seats_checked++ >= s->seats_checked_max) {
            s->seat[i] &= (uint8_t)~SEAT_OK;
            s->limit_reached = true;
            all = false;
        }
        for (uint32_t e = 0; e < s->events && (s->seat[i] & SEAT_OK); e++) {
            rules_try_seat(L, s->ask, s->event[e]->number, i);
            if (!lua_toboolean(L, -2)) {
                s->seat[i] &= (uint8_t)~SEAT_OK;
                best_count_rejected_seat(s);
                all = false;
            }
            lua_pop(L, 2);
        }
    }
    return all;
}

/* Finds the next run of at least `min` adjacent usable seats in the row, starting at `*at`. Sets
 * [*at, *end) to the run, or returns false if there is none. */
static bool next_run(struct search *s, const struct chart_row *row, uint32_t min, uint32_t *at,
                     uint32_t *end)
{
    uint32_t last = row->first + row->count;
    for (uint32_t i = *at; i < last;) {
        if (!is_usable(s, i)) {
            i++;
            continue;
        }
        uint32_t k = i + 1;
        while (k < last && is_usable(s, k) &&
               !(chart_seat_flags(s->chart, k - 1) & CHART_AISLE_AFTER)) {
            k++;
        }
        if (k - i < min) {
            i = k;
            continue;
        }
        if (s->seat_rules && !check_seat_rules(s, i, k)) {
            continue; /* The rules rejected some seats, so scan this part of the row again. */
        }
        *at = i;
        *end = k;
        return true;
    }
    return false;
}

/* ---- Tiers 1 and 2: one contiguous block ----------------------------------------------------- */

/* Returns true if a seat is free, or is one of the seats that the request gives up. `arg` is the
 * struct search. */
static bool is_open(const void *arg, uint32_t seat)
{
    return (((const struct search *)arg)->seat[seat] & SEAT_OPEN) != 0;
}

/* Filters blocks of seats by whether, and where, taking them would leave an isolated free seat.
 * SINGLES_ANYWHERE selects the blocks that leave such a seat, in whatever position. SINGLES_EITHER
 * selects every block, whether or not it leaves one. */
enum singles { SINGLES_NEVER, SINGLES_AT_ENDS, SINGLES_INSIDE, SINGLES_ANYWHERE, SINGLES_EITHER };

/* Returns whether the block of seats [a, b) passes the filter `singles`. The filter specifies
 * whether, and where, a block may leave an isolated free seat next to it. */
static bool is_in_tier(struct search *s, const struct chart_row *row, uint32_t a, uint32_t b,
                       enum singles singles)
{
    if (singles == SINGLES_EITHER) {
        return true;
    }
    enum single single = single_left_by_block(s->chart, row, a, b, is_open, s);
    s->single_seen = s->single_seen || single != SINGLE_NOT;
    switch (singles) {
    case SINGLES_NEVER: return single == SINGLE_NOT;
    case SINGLES_AT_ENDS: return single == SINGLE_AT_END;
    case SINGLES_INSIDE: return single == SINGLE_INSIDE;
    default: return single != SINGLE_NOT;
    }
}

/* Finds the row's next best block of seats. A lower rank is better, so this is the block with the
 * lowest rank that is greater than `*after`. Sets `*best` to the block's first seat and `*after` to
 * its rank. Returns false if there are no more blocks. */
static bool next_block(struct search *s, const struct chart_row *row, enum singles singles,
                       uint64_t *after, uint32_t *best)
{
    uint64_t least = UINT64_MAX;
    uint32_t at = row->first, end;
    while (next_run(s, row, s->count, &at, &end)) {
        for (uint32_t a = at; a + s->count <= end; a++) {
            if (!is_in_tier(s, row, a, a + s->count, singles)) {
                continue;
            }
            uint64_t key = best_row_key(row, a, s->count) + 1;
            if (key > *after && key < least) {
                least = key;
                *best = a;
            }
        }
        at = end;
    }
    *after = least;
    return least != UINT64_MAX;
}

/* Evaluates the block of adjacent seats that starts at seat `first` as a candidate. Returns true if
 * the search is over. */
static bool try_block_at(struct search *s, uint32_t first)
{
    for (uint32_t i = 0; i < s->count; i++) {
        s->block[i] = first + i;
    }
    return best_try(s);
}

/* Collects all blocks of adjacent seats in the chart that pass the filter `singles`, and tries them
 * in the order of s->order. Returns true if the search is over. */
static bool try_ordered_blocks(struct search *s, enum singles singles)
{
    size_t n = 0;
    for (uint32_t r = 0; r < chart_rows(s->chart); r++) {
        struct chart_row row = chart_row(s->chart, r);
        uint32_t at = row.first, end;
        sandbox_charge(s->L, row.count / 4 + 1);
        while (row.count >= s->count && next_run(s, &row, s->count, &at, &end)) {
            for (uint32_t a = at; a + s->count <= end; a++) {
                if (is_in_tier(s, &row, a, a + s->count, singles)) {
                    struct best_block block;
                    best_key(&s->order, s->chart, r, a, s->count, end - at, &block);
                    best_heap_push(s->heap, &n, &block);
                }
            }
            at = end;
        }
    }
    while (n > 0) {
        if (try_block_at(s, best_heap_pop(s->heap, &n))) {
            return true;
        }
    }
    return false;
}

/* Tries blocks of adjacent seats in ranked order, and returns true if the search is over. The
 * parameter `singles` filters the blocks by whether they would leave an isolated free seat. */
static bool try_blocks(struct search *s, enum singles singles)
{
    uint32_t rows = chart_rows(s->chart);
    if (s->heap != NULL) {
        return try_ordered_blocks(s, singles);
    }
    for (uint32_t r = 0; r < rows; r++) {
        struct chart_row row = chart_row(s->chart, r);
        uint64_t after = 0;
        uint32_t a = 0;
        if (row.count < s->count) {
            continue;
        }
        sandbox_charge(s->L, row.count / 8 + 1);
        while (next_block(s, &row, singles, &after, &a)) {
            if (try_block_at(s, a)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- Tiers 3 and 4: a split party ------------------------------------------------------------ */

/* Returns the first seat for a group of `n` people in the run of free seats [at, end). The group
 * sits at one end of the run, so that the remaining free seats stay together. The end nearer to the
 * row's middle is chosen. */
static uint32_t part_start(const struct chart_row *row, uint32_t at, uint32_t end, uint32_t n)
{
    return best_row_key(row, at, n) <= best_row_key(row, end - n, n) ? at : end - n;
}

/* Returns how many people of a party to seat in a run of `run_len` adjacent free seats. The
 * parameter `left` is the number of people who still need a seat. The result may be 0, because
 * nobody may end up sitting alone. If `tidy` is true, the run must not be left with exactly one
 * free seat. */
static uint32_t part_size(uint32_t run_len, uint32_t left, bool tidy)
{
    uint32_t n = run_len < left ? run_len : left;
    while (n >= 2 && (left - n == 1 || (tidy && run_len - n == 1))) {
        n--;
    }
    return n >= 2 ? n : 0;
}

/* Assigns the row's free seats to groups of the party. `seated` is the number of people who already
 * have seats, and the result is the new number. If `tidy` is true, no single free seat is left. */
static uint32_t fill_row(struct search *s, const struct chart_row *row, uint32_t seated, bool tidy)
{
    uint32_t at = row->first, end;
    while (seated < s->count && next_run(s, row, 2, &at, &end)) {
        uint32_t n = part_size(end - at, s->count - seated, tidy);
        uint32_t a = n > 0 ? part_start(row, at, end, n) : at;
        for (uint32_t i = 0; i < n; i++) {
            s->block[seated++] = a + i;
        }
        at = end;
    }
    return seated;
}

/* Tries to split a party of four or more people over consecutive rows, and returns true if the
 * search is over. If `sections` is true, the rows may be in different sections. If `tidy` is true,
 * no isolated free seat may be left. */
static bool try_parts(struct search *s, bool sections, bool tidy)
{
    uint32_t rows = chart_rows(s->chart);
    for (uint32_t first = 0; s->count >= 4 && first < rows; first++) {
        uint32_t section = chart_row(s->chart, first).section, seated = 0;
        for (uint32_t r = first; r < rows && seated < s->count; r++) {
            struct chart_row row = chart_row(s->chart, r);
            if (row.section != section && !sections) {
                break;
            }
            sandbox_charge(s->L, row.count / 8 + 1);
            seated = fill_row(s, &row, seated, tidy);
            if (r == first && seated == 0) {
                break; /* Nobody fits in the first row, so start over at the next row. */
            }
        }
        if (seated == s->count && best_try(s)) {
            return true;
        }
    }
    return false;
}

/* Tries to split the party into groups, first within a section and then across sections. Returns
 * true if the search is over. `orphans` is -1 to avoid leaving single free seats if possible, 0 to
 * forbid them, or 1 to ignore them. */
static bool try_all_parts(struct search *s, int orphans)
{
    for (int sections = 0; sections < 2; sections++) {
        if ((orphans != 1 && best_finish_tier(s, try_parts(s, sections == 1, true))) ||
            (orphans != 0 && best_finish_tier(s, try_parts(s, sections == 1, false)))) {
            return true;
        }
    }
    return false;
}

/* Tries the blocks that would leave an isolated free seat, and returns true if the search is over.
 * Blocks whose isolated seat is at an aisle or row end are tried first. The rules may reject all
 * other blocks, which would use up the limited number of tries. */
static bool try_with_singles(struct search *s)
{
    if (!s->verb_has_rules) {
        return try_blocks(s, SINGLES_ANYWHERE);
    }
    return try_blocks(s, SINGLES_AT_ENDS) || try_blocks(s, SINGLES_INSIDE);
}

/* Runs the stages of the search for the best seats, and returns true if the search is over.
 * `orphans` determines whether the result may leave isolated free seats: 1 allows them, 0 forbids
 * them, and -1 avoids them if possible. */
bool best_search(struct search *s, int orphans)
{
    bool done;
    if (orphans == 1) {
        done = best_finish_tier(s, try_blocks(s, SINGLES_EITHER));
    } else {
        done = best_finish_tier(s, try_blocks(s, SINGLES_NEVER)) ||
               (orphans != 0 && best_finish_tier(s, try_with_singles(s)));
    }
    return done || (s->split && try_all_parts(s, orphans));
}
