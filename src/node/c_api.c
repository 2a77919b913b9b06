/* Implements the public C API (include/usher/usher.h) on top of node/node.h.
 *
 * usher_start() starts the node. The event loop then runs on a new thread, or the host program runs
 * it by calling usher_turn(). usher_call() queues a command and wakes the loop, which passes the
 * command to service_submit(). usher_stop() shuts the node down as SIGTERM does and frees it.
 *
 * A node goes through the states NEW, RUNNING, ENDING (it accepts no calls) and ENDED. usher_stop()
 * works in each of them.
 *
 * Calls that are still queued when the node stops get NOTREADY. Calls in progress get UNKNOWN or
 * NOTREADY from the service.
 *
 * Invariants: any thread may access the fields protected by the lock, but only the loop's thread
 * may access the others. Every accepted call gets exactly one response. */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/mem.h"
#include "base/queue.h"
#include "node/node.h"
#include "node/profile.h"
#include "usher/usher.h"

#define READY_PAUSE_MS 5

struct hook_listener {
    struct hook_listener *next;
    const char *hook; /* From script_hook_named(). */
    usher_hook callback;
    void *arg;
};

struct queued_call {
    struct queued_call *next;
    struct usher_node *node;
    struct request request;
    struct span *argv;
    char *bytes;
    usher_answer callback;
    void *arg;
};

enum lifecycle { NODE_NEW, NODE_RUNNING, NODE_ENDING, NODE_ENDED };

struct usher_node {
    struct config config;
    struct node_options options;
    struct script_tap tap;
    char dir[4096];
    enum usher_mode mode;
    struct hook_listener *listeners;
    struct node *node;
    /* The highest log index in any response so far. Later reads never return a state older than
     * this index, so the host program reads its own writes. */
    uint64_t seen_index;
    uv_async_t wake;
    pthread_t thread;
    pthread_mutex_t lock;
    /* The following fields are protected by `lock`. */
    enum lifecycle lifecycle;
    bool stop;
    QUEUE(struct queued_call) calls;
    char error[USHER_ERROR_BYTES];
};

const char *usher_version(void) { return USHER_VERSION; }

static void lock_calls(struct usher_node *u) { (void)pthread_mutex_lock(&u->lock); }
static void unlock_calls(struct usher_node *u) { (void)pthread_mutex_unlock(&u->lock); }

static void copy_error(const struct error *e, char *out, size_t size)
{
    if (out != NULL && size > 0) {
        (void)error_format(e, out, size);
    }
}

/* ---- Hooks ------------------------------------------------------------------------------- */

static bool tap_wants(void *arg, const char *hook)
{
    const struct usher_node *u = arg;
    for (const struct hook_listener *l = u->listeners; l != NULL; l = l->next) {
        if (strcmp(l->hook, hook) == 0) {
            return true;
        }
    }
    return false;
}

/* Passes an event to each listener that the embedding program has registered for `hook`. If memory
 * runs out, the event is dropped. */
static void tap_event(void *arg, const char *hook, struct span json)
{
    struct usher_node *u = arg;
    char *text = mem_strndup(json.data, json.len);
    for (const struct hook_listener *l = u->listeners; l != NULL && text != NULL; l = l->next) {
        if (strcmp(l->hook, hook) == 0) {
            l->callback(l->arg, hook, text, json.len);
        }
    }
    mem_free(text);
}

int usher_on(struct usher_node *u, const char *hook, usher_hook callback, void *arg)
{
    const char *name = script_hook_named(hook);
    if (u == NULL || name == NULL || u->lifecycle != NODE_NEW) {
        return -1;
    }
    /* Append the listener, so that listeners are called in the order of their registration. */
    struct hook_listener *l = mem_must_alloc(sizeof *l), **tail = &u->listeners;
    while (*tail != NULL) {
        tail = &(*tail)->next;
    }
    *l = (struct hook_listener){ .hook = name, .callback = callback, .arg = arg };
    *tail = l;
    return 0;
}

/* ---- Calls -------------------------------------------------------------------------------- */

static void queued_call_free(struct queued_call *call)
{
    mem_free(call->argv);
    mem_free(call->bytes);
    mem_free(call);
}

/* Passes a call's JSON result or error text to its callback, and frees the call. The callback's
 * second argument is 1 for a result and 0 for an error. If there is no memory to copy the result,
 * the callback gets an empty result. */
static void complete_call(struct queued_call *call, const struct answer *a)
{
    char line[USHER_ERROR_BYTES];
    if (a->code == 0) {
        char *text = mem_strndup(a->json.data, a->json.len);
        call->callback(call->arg, 1, text != NULL ? text : "", text != NULL ? a->json.len : 0);
        mem_free(text);
    } else {
        size_t len = error_format(a->error, line, sizeof line);
        call->callback(call->arg, 0, line, len);
    }
    queued_call_free(call);
}

static void on_response(struct request *r, const struct answer *a) { complete_call(r->arg, a); }

/* Removes all queued calls under the lock, and returns them as a list. */
static struct queued_call *take_calls(struct usher_node *u)
{
    lock_calls(u);
    struct queued_call *list = u->calls.first;
    u->calls.first = u->calls.last = NULL;
    unlock_calls(u);
    return list;
}

/* Submits the calls that other threads have queued, and stops the node if that was requested. */
static void on_wake(uv_async_t *handle)
{
    struct usher_node *u = handle->data;
    for (struct queued_call *call = take_calls(u), *next; call != NULL; call = next) {
        next = call->next;
        service_submit(node_service(u->node), &call->request);
    }
    lock_calls(u);
    bool stop = u->stop;
    unlock_calls(u);
    if (stop) {
        node_stop(u->node);
    }
}

/* Creates a call for the command in `words`, which are copied. The command will run with admin
 * access. Returns NULL if memory runs out. */
static struct queued_call *call_new(struct usher_node *u, size_t count, const char *const *words)
{
    struct queued_call *call = mem_zalloc(sizeof *call);
    size_t bytes = 1; /* One spare byte keeps the allocation from being empty. */
    for (size_t i = 0; i < count; i++) {
        bytes += strlen(words[i]);
    }
    if (call == NULL || (call->argv = mem_zalloc((count + 1) * sizeof *call->argv)) == NULL ||
        (call->bytes = mem_zalloc(bytes)) == NULL) {
        if (call != NULL) {
            queued_call_free(call);
        }
        return NULL;
    }
    char *at = call->bytes;
    for (size_t i = 0; i < count; i++) {
        call->argv[i] = span_make(at, strlen(words[i]));
        memcpy(at, words[i], call->argv[i].len);
        at += call->argv[i].len;
    }
    call->node = u;
    call->request = (struct request){ .argv = call->argv,
                                      .argc = count,
                                      .seen_index = &u->seen_index,
                                      .user = { .name = span_make("", 0), .access = ACCESS_ADMIN },
                                      .cb = on_response,
                                      .arg = call };
    return call;
}

/* Queues a call and wakes the event loop. If the node is not running, frees the call and returns
 * -1. */
static int submit_call(struct usher_node *u, struct queued_call *call, usher_answer callback,
                       void *arg)
{
    call->callback = callback;
    call->arg = arg;
    lock_calls(u);
    bool is_running = u->lifecycle == NODE_RUNNING && !u->stop;
    if (is_running) {
        QUEUE_PUSH(&u->calls, call, next);
        /* The lock keeps the node from closing this handle during the call. */
        (void)uv_async_send(&u->wake);
    }
    unlock_calls(u);
    if (!is_running) {
        queued_call_free(call);
    }
    return is_running ? 0 : -1;
}

int usher_call(struct usher_node *u, size_t count, const char *const *words, usher_answer callback,
               void *arg)
{
    struct queued_call *call = u != NULL && count > 0 ? call_new(u, count, words) : NULL;
    return call != NULL ? submit_call(u, call, callback, arg) : -1;
}

/* ---- Readiness ------------------------------------------------------------------------------- */

/* The states of one readiness check. */
enum { CHECK_PENDING, CHECK_READY, CHECK_NOT_READY };

struct ready_wait {
    _Atomic int state;
};

static void on_ready_response(void *arg, int ok, const char *text, size_t size)
{
    struct ready_wait *w = arg;
    (void)text, (void)size;
    atomic_store(&w->state, ok ? CHECK_READY : CHECK_NOT_READY);
}

/* Waits up to READY_PAUSE_MS. If the host program drives the event loop (USHER_CALLER mode), this
 * function also runs one iteration of the loop. */
static void wait_briefly(struct usher_node *u)
{
    struct pollfd fd = { .fd = usher_fd(u), .events = POLLIN };
    /* Without a descriptor, poll() just sleeps. */
    (void)poll(&fd, fd.fd >= 0 ? 1 : 0, READY_PAUSE_MS);
    (void)usher_turn(u);
}

/* The node is ready once a linearizable read succeeds on it. */
int usher_ready(struct usher_node *u, int timeout_ms)
{
    /* Test readiness by running this read command. Only its success matters, not its output. */
    static const char *const words[] = { "events", "--linearizable" };
    uint64_t deadline = uv_hrtime() / 1000000 + (uint64_t)(timeout_ms > 0 ? timeout_ms : 0);
    struct ready_wait w;
    do {
        atomic_init(&w.state, CHECK_PENDING);
        struct queued_call *call =
            u != NULL ? call_new(u, sizeof words / sizeof *words, words) : NULL;
        if (call == NULL) {
            return -1;
        }
        call->request.deadline_ms = deadline;
        if (submit_call(u, call, on_ready_response, &w) != 0) {
            return -1;
        }
        /* Wait for on_ready_response() even after the deadline. It is always called, and it writes
         * to the local variable `w`, which must still exist then. */
        while (atomic_load(&w.state) == CHECK_PENDING) {
            wait_briefly(u);
        }
    } while (atomic_load(&w.state) != CHECK_READY && uv_hrtime() / 1000000 < deadline);
    return atomic_load(&w.state) == CHECK_READY ? 0 : -1;
}

/* ---- Lifecycle ------------------------------------------------------------------------------- */

static void usher_free(struct usher_node *u)
{
    while (u->listeners != NULL) {
        struct hook_listener *l = u->listeners;
        u->listeners = l->next;
        mem_free(l);
    }
    config_free(&u->config);
    (void)pthread_mutex_destroy(&u->lock);
    mem_free(u);
}

/* Stores the node's data directory in u->dir. This is `given_dir` unless that is NULL. The default
 * is ROOT/PROFILE/ADDRESS, where ROOT is the profile's `data` setting or "data". Returns false if
 * the path is too long. */
static bool choose_dir(struct usher_node *u, const char *given_dir, const char *address)
{
    const char *root = u->config.data != NULL ? u->config.data : "data";
    int n;
    if (given_dir != NULL) {
        n = snprintf(u->dir, sizeof u->dir, "%s", given_dir);
    } else {
        n = snprintf(u->dir, sizeof u->dir, "%s/%s/%s", root, u->config.profile, address);
    }
    return n >= 0 && (size_t)n < sizeof u->dir;
}

struct usher_node *usher_new(const struct usher_options *o, char *error, size_t error_size)
{
    struct error e = { 0 };
    struct usher_node *u = mem_zalloc(sizeof *u);
    if (u == NULL) {
        (void)error_set(&e, ERR_NOMEM, "out of memory");
        copy_error(&e, error, error_size);
        return NULL;
    }
    if (config_load(o->file, o->profile, &u->config, &e) != 0) {
        mem_free(u);
        copy_error(&e, error, error_size);
        return NULL;
    }
    (void)pthread_mutex_init(&u->lock, NULL);
    if (o->id < 0 || (size_t)o->id >= u->config.nodes_count) {
        (void)error_set(&e, ERR_BADARG, "id %d: profile %s in %s has %zu nodes", o->id,
                        u->config.profile, u->config.file, u->config.nodes_count);
        error_hint(&e, "use a number from 0 to %zu", u->config.nodes_count - 1);
    } else if (profile_check_problems(&u->config, &e) == 0 &&
               !choose_dir(u, o->data, u->config.nodes[o->id])) {
        (void)error_set(&e, ERR_BADARG, "the data directory's path is too long");
    }
    if (e.code != 0) {
        usher_free(u);
        copy_error(&e, error, error_size);
        return NULL;
    }
    u->mode = o->mode;
    /* These callbacks deliver hook events to the program that embeds the node. */
    u->tap = (struct script_tap){ tap_wants, tap_event, u };
    u->options = (struct node_options){ .config = &u->config,
                                        .address = u->config.nodes[o->id],
                                        .dir = u->dir,
                                        .version = USHER_VERSION,
                                        .found = o->found != 0,
                                        .embedded = true,
                                        .tap = &u->tap };
    return u;
}

/* Stops accepting calls and fails the queued ones, before the node is freed. */
static void close_calls(struct usher_node *u)
{
    lock_calls(u);
    u->lifecycle = NODE_ENDING;
    unlock_calls(u);
    for (struct queued_call *call = take_calls(u), *next; call != NULL; call = next) {
        struct error e;
        next = call->next;
        (void)error_set(&e, ERR_NOTREADY, "this node is stopping; nothing was done");
        error_hint(&e, "use another node");
        complete_call(call, &(struct answer){ .code = e.code, .error = &e });
    }
}

/* Frees the node after its event loop has ended. If the node stopped because of a fatal error,
 * stores the message for usher_error(). */
static void end_node(struct usher_node *u)
{
    struct error e = { 0 };
    close_calls(u);
    int code = node_finish(u->node, &e);
    u->node = NULL;
    lock_calls(u);
    if (code != 0) {
        copy_error(&e, u->error, sizeof u->error);
    }
    u->lifecycle = NODE_ENDED;
    unlock_calls(u);
}

static void *run_thread(void *arg)
{
    struct usher_node *u = arg;
    while (!node_ended(u->node)) {
        (void)uv_run(node_loop(u->node), UV_RUN_DEFAULT);
    }
    end_node(u);
    return NULL;
}

/* Starts the node's thread with all signals blocked, because signals belong to the host program. */
static int start_thread(struct usher_node *u)
{
    sigset_t all, old;
    pthread_attr_t attributes;
    int rc = pthread_attr_init(&attributes);
    if (rc != 0) {
        return rc;
    }
    /* Nested hooks need several MiB, and the default depends on the host's limits. */
    (void)pthread_attr_setstacksize(&attributes, (size_t)8 * 1024 * 1024);
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    rc = pthread_create(&u->thread, &attributes, run_thread, u);
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    (void)pthread_attr_destroy(&attributes);
    return rc;
}

/* A failure does not free `u` if the node had already been started. */
int usher_start(struct usher_node *u, char *error, size_t error_size)
{
    struct error e = { 0 };
    if (u->lifecycle != NODE_NEW) {
        (void)error_set(&e, ERR_BADARG, "this node has already been started");
        copy_error(&e, error, error_size);
        return -1;
    }
    if (node_start(&u->options, &u->node, &e) != 0) {
        usher_free(u);
        copy_error(&e, error, error_size);
        return -1;
    }
    (void)uv_async_init(node_loop(u->node), &u->wake, on_wake);
    u->wake.data = u;
    u->lifecycle = NODE_RUNNING;
    if (u->mode == USHER_THREAD && start_thread(u) != 0) {
        (void)error_set(&e, ERR_INTERNAL, "cannot create the node's thread");
        /* There is no thread to join, so let usher_stop() run the shutdown on this thread. */
        u->mode = USHER_CALLER;
        usher_stop(u);
        copy_error(&e, error, error_size);
        return -1;
    }
    return 0;
}

/* Returns -1 if the node is not running or is not in USHER_CALLER mode. */
int usher_fd(struct usher_node *u)
{
    return u->node != NULL && u->mode == USHER_CALLER ? uv_backend_fd(node_loop(u->node)) : -1;
}

/* Returns 0 if the node is not running or is not in USHER_CALLER mode. */
int usher_timeout_ms(struct usher_node *u)
{
    return u->node != NULL && u->mode == USHER_CALLER ? uv_backend_timeout(node_loop(u->node)) : 0;
}

/* Does nothing and returns 0 unless the node is in USHER_CALLER mode. */
int usher_turn(struct usher_node *u)
{
    if (u->mode != USHER_CALLER || u->node == NULL) {
        return 0;
    }
    (void)uv_run(node_loop(u->node), UV_RUN_NOWAIT);
    if (node_ended(u->node)) {
        end_node(u);
        return 0;
    }
    return 1;
}

int usher_running(struct usher_node *u)
{
    lock_calls(u);
    int is_running = u->lifecycle == NODE_RUNNING || u->lifecycle == NODE_ENDING;
    unlock_calls(u);
    return is_running;
}

const char *usher_error(struct usher_node *u) { return u->error; }

void usher_stop(struct usher_node *u)
{
    if (u == NULL) {
        return;
    }
    lock_calls(u);
    bool started = u->lifecycle != NODE_NEW;
    u->stop = true;
    if (u->lifecycle == NODE_RUNNING) {
        (void)uv_async_send(&u->wake);
    }
    unlock_calls(u);
    if (started && u->mode == USHER_THREAD) {
        (void)pthread_join(u->thread, NULL);
    }
    /* Without a node thread, run the event loop here until the shutdown has ended. */
    while (u->mode == USHER_CALLER && u->node != NULL) {
        (void)uv_run(node_loop(u->node), UV_RUN_ONCE);
        if (node_ended(u->node)) {
            end_node(u);
        }
    }
    usher_free(u);
}
