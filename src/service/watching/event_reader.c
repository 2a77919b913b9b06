/* Delivers an event's changes to one reader.
 *
 * A reader stores the index of the newest change that it has received, and gets later changes from
 * the history. If the history does not go back that far, or the backlog is too large, the reader
 * gets the full state instead.
 *
 * A client that reconnects from a more up-to-date node may have an index that this node has not
 * reached. That client's reader waits for newer changes. If the leader has not reached that index
 * either, the index is not from this cluster, and the reader gets the full state. */
#include "service/watching/event_reader.h"

#include <string.h>

#include "base/list.h"
#include "base/mem.h"
#include "command/permission.h"
#include "service/watching/event_state.h"
#include "service/watching/seat_watch.h"

struct event_reader {
    struct service *service;
    struct watch *watch;
    event_reader_cb cb;
    void *arg;
    uint64_t after;
    struct history_cursor cursor;
    /* The full state of the event that the reader will return next. The state may still be
     * loading. */
    struct event_state *state;
    /* The full state of the event that the reader most recently returned. It stays allocated until
     * the next event_reader_next(). */
    struct event_state *delivered;
    /* Links in the state's list of waiting readers. */
    struct event_reader *next, *prev;
    bool waiting; /* Whether the reader is waiting for `state` to load. */
    /* The reader's unread changes up to this log index are known to fit within
     * EVENT_BACKLOG_BYTES_MAX. */
    uint64_t backlog_checked;
    /* The client's user, with only the access level and the staff role set. */
    struct policy_user user;
    /* True if the event's full state was requested only to check that the reader's log index
     * (`after`) is not ahead of the leader's. */
    bool validating;
    bool state_shared; /* The state was requested by another reader, so it may be older than
                          `after`. */
    bool index_valid;  /* The log index in `after` is known to exist in this cluster. */
    bool missing;      /* This node does not have the event, but the leader might. */
    uint32_t id_len;
    char id[ID_BYTES_MAX];
};

static struct span event_of(const struct event_reader *r) { return span_make(r->id, r->id_len); }

/* Calls a reader's callback because the event that the reader follows has a new change. */
static void on_change(void *arg, struct span event, uint64_t index, struct span json)
{
    struct event_reader *r = arg;
    (void)event;
    (void)index;
    (void)json;
    /* Pause notifications until the next event_reader_next(). Changes that happen meanwhile are
     * kept in the change history. */
    watch_pause(r->watch, true);
    r->cb(r->arg);
}

/* Creates a reader that follows an event's seat changes after log index `after`, and calls `cb`
 * when an update may be available. Returns NULL on failure. */
struct event_reader *event_reader_open(struct service *s, struct span event, uint64_t after,
                                       const struct policy_user *user, event_reader_cb cb,
                                       void *arg)
{
    struct event_reader *r = event.len <= ID_BYTES_MAX ? mem_zalloc(sizeof *r) : NULL;
    if (r == NULL) {
        return NULL;
    }
    r->service = s;
    r->cb = cb;
    r->arg = arg;
    r->after = after;
    r->user = (struct policy_user){ .access = user->access, .staff_role = user->staff_role };
    r->id_len = (uint32_t)event.len;
    memcpy(r->id, event.data, event.len);
    r->watch = service_watch(s, event, on_change, r);
    if (r->watch == NULL) {
        mem_free(r);
        return NULL;
    }
    if (user_nearest_level(user) >= ACCESS_OPERATOR) {
        watch_include_drafts(r->watch);
    }
    return r;
}

/* ---- The full state ------------------------------------------------------------------------- */

/* Adds the reader to the list of readers that are waiting for the event's full state to load. */
static void start_waiting(struct event_reader *r)
{
    r->waiting = true;
    LIST_PUSH(&r->state->waiting, r);
}

static void stop_waiting(struct event_reader *r)
{
    if (r->waiting) {
        LIST_UNLINK(&r->state->waiting, r);
        r->waiting = false;
    }
}

/* Notifies the owner of a waiting reader that the event's state has finished loading. */
void event_reader_wake(struct event_reader *r)
{
    stop_waiting(r);
    r->cb(r->arg);
}

/* Releases a reference to an event's full state, if there is one, and clears the pointer. */
static void release_state(struct event_state **st)
{
    if (*st != NULL) {
        struct event_state *given = *st;
        *st = NULL;
        event_state_release(given);
    }
}

/* Returns whether an error is transient, so that a retry could succeed. */
static bool is_transient(int code)
{
    return code == ERR_NOTREADY || code == ERR_NOQUORUM || code == ERR_BUSY || code == ERR_NOMEM ||
           code == ERR_UNKNOWN || code == ERR_CANCELED || code == ERR_NOTLEADER;
}

/* Delivers the event's full state, which has finished loading, as the reader's next update. Returns
 * the kind of update. The result is UPDATE_NONE if the state is too old or was loaded only to
 * validate the reader's log index. In that case the caller must call next_need() again. */
static enum event_update_kind deliver_state(struct event_reader *r, struct event_update *out)
{
    r->delivered = r->state;
    r->state = NULL;
    const struct event_state *st = r->delivered;
    /* NOTFOUND is final only if this reader got it from the leader (`newest`). Otherwise the event
     * may just be too new for this node, or for the state that another reader requested. */
    if (st->error.code == ERR_NOTFOUND && (!st->newest || r->state_shared)) {
        r->missing = true;
        return UPDATE_NONE;
    }
    if (st->error.code != 0) {
        /* An event that does not exist may be created later. Its changes will then wake the reader,
         * so there is no need to poll. */
        r->index_valid = r->index_valid || st->error.code == ERR_NOTFOUND;
        out->error = &st->error;
        return is_transient(st->error.code) ? UPDATE_LATER : UPDATE_FAILED;
    }
    bool is_recent_enough = r->after == EVENT_READER_NEW || st->index >= r->after;
    /* If the state was requested by another reader and is too old for this one, `state_shared`
     * stays set, which makes this reader request a new state. Otherwise the flag is cleared. */
    r->state_shared = r->state_shared && !is_recent_enough;
    if (r->validating && is_recent_enough) {
        r->index_valid = true;
        return UPDATE_NONE;
    }
    if (!is_recent_enough && r->state_shared) {
        /* The state that another reader requested is too old, so this reader will request the state
         * itself. */
        return UPDATE_NONE;
    }
    r->after = st->index;
    r->index_valid = true;
    *out = (struct event_update){ .index = st->index, .json = buf_span(&st->json) };
    return UPDATE_STATE;
}

enum need {
    NEED_NOTHING,
    NEED_STATE,
    NEED_NEWEST, /* The reader needs the event's full state, read through the leader. */
    NEED_CHECK   /* The reader needs the leader's log index, to check that it is not ahead. */
};

/* Returns true if this node's store lacks the reader's event, and the history has no change to that
 * event after the reader's index. */
static bool is_unknown_event(const struct event_reader *r)
{
    return store_event(cluster_store(r->service->cluster), event_of(r)) == NULL &&
           !history_has(watch_history(r->service), event_of(r), r->after);
}

/* Decides what a reader needs before it can get changes from the history: nothing, a check that its
 * log index is valid, or the event's full state. */
static enum need next_need(struct event_reader *r)
{
    const struct change_history *h = watch_history(r->service);
    uint64_t from, reached;
    enum need need_full_state = r->missing ? NEED_NEWEST : NEED_STATE;
    if (r->after == EVENT_READER_NEW) {
        return need_full_state;
    }
    if (!watch_range(r->service, &from, &reached)) {
        return NEED_NOTHING; /* The node is starting. */
    }
    /* The reader's index or event is unknown on this node, so ask the leader. */
    if (!r->index_valid && (r->after > reached || is_unknown_event(r))) {
        return NEED_CHECK;
    }
    /* The history no longer has the missed changes, or they are too large to be worth sending. */
    if (r->after < from || (r->backlog_checked != reached &&
                            history_exceeds(h, event_of(r), r->after, EVENT_BACKLOG_BYTES_MAX))) {
        return need_full_state;
    }
    r->backlog_checked = reached;
    return NEED_NOTHING;
}

/* Requests the event's full state, from the leader if `newest` is true. Returns UPDATE_NONE if the
 * state is available immediately, UPDATE_LATER if the reader must wait, or UPDATE_FAILED if the
 * reader lacks access. */
static enum event_update_kind request_state(struct event_reader *r, bool newest,
                                            struct event_update *out)
{
    static const struct error forbidden = { .code = ERR_NOPERM,
                                            .message = "you may not see this event's seats" };
    const struct command_def *seats = registry_find(r->service->registry, span_of("seats"));
    if (seats != NULL && !user_may_run(&r->user, seats)) {
        out->error = &forbidden;
        return UPDATE_FAILED;
    }
    /* If `state_shared` is still set, another reader's state was too old, so do not share again. */
    r->state = event_state_get(r->service, event_of(r), r->after == EVENT_READER_NEW ? 0 : r->after,
                               newest, !r->state_shared);
    r->state_shared = r->state != NULL && r->state->shared;
    if (r->state != NULL && r->state->loading) {
        start_waiting(r);
    }
    return r->state == NULL || r->state->loading ? UPDATE_LATER : UPDATE_NONE;
}

/* ---- Delivering updates --------------------------------------------------------------------- */

/* Gets the reader's next change from the history, and advances the reader. Returns UPDATE_NONE if
 * there is none. */
static enum event_update_kind deliver_change(struct event_reader *r, struct event_update *out)
{
    struct change_view change;
    if (!history_next(watch_history(r->service), event_of(r), r->after, &r->cursor, &change)) {
        return UPDATE_NONE;
    }
    r->after = change.index;
    *out = (struct event_update){ .index = change.index, .json = change.json };
    return change.removed ? UPDATE_REMOVED : UPDATE_CHANGE;
}

/* Returns whether the event is a draft that the reader may not see. If so, it sets out->error to
 * the same error as if the event did not exist. */
static bool is_hidden(struct event_reader *r, struct event_update *out)
{
    if (user_nearest_level(&r->user) >= ACCESS_OPERATOR ||
        !event_state_is_draft(r->service, event_of(r))) {
        return false;
    }
    static _Thread_local struct error missing;
    (void)error_set(&missing, ERR_NOTFOUND, "there is no event '%.*s'", SPAN_ARG(event_of(r)));
    out->error = &missing;
    return true;
}

/* Gets the reader's next update, which is a change or the event's full state, and returns its
 * kind. */
enum event_update_kind event_reader_next(struct event_reader *r, struct event_update *out)
{
    enum event_update_kind update = UPDATE_NONE;
    watch_pause(r->watch, false);
    if (is_hidden(r, out)) {
        return UPDATE_FAILED;
    }
    /* Deliver a full state that was requested earlier, if there is one. Otherwise deliver the next
     * change, or request the full state if a change is not enough. */
    while (update == UPDATE_NONE) {
        release_state(&r->delivered);
        if (r->state != NULL) {
            update = r->state->loading ? UPDATE_LATER : deliver_state(r, out);
            continue;
        }
        enum need need = next_need(r);
        if (need == NEED_NOTHING) {
            r->index_valid = r->index_valid || r->service->cluster != NULL;
            return deliver_change(r, out);
        }
        r->validating = need == NEED_CHECK;
        bool through_leader = need != NEED_STATE;
        update = request_state(r, through_leader, out);
    }
    return update;
}

/* Stops watching the event, releases the cached event states and frees the reader. */
void event_reader_close(struct event_reader *r)
{
    stop_waiting(r);
    release_state(&r->state);
    release_state(&r->delivered);
    service_unwatch(r->watch);
    mem_free(r);
}
