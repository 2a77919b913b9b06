/* The in-memory layout of a chart. Private to chart.c, chart_find.c and chart_build.c. */
#ifndef USHER_STORE_CHART_LAYOUT_H
#define USHER_STORE_CHART_LAYOUT_H

#include "store/charts/chart.h"

#define CHART_FORMAT 1

/* Flags in an encoded chart that show which optional arrays it contains. */
enum { CHART_HAS_XY = 1, CHART_HAS_ALIASES = 2, CHART_HAS_TABLES = 4 };

/* A seat's category and flags are packed into 16 bits as category << 4 | flags. */
#define CHART_FLAG_BITS 4
#define CHART_FLAG_MASK 0x0fu

/* struct chart_names is a compact array of short strings. It stores a one-byte length for each
 * string, and one offset per NAMES_STEP strings, so the overhead is 1.25 bytes per string. */
#define NAMES_STEP 16
struct chart_names {
    const char *pool;
    const uint8_t *lens;
    uint32_t *marks; /* The offset in `pool` of every 16th name, starting with the first. */
    uint32_t count;
};

/* struct chart_index is a hash table with linear probing over a chart_names. Names are hashed with
 * ASCII letters in lower case, so one table serves both exact and case-insensitive lookups. A slot
 * holds 12 bits of the hash, and the name's number + 1 in its low 20 bits. An empty slot is 0. */
#define INDEX_NUMBER_BITS 20
#define INDEX_NUMBER_MASK ((1u << INDEX_NUMBER_BITS) - 1)
struct chart_index {
    uint32_t *slots;
    uint32_t size;
};

/* The result of a name lookup: the exact match, and the names that differ only in case. */
struct chart_match {
    /* `exact` is the number of the name that matches exactly. `folded` is the number of a name that
     * differs only in case (the last one found). Each is -1 if there is no such name. */
    int64_t exact, folded;
    uint32_t folded_count;
};

struct chart_row_entry {
    struct span name;
    uint32_t section, first, count;
};

struct chart {
    /* The encoded chart, which this struct owns. The names and arrays below point into it. */
    uint8_t *encoded;
    size_t encoded_len;
    void (*busy)(void *arg); /* Only for chart_decode_busy(). It may be NULL. */
    void *busy_arg;
    uint32_t seats, rows_count, sections_count, categories_count, areas_count, tables_count;
    const uint8_t *attrs; /* Category and flags, one u16 per seat. */
    /* One u32 per seat, which holds the number of the seat's table plus 1. NULL if there are no
     * tables. */
    const uint8_t *seat_table;
    const uint8_t *xs, *ys; /* Coordinates, one f32 per seat. NULL if the chart has none. */
    struct chart_names labels, aliases, area_names;
    struct chart_index by_label, by_alias, by_area;
    uint32_t *row_marks; /* Row numbers of seats 0, 16, 32, and so on. */
    struct chart_row_entry *rows;
    struct chart_bounds *row_bounds; /* NULL if the chart has no coordinates. */
    struct span *sections, *categories, *tables;
    struct chart_area *areas;
    uint64_t bytes;
};

static inline uint32_t chart_u16(const uint8_t *p, uint32_t i)
{
    p += (size_t)i * 2;
    return (uint32_t)(p[0] | (p[1] << 8));
}

static inline uint32_t chart_u32(const uint8_t *p, uint32_t i)
{
    p += (size_t)i * 4;
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static inline struct span chart_name(const struct chart_names *n, uint32_t i)
{
    uint32_t at = n->marks[i / NAMES_STEP];
    for (uint32_t j = i & ~(uint32_t)(NAMES_STEP - 1); j < i; j++) {
        at += n->lens[j];
    }
    return (struct span){ n->pool + at, n->lens[i] };
}

/* Returns the case-insensitive hash of a name. */
uint64_t chart_hash(struct span name);
/* Allocates an index for n names. Returns false if out of memory. */
bool chart_index_init(struct chart_index *ix, uint32_t n);
/* Adds the name at position `number` of `names` to the index. Returns ERR_BADARG if it is a
 * duplicate, if too many names differ from it only in case, or if too many names collide with it.
 * `what` describes the name in the error message. */
int chart_index_add(struct chart_index *ix, const struct chart_names *names, uint32_t number,
                    const char *what, struct error *e);
/* Like chart_index_add() for each name that is not empty, from position `from` up to `to`. */
int chart_index_add_range(struct chart_index *ix, const struct chart_names *names, uint32_t from,
                          uint32_t to, const char *what, struct error *e);
/* Looks up a name in a hash table. `hash` is chart_hash(name). The result has these fields:
 * - `exact`: the position of the name in `names`, or -1 if there is no exact match.
 * - `folded`: the position of a name that differs only in case, or -1.
 * - `folded_count`: how many names differ only in case.
 * The last two fields are reliable only if there is no exact match. */
struct chart_match chart_index_find(const struct chart_index *ix, const struct chart_names *names,
                                    struct span name, uint64_t hash);

/* Returns true if `name` is valid for a section, row, table or category: UTF-8 text of at most
 * ID_BYTES_MAX bytes, without control characters. The builder and the decoder both use it, so they
 * accept the same names. */
bool chart_name_is_valid(struct span name, bool may_be_empty);

#endif
