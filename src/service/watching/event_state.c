/* Loads and caches the full state of events.
 *
 * A cached state is reused by later readers as long as the change history has all changes since the
 * state's log index. The oldest states are evicted when the cache exceeds its count or size
 * limit. */
#include "service/watching/event_state.h"

#include <string.h>

#include "base/mem.h"
#include "service/watching/seat_watch.h"
#include "store/event_catalog.h"

static void free_state(struct event_state **at)
{
    struct event_state *st = *at;
    *at = st->next;
    buf_free(&st->json);
    mem_free(st);
}

void event_states_free(struct event_state **all)
{
    while (*all != NULL) {
        free_state(all);
    }
}

/* Frees the cached event states that no reader is using, if they failed to load or the cache is
 * over its limits. */
static void evict_unused(struct service *s)
{
    /* Add up the number and size of the states from the newest to the oldest. When a total exceeds
     * its limit, the remaining older states are freed unless they are in use. */
    size_t bytes = 0, count = 0;
    for (struct event_state **at = watch_states(s); *at != NULL;) {
        const struct event_state *st = *at;
        bytes += st->json.cap;
        count++;
        bool unused = st->readers == 0 && !st->loading;
        if (unused && (st->error.code != 0 || bytes > STATES_KEPT_BYTES || count > STATES_KEPT)) {
            free_state(at);
        } else {
            at = &(*at)->next;
        }
    }
}

/* Stores the response of the `seats` command as the event's state, and wakes the readers that are
 * waiting for that state. */
static void on_response(struct request *r, const struct answer *a)
{
    struct event_state *st = r->arg;
    if (a->code != 0) {
        st->error = *a->error;
    } else if (a->index == 0) {
        (void)error_set(&st->error, ERR_NOTREADY, "the response of `seats` has no log index");
    } else {
        buf_put(&st->json, a->json.data, a->json.len);
        st->index = a->index;
        if (st->json.failed) {
            (void)error_set(&st->error, ERR_NOMEM, "out of memory");
        }
    }
    st->loading = false;
    /* Take a temporary reference. Otherwise `st` could be freed during the loop, when a woken
     * reader releases its own reference. */
    st->readers++;
    while (st->waiting != NULL) {
        event_reader_wake(st->waiting);
    }
    event_state_release(st);
}

bool event_state_is_draft(const struct service *s, struct span event)
{
    return s->cluster != NULL && event_is_draft(store_event(cluster_store(s->cluster), event));
}

/* Submits a `seats` request for the event's full state. The request runs as a nameless user with
 * the access level that the `seats` command requires. It is a linearizable read if st->newest is
 * set. */
static void load_state(struct event_state *st)
{
    const struct command_def *seats = registry_find(st->service->registry, span_of("seats"));
    st->argv[0] = span_of("seats");
    st->argv[1] = span_make(st->id, st->id_len);
    st->argv[2] = span_of("--linearizable");
    st->loading = true;
    st->request = (struct request){
        .argv = st->argv,
        .argc = st->newest ? 3 : 2, /* A count of 2 omits --linearizable. */
        .user = { .name = span_of(""), .access = seats != NULL ? seats->access : ACCESS_PUBLIC },
        .seen_index = &st->seen_index,
        .cb = on_response,
        .arg = st,
    };
    /* Only operators may see an unpublished draft, so read a draft with operator access. This
     * reveals nothing, because event_reader_next() rejects all other readers of a draft. */
    if (st->request.user.access < ACCESS_OPERATOR &&
        event_state_is_draft(st->service, st->argv[1])) {
        st->request.user.access = ACCESS_OPERATOR;
    }
    service_submit(st->service, &st->request);
}

/* Returns true if `st`, which may still be loading, can serve a reader that needs the state of
 * `event` as of log index `index` or later. If `newest` is true, only a linearizable read that is
 * still in progress qualifies. */
static bool can_reuse(const struct event_state *st, struct span event, uint64_t index, bool newest)
{
    uint64_t history_start, history_end;
    if (!span_eq(span_make(st->id, st->id_len), event) || (newest && !st->newest)) {
        return false;
    }
    if (st->loading) {
        return true; /* The state's log index is not known yet, so it cannot be checked here. */
    }
    /* Reuse a loaded state only if it is from log index `index` or later, and the history has all
     * changes since then. Those changes must also be well below EVENT_BACKLOG_BYTES_MAX, because a
     * reader that exceeds this limit has to load the state again. */
    const struct change_history *h = watch_history(st->service);
    return !newest && st->error.code == 0 && st->index >= index &&
           history_range(h, &history_start, &history_end) && st->index >= history_start &&
           !history_exceeds(h, event, st->index, EVENT_BACKLOG_BYTES_MAX / 4);
}

struct event_state *event_state_get(struct service *s, struct span event, uint64_t index,
                                    bool newest, bool shared)
{
    for (struct event_state *st = *watch_states(s); shared && st != NULL; st = st->next) {
        if (can_reuse(st, event, index, newest)) {
            st->readers++;
            st->shared = true;
            return st;
        }
    }
    /* No existing state can be reused, so load the event's current state. */
    struct event_state *st = mem_zalloc(sizeof *st);
    if (st != NULL) {
        st->service = s;
        st->newest = newest;
        st->readers = 1;
        st->id_len = (uint32_t)event.len;
        memcpy(st->id, event.data, event.len);
        st->next = *watch_states(s);
        *watch_states(s) = st;
        load_state(st);
    }
    return st;
}

void event_state_release(struct event_state *st)
{
    st->readers--;
    evict_unused(st->service);
}
