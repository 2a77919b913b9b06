#include "policy/trial/rehearse_selection.h"

#include <stdlib.h>

static struct selection_group *find_group(struct selection *s, uint64_t id)
{
    for (size_t i = 0; i < s->groups_count; i++) {
        if (s->groups[i].id == id) {
            return &s->groups[i];
        }
    }
    if (s->groups_count < SELECTION_GROUPS_MAX - 1) {
        s->groups[s->groups_count].id = id;
        return &s->groups[s->groups_count++];
    }
    return &s->groups[SELECTION_GROUPS_MAX - 1];
}

void selection_count(struct selection *s, uint64_t group) { find_group(s, group)->count++; }

static int compare_counts(const void *a, const void *b)
{
    uint64_t x = ((const struct selection_group *)a)->count;
    uint64_t y = ((const struct selection_group *)b)->count;
    return x < y ? -1 : x > y;
}

void selection_limit(struct selection *s, uint64_t most)
{
    struct selection_group *rest = &s->groups[SELECTION_GROUPS_MAX - 1];
    rest->skipped = rest->count > 0 ? rest->count - 1 : 0;
    /* What a small group leaves of its share goes to the larger ones. */
    qsort(s->groups, s->groups_count, sizeof *s->groups, compare_counts);
    for (size_t i = 0; i < s->groups_count; i++) {
        struct selection_group *g = &s->groups[i];
        uint64_t share = most / (s->groups_count - i), taken = g->count < share ? g->count : share;
        g->skipped = g->count - taken;
        most -= taken;
    }
}

bool selection_takes(struct selection *s, uint64_t group)
{
    struct selection_group *g = find_group(s, group);
    if (g->skipped == 0) {
        return true;
    }
    g->skipped--;
    return false;
}
