/* The tier of tx:best in which a party gets any free seats at one table. best.c explains the search
 * order. */
#include <string.h>

#include "policy/search/best.h"
#include "policy/search/lone_seats.h"

/* The seats of all tables. Those of table t are seat[first[t]] to seat[first[t + 1] - 1], in chart
 * order. */
struct tables {
    uint32_t *first, *seat;
    /* The positions at one table of the seats that may be chosen, and their number. */
    uint32_t *usable, usable_count;
    struct best_block *heap; /* Each block is the position in `seat` of a party's first seat. */
};

static int32_t table_of(const struct chart *c, uint32_t number)
{
    struct chart_seat seat;
    chart_seat(c, number, &seat);
    return seat.table;
}

/* A table's seats may be in several rows, so they are sorted by counting. [-0, +2] */
static struct tables push_tables(const struct search *s)
{
    uint32_t count = chart_tables(s->chart), seats = chart_seats(s->chart);
    size_t words = (size_t)count + 2 + 2 * (size_t)seats;
    struct tables t = { .first = lua_newuserdatauv(s->L, words * sizeof(uint32_t), 0) };
    t.heap = lua_newuserdatauv(s->L, seats * sizeof(*t.heap), 0);
    t.seat = t.first + count + 2;
    t.usable = t.seat + seats;
    memset(t.first, 0, words * sizeof(uint32_t));
    sandbox_charge(s->L, seats / 2 + 1);
    for (uint32_t i = 0; i < seats; i++) {
        int32_t table = table_of(s->chart, i);
        if (table >= 0) {
            t.first[table + 2]++;
        }
    }
    for (uint32_t i = 2; i < count + 2; i++) {
        t.first[i] += t.first[i - 1];
    }
    for (uint32_t i = 0; i < seats; i++) {
        int32_t table = table_of(s->chart, i);
        if (table >= 0) {
            t.seat[t.first[table + 1]++] = i;
        }
    }
    return t;
}

/* Lists a table's usable seats in t->usable, and returns whether they suffice for the party. The
 * rules see only the seats of a table that has enough of them. */
static bool list_usable(struct search *s, struct tables *t, uint32_t table)
{
    const uint32_t first = t->first[table], end = t->first[table + 1];
    uint32_t free_seats = 0;
    for (uint32_t at = first; at < end; at++) {
        free_seats += best_is_usable(s, t->seat[at]);
    }
    t->usable_count = 0;
    for (uint32_t at = first; free_seats >= s->count && at < end; at++) {
        uint32_t seat = t->seat[at];
        if (best_is_usable(s, seat) && (!s->seat_rules || best_check_seats(s, seat, seat + 1))) {
            t->usable[t->usable_count++] = at;
        }
    }
    sandbox_charge(s->L, (end - first) / 4 + 1);
    return t->usable_count >= s->count;
}

/* Puts into s->block the usable seats from the one with the index `from`, going round the table.
 * The block is in chart order. */
static void fill_block(struct search *s, const struct tables *t, uint32_t from)
{
    uint32_t wrapped = from + s->count > t->usable_count ? from + s->count - t->usable_count : 0;
    for (uint32_t i = 0; i < s->count; i++) {
        s->block[i] = t->seat[t->usable[i < wrapped ? i : from + i - wrapped]];
    }
}

/* Returns whether s->block is a run of adjacent seats, which an earlier tier has tried. */
static bool is_run(const struct search *s)
{
    for (uint32_t i = 1; i < s->count; i++) {
        uint32_t left = s->block[i - 1];
        if (s->block[i] != left + 1 || has_aisle_after(s->chart, left) ||
            chart_seat_row(s->chart, left) != chart_seat_row(s->chart, left + 1)) {
            return false;
        }
    }
    return true;
}

/* Returns whether a seat stays free if the party takes s->block. `arg` is the struct search. */
static bool stays_open(const void *arg, uint32_t seat)
{
    const struct search *s = arg;
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->block[i] == seat) {
            return false;
        }
    }
    return (s->seat[seat] & SEAT_OPEN) != 0;
}

static bool leaves_single(const struct search *s)
{
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t seat = s->block[i];
        struct chart_row row = chart_row(s->chart, chart_seat_row(s->chart, seat));
        if (single_left_by_block(s->chart, &row, seat, seat + 1, stays_open, s) != SINGLE_NOT) {
            return true;
        }
    }
    return false;
}

/* Adds a table's candidates to the heap. They rank as the first seat of the table does, and then by
 * the number of other guests between the party's seats. */
static void add_candidates(struct search *s, struct tables *t, uint32_t table, size_t *heap_size)
{
    uint32_t size = t->first[table + 1] - t->first[table], head = t->seat[t->first[table]];
    uint32_t choices = t->usable_count == s->count ? 1 : t->usable_count;
    struct best_block block;
    best_key(&s->order, s->chart, chart_seat_row(s->chart, head), head, 1,
             t->usable_count - s->count + 1, &block);
    for (uint32_t from = 0; from < choices; from++) {
        uint32_t last = t->usable[(from + s->count - 1) % t->usable_count];
        block.seat = t->usable[from];
        block.tie_breaker = (last + size - block.seat) % size;
        best_heap_push(t->heap, heap_size, &block);
    }
}

/* Puts the candidate that begins at position `at` of t->seat into s->block. */
static void load_candidate(struct search *s, struct tables *t, uint32_t at)
{
    (void)list_usable(s, t, (uint32_t)table_of(s->chart, t->seat[at]));
    uint32_t from = 0;
    while (t->usable[from] != at) {
        from++;
    }
    fill_block(s, t, from);
}

/* Tries the candidates that leave a single free seat, or those that leave none, or all of them. */
static bool try_candidates(struct search *s, struct tables *t, bool with_single, bool without)
{
    size_t heap_size = 0;
    for (uint32_t table = 0; table < chart_tables(s->chart); table++) {
        if (list_usable(s, t, table)) {
            add_candidates(s, t, table, &heap_size);
        }
    }
    while (heap_size > 0) {
        load_candidate(s, t, best_heap_pop(t->heap, &heap_size));
        if (is_run(s)) {
            continue;
        }
        sandbox_charge(s->L, (uint64_t)s->count * s->count / 4 + 1);
        bool is_single_left = leaves_single(s);
        s->single_seen = s->single_seen || is_single_left;
        if ((is_single_left ? with_single : without) && best_try(s)) {
            return true;
        }
    }
    return false;
}

bool best_search_tables(struct search *s, int orphans)
{
    if (chart_tables(s->chart) == 0 || s->count < 2) {
        return false;
    }
    struct tables t = push_tables(s);
    bool done = best_finish_tier(s, try_candidates(s, &t, orphans == 1, true)) ||
                (orphans == -1 && best_finish_tier(s, try_candidates(s, &t, true, false)));
    lua_pop(s->L, 2);
    return done;
}
