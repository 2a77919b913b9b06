/* Generates random numbers and order IDs. An order ID grants access to its order, so it must not be
 * predictable from earlier IDs. That requires a stream cipher instead of a statistical generator.
 * The same seed gives the same IDs, which the simulator relies on. */
#include "sandbox/random.h"

#include <stdbool.h>
#include <string.h>

/* The generator uses 12 ChaCha rounds instead of 20 for speed, because every booking needs a random
 * ID. No known attack works on more than 7 rounds. */
#define ROUNDS 12

/* One row of the 4 x 4 cipher state, as a vector. The four columns of a round are independent, so
 * computing them together is four times as fast. */
typedef uint32_t lanes __attribute__((vector_size(16)));

static inline lanes rotl(lanes v, int n) { return v << n | v >> (32 - n); }

/* Performs the quarter round on all four columns (RFC 8439, section 2.1). */
static inline void quarter_rounds(lanes x[4])
{
    x[0] += x[1];
    x[3] = rotl(x[3] ^ x[0], 16);
    x[2] += x[3];
    x[1] = rotl(x[1] ^ x[2], 12);
    x[0] += x[1];
    x[3] = rotl(x[3] ^ x[0], 8);
    x[2] += x[3];
    x[1] = rotl(x[1] ^ x[2], 7);
}

/* Rotates the rows of the 4 x 4 ChaCha state so that the diagonals become columns, or undoes that
 * if `back` is set. */
static inline void rotate_rows(lanes x[4], bool back)
{
    /* `left1` is x[1] rotated left by one word, and `right1` is x[1] rotated right by one word.
     * `left3` and `right3` are the same rotations of x[3]. */
    lanes left1 = __builtin_shufflevector(x[1], x[1], 1, 2, 3, 0);
    lanes right1 = __builtin_shufflevector(x[1], x[1], 3, 0, 1, 2);
    lanes left3 = __builtin_shufflevector(x[3], x[3], 1, 2, 3, 0);
    lanes right3 = __builtin_shufflevector(x[3], x[3], 3, 0, 1, 2);
    x[1] = back ? right1 : left1;
    x[2] = __builtin_shufflevector(x[2], x[2], 2, 3, 0, 1);
    x[3] = back ? left3 : right3;
}

static void next_block(struct random *r)
{
    /* The input has 4 constant words ("expand 32-byte k"), the key, the counter and a nonce of
     * 0. */
    uint32_t in[16] = { 0x61707865, 0x3320646e, 0x79622d32, 0x6b206574 };
    memcpy(in + 4, r->key, sizeof(r->key));
    in[12] = (uint32_t)r->counter;
    in[13] = (uint32_t)(r->counter >> 32);
    lanes x[4], initial[4];
    memcpy(initial, in, sizeof(in));
    memcpy(x, in, sizeof(in));
    for (int i = 0; i < ROUNDS / 2; i++) {
        quarter_rounds(x);
        rotate_rows(x, false);
        quarter_rounds(x);
        rotate_rows(x, true);
    }
    for (int i = 0; i < 4; i++) {
        x[i] += initial[i];
    }
    memcpy(r->block, x, sizeof(x));
    r->counter++;
    r->used = 0;
}

void random_init(struct random *r, const uint64_t seed[2])
{
    memset(r, 0, sizeof(*r));
    /* The first half of the 256-bit key is the seed, split into four 32-bit words with the low word
     * of each seed value first. The second half is the same words with all bits inverted. */
    for (int i = 0; i < 4; i++) {
        r->key[i] = (uint32_t)(seed[i / 2] >> (i % 2 * 32));
        r->key[i + 4] = ~r->key[i];
    }
    r->used = 16; /* Mark the block as used up, so that the first call generates one. */
}

uint64_t random_u64(struct random *r)
{
    if (r->used + 2 > 16) { /* Two of the block's 16 words are needed. */
        next_block(r);
    }
    uint64_t low = r->block[r->used], high = r->block[r->used + 1];
    r->used += 2;
    return low | high << 32;
}

void random_order_id(struct random *r, char out[ORDER_ID_BYTES])
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    uint64_t bits = random_u64(r);
    if (r->used == 16) {
        next_block(r);
    }
    uint32_t extra_word = r->block[r->used++];
    for (int i = 0; i < ORDER_ID_BYTES - 1; i++) {
        out[i] = digits[bits & 31];
        bits >>= 5;
    }
    /* The first 12 characters have used 60 of the 64 bits in `bits`. The last character takes the
     * remaining 4 bits, and one bit from `extra_word`. */
    out[ORDER_ID_BYTES - 1] = digits[(bits | (uint64_t)extra_word << 4) & 31];
}
