/* Simulates an operator who makes one membership change at a time through random nodes. The
 * operator reads the members from the leader, because a change whose result was never seen may or
 * may not have happened. */

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "cluster/members/members.h"
#include "sim_faults.h"

#define POLL_MS        100
#define GROW_MS_MAX    120000
#define VOTERS_MAX     7
#define FILE_NAMES_MAX 64

/* ---- Erasing a disk -------------------------------------------------------------------------- */

struct names {
    char name[FILE_NAMES_MAX][64];
    unsigned count;
};

static void on_name(void *arg, const char *name)
{
    struct names *n = arg;
    if (n->count < FILE_NAMES_MAX) {
        (void)snprintf(n->name[n->count++], sizeof n->name[0], "%s", name);
    }
}

/* Kills a node and gives it an empty, healthy disk. */
static void wipe(struct sim_node *n)
{
    char dir[16], path[128];
    struct error e = { 0 };
    struct sim_disk_rates none = { 0 };
    struct names *names = mem_zalloc(sizeof *names);
    ASSERT(names != NULL);
    world_crash(n, SIM_KILL);
    sim_drop_image(n->w->sim, n->address);
    n->corrupted = n->full = n->start_failed = false;
    sim_points_off(n->w->sim, true);
    n->env = sim_env(n->w->sim, n->address);
    sim_set_disk_rates(n->env, &none);
    sim_set_disk_bytes(n->env, UINT64_C(1) << 40);
    (void)snprintf(dir, sizeof dir, "/data/%c", n->address[0]);
    if (n->env->ops->list_dir(n->env, dir, on_name, names, &e) == 0) {
        for (unsigned i = 0; i < names->count; i++) {
            (void)snprintf(path, sizeof path, "%s/%s", dir, names->name[i]);
            (void)n->env->ops->remove(n->env, path, &e);
        }
        (void)n->env->ops->sync_dir(n->env, dir, &e);
    }
    mem_free(names);
    sim_crash(n->env, SIM_KILL);
    sim_points_off(n->w->sim, false);
    /* List all addresses in its profile, so that the empty node does not bootstrap its own
     * cluster. */
    for (unsigned i = 0; i < n->w->count; i++) {
        n->list[i] = n->w->nodes[i].address;
    }
}

/* ---- Requesting changes ---------------------------------------------------------------------- */

static void start_change(struct members *m, int kind, const char *address, const char *other)
{
    m->running_change = true;
    m->requested_ms = sim_now(m->w->sim);
    m->polled_ms = 0;
    m->state = (struct cluster_change_state){ 0 };
    m->change = (struct cluster_change){ .id = m->w->seed * 1000 + ++m->next_id,
                                         .kind = kind,
                                         .address = address,
                                         .other = other,
                                         .timeout_ms = kind == CHANGE_REMOVE ? 15000 : 60000 };
    sim_count(m->w->sim, SIM_N_MEMBER);
    if (m->w->verbose) {
        (void)fprintf(stderr, "%8llu member change %d %s %s\n", (unsigned long long)m->requested_ms,
                      kind, address, other);
    }
}

static bool is_member(const struct cluster_status *s, const char *address)
{
    for (size_t i = 0; i < s->members_count; i++) {
        if (strcmp(s->members[i].address, address) == 0) {
            return true;
        }
    }
    return false;
}

static struct sim_node *random_of(struct sim_world *w, const struct cluster_status *s, bool member)
{
    struct sim_node *chosen = NULL;
    uint64_t seen = 0;
    for (unsigned i = 0; i < w->count; i++) {
        if (is_member(s, w->nodes[i].address) == member && sim_rand(w->sim, ++seen) == 0) {
            chosen = &w->nodes[i];
        }
    }
    return chosen;
}

/* Returns true if the node is an active member, and therefore one to which an operator would send a
 * command. */
static bool is_active_member(struct sim_node *n)
{
    struct cluster_status s;
    cluster_status(n->cluster, &s);
    return s.role == ROLE_LEADER || s.role == ROLE_FOLLOWER || s.role == ROLE_CANDIDATE;
}

/* Returns true if no membership change is running. During a change, the leader may show uncommitted
 * members, so it is not safe to erase a disk. */
static bool no_change_running(const struct sim_node *leader)
{
    struct member_op op;
    member_load(leader->cluster, &op);
    return op.step == MEMBER_IDLE;
}

/* Requests replace-node for a member whose disk was erased, and returns true if there is one. No
 * other change is made until it has been replaced. */
static bool replace_erased_member(struct members *m)
{
    const struct sim_node *l = world_leader(m->w);
    struct cluster_status s;
    for (unsigned i = 0; i < m->w->count && l != NULL; i++) {
        struct sim_node *n = &m->w->nodes[i];
        cluster_status(l->cluster, &s);
        /* The node may have rejoined through an earlier request whose result was not seen. */
        bool joined = n->running && !n->fatal && !sim_is_ghost(n->env) && is_active_member(n);
        if (n->erased && !joined && is_member(&s, n->address)) {
            start_change(m, CHANGE_REPLACE, n->address, n->address);
            return true;
        }
        if (n->erased && !no_change_running(l)) {
            return true; /* The leader's members may be uncommitted, or outdated. */
        }
        n->erased = false;
    }
    return false;
}

static unsigned voters_of(const struct cluster_status *s)
{
    unsigned n = 0;
    for (size_t i = 0; i < s->members_count; i++) {
        n += s->members[i].voter;
    }
    return n;
}

/* Returns true if no running node lists `n` as a member. */
static bool is_unknown_to_all(struct sim_world *w, const struct sim_node *n)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *other = &w->nodes[i];
        struct cluster_status s;
        if (other->running && !sim_is_ghost(other->env)) {
            cluster_status(other->cluster, &s);
            if (is_member(&s, n->address)) {
                return false;
            }
        }
    }
    return true;
}

void members_wipe_outsiders(struct sim_world *w)
{
    /* wipe() runs the simulation, which may change the leader, so find them all first. */
    uint32_t outsiders = 0;
    for (unsigned i = 0; i < w->count; i++) {
        outsiders |= (uint32_t)!world_is_member(w, &w->nodes[i]) << i;
    }
    for (unsigned i = 0; i < w->count; i++) {
        if (outsiders >> i & 1) {
            w->nodes[i].in_member_change = true;
            wipe(&w->nodes[i]);
        }
    }
}

bool members_request_add(struct members *m)
{
    const struct sim_node *l = world_leader(m->w);
    struct cluster_status s;
    if (m->running_change || l == NULL || !no_change_running(l)) {
        return false;
    }
    cluster_status(l->cluster, &s);
    struct sim_node *out = random_of(m->w, &s, false);
    members_wipe_outsiders(m->w); /* A removed node may still list another one as a member. */
    if (out != NULL) {
        start_change(m, CHANGE_ADD, out->address, "");
        world_start(out);
    }
    return out != NULL;
}

bool members_request_remove(struct members *m)
{
    const struct sim_node *l = world_leader(m->w);
    struct cluster_status s;
    if (m->running_change || l == NULL) {
        return false;
    }
    cluster_status(l->cluster, &s);
    for (unsigned i = 0; i < m->w->count; i++) {
        struct sim_node *n = &m->w->nodes[i];
        if (n != l && is_member(&s, n->address)) {
            n->in_member_change = true;
            start_change(m, CHANGE_REMOVE, n->address, "");
            return true;
        }
    }
    return false;
}

void members_grow(struct members *m)
{
    struct sim_world *w = m->w;
    const uint64_t start_ms = sim_now(w->sim);
    while (sim_now(w->sim) - start_ms < GROW_MS_MAX) {
        const struct sim_node *leader = world_leader(w);
        if (!m->running_change && leader != NULL) {
            if (voters_count(leader->cluster) >= 3) {
                return;
            }
            (void)members_request_add(m);
        }
        members_step(m, false);
        sim_run(w->sim, 20);
    }
}

void members_erase(struct sim_node *n)
{
    n->in_member_change = n->erased = true;
    wipe(n);
    n->is_old_image = false;
}

static void begin_change(struct members *m)
{
    struct sim_world *w = m->w;
    struct sim_node *l = world_leader(w);
    struct cluster_status s;
    if (l == NULL || replace_erased_member(m)) {
        return;
    }
    cluster_status(l->cluster, &s);
    struct sim_node *in = random_of(w, &s, true), *out = random_of(w, &s, false);
    switch (sim_rand(w->sim, 4)) {
    case 0:
        if (out != NULL && s.members_count < VOTERS_MAX && no_change_running(l) &&
            is_unknown_to_all(w, out)) {
            out->in_member_change = true;
            wipe(out);
            start_change(m, CHANGE_ADD, out->address, "");
            world_start(out);
        }
        break;
    case 1:
        if (in != NULL && s.members_count > 1) {
            in->in_member_change = true;
            start_change(m, CHANGE_REMOVE, in->address, "");
        }
        break;
    case 2:
        if (in != NULL && out != NULL && no_change_running(l) && is_unknown_to_all(w, out)) {
            in->in_member_change = out->in_member_change = true;
            wipe(out);
            start_change(m, CHANGE_REPLACE, in->address, out->address);
            world_start(out);
        }
        break;
    default:
        /* The other voters must form a majority without it. */
        if (in != NULL && no_change_running(l) && voters_of(&s) > 2) {
            members_erase(in);
            start_change(m, CHANGE_REPLACE, in->address, in->address);
            world_start(in);
        }
        break;
    }
}

static void poll_change(struct members *m)
{
    struct sim_world *w = m->w;
    uint64_t now = sim_now(w->sim);
    struct sim_node *n = world_random(w);
    if (now - m->polled_ms < POLL_MS || !n->running || n->paused || n->fatal || n->erased ||
        sim_is_ghost(n->env) || !is_active_member(n)) {
        return;
    }
    m->polled_ms = now;
    cluster_change_poll(n->cluster, &m->change, &m->state);
    if (m->state.stage != STAGE_DONE) {
        return;
    }
    m->running_change = false;
    if (m->state.code == 0) {
        sim_count(w->sim, SIM_N_MEMBER_DONE);
    }
    if (w->verbose) {
        (void)fprintf(stderr, "%8llu member change ends: %d %s\n", (unsigned long long)now,
                      m->state.code, m->state.text);
    }
}

void members_step(struct members *m, bool begin)
{
    if (m->running_change) {
        poll_change(m);
        /* Occasionally stop polling, as if the operator's terminal had closed. */
        m->running_change = m->running_change && (!begin || sim_rand(m->w->sim, 2000) != 0);
    } else if (begin) {
        begin_change(m);
    }
}

bool members_finished(struct members *m)
{
    members_step(m, false);
    if (m->running_change || world_leader(m->w) == NULL) {
        return false;
    }
    return !replace_erased_member(m);
}
