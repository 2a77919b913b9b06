/* Renders ledger entries as JSON, for responses, hooks and webhooks. */
#include <string.h>

#include "base/json.h"
#include "policy/response/response_json.h"
#include "store/ledger/entry_rows.h"

static void field_unless_empty(struct buf *out, const char *key, struct span text)
{
    if (text.len > 0) {
        json_field_string(out, key, text);
    }
}

/* Appends a ledger entry's sale lines to `out` as the JSON array "lines". Each sale line covers one
 * combination of event, category and ticket type. This function consumes entry->lines, so that
 * field is empty afterwards. */
static void put_lines(struct buf *out, struct ledger_entry *entry)
{
    struct ledger_line line;
    json_put_key(out, "lines");
    buf_put_u8(out, '[');
    while (ledger_next_line(entry, &line)) {
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_string(out, "event", line.event);
        field_unless_empty(out, "category", line.category);
        field_unless_empty(out, "type", line.type);
        json_field_int(out, "count", line.count);
        json_field_int(out, "amount", line.amount);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}

/* Appends an entry's reference. A chargeback is stored as a refund whose reference ends with a
 * mark, which becomes the field "chargeback". */
static void put_reference(struct buf *out, const struct ledger_entry *entry)
{
    static const char mark[] = " chargeback";
    const size_t mark_len = sizeof mark - 1;
    struct span text = entry->reference;
    if (entry->kind == LEDGER_REFUND && text.len > mark_len &&
        memcmp(text.data + text.len - mark_len, mark, mark_len) == 0) {
        text.len -= mark_len;
        json_field_bool(out, "chargeback", true);
    }
    field_unless_empty(out, "reference", text);
}

void render_ledger_entry(struct buf *out, const struct store *s, uint32_t serial)
{
    struct ledger_entry entry, payment;
    ledger_read(s, serial, &entry);
    buf_put_u8(out, '{');
    json_field_int(out, "entry", serial);
    json_field_string(out, "kind", span_of(ledger_kind_name(entry.kind)));
    json_field_int(out, "at", (int64_t)entry.time_ms);
    json_field_int(out, "recorded_at", (int64_t)entry.recorded_ms);
    json_field_string(out, "order", entry.order);
    field_unless_empty(out, "event", entry.event);
    json_field_int(out, "amount", entry.amount);
    field_unless_empty(out, "currency", entry.currency);
    field_unless_empty(out, "method", entry.method);
    put_reference(out, &entry);
    field_unless_empty(out, "user", entry.user);
    /* If the entry refers to an earlier payment, as a refund does, identify that payment too. */
    if (entry.payment != 0 && entry.payment != serial) {
        ledger_read(s, entry.payment, &payment);
        json_field_int(out, "payment", entry.payment);
        field_unless_empty(out, "payment_reference", payment.reference);
    }
    if (entry.undoes != 0) {
        json_field_int(out, "undoes", entry.undoes);
    }
    if (entry_is_correction(s, &entry)) {
        json_field_bool(out, "correction", true);
    }
    if (entry_is_mistake(s, &entry)) {
        json_field_bool(out, "mistake", true);
    }
    field_unless_empty(out, "other_order", entry.other_order);
    json_field_int(out, "sold", entry.sold);
    if (entry.lines.len > 0) {
        put_lines(out, &entry);
    }
    json_field_int(out, "paid", entry.account.paid);
    json_field_int(out, "refund_owed", entry.account.owed);
    buf_put_u8(out, '}');
}
