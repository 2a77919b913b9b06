/* Computes the amounts of items, and renders them as JSON. */
#include "policy/objects/orders/items.h"

#include <stddef.h>
#include <string.h>

#include "base/json.h"
#include "policy/objects/orders/terms.h"

void item_line(const struct sold_item *item, struct bill_line *out)
{
    int64_t price = item->price * item->count, net = price, whole = BILL_FULL_RATE;
    memset(out, 0, offsetof(struct bill_line, taxes));
    out->kind = BILL_ITEM;
    out->flags = (item->flags & ITEM_NOT_REFUNDABLE ? BILL_NOT_REFUNDABLE : 0u) |
                 (item->flags & ITEM_GIFT_CARD ? BILL_LIABILITY : 0u);
    out->text[BILL_EVENT] = item->event;
    out->text[BILL_TEXT] = item->text;
    out->text[BILL_SOURCE] = item->source;
    out->text[BILL_ITEM_ID] = item->id;
    out->count = item->count;
    out->amount = price;
    out->taxes_count = item->taxes_count;
    for (uint32_t i = 0; i < item->taxes_count; i++) {
        whole += item->taxes[i].included ? item->taxes[i].rate : 0;
    }
    for (uint32_t i = 0; i < item->taxes_count; i++) {
        const struct item_tax *tax = &item->taxes[i];
        int64_t amount = proportion(price, tax->rate, tax->included ? whole : BILL_FULL_RATE);
        out->taxes[i] = (struct bill_tax){ tax->name, tax->rate, tax->included, price, amount };
        out->amount += tax->included ? 0 : amount;
        net -= tax->included ? amount : 0;
    }
    for (uint32_t i = 0; i < item->taxes_count; i++) {
        out->taxes[i].base = out->taxes[i].included ? net : price;
    }
}

int64_t items_total(struct span items, unsigned flags)
{
    struct sold_item item;
    struct bill_line line;
    int64_t total = 0;
    while (items.len > 0 && sold_item_next(&items, &item)) {
        item_line(&item, &line);
        total += (item.flags & flags) == flags ? line.amount : 0;
    }
    return total;
}

static void put_tax(struct buf *out, const struct bill_tax *tax)
{
    json_put_comma(out);
    buf_put_u8(out, '{');
    json_field_string(out, "name", tax->name);
    json_put_key(out, "percent");
    buf_printf(out, "%.6g", tax->rate / 1000.0);
    json_field_bool(out, "included", tax->included);
    json_field_int(out, "base", tax->base);
    json_field_int(out, "amount", tax->amount);
    buf_put_u8(out, '}');
}

static void put_item(struct buf *out, const struct sold_item *item)
{
    struct bill_line line;
    item_line(item, &line);
    json_put_comma(out);
    buf_put_u8(out, '{');
    json_field_string(out, "item", item->id);
    json_field_string(out, "text", item->text);
    if (item->event.len > 0) {
        json_field_string(out, "event", item->event);
    }
    json_field_int(out, "count", item->count);
    json_field_int(out, "price", item->price);
    json_field_int(out, "total", line.amount);
    json_field_string(out, "source", item->source);
    json_field_bool(out, "refundable", (item->flags & ITEM_NOT_REFUNDABLE) == 0);
    if (item->flags & ITEM_GIFT_CARD) {
        json_field_bool(out, "gift_card", true);
    }
    json_put_key(out, "taxes");
    buf_put_u8(out, '[');
    for (uint32_t i = 0; i < line.taxes_count; i++) {
        put_tax(out, &line.taxes[i]);
    }
    buf_put_str(out, "]}");
}

void items_put_json(struct buf *out, struct span items)
{
    struct sold_item item;
    buf_put_u8(out, '[');
    while (sold_item_next(&items, &item)) {
        put_item(out, &item);
    }
    buf_put_u8(out, ']');
}
