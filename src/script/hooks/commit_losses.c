/* A linked list, because a node has few scripts. cursor_file.c saves it. */
#include "script/hooks/commit_losses.h"

#include "base/mem.h"

const char *loss_kind_name(enum loss_kind kind)
{
    static const char *const names[LOSS_KINDS] = { "gap", "failed", "left" };
    return names[kind];
}

struct commit_loss *losses_find(struct commit_loss *list, enum loss_kind kind, struct span path)
{
    while (list != NULL && !(list->kind == kind && span_is(path, list->path))) {
        list = list->next;
    }
    return list;
}

void losses_add(struct commit_loss **list, enum loss_kind kind, struct span path, uint64_t after,
                uint64_t index)
{
    struct commit_loss *loss = losses_find(*list, kind, path);
    if (loss == NULL) {
        loss = mem_must_alloc(sizeof *loss);
        *loss = (struct commit_loss){ .next = *list,
                                      .kind = kind,
                                      .after = after,
                                      .path = mem_must_strndup(path.data, path.len) };
        *list = loss;
    }
    loss->after = after < loss->after ? after : loss->after;
    loss->index = index > loss->index ? index : loss->index;
}

void losses_remove(struct commit_loss **list, struct commit_loss *loss)
{
    if (loss == NULL) {
        return;
    }
    while (*list != loss) {
        list = &(*list)->next;
    }
    *list = loss->next;
    mem_free(loss->path);
    mem_free(loss);
}

void losses_clear(struct commit_loss **list, uint64_t index)
{
    while (*list != NULL) {
        if ((*list)->index <= index) {
            losses_remove(list, *list);
        } else {
            list = &(*list)->next;
        }
    }
}
