/* Redacts webhook messages in place. Removed text becomes white space, so that offsets in the
 * backlog files stay valid. lua/features/erasures/erasures.lua defines the list of erasures, and
 * lua/features/privacy/addresses.lua recognizes email addresses by the same rules as this file. */
#include "net/webhooks/message_redact.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/text.h"
#include "policy/policy.h"
#include "sandbox/email_address.h"
#include "store/order_fields.h"

#define ERASED_PREFIX        POLICY_INTERNAL_PREFIX "erased/"
#define FORGOTTEN_PREFIX     "forgotten-"
#define ADDRESS_BYTES        254
#define ERASED_HASH_DIGITS   32
/* The flags of the order fields to redact. */
#define PERSONAL_IN_MESSAGES (ERASED_BY_FORGET | SHOWN_WITH_ORDER)

/* Returns true if `text` was erased at or after the log entry `index`. `kind` says what `text` is:
 * "customer" or "order" for an ID, or "email" for an address. */
static bool is_erased(const struct store *s, const char *kind, struct span text, uint64_t index)
{
    char hash[SHA256_HEX_BYTES], key[64];
    struct span record;
    /* Each erasure is stored under a key that contains a hash of the erased text. The record holds
     * the erasure's log index. */
    hash_sha256_hex(text.data, text.len, hash);
    (void)snprintf(key, sizeof key, ERASED_PREFIX "%s/%.*s", kind, ERASED_HASH_DIGITS, hash);
    return store_kv(s, span_of(key), &record) &&
           (uint64_t)json_find_int(record, "index", 0) >= index;
}

/* Returns true if `text` contains an email address that was erased at or after log entry
 * `index`. */
static bool has_erased_address(const struct store *s, struct span text, uint64_t index)
{
    char lower[ADDRESS_BYTES], normal[EMAIL_TEXT_BYTES_MAX];
    for (struct span address; (address = text_next_address(&text)).len > 0;) {
        size_t len = address.len < sizeof lower ? address.len : sizeof lower;
        for (size_t i = 0; i < len; i++) {
            lower[i] = (char)tolower((unsigned char)address.data[i]);
        }
        /* Version 0.3.0 hashed addresses with only their ASCII letters in lower case. */
        struct span former = span_make(lower, len), current = email_normal(former, normal);
        if (is_erased(s, "email", former, index) ||
            (!span_eq(former, current) && is_erased(s, "email", current, index))) {
            return true;
        }
    }
    return false;
}

/* Overwrites a member's value in place with `text`, unless `text` is longer. `data` is the JSON
 * object, and `name` is the member's name. `data` must point into `body`. Returns whether the value
 * changed. */
static bool replace_value(char *body, struct span data, const char *name, struct span text)
{
    struct span raw;
    if (!json_find(data, name, &raw) || raw.len < text.len || span_eq(raw, text)) {
        return false;
    }
    char *at = body + (raw.data - body); /* raw.data as a writable pointer. */
    memset(at, ' ', raw.len);
    memcpy(at, text.data, text.len);
    return true;
}

/* Overwrites the text ,"name":VALUE in the JSON object `data` with spaces. `data` must point into
 * `body`. Returns whether the member existed. */
static bool remove_member(char *body, struct span data, const char *name)
{
    struct span raw;
    /* The length of the text before the value: a comma, the quoted name and a colon. */
    size_t prefix_len = strlen(name) + sizeof ",\"\":" - 1;
    if (!json_find(data, name, &raw) || (size_t)(raw.data - data.data) < prefix_len) {
        return false;
    }
    /* `body + (raw.data - body)` is raw.data as a writable pointer. */
    memset(body + (raw.data - body) - prefix_len, ' ', prefix_len + raw.len);
    return true;
}

static bool has_personal_data(const struct store *s, const struct order *o)
{
    for (unsigned tag = 0; (tag = order_field_next(tag, PERSONAL_IN_MESSAGES)) != 0;) {
        if (store_order_field(s, o, tag).len > 0) {
            return true;
        }
    }
    return order_metadata(o).len > 0;
}

/* Returns true if a customer ID is the placeholder that an erasure puts in place of the real ID. */
static bool is_anonymous(struct span customer)
{
    size_t len = sizeof FORGOTTEN_PREFIX - 1;
    return customer.len > len && memcmp(customer.data, FORGOTTEN_PREFIX, len) == 0;
}

bool message_redact(const struct store *s, uint64_t index, char *body, size_t len, bool purging)
{
    char id[ID_BYTES_MAX + 1], customer[ID_BYTES_MAX + 1];
    struct span data;
    /* Unless this is a purge, there is nothing to do while the store has no erasure records. */
    if (!purging && store_key_at(s, span_of(ERASED_PREFIX), 0).len == 0) {
        return false;
    }
    /* Only a message that names both an order and a customer is redacted. */
    if (!json_find(span_make(body, len), "data", &data) ||
        !json_find_string(data, "order", id, sizeof id) ||
        !json_find_string(data, "customer", customer, sizeof customer)) {
        return false;
    }
    const struct order *o = store_order(s, span_of(id));
    /* `hide_customer` is true if the message's customer ID must be overwritten. */
    bool hide_customer = is_erased(s, "customer", span_of(customer), index) ||
                         is_erased(s, "order", span_of(id), index) ||
                         has_erased_address(s, span_of(customer), index) ||
                         (purging && o != NULL && is_anonymous(order_customer(o)));
    /* The metadata and the personal fields are removed in three cases:
     * - The customer ID must be overwritten.
     * - The message contains an erased email address.
     * - A purge finds that the order is gone or has no personal data left. */
    bool hide_details = hide_customer || has_erased_address(s, data, index) ||
                        (purging && (o == NULL || !has_personal_data(s, o)));
    if (!hide_details) {
        return false;
    }
    unsigned changes = replace_value(body, data, "metadata", span_of("null"));
    for (unsigned tag = 0; (tag = order_field_next(tag, PERSONAL_IN_MESSAGES)) != 0;) {
        changes += remove_member(body, data, order_field_def(tag)->name);
    }
    if (hide_customer && !is_anonymous(span_of(customer))) {
        changes += replace_value(body, data, "customer", span_of("\"*\""));
    }
    return changes > 0;
}

bool message_purge(const void *store, uint64_t index, char *body, size_t len)
{
    return message_redact(store, index, body, len, /*purging=*/true);
}
