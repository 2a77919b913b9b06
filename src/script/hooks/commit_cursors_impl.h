/* What commit_cursors.c shares with cursor_file.c. */
#ifndef USHER_SCRIPT_COMMIT_CURSORS_IMPL_H
#define USHER_SCRIPT_COMMIT_CURSORS_IMPL_H

#include <string.h>

#include "script/hooks/commit_cursors.h"

#define NO_INDEX UINT64_MAX

struct commit_cursor {
    struct commit_cursor *next;
    char *path;
    uint64_t start;     /* Where its handlers began. Afterwards they know their positions. */
    bool is_waiting;    /* The script has failed to load. */
    uint64_t unhandled; /* While it waits, what its handlers will start with. */
    uint64_t restored;  /* The index in the newest `restore` that it was given. */
    /* The cursor stays here until the script has finished `restore`, unless this is NO_INDEX. */
    uint64_t restoring_after;
};

static inline struct commit_cursor *find_cursor(const struct commit_cursors *all, struct span path)
{
    struct commit_cursor *c = all->first;
    while (c != NULL && !span_is(path, c->path)) {
        c = c->next;
    }
    return c;
}

static inline bool is_running_script(const struct vm *vm)
{
    return vm->kind == VM_SCRIPT && !vm->retired && !vm->loading;
}

static inline struct handler *handlers_of(const struct scripts *s, const char *path)
{
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        if (is_running_script(vm) && strcmp(vm->name, path) == 0) {
            return vm->handlers;
        }
    }
    return NULL;
}

/* Returns the first handler from `h` on that has this hook and this `where`, or NULL. */
static inline struct handler *next_of(struct handler *h, const char *hook, bool leader_only)
{
    while (h != NULL && (h->leader_only != leader_only || strcmp(h->name, hook) != 0)) {
        h = h->next;
    }
    return h;
}

static inline struct handler *next_for(struct handler *h, const char *hook)
{
    return next_of(h, hook, /*leader_only=*/false);
}

/* Adds to `missed` in the next payloads of a script's `commit` handlers with this `where`. */
static inline void add_unhandled(struct handler *handlers, bool leader_only, uint64_t count)
{
    for (struct handler *h = next_of(handlers, "commit", leader_only); h != NULL;
         h = next_of(h->next, "commit", leader_only)) {
        h->unhandled += count;
    }
}

static inline bool is_running(const struct scripts *s, struct span path)
{
    const struct vm *vm = s->vms;
    while (vm != NULL && !(is_running_script(vm) && span_is(path, vm->name))) {
        vm = vm->next;
    }
    return vm != NULL;
}

static inline uint64_t most_unhandled(const struct handler *h)
{
    uint64_t count = 0;
    for (; h != NULL; h = h->next) {
        count = h->unhandled > count ? h->unhandled : count;
    }
    return count;
}

/* Sets the cursors that the file lists. Returns where the other scripts start, or NO_INDEX if they
 * are new. They may not be if the file names no script, or one that is gone, as after a rename. */
uint64_t commit_cursors_read(struct commit_cursors *all, uint64_t last_index);

#endif
