/* A growable list of a command's name and arguments. */
#ifndef USHER_NET_HTTP_WORD_LIST_H
#define USHER_NET_HTTP_WORD_LIST_H

#include "base/buf.h"

struct word_list {
    struct buf bytes, spans;
    size_t count;
};

static inline void word_put(struct word_list *w, struct span word)
{
    /* The buffer may still move, so the pointer is set later. */
    struct span place = { NULL, word.len };
    buf_put(&w->bytes, word.data, word.len);
    buf_put(&w->spans, &place, sizeof place);
    w->count++;
}

/* Returns the arguments as an array of spans, or NULL if out of memory. The array is valid until
 * the next arg_list_add(). */
static inline const struct span *word_list_spans(struct word_list *w)
{
    struct span *spans = (struct span *)(void *)w->spans.data;
    const char *p = w->bytes.data != NULL ? (const char *)w->bytes.data : "";
    for (size_t i = 0; !w->bytes.failed && !w->spans.failed && i < w->count; i++) {
        spans[i].data = p;
        p += spans[i].len;
    }
    return w->bytes.failed || w->spans.failed ? NULL : spans;
}

static inline void word_list_clear(struct word_list *w)
{
    buf_clear(&w->bytes);
    buf_clear(&w->spans);
    w->count = 0;
}

static inline void word_list_free(struct word_list *w)
{
    buf_free(&w->bytes);
    buf_free(&w->spans);
    w->count = 0;
}

#endif
