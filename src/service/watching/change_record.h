/* A change record lists the seats that one log entry changed in one event. It is a compact binary
 * form, because most changes are never read, and is converted to JSON on demand. */
#ifndef USHER_SERVICE_CHANGE_RECORD_H
#define USHER_SERVICE_CHANGE_RECORD_H

#include "store/store.h"

/* A status change of a seat or standing area. The seat or area is identified by its name instead of
 * its number, because the seating chart may no longer exist when the record is read. */
struct place_change {
    struct span name;
    uint32_t count; /* Number of standing tickets for an area, or 0 for a seat. */
    uint8_t from, to;
};

/* Appends the status change of one seat or standing area to an encoded change record. */
void change_record_put(struct buf *record, const struct place_change *c);
/* Appends that the event has got the chart with this ID. */
void change_record_put_chart(struct buf *record, struct span chart);
/* Appends the record as JSON: {"event":"1","index":42,"changes":[...]} */
void change_record_json(struct buf *out, struct span event, uint64_t index, struct span record,
                        bool removed);
/* Estimates the size of a change record as JSON, given the size of its binary encoding. */
size_t change_text_bytes(size_t record_bytes);

#endif
