#include "unit/cluster/member_fixture.h"

struct world *start_members(uint64_t seed, unsigned members, unsigned all)
{
    struct world *w = world_new(seed, all);
    for (unsigned i = 0; i < all; i++) {
        w->nodes[i].outside = i >= members;
        if (i < members) {
            w->nodes[i].list[members] = NULL;
        }
    }
    for (unsigned i = 0; i < members; i++) {
        node_start(&w->nodes[i]);
    }
    world_propose(w, 3);
    return w;
}

static uint64_t next_id = 1;

struct change_attempt change_attempt_new(struct node *by, int kind, const char *address,
                                         const char *other)
{
    return (
        struct change_attempt){ .by = by,
                                .change = { .id = next_id++,
                                            .kind = kind,
                                            .address = address,
                                            .other = other,
                                            .timeout_ms = kind == CHANGE_REMOVE ? 15000 : 60000 } };
}

bool poll_done(void *arg)
{
    struct change_attempt *a = arg;
    uint64_t now = sim_now(a->by->w->sim);
    if (a->st.stage == STAGE_DONE || (a->polled_ms != 0 && now - a->polled_ms < 100)) {
        return a->st.stage == STAGE_DONE;
    }
    a->polled_ms = now;
    if (a->by->running) {
        cluster_change_poll(a->by->c, &a->change, &a->st);
        a->seen |= 1 << a->st.stage;
    }
    return a->st.stage == STAGE_DONE;
}

int finish_change(struct change_attempt *a)
{
    if (!sim_run_until(a->by->w->sim, a->change.timeout_ms + 15000, poll_done, a)) {
        fail_msg("%s of %s hangs in stage %s: %s", a->by->address, a->change.address,
                 change_stage_name(a->st.stage), a->st.text);
    }
    return a->st.code;
}

int change_member(struct node *by, int kind, const char *address, const char *other)
{
    struct change_attempt a = change_attempt_new(by, kind, address, other);
    int code = finish_change(&a);
    if (getenv("WORLD_LOG") != NULL) {
        print_message("-> %d %s; %s\n", code, a.st.text, a.st.hint);
    }
    return code;
}

unsigned voters(struct world *w)
{
    struct cluster_status s = node_status(world_wait_leader(w));
    unsigned n = 0;
    for (size_t i = 0; i < s.members_count; i++) {
        n += s.members[i].voter;
    }
    assert_int_equal(n, s.members_count); /* No learner may be left over. */
    return n;
}

struct node *follower(struct world *w)
{
    struct node *l = world_wait_leader(w);
    for (unsigned i = 0; i < w->count; i++) {
        if (&w->nodes[i] != l && w->nodes[i].running && !w->nodes[i].outside) {
            return &w->nodes[i];
        }
    }
    return NULL;
}
