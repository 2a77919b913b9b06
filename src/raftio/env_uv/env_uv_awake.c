/* Staying awake: the loop polls for a moment in place of sleeping.
 *
 * A core that has gone to sleep needs some 30 us to come back, with cold caches, and whoever wakes
 * it pays too. A lone client's commit would wake the leader three times, and a follower
 * twice.
 *
 * Between two polls the core is offered to others, so polling takes only time that nobody wants.
 * But a loop that has given way comes back when the other's time slice is over, and one that sleeps
 * at once. So whoever keeps the core for long ends the polling for a while. */
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raftio/env_uv/env_uv_impl.h"
#include "raftio/stages.h"

/* Longer than a client or another node on this machine works at a time. */
#define CROWDED_NS   (UINT64_C(1000) * 1000)
/* The pause against the time that was lost: one commit in some hundred is late. */
#define PAUSE_FACTOR 200
#define PAUSE_NS_MAX (UINT64_C(1000) * 1000 * 1000)

void env_uv_awake_open(struct env_uv *u)
{
    const char *wanted = getenv("USHER_POLL");
    bool off = (wanted != NULL && strcmp(wanted, "0") == 0) || uv_available_parallelism() < 2;
    int rc = uv_idle_init(u->loop, &u->awake.idle);
    ASSERT(rc == 0);
    u->handles++;
    u->awake.idle.data = u;
    u->awake.not_before_ns = off ? UINT64_MAX : 0;
    uv_unref((uv_handle_t *)&u->awake.idle);
}

void env_uv_awake_close(struct env_uv *u)
{
    u->awake.until_ns = 0; /* the turn that closes it must not start it again */
    uv_close((uv_handle_t *)&u->awake.idle, env_uv_handle_closed);
}

void env_uv_stay_awake(struct env *env, uint64_t until_ns)
{
    struct env_uv_awake *a = &((struct env_uv *)env)->awake;
    if (until_ns > a->not_before_ns && until_ns > a->until_ns) {
        a->until_ns = until_ns;
    }
}

void env_uv_awake_gave_way(struct env_uv_awake *a, uint64_t from_ns, uint64_t to_ns)
{
    if (to_ns - from_ns > CROWDED_NS) {
        uint64_t pause_ns = (to_ns - from_ns) * PAUSE_FACTOR;
        a->not_before_ns = to_ns + (pause_ns < PAUSE_NS_MAX ? pause_ns : PAUSE_NS_MAX);
        a->until_ns = 0;
    }
}

/* While an idle handle is active, libuv polls without waiting. */
static void on_idle(uv_idle_t *idle) { (void)idle; }

void env_uv_awake_turn(struct env_uv *u)
{
    struct env_uv_awake *a = &u->awake;
    uint64_t now_ns = a->until_ns != 0 ? uv_hrtime() : 0;
    if (now_ns >= a->until_ns) {
        a->until_ns = 0;
        (void)uv_idle_stop(&a->idle);
        return;
    }
    (void)stage_enter(STAGE_POLL);
    (void)uv_idle_start(&a->idle, on_idle);
    (void)sched_yield();
    env_uv_awake_gave_way(a, now_ns, uv_hrtime());
}
