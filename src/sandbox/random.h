/* A random generator that is unpredictable but reproducible from its seed: ChaCha (RFC 8439) with
 * 12 rounds. */
#ifndef USHER_SANDBOX_RANDOM_H
#define USHER_SANDBOX_RANDOM_H

#include <stdint.h>

struct random {
    uint32_t key[8];
    uint64_t counter;
    uint32_t block[16];
    unsigned used; /* The number of words of `block` that have been consumed. */
};

#define ORDER_ID_BYTES 13

/* Initializes the generator from a 128-bit seed. Equal seeds produce equal sequences. */
void random_init(struct random *r, const uint64_t seed[2]);
uint64_t random_u64(struct random *r);
/* Writes 65 random bits as 13 digits of Crockford's base 32, which omits I, L, O and U. It adds no
 * NUL. */
void random_order_id(struct random *r, char out[ORDER_ID_BYTES]);

#endif
