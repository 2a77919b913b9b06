/* Implements the sorted set as a crit-bit tree (Morrison's PATRICIA, 1968).
 *
 * A link is an element's number, or FORK plus the number of a fork. A fork names the first bit in
 * which the keys below it differ. Each byte of a key counts as nine bits, of which the first says
 * that the byte exists, so a key sorts before its extensions.
 *
 * Invariant: the positions increase along every path from the root. */
#include "store/tables/sorted_set.h"

#define FORK      0x80000000u
#define NOWHERE   UINT32_MAX
#define PATH_KEPT 48

struct fork {
    uint32_t links[2];
    uint32_t position; /* 16 times the byte's offset, plus the bit's number from 0 to 8. */
};

static inline struct fork *fork_at(const struct sorted_set *t, uint32_t link)
{
    return pool_at(&t->forks, link & ~FORK);
}

static inline unsigned nine_bits(struct span key, size_t offset)
{
    return offset < key.len ? 0x100u | (uint8_t)key.data[offset] : 0;
}

static inline unsigned bit_at(struct span key, uint32_t position)
{
    return nine_bits(key, position / 16) << position % 16 >> 8 & 1;
}

/* Returns the position at which `key` leaves the nonempty tree, or NOWHERE if it is in the tree.
 * Sets *above to a fork on the key's path that is before that position, or to NULL. */
static uint32_t first_difference(const struct sorted_set *t, struct span key, struct fork **above)
{
    struct fork *path[PATH_KEPT];
    uint32_t link = t->root, depth = 0;
    while (link & FORK) {
        struct fork *f = fork_at(t, link);
        if (depth < PATH_KEPT) {
            path[depth++] = f;
        }
        link = f->links[bit_at(key, f->position)];
    }
    char room[SORTED_KEY_BYTES];
    struct span other = t->key(t->arg, link, room);
    size_t at = 0, common = key.len < other.len ? key.len : other.len;
    while (at < common && key.data[at] == other.data[at]) {
        at++;
    }
    unsigned bits = nine_bits(key, at) ^ nine_bits(other, at);
    uint32_t position =
        bits == 0 ? NOWHERE : (uint32_t)at * 16 + (uint32_t)__builtin_clz(bits << 23);
    while (depth > 0 && path[depth - 1]->position >= position) {
        depth--;
    }
    *above = depth > 0 ? path[depth - 1] : NULL;
    return position;
}

void sorted_init(struct sorted_set *t, struct slab *memory, sorted_key_fn *key, const void *arg)
{
    *t = (struct sorted_set){ .key = key, .arg = arg };
    pool_init(&t->forks, memory, sizeof(struct fork));
}

bool sorted_reserve(struct sorted_set *t, uint32_t count) { return pool_reserve(&t->forks, count); }

void sorted_close(struct sorted_set *t) { pool_close(&t->forks); }

bool sorted_insert(struct sorted_set *t, uint32_t n)
{
    ASSERT(n != 0 && n < FORK);
    if (t->root == 0) {
        t->root = n;
        return true;
    }
    char room[SORTED_KEY_BYTES];
    struct span key = t->key(t->arg, n, room);
    struct fork *above;
    uint32_t position = first_difference(t, key, &above);
    uint32_t *link = above != NULL ? &above->links[bit_at(key, above->position)] : &t->root;
    if (position == NOWHERE) {
        return false;
    }
    for (struct fork *f; (*link & FORK) && (f = fork_at(t, *link))->position < position;) {
        link = &f->links[bit_at(key, f->position)];
    }
    uint32_t added = FORK | pool_get(&t->forks);
    struct fork *f = fork_at(t, added);
    unsigned side = bit_at(key, position);
    f->position = position;
    f->links[side] = n;
    f->links[!side] = *link;
    *link = added;
    return true;
}

uint32_t sorted_remove(struct sorted_set *t, struct span key)
{
    uint32_t *link = &t->root, *parent = link, sibling = 0;
    while (*link & FORK) {
        struct fork *f = fork_at(t, *link);
        unsigned side = bit_at(key, f->position);
        parent = link;
        sibling = f->links[!side];
        link = &f->links[side];
    }
    uint32_t n = *link;
    ASSERT(n != 0);
    if (sibling != 0) {
        pool_put(&t->forks, *parent & ~FORK);
    }
    *parent = sibling;
    return n;
}

uint32_t sorted_seek(const struct sorted_set *t, struct span key, enum sorted_seek how)
{
    if (t->root == 0) {
        return 0;
    }
    unsigned near = how == SEEK_UP_TO; /* The side of a fork that the search reaches first. */
    struct fork *above;
    uint32_t position = first_difference(t, key, &above), link = t->root, next_subtree = 0;
    for (const struct fork *f; (link & FORK) && (f = fork_at(t, link))->position < position;) {
        unsigned side = bit_at(key, f->position);
        next_subtree = side == near ? f->links[!near] : next_subtree;
        link = f->links[side];
    }
    bool is_passed = position == NOWHERE ? how == SEEK_AFTER : bit_at(key, position) != near;
    link = is_passed ? next_subtree : link;
    while (link & FORK) {
        link = fork_at(t, link)->links[near];
    }
    return link;
}
