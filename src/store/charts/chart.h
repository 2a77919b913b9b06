/* A chart is the immutable seating layout of a venue. Any number of events can share one.
 *
 * Seats are numbered 0..n-1 in chart order: section by section, row by row, and in physical order
 * within each row. This order, not the labels, determines which seats are adjacent. Seats are never
 * adjacent across the end of a row or across an aisle. */
#ifndef USHER_STORE_CHART_H
#define USHER_STORE_CHART_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

enum seat_flags {
    CHART_ACCESSIBLE = 1,
    CHART_COMPANION = 2,
    CHART_RESTRICTED = 4,
    CHART_AISLE_AFTER = 8, /* There is an aisle between this seat and the next. */
};

struct chart;

struct chart_seat {
    struct span label, alias; /* The alias may be empty. */
    uint32_t row;             /* Row number. */
    uint32_t position;        /* Position in the row, starting at 0. */
    uint32_t category;        /* Category number. */
    int32_t table;            /* Table number, or -1. */
    uint8_t flags;
    float x, y;
};

struct chart_row {
    struct span name;
    uint32_t section;
    uint32_t first, count; /* The row's first seat, and its number of seats. */
};

/* A rectangle in the chart's coordinates. */
struct chart_bounds {
    float x_min, x_max, y_min, y_max;
};

struct chart_area {
    struct span name; /* Unique among the chart's seats and areas. */
    uint32_t category, capacity;
};

/* Accessors. They assert that seat, row and other numbers are in range. */
uint32_t chart_seats(const struct chart *c);
uint32_t chart_rows(const struct chart *c);
uint32_t chart_sections(const struct chart *c);
uint32_t chart_categories(const struct chart *c);
uint32_t chart_areas(const struct chart *c);
uint32_t chart_tables(const struct chart *c);
/* Fills `out` with all properties of a seat. The names in `out` point into the chart. */
void chart_seat(const struct chart *c, uint32_t seat, struct chart_seat *out);
struct chart_row chart_row(const struct chart *c, uint32_t row);
struct span chart_section_name(const struct chart *c, uint32_t section);
struct span chart_category_name(const struct chart *c, uint32_t category);
struct span chart_table_name(const struct chart *c, uint32_t table);
struct chart_area chart_area(const struct chart *c, uint32_t area);
/* These functions return single fields of a seat. They are faster than chart_seat(), which matters
 * in searches. A label points into the chart. */
struct span chart_label(const struct chart *c, uint32_t seat);
uint32_t chart_seat_row(const struct chart *c, uint32_t seat);
uint32_t chart_seat_category(const struct chart *c, uint32_t seat);
uint8_t chart_seat_flags(const struct chart *c, uint32_t seat);
/* Returns true if the chart has seat coordinates. In that case every seat's coordinates are valid,
 * including (0, 0). */
bool chart_has_xy(const struct chart *c);
/* Returns the smallest rectangle around a row's seats. The chart must have coordinates. */
struct chart_bounds chart_row_bounds(const struct chart *c, uint32_t row);
/* Returns the number of the seat with this label or alias, or -1. If no label matches exactly, a
 * case-insensitive match is accepted, provided that there is only one. */
int64_t chart_find(const struct chart *c, struct span label);
/* Returns the first address that chart_find() will read for `label`, for prefetching, or NULL. */
const void *chart_label_bucket(const struct chart *c, struct span label);
/* Returns the number of the standing area with this name, or -1. If no name matches exactly, a
 * case-insensitive match is accepted, provided that there is only one. */
int64_t chart_find_area(const struct chart *c, struct span name);
/* Returns the number of the category with this name, or -1. If no name matches exactly, a
 * case-insensitive match is accepted, provided that there is only one. */
int64_t chart_find_category(const struct chart *c, struct span name);
/* Returns an existing label that is one edit away from `label`, for a "did you mean" hint, or an
 * empty span if there is none, or if `label` is empty or longer than NEAREST_BYTES_MAX. */
struct span chart_nearest(const struct chart *c, struct span label);
uint64_t chart_bytes(const struct chart *c); /* Returns the chart's memory use in bytes. */

/* Builds a chart for the add-chart command. Add rows section by section, and seats row by row in
 * physical order. A seat's category and row must be added before the seat. A seat's `position` is
 * ignored, because it follows from the order in which seats are added. If all seats have x = y = 0,
 * the chart has no coordinates. Strings are copied.
 *
 * Each chart_add_*() function returns the number of the new item. On error it adds nothing, sets e
 * and returns -1 (ERR_BADARG for a duplicate or invalid name, or too many items). */
struct chart_builder;
struct chart_builder *chart_builder_new(void);    /* Returns NULL if memory runs out. */
void chart_builder_free(struct chart_builder *b); /* `b` may be NULL. */
/* Makes room for this many seats in an empty builder, which makes adding them faster. */
void chart_builder_expect(struct chart_builder *b, uint32_t seats);
int64_t chart_add_section(struct chart_builder *b, struct span name, struct error *e);
/* Adds a category, or returns the number of the existing category with this name. */
int64_t chart_add_category(struct chart_builder *b, struct span name, struct error *e);
int64_t chart_add_row(struct chart_builder *b, struct span name, uint32_t section, struct error *e);
int64_t chart_add_table(struct chart_builder *b, struct span name, struct error *e);
int64_t chart_add_seat(struct chart_builder *b, const struct chart_seat *seat, struct error *e);
int64_t chart_add_area(struct chart_builder *b, const struct chart_area *area, struct error *e);
/* Appends the encoded chart to out. This is the payload of EFFECT_CHART_PUT. */
int chart_builder_encode(struct chart_builder *b, struct buf *out, struct error *e);

/* Decodes a chart and validates all of it, because the bytes may come from a disk or a peer. The
 * caller frees *out with chart_free(). The chart keeps its own copy of `encoded`. On error, *out is
 * NULL. */
int chart_decode(struct span encoded, struct chart **out, struct error *e);
/* Long work on a chart reports that it is still busy after this many seats. */
#define CHART_BUSY_SEATS 1024
/* Like chart_decode(), and calls `busy` regularly unless it is NULL. */
int chart_decode_busy(struct span encoded, void (*busy)(void *arg), void *arg, struct chart **out,
                      struct error *e);
/* Returns the chart's binary encoding, which the chart owns. */
struct span chart_encoded(const struct chart *c);
void chart_free(struct chart *c); /* `c` may be NULL. */

#endif
