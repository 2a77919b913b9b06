/* Speeds up Lua's table of short strings, and keeps it from stalling the event loop.
 * lua_string_table.cmake edits a copy of lstring.c to call these functions.
 *
 * Lua moves every string when it resizes the table, which takes a fifth of a second for a million.
 * Here a large table only marks its new buckets as UNSPLIT. Such a bucket takes its strings from
 * its parent when it is first used. The parent has the same index without the highest bit.
 *
 * Invariant: a string is in the first bucket that is not UNSPLIT among that of its hash and the
 * ancestors of that bucket. */

#define XXH_INLINE_ALL
#include <xxhash.h>

/* Lua's own hash takes a step for each byte, which comes to 3% of a purchase's instructions. */
static inline unsigned hash_of_string(const char *bytes, size_t len, unsigned seed)
{
    return (unsigned)XXH3_64bits_withSeed(bytes, len, seed);
}

/* Moving this many strings at once takes a few milliseconds. */
#define FEW_STRINGS (1 << 15)

static TString unsplit_mark;
#define UNSPLIT (&unsplit_mark)

static inline unsigned high_bit_of(unsigned index) { return 1u << (31 - __builtin_clz(index)); }

static void split_bucket(TString **buckets, unsigned index)
{
    const unsigned high_bit = high_bit_of(index), parent = index - high_bit;
    if (buckets[parent] == UNSPLIT) {
        split_bucket(buckets, parent);
    }
    buckets[index] = NULL;
    for (TString **link = &buckets[parent]; *link != NULL;) {
        TString *string = *link;
        if ((string->hash & (2 * high_bit - 1)) == index) {
            *link = string->u.hnext;
            string->u.hnext = buckets[index];
            buckets[index] = string;
        } else {
            link = &string->u.hnext;
        }
    }
}

static inline TString **bucket_of(stringtable *table, unsigned hash)
{
    const unsigned index = hash & (unsigned)(table->size - 1);
    if (l_unlikely(table->hash[index] == UNSPLIT)) {
        split_bucket(table->hash, index);
    }
    return &table->hash[index];
}

/* Like bucket_of(), for removing a string, which is not worth a split. */
static inline TString **bucket_holding(stringtable *table, unsigned hash)
{
    unsigned index = hash & (unsigned)(table->size - 1);
    while (l_unlikely(table->hash[index] == UNSPLIT)) {
        index -= high_bit_of(index);
    }
    return &table->hash[index];
}

/* Returns false if the table is small, so that the caller must move the strings. */
static int grow_lazily(TString **buckets, int old_size, int size)
{
    if (old_size <= FEW_STRINGS) {
        return 0;
    }
    for (int i = old_size; i < size; i++) {
        buckets[i] = UNSPLIT;
    }
    return 1;
}

/* Returns false if the table must keep its size. Otherwise the caller must move all strings. */
static int prepare_shrinking(stringtable *table)
{
    if (table->nuse > FEW_STRINGS) {
        return 0;
    }
    for (int i = 0; i < table->size; i++) {
        if (table->hash[i] == UNSPLIT) {
            table->hash[i] = NULL;
        }
    }
    return 1;
}

/* A state that is closing frees its strings after the last finalizer, and then the table, so they
 * need not be unlinked. Until then only an emergency collection frees any. */
static inline int is_freeing_all(const global_State *g)
{
    return (g->gcstp & GCSTPCLS) != 0 && !g->gcemergency;
}
