/* Reads an order's details for the shop, and writes the order's JSON for display. The buyer sees
 * all fields. Everyone else sees only the fields on an allowlist, so a new field is hidden by
 * default. */
#include "net/page/shown_order.h"

#include <string.h>

#include "base/json.h"
#include "base/json_read.h"

/* Copies an ID as a NUL-terminated string. An ID that is too long becomes empty. */
static void copy_id(char out[ID_BYTES_MAX + 1], struct span text)
{
    size_t n = text.len <= ID_BYTES_MAX ? text.len : 0;
    memcpy(out, text.data, n);
    out[n] = 0;
}

bool shown_order_read(const struct answer *a, struct shown_order *out)
{
    struct answer_facts facts = facts_read(a->facts);
    copy_id(out->order, facts.order);
    copy_id(out->customer, facts.customer);
    out->held = facts.order_state == FACT_ORDER_HELD;
    out->booked = facts.order_state == FACT_ORDER_BOOKED;
    out->expires_at = facts.expires_ms;
    out->seats = (unsigned)facts.seats;
    return out->order[0] != 0;
}

void shown_order_put_own(struct buf *out, struct span json)
{
    buf_put_str(out, "{\"mine\":true");
    if (json.len > 2) {
        buf_put_u8(out, ',');
        buf_put(out, json.data + 1, json.len - 2);
    }
    buf_put_u8(out, '}');
}

void shown_order_put_public(struct buf *out, struct span json, char *const *fields)
{
    struct json_scan s;
    json_scan_init(&s, json);
    buf_put_u8(out, '{');
    bool ok = fields != NULL && json_next(&s) == JSON_OBJECT;
    while (ok && json_next(&s) == JSON_KEY) {
        char *const *name = fields;
        while (*name != NULL && !span_is(s.text, *name)) {
            name++;
        }
        struct span raw;
        const char *from = s.p;
        ok = json_skip(&s, json_next(&s), from, &raw);
        if (ok && *name != NULL) {
            json_put_key(out, *name);
            buf_put(out, raw.data, raw.len);
        }
    }
    buf_put_u8(out, '}');
    json_scan_free(&s);
}
