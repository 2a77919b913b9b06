/* Encodes change records and converts them to JSON.
 *
 * A record is a sequence of changed seats and areas. Each starts with a byte that holds the old
 * status (bits 0-1), the new status (bits 2-3) and the AREA flag. The name follows, with a varint
 * length. An area also has a varint count of standing tickets. A new chart is the byte CHART and
 * its ID. */
#include "service/watching/change_record.h"

#include "base/json.h"

#define AREA  (1u << 4)
#define CHART (1u << 5)

void change_record_put(struct buf *record, const struct place_change *c)
{
    unsigned area = c->count > 0 ? AREA : 0;
    /* One byte holds the old status (bits 0-1), the new status (bits 2-3) and the AREA flag. */
    buf_put_u8(record, (uint8_t)(c->from | (unsigned)c->to << 2 | area));
    buf_put_span(record, c->name);
    if (area != 0) {
        buf_put_varint(record, c->count);
    }
}

void change_record_put_chart(struct buf *record, struct span chart)
{
    buf_put_u8(record, CHART);
    buf_put_span(record, chart);
}

/* Decodes one changed seat or area from a change record, and appends it as a JSON object. */
static void put_place(struct buf *out, uint8_t head, struct reader *r)
{
    int old_status = head & 3, new_status = (head >> 2) & 3;
    struct span name = reader_bytes(r);
    struct span status = span_of(seat_status_name(new_status));
    json_put_comma(out);
    buf_put_u8(out, '{');
    if (head & AREA) {
        json_field_string(out, "area", name);
        json_field_string(out, "status", status);
        json_field_int(out, "count", (int64_t)reader_varint(r));
        json_field_string(out, "was", span_of(seat_status_name(old_status)));
    } else {
        json_field_string(out, "seat", name);
        json_field_string(out, "status", status);
    }
    buf_put_u8(out, '}');
}

void change_record_json(struct buf *out, struct span event, uint64_t index, struct span record,
                        bool removed)
{
    struct reader r;
    struct span chart = SPAN_EMPTY;
    reader_init(&r, record.data, record.len);
    buf_put_u8(out, '{');
    json_field_string(out, "event", event);
    json_field_int(out, "index", (int64_t)index);
    json_put_key(out, "changes");
    buf_put_u8(out, '[');
    while (reader_left(&r) > 0 && !r.failed) {
        uint8_t head = reader_u8(&r);
        if (head == CHART) {
            chart = reader_bytes(&r);
        } else {
            put_place(out, head, &r);
        }
    }
    buf_put_u8(out, ']');
    if (chart.len > 0) {
        json_field_string(out, "chart", chart);
    }
    buf_put_str(out, removed ? ",\"removed\":true}" : "}");
}

size_t change_text_bytes(size_t record_bytes)
{
    /* A change is roughly RATIO times larger in JSON than in binary. The JSON object that encloses
     * the list of changes adds HEAD bytes. */
    enum { HEAD = 48, RATIO = 5 };
    return HEAD + record_bytes * RATIO;
}
