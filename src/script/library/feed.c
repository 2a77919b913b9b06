/* Implements node.feed(kind[, event[, after]]), with which a node command follows "changes",
 * "requests" or "commits":
 *
 *   local feed <close> = node.feed("changes", "1")      -- the changes of event 1
 *   local feed <close> = node.feed("changes", "", 41)   -- all changes after log index 41
 *   local text, index = feed:next([ms])                 -- nil after a timeout
 *
 * Unread items are buffered up to FEED_BYTES_MAX. If the buffer overflows or a snapshot replaces
 * the state, the reader gets an error and must open a new feed. A feed belongs to the task that
 * opened it and is closed when that task ends for any reason. */
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define FEED_META "usher.feed"

struct script_feed {
    struct script_feed *next; /* The next feed of the same task. */
    struct task *task;        /* NULL once the task has ended. */
    struct watch *watch;      /* NULL once the feed is closed or has lost items. */
    struct request_sink *sink;
    bool waiting; /* The task is suspended in feed:next(). */
    bool lost;
    const char *why;
    /* The buffered items. Each is encoded as its log index (a varint), its length (a varint) and
     * its text. */
    struct buf items;
    size_t at; /* The offset in `items` of the first unread item. */
};

static void close_feed(struct script_feed *f)
{
    if (f->watch != NULL) {
        f->sink->unfeed(f->watch);
        f->watch = NULL;
    }
}

/* Closes a subscription because some of its items were lost. feed:next() will return `why` as its
 * error. */
static void lose_feed(struct script_feed *f, const char *why)
{
    f->lost = true;
    f->why = why;
    close_feed(f);
}

/* Buffers a new item of a feed, and wakes the task that is waiting for it. Closes the feed with an
 * error if items were missed or the item does not fit. The unread items start at offset f->at. */
static void on_item(void *arg, uint64_t index, struct span json)
{
    struct script_feed *f = arg;
    /* The service sends an empty item when a snapshot has replaced the store. */
    if (index == 0 && json.len == 0) {
        lose_feed(f, "a snapshot replaced the state, so some changes were missed");
    } else if (f->items.len - f->at + json.len > FEED_BYTES_MAX) {
        lose_feed(f, "the reader is too slow, so the buffer overflowed");
    } else {
        /* Discard the items that have been read. To limit copying, wait until those items make up
         * at least half of the buffered bytes. */
        size_t unread = f->items.len - f->at;
        if (f->at > 0 && f->at >= unread) {
            memmove(f->items.data, f->items.data + f->at, unread);
            f->items.len = unread;
            f->at = 0;
        }
        buf_put_varint(&f->items, index);
        buf_put_bytes(&f->items, json.data, json.len);
        if (f->items.failed) {
            lose_feed(f, "out of memory");
        }
    }
    if (f->waiting && f->task != NULL) {
        f->waiting = false;
        f->task->vm->scripts->env->ops->timer_stop(f->task->timer);
        task_wake(f->task);
    }
}

static void end_feeds(struct task *t)
{
    while (t->feeds != NULL) {
        struct script_feed *f = t->feeds;
        t->feeds = f->next;
        f->task = NULL;
        close_feed(f);
        buf_free(&f->items);
        mem_free(f);
    }
}

/* Returns the feed that the first argument refers to, or raises an error if it is closed. The
 * userdata holds only a pointer, because the task owns the feed. */
static struct script_feed *check_feed(lua_State *L)
{
    struct script_feed **slot = luaL_checkudata(L, 1, FEED_META);
    struct task *t = task_current(L);
    /* The feed may have been freed, so trust the pointer only if it is in this task's list. */
    for (struct script_feed *f = t->feeds; f != NULL; f = f->next) {
        if (f == *slot) {
            return f;
        }
    }
    luaL_error(L, "this feed has ended");
    return NULL;
}

/* Closes and frees the feed that is argument 1, if it belongs to the running task. */
static int feed_end(lua_State *L)
{
    struct script_feed **slot = luaL_checkudata(L, 1, FEED_META);
    struct task *t = script_vm(L)->scripts->running;
    /* Find this feed in the running task's list, then unlink and free it. If no task is running,
     * the loop is skipped. */
    for (struct script_feed **at = t != NULL ? &t->feeds : NULL; at != NULL && *at != NULL;
         at = &(*at)->next) {
        struct script_feed *f = *at;
        if (f == *slot) {
            *at = f->next;
            close_feed(f);
            buf_free(&f->items);
            mem_free(f);
            break;
        }
    }
    *slot = NULL;
    return 0;
}

/* [-0, +(0|2)] Removes the oldest item and pushes its text and its log index. Returns false, and
 * pushes nothing, if the feed has no unread item. */
static bool push_oldest(lua_State *L, struct script_feed *f)
{
    struct reader r;
    if (f->at == f->items.len) {
        return false;
    }
    reader_init(&r, f->items.data + f->at, f->items.len - f->at);
    uint64_t index = reader_varint(&r);
    struct span text = reader_bytes(&r);
    f->at = f->items.len - reader_left(&r);
    lua_pushlstring(L, text.data, text.len);
    lua_pushinteger(L, (lua_Integer)index);
    return true;
}

/* Returns the result of feed:next() to Lua: the text and log index of the oldest unread item. If
 * there is no unread item, Lua receives nil. If the feed has also missed items, a message and the
 * error code "UNKNOWN" follow the nil. */
static int next_done(lua_State *L, int status, lua_KContext context)
{
    struct script_feed *f = check_feed(L);
    (void)status, (void)context;
    f->waiting = false;
    if (push_oldest(L, f)) {
        return 2;
    }
    if (f->lost) {
        lua_pushnil(L);
        lua_pushstring(L, f->why);
        lua_pushliteral(L, "UNKNOWN");
        return 3;
    }
    lua_pushnil(L);
    return 1;
}

/* Implements feed:next([ms]), which waits up to `ms` milliseconds (by default 1000) for an item. */
static int feed_next(lua_State *L)
{
    struct script_feed *f = check_feed(L);
    struct task *t = f->task;
    lua_Integer ms = luaL_optinteger(L, 2, 1000);
    luaL_argcheck(L, ms >= 0 && ms <= 60000, 2, "the timeout must be at most a minute");
    /* Return at once if an item is unread, if the feed has failed, or if the task cannot wait. */
    if (f->at < f->items.len || f->lost || !lua_isyieldable(L)) {
        return next_done(L, LUA_OK, 0);
    }
    f->waiting = true;
    t->state = TASK_SLEEPING;
    t->vm->scripts->env->ops->timer_start(t->timer, (uint64_t)ms);
    return lua_yieldk(L, 0, 0, next_done);
}

/* Implements node.feed(kind [, event [, after]]), which subscribes the current task to a feed of
 * "changes", "requests" or "commits", and returns the feed object. `event` restricts a "changes"
 * feed to the event with that ID. A "changes" feed without `event` starts after the log index
 * `after`. */
static int feed_new(lua_State *L)
{
    static const char *const kinds[] = { "changes", "requests", "commits", NULL };
    struct task *t = task_current(L);
    struct request_sink *sink = &t->vm->scripts->sink;
    int kind = luaL_checkoption(L, 1, NULL, kinds);
    struct span event;
    event.data = luaL_optlstring(L, 2, "", &event.len);
    lua_Integer after = luaL_optinteger(L, 3, 0);
    /* The Lua object holds only a pointer to the feed, because the task owns the feed. */
    struct script_feed **slot = lua_newuserdatauv(L, sizeof *slot, 0);
    *slot = NULL;
    luaL_setmetatable(L, FEED_META);
    struct script_feed *f = sink->feed != NULL ? mem_zalloc(sizeof *f) : NULL;
    if (f == NULL) {
        return luaL_error(L, "out of memory");
    }
    f->task = t;
    f->sink = sink;
    struct watch *watch =
        sink->feed(sink->service, kind, event, after > 0 ? (uint64_t)after : 0, on_item, f);
    if (watch == NULL) {
        buf_free(&f->items);
        mem_free(f);
        return luaL_error(L, "out of memory");
    }
    f->watch = watch;
    /* sink->feed() may already have delivered earlier changes to on_item() and overflowed the
     * buffer. on_item() could not unsubscribe then, because f->watch was not set yet, so do it
     * now. */
    if (f->lost) {
        close_feed(f);
    }
    f->next = t->feeds;
    t->end_feeds = end_feeds;
    t->feeds = f;
    *slot = f;
    return 1;
}

void feed_open_lib(lua_State *L)
{
    static const luaL_Reg methods[] = { { "next", feed_next }, { NULL, NULL } };
    luaL_newmetatable(L, FEED_META);
    luaL_newlib(L, methods);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, feed_end);
    lua_setfield(L, -2, "__close");
    lua_pushboolean(L, 0); /* Hide the metatable from scripts. */
    lua_setfield(L, -2, "__metatable");
    lua_pop(L, 1);
    lua_pushcfunction(L, feed_new);
    lua_setfield(L, -2, "feed");
}
