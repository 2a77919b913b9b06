/* Schedules and runs the cluster's work loop, and queues the callbacks and fatal errors that it
 * delivers. */
#define LOG_MODULE "cluster"

#include "cluster/core/wake.h"

#include <stdarg.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/announcements.h"
#include "cluster/core/core_room.h"
#include "cluster/core/life.h"

void cluster_later(struct cluster *c, cluster_read_cb cb, void *arg, int status)
{
    struct core_room *room = c->core_room;
    struct later_answer *l = mem_must_alloc(sizeof *l);
    *l = (struct later_answer){ NULL, cb, arg, status };
    QUEUE_PUSH(&room->later, l, next);
    c->again = true;
    cluster_kick(c);
}

static void answer_later(struct cluster *c)
{
    struct core_room *room = c->core_room;
    for (struct later_answer *l; (l = room->later.first) != NULL;) {
        QUEUE_POP(&room->later, next);
        if (l->cb != NULL) {
            l->cb(l->arg, l->status);
        }
        mem_free(l);
        c->again = true;
    }
}

/* The loop repeats until nothing changes, so work that a callback creates is handled in the same
 * run. */
void cluster_wake(struct cluster *c)
{
    struct core_room *room = c->core_room;
    if (room->pumping) {
        c->again = true;
        return;
    }
    room->pumping = true;
    do {
        c->again = false;
        c->announce->pumped(c);
        answer_later(c);
    } while (c->again);
    room->pumping = false;
    c->announce->standstill(c);
}

void cluster_kick(struct cluster *c)
{
    c->again = true;
    if (!c->core_room->pumping) {
        c->env->ops->defer(c->env, &c->core_room->kick);
    }
}

void cluster_next_turn(struct cluster *c)
{
    c->core_room->next_turn_waits = true;
    c->env->ops->timer_start(c->core_room->next_turn_timer, 0);
}

bool cluster_waits_for_turn(const struct cluster *c) { return c->core_room->next_turn_waits; }

static void on_kick(void *arg) { cluster_wake(arg); }

static void on_next_turn(void *arg)
{
    struct cluster *c = arg;
    c->core_room->next_turn_waits = false;
    cluster_wake(c);
}

int core_room_open(struct cluster *c)
{
    struct core_room *room = mem_zalloc(sizeof *room);
    if (room == NULL) {
        return ERR_NOMEM;
    }
    c->core_room = room;
    room->kick = (struct env_defer){ .cb = on_kick, .arg = c };
    room->next_turn_timer = c->env->ops->timer_new(c->env, on_next_turn, c);
    return room->next_turn_timer != NULL ? 0 : ERR_NOMEM;
}

void core_room_close(struct cluster *c)
{
    struct core_room *room = c->core_room;
    if (c->core_room == NULL) {
        return;
    }
    c->env->ops->undefer(c->env, &room->kick);
    if (room->next_turn_timer != NULL) {
        c->env->ops->timer_free(room->next_turn_timer);
    }
    mem_free(c->core_room);
}

void cluster_fail(struct cluster *c, bool stop_process, int code, const char *fmt, ...)
{
    struct core_room *room = c->core_room;
    if (!room->failed || (stop_process && !room->failure_stops)) {
        va_list args;
        va_start(args, fmt);
        error_clear(&room->failure);
        error_vset(&room->failure, code, fmt, args);
        va_end(args);
        room->failed = room->failure_pending = true;
        room->failure_stops = stop_process;
        log_error("%s", room->failure.message);
    }
    if (stop_process && !is_dead(c)) {
        life_move(c, LIFE_FAILED);
    }
    cluster_kick(c);
}

bool answers_wait(const struct cluster *c) { return c->core_room->later.first != NULL; }

bool failure_take(struct cluster *c, struct error *e, bool *stop_process)
{
    struct core_room *room = c->core_room;
    bool pending = room->failure_pending;
    room->failure_pending = false;
    *e = room->failure;
    *stop_process = room->failure_stops;
    return pending;
}

void failure_forget(struct cluster *c) { c->core_room->failed = false; }
