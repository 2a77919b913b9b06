/* The search state of tx:best, shared by best.c (arguments and results), best_search.c and
 * best_tables.c (enumerating blocks) and best_judge.c (evaluating them). */
#ifndef USHER_POLICY_BEST_H
#define USHER_POLICY_BEST_H

#include "policy/rules/rules.h"
#include "policy/search/best_order.h"

/* The maximum number of events in one search. The party gets the same seats at every event, as on
 * the legs of a train journey. */
#define BEST_EVENTS_MAX 32

/* The flags of a seat during a search. SEAT_OK means that the seat may be chosen, and SEAT_OPEN
 * that it is free. SEAT_CHECKED means that the policy's per-seat rules have been run on it. */
enum { SEAT_OK = 1, SEAT_OPEN = 2, SEAT_CHECKED = 4 };

struct search {
    lua_State *L;
    const struct chart *chart;
    const struct event *event[BEST_EVENTS_MAX];
    uint32_t events, count;
    /* The number of events for which tx:best returns seats. The events in the option `also` are not
     * counted. The same seats must be free at those events, and the rules check them too. */
    uint32_t returned_events;
    uint8_t *seat;        /* The SEAT_ flags of each seat. */
    bool seat_rules;      /* The policy has rules that check individual seats. */
    bool verb_has_rules;  /* The policy has rules for this action (take or reseat). */
    bool priced;          /* A ruleset has a price function. Such a function can reject seats. */
    bool use_accessible;  /* This pass includes wheelchair and companion seats. */
    bool accessible_seen; /* A wheelchair or companion seat was skipped. */
    bool split;           /* The party may be split into groups. */
    bool single_seen;     /* Some block would have left an isolated free seat. */
    int ask; /* Stack index of the table that describes the request to per-seat rules. */
    /* `score` is the stack index of the score function. `scored` is the stack index of the list of
     * scored blocks, in which each item is {score, the block's seat numbers packed in a string}.
     * Both are 0 if there is no score function. */
    int score, scored;
    struct span customer;
    struct span metadata; /* The new order's metadata as JSON text, or empty. */
    uint64_t until_ms;    /* The hold's expiry time, or 0 for a booking. */
    enum verb verb;       /* VERB_TAKE or VERB_RESEAT. */
    int order_index;      /* Stack index of the order being reseated, or 0. */
    /* The ticket type of each of the `count` people, or NULL if unknown. */
    const struct span *types;
    const struct places *leaves;      /* The seats that the moved order gives up, or NULL. */
    const struct places *before;      /* The order's current tickets, or NULL without an order. */
    const struct places *kept_places; /* The tickets that the order keeps, or NULL. */
    unsigned tried, tries_max;        /* Number of blocks tried, and its limit. */
    /* Number of seats checked by the policy's per-seat rules, and its limit. */
    unsigned seats_checked, seats_checked_max;
    uint32_t *block; /* The current candidate's `count` seat numbers. */
    bool found;
    bool limit_reached;
    bool has_tries;          /* The caller gave `tries`. */
    bool is_sampling;        /* See best_sample_rows(). */
    int block_rejections;    /* Stack index of {rule name = number of blocks rejected}. */
    int seat_rejections;     /* Stack index of {rule name = number of seats rejected}. */
    int denial;              /* Stack index of the error from the first block that was rejected. */
    unsigned rejected;       /* Number of blocks rejected. */
    struct best_order order; /* The order in which blocks of seats are tried. */
    bool has_ranking;        /* The caller gave a `score`. */
    bool by_table_size;      /* Smaller tables come before larger ones. */
    bool avoids_singles;     /* Isolated free seats are allowed, but only in a later tier. */
    /* A heap of the blocks of seats that the current search stage can try, with the best block on
     * top. A BEST_FRONT search scans row by row and does not use the heap. */
    struct best_block *heap;
};

/* Returns true if seat `i` may be part of a block of seats. Wheelchair and companion seats are
 * usable only if s->use_accessible is set. Skipping such a seat sets s->accessible_seen. */
static inline bool best_is_usable(struct search *s, uint32_t i)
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

/* Evaluates the `seat` rules for each seat in [first, end), skipping seats that were checked
 * before. Returns false if this call rejects a seat. */
bool best_check_seats(struct search *s, uint32_t first, uint32_t end);
/* Returns the description of a request for these seats (struct ask), exactly as tx:book or
 * tx:move would pass it to the rules. `seats` lists all seats that the order would have, and
 * `gains` lists only the added ones. */
struct ask best_ask(const struct search *s, const struct places *seats, const struct places *gains);
/* Pushes the search's current candidate block as a Lua list of seats. If the search returns seats
 * at several events, the list repeats the block for each event. [-0, +1] */
void best_push_block(const struct search *s);
/* Tries the candidate block of seats in s->block. Without a score function, the block is checked
 * against the rules at once. With a score function, the block is scored and saved, and
 * best_finish_tier() checks it later. Returns true if the search is over. */
bool best_try(struct search *s);
/* Finishes one tier (stage) of the search. If the search uses a score function, tries the collected
 * blocks of seats, highest score first. Returns true if a block is accepted, or if `search_over` is
 * already true. */
bool best_finish_tier(struct search *s, bool search_over);
/* Counts one rejected seat for the rule whose name is on top of the stack. [-0, +0] */
void best_count_rejected_seat(const struct search *s);
/* Searches for the best seats in stages, each of which accepts worse seats than the one before (see
 * best.c). Returns true if a block was found or the limit on tries was reached. `orphans`
 * determines whether the block may leave isolated free seats: 1 allows them, 0 forbids them, and -1
 * avoids them if possible. */
bool best_search(struct search *s, int orphans);
/* Continues a search that has used up its tries, with one block in each category of each row. Rules
 * and prices tend to exclude whole rows and categories, which can have any number of blocks. */
void best_sample_rows(struct search *s, int orphans);
/* Returns the number of a seat's table, or -1. */
int32_t best_table_of(const struct chart *c, uint32_t seat);
/* Returns the key of struct best_block that ranks by a table's size, and then by `rank`. */
static inline double best_table_key(uint32_t table_size, uint32_t rank)
{
    return (double)table_size * ((double)UINT32_MAX + 1) + rank;
}
/* The stage of best_search() that tries seats at one table which are not adjacent. [-0, +0] */
bool best_search_tables(struct search *s, int orphans);
/* The stage of best_search() that gives each group of a split party any seats at one table.
 * [-0, +0] */
bool best_split_over_tables(struct search *s, int orphans);
/* Returns how many people of a party to seat in a run of `run_len` adjacent free seats. `unseated`
 * is the number of people who still need a seat. Nobody may end up sitting alone, so the result is
 * never 1 and never leaves exactly one person unseated. It is 0 if no size is suitable. If
 * `avoid_single` is true, the run must not be left with exactly one free seat. */
uint32_t best_group_size(uint32_t run_len, uint32_t unseated, bool avoid_single);

#endif
