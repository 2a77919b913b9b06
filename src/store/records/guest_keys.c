/* Implements store/guest_keys.h. */
#include "store/guest_keys.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/ticket_cipher.h"

struct span guest_generation_key(struct span customer, char out[GUEST_GENERATION_KEY_BYTES])
{
    char digest[SHA256_HEX_BYTES];
    hash_sha256_hex(customer.data, customer.len, digest);
    (void)snprintf(out, GUEST_GENERATION_KEY_BYTES, GUEST_GENERATION_PREFIX "%.32s", digest);
    return span_of(out);
}

uint64_t store_guest_generation(const struct store *s, struct span customer)
{
    char key[GUEST_GENERATION_KEY_BYTES];
    struct span value;
    int64_t generation = 0;
    bool is_stored =
        store_kv(s, guest_generation_key(customer, key), &value) && text_int64(value, &generation);
    return is_stored ? (uint64_t)generation : 0;
}

bool store_guest_key(const struct store *s, struct span customer, char key[GUEST_KEY_BYTES + 1])
{
    return guest_key_sign(store_record(s, span_of(TICKET_KEY_RECORD)), customer,
                          store_guest_generation(s, customer), key);
}
