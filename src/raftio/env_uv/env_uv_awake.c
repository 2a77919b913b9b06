/* Lets the event loop busy-poll for a moment instead of sleeping, when an event is expected soon.
 *
 * Sleeping is expensive: a core needs about 30 us to wake up, its caches are cold, and the thread
 * that wakes it loses time too. With a single client, the nodes would be asleep between the steps
 * of a commit. The leader would then have to wake up three times per commit, and a follower twice.
 *
 * The loop yields the core between polls, so polling only uses otherwise idle time. However, a loop
 * that has yielded runs again only when the other thread's time slice ends, whereas a sleeping loop
 * is woken immediately. Polling is therefore suspended for a while whenever another thread keeps
 * the core for long. */
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raftio/env_uv/env_uv_impl.h"
#include "raftio/stages.h"

/* If sched_yield() takes longer than this, another thread is competing for the CPU. A client or
 * another node on the same machine normally runs for less than this time, so it does not count as
 * competing. */
#define CONTENDED_NS (UINT64_C(1000) * 1000)
/* After a slow sched_yield(), busy polling is suspended for PAUSE_FACTOR times the duration of that
 * call. Each slow call delays a commit. The pause ensures that only one commit in several hundred
 * is delayed. */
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
    /* Stop busy polling first. Otherwise, the current event loop iteration would restart the idle
     * handle that is closed below. */
    u->awake.until_ns = 0;
    uv_close((uv_handle_t *)&u->awake.idle, env_uv_handle_closed);
}

void env_uv_stay_awake(struct env *env, uint64_t until_ns)
{
    struct env_uv_awake *a = &((struct env_uv *)env)->awake;
    if (until_ns > a->not_before_ns && until_ns > a->until_ns) {
        a->until_ns = until_ns;
    }
}

void env_uv_awake_record_yield(struct env_uv_awake *a, uint64_t from_ns, uint64_t to_ns)
{
    if (to_ns - from_ns > CONTENDED_NS) {
        uint64_t pause_ns = (to_ns - from_ns) * PAUSE_FACTOR;
        a->not_before_ns = to_ns + (pause_ns < PAUSE_NS_MAX ? pause_ns : PAUSE_NS_MAX);
        a->until_ns = 0;
    }
}

/* This callback does nothing. It exists because libuv polls without waiting while an idle handle is
 * active. */
static void on_idle(uv_idle_t *idle) { (void)idle; }

void env_uv_awake_before_sleep(struct env_uv *u)
{
    struct env_uv_awake *a = &u->awake;
    /* If no polling is requested, until_ns is 0 and the clock does not need to be read. */
    uint64_t now_ns = a->until_ns != 0 ? uv_hrtime() : 0;
    if (now_ns >= a->until_ns) {
        a->until_ns = 0;
        (void)uv_idle_stop(&a->idle);
        return;
    }
    (void)stage_enter(STAGE_POLL);
    (void)uv_idle_start(&a->idle, on_idle);
    (void)sched_yield();
    env_uv_awake_record_yield(a, now_ns, uv_hrtime());
}
