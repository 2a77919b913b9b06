/* Writes a seating chart's layout as JSON. Seating plans use arbitrary units, such as pixels or
 * meters, so coordinates are scaled to make the typical distance between adjacent seats 1. */
#include "net/page/layout_json.h"

#include <math.h>
#include <stdlib.h>

#include "base/json.h"

#define SAMPLES_MAX 4096

static int compare_floats(const void *a, const void *b)
{
    float x = *(const float *)a, y = *(const float *)b;
    return (x > y) - (x < y);
}

/* Returns the median distance between adjacent seats in a row, or 1 if the chart has no
 * coordinates. */
static float seat_width(const struct chart *c)
{
    float samples[SAMPLES_MAX];
    size_t count = 0;
    uint32_t seats = chart_seats(c), step = seats / SAMPLES_MAX + 1;
    struct chart_seat seat, next;
    for (uint32_t i = 0; chart_has_xy(c) && i + 1 < seats; i += step) {
        chart_seat(c, i, &seat);
        chart_seat(c, i + 1, &next);
        float d = hypotf(next.x - seat.x, next.y - seat.y);
        if (seat.row == next.row && (seat.flags & CHART_AISLE_AFTER) == 0 && d > 0) {
            samples[count++] = d;
        }
    }
    if (count == 0) {
        return 1;
    }
    qsort(samples, count, sizeof *samples, compare_floats);
    return samples[count / 2];
}

/* Appends one seat as a JSON object. Its coordinates are divided by `width`, the typical distance
 * between seats. */
static void put_seat(struct buf *out, const struct chart *c, uint32_t number, float width)
{
    static const struct {
        const char *name;
        int flag;
    } flags[] = { { "accessible", CHART_ACCESSIBLE },
                  { "companion", CHART_COMPANION },
                  { "restricted", CHART_RESTRICTED },
                  { "aisle_after", CHART_AISLE_AFTER } };
    struct chart_seat seat;
    chart_seat(c, number, &seat);
    json_put_comma(out);
    buf_put_u8(out, '{');
    json_field_string(out, "seat", seat.label);
    json_field_string(out, "category", chart_category_name(c, seat.category));
    buf_printf(out, ",\"x\":%.5g,\"y\":%.5g", (double)(seat.x / width), (double)(seat.y / width));
    if (seat.table >= 0) {
        json_field_string(out, "table", chart_table_name(c, (uint32_t)seat.table));
    }
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if ((seat.flags & flags[i].flag) != 0) {
            json_field_bool(out, flags[i].name, true);
        }
    }
    buf_put_u8(out, '}');
}

/* Appends the JSON member "areas", which lists the chart's standing areas. */
static void put_areas(struct buf *out, const struct chart *c)
{
    json_put_key(out, "areas");
    buf_put_u8(out, '[');
    for (uint32_t i = 0; i < chart_areas(c); i++) {
        struct chart_area area = chart_area(c, i);
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_string(out, "area", area.name);
        json_field_string(out, "category", chart_category_name(c, area.category));
        json_field_int(out, "capacity", area.capacity);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}

/* Appends the JSON from which the seat map draws a chart: its rows, seats and standing areas.
 * `levels` is the optional JSON that says which sections are drawn side by side. */
void layout_json_put(struct buf *out, const struct chart *c, struct span levels)
{
    float width = seat_width(c);
    buf_put_str(out, "{\"rows\":[");
    for (uint32_t r = 0; r < chart_rows(c); r++) {
        struct chart_row row = chart_row(c, r);
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_string(out, "row", row.name);
        json_field_string(out, "section", chart_section_name(c, row.section));
        json_put_key(out, "seats");
        buf_put_u8(out, '[');
        for (uint32_t i = 0; i < row.count; i++) {
            put_seat(out, c, row.first + i, width);
        }
        buf_put_str(out, "]}");
    }
    buf_put_u8(out, ']');
    put_areas(out, c);
    json_field_bool(out, "coordinates", chart_has_xy(c));
    if (levels.len > 0) {
        json_put_key(out, "levels");
        buf_put(out, levels.data, levels.len);
    }
    buf_put_u8(out, '}');
}
