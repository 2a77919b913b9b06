/* An immutable text with several owners, all on one thread. */
#ifndef USHER_BASE_SHARED_TEXT_H
#define USHER_BASE_SHARED_TEXT_H

#include <string.h>

#include "base/buf.h"
#include "base/mem.h"

struct shared_text {
    size_t owners, len;
    char data[];
};

/* Returns a copy of `text` that the caller owns, or NULL if memory runs out. */
static inline struct shared_text *shared_text_new(struct span text)
{
    struct shared_text *t = mem_alloc(sizeof *t + text.len);
    if (t != NULL) {
        t->owners = 1;
        t->len = text.len;
        memcpy(t->data, text.data, text.len);
    }
    return t;
}

/* Gives up one owner's share. `t` may be NULL. */
static inline void shared_text_release(struct shared_text *t)
{
    if (t != NULL && --t->owners == 0) {
        mem_free(t);
    }
}

#endif
