/* Decodes charts and implements their accessors. A chart in memory consists of its encoded form
 * plus lookup structures.
 *
 * The encoded form holds the names of sections, categories, tables, rows and areas. Then come
 * arrays indexed by seat number: label length, category and flags, and, if used, table, x, y and
 * alias length. The texts of the labels and aliases come last.
 *
 * The lookup structures are hash tables of the names, and small arrays of rows, sections,
 * categories, tables and areas. In addition, the row number and the offsets of the label and alias
 * are stored for every 16th seat, as starting points for lookups.
 *
 * Without the optional arrays, a seat takes 8.5 bytes plus its label: 3 in the encoded arrays, 0.5
 * for offsets and row numbers, and 5 in the hash table.
 *
 * The bytes come from a log entry, a snapshot or a peer, so the decoder trusts nothing. It checks
 * each count against the remaining input before allocating, and it rejects every item that the
 * builder rejects.
 *
 * Invariants
 *   1 The rows are contiguous and together contain all seats.
 *   2 The section numbers of the rows never decrease.
 *   3 Labels, aliases and area names are unique, so each name refers to one seat or area.
 *   4 Every category, section and table number is in range.
 *   5 The encoded form has no trailing bytes. */
#include "store/charts/chart.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "store/charts/chart_layout.h"

uint32_t chart_seats(const struct chart *c) { return c->seats; }

uint32_t chart_rows(const struct chart *c) { return c->rows_count; }

uint32_t chart_sections(const struct chart *c) { return c->sections_count; }

uint32_t chart_categories(const struct chart *c) { return c->categories_count; }

uint32_t chart_areas(const struct chart *c) { return c->areas_count; }

uint32_t chart_tables(const struct chart *c) { return c->tables_count; }

/* Returns element `i` of an encoded array of 32-bit floats. */
static float f32_at(const uint8_t *p, uint32_t i)
{
    uint32_t bits = chart_u32(p, i);
    float f;
    memcpy(&f, &bits, sizeof f);
    return f;
}

struct span chart_label(const struct chart *c, uint32_t seat)
{
    ASSERT(seat < c->seats);
    return chart_name(&c->labels, seat);
}

uint32_t chart_seat_row(const struct chart *c, uint32_t seat)
{
    ASSERT(seat < c->seats);
    /* row_marks[i] is the row of seat i * NAMES_STEP. The row to find lies between the rows of the
     * marked seats on either side of `seat`. After the last mark, search up to the last row. */
    uint32_t mark = seat / NAMES_STEP;
    bool is_last_mark = mark == (c->seats - 1) / NAMES_STEP;
    uint32_t low = c->row_marks[mark];
    uint32_t high = is_last_mark ? c->rows_count - 1 : c->row_marks[mark + 1];
    /* Find the last row that starts at or before the seat. That skips empty rows, which start at
     * the same seat as the next row. */
    while (low < high) {
        uint32_t mid = low + (high - low + 1) / 2;
        if (c->rows[mid].first <= seat) {
            low = mid;
        } else {
            high = mid - 1;
        }
    }
    return low;
}

uint32_t chart_seat_category(const struct chart *c, uint32_t seat)
{
    ASSERT(seat < c->seats);
    /* A seat's 16 attribute bits hold its flags (low bits) and its category (high bits). */
    return chart_u16(c->attrs, seat) >> CHART_FLAG_BITS;
}

uint8_t chart_seat_flags(const struct chart *c, uint32_t seat)
{
    ASSERT(seat < c->seats);
    return (uint8_t)(chart_u16(c->attrs, seat) & CHART_FLAG_MASK);
}

bool chart_has_xy(const struct chart *c) { return c->xs != NULL; }

struct chart_bounds chart_row_bounds(const struct chart *c, uint32_t row)
{
    ASSERT(row < c->rows_count && c->row_bounds != NULL);
    return c->row_bounds[row];
}

void chart_seat(const struct chart *c, uint32_t seat, struct chart_seat *out)
{
    ASSERT(seat < c->seats);
    out->label = chart_name(&c->labels, seat);
    out->alias = c->aliases.count > 0 ? chart_name(&c->aliases, seat) : SPAN_EMPTY;
    out->row = chart_seat_row(c, seat);
    out->position = seat - c->rows[out->row].first;
    out->category = chart_seat_category(c, seat);
    /* seat_table holds the table's number plus one, or 0 for no table. In `out`, -1 means no
     * table. */
    out->table = c->seat_table != NULL ? (int32_t)chart_u32(c->seat_table, seat) - 1 : -1;
    out->flags = chart_seat_flags(c, seat);
    out->x = c->xs != NULL ? f32_at(c->xs, seat) : 0;
    out->y = c->ys != NULL ? f32_at(c->ys, seat) : 0;
}

struct chart_row chart_row(const struct chart *c, uint32_t row)
{
    ASSERT(row < c->rows_count);
    const struct chart_row_entry *r = &c->rows[row];
    return (struct chart_row){ r->name, r->section, r->first, r->count };
}

struct span chart_section_name(const struct chart *c, uint32_t section)
{
    ASSERT(section < c->sections_count);
    return c->sections[section];
}

struct span chart_category_name(const struct chart *c, uint32_t category)
{
    ASSERT(category < c->categories_count);
    return c->categories[category];
}

struct span chart_table_name(const struct chart *c, uint32_t table)
{
    ASSERT(table < c->tables_count);
    return c->tables[table];
}

struct chart_area chart_area(const struct chart *c, uint32_t area)
{
    ASSERT(area < c->areas_count);
    return c->areas[area];
}

struct span chart_encoded(const struct chart *c)
{
    return span_make((const char *)c->encoded, c->encoded_len);
}

uint64_t chart_bytes(const struct chart *c) { return c->bytes; }

void chart_free(struct chart *c)
{
    if (c == NULL) {
        return;
    }
    mem_free(c->encoded);
    mem_free(c->labels.marks);
    mem_free(c->aliases.marks);
    mem_free(c->area_names.marks);
    mem_free(c->by_label.slots);
    mem_free(c->by_alias.slots);
    mem_free(c->by_area.slots);
    mem_free(c->row_marks);
    mem_free(c->row_bounds);
    mem_free(c->rows);
    mem_free(c->sections);
    mem_free(c->categories);
    mem_free(c->tables);
    mem_free(c->areas);
    mem_free(c);
}

/* ---- Decoding ---- */

static int fail_corrupt(struct error *e, const char *what)
{
    return error_set(e, ERR_CORRUPT, "chart: %s", what);
}

/* Translates an error code: the result is `to` if `rc` equals `from`, and otherwise `rc`. Stores
 * the result in `e`, which may be NULL, and returns it. The decoder uses this to report a
 * validation error as corruption. */
static int replace_code(struct error *e, int rc, int from, int to)
{
    int code = rc == from ? to : rc;
    if (e != NULL) {
        e->code = code;
    }
    return code;
}

/* Allocates memory for a chart, and adds its size to the total that chart_bytes() reports. */
static void *counted_alloc(struct chart *c, size_t bytes)
{
    c->bytes += bytes;
    return mem_alloc(bytes);
}

/* Reads a count of items. `least` is the minimum size of one item in bytes. Returns false if the
 * count exceeds `max`, or if the remaining input is too short for that many items. */
static bool read_count(struct reader *r, uint64_t max, size_t least, uint32_t *out)
{
    uint64_t n = reader_varint(r);
    if (r->failed || n > max || n > reader_left(r) / least) {
        return false;
    }
    *out = (uint32_t)n;
    return true;
}

/* Decodes a list of section, category or table names into a new array. `count` is the number of
 * names. */
static int read_names(struct chart *c, struct reader *r, uint32_t count, bool may_be_empty,
                      struct span **out, struct error *e)
{
    struct span *names = *out = counted_alloc(c, sizeof *names * count);
    if (names == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    for (uint32_t i = 0; i < count; i++) {
        names[i] = reader_bytes(r);
        if (r->failed || !chart_name_is_valid(names[i], may_be_empty)) {
            return fail_corrupt(e, "invalid section, category or table name");
        }
    }
    return 0;
}

/* Decodes a chart's rows, and checks that they add up to its number of seats. */
static int read_rows(struct chart *c, struct reader *r, struct error *e)
{
    c->rows = counted_alloc(c, sizeof *c->rows * c->rows_count);
    if (c->rows == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    uint64_t seats = 0, section = 0;
    for (uint32_t i = 0; i < c->rows_count; i++) {
        struct chart_row_entry *row = &c->rows[i];
        row->name = reader_bytes(r);
        /* A row's section number is stored as the difference from the previous row's. */
        uint64_t section_delta = reader_varint(r), count = reader_varint(r);
        if (r->failed || section_delta > UINT32_MAX || count > CHART_SEATS_MAX ||
            !chart_name_is_valid(row->name, /* may_be_empty= */ true)) {
            return fail_corrupt(e, "bad row");
        }
        section += section_delta;
        if (section >= c->sections_count || seats + count > c->seats) {
            return fail_corrupt(e, "row out of range");
        }
        row->section = (uint32_t)section;
        row->first = (uint32_t)seats;
        row->count = (uint32_t)count;
        seats += count;
    }
    return seats == c->seats ? 0 : fail_corrupt(e, "the rows do not add up to the number of seats");
}

/* Initializes the name list `n` from an array of name lengths. Each length must be between
 * `shortest` and `longest`. Sets *bytes to the total length of the names. */
static int init_names(struct chart *c, struct chart_names *n, const uint8_t *lens, uint32_t count,
                      unsigned shortest, unsigned longest, uint64_t *bytes, struct error *e)
{
    n->lens = lens;
    n->count = count;
    n->marks = counted_alloc(c, sizeof *n->marks * (count / NAMES_STEP + 1));
    if (n->marks == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    uint64_t at = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* Record the offset of every NAMES_STEP-th name, as a starting point for lookups. */
        if (i % NAMES_STEP == 0) {
            n->marks[i / NAMES_STEP] = (uint32_t)at;
        }
        if (lens[i] < shortest || lens[i] > longest) {
            return fail_corrupt(e, "invalid name length");
        }
        at += lens[i];
    }
    *bytes = at;
    return 0;
}

static void report_busy(const struct chart *c, uint32_t seat)
{
    if ((seat + 1) % CHART_BUSY_SEATS == 0 && c->busy != NULL) {
        c->busy(c->busy_arg);
    }
}

/* Builds the hash index `ix` over the non-empty names. `what` describes the names in error
 * messages. */
static int index_names(struct chart *c, struct chart_index *ix, const struct chart_names *n,
                       const char *what, struct error *e)
{
    uint32_t present = 0;
    for (uint32_t i = 0; i < n->count; i++) {
        present += n->lens[i] > 0;
    }
    if (!chart_index_init(ix, present)) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    c->bytes += sizeof *ix->slots * ix->size;
    for (uint32_t i = 0; i < n->count; i += CHART_BUSY_SEATS) {
        uint32_t end = n->count - i < CHART_BUSY_SEATS ? n->count : i + CHART_BUSY_SEATS;
        report_busy(c, end - 1);
        int rc = chart_index_add_range(ix, n, i, end, what, e);
        if (rc != 0) {
            error_prefix(e, "chart");
            return replace_code(e, rc, ERR_BADARG, ERR_CORRUPT);
        }
    }
    return 0;
}

#define NO_SEAT (-1)

/* Returns true if a seat other than seat number `self` has exactly this name. `n` is the list of
 * the seats' labels or aliases, and `ix` is the hash index of that list. Pass NO_SEAT as `self` to
 * consider all seats. */
static bool other_seat_has_name(const struct chart_index *ix, const struct chart_names *n,
                                struct span name, int64_t self)
{
    int64_t found = chart_index_find(ix, n, name, chart_hash(name)).exact;
    return found >= 0 && found != self;
}

/* Builds the name indexes, and checks that all labels, aliases and area names are valid and
 * unique. */
static int check_names(struct chart *c, struct error *e)
{
    int rc = index_names(c, &c->by_label, &c->labels, "seat", e);
    if (rc == 0 && c->aliases.count > 0) {
        rc = index_names(c, &c->by_alias, &c->aliases, "alias", e);
    }
    if (rc == 0) {
        rc = index_names(c, &c->by_area, &c->area_names, "area", e);
    }
    if (rc != 0) {
        return rc;
    }
    const char *label = c->labels.pool;
    for (uint32_t i = 0; i < c->seats; label += c->labels.lens[i++]) {
        report_busy(c, i);
        if (!text_is_label(span_make(label, c->labels.lens[i]))) {
            return fail_corrupt(e, "bad label");
        }
        struct span alias = c->aliases.count > 0 ? chart_name(&c->aliases, i) : SPAN_EMPTY;
        /* An alias may equal the label of its own seat, but not the label of another seat. */
        if (alias.len > 0 &&
            (!text_is_id(alias) || other_seat_has_name(&c->by_label, &c->labels, alias, i))) {
            return fail_corrupt(e, "bad alias");
        }
    }
    for (uint32_t i = 0; i < c->areas_count; i++) {
        struct span name = c->areas[i].name;
        /* An area's name must differ from the label and alias of every seat. */
        if (!text_is_label(name) || other_seat_has_name(&c->by_label, &c->labels, name, NO_SEAT) ||
            other_seat_has_name(&c->by_alias, &c->aliases, name, NO_SEAT)) {
            return fail_corrupt(e, "bad area name");
        }
    }
    return 0;
}

static int measure_rows(struct chart *c, struct error *e)
{
    c->row_bounds = counted_alloc(c, sizeof *c->row_bounds * (c->rows_count + 1));
    if (c->row_bounds == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    for (uint32_t r = 0; r < c->rows_count; r++) {
        struct chart_bounds box = { INFINITY, -INFINITY, INFINITY, -INFINITY };
        for (uint32_t i = c->rows[r].first; i < c->rows[r].first + c->rows[r].count; i++) {
            float x = f32_at(c->xs, i), y = f32_at(c->ys, i);
            box =
                (struct chart_bounds){ x < box.x_min ? x : box.x_min, x > box.x_max ? x : box.x_max,
                                       y < box.y_min ? y : box.y_min,
                                       y > box.y_max ? y : box.y_max };
        }
        c->row_bounds[r] = box;
    }
    return 0;
}

/* Validates the seats' attributes and the category names, and builds the index from seat numbers to
 * rows. */
static int check_seats(struct chart *c, struct error *e)
{
    for (uint32_t i = 0; i < c->seats; i++) {
        report_busy(c, i);
        /* Reject an unknown category, an unknown table, or a coordinate that is not finite. In
         * seat_table, 0 means no table and the tables are numbered from 1 to `tables_count`. */
        if (chart_seat_category(c, i) >= c->categories_count ||
            (c->seat_table != NULL && chart_u32(c->seat_table, i) > c->tables_count) ||
            (c->xs != NULL && (!isfinite(f32_at(c->xs, i)) || !isfinite(f32_at(c->ys, i))))) {
            return fail_corrupt(e, "bad seat");
        }
    }
    for (uint32_t i = 0; i < c->categories_count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            if (span_eq(c->categories[i], c->categories[j])) {
                return fail_corrupt(e, "duplicate category");
            }
        }
    }
    /* Record the row of every NAMES_STEP-th seat, as a starting point for lookups. */
    c->row_marks = counted_alloc(c, sizeof *c->row_marks * (c->seats / NAMES_STEP + 1));
    if (c->row_marks == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    uint32_t row = 0;
    for (uint32_t i = 0; i < c->seats; i += NAMES_STEP) {
        while (c->rows[row].first + c->rows[row].count <= i) {
            row++;
        }
        c->row_marks[i / NAMES_STEP] = row;
    }
    return c->xs != NULL ? measure_rows(c, e) : 0;
}

static int read_areas(struct chart *c, struct reader *r, struct error *e)
{
    c->areas = counted_alloc(c, sizeof *c->areas * c->areas_count);
    /* The encoding has the lengths of all names (one byte each), then each area's category and
     * capacity, and then the names. */
    const uint8_t *lens = reader_raw(r, c->areas_count);
    if (c->areas == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    if (lens == NULL) {
        return fail_corrupt(e, "truncated");
    }
    for (uint32_t i = 0; i < c->areas_count; i++) {
        uint64_t category = reader_varint(r), capacity = reader_varint(r);
        if (r->failed || category >= c->categories_count || capacity == 0 ||
            capacity > CHART_AREA_CAPACITY_MAX) {
            return fail_corrupt(e, "bad area");
        }
        c->areas[i].category = (uint32_t)category;
        c->areas[i].capacity = (uint32_t)capacity;
    }
    uint64_t bytes = 0;
    int rc = init_names(c, &c->area_names, lens, c->areas_count, /* shortest= */ 1,
                        SEAT_LABEL_BYTES_MAX, &bytes, e);
    if (rc != 0) {
        return rc;
    }
    c->area_names.pool = (const char *)reader_raw(r, (size_t)bytes);
    if (r->failed) {
        return fail_corrupt(e, "truncated");
    }
    for (uint32_t i = 0; i < c->areas_count; i++) {
        c->areas[i].name = chart_name(&c->area_names, i);
    }
    return 0;
}

/* Reads the per-seat arrays and the texts of the labels and aliases. The CHART_HAS_* flags in `has`
 * specify which optional arrays are present. */
static int read_seats(struct chart *c, struct reader *r, unsigned has, struct error *e)
{
    uint64_t labels_bytes = 0, aliases_bytes = 0;
    /* Per seat: the label's length (1 byte), the attributes (2 bytes), and optionally the table, x
     * and y (4 bytes each) and the alias's length (1 byte). The texts follow at the end. */
    const uint8_t *lens = reader_raw(r, c->seats);
    c->attrs = reader_raw(r, (size_t)c->seats * 2);
    c->seat_table = has & CHART_HAS_TABLES ? reader_raw(r, (size_t)c->seats * 4) : NULL;
    c->xs = has & CHART_HAS_XY ? reader_raw(r, (size_t)c->seats * 4) : NULL;
    c->ys = has & CHART_HAS_XY ? reader_raw(r, (size_t)c->seats * 4) : NULL;
    const uint8_t *alias_lens = has & CHART_HAS_ALIASES ? reader_raw(r, c->seats) : NULL;
    if (r->failed) {
        return fail_corrupt(e, "truncated");
    }
    int rc = init_names(c, &c->labels, lens, c->seats, /* shortest= */ 1, SEAT_LABEL_BYTES_MAX,
                        &labels_bytes, e);
    if (rc == 0 && alias_lens != NULL) {
        rc = init_names(c, &c->aliases, alias_lens, c->seats, /* shortest= */ 0, ID_BYTES_MAX,
                        &aliases_bytes, e);
    }
    if (rc != 0) {
        return rc;
    }
    c->labels.pool = (const char *)reader_raw(r, (size_t)labels_bytes);
    c->aliases.pool = (const char *)reader_raw(r, (size_t)aliases_bytes);
    return r->failed || reader_left(r) != 0 ? fail_corrupt(e, "wrong length") : 0;
}

/* Decodes and validates c->encoded, and builds the chart's lookup structures. */
static int decode_parts(struct chart *c, struct error *e)
{
    struct reader r;
    reader_init(&r, c->encoded, c->encoded_len);
    if (reader_u8(&r) != CHART_FORMAT) {
        return fail_corrupt(e, "unknown format");
    }
    unsigned has = reader_u8(&r);
    /* Reject unknown flags in `has`, and read the counts. An encoded seat, row or area takes at
     * least 3 bytes, and a section, category or table takes at least 1. read_count() uses these
     * sizes to reject a count that is too large for the remaining input. */
    if (has > (CHART_HAS_XY | CHART_HAS_ALIASES | CHART_HAS_TABLES) ||
        !read_count(&r, CHART_SEATS_MAX, 3, &c->seats) ||
        !read_count(&r, CHART_SEATS_MAX, 3, &c->rows_count) ||
        !read_count(&r, CHART_SEATS_MAX, 1, &c->sections_count) ||
        !read_count(&r, CHART_CATEGORIES_MAX, 1, &c->categories_count) ||
        !read_count(&r, CHART_SEATS_MAX, 1, &c->tables_count) ||
        !read_count(&r, CHART_AREAS_MAX, 3, &c->areas_count)) {
        return fail_corrupt(e, "bad count");
    }
    int rc = read_names(c, &r, c->sections_count, /* may_be_empty= */ true, &c->sections, e);
    if (rc == 0) {
        rc = read_names(c, &r, c->categories_count, /* may_be_empty= */ false, &c->categories, e);
    }
    if (rc == 0) {
        rc = read_names(c, &r, c->tables_count, /* may_be_empty= */ true, &c->tables, e);
    }
    if (rc == 0) {
        rc = read_rows(c, &r, e);
    }
    if (rc == 0) {
        rc = read_areas(c, &r, e);
    }
    if (rc == 0) {
        rc = read_seats(c, &r, has, e);
    }
    if (rc == 0) {
        rc = check_seats(c, e);
    }
    return rc == 0 ? check_names(c, e) : rc;
}

int chart_decode(struct span encoded, struct chart **out, struct error *e)
{
    return chart_decode_busy(encoded, NULL, NULL, out, e);
}

int chart_decode_busy(struct span encoded, void (*busy)(void *arg), void *arg, struct chart **out,
                      struct error *e)
{
    *out = NULL;
    struct chart *c = mem_zalloc(sizeof *c);
    if (c == NULL) {
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    c->bytes = sizeof *c + encoded.len;
    c->encoded = mem_alloc(encoded.len);
    c->encoded_len = encoded.len;
    if (c->encoded == NULL) {
        chart_free(c);
        return error_set(e, ERR_NOMEM, "chart: out of memory");
    }
    if (encoded.len > 0) {
        memcpy(c->encoded, encoded.data, encoded.len);
    }
    c->busy = busy;
    c->busy_arg = arg;
    int rc = decode_parts(c, e);
    if (rc != 0) {
        chart_free(c);
        return rc;
    }
    *out = c;
    return 0;
}
