/* Compares the wall clocks of the nodes.
 *
 * Each entry carries the leader's wall clock time, which determines when holds expire. A leader
 * with a wrong clock would release held seats too early or too late, so no single clock is trusted:
 *
 * - Every node sends its wall clock time to the others once a second. The network delay of a few
 *   milliseconds is negligible here.
 * - The receiver stores that time as an offset from its own monotonic clock, which never jumps. It
 *   can then compute the sender's current time at any moment. If the receiver's own wall clock
 *   jumps, the difference shows immediately.
 * - A leader creates entries only while it has recent times from a majority of the voters,
 *   including itself. Its own clock must also be within CLOCK_APART_MS of the median of those
 *   times. If two clocks disagree, the last times of the voters that have left decide.
 *
 * A running node ignores a large forward jump of its machine's clock (base/env.h), which protects
 * a single node too. It follows the jump once the replicated state vouches for the new time. */
#define LOG_MODULE "cluster"

#include "cluster/core/peers.h"

#include <stdlib.h>

#include "base/log.h"
#include "cluster/core/core_state.h"
#include "cluster/time_leap.h"

#define CLOCK_FRESH_MS 10000
/* A quiet venue may change nothing for some days. */
#define LEAP_MS_MIN    (7 * LEAP_DAY_MS)
/* A peer's wall clock time above this value is ignored. It cannot be correct, and subtracting it
 * could overflow. */
#define SAMPLE_MS_MAX  ((uint64_t)INT64_MAX / 4)

void clock_send(struct cluster *c, struct cluster_peer *p)
{
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_CLOCK, /*n=*/1, c->env->ops->wall_ms(c->env), 0, 0);
    peer_send(c, p, &b);
}

/* Follows the machine's clock if an admin has accepted about that time, or if the cluster's time is
 * there already. */
static void review_jump(struct cluster *c)
{
    struct core_state *state = c->core_state;
    const struct env_ops *ops = c->env->ops;
    uint64_t jump_ms = ops->clock_jump_ms(c->env), machine_ms = ops->wall_ms(c->env) + jump_ms;
    if (llabs((int64_t)(machine_ms - state->clock_accepted_ms)) <= CLOCK_JUMP_MS_MAX ||
        (jump_ms > 0 && machine_ms <= store_time_ms(c->store) + CLOCK_JUMP_MS_MAX)) {
        ops->clock_accept(c->env);
        jump_ms = 0;
    }
    if (jump_ms > 0 && !state->clock_has_jumped) {
        log_warn("this machine's clock has jumped %llu minutes ahead, which the node ignores; "
                 "correct the clock, or run `cluster-time accept` if it is right",
                 (unsigned long long)(jump_ms + 30000) / 60000);
    }
    state->clock_has_jumped = jump_ms > 0;
}

static uint64_t started_ms(const struct cluster *c)
{
    uint64_t wall_ms = c->env->ops->wall_ms(c->env);
    return wall_ms < c->core_state->clock_started_ms ? wall_ms : c->core_state->clock_started_ms;
}

void clock_tick(struct cluster *c)
{
    c->core_state->clock_started_ms = started_ms(c);
    uint64_t accepted = store_accepted_ms(c->store);
    if (now_ms(c) - c->core_state->clock_sent_ms < c->report_interval_ms &&
        accepted == c->core_state->clock_accepted_ms) {
        return;
    }
    c->core_state->clock_accepted_ms = accepted;
    review_jump(c);
    c->core_state->clock_sent_ms = now_ms(c);
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->member) {
            clock_send(c, p);
        }
    }
}

void clock_on_sample(struct cluster *c, struct cluster_peer *p, uint64_t wall_ms)
{
    if (wall_ms > SAMPLE_MS_MAX) {
        return; /* The time is absurd, and the subtraction below could overflow. */
    }
    p->clock_ms = now_ms(c);
    p->clock_base_ms = (int64_t)(wall_ms - p->clock_ms);
    c->run_again = true;
}

int64_t clock_offset(const struct cluster *c, const struct cluster_peer *p)
{
    /* p->clock_base_ms plus the local monotonic time is the peer's current wall clock time. */
    return p->clock_base_ms + (int64_t)now_ms(c) - (int64_t)c->env->ops->wall_ms(c->env);
}

static int compare_offsets(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static bool has_fresh_clock(const struct cluster *c, const struct cluster_peer *p)
{
    /* p->clock_ms is the time at which the peer's last report arrived, or 0 if none has. */
    return p->clock_ms != 0 && now_ms(c) - p->clock_ms <= CLOCK_FRESH_MS && is_voter(c, p->node_id);
}

struct time_leap cluster_new_leap(const struct cluster *c)
{
    uint64_t last_ms = store_time_ms(c->store);
    if (last_ms == 0 || started_ms(c) <= last_ms + LEAP_MS_MIN) {
        return (struct time_leap){ 0 };
    }
    /* A member that has been running for long vouches for a clock that agrees with its own. */
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (has_fresh_clock(c, p) && p->vitals.uptime_ms > LEAP_DAY_MS &&
            llabs(clock_offset(c, p)) <= CLOCK_APART_MS) {
            return (struct time_leap){ 0 };
        }
    }
    struct time_leap earlier = store_time_leap(c->store);
    return (struct time_leap){ earlier.to_ms != 0 ? earlier.from_ms : last_ms, started_ms(c) };
}

struct time_leap cluster_time_leap(const struct cluster *c)
{
    /* A follower's clock does not move the cluster's time. */
    struct time_leap leap = cluster_is_leader(c) ? cluster_new_leap(c) : (struct time_leap){ 0 };
    return leap.to_ms != 0 ? leap : store_time_leap(c->store);
}

uint64_t cluster_leader_clock_ms(struct cluster *c)
{
    const struct cluster_peer *p = peer_find(c, leader_address(c));
    int64_t offset_ms = p != NULL && has_fresh_clock(c, p) ? clock_offset(c, p) : 0;
    return c->env->ops->wall_ms(c->env) +
           (llabs(offset_ms) > CLOCK_APART_MS ? (uint64_t)offset_ms : 0);
}

/* The two middle values of the voters' offsets, which are the same for an odd count. An offset is a
 * node's wall clock minus the local one. */
struct middle {
    int64_t low, high;
    unsigned count;
};

/* With `all`, it also counts the voters whose last sample is old. */
static struct middle middle_offsets(const struct cluster *c, bool all)
{
    int64_t offsets[CLUSTER_MEMBERS_MAX + 1];
    unsigned n = 0;
    offsets[n++] = 0; /* This node's own clock. */
    for (const struct cluster_peer *p = c->peers; p != NULL && n <= CLUSTER_MEMBERS_MAX;
         p = p->next) {
        if (all ? p->clock_ms != 0 && is_voter(c, p->node_id) : has_fresh_clock(c, p)) {
            offsets[n++] = clock_offset(c, p);
        }
    }
    qsort(offsets, n, sizeof *offsets, compare_offsets);
    return (struct middle){ offsets[(n - 1) / 2], offsets[n / 2], n };
}

static int64_t closer_to(int64_t goal, struct middle m)
{
    return llabs(m.low - goal) < llabs(m.high - goal) ? m.low : m.high;
}

int clock_agrees(const struct cluster *c, bool *apart, int64_t *median_ms)
{
    const struct middle fresh = middle_offsets(c, /*all=*/false);
    *apart = false;
    if (fresh.count <= voters_count(c) / 2) {
        return ERR_NOTREADY;
    }
    /* If old samples do not break a tie either, the local clock wins. */
    const bool is_tie = fresh.high - fresh.low > CLOCK_APART_MS;
    *median_ms = closer_to(is_tie ? closer_to(0, middle_offsets(c, /*all=*/true)) : 0, fresh);
    *apart = llabs(*median_ms) > CLOCK_APART_MS;
    return *apart ? ERR_NOTREADY : 0;
}

bool clock_is_wrong(const struct cluster *c, const struct cluster_peer *p)
{
    bool apart;
    int64_t median_ms = 0;
    const bool has_median = clock_agrees(c, &apart, &median_ms) == 0 || apart;
    if (p == NULL) {
        return apart;
    }
    return has_median && has_fresh_clock(c, p) &&
           llabs(clock_offset(c, p) - median_ms) > CLOCK_APART_MS;
}
