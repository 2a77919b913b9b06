/* Finds the email addresses in stored data. See mentions.h. */
#include "script/queries/mentions.h"

#include <string.h>

#include "base/json_read.h"
#include "base/text.h"
#include "sandbox/email_address.h"
#include "store/order_fields.h"

static bool contains(struct span text, const char *part)
{
    return text.len > 0 && memmem(text.data, text.len, part, strlen(part)) != NULL;
}

static void add_address(struct buf *list, struct span address)
{
    char space[EMAIL_TEXT_BYTES_MAX];
    struct span normal = email_normal(address, space);
    buf_put(list, normal.data, normal.len);
    buf_put_u8(list, '\n');
}

static void add_text(struct buf *list, struct span text)
{
    if (!contains(text, "@")) {
        return;
    }
    add_address(list, text); /* Some spellings look like an address only in their normal form. */
    for (struct span rest = text, found; (found = text_next_address(&rest)).len > 0;) {
        if (found.len < text.len) {
            add_address(list, found);
        }
    }
}

static void add_json(struct buf *list, struct span json)
{
    if (!contains(json, "@") && !contains(json, "\\u0040")) {
        return;
    }
    struct json_scan scan;
    json_scan_init(&scan, json);
    for (enum json_token t; (t = json_next(&scan)) != JSON_DONE && t != JSON_FAILED;) {
        if (t == JSON_KEY || t == JSON_STRING) {
            add_text(list, scan.text);
        }
    }
    list->failed |= scan.unescaped.failed;
    json_scan_free(&scan);
}

static void add_rows(struct buf *list, enum order_field tag, struct span rows)
{
    const struct order_column *columns = order_field_def(tag)->columns;
    for (struct order_row row; rows.len > 0 && order_row_next(tag, &rows, &row);) {
        for (size_t i = 0; columns[i].name != NULL; i++) {
            (columns[i].type == COLUMN_JSON ? add_json : add_text)(list, row.text[i]);
        }
    }
}

void mentions_of_order(struct buf *list, const struct store *s, const struct order *o)
{
    add_text(list, order_customer(o));
    add_json(list, order_metadata(o));
    for (unsigned tag = 0; (tag = order_field_next(tag, ERASED_BY_FORGET)) != 0;) {
        struct span value = store_order_field(s, o, (enum order_field)tag);
        if (value.len == 0 || order_field_def(tag)->shape != SHAPE_TICKETS) {
            add_rows(list, (enum order_field)tag, value);
            continue;
        }
        struct reader runs;
        for (reader_init(&runs, value.data, value.len); reader_left(&runs) > 0;) {
            (void)reader_varint(&runs); /* The number of tickets that share the row. */
            add_rows(list, (enum order_field)tag, reader_bytes(&runs));
        }
    }
}

void mentions_of_value(struct buf *list, const struct kv *kv)
{
    add_text(list, kv->key);
    add_json(list, kv->value);
}

bool mentions_include(const struct buf *list, struct span address)
{
    for (size_t start = 0, end = 0; end < list->len; end++) {
        if (list->data[end] == '\n') {
            if (span_eq(span_make((const char *)list->data + start, end - start), address)) {
                return true;
            }
            start = end + 1;
        }
    }
    return false;
}
