/* Enumerates the groups of seats that tx:best can choose from. best.c explains the search order. */
#include <string.h>

#include "policy/rules/rules.h"
#include "policy/search/best.h"
#include "policy/search/lone_seats.h"

/* ---- Eligible seats -------------------------------------------------------------------------- */

bool best_check_seats(struct search *s, uint32_t first, uint32_t end)
{
    lua_State *L = s->L;
    bool all_allowed = true;
    for (uint32_t i = first; i < end; i++) {
        if (s->seat[i] & SEAT_CHECKED) {
            continue;
        }
        s->seat[i] |= SEAT_CHECKED;
        if (s->seats_checked++ >= s->seats_checked_max) {
            s->seat[i] &= (uint8_t)~SEAT_OK;
            s->limit_reached = true;
            all_allowed = false;
        }
        for (uint32_t e = 0; e < s->events && (s->seat[i] & SEAT_OK); e++) {
            rules_try_seat(L, s->ask, s->event[e]->number, i);
            if (!lua_toboolean(L, -2)) {
                s->seat[i] &= (uint8_t)~SEAT_OK;
                best_count_rejected_seat(s);
                all_allowed = false;
            }
            lua_pop(L, 2);
        }
    }
    return all_allowed;
}

/* Returns the first seat in [from, end) that has SEAT_OK, or `end`. It tests eight seats at a time,
 * because a search in a full stadium passes tens of thousands. */
static uint32_t skip_taken(const uint8_t *flags, uint32_t from, uint32_t end)
{
    for (uint64_t word; from + sizeof word <= end; from += sizeof word) {
        memcpy(&word, flags + from, sizeof word);
        if ((word & UINT64_C(0x0101010101010101) * SEAT_OK) != 0) {
            break;
        }
    }
    while (from < end && !(flags[from] & SEAT_OK)) {
        from++;
    }
    return from;
}

/* Finds the next run of at least `min` adjacent usable seats in the row, starting at `*at`. Sets
 * [*at, *end) to the run, or returns false if there is none. */
static bool next_run(struct search *s, const struct chart_row *row, uint32_t min, uint32_t *at,
                     uint32_t *end)
{
    uint32_t row_end = row->first + row->count;
    for (uint32_t i = *at; i < row_end;) {
        if (!best_is_usable(s, i)) {
            i = skip_taken(s->seat, i + 1, row_end);
            continue;
        }
        uint32_t run_end = i + 1;
        while (run_end < row_end && best_is_usable(s, run_end) &&
               !(chart_seat_flags(s->chart, run_end - 1) & CHART_AISLE_AFTER)) {
            run_end++;
        }
        if (run_end - i < min) {
            i = run_end;
            continue;
        }
        if (s->seat_rules && !best_check_seats(s, i, run_end)) {
            continue; /* The rules rejected some seats, so scan this part of the row again. */
        }
        *at = i;
        *end = run_end;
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

/* A filter for blocks of adjacent seats. Booking a block can leave an isolated free seat beside the
 * block. Each value accepts the following blocks:
 *
 * - SINGLES_NEVER: blocks that leave no such seat.
 * - SINGLES_AT_ENDS: blocks that leave such seats only at an aisle or row end.
 * - SINGLES_INSIDE: blocks that leave one between two taken seats.
 * - SINGLES_ANYWHERE: blocks that leave one in any position.
 * - SINGLES_EITHER: all blocks. */
enum singles { SINGLES_NEVER, SINGLES_AT_ENDS, SINGLES_INSIDE, SINGLES_ANYWHERE, SINGLES_EITHER };

/* Returns whether the block of seats [first, end) passes the filter `singles`. The filter specifies
 * where a block is allowed to leave an isolated free seat. Unless the filter is SINGLES_EITHER,
 * the function also sets s->single_seen if the block leaves an isolated free seat. */
static bool is_in_tier(struct search *s, const struct chart_row *row, uint32_t first, uint32_t end,
                       enum singles singles)
{
    if (singles == SINGLES_EITHER) {
        return true;
    }
    enum single single = single_left_by_block(s->chart, row, first, end, is_open, s);
    s->single_seen = s->single_seen || single != SINGLE_NOT;
    switch (singles) {
    case SINGLES_NEVER: return single == SINGLE_NOT;
    case SINGLES_AT_ENDS: return single == SINGLE_AT_END;
    case SINGLES_INSIDE: return single == SINGLE_INSIDE;
    default: return single != SINGLE_NOT; /* SINGLES_ANYWHERE */
    }
}

/* Finds the row's next block of seats, going from best to worst. A lower rank is better.
 * `*last_rank` is the rank of the block that the previous call returned, or 0 at first. Sets
 * `*best` to the block's first seat and `*last_rank` to its rank. Returns false if there are no
 * more blocks. */
static bool next_block(struct search *s, const struct chart_row *row, enum singles singles,
                       uint64_t *last_rank, uint32_t *best)
{
    uint64_t best_rank = UINT64_MAX;
    uint32_t at = row->first, end;
    while (next_run(s, row, s->count, &at, &end)) {
        for (uint32_t first = at; first + s->count <= end; first++) {
            if (!is_in_tier(s, row, first, first + s->count, singles)) {
                continue;
            }
            /* Ranks start at 1, so that a `*last_rank` of 0 excludes no block. */
            uint64_t rank = best_row_key(row, first, s->count) + 1;
            if (rank > *last_rank && rank < best_rank) {
                best_rank = rank;
                *best = first;
            }
        }
        at = end;
    }
    *last_rank = best_rank;
    return best_rank != UINT64_MAX;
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

/* Collects the blocks of adjacent free seats in the whole chart, and tries them from best to worst
 * according to s->order. `singles` filters the blocks by whether they would leave an isolated free
 * seat. Returns true if the search is over. */
static bool try_ordered_blocks(struct search *s, enum singles singles)
{
    size_t heap_size = 0;
    for (uint32_t r = 0; r < chart_rows(s->chart); r++) {
        struct chart_row row = chart_row(s->chart, r);
        uint32_t at = row.first, end;
        sandbox_charge(s->L, row.count / 4 + 1);
        /* For each run [at, end) of available seats, consider every block that fits into it. */
        while (row.count >= s->count && next_run(s, &row, s->count, &at, &end)) {
            for (uint32_t first = at; first + s->count <= end; first++) {
                if (is_in_tier(s, &row, first, first + s->count, singles)) {
                    struct best_block block;
                    best_key(&s->order, s->chart, r, first, s->count, end - at, &block);
                    best_heap_push(s->heap, &heap_size, &block);
                }
            }
            at = end;
        }
    }
    while (heap_size > 0) {
        if (try_block_at(s, best_heap_pop(s->heap, &heap_size))) {
            return true;
        }
    }
    return false;
}

/* Returns the end of the series of rows from `first` on that begin with a seat at a table. */
static uint32_t end_of_table_rows(const struct search *s, uint32_t first)
{
    uint32_t r = first;
    for (; r < chart_rows(s->chart); r++) {
        struct chart_row row = chart_row(s->chart, r);
        if (row.count == 0 || best_table_of(s->chart, row.first) < 0) {
            break;
        }
    }
    return r;
}

/* Fills `out` for the block that starts at seat `first` of row `r`, and returns whether the block
 * passes the filter `singles`. `sizes` has the number of seats at each table. */
static bool rank_table_block(struct search *s, const uint32_t *sizes, uint32_t r, uint32_t first,
                             enum singles singles, struct best_block *out)
{
    struct chart_row row = chart_row(s->chart, r);
    uint32_t end = first + s->count, rank = r;
    int32_t table = best_table_of(s->chart, first);
    bool is_at_table = table >= 0 && table == best_table_of(s->chart, end - 1);
    bool passes;
    if (is_at_table && s->avoids_singles) {
        /* A spare chair is no reason to take a larger table or to leave the tables, so it only
         * decides between tables of one size. */
        rank += single_left_by_block(s->chart, &row, first, end, is_open, s) * chart_rows(s->chart);
        passes = singles == SINGLES_NEVER;
    } else {
        passes = is_in_tier(s, &row, first, end, singles);
    }
    *out = (struct best_block){ .key = best_table_key(
                                    is_at_table ? sizes[table] : CHART_SEATS_MAX + 1, rank),
                                .tie_breaker = best_row_key(&row, first, s->count),
                                .seat = first };
    return passes;
}

/* Tries the blocks in the rows [first_row, end_row), from the smallest table to the largest.
 * Returns true if the search is over. [-0, +0] */
static bool try_table_rows(struct search *s, uint32_t first_row, uint32_t end_row,
                           enum singles singles)
{
    struct chart_row last = chart_row(s->chart, end_row - 1);
    uint32_t first_seat = chart_row(s->chart, first_row).first, end_seat = last.first + last.count;
    uint32_t seats = end_seat - first_seat, tables = chart_tables(s->chart);
    uint32_t *sizes = lua_newuserdatauv(s->L, tables * sizeof(*sizes), 0);
    struct best_block *heap = lua_newuserdatauv(s->L, seats * sizeof(*heap), 0);
    size_t heap_size = 0;
    sandbox_charge(s->L, seats / 2 + tables / 16 + 1);
    memset(sizes, 0, tables * sizeof(*sizes));
    for (uint32_t i = first_seat; i < end_seat; i++) {
        int32_t table = best_table_of(s->chart, i);
        if (table >= 0) {
            sizes[table]++;
        }
    }
    for (uint32_t r = first_row; r < end_row; r++) {
        struct chart_row row = chart_row(s->chart, r);
        for (uint32_t at = row.first, end; next_run(s, &row, s->count, &at, &end); at = end) {
            for (uint32_t first = at; first + s->count <= end; first++) {
                struct best_block block;
                if (rank_table_block(s, sizes, r, first, singles, &block)) {
                    best_heap_push(heap, &heap_size, &block);
                }
            }
        }
    }
    bool done = false;
    while (heap_size > 0 && !done) {
        done = try_block_at(s, best_heap_pop(heap, &heap_size));
    }
    lua_pop(s->L, 2);
    return done;
}

/* Tries blocks of adjacent seats in ranked order, and returns true if the search is over. The
 * parameter `singles` filters the blocks by whether they would leave an isolated free seat. */
static bool try_blocks(struct search *s, enum singles singles)
{
    uint32_t rows = chart_rows(s->chart);
    if (s->heap != NULL) {
        return try_ordered_blocks(s, singles);
    }
    /* The default ranking does not need to sort all blocks. Go from the front row to the back, and
     * try the best blocks of each row first. */
    for (uint32_t r = 0; r < rows; r++) {
        struct chart_row row = chart_row(s->chart, r);
        uint64_t last_rank = 0;
        uint32_t first = 0, tables_end = s->by_table_size ? end_of_table_rows(s, r) : r;
        if (tables_end > r) {
            if (try_table_rows(s, r, tables_end, singles)) {
                return true;
            }
            r = tables_end - 1;
            continue;
        }
        if (row.count < s->count) {
            continue;
        }
        sandbox_charge(s->L, row.count / 8 + 1);
        while (next_block(s, &row, singles, &last_rank, &first)) {
            if (try_block_at(s, first)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- Tiers 4 and 5: a split party ------------------------------------------------------------ */

/* Returns the first seat for a group of `n` people in the run of free seats [at, end). The group
 * sits at one end of the run, so that the remaining free seats stay together. The end nearer to the
 * row's middle is chosen. */
static uint32_t part_start(const struct chart_row *row, uint32_t at, uint32_t end, uint32_t n)
{
    return best_row_key(row, at, n) <= best_row_key(row, end - n, n) ? at : end - n;
}

uint32_t best_group_size(uint32_t run_len, uint32_t unseated, bool avoid_single)
{
    uint32_t n = run_len < unseated ? run_len : unseated;
    while (n >= 2 && (unseated - n == 1 || (avoid_single && run_len - n == 1))) {
        n--;
    }
    return n >= 2 ? n : 0;
}

/* Seats as much of the party as possible in this row, in groups of two or more, and appends the
 * chosen seats to s->block. `seated` is the number of people who already have seats. Returns the
 * new number. If `avoid_single` is true, a group may not leave exactly one seat of a run of
 * adjacent seats free. */
static uint32_t fill_row(struct search *s, const struct chart_row *row, uint32_t seated,
                         bool avoid_single)
{
    uint32_t at = row->first, end;
    /* Visit each run [at, end) of at least two adjacent seats, because nobody may sit alone. */
    while (seated < s->count && next_run(s, row, 2, &at, &end)) {
        uint32_t group_size = best_group_size(end - at, s->count - seated, avoid_single);
        uint32_t first = group_size > 0 ? part_start(row, at, end, group_size) : at;
        for (uint32_t i = 0; i < group_size; i++) {
            s->block[seated++] = first + i;
        }
        at = end;
    }
    return seated;
}

/* Tries to split a party over a row and the rows behind it, skipping rows without suitable seats.
 * The party must have at least four people, because nobody is seated alone. Returns true if seats
 * were found or the limit on tries was reached. `across_sections` allows rows of different
 * sections. `avoid_single` forbids leaving an isolated free seat. */
static bool try_parts(struct search *s, bool across_sections, bool avoid_single)
{
    uint32_t rows = chart_rows(s->chart);
    /* The rows in useless[n] have no seats for the rest of the party once n people are seated.
     * Without this, each start row could scan all rows behind it. */
    struct {
        uint32_t first, end;
    } useless[ORDER_SEATS_MAX];
    memset(useless, 0, s->count * sizeof *useless);
    for (uint32_t start_row = 0; s->count >= 4 && start_row < rows; start_row++) {
        uint32_t section = chart_row(s->chart, start_row).section, seated = 0;
        for (uint32_t r = start_row; r < rows && seated < s->count; r++) {
            struct chart_row row = chart_row(s->chart, r);
            if (row.section != section && !across_sections) {
                break;
            }
            uint32_t before = seated;
            if (r >= useless[before].first && r < useless[before].end) {
                r = useless[before].end - 1;
                continue;
            }
            sandbox_charge(s->L, row.count / 8 + 1);
            seated = fill_row(s, &row, seated, avoid_single);
            if (seated == 0) {
                break; /* No seats were chosen in `start_row`, so start from the next row. */
            }
            if (seated == before) {
                useless[before].first = useless[before].end == r ? useless[before].first : r;
                useless[before].end = r + 1;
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
    /* Pass 0 keeps all groups in one section, and pass 1 allows several sections. */
    for (int across_sections = 0; across_sections < 2; across_sections++) {
        /* The first attempt avoids leaving single free seats, and the second attempt allows them.
         * If `orphans` is 0, make only the first attempt. If it is 1, make only the second. */
        if ((orphans != 1 && best_finish_tier(s, try_parts(s, across_sections == 1, true))) ||
            (orphans != 0 && best_finish_tier(s, try_parts(s, across_sections == 1, false)))) {
            return true;
        }
    }
    return false;
}

/* Tries the groups of adjacent seats that would leave an isolated free seat. Returns true if the
 * search is over. A policy's rule might allow an isolated seat only at an aisle or at the end of a
 * row. If there are rules, those groups are tried first, because the number of tries is limited. */
static bool try_with_singles(struct search *s)
{
    if (!s->verb_has_rules) {
        return try_blocks(s, SINGLES_ANYWHERE);
    }
    return try_blocks(s, SINGLES_AT_ENDS) || try_blocks(s, SINGLES_INSIDE);
}

/* Searches the tiers in which the party sits side by side. Returns true if the search is over. */
static bool try_all_blocks(struct search *s, int orphans)
{
    if (orphans == 1) {
        return best_finish_tier(s, try_blocks(s, SINGLES_EITHER));
    }
    /* First try the seats that leave no single. If `orphans` is -1, then try the others. */
    return best_finish_tier(s, try_blocks(s, SINGLES_NEVER)) ||
           (orphans != 0 && best_finish_tier(s, try_with_singles(s)));
}

bool best_search(struct search *s, int orphans)
{
    /* Each best_finish_tier() call ends one stage of the search. Later stages accept worse seats,
     * and the last ones split the party into groups. A "single" is an isolated free seat. */
    s->avoids_singles = orphans == -1;
    bool done = try_all_blocks(s, orphans) || best_search_tables(s, orphans);
    return done || (s->split && (try_all_parts(s, orphans) || best_split_over_tables(s, orphans)));
}

void best_sample_rows(struct search *s, int orphans)
{
    s->is_sampling = true;
    s->score = s->scored = 0;
    if (!try_all_blocks(s, orphans) && s->split) {
        (void)try_all_parts(s, orphans);
    }
}
