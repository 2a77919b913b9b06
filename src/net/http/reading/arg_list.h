/* A growable list of a command's name and arguments. */
#ifndef USHER_NET_HTTP_ARG_LIST_H
#define USHER_NET_HTTP_ARG_LIST_H

#include "base/buf.h"

struct arg_list {
    struct buf bytes, spans;
    size_t count;
};

static inline void arg_list_add(struct arg_list *list, struct span arg)
{
    /* list->bytes may still be reallocated, so store only the length now. arg_list_spans() sets the
     * argument's pointer later. */
    struct span placeholder = { NULL, arg.len };
    buf_put(&list->bytes, arg.data, arg.len);
    buf_put(&list->spans, &placeholder, sizeof placeholder);
    list->count++;
}

/* Returns the arguments as an array of spans, or NULL if out of memory. The array is valid until
 * the next arg_list_add(). */
static inline const struct span *arg_list_spans(struct arg_list *list)
{
    struct span *spans = (struct span *)(void *)list->spans.data;
    const char *p = list->bytes.data != NULL ? (const char *)list->bytes.data : "";
    for (size_t i = 0; !list->bytes.failed && !list->spans.failed && i < list->count; i++) {
        spans[i].data = p;
        p += spans[i].len;
    }
    return list->bytes.failed || list->spans.failed ? NULL : spans;
}

static inline void arg_list_clear(struct arg_list *list)
{
    buf_clear(&list->bytes);
    buf_clear(&list->spans);
    list->count = 0;
}

static inline void arg_list_free(struct arg_list *list)
{
    buf_free(&list->bytes);
    buf_free(&list->spans);
    list->count = 0;
}

#endif
