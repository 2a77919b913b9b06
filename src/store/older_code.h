/* Tells the policies and orders from before feature level 10 from later ones, for the upgrade
 * check. The entry that raises the level stores the record, unless the cluster is still empty. */
#ifndef USHER_STORE_OLDER_CODE_H
#define USHER_STORE_OLDER_CODE_H

#include "store/store.h"

#define LEVEL_ONE_LANGUAGE 10
/* The two members of struct older_code, in 8 bytes each. */
#define OLDER_CODE_RECORD  "older-code"

struct older_code {
    uint64_t policy;  /* The newest policy version that an earlier release may have run. */
    uint64_t time_ms; /* The latest time at which such a release may have created an order. */
};

static inline struct older_code store_older_code(const struct store *s)
{
    if (store_feature_level(s) < LEVEL_ONE_LANGUAGE) {
        return (struct older_code){ UINT64_MAX, UINT64_MAX };
    }
    const struct span bytes = store_record(s, span_of(OLDER_CODE_RECORD));
    struct older_code older = { 0 };
    if (bytes.len == sizeof older) {
        struct reader r;
        reader_init(&r, bytes.data, bytes.len);
        older.policy = reader_u64(&r);
        older.time_ms = reader_u64(&r);
    }
    return older;
}

#endif
