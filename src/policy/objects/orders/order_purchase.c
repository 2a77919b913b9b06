/* Reads an order's booking time and refunds from its note. */
#include "policy/objects/orders/order_purchase.h"

#include <string.h>

#include "base/json_read.h"
#include "policy/policy.h"

static bool mentions(struct span note, const char *word)
{
    return memmem(note.data, note.len, word, strlen(word)) != NULL;
}

static void read_note(struct span note, struct purchase *out)
{
    /* Most notes contain only charges. Skip parsing those, because this runs for every response. */
    if (!mentions(note, "booked_at") && !mentions(note, "refunds")) {
        return;
    }
    struct json_scan scan;
    json_scan_init(&scan, note);
    bool more = json_next(&scan) == JSON_OBJECT;
    while (more && json_next(&scan) == JSON_KEY) {
        bool time = span_is(scan.text, "booked_at"), refunds = span_is(scan.text, "refunds");
        const char *from = scan.p;
        enum json_token first = json_next(&scan);
        struct span raw;
        if (time && first == JSON_INT && scan.integer > 0) {
            out->booked_ms = (uint64_t)scan.integer;
        }
        more = json_skip(&scan, first, from, &raw);
        if (more && refunds && first == JSON_LIST) {
            out->refunds = raw;
        }
    }
    json_scan_free(&scan);
}

void order_purchase(const struct store *s, const struct order *o, struct purchase *out)
{
    char key[POLICY_NOTE_KEY_BYTES];
    struct span note;
    *out = (struct purchase){ 0 };
    if (o->status != ORDER_BOOKED && o->status != ORDER_CANCELLED) {
        return;
    }
    /* Under the default policy, a directly booked and unchanged order has neither field in its
     * note. Skipping the lookup speeds up bookings. */
    if ((o->policy != 0 || o->changed_ms != o->first_held_ms) &&
        store_kv(s, policy_note_key(order_id(o), key), &note)) {
        read_note(note, out);
    }
    if (out->booked_ms == 0 && o->status == ORDER_BOOKED) {
        out->booked_ms = o->changed_ms;
    }
}
