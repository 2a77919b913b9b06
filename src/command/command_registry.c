/* The registry of commands. It has an array of definitions sorted by name, and a small
 * open-addressing hash table from each name and alias to its definition. Every change rebuilds
 * the table. Changes are rare: they happen at startup, and when a policy or scripts are loaded.
 *
 * If several definitions have the same name, the one with the highest priority (enum rank) is
 * visible. The others are kept, hidden, at the end of the array, and reappear when the name is free
 * again. A hidden built-in command can still be called as usher:NAME.
 *
 * Invariants:
 * 1. Every name and alias maps to exactly one definition.
 * 2. The hash table is at most half full, so a lookup always reaches an empty slot.
 * 3. A definition lives as long as the registry or a call holds a reference to it. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "command/command.h"

struct registry_slot {
    struct span name;
    const struct command_def *def;     /* NULL if the slot is empty. */
    const struct command_def *builtin; /* What usher:NAME runs, or NULL if it is none or hidden. */
};

/* The priority of a command when several have the same name. The first rank listed wins: that
 * command is visible, and the others are hidden. */
enum rank {
    RANK_OWNER, /* The command of a policy or a script, or a built-in one with a reserved name. */
    RANK_PLUGIN,
    RANK_BUILT_IN,
    RANKS_COUNT
};

struct registered {
    struct command_def *def;
    struct command_def *replaced; /* The built-in command that `def` has replaced, or NULL. */
    enum rank rank;
    bool hidden;
    size_t next_routed; /* The position of the next command with a guest route, or visible_count. */
};

struct registry {
    struct registered *defs;
    size_t count, cap;
    /* The number of commands at the start of `defs` that are not hidden by another command with the
     * same name. */
    size_t visible_count;
    size_t first_routed; /* See `next_routed`. */
    struct registry_slot *slots;
    size_t slots_count; /* A power of two, or 0. */
    uint64_t changes;
};

static void free_entry(struct registered *entry)
{
    command_def_free(entry->def);
    command_def_free(entry->replaced);
}

struct registry *registry_new(void) { return mem_zalloc(sizeof(struct registry)); }

void registry_free(struct registry *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        free_entry(&r->defs[i]);
    }
    mem_free(r->defs);
    mem_free(r->slots);
    mem_free(r);
}

/* Hashes a name with FNV-1a, ignoring case. */
static size_t name_hash(struct span name)
{
    const uint32_t fnv_offset_basis = 2166136261u, fnv_prime = 16777619u;
    uint32_t h = fnv_offset_basis;
    for (size_t i = 0; i < name.len; i++) {
        unsigned char c = (unsigned char)name.data[i];
        uint32_t lower = c >= 'A' && c <= 'Z' ? c + (unsigned)('a' - 'A') : c;
        h = (h ^ lower) * fnv_prime;
    }
    return h;
}

/* Looks up a name or alias in the hash table, ignoring case. Returns NULL if it is not there. */
static const struct registry_slot *find_slot(const struct registry *r, struct span name)
{
    if (r->slots_count == 0) {
        return NULL;
    }
    size_t mask = r->slots_count - 1;
    for (size_t i = name_hash(name) & mask; r->slots[i].def != NULL; i = (i + 1) & mask) {
        if (text_ieq(r->slots[i].name, name)) {
            return &r->slots[i];
        }
    }
    return NULL;
}

static const struct command_def *find_visible(const struct registry *r, struct span name)
{
    const struct registry_slot *slot = find_slot(r, name);
    return slot != NULL ? slot->def : NULL;
}

/* Returns whether a built-in command has always existed, so that no user had its name first. */
static bool has_reserved_name(const struct command_def *built_in)
{
    return strcmp(built_in->since, "0.1.0") == 0;
}

/* Returns whether the command that replaces `built_in` also does so as usher:NAME. A policy's
 * always does, because it may be a check. A script's leaves Usher's own callers alone if it may
 * have the name by chance. */
static bool is_replaced_for_all(const struct command_def *built_in)
{
    return built_in->kind == COMMAND_TRANSACTION || has_reserved_name(built_in);
}

/* Returns the built-in command that the entry has or has replaced, or NULL. */
static const struct command_def *original_of(const struct registered *entry)
{
    const struct command_def *def = entry->replaced != NULL ? entry->replaced : entry->def;
    return def->plugin == NULL && def->since != NULL ? def : NULL;
}

/* Returns the command that runs when a client calls usher:NAME, or NULL if no built-in command has
 * that name. */
static const struct command_def *builtin_of(const struct registered *entry)
{
    const struct command_def *original = original_of(entry);
    return original != NULL && is_replaced_for_all(original) ? entry->def : original;
}

static const struct command_def *find_builtin(const struct registry *r, struct span name)
{
    const struct registry_slot *slot = find_slot(r, name);
    const struct command_def *def = slot != NULL ? slot->builtin : NULL;
    for (size_t i = r->visible_count; def == NULL && i < r->count; i++) {
        def = text_ieq(span_of(r->defs[i].def->name), name) ? builtin_of(&r->defs[i]) : NULL;
    }
    return def;
}

const struct command_def *registry_find(const struct registry *r, struct span name)
{
    const struct command_def *def = find_visible(r, name);
    size_t n = strlen(COMMAND_QUALIFIER);
    if (def == NULL && name.len > n &&
        text_ieq(span_make(name.data, n), span_of(COMMAND_QUALIFIER))) {
        return find_builtin(r, span_make(name.data + n, name.len - n));
    }
    return def;
}

static bool has_name(const struct command_def *def, struct span name)
{
    bool is_found = text_ieq(name, span_of(def->name));
    for (char **a = def->aliases; !is_found && a != NULL && *a != NULL; a++) {
        is_found = text_ieq(name, span_of(*a));
    }
    return is_found;
}

const struct command_def *registry_built_in(const struct registry *r, struct span name)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct command_def *def = original_of(&r->defs[i]);
        if (def != NULL && has_name(def, name)) {
            return def;
        }
    }
    return NULL;
}

/* Returns the index in r->defs of the command that `def` replaces, which is the one with the same
 * name and kind. Returns r->count if there is none. A plugin's command never replaces another
 * command, and is never replaced. */
static size_t position_replaced_by(const struct registry *r, const struct command_def *def)
{
    for (size_t at = 0; def->plugin == NULL && at < r->count; at++) {
        const struct command_def *old = r->defs[at].def;
        if (old->plugin == NULL && old->kind == def->kind && strcmp(old->name, def->name) == 0) {
            return at;
        }
    }
    return r->count;
}

const struct command_def *registry_owner(const struct registry *r, struct span name)
{
    const struct command_def *def = find_visible(r, name);
    for (size_t i = 0; def != NULL && i < r->count; i++) {
        if (r->defs[i].def == def && r->defs[i].rank == RANK_OWNER) {
            return def;
        }
    }
    return NULL;
}

static void slot_put(struct registry *r, const char *name, const struct command_def *def,
                     const struct command_def *builtin)
{
    size_t mask = r->slots_count - 1, i = name_hash(span_of(name)) & mask;
    while (r->slots[i].def != NULL) {
        i = (i + 1) & mask;
    }
    r->slots[i] = (struct registry_slot){ span_of(name), def, builtin };
}

static size_t count_names(const struct command_def *def)
{
    size_t n = 1;
    for (char **a = def->aliases; a != NULL && *a != NULL; a++) {
        n++;
    }
    return n;
}

/* Allocates an empty hash table with at least twice as many slots as `name_count`. Stores the
 * number of slots, a power of two, in *slot_count. Returns NULL if memory runs out. */
static struct registry_slot *slots_new(size_t name_count, size_t *slot_count)
{
    size_t n = 16;
    while (n < name_count * 2) {
        n *= 2;
    }
    *slot_count = n;
    return mem_zalloc(n * sizeof(struct registry_slot));
}

/* Sorts visible commands before hidden ones, and each group by name. */
static int compare_registered(const void *a, const void *b)
{
    const struct registered *x = a, *y = b;
    return x->hidden != y->hidden ? x->hidden - y->hidden : strcmp(x->def->name, y->def->name);
}

/* Adds a command and its aliases to the hash table, skipping any alias that is already in use. If
 * the command's own name is in use, marks the command as hidden and adds nothing. */
static void show_unless_taken(struct registry *r, struct registered *entry)
{
    const struct command_def *def = entry->def;
    entry->hidden = registry_find(r, span_of(def->name)) != NULL;
    if (entry->hidden) {
        return;
    }
    r->visible_count++;
    slot_put(r, def->name, def, builtin_of(entry));
    for (char **a = def->aliases; a != NULL && *a != NULL; a++) {
        if (registry_find(r, span_of(*a)) == NULL) {
            slot_put(r, *a, def, NULL);
        }
    }
}

/* Call it whenever a command has moved in the array. */
static void link_routes(struct registry *r)
{
    r->first_routed = r->visible_count;
    for (size_t i = r->visible_count; i-- > 0;) {
        const struct guest_def *guest = r->defs[i].def->guest;
        r->defs[i].next_routed = r->first_routed;
        r->first_routed = guest != NULL && guest->route != NULL ? i : r->first_routed;
    }
}

/* Adds the commands to the empty hash table in order of rank, and then sorts the definitions. If
 * two commands have the same name, the one that is added first wins, and the other is hidden. */
static void slots_fill(struct registry *r)
{
    r->visible_count = 0;
    for (enum rank rank = RANK_OWNER; rank < RANKS_COUNT; rank++) {
        for (size_t i = 0; i < r->count; i++) {
            if (r->defs[i].rank == rank) {
                show_unless_taken(r, &r->defs[i]);
            }
        }
    }
    qsort(r->defs, r->count, sizeof *r->defs, compare_registered);
    link_routes(r);
}

const struct command_def *registry_find_route(const struct registry *r, struct span route)
{
    const struct command_def *found = NULL;
    for (size_t i = r->first_routed; i < r->visible_count; i = r->defs[i].next_routed) {
        const struct command_def *def = r->defs[i].def;
        if (route.len > 0 && route.data[0] == def->guest->route[0] &&
            span_is(route, def->guest->route) &&
            (found == NULL || (found->plugin != NULL && def->plugin == NULL))) {
            found = def;
        }
    }
    return found;
}

/* Fails if an alias repeats one of the command's own names or belongs to another command. */
static int check_alias(const struct registry *r, const struct command_def *def, const char *alias,
                       struct error *e)
{
    const struct command_def *owner = registry_owner(r, span_of(alias));
    bool is_duplicate = strcmp(alias, def->name) == 0;
    /* Check whether the same alias appears earlier in def->aliases. `alias` is itself an element of
     * that list, so the loop stops there. */
    for (char **a = def->aliases; *a != alias; a++) {
        is_duplicate = is_duplicate || strcmp(*a, alias) == 0;
    }
    if (is_duplicate) {
        return error_set(e, ERR_BADARG, "command '%s' has the name '%s' twice", def->name, alias);
    }
    if (owner != NULL && strcmp(owner->name, def->name) != 0) {
        return error_set(e, ERR_CONFLICT, "the alias '%s' of '%s' belongs to '%s'", alias,
                         def->name, owner->name);
    }
    return 0;
}

/* Fails if a new definition's name or aliases conflict with the registered commands. */
static int check_names(const struct registry *r, const struct command_def *def, struct error *e)
{
    const struct command_def *old = registry_owner(r, span_of(def->name));
    if (old != NULL && strcmp(old->name, def->name) != 0) {
        return error_set(e, ERR_CONFLICT, "'%s' is an alias of '%s'", def->name, old->name);
    }
    if (old != NULL && old->kind != def->kind) {
        return error_set(e, ERR_CONFLICT, "'%s' is a %s command, and its kind cannot change",
                         def->name, old->kind == COMMAND_NODE ? "node" : "transaction");
    }
    for (char **a = def->aliases; a != NULL && *a != NULL; a++) {
        int rc = check_alias(r, def, *a, e);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static enum rank rank_of(const struct command_def *def, bool replaces)
{
    if (def->plugin != NULL) {
        return RANK_PLUGIN;
    }
    /* A user's copy of a built-in command has `since` too. */
    bool is_users = def->since == NULL || replaces;
    return is_users || has_reserved_name(def) ? RANK_OWNER : RANK_BUILT_IN;
}

/* Gives `def` the staff role of the command that it replaces, unless it declares a role or another
 * access level. An admin's command gets none, because it may lack the checks that restrict what
 * staff users may do. */
static void inherit_staff_role(struct command_def *def, const struct command_def *built_in)
{
    bool is_same_command = def->since != NULL || is_replaced_for_all(built_in);
    if (is_same_command && def->staff_role == STAFF_UNSET && def->access == built_in->access &&
        def->access != ACCESS_ADMIN) {
        def->staff_role = built_in->staff_role;
    }
}

/* The pages need a built-in command under load, whoever implements it. */
static void inherit_priority(struct guest_def *guest, const struct guest_def *built_in)
{
    if (guest != NULL && built_in != NULL && built_in->priority > guest->priority) {
        guest->priority = built_in->priority;
    }
}

/* Prepares `entry` to replace the registered command `old`. Returns false, with nothing changed, if
 * memory runs out.
 *
 * If `old` is a built-in command, its definition is kept in entry->replaced. Otherwise its
 * definition is freed. In some cases the new command inherits the built-in command's staff role. If
 * the new command declares no response type, it inherits the type from `old`, so that the OpenAPI
 * document still describes the response. */
static bool prepare_replacement(struct registered *entry, const struct registered *old)
{
    const char *response = old->def->response;
    if (entry->def->response == NULL && response != NULL) {
        entry->def->response = mem_strndup(response, strlen(response));
        if (entry->def->response == NULL) {
            return false;
        }
    }
    /* Keep the original built-in definition in entry->replaced. If `old` already replaced a
     * built-in definition, take that one over. Otherwise keep old->def, but only if it is marked as
     * built-in by a `since` version. */
    entry->replaced = old->replaced;
    if (entry->replaced == NULL && old->def->since != NULL) {
        entry->replaced = old->def;
    } else {
        command_def_free(old->def);
    }
    if (entry->replaced != NULL) {
        inherit_staff_role(entry->def, entry->replaced);
        inherit_priority(entry->def->guest, entry->replaced->guest);
    }
    return true;
}

/* Makes space for one more definition. Returns false if memory runs out. */
static bool reserve_entry(struct registry *r)
{
    if (r->count < r->cap) {
        return true;
    }
    size_t cap = r->cap == 0 ? 32 : r->cap * 2;
    struct registered *defs = mem_realloc(r->defs, cap * sizeof *defs);
    if (defs == NULL) {
        return false;
    }
    r->defs = defs;
    r->cap = cap;
    return true;
}

void registry_copy(struct registry *to, const struct registry *from)
{
    for (size_t i = 0; i < to->count; i++) {
        free_entry(&to->defs[i]);
    }
    struct registered *defs = mem_must_realloc(to->defs, (from->count + 1) * sizeof *defs);
    struct registry_slot *slots =
        mem_must_realloc(to->slots, (from->slots_count + 1) * sizeof *slots);
    for (size_t i = 0; i < from->count; i++) {
        defs[i] = from->defs[i];
        defs[i].def->refs++;
        if (defs[i].replaced != NULL) {
            defs[i].replaced->refs++;
        }
    }
    for (size_t i = 0; i < from->slots_count; i++) {
        slots[i] = from->slots[i];
    }
    const uint64_t changes = to->changes + 1;
    *to = *from;
    to->defs = defs;
    to->cap = from->count + 1;
    to->slots = slots;
    to->changes = changes;
}

static bool has_only_free_names(const struct registry *r, const struct command_def *def)
{
    bool is_free = registry_find(r, span_of(def->name)) == NULL;
    for (char **a = def->aliases; is_free && a != NULL && *a != NULL; a++) {
        is_free = registry_find(r, span_of(*a)) == NULL;
    }
    return is_free;
}

/* Adds a command that conflicts with none, and for which the array and the hash table have room.
 * Filling the table again for each of hundreds of commands took a third of loading a policy. */
static void insert_visible(struct registry *r, struct registered entry)
{
    size_t at = 0, end = r->visible_count;
    while (at < end) {
        size_t middle = at + (end - at) / 2;
        if (strcmp(r->defs[middle].def->name, entry.def->name) < 0) {
            at = middle + 1;
        } else {
            end = middle;
        }
    }
    memmove(&r->defs[at + 1], &r->defs[at], (r->count - at) * sizeof *r->defs);
    r->defs[at] = entry;
    r->count++;
    r->changes++;
    show_unless_taken(r, &r->defs[at]);
    link_routes(r);
}

int registry_add(struct registry *r, struct command_def *def, struct error *e)
{
    int rc = command_def_check(def, e);
    if (rc != 0) {
        return rc;
    }
    size_t at = position_replaced_by(r, def);
    bool replaces = at < r->count;
    struct registered entry = { .def = def, .rank = rank_of(def, replaces) };
    /* Check for name conflicts only if the command has the highest priority, RANK_OWNER. Any other
     * command is accepted, but is hidden while a higher-priority command has the same name. */
    rc = entry.rank != RANK_OWNER ? 0 : check_names(r, def, e);
    if (rc != 0) {
        return rc;
    }
    /* Allocate a new hash table for all names and aliases. Everything that can fail is done before
     * the registry changes. */
    size_t names = count_names(def), slots_count;
    for (size_t i = 0; i < r->count; i++) {
        names += count_names(r->defs[i].def);
    }
    if (!replaces && names * 2 <= r->slots_count && has_only_free_names(r, def) &&
        reserve_entry(r)) {
        insert_visible(r, entry);
        return 0;
    }
    struct registry_slot *slots = slots_new(names, &slots_count);
    if (slots == NULL || !reserve_entry(r) ||
        (replaces && !prepare_replacement(&entry, &r->defs[at]))) {
        mem_free(slots);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    /* If `def` replaces nothing, `at` is the end of the array, and the array grows by one. */
    r->count += !replaces;
    r->defs[at] = entry;
    mem_free(r->slots);
    r->slots = slots;
    r->slots_count = slots_count;
    r->changes++;
    slots_fill(r);
    return 0;
}

void registry_remove_kind(struct registry *r, int kind)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->count; i++) {
        if (r->defs[i].def->kind == kind) {
            free_entry(&r->defs[i]);
        } else {
            r->defs[kept++] = r->defs[i];
        }
    }
    r->count = kept;
    r->changes++;
    if (r->slots != NULL) {
        memset(r->slots, 0, r->slots_count * sizeof *r->slots);
        slots_fill(r);
    }
}

const char *registry_nearest(const struct registry *r, struct span name)
{
    const char *best = NULL;
    /* Start at the greatest distance that still counts as close. It grows with the name's
     * length. */
    unsigned best_distance = 1 + (unsigned)(name.len / 3);
    for (size_t i = 0; i < r->slots_count; i++) {
        if (r->slots[i].def == NULL || r->slots[i].def->audience == AUDIENCE_USHER) {
            continue;
        }
        const char *other = r->slots[i].name.data;
        unsigned d = text_distance(name, r->slots[i].name, best_distance);
        if (d < best_distance ||
            (d == best_distance && (best == NULL || strcmp(other, best) < 0))) {
            best = other;
            best_distance = d;
        }
    }
    return best;
}

uint64_t registry_changes(const struct registry *r) { return r->changes; }
size_t registry_count(const struct registry *r) { return r->visible_count; }

const struct command_def *registry_at(const struct registry *r, size_t i) { return r->defs[i].def; }
